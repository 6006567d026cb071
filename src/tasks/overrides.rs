//! Operators' overrides, kept in the store: they apply to all nodes and survive restarts.
//!
//! ```text
//! connector/<name>/paused     calls of the connector do not start
//! shard/<number>/pin          the shard stays on that node while possible
//! node/<name>/drain           that run of the node hands over its shards
//! placement/paused            no shard moves to balance the load
//! node/<name>/run             not an override: the newest process that runs as this node
//! cluster/node/<name>         not an override: the node has joined and not left; the fingerprint of its audit key
//! cluster/address/<name>      not an override: the last known address of the node's API
//! signed-out/<session>        not an override: the session is refused until that time
//! ```
//! Each node reads them every second, and at once if it received the command itself.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use syncline_actors::id::{NodeId, ShardId};
use syncline_actors::placement::{Regions, planner};
use syncline_actors::time::Timestamp;
use syncline_base::clock::SharedClock;
use syncline_base::guard::Guard;
use syncline_journal::rollback::RollbackLog;
use syncline_journal::{Error, SharedJournal};
use syncline_outbox::Dispatcher;
use syncline_routing::ClusterMembership;
use tokio::sync::{Notify, watch};

use crate::system_notes::{SystemNotes, to_keeping_key};

/// Time between two reads.
const EVERY: Duration = Duration::from_secs(1);

const PLACEMENT: &str = "placement/paused";

/// Prefix of the regions that were ever listed, which are not overrides. Each is an entry of its own, so that two nodes that start to list
/// different regions at the same time overwrite nothing.
const REGIONS: &str = "cluster/region/";

/// Prefix of the nodes that have joined the cluster and not left it.
const ROSTER: &str = "cluster/node/";

/// Prefix of the addresses of the nodes' APIs.
const ADDRESSES: &str = "cluster/address/";

/// Prefix of the sessions whose people have signed out.
const SIGNED_OUT: &str = "signed-out/";

/// Lists the sessions whose people have signed out, each with the time at which it would have ended.
fn list_sign_outs(notes: &BTreeMap<String, String>) -> Vec<(String, Timestamp)> {
    notes
        .iter()
        .filter_map(|(key, until)| Some((key.strip_prefix(SIGNED_OUT)?.to_owned(), Timestamp::parse(until)?)))
        .collect()
}

/// Returns the notes whose keys begin with `prefix`, by the rest of their keys.
fn list_below(notes: &BTreeMap<String, String>, prefix: &str) -> BTreeMap<String, String> {
    notes
        .iter()
        .filter_map(|(key, text)| Some((key.strip_prefix(prefix)?.to_owned(), text.clone())))
        .collect()
}

/// Returns true if `key` holds an operator's override, and not the data of another component that uses the same table.
fn is_override(key: &str) -> bool {
    ["connector/", "shard/", "node/", "placement/"].iter().any(|prefix| key.starts_with(prefix))
}

/// One override, with its author. Unknown fields come from another version and are ignored.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Override {
    /// The author.
    pub by: String,
    /// The reason given.
    pub reason: String,
    /// The time at which it was set, RFC 3339.
    pub at: String,
    /// The node that it names, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// The run of the node to which it applies; `None` for all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub boot: Option<u64>,
    /// The expiry time, RFC 3339.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
}

/// All overrides in force.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OverrideSet {
    pub connectors: BTreeMap<String, Override>,
    pub pins: BTreeMap<ShardId, Override>,
    pub drains: BTreeMap<String, Override>,
    /// The boot number of the newest process that runs as each node.
    pub runs: BTreeMap<String, u64>,
    pub placement: Option<Override>,
    /// The nodes that should be up, each with the fingerprint of its audit key.
    pub roster: BTreeMap<String, String>,
    /// The nodes' findings about the systems that they call.
    pub systems: SystemNotes,
}

