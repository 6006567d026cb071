//! The copies in the archive that hold the old records of an entity, so that these need not return with it. No I/O.
//!
//! Copies are numbered from 1. The list of an entity names its newest copy, and those whose numbers are that one's without its lowest bits,
//! as in a Fenwick tree. Each copy has the list from before it. So lists stay short, and any record is a few reads away.
//!
//! A store keeps the list as a deduplication entry that never expires, so every backup, check and salvage carries it.

use bytes::Bytes;
use syncline_base::codec::FrameSchema;
use syncline_model::decision::{Answer, Verdict};

use super::BlockPlace;
use crate::{Error, keys, rows};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct EarlierCopy {
    number: u64,
    /// The number of its last record.
    last_seq: u64,
    place: BlockPlace,
}

/// The earlier copies of an entity, oldest first.
#[doc(hidden)]
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct EarlierCopies(Vec<EarlierCopy>);

impl EarlierCopies {
    /// Returns the key of the list among an entity's deduplication entries. No message has its scope.
    pub(crate) fn key() -> Bytes {
        keys::dedup(&[], "archive", "").into()
    }

    /// Returns the number of the last record that they hold; 0 if there are none.
    pub fn last_seq(&self) -> u64 {
        self.0.last().map_or(0, |copy| copy.last_seq)
    }

    /// Returns true if they hold the record before number `seq`. Otherwise records between were deleted, and the history begins at `seq`.
    pub fn lead_to(&self, seq: u64) -> bool {
        !self.0.is_empty() && self.last_seq() + 1 >= seq
    }

    /// Returns the copy that has record `seq`, or else the one whose own list leads to it.
    pub fn find(&self, seq: u64) -> Option<BlockPlace> {
        self.0.iter().find(|copy| copy.last_seq >= seq).map(|copy| copy.place)
    }

    /// Returns the places of the copies in the list.
    pub fn places(&self) -> impl Iterator<Item = BlockPlace> {
        self.0.iter().map(|copy| copy.place)
    }

    pub(crate) fn push(&mut self, last_seq: u64, place: BlockPlace) {
        let number = self.0.last().map_or(0, |copy| copy.number) + 1;
        self.0.retain(|copy| (number ^ copy.number) >> copy.number.trailing_zeros() == 0);
        self.0.push(EarlierCopy { number, last_seq, place });
    }

    /// Encodes the value of the deduplication entry.
    pub(crate) fn encode(&self) -> Result<Bytes, Error> {
        let copies = self.0.iter().flat_map(|EarlierCopy { number, last_seq, place }| {
            [&number.to_be_bytes()[..], &last_seq.to_be_bytes(), &place.encode()].concat()
        });
        let status = hex::encode(copies.collect::<Vec<_>>()).into();
        let answer = Answer { seq: self.last_seq(), status, verdict: Verdict::Ignored };
        Ok(rows::encode_dedup(None, &rows::encode_value(FrameSchema::Answer, &answer)?).into())
    }

    /// Reads the value of the deduplication entry, if there is one.
    pub(crate) fn read(value: Option<&[u8]>) -> Result<Self, Error> {
        let Some(value) = value else { return Ok(Self::default()) };
        let read = || {
            let bytes = hex::decode(&*rows::read_answer(rows::read_dedup(value)?.1).ok()?.status).ok()?;
            let (mut rest, mut copies) = (&bytes[..], Vec::new());
            while !rest.is_empty() {
                let (number, after) = keys::read_number(rest).filter(|(number, _)| *number > 0)?;
                let (last_seq, after) = keys::read_number(after)?;
                let (place, after) = BlockPlace::read(after)?;
                copies.push(EarlierCopy { number, last_seq, place });
                rest = after;
            }
            Some(Self(copies))
        };
        read().ok_or_else(|| rows::corruption_error("the list of an entity's copies in the archive"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_list_of_a_thousand_copies_names_six() {
        let mut copies = EarlierCopies::default();
        for segment in 1..=1_000 {
            copies.push(segment * 10, BlockPlace { segment, offset: 4, length: 9, digest: [7; 16] });
        }
        assert_eq!(
            copies.places().map(|place| place.segment).collect::<Vec<_>>(),
            [512, 768, 896, 960, 992, 1_000]
        );
        assert_eq!(copies.find(5_121).map(|place| place.segment), Some(768));
        assert_eq!(EarlierCopies::read(Some(&copies.encode().unwrap())).unwrap(), copies);
    }
}
