//! "Mark as done" for a failed call: a form with an input for each member of its result.

use std::collections::BTreeMap;

use axum::extract::Form;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use maud::{Html, html};
use syncline_api::{ExceptionInfo, InterventionRequest, PROPOSED, ResultFormInfo, ResultInput, to_raw_json};
use syncline_base::problem::HttpProblem;
use syncline_model::money::find_decimals;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::format::{capitalize, describe};
use super::{find_entity, render_back_link};
use crate::Backend;
use crate::operations::{check_accepted, check_reason};
use crate::pages::decide::{ASK, BACK, REASON, SubmittedValues};
use crate::pages::layout::{ErrorPage, HtmlPage};
use crate::pages::locale::Locale;
use crate::pages::redirect_back;
use crate::pages::visitor::Decider;
use crate::pages::words::render_entity_link;

/// Beginning of the names of the inputs for the currency of an amount.
const CURRENCY: &str = "currency.";

/// The most inputs of a form that shows its optional ones at once.
const UNFOLDED_MAX: usize = 6;

/// The sentences to show beside inputs, by path.
type InputProblems = BTreeMap<String, String>;

/// Resolves an exception with the result from its form (`POST /exceptions/done`), or shows the form again with what is wrong.
pub(super) async fn mark_done(
    Decider(visitor): Decider,
    backend: Backend,
    Form(pairs): Form<Vec<(String, String)>>,
) -> Result<Response, ErrorPage> {
    let typed = SubmittedValues::new(pairs);
    let (id, back, reason) = (typed.get("id"), typed.get(BACK), typed.get(REASON));
    check_reason(reason)?;
    let entity = find_entity(&backend, id).await?;
    let open = entity.exceptions.iter().find(|open| open.id == id);
    let open =
        open.ok_or_else(|| HttpProblem::not_found(format!("{id} is not open: it has been dealt with")))?;
    let form = open.result_form.clone().unwrap_or_default();
    let (problems, refusal) = match read_result(&form, &typed) {
        Err(problems) => (problems, None),
        Ok(result) => {
            let result = result.as_ref().map(to_raw_json);
            let ask = InterventionRequest {
                id: id.to_owned(),
                reason: reason.to_owned(),
                result,
                ..InterventionRequest::default()
            };
            match check_accepted(backend.operate.resolve(&visitor.who, ask).await)
                .map(|outcome| outcome.approval)
            {
                Ok(Some(approval)) => return Ok(redirect_back(back, PROPOSED, &approval).into_response()),
                Ok(None) => return Ok(redirect_back(back, "marked", id).into_response()),
                Err(refusal) => (InputProblems::new(), Some(refusal)),
            }
        }
    };
    let content = html! {
        div.narrow {
            p.quiet { (render_back_link(back)) }
            h1 { "Mark as done" }
            p { (render_entity_link(&entity.id)) ": " (describe(&open.summary)) }
            @if let Some(refusal) = &refusal { p.said role="alert" { (describe(refusal.detail())) } }
            div.card { (render_form(open, &form, &typed, &problems)) }
        }
    };
    let status = refusal.map_or(StatusCode::BAD_REQUEST, |refusal| refusal.status());
    Ok(HtmlPage::new("Mark as done", Some(&visitor), &content).with_status(status).into_response())
}

/// Builds the result. Returns `None` if nothing is entered and the process can do without one.
fn read_result(form: &ResultFormInfo, typed: &SubmittedValues) -> Result<Option<Value>, InputProblems> {
    let get = |prefix: &str, input: &ResultInput| typed.get(&format!("{prefix}{}", input.path)).trim();
    if !form.is_awaited && form.inputs.iter().all(|input| get(ASK, input).is_empty()) {
        return Ok(None);
    }
    let (mut values, mut problems) = (Vec::new(), InputProblems::new());
    for input in &form.inputs {
        match read_input(input, get(ASK, input), &get(CURRENCY, input).to_uppercase()) {
            Ok(value) => values.push((&*input.path, value)),
            Err(problem) => drop(problems.insert(input.path.clone(), problem)),
        }
    }
    if problems.is_empty() { Ok(Some(nest(values))) } else { Err(problems) }
}

/// Builds maps from dotted paths. An inner map without any value is left out.
fn nest(values: Vec<(&str, Value)>) -> Value {
    let (mut own, mut inner) = (Vec::new(), BTreeMap::<_, Vec<_>>::new());
    for (path, value) in values {
        match path.split_once('.') {
            Some((first, rest)) => inner.entry(first).or_default().push((rest, value)),
            None => own.push((path, value)),
        }
    }
    inner.retain(|_, values| values.iter().any(|(_, value)| !value.is_null()));
    Value::map(own.into_iter().chain(inner.into_iter().map(|(name, values)| (name, nest(values)))))
}

