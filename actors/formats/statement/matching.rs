//! Decides which entries of a statement an earlier file has brought already.
//!
//! Only entries of the same account, day and amount are compared, and each known entry stands for at most one new one. The balances say
//! whether a known entry lies inside the statement or outside it; references and texts then choose among equal amounts. The rules are tried
//! from the strongest to the weakest, each in linear time.

use std::collections::{HashMap, VecDeque};

use rust_decimal::Decimal;

use super::day::EntryFacts;

/// The result for one entry of a statement.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Recognition {
    New,
    /// It is the known entry with this index.
    Known(usize),
    /// It may be the known entry with this index, or another.
    Doubtful(usize),
}

/// The place of a known entry, seen from the statement.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum EntryZone {
    /// After its opening balance, or before its closing balance.
    Inside,
    /// Before its opening balance, or after its closing balance.
    Outside,
    /// Both: the known entries reach beyond the statement, or the account had one balance twice on that day.
    Either,
    /// Not connected with either balance.
    Detached,
    /// One of the two entries has no balance.
    Notified,
    /// Neither has one.
    Unplaced,
}

use EntryZone::{Detached, Either, Inside, Notified, Outside, Unplaced};

/// The facts that must be equal in a rule, besides the amount.
#[derive(Debug, Default, PartialEq, Eq, Hash)]
struct MatchKey<'f> {
    id: &'f str,
    reference: u64,
    text: u64,
    before: Option<Decimal>,
}

/// The relation of a new entry to a known one.
#[derive(Debug, Clone, Copy)]
struct EntryRelation {
    zone: EntryZone,
    /// True if they came in different kinds of message, whose texts cannot be compared.
    is_other_kind: bool,
    /// True if both have a reference of the same kind.
    have_references: bool,
    /// True if the known one was notified. Its place may then be that of an equal transfer, for which a statement has taken it.
    may_be_misplaced: bool,
}

/// A rule: the key that two entries must share, if they have one, and the relations in which it counts.
type MatchRule = (fn(&EntryFacts) -> Option<MatchKey<'_>>, fn(EntryRelation) -> bool);

/// The rules that prove an entry to be known without its balance.
const PROOFS: [MatchRule; 4] = [
    (by_id, |_| true),
    (
        |entry| Some(MatchKey { before: entry.before, ..by_reference_and_text(entry)? }),
        |to| to.zone != Outside,
    ),
    (by_reference_and_text, |to| to.zone != Outside || to.may_be_misplaced),
    (by_reference, |to| (to.zone != Outside || to.may_be_misplaced) && to.is_other_kind),
];

/// The rules that rest on the balances. Some banks number their references anew in each download.
const LIKENESSES: [MatchRule; 7] = [
    (
        |entry| Some(MatchKey { before: Some(entry.before?), ..by_text(entry)? }),
        |to| matches!(to.zone, Inside | Detached) || to.is_compatible(),
    ),
    (by_text, |to| to.zone == Inside),
    (by_text, EntryRelation::is_compatible),
    (
        |entry| Some(MatchKey { before: Some(entry.before?), ..by_party(entry)? }),
        |to| to.is_other_kind && matches!(to.zone, Inside | Detached),
    ),
    (by_party, |to| to.is_other_kind && (to.zone == Inside || to.is_compatible())),
    (by_balance, |to| to.is_other_kind && (matches!(to.zone, Inside | Detached) || to.is_compatible())),
    (by_amount, |to| to.is_other_kind && (to.zone == Inside || (to.zone == Either && !to.have_references))),
];

/// The rules by which a person must decide.
const DOUBTS: [MatchRule; 3] = [
    (by_reference, |to| to.zone != Outside),
    (by_text, |to| to.zone == Either || (to.zone != Outside && !to.have_references)),
    (by_amount, |to| to.zone == Inside || (to.zone != Outside && to.is_other_kind && !to.have_references)),
];

fn by_id(entry: &EntryFacts) -> Option<MatchKey<'_>> {
    entry.is_notified.then(|| MatchKey { id: &entry.id, text: entry.text, ..MatchKey::default() })
}

fn by_reference(entry: &EntryFacts) -> Option<MatchKey<'_>> {
    (entry.reference != 0).then(|| MatchKey { reference: entry.reference, ..MatchKey::default() })
}

