//! The HTML pages.

use syncline_api::Refusal;
use syncline_base::clock::SystemClock;
use syncline_base::guard::sign_in_link;

use super::fake::{Answer, Console, Fake};

pub(crate) const FORM: (&str, &str) = ("content-type", "application/x-www-form-urlencoded");
const DECISION: &str = "id=order%2FSO-1001%231&reason=unblocked";

fn open() -> Console {
    Console::open(Fake::default())
}

#[track_caller]
pub(crate) fn page(answer: &Answer, status: u16, holds: &[&str]) {
    assert_eq!(answer.status(), status, "{answer:?}");
    assert_eq!(answer.header("content-type"), "text/html; charset=utf-8");
    assert!(answer.header("content-security-policy").starts_with("default-src 'none'; style-src 'self';"));
    assert_eq!(answer.header("cache-control"), "no-store");
    for text in holds {
        assert!(answer.text().contains(text), "{text} is missing in {}", answer.text());
    }
    let text = answer.text().replace("<script src=\"/", "");
    assert!(!text.contains("<script") && !text.contains("<b>"), "{text}");
}

#[tokio::test]
async fn reports_show_how_each_process_is_doing_and_what_is_late() {
    let answer = open().get("/reports").await;
    let holds = [
        "<a href=\"/processes/order\">Order to cash</a>",
        "1,393<small>+4 %</small>",
        "<span class=\"is-bad\">1</span>",
        "without data from c, which did not answer",
        "href=\"/evidence\"",
        "href=\"/slo\"",
    ];
    page(&answer, 200, &holds);
    page(&open().get("/processes").await, 200, &holds);
    let guarded = Console::with_tokens(Fake::default());
    assert_eq!(guarded.get("/processes").await.status(), 401);
}

#[tokio::test]
async fn a_process_is_shown_as_a_map_with_counts_and_this_week_against_the_last() {
    let console = open();
    let answer = console.get("/processes/order").await;
    let holds = [
        "Running<strong>1,101</strong>",
        "<a href=\"/exceptions?kind=order\">5,019 need a decision</a>",
        "Completed<strong>1,393</strong><small>+4 %, before: 1,340</small>",
        "Touch-free<strong>82.1 %</strong><small>before: –</small>",
        "<a class=\"idle\" href=\"/records?process=order&amp;state=tax\"><span>tax</span><strong>0</strong></a>",
        "<a class=\"held\" href=\"/exceptions?kind=order&amp;state=tax_class_missing\"><span>tax class missing</span>",
        "<strong>26</strong><small class=\"nobody\">2 late</small>",
        "<span>completed</span><strong>1,393</strong>",
        "2026-11-23: 1000, before 1340",
        "without data from c, which did not answer",
        "2026-11-23 to 2026-11-24, compared with 2026-11-16 to 2026-11-17",
        "Problems: &lt;tax&gt;",
        "href=\"/figures.csv?week=now&amp;process=order\"",
    ];
    page(&answer, 200, &holds);
    assert!(!answer.text().contains("parent check"), "nobody is there, and nobody must act there");
    let asked = r#"figures FigureQuery { month: None, week: Some("now"), process: Some("order") }"#;
    assert_eq!(console.fake.requests()[..2], ["map order", asked]);
    assert_eq!(console.get("/processes/order?year=2026").await.status(), 400);
}

