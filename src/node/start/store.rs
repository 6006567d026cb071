//! Opens the node's directory, and the store named in the settings.

use std::io::Write as _;
use std::path::Path;
use std::sync::Arc;
use std::time::UNIX_EPOCH;

use syncline_actors::time::Timestamp;
use syncline_archive::{ArchivePolicy, ArchivedJournal};
use syncline_base::clock::Clock;
use syncline_base::config::{self, Settings, TierSetting};
use syncline_base::file_lock::LockedFile;
use syncline_base::secret::renew::Renewal;
use syncline_base::secret::{SecretRef, private};
use syncline_cluster::gossip;
use syncline_journal::archive::ArchivingStore;
use syncline_journal::redb::{self, Redb};
use syncline_journal::redis::{self, Redis};
use syncline_journal::rollback::FILLED_MARK;
use syncline_journal::{OperationsStore as _, SharedJournal};

use crate::Error;

/// The node's directory, locked by this process, with the number of this start.
#[derive(Debug)]
pub struct DataDirectory {
    boot: u64,
    /// True if a node has used the directory before this start.
    has_run: bool,
    /// Renewals of the store's password and certificates.
    renewals: Vec<Renewal>,
    /// The store with its keys, if it is encrypted.
    pub(super) sealed: Option<Arc<syncline_privacy::SealedJournal>>,
    /// The store with its archive, if it has one.
    pub(super) archive: Option<Arc<ArchivedJournal>>,
    /// True if the store is a copy that is only shown.
    pub(super) is_read_only: bool,
    /// Releases the lock when dropped.
    _lock: LockedFile,
}

impl DataDirectory {
    /// Creates the directory if necessary, locks it, and counts this start.
    ///
    /// # Errors
    /// [`Error::InUse`] if another process uses it, [`Error::Directory`] if it cannot be created.
    pub fn open(path: &Path, clock: &dyn Clock) -> Result<Self, Error> {
        let broken = |error| Error::Directory { path: path.to_owned(), error };
        private::create_directory(path).map_err(broken)?;
        let lock = private::create(&path.join("lock")).map_err(broken)?;
        let lock = LockedFile::try_exclusive(lock).map_err(|_held| Error::InUse(path.to_owned()))?;
        // Earlier releases let every user of the machine read the store.
        if let Err(error) = private::restrict_directory(path) {
            tracing::warn!(path = %path.display(), %error, "other users may read the store; run `chmod -R go=` on the directory as its owner");
        }
        let counter = path.join("boot");
        let has_run = counter.exists();
        let boot = gossip::next_boot(&counter, clock.now())?;
        Ok(Self {
            boot,
            has_run,
            renewals: Vec::new(),
            sealed: None,
            archive: None,
            is_read_only: false,
            _lock: lock,
        })
    }

    pub(crate) fn take_renewals(&mut self) -> Vec<Renewal> {
        std::mem::take(&mut self.renewals)
    }

    /// Returns true if the node should have a store at `path`, and nothing is there: it was removed, or its disk is not mounted.
    fn lacks_store(&self, path: &Path) -> bool {
        self.has_run && !path.exists()
    }

    /// Returns the number of this start, which grows with each start.
    pub fn boot(&self) -> u64 {
        self.boot
    }
}

/// Opens the store for the node that owns `directory`.
pub(crate) async fn open(
    settings: &Settings,
    directory: &mut DataDirectory,
    seed: u64,
) -> Result<SharedJournal, Error> {
    let store = open_store(settings, directory, seed).await?;
    if settings.archive.is_on() {
        let journal = ArchivedJournal::new(store, ArchivePolicy::new(&settings.archive), &settings.node.name);
        return Ok(directory.archive.insert(Arc::new(journal)).clone());
    }
    if syncline_archive::is_in_use(&store.notes().await?) {
        let why =
            "a part of this store is in an archive; set this key or `archive.connector` as before".to_owned();
        return Err(Error::Setting { key: "archive.folder", why });
    }
    Ok(store)
}

