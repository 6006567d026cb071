//! Finds the choices and commands that do the same as a plain retry or resolution, so that a rule about them covers that way too.

use std::sync::Arc;

use syncline_model::entity::State;
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;

use super::{Draft, build_stranded_check};
use crate::process::form::ChoiceAction;
use crate::process::{Process, Trigger};

/// A way to continue an instance without naming a choice or a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Shortcut<'s> {
    /// Retries its hold.
    Retry,
    /// Continues in this state.
    SendOn(&'s str),
    /// Cancels it.
    Cancel,
}

/// Lists the choices and commands that lead where `shortcut` does, by their names in rules: a choice that sends a command has the name of
/// the command.
pub fn list_equivalents(
    process: &Process,
    subject: &EntityId,
    state: &State,
    shortcut: Shortcut<'_>,
    at: Timestamp,
) -> Vec<Arc<str>> {
    let envelope = build_stranded_check(subject, state, at);
    let draft = Draft::new(process, state, &envelope);
    let hold = process.states.get(&state.status).and_then(|def| def.hold.as_ref());
    let choices = hold.into_iter().flat_map(|hold| &hold.choices);
    let leads_to = |trigger: &Trigger, target: &str| {
        draft.list_triggered().any(|(own, way)| own == trigger && way.to.as_deref() == Some(target))
    };
    let same = choices.filter(|choice| match (shortcut, &choice.act) {
        (Shortcut::Retry, ChoiceAction::Retry) | (Shortcut::Cancel, ChoiceAction::Cancel) => true,
        (Shortcut::SendOn(target), ChoiceAction::SendOn(to)) => **to == *target,
        (Shortcut::SendOn(target), ChoiceAction::Retry) => leads_to(&Trigger::Retry, target),
        (Shortcut::SendOn(target), ChoiceAction::Command { name, .. }) => {
            leads_to(&Trigger::Message(name.clone()), target)
        }
        _ => false,
    });
    let mut names: Vec<Arc<str>> = same
        .map(|choice| match &choice.act {
            ChoiceAction::Command { name, .. } => name.clone(),
            _ => choice.name.clone(),
        })
        .collect();
    if shortcut == Shortcut::Cancel
        && let Some((Trigger::Message(name), _)) = draft.find_cancellation()
        && process.messages.get(name).is_some_and(|def| def.is_command)
    {
        names.push(name.clone());
    }
    names
}
