//! The visitors of the pages, and signing in with a token; [`sign_on`] signs in with an identity provider. The browser keeps its session in a
//! cookie. On an open node, everyone on this machine may visit.

use std::time::Duration;

use axum::extract::{Form, FromRequestParts, Query};
use axum::http::request::Parts;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Redirect, Response};
use maud::{Html, html};
use serde::Deserialize;
use syncline_api::Principal;
use syncline_base::config::Role;
use syncline_base::guard::sign_on::SignOn;
use syncline_base::guard::{Guard, SIGNED_IN_FOR, is_from_another_site, is_loopback};
use syncline_base::problem::{HttpProblem, WrongToken};

use super::layout::{ErrorPage, HtmlPage};
use super::sign_on::{self, SESSION};
use crate::{Backend, ConsoleState};

/// A visitor who may read pages.
#[derive(Debug)]
pub(super) struct Visitor {
    pub(super) who: Principal,
    pub(super) may_decide: bool,
    /// True if the visitor has a session to sign out of.
    pub(super) is_signed_in: bool,
    /// The path of the page, which the navigation marks.
    pub(super) path: String,
}

impl FromRequestParts<ConsoleState> for Visitor {
    type Rejection = Response;

    async fn from_request_parts(parts: &mut Parts, state: &ConsoleState) -> Result<Self, Response> {
        let path = parts.uri.path().to_owned();
        if state.guard.is_open() {
            let checked = state.guard.check(&parts.headers, Role::Viewer);
            let who = checked.map_err(|problem| ErrorPage::from(problem).into_response())?;
            return Ok(Self { who, may_decide: true, is_signed_in: false, path });
        }
        let session =
            read_cookie(&parts.headers, SESSION).ok_or_else(|| reload_or_sign_in(parts, &state.guard))?;
        let known = state.guard.check_session(session, Role::Viewer);
        let who = known.map_err(|_ended| render_sign_in_page(&state.guard, &return_path(parts), None))?;
        let may_decide = who.1.role >= Role::Operator;
        Ok(Self { who, may_decide, is_signed_in: true, path })
    }
}

/// Returns the owner of a request's session, if it has a valid one.
pub(crate) fn find_signed_in(guard: &Guard, headers: &HeaderMap) -> Option<Principal> {
    guard.check_session(read_cookie(headers, SESSION)?, Role::Viewer).ok()
}

/// The visitor if somebody has signed in, for pages that do not always need that.
pub(super) struct OptionalVisitor(pub(super) Option<Visitor>);

impl FromRequestParts<ConsoleState> for OptionalVisitor {
    type Rejection = Response;

    async fn from_request_parts(parts: &mut Parts, state: &ConsoleState) -> Result<Self, Response> {
        match Visitor::from_request_parts(parts, state).await {
            Ok(visitor) => Ok(Self(Some(visitor))),
            // The browser keeps the session back until the page has loaded itself again.
            Err(response) if state.guard.is_open() || is_from_link(&parts.headers) => Err(response),
            Err(_nobody) => Ok(Self(None)),
        }
    }
}

/// A visitor who may decide, and who sent one of our own forms.
pub(super) struct Decider(pub(super) Visitor);

impl FromRequestParts<ConsoleState> for Decider {
    type Rejection = Response;

    async fn from_request_parts(parts: &mut Parts, state: &ConsoleState) -> Result<Self, Response> {
        check_same_site(&parts.headers).map_err(IntoResponse::into_response)?;
        let visitor = Visitor::from_request_parts(parts, state).await?;
        if visitor.may_decide {
            return Ok(Self(visitor));
        }
        let detail = format!("`{}` can view but not decide; ask an operator", visitor.who.0);
        Err(ErrorPage::from(forbidden(detail)).into_response())
    }
}

/// The data of the sign-in form.
#[derive(Debug, Deserialize)]
pub(super) struct LoginForm {
    token: String,
    #[serde(default)]
    to: String,
}

/// Signs a visitor in with a token (`POST /login`).
pub(super) async fn login(
    backend: Backend,
    headers: HeaderMap,
    Form(LoginForm { token, to }): Form<LoginForm>,
) -> Result<Response, ErrorPage> {
    check_same_site(&headers)?;
    let to = to_own_path(&to);
    if backend.guard.is_open() {
        return Ok(Redirect::to(to).into_response());
    }
    if backend.guard.is_limited(token.trim()) {
        return Ok(render_sign_in_page(&backend.guard, to, Some("This token works only for the API.")));
    }
    if let Some(session) = backend.guard.sign_in(token.trim()) {
        audit_session(&backend, &session, "signed in with a token").await;
        return Ok(start_session(&headers, &session, to));
    }
    let mut answer =
        render_sign_in_page(&backend.guard, to, Some("Unknown token. Check that you copied all of it."));
    answer.extensions_mut().insert(WrongToken);
    Ok(answer)
}

