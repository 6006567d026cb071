//! Mappings: build one data structure from another. Their structure is written in YAML, their values as expressions.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_model::budget;
use syncline_model::definitions::{DataType, ValueOutline};
use syncline_model::value::{Entries, SmolStr, Value};

use crate::{Expr, ExprError, ITEMS_MAX, Scope, trace};

/// A transformation of data into another shape.
#[derive(Debug, Clone)]
pub struct Mapping(MappingKind);

#[derive(Debug, Clone)]
enum MappingKind {
    Expr(Expr),
    Literal(Value),
    /// With true, a source that is null gives null instead of nothing. The last part has the paths of its sources.
    Optional(Box<Mapping>, bool, Vec<Vec<String>>),
    List(Vec<Mapping>),
    Map(Vec<(SmolStr, Mapping)>),
    Each(Box<MappedList>),
}

#[derive(Debug, Clone)]
struct MappedList {
    list: Expr,
    name: String,
    filter: Option<Expr>,
    map: Mapping,
    /// Steps that an item costs in addition to the loops in its expressions.
    steps: usize,
}

/// The reason why a mapping failed, with its place in the result.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}{problem}", if target.is_empty() { String::new() } else { format!("{target} = ") })]
pub struct MappingError {
    /// Path in the result, e.g. `lines[2].sku`; empty for the whole result.
    pub target: String,
    /// The problem there.
    pub problem: String,
    /// The way to fix it, if one is known.
    pub hint: Option<String>,
}

impl Mapping {
    /// Creates a mapping that returns the value of an expression.
    pub fn expr(expr: Expr) -> Self {
        Self(MappingKind::Expr(expr))
    }

    /// Creates a mapping that returns a constant.
    pub fn literal(value: Value) -> Self {
        Self(MappingKind::Literal(value))
    }

    /// Creates a map entry that is omitted if its source is absent or null.
    #[must_use]
    pub fn optional(inner: Self) -> Self {
        inner.into_optional(false)
    }

    /// Returns the name in `key` and its entry. `name?` is left out if a source is absent or null, `name??` only if it is absent.
    pub fn for_key(key: &str, inner: Self) -> (&str, Self) {
        match (key.strip_suffix("??"), key.strip_suffix('?')) {
            (Some(name), _) => (name, inner.into_optional(true)),
            (None, Some(name)) => (name, Self::optional(inner)),
            (None, None) => (key, inner),
        }
    }

    /// Creates a mapping that returns a list of these items.
    pub fn list(items: Vec<Self>) -> Self {
        Self(MappingKind::List(items))
    }

    /// Creates a mapping that returns a map with these keys.
    pub fn map(entries: Vec<(String, Self)>) -> Self {
        Self(MappingKind::Map(entries.into_iter().map(|(key, mapping)| (key.into(), mapping)).collect()))
    }

    /// Creates a loop: maps each item of `list` that passes the filter. Inside, the item is called `name`.
    pub fn each(list: Expr, name: &str, filter: Option<Expr>, map: Self) -> Self {
        let mut steps = 1 + filter.as_ref().map_or(0, Expr::steps);
        map.visit_exprs(&mut |expr, _| steps += expr.steps());
        Self(MappingKind::Each(Box::new(MappedList { list, name: name.to_owned(), filter, map, steps })))
    }

