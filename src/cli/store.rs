//! `syncline store`: checks, backs up, restores, moves and salvages a node's store.

mod archive;

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use syncline_actors::id::EntityId;
use syncline_api as api;
use syncline_base::clock::{Clock as _, SystemClock};
use syncline_base::config::{Settings, StoreKind, environment};
use syncline_journal::redb::{self, BackupFile, SalvageReport, SalvageRequest, VerifyReport};
use syncline_journal::redis;
use syncline_journal::rollback::{BACKUP_MARK, Rollback};
use syncline_journal::{DamageFinding, Error};

use super::CliError;
use super::client::{Client, NodeOptions};
use super::output::{self, Printer};
use super::progress::ProgressLine;

const EXAMPLES: &str = "\
Examples:
  # results of the checks, and whether old data is deleted
  syncline store status

  # works while the node runs
  syncline store backup /backup/journal-2026-12-17.redb

  syncline store restore /backup/journal-2026-12-17.redb \\
      --config /etc/syncline.toml

  syncline store move --to redis --config /etc/syncline.toml

  # for a stopped node, or a backup
  syncline store verify /var/lib/syncline

  syncline store salvage /var/lib/syncline --to /var/lib/syncline/good.redb \\
      --reason 'disk failure on node a'";

#[derive(Debug, clap::Subcommand)]
#[command(after_help = EXAMPLES)]
pub(super) enum StoreCommand {
    /// Show damage found in the store of a running node, and whether old data is deleted.
    Status {
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Back up the store of a running node to a new file, and check the copy.
    Backup {
        /// The new file, of one format for both kinds of store.
        file: PathBuf,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Replace the store by a backup, while no node runs. Calls that may have been made since are then checked first.
    Restore {
        /// The backup, or a salvaged store.
        file: PathBuf,
        /// Delete the data that Redis has of this cluster. The files of an embedded store are always kept.
        #[arg(long)]
        replace: bool,
        #[command(flatten)]
        settings: SettingsOptions,
    },
    /// Confirm that senders have repeated what a restore has lost, so that new calls are no longer checked.
    ConfirmRestore {
        /// The reason; saved in the audit trail.
        #[arg(long)]
        reason: String,
        /// Confirm although calls, rules or records of the lost time still wait for a person, or too many timers would go unchecked.
        #[arg(long)]
        anyway: bool,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Move everything from the embedded store to Redis, or back, while no node runs.
    Move {
        /// The kind of the new store.
        #[arg(long, value_parser = ["redis", "embedded"])]
        to: String,
        #[command(flatten)]
        settings: SettingsOptions,
    },
    /// Encrypt a store that has data already, while no node runs.
    Seal(SettingsOptions),
    /// Check every record, list and checksum of a store that no node is using. Changes nothing.
    Verify {
        /// The node's data directory, or the store's file.
        store: PathBuf,
    },
    /// Check every signature, hash and history in the archive. Changes nothing, and works while nodes run.
    VerifyArchive {
        /// Also check that the archive has everything that this backup or stopped store expects there.
        #[arg(long, value_name = "FILE")]
        store: Option<PathBuf>,
        #[command(flatten)]
        archive: archive::ArchiveOptions,
    },
    /// Copy the readable data of a damaged store to a new one, and list what is lost. Does not change the damaged one.
    Salvage {
        /// The node's data directory, or the store's file.
        store: PathBuf,
        /// The new file.
        #[arg(long, value_name = "FILE")]
        to: PathBuf,
        /// The reason; saved in the new store.
        #[arg(long)]
        reason: String,
        /// An entity whose state is lost and that may start over with its next message. May be repeated.
        #[arg(long, value_name = "ENTITY")]
        begin_anew: Vec<String>,
    },
    /// Confirm that the node's clock is right, so that old data is deleted again after clocks disagreed.
    ConfirmClock {
        /// Today's date, taken from another clock, e.g. `2026-12-17`.
        date: String,
        /// The reason; saved in the log.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Print the functions that Redis needs. To load them: `syncline store functions | redis-cli -x FUNCTION LOAD`.
    Functions,
}

/// The settings of the node whose store is meant.
#[derive(Debug, clap::Args)]
pub(super) struct SettingsOptions {
    /// The node's settings file (TOML), as for `syncline run`.
    #[arg(long, value_name = "FILE", env = "SYNCLINE_CONFIG")]
    config: Option<PathBuf>,
    /// One setting, e.g. `node.data_dir=/var/lib/syncline`. May be repeated.
    #[arg(long, value_name = "SECTION.KEY=VALUE")]
    set: Vec<String>,
}

impl SettingsOptions {
    fn load(&self) -> Result<Settings, CliError> {
        Settings::load(self.config.as_deref(), environment(), &self.set)
            .map_err(|error| CliError::input(error.to_string()))
    }
}

impl StoreCommand {
    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        match self {
            Self::Status { to } => {
                let store: api::StoreInfo = Client::new(&to)?.get(&["v1", "store"], &[]).await?;
                out.print_value(&store, |store| render_status(store, out))?;
                let is_confirmed = store.restored.iter().all(|restore| restore.confirmed_at.is_some());
                if store.damage.is_empty()
                    && store.deletion_paused.is_none()
                    && store.full.is_none()
                    && store.archive_problem.is_none()
                    && is_confirmed
                {
                    Ok(())
                } else {
                    Err(CliError::Reported)
                }
            }
            Self::Backup { file, to } => back_up(&file, &to, out).await,
            Self::Restore { file, replace, settings } => {
                restore(&find_store(&file)?, replace, &settings.load()?, out).await
            }
            Self::ConfirmRestore { reason, anyway, to } => {
                let confirmation = api::RestoreConfirmation { reason, anyway };
                let store: api::StoreInfo =
                    Client::new(&to)?.post(&["v1", "store", "restore"], &confirmation).await?;
                out.print_value(&store, |store| render_status(store, out))
            }
            Self::Move { to, settings } => move_store(&to, &settings.load()?, out).await,
            Self::Verify { store } => {
                let path = find_store(&store)?;
                let progress = ProgressLine::start("checking the store");
                let verified = run_quietly(|| redb::verify(&path))?;
                drop(progress);
                print_verified(&verified, &format!("{} holds", path.display()), out)
            }
            Self::VerifyArchive { store, archive } => Box::pin(archive.verify(store.as_deref(), out)).await,
            Self::Salvage { store, to, reason, begin_anew } => {
                let ids = begin_anew.iter().map(|id| EntityId::parse(id)).collect::<Result<BTreeSet<_>, _>>();
                let begin_anew = ids.map_err(|error| CliError::input(format!("--begin-anew: {error}")))?;
                if reason.trim().is_empty() {
                    return Err(CliError::input("--reason is empty").fix("say why"));
                }
                let order = SalvageRequest { reason, at: SystemClock.now(), begin_anew };
                let path = find_store(&store)?;
                let progress = ProgressLine::start("copying everything readable");
                let salvaged = run_quietly(|| redb::salvage(&path, &to, &order))?;
                drop(progress);
                print_salvaged(&salvaged, &path, &to, out)
            }
            Self::ConfirmClock { date: today, reason, to } => {
                let confirmation = api::ClockConfirmation { today, reason };
                let store: api::StoreInfo =
                    Client::new(&to)?.post(&["v1", "store", "clock"], &confirmation).await?;
                out.print_value(&store, |store| render_status(store, out))
            }
            Self::Seal(settings) => super::privacy::seal_store(&settings.load()?, out).await,
            Self::Functions => out.print_text(redis::Library::default().text()),
        }
    }
}

async fn back_up(file: &Path, to: &NodeOptions, out: Printer) -> Result<(), CliError> {
    if file.exists() {
        return Err(CliError::input(format!("{} exists already", file.display())).fix("name a new file"));
    }
    let began = SystemClock.now();
    let mut response = Client::new(to)?.stream(&["v1", "store", "backup"]).await?;
    let mut backup = BackupFile::create(file).map_err(|error| to_failure(&error))?;
    let (progress, mut size) = (ProgressLine::start("copying the store"), 0);
    let taken = loop {
        match response.next().await {
            Ok(Some(part)) => match backup.write_chunk(&part) {
                Ok(()) => {
                    size += part.len();
                    progress.set_message(format!("{} MiB copied", size >> 20));
                }
                Err(Error::Unavailable(why)) => {
                    break Err(CliError::refusal(format!("the backup failed: {why}")));
                }
                Err(error) => break Err(to_failure(&error)),
            },
            Ok(None) => break Ok(()),
            Err(failure) => break Err(failure),
        }
    };
    if let Err(failure) = taken {
        backup.discard();
        return Err(failure);
    }
    progress.set_message("checking the copy");
    let verified = run_quietly(|| {
        backup.set_note(BACKUP_MARK, Some(&Rollback::make_mark(SystemClock.now(), Some(began))))?;
        backup.finish()
    })?;
    drop(progress);
    print_verified(&verified, &format!("{} holds", file.display()), out)
}

async fn restore(file: &Path, may_delete: bool, settings: &Settings, out: Printer) -> Result<(), CliError> {
    let mut start = [0; 4];
    if File::open(file).is_ok_and(|mut file| file.read_exact(&mut start).is_err() || start != *b"redb") {
        return Err(CliError::input(format!("{} does not begin like a backup", file.display()))
            .fix("name a file of `syncline store backup`; unpack it first if it is compressed"));
    }
    let progress = ProgressLine::start("checking and copying the backup");
    let restored = syncline_node::restore_store(settings, file, may_delete)
        .await
        .map_err(|error| to_node_failure(&error))?;
    drop(progress);
    print_transfer(&restored, &format!("restored to {}", name_store(settings, settings.journal.store)), out)?;
    let since = restored.complete_until.unwrap_or_else(|| "the backup was made".to_owned());
    let has_archive = settings.archive.folder.is_some() || settings.archive.connector.is_some();
    let needs = if has_archive { " They wait until they can read the archive." } else { "" };
    output::note(format!(
        "1. Start the nodes.{needs}\n2. Have senders repeat what they have sent since {since}.\n\
         3. Decide the rules and records that were newer, and the calls that wait:\n   `syncline exceptions list`.\n4. End the checks: `syncline store confirm-restore --reason …`."
    ));
    Ok(())
}

async fn move_store(to: &str, settings: &Settings, out: Printer) -> Result<(), CliError> {
    let progress = ProgressLine::start("checking and copying the store");
    let kind = if to == "redis" { StoreKind::Redis } else { StoreKind::Embedded };
    let moved = syncline_node::move_store(settings, kind).await.map_err(|error| to_node_failure(&error))?;
    drop(progress);
    print_transfer(&moved, &format!("moved to {}", name_store(settings, kind)), out)?;
    output::note(format!("Set `journal.store = \"{to}\"`, and start. No node starts on the old store."));
    Ok(())
}

fn name_store(settings: &Settings, kind: StoreKind) -> String {
    match kind {
        StoreKind::Embedded => format!("the embedded store {}", settings.journal_path().display()),
        StoreKind::Redis => format!("Redis, as cluster `{}`", settings.cluster.name),
    }
}

fn to_node_failure(error: &syncline_node::Error) -> CliError {
    match error {
        syncline_node::Error::Journal(error @ Error::Unavailable(_)) => CliError::general(error.to_string())
            .fix("check the store and `[journal.redis]`, and run it again"),
        syncline_node::Error::Journal(error) => to_failure(error),
        syncline_node::Error::InUse(path) => {
            CliError::input(format!("a node runs in {}", path.display())).fix("stop it first")
        }
        error => super::run::to_failure(error),
    }
}

fn print_transfer(transfer: &syncline_node::StoreTransfer, done: &str, out: Printer) -> Result<(), CliError> {
    let syncline_node::StoreTransfer { entities, complete_until, set_aside } = transfer;
    let report =
        serde_json::json!({"entities": entities, "complete_until": complete_until, "set_aside": set_aside});
    let kept = set_aside.as_ref().map(|folder| format!("\nThe former store is in {}.", folder.display()));
    out.print_value(&report, |_| format!("{entities} entities {done}.{}", kept.unwrap_or_default()))
}

/// Returns the store's file; `store` is that file or a node's data directory.
fn find_store(store: &Path) -> Result<PathBuf, CliError> {
    let path = if store.is_dir() { store.join("journal.redb") } else { store.to_owned() };
    if path.extension().is_some_and(|end| end == "part") {
        return Err(CliError::input(format!("{} was never finished, so it lacks data", path.display()))
            .fix("delete it, and take the backup again or use an earlier one"));
    }
    if redb::exists(&path) {
        return Ok(path);
    }
    Err(CliError::input(format!("there is no store at {}", path.display()))
        .fix("name a node's data_dir, or the file"))
}

/// Runs `work` without printing panics. The database library panics on damaged files; the panic is caught and becomes an error.
fn run_quietly<T>(work: impl FnOnce() -> Result<T, Error>) -> Result<T, CliError> {
    let before = std::panic::take_hook();
    std::panic::set_hook(Box::new(|_| {}));
    let outcome = work();
    std::panic::set_hook(before);
    outcome.map_err(|error| to_failure(&error))
}

fn to_failure(error: &Error) -> CliError {
    match error {
        Error::Open(_) => CliError::input(error.to_string()),
        _ => CliError::internal(error.to_string()),
    }
}

fn to_api(damage: &[DamageFinding]) -> Vec<api::DamageInfo> {
    let of = |damage: &DamageFinding| api::DamageInfo {
        entity: damage.entity.as_ref().map(ToString::to_string),
        problem: damage.problem.clone(),
    };
    damage.iter().map(of).collect()
}

/// Renders one line per damage.
fn render_damage(damage: &[api::DamageInfo]) -> String {
    let line = |damage: &api::DamageInfo| match &damage.entity {
        Some(entity) => format!("  {entity}: {}", damage.problem),
        None => format!("  {}", damage.problem),
    };
    damage.iter().map(line).collect::<Vec<_>>().join("\n")
}

fn render_restore(restore: &api::RestoreInfo) -> String {
    let lost = match (&restore.shards, &restore.lost_from) {
        (Some(shards), _) => format!(", {} shards", shards.len()),
        (None, Some(from)) => format!(", back to {from}"),
        (None, None) => String::new(),
    };
    let state = restore
        .confirmed_at
        .as_ref()
        .map_or("calls are checked until `syncline store confirm-restore`", |_| "confirmed");
    format!("{}{lost}; {state}", restore.at)
}

fn render_status(store: &api::StoreInfo, out: Printer) -> String {
    let checked = match &store.checked_at {
        Some(at) => format!("{at}, {} entities", store.entities_checked),
        None => format!("in progress, {} entities so far", store.entities_checked),
    };
    let damage = if store.damage.is_empty() { "none found".to_owned() } else { render_damage(&store.damage) };
    out.render_facts([
        ("checked", checked),
        ("damage", damage),
        ("old data", store.deletion_paused.clone().unwrap_or_else(|| "deleted on schedule".to_owned())),
        ("salvaged", store.salvaged.join("\n")),
        ("restored", store.restored.iter().map(render_restore).collect::<Vec<_>>().join("\n")),
        ("archive", store.archive_problem.as_ref().or(store.archive.as_ref()).cloned().unwrap_or_default()),
        ("memory", store.full.clone().unwrap_or_default()),
    ])
}

fn print_verified(verified: &VerifyReport, what: &str, out: Printer) -> Result<(), CliError> {
    let report = serde_json::json!({"entities": verified.entities, "damage": to_api(&verified.damage)});
    let counted = format!("{what} {} entities; ", verified.entities);
    out.print_value(&report, |_| match &verified.damage[..] {
        [] => format!("{counted}every record, list and checksum is correct"),
        damage => format!("{counted}damaged:\n{}", render_damage(&to_api(damage))),
    })?;
    if verified.damage.is_empty() { Ok(()) } else { Err(CliError::Reported) }
}

fn print_salvaged(salvaged: &SalvageReport, from: &Path, to: &Path, out: Printer) -> Result<(), CliError> {
    let SalvageReport { lost, verified } = salvaged;
    let report = serde_json::json!({
        "entities": verified.entities,
        "lost": to_api(lost),
        "damage": to_api(&verified.damage),
    });
    out.print_value(&report, |_| {
        let lost = match &lost[..] {
            [] => "nothing is lost".to_owned(),
            lost => format!("lost:\n{}", render_damage(&to_api(lost))),
        };
        format!("{} holds {} entities; {lost}", to.display(), verified.entities)
    })?;
    output::note(format!(
        "To use it: move {0}, {0}.log and {0}.control to another directory, then rename {1} to {0}.",
        from.display(),
        to.display()
    ));
    if lost.is_empty() { Ok(()) } else { Err(CliError::Reported) }
}
