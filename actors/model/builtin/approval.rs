//! Changes by people that a second person must approve first.
//!
//! A proposed change is kept by an entity of the built-in process `approval`. When somebody else approves it, that entity sends it to the
//! record that it is for, as a [`letter`](crate::builtin::letter). So it is carried out once, whatever crashes, and only if nothing that it
//! rests on (`decide::capture_basis`) has changed since it was proposed.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::decision::Change;
use crate::entity::{State, apply};
use crate::envelope::{Action, Body, Command, Event, Intervention, Migration, TakenChoice};
pub use crate::envelope::{ApprovedChange, ProposedChange};
use crate::id::EntityId;
use crate::people::sender;
use crate::value::{Entries, SmolStr, Value};

/// The kind of the entities that keep proposed changes: `approval/<hash of the change>`.
pub const APPROVAL: &str = "approval";

/// The name of the action [`ProposedChange::SetPaused`].
const PAUSE: &str = "pause";
const RESUME: &str = "resume";

/// The names of the action [`ProposedChange::TakeSide`], by side.
const TAKE_OURS: &str = "take_ours";
const TAKE_THEIRS: &str = "take_theirs";

impl ProposedChange {
    /// Returns the change that an action would make. `None` for actions that a second person cannot approve.
    pub fn of(action: &Action) -> Option<Self> {
        Some(match action.clone() {
            Action::Retry { exception, set } => Self::Retry { exception, set },
            Action::Resolve { exception, result } => Self::Resolve { exception, result },
            Action::SendOn { exception, to } => Self::SendOn { exception, to },
            Action::Cancel { exception } => Self::Cancel { exception },
            Action::Decide(TakenChoice { exception, choice, set, data, .. }) => {
                Self::Decide { exception, choice, set, data }
            }
            Action::Migrate(migration) => Self::Migrate(Migration { at: 0, ..migration }),
            Action::Triage { .. } | Action::Agreed(_) => return None,
        })
    }

    /// Returns the sender of the change's message: the source of an event, otherwise the person, through the API.
    pub fn find_sender(&self, by: &Intervention) -> Arc<str> {
        match self {
            Self::Event { source, .. } => source.clone(),
            _ => sender::name(sender::API, &by.by).into(),
        }
    }

    /// Returns true if the change is applied by the node, not by an entity.
    pub fn is_for_node(&self) -> bool {
        matches!(self, Self::SetPaused { .. } | Self::TakeSide { .. })
    }

    /// Returns the number of the exception that it is about; `None` for a command.
    pub fn exception(&self) -> Option<u64> {
        match self {
            Self::Retry { exception, .. }
            | Self::Resolve { exception, .. }
            | Self::SendOn { exception, .. }
            | Self::Cancel { exception }
            | Self::Decide { exception, .. } => Some(*exception),
            Self::Command { .. }
            | Self::SetPaused { .. }
            | Self::Event { .. }
            | Self::Migrate(_)
            | Self::TakeSide { .. } => None,
        }
    }

    /// Returns the corrected values by path; null if there are none.
    pub fn corrections(&self) -> &Value {
        match self {
            Self::Retry { set, .. } | Self::Decide { set, .. } => set,
            _ => &Value::Null,
        }
    }

    /// Returns the values in it that people have entered.
    pub fn values_mut(&mut self) -> impl Iterator<Item = &mut Value> {
        let values = match self {
            Self::Retry { set, .. } => [Some(set), None],
            Self::Resolve { result, .. } => [Some(result), None],
            Self::Decide { set, data, .. } => [Some(set), Some(data)],
            Self::Command { data, .. } | Self::Event { data, .. } => [Some(data), None],
            Self::Migrate(migration) => [Some(&mut migration.fields), None],
            Self::SendOn { .. } | Self::Cancel { .. } | Self::SetPaused { .. } | Self::TakeSide { .. } => {
                [None, None]
            }
        };
        values.into_iter().flatten()
    }

