//! The folder with the keys of a sealed store, which all of its nodes share.
//!
//! | file | content | encrypted with |
//! | --- | --- | --- |
//! | `common.keys` | the key that is never destroyed | `privacy.key` |
//! | `000.keys` to `255.keys` | the tree of a shard's keys, and its erased entities | `privacy.key` |
//! | `remains/…` | an erased entity without the person | a key of the tree |
//! | `cases/…` | an erasure and its progress | the common key |
//! | `nodes/…` | nothing; each running node of a cluster holds the lock of its own | |
//!
//! A file of keys begins with its version, in eight bytes. Every file is replaced whole and atomically.

use std::collections::BTreeMap;
use std::fs::{self, File, TryLockError};
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use syncline_actors::hash::Hash;
use syncline_actors::id::ShardId;
use syncline_base::codec;
use syncline_base::secret::private;
use syncline_journal::Error;

use crate::cipher::CipherKey;
use crate::to_corrupt;
use crate::tree::KeyTree;

const COMMON: &str = "common.keys";

/// The changes that opening a key folder may make.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FolderAccess {
    /// None.
    Read,
    /// It is encrypted with the first secret.
    Change,
    /// It is also created if it is missing.
    Create,
}

/// The keys of a shard.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct ShardKeys {
    /// Grows with every change.
    version: u64,
    pub(crate) tree: KeyTree,
    /// By the entity's number in the tree.
    pub(crate) erased: BTreeMap<u64, ErasureMark>,
}

/// The erasures of an entity.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct ErasureMark {
    /// Their number. New data gets keys of this generation.
    pub(crate) generation: u32,
    /// The generation of the key of its rows in the search index.
    pub(crate) index_generation: u32,
    /// True if the entity acts on no further message.
    pub(crate) is_closed: bool,
    /// True while its actor may still have the former state.
    pub(crate) is_unfinished: bool,
}

/// The keys of a sealed store. Methods that use files block.
#[derive(Debug)]
pub struct KeyFolder {
    files: KeyFiles,
    pub(crate) common: CipherKey,
    /// For the hashes in the index of mentions.
    pub(crate) mentions: CipherKey,
    shards: Vec<Mutex<Arc<ShardKeys>>>,
}

#[derive(Debug)]
struct KeyFiles {
    path: PathBuf,
    /// The first one encrypts; all decrypt.
    masters: Vec<CipherKey>,
    access: FolderAccess,
}

impl KeyFolder {
    /// Reads the folder, and encrypts with the first of `secrets` what only another one opens. Creates the keys if `may_create`.
    ///
    /// # Errors
    /// [`Error::Open`] if a file is missing, or no secret opens it.
    pub fn open(path: &Path, secrets: &[&str], may_create: bool) -> Result<Arc<Self>, Error> {
        Self::open_for(path, secrets, if may_create { FolderAccess::Create } else { FolderAccess::Change })
    }

    /// Like [`Self::open`], with any access.
    ///
    /// # Errors
    /// See [`Self::open`].
    pub fn open_for(path: &Path, secrets: &[&str], access: FolderAccess) -> Result<Arc<Self>, Error> {
        let may_create = access == FolderAccess::Create;
        assert!(!secrets.is_empty(), "a key folder needs a key");
        let masters = secrets.iter().map(|secret| CipherKey(Hash::of(secret.as_bytes()).0)).collect();
        let files = KeyFiles { path: path.to_owned(), masters, access };
        if may_create {
            private::create_directory(path).map_err(files.explain(""))?;
        }
        let _lock = (access != FolderAccess::Read).then(|| files.lock()).transpose()?;
        if may_create {
            files.create_missing()?;
        }
        let common: CipherKey = files.read_and_rotate(COMMON)?;
        let read = |shard| Ok(Mutex::new(Arc::new(files.read_and_rotate(&name_shard(shard))?)));
        let shards = ShardId::all().map(read).collect::<Result<_, Error>>()?;
        Ok(Arc::new(Self { files, mentions: common.derive("mentions"), common, shards }))
    }

