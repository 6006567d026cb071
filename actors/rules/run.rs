//! Runs rules of any type on values.

use syncline_model::value::Value;

use super::data::{EncodedCall, Incoming, Named, Word};
use super::turn::{GivenSignature, RuleError, RuleResult, Surroundings, Turn};
use super::{Next, Rules};

/// One implementation of [`Rules`], without its types.
#[derive(Debug)]
pub(crate) struct RuleBook {
    pub(crate) name: &'static str,
    pub(crate) edition: u32,
    pub(crate) given: &'static [GivenSignature],
    pub(crate) fields: &'static [&'static str],
    pub(crate) states: &'static [&'static str],
    pub(crate) messages: &'static [&'static str],
    pub(crate) effects: &'static [&'static str],
    pub(crate) outcomes: &'static [&'static str],
    pub(crate) dues: &'static [&'static str],
    pub(crate) answers: &'static [&'static str],
    pub(crate) figures: &'static [&'static str],
    /// Returns the figures for a state and its fields; `None` if the record lacks what they are made of.
    pub(crate) compute_figures: fn(&str, &Value) -> Option<Value>,
    /// Returns the end for which a state only waits.
    pub(crate) find_end: fn(&str) -> Option<&'static str>,
    /// Returns the letter whose answer a state waits for, given the record's fields.
    pub(crate) find_request: fn(&str, &Value) -> Option<&'static str>,
    /// Returns the result that a replay presumes for an effect which its history lacks.
    pub(crate) presume_result: fn(&str) -> Option<Value>,
    /// Decides about an input, given the record's state and fields.
    pub(crate) run: fn(&dyn Surroundings, &str, &Value, RuleInput<'_>) -> RuleResult<Ruling>,
}

/// An input to rules.
#[derive(Debug, Clone, Copy)]
pub(crate) enum RuleInput<'i> {
    /// A message in the record's first state, with its data.
    Start(&'i str, &'i Value),
    /// A message in any other state.
    Message(&'i str, &'i Value),
    /// The end of an effect, as [`CallEnd`](super::CallEnd) reads it.
    Outcome(&'i str, &'i Value),
    /// A timer.
    Due(&'i str),
    /// A choice.
    Answer(&'i str),
    /// The state was entered without the rules.
    Enter,
    /// A person has corrected the data of a failed call.
    Repeat,
    /// The next calls are to be foretold.
    Reconsider,
}

/// The decision of rules.
#[derive(Debug)]
pub(crate) struct Ruling {
    pub(crate) next: Next<&'static str>,
    /// The fields afterwards, without those that have no value.
    pub(crate) fields: Value,
    pub(crate) calls: Vec<EncodedCall>,
    /// The states that it passes through before the next one.
    pub(crate) passed: Vec<&'static str>,
}

impl Ruling {
    const fn refuse(next: Next<&'static str>) -> Self {
        Self { next, fields: Value::Null, calls: Vec::new(), passed: Vec::new() }
    }
}

impl RuleBook {
    pub(crate) const fn of<R: Rules>() -> Self {
        Self {
            name: R::NAME,
            edition: R::EDITION,
            given: R::GIVEN,
            fields: R::NAMES,
            states: R::Status::NAMES,
            messages: R::Message::NAMES,
            effects: R::Call::NAMES,
            outcomes: R::Outcome::NAMES,
            dues: R::Due::NAMES,
            answers: R::Answer::NAMES,
            figures: R::FIGURES,
            compute_figures: |status, fields| {
                R::decode(fields).ok()?.compute_figures(Word::parse(status)?).ok()
            },
            find_end: |status| R::find_end(Word::parse(status)?).map(Word::word),
            find_request: |status, fields| R::find_request(Word::parse(status)?, fields),
            presume_result: R::presume_result,
            run: run::<R>,
        }
    }
}

fn report_unknown(name: &str) -> RuleError {
    RuleError(format!("the rules do not know `{name}`"))
}

fn parse_word<W: Word>(word: &str) -> RuleResult<W> {
    W::parse(word).ok_or_else(|| report_unknown(word))
}

fn run<R: Rules>(
    surroundings: &dyn Surroundings,
    status: &str,
    fields: &Value,
    input: RuleInput<'_>,
) -> RuleResult<Ruling> {
    let (status, mut turn) = (parse_word(status)?, Turn::new(surroundings));
    let read_message = |name, data| {
        R::Message::decode(name, data)
            .map_err(|misfit| misfit.below("data"))?
            .ok_or_else(|| report_unknown(name))
    };
    let read_record = || R::decode(fields).map_err(|misfit| RuleError(format!("field {misfit}")));
    let mut record;
    let next = if let RuleInput::Start(name, data) = input {
        let message = read_message(name, data)?;
        let Some(started) = R::start(fields, &message)? else {
            let stay = |fields| Ruling { fields, ..Ruling::refuse(Next::Stay) };
            return Ok(R::note_early(fields, message, &turn)?.map_or(Ruling::refuse(Next::OutOfTurn), stay));
        };
        record = started;
        record.on_message(status, message, &mut turn)?
    } else if let RuleInput::Message(name, data) = input {
        let message = read_message(name, data)?;
        if R::must_wait(status, &message) {
            return Ok(Ruling::refuse(Next::Guarded));
        }
        record = read_record()?;
        record.on_message(status, message, &mut turn)?
    } else {
        record = read_record()?;
        match input {
            RuleInput::Start(..) | RuleInput::Message(..) => unreachable!("messages are handled above"),
            RuleInput::Outcome(name, reply) => {
                let outcome = R::Outcome::decode(name, reply)?.ok_or_else(|| report_unknown(name))?;
                turn.result = reply.get("ok").cloned();
                turn.has_leftover = reply.get("leftover").is_some();
                record.on_outcome(status, outcome, &mut turn)?
            }
            RuleInput::Due(due) => record.on_due(status, parse_word(due)?, &mut turn)?,
            RuleInput::Answer(answer) => record.on_answer(status, parse_word(answer)?, &mut turn)?,
            RuleInput::Reconsider => record.reconsider(status, &mut turn)?,
            RuleInput::Enter => record.enter(status, &mut turn).map(|()| Next::Stay)?,
            RuleInput::Repeat => record.repeat(status, &mut turn).map(|()| Next::Stay)?,
        }
    };
    let next = match next {
        Next::Enter(status) => record.enter(status, &mut turn).map(|()| Next::Enter(status.word()))?,
        Next::Stay => Next::Stay,
        Next::Guarded => return Ok(Ruling::refuse(Next::Guarded)),
        Next::OutOfTurn => return Ok(Ruling::refuse(Next::OutOfTurn)),
    };
    Ok(Ruling { next, fields: record.encode(), calls: turn.calls, passed: turn.passed })
}
