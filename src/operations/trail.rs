//! Reads the history of an entity for the audit trail and for evidence, with the substance of each action of a person.
//!
//! Old values and amounts are found by replaying the records when the trail is read. So no append pays for them, and actions that an
//! earlier release has stored have them too.

use std::cell::LazyCell;
use std::ops::Range;

use bytes::Bytes;
use syncline_actors::activity::find_person_action;
use syncline_actors::entity::State;
use syncline_actors::hash::Hash;
use syncline_actors::id::EntityId;
use syncline_actors::mask::{Mask, MaskedValues, Redactor};
use syncline_actors::process::BUILTIN;
use syncline_actors::process::form::ChoiceAction;
use syncline_actors::record::Record;
use syncline_actors::value::Value;
use syncline_api::{PersonActivity, Refusal};
use syncline_base::codec;

use super::substance::to_activity;
use super::{OperationsService, masking, paging, store_refusal};

/// Number of records read at once.
const BLOCK: u16 = 256;

/// A stored record, not masked, with its hash and its masked action.
pub(super) struct TrailEntry {
    pub(super) record: Record,
    pub(super) hash: Hash,
    pub(super) action: Option<PersonActivity>,
}

/// A reader of one entity's records within a time range, the oldest first.
pub(super) struct TrailReader<'r> {
    service: &'r OperationsService,
    entity: &'r EntityId,
    current: &'r State,
    times: Range<i64>,
    next: u64,
    /// The state before record `next`; `None` if earlier records were deleted or skipped.
    before: Option<State>,
    mask: Mask,
    masked: MaskedValues,
}

impl<'r> TrailReader<'r> {
    /// Begins to read. Old values take a replay from the first record; built-in entities, which can be long, need none.
    pub(super) async fn open(
        service: &'r OperationsService,
        entity: &'r EntityId,
        current: &'r State,
        times: Range<i64>,
    ) -> Result<Self, Refusal> {
        let is_builtin = BUILTIN.contains(&entity.kind());
        let step_back = |seq: u64| seq.saturating_sub(BLOCK.into()).max(1);
        let mut next = if is_builtin { step_back(current.seq) } else { 1 };
        while next > 1
            && let Some((record, _)) = service.read_entry(entity, next).await?
            && record.seq == next
            && record.envelope.at.0 >= times.start
        {
            next = step_back(next);
        }
        let mask = service.mask();
        let masked = service.find_masked(&mask, entity, current).await;
        Ok(Self {
            service,
            entity,
            current,
            times,
            next,
            before: (!is_builtin).then(State::default),
            mask,
            masked,
        })
    }

    /// Returns the entries of the next block that are within the time range; `None` at the end.
    pub(super) async fn read_block(&mut self) -> Result<Option<Vec<TrailEntry>>, Refusal> {
        let records = self.service.read_entries(self.entity, self.next, self.current.seq).await?;
        let Some((last, _)) = records.last() else { return Ok(None) };
        self.next = last.seq + 1;
        let mut selected = Vec::new();
        for (record, hash) in records {
            masking::find_in_record(&self.mask, &record, &mut self.masked);
            self.before.take_if(|before| before.seq + 1 != record.seq);
            let is_selected = self.times.contains(&record.envelope.at.0);
            let substance = match find_person_action(&record.envelope).filter(|_| is_selected) {
                Some(action) => Some(
                    self.service
                        .describe_action(&record, &action, self.before.as_ref(), self.current)
                        .await?,
                ),
                None => None,
            };
            // A value that was refused is in no change of the record, but its reason may repeat it.
            for change in substance.iter().flat_map(|substance| &substance.changes) {
                self.mask
                    .collect_masked(&Value::map([(&*change.field, change.new.clone())]), &mut self.masked);
            }
            if let Some(before) = &mut self.before {
                before.fold(&record);
            }
            if is_selected {
                selected.push((record, hash, substance));
            }
        }
        let hide = LazyCell::new(|| self.to_redactor());
        let entries = selected.into_iter().map(|(record, hash, substance)| {
            let action = substance.and_then(|substance| to_activity(&hide, &record, &substance));
            let action = action.map(|action| match self.find_button(&record) {
                Some(name) => PersonActivity { what: format!("chose “{name}”"), ..action },
                None => action,
            });
            TrailEntry { record, hash, action }
        });
        Ok(Some(entries.collect()))
    }

    /// Returns the name of the page's action that has sent a record's command. The message's id has its hash.
    fn find_button(&self, record: &Record) -> Option<&str> {
        let (hash, _) = record.envelope.id.strip_prefix("action:")?.split_once('@')?;
        let actions = &self.service.require_process(self.entity, self.current).ok()?.actions;
        // A caller of the API chooses the id, so the command must fit too.
        let sending = actions.iter().filter(|action| {
            matches!(&action.choice.act, ChoiceAction::Command { name, .. } if **name == *record.envelope.body.name())
        });
        sending
            .map(|action| &*action.choice.name)
            .find(|name| Hash::of(name.as_bytes()).to_string().starts_with(hash))
    }

    /// Returns the mask for everything that was read so far.
    pub(super) fn to_redactor(&self) -> Redactor<'_> {
        Redactor::new(&self.mask, &self.masked)
    }
}

impl OperationsService {
    /// Reads a block of the records from number `from` to number `to` that are kept, with their hashes.
    pub(super) async fn read_entries(
        &self,
        entity: &EntityId,
        from: u64,
        to: u64,
    ) -> Result<Vec<(Record, Hash)>, Refusal> {
        let wanted = u16::try_from(to.saturating_add(1).saturating_sub(from))
            .map_or(BLOCK, |wanted| wanted.min(BLOCK));
        let part = paging::read_frames(&*self.journal, entity, from, wanted.into()).await;
        let frames = part.map_err(|error| store_refusal(&error))?.frames;
        let mut records = frames.iter().map(|frame| decode(entity, frame)).collect::<Result<Vec<_>, _>>()?;
        records.retain(|(record, _)| (from..=to).contains(&record.seq));
        self.restore_hashes(entity, &mut records).await?;
        Ok(records)
    }

    /// Reads the first record from number `from` on that is kept, with its hash.
    pub(super) async fn read_entry(
        &self,
        entity: &EntityId,
        from: u64,
    ) -> Result<Option<(Record, Hash)>, Refusal> {
        let frames = self.journal.records(entity, from, 1).await.map_err(|error| store_refusal(&error))?;
        let mut first = frames.first().map(|frame| decode(entity, frame)).transpose()?;
        self.restore_hashes(entity, first.as_mut_slice()).await?;
        Ok(first)
    }

    /// Gives the remains of erased records the hashes of the originals, which their chain and signed heads name.
    async fn restore_hashes(&self, entity: &EntityId, records: &mut [(Record, Hash)]) -> Result<(), Refusal> {
        let Some(privacy) = &self.privacy else { return Ok(()) };
        privacy.eraser.store.restore_hashes(entity, records).await.map_err(|error| store_refusal(&error))
    }
}

fn decode(entity: &EntityId, frame: &Bytes) -> Result<(Record, Hash), Refusal> {
    let decoded = codec::decode_record(frame).and_then(|record| Ok((record, codec::record_hash(frame)?)));
    decoded.map_err(|error| Refusal::Broken(format!("{entity}: {error}")))
}
