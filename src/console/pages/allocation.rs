//! The screen of an action that divides money among records, such as a payment among invoices.

mod shares;

use axum::http::StatusCode;
use maud::{Html, html};
use syncline_api::{AllocationQuery, AllocationScreen, DecisionChoice, DecisionForm, InputField, RecordCard};
use syncline_base::problem::HttpProblem;
use syncline_model::id::EntityId;

use super::decide::{ASK, NextStep, REASON, SubmittedValues, render_asks};
use super::document::{capitalize, format_money, render_link};
use super::locale::Locale;
use super::plain::render_plain;
use super::words::{entity_path, to_words};
use crate::Backend;
use crate::operations::to_problem;
use shares::{EnteredShares, FILL, MEANT, SHARE, list_chosen};

/// The names of the search's input, of the text that the shown results are for, and of the buttons that only update the screen.
const FIND: &str = "find";
const FOUND: &str = "found";
const UPDATE: &str = "update";

fn find_shares(choice: &DecisionChoice) -> Option<&InputField> {
    choice.asks.iter().find(|ask| ask.kind == "list")
}

/// Loads the screen of an action; `None` if it divides no money.
pub(super) async fn load_screen(
    backend: &Backend,
    id: &EntityId,
    form: &DecisionForm,
    typed: &SubmittedValues,
) -> Result<Option<AllocationScreen>, HttpProblem> {
    let Some(choice) = form.choices.iter().find(|choice| find_shares(choice).is_some()) else {
        return Ok(None);
    };
    let query = AllocationQuery {
        action: choice.name.clone(),
        find: typed.get(FIND).trim().to_owned(),
        chosen: list_chosen(typed),
    };
    backend.operate.load_allocation(id, &query).await.map(Some).map_err(to_problem)
}

/// Turns the submitted screen into the value that the action asks for. Returns a step if the screen is to be shown again instead.
pub(super) fn read_screen(
    screen: &AllocationScreen,
    form: &DecisionForm,
    typed: &mut SubmittedValues,
) -> Option<NextStep> {
    let entered = EnteredShares::read(screen, typed);
    entered.write_amounts(typed);
    if !typed.get(UPDATE).is_empty() || typed.get(FIND) != typed.get(FOUND) {
        return Some(NextStep::Return(StatusCode::OK, None));
    }
    if let Some(obstacle) = entered.find_obstacle(screen, typed) {
        return Some(NextStep::Return(StatusCode::BAD_REQUEST, Some(obstacle)));
    }
    typed.set(format!("{ASK}{}", form.choices.iter().find_map(find_shares)?.path), entered.to_json());
    None
}

/// Renders the screen, which `path` takes. Its first button only updates it, so that Enter applies nothing.
pub(super) fn render_screen(
    screen: &AllocationScreen,
    (form, path): (&DecisionForm, &str),
    (typed, problem): (&SubmittedValues, Option<&str>),
) -> Html {
    let Some(choice) = form.choices.first() else { return Html::default() };
    let (entered, noun) = (EnteredShares::read(screen, typed), to_words(&screen.among));
    let (own, others): (Vec<_>, Vec<_>) =
        screen.candidates.iter().partition(|card| card.has_party_of(&screen.card));
    html! {
        nav.crumbs aria-label="Breadcrumb" { a href="/records" { "Records" } span { "/" } (render_link(&screen.card)) }
        h1 { (choice.caption()) " " span.pill.warn { (format_money(&screen.amount)) " to apply" } }
        @if !screen.card.party.is_empty() { p.quiet { "From " strong.party { (screen.card.party) } } }
        @if let Some(problem) = problem { p.said role="alert" { (render_plain(problem)) } }
        form.split.document method="post" action=(path) {
            input type="hidden" name="choice" value=(choice.name);
            input type="hidden" name="seen" value=(form.seen);
            input type="hidden" name=(FOUND) value=(typed.get(FIND));
            div {
                @if !screen.text.is_empty() { h2 { "Text from the sender" } pre.card { (render_marked(screen)) } }
                h2 { "Open for " (screen.card.party) }
                @if own.is_empty() { p.quiet { "No " (noun) " in " (screen.amount.currency()) " is open under this name." } }
                (render_table(screen, &own, &entered, typed))
                h2 { "Open under other names" }
                (render_table(screen, &others, &entered, typed))
                @if screen.is_cut { p.notice { "There may be more than are listed. Find them by their number." } }
                div.find {
                    label { "Find another " (noun) " by number or name" input name=(FIND) value=(typed.get(FIND)) maxlength="200"; }
                    button.second name=(UPDATE) value="yes" formnovalidate { "Find" }
                }
                @if screen.is_search_empty { p.notice role="status" { "No open " (noun) " in " (screen.amount.currency()) " was found." } }
            }
            (render_summary(screen, choice, &entered, typed))
        }
    }
}

