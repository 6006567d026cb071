//! The page of one exception: what happened, a form for the data that can be corrected, and the choices as buttons.

use std::collections::BTreeMap;

use maud::{Markup, html};
use serde_json::value::RawValue;
use syncline_api::{
    DecideRequest, DecisionForm, EntityInfo, ExceptionInfo, InputField, InputItem, InputOption,
};

use super::approvals;
use super::exceptions::{possible_actions, render_actions};
use super::words::{
    class_title, encode, entity_path, render_entity_link as entity_link, render_fields, render_minute,
};

/// Beginning of the names of inputs for corrections, for their former values, and for values that a choice asks for.
const SET: &str = "set.";
const WAS: &str = "was.";
const ASK: &str = "ask.";

/// The asked value that has an input of its own, because it is also the reason in the audit trail.
const REASON: &str = "reason";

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

/// The values of a submitted form, by input name.
#[derive(Debug, Default)]
pub(super) struct SubmittedValues(BTreeMap<String, String>);

impl SubmittedValues {
    pub(super) fn new(pairs: Vec<(String, String)>) -> Self {
        Self(pairs.into_iter().map(|(name, value)| (name, value.replace("\r\n", "\n"))).collect())
    }

    pub(super) fn get(&self, name: &str) -> &str {
        self.0.get(name).map_or("", String::as_str)
    }

    /// Returns the value typed for a part of the data, if the person has changed it.
    fn correction(&self, path: &str) -> Option<&str> {
        let typed = self.0.get(&format!("{SET}{path}"))?;
        (*typed != self.get(&format!("{WAS}{path}"))).then_some(typed)
    }

    /// Builds the decision from the person's input. `form` has the types of the values.
    pub(super) fn to_ask(&self, form: &DecisionForm) -> DecideRequest {
        let choice = form.choices.iter().find(|choice| choice.name == self.get("choice"));
        let items = form.fields.iter().flat_map(|field| field.items.iter().map(move |item| (field, item)));
        let set =
            items.filter(|_| choice.is_some_and(|choice| choice.corrects)).filter_map(|(field, item)| {
                Some((item.path.clone(), to_json(field, self.correction(&item.path)?)))
            });
        let asked = choice.iter().flat_map(|choice| &choice.asks).filter(|ask| ask.path != REASON);
        let data = asked.filter_map(|ask| {
            let typed = self.get(&format!("{ASK}{}", ask.path)).trim();
            (!typed.is_empty()).then(|| (ask.path.clone(), to_json(ask, typed)))
        });
        DecideRequest {
            id: self.get("id").to_owned(),
            choice: self.get("choice").to_owned(),
            seen: self.get("seen").parse().unwrap_or_default(),
            reason: self.get(REASON).trim().to_owned(),
            set: set.collect(),
            data: data.collect(),
        }
    }
}

/// Converts an input to JSON: the value of the chosen option, else text, which the node converts to the type of the field.
fn to_json(field: &InputField, typed: &str) -> Box<RawValue> {
    let raw = |json: String| RawValue::from_string(json).expect("it was written as JSON");
    match (field.choices.iter().find(|option| to_text(&option.value) == typed), typed) {
        (Some(option), _) => option.value.clone(),
        (None, "") if field.kind != "text" => raw("null".to_owned()),
        (None, "true" | "false") if field.kind == "bool" => raw(typed.to_owned()),
        (None, _) => raw(serde_json::Value::from(typed).to_string()),
    }
}

/// Returns a value as a person types it; null as nothing.
fn to_text(json: &RawValue) -> String {
    match json.get() {
        "null" => String::new(),
        other => serde_json::from_str(other).unwrap_or_else(|_no_text| other.to_owned()),
    }
}

/// Renders the page. `typed` is the person's earlier input, if it was refused with `problem`.
pub(super) fn render_page(
    entity: &EntityInfo,
    exception: &ExceptionInfo,
    may_decide: bool,
    (typed, problem): (&SubmittedValues, Option<&str>),
) -> Markup {
    html! {
        p.quiet { a href="/exceptions" { "Exceptions" } " / " (class_title(&exception.class)) }
        h1 { (exception.summary) }
        p.facts {
            span { (entity_link(&exception.entity)) }
            @if let Some(first) = exception.first_opened_at.as_ref().or(exception.opened_at.as_ref()) {
                span { "since " (render_minute(first)) }
            }
            @if !exception.owner.is_empty() { span { "owner " strong { (exception.owner) } } }
        }
        @if let Some(problem) = problem { p.said role="alert" { (problem) } }
        div.split {
            div {
                @match &exception.form {
                    Some(form) if may_decide && !form.choices.is_empty() => (render_decision(exception, form, typed, DECIDE)),
                    _ if !may_decide => p.quiet { "You can view this but not decide. Ask an operator." },
                    _ => {}
                }
                @if let Some(why) = exception.forbidden.get("decide").filter(|_| may_decide) {
                    p.quiet { "You cannot decide this: " (why) }
                }
                @if may_decide { (render_actions(exception, &possible_actions(exception), "")) }
            }
            section.card { h2.first { "Data" } (render_fields(&entity.fields)) }
        }
    }
}

