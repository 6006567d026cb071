//! A node without a store, whose connectors only read. It polls a source, and runs the real mappings, processes and steps on what it
//! finds, up to the first write of each record. It prints nothing.
//!
//! `connectors check`, the preview of a go-live, the trial of a table and the replay of a sample all use it. Every request leaves through
//! `DryRun::exchange`, which is never reached by an operation that may write.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;

use syncline_connector::contract::OperationDef;
use syncline_connector::step_run::{StepAttempt, StepCall, StepFailure, StepRun, StepTurn};
use syncline_connector::trial::{TrialError, TrialSession};
use syncline_expr::trace::ReadLog;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use crate::Integration;
use crate::files::COMPANY;
use crate::packages::{AdviceSubject, PackageAdvice};

mod description;
mod documents;
mod graphql;
mod plan;
mod requests;
pub(crate) mod sample;
mod trial;
mod unread;

pub use description::{DESCRIBE_OBJECT, DescriptionReport, FieldMisuse};
pub use documents::{DOCUMENTS_MAX, RecentDocuments};
pub use plan::{DocumentEnd, DocumentPlan, DocumentStop, FollowedMessages};
pub use sample::{SAMPLE, SAMPLE_HEAD, SavedSample};
pub use trial::{DraftTrial, NodeReader, OrderScript, REPORTED};
pub use unread::UnreadMember;

/// The year to which [`backdate`] moves the go-live. It is a leap year, so every day exists in it.
const EARLY_YEAR: &str = "2000";

/// Reads the value of a reference such as `env:NAME`.
pub type ReferenceLookup = fn(&str) -> Option<String>;

/// A node without a store, whose connectors only read.
#[derive(Debug)]
pub struct DryRun<'a, L = ReferenceLookup> {
    integration: &'a Integration,
    advice: PackageAdvice,
    /// The time of every decision.
    now: Timestamp,
    /// `None` within a node, and in a replay, which takes its answers from `script`.
    session: Option<TrialSession<'a, L>>,
    node: Option<NodeReader<'a>>,
    script: VecDeque<SampledAnswer>,
    /// The answers since the current document began.
    answers: Vec<SampledAnswer>,
    /// The answers so far by their request, since documents ask for the same taxes and products.
    known: BTreeMap<String, Result<Value, String>>,
    /// The connectors that gave no answer, with the reason. They are not asked again.
    unreachable: BTreeMap<Arc<str>, String>,
    /// The requests that were made or held back, each with the operation that it is a part of.
    requests: Vec<(Arc<str>, StepCall)>,
}

/// The answer to one request.
#[derive(Debug, Clone)]
struct SampledAnswer {
    /// `connector.operation`.
    call: String,
    /// The result, or the reason why it was refused.
    result: Result<Value, String>,
}

/// The reason why an operation has no result.
#[derive(Debug)]
enum CallStop {
    /// A step failed, or the system refused a request.
    Refused(StepFailure),
    /// Its next request, which is named, may write.
    Writes(String),
    /// The system cannot be asked.
    Unreachable(String),
}

impl CallStop {
    fn describe(&self) -> String {
        match self {
            Self::Refused(failure) => failure.describe(&[]),
            Self::Writes(call) => format!(
                "`{call}` may write, so it is not called. If it only reads, give it `idempotency: read`"
            ),
            Self::Unreachable(why) => why.clone(),
        }
    }
}

/// Returns the integration as if it had gone live long ago, so that it leaves out no document for its age. `None` if it has no `since`.
pub fn backdate(integration: &Integration) -> Option<Integration> {
    let company = integration.files.get(COMPANY)?;
    let mut early = company.clone();
    for (at, key) in company.match_indices("since") {
        let rest = &company[at + key.len()..];
        let value = rest.trim_start_matches([':', ' ', '"', '\'']);
        let start = company.len() - value.len();
        if rest[..rest.len() - value.len()].contains(':')
            && value.get(..10).and_then(Timestamp::parse_date).is_some()
        {
            early.replace_range(start..start + EARLY_YEAR.len(), EARLY_YEAR);
        }
    }
    if early == *company {
        return None;
    }
    let mut files = (*integration.files).clone();
    files.insert(COMPANY.to_owned(), early);
    crate::read_in(&files, "", integration.protocols, integration.environment.as_deref()).integration
}

impl<'a, L: Fn(&str) -> Option<String>> DryRun<'a, L> {
    /// Creates a run that reads through `session`.
    pub fn new(integration: &'a Integration, session: TrialSession<'a, L>, now: Timestamp) -> Self {
        Self { session: Some(session), ..Self::without_systems(integration, now) }
    }

    fn without_systems(integration: &'a Integration, now: Timestamp) -> Self {
        Self {
            integration,
            advice: PackageAdvice::new(integration),
            now,
            session: None,
            node: None,
            script: VecDeque::new(),
            answers: Vec::new(),
            known: BTreeMap::new(),
            unreachable: BTreeMap::new(),
            requests: Vec::new(),
        }
    }

