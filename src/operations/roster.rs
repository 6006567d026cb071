//! The nodes that belong to a cluster: those that have joined and not stopped in order. Gossip knows only those that are up.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use syncline_api::{Refusal, ScrapeTarget};

use super::{Notary, OperationsService, store_refusal};

/// The time for which a node that stops waits for the store.
const LEAVE_WITHIN: Duration = Duration::from_secs(2);

/// The time between two comparisons of the members' addresses with the stored ones.
const ADDRESSES_EVERY: Duration = Duration::from_secs(1);

impl OperationsService {
    /// Lists this node, and warns of nodes whose signatures it would not accept.
    pub async fn join_roster(self: Arc<Self>) {
        let own = self.notary.run(Notary::read_status).await.map_or_default(|status| status.fingerprint);
        while self.overrides.set_listed(&self.host().node().0, Some(&own)).await.is_err() {
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        for mismatch in self.list_mismatches().await {
            tracing::warn!(alarm = true, "{mismatch}");
        }
    }

    /// Takes this node off the list, unless another process runs under its name.
    pub async fn leave_roster(&self) {
        let Some(cluster) = &self.cluster else { return };
        let name = &*cluster.node().0;
        if self.overrides.current().runs.get(name).is_none_or(|newest| *newest <= cluster.boot()) {
            let _ = tokio::time::timeout(LEAVE_WITHIN, self.overrides.set_listed(name, None)).await;
        }
    }

    /// Stores the address of each member's API, which gossip forgets when the member dies. Each node does so for all members, because
    /// those of release 0.4 do not.
    #[doc(hidden)]
    pub async fn keep_addresses(self: Arc<Self>) {
        let Some(cluster) = &self.cluster else { return };
        loop {
            let members = cluster.members();
            for member in &*members {
                let (name, address) = (&*member.card.node.0, member.card.http.to_string());
                if let Err(error) = self.overrides.store_address(name, &address).await {
                    tracing::debug!(%error, node = name, "address not stored");
                }
            }
            tokio::time::sleep(ADDRESSES_EVERY).await;
        }
    }

    /// Returns the nodes that are up, and those that should be.
    pub(super) fn collect_scrape_targets(&self) -> Result<Vec<ScrapeTarget>, Refusal> {
        let cluster = self.cluster.as_ref().ok_or_else(|| {
            Refusal::Conflict(
                "this node is not part of a cluster; give Prometheus its address in `static_configs`"
                    .to_owned(),
            )
        })?;
        // By address: a node that has taken the address of a dead one must not be scraped twice.
        let down = self.list_down().into_iter();
        let mut nodes: BTreeMap<_, _> =
            down.filter_map(|name| Some((self.overrides.find_address(&name)?, name))).collect();
        nodes.extend(
            cluster
                .members()
                .iter()
                .map(|member| (member.card.http.to_string(), member.card.node.to_string())),
        );
        if self.leaving.load(Ordering::Acquire) {
            // Prometheus keeps the last answer of a node that answers no more.
            nodes.retain(|_, name| **name != *cluster.node().0);
        }
        let describe = |(address, name)| ScrapeTarget {
            targets: vec![address],
            labels: BTreeMap::from([("__meta_syncline_node".to_owned(), name)]),
        };
        Ok(nodes.into_iter().map(describe).collect())
    }

    /// Returns the nodes that should be up and are not.
    pub(super) fn list_down(&self) -> Vec<String> {
        let Some(members) = self.cluster.as_ref().map(|cluster| cluster.members()) else { return Vec::new() };
        let is_up = |name: &str| members.iter().any(|member| *member.card.node.0 == *name);
        self.overrides.current().roster.keys().filter(|name| !is_up(name)).cloned().collect()
    }

    pub(super) async fn list_mismatches(&self) -> Vec<String> {
        let (overrides, own) = (self.overrides.current(), self.host().node());
        if self.cluster.is_none() || overrides.roster.len() < 2 {
            return Vec::new();
        }
        let Ok(trusted) = self.notary.run(Notary::load_existing_keys).await else { return Vec::new() };
        let is_trusted = |key: &str| key.is_empty() || trusted.iter().any(|one| one.fingerprint() == key);
        let strangers = overrides.roster.iter().filter(|(name, key)| ***name != *own.0 && !is_trusted(key));
        let explain = |(name, _)| {
            format!(
                "node `{name}` has another audit key, so `{own}` cannot check its evidence or archive: give all nodes the same `audit.key`"
            )
        };
        strangers.map(explain).collect()
    }

    pub(super) async fn forget_node(&self, node: &str) -> Result<(), Refusal> {
        if !self.list_down().iter().any(|down| down == node) {
            return Err(Refusal::NotFound(format!(
                "no node `{node}` is down; see `syncline cluster status`"
            )));
        }
        if let Some(spools) = self.maintenance.spools.get() {
            spools.release_key(node).await.map_err(|error| store_refusal(&error))?;
        }
        self.overrides.set_listed(node, None).await.map_err(|error| store_refusal(&error))
    }
}
