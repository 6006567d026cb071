//! Describes other systems: the warnings about them, and a record's counterparts in them with number, value, state and link.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncline_actors::entity::State;
use syncline_actors::money::MoneyAmount;
use syncline_actors::process::{EffectDef, Process};
use syncline_actors::subscription::IDS;
use syncline_actors::value::Value;
use syncline_api::{ConnectorInfo, SystemRecord, SystemStatus};
use syncline_books::resolve_link;
use syncline_connector::contract::{ConnectorDef, RecordLink};
use syncline_connector::find_address;

use super::OperationsService;

/// Members of a result with the number by which people know a record, the best first.
const NUMBERS: [&str; 3] = ["number", "code", "id"];

/// Members of a result or an input with the value of a record, the best first.
const VALUES: [&str; 2] = ["total", "total_tax"];

/// The member that is the value only if it is money: a bare number may be in cents.
const AMOUNT: &str = "amount";

/// The systems of an integration, as people know them.
#[derive(Debug, Default)]
pub struct SystemCatalog(BTreeMap<Arc<str>, KnownSystem>);

#[derive(Debug)]
struct KnownSystem {
    title: Arc<str>,
    link: Option<RecordLink>,
    links: BTreeMap<&'static str, RecordLink>,
    /// The address to which `links` are relative; empty if it is unknown.
    address: String,
}

impl KnownSystem {
    /// Returns the address of a document of this kind. `find` gives the parts of its link.
    fn find_link(&self, kind: &str, find: impl Fn(&str) -> Option<String>) -> Option<String> {
        // The path of the system's address is put in afterwards, so that it is not encoded.
        let link = self
            .links
            .get(kind)?
            .fill(|name| if name == "path" { Some("{path}".to_owned()) } else { find(name) })?;
        Some(resolve_link(&self.address, &link.replacen("%7Bpath%7D", "{path}", 1)))
            .filter(|link| !link.is_empty())
    }
}

/// A call that succeeded.
pub(super) struct SuccessfulCall<'d> {
    pub(super) name: &'d str,
    pub(super) def: &'d EffectDef,
    pub(super) input: &'d Value,
    pub(super) result: &'d Value,
    pub(super) is_undone: bool,
}

impl OperationsService {
    /// Adds what all nodes know about the system of a connector.
    pub(super) fn add_warnings(&self, connector: ConnectorInfo) -> SystemStatus {
        let (overrides, now) = (self.overrides.current(), self.clock.now());
        let contract = self.dispatcher.list_contracts().find(|contract| *contract.name == *connector.name);
        SystemStatus {
            key_refusal: overrides.systems.find_key_refusal(&connector.name, now),
            api_end: contract.and_then(|contract| overrides.systems.find_api_end(contract, now)),
            keeps_calls_until: overrides
                .systems
                .find_keeping(&connector.name, now)
                .map(|until| until.to_string()),
            connector,
        }
    }
}

