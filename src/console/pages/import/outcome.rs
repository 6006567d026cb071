//! The card beside the importer's lines: the sums, the check of the balance, and the button that imports.

use maud::{Html, html};
use syncline_api::{AccountSummary, BankAccount, ImportKind, ImportStage, LineFate, TableImport};

use super::form::{ACCOUNT, ShownChoices};
use super::lines::{format_signed, name_day};
use crate::pages::icons::icon;
use crate::pages::inbox::format::{format_count, format_number};
use crate::pages::locale::Locale;
use crate::pages::words::encode;

/// Returns the address and the name of the page that a kind of table belongs to.
pub(super) fn find_area(kind: Option<ImportKind>) -> (&'static str, &'static str) {
    match kind {
        Some(ImportKind::Lookup) => ("/systems", "Systems"),
        Some(ImportKind::Records) => ("/records", "Records"),
        _ => ("/statements", "Bank"),
    }
}

/// Returns an account's name for people: an IBAN in groups of four, and a layout's name in words.
pub(in crate::pages) fn name_account(account: &str) -> String {
    let bytes = account.as_bytes();
    if bytes.len() >= 15
        && bytes[..2].iter().all(u8::is_ascii_uppercase)
        && bytes.iter().all(u8::is_ascii_alphanumeric)
    {
        return bytes.chunks(4).map(String::from_utf8_lossy).collect::<Vec<_>>().join(" ");
    }
    match account {
        "plain" => "Your own list".to_owned(),
        "paypal" | "paypal_de" => "PayPal".to_owned(),
        "dkb" | "ing" => account.to_uppercase(),
        _ if account.contains(char::is_uppercase) => account.to_owned(),
        _ => crate::pages::inbox::format::capitalize(&account.replace('_', " ")),
    }
}

fn name_unit(import: &TableImport) -> &'static str {
    if import.fields.is_empty() { "line" } else { "row" }
}

/// Says what the file is, for the heading.
pub(super) fn describe(import: &TableImport) -> Html {
    let count = import.counts.values().sum::<u64>();
    let mut parts: Vec<_> = import
        .accounts
        .iter()
        .map(|one| format!("{} in {}", name_account(&one.account), one.currency))
        .collect();
    if parts.is_empty() {
        parts.extend(import.target.iter().map(|target| target.title.clone()));
    }
    parts.extend((count > 0).then(|| format_count(count, name_unit(import))));
    html! { (parts.join(" · ")) }
}

/// Returns the day and the balance of the last statement, if this one follows it.
fn find_last<'a>(one: &AccountSummary, accounts: &'a [BankAccount]) -> Option<&'a (String, String)> {
    let is_own = |account: &&BankAccount| {
        account.record.strip_suffix(&one.key).is_some_and(|start| start.ends_with(['/', ':']))
    };
    accounts.iter().find(is_own)?.balance.as_ref().filter(|(day, _)| *day < one.first_day)
}

fn is_same_amount(one: &str, other: &str, currency: &str) -> bool {
    let locale = Locale::current();
    locale.format_amount(one, currency) == locale.format_amount(other, currency)
}

/// Returns true if the file's balances do not begin where the last statement has ended.
fn has_gap(one: &AccountSummary, accounts: &[BankAccount]) -> bool {
    find_last(one, accounts)
        .zip(one.balances.as_ref())
        .is_some_and(|((_, last), (opening, _))| !is_same_amount(last, opening, &one.currency))
}

fn render_account(one: &AccountSummary, accounts: &[BankAccount], is_alone: bool) -> Html {
    let locale = Locale::current();
    let money = |amount: &str| locale.format_money(amount, &one.currency);
    let (last, has_gap) = (find_last(one, accounts), has_gap(one, accounts));
    html! {
        @if !is_alone { h3 { (name_account(&one.account)) " in " (one.currency) } }
        dl.figures {
            div { dt { "Money in, " (format_count(one.received.0, "line")) } dd.big.is-good { (format_signed(&one.received.1, &one.currency)) } }
            div { dt { "Money out, " (format_count(one.paid.0, "line")) } dd.big { (money(&one.paid.1)) } }
        }
        dl.pairs {
            @if let Some((day, balance)) = last { div { dt { "Last statement, " (name_day(day)) } dd.num { (money(balance)) } } }
            @if let Some((opening, _)) = one.balances.as_ref().filter(|_| last.is_none() || has_gap) {
                div { dt { "Before these lines" } dd.num { (money(opening)) } }
            }
            div { dt { "Change" } dd.num { (format_signed(&one.change, &one.currency)) } }
            @if let Some((_, closing)) = &one.balances {
                div.sum { dt { "Balance on " (name_day(&one.last_day)) } dd.num { (money(closing)) } }
            }
        }
    }
}

/// Returns the tone, the short verdict and the sentence of the balance check.
fn judge_balances(
    import: &TableImport,
    accounts: &[BankAccount],
) -> (&'static str, &'static str, &'static str) {
    let all = &import.accounts;
    if all.iter().any(|one| one.balances.is_some() && !one.adds_up) {
        ("bad", "Does not add up", "Lines are missing, or were changed")
    } else if all.iter().any(|one| has_gap(one, accounts)) {
        ("warn", "Gap", "A statement between the last one and this one is missing")
    } else if all.iter().all(|one| one.adds_up) {
        ("good", "Adds up", "Right to the cent")
    } else {
        ("", "No balance", "Compare the sums with your bank's")
    }
}

