//! Migration of a running instance to another version of its process. The target version decides.

use std::sync::Arc;

use syncline_expr::subscription::EFFECT;
use syncline_model::decision::{Change, ExceptionClass, Rejection, Verdict};
use syncline_model::envelope::{Body, Migration};
use syncline_model::time::Timestamp;
use syncline_model::value::{Entries, SmolStr, Value};

use super::{Draft, MILESTONE, Payload};
use crate::process::{Timer, TimerDue};

impl Draft<'_> {
    pub(super) fn migrate(&mut self, migration: &Migration) -> Result<Verdict, Rejection> {
        self.check_preconditions(migration).map_err(|why| Rejection::Expression(why.into()))?;
        self.check_migration(migration)?;
        let Migration { to, state, .. } = migration;
        let fields = self.migrate_fields(migration)?;
        self.change(Change::Migrated { version: *to, state: state.clone(), fields });
        self.clear_old_timers(migration);
        if migration.enter {
            self.close_exceptions(
                |exception| exception.class == ExceptionClass::Hold,
                "the instance was migrated",
            );
            self.change(Change::Entered { state: state.clone() });
            self.run_entry_actions(&Payload::empty())?;
        } else {
            self.reset_timers(migration);
            self.carry_hold()?;
        }
        Ok(Verdict::Applied)
    }

    /// Converts the fields to the types of the new version. Values that the instance already had are carried over even if their type
    /// differs.
    fn migrate_fields(&self, migration: &Migration) -> Result<Value, Rejection> {
        let fit = |(name, value): (&SmolStr, &Value)| {
            let is_carried = self.state.field(name) == Some(value);
            let value = if is_carried { value.clone() } else { self.fit(name, value.clone())? };
            Ok((name.clone(), value))
        };
        let fields = migration.fields.as_map().into_iter().flatten().map(fit);
        fields.collect::<Result<Entries, Rejection>>().map(|fields| Value::Map(Arc::new(fields)))
    }

    /// Checks that the migration is possible; the error says why not.
    fn check_preconditions(&self, migration: &Migration) -> Result<(), String> {
        let (state, process) = (&self.state, self.process);
        if process.version != migration.to {
            return Err(format!("it is decided by version {}, not {}", process.version, migration.to));
        }
        if state.version != migration.from {
            return Err(format!("it is on version {}, not {}", state.version, migration.from));
        }
        if state.ending.is_some() {
            return Err("it has ended".to_owned());
        }
        if state.seq != migration.at {
            return Err(format!("it has moved on to record {}; look at it again", state.seq));
        }
        if state.compensating.is_some() {
            return Err("it is being undone".to_owned());
        }
        let Some(target) = process.states.get(&migration.state) else {
            return Err(format!("version {} has no state `{}`", process.version, migration.state));
        };
        if target.end.is_some() && !migration.enter {
            return Err(format!("state `{}` ends it, so it must be entered", migration.state));
        }
        let Some(fields) = migration.fields.as_map() else {
            return Err("its fields are not a map".to_owned());
        };
        if let Some(unknown) = fields.keys().find(|name| !process.fields.contains_key(name.as_str())) {
            return Err(format!("version {} has no field `{unknown}`", process.version));
        }
        self.check_in_flight(migration)
    }

    /// Checks that the new version knows the pending effects and deferred messages.
    fn check_in_flight(&self, migration: &Migration) -> Result<(), String> {
        let (state, process) = (&self.state, self.process);
        if !migration.with_pending && !state.pending.is_empty() {
            let names: Vec<&str> = state.pending.values().map(|effect| &*effect.name).collect();
            return Err(format!("effects are under way: {}", names.join(", ")));
        }
        let mut effects = state.pending.values().chain(state.parked.values());
        // Updates to subscribers of master data are not declared as effects of any version.
        let is_told = |name: &str| process.is_master_data && name.starts_with(EFFECT);
        let is_unknown = |name: &Arc<str>| !process.effects.contains_key(name) && !is_told(name);
        if let Some(effect) = effects.find(|effect| is_unknown(&effect.name)) {
            return Err(format!(
                "effect `{}` is pending, and version {} does not have it",
                effect.name, process.version
            ));
        }
        let is_unknown = |body: &Body| match body {
            Body::Command(_) | Body::Event(_) => !process.messages.contains_key(body.name()),
            _ => false,
        };
        match state.deferred.iter().find(|waiting| is_unknown(&waiting.body)) {
            Some(waiting) => Err(format!(
                "message `{}` is queued, and version {} does not have it",
                waiting.body.name(),
                process.version
            )),
            None => Ok(()),
        }
    }

    /// Clears the timers of the old state and of milestones that no longer exist.
    fn clear_old_timers(&mut self, migration: &Migration) {
        let process = self.process;
        let kept = |name: &str, due: Timestamp| match name.strip_prefix(MILESTONE) {
            Some(milestone) => process.milestones.contains_key(milestone),
            None => !migration.enter && self.list_timers(migration).contains(&(name.into(), due)),
        };
        let timers = self.state.timers.iter();
        let gone: Vec<Arc<str>> =
            timers.filter(|(name, (_, due))| !kept(name, *due)).map(|(name, _)| name.clone()).collect();
        for name in gone {
            self.change(Change::TimerCleared { name });
        }
    }

    /// Returns the timers of the new state with their due times. Those already overdue are due now.
    fn list_timers(&self, migration: &Migration) -> Vec<(Arc<str>, Timestamp)> {
        let now = self.envelope.at;
        let base = if migration.restart_timers { now } else { self.state.since };
        let state = self.process.states.get(&migration.state);
        let timers = state.into_iter().flat_map(|state| &state.timers);
        let due = |timer: &Timer| {
            let running = self.state.timers.get(&timer.name).map(|(_, due)| *due);
            match timer.due {
                // A repeating timer keeps its rhythm.
                TimerDue::Every(_) if running.is_some() && !migration.restart_timers => running,
                // An unreadable date was reported when the state was entered.
                _ => self.compute_due(timer, base).ok().flatten(),
            }
        };
        timers.filter_map(|timer| Some((timer.name.clone(), due(timer)?.max(now)))).collect()
    }

    fn reset_timers(&mut self, migration: &Migration) {
        for (name, due) in self.list_timers(migration) {
            if !self.state.timers.contains_key(&name) {
                self.change(Change::TimerSet { name, due });
            }
        }
        let process = self.process;
        for (milestone, def) in &process.milestones {
            let Some(within) = def.within else { continue };
            let name: Arc<str> = format!("{MILESTONE}{milestone}").into();
            let is_over = self.state.reached.contains(milestone) || self.state.missed.contains(milestone);
            if !is_over && !self.state.timers.contains_key(&name) {
                let due = self.state.began_at.plus(within).max(self.envelope.at);
                self.change(Change::TimerSet { name, due });
            }
        }
        self.mark_reached();
    }

    /// Keeps an open hold if the new state has one too; otherwise closes it, or opens the new state's.
    fn carry_hold(&mut self) -> Result<(), Rejection> {
        let process = self.process;
        let Some(state) = process.states.get(&self.state.status) else { return Ok(()) };
        let is_open = self.state.exceptions.values().any(|exception| exception.class == ExceptionClass::Hold);
        match (&state.hold, is_open) {
            (None, true) => {
                self.close_exceptions(
                    |exception| exception.class == ExceptionClass::Hold,
                    "the instance was migrated",
                );
            }
            (Some(_), false) => self.begin_hold(state, &Payload::empty())?,
            _ => {}
        }
        Ok(())
    }
}
