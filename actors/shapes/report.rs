//! Describes suspicions for people, and ends them on their word.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use syncline_expr::trace::{ValueKinds, list_words};
use syncline_model::time::Timestamp;

use crate::member::{Deviation, MemberShape};
use crate::names::is_definition;
use crate::stream::StreamShape;
use crate::system::SystemShapes;

/// A suspicion that has held nothing for this long is over. Held calls and messages are looked at more often.
const IDLE: Duration = Duration::from_secs(75);

/// A change in what a system sends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShapeChange {
    /// The type of the messages, or the operation and its step.
    pub stream: String,
    /// The member's path, such as `lines.*.sku`.
    pub path: String,
    /// `missing_field`, `type_change` or `new_enum_value`.
    pub kind: &'static str,
    /// The change in a few words, the same in all streams.
    pub label: String,
    /// The change in a sentence, with the line that reads the member.
    pub sentence: String,
    /// The time at which it was noticed.
    pub since: Timestamp,
    /// The number of documents that this node has held for it.
    pub documents: u32,
    /// True if this node holds documents for it now.
    pub is_holding: bool,
    /// True if a person is to be told.
    pub is_due: bool,
}

fn describe_kinds(kinds: ValueKinds) -> String {
    let words = [
        (ValueKinds::BOOL, "true or false"),
        (ValueKinds::NUMBER, "a number"),
        (ValueKinds::TEXT.and(ValueKinds::NUMERIC_TEXT), "text"),
        (ValueKinds::LIST, "a list"),
        (ValueKinds::MAP, "a map"),
    ];
    words.iter().filter(|(kind, _)| kinds.has(*kind)).map(|(_, word)| *word).collect::<Vec<_>>().join(" or ")
}

/// Finds the line of `files` that is most like the texts which read a member. Expressions do not keep their places, and one may be
/// folded over many lines.
fn find_line(
    files: &BTreeMap<String, String>,
    system: &str,
    name: &str,
    readers: &[String],
) -> Option<String> {
    let reader =
        readers.iter().find(|text| text.contains(&format!(".{name}"))).or_else(|| readers.first())?;
    let words: BTreeSet<_> = list_words(reader).collect();
    let name = name.rsplit_once('_').filter(|_| !words.contains(name)).map_or(name, |(stem, _)| stem);
    let chain = reader
        .split(|c: char| !c.is_alphanumeric() && !"_.".contains(c))
        .find(|chain| chain.ends_with(&format!(".{name}")));
    let files = files.iter().filter(|(path, _)| is_definition(path));
    let lines =
        files.flat_map(|(path, text)| text.lines().zip(1..).map(move |(line, number)| (path, line, number)));
    let lines = lines
        .filter(|(_, line, _)| line.contains(chain.unwrap_or(name)) && !line.trim_start().starts_with('#'));
    let (path, _, number) = lines.min_by_key(|(path, line, _)| {
        let own: BTreeSet<_> = list_words(line).collect();
        let is_part = line.contains(reader.as_str()) || reader.contains(line.trim());
        std::cmp::Reverse((path.contains(system), is_part, own.intersection(&words).count()))
    })?;
    Some(format!("{path}:{number}"))
}

impl StreamShape {
    /// Names the suspicion of a member.
    pub(crate) fn write_label(&self, at: usize) -> Option<String> {
        let MemberShape { name, suspicion, .. } = &self.members[at];
        Some(match &suspicion.as_ref()?.deviation {
            Deviation::Missing { .. } => format!("`{name}` is missing"),
            Deviation::Retired { .. } => format!("`{name}` is empty"),
            Deviation::Retyped { kinds } => format!("`{name}` is {} now", describe_kinds(*kinds)),
            Deviation::NewValue { shown: Some(value), .. } => format!("`{name}` has the new value `{value}`"),
            Deviation::NewValue { .. } => format!("`{name}` has a new value"),
        })
    }
}