fn by_reference_and_text(entry: &EntryFacts) -> Option<MatchKey<'_>> {
    Some(MatchKey { text: entry.text, ..by_reference(entry)? })
}

fn by_text(entry: &EntryFacts) -> Option<MatchKey<'_>> {
    Some(MatchKey { text: entry.text, ..by_amount(entry)? })
}

fn by_party(entry: &EntryFacts) -> Option<MatchKey<'_>> {
    (entry.party != 0).then(|| MatchKey { text: entry.party, ..MatchKey::default() })
}

fn by_balance(entry: &EntryFacts) -> Option<MatchKey<'_>> {
    Some(MatchKey { before: Some(entry.before?), ..MatchKey::default() })
}

#[expect(clippy::unnecessary_wraps, reason = "the keys of all rules have one signature")]
fn by_amount(_entry: &EntryFacts) -> Option<MatchKey<'_>> {
    Some(MatchKey::default())
}

impl EntryRelation {
    /// Returns true if the balances allow the entries to be the same, and no references say otherwise.
    fn is_compatible(self) -> bool {
        matches!(self.zone, Either | Notified) && !self.have_references
    }
}

struct EntryMatcher<'m> {
    new: &'m [EntryFacts],
    known: &'m [EntryFacts],
    zones: Vec<EntryZone>,
    results: Vec<Recognition>,
    is_taken: Vec<bool>,
}

/// Returns the result for each of the `new` entries, which lead from one of `balances` to the other. O(new + known).
pub(super) fn recognize(
    new: &[EntryFacts],
    known: &[EntryFacts],
    balances: Option<(Decimal, Decimal)>,
) -> Vec<Recognition> {
    let (results, is_taken) = (vec![Recognition::New; new.len()], vec![false; known.len()]);
    let mut matcher = EntryMatcher { new, known, zones: find_zones(known, balances), results, is_taken };
    matcher.apply(&PROOFS, Recognition::Known);
    let proven = matcher.results.clone();
    let (by_texts, without_texts) = LIKENESSES.split_at(3);
    matcher.apply(by_texts, Recognition::Known);
    matcher.doubt_rivals(by_party);
    matcher.apply(without_texts, Recognition::Known);
    matcher.revoke_if_diverging(&proven);
    let (by_words, by_amounts) = DOUBTS.split_at(2);
    matcher.apply(by_words, Recognition::Doubtful);
    matcher.doubt_rivals(by_amount);
    matcher.apply(by_amounts, Recognition::Doubtful);
    matcher.results
}

