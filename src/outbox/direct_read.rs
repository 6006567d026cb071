//! Reads for a caller who waits for the answer. Nothing is stored or retried, but each call takes its turn in the connector's scheduler.

use std::sync::Arc;
use std::time::Duration;

use syncline_connector::classify::{AnsweredEffect, AttemptResult, classify, outcome_label};
use syncline_connector::client::{CallDeps, CallValues, RequestError};
use syncline_connector::contract::OperationDef;
use syncline_connector::http::wire::WireError;
use syncline_connector::step_run::{StepFailure, StepMode, StepRun, StepTurn};
use syncline_model::value::Value;
use tokio::sync::oneshot;

use crate::context::ConnectorContext;
use crate::control::WorkerControl;
use crate::work::Throttle;

/// Maximum wait for a turn.
const WAIT_MAX: Duration = Duration::from_secs(2);

/// Maximum time for a whole read. Less than the default of `http.request_timeout`, so that the caller learns the reason.
const READ_MAX: Duration = Duration::from_secs(8);

/// The times that checks wait for a turn.
const CHECK_WAITS_MAX: usize = 15;

/// The reason why a read has no result. Its texts may quote the system.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DirectReadError {
    /// The connector is paused, or its limits leave no room. Try again after this time.
    NoTurn(Duration),
    /// The input fits no request, or the system has refused it, with this status.
    Refused(Option<u16>, String),
    /// The system gave no usable answer.
    Unavailable(String),
}

/// The result of one call; `None` if it should be repeated with new credentials.
type ReadAnswer = Result<Option<Value>, DirectReadError>;

/// A call that waits for its turn.
#[derive(Debug)]
pub(super) struct WaitingRead {
    operation: Arc<OperationDef>,
    input: Value,
    /// Tells the caller that the call has started, and where its answer will arrive.
    started: oneshot::Sender<oneshot::Receiver<ReadAnswer>>,
}

/// The health of a connector, as one call has shown it.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct ReadReport {
    /// True if the system answered normally; `None` if it was not called.
    pub(super) sound: Option<bool>,
    pub(super) throttled: Option<Throttle>,
}

/// Runs a read operation, with all its steps.
pub(super) async fn read(
    site: &ConnectorContext,
    control: &WorkerControl,
    operation: &Arc<OperationDef>,
    input: &Value,
) -> Result<Value, DirectReadError> {
    let whole = async {
        if operation.steps.is_none() {
            return call_in_turn(site, control, operation, input).await;
        }
        let (mut run, mut turn) = StepRun::begin(operation, input, site.deps.clock.now());
        loop {
            let result = match turn {
                StepTurn::Call(call) => call_in_turn(site, control, &call.operation, &call.input).await?,
                StepTurn::Done(result) => return Ok(result),
                StepTurn::Failed(failure) => {
                    return Err(DirectReadError::Refused(None, failure.describe(&[])));
                }
            };
            turn = run.answer(Ok(result), site.deps.clock.now());
        }
    };
    let ended = tokio::time::timeout(READ_MAX, whole).await;
    ended.unwrap_or_else(|_elapsed| Err(DirectReadError::Unavailable("it takes too long".to_owned())))
}

/// Runs a connector's checks, and returns what they find. A call that is refused is a finding.
pub(super) async fn check(
    site: &ConnectorContext,
    control: &WorkerControl,
) -> Result<Vec<StepFailure>, DirectReadError> {
    let now = || site.deps.clock.now();
    let (mut run, mut turn) =
        StepRun::begin_list(site.contract.checks.clone(), Value::Null, StepMode::Checks, now());
    let mut waits = 0;
    while let StepTurn::Call(call) = &turn {
        let answer = match call_in_turn(site, control, &call.operation, &call.input).await {
            Err(DirectReadError::NoTurn(_)) if waits < CHECK_WAITS_MAX && !control.is_paused() => {
                waits += 1;
                continue;
            }
            Err(DirectReadError::Refused(_, why)) => Err(why),
            answer => Ok(answer?),
        };
        turn = run.answer(answer, now());
    }
    Ok(run.findings().to_vec())
}

