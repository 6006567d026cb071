//! Evaluates compiled expressions.
//!
//! Data is borrowed from the scope. Each turn of a loop charges the budget for the steps of its body. An exhausted budget ends the
//! evaluation wherever it is.

use std::sync::Arc;

use syncline_model::document::table::RowLookup;
use syncline_model::value::{SmolStr, Value};

use super::fault::{EvalFault, spend, spend_reading};
use super::functions::Function;
use super::node::{ExprNode, Loop, LoopKind, TableLookup};
use super::operators::{Arithmetic, contains, equal, read_time};
use super::val::{Elements, EvalResult, ListBuilder, MapBuilder, MapKey, Val, reserve};
use super::{ITEMS_MAX, Scope};
use crate::trace;

mod comparisons;
mod figures;

static TRUE: Value = Value::Bool(true);
static FALSE: Value = Value::Bool(false);

/// The state of one evaluation of an expression.
pub(super) struct Evaluator<'a> {
    scope: &'a Scope<'a>,
    /// The variables of loops, by slot.
    locals: Vec<Val<'a>>,
    /// The literals that were bound to variables while reads are traced.
    literals: Vec<&'a Value>,
}

impl<'a> Evaluator<'a> {
    pub(super) fn new(scope: &'a Scope<'a>) -> Self {
        Self { scope, locals: Vec::new(), literals: Vec::new() }
    }

    /// Evaluates a part of an expression.
    pub(super) fn eval(&mut self, node: &'a ExprNode) -> EvalResult<'a> {
        match node {
            ExprNode::Data(value) => Ok(Val::Lent(value)),
            ExprNode::Constant(value) => Ok(value.clone()),
            ExprNode::Path(path) => look_up(self.scope, path),
            ExprNode::Now => self.now(),
            ExprNode::Local(slot) => Ok(self.locals[*slot].clone()),
            ExprNode::Member(of, name) => {
                let of = self.eval(of)?;
                get_member(&of, name)
            }
            ExprNode::Item(of, key) => {
                let (of, key) = (self.eval(of)?, self.eval(key)?);
                get_item(&of, &key)
            }
            ExprNode::Optional(of, key) => self.eval_optional(of, key),
            ExprNode::Has(of, name) => self.eval_has(of, name),
            ExprNode::List(items) => self.eval_list(items),
            ExprNode::Map(entries) => self.eval_map(entries),
            ExprNode::Not(of) => Ok(bool_value(!self.eval_bool(of, "!")?)),
            ExprNode::Negate(of) => {
                let of = self.eval(of)?;
                match of {
                    Val::Duration(duration) => Ok(Val::Duration(-duration)),
                    of => Arithmetic::Subtract.apply(&Val::Made(Value::Int(0)), &of),
                }
            }
            ExprNode::Logic(left, right, decides) => self.eval_logic(left, right, *decides),
            ExprNode::If(parts) => {
                let [condition, yes, no] = &**parts;
                if self.eval_bool(condition, "?:")? { self.eval(yes) } else { self.eval(no) }
            }
            ExprNode::Arithmetic(operator, sides) => {
                let (left, right) = self.eval_both(sides)?;
                operator.apply(&left, &right).map_err(|fault| name_sides(fault, sides))
            }
            ExprNode::Compare(comparison, sides) => {
                let (left, right) = self.eval_both(sides)?;
                comparison.holds(&left, &right).map(bool_value).map_err(|fault| name_sides(fault, sides))
            }
            ExprNode::Equal(sides, wanted) => {
                let (left, right) = self.eval_both(sides)?;
                if trace::is_on() {
                    self.note_comparison(&left, &sides[1]);
                    self.note_comparison(&right, &sides[0]);
                }
                Ok(bool_value(equal(&left, &right)? == *wanted))
            }
            ExprNode::In(sides) => {
                let (value, container) = self.eval_both(sides)?;
                if trace::is_on() {
                    self.note_comparison(&value, &sides[1]);
                }
                contains(&container, &value).map(bool_value)
            }
            ExprNode::Call(function, args) => self.call(function, args),
            ExprNode::Matches(text, pattern) => {
                let text = self.eval(text)?;
                let wanted =
                    || EvalFault::wrong(format!("matches() wants text, and was given {}", text.kind_name()));
                let text = text.as_text().ok_or_else(wanted)?;
                spend_reading(text.len())?;
                Ok(bool_value(pattern.is_match(text)))
            }
            ExprNode::Default(parts) => self.eval_default(parts),
            ExprNode::Omissible(value, sources) => self.eval_omissible(value, sources),
            ExprNode::Loop(it) => self.run_loop(it),
            ExprNode::Bind(slot, parts) => {
                self.note_binding(&parts[0]);
                let value = self.eval(&parts[0])?;
                self.with_local(*slot, value, &parts[1])
            }
            ExprNode::MapOptional(slot, parts, is_flat) => match self.eval(&parts[0])? {
                Val::Optional(None) => Ok(Val::Optional(None)),
                Val::Optional(Some(value)) => {
                    let made = self.with_local(*slot, Val::clone(&value), &parts[1])?;
                    Ok(if *is_flat { made } else { Val::Optional(Some(Arc::new(made))) })
                }
                other => Err(EvalFault::wrong(format!(
                    "optMap() wants what `a.?b` gives, and was given {}",
                    other.kind_name()
                ))),
            },
            ExprNode::Row(row) => self.find_row(row)?.ok_or_else(|| {
                EvalFault::wrong(format!(
                    "table `{}` has no row or cell for this key: add it, or write `default(…, …)` around it",
                    row.table.name()
                ))
            }),
            ExprNode::Repeated(of) => {
                let value = self.eval(of)?;
                let weight = value.data().filter(|_| value.len().is_some()).map_or(0, Value::weight);
                reserve(weight)?;
                Ok(value)
            }
            ExprNode::Within(body, lead) => self.eval(body).map_err(|fault| fault.put_within(lead)),
            ExprNode::Broken(problem) => Err(EvalFault::wrong(problem.clone())),
        }
    }

    /// Calls a function. Most have one or two arguments, which need no allocation.
    fn call(&mut self, function: &Function, args: &'a [ExprNode]) -> EvalResult<'a> {
        match args {
            [only] => function.call(&[self.eval(only)?]),
            [first, second] => {
                let args = [self.eval(first)?, self.eval(second)?];
                let result = function.call(&args)?;
                if trace::is_on()
                    && function.name == "merge"
                    && let Some(copy) = result.data()
                {
                    args.iter().filter_map(Val::data).for_each(|original| trace::note_copy(original, copy));
                }
                Ok(result)
            }
            _ => function.call(&args.iter().map(|arg| self.eval(arg)).collect::<Result<Vec<_>, _>>()?),
        }
    }

    fn eval_both(&mut self, sides: &'a [ExprNode; 2]) -> Result<(Val<'a>, Val<'a>), EvalFault> {
        Ok((self.eval(&sides[0])?, self.eval(&sides[1])?))
    }

    fn with_local(&mut self, slot: usize, value: Val<'a>, result: &'a ExprNode) -> EvalResult<'a> {
        self.locals.truncate(slot);
        self.locals.push(value);
        self.eval(result)
    }

    fn now(&mut self) -> EvalResult<'a> {
        let now = self.scope.get("now").ok_or_else(|| EvalFault::Missing(Some("now".to_owned())))?;
        now.as_text().map_or(Ok(Val::Lent(now)), |text| read_time(text).map(Val::Time))
    }

