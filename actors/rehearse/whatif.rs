//! What-if analysis: replays an entity's journal under another process definition.
//!
//! External messages are replayed as recorded, at their original times. No system is called: an effect gets the recorded answer to the
//! effect of the same name, or none if there was none. Timers that exist in both definitions fire when they did; those only in the new one
//! fire when due. The result shows how the outcome differs, and where the replay first diverged.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use serde::Serialize;
use syncline_model::decision::{BusinessKey, Change, Decision, Effect, Exception, ExceptionClass, Rejection};
use syncline_model::entity::State;
use syncline_model::envelope::{
    Action, Body, Envelope, Intervention, Outcome, OutcomeClass, TakenChoice, TimerFired,
};
use syncline_model::id::EffectId;
use syncline_model::money::MoneyAmount;
use syncline_model::record::Record;
use syncline_model::time::Timestamp;
use syncline_model::value::{SmolStr, Value};

use crate::decide::{decide, decide_rejection};
use crate::process::Process;
use crate::process::personal::ERASURE_EVENT;

mod tally;

pub use tally::{DifferenceGroup, WhatIfSummary};

/// Maximum number of internal steps (answers, timers) after one recorded message; more means that the process loops.
const OWN_MAX: usize = 500;

/// Maximum length of a displayed value, in characters.
const PREVIEW: usize = 60;

/// The differences between the recorded and the replayed entity.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ReplayDifference {
    /// The first divergence: the message, and what was different.
    pub cause: String,
    /// The record at which it occurred.
    pub record: u64,
    /// The actual and the hypothetical state, if they differ.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<(String, String)>,
    /// Fields that differ, with the actual and the hypothetical value.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub fields: BTreeMap<String, (String, String)>,
    /// Effects whose number differs: how often they were sent, and would be.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub effects: BTreeMap<String, (usize, usize)>,
    /// Effects sent equally often, but with different content.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub inputs: BTreeSet<String>,
    /// Messages with another verdict: the message, the actual verdict and the hypothetical one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub verdicts: Vec<(String, String, String)>,
    /// Exception classes whose number of open exceptions differs: the actual number and the hypothetical one.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub exceptions: BTreeMap<String, (usize, usize)>,
    /// Effects that would wait for an answer that is not in the journal.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub unanswered: BTreeSet<String>,
}

/// The reason why a journal cannot be replayed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum SkipReason {
    /// Its first records have been deleted.
    #[error("its first records are no longer stored")]
    NoBeginning,
    /// The process loops under the new definition.
    #[error("it would loop forever under the new definition")]
    Circles,
    /// Its messages are no longer what they were.
    #[error("its personal data was erased")]
    Erased,
}

/// Replays a whole journal, starting with its first record, under `process`. Returns `None` if the entity ends as it did.
///
/// # Errors
/// [`SkipReason`] if the journal cannot be replayed.
pub fn run(process: &Process, journal: &[Record]) -> Result<Option<ReplayDifference>, SkipReason> {
    Ok(replay_all(process, journal)?.into_difference())
}

/// Like [`run`], without the differences that the `present` definition makes already, for an entity that began on an older one.
///
/// # Errors
/// [`SkipReason`] if the journal cannot be replayed.
pub fn run_against(
    present: &Process,
    process: &Process,
    journal: &[Record],
) -> Result<Option<ReplayDifference>, SkipReason> {
    let mut run = replay_all(process, journal)?;
    let is_migration = |record: &Record| matches!(&record.envelope.body, Body::Intervention(by) if matches!(by.action, Action::Migrate(_)));
    if (run.old.version != present.version || journal.iter().any(is_migration))
        && let Ok(ReplayRun { new, sent: [_, sent], verdicts, .. }) = replay_all(present, journal)
    {
        run.old = new;
        run.sent[OLD] = sent;
        for known in &verdicts {
            if let Some(at) = run.verdicts.iter().position(|verdict| verdict == known) {
                run.verdicts.remove(at);
            }
        }
    }
    Ok(run.into_difference())
}

