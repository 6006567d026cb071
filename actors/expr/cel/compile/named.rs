//! Compiles what the integration defines: named expressions, which are copied into their callers, and `has_role()`.
//!
//! Both are resolved during compilation, so they cost nothing in an expression that does not use them.

use cel::common::ast::IdedExpr;
use syncline_model::definitions::NamedExpression;
use syncline_model::value::Value;

use super::{Compiler, TypedNode};
use crate::cel::node::ExprNode;
use crate::cel::types::ValueType;
use crate::cel::{Cost, ExprError, Names, parse_source};

/// Maximum depth of named expressions that call each other.
const DEPTH_MAX: usize = 8;
/// Maximum number of calls of named expressions in one expression, with those that they make.
const CALLS_MAX: usize = 512;

impl Compiler<'_> {
    /// Binds the arguments to variables, and compiles the expression's text where only these can be seen.
    pub(super) fn compile_named(
        &mut self,
        name: &str,
        named: &NamedExpression,
        args: Vec<IdedExpr>,
    ) -> Result<TypedNode, ExprError> {
        if args.len() != named.parameters.len() {
            let message =
                format!("{name}() takes {} argument(s), {} given", named.parameters.len(), args.len());
            return Err(
                ExprError::new(message).with_hint(format!("write `{name}({})`", named.parameters.join(", ")))
            );
        }
        self.named_calls += 1;
        if self.callers.iter().any(|caller| caller == name) {
            return Err(ExprError::new(format!("{name}() calls itself")).with_hint("write a loop instead"));
        }
        if self.callers.len() >= DEPTH_MAX || self.named_calls > CALLS_MAX {
            let message =
                format!("named expressions call each other more than {DEPTH_MAX} deep or {CALLS_MAX} times");
            return Err(ExprError::new(message).with_hint("split it: assign a part to a field first"));
        }
        let slot = self.locals.len();
        let mut values = Vec::with_capacity(args.len());
        for arg in args {
            values.push(self.compile_node(arg)?.node);
            self.locals.push(String::new());
        }
        self.locals.truncate(slot);
        let within =
            |error: ExprError| ExprError { message: format!("in {name}(): {}", error.message), ..error };
        let (parsed, info) = parse_source(&named.source.value).map_err(within)?;
        let mut inner = Compiler {
            info: &info,
            names: &Names::default(),
            tables: self.tables,
            locals: std::iter::repeat_n(String::new(), slot)
                .chain(named.parameters.iter().cloned())
                .collect(),
            innermost: self.innermost,
            over_data: Vec::new(),
            references: Vec::new(),
            cost: Cost::default(),
            slips: Vec::new(),
            callers: self.callers.iter().cloned().chain([name.to_owned()]).collect(),
            named_calls: self.named_calls,
        };
        // Its lints are reported once, where it is defined.
        let body = inner.compile_node(parsed).map_err(within)?;
        self.named_calls = inner.named_calls;
        self.cost.steps += inner.cost.steps;
        let bind = |result, (at, value)| ExprNode::Bind(slot + at, Box::new([value, result]));
        Ok(TypedNode::new(values.into_iter().enumerate().rev().fold(body.node, bind), body.gives))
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