impl OverrideSet {
    /// Reads the overrides in force at `now`. One that is over stays in the store until there is another one about the same: a node that
    /// removed it could remove a new one.
    fn read(kept: &BTreeMap<String, String>, now: Timestamp) -> Self {
        let mut overrides =
            Self { roster: list_below(kept, ROSTER), systems: SystemNotes::read(kept), ..Self::default() };
        // A later version may have overrides under other keys.
        let is_like_one = |text: &str| serde_json::from_str::<Override>(text).is_ok();
        for (key, text) in kept.iter().filter(|(key, text)| is_override(key) || is_like_one(text)) {
            let Ok(given) = serde_json::from_str::<Override>(text) else {
                tracing::error!(
                    key,
                    text,
                    "unreadable override; remove it, or use the version that wrote it"
                );
                continue;
            };
            if given.until.as_deref().and_then(Timestamp::parse).is_some_and(|until| until <= now) {
                continue;
            }
            match key.split('/').collect::<Vec<_>>()[..] {
                ["connector", name, "paused"] => {
                    overrides.connectors.insert(name.to_owned(), given);
                }
                ["shard", number, "pin"] => {
                    if let Ok(number) = number.parse() {
                        overrides.pins.insert(ShardId(number), given);
                    }
                }
                ["node", name, "drain"] => {
                    overrides.drains.insert(name.to_owned(), given);
                }
                ["node", name, "run"] => {
                    overrides.runs.insert(name.to_owned(), given.boot.unwrap_or_default());
                }
                _ if key == PLACEMENT => overrides.placement = Some(given),
                _ => tracing::warn!(key, "unknown override"),
            }
        }
        // A drain ends when a later process runs as its node.
        overrides.drains.retain(|node, given| {
            given.boot.zip(overrides.runs.get(node)).is_none_or(|(of, newest)| of >= *newest)
        });
        overrides
    }

    /// Returns true if this run of the node must hand over its shards.
    pub(crate) fn must_drain(&self, node: &NodeId, boot: u64) -> bool {
        self.drains.get(&*node.0).is_some_and(|given| given.boot.is_none_or(|of| of == boot))
    }

    fn to_placement(&self) -> planner::PlacementOverrides {
        let pin =
            |(shard, given): (&ShardId, &Override)| Some((*shard, NodeId(given.node.as_deref()?.into())));
        planner::PlacementOverrides {
            pins: self.pins.iter().filter_map(pin).collect(),
            paused: self.placement.is_some(),
        }
    }
}

/// The subject of an override.
#[derive(Debug, Clone, Copy)]
pub enum OverrideKey<'a> {
    Connector(&'a str),
    Shard(ShardId),
    Node(&'a str),
    Placement,
}

impl OverrideKey<'_> {
    fn key(self) -> String {
        match self {
            Self::Connector(name) => format!("connector/{name}/paused"),
            Self::Shard(shard) => format!("shard/{shard}/pin"),
            Self::Node(name) => format!("node/{name}/drain"),
            Self::Placement => PLACEMENT.to_owned(),
        }
    }
}

/// Stores overrides, and holds those in force.
#[derive(Debug)]
pub struct OverrideStore {
    journal: SharedJournal,
    clock: SharedClock,
    guard: Option<Guard>,
    /// The rollbacks of the store, which are read with the overrides.
    pub rollbacks: RollbackLog,
    bell: Arc<Notify>,
    known: watch::Sender<Arc<OverrideSet>>,
    addresses: watch::Sender<BTreeMap<String, String>>,
    placement: watch::Sender<Arc<planner::PlacementOverrides>>,
}

impl OverrideStore {
    pub fn new(journal: SharedJournal, clock: SharedClock) -> Self {
        Self {
            journal,
            clock,
            guard: None,
            rollbacks: RollbackLog::default(),
            bell: Arc::default(),
            known: watch::channel(Arc::default()).0,
            addresses: watch::channel(BTreeMap::new()).0,
            placement: watch::channel(Arc::default()).0,
        }
    }

