//! Shows a record as a business document: its chain, their documents in other systems, and one history.

use syncline_actors::decide::{HistorySentence, ViewedEntity, tell_history};
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::mask::{MaskedValues, Redactor};
use syncline_actors::money::MoneyAmount;
use syncline_actors::process::page::PageDef;
use syncline_actors::record::Record;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_api::{
    Agreement, Counterpart, HeadInfo, HistoryLine, NearbyException, Operate as _, RecordCard, RecordDocument,
    Refusal, to_raw_json,
};
use syncline_base::codec;
use syncline_integration::packages::{AdviceSubject, PackageAdvice};

use super::counterparts::list_counterparts;
use super::{OperationsService, masking, paging, store_refusal};

/// Maximum number of journal entries that are told of one record.
const ENTRIES_MAX: usize = 500;

/// Maximum size of the journal entries that are read for one page, in bytes.
const BYTES_MAX: usize = 16 << 20;

/// Maximum number of records that are loaded because they may mention another.
const MENTIONS_MAX: usize = 50;

/// The status of an invoice that is settled without all of its money.
pub(super) const WRITTEN_OFF: &str = "written off";

/// The statuses that would hide such a loss.
pub(super) const PAID: [&str; 2] = ["paid", "completed"];

/// Corrects the status of a record whose invoice is written off. An order is told only that nothing is open any more.
pub(super) fn note_write_off(status: &mut String) {
    if PAID.contains(&status.as_str()) {
        "partly written off".clone_into(status);
    }
}

impl OperationsService {
    pub(super) async fn build_document(&self, id: &EntityId) -> Result<Option<RecordDocument>, Refusal> {
        let state = self.mask_own_values(self.load_state(id).await?);
        let Some(viewed) = self.view_entity(id, &state) else { return Ok(None) };
        let Some(page) = &viewed.process.page else { return Ok(None) };
        let [summary] = viewed.compute([page.summary.as_ref()]);
        let chain = self.load_chain(id).await?;
        let mut document = RecordDocument {
            card: to_card(viewed),
            summary: to_text(&summary).unwrap_or_default(),
            details: self.list_details(viewed, page),
            is_cut: chain.is_cut,
            ..RecordDocument::default()
        };
        let (mut history, mut bytes_left) = (Vec::new(), BYTES_MAX);
        for (member, state) in chain.members {
            let records = self.read_newest(&member, state.seq, &mut bytes_left).await?;
            document.is_cut |= (records.len() as u64) < state.seq;
            if !state.pending.is_empty() {
                document.pending.extend(self.entity(&member).await?.pending);
            }
            history.extend(self.add_member(&mut document, (&member, state), &records));
        }
        history.sort_by_key(|(at, _)| *at);
        let is_written_off = document.chain.iter().any(|member| member.status == WRITTEN_OFF);
        for card in document.chain.iter_mut().chain([&mut document.card]).filter(|_| is_written_off) {
            note_write_off(&mut card.status);
        }
        document.history = history.into_iter().rev().map(|(_, line)| line).collect();
        for process in &page.mentioned_in {
            self.add_mentions(&mut document, &process.value).await?;
        }
        Ok(Some(document))
    }

    pub(super) fn mask_own_values(&self, state: State) -> State {
        let mask = self.mask();
        masking::mask_state(&Redactor::new(&mask, &MaskedValues::of_state(&mask, &state)), state)
    }

    fn list_details(&self, viewed: ViewedEntity<'_>, page: &PageDef) -> Vec<HeadInfo> {
        let lines = page.details.iter().filter_map(|line| {
            let [value] = viewed.compute([Some(&line.value)]);
            let links = self.list_links(&value);
            (!value.is_null()).then(|| HeadInfo {
                label: line.label.clone(),
                links,
                value: to_raw_json(&value),
            })
        });
        lines.collect()
    }

    /// Reads the newest entries up to `newest`. Returns none if they exceed `bytes_left`: the older ones alone would show outdated amounts.
    async fn read_newest(
        &self,
        id: &EntityId,
        newest: u64,
        bytes_left: &mut usize,
    ) -> Result<Vec<Record>, Refusal> {
        let _turn = self.readers.acquire().await;
        let (mut records, mut next) = (Vec::new(), Some(newest.saturating_sub(ENTRIES_MAX as u64) + 1));
        while let Some(from) = next.filter(|from| *from <= newest) {
            if *bytes_left == 0 {
                return Ok(Vec::new());
            }
            let part = paging::read_frames(&*self.journal, id, from, ENTRIES_MAX).await;
            let part = part.map_err(|error| store_refusal(&error))?;
            for frame in &part.frames {
                *bytes_left = bytes_left.saturating_sub(frame.len());
                records.push(
                    codec::decode_record(frame).map_err(|error| Refusal::Broken(format!("{id}: {error}")))?,
                );
            }
            next = part.next;
        }
        records.retain(|record| record.seq <= newest);
        Ok(records)
    }

