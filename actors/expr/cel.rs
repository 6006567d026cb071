//! Expressions in CEL (Common Expression Language), behind the type [`Expr`].
//!
//! CEL expressions always terminate. The library `cel` parses them; the evaluation is ours, over our own values: numbers are exact decimals,
//! times are a type of their own, data is borrowed as it is, and a [`Budget`] limits the work. `docs/reference/expressions.md` lists every function,
//! and what differs from CEL on purpose.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, OnceLock};

use syncline_model::budget::{self, Budget, BudgetGuard, BudgetOverrun};
use syncline_model::definitions::DataType;
use syncline_model::document::table::Tables;
use syncline_model::document::{Place, Problem};
use syncline_model::value::Value;

use crate::trace;

mod compile;
mod eval;
mod fault;
mod functions;
mod inference;
mod known;
mod misfits;
mod money;
mod nesting;
mod node;
mod operators;
mod pattern;
mod sources;
mod syntax;
mod time;
mod types;
mod val;

pub(crate) use compile::lint_function;
use eval::Evaluator;
use fault::EvalFault;
#[doc(hidden)]
pub use inference::{Inferred, InferredScope, InferredTypes, NameChecker};
use known::KnownType;
use node::ExprNode;
use syntax::parse_source;
pub use time::parse_zone;
pub use types::ValueType;

/// Maximum length of an expression, in bytes.
pub const SOURCE_BYTES_MAX: usize = 4096;
/// Maximum nesting depth of an expression.
pub const DEPTH_MAX: u16 = 48;
/// Maximum depth of the tree that an expression becomes, with chains such as `1 + 1 + 1`. Every level uses some stack.
const NESTED_MAX: u16 = 200;
/// Maximum depth of nested loops.
pub const LOOPS_MAX: usize = 2;
/// Maximum length of a list that a loop iterates over.
pub const ITEMS_MAX: usize = 10_000;

/// Depth to which the types of a shape's members are known.
const DECLARED_DEPTH: usize = 3;

/// A compiled expression. Cheap to clone.
#[derive(Clone)]
pub struct Expr(Arc<ExprInner>);

struct ExprInner {
    source: String,
    node: ExprNode,
    gives: ValueType,
    known: KnownType,
    /// What it was compiled with, if it calls the integration's functions or named expressions.
    context: Option<Box<(Names, Tables)>>,
    references: Vec<Vec<String>>,
    defaulted: Vec<String>,
    cost: Cost,
    slips: Vec<ExprLint>,
    /// True if the expression is a single reference, e.g. `data.customer.id`, which needs no evaluation.
    is_path: bool,
}

/// The cost of an expression, estimated from its text.
#[derive(Debug, Default)]
struct Cost {
    /// Steps outside loops.
    steps: usize,
    /// The references that its loops iterate over.
    loops_over: Vec<Vec<String>>,
    /// True if a loop over data contains a loop over other data, not over the items of the outer one.
    is_quadratic: bool,
}

/// A mistake found at compile time, such as a number that is compared with a time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExprLint {
    /// The mistake.
    pub error: ExprError,
    /// True if the expression can never work; false if it works and probably does not do what is meant.
    pub is_fatal: bool,
}

impl ExprLint {
    /// Converts it to a problem at this place.
    pub fn to_problem(&self, place: &Place, path: &str) -> Problem {
        let report = if self.is_fatal { Problem::error } else { Problem::warning };
        let fix = self.error.hint().unwrap_or_else(|| "correct the expression".to_owned());
        report(place.clone(), path, self.error.to_string()).fix(fix)
    }
}

/// The reason why an expression cannot be compiled or evaluated. It names places and types, never a value: errors go to logs, to senders
/// and to people who may not see the data.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExprError {
    message: String,
    hint: Option<String>,
    /// True if the budget was used up; the error then does not mean that anything is absent.
    is_spent: bool,
}

impl ExprError {
    fn new(message: impl Into<String>) -> Self {
        Self { message: message.into(), hint: None, is_spent: false }
    }

