//! The close of a month on a whole node: equal figures everywhere, and sign-offs that last.

use std::path::Path;

use serde_json::json;
use syncline::api::{
    CloseChecklist, CloseFigure, ExceptionQuery, Money, Principal, Refusal, SignOff, SignOffRequest,
};
use syncline::node::Node;

use super::{files, send, start};

/// Charges of which up to 20 are paid at once. The rest waits for a person, and is late at once.
const PROCESS: &str = r#"
process: parcel
version: 1
owner: {team: post, escalate: post-desk}
initial: new
amount: {field: charge, currency: currency}
fields: {charge: number, rest: number, currency: text}
messages:
  parcel.seen: {is: event, starts: true}
effects: {}
states:
  new:
    on:
      parcel.seen:
        set: {charge: dec(data.weight), rest: "math.greatest(parcel.charge - 20, 0)", currency: "entity.key.split('-')[1]"}
        to: checking
  checking:
    always: [{when: parcel.rest > 0, to: owing}, {to: paid}]
  owing:
    hold: {reason: "'a rest is open'"}
    on:
      parcel.seen: {set: {rest: 0}, to: paid}
      retry: {to: checking}
  paid: {end: completed}
milestones:
  paid: {reached_in: [paid], within: 1s}
close:
  when: parcel.charge > 0
  company: entity.key.split('-')[0]
  interface: "'depot'"
  currency: parcel.currency
  total: parcel.charge
  parts: {paid: parcel.charge - parcel.rest, owed: parcel.rest}
  open_items: {owed: Unpaid rests}
"#;

const RIGHTS: &str = r#"
rights:
  - {name: Interns sign nothing, actions: [decide], when: "process == 'close_sign_off'", only: "who.name != 'intern'"}
"#;

async fn open(directory: &Path) -> Node {
    let mut files = files();
    files.insert("processes/parcel.yaml".into(), PROCESS.into());
    files.insert("rights/close.yaml".into(), RIGHTS.into());
    start(directory, files).await
}

async fn charge(node: &Node, key: &str, amount: &str) {
    let body = json!({"type": "seen", "parcel": key, "at": "depot", "weight": amount});
    assert_eq!(send(node, &format!("{key}-{amount}").replace('.', "-"), &body).await, 200);
}

async fn wait_for_exceptions(node: &Node, count: u64) -> syncline::api::Inbox {
    loop {
        let inbox =
            node.operate().inbox(&Principal::from("anna"), &ExceptionQuery::default(), 10).await.unwrap();
        if inbox.matched == count {
            break inbox;
        }
        tokio::time::sleep(std::time::Duration::from_millis(50)).await;
    }
}

async fn read(node: &Node) -> CloseChecklist {
    node.operate().close_checklist(None).await.unwrap()
}

async fn sign(node: &Node, who: &str, seen: &CloseChecklist, note: &str) -> Result<SignOff, Refusal> {
    let ask = SignOffRequest { month: seen.month().into(), digest: seen.digest.clone(), note: note.into() };
    node.operate().sign_off(&Principal::from(who), ask).await
}