/// The query of a sign-in link.
#[derive(Debug, Deserialize)]
pub(super) struct LoginLinkQuery {
    code: Option<String>,
    /// `token` to sign in with a token although there is an identity provider.
    with: Option<String>,
}

/// `GET /login?code=…`: exchanges the code of a link for a session, and leaves no trace of it in the address bar or a `Referer`.
pub(super) async fn follow_link(
    backend: Backend,
    headers: HeaderMap,
    Query(link): Query<LoginLinkQuery>,
) -> Response {
    match link.code {
        Some(code) if !backend.guard.is_open() => match backend.guard.follow_link(&code) {
            Some(session) => {
                audit_session(&backend, &session, "signed in with a link").await;
                start_session(&headers, &session, "/")
            }
            None => render_sign_in_page(
                &backend.guard,
                "/",
                Some(
                    "This link has already been used, is older than an hour, or was made before the last start of Syncline. Get a new one.",
                ),
            ),
        },
        None if link.with.as_deref() == Some("token") && !backend.guard.is_open() => {
            render_token_page(None, "/", None)
        }
        _ => Redirect::to("/").into_response(),
    }
}

/// Adds what the owner of a valid session has done to the audit trail.
pub(super) async fn audit_session(backend: &Backend, session: &str, words: &str) {
    if let Ok(who) = backend.guard.check_session(session, Role::Viewer) {
        backend.operate.audit_session(&who, words).await;
    }
}

fn start_session(headers: &HeaderMap, session: &str, to: &str) -> Response {
    let cookie = build_cookie(headers, (SESSION, session), SIGNED_IN_FOR, SameSite::Strict);
    let headers = [
        (header::SET_COOKIE, &*cookie),
        (header::CACHE_CONTROL, "no-store"),
        (header::REFERRER_POLICY, "no-referrer"),
    ];
    (headers, Redirect::to(to)).into_response()
}

pub(super) fn check_same_site(headers: &HeaderMap) -> Result<(), ErrorPage> {
    if is_from_another_site(headers) {
        return Err(forbidden("a page of another site sent this form; nothing was done").into());
    }
    Ok(())
}

fn forbidden(detail: impl Into<String>) -> HttpProblem {
    HttpProblem::new(StatusCode::FORBIDDEN, "forbidden", "Not allowed", detail)
}

/// Returns the name of a cookie for `purpose`. It includes the port, because browsers send a host's cookies to all its ports, where other
/// nodes may listen.
fn cookie_name(headers: &HeaderMap, purpose: &str) -> String {
    let host = headers.get(header::HOST).and_then(|host| host.to_str().ok());
    let port = host.and_then(|host| host.parse::<http::uri::Authority>().ok()?.port_u16());
    format!("syncline_{purpose}{}", port.map_or_default(|port| format!("_{port}")))
}

/// Returns the value of a cookie of ours, e.g. of the session.
pub(super) fn read_cookie<'h>(headers: &'h HeaderMap, purpose: &str) -> Option<&'h str> {
    let own = cookie_name(headers, purpose);
    let pairs = headers.get_all(header::COOKIE).into_iter().filter_map(|line| line.to_str().ok());
    let mut pairs = pairs.flat_map(|line| line.split(';')).filter_map(|pair| pair.trim().split_once('='));
    let (_, value) = pairs.find(|(name, value)| *name == own && !value.is_empty())?;
    Some(value)
}

/// The `SameSite` attribute of a cookie.
#[derive(Debug, Clone, Copy)]
pub(super) enum SameSite {
    /// The cookie is sent only with requests from our own pages.
    Strict,
    /// The cookie is also sent when a link on another site is followed.
    Lax,
}

/// Builds a cookie from its purpose and value. Scripts cannot read it. It is `Secure` except on a loopback address, the only kind that is
/// served without TLS.
pub(super) fn build_cookie(
    headers: &HeaderMap,
    (purpose, value): (&str, &str),
    lasts: Duration,
    site: SameSite,
) -> String {
    let (name, seconds) = (cookie_name(headers, purpose), lasts.as_secs());
    let host = headers.get(header::HOST).and_then(|host| host.to_str().ok());
    let secure = if host.is_some_and(is_loopback) { "" } else { "; Secure" };
    format!("{name}={value}; Path=/; HttpOnly; SameSite={site:?}; Max-Age={seconds}{secure}")
}

