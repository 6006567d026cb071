//! The shape of one member, and the rules by which a read differs from it.
//!
//! The thresholds weigh a record that waits for nothing against a wrong value. If a member is absent at random, the chance that its
//! first three absences come in a row after 200 documents is at most 1 in 70,000, whatever its share is.

use std::time::Duration;

use syncline_expr::trace::{MemberRead, ValueKinds, hash_text};
use syncline_model::time::Timestamp;
use syncline_model::value::{Entries, SmolStr, Value};

use crate::names::{NameFilter, is_similar, is_token};

/// A member that has had this many values, and that no document has lacked, is always there.
pub(crate) const USUAL: u32 = 200;

/// Fewer values show that too, if the system has also sent it empty, or if another member takes its place.
pub(crate) const FAMILIAR: u32 = 20;

/// Still fewer show it if that member has a similar name, or if a value would be erased.
pub(crate) const KNOWN: u32 = 3;

/// This many values of other kinds make a kind new.
pub(crate) const TYPED: u32 = 10;

/// A member that most documents have is gone after this many without it, and after thrice as many as ever before.
const RUN_MIN: u32 = 50;

/// A member with more different values than this is no choice among a few.
const VALUES_MAX: usize = 16;

/// The time for which a suspicion may wait for a document that ends it. Then a person is told.
pub(crate) const PATIENCE: Duration = Duration::from_mins(2);

const TEXTS: ValueKinds = ValueKinds::TEXT.and(ValueKinds::NUMERIC_TEXT);

/// The way in which a member differs from its shape.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Deviation {
    /// It is absent, and perhaps has this path now.
    Missing { successor: Option<SmolStr> },
    /// It is empty, beside a member that probably has its value now.
    Retired { successor: SmolStr },
    /// It has values of these kinds.
    Retyped { kinds: ValueKinds },
    /// It has the value with this hash, which the mapping does not name. `shown` is the value, if it may be shown.
    NewValue { hash: u16, shown: Option<SmolStr> },
}

impl Deviation {
    /// Returns the path that the member probably has now.
    pub(crate) fn successor(&self) -> Option<&SmolStr> {
        match self {
            Self::Missing { successor } => successor.as_ref(),
            Self::Retired { successor } => Some(successor),
            _ => None,
        }
    }

    pub(crate) fn of_value(text: &SmolStr) -> Self {
        Self::NewValue { hash: hash_value(text), shown: Some(text.clone()).filter(|text| is_token(text)) }
    }
}

/// The documents that are held for a deviation, from the fewest to the most.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum HoldReach {
    /// Those by which a field of master data would lose its value, each for at most [`PATIENCE`].
    LossesForAWhile,
    /// The same, until the suspicion ends.
    Losses,
    /// All that have the deviation.
    All,
}

/// A deviation in one document.
#[derive(Debug)]
pub(crate) struct ShapeFinding {
    pub(crate) deviation: Deviation,
    pub(crate) reach: HoldReach,
    /// True if it cannot be chance.
    pub(crate) is_firm: bool,
}

impl ShapeFinding {
    pub(crate) fn new(deviation: Deviation, is_firm: bool) -> Self {
        Self { deviation, reach: HoldReach::All, is_firm }
    }
}

/// A deviation that holds documents.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Suspicion {
    pub(crate) deviation: Deviation,
    pub(crate) reach: HoldReach,
    /// The field of master data that would lose its value.
    pub(crate) field: Option<SmolStr>,
    /// The time since which the oldest document is held.
    pub(crate) since: Timestamp,
    /// True if only a person or a changed mapping ends it.
    pub(crate) is_firm: bool,
    /// The texts of the expressions that read the member. If they change, somebody has adapted them.
    pub(crate) readers: Vec<String>,
    /// The number of different documents that it has held on this node.
    pub(crate) documents: u32,
    /// The last time at which this node has held a document for it.
    pub(crate) held_at: Option<Timestamp>,
    /// The time at which a held call has last asked the system again; `None` if all of them may.
    pub(crate) tried_at: Option<Timestamp>,
}

impl Suspicion {
    pub(crate) fn new(ShapeFinding { deviation, reach, is_firm }: ShapeFinding, since: Timestamp) -> Self {
        let (field, readers, documents, held_at, tried_at) = Default::default();
        Self { deviation, reach, field, since, is_firm, readers, documents, held_at, tried_at }
    }

    /// Returns true if it holds every document that lacks the member.
    pub(crate) fn holds_all_absences(&self) -> bool {
        self.reach == HoldReach::All && matches!(self.deviation, Deviation::Missing { .. })
    }

