//! Makes one attempt of an operation with answers that are given, for test cases. Pure: it has no address, credentials or clock.
//!
//! Requests, steps and the meaning of answers come from the functions that the outbox calls. Retries and batches are the outbox's own.

use syncline_formats::{BodyFormat, FormatKind};
use syncline_model::builtin::blob::BlobRef;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use crate::classify::{
    AnsweredEffect, AttemptResult, UnconfirmedResult, classify, classify_probe, headers_to_value,
    outcome_label,
};
use crate::contract::content::CallContent;
use crate::contract::formula::read_body;
use crate::contract::{BodyTemplate, ConnectorDef, OperationDef, RelativeRequest, RequestTemplate};
use crate::http::wire::WireResponse;
use crate::step_run::{StepAttempt, StepRun, StepTurn};

/// The idempotency key and the correlation id.
const KEY: &str = "test";

/// The words of [`RehearsedEnd::Stopped`].
pub const STOP_WORDS: [&str; 6] = ["failed", "dead", "uncertain", "busy", "throttled", "refused"];

/// An attempt with the answers that its requests get.
#[derive(Debug)]
pub struct CallRehearsal<'a> {
    /// The connector.
    pub connector: &'a ConnectorDef,
    /// One of its operations.
    pub operation: &'a OperationDef,
    /// The input of the operation.
    pub input: Value,
    /// The answers, in order.
    pub answers: Vec<WireResponse>,
    /// True for a repeat: each call that has a probe begins with it, and no answer is `known`.
    pub must_probe: bool,
    /// The time of every step.
    pub now: Timestamp,
}

/// A request that an attempt has made.
#[derive(Debug)]
pub struct RehearsedRequest {
    /// The path of its step; empty if the operation has no steps.
    pub step: String,
    /// Its parts as data: `method`, `path`, `query`, `follow`, `destination`, `key`, `headers` and `body`, as far as it has them.
    pub parts: Value,
    /// Its body as it is sent.
    pub text: String,
}

/// The end of an attempt.
#[derive(Debug)]
pub enum RehearsedEnd {
    /// It succeeded with this result.
    Done(Value),
    /// It did not succeed: one of [`STOP_WORDS`], and the reason.
    Stopped(&'static str, String),
    /// No answer was left for the last request.
    Unanswered,
    /// The next request sends a file by reference, which only a node has.
    NeedsFile,
}

/// The end of one call, after which steps still have their say.
enum RehearsedReply {
    Done(Value),
    Rejected(String),
    /// It was applied, but its result is unreadable or not as expected.
    Spoilt(String),
    /// Its request cannot be built.
    Unmade(String),
}

impl CallRehearsal<'_> {
    /// Returns the reason why the input does not fit the operation's type, if it does not.
    pub fn find_misfit(&self) -> Option<String> {
        self.operation.fit_input(&self.input).err()
    }

    /// Makes the attempt. Returns its requests and its end.
    pub fn run(&self) -> (Vec<RehearsedRequest>, RehearsedEnd) {
        let mut made = Vec::new();
        let (Ok(end) | Err(end)) = if self.operation.steps.is_some() {
            self.run_steps(&mut made)
        } else {
            self.run_single(&mut made)
        };
        (made, end)
    }

    fn run_single(&self, made: &mut Vec<RehearsedRequest>) -> Result<RehearsedEnd, RehearsedEnd> {
        // A process passes money as a value, which a case writes as a text.
        let input = self.operation.fit_input(&self.input);
        Ok(match self.call(self.operation, input.as_deref().unwrap_or(&self.input), "", made)? {
            RehearsedReply::Done(result) => RehearsedEnd::Done(result),
            RehearsedReply::Rejected(why) => RehearsedEnd::Stopped("failed", why),
            RehearsedReply::Spoilt(why) | RehearsedReply::Unmade(why) => RehearsedEnd::Stopped("dead", why),
        })
    }

    fn run_steps(&self, made: &mut Vec<RehearsedRequest>) -> Result<RehearsedEnd, RehearsedEnd> {
        let attempt = if self.must_probe { StepAttempt::Repeat } else { StepAttempt::First };
        let (mut run, mut turn) = StepRun::begin_attempt(self.operation, &self.input, attempt, self.now);
        let mut has_written = false;
        loop {
            let call = match turn {
                StepTurn::Call(call) => call,
                StepTurn::Done(result) => return Ok(RehearsedEnd::Done(result)),
                StepTurn::Failed(failure) => {
                    let word = if has_written { "dead" } else { "failed" };
                    return Ok(RehearsedEnd::Stopped(word, failure.describe(run.list_written())));
                }
            };
            let (answer, is_applied) = match self.call(&call.operation, &call.input, &call.path, made)? {
                RehearsedReply::Done(result) => (Ok(result), true),
                RehearsedReply::Spoilt(why) => (Err(why), true),
                RehearsedReply::Rejected(why) | RehearsedReply::Unmade(why) => (Err(why), false),
            };
            has_written |= is_applied && !call.operation.is_read;
            turn = run.answer(answer, self.now);
        }
    }

