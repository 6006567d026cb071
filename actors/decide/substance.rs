//! The substance of people's actions, for approvers and auditors: the money that moves, old and new values, and who asked for a change.

use std::collections::BTreeSet;
use std::sync::Arc;

use syncline_expr::mapping::Mapping;
use syncline_model::budget::Budget;
use syncline_model::builtin::approval::{ProposedChange, compare_values};
use syncline_model::decision::Verdict;
use syncline_model::entity::State;
use syncline_model::envelope::{Action, Body, Command, OutcomeClass};
use syncline_model::id::EntityId;
use syncline_model::money::MoneyAmount;
use syncline_model::record::Record;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::page::build_viewing;
use super::{Draft, EnteredChoice, Payload, preview_choice};
use crate::process::form::{ChoiceAction, HoldChoice, REASON};
use crate::process::{Process, StateDef, Transition, Trigger};

/// A value that an action changes, or that a person has entered.
#[derive(Debug, Clone, PartialEq)]
pub struct ValueChange {
    /// The dotted path, or `state`.
    pub field: String,
    /// The value before; `None` for an entered value.
    pub old: Option<Value>,
    /// The value after.
    pub new: Value,
}

/// A change for which a process asks a second person.
#[derive(Debug, Clone, PartialEq)]
pub struct SecondPersonRequest {
    /// The command that approves it.
    pub command: Arc<str>,
    /// The person who asked.
    pub asked_by: String,
    /// The values that change if it is approved and every call succeeds.
    pub changes: Vec<ValueChange>,
    /// The fields that were kept from calls with the new values, e.g. a bank's verdict on an account.
    pub checks: Vec<(String, Value)>,
}

/// The substance of one action. Nothing in it is masked yet.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ActionSubstance {
    /// The money that it moves.
    pub amount: Option<MoneyAmount>,
    /// The values; those that the person gave or approved are first.
    pub changes: Vec<ValueChange>,
    /// The reason within the data of a command.
    pub reason: String,
    /// The first of two people.
    pub asked_by: String,
    /// The second person, if they agreed.
    pub approved_by: String,
    /// The person who turned the request down.
    pub rejected_by: String,
}

impl ActionSubstance {
    /// Describes the action of the person `by` in `record`. Without the state before it, only the entered values are known.
    pub fn of_record(record: &Record, by: &str, before: Option<(&Process, &State)>) -> Self {
        let (subject, at) = (&record.envelope.subject, record.envelope.at);
        let compared = before.map_or_default(|(_, state)| compare_values(state, &record.changes));
        let (change, approver) = match &record.envelope.body {
            Body::Command(Command { name, data }) => {
                (Some(ProposedChange::Command { name: name.clone(), data: data.clone() }), None)
            }
            Body::Intervention(intervention) => match &intervention.action {
                Action::Agreed(agreed) => (Some(agreed.change.clone()), Some(&agreed.approved_by)),
                action => (ProposedChange::of(action), None),
            },
            _ => (None, None),
        };
        let Some(change) = change else {
            return Self { changes: list_compared(&compared), ..Self::default() };
        };
        let mut found = Self::of_change(subject, &change, &compared, before, at);
        if let Some(approver) = approver {
            (found.asked_by, found.approved_by) = (by.to_owned(), approver.to_string());
        }
        if let Some((process, state)) = before
            && let Some(command) = find_command(process, state, &change)
            && let Some(request) = find_request(process, (subject, state), command, at)
        {
            let is_applied = record.answer.verdict == Verdict::Applied;
            if is_applied && *request.command == *command {
                by.clone_into(&mut found.approved_by);
            } else if is_applied && record.answer.status != state.status {
                by.clone_into(&mut found.rejected_by);
            }
            found.asked_by = request.asked_by;
            found.changes.retain(|known| request.changes.iter().all(|asked| asked.field != known.field));
            found.changes.splice(..0, request.changes);
        }
        found
    }