    /// Passes the sign-outs of all nodes to `guard` with each read.
    #[must_use]
    pub fn with_guard(self, guard: &Guard) -> Self {
        Self { guard: Some(guard.clone()), ..self }
    }

    /// Stores a sign-out, and removes those whose sessions would have ended by now.
    pub async fn revoke_session(&self, id: &str, until: Timestamp) -> Result<(), Error> {
        self.journal.set_note(&format!("{SIGNED_OUT}{id}"), Some(&until.to_string())).await?;
        for (id, until) in list_sign_outs(&self.journal.notes().await?) {
            if until < self.clock.now() {
                self.journal.set_note(&format!("{SIGNED_OUT}{id}"), None).await?;
            }
        }
        Ok(())
    }

    /// Returns the overrides in force, as of the last read.
    pub fn current(&self) -> Arc<OverrideSet> {
        self.known.borrow().clone()
    }

    /// Subscribes to the overrides that affect placement.
    pub fn watch_placement(&self) -> watch::Receiver<Arc<planner::PlacementOverrides>> {
        self.placement.subscribe()
    }

    /// Stores an override, or removes it if `given` is `None`. It takes effect on this node before this returns, and on all others within a second.
    pub async fn set_override(&self, about: OverrideKey<'_>, given: Option<&Override>) -> Result<(), Error> {
        let text = given.map(|given| serde_json::to_string(given).expect("an override is written as JSON"));
        self.journal.set_note(&about.key(), text.as_deref()).await?;
        self.refresh().await
    }

    /// Stores one of the [`SystemNotes`], or removes it.
    pub(crate) async fn set_system_note(
        &self,
        key: &str,
        note: Option<&(impl Serialize + Sync)>,
    ) -> Result<(), Error> {
        let text = note.map(|note| serde_json::to_string(note).expect("a note is written as JSON"));
        self.journal.set_note(key, text.as_deref()).await?;
        self.refresh().await
    }

    /// Has the successful calls of a connector or a record kept until then, or no longer. Removes the requests that are over.
    pub async fn set_keeping(&self, subject: &str, until: Option<Timestamp>) -> Result<(), Error> {
        let (known, now) = (self.current(), self.clock.now());
        for (other, _) in
            known.systems.kept_calls.iter().filter(|(_, until)| **until <= now).collect::<Vec<_>>()
        {
            self.journal.set_note(&to_keeping_key(other), None).await?;
        }
        self.set_system_note(&to_keeping_key(subject), until.map(|until| (subject, until)).as_ref()).await
    }

    /// Lists a node with the fingerprint of its audit key, or takes it off the list.
    pub async fn set_listed(&self, node: &str, fingerprint: Option<&str>) -> Result<(), Error> {
        self.journal.set_note(&format!("{ROSTER}{node}"), fingerprint).await?;
        self.refresh().await
    }

    /// Returns the address of a node's API, as of the last read.
    #[doc(hidden)]
    pub fn find_address(&self, node: &str) -> Option<String> {
        self.addresses.borrow().get(node).cloned()
    }

    /// Stores the address of a node's API, unless it is known.
    #[doc(hidden)]
    pub async fn store_address(&self, node: &str, address: &str) -> Result<(), Error> {
        if self.find_address(node).is_some_and(|known| known == address) {
            return Ok(());
        }
        self.journal.set_note(&format!("{ADDRESSES}{node}"), Some(address)).await?;
        self.refresh().await
    }

    /// Passes a drain of `node` on to its run `boot`, which only continues the same process with other files.
    pub async fn continue_drain(&self, node: &str, boot: u64) -> Result<(), Error> {
        self.refresh().await?;
        let Some(given) = self.current().drains.get(node).cloned() else { return Ok(()) };
        self.set_override(OverrideKey::Node(node), Some(&Override { boot: Some(boot), ..given })).await
    }

