//! The pages of the first sync: its plan, the review of doubtful records, its progress, and the comparisons of ids.

use std::collections::{BTreeMap, BTreeSet};

use axum::Router;
use axum::extract::Form;
use axum::response::{IntoResponse, Redirect};
use axum::routing::{get, post};
use maud::{Html, html};
use syncline_api::{
    FirstSync, PermissionRequest, SYNC_COUNT_MAX, SyncDecisions, SyncPlan, SyncRow, SyncRowRecord, SyncStep,
    render_sync_csv,
};
use syncline_base::problem::HttpProblem;

use super::copies::name_field;
use super::document::capitalize;
use super::layout::{ErrorPage, HtmlPage, csv_headers};
use super::records::group_digits;
use super::visitor::{Decider, Visitor};
use super::words::{encode, render_entity_link, render_minute, to_words};
use crate::extractors::{NamePath, QueryParams};
use crate::operations::to_problem;
use crate::{Backend, ConsoleState};

/// The name of an entity's own values, where systems are named.
const OWN: &str = "syncline";

/// Rows with more records than this have a line for each, instead of a column.
const COLUMNS_MAX: usize = 3;

/// The differing values that the page of a plan lists.
const OVERWRITTEN_MAX: usize = 200;

type FormPairs = Form<Vec<(String, String)>>;

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new()
        .route("/sync", get(list))
        .route("/sync/{process}", get(show).post(begin_step))
        .route("/sync/{process}/decide", post(decide))
        .route("/sync/{process}/review.csv", get(export_review))
        .route("/sync/{process}/plan.csv", get(export_plan))
}

fn build_path(process: &str) -> String {
    format!("/sync/{}", encode(process))
}

async fn list(visitor: Visitor, backend: Backend, params: QueryParams) -> Result<HtmlPage, ErrorPage> {
    params.finish("none")?;
    let all = backend.operate.list_syncs().await.map_err(to_problem)?;
    let content = html! {
        h1 { "Sync" }
        @if all.is_empty() { p.empty { "No master data is matched yet. Add " code { "match:" } " rules to its process." } }
        @for sync in &all {
            section.card {
                h2.first { a href=(build_path(&sync.process)) { (capitalize(&to_words(&sync.process))) } " " (render_status(sync)) }
                (render_waiting(sync))
                @if let Some(plan) = &sync.plan { p.quiet { "The plan of the first sync:" } (render_figures(sync, plan)) }
            }
        }
    };
    Ok(HtmlPage::new("Sync", Some(&visitor), &content))
}

async fn show(
    visitor: Visitor,
    backend: Backend,
    NamePath(process): NamePath,
    mut params: QueryParams,
) -> Result<HtmlPage, ErrorPage> {
    let after = params.take_text("after").unwrap_or_default();
    params.finish("after")?;
    let sync = backend.operate.load_sync(&process).await.map_err(to_problem)?;
    let mut may = visitor.may_decide;
    for system in sync.creating.keys() {
        let ask = PermissionRequest {
            action: "reconcile".into(),
            on: system.clone(),
            ..PermissionRequest::default()
        };
        may = may && backend.operate.check_permission(&visitor.who, &ask).await.map_err(to_problem)?.allowed;
    }
    let plan =
        sync.plan.as_ref().filter(|_| matches!(&*sync.status, "planned" | "running" | "incomplete" | "live"));
    let mut rows = Vec::new();
    if plan.is_some() && sync.undecided > 0 {
        rows = backend.operate.list_sync_rows(&process, false).await.map_err(to_problem)?;
        rows.retain(|row| row.records.iter().all(|record| record.decision.is_empty()));
    }
    let mut overwritten = Html::default();
    if let Some(plan) = plan.filter(|plan| sync.status == "planned" && !plan.fields.is_empty()) {
        overwritten = render_overwritten(
            &backend.operate.list_sync_rows(&process, true).await.map_err(to_problem)?,
            plan,
        );
    }
    let place = rows.iter().position(|row| row.id > after).unwrap_or(0);
    let title = format!("First sync: {}", to_words(&process));
    let content = html! {
        (render_top(&title, &sync, plan, may))
        @if let Some(plan) = plan { (render_figures(&sync, plan)) }
        div.split {
            div {
                @if let Some(row) = rows.get(place) { (render_review(&process, row, (place + 1, rows.len()), may)) }
                @if let Some(plan) = plan.filter(|_| sync.status != "live") { (render_plan(&sync, plan, may)) }
                (overwritten)
                (render_comparisons(&sync, may))
            }
            (render_next_step(&sync, plan, may))
        }
    };
    Ok(HtmlPage::new(&title, Some(&visitor), &content))
}