    /// Makes a call, after its probe if that is due. An error ends the attempt at once.
    fn call(
        &self,
        operation: &OperationDef,
        input: &Value,
        step: &str,
        made: &mut Vec<RehearsedRequest>,
    ) -> Result<RehearsedReply, RehearsedEnd> {
        let key = if step.is_empty() { KEY.to_owned() } else { format!("{KEY}.{step}") };
        let about = AnsweredEffect { input, key: &key, attempts: 1, now: self.now };
        let (ids, masks) = ([Value::from(&*key), Value::from(KEY)], self.connector.mask_body_secrets());
        let mut probe = operation.probe.as_ref().filter(|_| self.must_probe || operation.ask_first);
        let result = loop {
            let template = probe.map_or(&operation.request, |probe| &probe.request);
            if template.reads_base64() && !BlobRef::find_all(input).is_empty() {
                return Err(RehearsedEnd::NeedsFile);
            }
            let built = match operation.build_request(template, input, ids.each_ref(), &masks) {
                Ok(built) if built.blobs.is_empty() => built,
                Ok(_) => return Err(RehearsedEnd::NeedsFile),
                Err(why) => return Ok(RehearsedReply::Unmade(format!("the call cannot be made: {why}"))),
            };
            made.push(RehearsedRequest::from_built(step, template, built));
            let mut answer = self.answers.get(made.len() - 1).ok_or(RehearsedEnd::Unanswered)?.clone();
            answer.cut = answer.body.len() > self.connector.response_max;
            answer.body.truncate(self.connector.response_max);
            let Some(asked) = probe.take() else { break classify(operation, &answer, &about) };
            if let Some(found) = classify_probe(asked, &answer, &about).into_attempt() {
                break found;
            }
        };
        let word = outcome_label(&result);
        match result {
            AttemptResult::Ok { result, .. } => Ok(RehearsedReply::Done(result)),
            AttemptResult::Failed { detail } => Ok(RehearsedReply::Rejected(detail.to_string())),
            AttemptResult::Unreadable { detail }
            | AttemptResult::Unconfirmed(UnconfirmedResult { detail, .. }) => {
                Ok(RehearsedReply::Spoilt(detail.to_string()))
            }
            AttemptResult::Refused { detail } => Err(RehearsedEnd::Stopped(word, detail.to_string())),
            AttemptResult::Retry(advice) => Err(RehearsedEnd::Stopped(word, advice.detail.to_string())),
        }
    }
}

impl RehearsedRequest {
    fn from_built(step: &str, template: &RequestTemplate, mut built: RelativeRequest) -> Self {
        let form = BodyFormat::of(FormatKind::Form);
        let headers = std::mem::take(&mut built.headers);
        let parse = |format: &BodyFormat, bytes: &[u8]| match read_body(format, bytes, &headers) {
            Ok(read) => read.value,
            Err(_) => Value::from(&*String::from_utf8_lossy(bytes)),
        };
        let method = ("method", Value::from(built.method.as_str()));
        let mut parts = match (&built.content, &built.follow, built.target.split_once('?')) {
            (CallContent::Message { destination, key }, ..) => {
                vec![("destination", Value::from(&**destination)), ("key", Value::from(&**key))]
            }
            (CallContent::Sql(_) | CallContent::Mail(_), ..) => Vec::new(),
            (_, Some(address), _) => vec![method, ("follow", Value::from(&**address))],
            (.., Some((path, query))) => {
                let read = form.read(query.as_bytes(), query.len(), None);
                let query = read.map_or_else(|_| Value::from(query), |read| read.value);
                vec![method, ("path", Value::from(path)), ("query", query)]
            }
            (.., None) => vec![method, ("path", Value::from(&*built.target))],
        };
        parts.push(("headers", headers_to_value(&headers)));
        built.write_content();
        let format = match &template.body {
            BodyTemplate::Formatted(body) => &body.format,
            BodyTemplate::Form(_) => &form,
            _ => BodyFormat::json(),
        };
        parts.extend((!built.body.is_empty()).then(|| ("body", parse(format, &built.body))));
        let text = String::from_utf8_lossy(&built.body).into_owned();
        Self { step: step.to_owned(), parts: Value::map(parts), text }
    }
}