    /// Describes a change of `subject`. `compared` is the result of [`compare_values`].
    pub fn of_change(
        subject: &EntityId,
        change: &ProposedChange,
        compared: &Value,
        before: Option<(&Process, &State)>,
        at: Timestamp,
    ) -> Self {
        let amount = before.and_then(|(process, state)| find_amount(process, (subject, state), change, at));
        let data = match change {
            ProposedChange::Decide { data, .. }
            | ProposedChange::Command { data, .. }
            | ProposedChange::Resolve { result: data, .. } => data,
            _ => &Value::Null,
        };
        let (mut changes, mut others) = (Vec::new(), list_compared(compared));
        for (path, value) in [change.corrections(), data].into_iter().filter_map(Value::as_map).flatten() {
            let field = path.replace('[', ".").replace(']', "");
            let is_shown_elsewhere = field == REASON || (field == "amount" && amount.is_some());
            match others.iter().position(|other| other.field == field && other.new == *value) {
                _ if is_shown_elsewhere => {}
                Some(place) => changes.push(others.remove(place)),
                None => changes.push(ValueChange { field, old: None, new: value.clone() }),
            }
        }
        changes.append(&mut others);
        let reason = data.get(REASON).and_then(Value::as_text).unwrap_or_default().to_owned();
        Self { amount, changes, reason, ..Self::default() }
    }
}

/// Lists the result of [`compare_values`], the state first.
fn list_compared(compared: &Value) -> Vec<ValueChange> {
    let changes = compared.as_map().into_iter().flatten().map(|(path, pair)| {
        let [old, new] = ["old", "new"].map(|side| pair.get(side).cloned().unwrap_or_default());
        ValueChange { field: path.to_string(), old: Some(old), new }
    });
    let mut changes: Vec<_> = changes.collect();
    changes.sort_by_key(|change| change.field != "state");
    changes
}

fn to_command(choice: &HoldChoice) -> Option<&str> {
    match &choice.act {
        ChoiceAction::Command { name, .. } => Some(name),
        _ => None,
    }
}

fn find_hold_choice<'p>(process: &'p Process, state: &State, name: &str) -> Option<&'p HoldChoice> {
    process.states.get(&state.status)?.hold.as_ref()?.choices.iter().find(|choice| *choice.name == *name)
}

fn find_command<'c>(process: &'c Process, state: &State, change: &'c ProposedChange) -> Option<&'c str> {
    match change {
        ProposedChange::Command { name, .. } => Some(name),
        ProposedChange::Decide { choice, .. } => to_command(find_hold_choice(process, state, choice)?),
        _ => None,
    }
}

/// Computes the `confirm.amount` of a change, unless it would give away a masked value.
fn find_amount(
    process: &Process,
    (subject, state): (&EntityId, &State),
    change: &ProposedChange,
    at: Timestamp,
) -> Option<MoneyAmount> {
    let find_expr = |choice: &HoldChoice| {
        let amount = choice.confirm.as_ref()?.amount.clone()?;
        amount.references().iter().all(|path| !process.mask.covers(&path.join("."))).then_some(amount)
    };
    match change {
        ProposedChange::Decide { exception, choice, set, data } => {
            find_expr(find_hold_choice(process, state, choice)?)?;
            // Any reason will do: only its presence is checked.
            let entered =
                EnteredChoice { exception: Some(*exception), name: choice, reason: REASON, set, data };
            preview_choice(process, (subject, state), entered, &str::to_owned, at).ok()??.amount
        }
        ProposedChange::Command { name, data } => {
            let envelope = build_viewing(subject, state, at);
            let (draft, payload) = (Draft::new(process, state, &envelope), Payload::from_data(data.clone()));
            let hold = process.states.get(&state.status).and_then(|def| def.hold.as_ref());
            let actions = process.actions.iter().map(|action| &action.choice);
            let choices = actions.chain(hold.into_iter().flat_map(|hold| &hold.choices));
            let mut amounts =
                choices.filter(|choice| to_command(choice) == Some(&**name)).filter_map(|choice| {
                    MoneyAmount::from_value(&find_expr(choice)?.eval(&draft.scope(&payload).as_scope()).ok()?)
                });
            // A command does not say which button sent it.
            let first = amounts.next()?;
            amounts.all(|other| other == first).then_some(first)
        }
        _ => None,
    }
}