    fn eval_bool(&mut self, node: &'a ExprNode, symbol: &str) -> Result<bool, EvalFault> {
        let value = self.eval(node)?;
        as_bool(&value, symbol).map_err(|fault| fault.name_operands(node.name_member()))
    }

    /// Evaluates `&&` or `||`. The operand that decides alone does so whatever the other is, even an error.
    fn eval_logic(&mut self, left: &'a ExprNode, right: &'a ExprNode, decides: bool) -> EvalResult<'a> {
        let symbol = if decides { "||" } else { "&&" };
        let left = self.eval_bool(left, symbol);
        if left == Ok(decides) || left == Err(EvalFault::Spent) {
            return left.map(bool_value);
        }
        match self.eval_bool(right, symbol) {
            Ok(right) if right == decides => Ok(bool_value(decides)),
            Err(EvalFault::Spent) => Err(EvalFault::Spent),
            right => left.and(right).map(bool_value),
        }
    }

    fn eval_has(&mut self, of: &'a ExprNode, name: &str) -> EvalResult<'a> {
        Ok(match self.eval(of)? {
            Val::Optional(inner) => bool_value(inner.is_some_and(|inner| inner.member(name).is_some())),
            of if of.is_map() => bool_value(of.member(name).is_some()),
            of => return Err(no_members_fault(&of, name)),
        })
    }

    /// Evaluates `a.?b` and `a[?b]`.
    fn eval_optional(&mut self, of: &'a ExprNode, key: &'a ExprNode) -> EvalResult<'a> {
        let (of, key) = (self.eval(of)?, self.eval(key)?);
        let of = match &of {
            Val::Optional(None) => return Ok(Val::Optional(None)),
            Val::Optional(Some(inner)) => inner,
            of => of,
        };
        if of.len().is_none() {
            return Err(EvalFault::wrong(format!("{} has no members that could be absent", of.kind_name())));
        }
        Ok(Val::Optional(of.item(&key).map(Arc::new)))
    }

    fn eval_list(&mut self, items: &'a [(ExprNode, bool)]) -> EvalResult<'a> {
        let mut list = ListBuilder::default();
        for (item, is_optional) in items {
            let item = self.eval(item)?;
            if let Some(item) = unwrap_optional(item, *is_optional) {
                list.push(item)?;
            }
        }
        Ok(list.finish())
    }

    fn eval_map(&mut self, entries: &'a [(ExprNode, ExprNode, bool)]) -> EvalResult<'a> {
        let mut map = MapBuilder::default();
        for (key, value, is_optional) in entries {
            let key = self.eval(key)?;
            let value = self.eval(value)?;
            let key = MapKey::of(&key).ok_or_else(|| {
                EvalFault::wrong(format!(
                    "a key of a map is text, a whole number or a bool, not {}",
                    key.kind_name()
                ))
            })?;
            let Some(value) = unwrap_optional(value, *is_optional) else { continue };
            if !map.insert(key, value)? {
                return Err(EvalFault::wrong("the map has a key twice"));
            }
        }
        Ok(map.finish())
    }

    /// Returns the first value that is there and not null. The last may be null.
    fn eval_default(&mut self, parts: &'a [ExprNode]) -> EvalResult<'a> {
        let (last, parts) = parts.split_last().expect("default() has two parts or more");
        for part in parts {
            if let Some(value) = self.find(part)?.filter(|value| !value.is_null()) {
                return Ok(match value {
                    Val::Optional(Some(inner)) => Val::clone(&inner),
                    value => value,
                });
            }
        }
        self.eval(last)
    }

    /// Evaluates the value of `key?`. A row that a table lacks stays an error, as in a mapping.
    #[inline(never)]
    fn eval_omissible(&mut self, value: &'a ExprNode, sources: &'a [ExprNode]) -> EvalResult<'a> {
        match self.eval(value) {
            Ok(value) => Ok(if value.is_null() { Val::Optional(None) } else { value }),
            Err(EvalFault::Spent) => Err(EvalFault::Spent),
            Err(fault) => {
                let item = Some(value).filter(|value| is_part_of_variable(value));
                let is_absent =
                    |source| self.find(source).is_ok_and(|found| found.is_none_or(|found| found.is_null()));
                if sources.iter().chain(item).any(is_absent) { Ok(Val::Optional(None)) } else { Err(fault) }
            }
        }
    }

    /// Evaluates a part that may be absent: a member, an item or a row. Anything that is missing to say which one is an error.
    fn find(&mut self, node: &'a ExprNode) -> Result<Option<Val<'a>>, EvalFault> {
        match node {
            ExprNode::Path(path) if path.len() > 1 => Ok(find_path(self.scope, path)),
            ExprNode::Member(of, name) => Ok(self.find(of)?.and_then(|of| of.member(name))),
            ExprNode::Item(of, key) => {
                let Some(of) = self.find(of)? else { return Ok(None) };
                let key = self.eval(key)?;
                Ok(of.item(&key))
            }
            ExprNode::Row(row) => self.find_row(row),
            other => self.eval(other).map(Some),
        }
    }

    /// Finds a row of a table, or a cell of it.
    fn find_row(&mut self, row: &'a TableLookup) -> Result<Option<Val<'a>>, EvalFault> {
        let key = self.eval(&row.key)?;
        let cell = |value: &Val<'_>| match value.data() {
            Some(Value::Text(text)) => Ok(text.clone()),
            Some(number @ Value::Int(_)) => Ok(SmolStr::from(number.to_plain_text())),
            _ => Err(EvalFault::wrong(format!(
                "a key of a table is text or a whole number, not {}",
                value.kind_name()
            ))),
        };
        let found = if key.is_map() {
            let columns = key.elements().map_or_default(|columns| columns.iter().collect::<Vec<_>>());
            let wanted = columns.iter().filter_map(|column| Some((cell(column), key.item(column)?)));
            let wanted = wanted.map(|(column, value)| Ok((column?, cell(&value)?)));
            let wanted = wanted.collect::<Result<Vec<(SmolStr, SmolStr)>, EvalFault>>()?;
            let wanted: Vec<_> =
                wanted.iter().map(|(column, cell)| (Some(column.as_str()), cell.as_str())).collect();
            row.table.look_up(&wanted)
        } else {
            row.table.look_up(&[(None, &cell(&key)?)])
        };
        let found = match found {
            RowLookup::None => return Ok(None),
            RowLookup::One(found) => found,
            RowLookup::Several => {
                let problem = format!("table `{}` has more than one row for this key", row.table.name());
                return Err(EvalFault::wrong(
                    problem + ": name more columns, as in `{'partner': …, 'code': …}`",
                ));
            }
        };
        let Some(column) = &row.column else { return Ok(Some(Val::Made(row.table.row(found)))) };
        let column = self.eval(column)?;
        Ok(row.table.get_cell(found, &cell(&column)?).map(|text| Val::Made(text.into())))
    }

    fn run_loop(&mut self, it: &'a Loop) -> EvalResult<'a> {
        let over = self.eval(&it.over)?;
        let elements = over.elements().ok_or_else(|| {
            EvalFault::wrong(format!("a loop goes over a list or a map, and was given {}", over.kind_name()))
        })?;
        if elements.len() > ITEMS_MAX {
            let problem =
                format!("the list has {} items, and a loop takes at most {ITEMS_MAX}", elements.len());
            return Err(EvalFault::wrong(problem));
        }
        let turns = LoopIterations { it, over: &over, elements: &elements };
        match it.kind {
            LoopKind::All => self.quantify(&turns, false),
            LoopKind::Exists => self.quantify(&turns, true),
            LoopKind::ExistsOne => self.exists_one(&turns),
            LoopKind::List => self.transform_list(&turns),
            LoopKind::Map => self.transform_map(&turns),
        }
    }

    /// Sets the variables of an iteration and charges the budget for it. Returns false if the loop leaves the item out.
    fn begin_iteration(&mut self, turns: &LoopIterations<'_, 'a>, index: usize) -> Result<bool, EvalFault> {
        let it = turns.it;
        spend(it.steps)?;
        self.locals.truncate(it.slot);
        let element = turns.elements.get(index);
        if !it.has_two {
            self.locals.push(element);
        } else if turns.over.is_map() {
            let value = turns.over.item(&element);
            self.locals.extend([element, value.unwrap_or(Val::Made(Value::Null))]);
        } else {
            let index = Val::Made(Value::Int(i64::try_from(index).unwrap_or(i64::MAX)));
            self.locals.extend([index, element]);
        }
        it.filter.as_ref().map_or(Ok(true), |filter| self.eval_bool(filter, "filter"))
    }

    /// Evaluates `all` and `exists`: one decisive iteration determines the result, even if others fail.
    fn quantify(&mut self, turns: &LoopIterations<'_, 'a>, decides: bool) -> EvalResult<'a> {
        let mut fault = None;
        for index in 0..turns.elements.len() {
            self.begin_iteration(turns, index)?;
            match self.eval_bool(&turns.it.body, if decides { "exists" } else { "all" }) {
                Ok(holds) if holds == decides => return Ok(bool_value(decides)),
                Err(EvalFault::Spent) => return Err(EvalFault::Spent),
                Err(found) => fault = Some(found),
                Ok(_) => {}
            }
        }
        fault.map_or_else(|| Ok(bool_value(!decides)), Err)
    }

    fn exists_one(&mut self, turns: &LoopIterations<'_, 'a>) -> EvalResult<'a> {
        let mut count = 0;
        for index in 0..turns.elements.len() {
            self.begin_iteration(turns, index)?;
            count += usize::from(self.eval_bool(&turns.it.body, "exists_one")?);
        }
        Ok(bool_value(count == 1))
    }

    fn transform_list(&mut self, turns: &LoopIterations<'_, 'a>) -> EvalResult<'a> {
        let mut list = ListBuilder::default();
        for index in 0..turns.elements.len() {
            if self.begin_iteration(turns, index)? {
                list.push(self.eval(&turns.it.body)?)?;
            }
        }
        Ok(list.finish())
    }

    fn transform_map(&mut self, turns: &LoopIterations<'_, 'a>) -> EvalResult<'a> {
        let mut map = MapBuilder::default();
        for index in 0..turns.elements.len() {
            if self.begin_iteration(turns, index)? {
                let key = MapKey::of(&self.locals[turns.it.slot])
                    .ok_or_else(|| EvalFault::wrong("it is no key of a map"))?;
                map.insert(key, self.eval(&turns.it.body)?)?;
            }
        }
        Ok(map.finish())
    }
}

