//! Takes steps in their order. It has no I/O: it says which call comes next, and is told the answer.
//!
//! A run is not stored. After a crash or a lost answer a new one begins at the first step, and finds in the system what is done; `lint`
//! refuses a step for which that is not safe. A retry and a restore must begin again anyway. So there is only one way to recover, and
//! `connectors verify` tests it.

use std::sync::Arc;

use syncline_expr::Scope;
use syncline_model::definitions::DataType;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use crate::contract::{OperationDef, StepDef, StepList};
use crate::step_cache::StepCache;

/// A run of steps.
#[derive(Debug, Clone)]
pub struct StepRun {
    /// The operations that have begun, the innermost last.
    frames: Vec<StepFrame>,
    mode: StepMode,
    /// The path of the call that waits for its answer, if it writes.
    writing: Option<String>,
    /// The paths of the calls that have written, or were found to have.
    written: Vec<String>,
    /// The checks that have failed.
    findings: Vec<StepFailure>,
    /// True if an `expect` that does not hold is only a finding.
    is_lenient: bool,
    /// True if a call was skipped.
    has_skipped: bool,
    /// The attempt that it belongs to.
    attempt: StepAttempt,
    /// The calls of steps with `cache` so far; `None` if the run uses no cache.
    cached: Option<Vec<CachedCall>>,
}

/// A call of a step with `cache`. Its answer is kept only if the whole run succeeds, so that a missing record is looked for again.
#[derive(Debug, Clone)]
struct CachedCall {
    cache: Arc<StepCache>,
    input: String,
    answer: CachedAnswer,
}

#[derive(Debug, Clone)]
enum CachedAnswer {
    Reused,
    Awaited,
    New(Value, Timestamp),
}

/// Says whether a run may rely on `known`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StepAttempt {
    /// Its input is recent, and nothing can have been written for it.
    First,
    /// The system may have changed since the input was made, so every step asks it.
    Repeat,
}

/// The purpose of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StepMode {
    /// An operation: the first failure ends it.
    Operation,
    /// A connector's checks: each failure is noted, and the others are still made.
    Checks,
    /// A role's test kit: each operation is one call, also if it has steps.
    Kit,
}

/// The progress within one list of steps.
#[derive(Debug, Clone)]
struct StepFrame {
    list: Arc<StepList>,
    input: Value,
    returns: Option<DataType>,
    /// The values of the steps that were taken, by name.
    values: Value,
    /// The index of the current step.
    at: usize,
    /// The progress within the current step, if it has `each`.
    items: Option<StepItems>,
}

#[derive(Debug, Clone)]
struct StepItems {
    all: Arc<Vec<Value>>,
    at: usize,
    values: Vec<Value>,
}

/// The next thing that a run needs.
#[derive(Debug)]
pub enum StepTurn {
    /// This call is to be made, and its answer passed to [`StepRun::answer`].
    Call(StepCall),
    /// The run has ended with this result.
    Done(Value),
    /// The run has ended early.
    Failed(StepFailure),
}

/// A call that a step makes.
#[derive(Debug, Clone)]
pub struct StepCall {
    /// The connector.
    pub connector: Arc<str>,
    /// The operation.
    pub operation: Arc<OperationDef>,
    /// Its input.
    pub input: Value,
    /// The names of the steps that lead to it, with the numbers of their items: `lines.2.found`. It completes the idempotency key.
    pub path: String,
}

/// The reason why a step failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StepFailure {
    /// The step, as in [`StepCall::path`]; empty if the operation's own input or result is at fault.
    pub path: String,
    /// The reason.
    pub reason: String,
    /// The advice of the outermost step that has one.
    pub fix: Option<Arc<str>>,
}

impl StepRun {
    /// Begins an operation that has steps, and returns the first turn.
    pub fn begin(operation: &OperationDef, input: &Value, now: Timestamp) -> (Self, StepTurn) {
        Self::new(StepMode::Operation).start(operation, input, now)
    }

    /// The same for an attempt that may be the first.
    pub fn begin_attempt(
        operation: &OperationDef,
        input: &Value,
        attempt: StepAttempt,
        now: Timestamp,
    ) -> (Self, StepTurn) {
        Self { attempt, ..Self::new(StepMode::Operation) }.start(operation, input, now)
    }