    /// Checks the listed regions, records new ones in the store, and returns them all. The store remembers every region, because entities bound to it must stay
    /// there.
    pub async fn register_regions(&self, listed: &[String]) -> Result<Regions, crate::Error> {
        let regions = Regions::new(listed.iter().map(String::as_str)).map_err(|wrong| {
            region_error(wrong.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))
        })?;
        let kept = self.load_regions().await?;
        check_regions(&regions, &kept)?;
        for name in regions.names().filter(|name| !kept.contains(*name)) {
            self.journal.set_note(&format!("{REGIONS}{name}"), Some("served")).await?;
            tracing::info!(region = name, "region added; it must stay listed from now on");
        }
        // If two nodes that list different regions start at the same time, one of them sees both here.
        check_regions(&regions, &self.load_regions().await?)?;
        Ok(regions)
    }

    async fn load_regions(&self) -> Result<BTreeSet<String>, Error> {
        let overrides = self.journal.notes().await?;
        Ok(overrides.keys().filter_map(|key| key.strip_prefix(REGIONS)).map(str::to_owned).collect())
    }

    /// Reads the overrides in force from the store.
    pub async fn refresh(&self) -> Result<(), Error> {
        let notes = self.journal.notes().await?;
        self.rollbacks.refresh(&notes)?;
        if let Some(sign_on) = self.guard.as_ref().and_then(Guard::sign_on) {
            sign_on.revoke(list_sign_outs(&notes));
        }
        self.addresses.send_replace(list_below(&notes, ADDRESSES));
        let overrides = Arc::new(OverrideSet::read(&notes, self.clock.now()));
        let placement = Arc::new(overrides.to_placement());
        self.placement.send_if_modified(|known| std::mem::replace(known, placement.clone()) != placement);
        self.known.send_replace(overrides);
        self.bell.notify_one();
        Ok(())
    }

    /// Records that a process runs as `node`. Returns true if another one has started as this node since. Two of them would be members of the
    /// cluster in turn, and no entity could rely on either.
    async fn is_replaced(&self, node: &NodeId, boot: u64) -> Result<bool, Error> {
        let newest = self.current().runs.get(&*node.0).copied();
        if newest.is_none_or(|newest| newest < boot) {
            let at = self.clock.now().to_string();
            let run = Override {
                by: node.0.to_string(),
                reason: "started".to_owned(),
                at,
                node: None,
                boot: Some(boot),
                until: None,
            };
            let text = serde_json::to_string(&run).expect("a run is written as JSON");
            self.journal.set_note(&format!("node/{node}/run"), Some(&text)).await?;
        }
        Ok(newest.is_some_and(|newest| newest > boot))
    }

    /// Reads the overrides every second and applies them. Sets `replaced` when another process has started as this node.
    pub async fn run(
        self: Arc<Self>,
        dispatcher: Arc<Dispatcher>,
        cluster: Option<Arc<ClusterMembership>>,
        replaced: watch::Sender<bool>,
    ) {
        let mut held: BTreeMap<String, Override> = BTreeMap::new();
        loop {
            if let Err(error) = self.refresh().await {
                tracing::debug!(%error, "overrides not refreshed; the last known ones apply");
            }
            let overrides = self.current();
            apply_pauses(&dispatcher, &held, &overrides.connectors);
            held.clone_from(&overrides.connectors);
            if let Some(cluster) = &cluster {
                cluster.set_draining(overrides.must_drain(cluster.node(), cluster.boot()));
                if self.is_replaced(cluster.node(), cluster.boot()).await.unwrap_or(false) {
                    replaced.send_if_modified(|known| !std::mem::replace(known, true));
                }
            }
            // Discard the notification caused by our own refresh.
            let _ = tokio::time::timeout(Duration::ZERO, self.bell.notified()).await;
            tokio::select! {
                () = tokio::time::sleep(EVERY) => {}
                () = self.bell.notified() => {}
            }
        }
    }
}