    fn with_hint(self, hint: impl Into<String>) -> Self {
        Self { hint: Some(hint.into()), ..self }
    }

    /// Returns a hint on how to fix the error, if there is one.
    pub fn hint(&self) -> Option<String> {
        self.hint.clone()
    }
}

impl fmt::Display for ExprError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for ExprError {}

/// The variables that an expression may use. `now` is a time; the others are data.
#[derive(Debug, Clone, Default)]
pub struct Names {
    variables: Vec<String>,
    /// The types that are known, by path: `order.amount`.
    types: Arc<BTreeMap<String, ValueType>>,
    /// The same types with all their parts, as one shape whose members are the variables.
    known: KnownType,
    /// Second names, each with the variable that it stands for.
    aliases: Vec<(String, String)>,
}

impl Names {
    /// Creates a set of names.
    pub fn new<'n>(names: impl IntoIterator<Item = &'n str>) -> Self {
        let names: Vec<String> = names.into_iter().map(str::to_owned).collect();
        let now = names.iter().any(|name| name == "now").then(|| ("now".to_owned(), ValueType::Time));
        Self { variables: names, ..Self::default() }.with_types(now)
    }

    /// Adds a name, e.g. for the item of a loop.
    #[must_use]
    pub fn and(&self, name: &str) -> Self {
        let names = self.variables.iter().cloned().chain([name.to_owned()]).collect();
        // It shadows another variable of that name, and that variable's known types.
        let is_hidden = |path: &String| path.split('.').next() == Some(name);
        let mut types = self.types.clone();
        if types.keys().any(is_hidden) {
            Arc::make_mut(&mut types).retain(|path, _| !is_hidden(path));
        }
        let aliases = self.aliases.iter().filter(|(alias, _)| alias != name).cloned().collect();
        Self { variables: names, types, known: self.known.clone(), aliases }.with_known(name, KnownType::ANY)
    }

    /// Adds a second name for the variable `name`, unless it is taken. References and scopes have only the first.
    #[must_use]
    pub fn with_alias(mut self, alias: Option<&str>, name: &str) -> Self {
        if let Some(alias) = alias.filter(|alias| !self.has(alias)) {
            self.variables.push(alias.to_owned());
            self.aliases.push((alias.to_owned(), name.to_owned()));
        }
        self
    }

    /// Returns the variable that a name stands for.
    pub fn resolve_alias<'n>(&'n self, name: &'n str) -> &'n str {
        self.aliases.iter().find(|(alias, _)| alias == name).map_or(name, |(_, real)| real)
    }

    /// Declares the types of paths, e.g. of `order.amount`.
    #[must_use]
    pub fn with_types(mut self, types: impl IntoIterator<Item = (String, ValueType)>) -> Self {
        for (path, kind) in types {
            self = self.with_known(&path, KnownType::Plain(kind));
            Arc::make_mut(&mut self.types).insert(path, kind);
        }
        self
    }

    fn with_known(mut self, path: &str, kind: KnownType) -> Self {
        self.known.declare(&path.split('.').collect::<Vec<_>>(), kind);
        self
    }

    /// Declares that a variable has no other members than those whose types were declared.
    #[must_use]
    pub fn with_all_members(self, name: &str) -> Self {
        let Some(KnownType::Shape(mut shape)) = self.known.find_member(name) else { return self };
        Arc::make_mut(&mut shape).is_open = false;
        self.with_known(name, KnownType::Shape(shape))
    }

    /// Adds a name for each item of a list.
    pub(crate) fn add_item(&self, name: &str, list: Option<&Expr>) -> Self {
        self.and(name).with_known(name, list.map_or_default(|list| list.0.known.to_item()))
    }

    /// Declares the type of a path, and so those of its members.
    #[must_use]
    pub fn with_declared(mut self, path: &str, kind: &DataType) -> Self {
        self.add_plain_types(path, kind);
        self.with_known(path, KnownType::from_declared(kind, false))
    }

    fn add_plain_types(&mut self, path: &str, kind: &DataType) {
        Arc::make_mut(&mut self.types).insert(path.to_owned(), ValueType::from(kind));
        if let DataType::Shape(shape) = kind
            && path.matches('.').count() < DECLARED_DEPTH
        {
            for (name, member) in shape.iter() {
                self.add_plain_types(&format!("{path}.{name}"), &member.kind);
            }
        }
    }

    fn type_of(&self, path: &[String]) -> ValueType {
        match path {
            [name] => self.types.get(name).copied(),
            path => self.types.get(&path.join(".")).copied(),
        }
        .unwrap_or_default()
    }

    /// Returns true if `name` is in the set.
    pub(crate) fn has(&self, name: &str) -> bool {
        self.iter().any(|own| own == name)
    }

    fn iter(&self) -> impl Iterator<Item = &str> + Clone {
        self.variables.iter().map(String::as_str)
    }
}

