//! Matches polled records whose id is not linked. They wait in their cross-references, which the index lists.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::letter::LINKED;
use syncline_actors::matching::group::{SHARED_MAX, group};
use syncline_actors::matching::index::{
    build_creating_text, build_doubtful_text, build_waiting_text, split_alias,
};
use syncline_actors::matching::plan::{MemberChoice, find_double};
use syncline_actors::matching::{MatchMember, MatchProfile, MatchRules};
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_host::POLL;
use syncline_journal::IndexRow;

use super::linking::describe;
use super::{AT_ONCE, SyncError, SyncSystem, SyncedProcess, Syncer, read_decisions, read_text};

/// Records that are matched together.
const BATCH: usize = 1000;

/// Longest wait of a new record for the polls of other systems.
const SETTLE_MAX: Duration = Duration::from_mins(10);

/// Time between two renewals of the file of the review.
const RENEW: Duration = Duration::from_hours(1);

/// Number of records whose values a sentence shows, and of characters of each value.
const SHOWN_MAX: usize = 3;
const PREVIEW_MAX: usize = 60;

/// A limit for look-ups that must find everything.
const ALL: usize = 1_000_000;

/// The matcher's cache from one look to the next.
#[derive(Debug, Default)]
pub(super) struct MatcherMemory {
    /// The end of the last batch, so that records that must wait hide no others.
    after: Option<IndexRow>,
    renewed_at: Timestamp,
}

/// A record in its cross-reference.
#[derive(Debug)]
struct WaitingRecord {
    alias: EntityId,
    state: State,
    member: MatchMember,
}

impl WaitingRecord {
    fn read((alias, state): (EntityId, State)) -> Option<Self> {
        let (system, _, id) = split_alias(alias.key())?;
        let mut record = state.field("message.data.record").cloned().unwrap_or_default();
        if record.as_map().is_some() {
            record.set_path("id", Value::from(id));
        }
        let member = MatchMember { system: Some(system.into()), id: id.to_owned(), record };
        Some(Self { alias, state, member })
    }

    fn system(&self) -> &str {
        self.member.system.as_deref().unwrap_or_default()
    }
}

