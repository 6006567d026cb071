//! Compares what a node starts with to what it ran before, which it remembers outside the store. A restore takes the applied files and the
//! edits back with the data, and with them rights that were withdrawn.

use std::sync::Arc;
use std::time::Duration;

use syncline_actors::activity::DEPLOY;
use syncline_actors::id::EntityId;
use syncline_api::{Operate as _, Principal, Refusal};
use syncline_host::UPKEEP;
use syncline_journal::rollback::{MOVED_MARK, Rollback};
use syncline_tasks::deployment::hash_edits;
use syncline_tasks::rollbacks::FORK_KEY;
use syncline_tasks::upkeep;

use super::OperationsService;
use super::notary::LastRules;
use crate::{store_refusal, to_refusal};

const PAUSE: Duration = Duration::from_secs(1);

impl OperationsService {
    /// Adds to the audit trail that this node runs other files than before, or that the store was moved. Opens an exception if a restore
    /// has changed the rules.
    pub async fn audit_integration(self: Arc<Self>) {
        let (files, edits) = (self.config_hash.clone(), hash_edits(&self.deployments.edits));
        let rules = LastRules { files, edits: Some(edits), at: self.clock.now() };
        let known = self.notary.run(|notary| Ok(notary.read_rules())).await.ok().flatten();
        while let Err(error) = self.compare_rules(known.as_ref(), &rules).await {
            tracing::debug!(%error, "start not compared with the last one yet");
            tokio::time::sleep(PAUSE).await;
        }
        if let Err(error) = self.notary.run(move |notary| notary.save_rules(&rules)).await {
            tracing::warn!(%error, "hash of the integration not saved");
        }
    }

    async fn compare_rules(&self, known: Option<&LastRules>, rules: &LastRules) -> Result<(), Refusal> {
        self.ready().await.map_err(Refusal::Conflict)?;
        let notes = self.journal.notes().await.map_err(|error| store_refusal(&error))?;
        let rollbacks = Rollback::list(&notes).map_err(|error| store_refusal(&error))?;
        if let Some((_, restore)) = rollbacks.last().filter(|(_, last)| last.confirmed.is_none()) {
            self.report_older_rules(restore, known, rules).await?;
        }
        let node = Principal::from(&*self.host().node().to_string());
        if let Some(words) = notes.get(MOVED_MARK) {
            self.journal.set_note(MOVED_MARK, None).await.map_err(|error| store_refusal(&error))?;
            self.audit_action(&node, ("order", words), "the store", "").await;
        }
        if let Some(former) = known.filter(|known| known.files != rules.files) {
            let words = format!("started with integration {} instead of {}", rules.files, former.files);
            self.audit_action(&node, (DEPLOY, &words), "the node", "").await;
        }
        Ok(())
    }

    /// Opens an exception at the first start after a restore, and closes it once the newer rules run again.
    async fn report_older_rules(
        &self,
        restore: &Rollback,
        known: Option<&LastRules>,
        rules: &LastRules,
    ) -> Result<(), Refusal> {
        let make_key = |hash: &str| format!("{FORK_KEY}{}:{hash}", restore.at.0);
        let report = async |key: String, problem: Option<String>| {
            let reported = upkeep::report(&self.router, &key, problem.as_deref(), self.clock.now()).await;
            reported.map_err(|error| to_refusal(&error))
        };
        for key in [Some(&rules.files), rules.edits.as_ref()].into_iter().flatten().map(|hash| make_key(hash))
        {
            let Ok(exception) = EntityId::new(UPKEEP, &key) else { continue };
            if self.router.state(&exception).await.map_err(|error| to_refusal(&error))?.is_some() {
                report(key, None).await?;
            }
        }
        if known.is_some_and(|known| known.at >= restore.at) {
            return Ok(());
        }
        // A new machine knows only its own folder.
        let newer = match known {
            Some(known) => Some(known.files.clone()),
            None => self.notary.run(|notary| Ok(notary.hash_own_files())).await?,
        };
        if let Some(newer) = newer.filter(|newer| *newer != rules.files) {
            let problem = format!(
                "Since the restore, the integration {} runs instead of {newer}. Rights that were withdrawn and rules that were changed \
                 after the backup may be back. Apply the newest files again with `syncline config apply`, or mark this as done if these are right",
                rules.files
            );
            tracing::error!(alarm = true, "{problem}");
            report(make_key(&newer), Some(problem)).await?;
        }
        if let Some(newer) =
            known.and_then(|known| known.edits.as_ref()).filter(|newer| Some(*newer) != rules.edits.as_ref())
        {
            let problem = "The restore has lost mappings that were edited in the console after the backup. Check the list of edits, make \
                 the missing ones again, and mark this as done";
            report(make_key(newer), Some(problem.to_owned())).await?;
        }
        Ok(())
    }
}
