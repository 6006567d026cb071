//! `syncline store verify-archive`. It reads the archive itself, and needs no node.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use syncline_archive::{ArchiveObjects, ArchiveReport, ArchiveVerifier};
use syncline_audit::AuditPublicKey;
use syncline_journal::Error;
use syncline_journal::redb::StoreFile;

use super::{
    CliError, Printer, ProgressLine, SettingsOptions, find_store, run_quietly, to_failure, to_node_failure,
};
use crate::cli::run::load_integration;

/// The archive that is meant, and the keys that may have signed it.
#[derive(Debug, clap::Args)]
pub(in crate::cli) struct ArchiveOptions {
    /// A public key to trust, instead of those in the settings. May be repeated.
    #[arg(long, value_name = "FILE")]
    key: Vec<PathBuf>,
    #[command(flatten)]
    settings: SettingsOptions,
}

impl ArchiveOptions {
    fn open(&self) -> Result<(Arc<dyn ArchiveObjects>, Vec<AuditPublicKey>), CliError> {
        let settings = self.settings.load()?;
        let integration =
            settings.archive.connector.as_ref().map(|_| load_integration(&settings)).transpose()?;
        let objects = syncline_node::open_archive(&settings, integration.as_ref());
        let objects = objects.map_err(|error| to_node_failure(&error))?;
        let keys = if self.key.is_empty() {
            syncline_node::list_trusted_keys(&settings)
        } else {
            self.key
                .iter()
                .map(|path| read_key(path).map_err(|why| format!("{}: {why}", path.display())))
                .collect()
        };
        Ok((objects, keys.map_err(CliError::input)?))
    }

    pub(super) async fn verify(&self, store: Option<&Path>, out: Printer) -> Result<(), CliError> {
        let ((objects, keys), path) = (self.open()?, store.map(find_store).transpose()?);
        let progress = ProgressLine::start("checking the archive");
        let store = path.map(|path| run_quietly(|| StoreFile::open(&path))).transpose()?;
        let report = ArchiveVerifier::new(&*objects, &keys).verify(store.as_ref()).await;
        drop(progress);
        print_report(report, out)
    }
}

fn read_key(path: &Path) -> Result<AuditPublicKey, String> {
    let file = std::fs::read(path).map_err(|error| error.to_string())?;
    AuditPublicKey::from_pem(&file).map_err(|error| error.to_string())
}

fn print_report(report: Result<ArchiveReport, Error>, out: Printer) -> Result<(), CliError> {
    let report = report.map_err(|error| match error {
        Error::Unavailable(why) | Error::Corrupt(why) => CliError::general(why),
        other => to_failure(&other),
    })?;
    if report.heads == 0 && report.problems.is_empty() {
        return Err(CliError::general("the archive is empty")
            .fix("if it should not be, check `[archive]` and its disk"));
    }
    out.print_value(&report, |report| {
        let problems =
            if report.problems.is_empty() { "none".to_owned() } else { report.problems.join("\n") };
        let facts = [
            ("last head", format!("{}, signed at {}", report.heads, report.signed_at)),
            ("sha256", report.sha256.clone()),
            ("entities", report.entities.to_string()),
            ("after a confirmed restore", report.restored.join("\n")),
            ("problems", problems),
        ];
        out.render_facts(facts.into_iter().filter(|(_, text)| !text.is_empty()))
    })?;
    if report.problems.is_empty() { Ok(()) } else { Err(CliError::Reported) }
}
