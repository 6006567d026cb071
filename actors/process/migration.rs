//! Migration plans: how running instances of one process version continue under another.
//!
//! An instance keeps the version it began with until it is migrated explicitly. The plan is a file: [`parse`] reads it, [`check`] compares
//! it with both definitions, and [`MigrationPlan::build_migration`] applies it to one instance. The result is sent to the entity as an
//! [`Action::Migrate`](syncline_model::envelope::Action::Migrate), and decided and journaled there like any other message.

pub(crate) mod derived;
pub mod keys;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncline_expr::mapping::Mapping;
use syncline_expr::{Names, Scope, reading};
use syncline_model::document::{Item, Place, Problem, Spanned, suggest};
use syncline_model::envelope::Migration;
use syncline_model::value::{Entries, Value};

use crate::process::{Catalog, Process};

/// A plan for the migration from one version to another.
#[derive(Debug, Clone)]
pub struct MigrationPlan {
    /// The process.
    pub process: Spanned<String>,
    /// The current version of the instances.
    pub from: Spanned<u32>,
    /// The target version.
    pub to: Spanned<u32>,
    /// Target states, by current state.
    states: BTreeMap<String, MigrationTarget>,
    /// States whose instances stay on the old version.
    stay: BTreeMap<String, Spanned<String>>,
    /// Fields computed from the old ones; all others are carried over by name.
    fields: Vec<(Spanned<String>, Mapping)>,
    /// Old fields that are dropped.
    drop: Vec<Spanned<String>>,
    /// True if instances with pending effects are migrated too.
    with_pending: bool,
    /// True if the timers of a state start now, instead of at the time of its entry.
    restart_timers: bool,
    place: Place,
}

#[derive(Debug, Clone)]
struct MigrationTarget {
    from: Spanned<String>,
    to: Spanned<String>,
    /// True to enter the state anew: its effects are emitted and its guards evaluated.
    enter: bool,
}

/// The data of an instance that a plan needs.
#[derive(Debug, Clone)]
pub struct Instance {
    /// Its business key.
    pub key: String,
    /// Its current state.
    pub status: String,
    /// Sequence number of its last record.
    pub seq: u64,
    /// Its fields.
    pub fields: Value,
    /// The time at which it began (RFC 3339).
    pub began_at: String,
}

/// The reason why an instance is not migrated.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MigrationObstacle {
    /// The plan excludes its state.
    #[error("the mapping leaves state `{0}` on the old version")]
    OnPurpose(String),
    /// The plan does not mention its state.
    #[error("the mapping does not cover state `{0}`")]
    NotCovered(String),
    /// A field cannot be computed.
    #[error("field `{field}`: {problem}")]
    Field {
        /// The field.
        field: String,
        /// The reason.
        problem: String,
    },
}

/// Parses a migration plan. Mistakes go to the reader of `item`.
pub fn parse(item: &Item<'_>) -> Option<MigrationPlan> {
    parse_with(item, &Catalog::default())
}

/// Like [`parse`], for a process of `catalog`, whose fields may have another name in expressions.
pub fn parse_with(item: &Item<'_>, catalog: &Catalog) -> Option<MigrationPlan> {
    let mut top = item.fields()?;
    let process = top.text("process");
    let version = |item: Option<Item<'_>>| item.and_then(|item| item.number_within(1_u32..=1_000_000));
    let (from, to) = (version(top.require("from")), version(top.require("to")));
    let mut states: BTreeMap<String, MigrationTarget> = BTreeMap::new();
    for (from, item) in top.optional_entries("states") {
        if let Some((to, enter)) = parse_target(&item) {
            states.insert(from.value.clone(), MigrationTarget { from, to, enter });
        }
    }
    for same in top.texts("same") {
        if states.contains_key(&same.value) {
            same.refuse(item.reader(), format!("state `{}` is mapped twice", same.value), "keep one of them");
        }
        states.insert(same.value.clone(), MigrationTarget { from: same.clone(), to: same, enter: false });
    }
    let stay: BTreeMap<_, _> =
        top.texts("stay").into_iter().map(|state| (state.value.clone(), state)).collect();
    for state in stay.values().filter(|state| states.contains_key(&state.value)) {
        let message = format!("state `{}` is mapped and stays", state.value);
        state.refuse(item.reader(), message, "keep one of them");
    }
    let kind = process.as_ref().map_or("", |process| process.value.as_str());
    let versions = catalog.iter().filter(|process| *process.name == *kind);
    let names = versions
        .fold(Names::new([kind, "entity", "now"]), |names, one| names.with_alias(one.alias.as_deref(), kind));
    let fields = top.optional_entries("fields");
    let fields =
        fields.into_iter().filter_map(|(name, item)| Some((name, reading::compile_mapping(&item, &names)?)));
    let fields = fields.collect();
    let drop = top.texts("drop");
    let with_pending = top.optional_choice("pending", &[("refuse", false), ("carry", true)]);
    let restart_timers = top.optional_choice("timers", &[("keep", false), ("restart", true)]);
    top.finish();
    let plan = MigrationPlan {
        process: process?,
        from: from?,
        to: to?,
        states,
        stay,
        fields,
        drop,
        with_pending: with_pending.is_some_and(|found| found.value),
        restart_timers: restart_timers.is_some_and(|found| found.value),
        place: item.place().clone(),
    };
    if plan.from.value == plan.to.value {
        plan.to.refuse(item.reader(), "it leads from a version to itself", "name another version");
    }
    Some(plan)
}

