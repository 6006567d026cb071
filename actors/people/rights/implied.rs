//! The other names under which the rules check an action, so that a node and the test cases of rules agree.

use std::sync::Arc;

use syncline_model::decision::ExceptionClass;
use syncline_model::entity::State;
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;

use super::ActionKind;
use crate::decide::{Shortcut, list_equivalents};
use crate::process::Process;
use crate::process::form::ChoiceAction;

/// The word for cancelling, where a rule looks at the next state.
pub const CANCEL: &str = "cancel";

/// An action on an entity, as its caller names it.
#[derive(Debug, Clone, Copy)]
pub struct NamedAction<'a> {
    /// The kind of action.
    pub kind: ActionKind,
    /// The command, the choice or the next state; empty if there is none.
    pub what: &'a str,
    /// The number of the exception, if it is about one.
    pub exception: Option<u64>,
}

impl<'a> NamedAction<'a> {
    /// Returns the kind of action that the process declares a message to be, whichever route it arrives by. `None` if it is no message.
    pub fn find_declared_kind(&self, process: &Process) -> Option<ActionKind> {
        let is_message =
            self.exception.is_none() && matches!(self.kind, ActionKind::Decide | ActionKind::Send);
        let message = process.messages.get(self.what).filter(|_| is_message)?;
        Some(if message.is_command { ActionKind::Decide } else { ActionKind::Send })
    }

    /// Lists the choices and commands that do the same, by their names in rules.
    pub fn list_equivalents(
        &self,
        process: &Process,
        entity: &EntityId,
        state: &State,
        at: Timestamp,
    ) -> Vec<Arc<str>> {
        let Some(shortcut) = self.find_shortcut(process, state) else { return Vec::new() };
        list_equivalents(process, entity, state, shortcut, at)
    }

    /// Returns the way in which the action continues an entity, if a choice or a command may do the same under another name.
    fn find_shortcut(&self, process: &Process, state: &State) -> Option<Shortcut<'a>> {
        match (self.kind, self.what) {
            (ActionKind::Retry, _) => {
                let is_hold = |number: u64| {
                    state.exceptions.get(&number).is_some_and(|open| open.class == ExceptionClass::Hold)
                };
                self.exception.is_none_or(is_hold).then_some(Shortcut::Retry)
            }
            (ActionKind::Resolve, CANCEL) => Some(Shortcut::Cancel),
            (ActionKind::Resolve, to) if !to.is_empty() => Some(Shortcut::SendOn(to)),
            (ActionKind::Decide, name) => {
                let hold = process.states.get(&*state.status)?.hold.as_ref()?;
                let choice = hold.choices.iter().find(|choice| *choice.name == *name)?;
                matches!(choice.act, ChoiceAction::Cancel).then_some(Shortcut::Cancel)
            }
            _ => None,
        }
    }
}

/// Returns the name by which rules refer to a choice of a hold: the command that it sends, else the choice itself. So one rule covers the button
/// and the command.
pub fn name_choice<'n>(process: Option<&'n Process>, state: &State, choice: &'n str) -> &'n str {
    let hold = process.and_then(|process| process.states.get(&*state.status)?.hold.as_ref());
    let declared = hold.and_then(|hold| hold.choices.iter().find(|declared| *declared.name == *choice));
    match declared.map(|declared| &declared.act) {
        Some(ChoiceAction::Command { name, .. }) => name,
        _ => choice,
    }
}