    /// Describes the change in a sentence that contains no values.
    pub fn describe(&self, entity: &EntityId) -> String {
        let words = |word: &str| word.replace('_', " ");
        match self {
            Self::Retry { .. } if self.corrections().as_map().is_some_and(|set| !set.is_empty()) => {
                format!("Correct {entity} and try it again")
            }
            Self::Retry { .. } => format!("Try {entity} again"),
            Self::Resolve { .. } => format!("Mark a problem of {entity} as done"),
            Self::SendOn { to, .. } => format!("Continue {entity} in “{}”", words(to)),
            Self::Cancel { .. } => format!("Cancel {entity}"),
            Self::SetPaused { connector, until: Some(until), .. } => {
                format!("Pause {connector} until {until}")
            }
            Self::SetPaused { connector, paused: true, .. } => format!("Pause {connector}"),
            Self::SetPaused { connector, .. } => format!("Resume {connector}"),
            Self::Decide { choice, .. } => format!("“{choice}” for {entity}"),
            Self::Migrate(migration) => format!("Move {entity} to version {}", migration.to),
            Self::TakeSide { system, ours: true } => {
                format!("Send our values of {entity} to {system}")
            }
            Self::TakeSide { system, .. } => format!("Take the values of {system} into {entity}"),
            Self::Command { name, .. } | Self::Event { name, .. } => {
                format!("“{}” for {entity}", words(name.split_once('.').map_or(&**name, |(_, verb)| verb)))
            }
        }
    }

    /// Converts it to a map, for [`from_value`](Self::from_value).
    pub fn to_value(&self) -> Value {
        let (word, more) = match self {
            Self::Retry { set, .. } => ("retry", vec![("set", set.clone())]),
            Self::Resolve { result, .. } => ("resolve", vec![("result", result.clone())]),
            Self::SendOn { to, .. } => ("continue", vec![("to", Value::from(&**to))]),
            Self::Cancel { .. } => ("cancel", Vec::new()),
            Self::SetPaused { connector, paused, until } => {
                let until = until.iter().map(|until| ("until", Value::from(&**until)));
                let connector = [("connector", Value::from(&**connector))];
                (if *paused { PAUSE } else { RESUME }, connector.into_iter().chain(until).collect())
            }
            Self::Decide { choice, set, data, .. } => {
                let choice = Value::from(&**choice);
                ("decide", vec![("choice", choice), ("set", set.clone()), ("data", data.clone())])
            }
            Self::Command { name, data } => {
                ("command", vec![("command", Value::from(&**name)), ("data", data.clone())])
            }
            Self::Event { name, data, source } => {
                let (name, source) = (Value::from(&**name), Value::from(&**source));
                ("event", vec![("event", name), ("data", data.clone()), ("source", source)])
            }
            Self::TakeSide { system, ours } => {
                (if *ours { TAKE_OURS } else { TAKE_THEIRS }, vec![("system", Value::from(&**system))])
            }
            Self::Migrate(migration) => ("migrate", write_migration(migration).into()),
        };
        let about = self.exception().and_then(|number| i64::try_from(number).ok()).map(Value::Int);
        let about = about.map(|number| ("exception", number));
        Value::map([("do", Value::from(word))].into_iter().chain(about).chain(more))
    }

    /// Parses the output of [`to_value`](Self::to_value).
    ///
    /// # Errors
    /// The text says what is missing.
    pub fn from_value(value: &Value) -> Result<Self, String> {
        let part = |key: &str| value.get(key).cloned().unwrap_or_default();
        let text = |key: &str| {
            let text = value.get(key).and_then(Value::as_text);
            text.map(Arc::<str>::from).ok_or_else(|| format!("the change has no `{key}`"))
        };
        let number = value.get("exception").and_then(Value::as_int).and_then(|n| u64::try_from(n).ok());
        let exception = number.ok_or_else(|| "the change names no exception".to_owned());
        Ok(match &*text("do")? {
            "retry" => Self::Retry { exception: exception?, set: part("set") },
            "resolve" => Self::Resolve { exception: exception?, result: part("result") },
            "continue" => Self::SendOn { exception: exception?, to: text("to")? },
            "cancel" => Self::Cancel { exception: exception? },
            word @ (PAUSE | RESUME) => Self::SetPaused {
                connector: text("connector")?,
                paused: word == PAUSE,
                until: text("until").ok(),
            },
            "decide" => Self::Decide {
                exception: exception?,
                choice: text("choice")?,
                set: part("set"),
                data: part("data"),
            },
            "command" => Self::Command { name: text("command")?, data: part("data") },
            "event" => Self::Event { name: text("event")?, data: part("data"), source: text("source")? },
            word @ (TAKE_OURS | TAKE_THEIRS) => {
                Self::TakeSide { system: text("system")?, ours: word == TAKE_OURS }
            }
            "migrate" => Self::Migrate(read_migration(value)?),
            other => return Err(format!("there is no change `{other}`")),
        })
    }

