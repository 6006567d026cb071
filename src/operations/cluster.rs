//! Shows the cluster, and stores an admin's overrides of where its shards are.

use std::collections::BTreeMap;

use syncline_actors::id::{NodeId, ShardId};
use syncline_actors::rights::ActionKind;
use syncline_api::{self as api, Operate as _, OverrideRequest, Principal, Refusal};
use syncline_tasks::overrides::{self, Override, OverrideKey};
use syncline_tasks::refusal::store_refusal;

use super::{OperationsService, view};

impl OperationsService {
    pub(super) async fn describe_cluster(&self) -> Result<api::ClusterInfo, Refusal> {
        let holdings = self.journal.holdings().await.map_err(|error| store_refusal(&error))?;
        let not_ready = self.ready().await.err();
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
        let Some(cluster) = &self.cluster else { return Ok(shown) };
        let mut unplaced = BTreeMap::new();
        for why in cluster.list_unplaced().values() {
            *unplaced.entry(why.to_string()).or_default() += 1;
        }
        if !self.list_down().is_empty() {
            // A node may have left since the last reading.
            self.overrides.refresh().await.map_err(|error| store_refusal(&error))?;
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
