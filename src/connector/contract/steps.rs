//! Steps: the calls that an operation, a connector's checks or a role's test kit is made of.

use std::sync::Arc;

use syncline_model::document::Place;
use syncline_model::value::Value;

use super::{Formula, FormulaTree, OperationDef};
use crate::step_cache::StepCache;

/// Steps in their order, and the result that is made of theirs.
#[derive(Debug, Clone, Default)]
pub struct StepList {
    /// The steps.
    pub steps: Vec<StepDef>,
    /// The result; an empty map without one.
    pub result: Option<FormulaTree>,
}

/// One step.
#[derive(Debug, Clone)]
pub struct StepDef {
    /// The name under which later steps read its value.
    pub name: Arc<str>,
    /// A list: the step is taken for each `item`, and its value is the list of their values.
    pub each: Option<Formula>,
    /// The condition under which it is needed.
    pub when: Option<Formula>,
    /// The condition under which an earlier step has found that it is done already.
    pub unless: Option<Formula>,
    /// The operation that it calls; `None` if it only computes or checks.
    pub call: Option<StepTarget>,
    /// The input of the call.
    pub input: FormulaTree,
    /// The answer of the call if that is known already, or else null. Only a first attempt relies on it.
    pub known: Option<Formula>,
    /// The answers that the call may be spared by.
    pub cache: Option<Arc<StepCache>>,
    /// The conditions that must hold afterwards, each with the sentence for people if it does not.
    pub expect: Vec<(Formula, Formula)>,
    /// Its value; the call's result without one.
    pub result: Option<FormulaTree>,
    /// Advice for people if it fails.
    pub fix: Option<Arc<str>>,
    /// Its position in the file.
    pub place: Place,
}

/// The operation that a step calls.
#[derive(Debug, Clone)]
pub struct StepTarget {
    /// Its connector.
    pub connector: Arc<str>,
    /// The operation; `None` in a test kit, if the connector does not offer it.
    pub operation: Option<Arc<OperationDef>>,
}

/// The test kit of a role.
#[derive(Debug, Clone)]
pub struct RoleKit {
    /// The values that its steps read as `input`, unless a person gives others.
    pub sample: Value,
    /// The steps.
    pub steps: Arc<StepList>,
    /// The names of the steps whose call the connector may refuse.
    #[doc(hidden)]
    pub may_fail: Vec<String>,
}

impl StepList {
    /// Returns the operations that its steps call directly.
    pub fn list_called(&self) -> impl Iterator<Item = (&StepDef, &Arc<OperationDef>)> {
        self.steps.iter().filter_map(|step| Some((step, step.call.as_ref()?.operation.as_ref()?)))
    }

    /// Drops the cached answers of its steps, and of the operations that they call.
    #[doc(hidden)]
    pub fn clear_caches(&self) {
        for (step, called) in self.list_called() {
            step.cache.iter().for_each(|cache| cache.clear());
            called.steps.iter().for_each(|steps| steps.clear_caches());
        }
    }

    /// Calls `see` for every expression, with true if it is optional or may not be evaluated.
    pub(crate) fn visit_formulas(&self, see: &mut dyn FnMut(&Formula, bool)) {
        for step in &self.steps {
            let is_conditional = step.when.is_some() || step.unless.is_some();
            let mut see = |formula: &Formula, is_optional: bool| see(formula, is_optional || is_conditional);
            let expected = step.expect.iter().flat_map(|(that, otherwise)| [that, otherwise]);
            for formula in
                [&step.each, &step.when, &step.unless, &step.known].into_iter().flatten().chain(expected)
            {
                see(formula, false);
            }
            for tree in std::iter::once(&step.input).chain(&step.result) {
                tree.visit_formulas(&mut see);
            }
        }
        if let Some(result) = &self.result {
            result.visit_formulas(see);
        }
    }
}
