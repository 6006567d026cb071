//! The hints of `lint` about events that a process would drop or keep waiting, without telling anybody.

use std::sync::Arc;

use syncline_actors::process::{OutOfTurn, Process, StateDef, TimerDue, Trigger};

use super::LintHint;

pub(super) fn find_hints(process: &Process) -> impl Iterator<Item = LintHint> {
    let find = |finding: &str, is_affected, fix| {
        let events = list_events(process, is_affected).join(", ");
        (!events.is_empty()).then(|| (format!("`{}` {finding}: {events}", process.name), fix))
    };
    let hints = [
        find(
            "drops these events once it has ended, without an exception",
            is_dropped as fn(&EventInState<'_>) -> bool,
            "write `out_of_turn: hold` or `ignore`, or `reopen` the end",
        ),
        find(
            "can keep these events waiting without a deadline",
            is_kept_waiting,
            "take the event in that state, or give the state an `after`",
        ),
    ];
    // Master data has checks of its own for what waits, and rules are not the user's to change.
    hints.into_iter().flatten().filter(|_| !process.is_master_data && process.rules.is_none())
}

/// An event that arrives in a state.
struct EventInState<'p> {
    process: &'p Process,
    event: &'p Arc<str>,
    way: OutOfTurn,
    state: &'p StateDef,
}

fn is_dropped(EventInState { event, way, state, .. }: &EventInState<'_>) -> bool {
    *way == OutOfTurn::Defer && state.end.is_some() && !state.reopen.contains_key(*event)
}

fn is_kept_waiting(EventInState { process, event, way, state }: &EventInState<'_>) -> bool {
    let trigger = Trigger::Message(Arc::clone(event));
    let has_deadline = state.timers.iter().any(|timer| !matches!(timer.due, TimerDue::Every(_)));
    let is_at_rest =
        state.end.is_none() && state.hold.is_none() && state.call.is_empty() && state.always.is_empty();
    matches!(way, OutOfTurn::Defer | OutOfTurn::Hold)
        && is_at_rest
        && !has_deadline
        && !state.on.contains_key(&trigger)
        && !process.anywhere.contains_key(&trigger)
}

/// Returns each event that `is_affected` in some state, with the first such state. An event that only begins an entity is left out, and
/// so is the first state, for which the engine has a deadline of its own.
fn list_events(process: &Process, is_affected: fn(&EventInState<'_>) -> bool) -> Vec<String> {
    let later = || process.states.iter().filter(|(name, _)| **name != process.initial);
    let events = process.messages.iter().filter(|(event, def)| {
        let trigger = Trigger::Message(Arc::clone(event));
        let is_taken_later = process.anywhere.contains_key(&trigger)
            || later().any(|(_, state)| state.on.contains_key(&trigger));
        !def.is_command && (!def.starts || is_taken_later)
    });
    events
        .filter_map(|(event, def)| {
            let way = def.out_of_turn;
            let (name, _) =
                later().find(|(_, state)| is_affected(&EventInState { process, event, way, state }))?;
            Some(format!("`{event}` (in `{name}`)"))
        })
        .collect()
}
