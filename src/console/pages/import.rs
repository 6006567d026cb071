//! The importer's pages: upload a table of any kind, check how it is read, and import it.
//!
//! The file travels in the form from step to step, so nothing is stored before a person has confirmed what the page has shown.

mod form;
mod grid;
mod lines;
mod outcome;

use axum::Router;
use axum::body::Body;
use axum::http::HeaderMap;
use axum::routing::get;
use maud::{Html, html};
use syncline_api::{ImportKind, ImportRequest, ImportStage, ImportTarget, OperateImports, TableImport};
use syncline_base::problem::HttpProblem;

use self::form::{CARRIED_MAX, ImportForm, ShownChoices};
use super::icons::icon;
use super::layout::{ErrorPage, HtmlPage};
use super::visitor::{Decider, Visitor};
use crate::evidence::read_upload;
use crate::extractors::QueryParams;
use crate::finance::find_imports;
use crate::operations::to_problem;
use crate::{Backend, ConsoleState};

pub(super) use self::outcome::name_account;

/// Returns the routes, whose file is too large to be kept for an error page.
pub(super) fn upload_routes() -> Router<ConsoleState> {
    Router::new().route("/import", get(show).post(submit))
}

/// Renders the heading, with the step that the person is at.
fn render_top(kind: Option<ImportKind>, title: &str, step: usize, about: &Html) -> Html {
    let (path, area) = outcome::find_area(kind);
    html! {
        nav.crumbs aria-label="Breadcrumb" { a href=(path) { (area) } span { "/" } "Import" }
        div.top {
            div { h1 { (title) } @if step == 2 { span.pill { "Nothing is saved yet" } } p { (about) } }
            ol.stages {
                @for (name, number) in ["Upload", "Check", "Import"].into_iter().zip(1..) {
                    @if number < step { li.past-stage { span { (icon("check")) } (name) } }
                    @else if number == step { li aria-current="step" { span { (number) } (name) } }
                    @else { li { span { (number) } (name) } }
                }
            }
        }
    }
}

/// Renders the form for a file. With `targets` to choose from, `chosen` is preselected.
pub(super) fn render_upload(targets: &[ImportTarget], chosen: &str, has_choice: bool) -> Html {
    html! {
        form.body.upload method="post" action="/import" enctype="multipart/form-data" {
            label.field { "File" input type="file" name="file" required; }
            @if has_choice {
                label.field {
                    "Read as"
                    select name="as" {
                        option value="" { "Whatever its columns show" }
                        @for target in targets { option value=(target.key) selected[target.key == chosen] { (target.title) } }
                    }
                }
            }
            div.buttons {
                button.first name="step" value="check" { "Check the file" }
                button name="step" value="import" { "Import without a check" }
            }
        }
    }
}

fn render_start(
    visitor: &Visitor,
    imports: &dyn OperateImports,
    chosen: &str,
    trouble: Option<&HttpProblem>,
) -> HtmlPage {
    let targets = imports.list_import_targets();
    let target = targets.iter().find(|target| target.key == chosen);
    let about = html! { "Take the file as it comes. You see how it is read before anything is saved." };
    let content = html! {
        (render_top(target.map(|target| target.kind), "Import a table", 1, &about))
        @if let Some(problem) = trouble { p.said role="alert" { (lines::to_sentence(problem.detail())) } }
        @if targets.is_empty() { p.empty { "Nothing here takes tables yet." } }
        @else if !visitor.may_decide { p.empty { "Ask an operator to import a table." } }
        @else {
            section.card {
                header { div { h2 { "Your file" } p { "CSV or Excel, with or without column names. Statements may also be camt, MT940, OFX or BAI2." } } }
                (render_upload(&targets, chosen, true))
            }
        }
    };
    HtmlPage::new("Import a table", Some(visitor), &content)
}

async fn show(visitor: Visitor, backend: Backend, mut params: QueryParams) -> Result<HtmlPage, ErrorPage> {
    let chosen =
        params.take_text("table").map(|name| format!("table:{name}")).or_else(|| params.take_text("as"));
    Ok(render_start(&visitor, find_imports(&backend)?, &chosen.unwrap_or_default(), None))
}

