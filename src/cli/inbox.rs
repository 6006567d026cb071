//! Lists of exceptions: by cause, as CSV, and as they change.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use syncline_api::{CauseGroup, ExceptionInfo, Inbox, Money, csv_head, csv_line};

use super::CliError;
use super::bulk::{FilterOptions, list_all};
use super::client::Client;
use super::output::{Printer, note};
use super::show::format_relative;

/// Time between two polls of the exceptions.
const LOOK_EVERY: Duration = Duration::from_secs(2);

/// Prints all exceptions that match the filter as CSV.
pub(super) async fn print_csv(client: &Client, filter: &FilterOptions, out: Printer) -> Result<(), CliError> {
    let all = list_all(client, filter).await?;
    let text = all.iter().fold(csv_head(), |text, exception| text + &csv_line(exception));
    out.print_text(&text)
}

/// Notes how many exceptions match the filter, if only some are shown.
pub(super) async fn note_total(client: &Client, filter: &FilterOptions, shown: usize) {
    // The list is complete without it.
    if let Ok(inbox) = client.get::<Inbox>(&["v1", "inbox"], &filter.query("1", None)).await {
        note(format!("{shown} of {} exceptions", inbox.matched));
    }
}

/// Prints the causes of open exceptions.
pub(super) async fn print_causes(
    client: &Client,
    filter: &FilterOptions,
    out: Printer,
) -> Result<(), CliError> {
    let inbox: Inbox = client.get(&["v1", "inbox"], &filter.query("1", None)).await?;
    if !out.is_csv() {
        return out.print_value(&inbox, |inbox| render_causes(inbox, out));
    }
    if inbox.more_groups > 0 {
        note(format!(
            "{} less frequent causes are left out; `exceptions list -o csv` has all",
            inbox.more_groups
        ));
    }
    let head = ["key", "process", "class", "cause", "count", "amount", "oldest", "owner"];
    let row = |group: &CauseGroup| {
        [
            group.key.clone(),
            group.process.clone(),
            group.class.clone(),
            group.cause.clone(),
            group.count.to_string(),
            render_sums(&group.amounts),
            group.oldest.clone(),
            group.owners.join(", "),
        ]
    };
    out.print_text(&out.render_table(&head, inbox.groups.iter().map(row)))
}

fn render_causes(inbox: &Inbox, out: Printer) -> String {
    if inbox.groups.is_empty() {
        return "No open exceptions".to_owned();
    }
    let row = |group: &CauseGroup| {
        [
            group.key.clone(),
            group.count.to_string(),
            render_sums(&group.amounts),
            format_relative(&group.oldest),
            group.owners.join(", "),
            format!("{} {}", group.process, group.class),
            group.cause.clone(),
        ]
    };
    let head = ["key", "count", "amount", "oldest", "owner", "of", "cause"];
    let mut text = out.render_table(&head, inbox.groups.iter().map(row));
    let more = match inbox.more_groups {
        0 => String::new(),
        more => format!("; {more} more causes"),
    };
    let sums = render_sums(&inbox.amounts);
    let sums = if sums.is_empty() { sums } else { format!(", {sums}") };
    let _ = write!(text, "\n\n{} exceptions{sums}{more}", inbox.matched);
    text
}

fn render_sums(amounts: &[Money]) -> String {
    let sum = |money: &Money| format!("{} {}", money.value, money.currency).trim_end().to_owned();
    amounts.iter().map(sum).collect::<Vec<_>>().join(" + ")
}

/// Prints the open exceptions, then each that enters or leaves the list, until the program is stopped.
pub(super) async fn watch(client: &Client, filter: &FilterOptions, out: Printer) -> Result<(), CliError> {
    let mut known: BTreeMap<String, ExceptionInfo> = BTreeMap::new();
    let mut open = list_all(client, filter).await?;
    if out.is_csv() {
        out.print_text(&format!("change,{}", csv_head()))?;
    }
    loop {
        let now: BTreeMap<String, ExceptionInfo> =
            open.into_iter().map(|exception| (exception.id.clone(), exception)).collect();
        for exception in now.values().filter(|exception| !known.contains_key(&exception.id)) {
            print_change(exception, "open", out)?;
        }
        let gone: Vec<&ExceptionInfo> =
            known.values().filter(|exception| !now.contains_key(&exception.id)).collect();
        if !gone.is_empty() {
            let still_open = list_patiently(client, &filter.widen()).await?;
            for exception in gone {
                let found = still_open.iter().find(|other| other.id == exception.id);
                print_change(found.unwrap_or(exception), name_departure(exception, found), out)?;
            }
        }
        known = now;
        tokio::time::sleep(LOOK_EVERY).await;
        open = list_patiently(client, filter).await?;
    }
}

/// Says why an exception has left the list. `now` is the same exception, if it is still open.
fn name_departure(before: &ExceptionInfo, now: Option<&ExceptionInfo>) -> &'static str {
    let read_snooze = |exception: &ExceptionInfo| exception.triage.as_ref()?.snoozed_until.clone();
    match now.map(read_snooze) {
        None => "done",
        Some(until) if until.is_some() && until != read_snooze(before) => "snoozed",
        Some(_) => "changed",
    }
}

/// Reads the list. Waits for a node that is busy or restarts.
async fn list_patiently(client: &Client, filter: &FilterOptions) -> Result<Vec<ExceptionInfo>, CliError> {
    let mut is_noted = false;
    loop {
        match list_all(client, filter).await {
            Err(CliError::Refused(why)) if matches!(why.status, None | Some(429 | 502..=504)) => {
                if !is_noted {
                    note(format!("{}; still watching", why.message));
                }
                is_noted = true;
                tokio::time::sleep(LOOK_EVERY).await;
            }
            answer => return answer,
        }
    }
}

/// An exception that has entered or left the list.
#[derive(Debug, Serialize, Deserialize)]
struct ListChange {
    change: String,
    exception: ExceptionInfo,
}

fn print_change(exception: &ExceptionInfo, change: &str, out: Printer) -> Result<(), CliError> {
    if out.is_csv() {
        return out.print_text(&format!("{change},{}", csv_line(exception)));
    }
    let change = ListChange { change: change.to_owned(), exception: exception.clone() };
    out.print_value(&change, |ListChange { change, exception }| {
        let ExceptionInfo { id, class, owner, summary, .. } = exception;
        format!("{change}  {id}  {class}  {owner}  {summary}")
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_exception_that_is_still_open_is_not_called_done() {
        let build = |triage: serde_json::Value| -> ExceptionInfo {
            let exception = json!({"id": "order/A#32", "entity": "order/A", "class": "hold", "state": "tax_hold",
                "summary": "", "cause": "", "detail": null, "owner": "", "correlation_id": "", "triage": triage});
            serde_json::from_str(&exception.to_string()).unwrap()
        };
        let before = build(json!({}));
        let snoozed = build(json!({"snoozed_until": "2026-11-25T10:00:00Z"}));
        assert_eq!(name_departure(&before, None), "done");
        assert_eq!(name_departure(&before, Some(&snoozed)), "snoozed");
        assert_eq!(name_departure(&before, Some(&build(json!({"assignee": "anna"})))), "changed");
    }
}