fn replay_all<'r>(process: &'r Process, journal: &[Record]) -> Result<ReplayRun<'r>, SkipReason> {
    if journal.first().is_none_or(|first| first.seq != 1) {
        return Err(SkipReason::NoBeginning);
    }
    if journal.iter().any(|record| record.envelope.body.name() == ERASURE_EVENT) {
        return Err(SkipReason::Erased);
    }
    let mut run = ReplayRun::new(process, journal);
    for record in journal {
        run.replay(record)?;
    }
    Ok(run)
}

struct ReplayRun<'r> {
    process: &'r Process,
    /// The recorded state.
    old: State,
    /// The replayed state.
    new: State,
    /// The names of the effects in the journal.
    names: BTreeMap<EffectId, Arc<str>>,
    /// Number of recorded answers not replayed yet, by the effect's name.
    to_come: BTreeMap<Arc<str>, usize>,
    /// Recorded answers that wait for a replayed effect with that name.
    answers: BTreeMap<Arc<str>, VecDeque<Outcome>>,
    business: BTreeSet<BusinessKey>,
    sent: [BTreeMap<Arc<str>, Vec<Value>>; 2],
    verdicts: Vec<(String, String, String)>,
    cause: Option<(u64, String)>,
}

const OLD: usize = 0;
const NEW: usize = 1;

impl<'r> ReplayRun<'r> {
    fn new(process: &'r Process, journal: &[Record]) -> Self {
        let changes = journal.iter().flat_map(|record| &record.changes);
        let names: BTreeMap<_, _> = changes
            .filter_map(|change| match change {
                Change::Emitted(effect) | Change::Reissued(effect) => Some((effect.id, effect.name.clone())),
                _ => None,
            })
            .collect();
        let mut to_come = BTreeMap::new();
        for record in journal {
            if let Some(name) = find_outcome(record).and_then(|outcome| names.get(&outcome.effect)) {
                *to_come.entry(name.clone()).or_default() += 1;
            }
        }
        Self {
            process,
            old: State::default(),
            new: State::default(),
            names,
            to_come,
            answers: BTreeMap::new(),
            business: BTreeSet::new(),
            sent: Default::default(),
            verdicts: Vec::new(),
            cause: None,
        }
    }

    fn replay(&mut self, record: &Record) -> Result<(), SkipReason> {
        let envelope = &record.envelope;
        self.fire_new_timers(envelope)?;
        let verdict = match &envelope.body {
            Body::Command(_) | Body::Event(_) => {
                Some(self.deliver(envelope, envelope.body.clone(), envelope.at))
            }
            Body::Outcome(outcome) => {
                if let Some(name) = self.names.get(&outcome.effect).cloned() {
                    *self.to_come.entry(name.clone()).or_insert(1) -= 1;
                    self.answers.entry(name).or_default().push_back(outcome.clone());
                }
                None
            }
            Body::Timer(timer) => {
                self.fire_timer(envelope, &timer.name, envelope.at);
                None
            }
            Body::Intervention(by) => self.intervene(envelope, by),
        };
        self.answer_effects(envelope)?;
        record_sent(&mut self.sent[OLD], &record.changes);
        self.old.fold(record);
        self.compare(record, verdict);
        Ok(())
    }

    /// Records the first divergence.
    fn compare(&mut self, record: &Record, verdict: Option<&'static str>) {
        let name = self.message_name(record);
        let was = record.answer.verdict.word();
        let other = verdict.filter(|verdict| *verdict != was);
        if let Some(verdict) = other {
            self.verdicts.push((name.clone(), was.to_owned(), verdict.to_owned()));
        }
        if self.cause.is_some() {
            return;
        }
        let count = |of: usize| -> BTreeMap<&Arc<str>, usize> {
            self.sent[of].iter().map(|(name, inputs)| (name, inputs.len())).collect()
        };
        let (old, new) = (&self.old, &self.new);
        let what = if old.status != new.status {
            format!("in state `{}`, would be in `{}`", old.status, new.status)
        } else if let Some(verdict) = other {
            format!("{was}, would be {verdict}")
        } else if count(OLD) != count(NEW) {
            let names = |this: usize, other: usize| {
                let (this, other) = (count(this), count(other));
                let more = this.iter().filter(|(name, n)| other.get(*name).is_none_or(|m| m < n));
                more.map(|(name, _)| name.to_string()).collect::<Vec<_>>().join(", ")
            };
            let (more, less) = (names(NEW, OLD), names(OLD, NEW));
            match (more.is_empty(), less.is_empty()) {
                (false, true) => format!("would send {more}"),
                (true, _) => format!("would not send {less}"),
                (false, false) => format!("would send {more} instead of {less}"),
            }
        } else {
            return;
        };
        self.cause = Some((record.seq, format!("`{name}`: {what}")));
    }

