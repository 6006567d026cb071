//! Tells an entity's journal in the sentences of its `page`, and collects the calls that wrote documents in other systems.
//!
//! The sentences are computed when the history is read. So they cost a message nothing, need no storage, and respect masks.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncline_model::budget::Budget;
use syncline_model::decision::{Change, Effect, Verdict};
use syncline_model::entity::State;
use syncline_model::envelope::{Action, Body, Intervention, OutcomeClass};
use syncline_model::id::EffectId;
use syncline_model::people::sender;
use syncline_model::record::Record;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::{Draft, Payload};
use crate::process::form::{ChoiceAction, REASON};
use crate::process::matching::list_ids;
use crate::process::matching::plan::flatten;
use crate::process::{Process, Trigger};

/// The history of an entity, oldest first.
#[derive(Debug, Default)]
pub struct ToldHistory {
    /// Its sentences.
    pub sentences: Vec<HistorySentence>,
    /// The successful calls of the effects in `page.systems`.
    pub calls: Vec<DocumentCall>,
}

/// One sentence of a history.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HistorySentence {
    /// The time of its journal entry.
    pub at: Timestamp,
    /// The sentence.
    pub text: String,
    /// A person's reason; empty if there is none.
    pub reason: String,
    /// The name of the choice or action, if a person has taken one.
    pub decision: Option<Arc<str>>,
}

/// A call that wrote or read a document in another system.
#[derive(Debug)]
pub struct DocumentCall {
    /// The call.
    pub effect: Effect,
    /// Its result.
    pub result: Value,
    /// The time of that result.
    pub at: Timestamp,
    /// True if the result is a person's word, not the system's.
    pub is_by_hand: bool,
    /// True if its `undo` has succeeded since.
    pub is_undone: bool,
}

/// Tells consecutive journal entries. Each sentence sees the fields as they were after its entry. One that cannot be computed, e.g. because
/// the first entries are missing, is replaced by the name of its message. `name_system` returns the title of a connector.
pub fn tell_history(
    process: &Process,
    records: &[Record],
    name_system: &dyn Fn(&str) -> String,
) -> ToldHistory {
    let mut narrator = Narrator {
        process,
        name_system,
        state: State::default(),
        effects: BTreeMap::new(),
        deferred: BTreeMap::new(),
        history: ToldHistory::default(),
    };
    for record in records {
        let before = if process.is_master_data { narrator.state.fields.clone() } else { Value::Null };
        narrator.remember(record);
        narrator.tell_record(record);
        narrator.tell_edits(record, &before);
    }
    narrator.history
}

struct Narrator<'n> {
    process: &'n Process,
    name_system: &'n dyn Fn(&str) -> String,
    /// Has only fields and status, which need no complete journal.
    state: State,
    effects: BTreeMap<EffectId, &'n Effect>,
    deferred: BTreeMap<&'n str, &'n Body>,
    history: ToldHistory,
}

impl<'n> Narrator<'n> {
    fn remember(&mut self, record: &'n Record) {
        self.state.status = record.answer.status.clone();
        for change in &record.changes {
            match change {
                Change::Assigned { field, value } | Change::Written { field, value, .. } => {
                    self.state.fields.set_path(field, value.clone());
                }
                Change::Spliced { field, at, removed, value } => {
                    self.state.fields.splice(field, *at, *removed, value);
                }
                Change::Migrated { fields, .. } => self.state.fields = fields.clone(),
                Change::Emitted(effect) | Change::Reissued(effect) => {
                    _ = self.effects.insert(effect.id, effect);
                }
                Change::Deferred { id, body } => _ = self.deferred.insert(id, body),
                _ => {}
            }
        }
    }

