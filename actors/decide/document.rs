//! An entity as a business document: the values of its `page`, computed for a person who looks at it.

use syncline_expr::Expr;
use syncline_model::budget::Budget;
use syncline_model::entity::State;
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::by_hand::is_empty;
use super::page::build_viewing;
use super::{Draft, Payload};
use crate::process::Process;

/// An entity at the time when a person looks at it.
#[derive(Debug, Clone, Copy)]
pub struct ViewedEntity<'v> {
    /// Its process.
    pub process: &'v Process,
    /// Its id.
    pub id: &'v EntityId,
    /// Its state.
    pub state: &'v State,
    /// The value of `now`.
    pub at: Timestamp,
}

impl ViewedEntity<'_> {
    /// Evaluates expressions over the entity. A value is null if it has no expression, is empty, or cannot be computed yet.
    pub fn compute<const N: usize>(&self, exprs: [Option<&Expr>; N]) -> [Value; N] {
        self.compute_for_call(exprs, &Value::Null, &Value::Null)
    }

    /// Evaluates expressions that may also use the `input` and `result` of a call.
    pub fn compute_for_call<const N: usize>(
        &self,
        exprs: [Option<&Expr>; N],
        input: &Value,
        result: &Value,
    ) -> [Value; N] {
        let envelope = build_viewing(self.id, self.state, self.at);
        let (draft, mut payload) = (Draft::new(self.process, self.state, &envelope), Payload::empty());
        payload.result = result.clone();
        let variables = draft.scope(&payload);
        let eval = |expr: Option<&Expr>| expr?.eval(&variables.as_scope().with("input", input)).ok();
        Budget::TOGETHER
            .enforce(|| exprs.map(|expr| eval(expr).filter(|value| !is_empty(value)).unwrap_or_default()))
    }

    /// Returns the day and the interface under which it counts in the close; both are null if it has no part in it.
    #[doc(hidden)]
    pub fn compute_origin(&self) -> [Value; 2] {
        self.compute(
            self.process.close.as_ref().map_or_default(|close| [close.day.as_ref(), Some(&close.interface)]),
        )
    }

    /// Returns the entities that its head and `page.related` name. Any text in the form of an id counts, whether that entity exists or not.
    pub fn list_related(&self) -> Vec<EntityId> {
        let head =
            super::list_head(self.process, self.id, self.state, self.at).into_iter().map(|(_, value)| value);
        let more = self.compute([self.process.page.as_ref().and_then(|page| page.related.as_ref())]);
        let values: Vec<Value> = head.chain(more).collect();
        let values =
            values.iter().flat_map(|value| value.as_list().unwrap_or_else(|| std::slice::from_ref(value)));
        let region = self.process.region.as_deref();
        values.filter_map(|value| EntityId::parse(value.as_text()?).ok()?.within(region).ok()).collect()
    }
}
