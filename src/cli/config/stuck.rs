//! Says after a deployment how to retry the records that are stuck on the versions before it.

use syncline_api::{ExceptionInfo, Page, RunningIntegration};
use syncline_integration::Integration;

use crate::cli::client::Client;
use crate::cli::output::{note, quote_for_shell};

/// Prints the command for each process that has a new version, and records on which an expression has failed. The deployment has
/// succeeded, so a question that the node does not answer only leaves out the hint.
pub(super) async fn suggest_retries(client: &Client, old: &Integration, new: &Integration) {
    let is_raised = |kind: &&str| {
        let versions = old.catalog.newest(kind).zip(new.catalog.newest(kind));
        versions.is_some_and(|(old, new)| old.version < new.version)
    };
    let raised: Vec<&str> = new.catalog.names().into_iter().filter(is_raised).collect();
    for kind in raised {
        // The files may still wait for an approval.
        let running = client.get::<RunningIntegration>(&["v1", "integration"], &[]).await;
        if !running.is_ok_and(|running| running.hash == new.hash) {
            return;
        }
        let query = [("kind", kind), ("class", "mapping"), ("limit", "2")];
        let Ok(page) = client.get::<Page<ExceptionInfo>>(&["v1", "exceptions"], &query).await else { return };
        let (subject, which) = match &page.items[..] {
            [] => continue,
            [one] => (format!("{} is", one.entity), quote_for_shell(&one.id)),
            _ => (format!("Records of `{kind}` are"), format!("--kind {kind} --class mapping")),
        };
        note(format!(
            "\n{subject} stuck on an older version. To retry on the new one:\n  syncline exceptions retry {which} --newest --reason …"
        ));
    }
}
