//! Lets sources and companies take turns on a connector, so that the backlog of one does not delay the others.
//!
//! This is start-time fair queueing: the party with the fewest recent starts goes next. A party that was idle has [`CREDIT`] starts ahead
//! of the busy ones, because an order needs several calls in a row.
//!
//! Within a party, follow-ups go before fresh effects. A backlog of orders is thus finished one after the other, instead of all of them step
//! by step: the first are done early, and each is loaded once.

use std::collections::VecDeque;

use super::party::TurnParty;
use super::work::PendingEffect;

/// One start in this many goes to a less urgent queue, if it has any effects.
pub(super) const YIELDS: u32 = 8;

/// Maximum number of parties with turns of their own. Further ones share one turn.
pub(super) const PARTIES_MAX: usize = 128;

/// The starts that an idle party may have before it alternates with the busy ones.
const CREDIT: u64 = 8;

/// The effects of one party, in order of arrival.
#[derive(Debug, Default)]
struct PartyQueue {
    party: TurnParty,
    /// The round of its next start.
    round: u64,
    follow_ups: VecDeque<PendingEffect>,
    fresh: VecDeque<PendingEffect>,
    /// Starts of follow-ups since a fresh effect last went first.
    starts: u32,
}

impl PartyQueue {
    fn len(&self) -> usize {
        self.follow_ups.len() + self.fresh.len()
    }

    /// Returns true if it is further behind than parties that alternate with each other.
    fn has_credit(&self, idle_round: u64) -> bool {
        self.round + 1 < idle_round + CREDIT
    }

    fn next(&mut self) -> Option<PendingEffect> {
        self.starts = if self.follow_ups.is_empty() || self.fresh.is_empty() { 0 } else { self.starts + 1 };
        if self.starts >= YIELDS {
            self.starts = 0;
            return self.fresh.pop_front();
        }
        self.follow_ups.pop_front().or_else(|| self.fresh.pop_front())
    }
}

/// Effects by party.
#[derive(Debug, Default)]
pub(super) struct TurnQueues {
    /// A party without effects stays until it has its whole credit again.
    parties: Vec<PartyQueue>,
    /// The round in which an idle party begins. It is [`CREDIT`] behind the busiest party.
    round: u64,
}

impl TurnQueues {
    pub(super) fn len(&self) -> usize {
        self.parties.iter().map(PartyQueue::len).sum()
    }

    pub(super) fn count_follow_ups(&self) -> usize {
        self.parties.iter().map(|queue| queue.follow_ups.len()).sum()
    }

    pub(super) fn has_credit(&self) -> bool {
        self.parties.iter().any(|queue| queue.len() > 0 && queue.has_credit(self.round))
    }

    /// Counts the effects in the queue that `party` uses.
    pub(super) fn count_party(&self, party: TurnParty) -> usize {
        self.find(party).map_or(0, |at| self.parties[at].len())
    }

    /// Returns the place of a party's queue, or else the party under which to open one.
    fn find(&self, party: TurnParty) -> Result<usize, TurnParty> {
        let find_own = |party| self.parties.iter().position(|queue| queue.party == party).ok_or(party);
        match find_own(party) {
            Err(_) if self.parties.len() >= PARTIES_MAX => find_own(TurnParty::default()),
            found => found,
        }
    }

    pub(super) fn push(&mut self, work: PendingEffect) {
        if self.parties.len() >= PARTIES_MAX && self.len() == 0 {
            self.parties.clear();
        }
        let at = self.find(work.party).unwrap_or_else(|party| {
            self.parties.push(PartyQueue { party, round: self.round, ..PartyQueue::default() });
            self.parties.len() - 1
        });
        let queue = &mut self.parties[at];
        if work.is_follow_up { &mut queue.follow_ups } else { &mut queue.fresh }.push_back(work);
    }

    /// Removes and returns the effect whose turn it is.
    pub(super) fn next(&mut self) -> Option<PendingEffect> {
        let queue =
            self.parties.iter_mut().filter(|queue| queue.len() > 0).min_by_key(|queue| queue.round)?;
        let had_credit = queue.has_credit(self.round);
        queue.round = queue.round.max(self.round) + 1;
        self.round = self.round.max(queue.round.saturating_sub(CREDIT));
        let work = queue.next().map(|work| PendingEffect { had_credit, ..work });
        self.parties.retain(|queue| queue.len() > 0 || queue.round > self.round);
        work
    }

    pub(super) fn list_parts(&mut self) -> impl Iterator<Item = &mut VecDeque<PendingEffect>> {
        self.parties.iter_mut().flat_map(|queue| [&mut queue.follow_ups, &mut queue.fresh])
    }
}
