//! Turns the journal of an entity into a test case.
//!
//! The steps are the recorded messages and answers, with made-up personal data. The expectations are not copied from the journal: they are
//! what the newest version does with those steps, so they hold no real data either, and the case passes as it is written.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_model::builtin::letter::parse_sender;
use syncline_model::decision::{Change, Verdict};
use syncline_model::document::{self, YamlNode};
use syncline_model::entity::State;
use syncline_model::envelope::{Action, Body, Intervention, OutcomeClass};
use syncline_model::people::sender;
use syncline_model::record::Record;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;
use syncline_model::value::mask::Mask;

use super::made_up::MadeUpData;
use super::{CaseRunner, is_fault, with_subscribers};
use crate::process::Process;

pub mod yaml;

/// The keys of a step, in the order in which they are written.
type StepKeys = Vec<(&'static str, Value)>;

/// An entity's history, and what is needed to make a case of it.
#[derive(Debug, Clone, Copy)]
pub struct EntityHistory<'a> {
    /// The version that the entity is on.
    pub own: &'a Process,
    /// The newest version.
    pub newest: &'a Process,
    /// The whole journal, which is not empty.
    pub journal: &'a [Record],
    /// The masked names of all processes.
    pub mask: &'a Mask,
    /// The files of the integration.
    pub files: &'a BTreeMap<String, String>,
}

/// A test file with one case.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HistoryCase {
    /// The case's name.
    pub name: String,
    /// The file's text.
    pub text: String,
    /// The version on which the case fails, if it fails on the entity's own or on the newest.
    pub fails_on: Option<u32>,
    /// The newest version, if the case passes on it.
    pub passes_on: Option<u32>,
    /// The ways in which the case differs from the history.
    pub notes: Vec<String>,
}

/// The effect of one step on the newest version.
struct ReplayedStep {
    status: Arc<str>,
    calls: Vec<(Arc<str>, Value)>,
}