/// Returns the request that `command` approves or turns down in this state, if there is one.
pub fn find_request(
    process: &Process,
    (subject, state): (&EntityId, &State),
    command: &str,
    at: Timestamp,
) -> Option<SecondPersonRequest> {
    let envelope = build_viewing(subject, state, at);
    let draft = Draft::new(process, state, &envelope);
    let describe = |def: &StateDef| {
        let mut approvals = def.on.iter().filter_map(|(trigger, ways)| match trigger {
            Trigger::Message(name) => Some((name, ways.iter().find(|way| way.second_person.is_some())?)),
            _ => None,
        });
        let mut choices = def.hold.iter().flat_map(|hold| &hold.choices);
        let is_choice = choices.any(|choice| to_command(choice) == Some(command));
        let own = approvals.clone().find(|(name, _)| ***name == *command);
        let (name, way) = own.or_else(|| approvals.next().filter(|_| is_choice))?;
        Some(Budget::TOGETHER.enforce(|| draft.describe_request(name, way)))
    };
    let current = process.states.get(&state.status)?;
    describe(current).or_else(|| {
        // A request can also be turned down in an earlier hold, e.g. after a failed check.
        current.hold.as_ref()?;
        let is_open = |change: &ValueChange| !change.new.is_null() && change.new.as_text() != Some("");
        let mut requests = process.states.values().filter_map(describe);
        requests.find(|request| *request.command != *command && request.changes.iter().any(is_open))
    })
}

impl Draft<'_> {
    fn describe_request(&self, command: &Arc<str>, approval: &Transition) -> SecondPersonRequest {
        let payload = Payload::empty();
        let variables = self.scope(&payload);
        let read = |field: &str| self.state.field(field).cloned().unwrap_or_default();
        let (mut changes, mut sources) = (Vec::<ValueChange>::new(), BTreeSet::new());
        for (field, mapping) in list_assignments(self.process, approval) {
            let paths = mapping.references();
            if !paths.is_empty()
                && paths.iter().all(|path| *path[0] == *self.process.name)
                && changes.iter().all(|known| *known.field != **field)
                && let Ok(new) = mapping.eval(&variables.as_scope())
                && new != read(field)
            {
                changes.push(ValueChange { field: field.to_string(), old: Some(read(field)), new });
                sources.extend(paths);
            }
        }
        let checks = self.process.effects.iter().filter(|(name, effect)| {
            self.state.step(name).is_some()
                && effect.input.references().iter().any(|path| sources.contains(path))
        });
        let kept = checks.flat_map(|(_, effect)| &effect.keep);
        let asked_by = approval.second_person.as_ref().and_then(|who| who.eval(&variables.as_scope()).ok());
        SecondPersonRequest {
            command: command.clone(),
            asked_by: asked_by.map_or_default(|who| who.to_plain_text()),
            changes,
            checks: kept.map(|(field, _)| (field.to_string(), read(field))).collect(),
        }
    }
}

/// Lists the assignments that follow a transition while calls succeed, until the process waits or branches.
fn list_assignments<'p>(process: &'p Process, first: &'p Transition) -> Vec<&'p (Arc<str>, Mapping)> {
    let (mut found, mut visited, mut ways) = (Vec::new(), BTreeSet::new(), vec![first]);
    while let Some(way) = ways.pop() {
        found.extend(&way.set);
        let next = way.to.as_ref().filter(|to| visited.insert(*to));
        let Some(state) = next.and_then(|to| process.states.get(to)) else { continue };
        found.extend(&state.set);
        if state.hold.is_none() && state.waits_for.is_empty() {
            let is_success =
                |on: &Trigger| matches!(on, Trigger::Effect(_, OutcomeClass::Ok) | Trigger::Settled);
            let lists = state.on.iter().filter(|(on, _)| is_success(on)).map(|(_, list)| list);
            ways.extend(
                lists.chain([&state.always]).filter_map(|list| list.first()).filter(|way| way.when.is_none()),
            );
        }
    }
    found
}