impl SystemShapes {
    /// Lists the suspicions, and the new values that have held nothing. `files` are searched for the lines that read the members.
    pub fn list_changes(
        &self,
        system: &str,
        files: Option<&BTreeMap<String, String>>,
        now: Timestamp,
    ) -> Vec<ShapeChange> {
        let (mut changes, mut readers) = (Vec::new(), Vec::new());
        for (name, stream) in &self.state.lock().streams {
            let describe = |at: usize, kind, label: String, since| ShapeChange {
                stream: name.to_string(),
                path: stream.write_path(at),
                kind,
                sentence: label.clone(),
                label,
                since,
                documents: 0,
                is_holding: false,
                is_due: false,
            };
            for (at, member) in stream.members.iter().enumerate() {
                let (Some(suspicion), Some(label)) = (&member.suspicion, stream.write_label(at)) else {
                    continue;
                };
                let loss =
                    suspicion.field.as_ref().map(|field| format!(", which may change the field `{field}`"));
                let (kind, more) = match &suspicion.deviation {
                    Deviation::Missing { successor: Some(path) } | Deviation::Retired { successor: path } => {
                        ("missing_field", format!("; it is probably `{path}` now"))
                    }
                    Deviation::Missing { .. } => ("missing_field", loss.unwrap_or_default()),
                    Deviation::Retyped { .. } => {
                        ("type_change", format!(", and was {}", describe_kinds(member.kinds)))
                    }
                    Deviation::NewValue { .. } => ("new_enum_value", loss.unwrap_or_default()),
                };
                readers.push((changes.len(), member.name.clone(), suspicion.readers.clone()));
                changes.push(ShapeChange {
                    sentence: format!("{label}{more}"),
                    documents: suspicion.documents,
                    is_holding: suspicion.held_at.is_some_and(|at| now.since(at) < IDLE),
                    is_due: suspicion.is_due(now),
                    ..describe(at, kind, label, suspicion.since)
                });
            }
            for (at, value, since) in
                stream.new_values.iter().filter(|(at, ..)| stream.members[*at].is_choice())
            {
                let label = format!("`{}` has the new value `{value}`", stream.members[*at].name);
                changes.push(describe(*at, "new_enum_value", label, *since));
            }
        }
        for (at, name, readers) in readers {
            if let Some(line) = files.and_then(|files| find_line(files, system, &name, &readers)) {
                changes[at].sentence = format!("{} (read at {line})", changes[at].sentence);
            }
        }
        changes
    }

    /// Returns true if any member is under suspicion.
    pub fn has_suspicions(&self) -> bool {
        self.state
            .lock()
            .streams
            .values()
            .flat_map(|stream| &stream.members)
            .any(|member| member.suspicion.is_some())
    }

    /// Returns true if a suspicion that was loaded has held nothing here yet, so that it may be over.
    pub fn has_idle_suspicions(&self) -> bool {
        let state = self.state.lock();
        let mut suspicions = state
            .streams
            .values()
            .flat_map(|stream| &stream.members)
            .filter_map(|one| one.suspicion.as_ref());
        suspicions.any(|one| one.held_at.is_none())
    }

    /// Takes a person's word, given `at`, that the changes with these labels are as they should be.
    pub fn accept(&self, labels: &[&str], at: Timestamp, now: Timestamp) {
        self.end_suspicions(|stream, index| {
            let is_covered = stream.members[index].suspicion.as_ref().is_some_and(|one| one.since <= at)
                && stream.write_label(index).is_some_and(|label| labels.contains(&label.as_str()));
            is_covered.then(|| stream.members[index].accept(now)).is_some()
        });
    }

    /// Forgets the suspicions that hold nothing on this node.
    pub fn forget_idle(&self, now: Timestamp) {
        self.end_suspicions(|stream, index| {
            let member = &mut stream.members[index];
            let is_idle =
                member.suspicion.take_if(|one| one.held_at.is_none_or(|at| now.since(at) >= IDLE)).is_some();
            is_idle.then(|| member.settled_at = now).is_some()
        });
        let has_suspicions = self.has_suspicions();
        self.state.lock().has_held &= has_suspicions;
    }

    fn end_suspicions(&self, mut end: impl FnMut(&mut StreamShape, usize) -> bool) {
        let state = &mut *self.state.lock();
        for stream in state.streams.values_mut() {
            for index in 0..stream.members.len() {
                if end(stream, index) {
                    (stream.is_dirty, state.has_released) = (true, true);
                }
            }
        }
    }
}