impl SystemCatalog {
    pub fn new<'c>(connectors: impl IntoIterator<Item = &'c ConnectorDef>) -> Self {
        let known = |connector: &ConnectorDef| {
            let system = KnownSystem {
                title: connector.title.clone(),
                link: connector.link.clone(),
                links: connector.links.clone(),
                address: String::new(),
            };
            (connector.name.clone(), system)
        };
        Self(connectors.into_iter().map(known).collect())
    }

    /// Adds the addresses of the systems, to which their links may be relative.
    #[doc(hidden)]
    #[must_use]
    pub fn with_addresses<'c>(
        mut self,
        connectors: impl IntoIterator<Item = &'c ConnectorDef>,
        lookup: &dyn Fn(&str) -> Option<String>,
    ) -> Self {
        for connector in connectors.into_iter().filter(|connector| !connector.links.is_empty()) {
            if let Some(system) = self.0.get_mut(&connector.name) {
                system.address = find_address(connector, lookup).unwrap_or_default();
            }
        }
        self
    }

    /// Describes an order in the shop whose name begins its `key`, if that shop has a link for it. `sent` is the shop's own message.
    pub(super) fn describe_order(&self, key: &str, number: &str, sent: &Value) -> Option<SystemRecord> {
        let is_shop = |name: &str| key.strip_prefix(name).is_some_and(|rest| rest.starts_with('-'));
        let (_, shop) = self.0.iter().filter(|(name, _)| is_shop(name)).max_by_key(|(name, _)| name.len())?;
        let find = |name: &str| match name {
            "number" => Some(number.to_owned()),
            _ => sent
                .path(name)
                .filter(|part| part.as_text().is_some() || part.is_number())
                .map(Value::to_plain_text),
        };
        Some(SystemRecord {
            link: Some(shop.find_link("order", find)?),
            system: shop.title.to_string(),
            record: "order".to_owned(),
            number: number.to_owned(),
            ..SystemRecord::default()
        })
    }

    /// Returns the counterparts of an entity whose `state` is already masked. A later call about the same record replaces an earlier one.
    pub fn list_records(&self, process: &Process, state: &State) -> Vec<SystemRecord> {
        let mut found = Vec::<SystemRecord>::new();
        let mut add = |record: SystemRecord| {
            found.retain(|known| (&known.system, &known.number) != (&record.system, &record.number));
            found.push(record);
        };
        let steps: BTreeSet<&str> = state.steps.iter().map(|step| &*step.name).collect();
        for (name, def) in process.effects.iter().filter(|(name, _)| !steps.contains(&***name)) {
            // After a commit, only the fields still hold a step's result.
            let result = read_kept(def, state);
            let done = SuccessfulCall { name, def, input: &Value::Null, result: &result, is_undone: false };
            self.describe(&done, state).into_iter().for_each(&mut add);
        }
        for step in &state.steps {
            let Some(def) = process.effects.get(&step.name) else { continue };
            let (input, result, is_undone) = (&step.input, &step.result, step.undone);
            let done = SuccessfulCall { name: &step.name, def, input, result, is_undone };
            self.describe(&done, state).into_iter().for_each(&mut add);
        }
        self.list_subscribers(process, state).for_each(&mut add);
        found
    }

    /// Returns the title of a connector; `None` for what is no system, such as another entity.
    pub(super) fn find_title(&self, connector: &str) -> Option<String> {
        self.0.get(connector).map(|system| system.title.to_string())
    }

    /// Describes the record that a call was about; `None` if it has no number.
    pub(super) fn describe(&self, done: &SuccessfulCall<'_>, state: &State) -> Option<SystemRecord> {
        let SuccessfulCall { name, def, input, result, is_undone } = done;
        let system = self.0.get(&def.connector)?;
        let given = |name: &str| read_text(result, name).or_else(|| read_text(input, name));
        let named = || {
            let ids = result
                .as_map()?
                .iter()
                .filter(|(name, _)| name.ends_with("_id") || name.ends_with("_number"));
            ids.into_iter().find_map(|(name, _)| read_text(result, name))
        };
        let number = NUMBERS.iter().find_map(|name| read_text(result, name)).or_else(named)?;
        let currency = read_text(input, "currency").or_else(|| read_text(&state.fields, "currency"));
        let money = |name: &str| [result, input].iter().find_map(|of| MoneyAmount::from_value(of.get(name)?));
        let with_currency = |number: String| {
            let Some(currency) = &currency else { return number };
            let text = format!("{number} {currency}");
            MoneyAmount::parse(&text).map_or(text, |money| money.to_string())
        };
        let value =
            VALUES.iter().chain([&AMOUNT]).find_map(|name| money(name)).map(|money| money.to_string());
        let value = value.or_else(|| VALUES.iter().find_map(|name| given(name)).map(with_currency));
        Some(SystemRecord {
            system: system.title.to_string(),
            record: name_record(&def.operation, name),
            number,
            value,
            status: if *is_undone { Some("undone".to_owned()) } else { given("status") },
            link: match &*def.operation {
                _ if system.links.is_empty() => system.link.as_ref().and_then(|link| link.fill(given)),
                "book_order" => system.find_link("sales_order", given),
                "issue_invoice" | "read_invoice" => system.find_link("invoice", given),
                _ => None,
            },
        })
    }

    /// Lists the systems that receive updates of master data.
    pub(super) fn list_subscribers<'s>(
        &'s self,
        process: &'s Process,
        state: &'s State,
    ) -> impl Iterator<Item = SystemRecord> + 's {
        let synced = state.origins.iter().flat_map(|origins| &origins.systems);
        synced.filter_map(|(name, synced)| {
            let system = self.0.get(name)?;
            let number = read_text(state.fields.get(IDS)?, name)?;
            let link = system.link.as_ref();
            Some(SystemRecord {
                system: system.title.to_string(),
                record: process.title.to_lowercase(),
                link: link.and_then(|link| link.fill(|name| (name == "id").then(|| number.clone()))),
                number,
                value: None,
                status: Some(synced.stand.word().to_owned()),
            })
        })
    }
}

