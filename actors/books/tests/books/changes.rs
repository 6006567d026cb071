//! A reading of changes, with the readings before it.

use serde_json::{Value as Json, json};
use syncline_books::LedgerChanges;
use syncline_model::value::Value;

use crate::company::to_value;

/// Returns the turnover of each entry that counts, and whether the ledger confirms them. The newest reading comes first.
fn combine(readings: &[Json]) -> (Vec<i64>, bool) {
    let (mut changes, mut found) = (LedgerChanges::default(), Vec::new());
    for page in readings {
        let page = changes.select(to_value(page));
        let entries = page.get("entries").and_then(Value::as_list).unwrap_or_default();
        found.extend(entries.iter().filter_map(|entry| entry.get("turnover")?.as_int()));
        if !changes.step_back() {
            break;
        }
    }
    (found, changes.is_confirmed())
}

fn read(entries: &[(&str, i64)], unchanged: &[&str], turnover: i64) -> Json {
    let entries: Vec<Json> = entries.iter().map(|(id, sum)| json!({"id": id, "turnover": sum})).collect();
    json!({"basis": "chart", "entries": entries, "unchanged": unchanged, "turnover": turnover})
}

#[test]
fn a_changed_entry_replaces_its_earlier_form_and_a_deleted_one_is_gone() {
    let whole = read(&[("a", 1), ("b", 2), ("c", 4)], &[], 7);
    let second = read(&[("b", 8)], &["a", "c"], 13);
    assert_eq!(combine(&[read(&[("d", 16)], &["a", "b"], 25), second, whole]), (vec![16, 8, 1], true));
}

#[test]
fn an_entry_that_a_change_has_made_irrelevant_does_not_come_back() {
    let whole = read(&[("a", 1), ("b", 2)], &[], 3);
    assert_eq!(combine(&[read(&[], &["a", "b"], 1), read(&[], &["a"], 1), whole]), (vec![1], true));
}

#[test]
fn an_unnoticed_change_another_chart_and_a_missing_turnover_are_not_confirmed() {
    let (whole, quiet) = (read(&[("a", 1)], &[], 1), read(&[], &["a"], 1));
    assert!(combine(&[quiet.clone(), whole.clone()]).1);
    for (name, value) in [("turnover", json!(2)), ("basis", json!("other")), ("turnover", Json::Null)] {
        let mut page = quiet.clone();
        page[name] = value;
        assert!(!combine(&[page, whole.clone()]).1, "{name}");
    }
}
