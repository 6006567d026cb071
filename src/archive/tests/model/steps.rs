//! The steps of a history.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use futures::FutureExt as _;
use syncline_archive::RestRound;
use syncline_base::clock::Clock as _;
use syncline_base::codec;
use syncline_journal::archive::RestSummary;
use syncline_journal::{
    Append, AppendResult, EntitySnapshot, EntityStore as _, History, JournalHead, OperationsStore as _,
    TimerStore as _,
};
use syncline_model::decision::{Change, Ending, ExceptionClass};
use syncline_model::entity::State;
use syncline_model::id::{EntityId, Epoch, ShardId};

use super::checks::{expect_same, sort_timers};
use super::world::{HeldStore, ModelWorld, StepResult};
use crate::kit::{Chain, at, close_exception, emit_effect, key, open_exception, settle_effect, timer};
use crate::site::{ObjectFault, build_entry};

const HOUR: i64 = 3_600;

impl HeldStore {
    fn find_epoch(&self, shard: ShardId) -> Epoch {
        self.grants[usize::from(shard.0)].epoch
    }
}

impl ModelWorld<'_> {
    pub(super) async fn play(&mut self, steps: usize) -> StepResult {
        for _ in 0..steps {
            match self.draw(20) {
                0..5 => {
                    self.pass_time().await?;
                    self.run_round().await?;
                }
                5 => {
                    self.begin_step("restore");
                    self.restore().await?;
                }
                6 => {
                    self.begin_step("restart");
                    self.journal = self.start_node("n1").0;
                }
                _ => self.take_step().await?,
            }
            self.compare_lists().await?;
            let entity = self.choose_entity();
            self.compare_reads(&entity).await?;
        }
        *self.objects.fault.lock() = None;
        for entity in self.entities.clone() {
            self.compare_reads(&entity).await?;
        }
        self.verify().await
    }

    fn begin_step(&mut self, what: &str) {
        self.clock.0.fetch_add(1, Ordering::Relaxed);
        self.trace.push(format!("{} {what}", self.clock.now()));
    }

    fn read_second(&self) -> i64 {
        self.clock.0.load(Ordering::Relaxed)
    }

    fn draw_signed(&mut self, limit: i64) -> i64 {
        self.draw(limit.cast_unsigned()).cast_signed()
    }

    fn choose_entity(&mut self) -> EntityId {
        let index = self.draw(self.entities.len() as u64);
        self.entities[usize::try_from(index).unwrap()].clone()
    }

    /// Takes one of the steps that may also fall into a round.
    async fn take_step(&mut self) -> StepResult {
        let entity = self.choose_entity();
        match self.draw(24) {
            0..9 => self.send_new(&entity).await,
            9..15 => self.send_again(&entity).await,
            15 => self.send_many(&entity).await,
            16 => self.reindex(&entity).await,
            17..20 => self.pass_time().await,
            20 | 21 => {
                self.begin_step("backup");
                self.back_up().await
            }
            _ => {
                self.begin_step("the archive goes away");
                // Its caches would hide the outage.
                self.journal = self.start_node("n1").0;
                let calls = usize::try_from(self.draw(12))?;
                *self.objects.fault.lock() = Some(ObjectFault::DownAfter(calls.saturating_sub(6)));
                Ok(())
            }
        }
    }

    async fn load(&self, entity: &EntityId) -> StepResult<History> {
        Ok(History::rebuild(entity, &self.plain.store.load(entity).await?)?)
    }

    /// Builds the next record of an entity. Its id is remembered for two days.
    async fn build(&self, entity: &EntityId, message: &str, changes: Vec<Change>) -> StepResult<Append> {
        let (History { state, hash, .. }, now) = (self.load(entity).await?, self.read_second());
        let mut after = state.clone();
        for change in &changes {
            syncline_model::entity::apply(&mut after, change, 0, at(now));
        }
        let chain =
            Chain { entity: entity.clone(), epoch: Epoch(1), seq: state.seq, hash, status: after.status };
        let dedup = vec![key("source:crm", message, Some(now + 48 * HOUR))];
        Ok(Append { dedup, ended: after.ending.is_some(), ..chain.next(message, now, changes) })
    }

    /// Gives both stores a message. Returns `None` if it is refused for now, which must leave no trace.
    async fn send(&mut self, append: Append) -> StepResult<Option<AppendResult>> {
        let (entity, shard) = (append.entity.clone(), append.entity.shard());
        let has_left = self.resting.store.find_place(&entity).await?.is_some();
        let found =
            self.journal.append(Append { epoch: self.resting.find_epoch(shard), ..append.clone() }).await;
        let found = if has_left { self.allow_outage(found)? } else { Some(found?) };
        self.note("message refused", found.is_none());
        let Some(found) = found else { return Ok(None) };
        let expected =
            self.plain.store.append(Append { epoch: self.plain.find_epoch(shard), ..append }).await?;
        expect_same(&format!("the answer of {entity}"), &found, &expected)?;
        let is_new = found == AppendResult::Written;
        self.note(
            if is_new { "message for a resting entity" } else { "duplicate of a resting entity" },
            has_left,
        );
        if has_left && is_new {
            self.note(
                "old records left behind",
                self.resting.store.find_earlier(&entity).await?.last_seq() > 0,
            );
        }
        Ok(Some(found))
    }

    fn choose_changes(&mut self, state: &State) -> Vec<Change> {
        let (seq, now) = (state.seq + 1, self.read_second());
        let mut changes: Vec<_> =
            state.pending.keys().map(|effect| settle_effect(effect.seq, effect.n)).collect();
        changes.extend(state.exceptions.keys().copied().map(close_exception));
        if seq == 1 {
            changes.extend([Change::Began { version: 1 }, Change::Entered { state: "new".into() }]);
        }
        changes.push(match self.draw(12) {
            0..5 => timer(&format!("t{}", self.draw(2)), now + self.draw_signed(40 * HOUR)),
            5 => Change::TimerCleared { name: "t0".into() },
            6 => emit_effect(seq, 0, "erp", now),
            7 => open_exception(seq, ExceptionClass::Hold),
            8 | 9 if state.ending.is_none() => Change::Ended { ending: Ending::Completed },
            _ => Change::Entered { state: format!("s{}", self.draw(3)).into() },
        });
        changes
    }

    async fn send_new(&mut self, entity: &EntityId) -> StepResult {
        let state = self.load(entity).await?.state;
        let changes = self.choose_changes(&state);
        self.begin_step(&format!(
            "record {} of {entity}: {:.90}",
            state.seq + 1,
            format!("{:?}", changes.last())
        ));
        let mut append = self.build(entity, &format!("m{}", state.seq), changes).await?;
        if state.seq == 0 {
            append.dedup.push(key("business:order", "B", None));
        }
        if self.draw(3) == 0 {
            append.index = Some(build_entry(&format!("acme {}", self.draw(3))));
            append.terms = vec![format!("key:{}", self.draw(3)).into()];
        }
        self.send(append).await.map(drop)
    }

    /// Repeats a message, or its business key under one of two ids. The store notes such an id without a record.
    async fn send_again(&mut self, entity: &EntityId) -> StepResult {
        let seq = self.load(entity).await?.state.seq;
        if seq == 0 {
            return Ok(());
        }
        let message =
            if self.draw(2) == 0 { format!("m{}", self.draw(seq)) } else { format!("b{}", self.draw(2)) };
        self.send_as(entity, &message, message.starts_with('b')).await
    }

    async fn send_as(&mut self, entity: &EntityId, message: &str, has_business_key: bool) -> StepResult {
        self.begin_step(&format!("{message} to {entity}"));
        let mut append = self.build(entity, message, Vec::new()).await?;
        append.dedup.extend(has_business_key.then(|| key("business:order", "B", None)));
        self.send(append).await.map(drop)
    }

    /// Sends enough messages for the entity to leave old records behind, and saves a snapshot.
    async fn send_many(&mut self, entity: &EntityId) -> StepResult {
        self.send_new(entity).await?;
        let first = self.load(entity).await?.state.seq;
        self.begin_step(&format!("many records of {entity}"));
        for seq in first..first + 34 {
            if self.send(self.build(entity, &format!("m{seq}"), Vec::new()).await?).await?.is_none() {
                return Ok(());
            }
        }
        let History { state, hash, .. } = self.load(entity).await?;
        let snapshot = EntitySnapshot { seq: state.seq, hash, frame: codec::encode_state(&state)? };
        for held in [&self.resting, &self.plain] {
            held.store.save_snapshot(held.find_epoch(entity.shard()), entity, snapshot.clone()).await?;
        }
        Ok(())
    }

    async fn reindex(&mut self, entity: &EntityId) -> StepResult {
        let (seq, entries) =
            (self.load(entity).await?.state.seq, build_entry(&format!("acme {}", self.draw(3))));
        self.begin_step(&format!("{entity} is indexed as {}", entries[0].text));
        let Some(found) = self.allow_outage(self.journal.index(entity, seq, &entries).await)? else {
            return Ok(());
        };
        expect_same("an indexing", &found, &self.plain.store.index(entity, seq, &entries).await?)
    }

    /// Lets hours pass, and does a node's upkeep. Each timer that is due must fire, unless its entity cannot return.
    async fn pass_time(&mut self) -> StepResult {
        let seconds = self.draw_signed(8 * HOUR);
        self.clock.0.fetch_add(seconds, Ordering::Relaxed);
        if self.draw(2) == 0 {
            *self.objects.fault.lock() = None;
        }
        self.begin_step(if self.is_away() { "later, without the archive" } else { "later" });
        let (now, returned) =
            (self.clock.now(), self.allow_outage(self.journal.wake_due(async || Some(())).await)?);
        self.note("returned for a timer", returned > Some(0));
        let due = sort_timers(self.journal.due_timers(now, 99).await?);
        let mut expected = sort_timers(self.plain.store.due_timers(now, 99).await?);
        if returned.is_none() {
            self.note("timer waits for the archive", due.len() < expected.len());
            expected.retain(|timer| due.contains(timer));
        }
        expect_same("the due timers", &due, &expected)?;
        for timer in due {
            let (message, cleared) =
                (format!("{} {}", timer.name, timer.token), Change::TimerCleared { name: timer.name });
            let answer = self.send(self.build(&timer.entity, &message, vec![cleared]).await?).await?;
            expect_same("the answer to a timer", &answer, &Some(AppendResult::Written))?;
            self.note("timer fired", true);
        }
        if self.draw(4) == 0 {
            self.journal.compact(now, at(0)).await?;
        }
        Ok(())
    }

    /// Runs a round on a node of its own. It may be held up at a call of the archive, and then crashes or goes on after other steps.
    async fn run_round(&mut self) -> StepResult {
        let (is_for_ended, is_short) = (self.draw(6) == 0, self.draw(3) == 0);
        self.begin_step(if is_for_ended { "round for ended entities" } else { "round" });
        let node = format!("n{}", self.draw(2) + 1);
        let ((journal, line), grants) = (self.start_node(&node), self.resting.grants.clone());
        *line.holds_after.lock() = Some(self.draw(36));
        let questions_left =
            AtomicI64::new(if self.draw(5) == 0 { 4 + self.draw_signed(6) } else { i64::MAX });
        let epoch_of = |shard: ShardId| {
            (questions_left.fetch_sub(1, Ordering::Relaxed) > 0).then(|| grants[usize::from(shard.0)].epoch)
        };
        let summarize = |head: JournalHead| {
            let journal = Arc::clone(&journal);
            async move {
                let state =
                    History::rebuild(&head.entity, &journal.load(&head.entity).await.ok()?).ok()?.state;
                (state.seq == head.seq).then(|| RestSummary::of(&state, head.updated_at, true))
            }
            .boxed()
        };
        let resting = RestRound {
            epoch_of: &epoch_of,
            summarize: &summarize,
            is_short: &|| is_short,
            nodes: Vec::new(),
        };
        let mut round = pin!(async {
            if is_for_ended {
                journal.archive_due(&epoch_of).await
            } else {
                journal.rest_idle(&resting).await
            }
        });
        let ended = tokio::select! {
            biased;
            outcome = &mut round => Some(outcome),
            () = line.held.notified() => None,
        };
        let outcome = match ended {
            Some(outcome) => outcome,
            None if self.draw(3) == 0 => {
                self.note("crash in a round", true);
                Ok(0)
            }
            None => {
                self.note("steps in a round", true);
                let joined = self.disturb_round().await?;
                line.resumed.notify_one();
                let outcome = round.await;
                // An id that was noted meanwhile must be known without its business key.
                if let Some((entity, message)) = joined {
                    self.send_as(&entity, &message, false).await?;
                }
                outcome
            }
        };
        let moved = self.allow_outage(outcome)?;
        self.note("archived", is_for_ended && moved > Some(0));
        self.note("shards lost in a round", questions_left.load(Ordering::Relaxed) < 0);
        // A restore keeps the entities that were archived after its backup, unlike the plain store.
        if is_for_ended {
            self.backup = None;
        }
        Ok(())
    }

    /// Takes steps while a round is held up. Returns an entity and an id that it has noted without a record, if it exists.
    async fn disturb_round(&mut self) -> StepResult<Option<(EntityId, String)>> {
        for _ in 0..=self.draw(4) {
            if self.draw(8) == 0 { Box::pin(self.run_round()).await } else { self.take_step().await }?;
        }
        let (entity, message) = (self.choose_entity(), format!("c{}", self.trace.len()));
        if self.load(&entity).await?.state.seq == 0 {
            return Ok(None);
        }
        self.send_as(&entity, &message, true).await?;
        Ok(Some((entity, message)))
    }
}