    fn tell_record(&mut self, record: &Record) {
        let envelope = &record.envelope;
        match (&envelope.body, &record.answer.verdict) {
            (_, Verdict::Rejected(_)) => {}
            (Body::Outcome(outcome), _) => {
                if let Some(effect) = self.effects.get(&outcome.effect).copied() {
                    self.tell_outcome(record, effect, outcome.class, &Payload::from_outcome(outcome));
                }
            }
            (Body::Intervention(by), _) => self.tell_intervention(record, by, ""),
            (body, verdict @ (Verdict::Applied | Verdict::Deferred)) => {
                if let Some(person) = sender::token(&envelope.source) {
                    self.tell_command(record, person, body, "");
                }
                if *verdict == Verdict::Applied {
                    self.tell_message(record, body, &envelope.id);
                }
            }
            _ => {}
        }
        record.changes.iter().for_each(|change| self.tell_change(record, change));
    }

    /// Tells the values of master data that an entry has changed, and the systems that it has linked.
    fn tell_edits(&mut self, record: &Record, before: &Value) {
        if !self.process.is_master_data {
            return;
        }
        let (old, new) = (flatten(self.process, before), flatten(self.process, &self.state.fields));
        let find = |all: &[(String, Value)], path: &str| {
            all.iter()
                .find(|(own, value)| own == path && !value.is_null())
                .map(|(_, value)| value.to_plain_text())
        };
        let mut texts = Vec::new();
        let is_sent = |path: &&String| self.process.subscribers.iter().any(|known| known.is_sent(path));
        for path in old.iter().chain(&new).map(|(path, _)| path).filter(is_sent).collect::<BTreeSet<_>>() {
            let name = path.replace(['.', '_'], " ");
            match (find(&old, path), find(&new, path)) {
                (Some(old), Some(new)) if old != new => texts.push(format!("{name} from “{old}” to “{new}”")),
                (Some(old), None) => texts.push(format!("{name} from “{old}” to nothing")),
                (None, Some(new)) if !before.is_null() => texts.push(format!("{name} to “{new}”")),
                _ => {}
            }
        }
        if !texts.is_empty() {
            let written = record.changes.iter().find_map(|change| match change {
                Change::Written { by, .. } => Some(by),
                _ => None,
            });
            let writer = written.unwrap_or(&record.envelope.source);
            let system =
                self.process.find_subscriber_of(writer).map(|known| (self.name_system)(&known.system));
            let by =
                system.unwrap_or_else(|| sender::token(&record.envelope.source).unwrap_or(writer).to_owned());
            self.add(record, format!("{by} changed {}.", texts.join(", ")), "", None);
        }
        let known: Vec<_> = list_ids(before).collect();
        let linked = list_ids(&self.state.fields).filter(|link| !known.contains(link));
        let linked = linked.map(|(system, id)| format!("Linked to {id} in {}.", (self.name_system)(system)));
        for text in linked.collect::<Vec<_>>() {
            self.add(record, text, "", None);
        }
    }

    fn tell_change(&mut self, record: &Record, change: &Change) {
        match change {
            Change::Resumed { id } => {
                if let Some(body) = self.deferred.remove(&**id) {
                    self.tell_message(record, body, id);
                }
            }
            Change::Resolved { effect, result } => {
                let mut payload = Payload::empty();
                payload.result = result.clone();
                self.tell_outcome(record, effect, OutcomeClass::Ok, &payload);
            }
            Change::Opened(exception) => {
                self.add(record, format!("Sent to the inbox: {}", exception.summary), "", None);
            }
            _ => {}
        }
    }

