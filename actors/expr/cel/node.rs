//! The compiled form of an expression: a tree that [`Evaluator`](super::eval::Evaluator) evaluates.

use std::sync::Arc;

use regex::Regex;
use syncline_model::document::table::Table;
use syncline_model::value::{SmolStr, Value};

use super::functions::Function;
use super::operators::{Arithmetic, ComparisonOperator};
use super::val::Val;

/// A part of an expression.
#[derive(Debug)]
pub(super) enum ExprNode {
    /// Data that the expression writes.
    Data(Value),
    /// A constant of another type, e.g. `duration('24h')`.
    Constant(Val<'static>),
    /// A variable of the scope and its members: `order.customer.id`.
    Path(Vec<SmolStr>),
    /// The variable `now`.
    Now,
    /// The variable of a loop or of `cel.bind`.
    Local(usize),
    /// `a.b`
    Member(Box<ExprNode>, SmolStr),
    /// `a[b]`
    Item(Box<ExprNode>, Box<ExprNode>),
    /// `a.?b` and `a[?b]`
    Optional(Box<ExprNode>, Box<ExprNode>),
    /// `has(a.b)`
    Has(Box<ExprNode>, SmolStr),
    /// A list, with true for items that are left out if they are absent.
    List(Vec<(ExprNode, bool)>),
    /// A map, with true for entries that are left out if their value is absent.
    Map(Vec<(ExprNode, ExprNode, bool)>),
    Not(Box<ExprNode>),
    Negate(Box<ExprNode>),
    /// `a && b`, or `a || b` if the last part is true: the operand that decides alone.
    Logic(Box<ExprNode>, Box<ExprNode>, bool),
    If(Box<[ExprNode; 3]>),
    Arithmetic(Arithmetic, Box<[ExprNode; 2]>),
    Compare(ComparisonOperator, Box<[ExprNode; 2]>),
    /// `a == b`, or `a != b` if the last part is false.
    Equal(Box<[ExprNode; 2]>, bool),
    In(Box<[ExprNode; 2]>),
    Call(&'static Function, Vec<ExprNode>),
    /// `a.matches('…')`, with the pattern compiled.
    Matches(Box<ExprNode>, Regex),
    /// `default(a, b, …)`: the first that is there and not null.
    Default(Vec<ExprNode>),
    /// The value of `key?` in a function, and the members that it needs. It is an optional value: none if it or one of them is absent or null.
    Omissible(Box<ExprNode>, Vec<ExprNode>),
    Loop(Box<Loop>),
    /// `cel.bind(name, value, result)`
    Bind(usize, Box<[ExprNode; 2]>),
    /// `a.?b.optMap(name, result)`, or `optFlatMap` if the last part is true.
    MapOptional(usize, Box<[ExprNode; 2]>, bool),
    /// A row of a table, or a cell of it.
    Row(Box<TableLookup>),
    /// A value that a loop may put into its result many times. Each use is charged to the budget as a full copy.
    Repeated(Box<ExprNode>),
    /// The body of a function that is no part of a process version, such as a hook, and the words with which its faults begin.
    Within(Box<ExprNode>, Box<str>),
    /// A part that has no value, with the reason. `lint` reports it; a definition that a store keeps must load all the same.
    Broken(String),
}

impl ExprNode {
    /// Returns the name of the member of a variable of a loop or function that it reads. A fault shows the scope's own variables anyway.
    pub(super) fn name_member(&self) -> Option<&str> {
        match self {
            Self::Member(_, name) => Some(name),
            Self::Default(parts) => parts.first()?.name_member(),
            _ => None,
        }
    }

    /// Returns its value, if that is the same whatever the data is.
    pub(super) fn to_constant(&self) -> Option<Val<'static>> {
        match self {
            Self::Data(value) => Some(Val::Made(value.clone())),
            Self::Constant(value) => Some(value.clone()),
            _ => None,
        }
    }
}

/// A loop over the items of a list or the keys of a map.
#[derive(Debug)]
pub(super) struct Loop {
    pub(super) kind: LoopKind,
    pub(super) over: ExprNode,
    /// The slot of its first variable.
    pub(super) slot: usize,
    /// True if it has two variables: the index and the item, or the key and the value.
    pub(super) has_two: bool,
    /// `true` unless the loop filters.
    pub(super) filter: Option<ExprNode>,
    pub(super) body: ExprNode,
    /// Steps of one turn, without those of loops within.
    pub(super) steps: usize,
}

/// The way in which a loop combines its iterations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum LoopKind {
    All,
    Exists,
    ExistsOne,
    /// A list of the bodies.
    List,
    /// A map with the same keys.
    Map,
}

/// `table(name, key)` or `lookup(name, key, column)`.
#[derive(Debug)]
pub(super) struct TableLookup {
    pub(super) table: Arc<Table>,
    pub(super) key: ExprNode,
    pub(super) column: Option<ExprNode>,
}
