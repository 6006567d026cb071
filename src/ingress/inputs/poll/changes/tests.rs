//! Polls of a simulated system whose records are edited between any two pages.

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;
use syncline_expr::Names;

use super::*;

const OVERLAP_MS: i64 = 60_000;
const START: Timestamp = Timestamp(1_798_000_000_000);
/// Our clock at the first call.
const NOW: i64 = START.0 + 36_000_000;

fn compile(text: &str) -> Expr {
    Expr::compile(text, &Names::new(["item", "result"])).unwrap()
}

fn list_orders() -> [ChangeOrder; 4] {
    [ChangeOrder::TimeAndId, ChangeOrder::Id, ChangeOrder::Time, ChangeOrder::Token(compile("result.next"))]
}

/// A system, and a poll of it.
struct PolledSystem {
    rule: ChangeRule,
    page_size: usize,
    /// True if its filter leaves out the records at `since` itself.
    is_exclusive: bool,
    /// Stamps are multiples of it.
    precision_ms: i64,
    /// Its clock minus ours.
    skew_ms: i64,
    now: i64,
    /// The stamp and version of each record.
    records: BTreeMap<i64, (i64, usize)>,
    /// Open transactions: the time of the commit, a record and its stamp.
    open: Vec<(i64, i64, i64)>,
    cursor: Value,
    /// The records and versions that were stored.
    read: BTreeSet<(i64, usize)>,
}

impl PolledSystem {
    fn new(order: ChangeOrder, page_size: usize, seconds: impl IntoIterator<Item = i64>) -> Self {
        let (time, id) = (Some(compile("item.at")), Some(compile("item.id")));
        Self {
            rule: ChangeRule { time, id, order, overlap: Duration::from_mins(1), lag: None },
            page_size,
            is_exclusive: false,
            precision_ms: 1000,
            skew_ms: 0,
            now: NOW,
            records: (1..)
                .zip(seconds.into_iter().map(|second| (START.0 + 1000 + second * 1000, 0)))
                .collect(),
            open: Vec::new(),
            cursor: begin_at(START),
            read: BTreeSet::new(),
        }
    }

    fn edit(&mut self, id: i64, takes_ms: i64) {
        let stamp = self.now + self.skew_ms;
        self.open.push((self.now + takes_ms, id, stamp - stamp % self.precision_ms));
    }

    /// Answers a call: the stamps and ids of a page.
    fn list(&mut self) -> Vec<(i64, i64)> {
        let now = self.now;
        for (_, id, stamp) in self.open.extract_if(.., |open| open.0 <= now) {
            let version = self.records.get(&id).map_or(0, |record| record.1 + 1);
            self.records.insert(id, (stamp, version));
        }
        let since = find_time(&self.cursor).unwrap().0;
        let [after, skip] = ["after", "skip"].map(|part| self.cursor.get(part).and_then(to_count));
        let rows = self.records.iter().map(|(id, (stamp, _))| (*stamp, *id));
        let mut rows: Vec<_> = rows.collect();
        if matches!(self.rule.order, ChangeOrder::TimeAndId) {
            rows.retain(|row| *row > (since, after.unwrap_or(if self.is_exclusive { i64::MAX } else { 0 })));
        } else {
            rows.retain(|row| row.0 >= since + i64::from(self.is_exclusive));
        }
        let skip = match self.rule.order {
            ChangeOrder::Id => rows.iter().filter(|row| Some(row.1) <= after).count(),
            // Page numbers over a list that is sorted by id.
            ChangeOrder::Token(_) => usize::try_from(after.unwrap_or(0)).unwrap() * self.page_size,
            ChangeOrder::Time | ChangeOrder::TimeAndId => {
                rows.sort_unstable();
                usize::try_from(skip.unwrap()).unwrap()
            }
        };
        rows.into_iter().skip(skip).take(self.page_size).collect()
    }

    /// Stores a page, and returns true if another follows.
    fn store(&mut self, rows: &[(i64, i64)]) -> Result<bool, String> {
        let to_item = |(stamp, id): &(i64, i64)| {
            Value::map([("id", Value::Int(*id)), ("at", Value::from(Timestamp(*stamp).to_string()))])
        };
        let stamps: Vec<_> = rows.iter().map(|row| self.rule.read_stamp(&to_item(row)).unwrap()).collect();
        let asked_at = Timestamp(self.now);
        let due = rows.iter().zip(&stamps).filter(|(_, stamp)| self.rule.is_due(stamp, asked_at));
        self.read.extend(due.map(|((_, id), _)| (*id, self.records[id].1)));
        self.now += 100;
        let token = Value::Int(self.cursor.get("after").and_then(to_count).unwrap_or(0) + 1);
        let more = rows.len() == self.page_size;
        let page = ChangePage { stamps: &stamps, more, token, asked_at, now: Timestamp(self.now) };
        let (cursor, more) = self.rule.advance(&self.cursor, &page)?;
        self.cursor = cursor;
        Ok(more)
    }

    fn read_page(&mut self) -> bool {
        let rows = self.list();
        self.store(&rows).unwrap()
    }

    fn end_pass(&mut self) {
        assert!((0..1000).any(|_| !self.read_page()), "the pass does not end: {}", self.cursor.to_json());
    }

    fn list_missed(&self) -> Vec<i64> {
        let missed = self.records.iter().filter(|(id, record)| !self.read.contains(&(**id, record.1)));
        missed.map(|(id, _)| *id).collect()
    }
}

