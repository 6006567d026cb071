//! Stores the pages of a system's records, and compares them with those that are linked.

use std::collections::HashMap;
use std::time::Duration;

use futures::{StreamExt as _, TryStreamExt as _, stream};
use syncline_actors::decide::{is_cut_echo_of, is_respelt};
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::matching::plan::flatten;
use syncline_actors::matching::{RECORD_LIST, list_ids, to_text};
use syncline_actors::process::Process;
use syncline_actors::process::record::RECORD_BRAKE;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_outbox::results::StoredResult;

use super::{AT_ONCE, SyncError, SyncSystem, SyncedProcess, Syncer, read_text, write_count};

/// Time between two looks at the comparisons of a process.
const LOOK: Duration = Duration::from_secs(1);

/// So many missing ids are believed, however few are linked.
const MISSING_USUAL: usize = 5;

/// The purpose of listing a system's records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ListPurpose {
    Plan,
    Ids,
}

impl ListPurpose {
    /// Returns the id of the entity that lists the records.
    pub fn locate(self, synced: &SyncedProcess, system: &SyncSystem) -> Result<EntityId, SyncError> {
        let purpose = if self == Self::Plan { "plan" } else { "ids" };
        Ok(EntityId::new(RECORD_LIST, &format!("{}:{}:{purpose}", synced.kind(), system.name()))?)
    }
}

/// Returns true if a list lacks so many of the linked ids that a changed filter or lost rights are more likely than deletions.
fn is_suspicious(listed: usize, linked: usize, missing: usize) -> bool {
    (listed == 0 && missing > 0) || (missing > MISSING_USUAL && missing * 10 > linked)
}

/// Returns true if a system's record has an edit that its entity lacks. Some edits leave a record's time as it is, and no poll shows them.
fn is_edited(process: &Process, state: &State, system: &str, record: &Value) -> bool {
    let differs = |(path, theirs): &(String, Value)| {
        let cut = process.find_subscription(system).and_then(|known| known.cuts.get(path).copied());
        !is_cut_echo_of(state.fields.path(path).unwrap_or(&Value::Null), theirs, cut)
    };
    flatten(process, record).iter().any(differs) || is_respelt(process, state, system, record)
}

impl Syncer {
    /// Has a system's records listed, unless that is under way. `list` is the state of the entity that does it.
    pub async fn begin_listing(
        &self,
        (synced, system): (&SyncedProcess, &SyncSystem),
        purpose: ListPurpose,
        list: &State,
        run: &str,
    ) -> Result<(), SyncError> {
        if matches!(&*list.status, "listing" | "comparing") {
            return Ok(());
        }
        let data = Value::map([
            ("system", Value::from(system.name())),
            ("operation", Value::from(system.subscription.list.as_deref().unwrap_or_default())),
            ("owner", Value::from(&*system.subscription.owner)),
            ("run", Value::from(run)),
            ("compares", Value::Bool(purpose == ListPurpose::Ids)),
        ]);
        let id = purpose.locate(synced, system)?;
        self.send(&id, "record_list.begin", format!("begin:{}", list.seq), data).await.map(drop)
    }

    /// Stores a page of records as a file, and returns what its `record_list` gets instead.
    pub(crate) async fn store_page(&self, list: &EntityId, result: &Value) -> StoredResult {
        match self.write_page(list, result).await {
            Ok(stored) => StoredResult::Replaced(stored),
            Err(SyncError::Stopped(why)) => StoredResult::Unusable(why),
            Err(error) => StoredResult::Later(error.to_string()),
        }
    }

    async fn write_page(&self, list: &EntityId, result: &Value) -> Result<Value, SyncError> {
        let state = self.load(list).await?;
        let refuse = |why: &str| SyncError::Stopped(format!("`{}` {why}", read_text(&state, "operation")));
        let (Some(records), Some(next)) =
            (result.get("records").and_then(Value::as_list), result.get("next"))
        else {
            return Err(refuse("must give `records`, a list, and `next`, which is null after the last page"));
        };
        if records.iter().any(|record| record.get("id").and_then(to_text).is_none()) {
            return Err(refuse("gives a record without `id`"));
        }
        let next = if next.as_text() == Some("") { Value::Null } else { next.clone() };
        let (cursor, name) = (state.field("cursor").cloned().unwrap_or_default(), list.to_string());
        if next.is_null() {
            self.trails.end(&name);
        } else if next == cursor || self.trails.detect_loop(&name, &cursor, &next) {
            self.trails.end(&name);
            return Err(refuse(
                "leads to a page that was read before; `next` must be null after the last page",
            ));
        }
        let kept = Value::list(records.to_vec());
        let page =
            self.write_file(Value::list([Value::from(read_text(&state, "last")), kept]).to_json()).await?;
        Ok(Value::map([("page", Value::from(page)), ("next", next), ("records", write_count(records.len()))]))
    }

    /// Returns all that a finished listing has stored, the last record first.
    pub(super) async fn read_listing(&self, list: &State) -> Result<Vec<Value>, SyncError> {
        let (mut all, mut file) = (Vec::new(), read_text(list, "last"));
        while !file.is_empty() {
            let page = Value::from_json(&self.read_file(&file).await?, usize::MAX);
            let page = page
                .map_err(|error| SyncError::Stopped(format!("a page of records cannot be read: {error}")))?;
            let Some([before, records]) = page.as_list() else { unreachable!("a page is written as a pair") };
            all.extend(records.as_list().unwrap_or_default().iter().rev().cloned());
            file = to_text(before).unwrap_or_default();
        }
        Ok(all)
    }

