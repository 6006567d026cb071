//! Records only what changes: nothing for a value that stays, and of a `large` list its differences from the old one.
//!
//! The list is still computed whole, so that expressions need no second form. A process must declare the list as `large`, because nodes of
//! earlier releases cannot read such a change.

use std::sync::Arc;

use syncline_model::decision::Change;
use syncline_model::value::Value;

use super::Draft;
use crate::process::Process;

/// A shorter list is recorded whole, which is easier to read in a timeline.
const LENGTH_MIN: usize = 16;

/// Maximum number of items in one difference after which the lists are still seen to agree again. Keeps the comparison linear.
const LOOK_AHEAD: usize = 8;

impl Draft<'_> {
    /// Returns true if a subscriber or an owner counts an assignment even if it changes nothing.
    pub(super) fn counts_assignments(&self) -> bool {
        let Process { is_master_data, has_owners, subscribers, .. } = self.process;
        *is_master_data || *has_owners || !subscribers.is_empty()
    }

    /// Returns true if assigning would leave a field as it is, and nobody counts the assignment itself.
    pub(super) fn is_unchanged(&self, field: &str, value: &Value) -> bool {
        !self.counts_assignments() && self.state.field(field).is_some_and(|old| is_identical(old, value))
    }

    /// Assigns a field that no system owns.
    pub(super) fn assign_unowned(&mut self, field: &Arc<str>, value: Value) {
        let process = self.process;
        if let Some(new) = value.as_list().filter(|items| items.len() >= LENGTH_MIN)
            && process.fields.get(&**field).is_some_and(|declared| declared.is_large)
            && !process.subscribers.iter().any(|known| known.is_sent(field))
            && let Some(old) = self.state.field(field).and_then(Value::as_list)
        {
            for change in list_splices(field, old, new) {
                self.change(change);
            }
        } else {
            self.change(Change::Assigned { field: field.clone(), value });
        }
    }
}

/// Returns the names of the members in which two maps differ, or that only one of them has.
pub(super) fn list_changed_members<'v>(old: &'v Value, new: &'v Value) -> Vec<&'v str> {
    let mut old = old.as_map().into_iter().flatten().peekable();
    let mut changed = Vec::new();
    for (name, value) in new.as_map().into_iter().flatten() {
        // Both are sorted by name, so one pass pairs them.
        while let Some((gone, _)) = old.next_if(|(known, _)| *known < name) {
            changed.push(gone.as_str());
        }
        if !old.next_if(|(known, _)| *known == name).is_some_and(|(_, known)| is_identical(known, value)) {
            changed.push(name.as_str());
        }
    }
    changed.extend(old.map(|(gone, _)| gone.as_str()));
    changed
}

/// Returns the changes that turn `old` into `new`, in order.
fn list_splices(field: &Arc<str>, old: &[Value], new: &[Value]) -> Vec<Change> {
    let tail = old.iter().rev().zip(new.iter().rev()).take_while(|(a, b)| is_identical(a, b)).count();
    let (mut old, new) = (&old[..old.len() - tail], &new[..new.len() - tail]);
    let (mut at, mut splices) = (0, Vec::new());
    loop {
        let kept = old.iter().zip(&new[at..]).take_while(|(a, b)| is_identical(a, b)).count();
        (old, at) = (&old[kept..], at + kept);
        if old.is_empty() && at == new.len() {
            return splices;
        }
        let (removed, added) = find_agreement(old, &new[at..]).unwrap_or((old.len(), new.len() - at));
        let value = Value::from(new[at..at + added].to_vec());
        splices.push(Change::Spliced { field: field.clone(), at, removed, value });
        (old, at) = (&old[removed..], at + added);
    }
}

/// Returns the nearest positions at which both lists have the same item.
fn find_agreement(old: &[Value], new: &[Value]) -> Option<(usize, usize)> {
    let mut pairs = (1..=LOOK_AHEAD).flat_map(|both| (0..=both).map(move |added| (both - added, added)));
    pairs.find(|(removed, added)| {
        old.get(*removed).zip(new.get(*added)).is_some_and(|(a, b)| is_identical(a, b))
    })
}