    fn tell_intervention(&mut self, record: &Record, by: &Intervention, approval: &str) {
        let (did, decision) = match &by.action {
            Action::Decide(taken) => {
                (format!("chose “{}”", self.find_label(&taken.choice)), Some(taken.choice.clone()))
            }
            Action::Retry { .. } => ("tried again".to_owned(), None),
            Action::Resolve { .. } => ("marked a step as done".to_owned(), None),
            Action::SendOn { to, .. } => (format!("continued with “{}”", to_words(to)), None),
            Action::Cancel { .. } => ("cancelled it".to_owned(), None),
            Action::Migrate(_) | Action::Triage { .. } => return,
            Action::Agreed(agreed) => {
                let approval = format!(" Approved by {}.", agreed.approved_by);
                match agreed.change.to_body(by, 0) {
                    Body::Intervention(own) => self.tell_intervention(record, &own, &approval),
                    message => {
                        self.tell_command(record, &by.by, &message, &approval);
                        self.tell_message(record, &message, &record.envelope.id);
                    }
                }
                return;
            }
        };
        self.add(record, format!("{} {did}.{approval}", by.by), &by.reason, decision);
    }

    /// Tells a person's command by the name of its action, if exactly one sends it.
    fn tell_command(&mut self, record: &Record, person: &str, body: &Body, approval: &str) {
        let Body::Command(command) = body else { return };
        let choices = self.process.actions.iter().map(|action| &action.choice);
        let mut sending = choices.filter(
            |choice| matches!(&choice.act, ChoiceAction::Command { name, .. } if *name == command.name),
        );
        let action = sending.next().filter(|_| sending.next().is_none()).map(|choice| choice.name.clone());
        let name = action.as_deref().map_or_else(|| to_words(&command.name), |name| self.find_label(name));
        let reason = command.data.get(REASON).and_then(Value::as_text).unwrap_or_default();
        self.add(record, format!("{person} chose “{name}”.{approval}"), reason, action);
    }

    fn tell_message(&mut self, record: &Record, body: &Body, id: &Arc<str>) {
        self.tell(record, &Trigger::Message(body.name().into()), &Payload::from_message(body, id), None);
    }

    fn tell_outcome(&mut self, record: &Record, effect: &Effect, class: OutcomeClass, payload: &Payload) {
        self.tell(record, &Trigger::Effect(effect.name.clone(), class), payload, Some(effect));
        if class != OutcomeClass::Ok {
            return;
        }
        for call in &mut self.history.calls {
            let undo = self.process.effects.get(&call.effect.name).and_then(|def| def.undo.as_ref());
            call.is_undone |= undo == Some(&effect.name);
        }
        if self.process.page.as_ref().is_some_and(|page| page.systems.contains_key(&effect.name)) {
            self.history.calls.push(DocumentCall {
                effect: effect.clone(),
                result: payload.result.clone(),
                at: record.envelope.at,
                is_by_hand: matches!(record.envelope.body, Body::Intervention(_)),
                is_undone: false,
            });
        }
    }

    fn tell(&mut self, record: &Record, trigger: &Trigger, payload: &Payload, call: Option<&Effect>) {
        let Some((sentence, _)) = self.process.page.as_ref().and_then(|page| page.history.get(trigger))
        else {
            return;
        };
        let input = call.map_or_default(|call| call.input.clone());
        let system = call.map_or_default(|call| Value::from((self.name_system)(&call.connector)));
        let draft = Draft::new(self.process, &self.state, &record.envelope);
        let eval =
            || sentence.eval(&draft.scope(payload).as_scope().with("input", &input).with("system", &system));
        let text = match Budget::TOGETHER.enforce(eval) {
            Ok(Value::Null) => return,
            Ok(text) => text.to_plain_text(),
            Err(_) => format!("Recorded: {}.", to_words(&trigger.word())),
        };
        self.add(record, text, "", None);
    }

    fn find_label(&self, name: &str) -> String {
        let labelled =
            self.process.list_choices().find(|choice| *choice.name == *name && !choice.label.is_empty());
        labelled.map_or(name, |choice| &choice.label).to_owned()
    }

    fn add(&mut self, record: &Record, text: String, reason: &str, decision: Option<Arc<str>>) {
        self.history.sentences.push(HistorySentence {
            at: record.envelope.at,
            text,
            reason: reason.to_owned(),
            decision,
        });
    }
}

fn to_words(name: &str) -> String {
    name.replace(['_', '.'], " ")
}
