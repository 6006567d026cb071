//! Gathers the facts of a run: its stored pages, and the lines of the bank statements that the node has received.

use futures::future::try_join_all;
use syncline_actors::entity::State;
use syncline_actors::value::Value;
use syncline_books::{ReadingPeriod, TieOutFacts, TieOutPlan};
use syncline_journal::JournalHead;
use syncline_model::builtin::STATEMENT_CHAIN;

use super::{TieOutError, TieOutRunner, read_list};
use crate::sync::read_text;

/// Number of heads read from the store at once.
const PAGE: usize = 2_000;

/// Number of records that are loaded at the same time.
const AT_ONCE: usize = 16;

/// Splits a stored page into the file before it, its system and its content.
fn split_page(file: &[u8]) -> Option<(&str, &str, &[u8])> {
    let (head, content) = file.split_at(file.iter().position(|byte| *byte == b'\n')?);
    let (before, system) = str::from_utf8(head).ok()?.split_once(' ')?;
    Some((before, system, content))
}

impl TieOutRunner {
    pub(super) async fn gather_facts(
        &self,
        plan: &TieOutPlan,
        run: &State,
        period: &ReadingPeriod,
    ) -> Result<TieOutFacts, TieOutError> {
        let mut facts = TieOutFacts::new(plan);
        let find_system = |name: &str| plan.systems.iter().position(|system| system.name == name);
        let mut unread: Vec<Option<String>> =
            vec![Some("it was added while the others were read".to_owned()); plan.systems.len()];
        // The files are listed first, so that they are read in their order, and only one is in memory.
        let (mut files, mut next) = (Vec::new(), read_text(run, "last"));
        while !next.is_empty() {
            let file = self.read_file(&next).await?.unwrap_or_default();
            let Some((before, system, _)) = split_page(&file) else {
                facts.set_unread(0, "its pages are no longer stored".to_owned());
                return Ok(facts);
            };
            files.extend(find_system(system).map(|system| (system, next.clone())));
            before.clone_into(&mut next);
        }
        for (system, _) in &files {
            unread[*system] = None;
        }
        for (system, name) in files.into_iter().rev() {
            let file = self.read_file(&name).await?.unwrap_or_default();
            let page = Value::from_json(split_page(&file).unwrap_or_default().2, usize::MAX)
                .map_err(|error| error.to_string());
            if let Err(why) = page.and_then(|page| facts.add_page(plan, system, &page)) {
                unread[system].get_or_insert(why);
            }
        }
        for failure in read_list(run, "unread") {
            let text = |name| failure.get(name).map(Value::to_plain_text).unwrap_or_default();
            if let Some(system) = find_system(&text("system")) {
                unread[system] = Some(text("why"));
            }
        }
        for (place, (system, why)) in
            plan.systems.iter().zip(unread).enumerate().filter(|(_, (system, _))| system.is_readable)
        {
            facts.set_address(place, self.addresses.get(&system.name).cloned().unwrap_or_default());
            if let Some(why) = why {
                facts.set_unread(place, why);
            }
        }
        self.add_statements(plan, period, &mut facts).await?;
        facts.drop_repeats();
        Ok(facts)
    }

    /// Adds the lines as they arrived, whatever has become of them since.
    async fn add_statements(
        &self,
        plan: &TieOutPlan,
        period: &ReadingPeriod,
        facts: &mut TieOutFacts,
    ) -> Result<(), TieOutError> {
        let add = |head: &JournalHead, state: &State| {
            if state.field("channel").and_then(Value::as_text) == Some("transfer")
                && let Err(why) = facts.add_bank_line(plan, head.entity.key(), &state.fields)
            {
                facts.set_line_unread(format!("{}: {why}", head.entity));
            }
        };
        self.visit_states(&plan.payments, |head| head.updated_at >= period.find_earliest(), add).await?;
        // A balance shows that days without receipts are known too. It does not say whose account it is.
        if self.plans.len() == 1 {
            let mut ends = Vec::new();
            let add = |_: &JournalHead, state: &State| {
                ends.extend(
                    read_list(state, "runs").last().and_then(|run| run.get("to")).map(Value::to_plain_text),
                );
            };
            self.visit_states(STATEMENT_CHAIN, |head| head.updated_at >= period.find_earliest(), add).await?;
            if let Some(end) = ends.iter().min() {
                facts.extend_statements(end);
            }
        }
        Ok(())
    }

    async fn visit_states(
        &self,
        kind: &str,
        is_wanted: impl Fn(&JournalHead) -> bool + Send,
        mut visit: impl FnMut(&JournalHead, &State) + Send,
    ) -> Result<(), TieOutError> {
        let mut after = None::<String>;
        loop {
            let mut heads = self.journal.heads(kind, after.as_deref(), PAGE).await?;
            after = heads.get(PAGE - 1).map(|last| last.entity.key().to_owned());
            heads.retain(&is_wanted);
            for some in heads.chunks(AT_ONCE) {
                let loads: Vec<_> = some.iter().map(|head| self.load(&head.entity)).collect();
                some.iter().zip(try_join_all(loads).await?).for_each(|(head, state)| visit(head, &state));
            }
            if after.is_none() {
                return Ok(());
            }
        }
    }
}
