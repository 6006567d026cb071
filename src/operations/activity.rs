//! The audit trail: lists and records people's actions across all records. The journal has the acts; a search term for each day and hour says which entities
//! have some then.

use std::collections::HashSet;
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use syncline_actors::activity::{
    DEPLOY, OPERATED, OPERATION, SIGN_IN, VERBS, day_term, hour_term, is_field_named,
};
use syncline_actors::approval::APPROVAL;
use syncline_actors::document::parse_duration;
use syncline_actors::entity::State;
use syncline_actors::envelope::{Body, Envelope, Event};
use syncline_actors::id::EntityId;
use syncline_actors::process::CONNECTION;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_api::{
    ActivityList, ActivityQuery, AuditStatus, EvidenceCheck, EvidenceFile, EvidenceScope, OperateActivity,
    PersonActivity, Principal, Refusal,
};
use syncline_base::clock::seed;
use syncline_base::deliver::{Deliver as _, Priority};

use super::trail::TrailReader;
use super::{OperationsService, query_checks, store_refusal};

const HOUR_MS: i64 = 60 * 60 * 1000;
const DAY_MS: i64 = 24 * HOUR_MS;

/// The default time range of a list: before its end, or before the beginning of the record that it is about.
const BACK: i64 = 30 * DAY_MS;

/// Number of entities read for one answer, after which it ends with the hour.
const ENTITIES_MAX: usize = 2_000;

/// The cost of scanning a day without actions, counted in entities.
const EMPTY_DAY: usize = 10;

/// Maximum number of entities in an hour.
const HOUR_MAX: usize = 50_000;

/// Number of entities read at the same time.
const READS: usize = 8;

/// The end of the keys of sign-ins. They are many, and most filters need not read them.
const SESSION: &str = "-session";

/// The longest time that a sign-in waits for its entry: people must get in while the store is down.
const SESSION_WAIT: Duration = Duration::from_secs(1);

/// Sorts after every entity, so that a list position with it comes before all actions of the same time.
const LAST: &str = "~";

/// The position of an action in the list: its time, entity and record.
type ActPlace = (i64, String, u64);

/// Acts with their places.
type PlacedActs = Vec<(ActPlace, PersonActivity)>;

/// A time range, from its first millisecond to before its last.
type ActTimes = (i64, i64);

#[syncline_macros::async_impl]
impl OperateActivity for OperationsService {
    async fn activity(&self, query: &ActivityQuery) -> Result<ActivityList, Refusal> {
        let now = self.clock.now();
        if let Some(verb) = query.verb.as_deref().filter(|verb| !VERBS.contains(verb)) {
            return Err(query_checks::unknown_name_error("kind of act", verb, VERBS));
        }
        if let Some(process) = &query.process {
            query_checks::check_process(process, self.host().catalog())?;
        }
        // Times are kept between 1970 and now, because the list goes through them day by day.
        let limit_time = |at: i64| at.min(now.0 + 1).max(0);
        let since = read_time("since", query.since.as_deref(), now)?;
        let until = read_time("until", query.until.as_deref(), now)?;
        let until = limit_time(until.map_or(i64::MAX, |at| at.0));
        let after = query.after.as_deref().map(parse_place).transpose()?;
        let _turn = self.readers.acquire().await;
        let one = query.on.as_deref().and_then(|on| EntityId::parse(on).ok());
        let state = match &one {
            Some(entity) => self.load_visible(entity).await?.filter(State::has_begun),
            None => None,
        };
        let start = state.map_or(until, |state| state.began_at.0.min(until));
        let since = limit_time(since.map_or(start - BACK, |at| at.0));
        let until = after.as_ref().map_or(until, |(at, ..)| until.min(limit_time(*at) + 1));
        let (mut found, rest) = self.collect_by_hour(query, (since, until), after.as_ref()).await?;
        if let Some(entity) = &one {
            let own = self.read_acts(entity, (since, until), query.by.as_deref()).await?;
            found.extend(own.into_iter().filter(|(place, _)| rest.as_ref().is_none_or(|rest| place > rest)));
        }
        Ok(cut_to_page(found, query, after.as_ref(), rest))
    }

    async fn audit_session(&self, who: &Principal, words: &str) {
        let (service, who, words) = (self.clone(), who.clone(), words.to_owned());
        let entry = async move { service.audit_action(&who, (SIGN_IN, &words), "the console", "").await };
        let _ = tokio::time::timeout(SESSION_WAIT, tokio::spawn(entry)).await;
    }