/// The action to take about records.
enum MatchStep<'w> {
    Link(Vec<&'w WaitingRecord>, Vec<MatchMember>),
    Doubt(&'w WaitingRecord, Vec<MatchMember>, String),
    Dismiss(&'w WaitingRecord),
}

/// By system, the entities that are being created there, each with the time since when.
type Creations = BTreeMap<String, Vec<(Timestamp, MatchProfile)>>;

/// The records that wait for a person. New ones must not pass them.
#[derive(Default)]
struct HeldRecords {
    members: Vec<MatchMember>,
    /// Those that the review of the first sync is about, or has left out: system and id.
    reviewed: BTreeSet<(Option<Arc<str>>, String)>,
}

impl Syncer {
    /// Matches a batch of waiting records. Returns true if more can be done at once.
    pub(super) async fn match_waiting(
        &self,
        synced: &SyncedProcess,
        sync: &State,
        memory: &mut MatcherMemory,
    ) -> Result<bool, SyncError> {
        let (kind, now) = (synced.kind(), self.clock.now());
        if now.since(memory.renewed_at) >= RENEW {
            memory.renewed_at = now;
            self.renew_review(sync).await?;
        }
        let is_ready = synced.is_covered(sync, "ready");
        // Before the records: one that these polls have brought is then in the batch.
        let polled = self.load_polls(synced).await?;
        let limit = if is_ready { BATCH } else { 1 };
        let rows =
            self.journal.search(&build_waiting_text(kind), memory.after.take().as_ref(), limit).await?;
        if rows.is_empty() || !self.is_indexed(synced).await? {
            return Ok(false);
        }
        let held =
            if is_ready { self.load_held(kind, sync).await } else { Err(SyncError::Stopped(String::new())) };
        let held = match held {
            Err(SyncError::Stopped(_)) => return self.ask_for_plan(synced, sync).await.map(|()| false),
            held => held?,
        };
        memory.after = rows.last().filter(|_| rows.len() == BATCH).cloned();
        let states = self.load_all(rows.into_iter().map(|row| row.entity).collect()).await?;
        let waiting: Vec<_> = states
            .into_iter()
            .filter_map(WaitingRecord::read)
            .filter(|one| &*one.state.status == "matching")
            .collect();
        let rules = synced.process.matching.clone().unwrap_or_default();
        // Before the ids: a creation that ends in between is then found by its id.
        let creations = self.load_creations(kind, &rules, &waiting).await?;
        let (mut steps, mut fresh, mut has_advanced) = (Vec::new(), Vec::new(), false);
        for some in waiting.chunks(AT_ONCE) {
            let linking: Vec<_> = some.iter().map(|one| self.link_known(kind, one)).collect();
            for (one, is_known) in some.iter().zip(try_join_all(linking).await?) {
                has_advanced |= is_known;
                if is_known || may_be_echo(&rules, one, &creations) {
                    continue;
                }
                match follow_choice(one, &held).or_else(|| doubt_outdated(one, sync)) {
                    Some(step) => steps.push(step),
                    None => fresh.push(one),
                }
            }
        }
        // What people have chosen changes the candidates of the others, so these wait for the next look.
        if !steps.iter().any(|step| matches!(step, MatchStep::Link(..))) {
            steps.extend(self.apply_rules((synced, &rules), &fresh, held.members, &polled).await?);
        }
        has_advanced |= !steps.is_empty();
        self.take_steps(synced, steps).await?;
        Ok(has_advanced)
    }

    /// Opens the exception which says that records wait for the first sync.
    async fn ask_for_plan(&self, synced: &SyncedProcess, sync: &State) -> Result<(), SyncError> {
        if matches!(&*sync.status, "" | "idle" | "live") {
            let data = Value::map([("owner", Value::from(&*synced.process.owner.team))]);
            self.send(&synced.locate(), "record_sync.wanted", format!("wanted:{}", sync.seq), data).await?;
        }
        Ok(())
    }

    /// Returns for each polled system that is not paused the time until which its changes are known.
    async fn load_polls<'s>(
        &self,
        synced: &'s SyncedProcess,
    ) -> Result<Vec<(&'s str, Timestamp)>, SyncError> {
        let mut polled = Vec::new();
        for (system, source) in &synced.polls {
            let poll = self.load(&EntityId::new(POLL, source)?).await?;
            let [began, ended] = ["run", "done_at"]
                .map(|field| Timestamp::parse(&read_text(&poll, field)).unwrap_or_default());
            polled.extend((&*poll.status != "paused").then_some((&**system, began.min(ended))));
        }
        Ok(polled)
    }

    async fn load_creations(
        &self,
        kind: &str,
        rules: &MatchRules,
        waiting: &[WaitingRecord],
    ) -> Result<Creations, SyncError> {
        let mut creations = Creations::new();
        for system in waiting.iter().map(WaitingRecord::system).collect::<BTreeSet<_>>() {
            let mut own = Vec::new();
            for some in self.find(&build_creating_text(kind, system), ALL).await?.chunks(BATCH) {
                for (entity, state) in self.load_all(some.to_vec()).await? {
                    let since = state
                        .pending
                        .values()
                        .filter(|effect| *effect.connector == *system)
                        .map(|effect| effect.due)
                        .min();
                    own.push((
                        since.unwrap_or_default(),
                        rules.build_entity_profile(entity.key(), &state.fields),
                    ));
                }
            }
            creations.insert(system.to_owned(), own);
        }
        Ok(creations)
    }

    async fn load_held(&self, kind: &str, sync: &State) -> Result<HeldRecords, SyncError> {
        let (review, mut held) = (self.load_review(kind, sync).await?, HeldRecords::default());
        let is_started = sync.field("is_started") == Some(&Value::Bool(true));
        let decisions = if is_started { read_decisions(sync, 0) } else { BTreeMap::new() };
        for (id, row) in &review.rows {
            for (place, member) in
                row.members.iter().enumerate().filter(|(_, member)| member.system.is_some())
            {
                let choice = decisions.get(id).and_then(|choices| choices.get(place));
                if choice.is_none_or(|choice| *choice == MemberChoice::Skip) {
                    held.reviewed.insert((member.system.clone(), member.id.clone()));
                }
                held.members.extend(choice.is_none().then(|| member.clone()));
            }
        }
        let doubtful = self.load_all(self.find(&build_doubtful_text(kind), ALL).await?).await?;
        let doubtful = doubtful.into_iter().filter_map(WaitingRecord::read).map(|one| one.member);
        held.members.extend(
            doubtful.filter(|member| !held.reviewed.contains(&(member.system.clone(), member.id.clone()))),
        );
        Ok(held)
    }

    /// Releases a record whose id an entity has by now. Returns false if none has.
    async fn link_known(&self, kind: &str, one: &WaitingRecord) -> Result<bool, SyncError> {
        let Some(entity) = self.find_linked(kind, one.system(), &one.member.id).await? else {
            return Ok(false);
        };
        self.release(one, &entity).await.map(|()| true)
    }

    /// Links a cross-reference. The entity does that too, but only once it is complete enough for subscribers.
    async fn release(&self, one: &WaitingRecord, entity: &EntityId) -> Result<(), SyncError> {
        self.tell(one, LINKED, Value::map([("entity", Value::from(entity.to_string()))])).await
    }

    async fn tell(&self, one: &WaitingRecord, name: &str, data: Value) -> Result<(), SyncError> {
        self.send(&one.alias, name, format!("{name}:{}", one.state.seq), data).await.map(drop)
    }

    /// Groups new records with each other, with the entities that share a value with them, and with the records that wait for a person.
    async fn apply_rules<'w>(
        &self,
        (synced, rules): (&SyncedProcess, &MatchRules),
        fresh: &[&'w WaitingRecord],
        held: Vec<MatchMember>,
        polled: &[(&str, Timestamp)],
    ) -> Result<Vec<MatchStep<'w>>, SyncError> {
        let mut members: Vec<_> = fresh.iter().map(|one| one.member.clone()).collect();
        let texts: BTreeSet<_> = members
            .iter()
            .flat_map(|member| rules.list_texts(synced.kind(), &rules.build_profile(member)))
            .collect();
        let mut candidates = BTreeSet::new();
        for text in texts {
            candidates.extend(self.find(&text, 2 * SHARED_MAX).await?);
        }
        candidates.retain(|entity| entity.region().is_none());
        let entities = self.load_all(candidates.into_iter().collect()).await?.into_iter();
        members.extend(entities.map(|(entity, state)| MatchMember {
            system: None,
            id: entity.key().to_owned(),
            record: state.fields,
        }));
        let first_held = members.len();
        members.extend(held);
        let (systems, now): (Vec<_>, _) =
            (synced.systems.iter().map(SyncSystem::name).collect(), self.clock.now());
        let mut steps = Vec::new();
        for found in group(rules, &systems, &members).groups {
            let own: Vec<_> = found.members.iter().filter_map(|member| fresh.get(*member).copied()).collect();
            let Some(arrived) = own.iter().map(|one| one.state.since).max() else { continue };
            let mut set: Vec<_> = found.members.iter().map(|member| members[*member].clone()).collect();
            set.sort_by(|one, other| (&one.system, &one.id).cmp(&(&other.system, &other.id)));
            let doubt = if found.is_doubtful {
                Some(found.reason)
            } else if found.members.iter().any(|member| *member >= first_held) {
                Some(format!("same {}, but that one waits for a decision", found.reason))
            } else if set.len() > 1 && own.iter().any(|one| one.state.field("entity").is_some()) {
                Some(format!("same {}, but its link was taken apart before", found.reason))
            } else {
                None
            };
            // Somebody may have entered it in another system too, and that one's next poll will show it.
            let has: Vec<_> = set.iter().flat_map(MatchMember::list_ids).map(|(system, _)| system).collect();
            let is_early = set.iter().all(|member| member.system.is_some())
                && now.since(arrived) < SETTLE_MAX
                && polled.iter().any(|(system, until)| !has.contains(system) && *until < arrived);
            match (doubt, &own[..]) {
                (Some(doubt), _) => {
                    steps.extend(own.iter().map(|one| MatchStep::Doubt(one, set.clone(), doubt.clone())));
                }
                (None, [one]) if set.len() == 1 && (one.member.is_archived() || one.member.is_merged()) => {
                    steps.push(MatchStep::Dismiss(one));
                }
                (None, _) if is_early => {}
                (None, _) => steps.push(MatchStep::Link(own, set)),
            }
        }
        Ok(steps)
    }

    async fn take_steps(&self, synced: &SyncedProcess, steps: Vec<MatchStep<'_>>) -> Result<(), SyncError> {
        let (mut waiting, mut sets, mut chosen) = (Vec::new(), Vec::new(), BTreeSet::new());
        for step in steps {
            match step {
                MatchStep::Link(own, set) => {
                    // People may have chosen for both records of a pair; the second is then found by its id.
                    let names: Vec<_> =
                        set.iter().map(|member| (member.system.clone(), member.id.clone())).collect();
                    if names.iter().all(|name| !chosen.contains(name)) {
                        chosen.extend(names);
                        waiting.push(own);
                        sets.push(set);
                    }
                }
                MatchStep::Doubt(one, mut set, why) => {
                    let can_link = find_double(&set).is_none();
                    set.retain(|member| *member != one.member);
                    set.truncate(SHARED_MAX);
                    let doubt = if set.is_empty() {
                        why
                    } else {
                        format!("it may be the same as {}: {why}", describe_with_values(synced, &set))
                    };
                    self.doubt(synced, one, (&set, can_link && !set.is_empty()), &doubt).await?;
                }
                MatchStep::Dismiss(one) => {
                    let record = one.state.field("message.data.record").cloned().unwrap_or_default();
                    self.tell(one, "xref.dismissed", Value::map([("record", record)])).await?;
                }
            }
        }
        let linked = self.link_all(synced, &sets, &Value::Null, &self.clock.now().to_string()).await?;
        for (own, result) in waiting.iter().zip(linked) {
            for one in own {
                match &result {
                    Ok(entity) => self.release(one, entity).await?,
                    Err(why) => self.doubt(synced, one, (&[], false), why).await?,
                }
            }
        }
        Ok(())
    }

    async fn doubt(
        &self,
        synced: &SyncedProcess,
        one: &WaitingRecord,
        (others, can_link): (&[MatchMember], bool),
        why: &str,
    ) -> Result<(), SyncError> {
        let doubt = format!(
            "the new {} {} is not synced: {why}",
            synced.kind(),
            describe_with_values(synced, std::slice::from_ref(&one.member))
        );
        let data = Value::map([
            ("doubt", Value::from(doubt)),
            ("candidates", Value::list(others.iter().map(MatchMember::to_value))),
            ("owner", Value::from(&*synced.process.owner.team)),
            ("can_link", Value::Bool(can_link)),
        ]);
        self.tell(one, "xref.doubted", data).await
    }
}

