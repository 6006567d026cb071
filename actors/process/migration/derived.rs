//! Derives the migration of one instance to a version in which its state and its fields still fit.

use std::collections::BTreeSet;
use std::sync::Arc;

use syncline_expr::mapping::Mapping;
use syncline_model::entity::State;
use syncline_model::envelope::Migration;
use syncline_model::value::Value;

use crate::process::{Process, StateDef, Transition};

/// Returns the migration that changes nothing but the version of an instance.
///
/// # Errors
/// A sentence for each thing that does not fit.
pub(crate) fn derive_migration(
    old: &Process,
    new: &Process,
    state: &State,
) -> Result<Migration, Vec<String>> {
    let version = new.version;
    if !new.states.contains_key(&state.status) {
        return Err(vec![format!("version {version} has no state `{}`", state.status)]);
    }
    let edition = |process: &Process| process.rules.as_ref().map(|rules| (rules.book.name, rules.edition));
    let rules = (edition(old) != edition(new))
        .then(|| format!("version {version} decides by other rules, or by another edition of them"));
    let (was, is) = (ProcessCourse::split(old, &state.status), ProcessCourse::split(new, &state.status));
    let misfits: Vec<String> = rules
        .into_iter()
        .chain(check_held_fields(old, new, state))
        .chain(check_new_fields(old, (new, &is), state))
        .chain(check_steps((old, &was), (new, &is), state))
        .collect();
    if !misfits.is_empty() {
        return Err(misfits);
    }
    let fields = state.fields.as_map().into_iter().flatten();
    let fields = fields.filter(|(name, _)| new.fields.contains_key(name.as_str()));
    Ok(Migration {
        from: old.version,
        to: version,
        at: state.seq,
        state: state.status.clone(),
        fields: Value::map(fields.map(|(name, value)| (name.clone(), value.clone()))),
        enter: false,
        restart_timers: false,
        with_pending: true,
    })
}

fn check_held_fields(old: &Process, new: &Process, state: &State) -> Vec<String> {
    let held = state.fields.as_map().into_iter().flatten().filter(|(_, value)| !value.is_null());
    let misfits = held.filter_map(|(name, value)| {
        let Some(field) = new.fields.get(name.as_str()) else {
            return Some(format!("version {} has no field `{name}`, whose value would be lost", new.version));
        };
        let before = old.fields.get(name.as_str());
        let is_same = before.is_some_and(|was| was.kind == field.kind && was.declared == field.declared);
        let fitted =
            || new.fit_declared(name, value).map_or_else(|| new.fit(name, value.clone()).ok(), Result::ok);
        (!is_same && fitted().as_ref() != Some(value))
            .then(|| format!("the value of `{name}` does not fit its type in version {}", new.version))
    });
    misfits.collect()
}

/// Names the new fields that the instance would have by now, had it begun on the new version.
fn check_new_fields(
    old: &Process,
    (new, course): (&Process, &ProcessCourse<'_>),
    state: &State,
) -> Vec<String> {
    let waits = |name: &str| state.parked.values().any(|effect| *effect.name == *name);
    let done = state.steps.iter().map(|step| &*step.name).chain(course.behind.calls.iter().copied());
    let done =
        done.filter(|name| !waits(name) && state.pending.values().all(|effect| *effect.name != **name));
    let mut missed = course.behind.fields.clone();
    missed.extend(done.filter_map(|name| new.effects.get(name)).flat_map(|effect| list_fields(&effect.keep)));
    missed.retain(|name| !old.fields.contains_key(*name));
    let describe = |name| {
        format!("version {} sets the new field `{name}` at a step that this record has passed", new.version)
    };
    missed.into_iter().map(describe).collect()
}

/// Names the calls that the new version would make a second time, or could no longer undo.
fn check_steps(
    (old, was): (&Process, &ProcessCourse<'_>),
    (new, is): (&Process, &ProcessCourse<'_>),
    state: &State,
) -> Vec<String> {
    let steps = state.steps.iter().filter(|step| !step.undone).map(|step| &*step.name);
    let open = state.pending.values().chain(state.parked.values()).map(|effect| &*effect.name);
    let held: BTreeSet<&str> = steps.chain(open).collect();
    // A commit forgets the steps before it.
    let commits = old.states.values().any(|state| state.commit);
    let made: BTreeSet<&str> =
        held.iter().chain(was.behind.calls.iter().filter(|_| commits)).copied().collect();
    let misfits = made.into_iter().filter_map(|name| {
        let (before, version) = (old.effects.get(name)?, new.version);
        match new.effects.get(name) {
            None => {
                Some(format!("version {version} does not have the call `{name}`, which this record has made"))
            }
            Some(now) if held.contains(name) && before.undo.is_some() && now.undo.is_none() => {
                Some(format!("version {version} could not undo the call `{name}`"))
            }
            Some(_) => (is.ahead.calls.contains(name) && !was.ahead.calls.contains(name))
                .then(|| format!("version {version} could make the call `{name}` a second time")),
        }
    });
    misfits.collect()
}

/// The assignments and calls of a process, before and after one of its states was entered.
#[derive(Default)]
struct ProcessCourse<'p> {
    /// Those on the ways to the state, including its own entry.
    behind: CourseActions<'p>,
    /// Those that can still follow.
    ahead: CourseActions<'p>,
}

#[derive(Default)]
struct CourseActions<'p> {
    fields: BTreeSet<&'p str>,
    calls: BTreeSet<&'p str>,
}

impl<'p> CourseActions<'p> {
    fn add(&mut self, set: &'p [(Arc<str>, Mapping)], call: &'p [Arc<str>]) {
        self.fields.extend(list_fields(set));
        self.calls.extend(call.iter().map(|name| &**name));
    }
}

impl<'p> ProcessCourse<'p> {
    fn split(process: &'p Process, status: &'p str) -> Self {
        let mut course = Self::default();
        let anywhere = process.anywhere.values().flatten();
        let mut ways: Vec<_> =
            anywhere.chain(process.states.get(status).into_iter().flat_map(list_ways)).collect();
        let mut ahead = BTreeSet::new();
        while let Some(way) = ways.pop() {
            course.ahead.add(&way.set, &way.call);
            let target = way.to.as_deref().filter(|to| ahead.insert(*to));
            if let Some(state) = target.and_then(|to| process.states.get(to)) {
                course.ahead.add(&state.set, &state.call);
                ways.extend(list_ways(state));
            }
        }
        let (mut targets, mut behind) = (vec![status], BTreeSet::from([status]));
        while let Some(target) = targets.pop() {
            process
                .states
                .get(target)
                .into_iter()
                .for_each(|state| course.behind.add(&state.set, &state.call));
            // A state that can still follow is no part of the past, unless the process begins there.
            let is_past =
                |name: &Arc<str>| **name != *status && (!ahead.contains(&**name) || *name == process.initial);
            for (name, state) in process.states.iter().filter(|(name, _)| is_past(name)) {
                for way in list_ways(state).filter(|way| way.to.as_deref().unwrap_or(name) == target) {
                    course.behind.add(&way.set, &way.call);
                    if behind.insert(name) {
                        targets.push(name);
                    }
                }
            }
        }
        course
    }
}

fn list_ways(state: &StateDef) -> impl Iterator<Item = &Transition> {
    let timers = state.timers.iter().flat_map(|timer| &timer.then);
    state.on.values().flatten().chain(&state.always).chain(timers)
}

fn list_fields(set: &[(Arc<str>, Mapping)]) -> impl Iterator<Item = &str> {
    set.iter().map(|(path, _)| syncline_model::ownership::root(path))
}
