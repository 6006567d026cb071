//! Lists records by process, state, age, owner and amount, the last changed first.
//!
//! The store's own records are read first. Resting ones are read only if the page needs them; otherwise the census counts them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::time::Duration;

use futures::future::try_join_all;
use syncline_actors::id::EntityId;
use syncline_actors::inbox::{Amount, ExactDecimal};
use syncline_actors::process::BUILTIN;
use syncline_actors::rights::Sight;
use syncline_actors::time::Timestamp;
use syncline_api::{Money, RecordList, RecordQuery, Refusal};
use syncline_journal::{Error, JournalHead};
use tokio::time::Instant;

use super::sight::AT_ONCE;
use super::{OperationsService, query_checks, store_refusal, view};

/// Number of heads read from the store at once.
const PAGE: usize = 20_000;

/// Maximum number of heads that are counted for one list.
const COUNTED_MAX: u64 = 500_000;

/// Maximum number of records that are loaded for one list, to check their amount or who may see them.
const LOADED_MAX: usize = 20_000;

/// No further records are loaded after this time: a busy node answers with a part of the list before the request times out.
const LOAD_WITHIN: Duration = Duration::from_secs(5);

/// The filter by amount, and the amounts that have passed it.
struct AmountSelection {
    from: Option<ExactDecimal>,
    to: Option<ExactDecimal>,
    passed: BTreeMap<String, Money>,
}

impl AmountSelection {
    fn parse(query: &RecordQuery) -> Result<Self, Refusal> {
        Ok(Self {
            from: query_checks::read_amount("amount_from", query.amount_from.as_deref())?,
            to: query_checks::read_amount("amount_to", query.amount_to.as_deref())?,
            passed: BTreeMap::new(),
        })
    }

    fn is_wanted(&self) -> bool {
        self.from.is_some() || self.to.is_some()
    }

    /// Returns true if the amount of a record is in the range, and then keeps it.
    fn admit(&mut self, id: &EntityId, Amount { value, currency }: &Amount) -> bool {
        let passes = self.from.is_none_or(|from| *value >= from) && self.to.is_none_or(|to| *value <= to);
        if passes {
            self.passed.insert(id.to_string(), view::to_api_money(currency, *value));
        }
        passes
    }
}

/// The order of the list: the last change first, then by id.
type ListPosition = (Reverse<Timestamp>, EntityId);

/// The first records behind a position, and the counts of all.
struct RecordListBuilder {
    first: BTreeMap<ListPosition, JournalHead>,
    after: Option<ListPosition>,
    limit: usize,
    seen: u64,
    states: BTreeMap<String, u64>,
}

impl RecordListBuilder {
    fn add(&mut self, head: JournalHead, state: Option<&str>) {
        match self.states.get_mut(&*head.status) {
            Some(count) => *count += 1,
            None => drop(self.states.insert(head.status.to_string(), 1)),
        }
        let position = (Reverse(head.updated_at), head.entity.clone());
        let is_full = self.first.len() > self.limit;
        let is_first = !is_full || self.first.last_key_value().is_some_and(|(last, _)| position < *last);
        let is_behind = self.after.as_ref().is_none_or(|after| position > *after);
        if is_first && is_behind && state.is_none_or(|state| *state == *head.status) {
            self.first.insert(position, head);
            // One more than wanted shows that there is another page.
            if is_full {
                self.first.pop_last();
            }
        }
    }
}

/// A list while the heads are read.
struct RecordListScan<'q> {
    counted: RecordListBuilder,
    state: Option<&'q str>,
    changed_before: Option<Timestamp>,
    /// The newest records that must be loaded to decide whether they belong to the list.
    undecided: Vec<JournalHead>,
    /// The records that were read from the store's own list, so that no later pass counts them again.
    stored: HashSet<EntityId>,
    /// Their number by process and state.
    stored_census: BTreeMap<(String, String), u64>,
}

