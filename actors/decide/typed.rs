//! Converts the data of messages, and the inputs and results of roles, to their declared types.

use syncline_model::decision::{Effect, Rejection};
use syncline_model::envelope::{Outcome, OutcomeClass};
use syncline_model::people::sender;
use syncline_model::value::Value;

use super::masked::check_whole;
use super::{Draft, Payload};
use crate::process::EffectDef;

fn reject(problem: String) -> Rejection {
    Rejection::Expression(problem.into())
}

impl Draft<'_> {
    /// Returns the payload of a message with its data converted; `None` if the message declares no type.
    pub(super) fn fit_data(&self, message: &str, payload: &Payload) -> Result<Option<Payload>, Rejection> {
        if !self.process.mask.is_empty() && sender::is_person(&self.writer) {
            check_whole(&self.process.mask.for_message(message), &payload.data)?;
        }
        let Some(kind) = self.process.messages.get(message).and_then(|def| def.data.as_ref()) else {
            return Ok(None);
        };
        let mut fitted = payload.clone();
        fitted.data = kind.fit(&payload.data).map_err(|misfit| reject(misfit.below("data").to_string()))?;
        Ok(Some(fitted))
    }

    /// Returns the payload of an outcome, with the result in the type of its role.
    pub(super) fn read_outcome(&self, effect: &Effect, outcome: &Outcome) -> Result<Payload, Rejection> {
        let mut payload = Payload::from_outcome(outcome);
        let role = self.process.effects.get(&effect.name).and_then(|def| def.role.as_ref());
        if let Some(role) = role.filter(|_| outcome.class == OutcomeClass::Ok) {
            payload.result = role
                .contract
                .returns
                .fit(&outcome.result)
                .map_err(|misfit| reject(misfit.below("result").to_string()))?;
        }
        Ok(payload)
    }
}

/// Converts the input of a call to the type of its role, which somebody must fill.
pub(super) fn fit_input(name: &str, def: &EffectDef, input: Value) -> Result<Value, Rejection> {
    let Some(role) = &def.role else { return Ok(input) };
    if !role.contract.is_offered {
        return Err(reject(format!(
            "effect `{name}`: nobody fills `{}.{}`; name a connector in company.yaml",
            role.name, def.operation
        )));
    }
    let kind = &role.contract.input;
    let input =
        kind.fit(&input).map_err(|misfit| reject(format!("effect `{name}`: {}", misfit.below("with"))))?;
    Ok(match &role.leaving {
        Some(leaving) => leaving.withhold_others(kind, &input),
        None => input,
    })
}