#[tokio::test]
async fn the_close_is_a_page_with_links_and_two_files() {
    let console = open();
    let holds = [
        "November 2026",
        "payment/B-1\"",
        "€12.50",
        "No &lt;invoice&gt;",
        "1 difference",
        "/close?month=2026-10",
    ];
    page(&console.get("/close?month=2026-11").await, 200, &holds);
    assert_eq!(console.fake.requests()[0], r#"close Some("2026-11")"#);
    let items = console.get("/close.csv").await;
    assert!(items.text().ends_with("payment/B-1,2026-11-23,\"bank, erp\",12.50,EUR,no <invoice>\n"));
    let sums = console.get("/close/sums.csv").await;
    assert!(sums.text().contains("payment,2026-11-23,bank,EUR,3,1,applied,100.00\n"));
    let guarded = Console::with_tokens(Fake::default());
    for path in [
        "/close",
        "/close.csv",
        "/close/sums.csv",
        "/close/totals.csv",
        "/close/records",
        "/close/records.csv",
        "/close/signed",
        "/v1/close",
        "/v1/close/records",
    ] {
        assert_eq!(guarded.get(path).await.status(), 401);
    }
}

#[tokio::test]
async fn figures_are_compared_on_a_page_and_in_a_file() {
    let console = open();
    let answer = console.get("/figures?month=2026-11").await;
    page(&answer, 200, &["1,393<small>+4 %</small>", "href=\"/figures.csv?month=2026-11\""]);
    let file = console.get("/figures.csv?month=2026-11").await;
    let rows = "process,figure,of,unit,value,before,title\n\
                order,done,,count,1393,1340,Completed\n\
                order,touch_free,,share,0.8214,,Touch-free\n\
                order,problems_by_cause,hold <tax>,count,2,0,Problems: <tax>\n";
    assert_eq!(file.status(), 200);
    assert_eq!(file.text(), rows);
    let guarded = Console::with_tokens(Fake::default());
    assert_eq!(guarded.get("/figures").await.status(), 401);
    assert_eq!(guarded.get("/v1/figures").await.status(), 401);
}

#[tokio::test]
async fn systems_are_shown_trouble_first_and_are_paused_until_a_time() {
    let console = open();
    let answer = console.get("/systems").await;
    let holds = [
        "1 not responding · 1 paused",
        "<a href=\"/systems/tax\">The tax</a><span class=\"pill now\">Paused</span>",
        "Paused by ops: month &lt;end&gt;, until <time datetime=\"2026-11-23T18:00:00.000Z\"",
        "14 requests queued</span><span>3 of them not urgent",
        "480 of 5,000 daily calls are left; the last 500 are for urgent calls",
    ];
    page(&answer, 200, &holds);
    let place = |text: &str| answer.text().find(text).expect("it is there");
    assert!(place("The erp</a>") < place("The tax</a>"), "trouble comes first");
    page(&console.get("/systems/tax").await, 200, &["<h2>Resume The tax</h2>", "Paused by ops"]);
    page(&console.get("/systems/erp").await, 200, &["<h2>Pause The erp</h2>"]);
    assert_eq!(console.get("/systems/other").await.status(), 404);

    let form = [("content-type", "application/x-www-form-urlencoded")];
    for (path, body, status, asked) in [
        (
            "pause",
            "connector=erp&reason=upgrade&for=4h&until=",
            303,
            "pause erp by local until Some(\"4h\"): upgrade",
        ),
        (
            "pause",
            "connector=erp&reason=upgrade&for=4h&until=2026-11-23T18%3A00",
            303,
            "pause erp by local until Some(\"2026-11-23T18:00\"): upgrade",
        ),
        ("pause", "connector=erp&reason=upgrade&for=&until=", 303, "pause erp by local until None: upgrade"),
        ("resume", "connector=erp&reason=done", 303, "resume erp by local: done"),
        ("resume", "connector=erp&reason=+", 400, "resume erp by local: done"),
    ] {
        let answer = console.with("POST", &format!("/systems/{path}"), &form, body).await;
        assert_eq!(
            (answer.status().as_u16(), console.fake.requests().last().map(String::as_str)),
            (status, Some(asked))
        );
    }
    let guarded = Console::with_tokens(Fake::default());
    let cookie = guarded.sign_in("see").await;
    let seen = guarded.with("GET", "/systems/erp", &[("cookie", &cookie)], "").await;
    assert!(
        seen.status() == 200 && !seen.text().contains("<form method=\"post\" action=\"/systems"),
        "{seen:?}"
    );
}

#[tokio::test]
async fn objectives_are_shown_with_what_is_left_of_their_error_budgets() {
    let answer = open().get("/slo").await;
    let holds = [
        "<a href=\"/reports\" aria-current=\"page\">",
        "Orders are booked in four hours",
        "booked within 4 h",
        "<strong>50 %</strong> of the error budget is left",
        "<strong>99.5 %</strong> in time",
        "<span class=\"nobody\">1 too late</span>",
        "2 still open",
        "<strong class=\"nobody\">the error budget is spent</strong>",
        "Longest wait: <a href=\"/entities/order/SO-1001\">Order SO-1001</a>",
    ];
    page(&answer, 200, &holds);
    let guarded = Console::with_tokens(Fake::default());
    assert_eq!(guarded.get("/slo").await.status(), 401);
}

#[tokio::test]
async fn drift_is_shown_by_kind_with_the_entities_that_wait() {
    let answer = open().get("/drift").await;
    let holds = [
        "<h2>Changed types <span class=\"count\">1</span></h2>",
        "<h3><code>/data/Amount</code></h3>",
        "crm <strong>opportunity.confirmed</strong>",
        "12 seen",
        "12 held",
        "11 waiting",
        "should be number &lt;b&gt;",
        "<a href=\"/entities/order/SO-1044\">Order SO-1044</a>",
        "<h3><code>/data/Tier__c</code></h3>",
        "<a href=\"/drift\" aria-current=\"page\">",
    ];
    page(&answer, 200, &holds);
    let place = |text: &str| answer.text().find(text).expect("it is there");
    assert!(place("Changed types") < place("New fields"), "what holds messages comes first");
    let quiet = Console::open(Fake { is_quiet: true, ..Fake::default() });
    page(&quiet.get("/drift").await, 200, &["No change was noticed in messages or answers."]);
    let guarded = Console::with_tokens(Fake::default());
    assert_eq!(guarded.get("/drift").await.status(), 401);
}

#[tokio::test]
async fn an_empty_list_says_so() {
    let console = Console::open(Fake { is_quiet: true, ..Fake::default() });
    page(&console.get("/exceptions").await, 200, &["You're all caught up."]);
    page(&console.get("/exceptions?class=hold").await, 200, &["No matching exceptions."]);
}

#[tokio::test]
async fn differences_are_rows_and_a_side_is_taken_for_those_selected() {
    let console = open();
    let holds = [
        "order in crm <span class=\"pill bad\">2 differ</span>",
        "<span>1,200 records</span>",
        "name=\"key\" value=\"SO-1\" aria-label=\"Select SO-1\"",
        "<td>status</td><td>Shipped</td><td>&lt;b&gt;Draft&lt;/b&gt;</td>",
        "<td>erp number</td><td>SO10060</td><td><span class=\"quiet\">none</span></td>",
        "<td>the record</td><td>missing</td><td><span class=\"pill now\">Being corrected</span> anna</td>",
        "value=\"ours\">Take ours</button>",
    ];
    let answer = console.get("/reconciliations").await;
    page(&answer, 200, &holds);
    assert!(!answer.text().contains("value=\"SO-2\"") && !answer.text().contains("value=\"theirs\""));
    let file = console.get("/reconciliations.csv").await;
    assert!(
        file.text().contains("crm,order,SO-1,differs,status,Shipped,<b>Draft</b>,open,,"),
        "{}",
        file.text()
    );
    let take = "system=crm&process=order&key=SO-1&side=ours&reason=a+slip";
    let answer = console.with("POST", "/reconciliations/take", &[FORM], take).await;
    assert_eq!(
        (answer.status().as_u16(), answer.header("location")),
        (303, "/reconciliations?done=correcting")
    );
    assert!(console.fake.requests().contains(&"local takes Ours for SO-1 in crm".to_owned()));
    for (sent, told) in [
        ("system=crm&process=order&side=ours&reason=x", "select at least one record"),
        ("system=crm&process=order&key=SO-1&side=ours&reason=+", "say why"),
        ("system=crm&process=order&key=SO-1&reason=x", "choose whose values are right"),
    ] {
        page(&console.with("POST", "/reconciliations/take", &[FORM], sent).await, 400, &[told]);
    }
    let answer = console.with("POST", "/reconciliations/check", &[FORM], "system=crm&process=order").await;
    assert_eq!(answer.status(), 303);
    assert!(
        console.fake.requests().contains(&r#"reconcile Some("crm") Some("order") true by local"#.to_owned())
    );
}

#[tokio::test]
async fn a_parameter_that_no_page_reads_is_refused() {
    let console = open();
    for path in [
        "/exceptions?klass=hold",
        "/entities/order/A?form=2",
        "/search?q=a&kind=order",
        "/integrations?source=crm",
        "/processes?kind=order",
        "/slo?kind=order",
        "/reconciliations?limit=3",
    ] {
        page(&console.get(path).await, 400, &["there is no parameter"]);
    }
}

#[tokio::test]
async fn an_entity_shows_its_state_and_its_history() {
    let console = open();
    page(
        &console.get("/entities/order/A%2F7%20%3Cb%3E").await,
        200,
        &[
            "<h1><span>Order A/7 &lt;b&gt;</span> <span class=\"pill bad\">awaiting invoice</span></h1>",
            "<a href=\"/records?process=order\">Orders</a>",
            "<li class=\"held\" aria-current=\"step\">awaiting invoice<small>needs a decision</small></li>",
            "<li class=\"ahead\">completed<small>to come</small></li>",
            "<a href=\"https://erp.example.com/orders/7?a=1&amp;b=2\" rel=\"noreferrer\">SO10060</a>",
            "<td>Net&lt;Suite&gt;</td><td>sales order</td>",
            "Opportunity won, from crm",
            // A hold's form is on this page, so that nobody has to look for it.
            "name=\"choice\" value=\"Save and continue\"",
            "<dt>Customer</dt><dd>Müller &amp; Söhne &lt;GmbH&gt;</dd>",
            "<p class=\"said\">the order is closed</p>",
            "/data\">For engineers</a>",
        ],
    );
    assert_eq!(
        console.fake.requests(),
        ["overview order/A/7 <b>", "timeline order/A/7 <b> from 1 limit 50", "connectors"]
    );
    page(
        &console.get("/entities/order/A%2F7%20%3Cb%3E/data").await,
        200,
        &[
            "<dt>total</dt><dd>1000000000000000.10</dd>",
            "<td>503: maintenance window</td>",
            "<td>customer</td><td>crm</td><td>hold</td><td>shop</td>",
            "<dt>erp</dt><dd><span class=\"nobody\">failed</span> since ",
            "&lt;script&gt;alert(1)&lt;/script&gt;",
            "Fields to correct first, as JSON",
        ],
    );
    page(&console.get("/entities/order/%FF").await, 400, &["Invalid request"]);
    page(&console.get("/entities/order/A?from=x").await, 400, &["<code>from</code> is not a record"]);
}

#[tokio::test]
async fn records_are_listed_with_their_total_and_filters_that_are_links() {
    let console = open();
    let path = "/records?process=order&state=tax_%3Chold%3E&older_than=1d";
    let query = "process=order&amp;state=tax_%3Chold%3E&amp;older_than=1d";
    let shown = [
        "5,018 records",
        "href=\"/entities/order/SO%2C1\"",
        "<td>Tax &lt;hold&gt;</td>",
        "<option value=\"tax_&lt;hold&gt;\" selected>tax &lt;hold&gt; (5,018)</option>",
        "<option value=\"1d\" selected>1 day</option>",
        &format!("href=\"/records.csv?{query}\""),
        &format!("href=\"/records?{query}&amp;after=17%3Aorder%2FSO-1\""),
    ];
    page(&console.get(path).await, 200, &shown);
    let asked = console.fake.requests().remove(0);
    assert!(asked.contains("unchanged_for: Some(86400s)") && asked.contains("limit: 50"), "{asked}");
    page(&console.get("/records?older_than=soon").await, 400, &["write a time, e.g. <code>2d</code>"]);
    let quiet = Console::open(Fake { is_quiet: true, ..Fake::default() });
    page(&quiet.get("/records").await, 200, &["No records match this filter."]);

    let file = console.get("/records.csv?process=order").await;
    assert_eq!(file.header("content-type"), "text/csv; charset=utf-8");
    let rows: Vec<&str> = file.text().lines().collect();
    assert_eq!(rows[0], "id,process,state,ended,last change,amount,currency,name");
    assert_eq!(rows[1], "\"order/SO,1\",Order to cash,tax_<hold>,no,2026-11-23T09:12:04.120Z,,,");
}

#[tokio::test]
async fn a_search_leads_to_entities() {
    let console = open();
    let answer = console.get("/search?q=SO+1").await;
    let shown = [
        "href=\"/entities/invoice/R%207%2F2\"",
        "href=\"/exceptions/order/SO-1001/1\"",
        "Results for “SO 1”",
        "invoice number",
        "&lt;b&gt;INV 7&lt;/b&gt;",
        "still being built for: shop order",
        "There are more.",
    ];
    page(&answer, 200, &shown);
    assert_eq!(console.fake.requests(), ["search SO 1 limit 50"]);
    let file = console.get("/search.csv?q=SO+1").await;
    assert_eq!(
        file.text().lines().nth(1),
        Some("order/SO-1001,order,tax_hold,,invoice_number,<b>INV 7</b>,,,")
    );
    let quiet = Console::open(Fake { is_quiet: true, ..Fake::default() });
    page(&quiet.get("/search?q=%3Cb%3E").await, 200, &["No results for “&lt;b&gt;”", "Try the beginning"]);
    page(&console.get("/search?q=").await, 400, &["the search is empty"]);
}

#[tokio::test]
async fn a_decision_is_passed_on_and_leads_back_to_the_list() {
    let console = open();
    let same = [FORM, ("host", "127.0.0.1:7171"), ("origin", "http://127.0.0.1:7171")];
    let sent = format!("{DECISION}&json=%7B%22total%22%3A10.00%7D");
    for (what, option, done) in [("retry", "set", "retried"), ("resolve", "result", "resolve")] {
        let answer = console.with("POST", &format!("/exceptions/{what}"), &same, &sent).await;
        assert_eq!(answer.status(), 303, "{answer:?}");
        let to = format!("/exceptions?done={done}&id=order%2FSO-1001%231");
        assert_eq!(answer.header("location"), to);
        let asked = console.fake.requests().pop().expect("it was asked");
        let json = r#"Some("{\"total\":10.00}")"#;
        assert_eq!(asked, format!("{what} order/SO-1001#1 by local: unblocked {option} {json}"));
        page(&console.get(&to).await, 200, &["href=\"/entities/order/SO-1001\">Order SO-1001</a>"]);
    }
    for (sent, how) in [("to=tax+check", "to tax check"), ("cancel=true", "cancel")] {
        let sent = format!("{DECISION}&{sent}");
        let answer = console.with("POST", "/exceptions/resolve", &same, &sent).await;
        assert_eq!(answer.status(), 303, "{answer:?}");
        let asked = console.fake.requests().pop().expect("it was asked");
        assert_eq!(asked, format!("resolve order/SO-1001#1 by local: unblocked {how}"));
    }
    for (sent, status, said) in [
        ("id=order%2FSO-1001%231&reason=+", 400, "say why"),
        (&format!("{DECISION}&json=%7B"), 400, "what you wrote is not JSON"),
    ] {
        page(&console.with("POST", "/exceptions/retry", &same, sent).await, status, &[said]);
    }
}

#[tokio::test]
async fn a_retry_that_has_not_helped_says_so_with_the_reason() {
    let console = Console::open(Fake { is_stubborn: true, ..Fake::default() });
    let answer = console.with("POST", "/exceptions/retry", &[FORM], DECISION).await;
    let to = "/exceptions?done=again&id=order%2FSO-1001%231";
    assert_eq!((answer.status().as_u16(), answer.header("location")), (303, to));
    let said = "was tried again, and is on hold again: ERP did not take the invoice after 8 attempts";
    page(&console.get(to).await, 200, &[said]);
}

const HOLD: &str = "/exceptions/order/SO-1001/2";

#[tokio::test]
async fn a_hold_has_a_page_with_its_form_and_its_choices_as_buttons() {
    let console = open();
    let answer = console.get(HOLD).await;
    let holds = [
        "<h1>tax class missing on SKU-1</h1>",
        "<a href=\"/entities/order/SO-1001\">Order SO-1001</a>",
        "<legend>Tax class</legend>",
        "As in &lt;the&gt; catalogue.",
        "<span>SKU-&lt;2&gt;</span>",
        "<select name=\"set.lines[0].tax_class\"><option value=\"\" selected>Choose…</option><option value=\"P0\">P0 · Goods</option>",
        "<small>now OLD</small>",
        "<input name=\"set.amount\" value=\"10.50\" inputmode=\"decimal\"",
        "<input name=\"set.iban\" value=\"\"",
        "now •••• 3000",
        "name=\"ask.fee\"",
        "<textarea name=\"reason\" required",
        "<button name=\"choice\" value=\"Approve\">Approve</button>",
        "<dt>Total</dt>",
        "Other ways to continue",
    ];
    page(&answer, 200, &holds);
    page(&console.get("/exceptions/order/SO-1001/1").await, 200, &["Not delivered", "Mark as done"]);
    page(&console.get("/exceptions/order/SO-1001/9").await, 404, &["This exception is not open"]);
    page(&console.get("/exceptions/order/SO-1001/2?x=1").await, 400, &["there is no parameter"]);
}

/// Returns a form body as a browser sends it: every input, changed or not.
fn make_form_body(choice: &str, more: &str) -> String {
    format!(
        "id=order%2FSO-1001%232&seen=3&was.lines[0].tax_class=&set.lines[0].tax_class=NT&was.lines[1].tax_class=\
         &set.lines[1].tax_class=&was.amount=10.50&set.amount=10.50&was.iban=&set.iban=&choice={choice}&{more}"
    )
}

#[tokio::test]
async fn changed_fields_are_sent_with_the_choice_and_the_values_that_were_shown() {
    let console = open();
    for (choice, more, set, data) in [
        ("Save+and+continue", "ask.fee=5", r#"{"lines[0].tax_class":"NT"}"#, "{}"),
        ("Approve", "reason=seen", "{}", "{}"),
        ("Cancel+the+order", "reason=sold+out&ask.fee=5", "{}", r#"{"fee":"5"}"#),
    ] {
        let answer = console.with("POST", "/exceptions/decide", &[FORM], &make_form_body(choice, more)).await;
        let to = "/exceptions?done=decided&id=order%2FSO-1001%232";
        assert_eq!((answer.status().as_u16(), answer.header("location")), (303, to), "{answer:?}");
        let asked = console.fake.requests().pop().expect("it was asked");
        let said = format!("{} seen 3 set {set} data {data}", choice.replace('+', " "));
        assert!(asked.contains(&said), "{asked} is not {said}");
        page(&console.get(to).await, 200, &["is decided and has moved on."]);
    }
}

#[tokio::test]
async fn a_refused_decision_says_why_and_keeps_what_was_typed() {
    let console = Console::open(Fake { rejects: true, ..Fake::default() });
    let sent = make_form_body("Cancel+the+order", "reason=%3Cb%3Esold+out&ask.fee=5");
    let answer = console.with("POST", "/exceptions/decide", &[FORM], &sent).await;
    let holds = [
        "role=\"alert\">the invoice is booked already</p>",
        "maxlength=\"1000\">&lt;b&gt;sold out</textarea>",
        "name=\"ask.fee\" value=\"5\"",
    ];
    page(&answer, 409, &holds);
    let answer =
        console.with("POST", "/exceptions/decide", &[FORM], &make_form_body("Save+and+continue", "")).await;
    page(&answer, 409, &["<option value=\"NT\" selected>NT</option>"]);
    let answer = console.with("POST", "/exceptions/decide", &[FORM], "choice=Approve").await;
    page(&answer, 400, &["names no exception"]);
}

#[tokio::test]
async fn an_impossible_action_gets_a_page_that_says_why() {
    let console = Console::open(Fake { rejects: true, ..Fake::default() });
    let answer = console.with("POST", "/exceptions/resolve", &[FORM], DECISION).await;
    page(&answer, 409, &["That was not possible", "the invoice is booked already"]);
    let refusal = Some(Refusal::NotFound("there is no order/<b>".into()));
    let console = Console::open(Fake { refusal, ..Fake::default() });
    page(&console.get("/entities/order/A").await, 404, &["there is no order/&lt;b&gt;"]);
    page(&console.get("/exceptions").await, 404, &["Not found"]);
}

#[tokio::test]
async fn a_page_that_refuses_something_keeps_the_navigation_and_what_was_written() {
    let console = Console::open(Fake { rejects: true, ..Fake::default() });
    let sent = "id=order%2FSO-1001%231&reason=unblocked+%3Cb%3E&to=&back=owner%3Dtax-desk";
    let again = [
        "aria-label=\"Pages\"",
        "<form class=\"card\" method=\"post\" action=\"/exceptions/resolve\">",
        "<input type=\"hidden\" name=\"id\" value=\"order/SO-1001#1\">",
        "name=\"reason\" rows=\"2\" maxlength=\"10000\">unblocked &lt;b&gt;</textarea>",
        "<button>Send again</button>",
        "href=\"/exceptions?owner=tax-desk\"",
    ];
    page(&console.with("POST", "/exceptions/resolve", &[FORM], sent).await, 409, &again);
    // A cross-site request does not get its form back, or another site could have a person submit it from
    // here.
    let elsewhere = [FORM, ("sec-fetch-site", "cross-site")];
    let answer = console.with("POST", "/exceptions/resolve", &elsewhere, sent).await;
    page(&answer, 403, &["page of another site"]);
    assert!(!answer.text().contains("unblocked"), "{answer:?}");
    let long = format!("id=order%2FA%231&reason={}", "x".repeat(300_000));
    page(&console.with("POST", "/exceptions/retry", &[FORM], &long).await, 413, &["write less"]);
}

#[tokio::test]
async fn a_wrong_address_is_a_page_for_people_and_a_problem_for_programs() {
    let browser = ("accept", "text/html,application/xhtml+xml,*/*;q=0.8");
    let console = open();
    let answer = console.with("GET", "/nowhere", &[browser], "").await;
    page(&answer, 404, &["<h1>Not found</h1>", "there is nothing at GET /nowhere", "aria-label=\"Pages\""]);
    assert_eq!(console.get("/nowhere").await.problem().0, 404);
    assert_eq!(console.with("GET", "/v1/nowhere", &[browser], "").await.problem().0, 404);
    let stranger = Console::with_tokens(Fake::default()).with("GET", "/nowhere", &[browser], "").await;
    page(&stranger, 404, &["Not found"]);
    assert!(!stranger.text().contains("<nav"), "{stranger:?}");
}

#[tokio::test]
async fn forms_of_other_sites_do_nothing() {
    let guarded = Console::with_tokens(Fake::default());
    let act = guarded.sign_in("do").await;
    for (console, cookie) in [(open(), ("x", "")), (guarded, ("cookie", &*act))] {
        for from in [("sec-fetch-site", "cross-site"), ("origin", "https://evil.example")] {
            let headers = [FORM, cookie, ("host", "127.0.0.1:7171"), from];
            for path in ["/exceptions/retry", "/exceptions/resolve", "/exceptions/decide"] {
                page(&console.with("POST", path, &headers, DECISION).await, 403, &["page of another site"]);
            }
            page(&console.with("POST", "/login", &headers, "token=do").await, 403, &["nothing was done"]);
            page(&console.with("POST", "/logout", &headers, "").await, 403, &[]);
        }
        assert_eq!(console.fake.requests(), [""; 0]);
    }
}

#[tokio::test]
async fn with_tokens_one_signs_in_once() {
    let console = Console::with_tokens(Fake::default());
    let form = ["<h1>Sign in</h1>", "name=\"to\" value=\"/entities/order/A%2F7?from=2\""];
    page(&console.get("/entities/order/A%2F7?from=2").await, 401, &form);
    let old = [("cookie", "syncline_session=1-2-3")];
    page(&console.with("GET", "/entities/order/A%2F7?from=2", &old, "").await, 401, &form);

    let answer = console.with("POST", "/login", &[FORM], "token=nobody").await;
    page(&answer, 401, &["Unknown token"]);
    assert_eq!(answer.header("set-cookie"), "");
    for (host, end) in [("127.0.0.1:7171", "Max-Age=43200"), ("syncline.example", "Max-Age=43200; Secure")] {
        let headers = [FORM, ("host", host)];
        let answer = console.with("POST", "/login", &headers, "token=+do+&to=%2Fentities%2Forder%2FA").await;
        assert_eq!((answer.status().as_u16(), answer.header("location")), (303, "/entities/order/A"));
        let (session, rest) = answer.header("set-cookie").split_once("; ").expect("it has properties");
        assert_eq!(rest, format!("Path=/; HttpOnly; SameSite=Strict; {end}"));
        let name = if host.ends_with("7171") { "syncline_session_7171=" } else { "syncline_session=" };
        assert!(session.starts_with(name) && !session.ends_with("=do"), "{session}");
    }
    let cookies = format!("theme=dark; {}", console.sign_in("do").await);
    let act = ("cookie", &*cookies);
    page(
        &console.with("GET", "/exceptions", &[act], "").await,
        200,
        &["Decide or retry", "<span>ops<small>"],
    );
    let out = console.with("POST", "/logout", &[act], "").await;
    assert!(
        out.header("set-cookie")
            .starts_with("syncline_session=; Path=/; HttpOnly; SameSite=Strict; Max-Age=0")
    );
    assert_eq!(console.fake.requests().len(), 1, "only who is signed in learns anything");
}

#[tokio::test]
async fn a_link_from_another_site_is_requested_again_before_a_sign_in_is_required() {
    let console = Console::with_tokens(Fake::default());
    let answer = console.with("GET", "/exceptions", &[("sec-fetch-site", "cross-site")], "").await;
    page(&answer, 200, &["http-equiv=\"refresh\"", "href=\"/exceptions\""]);
    let answer = console.with("GET", "/exceptions", &[("sec-fetch-site", "same-origin")], "").await;
    page(&answer, 401, &["Sign in"]);
}

#[tokio::test]
async fn a_viewer_sees_no_forms_and_cannot_send_them() {
    let console = Console::with_tokens(Fake::default());
    let (see, act) = (console.sign_in("see").await, console.sign_in("do").await);
    let (see, act) = (("cookie", &*see), ("cookie", &*act));
    let answer = console.with("GET", "/exceptions", &[see], "").await;
    page(&answer, 200, &["<span>grafana<small>"]);
    assert!(!answer.text().contains("Try again"));
    let answer = console.with("POST", "/exceptions/retry", &[FORM, see], DECISION).await;
    page(&answer, 403, &["<code>grafana</code> can view but not decide"]);
    page(&console.with("POST", "/exceptions/retry", &[FORM], DECISION).await, 401, &["Sign in"]);
    let answer = console.with("POST", "/exceptions/retry", &[FORM, act], DECISION).await;
    assert_eq!(answer.status(), 303);
    assert!(console.fake.requests().pop().expect("it was asked").contains("by ops: unblocked"));
}

#[tokio::test]
async fn a_forbidden_action_is_not_offered_but_explained() {
    let console = Console::open(Fake { forbids: true, ..Fake::default() });
    let list = console.get("/exceptions").await;
    page(&list, 200, &["<h1>Inbox</h1>"]);
    assert!(!list.text().contains("Try again") && !list.text().contains("Decide</a>"), "{}", list.text());
    let hold = console.get(HOLD).await;
    page(&hold, 200, &["You cannot decide this: rule 1 “&lt;treasury&gt;” allows it"]);
    assert!(
        !hold.text().contains("name=\"choice\"") && !hold.text().contains("Other ways"),
        "{}",
        hold.text()
    );
}

#[tokio::test]
async fn the_account_page_shows_what_determines_the_users_rights() {
    let console = Console::with_tokens(Fake::default());
    let act = console.sign_in("do").await;
    let answer = console.with("GET", "/account", &[("cookie", &act)], "").await;
    page(&answer, 200, &["<h1>ops</h1>", "<dd>operator</dd>", "<dd>none</dd>"]);
    assert!(!answer.text().contains("Get an access token"), "that is for people of the identity provider");
    let answer = console.with("POST", "/account/token", &[FORM, ("cookie", &act)], "").await;
    page(&answer, 403, &["only people who sign in with the identity provider"]);
}

#[tokio::test]
async fn a_cookie_opens_no_api() {
    let console = Console::with_tokens(Fake::default());
    let act = console.sign_in("do").await;
    assert_eq!(console.with("GET", "/v1/exceptions", &[("cookie", &act)], "").await.problem().0, 401);
}

#[tokio::test]
async fn a_link_signs_in_once_and_leaves_no_trace() {
    let console = Console::with_tokens(Fake::default());
    let link = sign_in_link("", &"do".into(), &SystemClock);
    let answer = console.get(&link).await;
    assert_eq!((answer.status().as_u16(), answer.header("location")), (303, "/"));
    assert_eq!(
        (answer.header("referrer-policy"), answer.header("cache-control")),
        ("no-referrer", "no-store")
    );
    let cookie = answer.header("set-cookie").split(';').next().expect("it is set");
    page(&console.with("GET", "/exceptions", &[("cookie", cookie)], "").await, 200, &["<span>ops<small>"]);
    for link in [&*link, "/login?code=1-2-3"] {
        let again = console.get(link).await;
        page(&again, 401, &["has already been used", "syncline sign-in"]);
        assert_eq!(again.header("set-cookie"), "");
    }
    assert_eq!(console.get("/login").await.header("location"), "/");
}

#[tokio::test]
async fn pages_of_an_open_node_are_for_this_machine_only() {
    let answer = open().with("GET", "/exceptions", &[("host", "evil.example")], "").await;
    page(&answer, 403, &["only this machine has access"]);
}

#[tokio::test]
async fn the_style_and_the_script_are_served() {
    let answer = Console::with_tokens(Fake::default()).get("/console.css").await;
    assert_eq!(answer.header("content-type"), "text/css; charset=utf-8");
    assert!(answer.text().contains(":root {"));
    let answer = Console::with_tokens(Fake::default()).get("/console.js").await;
    assert_eq!(answer.header("content-type"), "text/javascript; charset=utf-8");
    assert!(answer.text().contains("[role=search]"));
}
