//! `syncline statement import`: imports a bank statement as the bank gives it, and says what became of its lines.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use syncline_api::{LineFate, STATEMENT_BYTES_MAX, StatementReport};

use super::CliError;
use super::client::{Client, NodeOptions};
use super::output::{Printer, wrap};
use super::progress::ProgressLine;

/// The time for which a busy node is asked again.
const PATIENCE: Duration = Duration::from_mins(5);

/// The held and refused lines that are printed.
const PRINTED_MAX: usize = 20;

const EXAMPLES: &str = "\
Examples:
  syncline statement import export.csv --preview
  syncline statement import export.csv
  syncline statement import camt053.zip --source bank_us

A transfer counts once, however many files have it. The exit code is 1 if
anything was refused.";

#[derive(Debug, clap::Subcommand)]
pub(super) enum StatementCommand {
    /// Import CSV, xlsx, camt, MT940, OFX or BAI2, also in an archive.
    #[command(after_help = EXAMPLES)]
    Import {
        /// The file, as the bank gives it.
        file: PathBuf,
        /// Say what the file has, and store nothing.
        #[arg(long)]
        preview: bool,
        /// The source, if several take statements, as with several companies.
        #[arg(long)]
        source: Option<String>,
        /// The account in `banks/`, if the file does not name it and fits several.
        #[arg(long)]
        account: Option<String>,
        #[command(flatten)]
        to: NodeOptions,
    },
}

/// Reads a file of statements, within their limit.
pub(super) fn read_file(path: &Path) -> Result<Vec<u8>, CliError> {
    let refuse = |why: String| CliError::input(format!("cannot read {}: {why}", path.display()));
    if std::fs::metadata(path).is_ok_and(|file| file.len() > STATEMENT_BYTES_MAX as u64) {
        return Err(refuse(format!("it is larger than {} MiB", STATEMENT_BYTES_MAX >> 20))
            .fix("export shorter periods"));
    }
    std::fs::read(path).map_err(|error| refuse(error.to_string()))
}

impl StatementCommand {
    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        let Self::Import { file, preview, source, account, to } = self;
        let (client, content) = (Client::new(&to)?, read_file(&file)?);
        let given = [
            ("source", source.as_deref()),
            ("account", account.as_deref()),
            ("preview", preview.then_some("yes")),
        ];
        let query: Vec<_> = given.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
        let progress = ProgressLine::start(format!("reading {}", file.display()));
        let report: StatementReport =
            client.post_file(&["v1", "statements"], &query, content, PATIENCE).await?;
        drop(progress);
        out.print_value(&report, |report| render(report, preview, out))?;
        if let Some(proposal) = report.proposal.as_ref().filter(|_| !out.is_json()) {
            let advice = "Nothing was stored. Check this proposal, save it as config/banks/my_bank.yaml and apply it, or confirm it in the console under Bank:";
            out.print_text(&format!("\n{}\n\n{}", wrap(advice, 0), proposal.to_yaml("my_bank").trim_end()))?;
        }
        if report.refused > 0 { Err(CliError::Reported) } else { Ok(()) }
    }
}

fn render(report: &StatementReport, is_preview: bool, out: Printer) -> String {
    let if_any = |count: u64| if count == 0 { String::new() } else { count.to_string() };
    let facts = [
        ("read as", report.read_as.clone()),
        ("booked", if is_preview { String::new() } else { report.booked.to_string() }),
        if is_preview {
            ("new", report.under_way.to_string())
        } else {
            ("under way", if_any(report.under_way))
        },
        ("known", report.known.to_string()),
        ("held", report.held.to_string()),
        ("refused", report.refused.to_string()),
        ("no receipt", if_any(report.ignored)),
        ("pending or failed", if_any(report.not_booked)),
    ];
    let mut text =
        out.render_facts(report.accounts.iter().map(|account| ("account", account.clone())).chain(facts));
    let troubled = report.lines.iter().filter(|line| line.fate <= LineFate::Held).take(PRINTED_MAX);
    let troubled = troubled.map(|line| {
        format!("{}: {}", if line.fate == LineFate::Held { "held" } else { "refused" }, line.why)
    });
    let more = (report.held + report.refused).checked_sub(PRINTED_MAX as u64).filter(|more| *more > 0);
    let remarks = troubled
        .chain(more.map(|more| format!("and {more} more")))
        .chain(report.notes.iter().map(|note| format!("note: {note}")));
    let last = match (is_preview, report.held, report.choices.is_empty()) {
        (_, _, false) => Some("Name the account with --account."),
        (true, ..) => Some("This was a preview: nothing was stored."),
        (false, 1.., _) => Some("The held lines wait in `syncline exceptions list`."),
        _ => None,
    };
    for (place, remark) in remarks.chain(last.map(str::to_owned)).enumerate() {
        let _ = write!(text, "{}\n{}", if place == 0 { "\n" } else { "" }, wrap(&remark, 2).trim_start());
    }
    text
}
