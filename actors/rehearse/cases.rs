//! Runs test cases for a process, written in YAML as given/when/then, without network or real time.
//!
//! `syncline test` uses it for the `*.test.yaml` files beside the processes. The real [`decide`] runs; the file's `answers` stand in for
//! other systems, and time passes only with `wait`.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use syncline_expr::subscription;
use syncline_model::builtin::letter::ENTITY;
use syncline_model::decision::{BusinessKey, Change, Effect, Exception, ExceptionClass, Rejection, Verdict};
use syncline_model::document::{Item, Place, Problem, Reader, YamlKind, YamlNode};
use syncline_model::entity::State;
use syncline_model::envelope::{
    Action, Body, Command, Envelope, Event, Intervention, Outcome, OutcomeClass, TimerFired,
};
use syncline_model::hash::Hash;
use syncline_model::id::{EffectId, EntityId, Epoch};
use syncline_model::money::MoneyAmount;
use syncline_model::ownership::OPERATOR;
use syncline_model::people::People;
use syncline_model::record::Record;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use crate::decide::{decide, decide_rejection};
use crate::process::{MessageDef, Process, parse};

mod choice;
mod form;
#[doc(hidden)]
pub mod history;
pub mod keys;
#[doc(hidden)]
pub mod made_up;

pub use form::check;

/// Start time of a case without `begins`, so that results do not depend on the day of the run.
const BEGIN: Timestamp = Timestamp(1_764_000_000_000);
/// Maximum number of answers in one `run` step; more means that the process loops.
const ANSWERS_MAX: usize = 1_000;
/// Maximum number of timers that fire during one step; more means that one fires far too often.
const TIMERS_MAX: usize = 10_000;

/// The result of a test case.
#[derive(Debug, Clone)]
pub struct CaseResult {
    /// The case's name.
    pub name: String,
    /// Its place in the test file.
    pub place: Place,
    /// Number of steps that were run.
    pub steps: usize,
    /// The first step that failed; `None` if the case passed.
    pub failure: Option<CaseFailure>,
    /// The parts of the process that the case covered.
    pub seen: Coverage,
}

/// Parts of a process that test cases cover, or that none of them covers.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Coverage {
    /// States entered.
    pub states: BTreeSet<Arc<str>>,
    /// Timers fired, by name: `availability.4h`.
    pub timers: BTreeSet<Arc<str>>,
    /// Effects emitted, including compensating ones.
    pub effects: BTreeSet<Arc<str>>,
    /// Milestones missed.
    pub missed: BTreeSet<Arc<str>>,
    /// Choices taken, with their state: `approval: Reject`.
    pub choices: BTreeSet<Arc<str>>,
}

/// A step with an unexpected result.
#[derive(Debug, Clone)]
pub struct CaseFailure {
    /// The step's place in the file.
    pub place: Place,
    /// The step in words, e.g. `when order.confirmed`.
    pub step: String,
    /// The differences, one a line: `- expected` and `+ found`.
    pub differences: Vec<String>,
    /// The open exceptions, each with its class and its sentence. They often say why the step did not go as expected.
    pub exceptions: Vec<String>,
}

/// Returns the name and version of the process under test; `None` if the file does not name it.
pub fn read_subject(file: &YamlNode) -> Option<(String, Option<u32>)> {
    let version = get(file, "version").and_then(|node| match &node.kind {
        YamlKind::Number(text) => text.parse().ok(),
        _ => None,
    });
    text(get(file, "process")?).map(|name| (name.to_owned(), version))
}

/// Runs every case of `file` on `process`. If the file itself has mistakes, runs nothing and returns each of them as a failed case.
pub fn run(file: &YamlNode, process: &Process) -> Vec<CaseResult> {
    let problems = check(file, process);
    if !problems.is_empty() {
        return problems.iter().map(report_problem).collect();
    }
    let process = &with_subscribers(file, process);
    let cases = get(file, "cases").and_then(YamlNode::as_list).unwrap_or_default();
    let mut variants: Vec<(Vec<(&str, bool)>, Process)> = Vec::new();
    let mut results = Vec::new();
    for case in cases {
        let roles = [file, case].into_iter().filter_map(|node| get(node, "roles")).flat_map(entries);
        let roles: Vec<_> = roles.map(|(name, node)| (name, node.kind == YamlKind::Bool(true))).collect();
        if !roles.is_empty() && variants.iter().all(|(known, _)| *known != roles) {
            variants.extend(with_roles(process, &roles).map(|variant| (roles.clone(), variant)));
        }
        let variant = variants.iter().find(|(known, _)| *known == roles);
        results.push(run_case(file, variant.map_or(process, |(_, variant)| variant), case));
    }
    results
}

