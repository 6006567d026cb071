//! Finds the members of messages that a process puts under a masked name, such as `account` in `set: {iban: data.account}`.

use syncline_model::value::mask::Mask;

use super::form::ChoiceAction;
use super::{Process, Transition, Trigger};

/// Returns the mask of a process, extended by such members. They are then masked even in a message that was not applied.
pub(super) fn extend_mask(process: &Process) -> Mask {
    let mut mask = process.mask.clone();
    if mask.is_empty() {
        return mask;
    }
    let holds = process.states.values().filter_map(|state| state.hold.as_ref());
    let choices: Vec<_> = holds.flat_map(|hold| &hold.choices).collect();
    for (trigger, ways) in process.states.values().flat_map(|state| &state.on).chain(&process.anywhere) {
        let Trigger::Message(message) = trigger else { continue };
        for member in ways.iter().flat_map(|way| list_masked_members(process, way)) {
            mask.add_input(message, &member);
            for choice in &choices {
                if matches!(&choice.act, ChoiceAction::Command { name, .. } if name == message) {
                    mask.add_input(&choice.name, &member);
                }
            }
        }
    }
    mask
}

fn list_masked_members(process: &Process, way: &Transition) -> Vec<String> {
    let next = way.to.as_ref().and_then(|to| process.states.get(to));
    let assignments = way.set.iter().chain(next.into_iter().flat_map(|state| &state.set));
    let calls = way.call.iter().chain(next.into_iter().flat_map(|state| &state.call));
    let inputs = calls.filter_map(|name| Some(("", &process.effects.get(name)?.input)));
    let mut members = Vec::new();
    for (field, mapping) in assignments.map(|(field, mapping)| (&**field, mapping)).chain(inputs) {
        let leaves = mapping.leaves(field).into_iter();
        let masked = leaves.filter(|(key, _)| process.mask.covers(field) || process.mask.covers(key));
        let paths = masked.flat_map(|(_, expr)| expr.references());
        members.extend(
            paths.filter(|path| path.len() > 1 && path[0] == "data").filter_map(|mut path| path.pop()),
        );
    }
    members
}
