//! `syncline migrate`: moves running instances to another version of their process, one by one, each through its own mailbox.
//!
//! It can be interrupted and repeated: instances that are already on the new version are left alone.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use serde::Serialize;
use syncline_actors::envelope;
use syncline_actors::migration::{Instance, MigrationObstacle, MigrationPlan};
use syncline_actors::process::Process;
use syncline_actors::schema::sort_versions;
use syncline_actors::value::Value;
use syncline_api::{self as api, EntityInfo, EntitySummary, MessageOutcome, Page};
use syncline_base::clock::{Clock as _, SystemClock};
use syncline_base::deliver::STORE_FULL;
use tokio::time::{Interval, MissedTickBehavior};

use super::client::{Client, NodeOptions};
use super::output::Printer;
use super::paint::Style;
use super::progress::ProgressLine;
use super::{CliError, config_dir};
use crate::integration::{self, Integration};

/// Maximum size of an instance's fields, in bytes of JSON.
const FIELDS_MAX: usize = 16 << 20;
/// Entities requested at a time.
const PAGE: &str = "500";
/// Example ids shown for each reason.
const IDS_MAX: usize = 5;
/// Retries for an instance that changed in the meantime.
const AGAIN_MAX: u32 = 3;
/// Instances per second, unless the user says otherwise.
const RATE: u32 = 50;

const EXAMPLES: &str = "\
Examples:
  # show which instances would move, and why others stay
  syncline migrate order.1-2

  syncline migrate order.1-2 --apply \\
      --reason 'version 2 has the credit check' --rate 50";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    /// The mapping in config/migrations/: `<process>.<from>-<to>`.
    plan: String,
    /// The integration with the mapping and both versions of the process.
    #[arg(long, default_value_os_t = config_dir())]
    config: PathBuf,
    /// Move the instances; without it, only show what would happen.
    #[arg(long, requires = "reason")]
    apply: bool,
    /// The reason; saved in the audit trail of each instance.
    #[arg(long)]
    reason: Option<String>,
    /// Maximum number of instances that are moved per second.
    #[arg(long, default_value_t = RATE, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    rate: u32,
    /// Start after this key.
    #[arg(long)]
    after: Option<String>,
    /// Maximum number of running instances to check.
    #[arg(long)]
    limit: Option<u64>,
    #[command(flatten)]
    to: NodeOptions,
}

/// The result of a migration or of its dry run.
#[derive(Debug, Default, Serialize)]
pub(super) struct MigrationReport {
    process: String,
    from: u32,
    to: u32,
    applied: bool,
    /// Running instances that were checked.
    seen: u64,
    /// Instances that are on another version, or have ended since they were listed.
    elsewhere: u64,
    /// Moved instances, by old and new state.
    moved: BTreeMap<String, u64>,
    /// Instances that stay, by state and reason.
    stay: BTreeMap<String, UnmovedInstances>,
    /// The key to continue after (`--after`), if there are more.
    next: Option<String>,
}

#[derive(Debug, Default, Serialize)]
struct UnmovedInstances {
    count: u64,
    ids: Vec<String>,
}

/// The inputs of one run.
struct MigrationInput<'w> {
    client: Client,
    plan: &'w MigrationPlan,
    new: Arc<Process>,
    args: &'w Args,
}

pub(super) async fn run(args: Args, out: Printer) -> Result<(), CliError> {
    let read = integration::load(&args.config).map_err(|error| CliError::input(error.to_string()))?;
    let Some(integration) = read.integration else {
        let rendered = read.problems.render(&read.texts);
        return Err(CliError::input(format!(
            "the integration has mistakes, so nothing was migrated:\n\n{rendered}"
        )));
    };
    let report = run_plan(&integration, &args).await?;
    out.print_report(&report, |report| render_report(report, out))?;
    if report.is_stuck() { Err(CliError::Reported) } else { Ok(()) }
}

/// Moves all running instances that the migration `plan` covers.
pub(super) async fn apply_plan(
    integration: &Integration,
    plan: &str,
    reason: &str,
    to: &NodeOptions,
) -> Result<MigrationReport, CliError> {
    let (plan, reason, to) = (plan.to_owned(), Some(reason.to_owned()), to.clone());
    let args =
        Args { plan, config: config_dir(), apply: true, reason, rate: RATE, after: None, limit: None, to };
    run_plan(integration, &args).await
}