#[tokio::test]
async fn the_inbox_holds_what_the_close_lists_and_each_total_is_the_sum_of_its_records() {
    let directory = tempfile::tempdir().unwrap();
    let node = open(directory.path()).await;
    for (key, amount) in
        [("A-EUR-1", "32.10"), ("A-EUR-2", "0.20"), ("B-EUR-1", "21"), ("A-JPY-1", "1500"), ("A-EUR-3", "0")]
    {
        charge(&node, key, amount).await;
    }
    // Each of the three is on hold and late, and still counts once.
    let inbox = wait_for_exceptions(&node, 6).await;
    let list = read(&node).await;
    let held = [("13.10", "EUR"), ("1480", "JPY")]
        .map(|(value, currency)| Money { value: value.into(), currency: currency.into() });
    assert_eq!(inbox.amounts, held);
    assert_eq!(
        (&*list.open[0].heading, list.open[0].count, &list.open[0].amounts[..]),
        ("Unpaid rests", 3, &held[..])
    );
    let totals: Vec<_> = list
        .totals
        .iter()
        .map(|total| (&*total.company, &*total.currency, total.records, &*total.total))
        .collect();
    assert_eq!(totals, [("A", "EUR", 2, "32.30"), ("A", "JPY", 1, "1500"), ("B", "EUR", 1, "21")]);
    for [process, company, currency, _, part, amount] in
        list.totals.iter().flat_map(syncline::api::CloseTotal::rows)
    {
        let figure = CloseFigure { month: None, process, company, currency, part };
        assert_eq!(node.operate().break_down(&figure).await.unwrap().sum, amount, "{figure:?}");
    }
    let misspelt = CloseFigure { process: "parcel".into(), part: "owned".into(), ..CloseFigure::default() };
    assert!(
        node.operate()
            .break_down(&misspelt)
            .await
            .unwrap_err()
            .to_string()
            .ends_with("total, paid, owed, difference")
    );
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_sign_off_keeps_the_figures_that_were_seen_and_shows_what_changes_later() {
    let directory = tempfile::tempdir().unwrap();
    let node = open(directory.path()).await;
    let outdated = read(&node).await;
    charge(&node, "A-EUR-1", "32").await;
    wait_for_exceptions(&node, 2).await;
    let seen = read(&node).await;
    assert!(matches!(sign(&node, "anna", &outdated, "accrued").await, Err(Refusal::Conflict(_))));
    assert!(matches!(sign(&node, "anna", &seen, " ").await, Err(Refusal::Malformed(_))));
    assert!(matches!(sign(&node, "intern", &seen, "accrued").await, Err(Refusal::Forbidden(_))));
    let signed =
        match tokio::join!(sign(&node, "anna", &seen, "accrued"), sign(&node, "boris", &seen, "accrued")) {
            (Ok(signed), Err(Refusal::Conflict(_))) | (Err(Refusal::Conflict(_)), Ok(signed)) => signed,
            both => panic!("exactly one of two signs: {both:?}"),
        };
    assert_eq!(sign(&node, &signed.by, &seen, "accrued").await.unwrap(), signed, "a double click signs once");

    node.crash().await;
    let node = open(directory.path()).await;
    assert_eq!(read(&node).await.changes, []);
    let id = seen.items[0].exception.clone().unwrap();
    let again = syncline::api::InterventionRequest { id, reason: "again".into(), ..Default::default() };
    node.operate().retry(&Principal::from("anna"), again).await.unwrap();
    let retried = read(&node).await;
    assert_eq!(retried.totals, seen.totals);
    assert!(
        matches!(&retried.changes[..], [only] if only.of == "parcel/A-EUR-1"),
        "equal totals hide no change"
    );
    charge(&node, "A-EUR-1", "12").await;
    let later = read(&node).await;
    assert_eq!((later.sign_off.as_ref(), &signed.figures.totals), (Some(&signed), &seen.totals));
    let changes: Vec<_> = later
        .changes
        .iter()
        .map(|one| (&*one.of, &*one.part, one.signed.as_deref(), one.now.as_deref()))
        .collect();
    assert_eq!(
        changes[..3],
        [
            ("parcel", "owed", Some("12"), Some("0")),
            ("parcel", "paid", Some("20"), Some("32")),
            ("parcel/A-EUR-1", "", Some("12"), None)
        ]
    );
    assert_eq!(sign(&node, "anna", &later, "paid late").await.unwrap().number, 2);
    assert_eq!(read(&node).await.changes, []);
    assert!(node.stop().await);
}

const COMPANY_RIGHTS: &str = r#"
rights:
  - {name: Boris sees only the US, actions: [see], processes: [parcel], only: "who.name != 'boris'"}
  - {name: Boris signs for the US, actions: [decide], when: "what == 'close.signed:us'", only: "who.name == 'boris'"}
"#;

/// Starts a node on which each parcel counts for two companies, at a time that is February in Berlin and January in New York.
async fn open_companies(directory: &Path) -> Node {
    let mut files = files();
    for (name, company, zone) in [("parcel", "de", "Europe/Berlin"), ("parcel_us", "us", "America/New_York")]
    {
        let close = format!("\"'{company}'\"\n  zone: \"'{zone}'\"\n  day: \"'2020-02-01T02:00:00Z'\"");
        let head = format!("process: {name}\nas: parcel\ntitle: Parcel ({company})");
        let text = PROCESS.replace("entity.key.split('-')[0]", &close).replace("process: parcel", &head);
        files.insert(format!("processes/{name}.yaml"), text);
    }
    let second = "      - {event: parcel.seen, to: {process: parcel_us, key: body.parcel}, map: {weight: body.weight}}\n";
    files.get_mut("sources/scanner.yaml").unwrap().push_str(second);
    files.insert("rights/close.yaml".into(), COMPANY_RIGHTS.into());
    start(directory, files).await
}

#[tokio::test]
async fn each_company_closes_its_own_months_and_signs_them_by_itself() {
    let directory = tempfile::tempdir().unwrap();
    let node = open_companies(directory.path()).await;
    charge(&node, "A-EUR-1", "5").await;
    let read = async |name: &str| node.operate().close_checklist(Some(name.into())).await;
    for (name, expected) in [
        ("2020-01:us", "us"),
        ("2020-02:us", ""),
        ("2020-01:de", ""),
        ("2020-02:de", "de"),
        ("2020-01", "us"),
    ] {
        let companies: String =
            read(name).await.unwrap().totals.into_iter().map(|total| total.company).collect();
        assert_eq!(companies, expected, "{name}");
    }
    assert!(read("2020-01:fr").await.unwrap_err().to_string().contains("de, us"));

    let boris = Principal::from("boris");
    let limited = node.operate().as_seen_by(Some(&boris)).unwrap();
    assert_eq!(limited.close_checklist(None).await.unwrap().companies, ["us"]);
    for name in ["2020-01", "2020-01:de"] {
        assert!(matches!(limited.close_checklist(Some(name.into())).await, Err(Refusal::Forbidden(_))));
    }
    let seen = read("2020-01:us").await.unwrap();
    let ask = SignOffRequest { month: seen.to_name(), digest: seen.digest, note: String::new() };
    assert!(matches!(
        node.operate().sign_off(&Principal::from("anna"), ask.clone()).await,
        Err(Refusal::Forbidden(_))
    ));
    limited.sign_off(&boris, ask).await.unwrap();
    for (name, is_signed) in [("2020-01:us", true), ("2020-01:de", false), ("2020-01", false)] {
        assert_eq!(read(name).await.unwrap().sign_off.is_some(), is_signed, "{name}");
    }

    let page = super::client().get(format!("http://{}/close?month=2020-01:us", node.address()));
    let page = page.send().await.unwrap().text().await.unwrap();
    for words in ["January 2020 (us)", "Parcels (us)", "/close?month=2020-01:de", "/close?month=2020-02:us"] {
        assert!(page.contains(words), "{words}: {page}");
    }
}
