//! Reads the records of an entity, which may lie in the store and in several copies in the archive.

use bytes::Bytes;
use syncline_base::codec;
use syncline_journal::Error;
use syncline_journal::archive::EarlierCopies;
use syncline_model::id::EntityId;

use crate::ArchivedJournal;

impl ArchivedJournal {
    /// Returns up to `limit` records from number `from` on.
    pub(crate) async fn read_records(
        &self,
        entity: &EntityId,
        from: u64,
        limit: usize,
    ) -> Result<Vec<Bytes>, Error> {
        let from = from.max(1);
        let (first, newest, earlier) = match self.read_stored(entity, from, limit).await {
            Err(Error::Archived { place, .. }) => {
                let bundle = self.fetch(entity, *place).await?;
                (bundle.first_seq(), bundle.list_records(from, limit), bundle.list_earlier()?)
            }
            outcome => outcome?,
        };
        if first <= from || !earlier.lead_to(first) {
            return Ok(newest);
        }
        let (mut records, mut next) = (Vec::new(), from);
        while next < first && records.len() < limit {
            let (mut copies, mut found) = (earlier.clone(), None);
            while let Some(place) = copies.find(next) {
                let copy = self.fetch(entity, place).await?;
                copies =
                    if copy.first_seq() <= next { EarlierCopies::default() } else { copy.list_earlier()? };
                found = Some(copy);
            }
            let Some(copy) = found else { break };
            // The oldest records may have been deleted before the first copy was made.
            next = next.max(copy.first_seq());
            let wanted = usize::try_from(first.saturating_sub(next)).unwrap_or(usize::MAX);
            records.extend(copy.list_records(next, wanted.min(limit - records.len())));
            next = copy.tip().0 + 1;
        }
        records.extend(newest);
        records.truncate(limit);
        Ok(records)
    }

    /// Reads records from the store. Returns the number of the first, and the copies that may hold those before it.
    async fn read_stored(
        &self,
        entity: &EntityId,
        from: u64,
        limit: usize,
    ) -> Result<(u64, Vec<Bytes>, EarlierCopies), Error> {
        let records = self.store.records(entity, from, limit).await?;
        // The caller reports a damaged record.
        let first = records
            .first()
            .and_then(|frame| codec::decode_record(frame).ok())
            .map_or(from, |first| first.seq);
        let earlier =
            if first > from { self.store.find_earlier(entity).await? } else { EarlierCopies::default() };
        Ok((first, records, earlier))
    }
}
