//! The pages that start and finish a person's sign-in to an external system.

use std::collections::BTreeMap;

use axum::extract::rejection::QueryRejection;
use axum::extract::{Form, Query};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use maud::html;
use serde::Deserialize;
use syncline_api::Refusal;
use syncline_base::problem::WrongToken;

use super::layout::{ErrorPage, HtmlPage};
use super::visitor::{Decider, Visitor};
use crate::Backend;
use crate::operations::to_problem;

/// The form of the button on the page Systems.
#[derive(Debug, Deserialize)]
pub(super) struct ConnectForm {
    connector: String,
}

/// `POST /integrations/connect`: shows a link to the system's sign-in page, because a form may not redirect to another site.
pub(super) async fn begin(
    Decider(Visitor { who, .. }): Decider,
    backend: Backend,
    Form(form): Form<ConnectForm>,
) -> Result<HtmlPage, ErrorPage> {
    let page = backend.operate.begin_sign_in(&who, &form.connector).await.map_err(to_problem)?;
    let content = html! {
        h1 { "Sign in to " (form.connector) }
        p { "Sign in there as somebody who may use the system for this purpose. Syncline then renews the sign-in by itself." }
        p { a href=(page.url) rel="noreferrer" { "Continue to " (form.connector) } }
        p.quiet { "The link works once, until " (page.until) "." }
    };
    Ok(HtmlPage::new("Sign in to a system", None, &content))
}

/// `GET /connect/callback`: a system sends a person back. Anybody can call it, so it says nothing to somebody who has not been there.
pub(super) async fn finish(
    backend: Backend,
    answer: Result<Query<BTreeMap<String, String>>, QueryRejection>,
) -> Response {
    let answer = answer.map_or_default(|Query(answer)| answer);
    let mut is_guess = false;
    let (status, title, text) = match backend.operate.finish_sign_in(&answer).await {
        Ok(system) => {
            (StatusCode::OK, "Connected", format!("{system} is connected. You can close this page."))
        }
        Err(refusal @ (Refusal::Malformed(_) | Refusal::Conflict(_))) => {
            is_guess = matches!(refusal, Refusal::Malformed(_));
            (StatusCode::BAD_REQUEST, "Not connected", refusal.to_string())
        }
        Err(refusal) => {
            (to_problem(refusal).status(), "Not connected", "Please start again in a moment.".to_owned())
        }
    };
    let content = html! { h1 { (title) } p.said { (text) } };
    let mut response = HtmlPage::new(title, None, &content).with_status(status).into_response();
    if is_guess {
        // Slows down guessing.
        response.extensions_mut().insert(WrongToken);
    }
    response
}
