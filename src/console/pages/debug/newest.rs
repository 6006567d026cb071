//! The form that retries on the newest version.

use axum::extract::Form;
use axum::response::{IntoResponse as _, Response};
use serde::Deserialize;
use syncline_api::{ExceptionQuery, NewestRetryRequest};
use syncline_base::problem::HttpProblem;

use crate::Backend;
use crate::debugging::find_debugging;
use crate::operations::{check_accepted, check_reason};
use crate::pages::inbox::{MANY_MAX, retry_each_on_newest};
use crate::pages::layout::ErrorPage;
use crate::pages::redirect_after_retry;
use crate::pages::visitor::Decider;

/// The form data of a retry on the newest version.
#[derive(Debug, Deserialize)]
pub(super) struct NewestRetryForm {
    id: String,
    reason: String,
    version: u32,
    /// The key of a cause, to retry all its exceptions; empty for just the one.
    #[serde(default)]
    cause: String,
    #[serde(default)]
    back: String,
}

pub(super) async fn retry(
    Decider(visitor): Decider,
    backend: Backend,
    Form(NewestRetryForm { id, reason, version, cause, back }): Form<NewestRetryForm>,
) -> Result<Response, ErrorPage> {
    check_reason(&reason)?;
    if cause.is_empty() {
        let ask = NewestRetryRequest { id: id.clone(), reason, version: Some(version) };
        let outcome = check_accepted(find_debugging(&backend)?.retry_on_newest(&visitor.who, ask).await)?;
        return Ok(redirect_after_retry(&back, &id, outcome).into_response());
    }
    let query = ExceptionQuery { cause: Some(cause), limit: Some(MANY_MAX), ..ExceptionQuery::default() };
    let inbox = backend.operate.inbox(&visitor.who, &query, MANY_MAX).await.map_err(HttpProblem::from)?;
    let others =
        inbox.groups.into_iter().flat_map(|group| group.items).map(|open| (open.class == "mapping", open.id));
    // The migration of a record retries all its messages that wait.
    let to_record = |id: &str| id.rsplit_once('#').map_or(id, |(record, _)| record).to_owned();
    let mut seen = std::collections::BTreeSet::from([to_record(&id)]);
    let others = others.filter(|(waits, other)| *other != id && (seen.insert(to_record(other)) || !waits));
    let ids = [id.clone()].into_iter().chain(others.map(|(_, id)| id)).take(MANY_MAX).collect();
    Ok(retry_each_on_newest(&backend, &visitor, ids, (&reason, version), &back).await.into_response())
}
