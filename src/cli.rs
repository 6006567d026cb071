//! The command line.
//!
//! | exit code | means |
//! | --- | --- |
//! | 0 | success |
//! | 1 | a check failed: a problem found, a test failed, a rejection, a retry that is on hold again, books that do not balance |
//! | 2 | wrong usage or input |
//! | 3 | the node cannot be reached, or refuses the request |
//! | 4 | an internal error |
//!
//! Results go to standard output, everything else to standard error. With `--json` both are JSON: an error is the last line of standard
//! error, `{"error": {"message": …, "fix": …, "problem": …, "status": …}}`.

mod activity;
mod add;
mod approvals;
mod ask;
mod audit;
mod batch;
mod bulk;
mod calls;
mod case;
mod client;
mod close;
mod cluster;
mod completions;
mod config;
mod connect;
mod contracts;
mod demo;
mod describe;
mod dev;
mod diff;
mod differ;
mod env_file;
mod eval;
mod failure;
mod faults;
mod figures;
mod first_contact;
mod help;
mod hints;
mod import;
mod inbox;
mod init;
mod journals;
mod json;
mod lint;
mod man;
mod may;
mod mcp;
mod migrate;
mod output;
mod packages;
mod paint;
mod privacy;
mod progress;
mod reconcile;
mod run;
mod sandbox;
mod schema;
mod show;
mod sign_in;
mod source;
mod start;
mod statement;
mod store;
mod sync;
mod table;
mod test;
mod tie_out;
mod top;
mod triage;
mod trial;
mod verify;
mod watch;
mod webhook;
mod whatif;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand, ValueEnum};
use syncline_base::variables::read_variable;
use syncline_lab::load;

use failure::{CliError, Explanation};
use output::Printer;
use progress::ProgressLine;

/// Keeps business processes in step across SaaS and ERP systems.
#[derive(Debug, Parser)]
#[command(name = "syncline", version, long_version = LONG_VERSION, propagate_version = true, after_help = help::EXAMPLES, max_term_width = 80)]
pub struct Cli {
    /// Output format: a table for people, JSON for programs, or CSV for spreadsheets (lists of records, exceptions and acts, and search results).
    #[arg(short, long, global = true, display_order = 900, value_enum, default_value_t = OutputFormat::Table)]
    output: OutputFormat,
    /// Short for `--output json`. Errors are JSON too, as the last line of standard error.
    #[arg(long, global = true, display_order = 900, conflicts_with = "output")]
    json: bool,
    /// Read integrations with this overlay of `environments/`.
    #[arg(long, global = true, display_order = 900, value_name = "NAME", env = "SYNCLINE_ENVIRONMENT")]
    environment: Option<String>,
    #[command(subcommand)]
    command: CliCommand,
}

/// For `--version`; `-V` prints the version alone.
const LONG_VERSION: &str = concat!(env!("CARGO_PKG_VERSION"), " (commit ", env!("SYNCLINE_BUILT_FROM"), ")");

/// The output format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum OutputFormat {
    // No doc comments: clap would turn one line of every help text into eight.
    Table,
    Json,
    Csv,
}