/// Names records for a person who decides whether they are the same: the first ones with the values that the rules compare.
fn describe_with_values(synced: &SyncedProcess, members: &[MatchMember]) -> String {
    let paths = synced.process.matching.iter().flat_map(|rules| rules.list_compared());
    let paths: Vec<_> = paths.collect();
    let name = |(place, member): (usize, &MatchMember)| {
        let record = synced.process.mask.redact(&member.record);
        let values = paths
            .iter()
            .filter_map(|path| record.path(path))
            .filter(|value| !value.is_null() && value.as_text() != Some(""));
        let values: Vec<_> =
            values.filter(|_| place < SHOWN_MAX).map(|value| value.preview(PREVIEW_MAX)).collect();
        let name = describe(std::slice::from_ref(member));
        if values.is_empty() { name } else { format!("{name} ({})", values.join(", ")) }
    };
    members.iter().enumerate().map(name).collect::<Vec<_>>().join(" and ")
}

/// Returns true if the record may be one that an entity has had created, and whose id that entity does not know yet.
fn may_be_echo(rules: &MatchRules, one: &WaitingRecord, creations: &Creations) -> bool {
    let profile = rules.build_profile(&one.member);
    let mut own = creations.get(one.system()).into_iter().flatten();
    own.any(|(since, sent)| *since <= one.state.since.plus(CLOCKS_APART) && rules.may_be_echo(sent, &profile))
}

