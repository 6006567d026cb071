//! Manual calls that belong together: the steps of an operation, a connector's checks, and the test kit of a role.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use syncline_base::clock;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::{TrialDeps, TrialError, build_from, open_client};
use crate::classify::{AnsweredEffect, AttemptResult, classify, classify_probe};
use crate::client::{ConnectorClient, RequestError};
use crate::contract::{ConnectorAuth, ConnectorDef, Idempotency, OperationDef, RoleKit, UncertaintyPolicy};
use crate::step_run::{StepAttempt, StepCall, StepFailure, StepMode, StepRun, StepTurn};

/// Maximum number of attempts of a call that the system has not applied.
const ATTEMPTS_MAX: u32 = 4;
/// Maximum wait between two of them.
const WAIT_MAX: Duration = Duration::from_secs(70);

/// Calls outside the outbox, which share their credentials and keep the connectors' rates. Nothing is stored.
#[derive(Debug)]
pub struct TrialSession<'a, L> {
    connectors: &'a BTreeMap<Arc<str>, ConnectorDef>,
    deps: TrialDeps<'a, L>,
    clients: BTreeMap<Arc<str>, Arc<ConnectorClient>>,
    /// The times of the calls so far.
    sent_at: Vec<Timestamp>,
}

/// An operation that a test kit has tried.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VerifiedStep {
    /// The step of the kit.
    pub step: String,
    /// The operation.
    pub operation: Arc<str>,
    /// The number of answers that were dropped.
    pub lost: usize,
    /// True if it was repeated with the same result.
    pub is_repeated: bool,
}

/// The writes of one operation whose answers were dropped: path, input and result.
type LostWrites = Vec<(String, Value, Value)>;

/// The end of one pass through an operation.
enum TrialPass {
    Done(Value),
    /// An answer was dropped. The next pass can rely on the system after this time.
    Lost(Duration),
    Failed(String),
}

impl<'a, L: Fn(&str) -> Option<String>> TrialSession<'a, L> {
    /// Creates a session. It signs in to a connector at the first call.
    pub fn new(connectors: &'a BTreeMap<Arc<str>, ConnectorDef>, deps: TrialDeps<'a, L>) -> Self {
        Self { connectors, deps, clients: BTreeMap::new(), sent_at: Vec::new() }
    }

    /// Runs an operation once under a new key. The inner error is the reason why it failed.
    ///
    /// # Errors
    /// If a setting is missing, or the system does not answer.
    pub async fn run(&mut self, call: &StepCall) -> Result<Result<Value, String>, TrialError> {
        let key = format!("trial-{:016x}", clock::seed());
        Ok(match self.pass(call, &key, None).await? {
            TrialPass::Done(result) => Ok(result),
            TrialPass::Failed(reason) => Err(reason),
            TrialPass::Lost(_) => unreachable!("no answer is dropped without a list of them"),
        })
    }

    /// Makes all checks of a connector, and returns those that fail.
    ///
    /// # Errors
    /// Those of [`TrialSession::run`], and refused credentials.
    pub async fn check(&mut self, contract: &ConnectorDef) -> Result<Vec<StepFailure>, TrialError> {
        let (mut run, mut turn) = StepRun::begin_list(
            contract.checks.clone(),
            Value::Null,
            StepMode::Checks,
            self.deps.clock.now(),
        );
        while let StepTurn::Call(call) = turn {
            let answer = self.run(&call).await?;
            turn = run.answer(answer, self.deps.clock.now());
        }
        Ok(run.findings().to_vec())
    }

    /// Runs a test kit. The answer of each write is dropped once, and each operation that writes is repeated; a call that would be applied
    /// twice is not made. `see` is told of each operation that has passed. Returns the failure that ended the kit, if one did.
    ///
    /// # Errors
    /// Those of [`TrialSession::check`].
    pub async fn verify(
        &mut self,
        kit: &RoleKit,
        sample: Value,
        mut see: impl FnMut(VerifiedStep),
    ) -> Result<Option<StepFailure>, TrialError> {
        let (mut run, mut turn) =
            StepRun::begin_list(kit.steps.clone(), sample, StepMode::Kit, self.deps.clock.now());
        loop {
            let call = match turn {
                StepTurn::Call(call) => call,
                StepTurn::Done(_) => return Ok(None),
                StepTurn::Failed(failure) => return Ok(Some(failure)),
            };
            let (answer, passed) = self.run_disturbed(&call).await?;
            let step = call.path.split('.').next().unwrap_or_default();
            if answer.is_err() && kit.may_fail.iter().any(|name| name == step) {
                turn = run.skip(self.deps.clock.now());
                continue;
            }
            turn = run.answer(answer, self.deps.clock.now());
            if !matches!(&turn, StepTurn::Failed(failure) if failure.path == call.path) {
                see(passed);
            }
        }
    }