    /// Rewords a message, so that it names the user's own files.
    pub fn reword(&self, text: &str, subject: AdviceSubject<'_>) -> String {
        self.advice.reword(text, subject)
    }

    fn find_operation(&self, connector: &str, operation: &str) -> Option<&'a Arc<OperationDef>> {
        self.integration.connectors.get(connector)?.operations.get(operation)
    }

    /// Runs an operation as far as it only reads. `log` notes which members of the answers its expressions read.
    async fn call(
        &mut self,
        (connector, name): (&str, &str),
        input: &Value,
        mut log: Option<&mut ReadLog>,
    ) -> Result<Value, CallStop> {
        let unknown = || CallStop::Unreachable(format!("only a node can call `{connector}.{name}`"));
        let (operation, now) = (self.find_operation(connector, name).ok_or_else(unknown)?, self.now);
        if operation.steps.is_none() {
            let (connector, operation, input) = (connector.into(), operation.clone(), input.clone());
            let call = StepCall { connector, operation, input, path: String::new() };
            let refuse = |reason| CallStop::Refused(StepFailure { path: String::new(), reason, fix: None });
            return self.read(call, name, log).await?.map_err(refuse);
        }
        let (mut run, mut turn) = StepRun::begin_attempt(operation, input, StepAttempt::First, now);
        loop {
            let call = match turn {
                StepTurn::Call(call) => call,
                StepTurn::Done(result) => return Ok(result),
                StepTurn::Failed(failure) => return Err(CallStop::Refused(failure)),
            };
            let answer = self.read(call, name, log.as_deref_mut()).await?;
            turn = match log.as_deref_mut() {
                Some(log) => log.trace(None, || run.answer(answer, now)),
                None => run.answer(answer, now),
            };
        }
    }

    /// Answers one request of the operation `whole`, unless it may write.
    async fn read(
        &mut self,
        call: StepCall,
        whole: &str,
        log: Option<&mut ReadLog>,
    ) -> Result<Result<Value, String>, CallStop> {
        let name = format!("{}.{}", call.connector, call.operation.name);
        self.requests.push((whole.into(), call.clone()));
        if !call.operation.is_read {
            return Err(CallStop::Writes(name));
        }
        if let Some(log) = log {
            let steps =
                call.path.split('.').filter(|step| !step.is_empty() && step.parse::<usize>().is_err());
            let stream = std::iter::once(whole).chain(steps).collect::<Vec<_>>().join(".");
            return self.exchange(&call, Some((log, stream.into()))).await;
        }
        let request = format!("{name} {}", call.input.to_json());
        let result = match (&self.session, self.known.get(&request)) {
            (None, _) if self.node.is_none() => {
                let missing = || CallStop::Unreachable(format!("the sample has no answer to `{name}`"));
                self.script.pop_front_if(|next| next.call == name).ok_or_else(missing)?.result
            }
            (_, Some(known)) => known.clone(),
            (_, None) => {
                let result = self.exchange(&call, None).await?;
                self.known.entry(request).or_insert(result).clone()
            }
        };
        self.answers.push(SampledAnswer { call: name, result: result.clone() });
        Ok(result)
    }

    /// Sends a request that only reads.
    async fn exchange(
        &mut self,
        call: &StepCall,
        mut traced: Option<(&mut ReadLog, Arc<str>)>,
    ) -> Result<Result<Value, String>, CallStop> {
        assert!(call.operation.is_read, "a dry run never writes");
        if let Some(why) = self.unreachable.get(&call.connector) {
            return Err(CallStop::Unreachable(why.clone()));
        }
        if let Some(NodeReader(read)) = self.node {
            return read(call).map_err(CallStop::Unreachable);
        }
        let session = self.session.as_mut().expect("a replay polls no source");
        let mut answer = pin!(session.run(call));
        // A log belongs to its thread, so it is kept only while the request's future is polled.
        let answer = poll_fn(|context| match &mut traced {
            Some((log, stream)) => log.trace(Some(stream.clone()), || answer.as_mut().poll(context)),
            None => answer.as_mut().poll(context),
        });
        answer.await.map_err(|error| {
            let why = match error {
                TrialError::Settings(_) => {
                    let text = self.advice.reword_lines(&error.to_string());
                    let problems: BTreeSet<_> = text.lines().skip(1).map(str::trim).collect();
                    problems.into_iter().collect::<Vec<_>>().join("; ")
                }
                _ => self.advice.reword(&error.to_string(), AdviceSubject::Connector(&call.connector)),
            };
            let why = format!("`{}` cannot be asked: {why}", call.connector);
            self.unreachable.insert(call.connector.clone(), why.clone());
            CallStop::Unreachable(why)
        })
    }
}
