//! The shape of one stream of documents: a tree of members.

use syncline_expr::trace::{DocumentReads, HashedMap, ITEMS, MemberRead, ValueKinds, hash_path};
use syncline_model::time::Timestamp;
use syncline_model::value::SmolStr;

use crate::free::FreeMembers;
use crate::member::{
    Deviation, HoldReach, MemberShape, ShapeFinding, Siblings, Suspicion, TYPED, USUAL, hash_value,
};
use crate::names::{FileWords, is_token};

/// Maximum number of members of a stream. Their names come from the integration's files, so only those can reach it.
const MEMBERS_MAX: usize = 1024;

/// Number of documents that are recognized when they come again, as with a poll's overlap.
const RECENT: usize = 256;

/// Maximum number of new values that are kept to be shown.
const NEW_VALUES_MAX: usize = 16;

/// After the first documents, the names of all members are learnt from one in so many.
const NAMES_EVERY: u32 = 32;

/// The circumstances in which a document is judged.
#[derive(Debug, Clone, Copy)]
pub struct Visit {
    /// The time.
    pub now: Timestamp,
    /// The time since which the document, or the call that has brought it, is held.
    pub held_since: Option<Timestamp>,
    /// A hash of the record for which it was asked, or zero. Equal answers about different records each count.
    pub subject: u64,
    /// How far its mapping has come.
    pub stage: MappingStage,
}

/// The progress of a mapping. Only a complete one is learnt from, because a later step may show that the document was not in order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MappingStage {
    /// More steps follow, which may read more of the document.
    Partial,
    /// It has its result.
    Complete,
    /// It has failed.
    Failed,
}

/// The parts of an integration's files that say which members are watched.
#[derive(Debug, Clone, Copy)]
pub(crate) struct WatchedNames<'s> {
    pub(crate) free: &'s FreeMembers,
    pub(crate) words: Option<&'s FileWords>,
}

#[derive(Debug)]
pub(crate) struct StreamShape {
    /// The document itself, and then each member after the one that it is in.
    pub(crate) members: Vec<MemberShape>,
    /// The values that were new and did not hold anything, by member, with the time at which they came first.
    pub(crate) new_values: Vec<(usize, SmolStr, Timestamp)>,
    /// True if the stored shape lacks something.
    pub(crate) is_dirty: bool,
    /// The indexes of the members, by the hashes of their paths.
    places: HashedMap<usize>,
    recent: Box<[u64; RECENT]>,
}

impl Default for StreamShape {
    fn default() -> Self {
        let (members, recent) = (vec![MemberShape::default()], Box::new([u64::MAX; RECENT]));
        Self { members, new_values: Vec::new(), is_dirty: false, places: HashedMap::default(), recent }
    }
}

/// The result of comparing one document with its stream.
#[derive(Debug, Default)]
pub(crate) struct StreamVerdict {
    /// The first member for which it is held.
    pub(crate) held_for: Option<usize>,
    /// True if it has ended a suspicion, so that other documents may go on.
    pub(crate) has_released: bool,
}

impl StreamShape {
    /// Returns the index of a member, which is added if it is new.
    pub(crate) fn find_or_add(&mut self, parent: usize, name: &SmolStr, free: &FreeMembers) -> Option<usize> {
        let path_hash = hash_path(self.members[parent].path_hash, name);
        let known = self.places.get(&path_hash);
        if known.is_some() || self.members.len() >= MEMBERS_MAX {
            return known.copied();
        }
        let at = self.members.len();
        self.places.insert(path_hash, at);
        self.members.push(MemberShape { parent, name: name.clone(), path_hash, ..MemberShape::default() });
        self.members[at].is_free = self.members[parent].is_free || free.has(&self.write_path(at));
        Some(at)
    }

    /// Returns a member's path, such as `lines.*.sku`.
    pub(crate) fn write_path(&self, at: usize) -> String {
        let member = &self.members[at];
        match member.parent {
            0 => member.name.to_string(),
            parent => format!("{}.{}", self.write_path(parent), member.name),
        }
    }