/// Pauses and resumes the connectors whose override has changed.
fn apply_pauses(
    dispatcher: &Dispatcher,
    before: &BTreeMap<String, Override>,
    now: &BTreeMap<String, Override>,
) {
    for name in now.keys().filter(|name| !before.contains_key(*name)) {
        if !dispatcher.pause(name) {
            tracing::warn!(connector = name, "paused connector does not exist on this node");
        }
    }
    for name in before.keys().filter(|name| !now.contains_key(*name)) {
        dispatcher.resume(name);
    }
}

/// Creates an override by `by` that names no node.
pub fn new_override(by: &str, reason: &str, at: Timestamp) -> Override {
    let (by, reason) = (by.to_owned(), reason.to_owned());
    Override { by, reason, at: at.to_string(), node: None, boot: None, until: None }
}

/// Returns an error if a region in `kept` is no longer listed. Nodes with different regions must not run together: one that does not know
/// a region could hold its shards.
fn check_regions(regions: &Regions, kept: &BTreeSet<String>) -> Result<(), crate::Error> {
    let missing: Vec<_> = kept.iter().filter(|name| !regions.serves(name)).map(String::as_str).collect();
    if missing.is_empty() {
        return Ok(());
    }
    Err(region_error(format!(
        "`{}` was served before and is no longer listed: entities bound to it could not be stored; list it again",
        missing.join("`, `")
    )))
}

fn region_error(why: String) -> crate::Error {
    crate::Error::Setting { key: "cluster.regions", why }
}

#[cfg(test)]
mod tests {
    use syncline_base::clock::TokioClock;
    use syncline_journal_memory::MemoryJournal;

    use super::*;

    fn example() -> Override {
        new_override("ops", "the ERP is being moved", Timestamp(0))
    }

    fn clock() -> SharedClock {
        Arc::new(TokioClock::starting_at(Timestamp(1_764_000_000_000)))
    }

    /// Two nodes on one store.
    fn stores(clock: &SharedClock) -> (OverrideStore, OverrideStore) {
        let journal: SharedJournal = Arc::new(MemoryJournal::new());
        (OverrideStore::new(journal.clone(), clock.clone()), OverrideStore::new(journal, clock.clone()))
    }

    #[tokio::test(start_paused = true)]
    async fn a_pause_ends_by_itself_on_every_node() {
        let clock = clock();
        let (here, there) = stores(&clock);
        let until = clock.now().plus(Duration::from_hours(1)).to_string();
        let pause = Override { until: Some(until), ..example() };
        here.set_override(OverrideKey::Connector("erp"), Some(&pause)).await.unwrap();
        for (waited, is_paused) in [(3_599, true), (1, false)] {
            tokio::time::sleep(Duration::from_secs(waited)).await;
            for store in [&here, &there] {
                store.refresh().await.unwrap();
                assert_eq!(store.current().connectors.contains_key("erp"), is_paused);
            }
        }
        here.set_override(OverrideKey::Connector("erp"), Some(&example())).await.unwrap();
        there.refresh().await.unwrap();
        assert_eq!(there.current().connectors["erp"], example(), "a later one replaces it");
    }