async fn export_review(
    _: Visitor,
    backend: Backend,
    NamePath(process): NamePath,
) -> Result<impl IntoResponse, ErrorPage> {
    let rows = backend.operate.list_sync_rows(&process, false).await.map_err(to_problem)?;
    Ok((csv_headers("attachment; filename=\"review.csv\""), render_sync_csv(&rows)))
}

async fn export_plan(
    _: Visitor,
    backend: Backend,
    NamePath(process): NamePath,
) -> Result<impl IntoResponse, ErrorPage> {
    let rows = backend.operate.list_sync_rows(&process, true).await.map_err(to_problem)?;
    Ok((csv_headers("attachment; filename=\"plan.csv\""), render_sync_csv(&rows)))
}

fn find_value<'p>(pairs: &'p [(String, String)], name: &str) -> &'p str {
    pairs.iter().find(|(own, _)| own == name).map_or("", |(_, value)| value)
}

async fn begin_step(
    Decider(visitor): Decider,
    backend: Backend,
    NamePath(process): NamePath,
    Form(pairs): FormPairs,
) -> Result<Redirect, ErrorPage> {
    let kept = pairs.iter().filter(|(_, system)| !system.is_empty());
    let keep = kept
        .filter_map(|(name, system)| Some((name.strip_prefix("keep.")?.to_owned(), system.clone())))
        .collect();
    let step = match find_value(&pairs, "do") {
        "plan" => SyncStep::Plan {},
        "start" => SyncStep::Start { keep },
        "compare" => SyncStep::Compare { system: None },
        _ => return Err(HttpProblem::bad_request("choose to plan, to start or to compare").into()),
    };
    backend.operate.begin_sync_step(&visitor.who, &process, step).await.map_err(to_problem)?;
    Ok(Redirect::to(&build_path(&process)))
}

/// Decides a row: `all` has the choices of a button, else each record has its `choice`.
async fn decide(
    Decider(visitor): Decider,
    backend: Backend,
    NamePath(process): NamePath,
    Form(pairs): FormPairs,
) -> Result<Redirect, ErrorPage> {
    let choices = match find_value(&pairs, "all") {
        "" => pairs.iter().filter(|(name, _)| name == "choice").map(|(_, choice)| choice.clone()).collect(),
        all => all.split(',').map(str::to_owned).collect(),
    };
    let row = find_value(&pairs, "row");
    let ask = SyncDecisions { rows: BTreeMap::from([(row.to_owned(), choices)]) };
    backend.operate.decide_sync(&visitor.who, &process, ask).await.map_err(to_problem)?;
    Ok(Redirect::to(&format!("{}?after={}", build_path(&process), encode(row))))
}

fn format_count(count: u64) -> String {
    format!("{}{}", if count == SYNC_COUNT_MAX { "at least " } else { "" }, group_digits(count))
}

fn render_status(sync: &FirstSync) -> Html {
    html! {
        @match &*sync.status {
            _ if !sync.has_rules => span.pill { "No match rules" },
            "reading" => span.pill.now { "Reading" },
            "planned" => span.pill { "Nothing changed yet" },
            "running" => span.pill.now { "Running" },
            "live" if sync.creating.values().any(|count| *count > 0) => span.pill.now { "Creating records" },
            "live" => span.pill.good { "Live" },
            "failed" | "incomplete" => span.pill.bad { "Needs a decision" },
            "wanted" => span.pill.warn { "Needs a plan" },
            _ => span.pill { "Not planned yet" },
        }
    }
}

