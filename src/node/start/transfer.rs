//! Fills the store that the settings name, while no node runs: from a backup, or from the store of the other kind.
//!
//! A store that is being filled, and one that was moved away, has the note [`CLOSED_MARK`], so that no node starts on it. After an
//! interruption, the same command is run again.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use syncline_base::clock::{self, Clock as _, SystemClock};
use syncline_base::config::{Settings, StoreKind};
use syncline_journal::redb::{self, BackupFile, Redb, RedbOptions, StoreFile};
use syncline_journal::redis::Redis;
use syncline_journal::rollback::{BACKUP_MARK, CLOSED_MARK, FILLED_MARK, MOVED_MARK, Rollback};
use syncline_journal::{self as journal, EntityStore as _, OperationsStore as _};
use syncline_tasks::witness;

use super::store::{DataDirectory, redis_options};
use crate::Error;

const UNFINISHED: &str = "it is half filled: run `syncline store restore` or `syncline store move` again";
const MOVED_TO_REDIS: &str =
    "it was moved to Redis: set `journal.store = \"redis\"`. If that move was interrupted, run it again";
const MOVED_TO_FILE: &str = "it was moved to an embedded store: set `journal.store = \"embedded\"` on that node. If that move was interrupted, run it again";

/// The result of a restore or a move.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoreTransfer {
    /// The number of entities.
    pub entities: u64,
    /// The time up to which a restored store is complete, if it is known.
    pub complete_until: Option<String>,
    /// The folder that now has the files of the former embedded store.
    pub set_aside: Option<PathBuf>,
}

/// Replaces the store by `backup`. The next node to start finds that it went back. Data in Redis is deleted only if `may_delete`.
///
/// # Errors
/// If a node runs, the backup is damaged, or the store cannot be written.
pub async fn restore_store(
    settings: &Settings,
    backup: &Path,
    may_delete: bool,
) -> Result<StoreTransfer, Error> {
    let directory = DataDirectory::open(&settings.node.data_dir, &SystemClock)?;
    let file = open_file(backup).await?;
    let (notes, entities) = (file.read_notes()?, file.count_entities());
    let from = Rollback::read_mark(&notes).map_or_else(|| witness::find_newest(&notes), |mark| mark.from);
    let mark = Rollback::make_mark(SystemClock.now(), from);
    let mut set_aside = None;
    if settings.journal.store == StoreKind::Redis {
        let redis = open_idle_redis(settings, &directory).await?;
        if !may_delete {
            check_unused(&redis, "add --replace to delete it").await?;
        }
        redis.set_note(CLOSED_MARK, Some(UNFINISHED)).await?;
        fill_redis(&redis, file, Some(&mark)).await?;
    } else {
        let path = settings.journal_path();
        let fresh = clear_scratch(&path);
        let copy = fresh.clone();
        run_blocking(move || file.copy_to(&copy, &[(BACKUP_MARK, Some(mark)), (CLOSED_MARK, None)])).await?;
        set_aside = redb::set_aside(&path, &name_folder())?;
        put_in_place(&fresh, &path)?;
    }
    Ok(StoreTransfer { entities, complete_until: from.map(|from| from.to_string()), set_aside })
}

/// Copies the store of the other kind into the one of the kind `to`, and closes the former. Nothing is lost, so no call is checked.
///
/// # Errors
/// If a node runs, the target is in use, or one of the stores cannot be read or written.
pub async fn move_store(settings: &Settings, to: StoreKind) -> Result<StoreTransfer, Error> {
    let directory = DataDirectory::open(&settings.node.data_dir, &SystemClock)?;
    let (redis, path) = (open_idle_redis(settings, &directory).await?, settings.journal_path());
    if to == StoreKind::Embedded {
        return move_to_file(&redis, &path).await;
    }
    if !redb::exists(&path) {
        return Err(Error::Transfer(format!("there is no embedded store at {}", path.display())));
    }
    check_unused(&redis, "move into an empty Redis, or choose another `cluster.name`").await?;
    // A damaged store is refused before anything is changed.
    drop(open_file(&path).await?);
    redis.set_note(CLOSED_MARK, Some(UNFINISHED)).await?;
    let source = Redb::open(&path, RedbOptions::default())?;
    source.set_note(CLOSED_MARK, Some(MOVED_TO_REDIS)).await?;
    source.close().await?;
    let file = open_file(&path).await?;
    let entities = file.count_entities();
    fill_redis(&redis, file, None).await?;
    redis.set_note(MOVED_MARK, Some(&describe_move("Redis"))).await?;
    Ok(StoreTransfer { entities, complete_until: None, set_aside: None })
}

fn describe_move(target: &str) -> String {
    format!("started on the store that was moved to {target} at {}", SystemClock.now())
}

