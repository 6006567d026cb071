//! The final checks of a run, for one node or a cluster.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use syncline_actors::entity::State;
use syncline_actors::envelope::OutcomeClass;
use syncline_actors::id::EntityId;
use syncline_base::codec;
use syncline_journal::StoredHistory;

use super::book::EntityModel;
use super::ground::Simulation;

/// Checks that no timer in an entity's records is long overdue, whatever the store lists.
pub(crate) fn overdue(ground: &Simulation) {
    let now = ground.now();
    let book = ground.book();
    let timers =
        book.entities.iter().flat_map(|(id, kept)| kept.state.timers.iter().map(move |timer| (id, timer)));
    for (id, (name, (_, due))) in timers {
        if now.since(*due) > Duration::from_secs(10) {
            ground
                .record_violation(format!("I10: {name} of {id} was due at {due} and has not fired at {now}"));
        }
    }
}

/// Checks that every effect either ended consistently with its calls, or is still pending with its key in
/// `outbox`.
pub(crate) fn effects(ground: &Simulation, outbox: &BTreeSet<String>) {
    let (ledger, book) = (ground.ledger(), ground.book());
    for (key, known) in &book.effects {
        let (applied, calls) = (ledger.count_applied(key), ledger.calls(key));
        let holds = match known.ended {
            None => outbox.contains(key),
            Some(OutcomeClass::Ok) => applied == 1 && calls >= 1,
            Some(OutcomeClass::Failed) => applied == 0 && calls >= 1,
            Some(OutcomeClass::Cancelled) => applied == 0,
            Some(OutcomeClass::Dead) => applied <= 1,
        };
        if !holds && !ground.forgives(key) {
            let ended = known.ended;
            ground.record_violation(format!(
                "I8: {key} ended {ended:?}, was sent {calls} times and applied {applied} times"
            ));
        }
    }
    for key in ledger.keys().filter(|key| !book.effects.contains_key(*key) && !ground.forgives(key)) {
        ground.record_violation(format!("I8: {key} was applied, and no record has emitted it"));
    }
}

/// Checks that the store holds exactly the entity's written records, and that snapshot plus tail equals a
/// fold from the start.
pub(crate) fn is_kept(
    entity: &EntityId,
    kept: &EntityModel,
    loaded: &StoredHistory,
    stored: &[Bytes],
) -> Result<(), String> {
    let decode = |frame: &Bytes| codec::decode_record(frame).map_err(|why| format!("I4: {entity}: {why}"));
    let stored = stored.iter().map(decode).collect::<Result<Vec<_>, _>>()?;
    let folded = loaded.snapshot.as_ref().map_or(0, |snapshot| snapshot.seq);
    // Compaction removes a prefix of the records, all covered by a snapshot.
    let gone = kept.records.len().checked_sub(stored.len()).filter(|gone| *gone as u64 <= folded);
    if gone.is_none_or(|gone| kept.records[gone..] != stored[..]) {
        let (landed, stored) = (kept.records.len(), stored.len());
        return Err(format!("I1: of {landed} records of {entity} the store has {stored}, or others"));
    }
    let mut state = State::default();
    if let Some(snapshot) = &loaded.snapshot {
        state = codec::decode_state(&snapshot.frame).map_err(|why| format!("I7: {entity}: {why}"))?;
    }
    for frame in &loaded.tail {
        state.fold(&decode(frame)?);
    }
    if codec::encode_state(&state) == codec::encode_state(&kept.state) {
        Ok(())
    } else {
        Err(format!("I7: {entity} from its snapshot is not what its records give"))
    }
}