/// Compiles the process again as if these roles were filled or not, so that a case does not depend on the company's systems.
fn with_roles(process: &Process, roles: &[(&str, bool)]) -> Option<Process> {
    let all = process.tables.definitions();
    let mut definitions = all.underlying.as_deref().unwrap_or(all).clone();
    for (name, is_filled) in roles {
        definitions.assume(name, *is_filled);
    }
    let reader = Reader::with_tables(process.tables.with_definitions(definitions));
    let variant = parse::parse(&reader.read(&process.place.file, &process.text)?, &process.text, &reader)?;
    Some(Process { subscribers: process.subscribers.clone(), people: process.people.clone(), ..variant })
}

/// Returns the process with only the subscribers named in its test file, so that a new system breaks no test. Uses the file's people too,
/// if there are any.
fn with_subscribers(file: &YamlNode, process: &Process) -> Process {
    let reader = Reader::default();
    let people = get(file, "people").map(|_| Arc::new(read_people(file, &reader)));
    let named = get(file, "subscribers").map(entries).into_iter().flatten();
    let read = |(system, node): (&str, &YamlNode)| {
        let item = Item::at(node, format!("subscribers.{system}"), &reader);
        subscription::parse(&process.name, system, "", &item).map(Arc::new)
    };
    let subscribers = named.filter_map(read).collect();
    Process { subscribers, people: people.unwrap_or_else(|| process.people.clone()), ..process.clone() }
}

/// Returns the people named in a test file.
fn read_people(file: &YamlNode, reader: &Reader) -> People {
    let mut people = People::default();
    if let Some(mut top) = Item::root(file, reader).fields() {
        people.add(top.optional_entries("people"));
    }
    people
}

fn report_problem(problem: &Problem) -> CaseResult {
    let fix = problem.fix.iter().map(|fix| format!("fix: {fix}"));
    CaseResult {
        name: "the file".to_owned(),
        place: problem.place.clone(),
        steps: 0,
        failure: Some(CaseFailure {
            place: problem.place.clone(),
            step: "read".to_owned(),
            differences: [format!("{}: {}", problem.path, problem.message)].into_iter().chain(fix).collect(),
            exceptions: Vec::new(),
        }),
        seen: Coverage::default(),
    }
}

fn run_case(file: &YamlNode, process: &Process, case: &YamlNode) -> CaseResult {
    let mut world = CaseRunner::new(file, process, case);
    let mut result = CaseResult {
        name: get(case, "name").and_then(text).unwrap_or("the case has no name").to_owned(),
        place: case.place.clone(),
        steps: 0,
        failure: None,
        seen: Coverage::default(),
    };
    let steps = get(case, "steps").and_then(YamlNode::as_list).unwrap_or_default();
    for step in steps {
        result.steps += 1;
        let mut differences = match world.run_step(step) {
            Ok(()) => Vec::new(),
            Err(problem) => vec![problem],
        };
        if let Some(expected) = get(step, "then").filter(|_| differences.is_empty()) {
            differences = world.compare(expected);
        }
        if !differences.is_empty() {
            let open = world.state.exceptions.values();
            let exceptions = open.map(|open| format!("{}: {}", open.class.word(), open.summary)).collect();
            let place = step.place.clone();
            result.failure = Some(CaseFailure { place, step: describe_step(step), differences, exceptions });
            break;
        }
    }
    result.seen = Coverage { missed: world.state.missed.iter().cloned().collect(), ..world.seen };
    result
}

fn build_body(name: &Arc<str>, def: &MessageDef, data: Value) -> Body {
    let name = name.clone();
    if def.is_command { Body::Command(Command { name, data }) } else { Body::Event(Event { name, data }) }
}