async fn move_to_file(redis: &Redis, path: &Path) -> Result<StoreTransfer, Error> {
    if redis.notes().await?.get(CLOSED_MARK).is_some_and(|why| why == UNFINISHED) {
        return Err(Error::Transfer(format!("the store in Redis cannot be moved, because {UNFINISHED}")));
    }
    if redis.is_empty().await? {
        return Err(Error::Transfer(
            "the store in Redis is empty: check `journal.redis.urls` and `cluster.name`".to_owned(),
        ));
    }
    if redb::exists(path) {
        let file = open_file(path).await?;
        if file.count_entities() > 0 && !file.read_notes()?.contains_key(CLOSED_MARK) {
            return Err(Error::Transfer(format!(
                "{} has data already: move its files away, or name another `journal.path`",
                path.display()
            )));
        }
    }
    let fresh = clear_scratch(path);
    let mut file = BackupFile::create(&fresh)?;
    let set_aside = redb::set_aside(path, &name_folder())?;
    redis.set_note(CLOSED_MARK, Some(MOVED_TO_FILE)).await?;
    let mut parts = redis.backup().await?;
    let verified = run_blocking(move || {
        while let Some(part) = parts.blocking_recv() {
            file.write_chunk(&part?)?;
        }
        file.set_note(CLOSED_MARK, None)?;
        file.set_note(MOVED_MARK, Some(&describe_move("a file")))?;
        file.finish()
    })
    .await?;
    if let Some(damage) = verified.damage.first() {
        redis.set_note(CLOSED_MARK, None).await?;
        return Err(Error::Transfer(format!(
            "it stays in Redis, because it is damaged ({damage}); the copy is {}",
            fresh.display()
        )));
    }
    put_in_place(&fresh, path)?;
    Ok(StoreTransfer { entities: verified.entities, complete_until: None, set_aside })
}

/// Checks that no interrupted restore or move has left the embedded store at `path` missing, so that a node would begin an empty one.
pub(super) fn check_finished(path: &Path) -> Result<(), Error> {
    let is_begun = ["incoming", "incoming.part"].iter().any(|end| path.with_added_extension(end).exists());
    if is_begun && !redb::exists(path) {
        return Err(journal::Error::Open(format!("{}: {UNFINISHED}", path.display())).into());
    }
    Ok(())
}

/// Opens Redis, if no node holds a shard there.
async fn open_idle_redis(settings: &Settings, directory: &DataDirectory) -> Result<Arc<Redis>, Error> {
    let redis = Redis::open(redis_options(settings, directory.boot(), clock::seed())?).await?;
    let holdings = redis.holdings().await?;
    let live = holdings
        .into_iter()
        .find_map(|holding| holding.node.filter(|_| holding.left.is_some_and(|left| !left.is_zero())));
    match live {
        Some(node) => Err(Error::Transfer(format!(
            "node `{node}` holds shards in Redis: stop all nodes, and wait until their leases have ended"
        ))),
        None => Ok(redis),
    }
}

/// Checks that Redis has no store on which a node could work.
async fn check_unused(redis: &Redis, fix: &str) -> Result<(), Error> {
    if redis.is_empty().await? || redis.notes().await?.contains_key(CLOSED_MARK) {
        return Ok(());
    }
    Err(Error::Transfer(format!("Redis has data of this cluster already: {fix}")))
}

async fn fill_redis(redis: &Redis, file: StoreFile, mark: Option<&str>) -> Result<(), Error> {
    redis.replace_with(file).await?;
    if mark.is_some() {
        redis.set_note(BACKUP_MARK, mark).await?;
    }
    redis.set_note(FILLED_MARK, Some(&SystemClock.now().to_string())).await?;
    Ok(redis.set_note(CLOSED_MARK, None).await?)
}

pub(super) async fn open_file(path: &Path) -> Result<StoreFile, Error> {
    let path = path.to_owned();
    run_blocking(move || StoreFile::open(&path)).await
}

pub(super) async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, journal::Error> + Send + 'static,
) -> Result<T, Error> {
    let done = tokio::task::spawn_blocking(work).await;
    Ok(done.map_err(|error| journal::Error::Corrupt(error.to_string()))??)
}

/// Returns the path of the new store until it takes the place of the one at `path`, without what an interrupted run has left there.
pub(super) fn clear_scratch(path: &Path) -> PathBuf {
    let fresh = path.with_added_extension("incoming");
    let _ = std::fs::remove_file(&fresh);
    fresh
}

pub(super) fn put_in_place(fresh: &Path, path: &Path) -> Result<(), Error> {
    let flush = |()| {
        std::fs::File::open(path.parent().filter(|folder| folder.is_dir()).unwrap_or_else(|| Path::new(".")))?
            .sync_all()
    };
    std::fs::rename(fresh, path)
        .and_then(flush)
        .map_err(|error| Error::Directory { path: path.to_owned(), error })
}

pub(super) fn name_folder() -> String {
    format!("replaced-{}", SystemClock.now().to_string().replace(':', ""))
}