    /// The same for a run that also reuses the answers of steps with `cache`.
    pub fn begin_cached(
        operation: &OperationDef,
        input: &Value,
        attempt: StepAttempt,
        now: Timestamp,
    ) -> (Self, StepTurn) {
        Self { attempt, cached: Some(Vec::new()), ..Self::new(StepMode::Operation) }
            .start(operation, input, now)
    }

    fn start(mut self, operation: &OperationDef, input: &Value, now: Timestamp) -> (Self, StepTurn) {
        let entered = self.enter(operation, input);
        let turn = self.proceed(entered.err().map(Err), now);
        (self, turn)
    }

    /// Begins an operation whose writes somebody else makes. What it expects in vain is a finding, and does not end it.
    pub fn begin_lenient(operation: &OperationDef, input: &Value, now: Timestamp) -> (Self, StepTurn) {
        Self { is_lenient: true, ..Self::new(StepMode::Operation) }.start(operation, input, now)
    }

    /// Returns true if the last call was reached past an `unless`, which shows that it has not been made.
    pub fn is_known_undone(&self) -> bool {
        self.frames.iter().filter_map(StepFrame::step).any(|step| step.unless.is_some())
    }

    /// Leaves the last call out, as if it were not needed, and returns the next turn.
    pub fn skip(&mut self, now: Timestamp) -> StepTurn {
        (self.writing, self.has_skipped) = (None, true);
        if let Some(frame) = self.frames.last_mut() {
            frame.record(None);
        }
        self.proceed(None, now)
    }

    /// Returns true if a call was left out.
    pub fn has_skipped(&self) -> bool {
        self.has_skipped
    }

    /// Adds a finding about the current step.
    pub fn add_finding(&mut self, reason: String) {
        self.findings.push(StepFailure { path: self.render_path(), reason, fix: None });
    }

    /// Begins checks or a test kit, and returns the first turn.
    pub fn begin_list(list: Arc<StepList>, input: Value, mode: StepMode, now: Timestamp) -> (Self, StepTurn) {
        let mut run = Self::new(mode);
        run.frames.push(StepFrame::new(list, input, None));
        let turn = run.proceed(None, now);
        (run, turn)
    }

    fn new(mode: StepMode) -> Self {
        Self {
            frames: Vec::new(),
            mode,
            writing: None,
            written: Vec::new(),
            findings: Vec::new(),
            is_lenient: false,
            has_skipped: false,
            attempt: StepAttempt::Repeat,
            cached: None,
        }
    }

    /// Takes the result of the last call, or the reason why it was refused, and returns the next turn.
    pub fn answer(&mut self, answer: Result<Value, String>, now: Timestamp) -> StepTurn {
        self.written.extend(self.writing.take().filter(|_| answer.is_ok()));
        if let (Some(call), Ok(result)) = (self.cached.as_mut().and_then(|calls| calls.last_mut()), &answer)
            && matches!(call.answer, CachedAnswer::Awaited)
        {
            call.answer = CachedAnswer::New(result.clone(), now);
        }
        self.proceed(Some(answer), now)
    }

    /// Keeps the new answers of a run that has succeeded. Forgets those that a failed one has used, since they may be its cause.
    fn update_caches(&mut self, is_done: bool) {
        for CachedCall { cache, input, answer } in self.cached.take().unwrap_or_default() {
            match answer {
                CachedAnswer::New(answer, at) if is_done => cache.insert(input, answer, at),
                CachedAnswer::Reused if !is_done => cache.remove(&input),
                _ => {}
            }
        }
    }

    /// Returns the paths of the calls that have written.
    pub fn list_written(&self) -> &[String] {
        &self.written
    }

    /// Returns the checks that have failed.
    pub fn findings(&self) -> &[StepFailure] {
        &self.findings
    }

    fn enter(&mut self, operation: &OperationDef, input: &Value) -> Result<(), String> {
        let input = operation.fit_input(input)?.into_owned();
        self.frames.push(StepFrame::new(
            operation.steps.clone().unwrap_or_default(),
            input,
            operation.returns.clone(),
        ));
        Ok(())
    }

