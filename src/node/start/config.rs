//! Converts the settings to the configuration of each component.

use std::sync::Arc;
use std::time::Duration;

use syncline_actors::id::NodeId;
use syncline_actors::placement::{Region, Regions};
use syncline_base::config::{ClusterSettings, Settings, StoreKind};
use syncline_base::serve;
use syncline_host::HostConfig;
use syncline_ingress as ingress;

use crate::Error;

/// The retention time of an `Idempotency-Key` and of an event's id. Published in the API documentation.
const API_IDS_FOR: Duration = Duration::from_hours(7 * 24);

/// The least time for which a node answers without a sign of life from its embedded store. No other node can take over, so a shorter
/// wait would only turn a stall of the machine into refusals.
const EMBEDDED_PATIENCE: Duration = Duration::from_mins(1);

/// Returns true if no other node can use the store, so that this one holds all shards.
pub(super) fn holds_all_shards(settings: &Settings) -> bool {
    settings.journal.store == StoreKind::Embedded
}

/// Rejects a source in a region that is not listed, because its quarantined messages could not be stored.
pub(super) fn check_sources<'a>(
    regions: &Regions,
    sources: impl IntoIterator<Item = &'a ingress::source::SourceDef>,
) -> Result<(), Error> {
    for source in sources {
        if let Some(region) = source.region.as_deref().filter(|region| !regions.serves(region)) {
            let why =
                format!("source `{}` is in region `{region}`, which is not listed; list it", source.name);
            return Err(Error::Setting { key: "cluster.regions", why });
        }
    }
    Ok(())
}

/// Returns the regions that the node shows, if it hides any. Warns if it shows other regions without having been told to.
pub(super) fn find_shown_regions(cluster: &ClusterSettings) -> Option<Arc<[String]>> {
    let Some(shown) = &cluster.shows_regions else {
        if cluster.regions.iter().any(|region| Some(region) != cluster.region.as_ref()) {
            tracing::warn!(
                "cluster.shows_regions is not set, so the console and the API show the records of all regions"
            );
        }
        return None;
    };
    cluster.regions.iter().any(|region| !shown.contains(region)).then(|| shown.as_slice().into())
}

pub(super) fn host_config(settings: &Settings, regions: Arc<Regions>) -> HostConfig {
    let limits = &settings.limits;
    let (takes_all, give_up) = (holds_all_shards(settings), settings.journal.lease.give_up);
    HostConfig {
        resident_max: limits.residents_max.get(),
        resident_bytes_max: limits.resident_bytes.bytes(),
        idle: settings.passivation.idle,
        rest_after: settings.passivation.rest,
        entity_in_flight_max: limits.in_flight_per_entity.get(),
        bytes_in_flight_max: u32::try_from(limits.in_flight_bytes.bytes()).unwrap_or(u32::MAX),
        inside_in_flight_max: limits.inside_in_flight.get(),
        snapshot_every: settings.passivation.snapshot_after.get(),
        records_max: settings.retention.records.get(),
        takes_all,
        renew_every: settings.journal.lease.renew,
        lease: if takes_all { give_up.max(EMBEDDED_PATIENCE) } else { give_up },
        regions,
        region: settings.cluster.region.as_deref().map(|region| Region(region.into())),
        ..HostConfig::new(NodeId(settings.node.name.as_str().into()))
    }
}

pub(super) fn server_limits(settings: &Settings) -> serve::HttpLimits {
    serve::HttpLimits {
        header_timeout: settings.http.header_timeout,
        request_timeout: settings.http.request_timeout,
        connections_max: settings.http.connections_max.get(),
    }
}

pub(super) fn ingress_limits(settings: &Settings) -> ingress::IngressLimits {
    ingress::IngressLimits {
        body_max: settings.http.body_max.bytes(),
        body_rate_min: u32::try_from(settings.http.body_rate_min.bytes()).unwrap_or(u32::MAX),
        bytes_in_flight_max: settings.limits.in_flight_bytes.bytes(),
        requests_max: settings.limits.in_flight_requests.get(),
        remember: API_IDS_FOR,
    }
}