    fn message_name(&self, record: &Record) -> String {
        match &record.envelope.body {
            Body::Outcome(outcome) => {
                let name = self.names.get(&outcome.effect).map_or("?", |name| &**name);
                format!("{name}.{}", outcome.class.word())
            }
            Body::Timer(timer) => timer.name.to_string(),
            body => body.name().to_owned(),
        }
    }

    /// Fires the timers that only the new definition has and that are due before the next message.
    fn fire_new_timers(&mut self, next: &Envelope) -> Result<(), SkipReason> {
        for _ in 0..OWN_MAX {
            let is_shared = |name: &Arc<str>, due: Timestamp| {
                self.old.timers.get(name).is_some_and(|(_, own)| *own == due)
            };
            let timers = self.new.timers.iter().filter(|(name, (_, due))| !is_shared(name, *due));
            let due = timers.map(|(name, (_, due))| (*due, name.clone())).min();
            let Some((due, name)) = due.filter(|(due, _)| *due <= next.at) else { return Ok(()) };
            self.fire_timer(next, &name, due);
            self.answer_effects(next)?;
        }
        Err(SkipReason::Circles)
    }

    fn fire_timer(&mut self, envelope: &Envelope, name: &Arc<str>, at: Timestamp) {
        if let Some((token, _)) = self.new.timers.get(name).copied() {
            self.deliver(envelope, Body::Timer(TimerFired { name: name.clone(), token }), at);
        }
    }

    /// Answers every pending effect for which an answer has been recorded so far.
    fn answer_effects(&mut self, envelope: &Envelope) -> Result<(), SkipReason> {
        for _ in 0..OWN_MAX {
            let known = |effect: &&Effect| self.answers.get(&effect.name).is_some_and(|all| !all.is_empty());
            let Some(effect) = self.new.pending.values().find(known) else { return Ok(()) };
            let (id, name) = (effect.id, effect.name.clone());
            let outcome = self.answers.get_mut(&name).and_then(VecDeque::pop_front);
            let outcome = outcome.expect("one was found");
            self.deliver(envelope, Body::Outcome(Outcome { effect: id, ..outcome }), envelope.at);
        }
        Err(SkipReason::Circles)
    }