    /// Returns the message that makes the change in the name of `by`. `at` is the number of the entity's newest record.
    pub fn to_body(&self, by: &Intervention, at: u64) -> Body {
        let action = match self.clone() {
            Self::Command { name, data } => return Body::Command(Command { name, data }),
            Self::Event { name, data, .. } => return Body::Event(Event { name, data }),
            // No record knows this event: the approval lets the node do it.
            Self::SetPaused { connector: system, .. } | Self::TakeSide { system, .. } => {
                return Body::Event(Event { name: "connector.switched".into(), data: Value::from(&*system) });
            }
            Self::Migrate(migration) => Action::Migrate(Migration { at, ..migration }),
            Self::Retry { exception, set } => Action::Retry { exception, set },
            Self::Resolve { exception, result } => Action::Resolve { exception, result },
            Self::SendOn { exception, to } => Action::SendOn { exception, to },
            Self::Cancel { exception } => Action::Cancel { exception },
            Self::Decide { exception, choice, set, data } => {
                Action::Decide(TakenChoice { exception, choice, set, data, at })
            }
        };
        Body::Intervention(Intervention { by: by.by.clone(), reason: by.reason.clone(), action })
    }
}

fn write_migration(migration: &Migration) -> [(&'static str, Value); 7] {
    let Migration { from, to, state, fields, enter, restart_timers, with_pending, .. } = migration;
    [
        ("from", Value::Int((*from).into())),
        ("to", Value::Int((*to).into())),
        ("state", Value::from(&**state)),
        ("fields", fields.clone()),
        ("enter", Value::Bool(*enter)),
        ("restart_timers", Value::Bool(*restart_timers)),
        ("with_pending", Value::Bool(*with_pending)),
    ]
}

fn read_migration(value: &Value) -> Result<Migration, String> {
    let version = |key: &str| {
        let number = value.get(key).and_then(Value::as_int).and_then(|number| u32::try_from(number).ok());
        number.ok_or_else(|| format!("the migration has no `{key}`"))
    };
    let is = |key: &str| value.get(key).and_then(Value::as_bool).unwrap_or(false);
    let state = value.get("state").and_then(Value::as_text);
    Ok(Migration {
        from: version("from")?,
        to: version("to")?,
        at: 0,
        state: state.ok_or_else(|| "the migration has no `state`".to_owned())?.into(),
        fields: value.get("fields").cloned().unwrap_or_default(),
        enter: is("enter"),
        restart_timers: is("restart_timers"),
        with_pending: is("with_pending"),
    })
}

/// Maximum number of values that are compared for people.
const SHOWN_MAX: usize = 100;

/// Returns what `changes` would change in a record: a map of `{old, new}` by path, such as `lines.0.tax_class`. `state` is the one before.
pub fn compare_values(state: &State, changes: &[Change]) -> Value {
    let mut after = state.clone();
    for change in changes {
        apply(&mut after, change, state.seq + 1, state.since);
    }
    let mut found = Vec::new();
    if after.status != state.status {
        let name = |status: &str| Value::from(status.replace('_', " "));
        found.push(("state".to_owned(), name(&state.status), name(&after.status)));
    }
    add_differences("", &state.fields, &after.fields, &mut found);
    Value::map(found.into_iter().map(|(path, old, new)| (path, Value::map([("old", old), ("new", new)]))))
}

fn add_differences(path: &str, old: &Value, new: &Value, found: &mut Vec<(String, Value, Value)>) {
    if old == new || found.len() >= SHOWN_MAX {
        return;
    }
    let join = |name: &str| if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") };
    match (old, new) {
        (Value::Map(old), Value::Map(new)) => {
            let names: BTreeSet<&SmolStr> = old.keys().chain(new.keys()).collect();
            for name in names {
                let part = |of: &Entries| of.get(name).cloned().unwrap_or_default();
                add_differences(&join(name), &part(old), &part(new), found);
            }
        }
        (Value::List(old), Value::List(new)) if old.len() == new.len() => {
            for (place, (old, new)) in old.iter().zip(new.iter()).enumerate() {
                add_differences(&join(&place.to_string()), old, new, found);
            }
        }
        _ => found.push((path.to_owned(), old.clone(), new.clone())),
    }
}

/// Converts an approved change to the part of a letter that carries it. `None` for any other intervention.
pub(crate) fn write_approved(by: &Intervention) -> Option<Value> {
    let Action::Agreed(agreed) = &by.action else { return None };
    let ApprovedChange { approved_by, change, basis } = &**agreed;
    Some(Value::map([
        ("by", Value::from(&*by.by)),
        ("reason", Value::from(&*by.reason)),
        ("approved_by", Value::from(&**approved_by)),
        ("change", change.to_value()),
        ("basis", basis.clone()),
    ]))
}

/// Parses the output of [`write_approved`].
pub(crate) fn read_approved(value: &Value) -> Result<Intervention, String> {
    let text = |key: &str| {
        let text = value.get(key).and_then(Value::as_text);
        text.map(Arc::<str>::from).ok_or_else(|| format!("the approved change has no `{key}`"))
    };
    let part = |key: &str| value.get(key).cloned().unwrap_or_default();
    let change = ProposedChange::from_value(&part("change"))?;
    let agreed = ApprovedChange { approved_by: text("approved_by")?, change, basis: part("basis") };
    Ok(Intervention { by: text("by")?, reason: text("reason")?, action: Action::Agreed(Box::new(agreed)) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_change_reads_as_it_was_written() {
        let set = || Value::map([("lines[0].tax_class", Value::from("P0"))]);
        let by = Intervention {
            by: "anna".into(),
            reason: String::new().into(),
            action: Action::Cancel { exception: 7 },
        };
        for change in [
            ProposedChange::Retry { exception: 80, set: set() },
            ProposedChange::Resolve { exception: 80, result: Value::Null },
            ProposedChange::SendOn { exception: 80, to: "booking".into() },
            ProposedChange::Cancel { exception: 80 },
            ProposedChange::Decide { exception: 80, choice: "Save".into(), set: set(), data: Value::Null },
            ProposedChange::Command { name: "order.cancel".into(), data: set() },
            ProposedChange::SetPaused { connector: "erp".into(), paused: true, until: None },
            ProposedChange::Event { name: "order.amended".into(), data: set(), source: "event:shop".into() },
            ProposedChange::TakeSide { system: "crm".into(), ours: true },
            ProposedChange::TakeSide { system: "crm".into(), ours: false },
            ProposedChange::Migrate(Migration {
                from: 1,
                to: 2,
                at: 0,
                state: "taxing".into(),
                fields: set(),
                enter: true,
                restart_timers: false,
                with_pending: true,
            }),
            ProposedChange::SetPaused { connector: "erp".into(), paused: false, until: None },
            ProposedChange::SetPaused {
                connector: "erp".into(),
                paused: true,
                until: Some("2026-12-24T06:00:00Z".into()),
            },
        ] {
            assert_eq!(ProposedChange::from_value(&change.to_value()).as_ref(), Ok(&change));
            if let Body::Intervention(own) = change.to_body(&by, 9) {
                assert_eq!(ProposedChange::of(&own.action).as_ref(), Some(&change));
            }
            let agreed = ApprovedChange { approved_by: "boris".into(), change, basis: set() };
            let sent = Intervention { action: Action::Agreed(Box::new(agreed)), ..by.clone() };
            let written = write_approved(&sent).expect("it is an approved change");
            assert_eq!(read_approved(&written), Ok(sent));
        }
        assert_eq!(write_approved(&by), None);
    }

    #[test]
    fn old_and_new_values_are_compared_where_they_differ() {
        let fields = |json: &str| Value::from_json(json.as_bytes(), 1_000).expect("it is JSON");
        let before = r#"{"terms": 30, "lines": [{"sku": "A", "tax": null}, {"sku": "B", "tax": "P1"}]}"#;
        let lines = fields(r#"[{"sku": "A", "tax": "P0"}, {"sku": "B", "tax": "P1"}]"#);
        let state = State { status: "tax_hold".into(), fields: fields(before), ..State::default() };
        let changes = [
            Change::Assigned { field: "lines".into(), value: lines },
            Change::Assigned { field: "note".into(), value: Value::from("x") },
            Change::Entered { state: "taxing".into() },
        ];
        let expected = r#"{"lines.0.tax":{"new":"P0","old":null},"note":{"new":"x","old":null},"state":{"new":"taxing","old":"tax hold"}}"#;
        assert_eq!(compare_values(&state, &changes).to_json(), expected);
    }

    #[test]
    fn what_is_no_change_says_what_it_lacks() {
        for (json, told) in [
            ("{}", "has no `do`"),
            (r#"{"do": "retry"}"#, "names no exception"),
            (r#"{"do": "continue", "exception": 1}"#, "has no `to`"),
            (r#"{"do": "pay"}"#, "there is no change `pay`"),
        ] {
            let value = Value::from_json(json.as_bytes(), 100).expect("it is JSON");
            assert!(
                ProposedChange::from_value(&value).expect_err("it lacks something").contains(told),
                "{json}"
            );
        }
    }
}