/// Parses a target: a state, or `{to: STATE, enter: true}`.
fn parse_target(item: &Item<'_>) -> Option<(Spanned<String>, bool)> {
    if item.node().as_map().is_none() {
        return Some((item.text()?, false));
    }
    let mut fields = item.fields()?;
    let to = fields.text("to");
    let enter = fields.boolean("enter", false);
    fields.finish();
    Some((to?, enter))
}

/// Returns all mistakes of a plan between two definitions.
pub fn check(plan: &MigrationPlan, old: &Process, new: &Process) -> Vec<Problem> {
    let mut checker = MigrationChecker { plan, old, new, problems: Vec::new() };
    checker.check_states();
    checker.check_fields();
    checker.check_effects();
    checker.problems
}

struct MigrationChecker<'c> {
    plan: &'c MigrationPlan,
    old: &'c Process,
    new: &'c Process,
    problems: Vec<Problem>,
}

impl MigrationChecker<'_> {
    fn check_states(&mut self) {
        let (old, new) = (self.old, self.new);
        for target in self.plan.states.values() {
            self.require_known(&target.from, "state", old, old.states.keys());
            self.require_known(&target.to, "state", new, new.states.keys());
            let ends = new.states.get(&*target.to.value).is_some_and(|state| state.end.is_some());
            if ends && !target.enter {
                let message = format!(
                    "state `{}` ends the instance, which it does only when it is entered",
                    target.to.value
                );
                let fix = format!("write `{}: {{to: {}, enter: true}}`", target.from.value, target.to.value);
                self.error(&target.to, message, fix);
            }
        }
        for state in self.plan.stay.values() {
            self.require_known(state, "state", old, old.states.keys());
        }
        let said = |name: &str| self.plan.states.contains_key(name) || self.plan.stay.contains_key(name);
        let silent: Vec<&str> = old
            .states
            .iter()
            .filter(|(name, state)| state.end.is_none() && !state.is_transient() && !said(name))
            .map(|(name, _)| &**name)
            .collect();
        if !silent.is_empty() {
            let message = format!(
                "the mapping does not mention states in which instances can be: {}",
                silent.join(", ")
            );
            let problem = Problem::warning(self.plan.place.clone(), "states", message);
            self.problems.push(problem.fix("map them under `states` or `same`, or list them under `stay`"));
        }
    }

    fn check_fields(&mut self) {
        let (old, new) = (self.old, self.new);
        for (field, mapping) in &self.plan.fields {
            self.require_known(field, "field", new, new.fields.keys());
            for path in mapping.references() {
                let [root, name, ..] = path.as_slice() else { continue };
                if *root == *old.name && !old.fields.contains_key(name) {
                    let message = format!("version {} has no field `{name}`", old.version);
                    self.error(field, message, suggest_name(name, old.fields.keys().map(String::as_str)));
                }
            }
        }
        for field in &self.plan.drop {
            self.require_known(field, "field", old, old.fields.keys());
        }
        let dropped: BTreeSet<&str> = self.plan.drop.iter().map(|field| field.value.as_str()).collect();
        let used: BTreeSet<String> = self
            .plan
            .fields
            .iter()
            .flat_map(|(_, mapping)| mapping.references())
            .filter_map(|path| path.get(1).cloned())
            .collect();
        for name in old.fields.keys() {
            if !new.fields.contains_key(name) && !dropped.contains(name.as_str()) && !used.contains(name) {
                let message = format!("field `{name}` is not in version {} and would be lost", new.version);
                let problem = Problem::error(self.plan.place.clone(), "fields", message);
                self.problems.push(
                    problem.fix(format!("compute a field from it under `fields`, or write `drop: [{name}]`")),
                );
            }
        }
    }

    /// Checks that the new version knows the effects of the old one, so that they can still be undone or answered.
    fn check_effects(&mut self) {
        for (name, effect) in &self.old.effects {
            let there = self.new.effects.get(name);
            let message = if effect.undo.is_some() && there.is_none_or(|new| new.undo.is_none()) {
                format!(
                    "effect `{name}` can be undone in version {} but not in version {}: it could never be undone",
                    self.old.version, self.new.version
                )
            } else if self.plan.with_pending && there.is_none() {
                format!("effect `{name}` may be under way and is not in version {}", self.new.version)
            } else {
                continue;
            };
            let fix = format!("declare `{name}` in version {}, as it was", self.new.version);
            self.problems.push(Problem::error(self.plan.place.clone(), "pending", message).fix(fix));
        }
    }

    fn require_known<'n, N: AsRef<str> + 'n>(
        &mut self,
        name: &Spanned<String>,
        what: &str,
        process: &Process,
        names: impl Iterator<Item = &'n N>,
    ) {
        let names: Vec<&str> = names.map(AsRef::as_ref).collect();
        if !names.contains(&name.value.as_str()) {
            let message =
                format!("version {} of `{}` has no {what} `{}`", process.version, process.name, name.value);
            self.error(name, message, suggest_name(&name.value, names.into_iter()));
        }
    }

    fn error(&mut self, at: &Spanned<String>, message: String, fix: String) {
        self.problems.push(Problem::error(at.place.clone(), at.path.clone(), message).fix(fix));
    }
}