impl EntityHistory<'_> {
    /// Writes the case. That of a stuck entity ends with the message on which it stopped, and expects that it is not stuck.
    ///
    /// # Errors
    /// The history cannot be written as a case.
    pub fn write_case(&self, name: Option<&str>) -> Result<HistoryCase, String> {
        let (journal, is_stuck) = self.cut_at_fault();
        let first = &journal.first().ok_or("the record has no history")?.envelope;
        let mut writer = StepWriter::new(self, journal, first.at);
        let key = writer.made_up.replace_text(first.subject.key());
        let name = name.map_or_else(|| format!("the history of {} {key}", self.newest.name), str::to_owned);
        let steps = journal.iter().flat_map(|record| writer.write_steps(record)).collect::<Vec<_>>();
        let people = writer.made_up.list_people(&self.newest.people);
        let mut head = vec![("process", Value::from(&*self.newest.name))];
        if !people.is_empty() {
            head.push(("people", Value::map(people.into_iter().map(|name| (name, Value::list([]))))));
        }
        let case = [("name", &name), ("key", &key), ("begins", &first.at.to_string())];
        let case = case.map(|(key, text)| (key, Value::from(text.as_str())));

        let mut notes = Vec::new();
        let (file, case_node) = (parse(&yaml::write_map(&head))?, parse(&yaml::write_map(&case))?);
        let process = with_subscribers(&file, self.newest);
        let mut runner = CaseRunner::new(&file, &process, &case_node);
        let steps = replay(&mut runner, steps, &mut notes)?;
        if !is_stuck && runner.state.status != writer.state.status {
            let (found, real) = (&runner.state.status, &writer.state.status);
            notes.push(format!("The case ends in `{found}`, but the record is in `{real}`."));
        }
        if writer.has_left_out {
            notes.push("The calls that update subscribers are left out.".to_owned());
        }
        let mut text = yaml::write_file(&head, &case, &add_expectations(steps, &runner, is_stuck));
        let (fails_on, passes_on) = self.verify(&text)?;
        if is_stuck && fails_on.is_none() {
            notes.push(
                "With made-up data, the case does not stop where the record did: put in what it needs."
                    .to_owned(),
            );
        }
        text.extend(notes.iter().map(|note| format!("# {}\n", note.replace(char::is_control, " "))));
        Ok(HistoryCase { name, text, fails_on, passes_on, notes })
    }

    /// Returns the journal up to the entry since which the entity is stuck, and true if it is.
    fn cut_at_fault(&self) -> (&[Record], bool) {
        let mut state = State::default();
        self.journal.iter().for_each(|record| state.fold(record));
        let is_open_fault = |number: &u64| state.exceptions.get(number).is_some_and(is_fault);
        let faults =
            state.troubles.iter().filter(|trouble| trouble.exception.as_ref().is_some_and(is_open_fault));
        let since = faults.map(|trouble| trouble.first_at).min().filter(|_| state.ending.is_none());
        let stops = |record: &Record| {
            since.is_some_and(|since| record.envelope.at >= since)
                && record
                    .changes
                    .iter()
                    .any(|change| matches!(change, Change::Opened(open) if is_fault(open)))
        };
        self.journal
            .iter()
            .position(stops)
            .map_or((self.journal, false), |last| (&self.journal[..=last], true))
    }

    /// Runs the file as `syncline test` does. Returns the version on which it fails, and the one on which it passes.
    fn verify(&self, text: &str) -> Result<(Option<u32>, Option<u32>), String> {
        let file = parse(text)?;
        if let Some(problem) = super::check(&file, self.newest).iter().next() {
            return Err(format!("a case cannot hold it: {}: {}", problem.path, problem.message));
        }
        let passes = |process: &Process| super::run(&file, process).iter().all(|case| case.failure.is_none());
        if !passes(self.newest) {
            return Ok((Some(self.newest.version), None));
        }
        let fails = self.own.version != self.newest.version && !passes(self.own);
        Ok((fails.then_some(self.own.version), Some(self.newest.version)))
    }
}

fn parse(text: &str) -> Result<YamlNode, String> {
    document::parse("case.yaml", text)
        .map_err(|problem| format!("a case cannot hold it: {}", problem.message))
}

/// Runs the steps, and returns those that apply with their results. `steps` have the numbers of their entries.
fn replay(
    runner: &mut CaseRunner<'_>,
    steps: Vec<(u64, StepKeys)>,
    notes: &mut Vec<String>,
) -> Result<Vec<(StepKeys, ReplayedStep)>, String> {
    let mut taken = Vec::new();
    for (seq, step) in steps {
        match runner.run_step(&parse(&yaml::write_map(&step))?) {
            Ok(()) => taken.push((
                step,
                ReplayedStep { status: runner.state.status.clone(), calls: runner.calls.clone() },
            )),
            // The newest version does not have the problem that a person had to deal with.
            Err(_) if step.iter().any(|(key, _)| *key == "by") => {}
            Err(why) => {
                notes.push(format!("The case ends before entry {seq}: {why}."));
                break;
            }
        }
    }
    Ok(taken)
}

/// Gives each step its `then`. While the fault is not fixed, nobody knows the right data, so only states and the names of calls count.
fn add_expectations(
    steps: Vec<(StepKeys, ReplayedStep)>,
    runner: &CaseRunner<'_>,
    is_stuck: bool,
) -> Vec<StepKeys> {
    let (count, is_unfixed) = (steps.len(), is_stuck && runner.is_stuck());
    let add = |(index, (mut step, result)): (usize, (StepKeys, ReplayedStep))| {
        let is_last = index + 1 == count;
        let inputs = Value::map(result.calls.iter().map(|(name, input)| (&**name, input.clone())));
        let are_distinct =
            inputs.as_map().is_some_and(|all| !all.is_empty() && all.len() == result.calls.len());
        let names = || Value::list(result.calls.iter().map(|(name, _)| Value::from(&**name)));
        let mut then = Vec::new();
        if !(is_last && is_unfixed) {
            then.push(("calls", if are_distinct && !is_unfixed { inputs } else { names() }));
            then.extend((!result.status.is_empty()).then(|| ("state", Value::from(&*result.status))));
        }
        if is_last && !is_unfixed && runner.state.has_begun() {
            then.push(("fields", runner.state.fields.clone()));
        }
        if is_last && (is_stuck || !runner.is_stuck()) {
            then.push(("stuck", Value::Bool(false)));
        }
        step.push(("then", Value::map(then)));
        step
    };
    steps.into_iter().enumerate().map(add).collect()
}

