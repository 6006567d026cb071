//! The form and the choices of a hold, computed for a person who looks at it.

use std::sync::Arc;

use syncline_expr::Expr;
use syncline_model::budget::Budget;
use syncline_model::decision::Exception;
use syncline_model::entity::State;
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::page::build_viewing;
use super::{Draft, Payload};
use crate::process::field_path::FieldPath;
use crate::process::form::{ChoiceAction, FormField, FormOption, HoldChoice, OptionSource};
use crate::process::{FieldKind, Process};

/// Maximum number of elements of a list that one input shows.
const ROWS_MAX: usize = 200;

/// Maximum number of values to choose from.
const OPTIONS_MAX: usize = 1_000;

/// The inputs and choices of a hold, computed for the person who looks at it.
#[derive(Debug, Clone, Default)]
pub struct HoldForm {
    /// The inputs for data that the person may correct.
    pub inputs: Vec<FormInput>,
    /// The choices, in the order of the definition.
    pub choices: Vec<OfferedChoice>,
}

/// An input with its current values.
#[derive(Debug, Clone)]
pub struct FormInput {
    /// The part of the data that it sets, or the name of a value that a choice asks for.
    pub path: String,
    /// Its label.
    pub label: String,
    /// The type of its value.
    pub kind: FieldKind,
    /// The values to choose from; empty if any will do.
    pub options: Vec<FormOption>,
    /// A sentence that helps to fill it in.
    pub help: String,
    /// The currency of an amount; empty for other values.
    pub currency: String,
    /// The highest number that it takes; null if there is none.
    pub max: Value,
    /// The current value, or one for each element of the list.
    pub rows: Vec<FormRow>,
    /// Elements that are not shown, because there are too many.
    pub left_out: usize,
}

/// One current value.
#[derive(Debug, Clone, PartialEq)]
pub struct FormRow {
    /// The part of the data: `lines[2].tax_class`.
    pub path: String,
    /// Names the element of a list; empty outside of lists.
    pub of: String,
    /// The current value.
    pub value: Value,
}

/// A choice with the inputs that it asks for.
#[derive(Debug, Clone)]
pub struct OfferedChoice {
    /// Its name.
    pub name: Arc<str>,
    /// The label of its button; empty if that is its name.
    pub label: String,
    /// Its action.
    pub act: ChoiceAction,
    /// The values that it needs.
    pub asks: Vec<FormInput>,
    /// True if a person confirms it first.
    pub confirms: bool,
}

/// Builds the form and choices of the hold behind `exception`; `None` if the exception is not a hold. If an expression of an input fails, the input
/// is shown without its result, so that a person can always decide.
pub fn build_form(
    process: &Process,
    subject: &EntityId,
    state: &State,
    exception: &Exception,
    at: Timestamp,
) -> Option<HoldForm> {
    let envelope = build_viewing(subject, state, at);
    let draft = Draft::new(process, state, &envelope);
    let hold = draft.find_hold(exception)?;
    Some(Budget::TOGETHER.enforce(|| HoldForm {
        inputs: hold.form.iter().map(|input| draft.show_input(input)).collect(),
        choices: draft.list_offered(hold).into_iter().map(|choice| draft.show_choice(choice)).collect(),
    }))
}

/// Returns the fields of an entity with corrections as a decision would write them: converted to their types, and in every element that they
/// are for. Leaves out those that their field cannot hold.
pub fn preview_corrections(
    process: &Process,
    subject: &EntityId,
    state: &State,
    exception: Option<&Exception>,
    (set, at): (&Value, Timestamp),
) -> Value {
    let envelope = build_viewing(subject, state, at);
    let draft = Draft::new(process, state, &envelope);
    let mut fields = state.fields.clone();
    Budget::TOGETHER.enforce(|| {
        for (pattern, value) in set.as_map().into_iter().flatten() {
            let Ok(pattern) = FieldPath::parse(pattern) else { continue };
            let elements = exception.and_then(|exception| draft.list_elements(exception, &pattern).ok());
            for path in elements.unwrap_or_else(|| vec![pattern]) {
                let converted =
                    exception.and_then(|exception| draft.fit_part(exception, &path, value.clone()).ok());
                let mut held = fields.path(path.field()).cloned().unwrap_or_default();
                if path.put(&mut held, converted.unwrap_or_else(|| value.clone())).is_ok()
                    && let Ok(held) = process.fit(path.field(), held)
                {
                    fields.set_path(path.field(), held);
                }
            }
        }
    });
    fields
}

