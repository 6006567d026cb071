//! The inputs of a choice's form, each with its hint and its problem.

use maud::{Html, html};
use syncline_api::{InputField, InputItem, InputOption};

use super::submitted::to_text;
use super::{ASK, SET, SubmittedValues, WAS};
use crate::pages::locale::{Locale, localize};
use crate::pages::words::read_money;

/// Renders the input for a value that a choice asks for.
pub(super) fn render_ask(ask: &InputField, typed: &SubmittedValues) -> Html {
    let name = format!("{ASK}{}", ask.path);
    html! { label { (render_label(ask)) (render_input(ask, &name, typed.get(&name), typed)) (render_help(ask)) } }
}

/// Renders the inputs for one field: one, or a row for each element of a list.
pub(super) fn render_corrections(field: &InputField, typed: &SubmittedValues) -> Html {
    html! {
        @match &field.items[..] {
            [] => {}
            [item] => {
                label {
                    (render_label(field)) @if !item.of.is_empty() { " for " (item.of) }
                    (render_correction(field, item, typed)) (render_help(field))
                }
            }
            items => {
                fieldset {
                    legend { (render_label(field)) }
                    (render_help(field))
                    @for item in items { label.row-of { span { (item.of) } (render_correction(field, item, typed)) } }
                    @if field.more > 0 { p.quiet { (field.more) " more are not shown." } }
                }
            }
        }
    }
}

fn render_label(field: &InputField) -> Html {
    html! { (field.label) @if !field.currency.is_empty() { " in " (field.currency) } }
}

fn render_help(field: &InputField) -> Html {
    html! {
        @if !field.max.is_empty() { small { "At most " (Locale::current().format_money(&field.max, &field.currency)) ". " } }
        @if !field.help.is_empty() { small { (field.help) } }
    }
}

fn render_correction(field: &InputField, item: &InputItem, typed: &SubmittedValues) -> Html {
    let locale = Locale::current();
    let current = match read_money(&item.value) {
        _ if item.masked => String::new(),
        Some(money) => locale.format_input(&money.to_string()),
        None if field.kind == "number" && field.choices.is_empty() => {
            locale.format_input(&to_text(&item.value))
        }
        None => to_text(&item.value),
    };
    let entered = typed.correction(&item.path);
    let is_offered =
        field.choices.is_empty() || field.choices.iter().any(|option| to_text(&option.value) == current);
    html! {
        input type="hidden" name=(format!("{WAS}{}", item.path)) value=(if is_offered { &*current } else { "" });
        (render_input(field, &format!("{SET}{}", item.path), entered.unwrap_or(&current), typed))
        @if item.masked { small { "now " (to_text(&item.value)) } }
        @else if !current.is_empty() && (!is_offered || entered.is_some()) { small { "now " (current) } }
    }
}

fn render_input(field: &InputField, name: &str, value: &str, typed: &SubmittedValues) -> Html {
    let (is_required, problem) = (name.starts_with(ASK), typed.problem(name));
    let options = |options: &[(String, String)]| {
        let is_known = options.iter().any(|(known, _)| known == value);
        html! {
            select name=(name) required[is_required] aria-invalid=[problem.map(|_| "true")] {
                @if !is_known || value.is_empty() { option value="" selected { "Choose…" } }
                @for (known, label) in options { option value=(known) selected[known == value] { (label) } }
            }
            @if let Some(problem) = problem { span.wrong role="alert" { (problem) } }
        }
    };
    let label = |option: &InputOption| {
        let value = to_text(&option.value);
        let label = if value == option.label {
            value.clone()
        } else {
            format!("{value} · {}", localize(&option.label))
        };
        (value, label)
    };
    match &*field.kind {
        _ if !field.choices.is_empty() => options(&field.choices.iter().map(label).collect::<Vec<_>>()),
        "bool" => {
            options(&[("true", "yes"), ("false", "no")].map(|(value, label)| (value.into(), label.into())))
        }
        kind => html! {
            input name=(name) value=(value) inputmode=[(kind == "number").then_some("decimal")] maxlength="10000" autocomplete="off"
                required[is_required] aria-invalid=[problem.map(|_| "true")] autofocus[problem.is_some()];
            @if let Some(problem) = problem { span.wrong role="alert" { (problem) } }
        },
    }
}