    /// Returns the index of each member that was read.
    pub(crate) fn locate(&mut self, document: &DocumentReads, names: WatchedNames<'_>) -> Vec<Option<usize>> {
        let mut places: Vec<Option<usize>> = Vec::with_capacity(document.members.len());
        places.push(Some(0));
        for read in &document.members[1..] {
            let known = self.places.get(&read.path_hash).copied();
            let is_ours = || !read.is_computed || names.words.is_some_and(|words| words.has(&read.name));
            let parent = || places[read.parent].filter(|_| is_ours());
            places.push(known.or_else(|| self.find_or_add(parent()?, &read.name, names.free)));
        }
        places
    }

    /// Compares a document with the shape, and learns from it if it fits.
    pub(crate) fn judge(
        &mut self,
        document: &mut DocumentReads,
        visit: Visit,
        names: WatchedNames<'_>,
    ) -> StreamVerdict {
        let places = self.locate(document, names);
        let fingerprint = document.fingerprint ^ visit.subject;
        let slot = usize::try_from(fingerprint % RECENT as u64).unwrap_or_default();
        // Some answers are always the same, and their types are learnt all the same.
        let is_young = self.members[0].counts.present < TYPED;
        let is_new = (is_young || self.recent[slot] != fingerprint) && visit.held_since.is_none();
        let mut verdict = StreamVerdict::default();
        let reads = || document.members.iter().zip(&places).filter_map(|(read, at)| Some((read, (*at)?)));
        for (read, at) in reads().skip(1).filter(|(read, _)| read.name != ITEMS) {
            let is_read = |name: &str| {
                document
                    .members
                    .iter()
                    .any(|other| other.parent == read.parent && other.name == name && other.present > 0)
            };
            let member = &self.members[at];
            let siblings =
                Siblings { names: self.members[member.parent].names.as_deref(), is_read: &is_read };
            if let Some(finding) = member.find_deviation(read, &siblings) {
                if self.suspect(at, finding, read, is_new, visit) {
                    verdict.held_for.get_or_insert(at);
                } else {
                    verdict.has_released = true;
                }
            } else if member.suspicion.is_some() && visit.stage != MappingStage::Partial {
                verdict.has_released |= self.weigh_evidence(at, read, &is_read, is_new, visit.now);
            }
        }
        let fits = verdict.held_for.is_none() && visit.stage == MappingStage::Complete;
        if fits || verdict.held_for.is_some() {
            self.recent[slot] = fingerprint;
        }
        if fits && (is_new || visit.held_since.is_some()) {
            for (read, at) in reads() {
                self.learn(at, read, document.members[read.parent].maps.0, visit.now);
            }
        }
        if fits && visit.held_since.is_some() {
            self.forget_mended(visit.now);
        }
        document.is_fresh = false;
        verdict
    }

    /// Ends the suspicions from before the start that have not held this document again. Another document raises them anew if it must.
    /// The other kinds have facts that a document does not show.
    fn forget_mended(&mut self, now: Timestamp) {
        for member in &mut self.members {
            let is_mended = |one: &mut Box<Suspicion>| {
                one.held_at.is_none()
                    && one.reach == HoldReach::All
                    && !matches!(one.deviation, Deviation::Retyped { .. })
            };
            if member.suspicion.take_if(is_mended).is_some() {
                (member.settled_at, self.is_dirty) = (now, true);
            }
        }
    }

    /// Notes a deviation. Returns false if the mapping was adapted to it, so that the document goes on.
    pub(crate) fn suspect(
        &mut self,
        at: usize,
        finding: ShapeFinding,
        read: &MemberRead,
        is_new: bool,
        visit: Visit,
    ) -> bool {
        let member = &mut self.members[at];
        let (firm_at, since) = (member.count_for_firm(&finding), visit.held_since.unwrap_or(visit.now));
        let list_readers =
            || read.reader.as_ref().map_or_default(|expr| expr.list_sources_naming(&read.name));
        let is_same = |known: &Suspicion| {
            std::mem::discriminant(&known.deviation) == std::mem::discriminant(&finding.deviation)
        };
        // Files change only with a restart, so this is asked once. A member that is still missing is never mended by reading it.
        if let Some(known) =
            member.suspicion.as_deref().filter(|known| is_same(known) && known.held_at.is_none())
            && matches!(finding.deviation, Deviation::Retyped { .. })
            && known.readers != list_readers()
        {
            member.accept(visit.now);
            self.is_dirty = true;
            return false;
        }
        member.suspicion.take_if(|known| !is_same(known));
        let suspicion = match member.suspicion.as_deref_mut() {
            Some(known) => {
                if finding.reach >= known.reach
                    && finding.deviation != (Deviation::Missing { successor: None })
                {
                    known.deviation = finding.deviation;
                }
                (known.reach, known.is_firm) =
                    (known.reach.max(finding.reach), known.is_firm || finding.is_firm);
                known
            }
            None => member.suspicion.insert(Box::new(Suspicion::new(finding, since))),
        };
        if suspicion.held_at.is_none() {
            suspicion.readers = list_readers();
        }
        suspicion.documents += u32::from(is_new || suspicion.documents == 0);
        suspicion.is_firm |= firm_at.is_some_and(|count| suspicion.documents >= count);
        suspicion.since = suspicion.since.min(since);
        (suspicion.held_at, suspicion.tried_at) = (Some(visit.now), suspicion.tried_at.or(Some(visit.now)));
        true
    }