fn render_waiting(sync: &FirstSync) -> Html {
    html! {
        p.facts {
            @if sync.waiting > 0 { span { "New records waiting: " (format_count(sync.waiting)) } }
            @if sync.doubtful > 0 { span { a href="/exceptions?kind=xref" { "New records in the inbox: " (format_count(sync.doubtful)) } } }
            @for (system, count) in sync.creating.iter().filter(|(_, count)| **count > 0) {
                span { "Still to create in " (system) ": " (format_count(*count)) }
            }
        }
    }
}

fn render_top(title: &str, sync: &FirstSync, plan: Option<&SyncPlan>, may: bool) -> Html {
    let path = build_path(&sync.process);
    html! {
        div.top {
            h1 { (title) " " (render_status(sync)) }
            @if plan.is_some() {
                form.buttons method="post" action=(path) {
                    @if may && sync.status != "running" { button.second name="do" value="plan" { "Plan again" } }
                    a.button.second href=(format!("{path}/plan.csv")) download { "Export plan" }
                }
            }
        }
        @if let Some(plan) = plan {
            p.facts.quiet {
                @for part in &plan.systems { span { (group_digits(part.records)) " in " (part.system) } }
                span { "read " (render_minute(&sync.read_at)) }
            }
        }
        (render_waiting(sync))
    }
}

fn render_figures(sync: &FirstSync, plan: &SyncPlan) -> Html {
    let rules: Vec<_> = plan
        .linked_by
        .iter()
        .map(|(rule, count)| format!("{} by {}", group_digits(*count), rule.replace('_', " ")))
        .collect();
    html! {
        ul.figures {
            li { "Link" strong { (group_digits(plan.link)) } small { (rules.join(", ")) } }
            @for part in &plan.systems { li { "Create in " (part.system) strong { (group_digits(part.create)) } small { "Not found there" } } }
            li { "Needs review" strong { (group_digits(sync.undecided)) } small { "Records that may be the same" } }
            li { "Differing fields" strong { (group_digits(plan.fields.iter().map(|field| field.rows).sum::<u64>())) } small { "In linked records" } }
        }
        @for (why, count) in &plan.left_out { p { span.pill { "Left out" } " " (group_digits(*count)) " in " (why) } }
        @for warning in &plan.warnings { p { span.pill.warn { "Note" } " " (warning) } }
    }
}

fn render_review(process: &str, row: &SyncRow, (place, count): (usize, usize), may: bool) -> Html {
    let path = build_path(process);
    let is_pair = row.can_link && row.records.len() == 2;
    html! {
        section.card id="review" {
            div.top {
                h2.first { "Is this the same " (process.replace('_', " ")) "?" }
                p { (place) " of " (group_digits(count as u64)) " · " a href=(format!("{path}/review.csv")) download { "Export all" } }
            }
            form method="post" action=(format!("{path}/decide")) {
                input type="hidden" name="row" value=(row.id);
                (render_records(process, row, may && !is_pair))
                p.quiet { "Suggested because of: " (row.reason.replace('_', " ")) "." }
                p.buttons {
                    @if may && is_pair {
                        button.second name="all" value="link,link" { "Same: link them" }
                        button.second name="all" value="separate,separate" { "Different: keep both" }
                    } @else if may {
                        button.second { "Save decision" }
                    }
                    @if count > 1 { a.button.second href=(format!("{path}?after={}", encode(&row.id))) { @if may { "Decide later" } @else { "Next" } } }
                }
            }
        }
    }
}