    /// Goes on until a call is needed or the run ends. `answer` is that of the current step.
    fn proceed(&mut self, mut answer: Option<Result<Value, String>>, at: Timestamp) -> StepTurn {
        let now = Value::from(at.to_string());
        loop {
            let advanced = match answer.take() {
                Some(Err(reason)) => Err(reason),
                Some(Ok(result)) => {
                    let Some(frame) = self.frames.last_mut() else {
                        self.update_caches(true);
                        return StepTurn::Done(result);
                    };
                    frame.complete(result, &now, self.is_lenient).map(|unmet| {
                        let finding = |reason| StepFailure { path: String::new(), reason, fix: None };
                        self.findings.extend(unmet.map(finding));
                        StepAdvance::Moved
                    })
                }
                None => self.advance(&now, at),
            };
            match advanced {
                Ok(StepAdvance::Moved) => {}
                Ok(StepAdvance::Answered(result)) => answer = Some(Ok(result)),
                Ok(StepAdvance::Calls(call)) => {
                    self.writing = (!call.operation.is_read).then(|| call.path.clone());
                    return StepTurn::Call(call);
                }
                Err(reason) => {
                    let fix = self.frames.iter().find_map(|frame| frame.step()?.fix.clone());
                    let failure = StepFailure { path: self.render_path(), reason, fix };
                    self.frames.truncate(1);
                    self.update_caches(false);
                    match self
                        .frames
                        .first_mut()
                        .filter(|frame| self.mode == StepMode::Checks && frame.step().is_some())
                    {
                        Some(frame) => frame.record(None),
                        None => return StepTurn::Failed(failure),
                    }
                    self.findings.push(failure);
                }
            }
        }
    }

    fn advance(&mut self, now: &Value, at: Timestamp) -> Result<StepAdvance, String> {
        let frame = self.frames.last_mut().expect("a run that has ended is not advanced");
        let list = frame.list.clone();
        let Some(step) = list.steps.get(frame.at) else {
            let result = frame.build_result(now)?;
            self.frames.pop();
            return Ok(StepAdvance::Answered(result));
        };
        if !frame.select_item(step, now)? {
            return Ok(StepAdvance::Moved);
        }
        let scope = frame.build_scope(now);
        let is_needed = step.when.as_ref().map_or(Ok(true), |when| when.holds(&scope))?;
        if !is_needed || step.unless.as_ref().map_or(Ok(false), |unless| unless.holds(&scope))? {
            frame.record(None);
            return Ok(StepAdvance::Moved);
        }
        let Some(target) = &step.call else { return Ok(StepAdvance::Answered(Value::Null)) };
        let operation = target
            .operation
            .clone()
            .ok_or_else(|| format!("`{}` does not offer its operation", target.connector))?;
        if let Some(known) = step.known.as_ref().filter(|_| self.attempt == StepAttempt::First) {
            let answer = known.eval(&scope).map_err(|why| format!("known: {why}"))?;
            if !answer.is_null() {
                return Ok(StepAdvance::Answered(answer));
            }
        }
        let input = step.input.eval(&scope).map_err(|why| format!("with: {why}"))?;
        if operation.steps.is_some() && self.mode != StepMode::Kit {
            return self.enter(&operation, &input).map(|()| StepAdvance::Moved);
        }
        if let (Some(cache), Some(calls)) = (&step.cache, &mut self.cached) {
            let input = input.to_json();
            let known = cache.get(&input, at);
            let answer = if known.is_some() { CachedAnswer::Reused } else { CachedAnswer::Awaited };
            calls.push(CachedCall { cache: cache.clone(), input, answer });
            if let Some(known) = known {
                return Ok(StepAdvance::Answered(known));
            }
        }
        Ok(StepAdvance::Calls(StepCall {
            connector: target.connector.clone(),
            operation,
            input,
            path: self.render_path(),
        }))
    }

    fn render_path(&self) -> String {
        let render = |frame: &StepFrame| {
            let name = &frame.step()?.name;
            Some(
                frame
                    .items
                    .as_ref()
                    .map_or_else(|| name.to_string(), |items| format!("{name}.{}", items.at + 1)),
            )
        };
        self.frames.iter().filter_map(render).collect::<Vec<_>>().join(".")
    }
}