    /// Weighs a read that fits against the member's suspicion. Returns true if held documents may now go on.
    fn weigh_evidence(
        &mut self,
        at: usize,
        read: &MemberRead,
        is_read: &dyn Fn(&str) -> bool,
        is_new: bool,
        now: Timestamp,
    ) -> bool {
        let member = &mut self.members[at];
        let Some(suspicion) = member.suspicion.as_deref_mut() else { return false };
        let (is_as_before, successor) = match &suspicion.deviation {
            Deviation::Missing { successor } if suspicion.reach == HoldReach::All => {
                (read.present > 0, successor.clone())
            }
            Deviation::Missing { .. } => {
                // Whatever the witnesses have said, the system still sends it.
                suspicion.is_firm &= read.present == 0 || !is_new;
                (read.present > 0, None)
            }
            Deviation::Retired { successor } => {
                let has_value = read.kinds.without(ValueKinds::EMPTY) != ValueKinds::default();
                suspicion.is_firm &= !has_value || !is_new;
                (has_value, Some(successor.clone()))
            }
            Deviation::Retyped { kinds } => {
                (read.kinds.without(kinds.and(ValueKinds::EMPTY)) != ValueKinds::default(), None)
            }
            Deviation::NewValue { hash, .. } => {
                // The mapping has learnt the value, or the system sends others too.
                let it = read.values.iter().find(|one| hash_value(&one.text) == *hash);
                suspicion.is_firm &= !it.is_some_and(|it| it.is_named);
                (it.map_or_else(|| read.values.iter().any(|one| one.is_named), |it| it.is_named), None)
            }
        };
        let successor = successor.as_deref().and_then(|path| path.split('.').next());
        let is_over = successor.is_some_and(is_read) || (is_as_before && is_new && !suspicion.is_firm);
        if !is_over {
            return is_as_before && suspicion.tried_at.take().is_some();
        }
        member.tolerate(now);
        member.seen_at = now;
        let parent = member.parent;
        if let Some(name) = successor {
            self.members[parent].names.get_or_insert_default().add(name);
        }
        self.is_dirty = true;
        true
    }

    fn learn(&mut self, at: usize, read: &MemberRead, maps: u32, now: Timestamp) {
        let member = &mut self.members[at];
        if let (_, Some(map)) = &read.maps {
            if read.present == 0 {
                // The document itself, or the items of a list.
                member.counts.present = member.counts.present.saturating_add(1);
            }
            if member.counts.present <= USUAL || member.counts.present.is_multiple_of(NAMES_EVERY) {
                let names = member.names.get_or_insert_default();
                map.keys().for_each(|name| names.add(name));
            }
        }
        if member.is_choice() && !member.is_free {
            let is_new = |text: &SmolStr| !member.values.contains(&hash_value(text)) && is_token(text);
            let new = read.values.iter().filter(|one| !one.is_named && is_new(&one.text));
            let room = NEW_VALUES_MAX - self.new_values.len();
            self.new_values.extend(new.take(room).map(|one| (at, one.text.clone(), now)));
        }
        self.is_dirty |= member.learn(read, maps, now);
        // Reading the new name shows that the mapping has followed a rename.
        if read.present > 0 && member.counts.present == 1 {
            let parent = member.parent;
            for other in self.members.iter_mut().filter(|other| other.parent == parent) {
                if let Some(path) = other.suspicion.as_ref().and_then(|one| one.deviation.successor())
                    && path.split('.').next() == Some(&read.name)
                {
                    other.accept(now);
                }
            }
        }
    }
}