/// Renders the sender's text, and marks the words that a candidate's number ends with.
fn render_marked(screen: &AllocationScreen) -> Html {
    const LETTERS_MIN: usize = 4;
    let is_number = |word: &str| {
        let word = word.trim_matches(|letter: char| !letter.is_alphanumeric()).to_uppercase();
        word.len() >= LETTERS_MIN
            && screen.candidates.iter().any(|card| card.number.to_uppercase().ends_with(&word))
    };
    html! { @for word in screen.text.split(' ') { @if is_number(word) { mark { (word) } } @else { (word) } " " } }
}

fn render_table(
    screen: &AllocationScreen,
    cards: &[&RecordCard],
    entered: &EnteredShares<'_>,
    typed: &SubmittedValues,
) -> Html {
    html! {
        @if !cards.is_empty() {
            div.wide { table.lines.shares {
                thead { tr {
                    th { (capitalize(&to_words(&screen.among))) } th { "Due" } th.num { "Open" } th { "All that fits" }
                    th.num { "Amount in " (screen.amount.currency()) }
                } }
                tbody { @for card in cards { (render_row(&screen.card, card, entered.problems.get(&*card.id), typed)) } }
            } }
        }
    }
}

fn render_row(
    payer: &RecordCard,
    card: &RecordCard,
    problem: Option<&String>,
    typed: &SubmittedValues,
) -> Html {
    let [share, fill, meant] = [SHARE, FILL, MEANT].map(|prefix| format!("{prefix}{}", card.id));
    html! { tr {
        td {
            a href=(entity_path(&card.id)) { (card.number) } " " small { (capitalize(&card.status)) }
            @if !card.has_party_of(payer) {
                label.notice {
                    input type="checkbox" name=(meant) checked[!typed.get(&meant).is_empty()];
                    " I have checked that " (payer.party) " pays for " strong { @if card.party.is_empty() { (card.number) } @else { (card.party) } }
                }
            }
        }
        td { (Locale::current().format_day(&card.due)) }
        td.num { @if let Some(open) = &card.open { (format_money(open)) } }
        td { input type="checkbox" name=(fill) checked[!typed.get(&fill).is_empty()] aria-label=(format!("All that fits for {}", card.number)); }
        td.num {
            input name=(share) value=(typed.get(&share)) inputmode="decimal" maxlength="40" autocomplete="off"
                aria-label=(format!("Amount for {}", card.number)) aria-invalid=[problem.map(|_| "true")];
            @if let Some(problem) = problem { span.wrong { (problem) } }
        }
    } }
}

fn render_summary(
    screen: &AllocationScreen,
    choice: &DecisionChoice,
    entered: &EnteredShares<'_>,
    typed: &SubmittedValues,
) -> Html {
    html! {
        section.card.decide {
            h2.first { "Summary" }
            dl.pairs {
                div { dt { "To apply" } dd { (format_money(&screen.amount)) } }
                @for (card, share) in &entered.shares { div { dt { (card.number) } dd { "−" (format_money(share)) } } }
                div.sum { dt { "Remainder" } dd { (format_money(&entered.remainder)) } }
            }
            p { button.second name=(UPDATE) value="yes" formnovalidate { "Recalculate" } }
            (render_asks(choice, typed))
            @if choice.asks.iter().any(|ask| ask.path == REASON) {
                label { "Reason" textarea name=(REASON) required rows="2" maxlength="1000" { (typed.get(REASON)) } }
            }
            p { button { (choice.caption()) @if choice.confirms { "…" } } }
            @if choice.confirms { small { "You confirm on the next page." } }
        }
    }
}
