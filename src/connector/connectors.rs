//! All connectors of a node, with their settings resolved.

pub(crate) mod sign_in;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_base::clock::SharedClock;
use syncline_base::deliver::{Deliver, ReadState};
use syncline_base::secret::renew::Renewal;
use syncline_base::secret::{self, SecretLookup};

use crate::auth::connection::ConnectionStore;
use crate::client::ConnectorClient;
use crate::contract::ConnectorDef;
use crate::error::{Error, WireError};
use crate::http::wire::Wire;
use crate::queue::{QueueOptions, QueueReader};
use crate::registry::{SchemaRegistries, SchemaRegistry};
use crate::resolve::{ResolvedSettings, resolve};

/// The dependencies of [`ConnectorClients`].
#[derive(Debug)]
pub struct ConnectorDeps {
    /// Makes the calls.
    pub wire: Arc<dyn Wire>,
    /// The clock.
    pub clock: SharedClock,
    /// Takes messages to the entities that keep the sign-ins of people.
    pub entities: Arc<dyn Deliver>,
    /// Reads the states of these entities.
    pub states: Arc<dyn ReadState>,
}

/// The clients of all connectors.
#[derive(Debug)]
pub struct ConnectorClients {
    clients: BTreeMap<Arc<str>, Arc<ConnectorClient>>,
    wire: Arc<dyn Wire>,
    registries: SchemaRegistries,
    connections: ConnectionStore,
}

impl ConnectorClients {
    /// Resolves the settings of all connectors; no connection is made yet. `lookup` returns the value of a reference such as `env:NAME`.
    ///
    /// # Errors
    /// Every setting that is missing or invalid.
    pub fn open(
        contracts: Vec<ConnectorDef>,
        lookup: &dyn Fn(&str) -> Option<String>,
        deps: ConnectorDeps,
    ) -> Result<Self, Error> {
        let connections = ConnectionStore { entities: deps.entities, states: deps.states, clock: deps.clock };
        let (mut clients, mut problems) = (BTreeMap::new(), Vec::new());
        for contract in contracts {
            match resolve(&contract, lookup) {
                Ok(found) => {
                    let client = ConnectorClient::new(contract, found, connections.clone());
                    clients.insert(client.contract.name.clone(), Arc::new(client));
                }
                Err(found) => problems.extend(found),
            }
        }
        if !problems.is_empty() {
            return Err(Error::Unusable { problems });
        }
        let registries =
            clients.iter().map(|(name, client)| (name.clone(), client.open_registry())).collect();
        Ok(Self { clients, wire: deps.wire, registries: Arc::new(registries), connections })
    }

    /// Returns the clients, in the order of their names.
    pub fn clients(&self) -> impl Iterator<Item = &Arc<ConnectorClient>> {
        self.clients.values()
    }

    /// Returns a client for a built-in connector, which is not called over the network.
    pub fn open_built_in(&self, contract: ConnectorDef) -> Arc<ConnectorClient> {
        Arc::new(ConnectorClient::new(
            contract,
            ResolvedSettings::without_credentials(String::new()),
            self.connections.clone(),
        ))
    }

    /// Returns all connectors as schema registries.
    pub fn registries(&self) -> &SchemaRegistries {
        &self.registries
    }

    /// Returns a connector as a schema registry.
    pub fn find_registry(&self, connector: &str) -> Option<Arc<SchemaRegistry>> {
        self.registries.get(connector).cloned()
    }

    /// Returns the renewals for connectors whose credentials are in files.
    pub fn renewals(&self, lookup: &SecretLookup) -> Vec<Renewal> {
        self.clients().map(|client| build_renewal(client, lookup.clone())).collect()
    }

    /// Begins to read a queue of a connector.
    ///
    /// # Errors
    /// If the broker cannot be reached or refuses, or there is no such connector.
    pub async fn subscribe(
        &self,
        connector: &str,
        queue: &QueueOptions,
    ) -> Result<Box<dyn QueueReader>, WireError> {
        let unknown = || WireError::Unsent(format!("there is no connector `{connector}`"));
        self.clients.get(connector).ok_or_else(unknown)?.subscribe(queue, &self.wire).await
    }

    /// Returns true if the connector's broker keeps messages after they were read.
    pub fn can_rewind(&self, connector: &str) -> bool {
        self.clients.get(connector).is_some_and(|client| client.can_rewind())
    }
}

fn build_renewal(site: &Arc<ConnectorClient>, lookup: SecretLookup) -> Renewal {
    let asked = RefCell::new(Vec::new());
    let _ = resolve(&site.contract, &|reference| {
        asked.borrow_mut().push(reference.to_owned());
        lookup(reference)
    });
    let files = secret::files(asked.take().iter().map(String::as_str));
    Renewal::new(format!("connector {}", site.contract.name), files, site, move |site| {
        let found = resolve(&site.contract, &*lookup).map_err(|problems| problems.join("; "))?;
        if found.base != site.base {
            return Err("its address has changed, which needs a restart".to_owned());
        }
        site.authority.replace(found.scheme, found.extras);
        Ok(())
    })
}
