//! The card that offers a retry on the newest version, and its form.

use axum::extract::Form;
use axum::response::{IntoResponse as _, Response};
use maud::{Markup, html};
use serde::Deserialize;
use syncline_api::{ExceptionInfo, ExceptionQuery, NewestRetryRequest, VersionOffer};
use syncline_base::config::Role;
use syncline_base::problem::HttpProblem;

use super::render_sentence;
use crate::Backend;
use crate::debugging::find_debugging;
use crate::operations::{check_accepted, check_reason};
use crate::pages::inbox::{MANY_MAX, retry_each_on_newest};
use crate::pages::layout::ErrorPage;
use crate::pages::redirect_after_retry;
use crate::pages::visitor::{Decider, Visitor};

/// Renders the offer for an exception outside the engineers' page. There it appears only if it helps, or if the process itself is at
/// fault. `back` is the filter of the list to which a retry returns.
pub(in crate::pages) async fn render_offer(
    visitor: &Visitor,
    backend: &Backend,
    exception: Option<&ExceptionInfo>,
    back: &str,
) -> Markup {
    let Some((debugging, open)) = backend.operate.debugging().zip(exception).filter(|_| visitor.may_decide)
    else {
        return Markup::default();
    };
    let is_wanted = |offer: &VersionOffer| {
        offer.is_fixed
            || matches!(&*open.class, "mapping" | "stalled")
            || (visitor.who.1.role == Role::Admin && can_retry(offer, open))
    };
    // The page must open even if the offer cannot be computed now.
    match debugging.offer_newest(&visitor.who, &open.id).await.ok().flatten().filter(is_wanted) {
        Some(offer) => render_card(visitor, backend, (&offer, open), &[], back).await,
        None => Markup::default(),
    }
}

/// A hold that the newest version does not end by itself is a person's decision, which has a form of its own.
fn can_retry(offer: &VersionOffer, open: &ExceptionInfo) -> bool {
    offer.obstacles.is_empty() && (offer.is_fixed || open.class != "hold")
}

/// Renders an offer. `changes` are the lines in which the versions differ.
pub(super) async fn render_card(
    visitor: &Visitor,
    backend: &Backend,
    (offer, open): (&VersionOffer, &ExceptionInfo),
    changes: &[String],
    back: &str,
) -> Markup {
    let may_retry = can_retry(offer, open) && visitor.who.1.role == Role::Admin;
    let inbox = if may_retry {
        backend.operate.inbox(&visitor.who, &select(&offer.cause), 1).await.ok()
    } else {
        None
    };
    let others =
        inbox.iter().flat_map(|inbox| &inbox.groups).map(|group| group.count).sum::<u64>().saturating_sub(1);
    html! {
        section.card.newest.fixes[offer.is_fixed] {
            h2.first { (offer.title()) }
            @if !changes.is_empty() {
                figure.listing {
                    figcaption { span { "Changes" } span { (offer.version) " → " (offer.newest) } }
                    @for line in changes { div.gone[line.starts_with('-')].added[line.starts_with('+')] { code { (line) } } }
                }
            }
            @if offer.obstacles.is_empty() {
                ul.checks {
                    li { @if offer.is_fixed { "It works on the stored data" } @else { "It can take over" } small { (render_sentence(&offer.describe_next())) } }
                    li { "The state and the fields fit" small { "You need not write a migration." } }
                    li { "Nothing is booked twice" small { "Completed steps stay as they are." } }
                }
            } @else {
                ul.checks.obstacles { @for why in &offer.obstacles { li { (render_sentence(why)) } } }
            }
            @if may_retry {
                form method="post" action="/exceptions/retry-newest" {
                    input type="hidden" name="id" value=(offer.exception);
                    input type="hidden" name="version" value=(offer.newest);
                    @if !back.is_empty() { input type="hidden" name="back" value=(back); }
                    label { "Reason" input name="reason" required maxlength="1000" value=(offer.title()); }
                    @if others > 0 {
                        label { input type="checkbox" name="cause" value=(offer.cause); " Also the other " (others) " with this cause" }
                    }
                    button { "Retry on the newest version" }
                }
            } @else if can_retry(offer, open) {
                p.quiet { "An admin can retry it on that version." }
            }
        }
    }
}

fn select(cause: &str) -> ExceptionQuery {
    ExceptionQuery { cause: Some(cause.to_owned()), limit: Some(MANY_MAX), ..ExceptionQuery::default() }
}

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
    let inbox =
        backend.operate.inbox(&visitor.who, &select(&cause), MANY_MAX).await.map_err(HttpProblem::from)?;
    let others =
        inbox.groups.into_iter().flat_map(|group| group.items).map(|open| (open.class == "mapping", open.id));
    // The migration of a record retries all its messages that wait.
    let to_record = |id: &str| id.rsplit_once('#').map_or(id, |(record, _)| record).to_owned();
    let mut seen = std::collections::BTreeSet::from([to_record(&id)]);
    let others = others.filter(|(waits, other)| *other != id && (seen.insert(to_record(other)) || !waits));
    let ids = [id.clone()].into_iter().chain(others.map(|(_, id)| id)).take(MANY_MAX).collect();
    Ok(retry_each_on_newest(&backend, &visitor, ids, (&reason, version), &back).await.into_response())
}