impl Draft<'_> {
    pub(super) fn show_choice(&self, choice: &HoldChoice) -> OfferedChoice {
        let ask = |ask: &FormField| FormInput { rows: Vec::new(), ..self.show_input(ask) };
        OfferedChoice {
            name: choice.name.clone(),
            label: choice.label.clone(),
            act: choice.act.clone(),
            asks: choice.asks.iter().map(ask).collect(),
            confirms: choice.confirm.is_some(),
        }
    }

    fn show_input(&self, input: &FormField) -> FormInput {
        let fields = &self.state.fields;
        let row = |path: String, of: String, value: Option<&Value>| FormRow {
            path,
            of,
            value: value.cloned().unwrap_or_default(),
        };
        let (rows, left_out) = if input.path.count_wildcards() == 0 {
            (vec![row(input.path.to_string(), String::new(), input.path.get(fields))], 0)
        } else {
            let list = input.path.find_list(fields).unwrap_or_default().iter().enumerate();
            let mut shown: Vec<_> = list.filter(|(_, item)| self.is_row_shown(input, item)).collect();
            let left_out = shown.len().saturating_sub(ROWS_MAX);
            shown.truncate(ROWS_MAX);
            let row = |(index, item): (usize, &Value)| {
                let path = input.path.at(index);
                row(path.to_string(), self.name_row(input, index, item), path.get(fields))
            };
            (shown.into_iter().map(row).collect(), left_out)
        };
        let (currency, max) = self.find_limits(input);
        FormInput {
            currency,
            max,
            path: input.path.to_string(),
            label: input.label.clone(),
            kind: input.kind,
            options: self.list_options(input),
            help: input.help.clone(),
            rows,
            left_out,
        }
    }

    /// Returns the currency of an input and its highest number, as far as it has them and they can be computed.
    pub(super) fn find_limits(&self, input: &FormField) -> (String, Value) {
        let payload = Payload::empty();
        let eval = |expr: Option<&Expr>| expr?.eval(&self.scope(&payload).as_scope()).ok();
        let currency = eval(input.currency.as_ref());
        let currency = currency.as_ref().and_then(Value::as_text).unwrap_or_default().to_owned();
        let max = eval(input.max.as_ref()).map(|max| max.get("amount").cloned().unwrap_or(max));
        (currency, max.filter(Value::is_number).unwrap_or_default())
    }

    /// Returns true if an input is for this element of a list. If that cannot be computed, it is.
    pub(super) fn is_row_shown(&self, input: &FormField, item: &Value) -> bool {
        let payload = Payload::empty();
        input.filter.as_ref().is_none_or(|filter| {
            filter.eval_bool(&self.scope(&payload).as_scope().with("item", item)).unwrap_or(true)
        })
    }

    /// Names an element of a list, by its number if nothing else is known.
    fn name_row(&self, input: &FormField, index: usize, item: &Value) -> String {
        let payload = Payload::empty();
        let name = |of: &Expr| of.eval(&self.scope(&payload).as_scope().with("item", item)).ok();
        let name = input.of.as_ref().and_then(name).filter(|name| !name.is_null());
        name.map_or_else(|| (index + 1).to_string(), |name| name.to_plain_text())
    }

    /// Returns the values from which a person may choose; none if any value will do, or if they cannot be computed.
    pub(super) fn list_options(&self, input: &FormField) -> Vec<FormOption> {
        let option = |value: &Value, label: &Value| FormOption {
            value: input.kind.fit(value.clone()).unwrap_or_else(|_other_type| value.clone()),
            label: label.to_plain_text(),
        };
        let read = |item: &Value| match (item.get("value"), item.get("label")) {
            (Some(value), label) => option(value, label.unwrap_or(value)),
            _ => option(item, item),
        };
        let payload = Payload::empty();
        let computed = match &input.options {
            OptionSource::Any => return Vec::new(),
            OptionSource::Listed(options) => {
                let fit = |known: &FormOption| option(&known.value, &Value::from(&*known.label));
                return options.iter().map(fit).collect();
            }
            OptionSource::Computed(expr) => expr.eval(&self.scope(&payload).as_scope()),
        };
        match computed {
            Ok(Value::List(list)) => list.iter().take(OPTIONS_MAX).map(read).collect(),
            Ok(Value::Map(map)) => {
                let entries = map.iter().take(OPTIONS_MAX);
                entries.map(|(value, label)| option(&Value::from(value.clone()), label)).collect()
            }
            _ => Vec::new(),
        }
    }
}
