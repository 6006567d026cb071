use std::collections::BTreeMap;
use std::time::Duration;

use syncline_model::document::Reader;
use syncline_model::envelope::{Action, Body, Envelope, Event, Intervention};
use syncline_model::id::Epoch;
use syncline_model::outbox::{ExceptionFilter, SnoozeFilter};
use syncline_model::people::triage::{Snooze, TriageChange};
use syncline_model::time::Timestamp;

use super::*;
use crate::decide::decide;
use crate::process::parse;

const NOW: Timestamp = Timestamp(1_795_000_000_000);

const PROCESS: &str = r##"
process: order
version: 1
owner: {team: sales, escalate: "#sales"}
initial: received
amount: {field: total, currency: currency}
fields: {total: number, currency: text, sku: text, tax: text, iban: {type: text, mask: true}}
messages:
  order.seen: {is: event, starts: true}
  order.priced: {is: event}
effects: {}
states:
  received:
    on:
      order.seen: {set: {total: "data.total", currency: "data.currency", sku: "data.sku", iban: "data.iban"}, to: held}
  held:
    hold:
      reason: "'order ' + entity.key + ' has no tax class for ' + order.sku"
      cause: "'tax class missing on ' + order.sku"
      owner: tax-desk
    on:
      retry: [{when: "!has(order.tax)", to: held}, {to: asked}]
      order.priced: {set: {total: "data.total"}}
  asked:
    hold: {reason: "'ask ' + entity.key + ' about 4 things'"}
    on:
      retry: {to: done}
  done: {end: completed}
"##;

/// An order with its exceptions as the store lists them.
struct Order {
    process: Process,
    id: EntityId,
    state: State,
    listed: BTreeMap<u64, ExceptionRow>,
}

impl Order {
    fn new(key: &str, data: &str) -> Self {
        let reader = Reader::default();
        let node = reader.read("order.yaml", PROCESS).unwrap();
        let process = parse::parse(&node, PROCESS, &reader).unwrap();
        assert_eq!(reader.into_problems().to_string(), "");
        let id = EntityId::new("order", key).unwrap();
        let mut order = Self { process, id, state: State::default(), listed: BTreeMap::new() };
        order.receive("order.seen", data);
        order
    }

    fn receive(&mut self, name: &str, data: &str) {
        let data = Value::from_json(data.as_bytes(), 1000).unwrap();
        self.deliver(Body::Event(Event { name: name.into(), data }));
    }

    fn act(&mut self, action: Action) {
        self.deliver(Body::Intervention(Intervention { by: "anna".into(), reason: "".into(), action }));
    }

    fn deliver(&mut self, body: Body) {
        let at = NOW.plus(Duration::from_secs(self.state.seq));
        let envelope = Envelope::from_schedule(self.id.clone(), format!("m{}", self.state.seq), body, at);
        let decision = decide(&self.process, &self.state, &envelope).unwrap();
        let (seq, epoch, prev) = (self.state.seq + 1, Epoch(1), syncline_model::record::Hash::default());
        let syncline_model::decision::Decision { changes, answer, .. } = decision;
        let record = Record { seq, epoch, prev, envelope, changes, answer };
        let mut rows = RowChanges::of(&record);
        add_context(&self.process, &self.state, &record, &mut rows);
        self.state.fold(&record);
        rows.closed.iter().for_each(|number| drop(self.listed.remove(number)));
        self.listed.extend(rows.opened.into_iter().map(|row| (row.exception.number, row)));
        assert!(self.listed.keys().eq(self.state.exceptions.keys()), "the list has what is open");
    }

    fn only(&self) -> &ExceptionRow {
        assert_eq!(self.listed.len(), 1);
        self.listed.values().next().unwrap()
    }
}

fn order(key: &str, total: &str) -> Order {
    let data = format!(
        r#"{{"total": {total}, "currency": "EUR", "sku": "SKU-120", "iban": "DE89370400440532013000"}}"#
    );
    Order::new(key, &data)
}

fn amount(row: &ExceptionRow) -> String {
    row.context.amount.as_ref().map_or_default(|amount| format!("{} {}", amount.value.0, amount.currency))
}

