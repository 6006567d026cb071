//! Passes the results of polls to ingress, those of reconciliation to the reconciler, lists of records to the syncer, and
//! pages of figures to the tie-out.

use std::sync::{Arc, OnceLock};

use syncline_actors::matching::RECORD_LIST;
use syncline_actors::outbox::OutboxRow;
use syncline_actors::value::Value;
use syncline_host::{POLL, RECONCILE};
use syncline_ingress::Ingress;
use syncline_ingress::poll::PollError;
use syncline_model::builtin::TIE_OUT_RUN;
use syncline_outbox::results::{ResultSink, StoredResult};
use syncline_outbox::{CallSink, WatchSink};

use super::calls::CallRecorder;
use super::findings::FindingRecorder;
use super::reconcile::Reconciler;
use super::sync::Syncer;
use super::tie_out::TieOutRunner;

/// Routes call results to their users, which are set later during start-up.
#[derive(Debug, Default)]
pub struct ResultRouter {
    pub calls: OnceLock<CallRecorder>,
    pub findings: OnceLock<FindingRecorder>,
    pub ingress: OnceLock<Arc<Ingress>>,
    pub reconciler: OnceLock<Arc<Reconciler>>,
    pub syncer: OnceLock<Arc<Syncer>>,
    pub tie_outs: OnceLock<Arc<TieOutRunner>>,
}

#[syncline_macros::async_impl]
impl ResultSink for ResultRouter {
    fn is_for(&self, row: &OutboxRow) -> bool {
        matches!(row.entity.kind(), POLL | RECONCILE | RECORD_LIST | TIE_OUT_RUN)
    }

    fn as_call_sink(&self) -> Option<&dyn CallSink> {
        Some(self.calls.get()?)
    }

    fn as_watch_sink(&self) -> Option<&dyn WatchSink> {
        Some(self.findings.get()?)
    }

    async fn store(&self, row: &OutboxRow, result: &Value) -> StoredResult {
        let (Some(ingress), Some(reconciler), Some(syncer), Some(tie_outs)) =
            (self.ingress.get(), self.reconciler.get(), self.syncer.get(), self.tie_outs.get())
        else {
            return StoredResult::Later("the node has just begun".to_owned());
        };
        if row.entity.kind() == RECONCILE {
            return Box::pin(reconciler.store(&row.entity, &row.effect, result)).await;
        }
        if row.entity.kind() == RECORD_LIST {
            return Box::pin(syncer.store_page(&row.entity, result)).await;
        }
        if row.entity.kind() == TIE_OUT_RUN {
            return Box::pin(tie_outs.store_page(row, result)).await;
        }
        let cursor = row.effect.input.get("cursor").cloned().unwrap_or_default();
        match Box::pin(ingress.store_page_asked_at(row.entity.local_key(), row.since, &cursor, result)).await
        {
            Ok(told) => StoredResult::Replaced(told),
            Err(PollError::Unusable(why)) => StoredResult::Unusable(why),
            Err(PollError::Later(why)) => StoredResult::Later(why),
        }
    }
}
