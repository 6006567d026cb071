//! Compiles what the integration defines: named expressions, which are copied into their callers, and `has_role()`.
//!
//! Both are resolved during compilation, so they cost nothing in an expression that does not use them.

use cel::common::ast::IdedExpr;
use syncline_model::definitions::{NamedExpression, strip_package};
use syncline_model::value::Value;

use super::{Compiler, TypedNode};
use crate::cel::node::ExprNode;
use crate::cel::types::ValueType;
use crate::cel::{ExprError, Names};

/// Maximum depth of functions and named expressions that call each other.
const DEPTH_MAX: usize = 16;
/// Maximum number of their calls in one expression, with those that they make.
const CALLS_MAX: usize = 1024;
/// Maximum number of parts around a call, with those of its callers. Every one uses some stack.
const NESTING_MAX: usize = 320;

/// Checks the number of a call's arguments.
pub(super) fn check_count<'p>(
    name: &str,
    parameters: impl ExactSizeIterator<Item = &'p str>,
    given: usize,
) -> Result<(), ExprError> {
    if given == parameters.len() {
        return Ok(());
    }
    let name = strip_package(name);
    let error = ExprError::new(format!("{name}() takes {} argument(s), {given} given", parameters.len()));
    Err(error.with_hint(format!("write `{name}({})`", parameters.collect::<Vec<_>>().join(", "))))
}

/// Names the function in which a mistake is.
pub(super) fn put_within(name: &str, error: ExprError) -> ExprError {
    ExprError { message: format!("in {}(): {}", strip_package(name), error.message), ..error }
}

/// Returns `result` with the values as its variables, from `slot` on.
pub(super) fn bind_all(slot: usize, values: Vec<ExprNode>, result: ExprNode) -> ExprNode {
    let bind = |result, (at, value)| ExprNode::Bind(slot + at, Box::new([value, result]));
    values.into_iter().enumerate().rev().fold(result, bind)
}

impl<'n> Compiler<'n> {
    /// Binds the arguments to variables, and compiles the expression's text where only these can be seen.
    pub(super) fn compile_named(
        &mut self,
        name: &str,
        named: &NamedExpression,
        args: Vec<IdedExpr>,
    ) -> Result<TypedNode, ExprError> {
        check_count(name, named.parameters.iter().map(String::as_str), args.len())?;
        self.count_call(name)?;
        let (values, names) = (self.compile_arguments(args)?, Names::default());
        let mut inner = self.start_callee(name, &names);
        for (parameter, value) in named.parameters.iter().zip(&values) {
            inner.push_local(parameter.clone(), value.known.clone());
        }
        // Its lints are reported once, where it is defined.
        let body = inner.compile_source(&named.source.value);
        self.finish_callee(&inner);
        let body = body.map_err(|error| put_within(name, error))?;
        self.doubts.extend(inner.doubts.into_iter().map(|doubt| put_within(name, doubt)));
        let values = values.into_iter().map(|value| value.node).collect();
        Ok(TypedNode { node: bind_all(self.locals.len(), values, body.node), ..body })
    }

    /// Counts a call, and refuses one that would never end or make the expression too large.
    pub(super) fn count_call(&mut self, name: &str) -> Result<(), ExprError> {
        self.named_calls += 1;
        let error = if self.callers.iter().any(|caller| caller == name) {
            ExprError::new(format!("{}() calls itself", strip_package(name)))
                .with_hint("write a loop instead")
        } else if self.callers.len() >= DEPTH_MAX || self.named_calls > CALLS_MAX {
            let message = format!(
                "functions and named expressions call each other more than {DEPTH_MAX} deep or {CALLS_MAX} times"
            );
            ExprError::new(message).with_hint("split it: assign a part to a field first")
        } else if self.nesting > NESTING_MAX {
            let error = ExprError::new("the expression is nested too deeply, with those that it calls");
            error.with_hint("split it: assign a part to a field first")
        } else {
            return Ok(());
        };
        self.is_over_limit = true;
        Err(error)
    }

    /// Compiles arguments. Each takes a slot, which those after it must leave alone.
    pub(super) fn compile_arguments(&mut self, args: Vec<IdedExpr>) -> Result<Vec<TypedNode>, ExprError> {
        let slot = self.locals.len();
        let mut values = Vec::with_capacity(args.len());
        for arg in args {
            values.push(self.compile_node(arg)?);
            self.locals.push(String::new());
        }
        self.locals.truncate(slot);
        Ok(values)
    }

    /// Returns a compiler for the body of `name`, which sees none of this one's variables. It is boxed to keep the frames of recursion small.
    pub(super) fn start_callee<'c>(&self, name: &str, names: &'c Names) -> Box<Compiler<'c>>
    where
        'n: 'c,
    {
        Box::new(Compiler {
            definitions: self.definitions,
            locals: vec![String::new(); self.locals.len()],
            innermost: self.innermost,
            callers: self.callers.iter().cloned().chain([name.to_owned()]).collect(),
            named_calls: self.named_calls,
            nesting: self.nesting,
            ..Compiler::new(names, self.tables)
        })
    }

    pub(super) fn finish_callee(&mut self, callee: &Compiler<'_>) {
        self.named_calls = callee.named_calls;
        self.is_over_limit |= callee.is_over_limit;
        self.cost.steps += callee.cost.steps;
    }

    /// Compiles `has_role('tax')` or `has_role('tax.refund')` to a constant.
    pub(super) fn compile_has_role(&mut self, name: Option<&str>) -> Result<TypedNode, ExprError> {
        let Some(name) = name else {
            let error = ExprError::new("has_role() takes the name of a role, written out");
            return Err(error.with_hint(
                "write `has_role('tax')`, or `has_role('tax.refund')` for an optional operation",
            ));
        };
        Ok(match self.tables.definitions().is_filled(name) {
            Ok(is_filled) => TypedNode::data(Value::Bool(is_filled)),
            Err((message, fix)) => {
                self.report_lint(&message, fix);
                TypedNode::new(ExprNode::Broken(message), ValueType::Bool)
            }
        })
    }
}