    /// Returns true if a person is to be told.
    pub(crate) fn is_due(&self, now: Timestamp) -> bool {
        self.is_firm || (self.reach > HoldReach::LossesForAWhile && now.since(self.since) >= PATIENCE)
    }
}

/// The shape of a member.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct MemberShape {
    pub(crate) parent: usize,
    pub(crate) name: SmolStr,
    pub(crate) path_hash: u64,
    pub(crate) counts: MemberCounts,
    pub(crate) kinds: ValueKinds,
    /// The hashes of its values that were compared, until there are more than [`VALUES_MAX`].
    pub(crate) values: Vec<u16>,
    /// The names that its maps have had.
    pub(crate) names: Option<Box<NameFilter>>,
    /// True from a person's word that it is gone until it has a value again.
    pub(crate) is_waived: bool,
    /// True if the system's file says that it may change.
    pub(crate) is_free: bool,
    pub(crate) suspicion: Option<Box<Suspicion>>,
    /// The time at which its last suspicion has ended. Of two nodes' shapes, the later one holds.
    pub(crate) settled_at: Timestamp,
    /// The last time at which a new document had it.
    pub(crate) seen_at: Timestamp,
    /// The number of documents in a row that have lacked it, and of those among them that have emptied a field.
    pub(crate) run: (u32, u32),
    /// Those of `values` that came late and that the mapping does not name, until witnesses have shown that they are harmless.
    pub(crate) novel: Vec<u16>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct MemberCounts {
    /// Documents that had it.
    pub(crate) present: u32,
    /// Documents that lacked it, also in only one item.
    pub(crate) absent: u32,
    /// Its values, and those of them that were not empty.
    pub(crate) values: u32,
    pub(crate) typed: u32,
    /// Documents in which the mapping has named all its values.
    pub(crate) named: u32,
    /// The most documents in a row that have lacked it.
    pub(crate) longest_run: u32,
}

/// The surroundings of a member in one document.
pub(crate) struct Siblings<'d> {
    /// The names that the map around it has had.
    pub(crate) names: Option<&'d NameFilter>,
    /// Tells whether the mapping has read and found a member of that map.
    pub(crate) is_read: &'d dyn Fn(&str) -> bool,
}

pub(crate) fn hash_value(text: &str) -> u16 {
    let [low, high, ..] = hash_text(text).to_le_bytes();
    u16::from_le_bytes([low, high])
}

impl MemberShape {
    /// Returns how a read differs from the shape.
    pub(crate) fn find_deviation(&self, read: &MemberRead, siblings: &Siblings<'_>) -> Option<ShapeFinding> {
        match &read.lacking {
            _ if self.is_free || self.counts.present == 0 => None,
            Some(map) if read.present == 0 => self.find_absence(map, siblings),
            _ => self.find_new_kind(read, TYPED).or_else(|| self.find_new_value(read)),
        }
    }

    fn find_absence(&self, map: &Entries, siblings: &Siblings<'_>) -> Option<ShapeFinding> {
        let MemberCounts { present, absent, values, longest_run, .. } = self.counts;
        let is_new = |name: &str| siblings.names.is_some_and(|names| !names.has(name));
        let new: Vec<_> = map.iter().filter(|(name, _)| is_new(name)).collect();
        // The mapping knows this other form of the document.
        if new.iter().any(|(name, _)| (siblings.is_read)(name)) {
            return None;
        }
        let missing = |successor, is_firm| Some(ShapeFinding::new(Deviation::Missing { successor }, is_firm));
        let fits = |value: &Value| self.find_unknown_kinds(ValueKinds::of(value)) == ValueKinds::default();
        let new = new.iter().filter(|(name, _)| is_token(name));
        let is_renamed = |name: &str, value| is_similar(&self.name, name) && fits(value);
        let similar = new.clone().find_map(|(name, value)| {
            self.find_nested(name, value).or_else(|| is_renamed(name, value).then(|| (*name).clone()))
        });
        if similar.is_some() && values >= KNOWN {
            return missing(similar, absent == 0);
        }
        let alike: Vec<_> = new.filter(|(_, value)| fits(value)).map(|(name, _)| *name).collect();
        let successor = match alike[..] {
            [only] => Some(only.clone()),
            _ => map
                .iter()
                .filter(|(name, _)| is_token(name))
                .find_map(|(name, value)| self.find_nested(name, value)),
        };
        let is_familiar = values >= FAMILIAR && (self.kinds.has(ValueKinds::EMPTY) || alike.len() == 1);
        let is_always_there = absent == 0 && (values >= USUAL || is_familiar);
        let (run, _) = self.run;
        let is_mostly_there = present >= USUAL.max(absent.saturating_sub(run));
        let is_suspected = self.suspicion.as_deref().is_some_and(Suspicion::holds_all_absences);
        let is_gone = is_mostly_there && run >= RUN_MIN.max(longest_run.saturating_mul(3));
        if is_always_there || is_suspected || is_gone { missing(successor, false) } else { None }
    }

