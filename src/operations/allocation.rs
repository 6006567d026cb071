//! Finds the records among which an action divides money, such as the open invoices of a payer.

use std::collections::BTreeMap;

use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::money::MoneyAmount;
use syncline_actors::value::Value;
use syncline_api::{AllocationQuery, AllocationScreen, RecordCard, Refusal};

use super::OperationsService;
use super::document::{to_card, to_text};
use super::sight::AT_ONCE;

/// Maximum number of candidates for one party, search or list.
const CANDIDATES_MAX: usize = 200;

/// Maximum number of records that are loaded to find them.
const LOADED_MAX: usize = 2_000;

impl OperationsService {
    pub(super) async fn build_allocation(
        &self,
        id: &EntityId,
        query: &AllocationQuery,
    ) -> Result<AllocationScreen, Refusal> {
        let state = self.mask_own_values(self.load_state(id).await?);
        let viewed = self.view_entity(id, &state);
        let def = viewed.and_then(|viewed| viewed.process.find_action(&query.action)?.allocation.as_ref());
        let Some((viewed, def)) = viewed.zip(def) else {
            return Err(Refusal::NotFound(format!(
                "{id} has no action “{}” that divides money",
                query.action
            )));
        };
        let [amount, text, suggested] =
            viewed.compute([Some(&def.amount), def.text.as_ref(), def.suggest.as_ref()]);
        let amount = MoneyAmount::from_value(&amount).ok_or_else(|| {
            Refusal::Conflict(
                "`allocate.amount` of the process is no money: write `money(NUMBER, CURRENCY)`".to_owned(),
            )
        })?;
        let (card, among) = (to_card(viewed), &*def.among.value);
        let chosen =
            query.chosen.iter().filter_map(|id| EntityId::parse(id).ok()).filter(|id| id.kind() == among);
        let suggested = suggested.as_list().unwrap_or_default().iter();
        let named: Vec<EntityId> =
            chosen.chain(suggested.filter_map(|key| self.locate(among, key.as_text()?))).collect();
        let _turn = self.readers.acquire().await;
        let lists = [
            self.load_candidates(self.search_numbered(among, &query.find).await?, &amount).await?,
            self.load_by_party(among, &card.party, &amount).await?,
            self.load_candidates((named, false), &amount).await?,
        ];
        let is_search_empty = !query.find.is_empty() && lists[0].0.is_empty();
        let is_cut = lists.iter().any(|(_, is_cut)| *is_cut);
        let candidates = lists.into_iter().flat_map(|(cards, _)| cards);
        let by_due: BTreeMap<_, _> =
            candidates.map(|card| ((card.due.clone(), card.id.clone()), card)).collect();
        let (text, candidates) = (to_text(&text).unwrap_or_default(), by_due.into_values().collect());
        Ok(AllocationScreen {
            card,
            amount,
            text,
            among: among.to_owned(),
            candidates,
            is_search_empty,
            is_cut,
        })
    }

    fn locate(&self, process: &str, key: &str) -> Option<EntityId> {
        self.host().catalog().locate(EntityId::new(process, key).ok()?)
    }

    /// Returns the candidates with a party's name, or else with its first word: banks shorten names.
    async fn load_by_party(
        &self,
        process: &str,
        party: &str,
        amount: &MoneyAmount,
    ) -> Result<(Vec<RecordCard>, bool), Refusal> {
        let found = self.load_candidates(self.search_numbered(process, party).await?, amount).await?;
        let word = party.split_whitespace().find(|word| word.len() > 3).filter(|_| found.0.is_empty());
        let Some(word) = word else { return Ok(found) };
        self.load_candidates(self.search_numbered(process, word).await?, amount).await
    }

    /// Searches a process by text and by key. The highest keys come first, since the newest records are most likely open.
    async fn search_numbered(&self, process: &str, text: &str) -> Result<(Vec<EntityId>, bool), Refusal> {
        let (mut found, is_cut) = self.search_process(process, text).await?;
        found.extend(self.locate(process, text));
        found.reverse();
        Ok((found, is_cut))
    }

    /// Returns those of `ids` of which something is open in the currency of `amount`, and whether there may be more.
    async fn load_candidates(
        &self,
        (ids, is_cut): (Vec<EntityId>, bool),
        amount: &MoneyAmount,
    ) -> Result<(Vec<RecordCard>, bool), Refusal> {
        let fits = |open: &MoneyAmount| open.currency() == amount.currency() && open.amount > 0.into();
        let mut cards = Vec::new();
        for (round, some) in ids.chunks(AT_ONCE).enumerate() {
            if cards.len() >= CANDIDATES_MAX || round * AT_ONCE >= LOADED_MAX {
                return Ok((cards, true));
            }
            cards.extend(
                self.load_cards(some).await?.into_iter().filter(|card| card.open.as_ref().is_some_and(fits)),
            );
        }
        Ok((cards, is_cut))
    }

    async fn load_cards(&self, ids: &[EntityId]) -> Result<Vec<RecordCard>, Refusal> {
        let loaded = self.load_existing(ids).await?.into_iter();
        Ok(loaded
            .filter_map(|(id, state)| self.view_entity(&id, &self.mask_own_values(state)).map(to_card))
            .collect())
    }

    /// Returns a sentence for each number typed into a hold's form that is another party's record, among those to which the entity allocates.
    pub(super) async fn warn_of_other_parties(
        &self,
        (id, state): (&EntityId, &State),
        set: &Value,
    ) -> Result<Vec<String>, Refusal> {
        let Some(viewed) = self.view_entity(id, state) else { return Ok(Vec::new()) };
        let Some(def) = viewed.process.actions.iter().find_map(|action| action.allocation.as_ref()) else {
            return Ok(Vec::new());
        };
        let typed = set.as_map().into_iter().flatten().filter_map(|(_, value)| value.as_text());
        let numbers: Vec<&str> =
            typed.flat_map(|text| text.split(',')).map(str::trim).take(AT_ONCE).collect();
        let (own, mut warnings) = (to_card(viewed), Vec::new());
        for number in numbers {
            let (mut found, _) = self.search_numbered(&def.among.value, number).await?;
            found.sort_by_key(|id| id.key().len());
            found.truncate(AT_ONCE);
            let named = self
                .load_cards(&found)
                .await?
                .into_iter()
                .find(|card| card.number.eq_ignore_ascii_case(number));
            if let Some(other) = named.filter(|card| !card.party.is_empty() && !card.has_party_of(&own)) {
                warnings.push(format!("{} belongs to {}, not to {}.", other.number, other.party, own.party));
            }
        }
        Ok(warnings)
    }
}
