//! Bulk decisions: one form that decides many exceptions. Each of them is decided by itself, and only if nothing has changed since the form was made.

use std::collections::BTreeMap;
use std::time::Duration;

use axum::extract::Form;
use futures::{StreamExt as _, stream};
use maud::{Markup, html};
use serde_json::value::RawValue;
use syncline_api::{
    DecideRequest, DecisionChoice, EntityInfo, ExceptionInfo, InputField, InterventionRequest, MessageOutcome,
};
use syncline_base::clock::{Moment, SystemClock};
use syncline_base::problem::HttpProblem;

use super::format::{format_number, money};
use super::{MANY_MAX, find_entity, render_back_link};
use crate::Backend;
use crate::extractors::{FILTER, QueryParams};
use crate::operations::{check_accepted, check_reason, to_problem};
use crate::pages::decide::{self, BACK};
use crate::pages::layout::{ErrorPage, HtmlPage};
use crate::pages::visitor::{Decider, Visitor};
use crate::pages::words::render_entity_link as entity_link;

/// Maximum number of concurrent reads of records, and of concurrent decisions.
const AT_ONCE: usize = 50;

/// No decision begins after this time: the node would end the request before the answer.
const BEGIN_WITHIN: Duration = Duration::from_secs(6);

/// Beginnings of the names of inputs: corrections and values that a choice asks for, as text and as JSON.
const SET: &str = "set.";
const SET_JSON: &str = "set-json.";
const ASK: &str = "ask.";
const ASK_JSON: &str = "ask-json.";

/// Choices for exceptions that have none of their own.
const RETRY: &str = "Try again";
const RESOLVE: &str = "Mark as done";

/// An exception with the data needed to decide it.
struct ChosenException {
    exception: ExceptionInfo,
    /// The newest record of its entity.
    seen: u64,
}

/// `GET /exceptions/many?cause=…`: the form for the exceptions of a filter, the oldest first.
pub(super) async fn show(
    Decider(visitor): Decider,
    backend: Backend,
    mut params: QueryParams,
) -> Result<HtmlPage, ErrorPage> {
    let query = params.take_exception_query(MANY_MAX);
    params.finish(FILTER)?;
    let inbox = backend.operate.inbox(&visitor.who, &query, MANY_MAX).await.map_err(to_problem)?;
    let items = inbox.groups.into_iter().flat_map(|group| group.items).take(MANY_MAX);
    let ids = items.map(|exception| exception.id).collect();
    render(&backend, &visitor, ids, &super::to_address(&query)).await
}

/// `POST /exceptions/many`: the form for the exceptions that are ticked in the list.
pub(super) async fn show_selected(
    Decider(visitor): Decider,
    backend: Backend,
    Form(pairs): Form<Vec<(String, String)>>,
) -> Result<HtmlPage, ErrorPage> {
    let ids = pairs.iter().filter(|(name, _)| name == "id").take(MANY_MAX).map(|(_, id)| id.clone());
    let ids: Vec<String> = ids.collect();
    let back = pairs.iter().find(|(name, _)| name == BACK).map_or("", |(_, back)| back);
    if ids.is_empty() {
        return Err(HttpProblem::bad_request("no exception is selected; tick some in the list").into());
    }
    render(&backend, &visitor, ids, back).await
}

async fn render(
    backend: &Backend,
    visitor: &Visitor,
    ids: Vec<String>,
    address: &str,
) -> Result<HtmlPage, ErrorPage> {
    let read = stream::iter(ids).map(|id| async move {
        let entity = find_entity(backend, &id).await?;
        let mut member = find_member(entity, &id);
        if let Some(member) = &mut member {
            let exceptions = std::slice::from_mut(&mut member.exception);
            backend.operate.hide_forbidden_choices(&visitor.who, exceptions).await;
        }
        Ok::<_, HttpProblem>(member)
    });
    let read: Vec<_> = read.buffered(AT_ONCE).collect().await;
    let members: Vec<ChosenException> =
        read.into_iter().collect::<Result<Vec<_>, _>>()?.into_iter().flatten().collect();
    let content = html! {
        link rel="stylesheet" href="/inbox.css";
        p.quiet { (render_back_link(address)) }
        @if members.is_empty() { h1 { "Nothing to decide" } p { "These exceptions have been dealt with." } }
        @else { (render_form(&members, address)) }
    };
    Ok(HtmlPage::new("Decide several exceptions", Some(visitor), &content))
}

fn find_member(entity: EntityInfo, id: &str) -> Option<ChosenException> {
    let seen = entity.seq;
    let exception = entity.exceptions.into_iter().find(|exception| exception.id == id)?;
    Some(ChosenException { exception, seen })
}

