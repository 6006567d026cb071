//! The card that offers a retry on the newest version.

use maud::{Html, html};
use syncline_api::{ExceptionInfo, ExceptionQuery, Operate, Principal, VersionOffer};
use syncline_base::config::Role;

use super::icons::{icon, status_icon};

/// Renders the offer for an exception outside the engineers' page. There it appears only if it helps, or if the process itself is at
/// fault. `back` is the filter of the list to which a retry returns.
pub(super) async fn render_offer(
    operate: &dyn Operate,
    (who, may_decide): (&Principal, bool),
    exception: Option<&ExceptionInfo>,
    back: &str,
) -> Html {
    let Some((debugging, open)) = operate.debugging().zip(exception).filter(|_| may_decide) else {
        return Html::default();
    };
    let is_wanted = |offer: &VersionOffer| {
        offer.is_fixed
            || matches!(&*open.class, "mapping" | "stalled")
            || (who.1.role == Role::Admin && can_retry(offer, open))
    };
    // The page must open even if the offer cannot be computed now.
    match debugging.offer_newest(who, &open.id).await.ok().flatten().filter(is_wanted) {
        Some(offer) => render_card(operate, who, (&offer, open), &[], back).await,
        None => Html::default(),
    }
}

/// A hold that the newest version does not end by itself is a person's decision, which has a form of its own.
fn can_retry(offer: &VersionOffer, open: &ExceptionInfo) -> bool {
    offer.obstacles.is_empty() && (offer.is_fixed || open.class != "hold")
}

/// Renders an offer. `changes` are the lines in which the versions differ.
pub(super) async fn render_card(
    operate: &dyn Operate,
    who: &Principal,
    (offer, open): (&VersionOffer, &ExceptionInfo),
    changes: &[String],
    back: &str,
) -> Html {
    let may_retry = can_retry(offer, open) && who.1.role == Role::Admin;
    let inbox = if may_retry {
        let query = ExceptionQuery { cause: Some(offer.cause.clone()), ..ExceptionQuery::default() };
        operate.inbox(who, &query, 1).await.ok()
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
                ul.verdicts {
                    li { (status_icon("done", "good")) @if offer.is_fixed { "It works on the stored data" } @else { "It can take over" } small { (render_sentence(&offer.describe_next())) } }
                    li { (status_icon("done", "good")) "The state and the fields fit" small { "You need not write a migration." } }
                    li { (status_icon("done", "good")) "Nothing is booked twice" small { "Completed steps stay as they are." } }
                }
            } @else {
                ul.verdicts.obstacles { @for why in &offer.obstacles { li { (status_icon("cross", "bad")) (render_sentence(why)) } } }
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
                    button.first { (icon("again")) "Retry on the newest version" }
                }
            } @else if can_retry(offer, open) {
                p.quiet { "An admin can retry it on that version." }
            }
        }
    }
}

/// Renders a sentence whose names are in backticks.
pub(super) fn render_sentence(text: &str) -> Html {
    html! { @for (place, piece) in text.split('`').enumerate() { @if place % 2 == 1 { code { (piece) } } @else { (piece) } } }
}
