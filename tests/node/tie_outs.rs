//! The tie-out in a whole node: runs that survive a stop, exceptions, acceptances, and what a sign-off keeps.

use std::io::Read as _;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use http::HeaderMap;
use serde_json::{Value, json};
use syncline::api::{
    AcceptFindingsRequest, CloseChecklist, EvidenceScope, ExceptionQuery, FindingStanding, PauseRequest,
    Principal, Refusal, RowStatus, SignOffRequest, TieOutReport, TieOutRequest,
};
use syncline::clock::Clock;
use syncline::integration::Files;
use syncline::journal::SharedJournal;
use syncline::node::Node;
use syncline::outbox::wire::{Wire, WireError, WireRequest, WireResponse};
use syncline_actors::time::Timestamp;

use super::build_node;
use super::polls::until;

const MONTH: &str = "2026-11";

const COMPANY: &str = "zone: Europe/Berlin\nroles: {receivables: erp}\nuses: {books: }\n";

const ROLE: &str = "{role: receivables, operations: {ping: {optional: true, input: {}, returns: {}}}}";

const CONNECTOR: &str = r##"
connector: NAME
title: The NAME
owner: {team: finance, escalate: "#finance"}
class: {latency: minutes, failure_tolerance: 1h}
base_url: "https://NAME.example.test"
auth: {scheme: none}
retry: {base: 50ms, cap: 100ms, within: 1h}
operations:
  read_figures:
    method: GET
    path: "/{has(input.since) ? 'changes' : 'figures'}/{default(input.cursor, 0)}"
    outcomes:
      - {when: status == 200, is: ok, result: body}
      - {when: status == 403, is: failed, detail: "'the key may not read orders'"}
"##;

const RIGHTS: &str = r#"
rights:
  - {name: Interns sign nothing, actions: [decide], when: "process == 'close_sign_off'", only: "who.name != 'intern'"}
"#;

/// The machine's clock, moved to a time of the test's choice.
#[derive(Debug)]
struct MovedClock(AtomicI64);

impl MovedClock {
    fn set(&self, time: &str) {
        self.0.store(
            Timestamp::parse(time).unwrap().0 - syncline::clock::SystemClock.now().0,
            Ordering::Relaxed,
        );
    }
}

impl Clock for MovedClock {
    fn now(&self) -> Timestamp {
        Timestamp(syncline::clock::SystemClock.now().0 + self.0.load(Ordering::Relaxed))
    }
}

/// A shop with the orders 1 to 3, one on each page, and an ERP with some invoices.
#[derive(Debug)]
struct TwoSystems {
    /// The number and the reference of each invoice.
    invoices: Mutex<Vec<(&'static str, &'static str)>>,
    /// If the ERP can tell what has changed: the numbers of the invoices that it holds to be unchanged.
    unchanged: Mutex<Option<Vec<&'static str>>>,
    whole_ledgers: AtomicUsize,
    is_last_page_stuck: AtomicBool,
    is_shop_closed: AtomicBool,
    first_pages: AtomicUsize,
    clock: Arc<MovedClock>,
}

fn euros(amount: i64) -> Value {
    json!({"amount": amount, "currency": "EUR"})
}

impl TwoSystems {
    fn new(invoices: &[(&'static str, &'static str)]) -> Arc<Self> {
        let clock = Arc::new(MovedClock(AtomicI64::new(0)));
        clock.set("2026-12-03T10:00:00Z");
        let (is_last_page_stuck, is_shop_closed, first_pages, unchanged, whole_ledgers) = Default::default();
        Arc::new(Self {
            invoices: Mutex::new(invoices.to_vec()),
            unchanged,
            whole_ledgers,
            is_last_page_stuck,
            is_shop_closed,
            first_pages,
            clock,
        })
    }