/// Returns the choices that every exception offers; none if some have no form.
fn find_common_choices(members: &[ChosenException]) -> Vec<&DecisionChoice> {
    let offers = |member: &ChosenException, name: &str| {
        let form = member.exception.form.as_ref();
        form.is_some_and(|form| form.choices.iter().any(|choice| choice.name == name))
    };
    let first = members.first().and_then(|member| member.exception.form.as_ref());
    let choices = first.into_iter().flat_map(|form| &form.choices);
    choices.filter(|choice| members.iter().all(|member| offers(member, &choice.name))).collect()
}

fn render_form(members: &[ChosenException], address: &str) -> Markup {
    let choices = find_common_choices(members);
    let first = members[0].exception.form.as_ref();
    let corrects = choices.iter().any(|choice| choice.corrects);
    let fields = first.into_iter().flat_map(|form| &form.fields).filter(|_| corrects);
    let asks: BTreeMap<&str, &InputField> = choices
        .iter()
        .flat_map(|choice| &choice.asks)
        .filter(|ask| ask.path != "reason")
        .map(|ask| (&*ask.path, ask))
        .collect();
    let find_forbidden = |kind: &str| members.iter().find_map(|member| member.exception.forbidden.get(kind));
    let forms: Vec<_> = members.iter().filter_map(|member| member.exception.form.as_ref()).collect();
    let may_retry = find_forbidden("retry").is_none()
        && forms.iter().all(|form| form.choices.iter().any(|choice| choice.does == "retry"));
    // A hold cannot be marked as done.
    let may_resolve = find_forbidden("resolve").is_none() && forms.is_empty();
    let why = find_forbidden("decide").or_else(|| find_forbidden("retry"));
    let why = why.map_or("they have no choice in common", String::as_str);
    html! {
        h1 { "One decision for " (format_number(members.len() as u64)) @if members.len() == 1 { " exception" } @else { " exceptions" } }
        form.split method="post" action="/exceptions/many/decide" {
            input type="hidden" name=(BACK) value=(address);
            div.card.decide {
                @for field in fields { (render_input(field, (SET, SET_JSON), "Leave as it is")) }
                @for ask in asks.values() { (render_input(ask, (ASK, ASK_JSON), "")) }
                label { "Reason" textarea name="reason" rows="2" maxlength="1000" {} small { "Saved in the audit trail of each, with your name." } }
                @if choices.is_empty() && !may_retry && !may_resolve { p.said { "You cannot decide these together: " (why) } }
                p.buttons {
                    @for (place, choice) in choices.iter().enumerate() {
                        button.second[place > 0] name="choice" value=(choice.name) { (choice.name) }
                    }
                    @if choices.is_empty() {
                        @if may_retry { button name="choice" value=(RETRY) { (RETRY) } }
                        @if may_resolve { button.second name="choice" value=(RESOLVE) { (RESOLVE) } }
                    }
                    input type="hidden" name="way" value=(if choices.is_empty() { "" } else { "choice" });
                }
            }
            section.card.inbox {
                h2.first { "About these" }
                table { tbody { @for member in members { (render_row(member)) } } }
            }
        }
    }
}

fn render_row(ChosenException { exception, seen }: &ChosenException) -> Markup {
    let (_, key) = exception.entity.split_once('/').unwrap_or(("", &exception.entity));
    html! {
        tr {
            td.tick { input type="checkbox" name="each" value=(format!("{seen} {}", exception.id)) checked aria-label=(format!("Include {key}")); }
            td { a.key href=(decide::path(&exception.id)) { (key) } " " span.quiet { (exception.summary) } }
            td.num { @if let Some(amount) = &exception.amount { (money(amount)) } }
        }
    }
}

/// Renders the input for one value of all exceptions. Values to choose are sent as JSON, so that they keep their type.
fn render_input(field: &InputField, (as_text, as_json): (&str, &str), nothing: &str) -> Markup {
    let options: Vec<(&str, &str)> = match &*field.kind {
        _ if !field.choices.is_empty() => {
            field.choices.iter().map(|option| (option.value.get(), &*option.label)).collect()
        }
        "bool" => vec![("true", "yes"), ("false", "no")],
        _ => Vec::new(),
    };
    html! {
        label { (field.label)
            @if options.is_empty() {
                input name=(format!("{as_text}{}", field.path)) placeholder=(nothing) maxlength="10000" autocomplete="off";
            } @else {
                select name=(format!("{as_json}{}", field.path)) {
                    option value="" { @if nothing.is_empty() { "Choose…" } @else { (nothing) } }
                    @for (value, label) in options { option value=(value) { (label) } }
                }
            }
            @if !field.help.is_empty() { small { (field.help) } }
        }
    }
}

