//! The pages of deployments: those that wait, and for each its business effect, its differences and the form to decide.

use axum::Router;
use axum::extract::Form;
use axum::http::header;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use maud::{Html, html};
use serde::Deserialize;
use syncline_api::{
    AffectedRecords, ApprovalRequest, ChangedFile, DeploymentAct, DeploymentFindings, DeploymentReview,
    DeploymentStatus, KnownFault, RunningIntegration,
};
use syncline_base::problem::HttpProblem;

use super::inbox::format::format_number;
use super::layout::{ErrorPage, HtmlPage};
use super::navigation::list_faults;
use super::visitor::{Decider, Visitor};
use super::words::{encode, render_entity_link, render_minute, to_words};
use crate::deployments::{VERDICTS, decide, find_operations};
use crate::extractors::NamePath;
use crate::operations::to_problem;
use crate::{Backend, ConsoleState};

/// A diff with more lines is folded at first.
const OPEN_LINES_MAX: usize = 80;

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new()
        .route("/deployments", get(list))
        .route("/deployments/{id}", get(show).post(decide_one))
        .route("/deployments.css", get(serve_style))
}

/// Returns the path of a deployment's page, if an exception is about one.
pub(super) fn path(exception: &str) -> Option<String> {
    Some(to_path(exception.strip_prefix("deployment_review/")?.split('#').next()?))
}

fn to_path(id: &str) -> String {
    format!("/deployments/{}", encode(id))
}

#[derive(Debug, Deserialize)]
struct DeploymentForm {
    verdict: String,
    #[serde(default)]
    reason: String,
}

async fn serve_style() -> impl IntoResponse {
    let headers = [(header::CONTENT_TYPE, "text/css; charset=utf-8"), (header::CACHE_CONTROL, "max-age=300")];
    (headers, include_str!("deployments.css"))
}

async fn list(visitor: Visitor, backend: Backend) -> Result<HtmlPage, ErrorPage> {
    let running = backend.operate.integration().await.map_err(to_problem)?;
    let reviews = match backend.operate.deployments() {
        Some(operations) => operations.list_deployments(&visitor.who).await.map_err(to_problem)?,
        None => Vec::new(),
    };
    Ok(HtmlPage::new("Deployments", Some(&visitor), &render_list(&running, &reviews)))
}

async fn show(visitor: Visitor, backend: Backend, NamePath(id): NamePath) -> Result<HtmlPage, ErrorPage> {
    build_page(&visitor, &backend, &id, None).await
}

/// Decides. If that is refused, the page is shown again with the reason and the person's input.
async fn decide_one(
    Decider(visitor): Decider,
    backend: Backend,
    NamePath(id): NamePath,
    Form(form): Form<DeploymentForm>,
) -> Result<Response, ErrorPage> {
    let verdict = VERDICTS.into_iter().find(|verdict| verdict.word() == form.verdict);
    let verdict =
        verdict.ok_or_else(|| HttpProblem::bad_request("the form says neither approve nor reject"))?;
    let ask = ApprovalRequest { id: id.clone(), hash: String::new(), reason: form.reason.trim().to_owned() };
    let Err(problem) = decide(&backend, &visitor.who, verdict, ask).await else {
        return Ok(Redirect::to(&to_path(&id)).into_response());
    };
    let page = build_page(&visitor, &backend, &id, Some((problem.detail(), &form.reason))).await?;
    Ok(page.with_status(problem.status()).into_response())
}

/// `refused` has the reason why a decision was refused, and the text that came with it.
async fn build_page(
    visitor: &Visitor,
    backend: &Backend,
    id: &str,
    refused: Option<(&str, &str)>,
) -> Result<HtmlPage, ErrorPage> {
    let review = find_operations(backend)?.show_deployment(&visitor.who, id).await.map_err(to_problem)?;
    let running = backend.operate.integration().await.map_err(to_problem)?;
    let content = html! {
        link rel="stylesheet" href="/deployments.css";
        div.deployment {
            h1 { "Deployment: " (review.proposed.reason) }
            (render_facts(&review))
            @if let Some((why, _)) = refused { p.said role="alert" { (render_text(why)) } }
            (render_outcome(&review, &running))
            (render_effects(&review.findings))
            (render_changes(&review.findings))
            h2 { "Files" }
            @if review.files.is_empty() { p.quiet { "Only admins and the approvers see the files." } }
            @for file in &review.files { (render_file(file)) }
            (render_decision(&review, refused.map_or("", |(_, typed)| typed)))
        }
    };
    Ok(HtmlPage::new("Deployment", Some(visitor), &content))
}