fn describe_step(step: &YamlNode) -> String {
    for key in ["when", "wait", "decide"] {
        if let Some(what) = get(step, key).and_then(|node| text(node)) {
            return format!("{key} {what}");
        }
    }
    "run".to_owned()
}

/// The entity under test, the simulated time, and the results of the last step.
struct CaseRunner<'a> {
    process: &'a Process,
    file: &'a YamlNode,
    subject: EntityId,
    state: State,
    now: Timestamp,
    messages: u64,
    seen: Coverage,
    business_keys: BTreeSet<BusinessKey>,
    // Results of the last step:
    calls: Vec<(Arc<str>, Value)>,
    called_off: Vec<Arc<str>>,
    /// The verdict's word, or `duplicate`.
    verdict: Option<&'static str>,
}

impl<'a> CaseRunner<'a> {
    fn new(file: &'a YamlNode, process: &'a Process, case: &YamlNode) -> Self {
        let key = get(case, "key").and_then(text).unwrap_or("SO-1");
        Self {
            process,
            file,
            subject: EntityId::new(&process.name, key).expect("the form was checked"),
            state: State::default(),
            now: get(case, "begins").and_then(text).and_then(Timestamp::parse_date).unwrap_or(BEGIN),
            messages: 0,
            seen: Coverage::default(),
            business_keys: BTreeSet::new(),
            calls: Vec::new(),
            called_off: Vec::new(),
            verdict: None,
        }
    }

    fn run_step(&mut self, step: &YamlNode) -> Result<(), String> {
        (self.calls, self.called_off, self.verdict) = (Vec::new(), Vec::new(), None);
        if let Some(what) = get(step, "when").and_then(text) {
            self.run_when(what, step)?;
            return self.fire_overdue();
        }
        if let Some(choice) = get(step, "decide").and_then(text) {
            self.take_choice(choice, step)?;
            return self.fire_overdue();
        }
        if get(step, "run").is_some() {
            self.answer_all()?;
            return self.fire_overdue();
        }
        if let Some(wait) = get(step, "wait").and_then(text) {
            let wait = syncline_model::document::parse_duration(wait)
                .map_err(|problem| format!("wait: {problem}"))?;
            return self.wait(wait);
        }
        Err("a step needs `when: MESSAGE`, `when: EFFECT.ok`, `decide: CHOICE`, `run: true` or `wait: 4h`"
            .to_owned())
    }

    fn run_when(&mut self, what: &str, step: &YamlNode) -> Result<(), String> {
        if what == "retry" || what == "resolve" {
            return self.intervene(what, step);
        }
        if let Some((name, def)) = self.process.messages.get_key_value(what) {
            let from = get(step, "from").or_else(|| get(self.file, "from")).and_then(text);
            return self
                .deliver(from.unwrap_or("test"), build_body(name, def, self.message_data(what, step)));
        }
        if let Some((effect, class)) =
            what.rsplit_once('.').and_then(|(e, c)| Some((e, parse_outcome_class(c)?)))
        {
            return self.answer_effect(effect, class, step);
        }
        Err(format!(
            "`{what}` is neither a message of process `{}` nor an effect with .ok, .failed, .dead or .cancelled",
            self.process.name
        ))
    }

    /// Returns the file's default data for a message, overridden by the step's own.
    fn message_data(&self, message: &str, step: &YamlNode) -> Value {
        let default =
            get(self.file, "data").and_then(|data| get(data, message)).map_or(Value::Null, to_value);
        let Some(given) = get(step, "data").map(to_value) else { return default };
        match (default.as_map(), given.as_map()) {
            (Some(default), Some(given)) => {
                let mut all = default.clone();
                all.extend(given.iter().map(|(key, value)| (key.clone(), value.clone())));
                Value::Map(Arc::new(all))
            }
            _ => given,
        }
    }