async fn open_store(
    settings: &Settings,
    directory: &mut DataDirectory,
    seed: u64,
) -> Result<Arc<dyn ArchivingStore>, Error> {
    match settings.journal.store {
        config::StoreKind::Embedded => {
            let options = redb::RedbOptions {
                cache_bytes: settings.journal.cache.bytes(),
                ..redb::RedbOptions::default()
            };
            let path = settings.journal_path();
            super::transfer::check_finished(&path)?;
            let lacks_store = directory.lacks_store(&path);
            let journal = Redb::open(&path, options)?;
            if lacks_store {
                tracing::error!(
                    alarm = true,
                    path = %path.display(),
                    "this node has run before, and no store was there: it begins with an empty one"
                );
            }
            Ok(Arc::new(journal))
        }
        config::StoreKind::Redis => {
            let options = redis_options(settings, directory.boot, seed)?;
            match settings.journal.redis.tier {
                TierSetting::Relaxed => tracing::warn!(
                    "journal.redis.tier is `relaxed`: if the server fails, the last second of acknowledged messages may be lost"
                ),
                TierSetting::InMemory => tracing::warn!(
                    "journal.redis.tier is `redis-memory`: if all servers fail together, everything since their last snapshot is lost"
                ),
                TierSetting::Single | TierSetting::Replicated | TierSetting::Provider => {}
            }
            let redis = Redis::open(options).await?;
            let identity = settings.node.data_dir.join("store");
            forget_replaced_store(&identity, redis.notes().await?.get(FILLED_MARK));
            check_identity(&identity, redis.genesis())?;
            directory.renewals.push(build_redis_renewal(&settings.journal.redis, &redis));
            Ok(redis)
        }
    }
}

/// Removes the file at `path` that names the node's store, if the store was `filled` from a backup or another store since it was written.
fn forget_replaced_store(path: &Path, filled: Option<&String>) {
    let filled = filled.and_then(|time| Timestamp::parse(time));
    let written = path.metadata().and_then(|file| file.modified()).ok();
    let written =
        written.and_then(|time| i64::try_from(time.duration_since(UNIX_EPOCH).ok()?.as_millis()).ok());
    if filled.zip(written).is_some_and(|(filled, written)| filled.0 > written) {
        let _ = std::fs::remove_file(path);
    }
}

/// Checks that the store is the one that the node used before, as recorded in the file at `path`. Records it if there is no file.
fn check_identity(path: &Path, genesis: &str) -> Result<(), Error> {
    let broken = |error| Error::Directory { path: path.to_owned(), error };
    match std::fs::read_to_string(path) {
        Ok(known) if known.trim() == genesis => Ok(()),
        Ok(known) => Err(Error::Setting {
            key: "journal.redis.urls",
            why: format!(
                "the store there is `{genesis}`, and this node has worked with `{}`: it was wiped, or it is another one; restore it, \
                 or remove {} to begin with this one",
                known.trim(),
                path.display()
            ),
        }),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            let fresh = path.with_extension("new");
            let mut file = private::create(&fresh).map_err(broken)?;
            writeln!(file, "{genesis}").and_then(|()| file.sync_all()).map_err(broken)?;
            std::fs::rename(&fresh, path).map_err(broken)
        }
        Err(error) => Err(broken(error)),
    }
}

pub(super) fn redis_options(settings: &Settings, boot: u64, seed: u64) -> Result<redis::RedisOptions, Error> {
    let stated = &settings.journal.redis;
    let redis::RedisCredentials { password, ca } = read_access(stated)?;
    Ok(redis::RedisOptions {
        urls: stated.urls.clone(),
        cluster_mode: stated.cluster_mode,
        cluster: settings.cluster.name.clone(),
        tier: match stated.tier {
            TierSetting::Single | TierSetting::Provider => redis::DurabilityTier::Single,
            TierSetting::Replicated | TierSetting::InMemory => redis::DurabilityTier::Replicated {
                replicas: stated.replicas.get(),
                wait: stated.replicas_wait,
                flushed: stated.replicas_flush,
            },
            TierSetting::Relaxed => redis::DurabilityTier::Relaxed,
        },
        genesis: format!("{}-{boot:x}-{seed:x}", settings.node.name),
        boot,
        lease: settings.journal.lease.ttl,
        writers: stated.writers.get(),
        response_timeout: stated.response_timeout,
        patience: stated.patience,
        user: stated.user.clone(),
        password,
        ca,
        trust_store_durability: stated.trust_store_durability,
        needs_file: !matches!(stated.tier, TierSetting::InMemory | TierSetting::Provider),
        ..redis::RedisOptions::default()
    })
}

