//! Applies one decision to many exceptions. Each of them is decided by itself, and only if nothing has changed since the form was made.

use std::collections::BTreeMap;
use std::time::Duration;

use axum::extract::Form;
use axum::http::StatusCode;
use futures::{StreamExt as _, stream};
use maud::{Html, html};
use serde_json::value::RawValue;
use syncline_api::{
    DecideRequest, DecisionKind, DecisionPreview, InputField, InterventionRequest, MessageOutcome, Money,
    NewestRetryRequest,
};
use syncline_base::clock::{Moment, SystemClock};
use syncline_base::problem::HttpProblem;
use syncline_model::value::Value;

use super::{ASK_JSON, AT_ONCE, ChosenException, RESOLVE, RETRY, SET_JSON, load_members, render};
use crate::Backend;
use crate::debugging::find_debugging;
use crate::operations::{check_accepted, check_reason, to_problem};
use crate::pages::decide::{self, ASK, BACK, CONFIRMED, SET, SubmittedValues, render_confirm_form, to_json};
use crate::pages::inbox::format::format_sums;
use crate::pages::inbox::{MANY_MAX, render_back_link};
use crate::pages::layout::{ErrorPage, HtmlPage};
use crate::pages::locale::localize;
use crate::pages::visitor::{Decider, Visitor};
use crate::pages::words::render_entity_link as entity_link;

/// No decision begins after this time: the node would end the request before the answer.
const BEGIN_WITHIN: Duration = Duration::from_secs(6);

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
pub(in crate::pages) async fn decide(
    Decider(visitor): Decider,
    backend: Backend,
    Form(pairs): Form<Vec<(String, String)>>,
) -> Result<HtmlPage, ErrorPage> {
    let mut wish = BulkDecision::read(&pairs)?;
    if !wish.is_choice {
        return Ok(decide_each(&backend, &visitor, &wish).await);
    }
    let ids = wish.each.iter().map(|(_, id)| id.clone()).collect();
    let members = load_members(&backend, &visitor, ids).await?;
    let typed = SubmittedValues::new(pairs.clone());
    if let Err(problem) = wish.read_inputs(&pairs, &members) {
        return Ok(render(&visitor, &members, &typed, Some(&problem)).with_status(StatusCode::BAD_REQUEST));
    }
    let forms = members.iter().filter_map(|member| member.exception.form.as_ref());
    let confirms =
        forms.flat_map(|form| &form.choices).any(|choice| choice.confirms && choice.name == wish.choice);
    Ok(match typed.get(CONFIRMED) {
        "no" => render(&visitor, &members, &typed, None),
        answer if answer == "yes" || !confirms => decide_each(&backend, &visitor, &wish).await,
        _ => ask_first(&backend, &visitor, &wish, &pairs).await,
    })
}

/// Asks for confirmation, with the totals by currency and the sentence of each. Those that would be refused are left out.
async fn ask_first(
    backend: &Backend,
    visitor: &Visitor,
    wish: &BulkDecision<'_>,
    pairs: &[(String, String)],
) -> HtmlPage {
    let previews = stream::iter(wish.each.clone()).map(|(seen, id)| async move {
        let ask = wish.to_ask(seen, &id);
        (seen, id, backend.operate.preview(&visitor.who.0, DecisionKind::Choice, &ask).await)
    });
    let (mut each, mut taken, mut refused) = (Vec::new(), Vec::new(), Vec::new());
    for (seen, id, preview) in previews.buffered(AT_ONCE).collect::<Vec<_>>().await {
        match preview {
            Ok(preview) => {
                each.push(format!("{seen} {id}"));
                taken.push(preview.unwrap_or(DecisionPreview { text: id, amount: None }));
            }
            Err(refusal) => refused.push((id, to_problem(refusal).detail().to_owned())),
        }
    }
    if taken.is_empty() {
        let results = BulkResults { refused, ..BulkResults::default() };
        return HtmlPage::new("Not decided", Some(visitor), &results.render(wish.back));
    }
    let totals = format_sums(&sum_by_currency(&taken));
    let totals = if totals.is_empty() { totals } else { format!(" · {totals}") };
    let what = format!("{} for {}{totals}", wish.choice, taken.len());
    let question = html! {
        p.sentence { (what) }
        ul { @for preview in &taken { li { (localize(&preview.text)) } } }
        (render_problems("Left out", &refused))
    };
    let others = pairs.iter().filter(|(name, _)| name != "each").map(|(name, value)| (&**name, &**value));
    let pairs = others.chain(each.iter().map(|one| ("each", &**one)));
    HtmlPage::new(
        "Please confirm",
        Some(visitor),
        &render_confirm_form("/exceptions/many/decide", pairs, &question, &what),
    )
}

fn sum_by_currency(previews: &[DecisionPreview]) -> Vec<Money> {
    let mut sums = BTreeMap::new();
    for money in previews.iter().filter_map(|preview| preview.amount.as_ref()) {
        if let Some(amount) = Value::parse_decimal(&money.value) {
            let sum = sums.get(&money.currency).map_or(amount, |sum| amount.saturating_add(*sum));
            sums.insert(money.currency.clone(), sum);
        }
    }
    sums.into_iter().map(|(currency, sum)| Money { value: sum.to_string(), currency }).collect()
}

