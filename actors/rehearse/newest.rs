//! Plans the retry of an exception on the newest version of its process, by trying it on a copy of the entity.
//!
//! Such a retry is an ordinary migration, followed by an ordinary retry if the exception is still open. So it needs nothing new in the
//! journal, and rights, approvals and the audit trail treat both parts as they always do.

use std::sync::Arc;

use syncline_model::decision::{Change, Effect, Exception, ExceptionClass};
use syncline_model::entity::{State, apply};
use syncline_model::envelope::{Action, Body, Envelope, Intervention, Migration};
use syncline_model::id::EntityId;
use syncline_model::ownership::OPERATOR;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use crate::decide::decide;
use crate::process::Process;
use crate::process::migration::derived::derive_migration;
use crate::process::migration::{Instance, MigrationPlan};

/// The variables that only the message of a decision has. A retry cannot compute them again.
const OF_MESSAGE: [&str; 5] = ["data", "result", "error", "step", "message"];

/// A person's wish to retry an exception on the newest version.
#[derive(Debug, Clone, Copy)]
pub struct NewestRetry<'a> {
    /// The version that the entity is on.
    pub old: &'a Process,
    /// The newest version, which may be the same.
    pub new: &'a Process,
    /// The written migrations of the integration.
    pub written: &'a [MigrationPlan],
    /// The entity.
    pub subject: &'a EntityId,
    /// The person.
    pub by: &'a str,
    /// The current time.
    pub at: Timestamp,
}

/// The steps of a retry on the newest version, and what they lead to.
#[derive(Debug, Clone, PartialEq)]
pub struct NewestRetryPlan {
    /// The migration; `None` if the entity is on that version already.
    pub migration: Option<Migration>,
    /// The `set` of the retry that follows. An empty map has a refused call computed anew.
    pub set: Value,
    /// True if the problem is gone afterwards. Of a call, only its system can say that.
    pub is_fixed: bool,
    /// The state afterwards.
    pub status: Arc<str>,
    /// The calls that follow at once, each with true if it is sent again unchanged.
    pub calls: Vec<(Arc<str>, bool)>,
}

/// An entity after some simulated actions.
struct TriedEntity {
    state: State,
    changes: Vec<Change>,
}

impl TriedEntity {
    fn new(state: &State) -> Self {
        Self { state: state.clone(), changes: Vec::new() }
    }
}

