//! Detects stale decisions: checks whether the data behind a choice has changed since the person saw it.

use std::collections::BTreeSet;

use syncline_model::decision::Change;
use syncline_model::entity::State;
use syncline_model::ownership::root;
use syncline_model::record::Record;

use crate::process::ahead::Lookahead;
use crate::process::form::ChoiceAction;
use crate::process::{Process, Trigger};

/// Returns the changes that `records` made to the data behind a choice: the fields that the hold shows, and those that are read when the choice is
/// taken. `state` is the current one; the records are those after the one that the person saw. O(size of the definition and of the records).
pub fn find_changed(process: &Process, state: &State, choice: &str, records: &[Record]) -> BTreeSet<String> {
    list_changed(collect_choice_reads(process, state, choice), state, records)
}

/// Returns the changes that `records` made to the fields that an action sends or shows for confirmation. The guards of its command protect the
/// rest.
pub fn find_changed_for_action(
    process: &Process,
    state: &State,
    action: &str,
    records: &[Record],
) -> BTreeSet<String> {
    let mut ahead = Lookahead::of(process);
    if let Some(action) = process.find_action(action) {
        ahead.add_choice(&action.choice);
    }
    list_changed(ahead, state, records)
}

fn list_changed(ahead: Lookahead<'_>, state: &State, records: &[Record]) -> BTreeSet<String> {
    let (steps, fields) = (ahead.steps(), ahead.fields());
    let of_step = |id| state.steps.iter().find(|step| step.effect == id).map(|step| step.name.to_string());
    let changes = records.iter().flat_map(|record| &record.changes);
    let changed = changes.filter_map(|change| match change {
        Change::Assigned { field, .. } | Change::Spliced { field, .. } | Change::Written { field, .. } => {
            Some(root(field).to_owned()).filter(|field| fields.contains(field))
        }
        Change::Settled { effect, .. } => of_step(*effect).filter(|step| steps.contains(step)),
        Change::Migrated { .. } => Some("version".to_owned()),
        _ => None,
    });
    changed.collect()
}

/// Collects the data that a choice of the current hold concerns.
pub(super) fn collect_choice_reads<'p>(process: &'p Process, state: &State, choice: &str) -> Lookahead<'p> {
    let mut ahead = Lookahead::of(process);
    let Some((status, def)) = process.states.get_key_value(&state.status) else { return ahead };
    let Some(hold) = &def.hold else { return ahead };
    ahead.add_hold(hold);
    ahead.add_form(hold);
    ahead.add_ruled();
    let choice = hold.choices.iter().find(|known| *known.name == *choice);
    if let Some(choice) = choice.filter(|choice| choice.confirm.is_some()) {
        ahead.add_choice(choice);
    }
    let trigger = match choice.map(|known| &known.act) {
        Some(ChoiceAction::Command { name, .. }) => Some(Trigger::Message(name.clone())),
        Some(ChoiceAction::Retry) => Some(Trigger::Retry),
        Some(ChoiceAction::SendOn(to)) => {
            process.states.get_key_value(to).into_iter().for_each(|(to, _)| ahead.add_state(to));
            None
        }
        Some(ChoiceAction::Call(effects)) => {
            for effect in effects {
                ahead.add_effect(effect);
            }
            None
        }
        Some(ChoiceAction::Cancel) | None => None,
    };
    for transitions in trigger.iter().flat_map(|on| [def.on.get(on), process.anywhere.get(on)]).flatten() {
        ahead.add_transitions(status, transitions);
    }
    ahead
}
