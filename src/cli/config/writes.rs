//! Counts the writes to other systems that a deployment causes by itself, and names those that cannot be counted.
//!
//! Each running record that the change reaches decides its next step once under the old files and once under the new ones. Nothing is
//! stored or sent. The calls that only the new files make are those that the record owes because of the change.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use serde::Serialize;
use syncline_actors::decide::{decide, foretell_calls};
use syncline_actors::decision::{Change, Effect};
use syncline_actors::entity::State;
use syncline_actors::envelope::{Action, Body, Envelope, Intervention, Migration};
use syncline_actors::id::EntityId;
use syncline_actors::process::{Catalog, Process, StateDef};
use syncline_actors::time::Timestamp;
use syncline_base::clock::{Clock as _, SystemClock};
use syncline_connector::contract::OperationDef;
use syncline_host::parse_stored;
use syncline_integration::Integration;
use syncline_integration::packages::switches;
use tokio::time::Instant;

use super::COUNTED_MAX;
use super::review::render_line;
use crate::cli::CliError;
use crate::cli::faults::find_faults;
use crate::cli::journals::JournalOrigin;
use crate::cli::lint::plural;
use crate::cli::output::Printer;
use crate::cli::paint::Style;
use crate::cli::progress::ProgressLine;

/// The longest time for the records of one process.
const PATIENCE: Duration = Duration::from_mins(1);

/// The writes that a deployment causes.
#[derive(Debug, Default, Serialize)]
pub(super) struct WriteForecast {
    /// The number of writes that were counted.
    total: u64,
    /// True if nothing is `unknown`, so that `total` is all.
    is_complete: bool,
    /// The number of running records that were checked.
    checked: u64,
    counted: Vec<CountedWrites>,
    unknown: Vec<UnknownWrites>,
    /// The settings and roles that begin with the deployment, and leave earlier events alone.
    begins: Vec<String>,
}

/// The calls of one operation.
#[derive(Debug, Serialize)]
struct CountedWrites {
    system: String,
    /// The system's name for people.
    title: String,
    operation: String,
    count: u64,
}

/// A cause of writes whose number is not known.
#[derive(Debug, Serialize)]
struct UnknownWrites {
    why: String,
    /// The time from which a poll reads.
    from: Option<String>,
}

/// The number of calls, by the process's title, the connector and the operation. A message to a record has that one's process as its
/// operation.
type OwedCalls = BTreeMap<(String, String, String), u64>;

impl WriteForecast {
    /// Checks the running records of `processes`, and the polls of `new`.
    pub(super) async fn make(
        (old, new): (&Integration, &Integration),
        processes: &BTreeSet<String>,
        journals: &JournalOrigin,
    ) -> Result<Self, CliError> {
        let now = SystemClock.now();
        let (note, begins) = switches::preview_note(old, new, now);
        let timed = switches::apply_note(new, &note).map_err(CliError::input)?;
        let (mut forecast, mut calls) = (Self { begins, ..Self::default() }, OwedCalls::new());
        for kind in processes {
            forecast
                .check_records((old, timed.as_ref().unwrap_or(new)), kind, journals, now, &mut calls)
                .await?;
        }
        forecast.add_calls(new, calls);
        forecast.add_polls(old, new);
        if !forecast.unknown.is_empty() && !find_faults(new).is_empty() {
            forecast.add_unknown(
                "Your packages have known faults, and may write about the past. Run `syncline update` first.",
            );
        }
        forecast.is_complete = forecast.unknown.is_empty();
        Ok(forecast)
    }

    async fn check_records(
        &mut self,
        both: (&Integration, &Integration),
        kind: &str,
        journals: &JournalOrigin,
        now: Timestamp,
        calls: &mut OwedCalls,
    ) -> Result<(), CliError> {
        let title = both.0.catalog.newest(kind).map_or(kind, |process| &process.title);
        let (progress, until) = (ProgressLine::start("counting writes"), Instant::now() + PATIENCE);
        // A version whose file was edited in place goes on with its stored text, as on a node.
        let mut running = both.1.catalog.clone();
        let versions = both.0.catalog.iter().filter(|process| *process.name == *kind);
        for gone in versions.filter(|process| both.1.catalog.version(kind, process.version).is_none()) {
            if let Ok(stored) = parse_stored(&both.1.catalog, (kind, gone.version), &gone.text) {
                running.add_retired(stored);
            }
        }
        let catalogs = (&both.0.catalog, &running);
        let (mut after, mut checked, mut skipped) = (None::<String>, 0, 0_u64);
        loop {
            let (listed, next) = journals.list(kind, after.as_deref()).await?;
            for record in listed.iter().filter(|record| !record.has_ended && !record.status.is_empty()) {
                if checked == COUNTED_MAX || Instant::now() > until {
                    self.add_unknown(format!(
                        "{title}: only the first {checked} running records were checked."
                    ));
                    self.checked += checked;
                    return Ok(());
                }
                let state = read_state(journals, &record.id).await?;
                let Some(owed) = state.and_then(|state| list_owed_calls(catalogs, &record.id, &state, now))
                else {
                    skipped += 1;
                    continue;
                };
                for (connector, operation) in owed {
                    *calls.entry((title.to_owned(), connector, operation)).or_default() += 1;
                }
                checked += 1;
                progress.set_message(format!("{kind}: {checked} records checked"));
            }
            after = next;
            if after.is_none() {
                break;
            }
        }
        self.checked += checked;
        if skipped > 0 {
            self.add_unknown(format!("{title}: {skipped} of the running records could not be checked."));
        }
        Ok(())
    }