async fn call_in_turn(
    site: &ConnectorContext,
    control: &WorkerControl,
    operation: &Arc<OperationDef>,
    input: &Value,
) -> Result<Value, DirectReadError> {
    for _ in 0..2 {
        let (started, start) = oneshot::channel();
        control.add_read(WaitingRead { operation: operation.clone(), input: input.clone(), started });
        let Ok(Ok(answer)) = tokio::time::timeout(WAIT_MAX, start).await else {
            let pause = control.status().throttled_until.map(|until| until.since(site.deps.clock.now()));
            return Err(DirectReadError::NoTurn(pause.unwrap_or_default().max(WAIT_MAX)));
        };
        let answer =
            answer.await.map_err(|_gone| DirectReadError::Unavailable("the call was cut off".to_owned()));
        if let Some(result) = answer?? {
            return Ok(result);
        }
    }
    Err(DirectReadError::Unavailable("new credentials were refused too".to_owned()))
}

impl WaitingRead {
    /// Returns true if its caller still waits.
    pub(super) fn is_wanted(&self) -> bool {
        !self.started.is_closed()
    }

    /// Makes the call. It keeps its slot until the system has answered, even if the caller leaves.
    pub(super) async fn perform(self, site: Arc<ConnectorContext>) -> ReadReport {
        let (mut report, (reply, answer)) = (ReadReport::default(), oneshot::channel());
        if self.started.send(answer).is_ok() {
            let _ = reply.send(Box::pin(site.make_read(&self.operation, &self.input, &mut report)).await);
        }
        report
    }
}

impl ConnectorContext {
    async fn make_read(
        &self,
        operation: &OperationDef,
        input: &Value,
        report: &mut ReadReport,
    ) -> ReadAnswer {
        use DirectReadError::{NoTurn, Refused, Unavailable};
        assert!(operation.is_read, "only reads are called outside the outbox");
        let key = format!("read-{:016x}", syncline_base::clock::seed());
        let id = Value::from(key.as_str());
        let values = CallValues {
            input,
            key: id.clone(),
            correlation_id: id,
            traceparent: None,
            region: None,
            is_event: false,
        };
        let deps = CallDeps { wire: &*self.deps.wire, blobs: &self.deps.blobs, registries: &self.registries };
        let built =
            self.client.build_call(&operation.request, operation, &operation.name, values, deps).await;
        let (request, token) = built.map_err(|error| match error {
            RequestError::Template(why) => Refused(None, why),
            RequestError::Unavailable(error) => {
                self.weigh_unsent(operation, &error);
                Unavailable(error.to_string())
            }
        })?;
        let started_at = self.deps.clock.now();
        report.sound = Some(false);
        let answer = self.exchange(request).await.map_err(|error| {
            self.observe(
                &operation.name,
                if matches!(error, WireError::Lost(_)) { "lost" } else { "unsent" },
                started_at,
            );
            Unavailable(error.to_string())
        })?;
        let now = self.deps.clock.now();
        let result = classify(operation, &answer, &AnsweredEffect { input, key: &key, attempts: 1, now });
        self.observe(&operation.name, outcome_label(&result), started_at);
        self.weigh_key(None, (operation, started_at), &answer, &result);
        report.sound = Some(!matches!(result, AttemptResult::Refused { .. } | AttemptResult::Retry(_)));
        match result {
            AttemptResult::Ok { result, .. } => Ok(Some(result)),
            AttemptResult::Failed { detail } => Err(Refused(Some(answer.status), detail.to_string())),
            AttemptResult::Refused { .. } if self.authority.can_renew() => {
                self.authority.discard(token, &answer.headers).await;
                Ok(None)
            }
            AttemptResult::Retry(advice) if advice.throttled => {
                report.throttled = Some(Throttle { until: advice.not_before });
                Err(NoTurn(advice.not_before.map_or(WAIT_MAX, |until| until.since(now))))
            }
            AttemptResult::Retry(advice) => Err(Unavailable(advice.detail.to_string())),
            AttemptResult::Unconfirmed(found) => Err(Unavailable(found.detail.to_string())),
            AttemptResult::Refused { detail } | AttemptResult::Unreadable { detail } => {
                Err(Unavailable(detail.to_string()))
            }
        }
    }
}