/// Returns the text or number under a name.
fn read_text(value: &Value, name: &str) -> Option<String> {
    let value = value.get(name)?;
    let is_plain = value.as_text().is_some_and(|text| !text.is_empty()) || value.is_number();
    is_plain.then(|| value.to_plain_text())
}

/// Returns the members of an effect's result that the entity keeps in fields.
fn read_kept(def: &EffectDef, state: &State) -> Value {
    let kept = def.keep.iter().filter_map(|(field, mapping)| {
        let member = mapping.as_expr()?.source().trim().strip_prefix("result.")?;
        Some((member, state.fields.get(field)?.clone()))
    });
    Value::map(kept)
}

/// Names a record by the operation that made it, without its verb: `create_sales_order` makes a sales order. If that is the verb alone, by
/// the effect.
fn name_record(operation: &str, effect: &str) -> String {
    // These make another record than the one that they name.
    match operation {
        "credit_invoice" => return "credit note".to_owned(),
        "pay_back" => return "refund".to_owned(),
        _ => {}
    }
    let noun =
        operation.split_once('_').or_else(|| effect.split_once('_')).map_or(operation, |(_, noun)| noun);
    noun.replace('_', " ")
}

#[cfg(test)]
mod tests {
    use syncline_actors::document::Reader;
    use syncline_actors::entity::Step;
    use syncline_actors::id::EffectId;
    use syncline_actors::process::parse;
    use syncline_connector::contract;

    use super::*;

    const PROCESS: &str = r##"
process: order
version: 1
owner: {team: desk, escalate: "#desk"}
initial: open
fields: {currency: text, invoice: text}
messages:
  order.placed: {is: event, starts: true}
effects:
  create_order: {call: erp.create_sales_order, failure: ignore}
  bill: {call: erp.create_invoice, keep: {invoice: "result.number"}, failure: ignore}
  tell: {send: {to: {entity: "message.sender"}, event: order.told}, failure: ignore}
states:
  open: {on: {order.placed: {}}}
"##;

    const ERP: &str = r##"
connector: erp
title: The ERP
owner: {team: desk, escalate: "#desk"}
base_url: https://erp.example.com
link: "https://erp.example.com/{id}"
auth: {scheme: none}
operations:
  create_sales_order: {method: GET, path: /orders}
  create_invoice: {method: GET, path: /invoices}
"##;

    #[test]
    fn a_record_is_shown_by_its_number_also_after_its_step_is_final() {
        let reader = Reader::default();
        let node = reader.read("order.yaml", PROCESS).unwrap();
        let process = parse::parse(&node, PROCESS, &reader).unwrap();
        let systems = SystemCatalog::new([&contract::read("erp.yaml", ERP).unwrap()]);
        let text = Value::from;
        let step = Step {
            effect: EffectId { seq: 1, n: 0 },
            name: "create_order".into(),
            input: Value::map([("total", text("87.86")), ("status", text("Booked"))]),
            result: Value::map([("id", text("7")), ("number", text("SO10060"))]),
            undone: false,
        };
        let fields = Value::map([("currency", text("EUR")), ("invoice", text("INV7"))]);
        let state = State { fields, steps: vec![step], ..State::default() };
        let found = systems.list_records(&process, &state);
        let invoice = SystemRecord {
            system: "The ERP".to_owned(),
            record: "invoice".to_owned(),
            number: "INV7".to_owned(),
            ..SystemRecord::default()
        };
        let order = SystemRecord {
            record: "sales order".to_owned(),
            number: "SO10060".to_owned(),
            value: Some("87.86 EUR".to_owned()),
            status: Some("Booked".to_owned()),
            link: Some("https://erp.example.com/7".to_owned()),
            ..invoice.clone()
        };
        assert_eq!(found, [invoice, order]);

        let value_of = |amount: Value| {
            let step = Step { input: Value::map([("amount", amount)]), ..state.steps[0].clone() };
            systems.list_records(&process, &State { steps: vec![step], ..state.clone() }).remove(1).value
        };
        assert_eq!(value_of(Value::Int(119_000)), None, "it may be in cents");
        assert_eq!(value_of(MoneyAmount::parse("1190 EUR").unwrap().into()).unwrap(), "1190.00 EUR");
    }
}