/// A value that is computed on first use: most expressions use few of the variables available to them.
pub trait LazyValue: Sync {
    /// Returns the value.
    fn get(&self) -> &Value;
}

/// A value computed on first use from borrowed data.
pub struct LazyVariable<'m, T> {
    from: &'m T,
    make: fn(&T) -> Value,
    value: OnceLock<Value>,
}

impl<'m, T> LazyVariable<'m, T> {
    /// Creates a value that `make` computes from `from` on first use.
    pub fn new(from: &'m T, make: fn(&T) -> Value) -> Self {
        Self { from, make, value: OnceLock::new() }
    }
}

impl<T> fmt::Debug for LazyVariable<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LazyVariable").field("value", &self.value).finish_non_exhaustive()
    }
}

impl<T: Sync> LazyValue for LazyVariable<'_, T> {
    fn get(&self) -> &Value {
        self.value.get_or_init(|| (self.make)(self.from))
    }
}

impl LazyValue for Value {
    fn get(&self) -> &Value {
        self
    }
}

/// The variables of an evaluation, as borrowed values.
#[derive(Clone, Default)]
pub struct Scope<'v> {
    values: Vec<(&'v str, &'v dyn LazyValue)>,
}

impl fmt::Debug for Scope<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.values.iter().map(|(name, _)| name)).finish()
    }
}

impl<'v> Scope<'v> {
    /// Creates an empty scope.
    pub fn new() -> Self {
        Self { values: Vec::with_capacity(10) }
    }

    /// Adds a variable. It hides an earlier one with the same name.
    #[must_use]
    pub fn with(mut self, name: &'v str, value: &'v dyn LazyValue) -> Self {
        self.values.push((name, value));
        self
    }

    /// Returns the value of a variable.
    pub fn get(&self, name: &str) -> Option<&'v Value> {
        self.values.iter().rev().find(|(own, _)| *own == name).map(|(_, value)| value.get())
    }

    /// Returns true if there is nothing at `path`, which begins with the name of a variable, or if it is null.
    pub fn lacks(&self, path: &[String]) -> bool {
        look_up(path, self).is_none_or(Value::is_null)
    }

    /// Returns true if the path is present. A null counts, also one that stands for a map on the way.
    pub fn mentions(&self, path: &[String]) -> bool {
        let root = path.first().and_then(|root| self.get(root)).filter(|root| !root.is_null());
        let mut parts = path.iter().skip(1);
        root.and_then(|root| {
            parts.try_fold(root, |value, part| if value.is_null() { Some(value) } else { value.get(part) })
        })
        .is_some()
    }
}

impl Expr {
    /// Compiles `source`, which may use `names`. O(bytes).
    ///
    /// # Errors
    /// The problem, with a hint if there is one: invalid syntax, an unknown name or function, an expression that is too long or too deep,
    /// or a number that would not be exact.
    pub fn compile(source: &str, names: &Names) -> Result<Self, ExprError> {
        Self::compile_with(source, names, &Tables::default())
    }