/// The results of a decision about many.
#[derive(Default)]
struct BulkResults {
    moved_on: u64,
    /// Number of decisions that a second person must approve first.
    proposed: u64,
    under_way: u64,
    /// Exceptions that need another decision: id and reason.
    again: Vec<(String, String)>,
    /// Exceptions that were not decided: id and reason.
    refused: Vec<(String, String)>,
}

/// Applies one decision to many exceptions (`POST /exceptions/many/decide`).
pub(super) async fn decide(
    Decider(visitor): Decider,
    backend: Backend,
    Form(pairs): Form<Vec<(String, String)>>,
) -> Result<HtmlPage, ErrorPage> {
    Ok(decide_each(&backend, &visitor, &BulkDecision::read(&pairs)?).await)
}

/// Retries exceptions, and returns the page with the results. `back` is the filter of the inbox to which it leads.
pub(super) async fn retry_each(
    backend: &Backend,
    visitor: &Visitor,
    ids: Vec<String>,
    reason: &str,
    back: &str,
) -> HtmlPage {
    // Only a choice is compared with the record that the person saw.
    let each = ids.into_iter().map(|id| (0, id)).collect();
    decide_each(
        backend,
        visitor,
        &BulkDecision { each, choice: RETRY, reason, back, ..BulkDecision::default() },
    )
    .await
}

async fn decide_each(backend: &Backend, visitor: &Visitor, wish: &BulkDecision<'_>) -> HtmlPage {
    let began = Moment::now(&SystemClock);
    let decided = stream::iter(wish.each.clone()).map(|(seen, id)| async move {
        if began.age(&SystemClock) > BEGIN_WITHIN {
            return (id, Err("it was not its turn yet; decide the rest again".to_owned()));
        }
        let outcome = wish.decide_one(backend, visitor, seen, &id).await;
        (id, outcome.map_err(|problem| problem.detail().to_owned()))
    });
    let mut results = BulkResults::default();
    let mut decided = std::pin::pin!(decided.buffer_unordered(AT_ONCE));
    while let Some((id, outcome)) = decided.next().await {
        results.add(&id, outcome);
    }
    HtmlPage::new("Decided", Some(visitor), &results.render(wish.back))
}

/// A decision to apply to many exceptions.
#[derive(Default)]
struct BulkDecision<'f> {
    /// The exceptions, each with the newest record that the person saw.
    each: Vec<(u64, String)>,
    choice: &'f str,
    /// True if the choice is one of the hold, not a plain retry.
    is_choice: bool,
    reason: &'f str,
    set: BTreeMap<String, Box<RawValue>>,
    data: BTreeMap<String, Box<RawValue>>,
    back: &'f str,
}

impl<'f> BulkDecision<'f> {
    fn read(pairs: &'f [(String, String)]) -> Result<Self, HttpProblem> {
        let get =
            |name: &str| pairs.iter().find(|(own, _)| own == name).map_or("", |(_, value)| value.trim());
        let each = pairs.iter().filter(|(name, _)| name == "each").map(|(_, value)| {
            let (seen, id) = value.split_once(' ')?;
            Some((seen.parse().ok()?, id.to_owned()))
        });
        let each: Option<Vec<_>> = each.take(MANY_MAX).collect();
        let each = each.filter(|each| !each.is_empty());
        let wish = Self {
            each: each
                .ok_or_else(|| HttpProblem::bad_request("no exception is selected; tick at least one"))?,
            choice: get("choice"),
            is_choice: get("way") == "choice",
            reason: get("reason"),
            set: read_values(pairs, SET, SET_JSON)?,
            data: read_values(pairs, ASK, ASK_JSON)?,
            back: get(BACK),
        };
        if !wish.is_choice {
            check_reason(wish.reason)?;
        }
        Ok(wish)
    }

    /// Decides one exception.
    async fn decide_one(
        &self,
        backend: &Backend,
        visitor: &Visitor,
        seen: u64,
        id: &str,
    ) -> Result<MessageOutcome, HttpProblem> {
        let (id, reason, who) = (id.to_owned(), self.reason.to_owned(), &visitor.who);
        let operate = &backend.operate;
        if self.is_choice {
            let (set, data) = (self.set.clone(), self.data.clone());
            let ask = DecideRequest { id, choice: self.choice.to_owned(), seen, reason, set, data };
            return check_accepted(operate.decide(who, ask).await);
        }
        let intervention = InterventionRequest { id, reason, ..InterventionRequest::default() };
        check_accepted(match self.choice {
            RESOLVE => operate.resolve(who, intervention).await,
            _ => operate.retry(who, intervention).await,
        })
    }
}

