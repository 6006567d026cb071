//! Describes the interfaces of the node's integration.

use std::sync::{Arc, OnceLock};

use syncline_api::{Contracts, Refusal};
use syncline_connector::protocol::ProtocolList;
use syncline_contracts::{describe_api, describe_messages};
use syncline_integration::{Files, Integration, read_in};

/// Makes the descriptions at the first request, so that a node that nobody asks pays nothing for them.
#[derive(Debug)]
pub(crate) struct ContractCache {
    files: Arc<Files>,
    protocols: ProtocolList,
    environment: Option<String>,
    contracts: OnceLock<Result<Arc<Contracts>, Refusal>>,
}

impl ContractCache {
    pub(crate) fn new(integration: &Integration) -> Arc<Self> {
        let (files, environment) = (integration.files.clone(), integration.environment.clone());
        Arc::new(Self { files, protocols: integration.protocols, environment, contracts: OnceLock::new() })
    }

    pub(crate) async fn load(self: Arc<Self>) -> Result<Arc<Contracts>, Refusal> {
        let work =
            tokio::task::spawn_blocking(move || self.contracts.get_or_init(|| self.describe()).clone());
        work.await
            .map_err(|error| Refusal::Broken(format!("the integration cannot be described: {error}")))?
    }

    /// Reads the files again: the node has handed the parts of its integration to its components.
    fn describe(&self) -> Result<Arc<Contracts>, Refusal> {
        let read = read_in(&self.files, "", self.protocols, self.environment.as_deref());
        let integration =
            read.integration.ok_or_else(|| Refusal::Broken(read.problems.render(&read.texts)))?;
        Ok(Arc::new(Contracts {
            openapi: describe_api(&integration),
            asyncapi: describe_messages(&integration),
        }))
    }
}