#[test]
fn a_listed_exception_shows_the_amount_of_today() {
    let mut order = order("SO-1", "120.50");
    let opened_at = order.only().opened_at;
    assert_eq!((amount(order.only()), &*order.only().context.status), ("120.50 EUR".to_owned(), "held"));
    order.receive("order.priced", r#"{"total": 99.00}"#);
    assert_eq!((amount(order.only()), order.only().opened_at), ("99.00 EUR".to_owned(), opened_at));
    assert_eq!(order.only().cause(), "tax class missing on SKU-120", "and what else it showed");
}

#[test]
fn what_people_arrange_lasts_as_long_as_the_problem() {
    let mut order = order("SO-1", "1");
    let first = order.only().exception.number;
    let later = NOW.plus(Duration::from_hours(24));
    let change = TriageChange {
        assignee: Some("boris".into()),
        snooze: Some(Snooze::Until(later)),
        ..TriageChange::default()
    };
    order.act(Action::Triage { exception: first, change });
    assert_eq!((order.only().assignee(), order.only().is_snoozed(NOW)), ("boris", true));
    // The retry changes nothing: the problem is back, which is news for somebody who has put it off.
    order.act(Action::Retry { exception: first, set: Value::Null });
    assert_ne!(order.only().exception.number, first);
    assert_eq!((order.only().assignee(), order.only().is_snoozed(NOW)), ("boris", false));
    // The next problem is another one.
    let second = order.only().exception.number;
    order.act(Action::Retry { exception: second, set: Value::map([("tax", Value::from("P0"))]) });
    assert_eq!(order.only().assignee(), "");
    let third = order.only().exception.number;
    order.act(Action::Retry { exception: third, set: Value::Null });
    assert!(order.listed.is_empty(), "nothing is left when all is well");
}

#[test]
fn a_cause_is_without_what_differs_between_entities() {
    for (text, cause) in [
        ("the warehouse cannot reserve every line of SO-77", "the warehouse cannot reserve every line of …"),
        ("tax class missing on SKU-1, SKU-2, SKU-3", "tax class missing on …"),
        (
            "erp.create_invoice: answered 422: customer 4711 is \"Bolt & Co\"",
            "erp.create_invoice: answered …: customer … is …",
        ),
        ("milestone `booked` was not reached in time", "milestone `booked` was not reached in time"),
        ("write to anna@acme.example", "write to …"),
        ("order alpha is late", "order … is late"),
        ("", ""),
    ] {
        assert_eq!(generalize(text, "alpha"), cause, "{text}");
    }
    assert_eq!(generalize("a tax is a tax", "a"), "a tax is a tax", "a short key is a part of other words");
}

#[test]
fn a_cause_repeats_no_masked_value() {
    let order = order("SO-1", "1");
    let exception = Exception {
        class: ExceptionClass::Failure,
        summary: "bank.pay: iban: closedaccount".into(),
        ..order.only().exception.clone()
    };
    let mut state = order.state.clone();
    state.fields.set_path("iban", Value::from("closedaccount"));
    let cause = find_cause(&order.process, &order.id, &state, &exception);
    assert!(!cause.contains("closedaccount"), "{cause}");
}

fn query(filter: ExceptionFilter) -> OverviewQuery {
    OverviewQuery { filter, person: "anna".to_owned(), now: NOW, rows: 2, after: None }
}

/// Rows of five orders, in two parts as two nodes would hold them.
fn rows() -> [Vec<ExceptionRow>; 2] {
    let mut orders = ["10.10", "20.20", "30.30", "40.40"]
        .map(|total| order(&format!("SO-{total}"), total))
        .into_iter()
        .collect::<Vec<_>>();
    let mut asked = order("SO-5", "5");
    let number = asked.only().exception.number;
    asked.act(Action::Retry { exception: number, set: Value::map([("tax", Value::from("P0"))]) });
    orders.push(asked);
    let assign = |order: &mut Order, change: TriageChange| {
        let exception = order.only().exception.number;
        order.act(Action::Triage { exception, change });
    };
    assign(&mut orders[0], TriageChange { assignee: Some("anna".into()), ..TriageChange::default() });
    let until = NOW.plus(Duration::from_hours(1));
    assign(&mut orders[1], TriageChange { snooze: Some(Snooze::Until(until)), ..TriageChange::default() });
    let rows: Vec<ExceptionRow> = orders.iter().map(|order| order.only().clone()).collect();
    [rows[..2].to_vec(), rows[2..].to_vec()]
}

#[test]
fn an_overview_has_true_totals_wherever_its_parts_were_counted() {
    let parts = rows();
    let query =
        query(ExceptionFilter { snoozed: Some(SnoozeFilter::Without(NOW)), ..ExceptionFilter::default() });
    let whole = InboxOverview::of(parts.iter().flatten(), &query);
    let mut merged = InboxOverview::of(&parts[0], &query);
    merged.merge(InboxOverview::of(&parts[1], &query), query.rows);
    assert_eq!(merged, whole);
    let counts = ViewCounts { all: 4, mine: 1, unassigned: 3, snoozed: 1 };
    assert_eq!((whole.matched, whole.counts), (4, counts));
    assert_eq!(whole.amounts["EUR"].0.to_string(), "85.80");
    let [tax, asked] = &whole.groups[..] else { panic!("{:?}", whole.groups) };
    assert_eq!((&*tax.of.cause, tax.count, tax.rows.len()), ("tax class missing on SKU-120", 3, 2));
    assert_eq!((&*asked.of.cause, asked.count), ("ask … about … things", 1));
    assert_eq!((whole.owners["tax-desk"], whole.owners["sales"], whole.kinds["order"]), (3, 1, 4));
}

#[test]
fn a_group_is_read_page_by_page() {
    let rows: Vec<ExceptionRow> = rows().into_iter().flatten().collect();
    let key = cause_key("order", ExceptionClass::Hold, "tax class missing on SKU-120");
    let mut query = query(ExceptionFilter { cause: Some(key), ..ExceptionFilter::default() });
    let mut seen = Vec::new();
    loop {
        let overview = InboxOverview::of(&rows, &query);
        assert_eq!(overview.matched, 4, "the totals are those of the group");
        let page = &overview.groups[0].rows;
        let Some(last) = page.last() else { break };
        query.after = Some(overview::sort_key(last));
        seen.extend(page.iter().map(ExceptionRow::id));
    }
    let all: std::collections::BTreeSet<_> = seen.iter().collect();
    assert_eq!((seen.len(), all.len()), (4, 4));
}

#[test]
fn every_filter_selects_by_what_it_names() {
    let rows: Vec<ExceptionRow> = rows().into_iter().flatten().collect();
    let figure = |text: &str| Some(ExactDecimal(text.parse().unwrap()));
    let text = |text: &str| Some(text.to_owned());
    let all = ExceptionFilter::default;
    for (filter, count) in [
        (all(), 5),
        (ExceptionFilter { owner: text("tax-desk"), ..all() }, 4),
        (ExceptionFilter { status: text("asked"), ..all() }, 1),
        (ExceptionFilter { cause: text("class missing on sku"), ..all() }, 4),
        (ExceptionFilter { cause: text("0123456789ab"), ..all() }, 0),
        (ExceptionFilter { amount_from: figure("20.20"), ..all() }, 3),
        (ExceptionFilter { amount_from: figure("10"), amount_to: figure("20.2"), ..all() }, 2),
        (ExceptionFilter { assignee: text("anna"), ..all() }, 1),
        (ExceptionFilter { assignee: text(""), ..all() }, 4),
        (ExceptionFilter { snoozed: Some(SnoozeFilter::Only(NOW)), ..all() }, 1),
        (
            ExceptionFilter { snoozed: Some(SnoozeFilter::Only(NOW.plus(Duration::from_hours(2)))), ..all() },
            0,
        ),
        (ExceptionFilter { began_by: Some(NOW.minus(Duration::from_secs(1))), ..all() }, 0),
        (ExceptionFilter { shards: Some([rows[0].entity.shard()].into()), ..all() }, 1),
    ] {
        assert_eq!(rows.iter().filter(|row| filter.matches(row)).count(), count, "{filter:?}");
    }
}
