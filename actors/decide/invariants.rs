//! Invariants that are checked whenever a decision changes an entity.

use syncline_model::decision::{Change, ExceptionClass};
use syncline_model::entity::State;
use syncline_model::ownership::SyncStatus;

/// Checks that `change` fits the state to which it is about to be applied. One that does not was decided wrongly: from then on the
/// entity's state would differ from the lists in the store, and every later decision would build on that.
///
/// Runs only in debug builds, and not when stored records are replayed: earlier releases may have written records that break a newer rule.
pub(super) fn check(state: &State, change: &Change) {
    let State { pending, timers, exceptions, .. } = state;
    let is_waiting = |id: &str| state.deferred.iter().any(|waiting| *waiting.id == *id);
    match change {
        Change::Began { .. } => debug_assert!(!state.has_begun(), "an instance begins a second time"),
        Change::Emitted(effect) | Change::Reissued(effect) => {
            debug_assert!(!pending.contains_key(&effect.id), "effect {} is sent while it waits", effect.id);
        }
        Change::Settled { effect, .. } => {
            debug_assert!(pending.contains_key(effect), "effect {effect} ends and did not wait");
        }
        Change::CalledOff { effect } => {
            debug_assert!(pending.contains_key(effect), "effect {effect} is called off and did not wait");
        }
        Change::Resolved { effect, .. } => {
            debug_assert!(
                !pending.contains_key(&effect.id),
                "effect {} is resolved while it waits",
                effect.id
            );
        }
        Change::TimerCleared { name } => {
            debug_assert!(timers.contains_key(name), "timer `{name}` is cleared and was not set");
        }
        Change::Compensating { .. } => {
            debug_assert!(state.compensating.is_none(), "a compensation begins during another");
        }
        Change::Compensated => {
            debug_assert!(state.compensating.is_some(), "a compensation ends that did not begin");
        }
        Change::MilestoneReached { name } => {
            debug_assert!(!state.reached.contains(name), "milestone `{name}` is reached a second time");
        }
        Change::Deferred { id, .. } => {
            debug_assert!(!is_waiting(id), "message `{id}` is deferred while another of its id waits");
        }
        Change::Resumed { id } => {
            debug_assert!(is_waiting(id), "message `{id}` is resumed and did not wait");
        }
        Change::Opened(exception) => {
            let number = exception.number;
            debug_assert!(!exceptions.contains_key(&number), "exception {number} is opened while it is open");
        }
        Change::Closed { exception, .. } => {
            debug_assert!(
                exceptions.contains_key(exception),
                "exception {exception} is closed and was not open"
            );
        }
        Change::Parked { exception, .. } | Change::Dated { exception, .. } => {
            debug_assert!(
                exceptions.contains_key(exception),
                "exception {exception} is to hold something and is not open"
            );
        }
        Change::Synced { system, stand, .. } => {
            let is_backed = || match stand {
                SyncStatus::Pending { effect } => pending.contains_key(effect),
                SyncStatus::Failed { exception } => exceptions.contains_key(exception),
                SyncStatus::InSync | SyncStatus::Stale => true,
            };
            debug_assert!(is_backed(), "`{system}` counts as {}, and nothing of that is there", stand.word());
        }
        Change::Ended { .. } => debug_assert!(state.ending.is_none(), "an instance ends a second time"),
        _ => {}
    }
    check_lifecycle(state, change);
    check_references(state, change);
}

/// Checks that nothing is left unfinished when an instance ends, migrates or completes a compensation.
fn check_lifecycle(state: &State, change: &Change) {
    match change {
        Change::CalledOff { .. } => {
            debug_assert!(state.compensating.is_some(), "only a compensation may call effects off");
        }
        Change::Compensated => {
            debug_assert!(
                state.pending.values().chain(state.parked.values()).all(|effect| effect.undoes.is_none()),
                "a compensation must wait for all of its calls"
            );
        }
        Change::Migrated { .. } => {
            debug_assert!(
                state.ending.is_none() && state.compensating.is_none(),
                "an instance must not migrate after its end or during a compensation"
            );
        }
        Change::Recovered => {
            debug_assert!(state.pending.is_empty(), "a problem must not count as solved while calls wait");
        }
        Change::Ended { .. } => {
            debug_assert!(state.deferred.is_empty(), "deferred messages must be dropped before the end");
            debug_assert!(
                state.exceptions.values().all(|open| open.class != ExceptionClass::Hold),
                "holds must be closed before the end"
            );
        }
        _ => {}
    }
}

/// Checks the links between exceptions, parked effects and deferred messages.
fn check_references(state: &State, change: &Change) {
    match change {
        Change::Parked { exception, effect } => {
            debug_assert!(!state.pending.contains_key(&effect.id), "a parked effect must not be pending");
            debug_assert!(
                state.exceptions.get(exception).is_some_and(|open| open.effect == Some(effect.id)),
                "an effect must be parked with the exception that names it"
            );
        }
        Change::Dated { exception, .. } => {
            debug_assert!(
                state.troubles.iter().all(|trouble| trouble.exception != Some(*exception)),
                "an exception must count as one problem only"
            );
        }
        Change::Lasts { exception } | Change::Triaged { exception, .. } => {
            debug_assert!(state.exceptions.contains_key(exception), "only an open exception may be updated");
        }
        Change::WaitsFrom { id, .. } => {
            debug_assert!(
                state.deferred.last().is_some_and(|waiting| waiting.id == *id),
                "a sender must be noted for the message that was just deferred"
            );
        }
        _ => {}
    }
}
