//! The keys of one entity, and the form of what they seal.
//!
//! ```text
//! sealed    magic "SYK" | shard u8 | position, 120 bits | length u32 | nonce | LZ4 block, encrypted | tag      (big endian)
//! position  entity, 64 bits | generation, 22 bits | purpose, 2 bits | record number, 32 bits
//! ```

use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use syncline_actors::id::EntityId;
use syncline_actors::search::IndexEntry;
use syncline_journal::Error;

use crate::cipher::CipherKey;
use crate::folder::{ErasureMark, KeyFolder, ShardKeys};

const MAGIC: &[u8] = b"SYK";

/// The highest generation that fits into a position.
pub(super) const GENERATION_MAX: u32 = (1 << 22) - 1;

/// The lengths, in bytes, of the beginnings of a text that each add six bits to its place in the search index.
const INDEX_STEPS: [usize; 13] = [2, 4, 6, 8, 10, 12, 16, 20, 24, 28, 32, 40, 48];

/// The use of a key. The numbers are stored.
#[derive(Debug, Clone, Copy)]
pub(super) enum SealPurpose {
    Record = 0,
    /// Snapshots and the rows of lists, which can be computed again from the records.
    Derived = 1,
    Index = 2,
    Remains = 3,
}

/// The keys of an entity at one moment.
pub(crate) struct EntityKeys {
    pub(super) entity: EntityId,
    pub(super) number: u64,
    pub(crate) mark: ErasureMark,
    /// For hashes and ids. It is never destroyed.
    pub(super) lasting: CipherKey,
    shard: Arc<ShardKeys>,
}

impl EntityKeys {
    pub(super) fn new(folder: &KeyFolder, entity: &EntityId) -> Self {
        let (lasting, shard) = (folder.common.derive(format!("entity {entity}")), folder.get(entity.shard()));
        let number = u64::from_be_bytes(lasting.blind("number"));
        let mark = shard.erased.get(&number).copied().unwrap_or_default();
        Self { entity: entity.clone(), number, mark, lasting, shard }
    }

    pub(super) fn locate(&self, generation: u32, purpose: SealPurpose, seq: u64) -> u128 {
        (u128::from(self.number) << 56)
            | (u128::from(generation) << 34)
            | ((purpose as u128) << 32)
            | u128::from(seq.min(u32::MAX.into()))
    }

    pub(super) fn seal(&self, purpose: SealPurpose, seq: u64, plain: &[u8]) -> Vec<u8> {
        let position = self.locate(self.mark.generation, purpose, seq);
        let key = self.shard.tree.find(position).expect("only keys of earlier generations are destroyed");
        let sealed = key.encrypt(&lz4_flex::block::compress_prepend_size(plain));
        let address = (u128::from(self.entity.shard().0) << 120) | position;
        let length = u32::try_from(sealed.len()).expect("it is far below 4 GiB");
        [MAGIC, &address.to_be_bytes(), &length.to_be_bytes(), &sealed].concat()
    }

    /// Decrypts. Returns `None` only if an erasure has destroyed the key; any other failure is an error.
    pub(super) fn open(&self, sealed: &[u8]) -> Result<Option<Vec<u8>>, Error> {
        let split = || {
            let (address, rest) = sealed.strip_prefix(MAGIC)?.split_first_chunk()?;
            let position = u128::from_be_bytes(*address) % (1 << 120);
            (position >> 56 == u128::from(self.number)).then_some((position, rest.get(4..)?))
        };
        let (position, sealed) = split().ok_or_else(|| self.refuse())?;
        let Some(key) = self.shard.tree.find(position) else { return Ok(None) };
        let plain =
            key.decrypt(sealed).and_then(|block| lz4_flex::block::decompress_size_prepended(&block).ok());
        plain.map(Some).ok_or_else(|| self.refuse())
    }

    /// Seals derived data, for a place that takes only text.
    pub(super) fn seal_text(&self, seq: u64, plain: &[u8]) -> Arc<str> {
        if plain.is_empty() {
            Arc::default()
        } else {
            encode(self.seal(SealPurpose::Derived, seq, plain)).into()
        }
    }

    /// Like [`Self::open`]. An empty text gives `None` too: a salvage rebuilds rows from outlines.
    pub(super) fn open_text(&self, text: &str) -> Result<Option<Vec<u8>>, Error> {
        if text.is_empty() { Ok(None) } else { self.open(&self.decode(text)?) }
    }

    pub(super) fn decode(&self, text: &str) -> Result<Vec<u8>, Error> {
        STANDARD_NO_PAD.decode(text).map_err(|_malformed| self.refuse())
    }

    pub(super) fn refuse(&self) -> Error {
        Error::Corrupt(format!("data of {} was altered, or was not sealed with these keys", self.entity))
    }

    pub(super) fn blind_id(&self, id: &str) -> Arc<str> {
        encode(self.lasting.blind::<15>(format!("id {id}"))).into()
    }

    /// Replaces each text by its place in the index, a space, and the text encrypted.
    pub(super) fn seal_entries(&self, folder: &KeyFolder, entries: &[IndexEntry]) -> Vec<IndexEntry> {
        let key = self.find_index_key();
        let seal = |IndexEntry { text, field }: &IndexEntry| IndexEntry {
            text: format!("{} {}", blind_prefix(folder, text), encode(key.encrypt(text.as_bytes()))),
            field: field.clone(),
        };
        let mut sealed: Vec<_> = entries.iter().map(seal).collect();
        sealed.sort();
        sealed
    }

    /// Decrypts a text of the index; `None` if it is from before an erasure.
    pub(super) fn open_entry(&self, text: &str) -> Result<Option<String>, Error> {
        let sealed = self.decode(text.split_once(' ').ok_or_else(|| self.refuse())?.1)?;
        match self.find_index_key().decrypt(&sealed).and_then(|plain| String::from_utf8(plain).ok()) {
            None if self.mark.index_generation == 0 => Err(self.refuse()),
            opened => Ok(opened),
        }
    }

    fn find_index_key(&self) -> CipherKey {
        let position = self.locate(self.mark.index_generation, SealPurpose::Index, 0);
        self.shard.tree.find(position).expect("the key of the index is replaced when it is destroyed")
    }
}

/// Returns a beginning that the stored forms of all texts with this one share. Other texts share it too: the hashes are too short to be
/// reversed step by step. A single letter stands for a whole word.
pub(super) fn blind_prefix(folder: &KeyFolder, text: &str) -> String {
    let key = folder.common.derive("index");
    let text = if text.len() == 1 { format!("{text} ") } else { text.to_owned() };
    let beginnings = INDEX_STEPS.iter().filter_map(|length| text.as_bytes().get(..*length));
    beginnings.map(|beginning| char::from(b'0' + key.blind::<1>(beginning)[0] % 64)).collect()
}

pub(super) fn blind_term(folder: &KeyFolder, term: &str) -> String {
    encode(folder.common.blind::<12>(format!("term {term}")))
}

pub(super) fn encode(bytes: impl AsRef<[u8]>) -> String {
    STANDARD_NO_PAD.encode(bytes)
}