    fn add_calls(&mut self, new: &Integration, calls: OwedCalls) {
        let mut writes: BTreeMap<(String, String, String), u64> = BTreeMap::new();
        for ((process, system, operation), count) in calls {
            let Some(connector) = new.connectors.get(system.as_str()) else {
                let to = new.catalog.newest(&operation).map_or(&operation, |process| &process.title);
                self.add_unknown(format!(
                    "{process}: {count} × a message to \"{to}\", which may then write."
                ));
                continue;
            };
            let title = connector.title.to_string();
            // A reading may have a step that writes in rare cases, such as one that makes the ERP bring a document up to date.
            let is_reading = |found: &OperationDef| {
                found.is_read || (found.steps.is_some() && operation.starts_with("read_"))
            };
            if connector.operations.get(operation.as_str()).is_some_and(|found| is_reading(found)) {
                let what = operation.replace('_', " ");
                self.add_unknown(format!(
                    "{process}: {count} × {what} in {title}. What follows depends on the answers."
                ));
            } else {
                *writes.entry((system, title, operation)).or_default() += count;
                self.total += count;
            }
        }
        let describe =
            |((system, title, operation), count)| CountedWrites { system, title, operation, count };
        self.counted = writes.into_iter().map(describe).collect();
    }

    /// Adds the polls that are new, or that read again from another `since`.
    fn add_polls(&mut self, old: &Integration, new: &Integration) {
        for (name, source) in &new.sources {
            let Some(poll) = &source.poll else { continue };
            let (since, was_polled) =
                (new.starts.get(&**name), old.sources.get(name).is_some_and(|one| one.poll.is_some()));
            if was_polled && old.starts.get(&**name).zip(since).is_none_or(|(before, since)| before == since)
            {
                continue;
            }
            let start = poll
                .start
                .get("since")
                .unwrap_or(&poll.start)
                .as_text()
                .filter(|start| Timestamp::parse(start).is_some());
            let from = since.map(String::as_str).or(start);
            let why = format!(
                "\"{}\" will be read from {}. What it brings cannot be counted before.",
                source.title,
                from.map_or("its beginning", |from| from.trim_end_matches("T00:00:00Z"))
            );
            self.unknown.push(UnknownWrites { why, from: from.map(str::to_owned) });
        }
    }

    fn add_unknown(&mut self, why: impl Into<String>) {
        self.unknown.push(UnknownWrites { why: why.into(), from: None });
    }

    pub(super) fn render(&self, out: Printer) -> String {
        let checked = plural(usize::try_from(self.checked).unwrap_or(usize::MAX), "running record");
        let summary = match (self.total, self.is_complete) {
            (0, true) => format!("This change causes no writes by itself ({checked} checked)."),
            (0, false) => format!("The number of writes is not known ({checked} checked):"),
            (total, true) => {
                format!("{total} to other systems, when their records next go on ({checked} checked):")
            }
            (total, false) => format!(
                "At least {total} to other systems, when their records next go on ({checked} checked):"
            ),
        };
        let mut lines = vec![render_line(out, (Style::Bold, "writes"), &summary)];
        for CountedWrites { title, operation, count, .. } in &self.counted {
            lines.push(render_line(
                out,
                (Style::Odd, ""),
                &format!("{count} × {} in {title}", operation.replace('_', " ")),
            ));
        }
        lines.extend(self.unknown.iter().map(|one| render_line(out, (Style::Odd, "unknown"), &one.why)));
        lines.extend(self.begins.iter().map(|key| {
            let name = key.split_once('.').map_or(key.as_str(), |(_, name)| name).replace('/', ": ");
            render_line(
                out,
                (Style::Good, "begins"),
                &format!("`{name}` counts from the moment when it is applied."),
            )
        }));
        lines.join("\n")
    }
}