fn suggest_name<'n>(name: &str, names: impl Iterator<Item = &'n str> + Clone) -> String {
    match suggest(name, names.clone()) {
        Some(near) => format!("did you mean `{near}`?"),
        None => format!("use one of: {}", names.collect::<Vec<_>>().join(", ")),
    }
}

impl MigrationPlan {
    /// Computes the migration of one instance. `new` is the target definition, `now` the current time (RFC 3339).
    ///
    /// # Errors
    /// The reason why the instance is not migrated.
    pub fn build_migration(
        &self,
        instance: &Instance,
        new: &Process,
        now: &str,
    ) -> Result<Migration, MigrationObstacle> {
        let status = instance.status.clone();
        if self.stay.contains_key(&status) {
            return Err(MigrationObstacle::OnPurpose(status));
        }
        let Some(target) = self.states.get(&status) else {
            return Err(MigrationObstacle::NotCovered(status));
        };
        let dropped = |name: &str| self.drop.iter().any(|field| field.value == name);
        let old = instance.fields.as_map();
        let carried = old.into_iter().flatten();
        let carried = carried.filter(|(name, _)| new.fields.contains_key(name.as_str()) && !dropped(name));
        let mut fields: Entries = carried.map(|(name, value)| (name.clone(), value.clone())).collect();
        let entity = Value::map([
            ("kind", Value::from(self.process.value.as_str())),
            ("key", Value::from(instance.key.as_str())),
            ("status", Value::from(instance.status.as_str())),
            ("began_at", Value::from(instance.began_at.as_str())),
        ]);
        let now = Value::from(now);
        let scope = Scope::new()
            .with(&self.process.value, &instance.fields)
            .with("entity", &entity)
            .with("now", &now);
        for (field, mapping) in &self.fields {
            let value = mapping.eval(&scope).map_err(|error| MigrationObstacle::Field {
                field: field.value.clone(),
                problem: error.to_string(),
            })?;
            fields.insert(field.value.as_str().into(), value);
        }
        Ok(Migration {
            from: self.from.value,
            to: self.to.value,
            at: instance.seq,
            state: target.to.value.as_str().into(),
            fields: Value::Map(Arc::new(fields)),
            enter: target.enter,
            restart_timers: self.restart_timers,
            with_pending: self.with_pending,
        })
    }
}

#[cfg(test)]
mod tests;