#[derive(Debug, Subcommand)]
enum CliCommand {
    /// Set up your shop and your ERP in the browser, and run a node.
    Start(start::Args),
    /// Run a node until SIGTERM or Ctrl-C, then drain it.
    Run(run::Args),
    /// Print a one-time link that signs you in to the web console.
    SignIn(sign_in::Args),
    /// Write a small integration, or one from a --template.
    Init(init::Args),
    /// Add packages of processes, and systems; or list them.
    Add(packages::add::Args),
    /// Take this program's packages (a preview unless --yes).
    Update(packages::update::Args),
    /// Make a package your own, to edit its files.
    Eject(packages::eject::Args),
    /// Write schemas of the integration files, for editors.
    ///
    /// Editors then complete keys and show their meaning.
    Schema(schema::Args),
    /// Check an integration and print every mistake.
    Lint(lint::Args),
    /// Run an integration's test cases, without network or real time.
    Test(test::Args),
    /// Evaluate an expression on a record, a message or a file.
    Eval(eval::Args),
    /// Run the simulated systems that the examples call.
    Sandbox(sandbox::Args),
    /// See it work: simulated systems, faults, and a check of the books.
    Demo(demo::Args),
    /// Send signed webhooks at a steady rate, and measure the answers.
    Load(load::Args),
    /// Show orders, customers and other records, with their history.
    #[command(subcommand)]
    Entity(ask::EntityCommand),
    /// Send a command to a record, e.g. to cancel an order.
    #[command(name = "command")]
    Send(ask::SendCommand),
    /// Find records by any number, name or id.
    Search(ask::SearchArgs),
    /// List what needs a decision, retry it, or mark it as done.
    #[command(subcommand)]
    Exceptions(Box<ask::ExceptionsCommand>),
    /// Change the integration that the nodes run, without a restart.
    #[command(subcommand)]
    Config(config::ConfigCommand),
    /// List, approve and reject changes that need a second person.
    #[command(subcommand)]
    Approvals(approvals::ApprovalCommand),
    /// List who did what, when and why.
    Activity(activity::Args),
    /// Export signed evidence, and verify it.
    #[command(subcommand)]
    Audit(audit::AuditCommand),
    /// Erase one person, also in backups (a preview unless --apply).
    Erase(privacy::Args),
    /// Export the data of one person, and get receipts of erasures.
    #[command(subcommand)]
    Person(privacy::PersonCommand),
    /// Compare two versions of an integration; mark breaking changes.
    Diff(diff::Args),
    /// Assess each process: systems, owners, personal data and gaps.
    Describe(describe::Args),
    /// Describe the API or the messages for other teams.
    Contracts(contracts::Args),
    /// Replay past records under a changed integration; sends nothing.
    Whatif(whatif::Args),
    /// Move running records to another version (dry run unless --apply).
    Migrate(migrate::Args),
    /// Show what has changed in systems' messages and answers.
    Drift(ask::DriftArgs),
    /// List sources, check that no message is missing, control polling.
    #[command(subcommand)]
    Source(source::SourceCommand),
    /// Import any table, after showing how it is read.
    Import(table::Args),
    /// Import a CSV or NDJSON file.
    Batch(batch::Args),
    /// Import a bank statement as the bank gives it.
    #[command(subcommand)]
    Statement(statement::StatementCommand),
    /// Compare records with other systems; repair or report differences.
    Reconcile(reconcile::Args),
    /// Link existing records, create the others, and find deleted ones.
    #[command(subcommand)]
    Sync(sync::SyncCommand),
    /// Add, try, list, pause and resume connectors.
    ///
    /// A connector can be added for a known system, or from the description of an API.
    #[command(subcommand, alias = "connector")]
    Connectors(ask::ConnectorsCommand),
    /// Sign in to a system that needs a person, e.g. for accounting.
    Connect(connect::Args),
    /// Say whether somebody may do something, and which rule forbids it.
    May(may::Args),
    /// Let an AI agent read records and propose changes (MCP server).
    Mcp(mcp::Args),
    /// Show what is running, late and completed in each process.
    ///
    /// With --month or --week, it shows the figures against the period before.
    Processes(figures::ProcessesArgs),
    /// Show or sign off a month's close; exit code 1 if anything is open.
    Close(close::Args),
    /// Compare shop, provider and bank with the ledger, without a node.
    TieOut(tie_out::Args),
    /// Show the remaining error budgets; exit code 1 if one is spent.
    Slo(ask::BoardArgs),
    /// Watch the messages, latency, calls and queues of a node.
    Top(top::Args),
    /// Show and manage the nodes that share a store.
    #[command(subcommand)]
    Cluster(cluster::ClusterCommand),
    /// Check, back up and salvage the store.
    #[command(subcommand)]
    Store(store::StoreCommand),
    /// Sign, verify and send test webhooks as a source would.
    #[command(subcommand)]
    Webhook(webhook::WebhookCommand),
    /// Print a script that completes commands in your shell.
    Completions(completions::Args),
    /// Write a man page for each command.
    Man(man::Args),
}