fn render_fault(fault: &KnownFault) -> Html {
    let text = format!("This node's {fault} To get the fix, {}. Then deploy the files.", fault.fix);
    html! {
        p.notice {
            @for (nth, part) in text.split('`').enumerate() { @if nth % 2 == 0 { (part) } @else { code { (part) } } }
        }
    }
}

fn render_list(running: &RunningIntegration, reviews: &[DeploymentReview]) -> Html {
    let (waiting, ended): (Vec<_>, Vec<_>) =
        reviews.iter().partition(|one| one.status == DeploymentStatus::Waiting);
    let card = |review: &DeploymentReview| {
        html! {
            article {
                h3 { a href=(to_path(&review.id)) { (review.proposed.reason) } }
                (render_facts(review))
            }
        }
    };
    html! {
        h1 { "Deployments" }
        @for fault in list_faults() { (render_fault(&fault)) }
        p.quiet {
            "This node runs the files " code { (running.hash) }
            @if let Some(name) = &running.environment { " in " strong { (name) } } "."
            @if let Some(last) = &running.applied {
                " Last deployment by " (last.by) ", " (render_minute(&last.at)) ": " (last.reason)
            }
        }
        @if let Some(trouble) = running.applied.as_ref().and_then(|last| last.trouble.as_ref()) { p.said { (render_text(trouble)) } }
        @if running.has_policy == Some(false) && waiting.is_empty() {
            p { "No policy asks for an approval here, so a deployment by an admin starts at once." }
        } @else {
            h2 { "Waiting" }
            @if waiting.is_empty() { p.empty { "No deployment waits for approval." } }
        }
        @for review in waiting { (card(review)) }
        @if !ended.is_empty() { h2 { "Decided" } }
        @for review in ended { (card(review)) }
    }
}

fn render_facts(review: &DeploymentReview) -> Html {
    let waits = review.status == DeploymentStatus::Waiting;
    html! {
        p.facts {
            span { span.pill.warn[waits].good[review.status == DeploymentStatus::Deployed] { (review.status.word()) } }
            span { "proposed by " strong { (review.proposed.by) } ", " (render_minute(&review.proposed.at)) }
            @if waits { span { "until " (render_minute(&review.until)) } }
            span { code { (review.hash) } " replaces " code { (review.instead_of) } }
        }
    }
}

fn render_outcome(review: &DeploymentReview, running: &RunningIntegration) -> Html {
    let is_in_force = running.applied.as_ref().is_some_and(|last| last.hash == review.hash);
    html! {
        @match review.status {
            DeploymentStatus::Deployed if is_in_force => {
                p.done role="status" {
                    "Deployed. "
                    @if running.nodes.values().all(|hash| hash.as_ref() == Some(&review.hash)) { "All nodes run these files." }
                    @else { "The nodes switch to these files, one after the other." }
                }
            }
            DeploymentStatus::Deployed => {
                p.done.again { "These files were replaced or rolled back since. " a href="/deployments" { "See what runs now" } }
            }
            DeploymentStatus::Outdated => {
                p.done.again { "Other files were deployed meanwhile. If this change is still wanted, propose it again." }
            }
            _ => {}
        }
    }
}

fn render_effects(findings: &DeploymentFindings) -> Html {
    html! {
        h2 { "Business effect" }
        p.quiet { "From the stored records, as of " (render_minute(&findings.at)) ". Nothing was sent to any system." }
        @if findings.changes_access { p.done.again { "This changes rights, people or who gets notices. Read those files below." } }
        @if findings.effects.is_empty() && findings.effects_hidden == 0 { p { "No stored record depends on a changed process or connector." } }
        @for effect in &findings.effects {
            article {
                h3 { (to_words(&effect.process)) }
                p.said[effect.stranded > 0] { (effect.describe(format_number)) }
                @if effect.different + effect.stranded > 0 {
                    ul { @for group in effect.obstacles.iter().chain(&effect.differences) { (render_group(group)) } }
                }
            }
        }
        @if findings.effects_hidden > 0 { p.done.again { "It also concerns records that you may not see." } }
    }
}

