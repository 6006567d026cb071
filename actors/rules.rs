//! Typed rules: the decisions of a process in Rust, in place of the transitions in its file.
//!
//! The file declares, and the rules decide. The file has the fields, messages and effects, and each state in which a record can wait, with
//! its hold and its timers. A [`Rules`] type is the record's fields. It takes one input at a time, changes itself, makes calls on its
//! [`Turn`], and names the next state.
//!
//! Rules never spell a setting, hook, role, text or kind of entity, because a package renames and adapts those. They ask the file with
//! [`given!`].

pub(crate) mod data;
mod money;
mod run;
mod turn;

use syncline_model::definitions::Misfit;
use syncline_model::value::Value;

pub(crate) use self::data::{Data, Kept, Text};
use self::data::{Incoming, Named, Outgoing, Word};
pub(crate) use self::money::Funds;
pub(crate) use self::run::{RuleBook, RuleInput, Ruling};
pub(crate) use self::turn::{GivenSignature, RuleError, RuleResult, Surroundings, Turn, given, require};
pub(crate) use syncline_macros::{Data, Incoming, Outgoing};

/// The decisions of one kind of record. `lint` compares the names of all these types with those in the process's file.
pub(crate) trait Rules: Data + Named {
    /// The name after `use` in the file.
    const NAME: &'static str;
    /// The newest edition. A change that books differently is a branch on [`Turn::edition`], so that a new program alone changes no booking.
    const EDITION: u32;
    /// The values that the file gives.
    const GIVEN: &'static [GivenSignature];
    /// The members of [`Rules::compute_figures`].
    const FIGURES: &'static [&'static str] = &[];

    /// The file's states.
    type Status: Word;
    /// The file's messages.
    type Message: Incoming;
    /// The file's effects.
    type Call: Outgoing;
    /// The effects whose end matters, each with a [`CallEnd`]. Any other is left to its `failure` in the file.
    type Outcome: Incoming;
    /// The words after `due` in the file's timers.
    type Due: Word;
    /// The words after `answer` in the file's choices, and `retry`.
    type Answer: Word;

    /// Reads a record that is in its first state, and may lack fields that `message` brings. `None` if the message is out of turn.
    fn start(fields: &Value, _message: &Self::Message) -> RuleResult<Option<Self>> {
        Ok(Some(Self::decode(fields)?))
    }

    /// Returns the fields of a record that [`Self::start`] cannot read yet, with a fact of `message` that must not be lost.
    fn note_early(_fields: &Value, _message: Self::Message, _turn: &Turn<'_>) -> RuleResult<Option<Value>> {
        Ok(None)
    }

    /// Takes an event or a command.
    fn on_message(
        &mut self,
        status: Self::Status,
        message: Self::Message,
        turn: &mut Turn<'_>,
    ) -> Ruled<Self>;

    /// Takes the end of a call. It may come in any state, also after the record's end.
    fn on_outcome(
        &mut self,
        status: Self::Status,
        outcome: Self::Outcome,
        turn: &mut Turn<'_>,
    ) -> Ruled<Self>;

    /// Takes a timer of the current state.
    fn on_due(&mut self, status: Self::Status, due: Self::Due, turn: &mut Turn<'_>) -> Ruled<Self>;

    /// Takes a person's choice in the current hold.
    fn on_answer(&mut self, status: Self::Status, answer: Self::Answer, turn: &mut Turn<'_>) -> Ruled<Self>;

    /// Makes the calls of a state, whenever it is entered: after [`Next::Enter`], by a migration, or by a person who restarts it.
    fn enter(&self, status: Self::Status, turn: &mut Turn<'_>) -> RuleResult<()>;

    /// Makes the calls that a person may repeat with corrected fields after they have failed. Only the failed one is sent.
    fn repeat(&self, status: Self::Status, turn: &mut Turn<'_>) -> RuleResult<()> {
        self.enter(status, turn)
    }

    /// Decides anew what a record that rests or is held must do next. Nothing of it is stored: it foretells the calls that changed settings
    /// would cause.
    fn reconsider(&mut self, _status: Self::Status, _turn: &mut Turn<'_>) -> Ruled<Self> {
        Ok(Next::Stay)
    }

    /// Returns the values that the file's pages, buttons and holds read as `rules`, so that they need no copy of a rule.
    fn compute_figures(&self, _status: Self::Status) -> RuleResult<Value> {
        Ok(Value::Null)
    }

    /// Returns the letter whose answer a state waits for. It is asked after most inputs, so it reads only the fields that it needs.
    fn find_request(_status: Self::Status, _fields: &Value) -> Option<&'static str> {
        None
    }

    /// Returns true if a message must wait in this state, whatever the fields are. Every waiting message is tried after every input, and
    /// this spares reading the record for each.
    fn must_wait(_status: Self::Status, _message: &Self::Message) -> bool {
        false
    }

    /// Returns the result of a look-up that finds something only after a restore, for the replay of a history that lacks this call.
    fn presume_result(_effect: &str) -> Option<Value> {
        None
    }

    /// Returns the end that follows a state in which a record only waits for its end. An erased record goes there at once.
    fn find_end(_status: Self::Status) -> Option<Self::Status> {
        None
    }
}

/// The result of an input.
pub(crate) type Ruled<R> = RuleResult<Next<<R as Rules>::Status>>;

/// The move that follows an input.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Next<S> {
    /// Enters a state, even if it is the current one.
    Enter(S),
    /// Stays, with its timers.
    Stay,
    /// Refuses an input that the state would take under other conditions. Changes and calls are dropped.
    Guarded,
    /// Refuses an input that the state does not take. Changes and calls are dropped, and a failure opens its exception.
    OutOfTurn,
}

/// The end of a call.
#[derive(Debug)]
pub(crate) enum CallEnd<T = ()> {
    /// It has succeeded.
    Ok(T),
    /// The system has refused it, for this reason. [`Turn::has_leftover`] says whether a part of it may be in that system all the same.
    Failed(Text),
    /// It was given up, and may have been applied.
    Dead(Text),
}

impl<T: Data> Data for CallEnd<T> {
    fn decode(value: &Value) -> Result<Self, Misfit> {
        if let Some(result) = value.get("ok") {
            return T::decode(result).map(Self::Ok).map_err(|misfit| misfit.below("result"));
        }
        match value.get("failed") {
            Some(detail) => data::decode_member(detail, "failed").map(Self::Failed),
            None => data::decode_member(value.get("dead").unwrap_or(&Value::Null), "dead").map(Self::Dead),
        }
    }

    fn encode(&self) -> Value {
        Value::map([match self {
            Self::Ok(result) => ("ok", result.encode()),
            Self::Failed(detail) => ("failed", detail.encode()),
            Self::Dead(detail) => ("dead", detail.encode()),
        }])
    }
}

/// The result of a letter to another record.
#[derive(Debug, Data)]
pub(crate) struct LetterReceipt {
    verdict: Option<Text>,
}

impl LetterReceipt {
    /// Returns true if the receiver has ended, or has no use for the letter.
    pub(crate) fn is_ignored(&self) -> bool {
        self.verdict.as_deref() == Some("ignored")
    }
}