impl CliCommand {
    /// Returns true if the result is one table, which can be written as CSV.
    fn has_csv(&self) -> bool {
        match self {
            Self::Activity(_)
            | Self::Close(_)
            | Self::TieOut(_)
            | Self::Search(_)
            | Self::Entity(ask::EntityCommand::List { .. }) => true,
            Self::Processes(command) => command.has_csv(),
            Self::Reconcile(args) => args.has_csv(),
            Self::Sync(command) => command.has_csv(),
            Self::Exceptions(command) => {
                matches!(
                    **command,
                    ask::ExceptionsCommand::List { .. } | ask::ExceptionsCommand::Causes { .. }
                )
            }
            _ => false,
        }
    }
}

impl Cli {
    /// Reads the command line and its `.env` files. On wrong usage, or if only help was wanted, prints that and returns the exit code.
    pub fn read() -> Result<Self, ExitCode> {
        let matches = help::group_commands(Self::command()).try_get_matches();
        let matches = matches.inspect(|matches| env_file::load_for_command(matches, config_dir()));
        matches.and_then(|matches| Self::from_arg_matches(&matches)).map_err(|error| {
            if error.use_stderr()
                && wants_json(std::env::args_os().map(|word| word.to_string_lossy().into_owned()))
            {
                output::print_error(&Explanation::of_usage(&error.to_string()), true);
            } else {
                // If it cannot be printed, there is nowhere left to report it.
                let _ = error.print();
            }
            ExitCode::from(u8::try_from(error.exit_code()).unwrap_or(2))
        })
    }

    fn is_json(&self) -> bool {
        self.json || self.output == OutputFormat::Json
    }

    /// Prints an internal error and returns its exit code.
    pub fn fail(&self, why: &str) -> ExitCode {
        report_failure(&CliError::internal(why), self.is_json())
    }
}

/// Returns true if the arguments ask for JSON, even though they could not be parsed as a command.
fn wants_json(words: impl Iterator<Item = String>) -> bool {
    let words: Vec<String> = words.collect();
    let is_option = |word: &String| matches!(&**word, "--json" | "--output=json" | "-ojson" | "-o=json");
    let is_pair = |pair: &[String]| matches!(&*pair[0], "-o" | "--output") && pair[1] == "json";
    words.iter().any(is_option) || words.windows(2).any(is_pair)
}

/// Prints a failure and returns its exit code.
fn report_failure(failure: &CliError, as_json: bool) -> ExitCode {
    if let Some(why) = failure.explanation() {
        output::print_error(why, as_json);
    }
    ExitCode::from(failure.code())
}