fn render_counts(import: &TableImport) -> Html {
    let is_stored = import.stage == ImportStage::Imported;
    let name = |fate| match fate {
        LineFate::Refused => "Left out",
        LineFate::Held => "For the inbox",
        LineFate::UnderWay if !is_stored && import.fields.is_empty() => "New",
        LineFate::UnderWay if !is_stored => "To import",
        LineFate::UnderWay if import.fields.is_empty() => "Being matched",
        LineFate::UnderWay => "Imported",
        LineFate::Booked => "Booked",
        LineFate::Known => "Known already",
        LineFate::Ignored => "Not booked from here",
    };
    html! { dl.pairs { @for (fate, count) in import.counts.iter().rev() { div { dt { (name(*fate)) } dd.num { (format_number(*count)) } } } } }
}

/// Renders the card of the page that checks. `accounts` are the known ones.
pub(super) fn render_totals(
    import: &TableImport,
    accounts: &[BankAccount],
    shown: &mut ShownChoices,
    can_go_on: bool,
) -> Html {
    let (refused, unit) = (import.count(&[LineFate::Refused]), name_unit(import));
    let new = import.count(&[LineFate::UnderWay, LineFate::Held, LineFate::Ignored]);
    // A statement without a new line may still bring a balance or a layout.
    let count = if new == 0 && !import.accounts.is_empty() { import.count(&[LineFate::Known]) } else { new };
    let is_open = import.questions.iter().any(|question| question.key != ACCOUNT);
    let verdict = (!import.accounts.is_empty()).then(|| judge_balances(import, accounts));
    let proof = import
        .view
        .as_ref()
        .map_or("", |view| if is_open && import.counts.is_empty() { "" } else { &view.proof });
    html! {
        section.card.totals.stays {
            header {
                h2 { @if verdict.is_some() { "Balance check" } @else { "Summary" } }
                @if let Some((tone, words, _)) = verdict { span class={ "pill " (tone) } { (words) } }
            }
            div.body {
                @for one in &import.accounts { (render_account(one, accounts, import.accounts.len() == 1)) }
                @if let Some((tone, _, sentence)) = verdict {
                    div class={ "note " (tone) } { (icon(if tone == "good" { "done" } else { "alert" })) p { b { (sentence) } small { (proof) } } }
                } @else {
                    @if !import.counts.is_empty() { (render_counts(import)) }
                    @if !proof.is_empty() { div.note.good { (icon("done")) p { (proof) } } }
                }
                @if refused > 0 && count > 0 {
                    p.note.bad { (format_count(refused, "part")) " of the file would be left out." }
                }
                @if let Some(account) = &import.account {
                    label.field {
                        "Account"
                        input name=(shown.add(ACCOUNT, account)) value=(account) required autocomplete="off" list="accounts" pattern=".*[A-Za-z0-9].*";
                        small { "Its IBAN, so that a transfer counts once in all of its files. Or a name." }
                    }
                    datalist #accounts { @for known in accounts { option value=(known.account) {} } }
                }
                div.buttons {
                    @if can_go_on && (count > 0 || is_open) {
                        button.first.grows.needs-answer[is_open] name="step" value="import" {
                            "Import" @if new > 0 { " " (format_count(count, unit)) } @else if count > 0 { " again, with no new line" }
                        }
                    }
                    a.button href=(find_area(import.target.as_ref().map(|target| target.kind)).0) { "Cancel" }
                }
                @if is_open { p.small.quiet { "Answer " a href="#question-0" { "the question" } " first." } }
                @else if count == 0 && !import.counts.is_empty() { p.small.quiet { "There is nothing to import." } }
            }
        }
    }
}

/// Renders the card of the page after an import.
pub(super) fn render_result(import: &TableImport) -> Html {
    let (path, area) = find_area(import.target.as_ref().map(|target| target.kind));
    let (refused, held) = (import.count(&[LineFate::Refused]), import.count(&[LineFate::Held]));
    html! {
        section.card.totals.stays {
            header { h2 { "Result" } }
            div.body {
                @if import.stage == ImportStage::Waiting {
                    p.note.warn role="status" {
                        span {
                            @if import.fields.is_empty() { "Nothing was imported. A second person must approve how this table is read; import it again then. " }
                            @else { "The rows are saved when a second person has approved them. " }
                            a href={ "/deployments/" (encode(&import.deployment)) } { "View the change" }
                        }
                    }
                } @else {
                    @if refused > 0 { p.note.bad role="alert" { (format_count(refused, "part")) " of the file could not be imported. Deal with the reason, and import the file again." } }
                    @else { p.note.good role="status" { (icon("done")) "Saved in the audit trail with your name." } }
                    (render_counts(import))
                }
                div.buttons {
                    @if held > 0 && import.stage == ImportStage::Imported { a.button.first href="/exceptions" { "Decide in the inbox" } }
                    a.button href=(path) { "Back to " (area) }
                }
            }
        }
    }
}