async fn run_plan(integration: &Integration, args: &Args) -> Result<MigrationReport, CliError> {
    let Some(plan) = integration.migrations.get(&args.plan) else {
        let names = sort_versions(integration.migrations.keys()).join(", ");
        let there =
            if names.is_empty() { "there is none yet".to_owned() } else { format!("there are: {names}") };
        let at = args.config.display();
        return Err(CliError::input(format!("{at}/migrations has no `{}`; {there}", args.plan)));
    };
    let new = integration.catalog.version(&plan.process.value, plan.to.value).cloned();
    let new = new.ok_or_else(|| CliError::internal("a plan without its definition passed the check"))?;
    let work = MigrationInput { client: Client::new(&args.to)?, plan, new, args };
    work.migrate_all().await
}

impl MigrationInput<'_> {
    async fn migrate_all(&self) -> Result<MigrationReport, CliError> {
        let kind = &self.plan.process.value;
        let mut report = MigrationReport {
            process: kind.clone(),
            from: self.plan.from.value,
            to: self.plan.to.value,
            applied: self.args.apply,
            ..MigrationReport::default()
        };
        let progress = ProgressLine::start("checking instances");
        let mut pace = tokio::time::interval(Duration::from_secs(1) / self.args.rate);
        pace.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut after = self.args.after.clone();
        loop {
            let mut query = vec![("limit", PAGE)];
            query.extend(after.as_deref().map(|after| ("after", after)));
            let page: Page<EntitySummary> = self.client.get(&["v1", "entities", kind], &query).await?;
            for head in page.items.iter().filter(|head| !head.ended) {
                if self.args.limit.is_some_and(|limit| report.seen >= limit) {
                    report.next = after;
                    return Ok(report);
                }
                report.seen += 1;
                progress.set_message(format!("{} instances checked", report.seen));
                if let Err(error) = self.migrate_when_admitted(&head.id, &mut pace, &mut report).await {
                    if self.args.apply {
                        let moved: u64 = report.moved.values().sum();
                        super::output::note(format_args!(
                            "Stopped at {}, with {moved} moved. Run it again to go on.",
                            head.id
                        ));
                    }
                    return Err(error);
                }
                after = head.id.split_once('/').map(|(_, key)| key.to_owned());
            }
            let Some(next) = page.next else { return Ok(report) };
            after = Some(next);
        }
    }

    /// Migrates an instance, and waits for as long as the store has no room for it.
    async fn migrate_when_admitted(
        &self,
        id: &str,
        pace: &mut Interval,
        report: &mut MigrationReport,
    ) -> Result<(), CliError> {
        let mut has_waited = false;
        loop {
            match self.migrate_one(id, pace, report).await {
                Err(CliError::Refused(why)) if why.message.contains(STORE_FULL) => {
                    if !std::mem::replace(&mut has_waited, true) {
                        super::output::note(format_args!("The migration waits at {id}. {}", why.message));
                    }
                    tokio::time::sleep(Duration::from_secs(2)).await;
                }
                outcome => return outcome,
            }
        }
    }

    async fn migrate_one(
        &self,
        id: &str,
        pace: &mut Interval,
        report: &mut MigrationReport,
    ) -> Result<(), CliError> {
        let key = id.split_once('/').map_or(id, |(_, key)| key);
        for again in 0.. {
            let Some(entity) = self.read_if_on_old_version(key).await? else {
                report.elsewhere += 1;
                return Ok(());
            };
            let migration = match self.plan.build_migration(
                &to_instance(&entity, key)?,
                &self.new,
                &SystemClock.now().to_string(),
            ) {
                Ok(migration) => migration,
                Err(why @ (MigrationObstacle::OnPurpose(_) | MigrationObstacle::NotCovered(_))) => {
                    report.add_staying(&why.to_string(), id);
                    return Ok(());
                }
                Err(why) => {
                    report.add_staying(&format!("{}: {why}", entity.status), id);
                    return Ok(());
                }
            };
            if self.args.apply {
                pace.tick().await;
            }
            let target = migration.state.to_string();
            match self.request_migration(id, migration).await {
                Ok(outcome) if outcome.verdict == api::PROPOSED => {
                    // Not a failure: a second person decides, on the page Approvals.
                    report.add_staying(
                        "a second person must approve it; until then it is on the old version",
                        id,
                    );
                    return Ok(());
                }
                Ok(_) => {
                    *report.moved.entry(format!("{} → {target}", entity.status)).or_default() += 1;
                    return Ok(());
                }
                Err(CliError::Failed(why))
                    if why.message.contains("it has moved on") && again < AGAIN_MAX => {}
                Err(CliError::Failed(why) | CliError::Input(why)) => {
                    let why = why.message.trim_start_matches("The entity rejected it: ");
                    // Since it was read, it may have ended, or another run may have moved it.
                    match self.read_if_on_old_version(key).await? {
                        Some(_) => report.add_staying(&format!("{}: {why}", entity.status), id),
                        None => report.elsewhere += 1,
                    }
                    return Ok(());
                }
                Err(other) => return Err(other),
            }
        }
        Ok(())
    }

    /// Returns `None` if the instance has ended or is on another version.
    async fn read_if_on_old_version(&self, key: &str) -> Result<Option<EntityInfo>, CliError> {
        let path = ["v1", "entities", &self.plan.process.value, key];
        let entity: EntityInfo = self.client.get(&path, &[]).await?;
        Ok((entity.ending.is_none() && entity.version == self.plan.from.value).then_some(entity))
    }

    async fn request_migration(
        &self,
        id: &str,
        migration: envelope::Migration,
    ) -> Result<MessageOutcome, CliError> {
        let ask = api::MigrationRequest {
            entity: id.to_owned(),
            from: migration.from,
            to: migration.to,
            at: migration.at,
            state: migration.state.to_string(),
            fields: api::to_raw_json(&migration.fields),
            enter: migration.enter,
            restart_timers: migration.restart_timers,
            with_pending: migration.with_pending,
            dry_run: !self.args.apply,
            reason: self.args.reason.clone().unwrap_or_else(|| "a dry run".to_owned()),
        };
        self.client.post(&["v1", "migrations"], &ask).await
    }
}

