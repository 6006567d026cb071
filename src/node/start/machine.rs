//! What a node needs besides its settings, and how a real machine provides it.

use std::fmt;
use std::sync::Arc;

use syncline_base::clock;
use syncline_base::clock::{SharedClock, SystemClock};
use syncline_base::config::Settings;
use syncline_connector::http::wire::{SystemWire, Wire};
use syncline_integration::Integration;
use syncline_journal::SharedJournal;
use syncline_outbox as outbox;
use syncline_tasks::deployment::{self, Deployment};

use super::sign_ins::SavedSignIns;
use super::store::{self, DataDirectory};
use crate::Error;

/// The dependencies of a node besides its settings. Tests and the demo pass their own.
#[derive(Debug)]
pub struct NodeDeps {
    /// The integration: processes, connectors, sources and schemas.
    pub integration: Integration,
    /// The store.
    pub journal: SharedJournal,
    /// The clock.
    pub clock: SharedClock,
    /// The client for calls to other systems.
    pub wire: Arc<dyn Wire>,
    /// Seed for the random part of pauses between attempts.
    pub seed: u64,
    /// Looks up references to settings and secrets.
    pub lookup: ReferenceResolver,
    /// The node's own directory, if it has one.
    pub directory: Option<DataDirectory>,
}

impl NodeDeps {
    /// Returns the dependencies for a real node with this integration.
    ///
    /// # Errors
    /// See [`Machine::open`].
    pub async fn of_machine(settings: &Settings, integration: Integration) -> Result<Self, Error> {
        Ok(Machine::open(settings).await?.with(integration))
    }
}

/// The resources of this machine for a node: its clock, network and environment, and the store named in the settings.
#[derive(Debug)]
pub struct Machine {
    journal: SharedJournal,
    directory: DataDirectory,
    wire: Arc<dyn Wire>,
    seed: u64,
}

impl Machine {
    /// Opens the node's directory and its store.
    ///
    /// # Errors
    /// [`Error::InUse`] if another process runs the node, [`Error::Journal`] if the store cannot be opened.
    pub async fn open(settings: &Settings) -> Result<Self, Error> {
        Self::open_in(settings, DataDirectory::open(&settings.node.data_dir, &SystemClock)?).await
    }

    /// Opens a [`super::StoreCopy`], for a node that makes no call and takes no message.
    ///
    /// # Errors
    /// See [`Self::open`].
    pub async fn open_read_only(copy: &super::StoreCopy) -> Result<Self, Error> {
        let mut directory = DataDirectory::open(&copy.settings.node.data_dir, &SystemClock)?;
        directory.is_read_only = true;
        Self::open_in(&copy.settings, directory).await
    }

    async fn open_in(settings: &Settings, mut directory: DataDirectory) -> Result<Self, Error> {
        let seed = clock::seed();
        let journal = store::open(settings, &mut directory, seed).await?;
        directory.sealed = match super::sealing::open(settings, &journal, directory.is_read_only).await {
            Ok(sealed) => sealed,
            Err(error) => {
                let _ = journal.close().await;
                return Err(error);
            }
        };
        let journal = directory.sealed.clone().map_or(journal, |sealed| sealed as SharedJournal);
        Ok(Self { journal, directory, wire: Arc::new(SystemWire::new()?), seed })
    }

    /// Returns the integration that an admin has applied to all nodes; `None` if each runs the files of its own directory.
    ///
    /// # Errors
    /// If the store does not answer.
    pub async fn load_deployment(&self) -> Result<Option<Deployment>, Error> {
        Ok(deployment::load(&self.journal).await?)
    }

    /// Returns the edits that people have made in the console.
    ///
    /// # Errors
    /// If the store does not answer.
    pub async fn load_edits(&self) -> Result<Vec<syncline_api::ConsoleEdit>, Error> {
        Ok(deployment::load_edits(&self.journal).await?)
    }

    /// Returns the name of each process of which the store has a definition, once for each version.
    ///
    /// # Errors
    /// If the store does not answer.
    pub async fn list_processes(&self) -> Result<Vec<String>, Error> {
        Ok(self.journal.definitions().await?.into_keys().map(|(name, _)| name).collect())
    }

    /// Returns true if this node has run `deployment` before.
    ///
    /// # Errors
    /// If the store does not answer.
    pub async fn has_run(&self, settings: &Settings, deployment: &Deployment) -> Result<bool, Error> {
        Ok(deployment::has_run(&self.journal, &settings.node.name, deployment).await?)
    }

    /// Stores the texts of the processes that were edited without a new version, for `run --dev`, and closes the store. Returns false
    /// if records could not go on with one of them, because it has lost a state, a field or an effect.
    ///
    /// # Errors
    /// If the store cannot be read or written.
    #[doc(hidden)]
    pub async fn adopt_edits(self, integration: &Integration) -> Result<bool, Error> {
        let adopted = super::edited::adopt(&self.journal, &integration.catalog).await;
        self.journal.close().await?;
        Ok(adopted?)
    }

    /// Reads the sign-ins to the systems of `integration`, and closes the store.
    ///
    /// # Errors
    /// If the store cannot be read.
    pub async fn save_sign_ins(self, integration: &Integration) -> Result<SavedSignIns, Error> {
        let saved = SavedSignIns::read(&self.journal, integration).await;
        self.journal.close().await?;
        Ok(saved?)
    }

    /// Returns the dependencies of a node with this integration.
    pub fn with(self, integration: Integration) -> NodeDeps {
        NodeDeps {
            integration,
            journal: self.journal,
            directory: Some(self.directory),
            clock: Arc::new(SystemClock),
            wire: self.wire,
            seed: self.seed,
            lookup: ReferenceResolver::default(),
        }
    }
}

/// Returns the value of a reference such as `env:NAME` or `file:/path`; `None` if it is missing or empty.
#[derive(Clone)]
pub struct ReferenceResolver(pub syncline_base::secret::SecretLookup);

impl fmt::Debug for ReferenceResolver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ReferenceResolver")
    }
}

/// Reads references from the environment and from files.
impl Default for ReferenceResolver {
    fn default() -> Self {
        Self(Arc::new(outbox::read_reference))
    }
}
