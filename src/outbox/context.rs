//! One connector with everything that its attempts need.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use rand::SeedableRng as _;
use rand::rngs::StdRng;
use syncline_connector::api_end::ApiNotice;
use syncline_connector::auth::ConnectorCredentials;
use syncline_connector::client::ConnectorClient;
use syncline_connector::contract::ConnectorDef;
use syncline_connector::registry::SchemaRegistries;

use super::daily::QuotaReadings;
use super::daily::ledger::CallLedger;
use super::deps::DispatcherDeps;
use super::key_health::KeyHealth;
use super::shards::HeldShards;

/// The connectors for which people sign in, by name.
pub(super) type Signers = BTreeMap<Arc<str>, Arc<ConnectorCredentials>>;

/// One connector with everything that its attempts need.
#[derive(Debug)]
pub(super) struct ConnectorContext {
    pub(super) contract: Arc<ConnectorDef>,
    pub(super) authority: Arc<ConnectorCredentials>,
    pub(super) client: Arc<ConnectorClient>,
    /// Set for the built-in connector that renews the tokens of these connectors.
    pub(super) signers: Option<Signers>,
    pub(super) registries: SchemaRegistries,
    pub(super) deps: Arc<DispatcherDeps>,
    pub(super) shards: Arc<HeldShards>,
    pub(super) rng: Mutex<StdRng>,
    pub(super) ledger: Option<CallLedger>,
    pub(super) calls_left: Mutex<QuotaReadings>,
    pub(super) key_health: Mutex<KeyHealth>,
    /// The operations that were answered since the last look, each with the system's notice about its end, if it sent one.
    pub(super) api_notices: Mutex<BTreeMap<Arc<str>, Option<ApiNotice>>>,
}

impl ConnectorContext {
    pub(super) fn new(
        client: Arc<ConnectorClient>,
        registries: &SchemaRegistries,
        deps: &Arc<DispatcherDeps>,
        shards: &Arc<HeldShards>,
        place: u64,
    ) -> Self {
        Self {
            contract: client.contract.clone(),
            authority: client.authority.clone(),
            client,
            signers: None,
            ledger: None,
            calls_left: Mutex::default(),
            key_health: Mutex::default(),
            api_notices: Mutex::default(),
            registries: registries.clone(),
            deps: deps.clone(),
            shards: shards.clone(),
            rng: Mutex::new(StdRng::seed_from_u64(deps.seed.wrapping_add(place))),
        }
    }
}