impl RecordListScan<'_> {
    fn add(&mut self, head: JournalHead, needs_content: bool) {
        if self.changed_before.is_some_and(|at| head.ended || head.updated_at > at) {
            return;
        }
        if !needs_content {
            self.counted.add(head, self.state);
        } else if self.state.is_none_or(|state| *state == *head.status) {
            self.undecided.push(head);
        }
    }

    /// Returns true if the page is full of records that changed after `newest`.
    fn is_filled_after(&self, newest: Timestamp) -> bool {
        let RecordListBuilder { first, limit, .. } = &self.counted;
        first.len() > *limit && first.last_key_value().is_some_and(|((Reverse(at), _), _)| *at > newest)
    }
}

impl OperationsService {
    /// Returns the records that match `query`. Unless `with_helpers`, a helper process counts only if the query names it.
    pub(super) async fn list_records(
        &self,
        query: &RecordQuery,
        with_helpers: bool,
    ) -> Result<RecordList, Refusal> {
        let catalog = self.host().catalog();
        if let Some(process) = &query.process {
            query_checks::check_process(process, catalog)?;
        }
        let is_listed = |name: &&str| !BUILTIN.contains(name) && self.find_sight(name) != Sight::Nothing;
        let listed: Vec<_> = catalog
            .iter()
            .map(|process| &*process.name)
            .filter(is_listed)
            .filter_map(|name| catalog.newest(name))
            .filter(|process| {
                with_helpers || query.process.as_deref() == Some(&process.name) || !self.is_helper(process)
            })
            .collect();
        let processes: BTreeMap<_, _> =
            listed.iter().map(|process| (process.name.to_string(), process.title.clone())).collect();
        let owners: BTreeSet<String> = listed.iter().map(|process| process.owner.team.to_string()).collect();
        let mut kinds = query.process.as_ref().map_or_else(|| processes.keys().collect(), |kind| vec![kind]);
        kinds.retain(|kind| self.find_sight(kind) != Sight::Nothing);
        if let Some(owner) = &query.owner {
            if !owners.contains(owner) {
                return Err(query_checks::unknown_name_error(
                    "owner",
                    owner,
                    owners.iter().map(String::as_str),
                ));
            }
            kinds.retain(|kind| catalog.newest(kind).is_some_and(|process| *process.owner.team == **owner));
        }
        let mut amounts = AmountSelection::parse(query)?;
        if amounts.is_wanted() {
            kinds.retain(|kind| catalog.newest(kind).is_some_and(|process| process.amount.is_some()));
        }
        let counted = RecordListBuilder {
            first: BTreeMap::new(),
            after: query.after.as_deref().map(read_position).transpose()?,
            limit: query.limit,
            seen: 0,
            states: BTreeMap::new(),
        };
        let mut scan = RecordListScan {
            counted,
            state: query.state.as_deref(),
            changed_before: query.unchanged_for.map(|age| self.clock.now().minus(age)),
            undecided: Vec::new(),
            stored: HashSet::new(),
            stored_census: BTreeMap::new(),
        };
        let _turn = self.readers.acquire().await;
        let kinds: Vec<_> = kinds
            .into_iter()
            .map(|kind| (kind.as_str(), amounts.is_wanted() || !self.sees_process(kind)))
            .collect();
        self.scan_kinds(&mut scan, &kinds).await.map_err(|error| store_refusal(&error))?;
        let RecordListScan { mut counted, undecided, .. } = scan;
        let (selected, is_cut) = self.select_by_content(&undecided, &mut amounts).await?;
        for head in selected {
            counted.add(head, None);
        }
        if let Some(state) = query.state.as_deref().filter(|state| !counted.states.contains_key(*state)) {
            self.check_state(query.process.as_deref(), state)?;
        }
        let list = counted.into_list(query, processes);
        let amounts = list.items.iter().filter_map(|head| amounts.passed.remove_entry(&head.id)).collect();
        Ok(RecordList { owners, amounts, partial: list.partial || is_cut, ..list })
    }

