//! The page that previews and imports a bank statement. The file travels in the form from the preview to the import, so nothing is stored
//! before a person has confirmed it.

mod layout_form;

use std::collections::BTreeMap;
use std::convert::Infallible;

use axum::Router;
use axum::body::{Body, Bytes};
use axum::http::{HeaderMap, StatusCode, header};
use axum::routing::get;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use maud::{Html, html};
use syncline_api::{
    DeploymentStatus, EditRequest, LayoutProposal, LineFate, OperateFinance, ReportedLine, StatementReport,
    StatementRequest,
};
use syncline_base::problem::HttpProblem;

use super::inbox::format::{format_count, format_number};
use super::layout::{ErrorPage, HtmlPage};
use super::locale::{Locale, localize};
use super::mappings::{render_waiting, submit_until_checked};
use super::visitor::{Decider, Visitor};
use super::words::entity_path;
use crate::evidence::read_upload;
use crate::finance::find_finance;
use crate::operations::to_problem;
use crate::{Backend, ConsoleState};

/// Maximum size of a file that a page carries from one step to the next.
const CARRIED_MAX: usize = 16 << 20;

/// The fields of a form, and its file.
#[derive(Default)]
struct StatementForm {
    fields: BTreeMap<String, String>,
    file: Bytes,
}

/// Returns the routes, whose file is too large to be kept for an error page.
pub(super) fn upload_routes() -> Router<ConsoleState> {
    Router::new().route("/statements", get(show).post(submit))
}

impl StatementForm {
    async fn read(headers: &HeaderMap, form: Bytes) -> Option<Self> {
        let boundary = multer::parse_boundary(headers.get(header::CONTENT_TYPE)?.to_str().ok()?).ok()?;
        let mut parts = multer::Multipart::new(futures::stream::iter([Ok::<_, Infallible>(form)]), boundary);
        let mut form = Self::default();
        while let Some(part) = parts.next_field().await.ok()? {
            match part.name()?.to_owned() {
                name if name == "file" => form.file = part.bytes().await.ok()?,
                name if name == "carried" => {
                    form.file = STANDARD.decode(part.bytes().await.ok()?).ok()?.into();
                }
                name => drop(form.fields.insert(name, part.text().await.ok()?)),
            }
        }
        Some(form)
    }

    fn get(&self, name: &str) -> &str {
        self.fields.get(name).map_or("", |text| text.trim())
    }

    fn to_request(&self, is_preview: bool) -> StatementRequest {
        let given = |name| Some(self.get(name).to_owned()).filter(|text| !text.is_empty());
        StatementRequest {
            source: given("source"),
            account: given("account"),
            is_preview,
            content: self.file.clone(),
        }
    }

    /// Renders a form that sends the same file again.
    fn render_again(&self, content: &Html) -> Html {
        html! {
            @if self.file.len() > CARRIED_MAX {
                p.quiet { "This file is too large to go on from here. Choose it again below, and import it without a preview." }
            } @else {
                form.card method="post" action="/statements" enctype="multipart/form-data" {
                    input type="hidden" name="carried" value=(STANDARD.encode(&self.file));
                    input type="hidden" name="source" value=(self.get("source"));
                    (content)
                }
            }
        }
    }
}

async fn show(visitor: Visitor, backend: Backend) -> Result<HtmlPage, ErrorPage> {
    Ok(render_page(&visitor, find_finance(&backend)?, &html! {}))
}