    fn answer_effect(&mut self, name: &str, class: OutcomeClass, step: &YamlNode) -> Result<(), String> {
        let number =
            |key| get(step, key).and_then(YamlNode::to_plain_text).and_then(|text| text.parse::<u16>().ok());
        let mut waiting = self.state.pending.values().filter(|effect| &*effect.name == name);
        let waiting =
            waiting.nth(usize::from(number("nth").unwrap_or(1)).saturating_sub(1)).map(|effect| effect.id);
        let Some(effect) = waiting else {
            let names: Vec<_> = self.state.pending.values().map(|effect| &*effect.name).collect();
            return Err(format!(
                "effect `{name}` does not wait for an answer; these do: [{}]",
                names.join(", ")
            ));
        };
        let result = match get(step, "result") {
            Some(result) => to_value(result),
            None if class == OutcomeClass::Ok => self.find_default_answer(name)?,
            None => Value::Null,
        };
        let detail = get(step, "detail").and_then(text).unwrap_or_else(|| class.word());
        self.end_effect(effect, (class, number("status")), result, detail)
    }

    fn find_default_answer(&self, name: &str) -> Result<Value, String> {
        let answer = get(self.file, "answers").and_then(|answers| get(answers, name));
        let is_send = self.process.effects.get(name).is_some_and(|def| def.send.is_some());
        if answer.is_none() && is_send {
            return Ok(Value::map(
                [("verdict", Verdict::Applied.word()), ("status", "")].map(|(k, v)| (k, Value::from(v))),
            ));
        }
        let is_plain = self.process.effects.get(name).is_some_and(|def| def.role.is_none());
        let list_reads = || crate::process::check::list_result_reads(self.process, name);
        if answer.is_none() && is_plain && list_reads().is_some_and(|reads| reads.is_empty()) {
            return Ok(Value::Map(Arc::default()));
        }
        answer.map(to_value).ok_or_else(|| format!("nothing answers effect `{name}`: add it under `answers`"))
    }

    fn end_effect(
        &mut self,
        effect: EffectId,
        (class, status): (OutcomeClass, Option<u16>),
        result: Value,
        detail: &str,
    ) -> Result<(), String> {
        self.deliver(
            "delivery",
            Body::Outcome(Outcome { effect, class, result, detail: detail.into(), status, attempts: 1 }),
        )
    }

    fn answer_all(&mut self) -> Result<(), String> {
        for _ in 0..ANSWERS_MAX {
            let Some(effect) = self.state.pending.values().next().cloned() else { return Ok(()) };
            let result = self.find_default_answer(&effect.name)?;
            self.end_effect(effect.id, (OutcomeClass::Ok, None), result, "ok")?;
            self.send_reply(&effect)?;
        }
        Err(format!("after {ANSWERS_MAX} answers there are still pending effects: the process loops"))
    }

    /// Sends the reply of the entity that received a message, if the file defines one.
    fn send_reply(&mut self, asked: &Effect) -> Result<(), String> {
        let replies = get(self.file, "replies").and_then(|replies| get(replies, &asked.name)).and_then(text);
        let Some((name, def)) = replies.and_then(|name| self.process.messages.get_key_value(name)) else {
            return Ok(());
        };
        let from = asked.input.path("to").and_then(Value::as_text).unwrap_or(ENTITY).to_owned();
        let data = get(self.file, "data").and_then(|data| get(data, name)).map_or(Value::Null, to_value);
        self.deliver(&from, build_body(name, def, data))
    }

    /// Fires the timers whose date is already past.
    fn fire_overdue(&mut self) -> Result<(), String> {
        let verdict = self.verdict;
        self.wait(Duration::ZERO)?;
        self.verdict = verdict;
        Ok(())
    }

    fn wait(&mut self, wait: Duration) -> Result<(), String> {
        let until = self.now.plus(wait);
        for fired in 0.. {
            if fired == TIMERS_MAX {
                return Err(format!("{TIMERS_MAX} timers fired in this time, and there are more: wait less"));
            }
            let due = self.state.timers.iter().map(|(name, (token, due))| (*due, name.clone(), *token)).min();
            let Some((due, name, token)) = due.filter(|(due, ..)| *due <= until) else { break };
            self.now = self.now.max(due);
            self.seen.timers.insert(name.clone());
            self.deliver("timer", Body::Timer(TimerFired { name, token }))?;
        }
        self.now = until;
        Ok(())
    }

