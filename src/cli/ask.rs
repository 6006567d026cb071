//! Commands that query and steer a node: entities, exceptions, drift, connectors.

use std::collections::BTreeMap;

use serde_json::value::RawValue;
use syncline_api::{
    self as api, DecideRequest, InterventionRequest, MessageOutcome, Page, PauseRequest, TriageRequest,
};

use super::client::{Client, NodeOptions, split_id};
use super::output::Printer;
use super::{CliError, add, bulk, calls, eval, import, inbox, show, triage, trial, verify};

const ENTITY_EXAMPLES: &str = "\
Examples:
  syncline entity list order --limit 20
  syncline entity list order --state tax_hold --older-than 2d -o csv
  syncline entity get order/SO-1001
  syncline entity timeline order/SO-1001 --json
  syncline entity case order/SO-1001 --name 'an order without a phone'
  syncline entity calls order/SO-1001
  syncline entity send supplier/4711 supplier.approve_bank_change
  syncline entity send order/SO-1001 order.cancel --data \\
      '{\"reason\": \"the customer withdrew\"}'";

#[derive(Debug, clap::Subcommand)]
#[command(after_help = ENTITY_EXAMPLES)]
pub(super) enum EntityCommand {
    /// Show an entity: state, data, pending calls, exceptions.
    Get {
        /// `kind/key`, e.g. `order/SO-1001`.
        id: String,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Show the history of an entity, record by record.
    Timeline {
        /// `kind/key`, e.g. `order/SO-1001`.
        id: String,
        /// Start at this record.
        #[arg(long, default_value_t = 1)]
        from: u64,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Write the history of a record as a test case, with made-up personal data.
    Case(super::case::Args),
    /// Show the requests and answers of a record's calls to other systems.
    Calls(calls::CallsArgs),
    /// Keep a record's successful calls too, for some time.
    KeepCalls {
        /// `kind/key`, e.g. `order/SO-1001`.
        id: String,
        #[command(flatten)]
        options: calls::KeepOptions,
    },
    /// Send a command to an entity, e.g. to approve a change or to cancel an order.
    Send(SendCommand),
    /// List the records of a process, the last changed first.
    List {
        /// The process, e.g. `order`; all without it.
        kind: Option<String>,
        /// Only records in this state.
        #[arg(long)]
        state: Option<String>,
        /// Only running records that have not changed for this long, e.g. `2d`.
        #[arg(long, value_name = "TIME")]
        older_than: Option<String>,
        /// Only records of the processes that this team owns.
        #[arg(long, value_name = "TEAM")]
        owner: Option<String>,
        /// Only records with at least this amount, in whichever currency.
        #[arg(long, value_name = "AMOUNT", allow_negative_numbers = true)]
        amount_from: Option<String>,
        /// Only records with at most this amount, in whichever currency.
        #[arg(long, value_name = "AMOUNT", allow_negative_numbers = true)]
        amount_to: Option<String>,
        /// Continue after this place, which the page before names.
        #[arg(long)]
        after: Option<String>,
        /// Maximum number of results; 100 by default, and all of them with `-o csv`.
        #[arg(long)]
        limit: Option<usize>,
        #[command(flatten)]
        to: NodeOptions,
    },
}

#[derive(Debug, clap::Args)]
pub(super) struct SendCommand {
    /// `kind/key`, e.g. `supplier/4711`.
    id: String,
    /// The command, as the process names it, e.g. `supplier.approve_bank_change`.
    command: String,
    /// The data of the command, if it needs any.
    #[arg(long, value_name = "JSON", default_value = "{}", hide_default_value = true)]
    data: String,
    #[command(flatten)]
    to: NodeOptions,
}

impl SendCommand {
    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        let Self { id, command, data, to } = self;
        split_id(&id)?;
        let data = parse_json(&data)?;
        print_outcome(&Client::new(&to)?.send_command(&id, &command, data).await?, out)
    }
}

#[derive(Debug, clap::Args)]
pub(super) struct SearchArgs {
    /// The beginning of a number or name, or an id: an order, an invoice, a customer, an exception.
    #[arg(required_unless_present = "correlation")]
    text: Option<String>,
    /// Search only for this correlation id.
    #[arg(long, conflicts_with = "text")]
    correlation: Option<String>,
    /// Print only the ids of exact matches, one a line.
    #[arg(long)]
    ids: bool,
    #[command(flatten)]
    to: NodeOptions,
}

#[derive(Debug, clap::Args)]
pub(super) struct BoardArgs {
    #[command(flatten)]
    pub(super) to: NodeOptions,
}

impl BoardArgs {
    pub(super) async fn fetch(&self) -> Result<api::Board, CliError> {
        let board: api::Board = Client::new(&self.to)?.get(&["v1", "board"], &[]).await?;
        if board.as_of.is_none() {
            super::output::note("the node has just started and is still counting; ask again in a moment");
        }
        if !board.silent.is_empty() {
            super::output::note(format!(
                "without data from {}, which did not answer",
                board.silent.join(", ")
            ));
        }
        Ok(board)
    }

