//! Computes the business values of records for lists, from the `head` of their process.

use futures::future::try_join_all;
use syncline_actors::decide::list_head;
use syncline_actors::id::EntityId;
use syncline_actors::mask::{Mask, MaskedValues, Redactor};
use syncline_actors::money::MoneyAmount;
use syncline_actors::process::{BUILTIN, Catalog};
use syncline_actors::value::Value;
use syncline_api::{ColumnValue, Money, RecordColumns, Refusal};

use super::sight::AT_ONCE;
use super::{OperationsService, masking, view};

/// The fields that name a record whose process has no `head`, the best first.
const NAMES: [&str; 2] = ["name", "customer"];

impl OperationsService {
    pub(super) async fn collect_columns(&self, ids: &[String]) -> Result<Vec<RecordColumns>, Refusal> {
        let _turn = self.readers.acquire().await;
        let (mask, mut all) = (self.mask(), Vec::with_capacity(ids.len()));
        for some in ids.chunks(AT_ONCE) {
            let loads: Vec<_> = some.iter().map(|id| self.compute_columns(id, &mask)).collect();
            all.extend(try_join_all(loads).await?.into_iter().map(Option::unwrap_or_default));
        }
        Ok(all)
    }

    async fn compute_columns(&self, id: &str, mask: &Mask) -> Result<Option<RecordColumns>, Refusal> {
        let Some(id) = EntityId::parse(id).ok().filter(|id| !BUILTIN.contains(&id.kind())) else {
            return Ok(None);
        };
        // The newest version applies, so that all rows have the same columns.
        let catalog = self.host().catalog();
        let Some(process) = catalog.newest(id.kind()) else { return Ok(None) };
        let Some(state) = self.load_visible(&id).await? else { return Ok(None) };
        let hide = Redactor::new(mask, &MaskedValues::of_state(mask, &state));
        let state = masking::mask_state(&hide, state);
        let values = list_head(process, &id, &state, self.clock.now());
        let find = |label: &str| values.iter().find(|(own, _)| own == label).map(|(_, value)| value);
        let first = process.head.first().and_then(|line| find(&line.label)?.as_text());
        let name = first.or_else(|| NAMES.iter().find_map(|name| state.field(name)?.as_text()));
        let amount = values.iter().find_map(|(_, value)| to_money(value)).or_else(|| {
            let amount = process.amount.as_ref()?.read(&state)?;
            Some(view::to_api_money(&amount.currency, amount.value))
        });
        let head = process.head.iter().map(|line| {
            (line.label.clone(), find(&line.label).map_or_default(|value| to_column(value, catalog)))
        });
        Ok(Some(RecordColumns { name: name.unwrap_or_default().to_owned(), amount, head: head.collect() }))
    }
}

fn to_money(value: &Value) -> Option<Money> {
    let money = MoneyAmount::from_value(value)?;
    Some(Money { value: money.amount.to_string(), currency: money.currency().to_owned() })
}

fn to_column(value: &Value, catalog: &Catalog) -> ColumnValue {
    // The column's label names the kind of a linked record, so its key is enough.
    let show = |value: &Value| {
        let text = value.to_plain_text();
        let linked = EntityId::parse(&text).ok().filter(|id| catalog.newest(id.kind()).is_some());
        linked.map_or(text, |id| id.key().to_owned())
    };
    match (value, value.as_list()) {
        (_, Some(items)) => ColumnValue::Text(items.iter().map(show).collect::<Vec<_>>().join(", ")),
        (Value::Int(_) | Value::Decimal(_), _) => {
            ColumnValue::Amount(Money { value: value.to_plain_text(), currency: String::new() })
        }
        _ => to_money(value).map_or_else(|| ColumnValue::Text(show(value)), ColumnValue::Amount),
    }
}