/// Reads the values that were typed or chosen; empty ones are left out.
fn read_values(
    pairs: &[(String, String)],
    as_text: &str,
    as_json: &str,
) -> Result<BTreeMap<String, Box<RawValue>>, HttpProblem> {
    let mut values = BTreeMap::new();
    for (name, value) in pairs.iter().filter(|(_, value)| !value.trim().is_empty()) {
        let read = if let Some(path) = name.strip_prefix(as_text) {
            let json = serde_json::Value::from(value.trim()).to_string();
            (path, RawValue::from_string(json))
        } else if let Some(path) = name.strip_prefix(as_json) {
            (path, RawValue::from_string(value.clone()))
        } else {
            continue;
        };
        let json =
            read.1.map_err(|error| HttpProblem::bad_request(format!("`{name}` is not JSON: {error}")))?;
        values.insert(read.0.to_owned(), json);
    }
    Ok(values)
}

impl BulkResults {
    fn add(&mut self, id: &str, outcome: Result<MessageOutcome, String>) {
        match outcome {
            Err(why) => self.refused.push((id.to_owned(), why)),
            Ok(MessageOutcome { again: Some(again), .. }) => self.again.push((again.exception, again.reason)),
            Ok(outcome) if outcome.approval.is_some() => self.proposed += 1,
            Ok(outcome) if outcome.under_way => self.under_way += 1,
            Ok(_) => self.moved_on += 1,
        }
    }

    /// Returns a sentence such as `24 decided: 20 moved on, 4 are on hold again`.
    fn describe(&self) -> String {
        let again = self.again.len() as u64;
        let are = |count: u64, what: &str| {
            (count > 0).then(|| format!("{count} {} {what}", if count == 1 { "is" } else { "are" }))
        };
        let moved_on = (self.moved_on > 0).then(|| format!("{} moved on", self.moved_on));
        let fates = [
            moved_on,
            are(self.proposed, "waiting for a second person"),
            are(self.under_way, "waiting for a system"),
            are(again, "on hold again"),
        ];
        let fates: Vec<String> = fates.into_iter().flatten().collect();
        let decided = self.moved_on + self.proposed + self.under_way + again;
        let fates = if fates.is_empty() { String::new() } else { format!(": {}", fates.join(", ")) };
        let refused = match self.refused.len() {
            0 => String::new(),
            count => format!(". Not decided: {count}"),
        };
        format!("{decided} decided{fates}{refused}")
    }

    fn render(&self, back: &str) -> Markup {
        let list = |title: &str, all: &[(String, String)]| {
            html! {
                @if !all.is_empty() {
                    section.card {
                        h2.first { (title) }
                        ul { @for (id, why) in all {
                            li { (entity_link(id.rsplit_once('#').map_or(&**id, |(entity, _)| entity))) ": " (why) " " a href=(decide::path(id)) { "Open" } }
                        } }
                    }
                }
            }
        };
        let is_done = self.again.is_empty() && self.refused.is_empty();
        html! {
            h1 { "Decided" }
            p.done.again[!is_done] role="status" { (self.describe()) "." }
            (list("On hold again", &self.again))
            (list("Not decided", &self.refused))
            p { (render_back_link(back)) }
        }
    }
}

#[cfg(test)]
mod tests {
    use syncline_api::ReopenedException;

    use super::*;

    #[test]
    fn the_result_says_how_many_moved_on() {
        let mut results = BulkResults::default();
        let done = MessageOutcome::default;
        let again = ReopenedException { exception: "order/A#2".into(), reason: "blocked".into() };
        for outcome in [Ok(done()), Ok(done()), Ok(MessageOutcome { again: Some(again), ..done() })] {
            results.add("order/A#1", outcome);
        }
        assert_eq!(results.describe(), "3 decided: 2 moved on, 1 is on hold again");
        results.add("order/B#1", Ok(MessageOutcome { under_way: true, ..done() }));
        results.add("order/D#1", Ok(MessageOutcome { approval: Some("1a2b".to_owned()), ..done() }));
        results.add("order/C#1", Err("anna has decided this already".to_owned()));
        let said = "5 decided: 2 moved on, 1 is waiting for a second person, 1 is waiting for a system, 1 is on hold again. Not decided: 1";
        assert_eq!(results.describe(), said);
    }
}