fn to_instance(entity: &EntityInfo, key: &str) -> Result<Instance, CliError> {
    let fields = Value::from_json(entity.fields.get().as_bytes(), FIELDS_MAX)
        .map_err(|error| CliError::internal(format!("the fields of {}: {error}", entity.id)))?;
    Ok(Instance {
        key: key.to_owned(),
        status: entity.status.clone(),
        seq: entity.seq,
        fields,
        began_at: entity.began_at.clone(),
    })
}

impl MigrationReport {
    /// Returns true if an instance stays that was meant to move.
    pub(super) fn is_stuck(&self) -> bool {
        self.stay.keys().any(|why| !why.ends_with(" on the old version"))
    }

    fn add_staying(&mut self, why: &str, id: &str) {
        let staying = self.stay.entry(why.to_owned()).or_default();
        staying.count += 1;
        if staying.ids.len() < IDS_MAX {
            staying.ids.push(id.to_owned());
        }
    }
}

pub(super) fn render_report(report: &MigrationReport, out: Printer) -> String {
    let MigrationReport { process, from, to, seen, elsewhere, .. } = report;
    let title = format!(
        "{process} {from} → {to}: {seen} running, {elsewhere} of them on other versions or just ended"
    );
    let mut text = out.paint(Style::Bold, &title);
    if !report.moved.is_empty() {
        let verb = if report.applied { "moved" } else { "would move" };
        let rows = report.moved.iter().map(|(states, count)| [states.clone(), count.to_string()]);
        text.push_str("\n\n");
        text.push_str(&out.render_table(&[verb, "instances"], rows));
    }
    if !report.stay.is_empty() {
        let rows = report
            .stay
            .iter()
            .map(|(why, staying)| [staying.count.to_string(), why.clone(), staying.ids.join(" ")]);
        text.push_str("\n\n");
        text.push_str(&out.render_table(&["stay", "because", "e.g."], rows));
    }
    if let Some(next) = &report.next {
        let _ = write!(text, "\n\nTo check more instances, add --after {next}");
    }
    if !report.applied && !report.moved.is_empty() {
        text.push_str("\n\nDry run: nothing was changed. To move the instances, add --apply --reason WHY.");
    }
    text
}