/// Writes the steps of one journal entry after another.
struct StepWriter<'a> {
    process: &'a Process,
    made_up: MadeUpData<'a>,
    /// The real state before the next entry.
    state: State,
    /// The time in the case.
    now: Timestamp,
    /// True if the answer to a call was left out, because the process itself does not make it.
    has_left_out: bool,
}

impl<'a> StepWriter<'a> {
    fn new(history: &EntityHistory<'a>, journal: &[Record], now: Timestamp) -> Self {
        let mut made_up = MadeUpData::new(history.newest, history.mask, history.files);
        for record in journal {
            let body = unwrap_approved(record).0;
            made_up.learn_within(record.envelope.subject.key());
            body.data().into_iter().for_each(|data| made_up.learn_data(body.name(), data));
            match &body {
                Body::Outcome(outcome) => made_up.learn_within(&outcome.detail),
                Body::Intervention(Intervention { action, reason, .. }) => match action {
                    Action::Retry { set: data, .. } | Action::Resolve { result: data, .. } => {
                        made_up.learn_data("", data);
                    }
                    Action::Decide(taken) => {
                        made_up.learn_data("", &Value::map([("note", Value::from(&**reason))]));
                        made_up.learn_data("", &taken.set);
                        made_up.learn_data(&taken.choice, &taken.data);
                    }
                    _ => {}
                },
                _ => {}
            }
            for change in &record.changes {
                match change {
                    Change::Assigned { field, value }
                    | Change::Spliced { field, value, .. }
                    | Change::Written { field, value, .. } => made_up.learn_field(field, value),
                    Change::Emitted(effect) => made_up.learn_data("", &effect.input),
                    _ => {}
                }
            }
        }
        Self { process: history.newest, made_up, state: State::default(), now, has_left_out: false }
    }

    /// Returns the time that has passed before an entry, and its own step.
    fn write_steps(&mut self, record: &Record) -> Vec<(u64, StepKeys)> {
        let (step, is_timer) = (self.write_step(record), matches!(record.envelope.body, Body::Timer(_)));
        self.state.fold(record);
        let passed = record.envelope.at.since(self.now);
        let seconds = passed.as_secs() + u64::from(is_timer && passed.subsec_millis() > 0);
        let wait = (seconds > 0 && (is_timer || step.is_some())).then(|| {
            self.now = self.now.plus(std::time::Duration::from_secs(seconds));
            vec![("wait", Value::from(format_seconds(seconds)))]
        });
        wait.into_iter().chain(step).map(|step| (record.seq, step)).collect()
    }