    /// Compiles `source`, which may use `names` and `tables`. O(bytes).
    ///
    /// # Errors
    /// Those of [`Expr::compile`].
    pub fn compile_with(source: &str, names: &Names, tables: &Tables) -> Result<Self, ExprError> {
        let compile::CompiledExpr { node, gives, known, has_calls, references, defaulted, cost, slips } =
            compile::compile(source, names, tables)?;
        let is_path = matches!(&references[..], [path] if path.join(".") == source.trim());
        Ok(Self(Arc::new(ExprInner {
            source: source.to_owned(),
            node,
            gives,
            known,
            context: has_calls.then(|| Box::new((names.clone(), tables.clone()))),
            references,
            defaulted,
            cost,
            slips,
            is_path,
        })))
    }

    /// Evaluates the expression in `scope`. Deterministic: no clock, no randomness, nothing outside the scope.
    ///
    /// # Errors
    /// A missing path, incompatible types, a number that would not be exact, a list that is too long, or more steps or bytes than
    /// [`Budget::EVALUATION`] and the surrounding budget allow.
    pub fn eval(&self, scope: &Scope<'_>) -> Result<Value, ExprError> {
        trace::note_reader(self);
        if self.0.is_path
            && let Some(value) = look_up(&self.0.references[0], scope)
        {
            return Ok(value.clone());
        }
        let meter = BudgetGuard::start(Budget::EVALUATION);
        let found = Evaluator::new(scope).eval(&self.0.node).and_then(val::Val::into_value);
        // Whatever the result is, it does not count if the budget was not enough for it.
        let spent = budget::find_overrun();
        drop(meter);
        match spent {
            Some(spent) => Err(self.budget_error(spent)),
            None => found.map_err(|fault| self.describe_fault(fault, scope)),
        }
    }

    fn budget_error(&self, spent: BudgetOverrun) -> ExprError {
        let hint = "compute less: `x in list` takes fewer steps than `list.exists(…)`; a schema can bound how long a list or a text is";
        let error = ExprError::new(format!("`{}`: {spent}", self.source())).with_hint(hint);
        ExprError { is_spent: true, ..error }
    }

