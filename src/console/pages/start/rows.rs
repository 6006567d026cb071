//! The step in which an admin accepts or corrects the taxes and accounts that are proposed from the systems' lists.

use std::time::Duration;

use axum::extract::Form;
use axum::http::Uri;
use axum::response::{IntoResponse as _, Redirect, Response};
use maud::{Html, html};
use serde::{Deserialize, Serialize};
use syncline_api::{
    LookupKind, LookupRow, LookupTable, MappingChoice, Refusal, RowCells, RowChange, RowState,
    SystemConnection, SystemTables, TableQuery,
};
use syncline_base::problem::HttpProblem;

use super::{ORDERS_PATH, ROWS_PATH, SetupProgress, StartAnswer, follow_form, to_response};
use crate::Backend;
use crate::pages::connection::{render_problem, render_wait};
use crate::pages::layout::ErrorPage;
use crate::pages::visitor::{Decider, Visitor};
use crate::pages::words::encode;

/// The time for which a request waits for the lists, within `http.request_timeout`.
const LISTS_WAIT: Duration = Duration::from_secs(6);

/// The name of a row's list in the form.
#[derive(Debug, Serialize, Deserialize)]
struct RowField {
    table: String,
    key: RowCells,
    column: String,
    /// The value in force.
    saved: String,
    /// True if the row goes when no value is chosen.
    is_removable: bool,
}

impl RowField {
    fn into_change(mut self, value: String) -> Option<RowChange> {
        let is_removed = self.is_removable && value.is_empty();
        if value == self.saved {
            return None;
        }
        self.key.extend((!is_removed).then_some((self.column, value)));
        Some(RowChange { table: self.table, cells: self.key, is_removed })
    }
}

pub(super) async fn show(visitor: Visitor, backend: Backend) -> StartAnswer {
    let progress = SetupProgress::read_for(ROWS_PATH, &visitor, &backend).await?;
    Ok(progress.render(&visitor, ROWS_PATH, None, &render_form(&visitor, &progress, &backend, &[]).await?))
}

pub(super) async fn save(
    Decider(visitor): Decider,
    backend: Backend,
    uri: Uri,
    Form(form): Form<Vec<(String, String)>>,
) -> StartAnswer {
    let progress = SetupProgress::read_for(ROWS_PATH, &visitor, &backend).await?;
    let mut changes = Vec::new();
    for (name, value) in &form {
        let odd = |_odd| ErrorPage::from(HttpProblem::bad_request("the form names no row")).into_response();
        changes.extend(serde_json::from_str::<RowField>(name).map_err(odd)?.into_change(value.clone()));
    }
    let Some(tables) = backend.operate.tables().filter(|_| !changes.is_empty()) else {
        return Ok(Redirect::to(ORDERS_PATH).into_response());
    };
    match follow_form(tables.save_rows(&visitor.who, &changes).await, &uri, ORDERS_PATH) {
        Ok(answer) => Ok(answer),
        Err(why) => Err(progress.render(
            &visitor,
            ROWS_PATH,
            Some(&why),
            &render_form(&visitor, &progress, &backend, &form).await?,
        )),
    }
}

/// `typed` is a form that was refused.
async fn render_form(
    visitor: &Visitor,
    progress: &SetupProgress<'_>,
    backend: &Backend,
    typed: &[(String, String)],
) -> Result<Html, Response> {
    let (operate, systems) = (backend.operate.clone(), progress.run.systems.clone());
    // It goes on after the request, and the node keeps the lists for the next one.
    let reading = tokio::spawn(async move {
        let mut all = Vec::new();
        let Some(tables) = operate.tables() else { return Ok(all) };
        for system in systems {
            all.push(tables.read_tables(&TableQuery { system, ..TableQuery::default() }).await?);
        }
        Ok(all)
    });
    let Ok(read) = tokio::time::timeout(LISTS_WAIT, reading).await else {
        return Err(render_wait(visitor, "Syncline reads your systems’ lists."));
    };
    let read = read.unwrap_or_else(|error| Err(Refusal::Broken(error.to_string()))).map_err(to_response)?;
    let all: Vec<_> = progress.connections.iter().zip(read).collect();
    Ok(html! {
        form.stack method="post" action=(ROWS_PATH) {
            @for (connection, read) in &all {
                @if let Some(why) = &read.trouble { (render_problem(&format!("The lists of {} cannot be read", connection.title), why)) }
                // A table that two systems share is asked for once.
                @for table in read.tables.iter().filter(|table| table.systems.first() == Some(&connection.system)) {
                    (render_table(connection, read, table, typed))
                }
            }
            div.buttons { button.first { "Save and continue" } }
        }
    })
}

fn render_table(
    connection: &SystemConnection,
    read: &SystemTables,
    table: &LookupTable,
    typed: &[(String, String)],
) -> Html {
    let Some(column) = table.values.first() else { return html! {} };
    let find_choices = |row: &LookupRow| {
        read.lists.get(&row.list).or_else(|| (!column.choices.is_empty()).then_some(&column.choices))
    };
    let rows: Vec<_> = table.rows.iter().filter_map(|row| Some((row, find_choices(row)?))).collect();
    let is_asked = matches!(table.kind, LookupKind::Taxes | LookupKind::Accounts | LookupKind::Payments);
    html! {
        @if is_asked && !rows.is_empty() {
            section.card {
                header { h2 { (table.title) " in " (connection.title) } }
                div.body { div.two.pairwise {
                    @for (row, choices) in rows { (render_row(table, (row, &column.name), choices, typed)) }
                } }
                footer { a href={ "/systems/" (encode(&connection.system)) } { "Add other rows on the page of " (connection.title) } }
            }
        }
    }
}

fn render_row(
    table: &LookupTable,
    (row, column): (&LookupRow, &str),
    choices: &[MappingChoice],
    typed: &[(String, String)],
) -> Html {
    let saved = row.cells.get(column).cloned().unwrap_or_default();
    let is_removable = row.is_removable;
    let field = RowField {
        table: table.name.clone(),
        key: row.key.clone(),
        column: column.to_owned(),
        saved,
        is_removable,
    };
    let (name, saved) = (serde_json::to_string(&field).unwrap_or_default(), &field.saved);
    let proposed = row.proposal.as_ref().map(|proposal| &proposal.choice.value);
    let chosen =
        typed.iter().find(|(own, _)| *own == name).map(|(_, value)| value).or(proposed).unwrap_or(saved);
    html! {
        label.field {
            (row.label)
            select name=(name) {
                option value="" { @if is_removable { "Not needed" } @else { "None" } }
                @if !saved.is_empty() && choices.iter().all(|choice| choice.value != *saved) {
                    option value=(saved) selected[chosen == saved] { (saved) " (not in the list)" }
                }
                @for choice in choices { option value=(choice.value) selected[choice.value == *chosen] { (choice.label) } }
            }
            @if let Some(proposal) = &row.proposal { small.is-good { "Proposed. " (proposal.reason) } }
            @else if matches!(row.state, RowState::Missing | RowState::Gone) { small.is-warn { "Choose one, or what needs it will wait." } }
        }
    }
}
