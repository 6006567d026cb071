//! The page that exports signed evidence, verifies it, and checks the store.

pub(crate) mod report;

use std::convert::Infallible;

use axum::Router;
use axum::body::{Body, Bytes};
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use maud::{Html, html};
use syncline_api::{AuditStatus, EvidenceCheck};
use syncline_base::clock::{Clock as _, SystemClock};
use syncline_base::problem::HttpProblem;

use super::changes::render_style;
use super::layout::{ErrorPage, HtmlPage};
use super::locale::Locale;
use super::visitor::{Visitor, check_same_site};
use super::words::render_minute;
use crate::evidence::{read_scope, read_upload, to_download};
use crate::extractors::QueryParams;
use crate::operations::to_problem;
use crate::{Backend, ConsoleState};

/// The record, the period and the process, as the visitor has typed them.
type ExportInputs = [Option<String>; 4];

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new()
        .route("/evidence", get(show))
        .route("/evidence.zip", get(export))
        .route("/evidence/key.pem", get(download_key))
        .route("/evidence/check", post(check_store))
        .route("/evidence.css", get(serve_style))
}

/// Returns the route that takes a file, which is too large to be kept for an error page.
pub(super) fn upload_routes() -> Router<ConsoleState> {
    Router::new().route("/evidence/verify", post(verify))
}

async fn serve_style() -> impl IntoResponse {
    let headers = [(header::CONTENT_TYPE, "text/css; charset=utf-8"), (header::CACHE_CONTROL, "max-age=300")];
    (headers, include_str!("evidence/evidence.css"))
}

async fn show(visitor: Visitor, backend: Backend) -> Result<HtmlPage, ErrorPage> {
    render_page(&visitor, &backend, ExportInputs::default(), Ok(html! {})).await
}

async fn export(visitor: Visitor, backend: Backend, params: QueryParams) -> Result<Response, ErrorPage> {
    let typed = ["record", "since", "until", "process"].map(|name| params.peek(name).map(str::to_owned));
    let mut scope = read_scope(params)?;
    if let syncline_api::EvidenceScope::Record(record) = &mut scope
        && !record.contains('/')
    {
        *record = super::names::find_id(&*backend.operate, record).await;
    }
    Ok(match backend.operate.export_evidence(&visitor.who, &scope).await {
        Ok(file) => to_download(&file.name, "application/zip", file.content),
        Err(refusal) => {
            render_page(&visitor, &backend, typed, Err(to_problem(refusal))).await.into_response()
        }
    })
}

async fn download_key(_: Visitor, backend: Backend) -> Result<Response, ErrorPage> {
    let status = backend.operate.read_audit_status().await.map_err(to_problem)?;
    Ok(to_download("syncline-audit.pem", "application/x-pem-file", status.public_key.into()))
}

async fn check_store(visitor: Visitor, backend: Backend, headers: HeaderMap) -> Result<HtmlPage, ErrorPage> {
    check_same_site(&headers)?;
    let check = backend.operate.check_evidence(None).await.map_err(to_problem);
    let result = check.map(|check| render_check(&check, "The store agrees with its signed heads."));
    render_page(&visitor, &backend, ExportInputs::default(), result).await
}

async fn verify(
    visitor: Visitor,
    backend: Backend,
    headers: HeaderMap,
    body: Body,
) -> Result<HtmlPage, ErrorPage> {
    check_same_site(&headers)?;
    let result = async {
        let file = find_file(&headers, read_upload(body).await?).await;
        let file = file.ok_or_else(|| HttpProblem::bad_request("the form has no file; choose one"))?;
        let check = backend.operate.check_evidence(Some(file)).await.map_err(to_problem)?;
        Ok(render_check(&check, "The file is genuine and unchanged."))
    };
    render_page(&visitor, &backend, ExportInputs::default(), result.await).await
}

/// Returns the first part of a multipart form.
async fn find_file(headers: &HeaderMap, form: Bytes) -> Option<Bytes> {
    let boundary = multer::parse_boundary(headers.get(header::CONTENT_TYPE)?.to_str().ok()?).ok()?;
    let mut parts = multer::Multipart::new(futures::stream::iter([Ok::<_, Infallible>(form)]), boundary);
    parts.next_field().await.ok()??.bytes().await.ok()
}

