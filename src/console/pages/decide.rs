//! The forms for the choices of an exception or a record.

mod confirm;
mod inputs;
mod submitted;

use maud::{Html, html};
use syncline_api::{DecisionChoice, DecisionForm};

use super::approvals;
use super::words::{encode, entity_path};
pub(super) use confirm::{NextStep, render_confirm_form, render_result, review};
pub(super) use submitted::{CONFIRMED, SubmittedValues, to_json};

/// Beginning of the names of inputs for corrections, for their former values, and for values that a choice asks for.
pub(super) const SET: &str = "set.";
const WAS: &str = "was.";
pub(super) const ASK: &str = "ask.";

/// The asked value that has an input of its own, because it is also the reason in the audit trail.
pub(super) const REASON: &str = "reason";

/// The path that takes decisions of the pages.
pub(super) const DECIDE: &str = "/exceptions/decide";

/// The filter of the list to which a decision returns.
pub(super) const BACK: &str = "back";

/// Returns the path of an exception's page.
pub(super) fn path(id: &str) -> String {
    if let Some(path) = approvals::path(id) {
        return path;
    }
    let (entity, number) = id.rsplit_once('#').unwrap_or((id, ""));
    entity_path(entity).replacen("/entities/", "/exceptions/", 1) + "/" + &encode(number)
}

/// Renders the choices for the exception or record `id`. Each has a form with one button, so that Enter cannot take another. `path` takes the
/// decision.
pub(super) fn render_decision(id: &str, form: &DecisionForm, typed: &SubmittedValues, path: &str) -> Html {
    let open = form.choices.iter().position(|choice| choice.name == typed.get("choice")).unwrap_or(0);
    let untouched = typed.to_untouched();
    let render = |place: usize, choice: &DecisionChoice| {
        render_choice((id, path), form, choice, if place == open { typed } else { &untouched })
    };
    html! {
        div.card.decide {
            @for name in &form.allocations {
                p { a.button href=(super::actions::action_path(id.rsplit_once('#').map_or(id, |(entity, _)| entity), name)) { (name) "…" } }
            }
            @for (place, choice) in form.choices.iter().enumerate() {
                @if form.choices.len() == 1 { (render(place, choice)) }
                @else { details.choice name=(id) open[place == open] { summary { (choice.caption()) } (render(place, choice)) } }
            }
        }
    }
}

fn render_choice(
    (id, path): (&str, &str),
    form: &DecisionForm,
    choice: &DecisionChoice,
    typed: &SubmittedValues,
) -> Html {
    let request = super::changes::render_request(choice.approves.as_ref());
    if choice.approves.as_ref().is_some_and(|request| request.own) && typed.get(REASON).is_empty() {
        return request;
    }
    let needs_reason = choice.asks.iter().any(|ask| ask.path == REASON);
    let corrections = html! { @for field in &form.fields { (inputs::render_corrections(field, typed)) } };
    // The inputs of a hold are usually meant for its first choice.
    let is_main =
        form.choices.iter().find(|other| other.corrects).is_some_and(|main| main.name == choice.name);
    html! {
        form method="post" action=(path) {
            input type="hidden" name="id" value=(id);
            input type="hidden" name="seen" value=(form.seen);
            @if !typed.get(BACK).is_empty() { input type="hidden" name=(BACK) value=(typed.get(BACK)); }
            (request)
            @if is_main { (corrections) }
            @else if choice.corrects && !form.fields.is_empty() {
                details open[typed.has_corrections()] { summary { "Correct data first" } (corrections) }
            }
            (render_asks(choice, typed))
            label { "Reason" @if !needs_reason { small { " optional" } }
                textarea name=(REASON) required[needs_reason] rows="2" maxlength="1000" { (typed.get(REASON)) }
                small { "Saved in the audit trail with your name." }
            }
            p.buttons { button name="choice" value=(choice.name) { (choice.caption()) @if choice.confirms { "…" } } }
        }
    }
}

/// Renders the inputs that a choice asks for, except its reason and the shares of an allocation.
pub(super) fn render_asks(choice: &DecisionChoice, typed: &SubmittedValues) -> Html {
    html! { @for ask in choice.asks.iter().filter(|ask| ask.path != REASON && ask.kind != "list") { (inputs::render_ask(ask, typed)) } }
}
