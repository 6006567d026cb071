//! Fields that people may not write by hand: those that name a requester, and those that a second person approves.
//!
//! A field is protected if it has `by_hand: false`, and automatically if a second person's approval depends on it, so that the author of a
//! process cannot forget it.
//!
//! Otherwise, correcting the data for one exception could decide another. The people of an approval are identified by a declared list of
//! names, because one person has a different name in each system.

use std::collections::BTreeSet;
use std::sync::Arc;

use syncline_expr::Expr;
use syncline_expr::mapping::Mapping;
use syncline_model::ownership::root;

use super::ahead::Lookahead;
use super::{Process, StateDef, Transition, Trigger};

/// The protected fields of a process.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ProtectedFields {
    fields: BTreeSet<String>,
    /// The fields that name the requester, with whom a second person is compared.
    askers: BTreeSet<String>,
    /// Effects whose results a second person approves.
    steps: BTreeSet<String>,
}

impl ProtectedFields {
    /// Finds the protected fields of `process`. O(size of the definition).
    pub(super) fn of(process: &Process) -> Self {
        let mut askers = Lookahead::of(process);
        let mut approved = Lookahead::of(process);
        for (state, transition) in list_transitions(process) {
            let asked = list_comparisons(process, transition);
            for expr in &asked {
                askers.add_expr(expr);
            }
            if !asked.is_empty() {
                approved.add_transitions(state, std::slice::from_ref(transition));
            }
        }
        let askers = askers.fields();
        let released = |name: &str| process.fields.get(name).is_some_and(|field| field.by_hand == Some(true));
        let steps = approved.steps();
        let mut fields = approved.fields();
        fields.retain(|name| !released(name));
        fields.extend(askers.iter().cloned());
        let declared = process.fields.iter().filter(|(_, field)| field.by_hand == Some(false));
        fields.extend(declared.map(|(name, _)| name.clone()));
        add_sources(process, &mut fields, released);
        Self { fields, askers, steps }
    }

    /// Returns true if no field is protected.
    pub fn is_empty(&self) -> bool {
        self.fields.is_empty()
    }

    /// Returns true if the field at a dotted path is protected.
    pub fn covers(&self, path: &str) -> bool {
        self.fields.contains(root(path))
    }

    /// Returns true if any transition compares people.
    pub fn has_requesters(&self) -> bool {
        !self.askers.is_empty()
    }

    /// Returns true if the field names a requester.
    pub fn names_requester(&self, path: &str) -> bool {
        self.askers.contains(root(path))
    }

    /// Returns true if a second person approves data from this effect's result.
    pub fn reads_step(&self, effect: &str) -> bool {
        self.steps.contains(effect)
    }

    /// Returns the names of the protected fields.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.fields.iter().map(String::as_str)
    }

    /// Returns the first field of `set` that the sender may not write with their own input under `typed` (`data` or `result`). If `set`
    /// also records the sender as the requester, they may write the data of their request.
    pub fn find_protected_write<'s>(
        &self,
        set: &'s [(Arc<str>, Mapping)],
        typed: &str,
    ) -> Option<&'s Arc<str>> {
        let looks_at =
            |mapping: &Mapping, word: &str| mapping.references().iter().any(|path| path[0] == word);
        // An optional entry would keep the previous requester's name if this sender is not known.
        let under_own_name = |(field, mapping): &(Arc<str>, Mapping)| {
            self.names_requester(field)
                && !mapping.is_optional()
                && looks_at(mapping, "message")
                && !looks_at(mapping, typed)
        };
        let is_asked = typed == "data" && set.iter().any(under_own_name);
        let is_refused = |(field, mapping): &&(Arc<str>, Mapping)| {
            self.covers(field) && looks_at(mapping, typed) && (!is_asked || self.names_requester(field))
        };
        set.iter().find(is_refused).map(|(field, _)| field)
    }
}

impl Process {
    /// Returns the states whose hold waits for the decision of a second person.
    pub fn states_with_second_person(&self) -> impl Iterator<Item = &Arc<str>> {
        let asks = |state: &StateDef| state.on.values().flatten().any(|way| way.second_person.is_some());
        let states = self.states.iter().filter(move |(_, state)| state.hold.is_some() && asks(state));
        states.map(|(name, _)| name)
    }

    /// Returns true if any transition into `state` needs a second person.
    pub(crate) fn needs_second_person(&self, state: &str) -> bool {
        let leads = |(_, transition): &(&str, &Transition)| transition.to.as_deref() == Some(state);
        list_transitions(self).filter(leads).any(|(_, transition)| transition.second_person.is_some())
    }
}

/// Returns every transition with the name of its state; the name is empty for those in `anywhere`.
fn list_transitions(process: &Process) -> impl Iterator<Item = (&str, &Transition)> {
    let own = process.states.iter().flat_map(|(name, state)| {
        let timers = state.timers.iter().flat_map(|timer| &timer.then);
        state.on.values().flatten().chain(&state.always).chain(timers).map(move |t| (&**name, t))
    });
    own.chain(process.anywhere.values().flatten().map(|transition| ("", transition)))
}

/// Returns the expressions of a transition that compare people: `second_person`, or an older-style guard that compares the sender with a
/// field.
pub(super) fn list_comparisons<'t>(process: &Process, transition: &'t Transition) -> Vec<&'t Expr> {
    let by_hand = transition.when.iter().filter(|guard| compares_sender(process, guard));
    transition.second_person.iter().chain(by_hand).collect()
}

/// Returns true if a guard compares the sender of a message with a field.
pub(super) fn compares_sender(process: &Process, guard: &Expr) -> bool {
    let references = guard.references();
    let sender = |path: &Vec<String>| {
        path[0] == "message" && path.get(1).is_some_and(|m| m == "source" || m == "person")
    };
    references.iter().any(sender) && references.iter().any(|path| *path[0] == *process.name)
}

/// Adds the fields that are copied into protected ones, directly or through other fields.
fn add_sources(process: &Process, fields: &mut BTreeSet<String>, released: impl Fn(&str) -> bool) {
    let kept = process.effects.values().flat_map(|def| &def.keep);
    let entered = process.states.values().flat_map(|state| &state.set);
    let set = list_transitions(process).flat_map(|(_, transition)| &transition.set);
    let assigned: Vec<_> = kept.chain(entered).chain(set).collect();
    loop {
        let before = fields.len();
        for (field, mapping) in &assigned {
            if fields.contains(root(field)) {
                let read = mapping.references().into_iter().filter(|path| *path[0] == *process.name);
                fields.extend(read.filter_map(|path| path.into_iter().nth(1)).filter(|name| !released(name)));
            }
        }
        if fields.len() == before {
            return;
        }
    }
}

/// Returns true if a person can send the message behind this trigger.
pub(super) fn has_sender(trigger: Option<&Trigger>) -> bool {
    matches!(trigger, Some(Trigger::Message(_) | Trigger::Retry))
}