/// A loop with the elements that it iterates over.
struct LoopIterations<'t, 'a> {
    it: &'a Loop,
    over: &'t Val<'a>,
    elements: &'t Elements<'a>,
}

fn is_part_of_variable(node: &ExprNode) -> bool {
    match node {
        ExprNode::Member(of, _) | ExprNode::Item(of, _) => is_part_of_variable(of),
        other => matches!(other, ExprNode::Local(_)),
    }
}

/// Returns a boolean, borrowed.
fn bool_value<'a>(value: bool) -> Val<'a> {
    Val::Lent(if value { &TRUE } else { &FALSE })
}

#[cold]
fn name_sides(fault: EvalFault, sides: &[ExprNode; 2]) -> EvalFault {
    fault.name_operands(sides.iter().filter_map(ExprNode::name_member))
}

fn as_bool(value: &Val<'_>, symbol: &str) -> Result<bool, EvalFault> {
    let found = value.data().and_then(Value::as_bool);
    found.ok_or_else(|| {
        EvalFault::wrong(format!("`{symbol}` wants true or false, and was given {}", value.kind_name()))
    })
}

/// Returns a value that an optional item or entry holds; `None` if it is absent.
fn unwrap_optional(value: Val<'_>, is_optional: bool) -> Option<Val<'_>> {
    match value {
        Val::Optional(inner) if is_optional => inner.map(|inner| Val::clone(&inner)),
        value => Some(value),
    }
}

/// Returns the value of a path that may be absent.
fn find_path<'a>(scope: &Scope<'a>, path: &[SmolStr]) -> Option<Val<'a>> {
    let (root, members) = path.split_first()?;
    members
        .iter()
        .try_fold(scope.get(root)?, |value, member| trace::get_member(value, member, false))
        .map(Val::Lent)
}