    /// Runs an operation as a test kit does: if it writes and may be repeated, with lost answers and a repeat.
    ///
    /// # Errors
    /// Those of [`TrialSession::check`].
    #[doc(hidden)]
    pub async fn run_disturbed(
        &mut self,
        call: &StepCall,
    ) -> Result<(Result<Value, String>, VerifiedStep), TrialError> {
        let is_repeated = !call.operation.is_read && call.operation.uncertain != UncertaintyPolicy::Hold;
        let mut lost = LostWrites::new();
        let answer = if is_repeated { self.disturb(call, &mut lost).await? } else { self.run(call).await? };
        let (step, operation) = (call.path.clone(), call.operation.name.clone());
        Ok((answer, VerifiedStep { step, operation, lost: lost.len(), is_repeated }))
    }

    /// Runs an operation until it ends with no answer dropped, and then once more.
    async fn disturb(
        &mut self,
        call: &StepCall,
        lost: &mut LostWrites,
    ) -> Result<Result<Value, String>, TrialError> {
        let key = format!("trial-{:016x}", clock::seed());
        let mut first = None;
        loop {
            match (self.pass(call, &key, Some(lost)).await?, &first) {
                (TrialPass::Lost(wait), None) => tokio::time::sleep(wait).await,
                (TrialPass::Done(result), None) => first = Some(result),
                (TrialPass::Done(result), Some(first)) if result == *first => return Ok(Ok(result)),
                (TrialPass::Done(result), Some(first)) => {
                    return Ok(Err(format!(
                        "a repeat returns {}, and not {}",
                        result.preview(200),
                        first.preview(200)
                    )));
                }
                (TrialPass::Lost(_), Some(_)) => {
                    return Ok(Err("a repeat writes something that the first call did not".to_owned()));
                }
                (TrialPass::Failed(reason), Some(_)) => {
                    return Ok(Err(format!("when it is repeated: {reason}")));
                }
                (TrialPass::Failed(reason), None) => {
                    let after =
                        lost.last().map(|(path, ..)| format!("after the answer of `{path}` was lost: "));
                    return Ok(Err(after.unwrap_or_default() + &reason));
                }
            }
        }
    }

    /// Goes through an operation from its first step. With `lost`, it stops after the first write that is not listed there.
    async fn pass(
        &mut self,
        whole: &StepCall,
        key: &str,
        mut lost: Option<&mut LostWrites>,
    ) -> Result<TrialPass, TrialError> {
        let is_repeat = lost.as_ref().is_some_and(|lost| !lost.is_empty());
        let (mut run, mut turn) = match whole.operation.steps {
            Some(_) => {
                let attempt = if is_repeat { StepAttempt::Repeat } else { StepAttempt::First };
                let (run, turn) =
                    StepRun::begin_attempt(&whole.operation, &whole.input, attempt, self.deps.clock.now());
                (Some(run), turn)
            }
            None => {
                (None, StepTurn::Call(StepCall { path: whole.operation.name.to_string(), ..whole.clone() }))
            }
        };
        loop {
            let call = match turn {
                StepTurn::Call(call) => call,
                StepTurn::Done(result) => return Ok(TrialPass::Done(result)),
                StepTurn::Failed(failure) => {
                    return Ok(TrialPass::Failed(
                        failure.describe(run.as_ref().map_or(&[], StepRun::list_written)),
                    ));
                }
            };
            let (key, operation) = (format!("{key}.{}", call.path), &*call.operation);
            let found = if is_repeat || operation.ask_first {
                self.exchange(&call, &key, true).await?
            } else {
                Ok(None)
            };
            let earlier = lost
                .iter()
                .flat_map(|lost| lost.iter())
                .find(|(path, input, _)| *path == call.path && *input == call.input);
            let earlier = earlier.map(|(.., result)| result.clone());
            let answer = match found {
                Ok(Some(result)) => Ok(result),
                Err(reason) => Err(reason),
                Ok(None) if earlier.is_some() && operation.idempotency == Idempotency::None => Err(
                    "it would be applied twice: its probe or `unless` does not find what the first call did"
                        .to_owned(),
                ),
                Ok(None) => match (
                    self.exchange(&call, &key, false).await?.map(Option::unwrap_or_default),
                    earlier,
                    &mut lost,
                ) {
                    (Ok(result), None, Some(lost)) if !operation.is_read => {
                        lost.push((call.path.clone(), call.input.clone(), result));
                        return Ok(TrialPass::Lost(
                            operation.probe.as_ref().map_or_default(|probe| probe.after),
                        ));
                    }
                    (Ok(result), Some(earlier), _)
                        if operation.idempotency == Idempotency::Header && result != earlier =>
                    {
                        Err("the system does not honour the idempotency key: a repeat has another result"
                            .to_owned())
                    }
                    (answer, ..) => answer,
                },
            };
            turn = match (&mut run, answer) {
                (Some(run), answer) => run.answer(answer, self.deps.clock.now()),
                (None, answer) => return Ok(answer.map_or_else(TrialPass::Failed, TrialPass::Done)),
            };
        }
    }