    /// Returns the type of the result, as [`Value::kind_name`] does; `None` if it depends on an expression.
    pub fn kind_name(&self) -> Option<&'static str> {
        match &self.0 {
            MappingKind::Literal(value) => Some(value.kind_name()),
            MappingKind::List(_) | MappingKind::Each(_) => Some("list"),
            MappingKind::Map(_) => Some("map"),
            MappingKind::Optional(inner, ..) => inner.kind_name(),
            MappingKind::Expr(_) => None,
        }
    }

    /// Returns the structure of the result, as far as it is known without data.
    pub fn outline(&self) -> ValueOutline {
        match &self.0 {
            MappingKind::Expr(expr) => ValueOutline::Of(expr.data_type()),
            MappingKind::Literal(value) => ValueOutline::Of(DataType::of(value).unwrap_or_default()),
            MappingKind::Optional(inner, ..) => inner.outline(),
            MappingKind::List(items) => ValueOutline::List(items.iter().map(Self::outline).collect()),
            MappingKind::Map(entries) => ValueOutline::Map(
                entries
                    .iter()
                    .map(|(key, inner)| (key.to_string(), inner.is_optional(), inner.outline()))
                    .collect(),
            ),
            MappingKind::Each(each) => ValueOutline::List(vec![each.map.outline()]),
        }
    }

    /// Returns true if nothing is assigned while a source is absent.
    pub fn is_optional(&self) -> bool {
        matches!(self.0, MappingKind::Optional(..))
    }

    /// Returns the expression if the mapping consists of nothing else, optional or not.
    pub fn as_expr(&self) -> Option<&Expr> {
        match &self.0 {
            MappingKind::Expr(expr) => Some(expr),
            MappingKind::Optional(inner, ..) => inner.as_expr(),
            _ => None,
        }
    }

    /// Computes the result with the variables in `scope`.
    ///
    /// # Errors
    /// [`MappingError`] with the target, the expression and the missing value. A missing source is an error unless the entry is optional;
    /// nothing is omitted silently.
    pub fn eval(&self, scope: &Scope<'_>) -> Result<Value, MappingError> {
        match &self.0 {
            MappingKind::Expr(expr) => expr.eval(scope).map_err(|error| error_at("", &error)),
            MappingKind::Literal(value) => Ok(value.clone()),
            MappingKind::Optional(inner, ..) => inner.eval(scope),
            MappingKind::List(items) => {
                let item = |(index, item): (usize, &Self)| {
                    item.eval(scope).map_err(|e| e.prefix_with(&format!("[{index}]")))
                };
                items.iter().enumerate().map(item).collect::<Result<Vec<_>, _>>().map(Value::from)
            }
            MappingKind::Map(entries) => {
                let mut all = Entries::new();
                for (key, mapping) in entries {
                    if let Some(value) = mapping.eval_entry(scope).map_err(|error| error.prefix_with(key))? {
                        all.insert(key.clone(), value);
                    }
                }
                Ok(Value::Map(Arc::new(all)))
            }
            MappingKind::Each(each) => each.eval(scope),
        }
    }

    /// Computes the result with the variables in `scope`; `None` if the mapping is optional and a source is absent or null.
    ///
    /// # Errors
    /// Those of [`Mapping::eval`].
    pub fn eval_optional(&self, scope: &Scope<'_>) -> Result<Option<Value>, MappingError> {
        self.eval_entry(scope)
    }

    /// Evaluates an entry; `None` if it is optional and a source is absent or null. Other errors are returned.
    fn eval_entry(&self, scope: &Scope<'_>) -> Result<Option<Value>, MappingError> {
        let MappingKind::Optional(inner, keeps_null, sources) = &self.0 else {
            return self.eval(scope).map(Some);
        };
        if trace::is_on() {
            inner.visit_exprs(&mut |expr, _| trace::note_reader(expr));
        }
        if sources.iter().any(|path| scope.lacks(path)) {
            let is_cleared = *keeps_null && sources.iter().all(|path| scope.mentions(path));
            return Ok(is_cleared.then_some(Value::Null));
        }
        inner.eval(scope).map(|value| (*keeps_null || !value.is_null()).then_some(value))
    }

    fn into_optional(self, keeps_null: bool) -> Self {
        let sources = self.sources();
        Self(MappingKind::Optional(Box::new(self), keeps_null, sources))
    }

    /// Returns the references that must be present for a result. A loop needs only its list, a map those of all its entries.
    fn sources(&self) -> Vec<Vec<String>> {
        match &self.0 {
            MappingKind::Expr(expr) => expr.references(),
            MappingKind::Map(entries) => entries.iter().flat_map(|(_, inner)| inner.sources()).collect(),
            MappingKind::Each(each) => each.list.references(),
            _ => Vec::new(),
        }
    }

    /// Returns each expression with the name under which its value is stored; `name` for the result as a whole.
    pub fn leaves<'m>(&'m self, name: &'m str) -> Vec<(&'m str, &'m Expr)> {
        match &self.0 {
            MappingKind::Expr(expr) => vec![(name, expr)],
            MappingKind::Literal(_) => Vec::new(),
            MappingKind::Optional(inner, ..) => inner.leaves(name),
            MappingKind::List(items) => items.iter().flat_map(|item| item.leaves(name)).collect(),
            MappingKind::Map(entries) => {
                entries.iter().flat_map(|(key, mapping)| mapping.leaves(key)).collect()
            }
            MappingKind::Each(each) => {
                [(name, &each.list)].into_iter().chain(each.map.leaves(name)).collect()
            }
        }
    }

    /// Calls `see` for each expression, with true if its sources may be absent.
    pub fn visit_exprs(&self, see: &mut impl FnMut(&Expr, bool)) {
        self.visit_exprs_below(false, see);
    }

    fn visit_exprs_below(&self, is_optional: bool, see: &mut impl FnMut(&Expr, bool)) {
        match &self.0 {
            MappingKind::Expr(expr) => see(expr, is_optional),
            MappingKind::Literal(_) => {}
            MappingKind::Optional(inner, ..) => inner.visit_exprs_below(true, see),
            MappingKind::List(items) => {
                for item in items {
                    item.visit_exprs_below(is_optional, see);
                }
            }
            MappingKind::Map(entries) => {
                for (_, inner) in entries {
                    inner.visit_exprs_below(is_optional, see);
                }
            }
            MappingKind::Each(each) => {
                see(&each.list, is_optional);
                each.filter.iter().for_each(|filter| see(filter, is_optional));
                each.map.visit_exprs_below(is_optional, see);
            }
        }
    }

    /// Returns the references to the lists that it loops over.
    pub(crate) fn loops_over(&self) -> Vec<Vec<String>> {
        match &self.0 {
            MappingKind::Expr(expr) => expr.loops_over().to_vec(),
            MappingKind::Literal(_) => Vec::new(),
            MappingKind::Optional(inner, ..) => inner.loops_over(),
            MappingKind::List(items) => items.iter().flat_map(Self::loops_over).collect(),
            MappingKind::Map(entries) => entries.iter().flat_map(|(_, inner)| inner.loops_over()).collect(),
            MappingKind::Each(each) => {
                let inner = each.filter.iter().flat_map(|filter| filter.loops_over().iter().cloned());
                each.list.references().into_iter().chain(inner).chain(each.map.loops_over()).collect()
            }
        }
    }

    /// Returns the keys of the resulting map, with true for optional ones. `None` if the result is not a map.
    pub fn keys(&self) -> Option<BTreeMap<&str, bool>> {
        let MappingKind::Map(entries) = &self.0 else { return None };
        Some(
            entries
                .iter()
                .map(|(key, inner)| (key.as_str(), matches!(inner.0, MappingKind::Optional(..))))
                .collect(),
        )
    }

    /// Returns the references of all expressions, as [`Expr::references`] does, without the names of its own loops.
    pub fn references(&self) -> Vec<Vec<String>> {
        match &self.0 {
            MappingKind::Expr(expr) => expr.references(),
            MappingKind::Literal(_) => Vec::new(),
            MappingKind::Optional(inner, ..) => inner.references(),
            MappingKind::List(items) => items.iter().flat_map(Self::references).collect(),
            MappingKind::Map(entries) => {
                entries.iter().flat_map(|(_, mapping)| mapping.references()).collect()
            }
            MappingKind::Each(each) => {
                let filter = each.filter.iter().flat_map(Expr::references);
                let inner =
                    filter.chain(each.map.references()).filter(|path| path.first() != Some(&each.name));
                each.list.references().into_iter().chain(inner).collect()
            }
        }
    }
}