    /// Reads the heads of processes, each with true if its records must be loaded to decide about them.
    async fn scan_kinds(&self, scan: &mut RecordListScan<'_>, kinds: &[(&str, bool)]) -> Result<(), Error> {
        let has_resting = self.journal.find_newest_resting(None).await?.is_some();
        for kind in kinds {
            self.scan_heads(scan, *kind, has_resting).await?;
        }
        if !has_resting {
            return Ok(());
        }
        let census = self.journal.read_whole_census().await?;
        for &(kind, needs_content) in kinds {
            let Some(newest) = self.journal.find_newest_resting(Some(kind)).await? else { continue };
            let counts = census.iter().filter(|((other, _), _)| other == kind).map(|(name, all)| {
                (&name.1, all.saturating_sub(scan.stored_census.get(name).copied().unwrap_or(0)))
            });
            let resting: Vec<_> = counts.filter(|(_, count)| *count > 0).collect();
            let may_match = resting.iter().any(|(status, _)| scan.state.is_none_or(|state| state == *status));
            let is_filtered = needs_content || scan.changed_before.is_some();
            if may_match && (is_filtered || !scan.is_filled_after(newest)) {
                self.scan_heads(scan, (kind, needs_content), false).await?;
            } else if !is_filtered {
                for (status, count) in resting {
                    *scan.counted.states.entry(status.clone()).or_default() += count;
                }
            }
        }
        Ok(())
    }

    /// Reads the heads of a process that the scan lacks, until it has seen [`COUNTED_MAX`].
    async fn scan_heads(
        &self,
        scan: &mut RecordListScan<'_>,
        (kind, needs_content): (&str, bool),
        is_stored_only: bool,
    ) -> Result<(), Error> {
        let mut after = None::<String>;
        while scan.counted.seen < COUNTED_MAX {
            let mut heads = if is_stored_only {
                self.journal.list_stored_heads(kind, after.as_deref(), PAGE).await?
            } else {
                self.journal.heads(kind, after.as_deref(), PAGE).await?
            };
            after = heads.get(PAGE - 1).map(|last| last.entity.key().to_owned());
            heads.retain(|head| !scan.stored.contains(&head.entity));
            scan.counted.seen += heads.len() as u64;
            for head in heads {
                if is_stored_only {
                    scan.stored.insert(head.entity.clone());
                    *scan.stored_census.entry((kind.to_owned(), head.status.to_string())).or_default() += 1;
                }
                scan.add(head, needs_content);
            }
            scan.undecided.sort_by_key(|head| Reverse(head.updated_at));
            scan.undecided.truncate(LOADED_MAX);
            if after.is_none() {
                break;
            }
        }
        Ok(())
    }

    /// Loads records, and returns those that the caller may see and whose amount is wanted, and true if some were not checked.
    async fn select_by_content(
        &self,
        heads: &[JournalHead],
        amounts: &mut AmountSelection,
    ) -> Result<(Vec<JournalHead>, bool), Refusal> {
        let (mut selected, began_at) = (Vec::new(), Instant::now());
        for some in heads.chunks(AT_ONCE) {
            if began_at.elapsed() > LOAD_WITHIN {
                return Ok((selected, true));
            }
            let loads: Vec<_> = some.iter().map(|head| self.load_visible(&head.entity)).collect();
            let states = try_join_all(loads).await?;
            for (head, state) in some.iter().zip(states) {
                let Some(state) = state else { continue };
                let process = self.host().catalog().find_governing(head.entity.kind(), state.version);
                let amount = process.and_then(|process| process.amount.as_ref()?.read(&state));
                if !amounts.is_wanted() || amount.is_some_and(|amount| amounts.admit(&head.entity, &amount)) {
                    selected.push(head.clone());
                }
            }
        }
        Ok((selected, heads.len() == LOADED_MAX))
    }