fn render_check(
    visitor: &Visitor,
    targets: &[ImportTarget],
    form: &ImportForm,
    import: &TableImport,
    alert: Option<&str>,
) -> HtmlPage {
    let kind = import.target.as_ref().map(|target| target.kind);
    let title = match kind {
        Some(ImportKind::Statement) => "Check the statement",
        Some(ImportKind::Settlement) => "Check the settlement file",
        _ => "Check the table",
    };
    let mut shown = ShownChoices::new(form, import);
    let can_go_on = form.file.len() <= CARRIED_MAX;
    let parts = html! {
        (grid::render_questions(import, &mut shown))
        (grid::render_table(import, targets, &mut shown))
        @if kind.is_some() {
            div.split {
                (lines::render(import))
                (outcome::render_totals(import, &form.accounts, &mut shown, can_go_on))
            }
        }
    };
    let content = html! {
        (render_top(kind, title, 2, &outcome::describe(import)))
        @if let Some(alert) = alert { p.said role="alert" { (lines::to_sentence(alert)) } }
        @if !can_go_on {
            p.said role="alert" { "This file has more than " (CARRIED_MAX >> 20) " MiB, which is too much to go on from here. If its lines are right, upload it again with “Import without a check”. If it needs answers, give them for a shorter export first." }
        }
        form.stack.importer method="post" action="/import" enctype="multipart/form-data" {
            // The Enter key presses the first button, which must not import.
            button.unseen name="step" value="check" formnovalidate tabindex="-1" aria-hidden="true" { "Update" }
            @if can_go_on { (shown.render_hidden(form)) }
            (parts)
        }
    };
    HtmlPage::new(title, Some(visitor), &content)
}

pub(super) async fn submit(
    Decider(visitor): Decider,
    backend: Backend,
    headers: HeaderMap,
    body: Body,
) -> Result<HtmlPage, ErrorPage> {
    let imports = find_imports(&backend)?;
    let form = ImportForm::read(&headers, read_upload(body).await?).await;
    let mut form =
        form.ok_or_else(|| HttpProblem::bad_request("the form did not arrive whole; choose the file again"))?;
    let send = |is_preview| {
        imports.import_table(
            &visitor.who,
            ImportRequest { content: form.file.clone(), choices: form.choices.clone(), is_preview },
        )
    };
    let is_preview = !form.wants_import || form.has_changed;
    let (result, trouble) = match send(is_preview).await.map_err(to_problem) {
        // The person's choices stay, so that they can try again.
        Err(problem) if !is_preview => (send(true).await.map_err(to_problem), Some(problem)),
        result => (result, None),
    };
    let import = match result {
        Ok(import) => import,
        Err(problem) => {
            let chosen = form.choices.get("as").map_or("", String::as_str);
            return Ok(render_start(&visitor, imports, chosen, Some(&problem)).with_status(problem.status()));
        }
    };
    if import.stage != ImportStage::Checked {
        let kind = import.target.as_ref().map(|target| target.kind);
        let (title, step) =
            if import.stage == ImportStage::Imported { ("Imported", 4) } else { ("Waiting for approval", 3) };
        let content = html! {
            (render_top(kind, title, step, &outcome::describe(&import)))
            div.split { (lines::render(&import)) (outcome::render_result(&import)) }
        };
        return Ok(HtmlPage::new(title, Some(&visitor), &content));
    }
    if import.target.as_ref().is_some_and(|target| target.kind == ImportKind::Statement) {
        // Whoever may not see the accounts can still import.
        form.accounts = imports.list_bank_accounts().await.unwrap_or_default();
    }
    let changed = (form.wants_import && form.has_changed)
        .then_some("Nothing is saved yet. Check what your changes give, and import it then.");
    let page = render_check(
        &visitor,
        &imports.list_import_targets(),
        &form,
        &import,
        trouble.as_ref().map(HttpProblem::detail).or(changed),
    );
    Ok(match trouble {
        Some(problem) => page.with_status(problem.status()),
        None => page,
    })
}
