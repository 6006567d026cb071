//! Compares the answers of the two stores.

use std::fmt::Debug;

use syncline_base::clock::Clock as _;
use syncline_journal::archive::RestingGroup;
use syncline_journal::{
    EntityStore as _, Error, ExceptionFilter, OperationsStore as _, OutboxStore as _, TimerStore as _,
};
use syncline_model::id::EntityId;
use syncline_model::outbox::TimerRow;
use syncline_model::time::Timestamp;

use super::world::{ModelWorld, StepResult};

pub(super) fn expect_same<T: Debug + PartialEq>(what: &str, found: &T, expected: &T) -> StepResult {
    if found == expected {
        return Ok(());
    }
    let [found, expected] = [found, expected].map(|answer| format!("{answer:?}"));
    Err(format!("{what} differs: {found:.900} instead of {expected:.900}").into())
}

pub(super) fn sort_timers(mut timers: Vec<TimerRow>) -> Vec<TimerRow> {
    timers.sort_by(|one, other| (&one.entity, &one.name).cmp(&(&other.entity, &other.name)));
    timers
}

impl ModelWorld<'_> {
    /// Returns `None` for a call that has failed for now, as it may while the archive is away.
    pub(super) fn allow_outage<T>(&self, outcome: Result<T, Error>) -> StepResult<Option<T>> {
        match outcome {
            Err(error) if self.is_away() && error.is_transient() => Ok(None),
            outcome => Ok(Some(outcome?)),
        }
    }

    fn compare_read<T: Debug + PartialEq>(
        &self,
        what: &str,
        found: Result<T, Error>,
        expected: &T,
    ) -> StepResult {
        self.allow_outage(found)?.map_or(Ok(()), |found| expect_same(what, &found, expected))
    }

    /// Compares all lists and counts. Most of them must not need the archive.
    pub(super) async fn compare_lists(&self) -> StepResult {
        let (journal, plain) = (&self.journal, &self.plain.store);
        let heads = plain.heads("order", None, 99).await?;
        expect_same("the list", &journal.heads("order", None, 99).await?, &heads)?;
        expect_same("the census", &journal.census().await?, &plain.census().await?)?;
        let all = ExceptionFilter { limit: 99, ..ExceptionFilter::default() };
        expect_same("the exceptions", &journal.exceptions(&all).await?, &plain.exceptions(&all).await?)?;
        expect_same("the outbox", &journal.depths().await?, &plain.depths().await?)?;

        let counts = crate::site::count_resting(&**journal).await?.into_iter();
        let states = counts.filter(|count| matches!(count.group, RestingGroup::State { .. }));
        let stored = journal.list_stored_heads("order", None, 99).await?.len() as u64;
        let counted = stored + states.map(|count| count.count).sum::<u64>();
        expect_same("the number of stored and resting entities", &counted, &(heads.len() as u64))?;

        let ever = Timestamp(self.clock.now().0 * 2);
        let expected = sort_timers(plain.due_timers(ever, 99).await?);
        self.compare_read(
            "the timers",
            journal.list_all_due_timers(ever, 99).await.map(sort_timers),
            &expected,
        )
    }

    /// Compares an entity's state and records, and a page of a search.
    pub(super) async fn compare_reads(&mut self, entity: &EntityId) -> StepResult {
        let [from, limit, term] = [60, 50, 3].map(|limit| self.draw(limit));
        let (journal, plain, limit) = (&self.journal, &self.plain.store, usize::try_from(limit)? + 1);
        self.compare_read(&format!("{entity}"), journal.load(entity).await, &plain.load(entity).await?)?;
        for (from, limit) in [(1, 9_999), (from, limit)] {
            let (what, expected) =
                (format!("{entity} from record {from}"), plain.records(entity, from, limit).await?);
            self.compare_read(&what, journal.records(entity, from, limit).await, &expected)?;
        }
        let (term, limit, mut after) = (format!("key:{term}"), limit % 4 + 1, None);
        let (mut found, expected) = (journal.find(&term, 99).await, plain.find(&term, 99).await?);
        // The archive's index keeps a term that an entity got in the lost time of a restore.
        if let Ok(found) = &mut found {
            found.retain(|entity| {
                expected.contains(entity) || !self.lost_terms.contains(&(term.clone(), entity.clone()))
            });
        }
        self.compare_read(&term, found, &expected)?;
        for _ in 0..2 {
            let mut expected = plain.search("acme", after.as_ref(), limit).await?;
            self.compare_read("a search", journal.search("acme", after.as_ref(), limit).await, &expected)?;
            after = expected.pop();
        }
        Ok(())
    }
}