impl EntryMatcher<'_> {
    fn apply(&mut self, rules: &[MatchRule], result: fn(usize) -> Recognition) {
        for (key, counts) in rules {
            if !self.results.contains(&Recognition::New) {
                return;
            }
            // The entries of one queue have the same relation to any new entry, so only the first of each is looked at.
            let mut index: HashMap<_, Vec<VecDeque<usize>>> = HashMap::new();
            for (at, entry) in self.known.iter().enumerate().filter(|(at, _)| !self.is_taken[*at]) {
                let Some(key) = key(entry) else { continue };
                let class = |at: usize| {
                    let known = &self.known[at];
                    (self.zones[at], known.kind, known.reference == 0, known.may_be_misplaced())
                };
                let queues = index.entry((entry.amount, key)).or_default();
                match queues.iter_mut().find(|queue| class(queue[0]) == class(at)) {
                    Some(queue) => queue.push_back(at),
                    None => queues.push([at].into()),
                }
            }
            for (place, entry) in self.new.iter().enumerate() {
                if self.results[place] == Recognition::New
                    && let Some(queues) = key(entry).and_then(|key| index.get_mut(&(entry.amount, key)))
                    && let Some(queue) = queues
                        .iter_mut()
                        .find(|queue| queue.front().is_some_and(|at| counts(self.relate(entry, *at))))
                    && let Some(at) = queue.pop_front()
                {
                    (self.results[place], self.is_taken[at]) = (result(at), true);
                }
            }
        }
    }

    /// If more entries could be a notified one than were notified, all of them are doubtful: to pick the first would lose one transfer and
    /// double another.
    fn doubt_rivals(&mut self, key: fn(&EntryFacts) -> Option<MatchKey<'_>>) {
        let mut groups: HashMap<_, (Vec<usize>, Vec<usize>)> = HashMap::new();
        for (at, entry) in self.known.iter().enumerate() {
            if let Some(key) = key(entry).filter(|_| !self.is_taken[at] && entry.is_unconfirmed()) {
                groups.entry((entry.amount, key)).or_default().0.push(at);
            }
        }
        for (place, entry) in self.new.iter().enumerate() {
            if self.results[place] == Recognition::New
                && let Some((notified, rivals)) =
                    key(entry).and_then(|key| groups.get_mut(&(entry.amount, key)))
                && let to = self.relate(entry, notified[0])
                && to.is_other_kind
                && to.is_compatible()
            {
                rivals.push(place);
            }
        }
        for (notified, rivals) in
            groups.into_values().filter(|(notified, rivals)| rivals.len() > notified.len())
        {
            for place in rivals {
                self.results[place] = Recognition::Doubtful(notified[0]);
            }
            for at in notified {
                self.is_taken[at] = true;
            }
        }
    }

    fn relate(&self, entry: &EntryFacts, at: usize) -> EntryRelation {
        let known = &self.known[at];
        let is_same_standard = entry.kind.standard() == known.kind.standard();
        EntryRelation {
            zone: self.zones[at],
            is_other_kind: entry.kind != known.kind,
            have_references: is_same_standard && entry.reference != 0 && known.reference != 0,
            may_be_misplaced: known.may_be_misplaced(),
        }
    }

    /// If a statement overlaps the known entries, one of the two ends first. If both have entries left, the statement may just as well
    /// begin where the balance came round again, so likeness does not count there.
    fn revoke_if_diverging(&mut self, proven: &[Recognition]) {
        let is_left = |(zone, is_taken): (&EntryZone, &bool)| *zone == Either && !is_taken;
        if !self.results.contains(&Recognition::New) || !self.zones.iter().zip(&self.is_taken).any(is_left) {
            return;
        }
        for (result, proven) in self.results.iter_mut().zip(proven) {
            if let (Recognition::Known(at), Recognition::New) = (*result, proven)
                && self.zones[at] == Either
            {
                (*result, self.is_taken[at]) = (Recognition::New, false);
            }
        }
    }
}

fn find_zones(known: &[EntryFacts], balances: Option<(Decimal, Decimal)>) -> Vec<EntryZone> {
    let Some((opening, closing)) = balances else {
        return known.iter().map(|entry| if entry.before.is_some() { Notified } else { Unplaced }).collect();
    };
    let (forward, backward) = (
        |entry: &EntryFacts| entry.before.zip(entry.after()),
        |entry: &EntryFacts| entry.after().zip(entry.before),
    );
    let inside = [follow(known, opening, forward), follow(known, closing, backward)];
    let outside = [follow(known, opening, backward), follow(known, closing, forward)];
    let zone = |(at, entry): (usize, &EntryFacts)| match (
        inside[0][at] || inside[1][at],
        outside[0][at] || outside[1][at],
    ) {
        // Its collective entry stands for it.
        _ if !entry.within.is_empty() => Outside,
        _ if entry.before.is_none() => Notified,
        (true, true) => Either,
        (true, false) => Inside,
        (false, true) => Outside,
        (false, false) => Detached,
    };
    known.iter().enumerate().map(zone).collect()
}

/// Returns for each entry whether it can be reached from a balance. `step` gives the balances from and to which an entry leads.
fn follow(
    known: &[EntryFacts],
    start: Decimal,
    step: impl Fn(&EntryFacts) -> Option<(Decimal, Decimal)>,
) -> Vec<bool> {
    let mut steps: HashMap<Decimal, Vec<(usize, Decimal)>> = HashMap::new();
    for (at, (from, to)) in known.iter().enumerate().filter_map(|(at, entry)| Some((at, step(entry)?))) {
        steps.entry(from).or_default().push((at, to));
    }
    let (mut is_reached, mut open) = (vec![false; known.len()], vec![start]);
    while let Some(balance) = open.pop() {
        for (at, to) in steps.remove(&balance).unwrap_or_default() {
            is_reached[at] = true;
            open.push(to);
        }
    }
    is_reached
}
