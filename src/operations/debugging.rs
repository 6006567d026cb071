//! The operations for engineers. They show lines, tables and settings of the integration, so their routes need more than a viewer's role.

use syncline_actors::decision::{Exception, ExceptionClass};
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_api::{
    Diagnosis, EvalRequest, Evaluation, MessageOutcome, NewestRetryRequest, OperateDebugging, Principal,
    RecordedCase, Refusal, VersionOffer,
};

use super::{OperationsService, parse_exception_id};

mod case;
mod diagnosis;
mod eval;
mod newest;

#[syncline_macros::async_impl]
impl OperateDebugging for OperationsService {
    async fn diagnose(
        &self,
        who: &Principal,
        id: &EntityId,
        exception: Option<u64>,
    ) -> Result<Diagnosis, Refusal> {
        self.build_diagnosis(who, id, exception).await
    }

    async fn evaluate(&self, who: &Principal, ask: EvalRequest) -> Result<Evaluation, Refusal> {
        self.evaluate_stored(who, ask).await
    }

    async fn write_case(&self, id: &EntityId, name: Option<String>) -> Result<RecordedCase, Refusal> {
        self.build_case(id, name).await
    }

    async fn offer_newest(&self, who: &Principal, exception: &str) -> Result<Option<VersionOffer>, Refusal> {
        let (entity, number) = parse_exception_id(exception)?;
        let state = self.load_state(&entity).await?;
        Ok(state.exceptions.get(&number).and_then(|open| self.build_offer(who, (&entity, &state), open)))
    }

    async fn retry_on_newest(
        &self,
        who: &Principal,
        ask: NewestRetryRequest,
    ) -> Result<MessageOutcome, Refusal> {
        Box::pin(self.move_and_retry(who, ask)).await
    }
}

impl OperationsService {
    /// Runs work that would hold up the messages on a thread of the runtime. It counts as a reader, so that only a few run at once.
    async fn run_apart<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Self) -> T + Send + 'static,
    ) -> Result<T, Refusal> {
        // The thread holds the turn, because it goes on if the caller hangs up.
        let (turn, service) = (self.readers.clone().acquire_owned().await, self.clone());
        let done = tokio::task::spawn_blocking(move || {
            let _turn = turn;
            work(&service)
        });
        done.await.map_err(|error| Refusal::Broken(format!("the evaluation failed: {error}")))
    }
}

/// Returns the exception that stops an entity: one about an expression if there is one.
fn find_fault(state: &State) -> Option<&Exception> {
    let rank =
        |open: &&Exception| (open.class != ExceptionClass::Mapping, open.class == ExceptionClass::Late);
    state.exceptions.values().min_by_key(rank)
}

fn refuse_closed(entity: &EntityId, number: u64) -> Refusal {
    Refusal::NotFound(format!("{entity}#{number} is not open"))
}