    /// Repeats a person's action on the corresponding exception, if there is one.
    fn intervene(&mut self, envelope: &Envelope, by: &Intervention) -> Option<&'static str> {
        if let Action::Agreed(agreed) = &by.action
            && let message @ (Body::Command(_) | Body::Event(_)) = agreed.change.to_body(by, self.new.seq)
        {
            let like = Envelope { source: agreed.change.find_sender(by), ..envelope.clone() };
            return Some(self.deliver(&like, message, envelope.at));
        }
        let about = self.old.exceptions.get(&by.action.exception()?)?;
        // Older versions did not park the effect with a mapping exception.
        let name = |state: &State, exception: &Exception| {
            let parked = state.parked.get(&exception.number);
            parked.filter(|_| exception.class != ExceptionClass::Mapping).map(|effect| effect.name.clone())
        };
        let wanted = (about.class, name(&self.old, about));
        let same =
            self.new.exceptions.values().find(|one| (one.class, name(&self.new, one)) == wanted)?.number;
        let agreed = match &by.action {
            Action::Agreed(agreed) => Some(agreed.change.to_body(by, self.new.seq)),
            _ => None,
        };
        let action = match agreed {
            Some(Body::Intervention(own)) => own.action,
            _ => by.action.clone(),
        };
        let action = match action {
            Action::Retry { set, .. } => Action::Retry { exception: same, set },
            Action::Resolve { result, .. } => Action::Resolve { exception: same, result },
            Action::SendOn { to, .. } => Action::SendOn { exception: same, to },
            Action::Cancel { .. } => Action::Cancel { exception: same },
            Action::Decide(taken) => {
                Action::Decide(TakenChoice { exception: same, at: self.new.seq, ..taken })
            }
            Action::Triage { change, .. } => Action::Triage { exception: same, change },
            other @ (Action::Migrate(_) | Action::Agreed(_)) => other,
        };
        let body = Body::Intervention(Intervention { action, ..by.clone() });
        Some(self.deliver(envelope, body, envelope.at))
    }

    /// Processes a message as the host does, but without a store. Returns the word of its verdict.
    fn deliver(&mut self, like: &Envelope, body: Body, at: Timestamp) -> &'static str {
        let envelope = Envelope { body, at, evidence: None, ..like.clone() };
        let decision = match decide(self.process, &self.new, &envelope) {
            Ok(decision) if decision.business_keys.iter().any(|key| self.business.contains(key)) => {
                return "duplicate";
            }
            Ok(decision) => decision,
            Err(Rejection::Stale) => return "stale",
            Err(rejection) => decide_rejection(&self.new, rejection),
        };
        let Decision { changes, business_keys, answer } = decision;
        let verdict = answer.verdict.word();
        self.business.extend(business_keys);
        record_sent(&mut self.sent[NEW], &changes);
        self.presume_results(&changes);
        let called_off: Vec<EffectId> = changes
            .iter()
            .filter_map(|change| if let Change::CalledOff { effect } = change { Some(*effect) } else { None })
            .collect();
        let (seq, epoch, prev) =
            (self.new.seq + 1, syncline_model::id::Epoch(0), syncline_model::record::Hash::default());
        self.new.fold(&Record { seq, epoch, prev, envelope, changes, answer });
        for effect in called_off {
            self.cancel_unanswered(effect);
        }
        verdict
    }

    /// Answers the look-ups that the recorded version did not make, if the rules know their usual result. They count as no difference.
    fn presume_results(&mut self, changes: &[Change]) {
        let Some(rules) = &self.process.rules else { return };
        for change in changes {
            if let Change::Emitted(Effect { id, name, .. }) = change
                && let Some(result) = (rules.book.presume_result)(name)
                && !self.names.values().any(|known| known == name)
            {
                let (class, detail) = (OutcomeClass::Ok, "".into());
                let outcome = Outcome { effect: *id, class, result, detail, status: None, attempts: 1 };
                self.answers.entry(name.clone()).or_default().push_back(outcome);
                self.sent[NEW].remove(name);
            }
        }
    }

    /// Counts a cancelled effect as cancelled in time if the journal has no answer to it.
    fn cancel_unanswered(&mut self, effect: EffectId) {
        let Some(name) = self.new.pending.get(&effect).map(|effect| effect.name.clone()) else { return };
        if self.to_come.get(&name).is_none_or(|left| *left == 0) {
            let (class, detail) = (OutcomeClass::Cancelled, "cancelled".into());
            let outcome = Outcome { effect, class, result: Value::Null, detail, status: None, attempts: 0 };
            self.answers.entry(name).or_default().push_back(outcome);
        }
    }

    fn into_difference(self) -> Option<ReplayDifference> {
        let (old, new) = (&self.old, &self.new);
        let status = (old.status != new.status).then(|| (old.status.to_string(), new.status.to_string()));
        let mut effects = BTreeMap::new();
        let mut inputs = BTreeSet::new();
        let names: BTreeSet<&Arc<str>> = self.sent.iter().flat_map(BTreeMap::keys).collect();
        for name in names {
            let of = |of: usize| self.sent[of].get(name).map_or_default(Vec::as_slice);
            let (old, new) = (of(OLD), of(NEW));
            if old.len() != new.len() {
                effects.insert(name.to_string(), (old.len(), new.len()));
            } else if old != new {
                inputs.insert(name.to_string());
            }
        }
        let waits = |effect: &&Effect| !old.pending.values().any(|other| other.name == effect.name);
        let unanswered = new.pending.values().filter(waits).map(|effect| effect.name.to_string()).collect();
        let difference = ReplayDifference {
            cause: String::new(),
            record: 0,
            status,
            fields: compare_fields(self.process, &old.fields, &new.fields),
            effects,
            inputs,
            verdicts: self.verdicts,
            exceptions: compare_exceptions(old, new),
            unanswered,
        };
        let is_same = difference.status.is_none()
            && difference.fields.is_empty()
            && difference.effects.is_empty()
            && difference.inputs.is_empty()
            && difference.verdicts.is_empty()
            && difference.exceptions.is_empty();
        if is_same {
            return None;
        }
        let (record, cause) =
            self.cause.unwrap_or_else(|| (old.seq, "the same way, with other data".to_owned()));
        Some(ReplayDifference { cause, record, ..difference })
    }
}