    /// Returns the path of another member of a map, if that is in the place of this one: it has a similar name, or contains this one.
    pub(crate) fn find_likely(&self, (name, value): (&SmolStr, &Value)) -> Option<SmolStr> {
        let similar = || is_similar(&self.name, name).then(|| name.clone());
        is_token(name).then(|| self.find_nested(name, value).or_else(similar))?
    }

    /// Returns the path of the member if it is now in the map `name`.
    pub(crate) fn find_nested(&self, name: &str, value: &Value) -> Option<SmolStr> {
        value.get(&self.name).map(|_| format!("{name}.{}", self.name).into())
    }

    fn find_unknown_kinds(&self, kinds: ValueKinds) -> ValueKinds {
        let known = if self.kinds.has(TEXTS) { self.kinds.and(TEXTS) } else { self.kinds };
        kinds.without(known.and(ValueKinds::EMPTY))
    }

    /// Returns the way in which a read differs that may explain why its call has failed. That takes fewer values than otherwise, and only
    /// one for a new kind, or for an absent member that the failure `is_naming`.
    pub(crate) fn find_cause(&self, read: &MemberRead, is_naming: bool) -> Option<ShapeFinding> {
        let MemberCounts { present, values, .. } = self.counts;
        let is_usual = present > 0 && self.is_unbroken() && (values >= FAMILIAR || is_naming);
        match read.is_absent() {
            _ if self.is_free => None,
            true => is_usual.then(|| ShapeFinding::new(Deviation::Missing { successor: None }, false)),
            false => self.find_new_kind(read, 1),
        }
    }

    fn find_new_kind(&self, read: &MemberRead, typed_min: u32) -> Option<ShapeFinding> {
        let (kinds, new) = (read.kinds, self.find_unknown_kinds(read.kinds));
        // A list that has both kinds shows by itself that the member varies.
        if self.counts.typed < typed_min
            || new == ValueKinds::default()
            || new != kinds.without(ValueKinds::EMPTY)
        {
            return None;
        }
        // `"12.50"` and `1250` can both be read as money. `12.50` is no such danger, and some systems echo the type that they were given.
        let is_amount = self.kinds.and(new).without(ValueKinds::EMPTY)
            == ValueKinds::NUMBER.and(ValueKinds::NUMERIC_TEXT);
        Some(ShapeFinding::new(Deviation::Retyped { kinds: new }, is_amount && !read.has_decimals))
    }

