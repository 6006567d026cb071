//! Converts the forms of holds to the types of the operations API, with masked values hidden.

use std::collections::BTreeMap;

use syncline_actors::decide::{FormInput, FormRow, OfferedChoice, build_form, list_actions};
use syncline_actors::decision::Exception;
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::mask::Redactor;
use syncline_actors::process::Process;
use syncline_actors::process::form::{ChoiceAction, FormOption};
use syncline_actors::time::Timestamp;
use syncline_api::{DecisionChoice, DecisionForm, InputField, InputItem, InputOption, to_raw_json};

/// The forms of an entity's holds, by the number of the exception.
pub(crate) type Forms = BTreeMap<u64, DecisionForm>;

/// Computes the forms of all open holds. `state` is not masked yet.
pub(crate) fn build_forms(
    process: &Process,
    id: &EntityId,
    state: &State,
    hide: &Redactor<'_>,
    now: Timestamp,
) -> Forms {
    let show = |exception: &Exception| {
        let form = build_form(process, id, state, exception, now)?;
        Some(DecisionForm {
            seen: state.seq,
            allocations: list_allocations(process, id, state, now),
            fields: form.inputs.iter().map(|input| to_api_field(hide, input)).collect(),
            choices: form.choices.iter().map(|offered| to_api_choice(hide, offered)).collect(),
        })
    };
    let mut forms: Forms =
        state.exceptions.iter().filter_map(|(number, exception)| Some((*number, show(exception)?))).collect();
    crate::substance::add_requests(forms.values_mut(), process, (id, state), hide, now);
    forms
}

fn list_allocations(process: &Process, id: &EntityId, state: &State, now: Timestamp) -> Vec<String> {
    let offered = list_actions(process, id, state, now).into_iter().map(|action| action.name.to_string());
    offered
        .filter(|name| process.find_action(name).is_some_and(|action| action.allocation.is_some()))
        .collect()
}

pub(crate) fn to_api_choice(hide: &Redactor<'_>, offered: &OfferedChoice) -> DecisionChoice {
    let (does, target) = match &offered.act {
        ChoiceAction::Retry => ("retry", String::new()),
        ChoiceAction::SendOn(state) => ("to", state.to_string()),
        ChoiceAction::Cancel => ("cancel", String::new()),
        ChoiceAction::Command { name, .. } => ("command", name.to_string()),
        ChoiceAction::Call(effects) => ("call", effects.join(", ")),
    };
    DecisionChoice {
        name: offered.name.to_string(),
        label: offered.label.clone(),
        does: does.to_owned(),
        target,
        corrects: offered.act.takes_corrections(),
        asks: offered.asks.iter().map(|ask| to_api_field(hide, ask)).collect(),
        confirms: offered.confirms,
        approves: None,
    }
}

fn to_api_field(hide: &Redactor<'_>, input: &FormInput) -> InputField {
    let option = |option: &FormOption| InputOption {
        value: to_raw_json(&option.value),
        label: hide.redact_text(&option.label).into_owned(),
    };
    let item = |row: &FormRow| {
        let shown = hide.redact_value_at(&row.path, &row.value);
        InputItem {
            path: row.path.clone(),
            of: hide.redact_text(&row.of).into_owned(),
            masked: shown != row.value,
            value: to_raw_json(&shown),
        }
    };
    InputField {
        path: input.path.clone(),
        label: input.label.clone(),
        kind: input.kind.word().to_owned(),
        choices: input.options.iter().map(option).collect(),
        help: input.help.clone(),
        currency: input.currency.clone(),
        max: if input.max.is_null() { String::new() } else { input.max.to_plain_text() },
        items: input.rows.iter().map(item).collect(),
        more: input.left_out as u64,
    }
}