/// Renders the records of a row side by side, with the values that differ marked.
fn render_records(process: &str, row: &SyncRow, asks: bool) -> Html {
    let fields: BTreeSet<_> = row.records.iter().flat_map(|record| record.values.keys()).collect();
    let name = |record: &SyncRowRecord| {
        html! {
            @if record.system == OWN { (render_entity_link(&format!("{process}/{}", record.id))) } @else { (record.system) " · " (record.id) }
        }
    };
    let value = |record: &SyncRowRecord, field: &str| {
        html! {
            td { @match record.values.get(field) {
                None => span.quiet { "Not set" },
                Some(own) if row.records.iter().all(|other| other.values.get(field) == Some(own)) => (own),
                Some(own) => mark { (own) },
            } }
        }
    };
    let choice = |record: &SyncRowRecord| {
        html! {
            td { select name="choice" required aria-label=(format!("Decision about {} of {}", record.id, record.system)) {
                option value="" { "Choose…" }
                option value="link" { "Link" }
                @for set in 2..=row.records.len() / 2 { option value=(format!("link {set}")) { "Link as no. " (set) } }
                option value="separate" { "Keep separate" }
                option value="skip" { "Do not sync" }
            } }
        }
    };
    html! {
        table {
            @if row.records.len() <= COLUMNS_MAX {
                thead { tr { th scope="col" { "Field" } @for record in &row.records { th scope="col" { (name(record)) } } } }
                tbody {
                    @for field in &fields { tr { th scope="row" { (name_field(field)) } @for record in &row.records { (value(record, field)) } } }
                    @if asks { tr { th scope="row" { "Decision" } @for record in &row.records { (choice(record)) } } }
                }
            } @else {
                thead { tr {
                    th scope="col" { "Record" }
                    @if asks { th scope="col" { "Decision" } }
                    @for field in &fields { th scope="col" { (name_field(field)) } }
                } }
                tbody { @for record in &row.records { tr {
                    th scope="row" { (name(record)) }
                    @if asks { (choice(record)) }
                    @for field in &fields { (value(record, field)) }
                } } }
            }
        }
    }
}

/// Renders the first of the values that the links of a plan would overwrite.
fn render_overwritten(rows: &[SyncRow], plan: &SyncPlan) -> Html {
    let linked = rows.iter().filter(|row| row.action == "link");
    let all: Vec<_> = linked.flat_map(|row| row.differing.iter().map(move |field| (row, field))).collect();
    let show = |record: &SyncRowRecord, field: &str| {
        let is_within = |path: &str| {
            path.strip_prefix(field).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
        };
        record
            .values
            .iter()
            .filter(|(path, _)| is_within(path))
            .map(|(_, value)| &**value)
            .collect::<Vec<_>>()
            .join(", ")
    };
    html! {
        @if !all.is_empty() { section {
            h2 { "Values that would be overwritten" }
            p.quiet { "One value of each line stays. " @if all.len() > OVERWRITTEN_MAX { "These are the first " (OVERWRITTEN_MAX) "; the export of the plan has all." } }
            div.wide tabindex="0" role="group" aria-label="Differing values" { table {
                thead { tr { th scope="col" { "Record" } th scope="col" { "Field" } @for part in &plan.systems { th scope="col" { (part.system) } } } }
                tbody { @for (row, field) in all.iter().take(OVERWRITTEN_MAX) { tr {
                    th scope="row" { @if let Some(first) = row.records.first() { (first.values.get("name").unwrap_or(&first.id)) } }
                    td { (name_field(field)) }
                    @for part in &plan.systems {
                        @let of = |system: &str| row.records.iter().find(|record| record.system == system);
                        td { @if let Some(record) = of(&part.system).or_else(|| of(OWN)) { (show(record, field)) } }
                    }
                } } }
            } }
        } }
    }
}

fn render_plan(sync: &FirstSync, plan: &SyncPlan, may: bool) -> Html {
    html! {
        @if !plan.fields.is_empty() {
            section {
                h2 { "Differing fields" }
                table {
                    thead { tr { th scope="col" { "Field" } th.num scope="col" { "Records" } th scope="col" { "Value kept" } } }
                    tbody { @for field in &plan.fields { tr {
                        td { (name_field(&field.field)) }
                        td.num { (group_digits(field.rows)) }
                        td {
                            @if !field.owner.is_empty() { (field.owner) ", its owner" }
                            @else if may && sync.status == "planned" {
                                select form="start" name=(format!("keep.{}", field.field)) aria-label=(format!("Value kept: {}", name_field(&field.field))) {
                                    option value="" { "As for later conflicts" }
                                    @for part in &plan.systems { option value=(part.system) { (part.system) } }
                                }
                            } @else { span.quiet { "Chosen at the start" } }
                        }
                    } } }
                }
                p.quiet { "Unless the files say otherwise, each conflict waits for a person in the inbox." }
            }
        }
        section {
            h2 { "Requests and time" }
            table {
                thead { tr {
                    th scope="col" { "System" } th.num scope="col" { "Records changed" } th.num scope="col" { "Requests" }
                    th.num scope="col" { "Allowed a day" } th scope="col" { "Duration" }
                } }
                tbody { @for part in &plan.systems { tr {
                    td { (part.system) }
                    td.num { "up to " (group_digits(part.update)) }
                    td.num { "about " (group_digits(part.requests)) }
                    td.num { (part.requests_per_day.map_or_default(group_digits)) }
                    td { (part.describe_duration()) }
                } } }
            }
        }
    }
}