/// Renders the page, below the result of the visitor's last step.
async fn render_page(
    visitor: &Visitor,
    backend: &Backend,
    typed: ExportInputs,
    result: Result<Html, HttpProblem>,
) -> Result<HtmlPage, ErrorPage> {
    let status = backend.operate.read_audit_status().await.map_err(to_problem)?;
    let content = html! {
        (render_style())
        h1 { "Evidence" }
        p.quiet { "Signed files for auditors, with a readable report and CSV. They hold only what you may see." }
        @match &result {
            Ok(result) => (result),
            Err(problem) => p.said role="alert" { (problem.detail().replace('`', "")) },
        }
        div.evidence { (render_exports(typed)) (render_checks(&status)) }
    };
    let page = HtmlPage::new("Evidence", Some(visitor), &content);
    Ok(match result {
        Ok(_) => page,
        Err(problem) => page.with_status(problem.status()),
    })
}

fn render_exports([record, since, until, process]: ExportInputs) -> Html {
    let since = since.unwrap_or_else(|| format!("{:.7}-01", SystemClock.now().to_string()));
    let [since, until] = [since, until.unwrap_or_default()].map(|day| Locale::current().format_day(&day));
    html! {
        form.card action="/evidence.zip" {
            h2.first { "Export a record" }
            p.quiet { "An order comes with its invoice, payments and approvals." }
            label { "Record" input name="record" value=[record] required placeholder="Order 1042" autocomplete="off"; }
            p.buttons { button { "Export record" } }
        }
        form.card action="/evidence.zip" {
            h2.first { "Export a period" }
            p.quiet { "Everything recorded on these days (UTC), whatever the dates on the documents." }
            div.period {
                label { "From" input name="since" value=(since) required autocomplete="off"; }
                label { "Before" input name="until" value=(until) placeholder="now" autocomplete="off"; }
                label { "Process" input name="process" value=[process] placeholder="all" autocomplete="off"; }
            }
            p.buttons { button { "Export period" } }
        }
    }
}

fn render_checks(status: &AuditStatus) -> Html {
    html! {
        form.card method="post" action="/evidence/verify" enctype="multipart/form-data" {
            h2.first { "Verify a file" }
            p.quiet { "Finds altered, missing and reordered entries, in the file and in the store." }
            label { "Signed file" input type="file" name="file" accept=".zip" required; }
            p.buttons { button { "Verify" } }
        }
        form.card method="post" action="/evidence/check" {
            h2.first { "Check the store" }
            p.quiet { "Signed heads are fingerprints of every history. Keep a copy, and verify it later to see that nothing was rewritten." }
            p { @if let Some(at) = &status.heads_at { "Last signed " (render_minute(at)) } @else { "This node has signed none yet." } }
            p.buttons {
                @if status.heads_at.is_some() { button { "Check the store" } }
                a.button.second href="/evidence.zip?heads=yes" download { "Download signed heads" }
            }
        }
        section.card.whole {
            h2.first { "Public key" }
            p.quiet { "Give it to your auditor once, apart from the files. With it, they can verify files without this console." }
            p { "Fingerprint " code { (status.fingerprint) } }
            p.buttons { a.button.second href="/evidence/key.pem" download { "Download public key" } }
        }
    }
}

fn render_check(check: &EvidenceCheck, passed: &str) -> Html {
    html! {
        @if check.findings.is_empty() { p.done role="status" { strong { (passed) } } }
        @else {
            div.said role="alert" {
                strong { "The check has failed." }
                ul {
                    @for finding in &check.findings { li { (finding) } }
                    @if check.more > 0 { li { "and " (check.more) " more" } }
                }
            }
        }
        @if let Some(manifest) = &check.manifest {
            dl.fields {
                dt { "Content" } dd { (manifest.title) @if manifest.limited { ", as far as " (manifest.by) " may see" } }
                dt { "Signed" } dd { (render_minute(&manifest.at)) " for " (manifest.by) }
                @if check.entries > 0 { dt { "Entries" } dd { (check.entries) } }
                dt { "Heads compared with the store" } dd { (check.compared) }
                @if check.skipped > 0 { dt { "Not compared" } dd { (check.skipped) ", past their retention or hidden from you, or archived before this node began to sign" } }
            }
        }
    }
}