    /// Makes a call or its probe, and tries again while the system has certainly not applied it. There is no result if a probe finds
    /// nothing, or the operation has none.
    async fn exchange(
        &mut self,
        call: &StepCall,
        key: &str,
        is_probe: bool,
    ) -> Result<Result<Option<Value>, String>, TrialError> {
        let operation: &OperationDef = &call.operation;
        let probe = operation.probe.as_ref().filter(|_| is_probe);
        if is_probe && probe.is_none() {
            return Ok(Ok(None));
        }
        let client = self.open(&call.connector)?;
        if probe.is_none() {
            client.contract.check_unwatched(operation).map_err(TrialError::Request)?;
        }
        let template = probe.map_or(&operation.request, |probe| &probe.request);
        let mut attempts = 0;
        loop {
            attempts += 1;
            let request =
                match build_from(template, operation, (&call.input, key), &client.authority.extras().body) {
                    Ok(request) => request,
                    Err(error) => return Ok(Err(error.to_string())),
                };
            self.keep_rate(&client.contract).await;
            let (signed, token) = match client
                .sign_call(request, None, operation, &operation.name, self.deps.wire)
                .await
            {
                Ok(signed) => signed,
                Err(RequestError::Template(why)) => return Ok(Err(why)),
                Err(RequestError::Unavailable(error)) => return Err(TrialError::NoAnswer(error.to_string())),
            };
            let answer = client.send(signed, self.deps.wire, drop).await;
            let answer =
                answer.map_err(|error| TrialError::NoAnswer(format!("`{}`: {error}", operation.name)))?;
            let about = AnsweredEffect { input: &call.input, key, attempts, now: self.deps.clock.now() };
            let result = match probe {
                Some(probe) => classify_probe(probe, &answer, &about).into_attempt(),
                None => Some(classify(operation, &answer, &about)),
            };
            match result {
                None => return Ok(Ok(None)),
                Some(AttemptResult::Ok { result, .. }) => return Ok(Ok(Some(result))),
                Some(AttemptResult::Failed { detail } | AttemptResult::Unreadable { detail }) => {
                    return Ok(Err(detail.to_string()));
                }
                Some(AttemptResult::Unconfirmed(unconfirmed)) => {
                    return Ok(Err(unconfirmed.detail.to_string()));
                }
                Some(AttemptResult::Refused { .. }) if attempts == 1 && client.authority.can_renew() => {
                    client.authority.discard(token, &answer.headers).await;
                }
                Some(AttemptResult::Refused { detail }) => {
                    return Err(TrialError::NoAnswer(format!("the credentials were refused: {detail}")));
                }
                Some(AttemptResult::Retry(retry))
                    if attempts < ATTEMPTS_MAX && (!retry.uncertain || operation.is_read) =>
                {
                    let wait = retry
                        .not_before
                        .map_or(Duration::from_millis(250) * attempts, |at| at.since(about.now));
                    tokio::time::sleep(wait.min(WAIT_MAX)).await;
                }
                Some(AttemptResult::Retry(retry)) if retry.uncertain && !operation.is_read => {
                    return Ok(Err(format!("it may have been applied: {}", retry.detail)));
                }
                Some(AttemptResult::Retry(retry)) => return Ok(Err(retry.detail.to_string())),
            }
        }
    }

    fn open(&mut self, name: &Arc<str>) -> Result<Arc<ConnectorClient>, TrialError> {
        if let Some(client) = self.clients.get(name) {
            return Ok(client.clone());
        }
        let contract = self
            .connectors
            .get(name)
            .ok_or_else(|| TrialError::Request(format!("there is no connector `{name}`")))?;
        if matches!(contract.auth, ConnectorAuth::AuthorizationCode(_)) {
            return Err(TrialError::NeedsPerson(name.clone()));
        }
        let client = Arc::new(open_client(contract, &self.deps)?);
        self.clients.insert(name.clone(), client.clone());
        Ok(client)
    }

    /// Waits until the connector's rate allows another call.
    async fn keep_rate(&mut self, contract: &ConnectorDef) {
        if let Some(rate) = contract.rate
            && let Some(earlier) = self.sent_at.iter().rev().nth(rate.burst.saturating_sub(1) as usize)
        {
            let due = earlier.plus(rate.per * rate.burst / rate.calls);
            tokio::time::sleep(due.since(self.deps.clock.now())).await;
        }
        self.sent_at.push(self.deps.clock.now());
    }
}