fn read_input(input: &ResultInput, text: &str, currency: &str) -> Result<Value, String> {
    let locale = Locale::current();
    match (&*input.kind, text) {
        (_, "") if input.is_required => Err("Fill this in: later steps need it.".to_owned()),
        (_, "") => Ok(Value::Null),
        ("bool" | "any", "yes" | "no" | "true" | "false") => Ok(Value::Bool(matches!(text, "yes" | "true"))),
        ("bool", _) => Err("Choose yes or no.".to_owned()),
        ("number", _) => {
            Value::parse_number(&locale.read_number(text, "")?).ok_or_else(|| "Enter a number.".to_owned())
        }
        ("money", _) if find_decimals(currency).is_none() => Err("Enter a currency such as EUR.".to_owned()),
        ("money", _) => Ok(format!("{} {currency}", locale.read_number(text, currency)?).into()),
        ("date", _) => {
            let day = locale.read_day(text).unwrap_or_else(|| text.to_owned());
            let is_day = day.len() == "2026-12-31".len() && Timestamp::parse_date(&day).is_some();
            if is_day {
                Ok(day.into())
            } else {
                Err(format!("Enter a day such as {}.", locale.format_day("2026-12-31")))
            }
        }
        ("json", _) => Value::from_json(text.as_bytes(), text.len())
            .map_err(|error| format!("This is not JSON: {error}.")),
        _ => Ok(text.into()),
    }
}

/// Renders the form with the person's earlier input, if any.
pub(in crate::pages) fn render_form(
    exception: &ExceptionInfo,
    form: &ResultFormInfo,
    typed: &SubmittedValues,
    problems: &InputProblems,
) -> Html {
    let currency = exception.amount.as_ref().map_or("", |amount| &amount.currency);
    let render = |input: &ResultInput| {
        let name = format!("{CURRENCY}{}", input.path);
        html! {
            (render_input(input, form.is_awaited && input.is_required, typed, problems.get(&input.path)))
            @if input.kind == "money" {
                label { "Currency of the " (input.label)
                    input name=(name) value=(if typed.get(&name).is_empty() { currency } else { typed.get(&name) }) maxlength="3";
                }
            }
        }
    };
    let (shown, folded): (Vec<_>, Vec<_>) =
        form.inputs.iter().partition(|input| input.is_required || form.inputs.len() <= UNFOLDED_MAX);
    let is_unfolded = folded.iter().any(|input| !typed.get(&format!("{ASK}{}", input.path)).is_empty());
    html! {
        form.decide method="post" action="/exceptions/done" {
            p.quiet {
                "Use this when you have done it yourself in the other system. It will not be tried again."
                @if !form.is_awaited && !form.inputs.is_empty() { " Leave the values empty if you have none to add." }
            }
            input type="hidden" name="id" value=(exception.id);
            input type="hidden" name=(BACK) value=(typed.get(BACK));
            @for input in shown { (render(input)) }
            @if !folded.is_empty() {
                details open[is_unfolded] {
                    summary { "Optional values" }
                    @for input in folded { (render(input)) }
                }
            }
            label { "What was done, and why?"
                textarea name=(REASON) required rows="2" maxlength="1000" { (typed.get(REASON)) }
                small { "Saved in the audit trail with your name." }
            }
            button { "Mark as done" }
        }
    }
}

fn render_input(
    input: &ResultInput,
    is_required: bool,
    typed: &SubmittedValues,
    problem: Option<&String>,
) -> Html {
    let name = format!("{ASK}{}", input.path);
    html! {
        label {
            (capitalize(&input.label)) @if input.kind == "json" { ", as JSON" } @if !input.is_required { small { " optional" } }
            @if input.kind == "bool" {
                select name=(name) required[is_required] {
                    option value="" { "Choose…" }
                    @for word in ["yes", "no"] { option selected[typed.get(&name) == word] { (word) } }
                }
            } @else {
                input name=(name) value=(typed.get(&name)) required[is_required] maxlength="10000" autocomplete="off"
                    inputmode=[matches!(&*input.kind, "number" | "money").then_some("decimal")] aria-invalid=[problem.map(|_| "true")] autofocus[problem.is_some()]
                    placeholder=[(input.kind == "date").then(|| Locale::current().format_day("2026-12-31"))];
            }
            @if let Some(problem) = problem { span.wrong role="alert" { (problem) } }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(is_awaited: bool, typed: &[(&str, &str)]) -> Result<Option<String>, Vec<String>> {
        let inputs = [
            ("id", "text", true),
            ("sum.total", "money", false),
            ("due", "date", false),
            ("sent", "bool", false),
        ];
        let inputs = inputs.map(|(path, kind, is_required)| ResultInput {
            path: path.into(),
            label: String::new(),
            kind: kind.into(),
            is_required,
        });
        let typed =
            SubmittedValues::new(typed.iter().map(|&(name, text)| (name.into(), text.into())).collect());
        let result = read_result(&ResultFormInfo { is_awaited, inputs: inputs.into() }, &typed);
        result
            .map(|result| Some(to_raw_json(&result?).get().to_owned()))
            .map_err(|problems| problems.into_keys().collect())
    }

    #[test]
    fn each_input_is_read_in_its_type_and_refused_on_its_own() {
        let typed = [
            ("ask.id", "007"),
            ("ask.sum.total", "1,200.50"),
            ("currency.sum.total", "eur"),
            ("ask.sent", "no"),
        ];
        let expected = r#"{"due":null,"id":"007","sent":false,"sum":{"total":"1200.50 EUR"}}"#;
        assert_eq!(read(true, &typed), Ok(Some(expected.to_owned())));
        let typed = [("ask.sum.total", "1.205"), ("currency.sum.total", "EUR"), ("ask.due", "2026-02-30")];
        assert_eq!(read(false, &typed).unwrap_err(), ["due", "id", "sum.total"]);
        assert_eq!(read(true, &[]).unwrap_err(), ["id"]);
        assert_eq!(read(false, &[]), Ok(None));
    }
}