    fn intervene(&mut self, what: &str, step: &YamlNode) -> Result<(), String> {
        let class = get(step, "class").and_then(text);
        let wanted =
            |word: &str| class.map_or_else(|| word != ExceptionClass::Late.word(), |class| class == word);
        let exception =
            self.state.exceptions.values().rev().find(|e| wanted(e.class.word())).map(|e| e.number);
        let exception = exception.ok_or_else(|| "there is no open exception to decide".to_owned())?;
        let value = |key| get(step, key).map_or(Value::Null, to_value);
        let action = match what {
            "retry" => Action::Retry { exception, set: value("set") },
            _ => match get(step, "to").and_then(text) {
                Some(to) => Action::SendOn { exception, to: to.into() },
                None if get(step, "cancel").is_some() => Action::Cancel { exception },
                None => Action::Resolve { exception, result: value("result") },
            },
        };
        let by = get(step, "by").and_then(text).unwrap_or("tester");
        let body = Body::Intervention(Intervention { by: by.into(), reason: "a test".into(), action });
        self.deliver(OPERATOR, body)
    }

    /// Processes a message as the host does, but without a store. `source` is the name of a system, or the id of the sending entity.
    fn deliver(&mut self, source: &str, body: Body) -> Result<(), String> {
        let sender = source.contains('/').then_some(source);
        self.messages += 1;
        let id = match sender {
            Some(sender) => format!("{}{sender}#{}.0", syncline_model::id::LETTER_PREFIX, self.messages),
            None => format!("m-{}", self.messages),
        };
        let envelope = Envelope {
            id: id.into(),
            source: if sender.is_some() { ENTITY.into() } else { source.into() },
            subject: self.subject.clone(),
            correlation_id: "test".into(),
            causation_id: None,
            traceparent: None,
            time: None,
            at: self.now,
            remember_ms: None,
            body,
            evidence: None,
        };
        let decision = match decide(self.process, &self.state, &envelope) {
            Ok(decision) if decision.business_keys.iter().any(|key| self.business_keys.contains(key)) => {
                self.verdict = Some("duplicate");
                return Ok(());
            }
            Ok(decision) => decision,
            Err(Rejection::Stale) => return Err("nothing waits for it anymore".to_owned()),
            Err(rejection) => decide_rejection(&self.state, rejection),
        };
        self.verdict = Some(decision.answer.verdict.word());
        self.business_keys.extend(decision.business_keys);
        self.note_changes(&decision.changes);
        let (seq, epoch, prev) = (self.state.seq + 1, Epoch(1), Hash::default());
        self.state.fold(&Record {
            seq,
            epoch,
            prev,
            envelope,
            changes: decision.changes,
            answer: decision.answer,
        });
        Ok(())
    }

    fn note_changes(&mut self, changes: &[Change]) {
        for change in changes {
            match change {
                Change::Emitted(effect) | Change::Reissued(effect) => {
                    self.seen.effects.insert(effect.name.clone());
                    self.calls.push((effect.name.clone(), effect.input.clone()));
                }
                Change::CalledOff { effect } => {
                    let name = self
                        .state
                        .pending
                        .get(effect)
                        .map_or_else(|| "".into(), |effect| effect.name.clone());
                    self.called_off.push(name);
                }
                Change::Entered { state } => {
                    self.seen.states.insert(state.clone());
                }
                _ => {}
            }
        }
    }

    // ---- then ----

    fn compare(&self, expected: &YamlNode) -> Vec<String> {
        let mut differences = Vec::new();
        for (key, node) in entries(expected) {
            let want = to_value(node);
            match key {
                "state" => add_differences("state", &want, &Value::from(&*self.state.status), &mut differences),
                "verdict" => {
                    let verdict = self.verdict.unwrap_or("none");
                    add_differences("verdict", &want, &Value::from(verdict), &mut differences);
                }
                "ended" => {
                    let ending = self.state.ending.map_or("not", |ending| ending.word());
                    add_differences("ended", &want, &Value::from(ending), &mut differences);
                }
                "stuck" => add_differences("stuck", &want, &Value::Bool(self.is_stuck()), &mut differences),
                "fields" => add_differences("fields", &want, &self.state.fields, &mut differences),
                "written_by" => self.compare_writers(&want, &mut differences),
                "systems" => self.compare_systems(&want, &mut differences),
                "calls" => self.compare_calls(&want, &mut differences),
                "called_off" => add_differences("called_off", &sort_names(&want), &to_name_list(&self.called_off), &mut differences),
                "reached" => add_differences("reached", &sort_names(&want), &to_name_list(&self.state.reached), &mut differences),
                "missed" => add_differences("missed", &sort_names(&want), &to_name_list(&self.state.missed), &mut differences),
                "exceptions" => self.compare_exceptions(&want, &mut differences),
                other => differences.push(format!(
                    "unknown key `{other}`; `then` has: state, verdict, ended, stuck, fields, written_by, systems, calls, called_off, reached, missed, exceptions"
                )),
            }
        }
        differences
    }