    async fn export_evidence(&self, who: &Principal, scope: &EvidenceScope) -> Result<EvidenceFile, Refusal> {
        Box::pin(self.build_evidence(who, scope)).await
    }

    async fn check_evidence(&self, file: Option<Bytes>) -> Result<EvidenceCheck, Refusal> {
        self.compare_with_store(file).await
    }

    async fn read_audit_status(&self) -> Result<AuditStatus, Refusal> {
        self.notary.run(super::Notary::read_status).await
    }
}

impl OperationsService {
    /// Goes back hour by hour until the page is full. Returns the acts, and the place where it has stopped early. If the query is about one
    /// record or connector, only the acts that are stored elsewhere are read.
    async fn collect_by_hour(
        &self,
        query: &ActivityQuery,
        (since, until): ActTimes,
        after: Option<&ActPlace>,
    ) -> Result<(PlacedActs, Option<ActPlace>), Refusal> {
        let (mut found, mut read, mut known) = (PlacedActs::new(), 0, HashSet::new());
        // Each entity is read once, so `found` also has acts of hours that are not complete yet.
        let stop_at = |mut found: PlacedActs, start: i64| {
            found.retain(|((at, ..), _)| *at >= start);
            (found, (start > since).then(|| (start - 1, LAST.to_owned(), 0)))
        };
        let mut hour = (until - 1).div_euclid(HOUR_MS) * HOUR_MS;
        while hour + HOUR_MS > since {
            let day = hour.div_euclid(DAY_MS) * DAY_MS;
            if self.find_by_term(&day_term(Timestamp(day)), 1).await?.is_empty() {
                hour = day - HOUR_MS;
                read += EMPTY_DAY;
                if read > ENTITIES_MAX && hour + HOUR_MS > since {
                    return Ok(stop_at(found, day));
                }
                continue;
            }
            let mut entities = self.find_by_term(&hour_term(Timestamp(hour)), HOUR_MAX).await?;
            entities.retain(|entity| may_have_acts(query, entity) && known.insert(entity.clone()));
            read += entities.len();
            let range = (since, (hour + HOUR_MS).min(until));
            for part in entities.chunks(READS) {
                let mut reads = FuturesUnordered::new();
                for entity in part {
                    reads.push(self.read_acts(entity, range, query.by.as_deref()));
                }
                while let Some(acts) = reads.next().await {
                    let is_meant =
                        |(place, act): &(ActPlace, PersonActivity)| is_selected(query, after, place, act);
                    found.extend(acts?.into_iter().filter(is_meant));
                }
            }
            if found.iter().filter(|((at, ..), _)| *at >= hour).count() > query.limit || read > ENTITIES_MAX {
                return Ok(stop_at(found, hour));
            }
            hour -= HOUR_MS;
        }
        Ok((found, None))
    }

    async fn find_by_term(&self, term: &str, limit: usize) -> Result<Vec<EntityId>, Refusal> {
        self.journal.find(term, limit).await.map_err(|error| store_refusal(&error))
    }

    /// Returns the actions in the records of an entity, with sensitive values masked.
    async fn read_acts(
        &self,
        entity: &EntityId,
        (from, until): ActTimes,
        by: Option<&str>,
    ) -> Result<PlacedActs, Refusal> {
        let Some(state) = self.load_visible(entity).await? else {
            return Ok(Vec::new());
        };
        let (mut reader, mut acts) =
            (TrailReader::open(self, entity, &state, from..until).await?, Vec::new());
        while let Some(block) = reader.read_block().await? {
            acts.extend(block.into_iter().filter_map(|entry| {
                Some(((entry.record.envelope.at.0, entity.to_string(), entry.record.seq), entry.action?))
            }));
        }
        // One person has several names.
        acts.retain(|(_, act)| by.is_none_or(|by| self.to_person(by) == self.to_person(&act.by)));
        Ok(acts)
    }

    /// Records a person's action on the node itself in the audit trail. The action has already happened, so a failure of the store is only logged.
    pub(super) async fn audit_operation(&self, who: &Principal, (verb, about): (&str, &str), reason: &str) {
        let past = match verb {
            "pause" => "paused",
            "resume" => "resumed",
            "order" => "gave an order to",
            "confirm" => "confirmed",
            "reconcile" => "compared",
            other => other,
        };
        self.audit_action(who, (verb, &format!("{past} {about}")), about, reason).await;
    }