    pub(super) async fn keep_comparing(&self, synced: &SyncedProcess) {
        loop {
            tokio::time::sleep(LOOK).await;
            for system in
                synced.list_listed().filter(|_| self.check_holds(synced).is_ok()).collect::<Vec<_>>()
            {
                if let Err(error) = Box::pin(self.advance_comparison(synced, system)).await {
                    tracing::debug!(process = synced.kind(), system = system.name(), %error, "ids not compared; trying again");
                }
            }
        }
    }

    async fn advance_comparison(&self, synced: &SyncedProcess, system: &SyncSystem) -> Result<(), SyncError> {
        let id = ListPurpose::Ids.locate(synced, system)?;
        let (list, now) = (self.load(&id).await?, self.clock.now());
        let last = Timestamp::parse(&read_text(&list, "run")).unwrap_or(list.began_at);
        let begin =
            async || self.begin_listing((synced, system), ListPurpose::Ids, &list, &now.to_string()).await;
        match (&*list.status, synced.process.compare_ids) {
            ("comparing", _) => match self.compare_ids((synced, system), (&id, &list), last).await {
                Err(SyncError::Stopped(trouble)) => {
                    let data = Value::map([("missing", write_count(0)), ("trouble", Value::from(trouble))]);
                    self.send(&id, "record_list.doubted", format!("end:{}", list.seq), data).await.map(drop)
                }
                compared => compared,
            },
            // Its first record starts the clock.
            ("", Some(_)) => {
                self.send(&id, "record_list.added", "added".to_owned(), Value::Null).await.map(drop)
            }
            (_, Some(interval)) if list.ending.is_none() && now.since(last) >= interval => begin().await,
            _ => Ok(()),
        }
    }

    /// Sends each entity the message `name` with its data, under one `id`.
    async fn tell_each(&self, name: &str, id: String, all: Vec<(EntityId, Value)>) -> Result<(), SyncError> {
        let id = &id;
        let tell = |(entity, data): (EntityId, Value)| async move {
            self.send(&entity, name, id.clone(), data).await.map(drop)
        };
        stream::iter(all).map(tell).buffer_unordered(AT_ONCE).try_collect().await
    }

    /// Tells the entities whose id a complete listing lacks, or has with other values. They read the record before they believe it.
    async fn compare_ids(
        &self,
        (synced, system): (&SyncedProcess, &SyncSystem),
        (id, list): (&EntityId, &State),
        began: Timestamp,
    ) -> Result<(), SyncError> {
        let records = self.read_listing(list).await?.into_iter();
        let listed: HashMap<_, _> =
            records.filter_map(|record| Some((to_text(record.get("id")?)?, record))).collect();
        let (name, mut edited) = (system.name(), Vec::new());
        let to_data =
            |member: &'static str, value: Value| Value::map([("system", Value::from(name)), (member, value)]);
        // Without a reading, an entity would take over listed values that may be outdated by now.
        let is_read = system.subscription.read.is_some();
        let (mut linked, mut missing, mut after) = (0, Vec::new(), None);
        while let Some(entities) = self.load_page(synced.kind(), &mut after).await? {
            for (entity, state) in entities {
                let is_gone = state.ending.is_some() || state.field("deleted") == Some(&Value::Bool(true));
                let is_gone = is_gone || syncline_actors::process::personal::is_erased(&state);
                let own = list_ids(&state.fields).find(|(name, _)| *name == system.name());
                // A newer record may have been created behind the listing.
                let Some((_, own)) = own.filter(|_| !is_gone && state.began_at <= began) else { continue };
                linked += 1;
                match listed.get(&own) {
                    None => missing.push((entity, to_data("id", Value::from(own)))),
                    Some(record) if is_read && is_edited(&synced.process, &state, name, record) => {
                        edited.push((entity, to_data("record", record.clone())));
                    }
                    Some(_) => {}
                }
            }
        }
        self.tell_each("record.seen", format!("listed:{name}:{}", began.0), edited).await?;
        let (count, end) = (missing.len(), format!("end:{}", list.seq));
        if is_suspicious(listed.len(), linked, count)
            && list.field("is_confirmed") != Some(&Value::Bool(true))
        {
            let trouble = format!(
                "the list of {name} lacks {count} of {linked} linked {} records, so none is taken as deleted; check the rights and filters of its account",
                synced.kind()
            );
            let data = Value::map([("missing", write_count(count)), ("trouble", Value::from(trouble))]);
            return self.send(id, "record_list.doubted", end, data).await.map(drop);
        }
        if synced.process.brake.is_some() {
            let brake = EntityId::new(RECORD_BRAKE, &format!("{}:{name}", synced.kind()));
            let brake = brake.map_err(|error| SyncError::Stopped(error.to_string()))?;
            let data = Value::map([("records", write_count(listed.len()))]);
            self.send(&brake, "record_brake.counted", format!("counted:{}", began.0), data).await?;
        }
        self.tell_each("record.missing", format!("missing:{name}:{}", began.0), missing).await?;
        self.send(id, "record_list.compared", end, Value::map([("missing", write_count(count))]))
            .await
            .map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_that_is_empty_or_lacks_a_tenth_is_not_believed() {
        assert!(is_suspicious(0, 1, 1) && is_suspicious(899, 1000, 101) && is_suspicious(4, 10, 6));
        assert!(!is_suspicious(0, 0, 0) && !is_suspicious(900, 1000, 100) && !is_suspicious(5, 10, 5));
    }
}
