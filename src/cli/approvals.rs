//! `syncline approvals`: changes that wait for a second person.

use std::fmt::Write as _;

use syncline_api::{self as api, Approval, ApprovalRequest, ApprovalVerdict, ExceptionInfo};

use super::CliError;
use super::client::{Client, NodeOptions};
use super::json::to_one_line;
use super::output::Printer;
use super::paint::Style;
use super::show::format_relative;

const EXAMPLES: &str = "\
Examples:
  syncline approvals list
  syncline approvals show 3f9a1c0b7d2e
  syncline approvals approve 3f9a1c0b7d2e --reason 'checked with the customer'
  syncline approvals reject 3f9a1c0b7d2e --reason 'the old terms are right'
Which changes need a second person is said by the rules in `rights/` of the integration.";

#[derive(Debug, clap::Subcommand)]
#[command(after_help = EXAMPLES)]
pub(super) enum ApprovalCommand {
    /// List what waits for a second person.
    List {
        /// Continue after this place, which the page before names.
        #[arg(long)]
        after: Option<String>,
        /// Maximum number of results.
        #[arg(long, default_value_t = 100)]
        limit: usize,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Show a proposed change with its old and new values, also one that is decided.
    Show {
        /// Its id, as `list` shows it.
        id: String,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Approve a change that somebody else has proposed. It is carried out at once.
    Approve {
        /// Its id, as `list` shows it.
        id: String,
        /// The hash that `show` prints. Refuses the approval if it is not of exactly this change. Without it, you approve what waits now.
        #[arg(long)]
        hash: Option<String>,
        /// The reason; saved in the audit trail.
        #[arg(long, default_value = "", hide_default_value = true)]
        reason: String,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Reject a change that somebody else has proposed.
    Reject {
        /// Its id, as `list` shows it.
        id: String,
        /// The reason; saved in the audit trail.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Take back a change that you have proposed.
    Withdraw {
        /// Its id, as `list` shows it.
        id: String,
        /// The reason; saved in the audit trail.
        #[arg(long, default_value = "", hide_default_value = true)]
        reason: String,
        #[command(flatten)]
        to: NodeOptions,
    },
}

impl ApprovalCommand {
    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        match self {
            Self::List { after, limit, to } => {
                let limit = limit.to_string();
                let query = [("limit", Some(&*limit)), ("after", after.as_deref())];
                let query: Vec<_> =
                    query.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
                let found: api::Approvals = Client::new(&to)?.get(&["v1", "approvals"], &query).await?;
                out.print_value(&found, |found| render_list(found, out))
            }
            Self::Show { id, to } => {
                let approval = find(&Client::new(&to)?, &id).await?;
                out.print_value(&approval, |approval| render(approval, out))
            }
            Self::Approve { id, hash, reason, to } => {
                let client = Client::new(&to)?;
                let hash = match hash {
                    Some(hash) => hash,
                    None => find(&client, &id).await?.hash,
                };
                decide(&client, ApprovalVerdict::Approve, &ApprovalRequest { id, hash, reason }, out).await
            }
            Self::Reject { id, reason, to } => {
                let ask = ApprovalRequest { id, reason, hash: String::new() };
                decide(&Client::new(&to)?, ApprovalVerdict::Reject, &ask, out).await
            }
            Self::Withdraw { id, reason, to } => {
                let ask = ApprovalRequest { id, reason, hash: String::new() };
                decide(&Client::new(&to)?, ApprovalVerdict::Withdraw, &ask, out).await
            }
        }
    }
}

async fn find(client: &Client, id: &str) -> Result<Approval, CliError> {
    client.get(&["v1", "approvals", id], &[]).await
}

async fn decide(
    client: &Client,
    verdict: ApprovalVerdict,
    ask: &ApprovalRequest,
    out: Printer,
) -> Result<(), CliError> {
    let approval: Approval = client.post(&["v1", "approvals", verdict.word()], ask).await?;
    out.print_value(&approval, |approval| {
        if approval.status == "waiting" {
            let Approval { summary, id, .. } = approval;
            return format!(
                "{summary}: needs two people\nIt is your proposal now, and waits for somebody else as {id}"
            );
        }
        let trouble =
            if approval.trouble.is_empty() { String::new() } else { format!(": {}", approval.trouble) };
        format!("{}: {}{trouble}", approval.summary, render_status(approval, out))
    })?;
    if approval.status == "failed" { Err(CliError::Reported) } else { Ok(()) }
}

fn render_status(approval: &Approval, out: Printer) -> String {
    let style = match &*approval.status {
        "done" => Style::Good,
        "failed" => Style::Bad,
        _ => Style::Odd,
    };
    out.paint(style, &approval.status)
}

fn render_list(found: &api::Approvals, out: Printer) -> String {
    if found.items.is_empty() && found.decisions.is_empty() {
        return "Nothing waits for a second person".to_owned();
    }
    let mut parts = Vec::new();
    if !found.items.is_empty() {
        let row = |approval: &Approval| {
            let by = format!("{}, {}", approval.by, format_relative(&approval.at));
            let reason = approval.reason.clone();
            let mark = if approval.outdated.is_some() { " (outdated)" } else { "" };
            [
                approval.id.clone(),
                format!("{}{mark}", approval.summary),
                by,
                format_relative(&approval.until),
                reason,
            ]
        };
        let head = ["id", "change", "proposed by", "expires", "reason"];
        parts.push(out.render_table(&head, found.items.iter().map(row)));
    }
    if !found.decisions.is_empty() {
        let row = |open: &ExceptionInfo| [open.id.clone(), open.owner.clone(), open.summary.clone()];
        let table = out.render_table(&["exception", "owner", "summary"], found.decisions.iter().map(row));
        parts.push(format!("Decisions that a process asks for (syncline exceptions decide):\n{table}"));
    }
    parts.extend(found.next.as_ref().map(|next| format!("For more results, add --after '{next}'")));
    parts.join("\n\n")
}

fn render(approval: &Approval, out: Printer) -> String {
    let mut text =
        format!("{}  {}\n\n", out.paint(Style::Bold, &approval.summary), render_status(approval, out));
    text.push_str(&out.render_facts([
        ("record", approval.entity.clone()),
        (
            "moves",
            approval.moves.as_ref().map_or_default(|money| format!("{} {}", money.value, money.currency)),
        ),
        (
            "amount",
            approval.amount.as_ref().map_or_default(|amount| format!("{} {}", amount.value, amount.currency)),
        ),
        ("proposed by", format!("{} ({})", approval.by, format_relative(&approval.at))),
        ("reason", approval.reason.clone()),
        ("rule", approval.rule.clone()),
        ("owner", approval.owner.clone()),
        ("expires", format_relative(&approval.until)),
        ("decided by", approval.decided_by.clone()),
        ("their reason", approval.decided_reason.clone()),
        ("trouble", approval.trouble.clone()),
        ("outdated", approval.outdated.clone().unwrap_or_default()),
        ("you cannot decide", approval.forbidden.clone().unwrap_or_default()),
        ("hash", approval.hash.clone()),
    ]));
    if !approval.changes.is_empty() {
        let rows = approval.changes.iter().map(|change| {
            let note = if change.old.get() == change.new.get() { " (the hidden part differs)" } else { "" };
            [change.field.clone(), to_one_line(change.old.get()), to_one_line(change.new.get()) + note]
        });
        let _ = write!(text, "\n\n{}", out.render_table(&["field", "now", "new"], rows));
    }
    text
}
