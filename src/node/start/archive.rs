//! Opens the archive that the settings name, for a node or for the command line.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use syncline_actors::decision::Change;
use syncline_actors::document::suggest;
use syncline_actors::entity::State;
use syncline_actors::figures::list_counters;
use syncline_actors::process::Catalog;
use syncline_archive::{ArchiveDeps, ArchiveFolder, ArchiveObjects, ArchivePolicy, ArchiveVerifier};
use syncline_audit::AuditPublicKey;
use syncline_base::clock::{SharedClock, SystemClock};
use syncline_base::codec;
use syncline_base::config::Settings;
use syncline_connector::client::ConnectorClient;
use syncline_connector::http::wire::{SystemWire, Wire};
use syncline_connector::protocol::ObjectCall;
use syncline_connector::read_reference;
use syncline_integration::Integration;
use syncline_journal::archive::EntityBundle;
use syncline_journal::rollback::Rollback;
use syncline_operations::{Notary, OperationsService};
use syncline_tasks::archiver::{Archiver, UNLINKED};

use super::Startup;
use super::read_only::ReadOnlyArchive;
use crate::Error;

/// The note with the time of the last restore after which the store was compared with its archive.
const RELINKED: &str = "archive/relinked";

/// Maximum size of the segments of a bucket that a node keeps on its disk, in bytes.
const DISK_CACHE_BYTES: u64 = 4 << 30;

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

/// Returns the daily counters of an entity's records, each with the record's number. Encrypted records show too little for more than the start.
fn list_counts(bundle: &EntityBundle, is_sealed: bool) -> Vec<(u64, String)> {
    let (mut state, mut counts) = (State::default(), Vec::new());
    for frame in bundle.list_records(1, usize::MAX) {
        let record = codec::decode_record(&frame).ok().filter(|record| record.seq == state.seq + 1);
        let Some(mut record) = record else { break };
        let before = state.clone();
        state.fold(&record);
        record.changes.retain(|change| !is_sealed || matches!(change, Change::Began { .. }));
        counts.extend(list_counters(&before, &record).into_iter().map(|counter| (record.seq, counter)));
    }
    counts
}

impl Startup<'_> {
    /// Gives a store that went back the archived entities that it lacks, before a message could begin one of them anew.
    pub(super) async fn relink_archive(&self, integration: &Integration) -> Result<(), Error> {
        let archive = self.directory.as_ref().and_then(|directory| directory.archive.clone());
        let Some(archive) = archive.filter(|_| !self.is_read_only()) else { return Ok(()) };
        let notes = self.journal.notes().await?;
        let restore = Rollback::list(&notes)?.into_iter().rfind(|(_, rollback)| rollback.shards.is_none());
        let Some((_, Rollback { at, from, .. })) = restore else { return Ok(()) };
        let (mut at, again) = (at.to_string(), format!("{at} again"));
        let is_repeat = notes.get(RELINKED) == Some(&again);
        if notes.get(RELINKED) == Some(&at) {
            return Ok(());
        }
        tracing::info!("comparing the restored store with its archive");
        let objects = open_archive(self.settings, Some(integration))?;
        let keys = list_trusted_keys(self.settings).map_err(|why| Error::Setting { key: "audit", why })?;
        let is_sealed = self.settings.privacy.key.is_some();
        let count = move |bundle: &EntityBundle| list_counts(bundle, is_sealed);
        let problems = ArchiveVerifier::new(&*objects, &keys)
            .relink(&archive, from.is_none() || is_repeat, &count)
            .await?;
        if let Some(first) = problems.first() {
            // A loss that cannot be repaired must not slow every start.
            let fix = if is_repeat { "" } else { ". The next start of a node looks once more" };
            if !is_repeat {
                at = again;
            }
            let problem = format!("archived records may be missing since the restore: {first}{fix}");
            tracing::error!(alarm = true, "{problem}");
            self.journal.set_note(UNLINKED, Some(problem.as_str())).await?;
        }
        Ok(self.journal.set_note(RELINKED, Some(at.as_str())).await?)
    }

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
        let objects = if self.is_read_only() { Arc::new(ReadOnlyArchive(objects)) } else { objects };
        let (notary, clock) = (operator.notary.clone(), self.clock.clone());
        journal.connect(ArchiveDeps {
            objects,
            load_key: Arc::new(move || Ok((notary.load_key()?, notary.load_existing_keys()?))),
            clock: clock.clone(),
        });
        if self.settings.archive.folder.is_none() {
            journal.cache_segments_in(self.settings.node.data_dir.clone(), DISK_CACHE_BYTES);
        }
        let _ = operator.maintenance.archive.set(journal.clone());
        if self.is_read_only() {
            return;
        }
        let archiver = Archiver {
            journal,
            router: operator.router.clone(),
            cluster: operator.cluster.clone(),
            clock,
            every: self.settings.archive.every,
            memory: operator.memory.clone(),
        };
        self.tasks.spawn_cancellable("archive", archiver.run());
    }
}