    fn write_step(&mut self, record: &Record) -> Option<StepKeys> {
        let (body, source) = unwrap_approved(record);
        let mut step = match &body {
            Body::Command(_) | Body::Event(_) if self.process.messages.contains_key(body.name()) => vec![
                ("when", Value::from(body.name())),
                ("from", Value::from(self.name_sender(&record.envelope.id, &source))),
                ("data", self.made_up.replace(body.data()?)),
            ],
            Body::Outcome(outcome) => {
                let name = &self.state.pending.get(&outcome.effect)?.name;
                if !self.process.effects.contains_key(name) {
                    self.has_left_out |= self.process.is_master_data;
                    return None;
                }
                let earlier =
                    self.state.pending.range(..outcome.effect).filter(|(_, effect)| effect.name == *name);
                let nth = i64::try_from(earlier.count() + 1).ok().filter(|nth| *nth > 1);
                let detail = (outcome.class != OutcomeClass::Ok).then_some(&outcome.detail);
                let mut step = vec![
                    ("when", Value::from(format!("{name}.{}", outcome.class.word()))),
                    ("nth", nth.map_or(Value::Null, Value::Int)),
                    ("status", outcome.status.map_or(Value::Null, |status| Value::Int(status.into()))),
                    (
                        "detail",
                        detail.map_or(Value::Null, |detail| self.made_up.replace_sentence(detail).into()),
                    ),
                ];
                step.retain(|(_, value)| !value.is_null());
                // Without the key, a case looks for a default answer.
                step.push(("result", self.made_up.replace(&outcome.result)));
                return Some(step);
            }
            Body::Intervention(by) if !matches!(record.answer.verdict, Verdict::Rejected(_)) => {
                self.write_action(by)?
            }
            _ => return None,
        };
        step.retain(|(_, value)| !value.is_null());
        Some(step)
    }

    fn write_action(&mut self, by: &Intervention) -> Option<StepKeys> {
        let class = ("class", Value::from(self.state.exceptions.get(&by.action.exception()?)?.class.word()));
        let resolve = ("when", Value::from("resolve"));
        let mut step = match &by.action {
            Action::Retry { set, .. } => {
                vec![("when", Value::from("retry")), class, ("set", self.made_up.replace(set))]
            }
            Action::Resolve { result, .. } => vec![resolve, class, ("result", self.made_up.replace(result))],
            Action::SendOn { to, .. } => vec![resolve, class, ("to", Value::from(&**to))],
            Action::Cancel { .. } => vec![resolve, class, ("cancel", Value::Bool(true))],
            Action::Decide(taken) => vec![
                ("decide", Value::from(&*taken.choice)),
                ("set", self.made_up.replace(&taken.set)),
                ("data", self.made_up.replace(&taken.data)),
                (
                    "reason",
                    if by.reason.is_empty() {
                        Value::Null
                    } else {
                        self.made_up.replace_text(&by.reason).into()
                    },
                ),
            ],
            Action::Migrate(_) | Action::Triage { .. } | Action::Agreed(_) => return None,
        };
        step.push(("by", Value::from(self.made_up.name_person(&by.by))));
        Some(step)
    }

    fn name_sender(&mut self, message_id: &str, source: &str) -> String {
        match (parse_sender(message_id), source.split_once(':')) {
            (Some(entity), _) => match entity.split_once('/') {
                Some((kind, key)) => format!("{kind}/{}", self.made_up.replace_text(key)),
                None => entity.to_owned(),
            },
            (None, Some((prefix, person))) => sender::name(prefix, &self.made_up.name_person(person)),
            (None, None) => source.to_owned(),
        }
    }
}

/// Returns the message of an entry and its sender. An approved change is the message that was proposed.
fn unwrap_approved(record: &Record) -> (Body, Arc<str>) {
    match &record.envelope.body {
        Body::Intervention(by @ Intervention { action: Action::Agreed(agreed), .. }) => {
            (agreed.change.to_body(by, 0), agreed.change.find_sender(by))
        }
        body => (body.clone(), record.envelope.source.clone()),
    }
}

/// Formats a duration as a step takes it: `1d2h30s`.
fn format_seconds(seconds: u64) -> String {
    let parts =
        [(seconds / 86_400, "d"), (seconds / 3600 % 24, "h"), (seconds / 60 % 60, "m"), (seconds % 60, "s")];
    let parts = parts.into_iter().filter(|(count, _)| *count > 0);
    parts.map(|(count, unit)| format!("{count}{unit}")).collect::<Vec<_>>().concat()
}

#[cfg(test)]
mod tests;
