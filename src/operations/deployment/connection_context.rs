//! Opens the stored connections when a node starts, and looks up references in them before the machine's own.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::{fmt, fs, io};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use syncline_api::{ConnectionField, ConnectionTest, OrderPreview, Refusal, SystemChoice};
use syncline_base::secret::{SecretLookup, private};
use syncline_connector::auth::seal::{SealingKeys, random};
use syncline_connector::check_settings;
use syncline_connector::contract::ConnectorDef;
use syncline_connector::http::wire::Wire;
use syncline_integration::connections::{self, ReferenceValues, SEALING_KEY, StoredConnections};
use syncline_integration::{Files, Integration, first_run};
use syncline_journal::{Error, SharedJournal};
use syncline_tasks::deployment::{self, Deployment, DeploymentKind, hash_connections};

use super::approval::CheckedDraft;
use super::job::JobSlot;

/// The file in the data directory with the sealing key that a single node makes for itself. No backup of the store has it.
const KEY_FILE: &str = "sealing.key";

/// A node's connections, and what it needs to change them.
pub struct ConnectionContext {
    /// Identifies the connections that the node runs.
    pub hash: String,
    /// Looks up references in them, and then on the machine.
    pub lookup: SecretLookup,
    /// The deployment that this node cannot run, with the reason.
    pub refusal: Option<(Deployment, String)>,
    pub(super) machine: SecretLookup,
    pub(super) stored: StoredConnections,
    /// The values of those that could be opened, by system.
    pub(super) opened: BTreeMap<String, ReferenceValues>,
    /// All connectors of the files, also those that lack settings.
    pub(super) connectors: BTreeMap<Arc<str>, ConnectorDef>,
    pub(super) wire: Arc<dyn Wire>,
    /// The choice of a node that is not live yet.
    pub(super) choice: Option<SystemChoice>,
    pub(super) tests: parking_lot::Mutex<BTreeMap<String, ConnectionTest>>,
    pub(super) testing: JobSlot<ConnectionTest>,
    pub(super) changing: JobSlot<CheckedDraft>,
    pub(super) previewing: JobSlot<OrderPreview>,
    files: Arc<Files>,
    fields: OnceLock<BTreeMap<String, Vec<ConnectionField>>>,
    key_file: Option<PathBuf>,
    is_shared: bool,
}

/// Leaves out the values.
impl fmt::Debug for ConnectionContext {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ConnectionContext").field("hash", &self.hash).finish_non_exhaustive()
    }
}

impl ConnectionContext {
    /// Loads the deployed connections. `folder` is the data directory. `switching` is the node's name if it starts again for a
    /// deployment: it then runs the former connections in place of new ones that it cannot use.
    ///
    /// # Errors
    /// If the store does not answer.
    pub async fn open(
        integration: &Integration,
        journal: &SharedJournal,
        (machine, wire, folder): (SecretLookup, Arc<dyn Wire>, Option<PathBuf>),
        switching: Option<&str>,
    ) -> Result<Arc<Self>, Error> {
        let is_live = first_run::is_live(&integration.files);
        let mut context = Self {
            hash: hash_connections(&StoredConnections::new()),
            lookup: machine.clone(),
            refusal: None,
            machine,
            stored: StoredConnections::new(),
            opened: BTreeMap::new(),
            connectors: integration.connectors.clone(),
            wire,
            choice: (!is_live).then(|| first_run::read_choice(integration)),
            tests: parking_lot::Mutex::default(),
            testing: JobSlot::default(),
            changing: JobSlot::default(),
            previewing: JobSlot::default(),
            files: integration.files.clone(),
            fields: OnceLock::new(),
            key_file: folder.map(|folder| folder.join(KEY_FILE)),
            is_shared: journal.is_shared(),
        };
        let Some(deployed) = deployment::load_kind(journal, DeploymentKind::Connections).await? else {
            return Ok(Arc::new(context));
        };
        let former = connections::read(&deployed.former_files().map_err(Error::Corrupt)?);
        context.adopt(connections::read(&deployed.files().map_err(Error::Corrupt)?));
        if let (Some(why), Some(node)) = (context.find_trouble(&former), switching)
            && !deployment::has_run(journal, node, &deployed).await?
        {
            context.adopt(former);
            context.refusal = Some((deployed, why));
        }
        for system in context.connectors.keys().filter(|system| context.is_locked(system)) {
            tracing::error!(alarm = true, "{}", explain_lock(system));
        }
        for (reference, value) in context.opened.values().flatten() {
            if (context.machine)(reference).is_some_and(|own| own != *value) {
                tracing::warn!(
                    reference,
                    "not used, because an admin has entered another value in the console"
                );
            }
        }
        Ok(Arc::new(context))
    }

