//! Commands that show the calls of a record, and have successful ones kept.

use std::fmt::Write as _;

use syncline_api::{CallKeeping, CallMessage, KeepCallsRequest, RecordCalls, RevealCallsRequest};

use super::CliError;
use super::client::{Client, NodeOptions, split_id};
use super::output::Printer;
use super::paint::Style;
use super::show::{format_time, render_call};

#[derive(Debug, clap::Args)]
pub(super) struct CallsArgs {
    /// `kind/key`, e.g. `order/SO-1001`.
    id: String,
    /// Show personal data too; saved in the audit trail.
    #[arg(long)]
    personal: bool,
    #[command(flatten)]
    to: NodeOptions,
}

#[derive(Debug, clap::Args)]
pub(super) struct KeepOptions {
    /// How long, at most a day: `15m`, `4h`, or `now` to end it.
    #[arg(long = "for", value_name = "TIME", default_value = "1h")]
    time: String,
    #[command(flatten)]
    to: NodeOptions,
}

impl CallsArgs {
    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        let ((kind, key), client) = (split_id(&self.id)?, Client::new(&self.to)?);
        let calls: RecordCalls = if self.personal {
            client.post(&["v1", "calls", "reveal"], &RevealCallsRequest { record: self.id.clone() }).await?
        } else {
            client.get(&["v1", "entities", kind, key, "calls"], &[]).await?
        };
        out.print_value(&calls, |calls| render_calls(calls, &self.id, out))
    }
}

impl KeepOptions {
    /// Has the successful calls of a connector or of a record kept.
    pub(super) async fn run(
        self,
        connector: Option<String>,
        record: Option<String>,
        out: Printer,
    ) -> Result<(), CliError> {
        let ask = KeepCallsRequest { connector, record, until: self.time };
        let keeping: CallKeeping = Client::new(&self.to)?.post(&["v1", "calls", "keep"], &ask).await?;
        out.print_value(&keeping, |keeping| match &keeping.until {
            Some(until) => format!("Successful calls are kept until {}.", format_time(until)),
            None => "Successful calls are no longer kept.".to_owned(),
        })
    }
}

fn render_calls(calls: &RecordCalls, id: &str, out: Printer) -> String {
    if calls.items.is_empty() {
        return format!(
            "No call of {id} has failed. To keep its successful calls:\n  syncline entity keep-calls {id}"
        );
    }
    let mut text = out.paint(Style::Bold, id);
    if calls.is_partial {
        text.push_str("\nOlder calls were deleted.");
    }
    for call in &calls.items {
        text.push_str(&render_call(call, out));
        for (sign, message) in [(">", &call.request), ("<", &call.answer)] {
            for line in message.iter().flat_map(list_lines) {
                let _ = write!(text, "\n     {} {line}", out.paint(Style::Dim, sign));
            }
        }
    }
    text
}

fn list_lines(message: &CallMessage) -> Vec<String> {
    let line = message.line.lines().map(str::to_owned);
    let headers = message.headers.iter().map(|(name, value)| format!("{name}: {value}"));
    let cut = message.is_cut.then(|| "(the rest was not kept)".to_owned());
    line.chain(headers).chain(message.body.lines().map(str::to_owned)).chain(cut).collect()
}