/// Renders the form of a hold with its choices as buttons. `path` takes the decision.
pub(super) fn render_decision(
    exception: &ExceptionInfo,
    form: &DecisionForm,
    typed: &SubmittedValues,
    path: &str,
) -> Markup {
    let asks: BTreeMap<&str, &InputField> = form
        .choices
        .iter()
        .flat_map(|choice| &choice.asks)
        .filter(|ask| ask.path != REASON)
        .map(|ask| (&*ask.path, ask))
        .collect();
    let asking = |name: &str| {
        let asks = form.choices.iter().filter(|choice| choice.asks.iter().any(|ask| ask.path == name));
        asks.map(|choice| format!("“{}”", choice.name)).collect::<Vec<_>>().join(", ")
    };
    let reason_for = asking(REASON);
    html! {
        form.card.decide method="post" action=(path) {
            input type="hidden" name="id" value=(exception.id);
            input type="hidden" name="seen" value=(form.seen);
            @if !typed.get(BACK).is_empty() { input type="hidden" name=(BACK) value=(typed.get(BACK)); }
            @for field in &form.fields { (render_corrections(field, typed)) }
            @for (name, ask) in asks {
                label { (ask.label) small { " for " (asking(name)) }
                    (render_input(ask, &format!("{ASK}{name}"), typed.get(&format!("{ASK}{name}"))))
                    @if !ask.help.is_empty() { small { (ask.help) } }
                }
            }
            label { "Reason"
                small { @if reason_for.is_empty() { " optional" } @else { " needed for " (reason_for) } }
                textarea name=(REASON) rows="2" maxlength="1000" { (typed.get(REASON)) }
                small { "Saved in the audit trail with your name." }
            }
            p.buttons {
                @for (place, choice) in form.choices.iter().enumerate() {
                    button.second[place > 0] name="choice" value=(choice.name) { (choice.name) }
                }
            }
        }
    }
}

/// Renders the inputs for one field: one, or a row for each element of a list.
fn render_corrections(field: &InputField, typed: &SubmittedValues) -> Markup {
    let help = html! { @if !field.help.is_empty() { small { (field.help) } } };
    html! {
        @match &field.items[..] {
            [] => {}
            [item] => {
                label {
                    (field.label) @if !item.of.is_empty() { " for " (item.of) }
                    (render_correction(field, item, typed)) (help)
                }
            }
            items => {
                fieldset {
                    legend { (field.label) }
                    (help)
                    @for item in items { label.row-of { span { (item.of) } (render_correction(field, item, typed)) } }
                    @if field.more > 0 { p.quiet { (field.more) " more are not shown." } }
                }
            }
        }
    }
}

fn render_correction(field: &InputField, item: &InputItem, typed: &SubmittedValues) -> Markup {
    let current = if item.masked { String::new() } else { to_text(&item.value) };
    let entered = typed.correction(&item.path);
    let is_offered =
        field.choices.is_empty() || field.choices.iter().any(|option| to_text(&option.value) == current);
    html! {
        input type="hidden" name=(format!("{WAS}{}", item.path)) value=(if is_offered { &*current } else { "" });
        (render_input(field, &format!("{SET}{}", item.path), entered.unwrap_or(&current)))
        @if item.masked { small { "now " (to_text(&item.value)) } }
        @else if !current.is_empty() && (!is_offered || entered.is_some()) { small { "now " (current) } }
    }
}

fn render_input(field: &InputField, name: &str, value: &str) -> Markup {
    let options = |options: &[(String, String)]| {
        let is_known = options.iter().any(|(known, _)| known == value);
        html! {
            select name=(name) {
                @if !is_known || value.is_empty() { option value="" selected { "Choose…" } }
                @for (known, label) in options { option value=(known) selected[known == value] { (label) } }
            }
        }
    };
    let label = |option: &InputOption| {
        let value = to_text(&option.value);
        let label =
            if value == option.label { value.clone() } else { format!("{value} · {}", option.label) };
        (value, label)
    };
    match &*field.kind {
        _ if !field.choices.is_empty() => options(&field.choices.iter().map(label).collect::<Vec<_>>()),
        "bool" => {
            options(&[("true", "yes"), ("false", "no")].map(|(value, label)| (value.into(), label.into())))
        }
        "number" => html! { input name=(name) value=(value) inputmode="decimal" autocomplete="off"; },
        _ => html! { input name=(name) value=(value) maxlength="10000" autocomplete="off"; },
    }
}