    fn answer(&self, url: &str) -> (u16, Value) {
        let page: i64 = url.rsplit('/').next().unwrap().parse().unwrap();
        if url.contains("erp") {
            let to_entry = |(number, reference): &(&str, &str)| {
                let lines = json!([{"account": "receivable", "amount": euros(100)}, {"account": "revenue", "amount": euros(-100)}]);
                json!({"id": number, "number": number, "link": format!("/invoices/{number}"), "kind": "invoice", "day": "2026-11-10",
                       "references": [reference], "turnover": 100, "lines": lines})
            };
            let (invoices, known) = (self.invoices.lock().unwrap(), self.unchanged.lock().unwrap());
            self.whole_ledgers.fetch_add(usize::from(url.contains("figures")), Ordering::Relaxed);
            let unchanged = known.clone().filter(|_| url.contains("changes")).unwrap_or_default();
            let entries: Vec<Value> =
                invoices.iter().filter(|one| !unchanged.contains(&one.0)).map(to_entry).collect();
            let basis = known.as_ref().map(|_| "chart");
            return (
                200,
                json!({"entries": entries, "unchanged": unchanged, "basis": basis, "turnover": 100 * invoices.len()}),
            );
        }
        self.first_pages.fetch_add(usize::from(page == 0), Ordering::Relaxed);
        if self.is_shop_closed.load(Ordering::Relaxed) {
            return (403, json!({}));
        }
        if page == 2 && self.is_last_page_stuck.load(Ordering::Relaxed) {
            return (503, json!({}));
        }
        let paid = json!({"id": "p", "at": "2026-12-01", "amount": euros(100), "via": "bank"});
        let sale = json!({"id": format!("shop-{}", page + 1), "number": (page + 1).to_string(), "placed_at": "2026-11-10", "shipped_at": "2026-11-10",
                          "total": euros(100), "taxes": [], "payments": [paid], "customer": {"name": "Ada Lovelace"}});
        (200, json!({"sales": [sale], "next": (page < 2).then_some(page + 1)}))
    }
}

#[async_trait]
impl Wire for TwoSystems {
    async fn send(&self, request: WireRequest) -> Result<WireResponse, WireError> {
        let (status, body) = self.answer(&request.url);
        Ok(WireResponse { status, headers: HeaderMap::new(), body: body.to_string().into(), cut: false })
    }
}

async fn open(directory: &Path, systems: &Arc<TwoSystems>, journal: Option<SharedJournal>) -> Node {
    let mut files = Files::from([
        ("company.yaml".to_owned(), COMPANY.to_owned()),
        ("rights/close.yaml".to_owned(), RIGHTS.to_owned()),
        (
            "packages/books/package.yaml".to_owned(),
            "{package: books, version: 1, kind: processes, about: Books.}".to_owned(),
        ),
        ("packages/books/roles/receivables.yaml".to_owned(), ROLE.to_owned()),
    ]);
    files.extend(super::files());
    files.extend(
        ["erp", "shop"].map(|name| (format!("connectors/{name}.yaml"), CONNECTOR.replace("NAME", name))),
    );
    build_node(directory, &files)
        .wire(systems.clone())
        .clock(systems.clock.clone())
        .journal(journal)
        .start()
        .await
}

async fn read(node: &Node) -> CloseChecklist {
    node.operate().close_checklist(Some(MONTH.to_owned())).await.unwrap()
}

async fn start_run(node: &Node) {
    node.operate()
        .start_tie_out(&Principal::from("anna"), TieOutRequest { month: MONTH.to_owned() })
        .await
        .unwrap();
}

async fn wait_for_report(node: &Node) -> TieOutReport {
    until("the report", async || read(node).await.tie_outs.pop().filter(|one| one.run.is_none())?.report)
        .await
}

async fn run(node: &Node) -> TieOutReport {
    start_run(node).await;
    wait_for_report(node).await
}

fn list_open(report: &TieOutReport) -> Vec<&str> {
    let mut open: Vec<&str> = report
        .findings
        .iter()
        .filter(|one| one.standing == FindingStanding::Open)
        .map(|one| &*one.summary)
        .collect();
    open.sort_unstable();
    open
}

