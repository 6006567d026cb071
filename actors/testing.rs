//! Test support: an entity that processes messages as in the host, without store and network.

use std::time::Duration;

use syncline_model::decision::{Decision, Rejection, Verdict};
use syncline_model::document::Reader;
use syncline_model::entity::State;
use syncline_model::envelope::{
    Action, Body, Command, Envelope, Event, Intervention, Outcome, OutcomeClass, TimerFired,
};
use syncline_model::id::{EntityId, Epoch};
use syncline_model::record::{Hash, Record};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use crate::decide::{decide, decide_rejection, is_stranded};
use crate::process::{Process, check, parse};

/// Compiles a definition and asserts that it has no mistakes.
pub(crate) fn process(text: &str) -> Process {
    let reader = Reader::default();
    let process = reader.read("p.yaml", text).and_then(|node| parse::parse(&node, text, &reader));
    assert!(reader.problems().is_empty(), "{}", reader.problems());
    let process = process.expect("without problems it compiles");
    assert!(check::check(&process).is_empty(), "{:?}", check::check(&process));
    process
}

/// Lists what is wrong with a definition, as `lint` shows it; nothing if it has no mistakes.
pub(crate) fn problems(text: &str) -> String {
    let reader = Reader::default();
    let process = reader.read("p.yaml", text).and_then(|node| parse::parse(&node, text, &reader));
    process.iter().flat_map(check::check).for_each(|problem| reader.note(problem));
    reader.into_problems().to_string()
}

pub(crate) fn json(text: &str) -> Value {
    Value::from_json(text.as_bytes(), 1 << 20).expect("it is JSON")
}

/// An entity with its journal.
#[derive(Debug)]
pub(crate) struct TestEntity {
    pub(crate) subject: EntityId,
    pub(crate) state: State,
    pub(crate) journal: Vec<Record>,
    pub(crate) now: Timestamp,
}

impl TestEntity {
    pub(crate) fn new(process: &Process, key: &str) -> Self {
        let subject = EntityId::new(&process.name, key).expect("a legal key");
        Self { subject, state: State::default(), journal: Vec::new(), now: Timestamp(1_764_000_000_000) }
    }

    pub(crate) fn take(&mut self, process: &Process, body: Body) -> Verdict {
        let id = format!("m-{}", self.journal.len() + 1);
        self.take_from(process, ("test", &id), body)
    }

    /// Processes the message that `source` sends under this id.
    pub(crate) fn take_from(&mut self, process: &Process, (source, id): (&str, &str), body: Body) -> Verdict {
        let envelope = Envelope {
            id: id.into(),
            source: source.into(),
            subject: self.subject.clone(),
            correlation_id: "flow".into(),
            causation_id: None,
            traceparent: None,
            time: None,
            at: self.now,
            remember_ms: None,
            body,
            evidence: None,
        };
        let decision = match decide(process, &self.state, &envelope) {
            Ok(decision) => decision,
            Err(Rejection::Stale) => return Verdict::Rejected(Rejection::Stale),
            Err(rejection) => decide_rejection(&self.state, rejection),
        };
        let Decision { changes, answer, .. } = decision;
        let verdict = answer.verdict.clone();
        let (seq, epoch, prev) = (self.state.seq + 1, Epoch(1), Hash::default());
        let record = Record { seq, epoch, prev, envelope, changes, answer };
        self.state.fold(&record);
        self.journal.push(record);
        assert!(!is_stranded(process, &self.state), "{} waits for nothing: {:?}", self.subject, self.state);
        verdict
    }

    pub(crate) fn event(&mut self, process: &Process, name: &str, data: &str) -> Verdict {
        self.take(process, Body::Event(Event { name: name.into(), data: json(data) }))
    }

    pub(crate) fn command(&mut self, process: &Process, name: &str) -> Verdict {
        self.take(process, Body::Command(Command { name: name.into(), data: json("{}") }))
    }

    /// Answers the pending effect with this name.
    pub(crate) fn answer(
        &mut self,
        process: &Process,
        name: &str,
        class: OutcomeClass,
        result: &str,
    ) -> Verdict {
        let effect = self.state.pending.values().find(|effect| &*effect.name == name);
        let effect = effect.unwrap_or_else(|| panic!("{name} does not wait: {:?}", self.state.pending)).id;
        let (result, detail) = (json(result), class.word().into());
        self.take(
            process,
            Body::Outcome(Outcome { effect, class, result, detail, status: None, attempts: 1 }),
        )
    }

    /// Advances the time and fires the timers that become due.
    pub(crate) fn wait(&mut self, process: &Process, hours: u64) {
        let until = self.now.plus(Duration::from_hours(hours));
        loop {
            let due = self.state.timers.iter().map(|(name, (token, due))| (*due, name.clone(), *token)).min();
            let Some((due, name, token)) = due.filter(|(due, ..)| *due <= until) else { break };
            self.now = self.now.max(due);
            self.take(process, Body::Timer(TimerFired { name, token }));
        }
        self.now = until;
    }

    pub(crate) fn act(&mut self, process: &Process, action: Action) -> Verdict {
        let body = Intervention { by: "ops".into(), reason: "a test".into(), action };
        self.take(process, Body::Intervention(body))
    }
}
