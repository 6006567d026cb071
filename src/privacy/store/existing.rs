//! Seals a store that was written without encryption. Users see the same hashes afterwards, so signed evidence stays valid.

use std::path::Path;

use bytes::Bytes;
use syncline_actors::decision::Answer;
use syncline_actors::hash::Hash;
use syncline_actors::id::EntityId;
use syncline_actors::outbox::{ExceptionRow, OutboxRow, TimerRow};
use syncline_actors::search::IndexEntry;
use syncline_actors::time::Timestamp;
use syncline_base::codec;
use syncline_journal::redb::{RewriteRows, StoreFile, VerifyReport};
use syncline_journal::{EntitySnapshot, Error};

use super::keys::{EntityKeys, blind_term};
use super::outline::to_unwritten;
use super::{DEFINITION_PREFIX, SEALED_MARK};
use crate::KeyFolder;

/// Writes a sealed copy of a store to the new file `path`, and checks it. Blocks.
///
/// # Errors
/// If it cannot be written. Then no store is there.
pub fn seal_file(
    file: &StoreFile,
    folder: &KeyFolder,
    path: &Path,
    now: Timestamp,
) -> Result<VerifyReport, Error> {
    file.rewrite_to(path, folder, (SEALED_MARK, &format!("{} {now}", folder.id())))
}

impl RewriteRows for KeyFolder {
    fn rewrite_record(
        &self,
        entity: &EntityId,
        frame: &[u8],
        hash: Hash,
        prev: Hash,
    ) -> Result<(Bytes, Hash), Error> {
        codec::encode_record(&EntityKeys::new(self, entity).seal_record(frame, hash, prev)?)
            .map_err(to_unwritten)
    }

    fn rewrite_snapshot(
        &self,
        entity: &EntityId,
        snapshot: &EntitySnapshot,
        hash: Hash,
    ) -> Result<EntitySnapshot, Error> {
        EntityKeys::new(self, entity).seal_snapshot(snapshot, hash)
    }

    fn rewrite_dedup(&self, entity: &EntityId, id: &str, answer: Answer) -> Result<(String, Answer), Error> {
        let keys = EntityKeys::new(self, entity);
        Ok((keys.blind_id(id).to_string(), keys.seal_answer(answer)?))
    }

    fn rewrite_effect(&self, row: &OutboxRow) -> Result<OutboxRow, Error> {
        EntityKeys::new(self, &row.entity).seal_effect(row.effect.id.seq, row)
    }

    fn rewrite_timer(&self, row: &TimerRow) -> TimerRow {
        EntityKeys::new(self, &row.entity).seal_timer(row)
    }

    fn rewrite_exception(&self, row: &ExceptionRow) -> Result<ExceptionRow, Error> {
        EntityKeys::new(self, &row.entity).seal_exception(row.exception.opening_seq(), row)
    }

    fn rewrite_term(&self, term: &str) -> String {
        blind_term(self, term)
    }

    fn rewrite_index(&self, entity: &EntityId, entries: &[IndexEntry]) -> Vec<IndexEntry> {
        EntityKeys::new(self, entity).seal_entries(self, entries)
    }

    fn rewrite_requests(&self, payload: Bytes) -> Bytes {
        super::intake::seal_payload(self, &payload)
    }

    fn rewrite_definition(&self, text: &str) -> String {
        format!("{DEFINITION_PREFIX}{text}")
    }
}