    fn adopt(&mut self, stored: StoredConnections) {
        let keys = self.read_key_text().and_then(|text| SealingKeys::parse(&text).ok());
        let in_use = stored.iter().filter(|(system, _)| self.connectors.contains_key(system.as_str()));
        self.opened = in_use
            .filter_map(|(system, one)| Some((system.clone(), one.open(system, keys.as_ref()?)?)))
            .collect();
        self.lookup = self.build_lookup(&self.opened);
        (self.hash, self.stored) = (hash_connections(&stored), stored);
    }

    /// Returns the reason why a connection that differs from the `former` one cannot be used here.
    fn find_trouble(&self, former: &StoredConnections) -> Option<String> {
        let mut changed =
            self.connectors.iter().filter(|(name, _)| self.stored.get(&***name) != former.get(&***name));
        changed.find_map(|(name, connector)| {
            if self.is_locked(name) {
                return Some(explain_lock(name));
            }
            check_settings(connector, &*self.lookup).err().map(|problems| problems.join("; "))
        })
    }

    /// Returns a lookup that prefers the values of these connections to the machine's.
    pub(super) fn build_lookup(&self, opened: &BTreeMap<String, ReferenceValues>) -> SecretLookup {
        let values: ReferenceValues = opened.values().flat_map(Clone::clone).collect();
        let (machine, own_key) = (self.machine.clone(), self.read_key_file());
        Arc::new(move |reference| match reference {
            SEALING_KEY => join_keys(machine(reference), own_key.clone()),
            _ => values.get(reference).cloned().or_else(|| machine(reference)),
        })
    }

    /// Returns true if a connector has all settings that it needs.
    pub fn is_complete(&self, system: &str) -> bool {
        self.connectors.get(system).is_some_and(|one| check_settings(one, &*self.lookup).is_ok())
    }

    pub(super) fn is_locked(&self, system: &str) -> bool {
        self.stored.contains_key(system) && !self.opened.contains_key(system)
    }

    /// Returns the fields of each system. The first call expands the packages, which takes a moment.
    pub(super) fn list_fields(&self) -> &BTreeMap<String, Vec<ConnectionField>> {
        self.fields.get_or_init(|| connections::list_fields(&self.files, self.connectors.values()))
    }

    fn read_key_file(&self) -> Option<String> {
        fs::read_to_string(self.key_file.as_ref()?).ok()
    }

    fn read_key_text(&self) -> Option<String> {
        join_keys((self.machine)(SEALING_KEY), self.read_key_file())
    }

    /// Returns the keys with which connections are sealed. A single node without one makes its own.
    pub(super) fn provide_keys(&self) -> Result<SealingKeys, Refusal> {
        let is_set = (self.machine)(SEALING_KEY).is_some();
        match self.key_file.as_ref().filter(|_| !self.is_shared) {
            _ if is_set => {}
            Some(path) if path.exists() => {}
            Some(path) => create_key(path).map_err(|error| {
                Refusal::Conflict(format!("{} cannot be written: {error}", path.display()))
            })?,
            None => {
                let why = "All nodes need the same key to encrypt keys with. Make one with `openssl rand -hex 32`, and set it as SYNCLINE_SEALING_KEY on each.";
                return Err(Refusal::Conflict(why.to_owned()));
            }
        }
        let keys = SealingKeys::parse(&self.read_key_text().unwrap_or_default());
        keys.map_err(|why| Refusal::Conflict(format!("SYNCLINE_SEALING_KEY or {KEY_FILE} {why}")))
    }
}

/// The variable seals, and the node's own file still opens what was sealed before the variable was set.
fn join_keys(variable: Option<String>, file: Option<String>) -> Option<String> {
    variable.into_iter().chain(file).reduce(|first, second| format!("{first}\n{second}"))
}

/// Writes 256 random bits, durably and as a whole, before anything is sealed with them.
fn create_key(path: &Path) -> io::Result<()> {
    let fresh = path.with_extension("new");
    let mut file = private::create(&fresh)?;
    writeln!(file, "{}", URL_SAFE_NO_PAD.encode(random::<32>()))?;
    file.sync_all()?;
    fs::rename(fresh, path)?;
    path.parent().map_or(Ok(()), |folder| fs::File::open(folder)?.sync_all())
}

fn explain_lock(system: &str) -> String {
    format!(
        "the keys of `{system}` from the console cannot be decrypted: put back {KEY_FILE} in the data directory, or set the SYNCLINE_SEALING_KEY with which they were saved"
    )
}
