//! Shows the cluster and whether this node is ready, and stores an admin's overrides of where its shards are.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use syncline_actors::id::{NodeId, ShardId};
use syncline_actors::rights::ActionKind;
use syncline_api::{self as api, Operate as _, OverrideRequest, Principal, Refusal};
use syncline_base::deliver::DeliverError;
use syncline_journal::{self as journal, ShardOwnership};
use syncline_tasks::overrides::{self, Override, OverrideKey};
use syncline_tasks::refusal::store_refusal;
use tokio::sync::mpsc;

use super::{OperationsService, view};

/// The time for which the status waits for a part of the store, if another part has answered.
const PART_PATIENCE: Duration = Duration::from_secs(2);

impl OperationsService {
    /// Checks that this node can store a webhook. With a spool it needs no store for that, once it has found its shards.
    pub(super) fn check_ready(&self) -> Result<(), String> {
        if self.leaving.load(Ordering::Acquire) {
            return Err("the node is stopping".to_owned());
        }
        self.check_key_folder()?;
        let can_spool = self.ingress.can_spool();
        match &self.cluster {
            Some(cluster) if can_spool && cluster.has_joined() => Ok(()),
            Some(cluster) => cluster.check_ready(),
            None => match self.host().check_ready() {
                Err(DeliverError::InDoubt { .. }) if can_spool => Ok(()),
                outcome => outcome.map_err(|error| error.to_string()),
            },
        }
    }

    /// Checks that an encrypted store reaches its keys. Without them, it can store neither a record nor an exception.
    pub(super) fn check_key_folder(&self) -> Result<(), String> {
        self.privacy
            .as_ref()
            .and_then(|context| context.eraser.store.find_folder_problem())
            .map_or(Ok(()), Err)
    }

    /// Returns the holders of the shards that can be read, in order. Fails if none can.
    async fn read_known_holdings(&self) -> Result<Vec<ShardOwnership>, journal::Error> {
        let (shards, (found, mut parts)) = (ShardId::all().collect::<Vec<_>>(), mpsc::unbounded_channel());
        let mut read = self.journal.send_holdings(&shards, &found);
        let outcome = loop {
            match tokio::time::timeout(PART_PATIENCE, &mut read).await {
                Ok(outcome) => break outcome,
                Err(_elapsed) if parts.is_empty() => {}
                Err(_elapsed) => break Ok(()),
            }
        };
        let mut holdings: Vec<_> = std::iter::from_fn(|| parts.try_recv().ok()).flatten().collect();
        holdings.sort_by_key(|holding| holding.shard);
        if holdings.is_empty() { outcome.map(|()| holdings) } else { Ok(holdings) }
    }

    pub(super) async fn describe_cluster(&self) -> Result<api::ClusterInfo, Refusal> {
        let holdings = self.read_known_holdings().await;
        let not_ready = self.ready().await.err();
        let holdings = match holdings {
            // `cluster status --ready` must agree with `/readyz`.
            Err(error) if error.is_transient() && not_ready.is_none() => Vec::new(),
            read => read.map_err(|error| store_refusal(&error))?,
        };
        let members = self.cluster.iter().flat_map(|cluster| {
            let members = cluster.members();
            members.iter().map(view::to_api_member).collect::<Vec<_>>()
        });
        let shown = view::to_api_cluster(
            self.host().node().to_string(),
            not_ready,
            members.collect(),
            &holdings,
            &self.overrides.current(),
        );
        let spools = self.maintenance.spools.get().map_or_default(|spools| spools.describe());
        let shown = api::ClusterInfo { spools, ..shown };
        let Some(cluster) = &self.cluster else { return Ok(shown) };
        let mut unplaced = BTreeMap::new();
        for why in cluster.list_unplaced().values() {
            *unplaced.entry(why.to_string()).or_default() += 1;
        }
        if !self.list_down().is_empty() {
            // A node may have left since the last reading, which must do if that part of the store is away.
            let _ = tokio::time::timeout(PART_PATIENCE, self.overrides.refresh()).await;
        }
        let (down, mismatches) = (self.list_down(), self.list_mismatches().await);
        Ok(api::ClusterInfo { unplaced, moving: cluster.count_moving() as u64, down, mismatches, ..shown })
    }

    pub(super) async fn apply_override(
        &self,
        who: &Principal,
        order: OverrideRequest,
    ) -> Result<api::ClusterInfo, Refusal> {
        self.rights.check(who, ActionKind::Manage, "cluster")?;
        let Some(cluster) = &self.cluster else {
            return Err(Refusal::Conflict(
                "this node is not part of a cluster; set `cluster.listen`".to_owned(),
            ));
        };
        let member = |name: &str| {
            let members = cluster.members();
            let found = members.get(&NodeId(name.into())).map(|member| member.boot);
            found.ok_or_else(|| {
                Refusal::NotFound(format!("no node `{name}` is up; see `syncline cluster status`"))
            })
        };
        let within = |shard: u16| {
            let all = ShardId::all().any(|one| one.0 == shard);
            if all {
                Ok(ShardId(shard))
            } else {
                Err(Refusal::Malformed(format!("there is no shard {shard}: 0 to 255")))
            }
        };
        let given = overrides::new_override(&who.0, order.reason(), self.clock.now());
        let given_to = |node: &str, boot| Override { node: Some(node.to_owned()), boot, ..given.clone() };
        let (about, kept) = match &order {
            OverrideRequest::Drain { node, .. } => {
                let boot = member(node)?;
                (OverrideKey::Node(node), Some(given_to(node, Some(boot))))
            }
            OverrideRequest::Undrain { node, .. } => (OverrideKey::Node(node), None),
            OverrideRequest::Forget { node, .. } => {
                self.forget_node(node).await?;
                (OverrideKey::Node(node), None)
            }
            OverrideRequest::Move { shard, node, .. } => {
                member(node)?;
                (OverrideKey::Shard(within(*shard)?), Some(given_to(node, None)))
            }
            OverrideRequest::Unpin { shard, .. } => (OverrideKey::Shard(within(*shard)?), None),
            OverrideRequest::Pause { .. } => (OverrideKey::Placement, Some(given.clone())),
            OverrideRequest::Resume { .. } => (OverrideKey::Placement, None),
        };
        tracing::warn!(who = who.0, ?order, "cluster order received");
        self.overrides.set_override(about, kept.as_ref()).await.map_err(|error| store_refusal(&error))?;
        self.audit_operation(who, ("order", "the cluster"), order.reason()).await;
        self.cluster().await
    }
}
