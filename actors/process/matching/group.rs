//! Puts records into groups that are certainly the same, or may be.
//!
//! Records are linked only by a value that no system has twice, and only if nothing speaks against it. All other evidence is a doubt for a
//! person. Only records that share a value or a block of their names are compared, so the work grows with their number.
//!
//! The rule is strict because a wrong link overwrites a customer's data, while a doubt costs a person one click.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use super::{MatchMember, MatchProfile, MatchRules, SameRule};

/// More records than this with one value, or in one block of names, are not all compared with each other.
pub const SHARED_MAX: usize = 30;

/// The names after each one in a larger block that it is compared with.
const NEIGHBOURS: usize = 5;

/// The bit of [`MatchCluster::systems`] that stands for an entity.
const ENTITY: u128 = 1;

/// Records that are the same, or may be.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MatchGroup {
    /// Positions of its members, in order.
    pub members: Vec<usize>,
    /// True if a person must decide.
    pub is_doubtful: bool,
    /// The rule that linked it, or the doubts. It names fields, never their values.
    pub reason: String,
}

/// A value that so many records have that it says nothing about them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommonValue {
    /// The first field of the rule.
    pub field: String,
    /// The position of a member that has it.
    pub member: usize,
    /// The number of records that have it.
    pub count: usize,
}

/// The result of [`group`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MatchResult {
    /// Each member is in exactly one group.
    pub groups: Vec<MatchGroup>,
    /// The values that were not used.
    pub common: Vec<CommonValue>,
}

/// Records that are linked so far.
#[derive(Debug, Default)]
struct MatchCluster {
    members: Vec<usize>,
    /// A bit for each system that has the record.
    systems: u128,
    rule: Option<usize>,
}

struct Grouper<'g> {
    rules: &'g MatchRules,
    members: &'g [MatchMember],
    profiles: Vec<MatchProfile>,
    /// The systems of each member, and all that matter.
    systems: Vec<u128>,
    all: u128,
    clusters: Vec<MatchCluster>,
    cluster_of: Vec<usize>,
    /// Pairs of clusters that may be the same, with the reason.
    doubts: Vec<(usize, usize, String)>,
}

/// Groups records and entities. `systems` are those in which missing records will be created. A record whose id an entity has must not be
/// among the members.
pub fn group(rules: &MatchRules, systems: &[&str], members: &[MatchMember]) -> MatchResult {
    let mut grouper = Grouper::new(rules, systems, members);
    let mut suspects = Vec::new();
    for (place, rule) in rules.same.iter().enumerate() {
        for bucket in grouper.list_buckets(rule) {
            if !grouper.link(place, &bucket) {
                suspects.push((rule, bucket));
            }
        }
    }
    // Only now: a later rule may have joined what an earlier one could not.
    let common = suspects.iter().filter_map(|(rule, bucket)| grouper.doubt_bucket(rule, bucket)).collect();
    if rules.suggests {
        grouper.doubt_similar();
    }
    MatchResult { groups: grouper.into_groups(), common }
}