async fn submit(
    Decider(visitor): Decider,
    backend: Backend,
    headers: HeaderMap,
    body: Body,
) -> Result<HtmlPage, ErrorPage> {
    let finance = find_finance(&backend)?;
    let form = StatementForm::read(&headers, read_upload(body).await?).await;
    let form =
        form.ok_or_else(|| HttpProblem::bad_request("the form did not arrive whole; choose the file again"))?;
    let (result, status) = match take_step(&visitor, finance, &form).await {
        Ok(result) => (result, StatusCode::OK),
        Err(problem) => {
            let again = matches!(form.get("step"), "lines" | "layout")
                .then(|| layout_form::render(&form, &layout_form::read(&form), None));
            (
                html! { p.said role="alert" { (problem.detail().replace('`', "")) } (again.unwrap_or_default()) },
                problem.status(),
            )
        }
    };
    Ok(render_page(&visitor, finance, &result).with_status(status))
}

/// Renders the form of a layout: with its questions, or with the lines that it reads from the file.
async fn try_layout(
    visitor: &Visitor,
    finance: &dyn OperateFinance,
    form: &StatementForm,
    layout: &LayoutProposal,
) -> Result<Html, HttpProblem> {
    if !layout.list_questions().is_empty() || !layout.columns.contains_key("date") {
        return Ok(layout_form::render(form, layout, None));
    }
    let (ask, text) = (form.to_request(true), layout.to_yaml("new"));
    let report = finance.preview_layout(&visitor.who, ask, &text).await.map_err(to_problem)?;
    Ok(layout_form::render(form, layout, Some(&report)))
}

async fn take_step(
    visitor: &Visitor,
    finance: &dyn OperateFinance,
    form: &StatementForm,
) -> Result<Html, HttpProblem> {
    if matches!(form.get("step"), "lines" | "layout") {
        let (layout, is_confirmed) = (layout_form::read(form), form.get("step") == "layout");
        if !is_confirmed || !layout_form::was_shown(form, &layout) {
            let content = try_layout(visitor, finance, form, &layout).await?;
            return Ok(html! {
                @if is_confirmed { p.said role="alert" { "The layout is not saved yet. Check the lines that it gives now, and confirm it then." } }
                (content)
            });
        }
        let ask = EditRequest::Layout { name: form.get("name").to_owned(), layout };
        let review = submit_until_checked(finance, &visitor.who, ask).await?;
        return Ok(html! {
            @if review.status == DeploymentStatus::Deployed {
                p.done role="status" { "The layout is saved, and in force within a few seconds." }
                (form.render_again(&html! { p.buttons { button name="step" value="preview" { "Preview the file" } } }))
            } @else { (render_waiting(&review)) }
        });
    }
    let is_preview = form.get("step") != "import";
    let report =
        finance.import_statements(&visitor.who, form.to_request(is_preview)).await.map_err(to_problem)?;
    if let Some(proposal) = &report.proposal {
        let saved = proposal.words.get("doubts").and_then(|doubts| doubts.get("saved"));
        let content = try_layout(visitor, finance, form, proposal).await?;
        return Ok(html! {
            p.said role="alert" {
                @if let Some(why) = saved { "Nothing of this table was stored, because " (why.replace('`', "")) ". Confirm a new layout for the same account." }
                @else { "Syncline does not know the columns of this file. Nothing of this table was stored." }
            }
            (content)
        });
    }
    let next = if !report.choices.is_empty() {
        form.render_again(&html! {
            label { "Account " select name="account" { @for name in &report.choices { option { (name) } } } }
            p.buttons { button name="step" value="preview" { "Preview" } }
        })
    } else if is_preview && report.under_way + report.held + report.ignored > 0 {
        form.render_again(&html! {
            input type="hidden" name="account" value=(form.get("account"));
            p.buttons { button name="step" value="import" { "Import" } a.button.second href="/statements" { "Cancel" } }
        })
    } else {
        html! {}
    };
    Ok(html! { (render_counts(&report, is_preview)) (next) (render_lines(&report, is_preview)) })
}

fn name_fate(fate: LineFate, is_preview: bool) -> &'static str {
    match fate {
        LineFate::Refused => "Refused",
        LineFate::Held => "Held",
        LineFate::UnderWay if is_preview => "New",
        LineFate::UnderWay => "Under way",
        LineFate::Booked => "Booked",
        LineFate::Known => "Known",
        LineFate::Ignored => "No receipt",
    }
}