    /// Evaluates the expression in `scope`. Returns `None` if a referenced path is absent or the value is null.
    ///
    /// # Errors
    /// As [`Expr::eval`], except for absent paths.
    pub fn eval_optional(&self, scope: &Scope<'_>) -> Result<Option<Value>, ExprError> {
        match self.eval(scope) {
            Ok(value) => Ok(Some(value).filter(|value| !value.is_null())),
            Err(error) if error.is_spent => Err(error),
            Err(_) if self.0.references.iter().any(|path| is_absent(path, scope)) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Evaluates a condition in `scope`.
    ///
    /// # Errors
    /// As [`Expr::eval`], and a value that is not true or false.
    pub fn eval_bool(&self, scope: &Scope<'_>) -> Result<bool, ExprError> {
        match self.eval(scope)? {
            Value::Bool(value) => Ok(value),
            other => {
                let message = format!("`{}` is {}, not true or false", self.source(), other.kind_name());
                Err(ExprError::new(message).with_hint("compare it with something, e.g. `== true`"))
            }
        }
    }

    /// Describes the numbers or amounts whose comparison makes the condition false in `scope`, if there are any.
    pub(crate) fn describe_figures(&self, scope: &Scope<'_>) -> Option<String> {
        Budget::MESSAGE.enforce(|| Evaluator::new(scope).describe_figures(&self.0.node))
    }

    /// Checks that the expression can be a condition, as far as that shows without data.
    ///
    /// # Errors
    /// As [`Expr::eval_bool`].
    pub fn check_bool(&self) -> Result<(), ExprError> {
        match self.0.gives {
            _ if self.0.references.is_empty() => self.eval_bool(&Scope::new()).map(|_| ()),
            ValueType::Any | ValueType::Bool => Ok(()),
            other => {
                Err(ExprError::new(format!("`{}` is {}, not true or false", self.source(), other.describe())))
            }
        }
    }

    /// Returns the mistakes found at compile time.
    pub fn slips(&self) -> &[ExprLint] {
        &self.0.slips
    }

    /// Returns the further mistakes in its calls of functions and named expressions that show if `variable` has this type.
    pub fn check_calls(&self, variable: &str, kind: &DataType) -> Vec<ExprLint> {
        let is_read = self.0.references.iter().any(|path| path[0] == variable);
        let Some((names, tables)) = self.0.context.as_deref().filter(|_| is_read) else { return Vec::new() };
        let names = names.clone().with_known(variable, KnownType::from_declared(kind, false));
        let mut found = compile::compile(self.source(), &names, tables).map_or_default(|typed| typed.slips);
        found.retain(|lint| !self.0.slips.contains(lint));
        found
    }

    /// Returns the type of its value, as far as that is known.
    pub fn data_type(&self) -> DataType {
        self.0.gives.into()
    }

    /// Returns the source text.
    pub fn source(&self) -> &str {
        &self.0.source
    }

    /// Returns the references: for each, the variable and its members, e.g. `["data", "customer", "id"]`. Loop variables are left out.
    pub fn references(&self) -> Vec<Vec<String>> {
        self.0.references.clone()
    }

    /// Returns the references for which `default()` gives another value than null.
    pub(crate) fn list_defaulted(&self) -> &[String] {
        &self.0.defaulted
    }

    /// Returns the approximate number of steps outside loops.
    pub(crate) fn steps(&self) -> usize {
        if self.0.is_path { 1 } else { self.0.cost.steps }
    }

    /// Returns true if the steps grow with the square of the data, because a loop over data contains a loop over other data.
    pub fn is_quadratic(&self) -> bool {
        self.0.cost.is_quadratic
    }

    /// Returns the references that its loops iterate over.
    pub(crate) fn loops_over(&self) -> &[Vec<String>] {
        &self.0.cost.loops_over
    }

    /// Returns the lists of which the expression reads only the first item, as in `body.lines[0].sku`.
    pub fn first_items_of(&self) -> impl Iterator<Item = String> {
        let lists = self.0.references.iter().map(|path| path.join("."));
        lists.filter(|list| self.source().contains(&format!("{list}[0]")))
    }

    /// Describes why the evaluation stopped, with the types that it met.
    fn describe_fault(&self, fault: EvalFault, scope: &Scope<'_>) -> ExprError {
        let source = self.source();
        match fault {
            EvalFault::Spent => self.budget_error(BudgetOverrun::Steps),
            EvalFault::Missing(None) => ExprError::new(format!("`{source}`: the map does not have that key")),
            EvalFault::Missing(Some(path)) => ExprError::new(format!("`{source}`: there is no `{path}`"))
                .with_hint(format!("if it may be absent, write `default({path}, …)` or `has({path})`")),
            EvalFault::Wrong(message) => {
                ExprError::new(format!("`{source}`: {message}{}", self.describe_types(scope)))
            }
        }
    }

    /// Describes the types of up to four references, so that the reader need not guess.
    fn describe_types(&self, scope: &Scope<'_>) -> String {
        let kind =
            |path: &Vec<String>| Some(format!("{} is {}", path.join("."), look_up(path, scope)?.kind_name()));
        let kinds: Vec<String> = self.0.references.iter().filter_map(kind).take(4).collect();
        if kinds.is_empty() { String::new() } else { format!(", where {}", kinds.join(", ")) }
    }
}

fn is_absent(path: &[String], scope: &Scope<'_>) -> bool {
    look_up(path, scope).is_none()
}

/// Returns the value of a reference.
fn look_up<'v>(path: &[String], scope: &Scope<'v>) -> Option<&'v Value> {
    let (root, members) = path.split_first()?;
    members.iter().try_fold(scope.get(root)?, |value, member| trace::get_member(value, member, false))
}

impl fmt::Debug for Expr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Expr({})", self.source())
    }
}

#[cfg(test)]
mod tests;