impl MappedList {
    fn eval(&self, scope: &Scope<'_>) -> Result<Value, MappingError> {
        let list = self.list.eval(scope).map_err(|error| error_at("", &error))?;
        let Some(items) = list.as_list() else {
            let problem = format!("`{}` is {}, not a list", self.list.source(), list.kind_name());
            return Err(MappingError { target: String::new(), problem, hint: None });
        };
        if items.len() > ITEMS_MAX {
            let problem = format!(
                "`{}` has {} items, at most {ITEMS_MAX} are allowed",
                self.list.source(),
                items.len()
            );
            return Err(MappingError { target: String::new(), problem, hint: None });
        }
        let mut mapped = Vec::with_capacity(items.len());
        for (index, item) in items.iter().enumerate() {
            if !budget::take_steps(self.steps) {
                let problem =
                    format!("the loop over `{}` takes too many steps on this data", self.list.source());
                return Err(MappingError { target: String::new(), problem, hint: None });
            }
            let inner = scope.clone().with(&self.name, item);
            if let Some(filter) = &self.filter
                && !filter.eval_bool(&inner).map_err(|error| error_at(&format!("[{index}]"), &error))?
            {
                continue;
            }
            mapped.push(self.map.eval(&inner).map_err(|error| error.prefix_with(&format!("[{index}]")))?);
        }
        Ok(Value::from(mapped))
    }
}

fn error_at(target: &str, error: &ExprError) -> MappingError {
    MappingError { target: target.to_owned(), problem: error.to_string(), hint: error.hint() }
}

impl MappingError {
    fn prefix_with(self, key: &str) -> Self {
        let target = match self.target.as_str() {
            "" => key.to_owned(),
            inner if inner.starts_with('[') => format!("{key}{inner}"),
            inner => format!("{key}.{inner}"),
        };
        Self { target, ..self }
    }
}
