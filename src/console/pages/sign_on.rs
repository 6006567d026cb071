//! Signing in to the pages with the organisation's identity provider, and signing out. A person goes to the provider by a link and comes
//! back to `/login/callback`.

use std::collections::BTreeMap;
use std::time::Duration;

use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, Request, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Redirect, Response};
use maud::{Html, html};
use serde::Deserialize;
use syncline_api::Refusal;
use syncline_base::guard::sign_on::{ATTEMPT_LASTS, SignOn, SignOnError};
use syncline_base::problem::WrongToken;

use super::layout::{ErrorPage, HtmlPage};
use super::visitor::{SameSite, audit_session, build_cookie, check_same_site, read_cookie, to_own_path};
use super::words::encode;
use crate::operations::to_problem;
use crate::{Backend, ConsoleState};

/// The cookie of a sign-in that is under way.
const ATTEMPT: &str = "attempt";

/// The cookie of a browser that is signed in.
pub(super) const SESSION: &str = "session";

/// The page to which a sign-in leads.
#[derive(Debug, Deserialize)]
pub(super) struct ReturnTo {
    #[serde(default)]
    to: String,
}

/// Returns the button for the sign-in page.
pub(super) fn render_button(sign_on: &SignOn, to: &str) -> Html {
    html! {
        p { a.button href=(format!("/login/start?to={}", encode(to))) { "Sign in with " (sign_on.title()) } }
    }
}

/// `GET /login/start`: sends the browser to the provider.
pub(super) async fn begin(
    backend: Backend,
    headers: HeaderMap,
    Query(ReturnTo { to }): Query<ReturnTo>,
) -> Response {
    let to = to_own_path(&to);
    let Some(sign_on) = backend.guard.sign_on() else { return Redirect::to(to).into_response() };
    match sign_on.begin(to).await {
        Ok((address, attempt)) => {
            // The browser sends it when the provider leads back here, which a strict cookie would not allow.
            let attempt = build_cookie(&headers, (ATTEMPT, &attempt), ATTEMPT_LASTS, SameSite::Lax);
            let headers = [(header::SET_COOKIE, &*attempt), (header::CACHE_CONTROL, "no-store")];
            (headers, Redirect::to(&address)).into_response()
        }
        Err(error) => render_sign_in_error(sign_on, &error),
    }
}

/// `GET /login/callback`: completes the sign-in when the provider sends the browser back.
pub(super) async fn finish(
    backend: Backend,
    headers: HeaderMap,
    answer: Result<Query<BTreeMap<String, String>>, QueryRejection>,
) -> Response {
    let Some(sign_on) = backend.guard.sign_on() else { return Redirect::to("/").into_response() };
    let answer = answer.map_or_default(|Query(answer)| answer);
    match sign_on.finish(&answer, read_cookie(&headers, ATTEMPT)).await {
        Ok((session, to)) => {
            audit_session(&backend, &session, &format!("signed in with {}", sign_on.title())).await;
            // A redirect would belong to the provider's page, and the browser would keep the strict cookie back.
            let content = html! {
                meta http-equiv="refresh" content=(format!("0; url={to}"));
                p { a href=(to) { "Continue" } }
            };
            let mut response = HtmlPage::new("Signed in", None, &content).into_response();
            add_cookie(
                &mut response,
                &build_cookie(&headers, (SESSION, &session), sign_on.idle(), SameSite::Strict),
            );
            add_cookie(&mut response, &build_cookie(&headers, (ATTEMPT, ""), Duration::ZERO, SameSite::Lax));
            response
        }
        Err(error) => render_sign_in_error(sign_on, &error),
    }
}

fn render_sign_in_error(sign_on: &SignOn, error: &SignOnError) -> Response {
    let status = match error {
        SignOnError::Invalid => StatusCode::BAD_REQUEST,
        SignOnError::Refused(_) => StatusCode::FORBIDDEN,
        SignOnError::Unavailable(_) => StatusCode::SERVICE_UNAVAILABLE,
    };
    let content = html! {
        h1 { "You are not signed in" }
        p.said role="alert" { (error.to_string()) }
        (render_button(sign_on, "/"))
        p { a href="/login?with=token" { "Use an access token instead" } }
    };
    let mut response = HtmlPage::new("Not signed in", None, &content).with_status(status).into_response();
    if *error == SignOnError::Invalid {
        // Slows down guessing.
        response.extensions_mut().insert(WrongToken);
    }
    response
}

/// Signs the visitor out (`POST /logout`).
pub(super) async fn sign_out(backend: Backend, headers: HeaderMap) -> Result<Response, ErrorPage> {
    check_same_site(&headers)?;
    if let Some(session) = read_cookie(&headers, SESSION) {
        audit_session(&backend, session, "signed out").await;
    }
    let mut stored = Ok(());
    let provider = match (backend.guard.sign_on(), read_cookie(&headers, SESSION)) {
        (Some(sign_on), Some(session)) => {
            let known = sign_on.identify(session);
            let address = sign_on.sign_out(session).await;
            if let Some((id, until)) = known {
                stored = backend.operate.revoke_session(&id, until).await;
            }
            address.map(|address| (sign_on.title(), address))
        }
        _ => None,
    };
    let mut response = match provider {
        _ if stored.is_err() => {
            let what = "this browser is signed out, but that could not be stored: your token for the command line may still work".to_owned();
            ErrorPage::from(to_problem(Refusal::Busy { what, retry_after: 1 })).into_response()
        }
        Some((title, address)) => {
            let content = html! {
                h1 { "You are signed out" }
                p { "You are still signed in to " (title) ", so nobody else should use this browser." }
                p { a.button href=(address) rel="noreferrer" { "Sign out of " (title) " too" } }
                p { a href="/" { "Sign in again" } }
            };
            HtmlPage::new("Signed out", None, &content).into_response()
        }
        None => Redirect::to("/").into_response(),
    };
    add_cookie(&mut response, &build_cookie(&headers, (SESSION, ""), Duration::ZERO, SameSite::Strict));
    Ok(response)
}

/// Keeps people signed in while they use the pages.
pub(super) async fn extend_session(
    State(state): State<ConsoleState>,
    request: Request,
    next: Next,
) -> Response {
    let headers = request.headers();
    let prolonged = state.guard.sign_on().and_then(|sign_on| {
        let session = sign_on.prolong(read_cookie(headers, SESSION)?)?;
        Some(build_cookie(headers, (SESSION, &session), sign_on.idle(), SameSite::Strict))
    });
    let mut response = next.run(request).await;
    if let Some(cookie) = prolonged.filter(|_| !response.headers().contains_key(header::SET_COOKIE)) {
        add_cookie(&mut response, &cookie);
    }
    response
}

fn add_cookie(response: &mut Response, cookie: &str) {
    if let Ok(cookie) = HeaderValue::from_str(cookie) {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
}
