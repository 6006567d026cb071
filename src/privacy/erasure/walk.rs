//! Visits every part of a record or a state that can hold business data. The matches are exhaustive, so a new variant must be judged here.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_actors::blob::BlobRef;
use syncline_actors::decision::{Change, Effect, Exception, Rejection, Verdict};
use syncline_actors::entity::State;
use syncline_actors::envelope::{Action, Body, Evidence, ProposedChange};
use syncline_actors::record::Record;
use syncline_actors::triage::TriageChange;
use syncline_actors::value::Value;

/// A part that can be read and replaced.
pub(super) enum DataPart<'p> {
    /// The field at a dotted path; all fields if that is empty.
    Field(&'p str, &'p mut Value),
    /// Data in the shape of another system or message.
    Data(&'p mut Value),
    /// A sentence.
    Text(&'p mut Arc<str>),
    Id(&'p mut Arc<str>),
    Evidence(&'p mut Option<Evidence>),
}

/// Calls a function for each part.
pub(super) struct PartWalker<F>(F);

impl<F: FnMut(DataPart<'_>)> PartWalker<F> {
    pub(super) fn new(see: F) -> Self {
        Self(see)
    }

    pub(super) fn walk_record(&mut self, record: &mut Record) {
        let envelope = &mut record.envelope;
        for id in
            [&mut envelope.id, &mut envelope.correlation_id].into_iter().chain(&mut envelope.causation_id)
        {
            self.0(DataPart::Id(id));
        }
        self.0(DataPart::Evidence(&mut envelope.evidence));
        self.walk_body(&mut envelope.body);
        for change in &mut record.changes {
            self.walk_change(change);
        }
        if let Verdict::Rejected(rejection) = &mut record.answer.verdict {
            self.walk_rejection(rejection);
        }
    }

    pub(super) fn walk_state(&mut self, state: &mut State) {
        self.0(DataPart::Field("", &mut state.fields));
        self.0(DataPart::Id(&mut state.correlation_id));
        for Effect { input, .. } in state.pending.values_mut().chain(state.parked.values_mut()) {
            self.walk_data([input]);
        }
        self.walk_data(state.steps.iter_mut().flat_map(|step| [&mut step.input, &mut step.result]));
        self.walk_texts(&mut state.compensating);
        for waiting in &mut state.deferred {
            self.0(DataPart::Id(&mut waiting.id));
            self.walk_body(&mut waiting.body);
        }
        for exception in state.exceptions.values_mut() {
            self.walk_exception(exception);
        }
        for trouble in &mut state.troubles {
            self.0(DataPart::Id(&mut trouble.about));
        }
        self.walk_keys(&mut state.triage);
        for triage in state.triage.values_mut() {
            let mut tags: Vec<_> = std::mem::take(&mut triage.tags).into_iter().collect();
            self.walk_texts(triage.comments.iter_mut().map(|comment| &mut comment.text).chain(&mut tags));
            triage.tags.extend(tags);
        }
        if let Some(origins) = &mut state.origins {
            self.walk_keys(&mut origins.fields);
            self.walk_keys(&mut origins.waiting);
            self.walk_data(origins.fields.values_mut().filter_map(|known| known.revision.as_mut()));
            self.walk_data(origins.revisions.values_mut().map(|known| &mut known.revision));
        }
    }

    fn walk_keys<T>(&mut self, map: &mut BTreeMap<Arc<str>, T>) {
        for (mut key, value) in std::mem::take(map) {
            self.0(DataPart::Id(&mut key));
            map.insert(key, value);
        }
    }

    fn walk_data<'v>(&mut self, values: impl IntoIterator<Item = &'v mut Value>) {
        values.into_iter().map(DataPart::Data).for_each(&mut self.0);
    }

    fn walk_texts<'t>(&mut self, texts: impl IntoIterator<Item = &'t mut Arc<str>>) {
        texts.into_iter().map(DataPart::Text).for_each(&mut self.0);
    }

    fn walk_body(&mut self, body: &mut Body) {
        match body {
            Body::Command(command) => self.walk_data([&mut command.data]),
            Body::Event(event) => self.walk_data([&mut event.data]),
            Body::Outcome(outcome) => {
                self.walk_data([&mut outcome.result]);
                self.walk_texts([&mut outcome.detail]);
            }
            Body::Timer(_) => {}
            Body::Intervention(intervention) => {
                self.walk_texts([&mut intervention.reason]);
                self.walk_action(&mut intervention.action);
            }
        }
    }

    fn walk_action(&mut self, action: &mut Action) {
        match action {
            Action::Retry { set: data, .. } | Action::Resolve { result: data, .. } => self.walk_data([data]),
            Action::Migrate(migration) => self.0(DataPart::Field("", &mut migration.fields)),
            Action::Decide(taken) => self.walk_data([&mut taken.set, &mut taken.data]),
            Action::Triage { change, .. } => self.walk_triage(change),
            Action::Agreed(agreed) => {
                self.walk_data([&mut agreed.basis]);
                self.walk_proposal(&mut agreed.change);
            }
            Action::SendOn { .. } | Action::Cancel { .. } => {}
        }
    }

    fn walk_proposal(&mut self, change: &mut ProposedChange) {
        match change {
            ProposedChange::Retry { set: data, .. }
            | ProposedChange::Resolve { result: data, .. }
            | ProposedChange::Command { data, .. }
            | ProposedChange::Event { data, .. } => self.walk_data([data]),
            ProposedChange::Decide { set, data, .. } => self.walk_data([set, data]),
            ProposedChange::Migrate(migration) => self.0(DataPart::Field("", &mut migration.fields)),
            ProposedChange::SendOn { .. }
            | ProposedChange::Cancel { .. }
            | ProposedChange::SetPaused { .. }
            | ProposedChange::TakeSide { .. } => {}
        }
    }

    fn walk_change(&mut self, change: &mut Change) {
        match change {
            Change::Assigned { field, value }
            | Change::Spliced { field, value, .. }
            | Change::Disputed { field, value, .. } => {
                self.walk_field(field, value);
            }
            Change::Written { field, value, revision, .. } => {
                self.walk_field(field, value);
                self.walk_data(revision);
            }
            Change::Migrated { fields, .. } => self.0(DataPart::Field("", fields)),
            Change::Emitted(effect) | Change::Reissued(effect) | Change::Parked { effect, .. } => {
                self.walk_data([&mut effect.input]);
            }
            Change::Resolved { effect, result } => self.walk_data([&mut effect.input, result]),
            Change::Settled { result: data, .. } | Change::Revised { revision: data, .. } => {
                self.walk_data([data]);
            }
            Change::Compensating { reason } | Change::Closed { reason, .. } => self.walk_texts([reason]),
            Change::Deferred { id, body } => {
                self.0(DataPart::Id(id));
                self.walk_body(body);
            }
            Change::Resumed { id } | Change::WaitsFrom { id, .. } | Change::Dated { about: id, .. } => {
                self.0(DataPart::Id(id));
            }
            Change::Opened(exception) => self.walk_exception(exception),
            Change::Refused(rejection) => self.walk_rejection(rejection),
            Change::Triaged { change, .. } => self.walk_triage(change),
            Change::Began { .. }
            | Change::Entered { .. }
            | Change::CalledOff { .. }
            | Change::TimerSet { .. }
            | Change::TimerCleared { .. }
            | Change::Compensated
            | Change::MilestoneReached { .. }
            | Change::MilestoneMissed { .. }
            | Change::Ended { .. }
            | Change::Committed
            | Change::Synced { .. }
            | Change::Superseded { .. }
            | Change::Forgotten { .. }
            | Change::Lasts { .. }
            | Change::Recovered => {}
        }
    }

    fn walk_field(&mut self, path: &mut Arc<str>, value: &mut Value) {
        self.0(DataPart::Field(path, value));
        self.0(DataPart::Id(path));
    }

    fn walk_exception(&mut self, exception: &mut Exception) {
        self.walk_texts([&mut exception.summary]);
        self.walk_data([&mut exception.detail]);
    }

    fn walk_triage(&mut self, change: &mut TriageChange) {
        self.walk_texts(change.tagged.iter_mut().chain(&mut change.untagged).chain(&mut change.comment));
    }

    fn walk_rejection(&mut self, rejection: &mut Rejection) {
        if let Rejection::Expression(text) | Rejection::Forbidden(text) = rejection {
            self.walk_texts([text]);
        }
    }
}

/// Returns the files to which a record refers.
pub fn list_files(record: &mut Record) -> Vec<BlobRef> {
    let mut files = Vec::new();
    PartWalker::new(|part| match part {
        DataPart::Field(_, value) | DataPart::Data(value) => files.extend(BlobRef::find_all(value)),
        DataPart::Evidence(evidence) => files.extend(evidence.as_ref().and_then(BlobRef::from_evidence)),
        DataPart::Text(_) | DataPart::Id(_) => {}
    })
    .walk_record(record);
    files
}