fn look_up<'a>(scope: &Scope<'a>, path: &[SmolStr]) -> EvalResult<'a> {
    find_path(scope, path).ok_or_else(|| {
        // The first member that cannot be read is either absent, or asked of something that has no members.
        for end in 1..path.len() {
            match find_path(scope, &path[..end]) {
                Some(value) if value.is_map() => {}
                Some(value) => return missing_member_fault(&path[..end].join("."), &value, &path[end]),
                None => break,
            }
        }
        EvalFault::Missing(Some(path.join(".")))
    })
}

fn missing_member_fault(path: &str, value: &Val<'_>, name: &str) -> EvalFault {
    EvalFault::wrong(format!("`{path}` is {}, so it has no `{name}`", value.kind_name()))
}

fn no_members_fault(of: &Val<'_>, name: &str) -> EvalFault {
    EvalFault::wrong(format!("{} has no members, so no `{name}`", of.kind_name()))
}

fn get_member<'a>(of: &Val<'a>, name: &SmolStr) -> EvalResult<'a> {
    match of {
        Val::Optional(None) => Ok(Val::Optional(None)),
        Val::Optional(Some(inner)) if inner.is_map() => Ok(Val::Optional(inner.member(name).map(Arc::new))),
        Val::Optional(Some(inner)) => Err(no_members_fault(inner, name)),
        of => match of.member(name) {
            Some(value) => Ok(value),
            None if of.is_map() => Err(EvalFault::Missing(Some(name.to_string()))),
            None => Err(no_members_fault(of, name)),
        },
    }
}

fn get_item<'a>(of: &Val<'a>, key: &Val<'a>) -> EvalResult<'a> {
    if let Val::Optional(inner) = of {
        return Ok(Val::Optional(inner.as_ref().and_then(|inner| inner.item(key)).map(Arc::new)));
    }
    match of.item(key) {
        Some(value) => Ok(value),
        None if of.is_map() => Err(EvalFault::Missing(None)),
        None if of.items().is_some() && key.data().and_then(Value::as_int).is_some() => {
            Err(EvalFault::wrong("the list has no item at that position"))
        }
        None => {
            let (of, key) = (of.kind_name(), key.kind_name());
            Err(EvalFault::wrong(format!("`[…]` does not work on ({of}, {key})")))
        }
    }
}