fn render_group(group: &AffectedRecords) -> Html {
    html! {
        li {
            strong { (format_number(group.count)) " × " } (render_text(&group.what)) ". "
            span.quiet { "For example " }
            @for (place, id) in group.examples.iter().enumerate() { @if place > 0 { ", " } (render_entity_link(id)) }
        }
    }
}

fn render_changes(findings: &DeploymentFindings) -> Html {
    html! {
        h2 { "Changes and checks" }
        article { ul {
            @for change in &findings.breaking { li { span.pill.bad { "breaking" } " " (render_text(change)) } }
            @for change in &findings.changes { li { (render_text(change)) } }
            @for problem in &findings.test_problems { li { span.pill.bad { "test" } " " (render_text(problem)) } }
            li {
                @if let Some(passed) = findings.tests_passed { "Test cases that passed on the node: " (passed) ". " }
                "Warnings: " (findings.warnings) "."
            }
        } }
    }
}

fn render_file(file: &ChangedFile) -> Html {
    let count = |sign: char| file.diff.lines().filter(|line| line.starts_with(sign)).count();
    html! {
        details.card open[file.diff.lines().count() <= OPEN_LINES_MAX] {
            summary { code { (file.name) } " +" (count('+')) " −" (count('-')) }
            pre.diff { @for line in file.diff.lines() {
                @match line.chars().next() {
                    Some('+') => { ins { (reveal(line)) } }
                    Some('-') => { del { (reveal(line)) } }
                    sign => { span.quiet[sign != Some(' ')] { (reveal(line)) } }
                }
            } }
        }
    }
}

/// Spells out the characters with which a line could read differently than it runs.
fn reveal(line: &str) -> String {
    let mut shown = String::new();
    for letter in line.chars() {
        let is_hidden =
            matches!(letter, '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        if is_hidden || (letter.is_control() && letter != '\t') {
            shown.extend(letter.escape_unicode());
        } else {
            shown.push(letter);
        }
    }
    shown
}

fn render_decision(review: &DeploymentReview, typed: &str) -> Html {
    let offers = |word: &str| review.choices.iter().any(|choice| choice == word);
    html! {
        h2 { "Decision" }
        article {
            ul {
                (render_act("proposed", &review.proposed))
                @for approval in &review.approvals { (render_act("approved", approval)) }
                @if let Some(ended) = &review.ended { (render_act(review.status.word(), ended)) }
                @for need in &review.needs { li { span.pill.warn { "needs" } " " (render_text(need)) } }
                @for window in &review.closed_windows { li { span.pill.warn { "not now" } " " (render_text(window)) } }
                @for refusal in &review.refusals { li { span.pill.bad { "refused" } " " (render_text(refusal)) } }
            }
            @if !review.choices.is_empty() {
                form method="post" action=(to_path(&review.id)) {
                    @if !review.closed_windows.is_empty() { p.quiet { "Once it is approved, come back within the time window to deploy it." } }
                    @else if offers("approve") { p.quiet { "The last approval deploys it at once." } }
                    label { "Reason" @if offers("reject") { small.quiet { " needed to reject" } }
                        textarea name="reason" rows="2" maxlength="1000" { (typed) }
                    }
                    p.buttons {
                        @if offers("approve") { button name="verdict" value="approve" { "Approve" } }
                        @if offers("deploy") { button name="verdict" value="approve" { "Deploy now" } }
                        @if offers("reject") { button.second name="verdict" value="reject" { "Reject" } }
                        @if offers("withdraw") { button.second name="verdict" value="withdraw" { "Withdraw" } }
                    }
                }
            }
        }
    }
}

fn render_act(verb: &str, act: &DeploymentAct) -> Html {
    html! {
        li {
            span.pill.good[verb == "approved"] { (verb) } " by " strong { (act.by) } ", " (render_minute(&act.at))
            @if !act.reason.is_empty() { ": " (act.reason) }
        }
    }
}

/// Renders a message of the node, with the names in backticks as code.
pub(super) fn render_text(text: &str) -> Html {
    html! { @for (place, part) in text.split('`').enumerate() { @if place % 2 == 1 { code { (part) } } @else { (part) } } }
}