/// Runs a command and returns its exit code.
pub async fn run(cli: Cli) -> ExitCode {
    let as_json = cli.is_json();
    if cli.output == OutputFormat::Csv && !cli.command.has_csv() {
        let only = "this command has no CSV output; `activity`, `close`, `entity list`, `exceptions list`, `exceptions causes`, `processes --month`, `reconcile --differences`, `search`, `sync review` and `tie-out` have";
        return report_failure(&CliError::input(only).fix("leave out `-o csv`, or write `-o json`"), as_json);
    }
    let out = Printer::new(as_json).with_csv(cli.output == OutputFormat::Csv);
    let environment = cli.environment.or_else(|| read_variable("SYNCLINE_ENVIRONMENT")?.into_string().ok());
    if let Some(name) = environment.filter(|name| !name.is_empty()) {
        crate::integration::ENVIRONMENT.get_or_init(|| name);
    }
    let done = match cli.command {
        CliCommand::Start(args) => Box::pin(run::run(args.into())).await,
        CliCommand::Run(args) => Box::pin(run::run(args)).await,
        CliCommand::SignIn(args) => sign_in::run(&args, out),
        CliCommand::Init(args) => init::run(&args, out),
        CliCommand::Add(args) => packages::add::run(&args, out),
        CliCommand::Update(args) => Box::pin(packages::update::run(args, out)).await,
        CliCommand::Eject(args) => packages::eject::run(&args, out),
        CliCommand::Schema(args) => schema::run(&args, out),
        CliCommand::Lint(args) => lint::run(&args, out),
        CliCommand::Test(args) => test::run(&args, out),
        CliCommand::Eval(args) => Box::pin(eval::run(args, out)).await,
        CliCommand::Sandbox(args) => sandbox::run(args, out).await,
        CliCommand::Demo(args) => Box::pin(demo::run(args, out)).await,
        CliCommand::Load(args) => run_load(args, out).await,
        CliCommand::Entity(command) => command.run(out).await,
        CliCommand::Send(command) => command.run(out).await,
        CliCommand::Search(command) => command.run(out).await,
        CliCommand::Exceptions(command) => command.run(out).await,
        CliCommand::Config(command) => Box::pin(command.run(out)).await,
        CliCommand::Approvals(command) => command.run(out).await,
        CliCommand::Erase(args) => Box::pin(args.run(out)).await,
        CliCommand::Person(command) => Box::pin(command.run(out)).await,
        CliCommand::Audit(command) => Box::pin(command.run(out)).await,
        CliCommand::Activity(args) => activity::run(args, out).await,
        CliCommand::Describe(args) => describe::run(&args, out),
        CliCommand::Contracts(args) => contracts::run(&args, out),
        CliCommand::Diff(args) => Box::pin(diff::run(args, out)).await,
        CliCommand::Whatif(args) => Box::pin(whatif::run(args, out)).await,
        CliCommand::Migrate(args) => Box::pin(migrate::run(args, out)).await,
        CliCommand::Drift(command) => command.run(out).await,
        CliCommand::Source(command) => command.run(out).await,
        CliCommand::Reconcile(args) => reconcile::run(args, out).await,
        CliCommand::Sync(command) => Box::pin(command.run(out)).await,
        CliCommand::Import(args) => Box::pin(table::run(args, out)).await,
        CliCommand::Statement(command) => Box::pin(command.run(out)).await,
        CliCommand::Batch(args) => Box::pin(batch::run(args, out)).await,
        CliCommand::Connectors(command) => Box::pin(command.run(out)).await,
        CliCommand::Connect(args) => Box::pin(connect::run(args, out)).await,
        CliCommand::Processes(command) => command.run(out).await,
        CliCommand::Close(args) => close::run(args, out).await,
        CliCommand::TieOut(args) => Box::pin(tie_out::run(args, out)).await,
        CliCommand::May(args) => may::run(args, out).await,
        CliCommand::Mcp(args) => mcp::run(args).await,
        CliCommand::Slo(command) => command.print_slos(out).await,
        CliCommand::Top(args) => Box::pin(top::run(args, out)).await,
        CliCommand::Cluster(command) => command.run(out).await,
        CliCommand::Store(command) => Box::pin(command.run(out)).await,
        CliCommand::Webhook(command) => command.run(out).await,
        CliCommand::Completions(args) => completions::run(&args, out),
        CliCommand::Man(args) => man::run(&args, out),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => report_failure(&failure, as_json),
    }
}

async fn run_load(args: load::Args, out: Printer) -> Result<(), CliError> {
    let progress =
        ProgressLine::start(format!("sending messages for {}", humantime::format_duration(args.duration)));
    let done = Box::pin(args.execute()).await;
    drop(progress);
    match done {
        Ok(report) if out.is_json() => out.print_text(&report.to_json()),
        Ok(report) => out.print_text(&report.to_table()),
        Err(error @ load::Error::Unreachable(..)) => Err(CliError::refusal(error.to_string())),
        Err(error @ load::Error::Worker(_)) => Err(CliError::internal(error.to_string())),
        Err(error) => Err(CliError::input(error.to_string())),
    }
}

/// The default directory of an integration.
fn config_dir() -> PathBuf {
    PathBuf::from("config")
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    #[test]
    fn the_command_line_is_well_formed() {
        super::Cli::command().debug_assert();
    }

    #[test]
    fn json_is_recognised_in_words_that_are_no_command() {
        let wants = |line: &str| super::wants_json(line.split(' ').map(str::to_owned));
        for line in ["x --json", "x -o json y", "--output json x", "x --output=json", "x -ojson"] {
            assert!(wants(line), "{line}");
        }
        for line in ["x", "x json", "x -o table json", "x --output"] {
            assert!(!wants(line), "{line}");
        }
    }
}