/// Returns true if two values are also written alike: `1.0` equals `1.00`, but must not stand in for it.
fn is_identical(one: &Value, other: &Value) -> bool {
    match (one, other) {
        (Value::Map(a), Value::Map(b)) => {
            Arc::ptr_eq(a, b)
                || (a.len() == b.len()
                    && a.iter().zip(b.iter()).all(|(a, b)| a.0 == b.0 && is_identical(a.1, b.1)))
        }
        (Value::List(a), Value::List(b)) => {
            Arc::ptr_eq(a, b)
                || (a.len() == b.len() && a.iter().zip(b.iter()).all(|(a, b)| is_identical(a, b)))
        }
        (Value::Decimal(a), Value::Decimal(b)) => a.serialize() == b.serialize(),
        (Value::Digits(a), Value::Digits(b)) => a == b,
        (Value::Decimal(_), _) | (_, Value::Decimal(_)) => false,
        _ => one == other,
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use syncline_model::entity::{State, apply};
    use syncline_model::time::Timestamp;

    use super::*;
    use crate::testing::{TestEntity, json, problems, process};

    fn build_numbers(numbers: impl IntoIterator<Item = i64>) -> Vec<Value> {
        numbers.into_iter().map(Value::Int).collect()
    }

    #[test]
    fn one_changed_item_is_all_that_is_recorded() {
        let field = Arc::<str>::from("owed");
        let splice =
            |at, removed, items| Change::Spliced { field: field.clone(), at, removed, value: json(items) };
        for (new, expected) in [
            (build_numbers(0..1000), vec![]),
            (build_numbers(0..1001), vec![splice(1000, 0, "[1000]")]),
            (build_numbers(100..1000), vec![splice(0, 100, "[]")]),
            (build_numbers((0..7).chain([-1]).chain(8..1000)), vec![splice(7, 1, "[-1]")]),
            (
                build_numbers((0..7).chain(8..1000).chain([7])),
                vec![splice(7, 1, "[]"), splice(999, 0, "[7]")],
            ),
        ] {
            assert_eq!(list_splices(&field, &build_numbers(0..1000), &new), expected);
        }
    }

    #[test]
    fn a_value_that_stays_as_it_is_written_is_not_recorded_again() {
        let process = process(
            "{process: p, version: 1, owner: {team: t}, initial: a, fields: {price: number}, effects: {}, \
             messages: {p.seen: {is: event, starts: true}}, states: {a: {on: {p.seen: {set: {price: data.price}}}, after: {1d: {to: b}}}, b: {end: completed}}}",
        );
        let mut entity = TestEntity::new(&process, "1");
        let is_recorded = ["1.0", "1.0", "1.00"].map(|price| {
            entity.event(&process, "p.seen", &format!(r#"{{"price": {price}}}"#));
            let changes = &entity.journal.last().expect("it has a record").changes;
            changes.iter().any(|change| matches!(change, Change::Assigned { .. }))
        });
        assert_eq!(is_recorded, [true, false, true]);
    }

    #[test]
    fn a_member_has_changed_if_it_is_new_gone_or_written_otherwise() {
        let (old, new) = (json(r#"{"a":1,"b":1.0,"d":[1],"z":1}"#), json(r#"{"b":1.00,"c":1,"d":[1]}"#));
        assert_eq!(list_changed_members(&old, &new), ["a", "b", "c", "z"]);
    }

    #[test]
    fn only_a_list_without_an_owner_can_be_large() {
        for field in ["type: map", "type: list, owner: erp"] {
            let found = problems(&format!(
                "{{process: p, version: 1, owner: {{team: t}}, initial: a, fields: {{owed: {{{field}, large: true}}}}, \
                 messages: {{p.seen: {{is: event, starts: true}}}}, effects: {{}}, states: {{a: {{end: completed}}}}}}"
            ));
            assert!(found.contains("fields.owed.large: only a list"), "{found}");
        }
    }

    fn generate_list() -> impl Strategy<Value = Vec<Value>> {
        let items = vec![
            "1",
            "1.0",
            "1.00",
            "2",
            "null",
            r#""1""#,
            "[1]",
            "[1.0]",
            r#"{"a":1}"#,
            r#"{"a":1.0}"#,
            r#"{"b":1}"#,
        ];
        prop::collection::vec(prop::sample::select(items).prop_map(json), 0..30)
    }

    proptest! {
        #[test]
        fn the_differences_give_the_new_list_digit_for_digit(old in generate_list(), new in generate_list()) {
            let mut state = State { fields: Value::map([("owed", Value::from(old.clone()))]), ..State::default() };
            for change in list_splices(&"owed".into(), &old, &new) {
                apply(&mut state, &change, 1, Timestamp(0));
            }
            prop_assert_eq!(state.fields.to_json(), Value::map([("owed", Value::from(new))]).to_json());
        }
    }
}