fn read_access(stated: &config::RedisSettings) -> Result<redis::RedisCredentials, Error> {
    let password = stated.password.as_ref().map(SecretRef::resolve).transpose();
    let ca = stated.ca.as_ref().map(std::fs::read).transpose();
    Ok(redis::RedisCredentials {
        password: password.map_err(|error| setting_error("journal.redis.password", &error))?,
        ca: ca.map_err(|error| setting_error("journal.redis.ca", &error))?,
    })
}

fn build_redis_renewal(stated: &config::RedisSettings, redis: &Arc<Redis>) -> Renewal {
    let password = stated.password.as_ref().and_then(SecretRef::file).map(Path::to_owned);
    let files = password.into_iter().chain(stated.ca.clone()).collect();
    let stated = stated.clone();
    Renewal::new("journal.redis", files, redis, move |redis| {
        let access = read_access(&stated).map_err(|error| error.to_string())?;
        redis.replace_access(access).map_err(|error| error.to_string())
    })
}

fn setting_error(key: &'static str, error: &dyn std::error::Error) -> Error {
    Error::Setting { key, why: error.to_string() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_its_owner_reads_what_is_in_the_directory() {
        use std::os::unix::fs::PermissionsExt as _;
        let above = tempfile::tempdir().expect("there is room");
        let path = above.path().join("data");
        std::fs::create_dir(&path).expect("it is new");
        let journal = path.join("journal.redb");
        std::fs::write(&journal, "by an earlier release").expect("there is room");
        for open in [&path, &journal] {
            std::fs::set_permissions(open, std::fs::Permissions::from_mode(0o755)).expect("it is ours");
        }
        let check = |least: usize| {
            let entries =
                path.read_dir().expect("it is there").map(|entry| entry.expect("it is there").path());
            let all: Vec<_> = entries.chain([path.clone()]).collect();
            assert!(all.len() >= least, "{all:?}");
            for one in all {
                let mode = one.metadata().expect("it is there").permissions().mode();
                assert_eq!(mode & 0o077, 0, "{}: {mode:o}", one.display());
            }
        };
        let _directory = DataDirectory::open(&path, &syncline_base::clock::SystemClock).expect("it is free");
        check(4); // the directory, its lock, the counter of starts, and the store
        std::fs::remove_file(&journal).expect("it is there");
        drop(Redb::open(&journal, redb::RedbOptions::default()).expect("it is new"));
        check(6); // and the log and the control file
    }

    #[test]
    fn a_node_that_has_run_before_misses_its_store() {
        let place = tempfile::tempdir().expect("there is room");
        let open =
            || DataDirectory::open(place.path(), &syncline_base::clock::SystemClock).expect("it is free");
        let journal = place.path().join("journal.redb");
        assert!(!open().lacks_store(&journal), "it is the first start");
        assert!(open().lacks_store(&journal));
        std::fs::write(&journal, "a store").expect("there is room");
        assert!(!open().lacks_store(&journal));
    }

    #[test]
    fn a_store_is_recognised_and_another_one_is_refused_by_name() {
        let directory = tempfile::tempdir().expect("there is room");
        let path = directory.path().join("store");
        check_identity(&path, "a-1-2").expect("it is new");
        check_identity(&path, "a-1-2").expect("it is the same");
        let refused = check_identity(&path, "b-3-4").expect_err("it is another").to_string();
        assert!(
            refused.contains("`b-3-4`") && refused.contains("`a-1-2`") && refused.contains("remove"),
            "{refused}"
        );
        check_identity(&path, "a-1-2").expect("it still remembers the first");
    }
}
