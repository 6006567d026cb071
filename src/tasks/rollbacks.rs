//! Records that the store went back, at a node's start or when an admin accepts a loss, and tells people until an admin confirms it.
//! [`syncline_journal::rollback`] says what follows from that.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use syncline_actors::id::ShardId;
use syncline_actors::process::BUILTIN;
use syncline_actors::time::Timestamp;
use syncline_api as api;
use syncline_base::clock::SharedClock;
use syncline_journal::rollback::{BACKUP_MARK, CLOSED_MARK, Rollback};
use syncline_journal::{Error, SharedJournal};
use syncline_routing::Router;

use super::witness::{self, WitnessedBeat};
use super::{balance, upkeep};

/// The reason of the pause of messages between entities during a backup of a shared store.
pub const BACKUP_REASON: &str = "a backup is being taken";

/// Begins the key of each exception about something that was newer outside the store than in the restored one. A restore is not confirmed
/// while one is open.
pub const FORK_KEY: &str = "fork:";

/// The time within which every node that reaches the store has read a new note.
const SPREAD: Duration = Duration::from_secs(3);

/// Ends the summary of each exception that was opened before a restore was confirmed.
#[doc(hidden)]
pub const RESTORE_WARNING: &str = ". Syncline was restored from a backup, and may have forgotten a decision. Before you decide, check in \
                                   the other system whether this is already booked or settled, also in another way";

/// The longest time that a starting node waits for its clock to pass a rollback.
const WAIT_MAX: Duration = Duration::from_mins(1);

/// Maximum number of entities whose calls stay checked after a confirmation, and of timers that are read to find them. Each node reads
/// their names with the notes.
const TIMED_MAX: usize = 1_000;
const TIMERS_MAX: usize = 10_000;

/// Time between two tries to open the exception of a rollback.
const REPORT_PAUSE: Duration = Duration::from_secs(1);

/// Records a rollback if the store is a backup, or is behind the last beat that this node remembers. Returns when the node may start.
///
/// # Errors
/// If the store is closed or does not answer, or this machine's clock is far behind.
pub async fn check_at_start(
    journal: &SharedJournal,
    clock: &SharedClock,
    remembered: Option<&WitnessedBeat>,
) -> Result<(), Error> {
    let notes = journal.notes().await?;
    if let Some(why) = notes.get(CLOSED_MARK) {
        return Err(Error::Open(why.clone()));
    }
    let known = Rollback::list(&notes)?;
    let is_handled = |seen: Timestamp| known.iter().any(|(_, rollback)| rollback.at > seen);
    let mark = Rollback::read_mark(&notes);
    let mut lost_from = mark.as_ref().filter(|mark| !is_handled(mark.at)).map(|mark| mark.from);
    if let Some(beat) = remembered.filter(|beat| lost_from.is_none() && !is_handled(beat.at)) {
        let stored = witness::read_stored(&notes, &beat.node).map_or(0, |(number, _)| number);
        // A promoted replica may lack just the last beat of a node that was stopped.
        let is_behind = match beat.number.saturating_sub(stored) {
            0 => false,
            1 => balance::lacks_records(&journal.tallies().await?, &beat.node, &beat.acknowledged),
            _ => true,
        };
        lost_from = is_behind.then(|| witness::find_newest(&notes));
    }
    if let Some(from) = lost_from {
        let at = clock.now().plus(if journal.is_shared() { SPREAD } else { Duration::from_millis(1) });
        let note = Rollback { from, at, ..Rollback::default() }.to_note();
        journal.set_note_once(&Rollback::make_note_key(known.len()), &note).await?;
    }
    if mark.is_some() {
        // A backup has the pause under which it was taken.
        for (key, _) in notes.iter().filter(|(_, text)| text.contains(BACKUP_REASON)) {
            journal.set_note(key, None).await?;
        }
        journal.set_note(BACKUP_MARK, None).await?;
    }
    wait_for_newest(journal, clock).await
}

/// Waits until this node's clock has passed the newest rollback: an effect that is due before it would get a key of the lost time.
async fn wait_for_newest(journal: &SharedJournal, clock: &SharedClock) -> Result<(), Error> {
    let Some((_, newest)) = Rollback::list(&journal.notes().await?)?.pop() else { return Ok(()) };
    let ahead = newest.at.since(clock.now());
    if ahead > WAIT_MAX {
        return Err(Error::Open(format!(
            "it was restored at {}, and this machine's clock says {}: set the clock",
            newest.at,
            clock.now()
        )));
    }
    tokio::time::sleep(ahead).await;
    Ok(())
}

