//! Finds the calls of running instances that new connectors could not make. Instances keep their version of a process, but not of a
//! connector, and `lint` sees neither stored versions nor calls that wait.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncline_actors::process::form::ChoiceAction;
use syncline_actors::process::{EffectDef, Process};
use syncline_connector::contract::OperationDef;
use syncline_host::parse_stored;
use syncline_model::decision::Effect;
use syncline_model::entity::State;

use crate::Integration;

/// Holds the running instances of one process against a new integration. Reports only obstacles that the old one does not have.
#[derive(Debug)]
pub struct CallChecker<'i> {
    old: &'i Integration,
    new: &'i Integration,
    /// Each stored version with the obstacles of its effects; `None` if the new integration cannot compile it.
    versions: BTreeMap<u32, Option<CheckedVersion>>,
}

#[derive(Debug)]
struct CheckedVersion {
    process: Process,
    obstacles: BTreeMap<Arc<str>, Vec<String>>,
}

impl<'i> CallChecker<'i> {
    /// Compiles the versions of `kind` among the texts that the store keeps.
    pub fn new(
        (old, new): (&'i Integration, &'i Integration),
        kind: &str,
        stored: &BTreeMap<(String, u32), String>,
    ) -> Self {
        let own = stored.iter().filter(|((name, _), _)| name == kind);
        let versions = own.filter_map(|((_, version), text)| {
            let before = parse_stored(&old.catalog, (kind, *version), text).ok()?;
            let after = parse_stored(&new.catalog, (kind, *version), text).ok().map(|process| {
                let obstacles = before.effects.iter().filter_map(|(name, was)| {
                    let found = match process.effects.get(name) {
                        Some(is) => keep_new(check_definition(new, is), &check_definition(old, was)),
                        None => vec![format!("nothing can make the call `{name}` any more")],
                    };
                    (!found.is_empty()).then(|| (name.clone(), found))
                });
                CheckedVersion { obstacles: obstacles.collect(), process }
            });
            Some((*version, after))
        });
        Self { old, new, versions: versions.collect() }
    }

    /// Returns true if some version has a call that could no longer be made.
    pub fn has_obstacles(&self) -> bool {
        self.versions
            .values()
            .any(|version| version.as_ref().is_none_or(|version| !version.obstacles.is_empty()))
    }

    /// Returns the obstacles to any call of a version.
    pub fn list_obstacles(&self, version: u32) -> BTreeSet<&String> {
        let version = self.versions.get(&version).into_iter().flatten();
        version.flat_map(|version| version.obstacles.values().flatten()).collect()
    }

    /// Returns the obstacles to the calls that an instance has queued, and to those that it can still come to.
    pub fn find_obstacles(&self, state: &State) -> BTreeSet<String> {
        let queued = state.pending.values().chain(state.parked.values());
        let mut found: BTreeSet<String> = queued
            .flat_map(|effect| keep_new(check_effect(self.new, effect), &check_effect(self.old, effect)))
            .collect();
        match self.versions.get(&state.version) {
            Some(Some(CheckedVersion { process, obstacles })) if !obstacles.is_empty() => {
                let ahead = list_calls_ahead(process, state);
                found.extend(ahead.into_iter().filter_map(|name| obstacles.get(name)).flatten().cloned());
            }
            Some(None) => {
                found.insert(format!("version {} needs a definition that is removed", state.version));
            }
            _ => {}
        }
        found
    }
}

fn keep_new(mut found: Vec<String>, known: &[String]) -> Vec<String> {
    found.retain(|obstacle| !known.contains(obstacle));
    found
}

fn check_definition(integration: &Integration, def: &EffectDef) -> Vec<String> {
    check_call(integration, (&def.connector, &def.operation), |called| {
        match (&called.input, def.input.keys()) {
            (Some(kind), _) => {
                let misfits = kind.find_misfits(&def.input.outline());
                misfits.iter().map(|misfit| format!("refuses the input: {misfit}")).collect()
            }
            (None, Some(given)) => list_missing(called, |name| given.get(name) == Some(&false)),
            (None, None) => Vec::new(),
        }
    })
}

fn check_effect(integration: &Integration, effect: &Effect) -> Vec<String> {
    check_call(integration, (&effect.connector, &effect.operation), |called| match &called.input {
        Some(kind) => kind
            .fit(&effect.input)
            .err()
            .iter()
            .map(|misfit| format!("refuses the input: {misfit}"))
            .collect(),
        None => list_missing(called, |name| effect.input.get(name).is_some()),
    })
}

fn check_call(
    integration: &Integration,
    (connector, operation): (&str, &str),
    check_input: impl Fn(&OperationDef) -> Vec<String>,
) -> Vec<String> {
    let called = integration.connectors.get(connector).and_then(|found| found.operations.get(operation));
    let found = called.map_or_else(|| vec!["is removed".to_owned()], |called| check_input(called));
    found.iter().map(|what| format!("`{connector}.{operation}` {what}")).collect()
}

fn list_missing(called: &OperationDef, is_given: impl Fn(&str) -> bool) -> Vec<String> {
    let read = called.list_inputs().unwrap_or_default();
    let missing = read.iter().filter(|(name, is_needed)| **is_needed && !is_given(name));
    missing.map(|(name, _)| format!("needs the input `{name}`, which is not given")).collect()
}

/// Returns the effects on any path from the instance's state, whatever its conditions, and those that undo them or its past steps.
fn list_calls_ahead<'p>(process: &'p Process, state: &'p State) -> BTreeSet<&'p Arc<str>> {
    if process.rules.is_some() {
        return process.effects.keys().filter(|_| state.ending.is_none()).collect();
    }
    let mut calls: BTreeSet<_> = process.milestones.values().flat_map(|one| &one.escalate).collect();
    let (mut entered, mut open) = (BTreeSet::new(), vec![&state.status]);
    while let Some(name) = open.pop() {
        let Some(def) = process.states.get(name).filter(|def| def.end.is_none()) else { continue };
        let anywhere = process.anywhere.values().flatten().filter(|one| !one.except.contains(name));
        let timed = def.timers.iter().flat_map(|timer| &timer.then);
        let mut next = Vec::new();
        for transition in def.on.values().flatten().chain(&def.always).chain(timed).chain(anywhere) {
            calls.extend(&transition.call);
            next.extend(&transition.to);
        }
        for choice in def.hold.iter().flat_map(|hold| &hold.choices) {
            match &choice.act {
                ChoiceAction::SendOn(to) => next.push(to),
                ChoiceAction::Call(effects) => calls.extend(effects),
                _ => {}
            }
        }
        open.extend(next.into_iter().filter(|to| entered.insert(*to)));
    }
    calls.extend(entered.into_iter().filter_map(|name| process.states.get(name)).flat_map(|def| &def.call));
    let done = state.steps.iter().filter(|step| !step.undone).map(|step| &step.name);
    let all = calls.iter().copied().chain(done).chain(state.pending.values().map(|effect| &effect.name));
    let undoing: Vec<_> = all.filter_map(|name| process.effects.get(name)?.undo.as_ref()).collect();
    calls.extend(undoing);
    calls
}