/// Returns true if a link on another site led here.
fn is_from_link(headers: &HeaderMap) -> bool {
    headers.get("sec-fetch-site").is_some_and(|site| site == "cross-site")
}

/// Returns the sign-in form. If a link on another site led here, returns a page that reloads itself instead: the browser sends the
/// cookie only with requests from our own pages.
fn reload_or_sign_in(parts: &Parts, guard: &Guard) -> Response {
    let to = return_path(parts);
    if !is_from_link(&parts.headers) {
        return render_sign_in_page(guard, &to, None);
    }
    let content = html! {
        (Html::from_already_escaped_const("<meta http-equiv=\"refresh\" content=\"0\">"))
        p { a href=(to) { "Continue" } }
    };
    HtmlPage::new("One moment", None, &content).into_response()
}

/// Returns the page for somebody who is not signed in. `message` is about a token that was not accepted.
pub(super) fn render_sign_in_page(guard: &Guard, to: &str, message: Option<&str>) -> Response {
    render_token_page(guard.sign_on().filter(|_| message.is_none()), to, message)
}

/// Returns the form for a token, or a button for the identity provider with a link to that form.
fn render_token_page(sign_on: Option<&SignOn>, to: &str, message: Option<&str>) -> Response {
    if let Some(sign_on) = sign_on {
        let content = html! {
            div.sign-in {
                h1 { "Sign in" }
                (sign_on::render_button(sign_on, to))
                p.quiet { a href="/login?with=token" { "Use an access token" } }
            }
        };
        return HtmlPage::new("Sign in", None, &content)
            .with_status(StatusCode::UNAUTHORIZED)
            .into_response();
    }
    let content = html! {
        form.sign-in method="post" action="/login" {
            h1 { "Sign in" }
            @if let Some(message) = message { p.said { (message) } }
            label { "Your access token"
                input type="password" name="token" required autofocus autocomplete="current-password";
            }
            input type="hidden" name="to" value=(to);
            button { "Sign in" }
            p.quiet { "Ask your Syncline administrator for a token, or run " code { "syncline sign-in" } " on the server and open the link." }
            p.quiet { "You stay signed in for 12 hours." }
        }
    };
    HtmlPage::new("Sign in", None, &content).with_status(StatusCode::UNAUTHORIZED).into_response()
}

/// Returns the path to return to after signing in: that of the request if it can be repeated, else the first page.
fn return_path(parts: &Parts) -> String {
    let path = parts.uri.path_and_query().map_or("/", |path| path.as_str());
    if parts.method.is_safe() { to_own_path(path).to_owned() } else { "/".to_owned() }
}

/// Returns `to` if it is a path on this site, else the first page.
pub(super) fn to_own_path(to: &str) -> &str {
    let odd = |c: char| c.is_control() || c == '\\';
    if to.starts_with('/') && !to.starts_with("//") && !to.contains(odd) { to } else { "/" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_form_leads_only_to_pages_of_ours() {
        for to in ["/", "/exceptions?class=hold", "/entities/order/A%2F7"] {
            assert_eq!(to_own_path(to), to);
        }
        for to in ["", "https://evil.example", "//evil.example", "/\\evil.example", "/\n/evil", "exceptions"]
        {
            assert_eq!(to_own_path(to), "/", "{to}");
        }
    }

    #[test]
    fn a_cookie_is_found_among_others_and_those_of_other_nodes() {
        let headers = |host: &str, cookies: &str| {
            HeaderMap::from_iter([
                (header::HOST, host.parse().unwrap()),
                (header::COOKIE, cookies.parse().unwrap()),
            ])
        };
        let cookies =
            "a=b; syncline_session=0; syncline_session_7171=1-2-3; syncline_session_7172=4-5-6; c=d";
        for (host, found) in [("127.0.0.1:7172", "4-5-6"), ("[::1]:7171", "1-2-3"), ("syncline.example", "0")]
        {
            assert_eq!(read_cookie(&headers(host, cookies), SESSION), Some(found), "{host}");
        }
        for none in ["a=b", "syncline_session=", "xsyncline_session=a", "syncline_session"] {
            assert_eq!(read_cookie(&headers("syncline.example", none), SESSION), None, "{none}");
        }
    }
}