/// Records the loss of the `suspect` shards, unless that is done, and opens `shard` again.
///
/// # Errors
/// If the store does not answer. The shard is still closed then.
pub async fn accept_loss(
    journal: &SharedJournal,
    clock: &SharedClock,
    shard: ShardId,
    suspect: BTreeSet<u16>,
) -> Result<(), Error> {
    let mut known = Rollback::list(&journal.notes().await?)?;
    let next = Rollback::make_note_key(known.len());
    let (key, mut rollback) = known
        .pop()
        .filter(|(_, last)| last.closed.contains(&shard.0) && last.confirmed.is_none())
        .unwrap_or_else(|| {
            (
                next,
                Rollback {
                    at: clock.now(),
                    shards: Some(suspect.clone()),
                    closed: suspect,
                    ..Rollback::default()
                },
            )
        });
    rollback.closed.remove(&shard.0);
    journal.set_note(&key, Some(&rollback.to_note())).await?;
    tokio::time::sleep(rollback.at.plus(SPREAD).since(clock.now()).min(SPREAD)).await;
    journal.accept_data_loss(shard).await
}

/// Confirms all open rollbacks, and closes their exceptions. Returns false if there is none.
///
/// # Errors
/// If the store does not answer. [`Error::Open`] if too many entities have timers that must still be checked, unless `anyway`.
pub async fn confirm(
    journal: &SharedJournal,
    router: &Router,
    now: Timestamp,
    anyway: bool,
) -> Result<bool, Error> {
    let mut open = list_open(journal).await?;
    for (_, rollback) in &mut open {
        let end = rollback.find_timers_end(now);
        let timers = journal.list_all_due_timers(end, TIMERS_MAX).await?;
        let entities = timers.iter().map(|timer| &timer.entity);
        let entities =
            entities.filter(|entity| !BUILTIN.contains(&entity.kind()) && rollback.covers(entity.shard()));
        let timed: BTreeSet<_> = entities.map(ToString::to_string).collect();
        if !anyway && (timed.len() > TIMED_MAX || timers.len() == TIMERS_MAX) {
            return Err(Error::Open(format!(
                "too many entities have timers that may repeat calls of the lost time to check them after a confirmation \
                 (at most {TIMED_MAX}): wait until {end}, then confirm anyway"
            )));
        }
        (rollback.confirmed, rollback.timed) = (Some(now), timed.into_iter().take(TIMED_MAX).collect());
    }
    for (key, rollback) in &open {
        journal.set_note(key, Some(&rollback.to_note())).await?;
        if let Err(error) = upkeep::report(router, &make_exception_key(rollback), None, now).await {
            tracing::warn!(%error, "exception about the restore not closed");
        }
    }
    Ok(!open.is_empty())
}

async fn list_open(journal: &SharedJournal) -> Result<Vec<(String, Rollback)>, Error> {
    let mut known = Rollback::list(&journal.notes().await?)?;
    known.retain(|(_, rollback)| rollback.confirmed.is_none());
    Ok(known)
}

/// Opens an exception for each open rollback, and tries until that is done: its shard may have no node yet, or be suspect itself.
pub async fn report_open(journal: SharedJournal, router: Router, clock: SharedClock) {
    let mut logged = BTreeSet::new();
    loop {
        if let Ok(open) = list_open(&journal).await {
            let mut is_done = true;
            for (key, rollback) in open {
                let problem = explain(&rollback);
                if logged.insert(key) {
                    tracing::error!(alarm = true, "{problem}");
                }
                is_done &=
                    upkeep::report(&router, &make_exception_key(&rollback), Some(&problem), clock.now())
                        .await
                        .is_ok();
            }
            if is_done {
                return;
            }
        }
        tokio::time::sleep(REPORT_PAUSE).await;
    }
}

fn make_exception_key(rollback: &Rollback) -> String {
    format!("restore:{}", rollback.at.0)
}

fn explain(rollback: &Rollback) -> String {
    let lost = match (&rollback.shards, rollback.from) {
        (Some(shards), _) => format!("{} of the store's shards have lost their newest data", shards.len()),
        (None, Some(from)) => format!("the store went back to about {from}, and what came later is lost"),
        (None, None) => "the store has lost its newest data".to_owned(),
    };
    format!(
        "{lost}. Have senders repeat their messages; calls that may have been made before are probed or wait for a person. \
         Then an admin ends that: `syncline store confirm-restore --reason …`"
    )
}

/// Lists the rollbacks among `notes` as the API shows them.
pub(crate) fn list_for_api(notes: &BTreeMap<String, String>) -> Result<Vec<api::RestoreInfo>, Error> {
    let to_api = |(_, rollback): (String, Rollback)| api::RestoreInfo {
        lost_from: rollback.from.map(|from| from.to_string()),
        at: rollback.at.to_string(),
        shards: rollback.shards.map(Vec::from_iter),
        confirmed_at: rollback.confirmed.map(|at| at.to_string()),
    };
    Ok(Rollback::list(notes)?.into_iter().map(to_api).collect())
}