    /// Refuses a state that no process has, so that a slip is not taken for an empty list.
    fn check_state(&self, process: Option<&str>, state: &str) -> Result<(), Refusal> {
        let processes =
            self.host().catalog().iter().filter(|known| process.is_none_or(|name| *known.name == *name));
        let states: BTreeSet<&str> =
            processes.flat_map(|process| process.states.keys()).map(|state| &**state).collect();
        if states.contains(state) {
            Ok(())
        } else {
            Err(query_checks::unknown_name_error("state", state, states))
        }
    }
}

impl RecordListBuilder {
    fn into_list(mut self, query: &RecordQuery, processes: BTreeMap<String, String>) -> RecordList {
        let has_more = self.first.len() > query.limit;
        if has_more {
            self.first.pop_last();
        }
        let next = self.first.last_key_value().filter(|_| has_more).map(|(last, _)| write_position(last));
        let total = match &query.state {
            Some(state) => self.states.get(state).copied().unwrap_or(0),
            None => self.states.values().sum(),
        };
        RecordList {
            items: self.first.values().map(view::to_api_head).collect(),
            total,
            partial: self.seen >= COUNTED_MAX,
            states: self.states,
            processes,
            next,
            ..RecordList::default()
        }
    }
}

pub(super) fn write_position((Reverse(changed), entity): &ListPosition) -> String {
    format!("{}:{entity}", changed.0)
}

pub(super) fn read_position(text: &str) -> Result<ListPosition, Refusal> {
    let parts = || {
        let (changed, entity) = text.split_once(':')?;
        Some((Reverse(Timestamp(changed.parse().ok()?)), EntityId::parse(entity).ok()?))
    };
    parts().ok_or_else(|| {
        Refusal::Malformed("`after` is not a place in this list; use `next` of the page before".to_owned())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn head(key: usize, status: &str, changed: i64) -> JournalHead {
        JournalHead {
            entity: EntityId::new("order", &format!("{key:03}")).expect("it is an id"),
            seq: 1,
            status: status.into(),
            ended: false,
            updated_at: Timestamp(changed),
        }
    }

    /// Reads all pages, and checks the total of each.
    fn list_all(heads: &[JournalHead], state: Option<&str>, limit: usize) -> Vec<String> {
        let wanted = heads.iter().filter(|head| state.is_none_or(|state| *head.status == *state)).count();
        let mut query = RecordQuery { state: state.map(str::to_owned), limit, ..RecordQuery::default() };
        let mut listed = Vec::new();
        loop {
            let after = query.after.as_deref().map(read_position).transpose().expect("it was written here");
            let mut counted =
                RecordListBuilder { first: BTreeMap::new(), after, limit, seen: 0, states: BTreeMap::new() };
            heads.iter().cloned().for_each(|head| counted.add(head, state));
            let page = counted.into_list(&query, BTreeMap::new());
            assert!(page.items.len() <= limit);
            assert_eq!(page.total, wanted as u64);
            listed.extend(page.items.into_iter().map(|head| head.id));
            query.after = page.next;
            if query.after.is_none() {
                return listed;
            }
        }
    }

    #[test]
    fn the_pages_together_have_every_record_once_the_last_changed_first() {
        for count in [0, 1, 7, 50] {
            // Many have changed at the same time.
            let status = |key| if key % 3 == 0 { "open" } else { "done" };
            let heads: Vec<JournalHead> = (0..count)
                .map(|key| head(key, status(key), i64::try_from(key * 7 % 11).expect("it is small")))
                .collect();
            for (state, limit) in [(None, 1), (None, 3), (None, 50), (Some("open"), 4), (Some("none"), 4)] {
                let is_wanted = |head: &&JournalHead| state.is_none_or(|state| *head.status == *state);
                let mut wanted: Vec<&JournalHead> = heads.iter().filter(is_wanted).collect();
                wanted.sort_by_key(|head| (Reverse(head.updated_at), head.entity.clone()));
                let wanted: Vec<String> = wanted.iter().map(|head| head.entity.to_string()).collect();
                assert_eq!(list_all(&heads, state, limit), wanted, "{count} {state:?} {limit}");
            }
        }
    }
}