impl<'g> Grouper<'g> {
    fn new(rules: &'g MatchRules, targets: &[&'g str], members: &'g [MatchMember]) -> Self {
        let mut names: Vec<&str> = Vec::new();
        let mut bit = |name: &'g str| {
            let place = names.iter().position(|known| *known == name).unwrap_or_else(|| {
                names.push(name);
                names.len() - 1
            });
            // Systems beyond the last bit count as one, which only adds doubts.
            2_u128 << place.min(126)
        };
        let mut all = targets.iter().fold(0, |all, name| all | bit(name));
        let mut systems = Vec::with_capacity(members.len());
        for member in members {
            let own = member.list_ids().iter().fold(0, |own, (name, _)| own | bit(name));
            all |= if member.system.is_some() { own } else { 0 };
            systems.push(if member.system.is_some() { own } else { own | ENTITY });
        }
        let alone = |(member, systems): (usize, &u128)| MatchCluster {
            members: vec![member],
            systems: *systems,
            rule: None,
        };
        Self {
            rules,
            members,
            profiles: members.iter().map(|member| rules.build_profile(member)).collect(),
            clusters: systems.iter().enumerate().map(alone).collect(),
            cluster_of: (0..members.len()).collect(),
            systems,
            all,
            doubts: Vec::new(),
        }
    }

    fn list_candidates(&self) -> impl Iterator<Item = (usize, &MatchProfile)> {
        self.profiles.iter().enumerate().filter(|(member, _)| !self.members[*member].is_merged())
    }

    /// Returns the members that have a value in common, for each such value.
    fn list_buckets(&self, rule: &SameRule) -> Vec<Vec<usize>> {
        let (mut places, mut buckets) =
            (HashMap::with_capacity(self.members.len()), Vec::<Vec<usize>>::new());
        for (member, profile) in self.list_candidates() {
            let Some(value) = profile.join_values(rule) else { continue };
            let place = *places.entry(value).or_insert(buckets.len());
            if place == buckets.len() {
                buckets.push(Vec::new());
            }
            buckets[place].push(member);
        }
        buckets.retain(|bucket| bucket.len() > 1);
        for bucket in &mut buckets {
            self.drop_replaced(bucket);
        }
        buckets
    }

    fn is_archived(&self, member: usize) -> bool {
        self.members[member].system.is_some() && self.members[member].is_archived()
    }

    /// Removes archived records whose system has an active one in the bucket: archiving is how people get rid of a double.
    fn drop_replaced(&self, bucket: &mut Vec<usize>) {
        let active = bucket.iter().filter(|member| !self.is_archived(**member));
        let active = active.fold(0, |all, member| all | self.clusters[self.cluster_of[*member]].systems);
        bucket.retain(|member| !self.is_archived(*member) || self.systems[*member] & active == 0);
    }

    fn list_clusters(&self, bucket: &[usize]) -> Vec<usize> {
        let clusters: BTreeSet<_> = bucket.iter().map(|member| self.cluster_of[*member]).collect();
        clusters.into_iter().collect()
    }

    fn is_complete(&self, cluster: usize) -> bool {
        self.clusters[cluster].systems & self.all == self.all && self.all.count_ones() > 1
    }

    fn find_overlap(&self, (one, other): (usize, usize)) -> u128 {
        self.clusters[one].systems & self.clusters[other].systems
    }

    fn list_profiles(
        &self,
        (one, other): (usize, usize),
    ) -> impl Iterator<Item = (&MatchProfile, &MatchProfile)> {
        let of = |cluster: usize| self.clusters[cluster].members.iter().map(|member| &self.profiles[*member]);
        of(one).flat_map(move |one| of(other).map(move |other| (one, other)))
    }

    fn find_contradiction(&self, pair: (usize, usize)) -> Option<&'g str> {
        self.list_profiles(pair).find_map(|(one, other)| self.rules.find_contradiction(one, other))
    }

    /// Returns true if the names count against a rule. A tax number outlasts a name, and so does a key that Syncline has stored.
    fn has_other_name(&self, rule: &SameRule, pair: (usize, usize)) -> bool {
        let has_entity = (self.clusters[pair.0].systems | self.clusters[pair.1].systems) & ENTITY != 0;
        let is_strong = rule.identifies || (rule.fields.is_empty() && has_entity);
        !is_strong && self.list_profiles(pair).all(|(one, other)| one.has_other_name(other))
    }

    /// Returns what speaks against linking two clusters by a rule.
    fn find_objection(&self, rule: &SameRule, pair: (usize, usize)) -> Option<String> {
        let is_weak = !rule.identifies && !rule.fields.is_empty();
        if let Some(label) = self.find_contradiction(pair) {
            Some(format!("{label} differs"))
        } else if self.find_overlap(pair) != 0 {
            Some("one system has it twice".to_owned())
        } else if self.has_other_name(rule, pair) {
            Some("the names differ".to_owned())
        } else if is_weak && self.list_profiles(pair).any(|(one, other)| one.has_other_form(other)) {
            Some("the legal forms differ".to_owned())
        } else if is_weak
            && self.list_profiles(pair).all(|(one, other)| self.rules.is_other_person(one, other))
        {
            Some("the e-mail addresses differ".to_owned())
        } else if rule.identifies
            && self.list_profiles(pair).all(|(one, other)| self.rules.is_other_branch(rule, one, other))
        {
            Some("all else differs".to_owned())
        } else {
            None
        }
    }

    /// Returns true if no system has two members of the bucket.
    fn is_exclusive(&self, bucket: &[usize]) -> bool {
        let add = |seen: u128, member: &usize| {
            (seen & self.systems[*member] == 0).then_some(seen | self.systems[*member])
        };
        bucket.iter().try_fold(0, add).is_some()
    }

    /// Links the members of a bucket. Returns false if that is not certain.
    fn link(&mut self, rule: usize, bucket: &[usize]) -> bool {
        let clusters = self.list_clusters(bucket);
        let [first, rest @ ..] = &clusters[..] else { return true };
        let objects = |pair| self.find_objection(&self.rules.same[rule], pair).is_some();
        if !self.is_exclusive(bucket) || list_pairs(&clusters).any(objects) {
            return false;
        }
        for other in rest {
            let other = std::mem::take(&mut self.clusters[*other]);
            other.members.iter().for_each(|member| self.cluster_of[*member] = *first);
            let cluster = &mut self.clusters[*first];
            cluster.members.extend(other.members);
            cluster.systems |= other.systems;
            cluster.rule.get_or_insert(rule);
        }
        true
    }

    /// Returns true if a person has nothing to decide about two clusters: both are entities, or one is an archived double.
    fn is_settled(&self, pair: (usize, usize)) -> bool {
        let is_archived =
            |cluster: usize| self.clusters[cluster].members.iter().all(|member| self.is_archived(*member));
        let (overlap, one, other) = (self.find_overlap(pair), is_archived(pair.0), is_archived(pair.1));
        overlap & ENTITY != 0 || (one && other) || (overlap != 0 && (one || other))
    }

    /// Notes the doubts about records with one value. Returns the value instead if too many have it.
    fn doubt_bucket(&mut self, rule: &SameRule, bucket: &[usize]) -> Option<CommonValue> {
        let mut clusters = self.list_clusters(bucket);
        if clusters.len() > SHARED_MAX {
            clusters.retain(|cluster| !self.is_complete(*cluster));
        }
        if clusters.len() > SHARED_MAX {
            let field = rule.fields.first().map_or("key", |field| &self.rules.fields[*field].0);
            return Some(CommonValue { field: field.to_owned(), member: bucket[0], count: bucket.len() });
        }
        let is_exclusive = self.is_exclusive(bucket);
        for pair in list_pairs(&clusters) {
            // Clients of one accountant share an address, and nothing else.
            let is_other =
                self.find_overlap(pair) != 0 || (!is_exclusive && self.find_contradiction(pair).is_some());
            if self.is_settled(pair) || (is_other && self.has_other_name(rule, pair)) {
                continue;
            }
            let but =
                self.find_objection(rule, pair).unwrap_or_else(|| "other records have it too".to_owned());
            self.doubts.push((pair.0, pair.1, format!("same {}, but {but}", rule.label)));
        }
        None
    }

    /// Notes a doubt where a record that would be created has a name like that of another.
    fn doubt_similar(&mut self) {
        let mut blocks = Vec::new();
        for (member, profile) in self.list_candidates() {
            for block in profile.list_blocks() {
                let mut hasher = DefaultHasher::new();
                block.hash(&mut hasher);
                blocks.push((hasher.finish(), member));
            }
        }
        blocks.sort_unstable();
        let mut found = BTreeSet::new();
        for block in blocks.chunk_by(|one, other| one.0 == other.0).filter(|block| block.len() > 1) {
            for (one, other) in self.list_neighbours(block.iter().map(|(_, member)| *member).collect()) {
                let pair = (self.cluster_of[one], self.cluster_of[other]);
                let is_open = pair.0 != pair.1 && !(self.is_complete(pair.0) && self.is_complete(pair.1));
                if is_open && self.is_similar((one, other), pair) {
                    found.insert((pair.0.min(pair.1), pair.0.max(pair.1)));
                }
            }
        }
        for (one, other, _) in &self.doubts {
            found.remove(&(*one, *other));
        }
        let reason = format!("similar {}", self.rules.name.as_deref().unwrap_or_default());
        self.doubts.extend(found.into_iter().map(|(one, other)| (one, other, reason.clone())));
    }

    /// Returns the pairs of a block that are compared: all, or in a large one those that are close when its names are sorted by their
    /// beginnings or by their ends (sorted neighbourhood).
    fn list_neighbours(&self, mut block: Vec<usize>) -> Vec<(usize, usize)> {
        if block.len() <= SHARED_MAX {
            return list_pairs(&block).collect();
        }
        let (spell, mut pairs) = (|member: &usize| self.profiles[*member].spell_name(), Vec::new());
        let mut add = |sorted: &[usize]| {
            for distance in 1..=NEIGHBOURS {
                pairs.extend(sorted.iter().copied().zip(sorted[distance..].iter().copied()));
            }
        };
        block.sort_by_key(spell);
        add(&block);
        block.sort_by(|one, other| spell(one).iter().rev().cmp(spell(other).iter().rev()));
        add(&block);
        pairs
    }

    fn is_similar(&self, (one, other): (usize, usize), clusters: (usize, usize)) -> bool {
        let (one, other) = (&self.profiles[one], &self.profiles[other]);
        // One system may well have two John Smiths.
        let is_namesake = self.find_overlap(clusters) != 0 && self.rules.is_only_namesake(one, other);
        !is_namesake
            && self.find_contradiction(clusters).is_none()
            && one.has_similar_name(other)
            && !self.is_settled(clusters)
    }

    /// Joins the clusters that doubts connect.
    fn into_groups(mut self) -> Vec<MatchGroup> {
        let mut parents: Vec<_> = (0..self.clusters.len()).collect();
        for (one, other, _) in &self.doubts {
            let (one, other) = (find_root(&mut parents, *one), find_root(&mut parents, *other));
            parents[one.max(other)] = one.min(other);
        }
        let mut reasons = BTreeMap::<usize, BTreeSet<&str>>::new();
        for (one, _, reason) in &self.doubts {
            reasons.entry(find_root(&mut parents, *one)).or_default().insert(reason);
        }
        for cluster in 0..self.clusters.len() {
            let root = find_root(&mut parents, cluster);
            let members = std::mem::take(&mut self.clusters[cluster].members);
            self.clusters[root].members.extend(members);
        }
        let clusters =
            self.clusters.into_iter().enumerate().filter(|(_, cluster)| !cluster.members.is_empty());
        let to_group = |(place, mut cluster): (usize, MatchCluster)| {
            cluster.members.sort_unstable();
            let doubts = reasons.remove(&place).map(|all| Vec::from_iter(all).join("; "));
            let rule = cluster.rule.map(|rule| self.rules.same[rule].label.clone());
            MatchGroup {
                members: cluster.members,
                is_doubtful: doubts.is_some(),
                reason: doubts.or(rule).unwrap_or_default(),
            }
        };
        clusters.map(to_group).collect()
    }
}

fn list_pairs<T: Copy>(items: &[T]) -> impl Iterator<Item = (T, T)> {
    items.iter().enumerate().flat_map(|(place, one)| items[place + 1..].iter().map(|other| (*one, *other)))
}

fn find_root(parents: &mut [usize], mut place: usize) -> usize {
    while parents[place] != place {
        parents[place] = parents[parents[place]];
        place = parents[place];
    }
    place
}