    /// Runs `work` on a thread that may block.
    pub(crate) async fn run<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&Self) -> Result<T, Error> + Send + 'static,
    ) -> Result<T, Error> {
        let folder = self.clone();
        let done = tokio::task::spawn_blocking(move || work(&folder)).await;
        done.map_err(|error| Error::Unavailable(error.to_string()))?
    }

    /// Returns a public name of these keys.
    pub(crate) fn id(&self) -> String {
        format!("{:016x}", u64::from_be_bytes(self.common.blind("id")))
    }

    /// Returns the number of changes so far.
    pub(crate) fn version(&self) -> u64 {
        self.shards.iter().map(|keys| keys.lock().version).sum()
    }

    /// Returns the keys of a shard as they were last read.
    pub(crate) fn get(&self, shard: ShardId) -> Arc<ShardKeys> {
        self.shards[usize::from(shard.0)].lock().clone()
    }

    /// Reads the keys of a shard again if another node has changed them.
    pub(crate) fn refresh(&self, shard: ShardId) -> Result<(), Error> {
        let (name, known, mut version) = (name_shard(shard), self.get(shard).version, [0; 8]);
        let read = File::open(self.files.path.join(&name)).and_then(|mut file| file.read_exact(&mut version));
        read.map_err(self.files.explain(&name))?;
        if u64::from_be_bytes(version) < known {
            return Err(self.refuse_stale());
        }
        if u64::from_be_bytes(version) > known {
            self.install(shard, self.files.read_keys(&name)?.0);
        }
        Ok(())
    }

    /// Changes the keys of a shard durably.
    pub(crate) fn update(
        &self,
        shard: ShardId,
        change: impl FnOnce(&mut ShardKeys) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let _lock = self.files.lock()?;
        self.refresh(shard)?;
        let mut keys = ShardKeys::clone(&self.get(shard));
        change(&mut keys)?;
        keys.version += 1;
        self.files.write_keys(&name_shard(shard), keys.version, &keys)?;
        self.install(shard, keys);
        Ok(())
    }

    fn install(&self, shard: ShardId, keys: ShardKeys) {
        let mut known = self.shards[usize::from(shard.0)].lock();
        if keys.version > known.version {
            *known = Arc::new(keys);
        }
    }

    pub(crate) fn refuse_stale(&self) -> Error {
        self.refuse("is older than the store, and would show erased data again")
    }

    pub(crate) fn refuse(&self, why: &str) -> Error {
        Error::Open(format!(
            "the key folder {} {why}: set `privacy.keys_dir` to the newest copy of this store's keys, the same for all nodes",
            self.files.path.display()
        ))
    }

    /// Takes the lock that allows one erasure at a time among all nodes; `None` if another has it.
    pub(crate) fn try_begin_erasure(&self) -> Result<Option<File>, Error> {
        self.try_lock("erasing")
    }

    /// Takes the lock that shows that a node runs with this folder; `None` if it does.
    pub(crate) fn try_lock_node(&self, node: &str, boot: u64) -> Result<Option<File>, Error> {
        self.files.create_subfolder(&self.files.path.join("nodes")).map_err(self.files.explain("nodes"))?;
        self.try_lock(&format!("nodes/{node}-{boot}"))
    }

    fn try_lock(&self, name: &str) -> Result<Option<File>, Error> {
        let file = private::create(&self.files.path.join(name)).map_err(self.files.explain(name))?;
        match file.try_lock() {
            Ok(()) => Ok(Some(file)),
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(self.files.explain(name)(error)),
        }
    }

    pub(crate) fn read(&self, name: &str) -> Result<Vec<u8>, Error> {
        fs::read(self.files.path.join(name)).map_err(self.files.explain(name))
    }

    pub(crate) fn write(&self, name: &str, content: &[u8]) -> Result<(), Error> {
        self.files.write(name, content)
    }

    /// Removes a file whose key is destroyed. If that fails, it only takes space.
    pub(crate) fn discard(&self, name: &str) {
        let _ = fs::remove_file(self.files.path.join(name));
    }

    /// Returns the names of the complete files in a subfolder.
    pub(crate) fn list(&self, folder: &str) -> Result<Vec<String>, Error> {
        let listed = match fs::read_dir(self.files.path.join(folder))
            .and_then(Iterator::collect::<io::Result<Vec<_>>>)
        {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            listed => listed.map_err(self.files.explain(folder))?,
        };
        let names = listed.iter().filter_map(|file| file.file_name().into_string().ok());
        Ok(names.filter(|name| !name.contains('.')).map(|name| format!("{folder}/{name}")).collect())
    }
}