fn render_counts(report: &StatementReport, is_preview: bool) -> Html {
    let counts = [
        (LineFate::Booked, report.booked),
        (LineFate::UnderWay, report.under_way),
        (LineFate::Known, report.known),
        (LineFate::Held, report.held),
        (LineFate::Refused, report.refused),
        (LineFate::Ignored, report.ignored),
    ];
    let counts = counts.map(|(fate, count)| (name_fate(fate, is_preview), count));
    html! {
        h2 { @if is_preview { "Preview: nothing is stored yet" } @else { "Result" } }
        @if report.refused > 0 {
            p.said role="alert" { (format_count(report.refused, "part")) " of the file cannot be read, and " @if is_preview { "would" } @else { "could" } " not be imported." }
        }
        p.facts { @for account in &report.accounts { span { (localize(account)) } } @if !report.read_as.is_empty() { span.quiet { "read as " (report.read_as.replace('`', "")) } } }
        dl.card.head {
            @for (name, count) in counts.into_iter().chain([("Not booked by the bank", report.not_booked)]).filter(|(_, count)| *count > 0) {
                div { dt { (name) } dd { (format_number(count)) } }
            }
        }
        @for note in &report.notes { p.done.again { (note.replace('`', "")) } }
        @if report.held > 0 && !is_preview { p { a href="/exceptions" { "Decide about the held lines in the inbox" } } }
    }
}

fn render_lines(report: &StatementReport, is_preview: bool) -> Html {
    let locale = Locale::current();
    let render = |line: &ReportedLine| {
        let (amount, currency) = line.amount.split_once(' ').unwrap_or_default();
        let fate = name_fate(line.fate, is_preview);
        html! {
            li {
                strong { @if line.record.is_empty() || is_preview { (fate) } @else { a href=(entity_path(&line.record)) { (fate) } } }
                time { (locale.format_day(&line.date)) }
                div {
                    (line.name) @if !line.name.is_empty() && !line.text.is_empty() { " · " } span.quiet { (line.text) }
                    @if !line.why.is_empty() { p { (localize(&line.why.replace('`', ""))) } }
                }
                span.num { @if !amount.is_empty() { @if !amount.starts_with('-') { "+" } (locale.format_money(amount, currency)) } }
            }
        }
    };
    html! {
        @if !report.lines.is_empty() { ul.card.bank-lines aria-label="Lines" { @for line in &report.lines { (render(line)) } } }
        @if report.lines.len() == StatementReport::LINES_MAX { p.quiet { "Only the first " (StatementReport::LINES_MAX) " lines are listed." } }
    }
}

fn render_page(visitor: &Visitor, finance: &dyn OperateFinance, result: &Html) -> HtmlPage {
    let sources = finance.list_statement_sources();
    let content = html! {
        h1 { "Bank statements" }
        (result)
        @if sources.is_empty() { p.empty { "No source of this integration reads bank statements." } }
        @else if !visitor.may_decide { p.quiet { "Ask an operator to upload a statement." } }
        @else {
            form.card.upload method="post" action="/statements" enctype="multipart/form-data" {
                h2.first { "Upload a statement" }
                p.quiet { "Take it as the bank gives it: CSV, Excel, camt, MT940, OFX or BAI2. A transfer counts once, however many files have it." }
                @if sources.len() > 1 {
                    label { "Company " select name="source" required { option {} @for (name, title) in &sources { option value=(name) { (title) " (" (name) ")" } } } }
                }
                label { "File" input type="file" name="file" required; }
                p.buttons { button name="step" value="preview" { "Preview" } button.second name="step" value="import" { "Import without a preview" } }
            }
        }
        p { a href="/records?process=payment" { "Payments" } }
    };
    HtmlPage::new("Bank statements", Some(visitor), &content)
}