    fn is_stuck(&self) -> bool {
        self.state.exceptions.values().any(is_fault)
    }

    /// Compares who wrote the owned fields.
    fn compare_writers(&self, want: &Value, differences: &mut Vec<String>) {
        let known = self.state.origins.as_ref();
        for (field, want) in want.as_map().into_iter().flatten() {
            let by = known.and_then(|origins| origins.of(field)).map_or("nobody", |known| &*known.by);
            add_differences(&format!("written_by.{field}"), want, &Value::from(by), differences);
        }
    }

    /// Compares the sync status of the record's subscribers.
    fn compare_systems(&self, want: &Value, differences: &mut Vec<String>) {
        let known = self.state.origins.as_ref();
        for (system, want) in want.as_map().into_iter().flatten() {
            let synced = known.and_then(|origins| origins.systems.get(system.as_str()));
            let stand = synced.map_or("not_told", |synced| synced.stand.word());
            add_differences(&format!("systems.{system}"), want, &Value::from(stand), differences);
        }
    }

    /// Compares the effects emitted by the step with `calls`: a list of names, or a map from names to (part of) the input.
    fn compare_calls(&self, want: &Value, differences: &mut Vec<String>) {
        let found: Vec<Arc<str>> = self.calls.iter().map(|(name, _)| name.clone()).collect();
        let Some(inputs) = want.as_map() else {
            return add_differences("calls", &sort_names(want), &to_name_list(&found), differences);
        };
        let wanted: Vec<Arc<str>> = inputs.keys().map(|name| name.as_str().into()).collect();
        add_differences("calls", &to_name_list(&wanted), &to_name_list(&found), differences);
        for (name, input) in inputs {
            if let Some((_, found)) = self.calls.iter().find(|(call, _)| **call == **name) {
                add_differences(&format!("calls.{name}"), input, found, differences);
            }
        }
    }

    /// Compares the open exceptions with `exceptions`, which lists all of them. Each entry may give only some of the values; `summary`
    /// matches a part of the text.
    fn compare_exceptions(&self, want: &Value, differences: &mut Vec<String>) {
        let open: Vec<_> = self.state.exceptions.values().collect();
        let wanted = want.as_list().unwrap_or_default();
        if open.len() != wanted.len() {
            differences.push(format!("- exceptions: {} open", wanted.len()));
            let found: Vec<String> =
                open.iter().map(|e| format!("{} ({})", e.class.word(), e.summary)).collect();
            differences.push(format!("+ exceptions: {} open: {}", open.len(), found.join("; ")));
            return;
        }
        for (index, (want, found)) in wanted.iter().zip(open).enumerate() {
            let text = |key| want.get(key).and_then(Value::as_text);
            let parts = [
                ("class", found.class.word(), false),
                ("owner", &*found.owner, false),
                ("summary", &*found.summary, true),
            ];
            for (key, found, inside) in parts {
                let Some(want) = text(key) else { continue };
                if if inside { !found.contains(want) } else { found != want } {
                    differences.push(format!("- exceptions[{index}].{key}: {want}"));
                    differences.push(format!("+ exceptions[{index}].{key}: {found}"));
                }
            }
        }
    }
}

/// Returns true if an exception is about the process itself: an expression has failed, or a state has no way out.
fn is_fault(exception: &Exception) -> bool {
    matches!(exception.class, ExceptionClass::Mapping | ExceptionClass::Stalled)
}