impl KeyFiles {
    fn explain(&self, name: &str) -> impl Fn(io::Error) -> Error + use<> {
        let path = self.path.join(name);
        move |error| {
            Error::Open(format!(
                "{}: {error}; check `privacy.keys_dir`, or restore that folder",
                path.display()
            ))
        }
    }

    /// Fails if the key folder itself is away: a new one would be in the way of its return.
    fn create_subfolder(&self, folder: &Path) -> io::Result<()> {
        fs::metadata(&self.path)?;
        private::create_directory(folder)
    }

    fn lock(&self) -> Result<File, Error> {
        let file = private::create(&self.path.join("lock")).map_err(self.explain(""))?;
        file.lock().map_err(self.explain("lock"))?;
        Ok(file)
    }

    /// Writes the common key last, so that a folder which has it never gets new keys.
    fn create_missing(&self) -> Result<(), Error> {
        let has = |name: &str| self.path.join(name).try_exists().map_err(self.explain(name));
        if has(COMMON)? {
            return Ok(());
        }
        for name in ShardId::all().map(name_shard) {
            if !has(&name)? {
                let tree = KeyTree::new(CipherKey::generate()?);
                self.write_keys(&name, 0, &ShardKeys { version: 0, tree, erased: BTreeMap::new() })?;
            }
        }
        flush(&self.path.join("..")).map_err(self.explain(".."))?;
        self.write_keys(COMMON, 0, &CipherKey::generate()?)
    }

    fn read_and_rotate<T: Serialize + DeserializeOwned>(&self, name: &str) -> Result<T, Error> {
        let (keys, outdated) = self.read_keys(name)?;
        if let Some(version) = outdated.filter(|_| self.access != FolderAccess::Read) {
            self.write_keys(name, version, &keys)?;
        }
        Ok(keys)
    }

    /// Reads a file of keys. Also returns its version if the first secret does not open it.
    fn read_keys<T: DeserializeOwned>(&self, name: &str) -> Result<(T, Option<u64>), Error> {
        let path = self.path.join(name);
        let file = fs::read(&path).map_err(self.explain(name))?;
        let opened = self.masters.iter().enumerate().find_map(|(place, master)| {
            let (version, sealed) = file.split_first_chunk()?;
            let plain = master.derive(name).derive(version).decrypt(sealed)?;
            Some((plain, (place > 0).then_some(u64::from_be_bytes(*version))))
        });
        let why = "is damaged, or neither `privacy.key` nor one of `privacy.other_keys` is its key";
        let (plain, outdated) = opened.ok_or_else(|| Error::Open(format!("{} {why}", path.display())))?;
        Ok((codec::decode_state(&plain).map_err(to_corrupt)?, outdated))
    }

    fn write_keys(&self, name: &str, version: u64, keys: &impl Serialize) -> Result<(), Error> {
        let plain = codec::encode_state(keys).map_err(|error| Error::Open(format!("{name}: {error}")))?;
        let version = version.to_be_bytes();
        self.write(
            name,
            &[&version[..], &self.masters[0].derive(name).derive(version).encrypt(&plain)].concat(),
        )
    }

    fn write(&self, name: &str, content: &[u8]) -> Result<(), Error> {
        let path = self.path.join(name);
        let (fresh, folder) = (path.with_added_extension("new"), path.parent().unwrap_or(&self.path));
        let write = || {
            if !folder.is_dir() {
                self.create_subfolder(folder)?;
                flush(&self.path)?;
            }
            let mut file = private::create(&fresh)?;
            file.write_all(content)?;
            file.sync_all()?;
            fs::rename(&fresh, &path)?;
            flush(folder)
        };
        write().map_err(self.explain(name))
    }
}

fn flush(folder: &Path) -> io::Result<()> {
    File::open(folder)?.sync_all()
}

fn name_shard(shard: ShardId) -> String {
    format!("{:03}.keys", shard.0)
}