    #[tokio::test]
    async fn an_override_holds_for_whoever_looks_and_is_taken_back() {
        let (here, there) = stores(&clock());
        here.set_override(OverrideKey::Connector("erp"), Some(&example())).await.unwrap();
        here.set_override(
            OverrideKey::Shard(ShardId(7)),
            Some(&Override { node: Some("b".into()), ..example() }),
        )
        .await
        .unwrap();
        here.set_override(OverrideKey::Placement, Some(&example())).await.unwrap();
        here.set_override(OverrideKey::Node("c"), Some(&Override { boot: Some(3), ..example() }))
            .await
            .unwrap();
        there.refresh().await.unwrap();
        let known = there.current();
        assert_eq!(known, here.current());
        assert_eq!(known.connectors["erp"].by, "ops");
        let placement = known.to_placement();
        assert!(placement.paused);
        assert_eq!(placement.pins[&ShardId(7)], NodeId("b".into()));
        let c = NodeId("c".into());
        assert!(!here.is_replaced(&c, 3).await.unwrap(), "the first process of a node");
        here.refresh().await.unwrap();
        assert!(!here.is_replaced(&c, 4).await.unwrap(), "it has started again");
        here.refresh().await.unwrap();
        assert!(here.is_replaced(&c, 3).await.unwrap() && !here.is_replaced(&c, 4).await.unwrap());
        assert!(known.must_drain(&c, 3) && !known.must_drain(&c, 4), "a restart ends it");
        here.set_override(OverrideKey::Connector("erp"), None).await.unwrap();
        there.refresh().await.unwrap();
        assert!(there.current().connectors.is_empty());
    }

    #[tokio::test]
    async fn a_drain_outlasts_other_files_and_ends_with_its_process() {
        let ((store, _), node) = (stores(&clock()), NodeId("c".into()));
        store
            .set_override(OverrideKey::Node("c"), Some(&Override { boot: Some(3), ..example() }))
            .await
            .unwrap();
        for (boot, is_same_process, drains) in [(4, true, true), (5, false, false), (6, true, false)] {
            if is_same_process {
                store.continue_drain("c", boot).await.unwrap();
            }
            store.is_replaced(&node, boot).await.unwrap();
            store.refresh().await.unwrap();
            let known = store.current();
            assert_eq!((known.must_drain(&node, boot), known.drains.contains_key("c")), (drains, drains));
        }
    }

    #[test]
    fn what_other_parts_keep_is_no_override() {
        for key in [
            "cluster/region/eu",
            "balance:node-1",
            "clocks/doubt",
            "archive:node-1",
            "sealed/version",
            "deployment/node-1",
            "salvaged/2026-12-17",
        ] {
            assert!(!is_override(key), "{key}");
        }
        for key in ["connector/erp/paused", "shard/7/pin", "node/c/drain", PLACEMENT] {
            assert!(is_override(key), "{key}");
        }
    }

    #[tokio::test]
    async fn a_region_that_was_served_stays_listed() {
        let (desk, _) = stores(&clock());
        let list = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>();
        assert!(desk.register_regions(&[]).await.unwrap().is_empty());
        desk.register_regions(&list(&["eu"])).await.unwrap();
        desk.register_regions(&list(&["us", "eu"])).await.unwrap();
        let told = desk.register_regions(&list(&["us"])).await.unwrap_err().to_string();
        assert!(told.contains("`cluster.regions`") && told.contains("`eu` was served before"), "{told}");
        assert_eq!(desk.load_regions().await.unwrap().len(), 2);
        let told = desk.register_regions(&list(&["jp", "us"])).await.unwrap_err().to_string();
        assert!(told.contains("`eu` was served before"), "{told}");
        assert_eq!(desk.load_regions().await.unwrap().len(), 2, "who is refused adds nothing");
        desk.refresh().await.unwrap();
        assert_eq!(*desk.current(), OverrideSet::default(), "it is not an override");
    }

    #[test]
    fn what_cannot_be_read_is_left_alone() {
        let kept = |key: &str, text: &str| (key.to_owned(), text.to_owned());
        let text = serde_json::to_string(&example()).unwrap();
        let overrides = OverrideSet::read(
            &BTreeMap::from([
                kept("connector/erp/paused", "yes"),
                kept("shard/many/pin", &text),
                kept("moon/phase", &text),
                kept("placement/paused", &text),
            ]),
            Timestamp(0),
        );
        assert_eq!(overrides, OverrideSet { placement: Some(example()), ..OverrideSet::default() });
    }
}