fn render_comparisons(sync: &FirstSync, may: bool) -> Html {
    html! {
        @if !sync.comparisons.is_empty() && (sync.status == "live" || !sync.has_rules) {
            section {
                h2 { "Deleted records" }
                table {
                    thead { tr {
                        th scope="col" { "System" } th scope="col" { "Ids compared" } th.num scope="col" { "Listed" }
                        th.num scope="col" { "Missing" } th scope="col" { "State" }
                    } }
                    tbody { @for one in &sync.comparisons { tr {
                        td { (one.system) }
                        td { @if one.began.is_empty() { span.quiet { "Not yet" } } @else { (render_minute(&one.began)) } }
                        td.num { (group_digits(one.listed)) }
                        td.num { (group_digits(one.missing)) }
                        td { @if one.trouble.is_empty() { (to_words(&one.status)) } @else { (one.trouble) } }
                    } } }
                }
                @if may { form method="post" action=(build_path(&sync.process)) { p { button.second name="do" value="compare" { "Compare now" } } } }
            }
        }
    }
}

fn render_next_step(sync: &FirstSync, plan: Option<&SyncPlan>, may: bool) -> Html {
    let sum = |count: fn(&syncline_api::PlannedSystem) -> u64| {
        group_digits(plan.iter().flat_map(|plan| &plan.systems).map(count).sum::<u64>())
    };
    html! {
        @if sync.has_rules {
            form.card id="start" method="post" action=(build_path(&sync.process)) {
                @match (&*sync.status, plan) {
                    ("planned", Some(plan)) => {
                        h2.first { "Ready to start" }
                        table { tbody {
                            tr { th scope="row" { "Records linked" } td.num { (group_digits(plan.link)) } }
                            tr { th scope="row" { "Records created" } td.num { (sum(|part| part.create)) } }
                            tr { th scope="row" { "Archived, left out" } td.num { (group_digits(plan.skip)) } }
                            tr { th scope="row" { "Requests" } td.num { "about " (sum(|part| part.requests)) } }
                        } }
                        @if sync.undecided > 0 { p { "Records that need review stay untouched until you decide." } }
                        @if may { p { button name="do" value="start" { "Start sync" } } }
                        p.quiet { "Pausing a system holds its requests. Changes already made are not undone." }
                    }
                    ("reading", _) => {
                        h2.first { "Reading the systems" }
                        @for (system, count) in &sync.read { p { (group_digits(*count)) " from " (system) } }
                        p.quiet { "Nothing is written. Reload the page to see the plan." }
                    }
                    ("running", Some(plan)) => {
                        h2.first { "Running" }
                        p { progress value=(sync.sent) max=(plan.rows.max(1)) aria-label="Rows carried out" {} " " (group_digits(sync.sent)) " of " (group_digits(plan.rows)) }
                        p.quiet { "Reload the page to see the progress." }
                    }
                    (_, Some(_)) => {
                        h2.first { "Started" }
                        p { "New records are matched as they arrive. Doubtful ones wait in the inbox." }
                        @if !sync.trouble.is_empty() { p { "Not all rows were carried out: " (sync.trouble) } }
                    }
                    (_, None) => {
                        h2.first { "Plan the first sync" }
                        @if !sync.trouble.is_empty() { p { "The last attempt has stopped: " (sync.trouble) } }
                        p { "Syncline reads all records of each system, and shows what it would link and create. Nothing is written." }
                        @if may { button name="do" value="plan" { "Make a plan" } }
                    }
                }
            }
        }
    }
}
