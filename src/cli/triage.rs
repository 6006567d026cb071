//! Assigns, snoozes, tags and comments exceptions.

use syncline_api::{MessageOutcome, TriageRequest};

use super::client::{Client, NodeOptions};
use super::output::Printer;
use super::{CliError, bulk, show};

/// The exceptions that are changed: those that are named, or all that a filter selects.
#[derive(Debug, Clone, clap::Args)]
pub(super) struct TriageSelection {
    /// The exceptions: `kind/key#number`, as `list` shows them.
    #[arg(required_unless_present_any = bulk::SELECTING, conflicts_with_all = bulk::OF_MANY)]
    ids: Vec<String>,
    #[command(flatten)]
    all: bulk::BulkOptions,
    #[command(flatten)]
    to: NodeOptions,
}

/// Applies a change to the selected exceptions. Its id is filled in.
pub(super) async fn run(which: TriageSelection, change: TriageRequest, out: Printer) -> Result<(), CliError> {
    let client = Client::new(&which.to)?;
    if which.ids.is_empty() {
        return Box::pin(bulk::act(&client, &which.all, &bulk::BulkAction::Triage(change), out)).await;
    }
    let mut outcomes: Vec<MessageOutcome> = Vec::with_capacity(which.ids.len());
    let mut refused = Vec::new();
    for id in &which.ids {
        let ask = TriageRequest { id: id.clone(), ..change.clone() };
        match client.post(&["v1", "exceptions", "triage"], &ask).await {
            Ok(outcome) => outcomes.push(outcome),
            // One that a colleague has dealt with must not stop the others.
            Err(CliError::Failed(why)) if which.ids.len() > 1 => {
                refused.push(format!("{id} ({})", why.message));
            }
            Err(other) => return Err(other),
        }
    }
    if !outcomes.is_empty() {
        out.print_value(&outcomes, |outcomes| {
            outcomes.iter().map(|outcome| show::render_outcome(outcome, out)).collect::<Vec<_>>().join("\n")
        })?;
    }
    if refused.is_empty() {
        Ok(())
    } else {
        Err(CliError::general(format!("not updated: {}", refused.join("; "))))
    }
}