/// Retries exceptions, and returns the page with the results. `back` is the filter of the inbox to which it leads.
pub(in crate::pages) async fn retry_each(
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

/// Like [`retry_each`], on this newest version of their process.
pub(in crate::pages) async fn retry_each_on_newest(
    backend: &Backend,
    visitor: &Visitor,
    ids: Vec<String>,
    (reason, version): (&str, u32),
    back: &str,
) -> HtmlPage {
    let each = ids.into_iter().map(|id| (0, id)).collect();
    decide_each(
        backend,
        visitor,
        &BulkDecision { each, newest: Some(version), reason, back, ..BulkDecision::default() },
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
    /// The version, for a retry on the newest one.
    newest: Option<u32>,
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
            back: get(BACK),
            ..Self::default()
        };
        if !wish.is_choice {
            check_reason(wish.reason)?;
        }
        Ok(wish)
    }

    /// Reads the corrections and the values that the choice asks for, by the types that the exceptions' forms give them.
    fn read_inputs(&mut self, pairs: &[(String, String)], members: &[ChosenException]) -> Result<(), String> {
        let forms = members.iter().filter_map(|member| member.exception.form.as_ref());
        let choices =
            forms.clone().flat_map(|form| &form.choices).filter(|choice| choice.name == self.choice);
        let asks: Vec<&InputField> = choices.flat_map(|choice| &choice.asks).collect();
        let fields: Vec<&InputField> = forms.flat_map(|form| &form.fields).collect();
        self.set = read_values(pairs, (SET, SET_JSON), &fields)?;
        self.data = read_values(pairs, (ASK, ASK_JSON), &asks)?;
        Ok(())
    }

    fn to_ask(&self, seen: u64, id: &str) -> DecideRequest {
        let (choice, reason) = (self.choice.to_owned(), self.reason.to_owned());
        DecideRequest {
            id: id.to_owned(),
            choice,
            seen,
            reason,
            set: self.set.clone(),
            data: self.data.clone(),
        }
    }

    /// Decides one exception.
    async fn decide_one(
        &self,
        backend: &Backend,
        visitor: &Visitor,
        seen: u64,
        id: &str,
    ) -> Result<MessageOutcome, HttpProblem> {
        let (operate, who) = (&backend.operate, &visitor.who);
        if self.is_choice {
            return check_accepted(operate.decide(who, self.to_ask(seen, id)).await);
        }
        let (id, reason) = (id.to_owned(), self.reason.to_owned());
        if self.newest.is_some() {
            let ask = NewestRetryRequest { id, reason, version: self.newest };
            return check_accepted(find_debugging(backend)?.retry_on_newest(who, ask).await);
        }
        let intervention = InterventionRequest { id, reason, ..InterventionRequest::default() };
        check_accepted(match self.choice {
            RESOLVE => operate.resolve(who, intervention).await,
            _ => operate.retry(who, intervention).await,
        })
    }
}

/// Reads the values that were typed or chosen; empty ones are left out. A typed one must fit the input of every exception.
fn read_values(
    pairs: &[(String, String)],
    (as_text, as_json): (&str, &str),
    fields: &[&InputField],
) -> Result<BTreeMap<String, Box<RawValue>>, String> {
    let mut values = BTreeMap::new();
    for (name, value) in pairs.iter().filter(|(_, value)| !value.trim().is_empty()) {
        if let Some(path) = name.strip_prefix(as_json) {
            let json = RawValue::from_string(value.clone());
            values.insert(path.to_owned(), json.map_err(|error| format!("`{name}` is not JSON: {error}"))?);
        } else if let Some(path) = name.strip_prefix(as_text) {
            let mut json = to_json(&InputField::default(), value.trim())?;
            for field in fields.iter().filter(|field| field.path == path) {
                json =
                    to_json(field, value.trim()).map_err(|problem| format!("{}: {problem}", field.label))?;
            }
            values.insert(path.to_owned(), json);
        }
    }
    Ok(values)
}

/// Renders exceptions, each with a reason.
fn render_problems(title: &str, all: &[(String, String)]) -> Html {
    html! {
        @if !all.is_empty() {
            section.card {
                h2.first { (title) }
                ul { @for (id, why) in all {
                    li { (entity_link(id.rsplit_once('#').map_or(&**id, |(entity, _)| entity))) ": " (super::super::format::describe(why)) " " a href=(decide::path(id)) { "Open" } }
                } }
            }
        }
    }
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

    fn render(&self, back: &str) -> Html {
        let is_done = self.again.is_empty() && self.refused.is_empty();
        html! {
            h1 { "Decided" }
            p.done.again[!is_done] role="status" { (self.describe()) "." }
            (render_problems("On hold again", &self.again))
            (render_problems("Not decided", &self.refused))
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