impl NewestRetry<'_> {
    /// Plans the retry of `exception`, which is open in `state`.
    ///
    /// # Errors
    /// A sentence for each reason why the entity cannot continue on the newest version.
    pub fn plan(&self, state: &State, exception: &Exception) -> Result<NewestRetryPlan, Vec<String>> {
        let mut tried = TriedEntity::new(state);
        let migration =
            (self.old.version != self.new.version).then(|| self.find_migration(state)).transpose()?;
        if let Some(migration) = &migration {
            tried = self.simulate(tried, Action::Migrate(migration.clone())).map_err(|why| vec![why])?;
        }
        let mut set = Value::Null;
        if tried.state.exceptions.contains_key(&exception.number) {
            if self.changes_refused_call(&tried.state, exception) {
                set = Value::map::<&str>([]);
            }
            let retry = Action::Retry { exception: exception.number, set: set.clone() };
            tried = self.simulate(tried, retry).map_err(|why| vec![self.describe_failure(&why)])?;
        }
        let is_same = |open: &&Exception| {
            open.class == exception.class && open.detail.get("message") == exception.detail.get("message")
        };
        let again = tried.state.exceptions.values().find(is_same);
        if let Some(again) = again.filter(|again| again.class == ExceptionClass::Mapping) {
            return Err(vec![self.describe_failure(&again.summary)]);
        }
        let calls = tried.changes.iter().filter_map(|change| match change {
            Change::Emitted(effect) => Some((effect.name.clone(), false)),
            Change::Reissued(effect) => Some((effect.name.clone(), true)),
            _ => None,
        });
        let is_fixed = match exception.class {
            ExceptionClass::Mapping => true,
            ExceptionClass::Hold | ExceptionClass::Stalled => {
                again.is_none() && !self.ends_anyway(state, exception)
            }
            _ => false,
        };
        Ok(NewestRetryPlan {
            migration,
            set,
            is_fixed,
            status: tried.state.status.clone(),
            calls: calls.collect(),
        })
    }

    /// Returns true if a retry on the entity's own version would end a hold too. The newest version then fixes nothing: somebody decides.
    fn ends_anyway(&self, state: &State, exception: &Exception) -> bool {
        let retry = Action::Retry { exception: exception.number, set: Value::Null };
        let tried = Self { new: self.old, ..*self }.simulate(TriedEntity::new(state), retry);
        tried.is_ok_and(|tried| tried.state.exceptions.values().all(|open| open.class != exception.class))
    }

    fn describe_failure(&self, why: &str) -> String {
        format!("the retry fails on version {}: {why}", self.new.version)
    }

    /// Returns the written migration if there is one, since its author knows more than the declarations say; else the derived one.
    fn find_migration(&self, state: &State) -> Result<Migration, Vec<String>> {
        let (from, to) = (self.old.version, self.new.version);
        let on_the_way = self.written.iter().filter(|plan| {
            *plan.process.value == *self.new.name
                && plan.from.value < plan.to.value
                && plan.to.value > from
                && plan.from.value < to
        });
        let Some(plan) = on_the_way.min_by_key(|plan| (plan.from.value != from, plan.to.value != to)) else {
            return derive_migration(self.old, self.new, state);
        };
        let name = format!("{}.{}-{}", self.new.name, plan.from.value, plan.to.value);
        if plan.from.value != from {
            return Err(vec![format!(
                "the migration {name} would be skipped: write one from version {from}"
            )]);
        }
        let run_first =
            |why: &str| vec![format!("the migration {name} {why}: run `syncline migrate {name}` first")];
        if plan.to.value != to {
            return Err(run_first("would be skipped"));
        }
        let instance = Instance {
            key: self.subject.key().to_owned(),
            status: state.status.to_string(),
            seq: state.seq,
            fields: state.fields.clone(),
            began_at: state.began_at.to_string(),
        };
        let migration = plan.build_migration(&instance, self.new, &self.at.to_string());
        let migration =
            migration.map_err(|why| vec![format!("the migration {name} leaves it out: {why}")])?;
        if migration.enter { Err(run_first("enters a state anew")) } else { Ok(migration) }
    }

    /// Returns true if the newest version gives a refused call another input, and makes just that one call of it. Typed rules are left
    /// out, since a system may have kept a part of a booking that it refused.
    fn changes_refused_call(&self, state: &State, exception: &Exception) -> bool {
        let refused =
            state.parked.get(&exception.number).filter(|_| exception.class == ExceptionClass::Failure);
        let Some((refused, def)) =
            refused.and_then(|effect| Some((effect, self.new.effects.get(&effect.name)?)))
        else {
            return false;
        };
        let more = def.when.iter().chain(def.send.iter().flat_map(|send| send.exprs()));
        let mut reads =
            def.input.references().into_iter().chain(more.flat_map(syncline_expr::Expr::references));
        if self.new.rules.is_some() || def.each.is_some() || reads.any(|path| OF_MESSAGE.contains(&&*path[0]))
        {
            return false;
        }
        let retry = Action::Retry { exception: exception.number, set: Value::map::<&str>([]) };
        let is_other = |effect: &Effect| {
            effect.name == refused.name
                && (&effect.input, &effect.connector, &effect.operation)
                    != (&refused.input, &refused.connector, &refused.operation)
        };
        let tried = self.simulate(TriedEntity::new(state), retry);
        tried.is_ok_and(|tried| {
            tried.changes.iter().any(|change| matches!(change, Change::Emitted(effect) if is_other(effect)))
        })
    }

    fn simulate(&self, mut entity: TriedEntity, action: Action) -> Result<TriedEntity, String> {
        let body = Body::Intervention(Intervention { by: self.by.into(), reason: "a try".into(), action });
        let envelope = Envelope::from_schedule(self.subject.clone(), "a try", body, self.at);
        let decision = decide(self.new, &entity.state, &Envelope { source: OPERATOR.into(), ..envelope });
        let changes = decision.map_err(|rejection| rejection.to_string())?.changes;
        let seq = entity.state.seq + 1;
        entity.state.seq = seq;
        for change in &changes {
            apply(&mut entity.state, change, seq, self.at);
        }
        entity.changes.extend(changes);
        Ok(entity)
    }
}

#[cfg(test)]
mod tests;