    /// Adds an action to the audit trail that leaves no record of its own.
    pub(super) async fn audit_action(
        &self,
        who: &Principal,
        (verb, words): (&str, &str),
        about: &str,
        reason: &str,
    ) {
        let now = self.clock.now();
        let data = [("by", &*who.0), ("verb", verb), ("words", words), ("about", about), ("reason", reason)];
        let data = Value::map(data.map(|(name, text)| (name, Value::from(text))));
        let body = Body::Event(Event { name: OPERATED.into(), data });
        let mark = if verb == SIGN_IN { SESSION } else { "" };
        let Ok(subject) = EntityId::new(OPERATION, &format!("{now}-{:08x}{mark}", seed() >> 32)) else {
            return;
        };
        let envelope = Envelope::from_schedule(subject, "done", body, now);
        if let Err(error) = self.router.deliver(envelope, Priority::INSIDE).await {
            tracing::error!(who = who.0, verb, about, reason, %error, "operation not in the audit trail; keep this line");
        }
    }
}

/// Returns true if an entity must be read for a query, besides the record that the query names.
fn may_have_acts(query: &ActivityQuery, entity: &EntityId) -> bool {
    if entity.kind() == OPERATION && entity.key().ends_with(SESSION) {
        return query.on.as_ref().is_none_or(|on| !on.contains('/'))
            && query.process.is_none()
            && query.field.is_none()
            && query.verb.as_deref().is_none_or(|verb| verb == SIGN_IN);
    }
    // The acts of these are about other records and about connectors.
    let is_about_others = [APPROVAL, OPERATION, CONNECTION].contains(&entity.kind());
    is_about_others
        || (query.on.is_none() && query.process.as_deref().is_none_or(|kind| kind == entity.kind()))
}

/// Returns true if an action is of a kind. The choice or command of a second person also counts as an approval or a rejection.
fn has_verb(act: &PersonActivity, verb: &str) -> bool {
    act.verb == verb
        || match verb {
            "approve" => act.approved_by == act.by,
            "reject" => act.rejected_by == act.by,
            "command" => act.verb == DEPLOY,
            _ => false,
        }
}

fn is_selected(
    query: &ActivityQuery,
    after: Option<&ActPlace>,
    place: &ActPlace,
    act: &PersonActivity,
) -> bool {
    let is = |wanted: &Option<String>, held: &str| wanted.as_deref().is_none_or(|wanted| wanted == held);
    let process = act.on.split_once('/').map_or("", |(process, _)| process);
    after.is_none_or(|after| place < after)
        && query.verb.as_deref().is_none_or(|verb| has_verb(act, verb))
        && query
            .field
            .as_deref()
            .is_none_or(|field| act.changes.iter().any(|change| is_field_named(&change.field, field)))
        && is(&query.process, process)
        && is(&query.on, &act.on)
}

/// Sorts the actions found, and cuts them to a page. `rest`: where the next page begins if everything fits on this one.
fn cut_to_page(
    mut found: PlacedActs,
    query: &ActivityQuery,
    after: Option<&ActPlace>,
    rest: Option<ActPlace>,
) -> ActivityList {
    found.retain(|(place, act)| is_selected(query, after, place, act));
    found.sort_by(|(one, _), (other, _)| other.cmp(one));
    found.dedup_by(|(one, _), (other, _)| one == other);
    let is_cut = found.len() > query.limit;
    found.truncate(query.limit);
    let last = found.last().filter(|_| is_cut).map(|(place, _)| place.clone());
    let next = last.or(rest).map(|(at, entity, seq)| format!("{at}:{entity}#{seq}"));
    ActivityList { items: found.into_iter().map(|(_, act)| act).collect(), next }
}

/// Parses a list position, in the form of [`ActivityList::next`].
fn parse_place(text: &str) -> Result<ActPlace, Refusal> {
    let read = || {
        let (at, rest) = text.split_once(':')?;
        let (entity, seq) = rest.rsplit_once('#')?;
        Some((at.parse().ok()?, entity.to_owned(), seq.parse().ok()?))
    };
    read().ok_or_else(|| {
        Refusal::Malformed(format!("`after` is `{}`: send the `next` of a page", text.escape_debug()))
    })
}

pub(super) fn read_time(
    name: &str,
    text: Option<&str>,
    now: Timestamp,
) -> Result<Option<Timestamp>, Refusal> {
    let Some(text) = text.map(str::trim) else { return Ok(None) };
    let read = Timestamp::parse_date(text).or_else(|| Some(now.minus(parse_duration(text).ok()?)));
    read.map(Some).ok_or_else(|| {
        let given = text.escape_debug();
        Refusal::Malformed(format!(
            "`{name}` is `{given}`: write a date such as `2026-12-01`, or a time such as `7d`"
        ))
    })
}
