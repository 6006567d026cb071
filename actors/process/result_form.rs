//! Derives the form in which a person enters the result of a call that they have made by hand.

use std::collections::BTreeMap;

use syncline_expr::Expr;
use syncline_model::definitions::{DataType, ShapeMembers};
use syncline_model::entity::State;
use syncline_model::envelope::OutcomeClass;

use super::{BUILTIN, ENTITY, EffectDef, FieldKind, Process, StateDef, Transition, Trigger};

/// The form for the result of a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ResultForm {
    /// True if the process cannot continue without a result, even an empty one.
    pub is_awaited: bool,
    /// The members of the result, the required ones first.
    pub members: Vec<ResultMember>,
}

/// A member of a call's result.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ResultMember {
    /// Its dotted path in the result.
    pub path: String,
    /// The field that keeps it, or else its path.
    pub name: String,
    /// Its type, as far as the process says it.
    pub kind: DataType,
    /// True if a result must have it.
    pub is_required: bool,
}

impl ResultMember {
    /// Returns the word for the input that takes it.
    pub fn input_kind(&self) -> &'static str {
        match self.kind {
            DataType::Any => "any",
            DataType::Text => "text",
            DataType::Number => "number",
            DataType::Bool => "bool",
            DataType::Date => "date",
            DataType::Money | DataType::Price => "money",
            DataType::Map | DataType::List(_) | DataType::Shape(_) => "json",
        }
    }
}

impl ResultForm {
    /// Returns the form for the call behind an exception: the result type of its role, or else the members that the process reads. Returns `None`
    /// if the exception takes no result from a person.
    pub fn of(process: &Process, state: &State, exception: u64) -> Option<Self> {
        let effect = state.parked.get(&exception).filter(|effect| effect.undoes.is_none())?;
        let def = process.effects.get(&effect.name).filter(|def| *def.connector != *ENTITY)?;
        if BUILTIN.contains(&&*process.name) || process.protected.reads_step(&effect.name) {
            return None;
        }
        let success = Trigger::Effect(effect.name.clone(), OutcomeClass::Ok);
        let own = process.states.get(&state.status).and_then(|state| state.on.get(&success));
        let next: Vec<&Transition> =
            own.into_iter().chain(process.anywhere.get(&success)).flatten().collect();
        let mut members = match def.role.as_ref().map(|role| &role.contract.returns) {
            Some(DataType::Shape(shape)) => list_declared(shape, "", true),
            _ => list_read(process, def, &next),
        };
        members.sort_by_key(|member| !member.is_required);
        // A call that was applied with other values has a result already.
        let has_result = state.exceptions.get(&exception)?.detail.path("answer.unconfirmed").is_some();
        let is_called = |def: &StateDef| process.rules.is_some() && def.call.contains(&effect.name);
        let is_awaited = !next.is_empty() || process.states.get(&state.status).is_some_and(is_called);
        Some(Self { is_awaited: is_awaited && !has_result, members })
    }
}

fn list_declared(shape: &ShapeMembers, prefix: &str, is_required: bool) -> Vec<ResultMember> {
    let mut members = Vec::new();
    for (name, member) in shape {
        let (path, is_required) = (format!("{prefix}{name}"), is_required && !member.is_optional);
        match &member.kind {
            DataType::Shape(inner) => members.extend(list_declared(inner, &format!("{path}."), is_required)),
            kind => members.push(ResultMember { name: path.clone(), path, kind: kind.clone(), is_required }),
        }
    }
    members
}

/// Returns the members that the effect keeps, that the `next` transitions read, and the ids that undoing it needs.
fn list_read(process: &Process, def: &EffectDef, next: &[&Transition]) -> Vec<ResultMember> {
    let mut members = BTreeMap::new();
    let mut add = |path: String, name: Option<&str>, kind: DataType| {
        let is_required = is_id(&path) || matches!(kind, DataType::Number | DataType::Money | DataType::Bool);
        let name = name.unwrap_or(&path).to_owned();
        members.entry(path.clone()).or_insert(ResultMember { path, name, kind, is_required });
    };
    for (field, mapping) in def.keep.iter().chain(next.iter().flat_map(|transition| &transition.set)) {
        let references = mapping.references();
        let field = (references.len() == 1).then_some(&**field);
        for path in list_below("result.", references) {
            add(path, field, field.map_or(DataType::Any, |field| find_type(process, field)));
        }
    }
    let guards = next.iter().filter_map(|transition| transition.when.as_ref()).flat_map(Expr::references);
    let undo =
        def.undo.as_ref().and_then(|undo| process.effects.get(undo)).map(|undo| undo.input.references());
    let ids = list_below("step.result.", undo.unwrap_or_default()).filter(|path| is_id(path));
    for path in list_below("result.", guards.collect()).chain(ids) {
        let kind = if is_id(&path) { DataType::Text } else { DataType::Any };
        add(path, None, kind);
    }
    members.into_values().collect()
}

fn list_below(prefix: &str, references: Vec<Vec<String>>) -> impl Iterator<Item = String> {
    references.into_iter().filter_map(move |path| Some(path.join(".").strip_prefix(prefix)?.to_owned()))
}

/// Returns true for the members by which a system names the record that it has made.
fn is_id(path: &str) -> bool {
    matches!(path, "id" | "number" | "code")
}

fn find_type(process: &Process, name: &str) -> DataType {
    let Some(field) = process.fields.get(name) else { return DataType::Any };
    field.declared.clone().unwrap_or_else(|| match field.kind {
        FieldKind::Text if name.rsplit('_').next() == Some("date") => DataType::Date,
        FieldKind::Text => DataType::Text,
        FieldKind::Number => DataType::Number,
        FieldKind::Bool => DataType::Bool,
        FieldKind::List | FieldKind::Map => DataType::Map,
        FieldKind::Any => DataType::Any,
    })
}
