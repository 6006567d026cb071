//! Builds the effects that a process emits: their input, their receiver and their id.

use std::sync::Arc;

use syncline_model::decision::{Change, Effect, Rejection};
use syncline_model::id::EffectId;
use syncline_model::value::Value;

use super::{Draft, PENDING_MAX, Payload, typed};
use crate::process::EffectDef;

impl Draft<'_> {
    pub(super) fn emit(&mut self, name: &Arc<str>, payload: &Payload) -> Result<(), Rejection> {
        let process = self.process;
        let def = process.effects.get(name).expect("the checker has seen that every effect exists");
        if let Some(when) = &def.when {
            let holds = when.eval_bool(&self.scope(payload).as_scope());
            if !holds.map_err(|e| Rejection::Expression(format!("effect `{name}`: {e}").into()))? {
                return Ok(());
            }
        }
        let Some(each) = &def.each else {
            let effect = self.build_effect(name, def, payload, None)?;
            self.change(Change::Emitted(effect));
            return Ok(());
        };
        let items = each.eval(&self.scope(payload).as_scope());
        let items = items.map_err(|e| Rejection::Expression(format!("effect `{name}`: {e}").into()))?;
        for item in items.as_list().unwrap_or_default() {
            let effect = self.build_effect(name, def, payload, Some(item))?;
            self.change(Change::Emitted(effect));
        }
        Ok(())
    }

    /// Builds an effect. `item` is the list element for which it is emitted, if the effect has `each`.
    pub(super) fn build_effect(
        &mut self,
        name: &Arc<str>,
        def: &EffectDef,
        payload: &Payload,
        item: Option<&Value>,
    ) -> Result<Effect, Rejection> {
        if self.state.pending.len() >= PENDING_MAX {
            return Err(Rejection::Limit {
                what: "the number of effects that wait".into(),
                limit: PENDING_MAX as u64,
            });
        }
        let input = {
            let scope = self.scope(payload);
            let scope = match item {
                Some(item) => scope.as_scope().with("item", item),
                None => scope.as_scope(),
            };
            def.input
                .eval(&scope)
                .map_err(|problem| Rejection::Expression(format!("effect `{name}`: {problem}").into()))?
        };
        let input = match &def.send {
            None => typed::fit_input(name, def, input)?,
            Some(send) => self
                .build_letter(send, input, payload, item)
                .map_err(|problem| Rejection::Expression(format!("effect `{name}`: {problem}").into()))?,
        };
        let called = self.resolve_call(name, def, payload)?;
        Ok(Effect {
            id: self.next_effect(),
            name: name.clone(),
            connector: called.0,
            operation: called.1,
            input,
            undoes: None,
            due: self.envelope.at,
        })
    }

    pub(super) fn next_effect(&mut self) -> EffectId {
        let id = EffectId { seq: self.seq, n: self.effects };
        assert!(
            !self.state.pending.contains_key(&id),
            "effect {id} waits already: two calls would have one key"
        );
        self.effects += 1;
        id
    }

    /// Returns the connector and operation that an effect calls.
    fn resolve_call(
        &self,
        name: &str,
        def: &EffectDef,
        payload: &Payload,
    ) -> Result<(Arc<str>, Arc<str>), Rejection> {
        let Some(by) = &def.by else { return Ok((def.connector.clone(), def.operation.clone())) };
        let text = |expr: &syncline_expr::Expr| {
            let value = expr.eval(&self.scope(payload).as_scope());
            let value = value.map_err(|e| Rejection::Expression(format!("effect `{name}`: {e}").into()))?;
            Ok(Arc::from(value.to_plain_text()))
        };
        Ok((text(&by.0)?, text(&by.1)?))
    }
}