/// The effect of looking at the current step.
enum StepAdvance {
    /// Another step or item is the current one now.
    Moved,
    /// The current step has this result without a call.
    Answered(Value),
    /// The current step needs this call.
    Calls(StepCall),
}

impl StepFrame {
    fn new(list: Arc<StepList>, input: Value, returns: Option<DataType>) -> Self {
        Self { list, input, returns, values: Value::Map(Arc::default()), at: 0, items: None }
    }

    fn step(&self) -> Option<&StepDef> {
        self.list.steps.get(self.at)
    }

    fn build_scope<'s>(&'s self, now: &'s Value) -> Scope<'s> {
        let scope = Scope::new().with("input", &self.input).with("steps", &self.values).with("now", now);
        match self.items.as_ref().and_then(|items| items.all.get(items.at)) {
            Some(item) => scope.with("item", item),
            None => scope,
        }
    }

    /// Begins the list of a step with `each`. Returns false, and moves to the next step, if no item is left.
    fn select_item(&mut self, step: &StepDef, now: &Value) -> Result<bool, String> {
        let Some(each) = &step.each else { return Ok(true) };
        if self.items.is_none() {
            let Value::List(all) = each.eval(&self.build_scope(now))? else {
                return Err(format!("`{}` is not a list", each.source()));
            };
            self.items = Some(StepItems { all, at: 0, values: Vec::new() });
        }
        let Some(ended) = self.items.take_if(|items| items.at >= items.all.len()) else { return Ok(true) };
        self.record(Some(Value::from(ended.values)));
        Ok(false)
    }

    /// Checks the result of the current step or item, and keeps its value. If `is_lenient`, returns what it expects in vain.
    fn complete(&mut self, result: Value, now: &Value, is_lenient: bool) -> Result<Option<String>, String> {
        let Some(step) = self.step() else { return Ok(None) };
        let mut unmet = None;
        let scope = self.build_scope(now).with("result", &result);
        for (that, otherwise) in &step.expect {
            if !that.holds(&scope)? {
                unmet = Some(that.describe_unmet(otherwise, &scope));
                break;
            }
        }
        if let Some(reason) = unmet.take_if(|_| !is_lenient) {
            return Err(reason);
        }
        let value = step.result.as_ref().map(|tree| tree.eval(&scope)).transpose()?;
        self.record(Some(value.unwrap_or(result)));
        Ok(unmet)
    }

    /// Ends the current step or item; without a value if it was skipped.
    fn record(&mut self, value: Option<Value>) {
        if let Some(items) = &mut self.items {
            items.values.extend(value);
            items.at += 1;
        } else if let (Some(step), Value::Map(values)) = (self.list.steps.get(self.at), &mut self.values) {
            Arc::make_mut(values).insert(step.name.clone().into(), value.unwrap_or_default());
            self.at += 1;
        }
    }

    fn build_result(&self, now: &Value) -> Result<Value, String> {
        let result = self.list.result.as_ref().map(|tree| tree.eval(&self.build_scope(now)));
        let result = result
            .transpose()
            .map_err(|why| format!("result: {why}"))?
            .unwrap_or_else(|| Value::Map(Arc::default()));
        crate::classify::fit_result(self.returns.as_ref(), result)
    }
}

impl StepFailure {
    /// Describes it in a sentence that also names the steps which have written, so that a person knows what exists.
    pub fn describe(&self, written: &[String]) -> String {
        const NAMED_MAX: usize = 6;
        let step = if self.path.is_empty() { String::new() } else { format!("step `{}`: ", self.path) };
        let fix = self.fix.as_ref().map_or_default(|fix| format!(". {}", fix.trim_end_matches('.')));
        let done = match written.len() {
            0 => String::new(),
            1..=NAMED_MAX => format!(" (done before: {})", written.join(", ")),
            all => {
                format!(" (done before: {} and {} more)", written[..NAMED_MAX].join(", "), all - NAMED_MAX)
            }
        };
        format!("{step}{}{fix}{done}", self.reason)
    }
}