fn find_id(report: &TieOutReport, beginning: &str) -> String {
    report.findings.iter().find(|one| one.summary.starts_with(beginning)).unwrap().id.clone()
}

async fn list_exceptions(node: &Node) -> Vec<String> {
    let open = node.operate().exceptions(&ExceptionQuery::default()).await.unwrap().items;
    let mut summaries: Vec<String> = open.into_iter().map(|one| one.summary).collect();
    summaries.sort();
    summaries
}

async fn accept(node: &Node, who: &str, id: &str, ask: AcceptFindingsRequest) -> Result<(), Refusal> {
    let ask = AcceptFindingsRequest { month: MONTH.to_owned(), findings: vec![id.to_owned()], ..ask };
    node.operate().accept_findings(&Principal::from(who), ask).await.map(drop)
}

fn because(reason: &str) -> AcceptFindingsRequest {
    AcceptFindingsRequest { reason: reason.to_owned(), ..AcceptFindingsRequest::default() }
}

async fn continues_after_a_stop(mut connect: impl AsyncFnMut() -> Option<SharedJournal>) {
    let (directory, systems) = (tempfile::tempdir().unwrap(), TwoSystems::new(&[("A", "1"), ("B", "2")]));
    systems.is_last_page_stuck.store(true, Ordering::Relaxed);
    let node = open(directory.path(), &systems, connect().await).await;
    assert_eq!(
        read(&node).await.find_tie_out_status(),
        Some(RowStatus::NotChecked),
        "a month that was never read is not green"
    );
    start_run(&node).await;
    let progress =
        until("the last page", async || read(&node).await.tie_outs.pop()?.run.filter(|run| run.pages == 3))
            .await;
    assert_eq!((&*progress.doing, progress.records), ("reading The shop", 4));
    assert!(node.stop().await);

    systems.is_last_page_stuck.store(false, Ordering::Relaxed);
    let node = open(directory.path(), &systems, connect().await).await;
    assert_eq!(list_open(&wait_for_report(&node).await), ["Order 3 is not in The erp."]);
    assert_eq!(systems.first_pages.load(Ordering::Relaxed), 1, "no page is read twice");
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_run_continues_where_it_was_stopped() {
    continues_after_a_stop(async || None).await;
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_run_continues_where_it_was_stopped_on_redis() {
    let server = crate::server::Server::start();
    continues_after_a_stop(async || {
        let options =
            syncline::journal::redis::RedisOptions { patience: Duration::from_mins(1), ..server.options() };
        Some(syncline::journal::redis::Redis::open(options).await.unwrap() as SharedJournal)
    })
    .await;
}

#[tokio::test]
async fn a_later_run_reads_the_changes_unless_they_do_not_add_up_or_a_week_has_passed() {
    let (directory, systems) = (tempfile::tempdir().unwrap(), TwoSystems::new(&[]));
    let node = open(directory.path(), &systems, None).await;
    let compare = async |invoices: &[(&'static str, &'static str)], unchanged: &[&'static str]| {
        *systems.invoices.lock().unwrap() = invoices.to_vec();
        *systems.unchanged.lock().unwrap() = Some(unchanged.to_vec());
        let report = run(&node).await;
        (list_open(&report).join(" "), systems.whole_ledgers.load(Ordering::Relaxed))
    };
    let lacks = |order: u8, wholes: usize| (format!("Order {order} is not in The erp."), wholes);
    assert_eq!(compare(&[("A", "1"), ("B", "2")], &[]).await, lacks(3, 1));
    assert_eq!(compare(&[("A", "1"), ("C", "3")], &["A"]).await, lacks(2, 1), "B is deleted");
    let all = [("A", "1"), ("C", "3"), ("D", "2")];
    assert_eq!(compare(&all, &["A", "C", "D"]).await, (String::new(), 2), "D has an old time of change");
    assert_eq!(compare(&all, &["A", "C", "D"]).await, (String::new(), 2));
    assert!(node.stop().await);

    // The daily run has the same days from one day to the next.
    for (day, wholes) in [("04", 3), ("05", 3), ("12", 4)] {
        systems.clock.set(&format!("2026-12-{day}T09:00:00Z"));
        let node = open(directory.path(), &systems, None).await;
        let is_new = |report: &TieOutReport| report.read_at.starts_with(&format!("2026-12-{day}"));
        let report = until("the daily run", async || Some(wait_for_report(&node).await).filter(is_new)).await;
        assert_eq!((list_open(&report).len(), systems.whole_ledgers.load(Ordering::Relaxed)), (0, wholes));
        assert!(node.stop().await);
    }
}

#[tokio::test]
async fn each_cause_is_one_exception_until_its_findings_are_accepted_or_found_in_the_erp() {
    let (directory, systems) = (tempfile::tempdir().unwrap(), TwoSystems::new(&[("A", "1"), ("X", "")]));
    let node = open(directory.path(), &systems, None).await;
    let report = run(&node).await;
    let found =
        ["1 sale in the ledger without a source (100.00 EUR)", "2 sales not in the ledger (200.00 EUR)"];
    assert_eq!(
        list_exceptions(&node).await,
        found.map(|found| format!("the tie-out of 2026-11 has found: {found}"))
    );
    assert!(
        node.operate()
            .metrics()
            .await
            .contains("syncline_tie_out_findings{company=\"\",standing=\"open\"} 3")
    );
    let stray = report.findings.iter().find(|one| one.summary == "Invoice X has no source.").unwrap();
    assert_eq!(stray.documents[0].link, "https://erp.example.test/invoices/X");

    let [second, third] = ["Order 2", "Order 3"].map(|beginning| find_id(&report, beginning));
    assert!(matches!(accept(&node, "intern", &second, because("fine")).await, Err(Refusal::Forbidden(_))));
    assert!(matches!(accept(&node, "anna", &second, because(" ")).await, Err(Refusal::Malformed(_))));
    assert!(matches!(accept(&node, "anna", "0000000000", because("fine")).await, Err(Refusal::Conflict(_))));
    accept(&node, "anna", &second, because("a test order")).await.unwrap();
    let booked_as = |document: &str| AcceptFindingsRequest {
        document: document.to_owned(),
        ..AcceptFindingsRequest::default()
    };
    accept(&node, "anna", &third, booked_as("Y")).await.unwrap();
    assert_eq!(list_open(&wait_for_report(&node).await).len(), 2, "the ERP has no document Y");
    accept(&node, "anna", &third, booked_as("X")).await.unwrap();
    let report = wait_for_report(&node).await;
    assert_eq!((list_open(&report).len(), list_exceptions(&node).await.len()), (0, 0));
    assert!(
        report.findings.iter().any(|one| one.note == "Accepted by anna on 2026-12-03: a test order"),
        "{report:#?}"
    );

    accept(&node, "anna", &second, AcceptFindingsRequest { undo: true, ..because("") }).await.unwrap();
    assert_eq!(list_exceptions(&node).await.len(), 1);
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_sign_off_over_differences_needs_a_note_keeps_them_and_shows_later_ones() {
    let (directory, systems) = (tempfile::tempdir().unwrap(), TwoSystems::new(&[("A", "1"), ("B", "2")]));
    let node = open(directory.path(), &systems, None).await;
    run(&node).await;
    let sign = async |note: &str| {
        let ask = SignOffRequest {
            month: MONTH.to_owned(),
            digest: read(&node).await.digest,
            note: note.to_owned(),
        };
        node.operate().sign_off(&Principal::from("anna"), ask).await
    };
    assert_eq!(sign("").await, Err(Refusal::Malformed("write a note on the open differences".to_owned())));
    assert_eq!(
        list_open(&sign("order 3 is accrued").await.unwrap().figures.tie_outs[0]),
        ["Order 3 is not in The erp."]
    );
    run(&node).await;
    assert_eq!(read(&node).await.changes, [], "reading again changes nothing");
    systems.invoices.lock().unwrap().pop();
    run(&node).await;
    let changes = read(&node).await.changes;
    let revenue = changes.iter().find(|one| one.part == "Revenue").unwrap();
    assert_eq!(
        (&*revenue.of, revenue.signed.as_deref(), revenue.now.as_deref()),
        ("ledger says", Some("200.00"), Some("100.00"))
    );

    let scope = EvidenceScope::Period {
        since: "2026-11-01".to_owned(),
        until: Some("2026-12-01".to_owned()),
        process: None,
    };
    let evidence = node.operate().export_evidence(&Principal::from("anna"), &scope).await.unwrap().content;
    let mut page = String::new();
    zip::ZipArchive::new(std::io::Cursor::new(evidence))
        .unwrap()
        .by_name("report.html")
        .unwrap()
        .read_to_string(&mut page)
        .unwrap();
    assert!(page.find("Order 2 is not in The erp.").unwrap() < page.find("close_sign_off/2026-11").unwrap());
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_system_that_is_paused_or_refuses_and_an_old_result_are_not_checked() {
    let (directory, systems) =
        (tempfile::tempdir().unwrap(), TwoSystems::new(&[("A", "1"), ("B", "2"), ("C", "3")]));
    let node = open(directory.path(), &systems, None).await;
    let list_doubts = |report: &TieOutReport| -> Vec<String> {
        report
            .findings
            .iter()
            .filter(|one| one.documents.is_empty() && !one.summary.contains("statement"))
            .map(|one| one.summary.clone())
            .collect()
    };
    assert_eq!(list_doubts(&run(&node).await), [""; 0]);
    let anna = Principal::from("anna");
    node.operate()
        .pause(&anna, "shop", &PauseRequest { reason: "upkeep".to_owned(), ..PauseRequest::default() })
        .await
        .unwrap();
    let report = wait_for_report(&node).await;
    assert_eq!(list_doubts(&report), ["Calls to The shop are paused."]);
    assert!(report.rows.iter().all(|row| row.status == RowStatus::NotChecked));
    node.operate().resume(&anna, "shop", "done").await.unwrap();

    systems.is_shop_closed.store(true, Ordering::Relaxed);
    let report = run(&node).await;
    assert_eq!(
        (list_open(&report).len(), report.find_status()),
        (0, RowStatus::NotChecked),
        "its invoices do not lack a source"
    );
    let exceptions = list_exceptions(&node).await;
    assert!(
        matches!(&exceptions[..], [only] if only.contains("The shop could not be read") && only.contains("the key may not")),
        "{exceptions:?}"
    );
    assert!(node.stop().await);
}

#[tokio::test]
async fn the_daily_run_compares_this_month_and_the_last_and_makes_up_for_a_missed_turn() {
    let (directory, systems) = (tempfile::tempdir().unwrap(), TwoSystems::new(&[]));
    let node = open(directory.path(), &systems, None).await;
    run(&node).await;
    assert!(node.stop().await);
    systems.clock.set("2026-12-04T09:00:00Z");
    let node = open(directory.path(), &systems, None).await;
    let december = until("the daily run", async || {
        node.operate()
            .close_checklist(Some("2026-12".to_owned()))
            .await
            .unwrap()
            .tie_outs
            .pop()
            .filter(|one| one.run.is_none())?
            .report
    })
    .await;
    assert_eq!(wait_for_report(&node).await.read_at, december.read_at);
    assert!(december.read_at.starts_with("2026-12-04T09:0"));
    assert_eq!(systems.first_pages.load(Ordering::Relaxed), 2);
    assert!(node.stop().await);

    systems.clock.set("2027-02-01T09:00:00Z");
    let node = open(directory.path(), &systems, None).await;
    let report = wait_for_report(&node).await;
    assert!(
        report
            .findings
            .iter()
            .any(|one| one.summary == "The systems were last read on 2026-12-04. Run the tie-out again.")
    );
    assert!(node.stop().await);
}
