//! Converts a run to its type in the operations API.

use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::value::Value;
use syncline_api::{self as api, to_raw_json};

use super::compare::count_by_field;

pub fn to_api_reconciliation(run: &EntityId, state: &State) -> api::Reconciliation {
    let text = |field: &str| state.field(field).map_or_default(Value::to_plain_text);
    let number = |field: &str| {
        state.field(field).and_then(Value::as_int).and_then(|n| u64::try_from(n).ok()).unwrap_or(0)
    };
    let drift = state.field("drift").cloned().unwrap_or_default();
    api::Reconciliation {
        id: run.to_string(),
        system: text("system"),
        process: text("kind"),
        by: text("by"),
        began: text("began"),
        status: state.status.to_string(),
        ended: state.ending.is_some(),
        dry_run: state.field("dry_run").and_then(Value::as_bool).unwrap_or(false),
        checked: number("checked"),
        skipped: number("skipped"),
        equal: number("equal"),
        differs: number("differs"),
        missing: number("missing"),
        stale: number("stale"),
        unknown: number("unknown"),
        unread: number("unread"),
        repaired: number("repaired"),
        taken: number("taken"),
        unrepaired: number("unrepaired"),
        by_field: count_by_field(&drift),
        drift: to_raw_json(&drift),
    }
}
