//! The parts of a customer's or an item's page: its values in each system, its balance, and the undoing of its changes.

use std::collections::BTreeSet;

use axum::Router;
use axum::extract::Form;
use axum::response::Redirect;
use axum::routing::get;
use maud::{Html, html};
use serde::Deserialize;
use syncline_api::{RecordCopy, UndoRequest};
use syncline_base::problem::HttpProblem;
use syncline_model::id::EntityId;

use super::layout::{ErrorPage, HtmlPage};
use super::locale::Locale;
use super::visitor::{Decider, Visitor};
use super::words::{encode, entity_path, render_entity_link, to_words};
use crate::extractors::QueryParams;
use crate::finance::find_finance;
use crate::operations::to_problem;
use crate::{Backend, ConsoleState};

/// The periods whose changes can be undone.
const PERIODS: [(&str, &str); 4] =
    [("1h", "The last hour"), ("1d", "The last day"), ("7d", "The last week"), ("30d", "The last 30 days")];

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new().route("/undo", get(preview_undo).post(undo))
}

pub(super) fn name_field(path: &str) -> String {
    super::document::capitalize(&to_words(&path.replace('.', " ")))
}

/// Renders the values side by side, with those marked that differ from the first copy's.
pub(super) fn render_copies(id: &str, copies: &[RecordCopy], may_decide: bool) -> Html {
    let mut paths =
        Vec::from_iter(copies.iter().flat_map(|copy| copy.values.keys()).collect::<BTreeSet<_>>());
    paths.sort_by_key(|path| (path.contains('.'), *path != "name"));
    html! {
        @if let Some(own) = copies.first() {
            section {
                div.top { h2 { "In every system" } @if may_decide { a href={ "/undo?record=" (encode(id)) } { "Undo changes…" } } }
                div.wide tabindex="0" role="group" aria-label="Values by system" { table.copies {
                    thead { tr { th scope="col" { "Field" } @for copy in copies { th scope="col" {
                        (copy.system) " " small { (copy.id) }
                        @if !matches!(&*copy.status, "" | "in_sync") { " " span.pill.warn { (name_field(&copy.status)) } }
                    } } } }
                    tbody { @for path in paths { tr {
                        th scope="row" { (name_field(path)) }
                        @for copy in copies { td { @match copy.values.get(path) {
                            None => {},
                            Some(value) if value.is_empty() => mark { "Not set" },
                            Some(value) if own.values.get(path) == Some(value) => (value),
                            Some(value) => mark { (value) },
                        } } }
                    } } }
                } }
            }
        }
    }
}

/// Renders what a customer owes; nothing for other records.
pub(super) async fn render_balance(backend: &Backend, id: &EntityId) -> Html {
    let Ok(finance) = find_finance(backend) else { return Html::default() };
    let format = |amount: &str, currency: &str| Locale::current().format_money(amount, currency);
    html! {
        @match finance.read_balance(id).await {
            Err(refusal) => p.notice { "The balance cannot be shown now: " (super::plain::render_plain(&refusal.to_string())) },
            Ok(tables) if tables.is_empty() => {},
            Ok(tables) => section {
                h2 { "Balance" }
                dl.card.pairs { @for table in &tables { div {
                    dt { "Open in " (table.system) }
                    @if let Some(total) = table.total.amounts.last() {
                        dd { strong { (format(total, &table.currency)) } }
                        dd { @for number in table.customers.iter().flat_map(|row| &row.invoices) { a href={ "/search?q=" (encode(number)) } { (number) } " " } }
                    } @else { dd { "Nothing" } }
                } } }
            },
        }
    }
}

#[derive(Deserialize)]
struct UndoForm {
    record: String,
    since: String,
    reason: Option<String>,
}

impl UndoForm {
    fn into_request(self) -> Result<(EntityId, UndoRequest), HttpProblem> {
        let id =
            EntityId::parse(&self.record).map_err(|error| HttpProblem::bad_request(error.to_string()))?;
        let ask = UndoRequest {
            key: Some(id.key().to_owned()),
            since: self.since,
            reason: self.reason,
            ..UndoRequest::default()
        };
        Ok((id, ask))
    }
}

async fn preview_undo(
    visitor: Visitor,
    backend: Backend,
    mut params: QueryParams,
) -> Result<HtmlPage, ErrorPage> {
    let record = params.take_text("record").unwrap_or_default();
    let since = params.take_text("since").unwrap_or_else(|| PERIODS[1].0.to_owned());
    params.finish("record, since")?;
    let (id, ask) = UndoForm { record: record.clone(), since: since.clone(), reason: None }.into_request()?;
    let values = backend.operate.undo_changes(&visitor.who, id.kind(), ask).await.map_err(to_problem)?.items;
    let content = html! {
        h1 { "Undo changes" }
        p { "The values that were overwritten in " (render_entity_link(&record)) " go back to all its systems." }
        p.buttons { @for (period, name) in PERIODS {
            a.button.second href={ "/undo?record=" (encode(&record)) "&since=" (period) } aria-current=[(period == since).then_some("true")] { (name) }
        } }
        @if values.is_empty() { p.empty { "Nothing was overwritten in this time." } } @else {
            div.wide { table {
                thead { tr { th scope="col" { "Field" } th scope="col" { "Now" } th scope="col" { "Goes back to" } } }
                tbody { @for value in &values { tr {
                    th scope="row" { (name_field(&value.field)) }
                    td { (value.written) }
                    td {
                        @if value.status != "restorable" { span.quiet { (name_field(&value.status)) } }
                        @else if value.before.is_empty() { span.quiet { "Empty" } } @else { (value.before) }
                    }
                } } }
            } }
            @if visitor.may_decide { form.card method="post" action="/undo" {
                input type="hidden" name="record" value=(record);
                input type="hidden" name="since" value=(since);
                label { "Reason" input name="reason" required; }
                p { button { "Undo" } }
            } }
        }
    };
    Ok(HtmlPage::new("Undo changes", Some(&visitor), &content))
}

async fn undo(
    Decider(visitor): Decider,
    backend: Backend,
    Form(form): Form<UndoForm>,
) -> Result<Redirect, ErrorPage> {
    let (id, ask) = UndoForm { reason: Some(form.reason.unwrap_or_default()), ..form }.into_request()?;
    let done = backend.operate.undo_changes(&visitor.who, id.kind(), ask).await.map_err(to_problem)?.items;
    if let Some(refused) = done.into_iter().find(|value| !value.problem.is_empty()) {
        return Err(to_problem(syncline_api::Refusal::Conflict(refused.problem)).into());
    }
    Ok(Redirect::to(&entity_path(&id.to_string())))
}