/// Adds the parts of `want` that are missing in `found`, as lines that begin with `-` and `+`: maps may contain more than expected, lists may
/// not. `path` says where both stand.
pub fn add_differences(path: &str, want: &Value, found: &Value, differences: &mut Vec<String>) {
    match (want, found) {
        (Value::Map(want), Value::Map(inside)) => {
            for (key, want) in want.iter() {
                add_differences(
                    &format!("{path}.{key}"),
                    want,
                    inside.get(key).unwrap_or(&Value::Null),
                    differences,
                );
            }
        }
        (Value::List(want), Value::List(inside)) if want.len() == inside.len() => {
            for (index, (want, found)) in want.iter().zip(inside.iter()).enumerate() {
                add_differences(&format!("{path}[{index}]"), want, found, differences);
            }
        }
        (Value::Text(want), _)
            if MoneyAmount::parse(want).is_some_and(|want| MoneyAmount::from_value(found) == Some(want)) => {}
        _ if want == found => {}
        _ => {
            differences.push(format!("- {path}: {}", want.to_json()));
            differences.push(format!("+ {path}: {}", found.to_json()));
        }
    }
}

fn to_name_list<'n>(names: impl IntoIterator<Item = &'n Arc<str>>) -> Value {
    let mut names: Vec<&Arc<str>> = names.into_iter().collect();
    names.sort();
    Value::list(names.into_iter().map(|name| Value::from(&**name)))
}

fn sort_names(list: &Value) -> Value {
    let mut names: Vec<&str> = list.as_list().unwrap_or_default().iter().filter_map(Value::as_text).collect();
    names.sort_unstable();
    Value::list(names.into_iter().map(Value::from))
}

/// Converts a node to data. A number too long to be exact becomes null, and so differs from any result.
fn to_value(node: &YamlNode) -> Value {
    syncline_expr::reading::to_value(node).unwrap_or_default()
}

fn parse_outcome_class(word: &str) -> Option<OutcomeClass> {
    [OutcomeClass::Ok, OutcomeClass::Failed, OutcomeClass::Dead, OutcomeClass::Cancelled]
        .into_iter()
        .find(|class| class.word() == word)
}

fn entries(node: &YamlNode) -> impl Iterator<Item = (&str, &YamlNode)> {
    let entries = match &node.kind {
        YamlKind::Map(entries) => entries.as_slice(),
        _ => &[],
    };
    entries.iter().map(|(key, node)| (key.text.as_str(), node))
}

fn get<'n>(node: &'n YamlNode, key: &str) -> Option<&'n YamlNode> {
    entries(node).find(|(name, _)| *name == key).map(|(_, node)| node)
}

fn text(node: &YamlNode) -> Option<&str> {
    match &node.kind {
        YamlKind::Text(text) => Some(text),
        _ => None,
    }
}

/// Returns what no test case covers; `syncline test` lists it at the end.
pub fn find_uncovered(process: &Process, results: &[CaseResult]) -> Coverage {
    let less = |all: BTreeSet<Arc<str>>, of: fn(&Coverage) -> &BTreeSet<Arc<str>>| -> BTreeSet<Arc<str>> {
        all.into_iter().filter(|name| !results.iter().any(|result| of(&result.seen).contains(name))).collect()
    };
    let timers = process.states.values().flat_map(|state| &state.timers).map(|timer| timer.name.clone());
    let states = process.states.keys().filter(|name| **name != process.initial).cloned();
    let holds =
        process.states.iter().flat_map(|(name, state)| state.hold.iter().map(move |hold| (name, hold)));
    let choices = holds.flat_map(|(state, hold)| {
        let declared = hold.choices.iter().filter(|choice| !choice.is_implied);
        declared.map(move |choice| format!("{state}: {}", choice.name).into())
    });
    let choices = choices.chain(process.actions.iter().map(|action| action.choice.name.clone()));
    let deadlines = process.milestones.iter().filter(|(_, milestone)| milestone.within.is_some());
    Coverage {
        states: less(states.collect(), |seen| &seen.states),
        timers: less(timers.collect(), |seen| &seen.timers),
        effects: less(process.effects.keys().cloned().collect(), |seen| &seen.effects),
        missed: less(deadlines.map(|(name, _)| name.clone()).collect(), |seen| &seen.missed),
        choices: less(choices.collect(), |seen| &seen.choices),
    }
}
