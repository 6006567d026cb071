//! Computes members of a document that was read, such as the amount of a line, and checks the rules of its guide.

use std::sync::Arc;

use syncline_expr::rule::describe_breach;
use syncline_expr::{Expr, Scope};
use syncline_model::value::{Entries, SmolStr, Value};

use super::guide::{ElementTotal, Guide, GuideContent, GuideItem};

/// The variables of a guide's expressions: the loop, segment or document that has them, and the document as it was read.
pub(super) const NAMES: [&str; 2] = ["item", "document"];

/// `compute` and `must` of a document, a loop or a segment.
#[derive(Debug, Default)]
pub(super) struct LevelRules {
    /// In the order in which they are computed. One whose name begins with `_` only serves other expressions.
    pub(super) computed: Vec<(SmolStr, Computation)>,
    pub(super) must: Vec<(String, Expr)>,
}

#[derive(Debug)]
pub(super) enum Computation {
    Expr(Expr),
    /// Unlike a loop in an expression, it takes a list of any length.
    Total(ElementTotal),
}

/// Expressions are equal if their texts are.
impl PartialEq for LevelRules {
    fn eq(&self, other: &Self) -> bool {
        format!("{self:?}") == format!("{other:?}")
    }
}

impl Eq for LevelRules {}

impl LevelRules {
    pub(super) fn is_empty(&self) -> bool {
        self.computed.is_empty() && self.must.is_empty()
    }

    /// Returns the names of the computed members that stay in the data.
    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.computed.iter().map(|(name, _)| name.as_str()).filter(|name| !name.starts_with('_'))
    }

    /// Computes the members of `level`, and checks its rules. A result that is null removes its member.
    fn apply(&self, level: &mut Value, document: &Value) -> Result<(), String> {
        for (name, computation) in &self.computed {
            let value = match computation {
                Computation::Total(total) => level.as_map().and_then(|members| total.compute(members)),
                Computation::Expr(expr) => {
                    let value = expr.eval(&Scope::new().with("item", &*level).with("document", document));
                    Some(value.map_err(|error| format!("`{name}` cannot be computed: {error}"))?)
                }
            };
            let Some(members) = to_members(level) else { break };
            match value.filter(|value| !value.is_null()) {
                Some(value) => members.insert(name.clone(), value),
                None => members.remove(name),
            };
        }
        let scope = Scope::new().with("item", &*level).with("document", document);
        self.must.iter().try_for_each(|(rule, condition)| match condition.eval_bool(&scope) {
            Ok(true) => Ok(()),
            Ok(false) => Err(describe_breach(rule, condition, &scope)),
            Err(error) => Err(format!("{rule}: {error}")),
        })
    }
}

/// Computes the members of a document and checks its rules, those of inner loops first.
///
/// # Errors
/// The first rule that is broken or member that cannot be computed, with its place.
pub(super) fn apply(guide: &Guide, members: &mut Entries) -> Result<(), String> {
    if guide.rules.is_empty() && !guide.items.iter().any(has_rules) {
        return Ok(());
    }
    let read = Value::Map(Arc::new(std::mem::take(members)));
    let mut document = read.clone();
    let checked = apply_within(&guide.items, &mut document, &read)
        .and_then(|()| guide.rules.apply(&mut document, &read));
    remove_private(&guide.items, &mut document);
    *members = to_members(&mut document).map_or_default(std::mem::take);
    checked
}

fn has_rules(item: &GuideItem) -> bool {
    !item.rules.is_empty() || inner_items(item).iter().any(has_rules)
}

fn inner_items(item: &GuideItem) -> &[GuideItem] {
    match &item.content {
        GuideContent::Loop(items) => items,
        GuideContent::Segment { .. } => &[],
    }
}

fn apply_within(items: &[GuideItem], level: &mut Value, document: &Value) -> Result<(), String> {
    for item in items.iter().filter(|item| has_rules(item)) {
        for (index, turn) in find_turns(item, level).iter_mut().enumerate() {
            let checked = apply_within(inner_items(item), turn, document)
                .and_then(|()| item.rules.apply(turn, document));
            let name = item.name.as_deref().unwrap_or_default();
            checked.map_err(|breach| format!("item {} of `{name}`: {breach}", index + 1))?;
        }
    }
    Ok(())
}

fn remove_private(items: &[GuideItem], level: &mut Value) {
    for item in items.iter().filter(|item| has_rules(item)) {
        for turn in find_turns(item, level) {
            remove_private(inner_items(item), turn);
        }
    }
    if let Some(members) = to_members(level) {
        members.retain(|name, _| !name.starts_with('_'));
    }
}

/// Returns the occurrences of `item` in `level`.
fn find_turns<'v>(item: &GuideItem, level: &'v mut Value) -> &'v mut [Value] {
    match item.name.as_ref().and_then(|name| to_members(level)?.get_mut(name)) {
        Some(Value::List(turns)) => Arc::make_mut(turns).as_mut_slice(),
        Some(turn) => std::slice::from_mut(turn),
        None => &mut [],
    }
}

fn to_members(level: &mut Value) -> Option<&mut Entries> {
    if let Value::Map(members) = level { Some(Arc::make_mut(members)) } else { None }
}