    /// Returns the values that the mapping does not name, if they are new where only named values, or only a few, were known.
    pub(crate) fn list_novel<'r>(&self, read: &'r MemberRead) -> Vec<&'r SmolStr> {
        let MemberCounts { present, values, named, .. } = self.counts;
        let is_settled = !self.novel.is_empty() || (named > 0 && named >= present) || values >= FAMILIAR;
        let suspected = match self.suspicion.as_deref() {
            Some(Suspicion { deviation: Deviation::NewValue { hash, .. }, .. }) => Some(*hash),
            _ => None,
        };
        let is_novel = |hash| {
            self.novel.contains(&hash)
                || suspected == Some(hash)
                || (is_settled && self.values.len() <= VALUES_MAX && !self.values.contains(&hash))
        };
        let unnamed = read.values.iter().filter(|one| !one.is_named);
        unnamed.map(|one| &one.text).filter(|text| is_novel(hash_value(text))).collect()
    }

    /// Returns true if no document before the present run has lacked it.
    pub(crate) fn is_unbroken(&self) -> bool {
        self.counts.absent <= self.run.0
    }

    /// Returns true if its values are a few that repeat.
    pub(crate) fn is_choice(&self) -> bool {
        self.counts.values >= FAMILIAR && self.values.len() <= VALUES_MAX && self.counts.named > 0
    }

    fn find_new_value(&self, read: &MemberRead) -> Option<ShapeFinding> {
        let MemberCounts { present, named, .. } = self.counts;
        let is_known = |text: &str| self.values.contains(&hash_value(text));
        let new = read.values.iter().filter(|one| !one.is_named && !is_known(&one.text));
        let judged = new.map(|one| (one, one.near.as_deref().is_some_and(is_known)));
        let (value, is_respelt) = judged.min_by_key(|(_, is_respelt)| !is_respelt)?;
        // Where the mapping treats most values alike, one more of them is nothing new.
        let is_unusual = self.is_choice() && named >= USUAL.max(present / 2);
        let is_firm = is_respelt && self.values.len() <= VALUES_MAX;
        (is_firm || is_unusual).then(|| ShapeFinding::new(Deviation::of_value(&value.text), is_firm))
    }

    /// Returns the number of different documents in a row after which a deviation is no chance; `None` for one that often comes in runs.
    pub(crate) fn count_for_firm(&self, finding: &ShapeFinding) -> Option<u32> {
        match finding.deviation {
            _ if finding.reach < HoldReach::All => None,
            Deviation::Missing { .. } if self.counts.absent > 0 => None,
            Deviation::NewValue { .. } => None,
            _ => Some(if self.counts.present >= USUAL { 3 } else { 6 }),
        }
    }

    /// Counts a read of a new document that goes on. `maps` is the number of maps that the member could be in. Returns true if the shape
    /// is now worth storing again.
    pub(crate) fn learn(&mut self, read: &MemberRead, maps: u32, now: Timestamp) -> bool {
        let before = (self.kinds, self.values.len(), self.rank());
        if !read.values.is_empty() {
            let novel = self.list_novel(read).into_iter().map(|text| hash_value(text));
            let new: Vec<_> = novel.filter(|hash| !self.values.contains(hash)).collect();
            self.novel.extend(new.into_iter().take(VALUES_MAX - self.novel.len()));
        }
        let counts = &mut self.counts;
        if read.present > 0 {
            let values = read.present.min(maps.max(1));
            counts.present = counts.present.saturating_add(1);
            counts.values = counts.values.saturating_add(values);
            // A list with empty values does not say how many of them are.
            let typed = if read.kinds.has(ValueKinds::EMPTY) {
                u32::from(read.kinds != ValueKinds::EMPTY)
            } else {
                values
            };
            counts.typed = counts.typed.saturating_add(typed);
            let is_named = !read.values.is_empty() && read.values.iter().all(|value| value.is_named);
            counts.named = counts.named.saturating_add(is_named.into());
            counts.longest_run = counts.longest_run.max(self.run.0);
            (self.run, self.seen_at) = ((0, 0), now);
            self.is_waived &= read.kinds == ValueKinds::EMPTY;
        }
        if read.lacking.is_some() {
            counts.absent = counts.absent.saturating_add(1);
            self.run.0 = self.run.0.saturating_add((read.present == 0).into());
        }
        self.kinds = self.kinds.and(read.kinds);
        read.values.iter().for_each(|value| self.add_value(hash_value(&value.text)));
        before != (self.kinds, self.values.len(), self.rank())
    }

    /// Returns numbers that change when a count has doubled or passed a threshold.
    fn rank(&self) -> [u32; 3] {
        let MemberCounts { present, absent, values, typed, .. } = self.counts;
        let passed = [values >= KNOWN, typed >= TYPED, values >= FAMILIAR, present >= USUAL];
        [present.leading_zeros(), absent.leading_zeros(), passed.into_iter().map(u32::from).sum()]
    }

    pub(crate) fn add_value(&mut self, hash: u16) {
        if self.values.len() <= VALUES_MAX && !self.values.contains(&hash) {
            self.values.push(hash);
        }
    }

    /// Ends the suspicion, because the member turns out to vary: documents of both forms go on.
    pub(crate) fn tolerate(&mut self, now: Timestamp) {
        let Some(suspicion) = self.suspicion.take() else { return };
        self.settled_at = now;
        match suspicion.deviation {
            Deviation::Missing { .. } => {
                self.counts.absent = self.counts.absent.max(1);
                self.counts.longest_run = self.counts.longest_run.max(self.run.0 + suspicion.documents);
            }
            Deviation::Retired { .. } => {}
            Deviation::Retyped { kinds } => self.kinds = self.kinds.and(kinds),
            Deviation::NewValue { hash, .. } => {
                self.novel.retain(|novel| *novel != hash);
                self.add_value(hash);
            }
        }
    }

    /// Ends the suspicion, because the change is as it should be. A new type is learnt anew, so that the way back is a change too.
    pub(crate) fn accept(&mut self, now: Timestamp) {
        match self.suspicion.as_deref().map(|suspicion| (&suspicion.deviation, &suspicion.field)) {
            Some((Deviation::Missing { .. }, _) | (_, Some(_))) => {
                (self.counts, self.run, self.is_waived) = (MemberCounts::default(), (0, 0), true);
            }
            Some((Deviation::Retyped { .. }, _)) => {
                (self.kinds, self.counts.typed) = (ValueKinds::default(), 0);
            }
            _ => {}
        }
        self.tolerate(now);
    }
}
