//! The error page of a failed request. It keeps the navigation, and the person's input.

use axum::RequestExt as _;
use axum::body::{Body, Bytes, to_bytes};
use axum::extract::{Form, FromRequestParts as _, Request, State};
use axum::http::request::Parts;
use axum::http::{Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use maud::{Html, html};
use syncline_base::guard::is_from_another_site;
use syncline_base::problem::HttpProblem;

use super::decide::{ASK, BACK, CONFIRMED};
use super::inbox::sanitize_filter;
use super::layout::HtmlPage;
use super::visitor::Visitor;
use super::words::to_words;
use crate::{BODY_MAX, ConsoleState};

/// The name and label of each free-text input in the pages' forms. Everything else they choose.
const WRITTEN: [(&str, &str); 4] =
    [("reason", "Reason"), ("comment", "Comment"), ("note", "Note"), ("json", "Fields or result, as JSON")];

/// A problem as a page.
#[derive(Clone)]
pub(super) struct ErrorPage(HttpProblem);

impl From<HttpProblem> for ErrorPage {
    fn from(problem: HttpProblem) -> Self {
        Self(problem)
    }
}

impl IntoResponse for ErrorPage {
    fn into_response(self) -> Response {
        let mut response = render(&self.0, None, &html! {}).into_response();
        response.extensions_mut().insert(self);
        response
    }
}

/// Middleware that completes an error page with data from the request: the visitor, and the submitted form.
pub(super) async fn complete_error_page(
    State(state): State<ConsoleState>,
    request: Request,
    next: Next,
) -> Response {
    let (parts, body) = request.into_parts();
    // Forms are short; they are kept until the answer is known.
    let (body, typed) = if parts.method == Method::POST {
        let Ok(bytes) = to_bytes(body, BODY_MAX).await else {
            let detail = format!("what you have sent is longer than {BODY_MAX} bytes; write less");
            let problem = HttpProblem::new(StatusCode::PAYLOAD_TOO_LARGE, "too-large", "Too large", detail);
            return explain(&state, parts, Bytes::new(), &problem).await;
        };
        (Body::from(bytes.clone()), bytes)
    } else {
        (body, Bytes::new())
    };
    let response = next.run(Request::from_parts(parts.clone(), body)).await;
    match response.extensions().get::<ErrorPage>().cloned() {
        Some(ErrorPage(problem)) => {
            let (head, _) = response.into_parts();
            let (_, body) = explain(&state, parts, typed, &problem).await.into_parts();
            Response::from_parts(head, body)
        }
        None if response.status() == StatusCode::UNAUTHORIZED && is_own_form(&parts, &typed) => {
            render_signed_out(parts, typed).await.into_response()
        }
        None => response,
    }
}

/// Returns true for a form that may be sent again: none with a token or a key, and none from another site, which would then appear to come from this one.
fn is_own_form(parts: &Parts, typed: &Bytes) -> bool {
    let has_secrets = parts.uri.path() == "/login"
        || (parts.uri.path().starts_with("/systems/") && parts.uri.path().ends_with("/connection"));
    !typed.is_empty() && !has_secrets && !is_from_another_site(&parts.headers)
}

async fn read_pairs(parts: Parts, typed: Bytes) -> Vec<(String, String)> {
    let read = Request::from_parts(parts, Body::from(typed)).extract::<Form<Vec<(String, String)>>, _>();
    read.await.map_or_default(|Form(pairs)| pairs)
}

/// Keeps a form whose session has ended. The person signs in beside it, which works with an identity provider too.
async fn render_signed_out(parts: Parts, typed: Bytes) -> HtmlPage {
    let path = parts.uri.path().to_owned();
    let pairs = read_pairs(parts, typed).await;
    let content = html! {
        div.narrow {
            h1 { "Your session has ended" }
            p.said role="alert" { "Nothing was saved. What you have entered is still here." }
            p { a.button href="/exceptions" target="_blank" { "Sign in in a new tab" } " Then send it again." }
            (render_entered(&path, &pairs))
        }
    };
    HtmlPage::new("Your session has ended", None, &content).with_status(StatusCode::UNAUTHORIZED)
}

/// Returns true if a person asks for a page with a browser, not a program for data.
pub(crate) fn is_browser_request(parts: &Parts) -> bool {
    let accept = parts.headers.get(header::ACCEPT).and_then(|accept| accept.to_str().ok());
    let is_page = parts.method == Method::GET && !parts.uri.path().starts_with("/v1");
    is_page && accept.is_some_and(|accept| accept.contains("text/html"))
}

/// Renders the error page of a problem for the sender of the request.
pub(crate) async fn explain(
    state: &ConsoleState,
    mut parts: Parts,
    typed: Bytes,
    problem: &HttpProblem,
) -> Response {
    let visitor = Visitor::from_request_parts(&mut parts, state).await.ok();
    let form = if visitor.is_some() && is_own_form(&parts, &typed) {
        let path = parts.uri.path().to_owned();
        render_resend_form(&path, &read_pairs(parts, typed).await)
    } else {
        html! {}
    };
    render(problem, visitor.as_ref(), &form).into_response()
}

fn render(problem: &HttpProblem, visitor: Option<&Visitor>, form: &Html) -> HtmlPage {
    let title = match problem.status() {
        StatusCode::NOT_FOUND => "Not found",
        StatusCode::FORBIDDEN => "Not allowed",
        StatusCode::CONFLICT => "That was not possible",
        StatusCode::SERVICE_UNAVAILABLE => "Temporarily unavailable; please try again in a moment",
        status if status.is_server_error() => "Something went wrong",
        _ => "Invalid request",
    };
    let content = html! {
        h1 { (title) }
        p.said role="alert" {
            @for (place, part) in problem.detail().split('`').enumerate() { @if place % 2 == 1 { code { (part) } } @else { (part) } }
        }
        (form)
        p { a href="/exceptions" { "Back to the inbox" } }
    };
    HtmlPage::new(title, visitor, &content).with_status(problem.status())
}

/// Renders the submitted values as a form, so that they can be corrected and sent again.
fn render_resend_form(path: &str, pairs: &[(String, String)]) -> Html {
    let back = pairs.iter().find(|(name, _)| name == BACK).map(|(_, back)| sanitize_filter(back));
    html! {
        @if pairs.iter().any(|(name, _)| find_label(name).is_some()) { (render_entered(path, pairs)) }
        @if let Some(back) = back.filter(|back| !back.is_empty()) {
            p { a href=(format!("/exceptions?{back}")) { "Back to the list that you came from" } }
        }
    }
}

fn find_label(name: &str) -> Option<String> {
    let written = WRITTEN.iter().find(|(own, _)| *own == name).map(|(_, label)| (*label).to_owned());
    written.or_else(|| name.strip_prefix(ASK).map(to_words))
}

/// Renders a form that sends `pairs` again. A confirmation is left out, because the values can be changed here.
fn render_entered(path: &str, pairs: &[(String, String)]) -> Html {
    let choice = pairs.iter().find(|(name, _)| name == "choice");
    html! {
        form.card method="post" action=(path) {
            h2.first { "What you have entered" @if let Some((_, choice)) = choice { " for “" (choice) "”" } }
            @for (name, value) in pairs.iter().filter(|(name, _)| name != CONFIRMED) {
                @match find_label(name) {
                    Some(label) => label { (label) textarea name=(name) rows="2" maxlength="10000" { (value) } },
                    None => input type="hidden" name=(name) value=(value);,
                }
            }
            button { "Send again" }
        }
    }
}