fn find_outcome(record: &Record) -> Option<&Outcome> {
    if let Body::Outcome(outcome) = &record.envelope.body { Some(outcome) } else { None }
}

fn record_sent(sent: &mut BTreeMap<Arc<str>, Vec<Value>>, changes: &[Change]) {
    for change in changes {
        if let Change::Emitted(effect) = change {
            sent.entry(effect.name.clone()).or_default().push(effect.input.clone());
        }
    }
}

/// Returns true for a value that says nothing: false, zero or empty.
fn is_blank(value: &Value) -> bool {
    match value {
        Value::Bool(is_true) => !is_true,
        Value::Text(text) => text.is_empty(),
        Value::List(items) => items.is_empty(),
        Value::Map(entries) if entries.is_empty() => true,
        _ => {
            let amount = MoneyAmount::from_value(value).map(|money| money.amount);
            amount.or_else(|| value.as_decimal()).is_some_and(|amount| amount.is_zero())
        }
    }
}

fn compare_fields(process: &Process, old: &Value, new: &Value) -> BTreeMap<String, (String, String)> {
    let mask = &process.mask;
    let map = |value: &Value| {
        let mut fields = value.as_map().cloned().unwrap_or_default();
        // Rules store neither such values nor the fields that only served transitions, so each record would differ in them.
        if process.rules.is_some() {
            fields.retain(|name, value| process.fields.contains_key(name.as_str()) && !is_blank(value));
        }
        fields
    };
    let (old, new) = (map(old), map(new));
    let names: BTreeSet<&SmolStr> = old.keys().chain(new.keys()).collect();
    let shown = |name: &str, value: Option<&Value>| {
        value.map_or_else(|| "absent".to_owned(), |value| mask.redact_at(name, value).preview(PREVIEW))
    };
    // A migration sets a field to null where a replay leaves it absent. That alone is no difference.
    let is_alike = |name: &&SmolStr| {
        let [old, new] = [&old, &new].map(|fields| fields.get(*name).filter(|value| !value.is_null()));
        old == new
    };
    if names.iter().all(is_alike) {
        return BTreeMap::new();
    }
    let differs = |name: &&SmolStr| old.get(*name) != new.get(*name);
    names
        .into_iter()
        .filter(differs)
        .map(|name| (name.to_string(), (shown(name, old.get(name)), shown(name, new.get(name)))))
        .collect()
}

fn compare_exceptions(old: &State, new: &State) -> BTreeMap<String, (usize, usize)> {
    let mut counts: BTreeMap<String, (usize, usize)> = BTreeMap::new();
    for exception in old.exceptions.values() {
        counts.entry(exception.class.word().to_owned()).or_default().0 += 1;
    }
    for exception in new.exceptions.values() {
        counts.entry(exception.class.word().to_owned()).or_default().1 += 1;
    }
    counts.retain(|_, (old, new)| old != new);
    counts
}

#[cfg(test)]
mod tests;
