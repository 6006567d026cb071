//! Schema evolution of a message: compatibility between versions, up-casters for old versions, and the policy for drift.

use std::collections::BTreeMap;

use syncline_expr::mapping::Mapping;
use syncline_expr::{Names, Scope, reading};
use syncline_formats::schema::{Compatibility, MODES, compare_versions};
use syncline_model::document::{Fields, Item, Place, Spanned};
use syncline_model::value::Value;

use crate::drift::DriftPolicy;

/// The schema evolution settings of a message.
#[derive(Debug, Default)]
pub struct EvolutionRules {
    /// The required compatibility between versions; `backward` by default.
    pub compatibility: Compatibility,
    /// Up-casters to the next version, by the version they apply to.
    pub upcasts: BTreeMap<String, Upcast>,
    /// The policy for drift.
    pub drift: DriftPolicy,
}

/// An up-caster: converts a message to the next version of its schema.
#[derive(Debug)]
pub struct Upcast {
    /// The place in the file.
    pub place: Place,
    /// The path in the document.
    pub path: String,
    how: UpcastRule,
}

#[derive(Debug)]
enum UpcastRule {
    /// Builds a new body.
    Map(Mapping),
    /// Changes some members of the old body.
    Change { set: Vec<(String, Mapping)>, remove: Vec<String> },
}

impl EvolutionRules {
    /// Parses `compatibility`, `upcast` and `drift` of a message.
    pub(crate) fn parse(fields: &mut Fields<'_>, names: &Names) -> Self {
        let backward = MODES[0].1;
        let compatibility = fields.optional("compatibility").and_then(|item| parse_compatibility(&item));
        let upcasts = fields.optional_entries("upcast").into_iter();
        let upcasts =
            upcasts.filter_map(|(version, item)| Some((version.value, parse_upcast(&item, names)?)));
        Self {
            compatibility: compatibility.unwrap_or(backward),
            upcasts: upcasts.collect(),
            drift: fields.optional_map("drift").map_or_default(DriftPolicy::parse),
        }
    }
}

/// Parses a mode, or `{mode: …, undeclared: absent}`.
fn parse_compatibility(item: &Item<'_>) -> Option<Compatibility> {
    if item.node().as_map().is_none() {
        return item.choice(&MODES).map(|found| found.value);
    }
    let mut fields = item.fields()?;
    let mode = fields.choice("mode", &MODES);
    let undeclared = fields.optional_choice("undeclared", &[("anything", false), ("absent", true)]);
    fields.finish();
    let declared_only = undeclared.is_some_and(|found| found.value);
    Some(Compatibility { declared_only, ..mode?.value })
}

fn parse_upcast(item: &Item<'_>, names: &Names) -> Option<Upcast> {
    let mut fields = item.fields()?;
    let map = fields.optional("map").map(|item| reading::compile_mapping(&item, names));
    let set = fields.optional_entries("set");
    let remove = fields.texts("remove");
    fields.finish();
    let how = match map {
        Some(_) if !set.is_empty() || !remove.is_empty() => {
            item.refuse(
                "`map` writes the whole body, so `set` and `remove` have no effect",
                "keep one of them",
            );
            return None;
        }
        Some(map) => UpcastRule::Map(map?),
        None if set.is_empty() && remove.is_empty() => {
            item.refuse(
                "the upcast does nothing",
                "write `set: {…}`, `remove: [a.b]`, or `map: {…}` for the whole body",
            );
            return None;
        }
        None => {
            let read = |(path, item): (Spanned<String>, Item<'_>)| {
                Some((path.value, reading::compile_mapping(&item, names)?))
            };
            let set: Vec<Option<_>> = set.into_iter().map(read).collect();
            UpcastRule::Change {
                set: set.into_iter().collect::<Option<_>>()?,
                remove: remove.into_iter().map(|path| path.value).collect(),
            }
        }
    };
    Some(Upcast { place: item.place().clone(), path: item.path().to_owned(), how })
}

impl Upcast {
    /// Converts a body to the next version. New values are computed from the old body; then members are removed, then set.
    ///
    /// # Errors
    /// Names the expression that has no value, the reason, and the fix.
    pub(crate) fn apply(&self, body: &Value, scope: &Scope<'_>) -> Result<Value, String> {
        match &self.how {
            UpcastRule::Map(map) => {
                map.eval(scope).map_err(|error| describe_with_fix(&error, error.hint.as_deref()))
            }
            UpcastRule::Change { set, remove } => {
                let mut lifted = body.clone();
                let values = set.iter().map(|(path, map)| match map.eval(scope) {
                    Ok(value) => Ok((path, value)),
                    Err(error) => {
                        Err(format!("`{path}`: {}", describe_with_fix(&error, error.hint.as_deref())))
                    }
                });
                let values: Vec<(&String, Value)> = values.collect::<Result<_, _>>()?;
                for path in remove {
                    lifted = remove_path(&lifted, path);
                }
                for (path, value) in values {
                    lifted.set_path(path, value);
                }
                Ok(lifted)
            }
        }
    }
}

/// Returns `value` without the member at a dotted path.
fn remove_path(value: &Value, path: &str) -> Value {
    let Some(map) = value.as_map() else { return value.clone() };
    let (head, rest) = path.split_once('.').map_or((path, None), |(head, rest)| (head, Some(rest)));
    Value::map(map.iter().filter_map(|(key, inner)| {
        let inner = match rest {
            _ if key != head => inner.clone(),
            None => return None,
            Some(rest) => remove_path(inner, rest),
        };
        Some((key.clone(), inner))
    }))
}

/// Returns the version that follows `version` in `all`.
pub(crate) fn next<'v>(version: &str, all: impl Iterator<Item = &'v String>) -> Option<&'v String> {
    all.filter(|other| compare_versions(other, version).is_gt()).min_by(|a, b| compare_versions(a, b))
}

/// Describes why an expression or a mapping failed, followed by its hint, or by the general fix if it has none.
pub(crate) fn describe_with_fix(error: &impl std::fmt::Display, hint: Option<&str>) -> String {
    format!(
        "{error}; {}",
        hint.unwrap_or("change the source's mapping, or ask the sender for a corrected message")
    )
}
