//! Opens the archive that the settings name, for a node or for the command line.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use syncline_actors::document::suggest;
use syncline_actors::process::Catalog;
use syncline_archive::{ArchiveDeps, ArchiveFolder, ArchiveObjects, ArchivePolicy};
use syncline_audit::AuditPublicKey;
use syncline_base::clock::{SharedClock, SystemClock};
use syncline_base::config::Settings;
use syncline_connector::client::ConnectorClient;
use syncline_connector::http::wire::{SystemWire, Wire};
use syncline_connector::protocol::ObjectCall;
use syncline_connector::read_reference;
use syncline_integration::Integration;

use super::Startup;
use crate::Error;
use crate::operations::{Notary, OperationsService};
use crate::tasks::archiver::Archiver;

/// An archive in the bucket of a connector.
#[derive(Debug)]
struct ArchiveBucket {
    client: Arc<ConnectorClient>,
    wire: Arc<dyn Wire>,
}

impl ArchiveBucket {
    async fn call(&self, name: &str, call: ObjectCall) -> Result<Option<Bytes>, String> {
        let answer = self.client.call_object(name, call, &*self.wire).await;
        answer.map_err(|why| format!("connector `{}`: {why}", self.client.contract.name))
    }
}

#[syncline_macros::async_impl]
impl ArchiveObjects for ArchiveBucket {
    async fn create(&self, name: &str, content: Bytes) -> Result<(), String> {
        self.call(name, ObjectCall::Create(content)).await.map(drop)
    }

    async fn read(&self, name: &str, range: Range<u64>) -> Result<Option<Bytes>, String> {
        self.call(name, ObjectCall::Read(range)).await
    }
}

fn open_folder(settings: &Settings) -> Option<Arc<dyn ArchiveObjects>> {
    Some(Arc::new(ArchiveFolder(settings.node.data_dir.join(settings.archive.folder.as_ref()?))))
}

fn unknown_connector_error(name: &str) -> Error {
    let why = format!("the integration has no connector `{name}`; add one with the address of the bucket");
    Error::Setting { key: "archive.connector", why }
}

/// Opens the archive without a node. A bucket needs the `integration` with its connector.
///
/// # Errors
/// If the settings name no archive, or its connector cannot be used.
pub fn open_archive(
    settings: &Settings,
    integration: Option<&Integration>,
) -> Result<Arc<dyn ArchiveObjects>, Error> {
    let Some(name) = settings.archive.connector.as_deref() else {
        let why = "there is no archive; pass the node's settings with --config".to_owned();
        return open_folder(settings).ok_or(Error::Setting { key: "archive.folder", why });
    };
    let contract = integration.and_then(|all| all.connectors.get(name));
    let clock: SharedClock = Arc::new(SystemClock);
    let client = ConnectorClient::open_alone(
        contract.ok_or_else(|| unknown_connector_error(name))?,
        &read_reference,
        &clock,
    );
    let client = client.map_err(|why| Error::Setting { key: "archive.connector", why })?;
    Ok(Arc::new(ArchiveBucket { client: Arc::new(client), wire: Arc::new(SystemWire::new()?) }))
}

/// Returns the keys whose signatures a node with these settings accepts. Creates none.
///
/// # Errors
/// If a key cannot be read.
pub fn list_trusted_keys(settings: &Settings) -> Result<Vec<AuditPublicKey>, String> {
    Notary::new(settings).load_existing_keys()
}

impl Startup<'_> {
    /// Checks the names in `[archive]`.
    pub(super) fn check_archive(
        &self,
        catalog: &Catalog,
        has_connector: impl Fn(&str) -> bool,
    ) -> Result<(), Error> {
        let settings = &self.settings.archive;
        let mut known: Vec<_> = catalog.names().into_iter().collect();
        known.retain(|name| ArchivePolicy::can_archive(name));
        let timed = settings.processes.iter().map(|own| ("archive.processes", &*own.name));
        let mut named = timed.chain(settings.except.iter().map(|name| ("archive.except", &**name)));
        if let Some((key, name)) = named.find(|(_, name)| !known.contains(name)) {
            let fix = suggest(name, known.iter().copied()).map_or_else(
                || format!("write one of {}", known.join(", ")),
                |near| format!("did you mean `{near}`?"),
            );
            return Err(Error::Setting {
                key,
                why: format!("`{name}` is no process that can be archived; {fix}"),
            });
        }
        let unknown = settings.connector.as_deref().filter(|name| !has_connector(name));
        unknown.map_or(Ok(()), |name| Err(unknown_connector_error(name)))
    }

    /// Connects the store with its archive, if it has one, and starts to archive.
    pub(super) fn start_archive(&self, operator: &OperationsService) {
        let Some(journal) = self.directory.as_ref().and_then(|directory| directory.archive.clone()) else {
            return;
        };
        let objects = open_folder(self.settings).unwrap_or_else(|| {
            let (name, mut clients) =
                (self.settings.archive.connector.as_deref(), operator.dispatcher.connectors().clients());
            let client =
                clients.find(|client| Some(&*client.contract.name) == name).expect("its name was checked");
            Arc::new(ArchiveBucket { client: client.clone(), wire: self.wire.clone() })
        });
        let (notary, clock) = (operator.notary.clone(), self.clock.clone());
        journal.connect(ArchiveDeps {
            objects,
            load_key: Arc::new(move || notary.load_key()),
            clock: clock.clone(),
        });
        let archiver = Archiver {
            journal,
            router: operator.router.clone(),
            cluster: operator.cluster.clone(),
            clock,
            every: self.settings.archive.every,
        };
        self.tasks.spawn_cancellable("archive", archiver.run());
    }
}
