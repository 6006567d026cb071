//! Holds: exceptions that stay open as long as their state lasts, and name what the state is waiting for.

use std::sync::Arc;

use syncline_expr::Expr;
use syncline_model::decision::{Exception, ExceptionClass, Rejection};
use syncline_model::value::Value;

use super::{Draft, Payload};
use crate::process::{Hold, StateDef};

impl Draft<'_> {
    /// Opens the hold of the state just entered.
    pub(super) fn begin_hold(&mut self, state: &StateDef, payload: &Payload) -> Result<(), Rejection> {
        let Some(hold) = &state.hold else { return Ok(()) };
        let content = self.evaluate_hold(hold, state, payload)?;
        self.open_hold(content);
        Ok(())
    }

    fn open_hold(&mut self, content: HoldContent) {
        let status = self.state.status.clone();
        self.open_exception(
            &status,
            ExceptionClass::Hold,
            None,
            content.reason,
            content.detail,
            &content.owner,
        );
    }

    /// Keeps the hold up to date after a message. If its text, missing data or owner has changed, the exception is replaced; if none is
    /// open, one is opened, because a person must act as long as `state` lasts. If an expression fails, the hold stays unchanged.
    pub(super) fn renew_hold(&mut self, state: Option<&StateDef>) {
        let Some((state, hold)) = state.and_then(|state| Some((state, state.hold.as_ref()?))) else { return };
        if !self.state.has_begun() || self.state.ending.is_some() {
            return;
        }
        let Ok(content) = self.evaluate_hold(hold, state, &Payload::empty()) else { return };
        let is_hold = |exception: &Exception| exception.class == ExceptionClass::Hold;
        if let Some(open) = self.state.exceptions.values().find(|exception| is_hold(exception)) {
            if *open.summary == *content.reason
                && open.detail == content.detail
                && open.owner == content.owner
            {
                return;
            }
            self.mark_persisting(is_hold);
            self.close_exceptions(is_hold, "it now waits for something else");
        }
        self.open_hold(content);
    }

    /// Evaluates the hold's reason, cause, missing data and owner.
    fn evaluate_hold(
        &self,
        hold: &Hold,
        state: &StateDef,
        payload: &Payload,
    ) -> Result<HoldContent, Rejection> {
        let scope = self.scope(payload);
        let evaluate = |expr: &Expr| {
            expr.eval(&scope.as_scope())
                .map_err(|e| Rejection::Expression(format!("hold at {}: {e}", state.place).into()))
        };
        let missing = hold.missing.as_ref().map(evaluate).transpose()?.unwrap_or(Value::Null);
        // Resolved as stored, so that an unchanged hold compares equal.
        let owner = match &hold.owner_by {
            Some(owner) => self.owner_or_team(&evaluate(owner)?.to_plain_text()),
            None => self.owner_or_team(&hold.owner),
        };
        let reason = evaluate(&hold.reason)?.to_plain_text();
        let cause = hold.cause.as_ref().map(evaluate).transpose()?;
        let cause = cause.map(|cause| ("cause", Value::from(cause.to_plain_text())));
        let detail = Value::map([("missing", missing)].into_iter().chain(cause));
        Ok(HoldContent { reason, detail, owner })
    }
}

/// The evaluated content of a hold.
struct HoldContent {
    reason: String,
    detail: Value,
    owner: Arc<str>,
}

#[cfg(test)]
mod tests {
    use syncline_model::document::Reader;

    use crate::process::parse;
    use crate::rehearse::cases;

    const PROCESS: &str = r##"
process: parcel
version: 1
owner: {team: post, escalate: "#post"}
initial: received
fields: {missing: list, note: text}
messages:
  parcel.seen: {is: event, starts: true}
  parcel.noted: {is: event}
effects: {}
states:
  received:
    on:
      parcel.seen: {set: {missing: "data.missing"}, to: held}
  held:
    hold: {reason: "'lacks ' + join(parcel.missing, ', ')", missing: "parcel.missing"}
    on:
      parcel.seen:
        - when: "size(data.missing) == 0"
          to: done
        - set: {missing: "data.missing"}
      parcel.noted: {set: {note: "data.note"}}
      retry: {to: done}
    after:
      1d: {to: done}
  done: {end: completed}
"##;

    const CASES: &str = r#"
process: parcel
cases:
  - name: a hold says what is missing now, and its time runs on
    steps:
      - when: parcel.seen
        data: {missing: [sender, weight]}
        then: {state: held, exceptions: [{class: hold, summary: "lacks sender, weight"}]}
      - wait: 20h
      - when: parcel.seen
        data: {missing: [weight]}
        then: {state: held, exceptions: [{class: hold, summary: "lacks weight"}]}
      - wait: 4h
        then: {state: done, exceptions: []}
  - name: what changes nothing about it leaves it is
    steps:
      - when: parcel.seen
        data: {missing: [weight]}
      - when: parcel.noted
        data: {note: fragile}
        then: {state: held, exceptions: [{class: hold, summary: "lacks weight"}]}
      - when: parcel.seen
        data: {missing: []}
        then: {state: done, exceptions: []}
"#;

    #[test]
    fn a_hold_that_lasts_says_what_it_waits_for_now() {
        let reader = Reader::default();
        let node = reader.read("parcel.yaml", PROCESS).unwrap();
        let process = parse::parse(&node, PROCESS, &reader).unwrap();
        let cases = reader.read("parcel.test.yaml", CASES).unwrap();
        assert_eq!(reader.into_problems().to_string(), "");
        for case in cases::run(&cases, &process) {
            assert!(case.failure.is_none(), "{}: {:?}", case.name, case.failure);
        }
    }
}