#[test]
fn an_edit_between_two_pages_hides_no_record() {
    for order in list_orders() {
        for step in [0, 1] {
            let mut system = PolledSystem::new(order.clone(), 100, (0..150).map(|number| number * step));
            assert!(system.read_page());
            system.edit(5, 0);
            system.end_pass();
            assert!(system.read.contains(&(101, 0)), "{order:?}");
            system.end_pass();
            assert_eq!(system.list_missed(), [0; 0], "{order:?}");
        }
    }
}

#[test]
fn a_list_of_exactly_one_page_does_not_stick() {
    for order in list_orders() {
        let mut system = PolledSystem::new(order.clone(), 100, 0..100);
        system.end_pass();
        system.edit(7, 0);
        system.end_pass();
        assert!(system.read.contains(&(7, 1)), "{order:?}");
    }
}

#[test]
fn a_change_that_is_committed_after_a_later_one_is_read() {
    let without_time = (ChangeOrder::Token(compile("result.next")), false);
    for (order, has_time) in list_orders().map(|order| (order, true)).into_iter().chain([without_time]) {
        let mut system = PolledSystem::new(order.clone(), 100, 0..3);
        system.rule.time.take_if(|_| !has_time);
        system.edit(1, OVERLAP_MS);
        for _ in 0..8 {
            system.now += 10_000;
            system.edit(2, 0);
            system.end_pass();
        }
        assert!(system.read.contains(&(1, 1)), "{order:?}");
    }
}

#[test]
fn late_commits_that_move_the_list_by_one_page_do_not_stop_the_poll() {
    let mut system = PolledSystem::new(ChangeOrder::Time, 2, [0; 5]);
    assert!(system.read_page());
    system.open.extend([6, 7].map(|id| (NOW, id, START.0)));
    system.end_pass();
    assert_eq!(system.list_missed(), [0; 0]);
}

#[test]
fn lag_leaves_a_young_change_to_a_later_run() {
    let mut system = PolledSystem::new(ChangeOrder::Id, 100, []);
    system.rule.lag = Some(Duration::from_mins(5));
    system.edit(1, 0);
    for (wait_ms, missed) in [(0, 1), (290_000, 1), (20_000, 0)] {
        system.now += wait_ms;
        system.end_pass();
        assert_eq!(system.list_missed().len(), missed);
    }
}

#[test]
fn a_page_that_contradicts_the_declared_order_is_an_error() {
    let (early, late) = (START.0, START.0 + 9000);
    let mut system = PolledSystem::new(ChangeOrder::Time, 2, [0, 0]);
    assert!(system.store(&[(late, 1), (early, 2)]).unwrap_err().contains("not sorted"));
    for _ in 0..=REPEATS_MAX {
        assert_eq!(system.store(&[(early, 1), (early, 2)]), Ok(true));
    }
    assert!(system.store(&[(early, 1), (early, 2)]).unwrap_err().contains("input.cursor.skip"));
}

#[test]
fn a_time_keeps_its_digits_and_anything_else_is_an_error() {
    let rule = PolledSystem::new(ChangeOrder::TimeAndId, 1, []).rule;
    let read =
        |at: Value| rule.read_stamp(&Value::map([("id", Value::Int(1)), ("at", at)])).map(|stamp| stamp.text);
    for (given, text) in [
        ("2027-01-02 10:00:00.123456", "2027-01-02T10:00:00.123456Z"),
        ("2027-01-02T10:00:00-08:00", "2027-01-02T10:00:00-08:00"),
        ("2027-01-02", "2027-01-02T00:00:00.000Z"),
    ] {
        assert_eq!(read(given.into()).as_deref(), Ok(text));
    }
    for wrong in [Value::Null, Value::Int(1_798_000_000), "/Date(1798000000000)/".into()] {
        assert!(read(wrong).unwrap_err().contains("parse_time"));
    }
}

proptest! {
    #[test]
    fn no_change_is_missed_whatever_is_edited_between_pages(
        (page_size, is_exclusive) in (3_usize..7, any::<bool>()),
        precision_ms in prop::sample::select(vec![1, 1000_i64]),
        skew_ms in prop::sample::select(vec![-7_200_000, 0, 90_000_i64]),
        lag in prop::option::of((0_u64..100).prop_map(Duration::from_secs)),
        seconds in prop::collection::vec(0_i64..6, 0..40),
        steps in prop::collection::vec((
            prop::sample::select(vec![0, 0, 700, 20_000, 200_000_i64]),
            prop::collection::vec((1_i64..50, prop_oneof![Just(0), 0..=OVERLAP_MS]), 0..3),
        ), 0..80),
    ) {
        for order in list_orders() {
            let mut system = PolledSystem::new(order.clone(), page_size, seconds.iter().copied());
            (system.is_exclusive, system.precision_ms, system.skew_ms) = (is_exclusive, precision_ms, skew_ms);
            system.rule.lag = lag;
            for (wait_ms, edits) in &steps {
                for (id, takes_ms) in edits {
                    system.edit(*id, *takes_ms);
                }
                system.now += wait_ms;
                system.read_page();
            }
            for _ in 0..5 {
                system.now += 200_000;
                system.end_pass();
            }
            prop_assert_eq!(system.list_missed(), [0; 0], "{:?}", order);
            prop_assert_eq!(system.list(), [(0, 0); 0], "a quiet system is not read again: {:?}", order);
        }
    }
}
