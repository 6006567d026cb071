//! Joins the cluster according to the settings, and renews keys and certificates.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;

use secrecy::{ExposeSecret as _, SecretString};
use syncline_actors::placement::{Regions, planner};
use syncline_base::clock::SharedClock;
use syncline_base::config::{self, Settings};
use syncline_base::secret::SecretRef;
use syncline_base::secret::renew::Renewal;
use syncline_cluster::gossip::{GossipKey, KeyRing, Seed, Udp};
use syncline_cluster::transport::{Tcp, TlsFiles};
use syncline_host::Host;
use syncline_journal::SharedJournal;
use syncline_routing::shards::{self, ShardAcquisition};
use syncline_routing::{ClusterDeps, ClusterMembership, HandOverHook, MembershipConfig, ShardsGainedHook};
use syncline_tasks::TaskSet;
use tokio::sync::watch;

use super::store::DataDirectory;
use crate::Error;

/// The dependencies for joining a cluster.
pub(crate) struct JoinDeps<'a> {
    pub(crate) host: &'a Host,
    pub(crate) journal: &'a SharedJournal,
    pub(crate) clock: &'a SharedClock,
    pub(crate) directory: Option<&'a DataDirectory>,
    pub(crate) gained: ShardsGainedHook,
    pub(crate) leaving: HandOverHook,
    pub(crate) overrides: watch::Receiver<Arc<planner::PlacementOverrides>>,
    pub(crate) regions: Arc<Regions>,
    pub(crate) board_counts: Arc<syncline_routing::counts::BoardCounts>,
    pub(crate) exceptions: Arc<syncline_routing::inbox::ExceptionCache>,
    pub(crate) seed: u64,
}

impl JoinDeps<'_> {
    /// Returns how this node gets its shards, as the settings require.
    pub(crate) async fn join(
        self,
        settings: &Settings,
        http: SocketAddr,
        tasks: &TaskSet,
    ) -> Result<ShardAcquisition, Error> {
        if super::config::holds_all_shards(settings) {
            return Ok(ShardAcquisition::All);
        }
        let boot = self.directory.map_or(1, DataDirectory::boot);
        let Some(config) = cluster_config(settings, boot, http, self.regions.clone())? else {
            let drain_for = settings.shutdown.drain_for;
            tasks.spawn("standby", |stop| {
                shards::run_active_or_standby(self.host.clone(), drain_for, self.gained, stop)
            });
            return Ok(ShardAcquisition::Standby);
        };
        let deps = ClusterDeps {
            host: self.host.clone(),
            journal: self.journal.clone(),
            datagrams: Arc::new(Udp::bind(config.listen).await?),
            network: Arc::new(Tcp),
            clock: self.clock.clone(),
            gained: self.gained,
            leaving: self.leaving,
            overrides: self.overrides,
            board_counts: self.board_counts,
            exceptions: self.exceptions,
            seed: self.seed,
        };
        Ok(ShardAcquisition::Cluster(Arc::new(ClusterMembership::start(config, deps).await?)))
    }
}

/// Converts the settings in `[cluster]`; `None` if nodes do not communicate. `http` is the address of this node's API.
fn cluster_config(
    settings: &Settings,
    boot: u64,
    http: SocketAddr,
    regions: Arc<Regions>,
) -> Result<Option<MembershipConfig>, Error> {
    let stated = &settings.cluster;
    let (Some(listen), Some(advertise)) = (stated.listen, stated.address_to_advertise()) else {
        return Ok(None);
    };
    let setting = |key: &'static str, why: String| Error::Setting { key, why };
    let seed =
        |seed: &String| seed.parse::<Seed>().map_err(|error| setting("cluster.seeds", error.to_string()));
    let keys = stated.keys.as_ref().ok_or_else(|| setting("cluster.keys", "it is not set".to_owned()))?;
    let http_ip = if http.ip().is_unspecified() { advertise.ip() } else { http.ip() };
    Ok(Some(MembershipConfig {
        cluster: stated.name.clone(),
        boot,
        listen,
        advertise,
        http: SocketAddr::new(http_ip, http.port()),
        seeds: stated.seeds.iter().map(seed).collect::<Result<_, _>>()?,
        keys: read_keys(keys).map_err(|why| setting("cluster.keys", why))?,
        tls: tls_files(&stated.tls),
        weight: stated.weight,
        region: stated.region.clone(),
        zone: stated.zone.clone(),
        placement: planner::PlannerSettings {
            settle: stated.placement.settle,
            moves_max: stated.placement.moves_max.get(),
            warm_up_step: stated.placement.warm_up_step,
            ..planner::PlannerSettings::default()
        },
        regions,
        drain_for: settings.shutdown.drain_for,
        fresh_for: settings.journal.lease.give_up,
    }))
}

fn tls_files(stated: &config::ClusterTlsSettings) -> Option<TlsFiles> {
    let config::ClusterTlsSettings { ca: Some(ca), cert: Some(cert), key: Some(key) } = stated.clone() else {
        return None;
    };
    Some(TlsFiles { ca, cert, key })
}

/// Reads the current keys: one per line, of which the first encrypts.
fn read_keys(keys: &SecretRef) -> Result<KeyRing, String> {
    let text = keys.resolve().map_err(|error| error.to_string())?;
    let lines = text.expose_secret().lines().map(str::trim).filter(|line| !line.is_empty());
    let keys: Result<Vec<_>, _> = lines.map(|line| GossipKey::parse(&SecretString::from(line))).collect();
    KeyRing::new(keys.map_err(|error| error.to_string())?).map_err(|error| error.to_string())
}

/// Returns the renewals for the keys of gossip and the certificates between nodes.
pub(crate) fn build_renewals(
    settings: &config::ClusterSettings,
    cluster: &Arc<ClusterMembership>,
) -> [Renewal; 2] {
    let keys = settings.keys.clone();
    let files = keys.as_ref().and_then(SecretRef::file).map(Path::to_owned).into_iter().collect();
    let keys = Renewal::new("cluster.keys", files, cluster, move |cluster| {
        let Some(keys) = &keys else { return Ok(()) };
        cluster.replace_keys(read_keys(keys)?).map_err(|error| error.to_string())
    });
    let config::ClusterTlsSettings { ca, cert, key } = settings.tls.clone();
    let files = [ca, cert, key].into_iter().flatten().collect();
    let tls = Renewal::new("cluster.tls", files, cluster, |cluster| {
        cluster.reload_certificates().map_err(|error| error.to_string())
    });
    [keys, tls]
}
