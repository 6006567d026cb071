//! Finds the effects of other parties behind a backlog that does not fit into memory.
//!
//! The pages of [`super::refill`] bring the effects that are longest due, which all belong to the party with the backlog. So each party
//! has a bookmark: the time before which the store has none of its effects that is not in memory. A party that runs short reads on from
//! there. This only advances effects; one that it misses comes with the ordinary pages.

use std::collections::BTreeMap;
use std::time::Duration;

use syncline_model::time::Timestamp;

use super::party::TurnParty;
use super::turns::PARTIES_MAX;

/// Minimum time between two pages.
const PAGE_PAUSE: Duration = Duration::from_millis(25);

const BEGINNING: Timestamp = Timestamp(0);

/// The bookmarks of one latency.
#[derive(Debug)]
pub(super) struct LookAhead {
    bookmarks: BTreeMap<TurnParty, Timestamp>,
    /// The time from which the store may have effects that this node has not seen.
    unseen_from: Option<Timestamp>,
    /// True if such effects may have come since the search for them began.
    must_search_again: bool,
    page_at: Timestamp,
}

impl Default for LookAhead {
    fn default() -> Self {
        Self {
            bookmarks: BTreeMap::new(),
            unseen_from: Some(BEGINNING),
            must_search_again: false,
            page_at: BEGINNING,
        }
    }
}

impl LookAhead {
    /// Records that an effect of `party` stays in the store.
    pub(super) fn note_left(&mut self, party: TurnParty, due: Timestamp) {
        let bookmark = self.bookmarks.entry(party).or_insert(due);
        *bookmark = due.min(*bookmark);
        if self.bookmarks.len() > PARTIES_MAX {
            let oldest = self.bookmarks.iter().min_by_key(|(_, from)| **from).map(|(party, _)| *party);
            self.bookmarks.retain(|party, _| Some(*party) != oldest);
        }
    }

    /// Returns true if the store may have an effect of `party` that is due before `due`.
    pub(super) fn has_earlier(&self, party: TurnParty, due: Timestamp) -> bool {
        self.bookmarks.get(&party).is_some_and(|from| *from < due)
    }

    /// Records that the store may have effects of any party, anywhere.
    pub(super) fn note_unseen(&mut self) {
        self.must_search_again = self.unseen_from.is_some_and(|from| from > BEGINNING);
        self.unseen_from.get_or_insert(BEGINNING);
    }

    fn list_wanted(&self, is_short: impl Fn(TurnParty) -> bool) -> impl Iterator<Item = Timestamp> {
        let short = self.bookmarks.iter().filter(move |(party, _)| is_short(**party));
        short.map(|(_, from)| *from).chain(self.unseen_from)
    }

    /// Returns when the next page may be read; `None` if no party needs one.
    pub(super) fn wake_at(&self, is_short: impl Fn(TurnParty) -> bool) -> Option<Timestamp> {
        self.list_wanted(is_short).min().map(|from| from.max(self.page_at))
    }

    /// Returns the time at which a page begins that is to be read now. The latest goes first, because it is nearest to the end.
    pub(super) fn next_page(
        &self,
        now: Timestamp,
        is_short: impl Fn(TurnParty) -> bool,
    ) -> Option<Timestamp> {
        self.list_wanted(is_short).filter(|from| now >= self.page_at.max(*from)).max()
    }

    /// Moves the bookmarks over a page that began at `from` and ended with an effect due at `last`, or was empty. The caller then notes the
    /// effects that it leaves.
    pub(super) fn pass_page(&mut self, from: Timestamp, last: Option<Timestamp>, now: Timestamp) {
        // The last millisecond is read again, unless it fills a page.
        let next = last.map(|last| last.max(from.plus(Duration::from_millis(1))));
        let advance = |at: Timestamp| if at < from { Some(at) } else { next.map(|next| next.max(at)) };
        self.bookmarks.retain(|_, at| advance(*at).inspect(|moved| *at = *moved).is_some());
        self.unseen_from = self.unseen_from.and_then(advance);
        if self.unseen_from.is_none() && std::mem::take(&mut self.must_search_again) {
            self.unseen_from = Some(BEGINNING);
        }
        self.page_at = now.plus(PAGE_PAUSE);
    }
}