/// Returns the state of a record; `None` if its journal is too long, or has lost its beginning.
async fn read_state(journals: &JournalOrigin, id: &str) -> Result<Option<State>, CliError> {
    let entries = journals.read_records(id).await?;
    let entries = entries.filter(|entries| entries.first().is_some_and(|first| first.seq == 1));
    Ok(entries.map(|entries| {
        let mut state = State::default();
        for entry in &entries {
            state.fold(entry);
        }
        state
    }))
}

/// Returns the connector and operation of each call that a record would make next under the new files only; `None` if that is not known.
fn list_owed_calls(
    (old, new): (&Catalog, &Catalog),
    id: &str,
    state: &State,
    now: Timestamp,
) -> Option<Vec<(String, String)>> {
    let id = EntityId::parse(id).ok()?;
    let [before, after] = [old, new].map(|one| one.version(id.kind(), state.version));
    let (before, after) =
        (list_next_calls(before?, &id, state, now), list_next_calls(after?, &id, state, now));
    let Some(mut owed) = after else { return before.is_none().then(Vec::new) };
    for call in before.unwrap_or_default() {
        if let Some(at) = owed.iter().position(|one| *one == call) {
            owed.remove(at);
        }
    }
    Some(owed)
}

/// Lets a record enter the state that chose its present one, and returns the calls that it makes; `None` if it cannot decide.
fn list_next_calls(
    process: &Process,
    id: &EntityId,
    state: &State,
    now: Timestamp,
) -> Option<Vec<(String, String)>> {
    if process.rules.is_some() {
        return Some(
            foretell_calls(process, id, state, now)?
                .iter()
                .map(|effect| name_call(process, effect))
                .collect(),
        );
    }
    let leads_here = |def: &StateDef| def.always.iter().any(|one| one.to.as_ref() == Some(&state.status));
    let choosers = process.states.iter().filter(|(_, def)| leads_here(def));
    let Some((chooser, _)) = choosers.max_by_key(|(_, def)| def.always.len()) else {
        return Some(Vec::new());
    };
    let enter = |name: &Arc<str>| {
        let migration = Migration {
            from: state.version,
            to: state.version,
            at: state.seq,
            state: name.clone(),
            fields: state.fields.clone(),
            enter: true,
            restart_timers: false,
            with_pending: true,
        };
        let action = Action::Migrate(migration);
        let body = Body::Intervention(Intervention { by: "".into(), reason: "".into(), action });
        decide(process, state, &Envelope::from_schedule(id.clone(), "forecast", body, now)).ok()
    };
    // Where a timer begins the choice anew, the states before the chooser compute what it chooses from.
    let timers = process.states.get(&state.status).into_iter().flat_map(|def| &def.timers);
    let start = timers
        .flat_map(|timer| &timer.then)
        .filter(|one| one.set.is_empty() && one.call.is_empty())
        .filter_map(|one| one.to.as_ref())
        .find(|start| leads_at_once(process, start, chooser));
    // A state that follows a second person's approval refuses to be entered, so the next one stands for it.
    let next = start.and_then(|start| process.states.get(start)?.always.last()?.to.as_ref());
    let next = next.filter(|next| leads_at_once(process, next, chooser));
    let decision = [start, next, Some(chooser)].into_iter().flatten().find_map(enter)?;
    let calls = decision.changes.iter().filter_map(|change| match change {
        Change::Emitted(effect) => Some(name_call(process, effect)),
        _ => None,
    });
    Some(calls.collect())
}

/// Returns true if `always` can lead from one state to another, through states without a `call`.
fn leads_at_once(process: &Process, from: &str, to: &str) -> bool {
    let (mut open, mut seen) = (vec![from], BTreeSet::new());
    while let Some(name) = open.pop() {
        if let Some(def) = process.states.get(name).filter(|def| def.call.is_empty() && seen.insert(name)) {
            open.extend(def.always.iter().filter_map(|one| one.to.as_deref()));
        }
    }
    seen.contains(to)
}

fn name_call(process: &Process, effect: &Effect) -> (String, String) {
    let is_message = process.effects.get(&effect.name).is_some_and(|def| def.send.is_some());
    let receiver =
        effect.input.get("to").and_then(|to| to.as_text()?.split('/').next()).filter(|_| is_message);
    (effect.connector.to_string(), receiver.unwrap_or(&effect.operation).to_owned())
}
