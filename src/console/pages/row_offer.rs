//! The card that offers the ERP's values for the row that an exception waits for.

use maud::{Html, html};
use syncline_api::{ExceptionInfo, Operate, Principal, RowOffer};

use super::icons::icon;
use super::version_offer;

/// Renders the ways to let an exception go on, other than its own choices: a row of a table, and a newer version. `back` is the filter
/// of the inbox to which they return.
pub(super) async fn render_offers(
    operate: &dyn Operate,
    (who, may_decide): (&Principal, bool),
    exception: Option<&ExceptionInfo>,
    back: &str,
) -> Html {
    let newest = version_offer::render_offer(operate, (who, may_decide), exception, back).await;
    let exception = exception.filter(|open| may_decide && !open.forbidden.contains_key("retry"));
    let Some((tables, open)) = operate.tables().zip(exception) else { return newest };
    // The page must open even if the record cannot be read again now.
    let offer = tables.offer_choice(&open.id).await.ok().flatten();
    html! { @if let Some(offer) = offer { (render_choice(&offer, &open.id, back)) } (newest) }
}

fn render_choice(offer: &RowOffer, exception: &str, back: &str) -> Html {
    let RowOffer { title, system, system_title, choices, proposal, trouble } = offer;
    let proposed = proposal.as_ref().map(|proposal| &proposal.choice);
    html! {
        @if let Some(why) = trouble { p.notice { "The list to choose from cannot be read now: " (why.split(": ").next().unwrap_or_default()) "." } }
        @else if choices.is_empty() { p.notice { strong { (title) "." } " " (system_title) " has none that fits. Create one there, and it appears here within a minute." } }
        @else {
            form.card.decide method="post" action="/edits" {
                input type="hidden" name="exception" value=(exception);
                input type="hidden" name="back" value=(back);
                label {
                    (title)
                    select name="value" required {
                        option value="" { "From the list in " (system_title) }
                        @for choice in proposed.into_iter().chain(choices.iter().filter(|choice| Some(*choice) != proposed)) {
                            option value=(choice.value) { (choice.label) }
                        }
                    }
                }
                @if let Some(proposal) = proposal { div.note { (icon("bulb")) span { "Suggested: " b { (proposal.choice.label) } small { (proposal.reason) } } } }
                p.quiet { "It holds for all records that wait for it, and for later ones. You can undo it on " a href={ "/systems/" (system) } { "the page of " (system_title) } "." }
                p.buttons { button.first { "Save and go on" } }
            }
        }
    }
}