    /// Adds a member of the chain, masked, and returns its history.
    fn add_member(
        &self,
        document: &mut RecordDocument,
        (id, state): (&EntityId, State),
        records: &[Record],
    ) -> Vec<(Timestamp, HistoryLine)> {
        let mask = self.mask();
        let mut found = MaskedValues::of_state(&mask, &state);
        for record in records {
            masking::find_in_record(&mask, record, &mut found);
        }
        let hide = Redactor::new(&mask, &found);
        let sent = records.first().and_then(|first| first.envelope.evidence.as_ref());
        let sent = sent.and_then(|sent| Value::from_json(&sent.body.0, BYTES_MAX).ok()).unwrap_or_default();
        let records: Vec<Record> =
            records.iter().map(|record| masking::mask_record(&hide, record).into_owned()).collect();
        let state = masking::mask_state(&hide, state);
        let Some(viewed) = self.view_entity(id, &state) else { return Vec::new() };
        let name_system =
            |connector: &str| self.systems.find_title(connector).unwrap_or_else(|| connector.to_owned());
        let (told, card) = (tell_history(viewed.process, &records, &name_system), to_card(viewed));
        let is_own = card.id == document.card.id;
        if !is_own {
            document.nearby.extend(list_exceptions(viewed, id, &self.deployments.advice));
        }
        let place = if is_own { 0 } else { document.counterparts.len() };
        let in_shop = self.systems.describe_order(id.local_key(), &card.number, &mask.redact(&sent));
        let in_shop =
            in_shop.filter(|_| viewed.process.alias.as_deref().unwrap_or_else(|| id.kind()) == "order");
        let in_shop = in_shop.map(|record| Counterpart {
            record,
            agreement: Agreement::NotCompared,
            at: state.began_at.to_string(),
        });
        let counterparts = list_counterparts(&self.systems, viewed, &told.calls, is_own);
        document.counterparts.splice(place..place, in_shop.into_iter().chain(counterparts));
        document.chain.push(card);
        to_lines(viewed, told.sentences)
    }

    /// Adds the exceptions of records outside the chain that have the document's whole number in a searched field. While something of it is
    /// open, those of the same party count too.
    async fn add_mentions(&self, document: &mut RecordDocument, process: &str) -> Result<(), Refusal> {
        let card = &document.card;
        let is_open = card.open.as_ref().is_some_and(|open| open.amount > 0.into());
        let party = if is_open { card.party.as_str() } else { "" };
        let mut found = Vec::new();
        for text in [card.number.as_str(), party] {
            let (ids, _) = self.search_process(process, text).await?;
            found.extend(ids.into_iter().rev().take(MENTIONS_MAX));
        }
        found.sort();
        found.dedup();
        found.retain(|id| document.chain.iter().all(|member| member.id != id.to_string()));
        for (id, state) in self.load_existing(&found).await? {
            let state = self.mask_own_values(state);
            let Some(viewed) = self.view_entity(&id, &state) else { continue };
            let mut exceptions = list_exceptions(viewed, &id, &self.deployments.advice);
            exceptions.retain(|open| {
                (!party.is_empty() && open.card.has_party_of(card))
                    || has_number(&state.fields.to_json(), &card.number)
            });
            document.nearby.extend(exceptions);
        }
        Ok(())
    }
}

/// Returns true if `text` has `number`, and not only a longer one that begins with it.
fn has_number(text: &str, number: &str) -> bool {
    text.to_uppercase()
        .split(&number.to_uppercase())
        .skip(1)
        .any(|rest| !rest.starts_with(char::is_alphanumeric))
}

fn list_exceptions(viewed: ViewedEntity<'_>, id: &EntityId, advice: &PackageAdvice) -> Vec<NearbyException> {
    let summaries =
        viewed.state.exceptions.values().map(|open| advice.reword(&open.summary, AdviceSubject::Entity(id)));
    summaries.map(|summary| NearbyException { card: to_card(viewed), summary }).collect()
}

fn to_lines(viewed: ViewedEntity<'_>, sentences: Vec<HistorySentence>) -> Vec<(Timestamp, HistoryLine)> {
    let newest = sentences.iter().rposition(|sentence| sentence.decision.is_some());
    let lines =
        sentences.into_iter().enumerate().map(|(place, HistorySentence { at, text, reason, decision })| {
            let decision = decision.filter(|_| newest == Some(place));
            let undo =
                decision.and_then(|name| Some(viewed.process.page.as_ref()?.undo.get(&*name)?.value.clone()));
            (at, HistoryLine { entity: viewed.id.to_string(), at: at.to_string(), text, reason, undo })
        });
    lines.collect()
}

/// Describes an entity whose state is masked already.
pub(super) fn to_card(viewed: ViewedEntity<'_>) -> RecordCard {
    let exprs = viewed.process.page.as_ref().map(|page| {
        [&page.number, &page.status, &page.party, &page.total, &page.open, &page.due].map(Option::as_ref)
    });
    let [number, status, party, total, open, due] = viewed.compute(exprs.unwrap_or_default());
    RecordCard {
        id: viewed.id.to_string(),
        number: to_text(&number).unwrap_or_else(|| viewed.id.local_key().to_owned()),
        status: to_text(&status).unwrap_or_else(|| viewed.state.status.replace('_', " ")),
        party: to_text(&party).unwrap_or_default(),
        total: MoneyAmount::from_value(&total),
        open: MoneyAmount::from_value(&open),
        due: to_text(&due).unwrap_or_default(),
    }
}

pub(super) fn to_text(value: &Value) -> Option<String> {
    (!value.is_null()).then(|| value.to_plain_text())
}