/// How far the clocks of two nodes may differ.
const CLOCKS_APART: Duration = Duration::from_mins(1);

/// Asks about a record that has waited since before the first sync, which has read its system later and has not linked it.
fn doubt_outdated<'w>(one: &'w WaitingRecord, sync: &State) -> Option<MatchStep<'w>> {
    let was_listed = matches!(&*sync.status, "live" | "incomplete")
        && sync.field("systems")?.as_list()?.contains(&Value::from(one.system()))
        && one.state.since < Timestamp::parse(&read_text(sync, "run"))?;
    let why =
        "it was reported before the first sync, which has left it out; it may be deleted or archived by now";
    (was_listed && !one.member.is_archived() && !one.member.is_merged())
        .then(|| MatchStep::Doubt(one, Vec::new(), why.to_owned()))
}

/// Returns the step for a record that the rules are not asked about.
fn follow_choice<'w>(one: &'w WaitingRecord, held: &HeldRecords) -> Option<MatchStep<'w>> {
    let mut set = vec![one.member.clone()];
    if one.member.record.as_map().is_none() {
        let why = "its source must send `map: {record: …}` with the record's fields";
        return Some(MatchStep::Doubt(one, set, why.to_owned()));
    }
    match &*read_text(&one.state, "choice") {
        "separate" => Some(MatchStep::Link(vec![one], set)),
        "link" => {
            let candidates = one.state.field("candidates").and_then(Value::as_list).unwrap_or_default();
            set.extend(candidates.iter().filter_map(MatchMember::from_value));
            Some(MatchStep::Link(vec![one], set))
        }
        _ => held
            .reviewed
            .contains(&(one.member.system.clone(), one.member.id.clone()))
            .then_some(MatchStep::Dismiss(one)),
    }
}
