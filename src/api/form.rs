//! API types for the form and choices of a hold, and for a person's decision.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::{Money, ReopenedException, SystemRecord};

/// The form and the choices of a hold.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct DecisionForm {
    /// The entity's newest record when the form was made. Send it back with the decision, which is refused if anything that it concerns has
    /// changed since.
    pub seen: u64,
    /// Inputs for data that can be corrected.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<InputField>,
    /// The possible decisions.
    pub choices: Vec<DecisionChoice>,
    /// The record's actions that divide money on a screen of their own, which pages offer beside the choices.
    #[serde(skip)]
    pub allocations: Vec<String>,
}

/// An input of a form.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct InputField {
    /// The field that it sets: `account_id`, or `lines[].tax_class` for each element of a list. For a value that a choice asks for, its name.
    pub path: String,
    /// Its label.
    pub label: String,
    /// `text`, `number` or `bool`.
    #[serde(rename = "type")]
    pub kind: String,
    /// The allowed values; empty if any will do.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub choices: Vec<InputOption>,
    /// A sentence that helps to fill it in.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub help: String,
    /// The currency of an amount; empty for other values.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub currency: String,
    /// The highest number that it takes, as text; empty if there is none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub max: String,
    /// The current value, or one for each element of the list.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub items: Vec<InputItem>,
    /// Number of elements left out of `items`.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub more: u64,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// A value to choose.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct InputOption {
    /// The value.
    pub value: Box<RawValue>,
    /// Its label.
    pub label: String,
}

/// The current value of an input.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct InputItem {
    /// The part of the data, as a decision names it in `set`: `lines[2].tax_class`.
    pub path: String,
    /// Names the element of a list.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub of: String,
    /// The value; null if there is none.
    pub value: Box<RawValue>,
    /// True if only the last characters of the value are shown.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub masked: bool,
}

/// A possible decision.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct DecisionChoice {
    /// Its name, and the label of its button unless it has another.
    pub name: String,
    /// That other label.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub label: String,
    /// The action: `retry`, `to`, `cancel`, `command` or `call`.
    pub does: String,
    /// The state, the command, or the effects.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub target: String,
    /// True if corrected fields can be sent with it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub corrects: bool,
    /// The change that it approves, if the process asks for a second person.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approves: Option<super::RequestedChange>,
    /// The values that it needs. `reason` is the reason of the decision.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub asks: Vec<InputField>,
    /// True if it moves money, so that pages ask for confirmation first.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub confirms: bool,
}

impl DecisionChoice {
    /// Returns the words on its button.
    pub fn caption(&self) -> &str {
        if self.label.is_empty() { &self.name } else { &self.label }
    }
}

/// The kind of a decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DecisionKind {
    /// A choice of a hold. [`DecideRequest::id`] is its exception.
    Choice,
    /// An action of a record's page. [`DecideRequest::id`] is the record.
    Action,
}

/// A description of what a decision is going to do, for a person to confirm.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DecisionPreview {
    /// A sentence.
    pub text: String,
    /// The money that moves.
    pub amount: Option<Money>,
}

/// The consequences of a decision so far.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DecisionResult {
    /// The records that systems have booked.
    pub booked: Vec<SystemRecord>,
    /// The titles of the systems that have not answered yet.
    pub waiting_for: Vec<String>,
    /// The exception that has opened since, if any.
    pub again: Option<ReopenedException>,
}

/// A person's decision about a hold: the body of `POST /v1/exceptions/decide`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DecideRequest {
    /// The exception: `kind/key#number`.
    #[schemars(pattern(crate::patterns::EXCEPTION))]
    pub id: String,
    /// The name of the choice.
    pub choice: String,
    /// [`DecisionForm::seen`], as the person saw it.
    pub seen: u64,
    /// The reason; kept in the journal.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
    /// Corrected values, by path.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub set: BTreeMap<String, Box<RawValue>>,
    /// The values that the choice asks for, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub data: BTreeMap<String, Box<RawValue>>,
}