    pub(super) async fn print_slos(self, out: Printer) -> Result<(), CliError> {
        let board = self.fetch().await?;
        out.print_value(&board.slos, |slos| show::render_slos(slos, out))?;
        let is_spent = board.slos.iter().any(|slo| slo.budget_remaining <= 0.0 && slo.bad > 0);
        if is_spent { Err(CliError::Reported) } else { Ok(()) }
    }
}

const EXCEPTION_EXAMPLES: &str = "\
Examples:
  syncline exceptions causes --owner tax-desk
  syncline exceptions list --class hold --older-than 3d -o csv
  syncline exceptions assign --cause 'tax class missing' --to anna
  syncline exceptions snooze 'order/SO-1001#80' --for 2d
  syncline exceptions show 'supplier/4711#272'
  syncline exceptions decide 'supplier/4711#272' Approve --seen 17
  syncline exceptions decide 'order/SO-1001#80' 'Save and continue' \\
      --set 'lines[0].tax_class=P0000000'
  syncline exceptions decide --cause 7d0c2b1f9a3e \\
      --choice 'Save and continue' --set 'lines[].tax_class=P0000000'
  syncline exceptions retry 'order/SO-1001#32' --reason 'account corrected' \\
      --set account_id=ACC-2
  syncline exceptions retry --class quarantine --source crm --dry-run \\
      --reason 'mapping fixed'
  syncline exceptions retry --class mapping --newest --reason 'process fixed'
  syncline exceptions resolve 'order/SO-1001#96' --reason 'booked by hand' \\
      --result '{\"id\": \"901\"}'
  syncline exceptions resolve 'order/SO-1001#96' --reason 'nobody wants it' \\
      --cancel
The exit code of `retry` and `decide` is 1 if it was refused, or if the same trouble or another came back within two seconds.";

#[derive(Debug, clap::Subcommand)]
#[command(after_help = EXCEPTION_EXAMPLES)]
pub(super) enum ExceptionsCommand {
    /// List what needs a decision.
    List {
        #[command(flatten)]
        filter: bulk::FilterOptions,
        /// Start after this exception.
        #[arg(long)]
        after: Option<String>,
        /// Maximum number of results. With `-o csv`, all are listed.
        #[arg(long, default_value_t = 100)]
        limit: usize,
        /// Keep running, and print each exception when it is opened and when it leaves the list.
        #[arg(long, conflicts_with_all = ["after", "limit"])]
        watch: bool,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Count open exceptions by cause, with the amounts at stake.
    Causes {
        #[command(flatten)]
        filter: bulk::FilterOptions,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Say who works on exceptions.
    Assign {
        /// The person; `me`, or `none` for nobody.
        #[arg(long = "to", id = "person", value_name = "NAME")]
        person: String,
        #[command(flatten)]
        which: triage::TriageSelection,
    },
    /// Leave exceptions out of the inbox until a time, or until something about them changes.
    Snooze {
        /// A time such as `2d` or `4h`, a date such as `2026-12-24`, or `now` to end it.
        #[arg(long = "for", id = "time", value_name = "TIME")]
        time: String,
        #[command(flatten)]
        which: triage::TriageSelection,
    },
    /// Add a comment to exceptions; saved in the audit trail.
    Comment {
        /// The comment.
        #[arg(long, value_name = "TEXT")]
        text: String,
        #[command(flatten)]
        which: triage::TriageSelection,
    },
    /// Add tags to exceptions, or remove them.
    Tag {
        /// A tag to add. May be repeated.
        #[arg(long, value_name = "TAG", required_unless_present = "remove")]
        add: Vec<String>,
        /// A tag to remove. May be repeated.
        #[arg(long, value_name = "TAG")]
        remove: Vec<String>,
        #[command(flatten)]
        which: triage::TriageSelection,
    },
    /// Show an exception: its form, and the command for each choice.
    Show {
        /// The exception: `kind/key#number`, as `list` shows it.
        id: String,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Take one of the choices that a hold offers, e.g. to approve a change; or the same one for all exceptions with a cause.
    Decide {
        /// The exception: `kind/key#number`, as `list` shows it.
        #[arg(required_unless_present_any = bulk::SELECTING, conflicts_with_all = bulk::OF_MANY, requires = "choice")]
        id: Option<String>,
        /// The choice, as `show` names it.
        choice: Option<String>,
        /// The choice for many exceptions.
        #[arg(
            long = "choice",
            id = "choice_of_all",
            value_name = "CHOICE",
            conflicts_with = "id",
            required_unless_present = "id"
        )]
        choice_of_all: Option<String>,
        /// The record that you saw, as `show` prints it. Refuses the decision if anything that it concerns has changed since. Without it,
        /// the decision is about the current data.
        #[arg(long, value_name = "RECORD", requires = "id")]
        seen: Option<u64>,
        /// The reason; saved in the audit trail.
        #[arg(long, default_value = "", hide_default_value = true)]
        reason: String,
        /// Correct a value first: `lines[0].tax_class=P0000000`, or `lines[].tax_class=…` for all elements that the form shows. May be
        /// repeated.
        #[arg(long, value_name = "PATH=VALUE")]
        set: Vec<String>,
        /// A value that the choice asks for. May be repeated.
        #[arg(long, value_name = "NAME=VALUE")]
        data: Vec<String>,
        #[command(flatten)]
        all: bulk::BulkOptions,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Retry a held process, a failed call or a quarantined message; or all exceptions of a class.
    Retry {
        /// The exception: `kind/key#number`, as `list` shows it.
        #[arg(required_unless_present_any = bulk::SELECTING, conflicts_with_all = bulk::OF_MANY)]
        id: Option<String>,
        /// The reason; saved in the audit trail.
        #[arg(long, required_unless_present = "dry_run")]
        reason: Option<String>,
        /// Set a field first: `field=JSON` or `field=text`. May be repeated; only for a single exception.
        #[arg(long, value_name = "FIELD=VALUE", conflicts_with_all = bulk::OF_MANY)]
        set: Vec<String>,
        /// Move the record to the newest version of its process first, if its state and its fields fit. Only for admins.
        #[arg(long, conflicts_with = "set")]
        newest: bool,
        #[command(flatten)]
        all: bulk::BulkOptions,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Mark an exception as done, and say how the process continues: with a result, in another state, or cancelled.
    Resolve {
        /// The exception: `kind/key#number`, as `list` shows it.
        id: String,
        /// The reason; saved in the audit trail.
        #[arg(long)]
        reason: String,
        /// The result of the step, as JSON.
        #[arg(long, value_name = "JSON", conflicts_with_all = ["to_state", "cancel"])]
        result: Option<String>,
        /// Continue in this state; `entity get` lists the possible ones.
        #[arg(id = "to_state", long = "to", value_name = "STATE", conflicts_with = "cancel")]
        state: Option<String>,
        /// Cancel the process and undo completed steps, where the process defines how.
        #[arg(long)]
        cancel: bool,
        #[command(flatten)]
        to: NodeOptions,
    },
}

/// Shows what has changed in systems' messages and answers.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:\n  syncline drift\n  syncline drift --source crm --json")]
pub(super) struct DriftArgs {
    /// Only messages from this source.
    #[arg(long)]
    source: Option<String>,
    #[command(flatten)]
    to: NodeOptions,
}

impl DriftArgs {
    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        let client = Client::new(&self.to)?;
        if let Some(name) = &self.source {
            check_source(&client, name).await?;
        }
        let mut report: api::DriftReport = client.get(&["v1", "drift"], &[]).await?;
        report.items.retain(|item| self.source.as_ref().is_none_or(|source| *source == item.source));
        out.print_value(&report, |report| show::render_drift(report, out))
    }
}

/// Checks that the node has a source `name`.
async fn check_source(client: &Client, name: &str) -> Result<(), CliError> {
    let known: Page<api::SourceDetails> = client.get(&["v1", "sources"], &[]).await?;
    let known: Vec<&str> = known.items.iter().map(|source| &*source.name).collect();
    if known.contains(&name) {
        return Ok(());
    }
    Err(CliError::input(format!("there is no source `{name}`; there are: {}", known.join(", "))))
}

const CONNECTOR_EXAMPLES: &str = "\
Examples:
  syncline connectors add stripe
  syncline connectors list
  syncline connectors pause erp --until 2h --reason maintenance
  syncline connectors resume erp --reason 'maintenance is over'";

#[derive(Debug, clap::Subcommand)]
#[command(after_help = CONNECTOR_EXAMPLES)]
pub(super) enum ConnectorsCommand {
    /// Add a connector for a known system, such as Stripe; without a name, list them.
    Add(add::Args),
    /// Bring added connectors up to the shipped ones, keeping your edits (dry run unless --yes).
    Update(add::update::Args),
    /// Make a connector's file from the description of an API (`OpenAPI`, Swagger).
    Import(import::Args),
    /// Make one call, and show request, answer and result.
    Try(trial::Args),
    /// Say what the account lacks, and which of its last documents would stop. Only reads.
    Check(verify::CheckArgs),
    /// Run the test kits of the roles that a connector fills. Writes test documents.
    Verify(verify::VerifyArgs),
    /// Show what differs from what connectors in watch mode would have written.
    Report(super::watch::ReportArgs),
    /// List all connectors and their queues.
    List {
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Pause a connector; calls queue until it resumes.
    Pause {
        /// The connector's name.
        name: String,
        /// The reason; saved in the log.
        #[arg(long)]
        reason: String,
        /// Resume by itself then: a duration such as `2h`, or a time such as `2026-12-23T18:00Z`.
        #[arg(long, value_name = "TIME")]
        until: Option<String>,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Keep a connector's successful calls too, for some time.
    KeepCalls {
        /// The connector's name.
        name: String,
        #[command(flatten)]
        options: calls::KeepOptions,
    },
    /// Resume a paused connector.
    Resume {
        /// The connector's name.
        name: String,
        /// The reason; saved in the log.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        to: NodeOptions,
    },
}

impl EntityCommand {
    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        match self {
            Self::Get { id, to } => {
                let (kind, key) = split_id(&id)?;
                let entity: api::EntityInfo =
                    Client::new(&to)?.get(&["v1", "entities", kind, key], &[]).await?;
                out.print_value(&entity, |entity| show::render_entity(entity, out))
            }
            Self::Timeline { id, from, to } => {
                let (kind, key) = split_id(&id)?;
                let from = from.to_string();
                let path = ["v1", "entities", kind, key, "timeline"];
                let page: Page<api::TimelineEntry> =
                    Client::new(&to)?.get(&path, &[("from", &from), ("limit", "1000")]).await?;
                let mut calls = Vec::new();
                if !out.is_json() {
                    // A node of an earlier release has none.
                    match Client::new(&to)?.get(&["v1", "entities", kind, key, "calls"], &[]).await {
                        Ok(api::RecordCalls { items, .. }) => calls = items,
                        Err(_) => super::output::note("its calls could not be read, and are left out"),
                    }
                }
                out.print_value(&page, |page| show::render_timeline(page, &calls, &id, out))
            }
            Self::Case(args) => super::case::run(args, out).await,
            Self::Calls(args) => args.run(out).await,
            Self::KeepCalls { id, options } => options.run(None, Some(id), out).await,
            Self::Send(command) => command.run(out).await,
            Self::List { kind, state, older_than, owner, amount_from, amount_to, after, limit, to } => {
                let given = [
                    ("process", kind),
                    ("state", state),
                    ("older_than", older_than),
                    ("owner", owner),
                    ("amount_from", amount_from),
                    ("amount_to", amount_to),
                ];
                let filter: Vec<_> =
                    given.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
                list_records(&Client::new(&to)?, &filter, after, limit, out).await
            }
        }
    }
}

/// Maximum number of records in one answer of a node.
const PAGE_MAX: usize = 1000;

/// Prints the records that match a filter: one page, or as many as are wanted in a CSV file.
async fn list_records(
    client: &Client,
    filter: &[(&str, String)],
    mut after: Option<String>,
    limit: Option<usize>,
    out: Printer,
) -> Result<(), CliError> {
    let mut left = limit.unwrap_or_else(|| if out.is_csv() { usize::MAX } else { 100 });
    let mut all = api::RecordList::default();
    loop {
        let size = left.min(PAGE_MAX).to_string();
        let mut query: Vec<_> = filter.iter().map(|(name, value)| (*name, value.as_str())).collect();
        query.extend([("limit", size.as_str())]);
        query.extend(after.as_deref().map(|after| ("after", after)));
        let mut page: api::RecordList = client.get(&["v1", "records"], &query).await?;
        left = left.saturating_sub(page.items.len());
        let before = std::mem::take(&mut all.items);
        page.items.splice(..0, before);
        page.amounts.append(&mut all.amounts);
        all = page;
        after = all.next.clone();
        if after.is_none() || left == 0 || !out.is_csv() {
            if all.partial {
                super::output::note(
                    "there are too many records to check them all; name a process or a state",
                );
            }
            return out.print_value(&all, |list| show::render_records(list, out));
        }
    }
}

impl SearchArgs {
    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        let (parameter, text) = match self.correlation {
            Some(correlation) => ("correlation", correlation),
            None => ("q", self.text.unwrap_or_default()),
        };
        let mut query = vec![(parameter, &*text)];
        query.extend(self.ids.then_some(("items", "ids")));
        let found = match Client::new(&self.to)?.get(&["v1", "search"], &query).await? {
            api::SearchAnswer::Records(found) => found,
            api::SearchAnswer::Ids(page) => return out.print_value(&page, |page| page.items.join("\n")),
        };
        if !found.incomplete.is_empty() {
            let processes = found.incomplete.join(", ");
            super::output::note(format!(
                "the search index is still being built for {processes}; older records may be missing"
            ));
        }
        if found.items.is_empty() && !out.is_json() {
            return Err(CliError::general(format!("no results for `{text}`"))
                .fix("write the beginning of a number or name; processes say by which fields they are found: `search: true`"));
        }
        out.print_value(&found, |found| show::render_search_results(found, out))?;
        if found.items.is_empty() { Err(CliError::Reported) } else { Ok(()) }
    }
}

impl ExceptionsCommand {
    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        match self {
            Self::List { filter, watch: true, to, .. } => {
                inbox::watch(&Client::new(&to)?, &filter, out).await
            }
            Self::List { filter, to, .. } if out.is_csv() => {
                inbox::print_csv(&Client::new(&to)?, &filter, out).await
            }
            Self::List { filter, after, limit, to, .. } => {
                let (client, limit) = (Client::new(&to)?, limit.to_string());
                let query = filter.query(&limit, after.as_deref());
                let page: Page<api::ExceptionInfo> = client.get(&["v1", "exceptions"], &query).await?;
                out.print_value(&page, |page| show::render_exceptions(page, out))?;
                if page.next.is_some() && !out.is_json() {
                    inbox::note_total(&client, &filter, page.items.len()).await;
                }
                Ok(())
            }
            Self::Causes { filter, to } => inbox::print_causes(&Client::new(&to)?, &filter, out).await,
            Self::Assign { person, which } => {
                let assignee = Some(person);
                triage::run(which, TriageRequest { assignee, ..TriageRequest::default() }, out).await
            }
            Self::Snooze { time, which } => {
                triage::run(which, TriageRequest { snooze: Some(time), ..TriageRequest::default() }, out)
                    .await
            }
            Self::Comment { text, which } => {
                triage::run(which, TriageRequest { comment: Some(text), ..TriageRequest::default() }, out)
                    .await
            }
            Self::Tag { add, remove, which } => {
                triage::run(which, TriageRequest { tag: add, untag: remove, ..TriageRequest::default() }, out)
                    .await
            }
            Self::Show { id, to } => show_exception(&Client::new(&to)?, &id, out).await,
            Self::Decide { id: None, choice_of_all, reason, set, data, all, to, .. } => {
                let (set, data) = (parse_pairs("--set", &set)?, parse_pairs("--data", &data)?);
                let choice = choice_of_all.unwrap_or_default();
                let deed = bulk::BulkAction::Decide(DecideRequest {
                    choice,
                    reason,
                    set,
                    data,
                    ..DecideRequest::default()
                });
                Box::pin(bulk::act(&Client::new(&to)?, &all, &deed, out)).await
            }
            Self::Decide { id: Some(id), choice, seen, reason, set, data, to, .. } => {
                let (client, choice) = (Client::new(&to)?, choice.unwrap_or_default());
                let seen = match seen {
                    Some(seen) => seen,
                    None => find_exception(&client, &id).await?.1,
                };
                let (set, data) = (parse_pairs("--set", &set)?, parse_pairs("--data", &data)?);
                let ask = DecideRequest { id, choice, seen, reason, set, data };
                print_outcome(&client.post(&["v1", "exceptions", "decide"], &ask).await?, out)
            }
            Self::Retry { id: None, reason, newest, all, to, .. } => {
                let build = if newest { bulk::BulkAction::RetryOnNewest } else { bulk::BulkAction::Retry };
                let retry = build(reason.unwrap_or_default());
                Box::pin(bulk::act(&Client::new(&to)?, &all, &retry, out)).await
            }
            Self::Retry { id: Some(id), reason, newest: true, to, .. } => {
                let retry = bulk::BulkAction::RetryOnNewest(reason.unwrap_or_default());
                print_outcome(&retry.perform(&Client::new(&to)?, &id).await?, out)
            }
            Self::Retry { id: Some(id), reason, set, to, .. } => {
                let set = if set.is_empty() { None } else { Some(parse_fields(&set)?) };
                let reason = reason.unwrap_or_default();
                let ask = InterventionRequest { id, reason, set, ..InterventionRequest::default() };
                print_outcome(&Client::new(&to)?.post(&["v1", "exceptions", "retry"], &ask).await?, out)
            }
            Self::Resolve { id, reason, result, state, cancel, to } => {
                let result = result.map(|text| parse_json(&text)).transpose()?;
                let ask = InterventionRequest { id, reason, set: None, result, to: state, cancel };
                print_outcome(&Client::new(&to)?.post(&["v1", "exceptions", "resolve"], &ask).await?, out)
            }
        }
    }
}

impl ConnectorsCommand {
    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        let (name, verb, ask, to) = match self {
            Self::Add(args) => return add::run(&args, out),
            Self::Update(args) => return Box::pin(add::update::run(&args, out)).await,
            Self::Import(args) => return import::run(&args, out),
            Self::Try(args) => return Box::pin(trial::run(args, out)).await,
            Self::Check(args) => return Box::pin(verify::check(args, out)).await,
            Self::Verify(args) => return Box::pin(verify::verify(args, out)).await,
            Self::KeepCalls { name, options } => return options.run(Some(name), None, out).await,
            Self::Report(args) => return args.run(out).await,
            Self::List { to } => {
                let page: Page<api::SystemStatus> = Client::new(&to)?.get(&["v1", "connectors"], &[]).await?;
                return out.print_value(&page, |page| show::render_connectors(&page.items, out));
            }
            Self::Pause { name, reason, until, to } => (name, "pause", PauseRequest { reason, until }, to),
            Self::Resume { name, reason, to } => (name, "resume", PauseRequest { reason, until: None }, to),
        };
        let path = ["v1", "connectors", &name, verb];
        let connector: api::ConnectorInfo = Client::new(&to)?.post(&path, &ask).await?;
        if let Some(approval) = &connector.approval {
            let how = format!("syncline approvals approve {approval}");
            super::output::note(format!("nothing has happened yet; a second person must approve it: {how}"));
        }
        out.print_value(&api::SystemStatus::from(connector), |connector| {
            show::render_connectors(std::slice::from_ref(connector), out)
        })
    }
}

/// Prints an exception. If the process or a source is at fault, engineers also get the place and the offer of a newer version.
async fn show_exception(client: &Client, id: &str, out: Printer) -> Result<(), CliError> {
    let (exception, _) = find_exception(client, id).await?;
    out.print_value(&exception, |exception| show::render_exception(exception, out))?;
    let is_decision = exception.form.is_some() && !exception.entity.starts_with("quarantine/");
    if out.is_json() || is_decision {
        return Ok(());
    }
    // A viewer may not ask, and an older node cannot answer.
    match eval::fetch_diagnosis(client, id).await {
        Ok(found) if found.source.is_some() || found.offer.is_some() => {
            out.print_value(&found, |found| format!("\n{}", eval::render_diagnosis(found, out)))
        }
        _ => Ok(()),
    }
}

/// Reads an open exception from its entity, with the number of the entity's newest record.
pub(super) async fn find_exception(client: &Client, id: &str) -> Result<(api::ExceptionInfo, u64), CliError> {
    let (entity, _) = id.rsplit_once('#').ok_or_else(|| {
        CliError::input(format!("`{id}` is not an exception"))
            .fix("write kind/key#number, as `exceptions list` shows it")
    })?;
    let (kind, key) = split_id(entity)?;
    let entity: api::EntityInfo = client.get(&["v1", "entities", kind, key], &[]).await?;
    let found = entity.exceptions.into_iter().find(|exception| exception.id == id);
    let found = found.ok_or_else(|| {
        CliError::general(format!("there is no open exception {id}")).fix("see `syncline exceptions list`")
    })?;
    Ok((found, entity.seq))
}

fn parse_json(text: &str) -> Result<Box<RawValue>, CliError> {
    RawValue::from_string(text.to_owned())
        .map_err(|error| CliError::input(format!("`{text}` is not JSON: {error}")))
}

/// Parses `field=value` pairs into a JSON object.
fn parse_fields(set: &[String]) -> Result<Box<RawValue>, CliError> {
    let members = parse_pairs("--set", set)?;
    parse_json(&serde_json::to_string(&members).expect("it is text and JSON"))
}

/// Parses `name=value` pairs. A value that is not JSON becomes a string.
fn parse_pairs(option: &str, pairs: &[String]) -> Result<BTreeMap<String, Box<RawValue>>, CliError> {
    let read = |pair: &String| {
        let (name, value) = pair.split_once('=').filter(|(name, _)| !name.is_empty()).ok_or_else(|| {
            CliError::input(format!("`{pair}` has no value")).fix(format!("write {option} name=value"))
        })?;
        let json = if serde_json::from_str::<&RawValue>(value).is_ok() {
            value.to_owned()
        } else {
            serde_json::Value::from(value).to_string()
        };
        Ok((name.to_owned(), parse_json(&json)?))
    };
    pairs.iter().map(read).collect()
}

fn print_outcome(outcome: &MessageOutcome, out: Printer) -> Result<(), CliError> {
    out.print_value(outcome, |outcome| show::render_outcome(outcome, out))?;
    if outcome.verdict == "rejected" || outcome.again.is_some() { Err(CliError::Reported) } else { Ok(()) }
}
