//! Tells a refused key from a missing right, by comparing the calls of one connector. Pure: the time is an argument.
//!
//! A refusal is blamed on the key, and its call waits, until another call shows that the key works. The call is then tried once more,
//! and if it is refused again, the refusal is its own. The key counts as refused once nothing has worked for [`PATIENCE`].

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use syncline_connector::key_sign::KeySign;
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;

/// The time for which only refusals may come before people are told.
const PATIENCE: Duration = Duration::from_secs(15);

/// The time for which a foreseen refusal of one record waits for that of another.
const ALONE_MAX: Duration = Duration::from_secs(3);

/// The time for which a call that has worked speaks for the key, when another operation is refused at its first use.
const RECENT: Duration = Duration::from_mins(5);

/// A system's refusal of the key, as one node has met it.
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum KeyState {
    /// No call has shown yet whether the key works.
    Unknown,
    /// The key works, as far as is known.
    Accepted,
    /// Every call has been refused for a while.
    Refused {
        /// The time of the first refusal.
        since: Timestamp,
        /// The last answer, without any data: `answered 403`.
        answer: String,
    },
}

/// A call with the sign of a refused key.
#[derive(Debug)]
pub(crate) struct RefusedCall<'c> {
    pub(crate) operation: &'c Arc<str>,
    /// Its record; `None` for a poll or a direct read, which has no other to compare with.
    pub(crate) entity: Option<&'c EntityId>,
    pub(crate) sign: KeySign,
    pub(crate) answer: String,
    /// The time of its first refusal, if another call has worked between that and this attempt.
    pub(crate) refuted: Option<Timestamp>,
}

/// The state of a connector's key, as its calls have shown it.
#[derive(Debug, Default)]
pub(crate) struct KeyHealth {
    /// The start of the last call that worked.
    worked_at: Option<Timestamp>,
    /// The same for each operation; `None` for one that lacks a right.
    operations: BTreeMap<Arc<str>, Option<Timestamp>>,
    streak: Option<RefusalStreak>,
    /// The number of streaks that have ended.
    recoveries: u64,
}

/// Refusals without a success between them.
#[derive(Debug)]
struct RefusalStreak {
    since: Timestamp,
    sign: KeySign,
    first: Option<EntityId>,
    answer: String,
}

impl KeyHealth {
    /// Records that the system has accepted the key of a call.
    pub(crate) fn record_success(&mut self, operation: &Arc<str>, started_at: Timestamp) {
        self.worked_at = self.worked_at.max(Some(started_at));
        match self.operations.get_mut(operation) {
            Some(at) => *at = Some(started_at),
            None => drop(self.operations.insert(operation.clone(), Some(started_at))),
        }
        // A call that started before may have passed before the key was revoked.
        if self.streak.take_if(|streak| streak.since <= started_at).is_some() {
            self.recoveries += 1;
        }
    }

    /// Records a refusal. Returns true if the key is to blame for now, and false if the call is.
    pub(crate) fn record_refusal(&mut self, call: RefusedCall<'_>, now: Timestamp) -> bool {
        let known = self.operations.get(call.operation).copied();
        if let Some(first) = call.refuted.filter(|_| !self.is_refused(now)) {
            if known.flatten().is_none_or(|at| at < first) {
                self.operations.insert(call.operation.clone(), None);
            }
            return false;
        }
        let lacks_right = match known {
            Some(worked_at) => worked_at.is_none(),
            None => call.sign != KeySign::Stated && self.worked_at.is_some_and(|at| now.since(at) < RECENT),
        };
        if lacks_right && self.streak.is_none() {
            return false;
        }
        let streak = self.streak.get_or_insert_with(|| RefusalStreak {
            since: now,
            sign: call.sign,
            first: call.entity.cloned(),
            answer: String::new(),
        });
        let is_alone = call.entity.is_some() && call.entity == streak.first.as_ref();
        let sign = call.sign.max(if is_alone { KeySign::Foreseen } else { KeySign::Suspected });
        if streak.sign == KeySign::Foreseen && sign > KeySign::Foreseen {
            streak.since = now;
        }
        (streak.sign, streak.answer) = (streak.sign.max(sign), call.answer);
        streak.sign > KeySign::Foreseen || now.since(streak.since) < ALONE_MAX
    }

    /// Forgets the refusals, because another exception is about them.
    pub(crate) fn forget_refusals(&mut self) {
        self.streak = None;
    }

    /// Returns true if a call that started at `time` or later has worked.
    pub(crate) fn has_worked_since(&self, time: Timestamp) -> bool {
        self.worked_at.is_some_and(|at| at >= time)
    }

    /// Returns true if refusals count for the circuit breaker. A mere suspicion must not stop the operations that could refute it.
    pub(crate) fn is_failing(&self, now: Timestamp) -> bool {
        self.is_refused(now) || self.streak.as_ref().is_some_and(|streak| streak.sign == KeySign::Stated)
    }

    pub(crate) fn count_recoveries(&self) -> u64 {
        self.recoveries
    }

    pub(crate) fn has_refusals(&self) -> bool {
        self.streak.is_some()
    }

    fn is_refused(&self, now: Timestamp) -> bool {
        let is_lasting = |streak: &RefusalStreak| now.since(streak.since) >= PATIENCE;
        self.streak.as_ref().is_some_and(|streak| streak.sign > KeySign::Foreseen && is_lasting(streak))
    }

    pub(crate) fn to_state(&self, now: Timestamp) -> KeyState {
        match &self.streak {
            Some(streak) if self.is_refused(now) => {
                KeyState::Refused { since: streak.since, answer: streak.answer.clone() }
            }
            _ if self.worked_at.is_some() => KeyState::Accepted,
            _ => KeyState::Unknown,
        }
    }
}
