//! The personal data of a process: which fields they are in, whose they are, and how long they must be kept.

use std::collections::BTreeMap;

use syncline_expr::{Expr, Names, Scope, reading};
use syncline_model::definitions::DataType;
use syncline_model::document::{Fields, Item, Spanned, YamlNode};
use syncline_model::entity::State;
pub use syncline_model::envelope::ERASED;
use syncline_model::id::EntityId;
use syncline_model::ownership::root;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::{Field, Process};

/// The program's event that tells an entity of an erasure in its data.
pub const ERASURE_EVENT: &str = "personal_data.erased";

/// The milestone of an erased entity. Stored, so never change it.
const MILESTONE: &str = "personal data erased";

/// Returns true if an entity was erased, and acts on no further message.
pub fn is_erased(state: &State) -> bool {
    state.reached.contains(MILESTONE)
}

/// Returns the data of the [`ERASURE_EVENT`] that brings a restored entity to the state in which it was erased.
pub fn describe_erased(state: &State) -> Value {
    let reached = Value::list(state.reached.iter().map(|name| Value::from(&**name)));
    Value::map([
        ("status", Value::from(&*state.status)),
        ("fields", state.fields.clone()),
        ("reached", reached),
    ])
}

/// Makes [`is_erased`] true.
pub fn mark_erased(state: &mut State) {
    state.reached.insert(MILESTONE.into());
}

/// `personal` of a process.
#[derive(Debug, Clone)]
pub struct PersonalRules {
    /// The paths of the fields that identify the person.
    fields: Vec<String>,
    /// The paths of further fields to erase, whose values are not looked for elsewhere.
    also: Vec<String>,
    /// Gives the id of the entity that this one belongs to, or a list of ids.
    pub of: Option<Expr>,
    keep_years: Option<u32>,
    erase_in: Vec<String>,
    /// True if an erased entity goes on taking messages.
    pub is_reusable: bool,
    /// True if its process has a region, which `of` then does not see in the key.
    hides_region: bool,
}

impl PersonalRules {
    /// Parses the rules of the process `name`, whose file is `top`.
    pub(super) fn parse(
        mut keys: Fields<'_>,
        (name, names): (&str, &Names),
        declared: &BTreeMap<String, Field>,
        top: &YamlNode,
    ) -> Self {
        let reader = keys.item().reader();
        let check_path = |path: Spanned<String>| {
            let below: Vec<_> = path.value.split('.').skip(1).collect();
            let is_known = declared
                .get(root(&path.value))
                .is_some_and(|field| field.declared.as_ref().is_none_or(|kind| has_member(kind, &below)));
            if !is_known || path.value.contains(['[', '*']) {
                let fix = "name one of `fields`, or a member of one: `billing.street`";
                path.refuse(reader, format!("there is no field `{}`", path.value), fix);
            }
            path.value
        };
        let check_state = |state: Spanned<String>| {
            if top.get("states").is_some_and(|states| states.get(&state.value).is_none()) {
                state.refuse(reader, format!("there is no state `{}`", state.value), "name one of `states`");
            }
            state.value
        };
        let of = keys.optional("of").and_then(|item| {
            let of = reading::compile_expr(&item, names)?;
            let text = item.text()?.value;
            let paths = text.split(|c: char| !c.is_alphanumeric() && c != '_' && c != '.');
            let own = paths
                .filter_map(|path| path.split_once('.'))
                .filter(|(of, _)| names.resolve_alias(of) == name);
            let mut read = own.map(|(_, path)| root(path));
            if let Some(unknown) = read.find(|field| !declared.contains_key(*field)) {
                item.refuse(format!("there is no field `{unknown}`"), "name one of `fields`");
            }
            Some(of)
        });
        let fields = keys.list("fields").unwrap_or_default();
        let rules = Self {
            fields: fields.iter().filter_map(Item::text).map(check_path).collect(),
            also: keys.texts("also").into_iter().map(check_path).collect(),
            of,
            keep_years: keys.optional_number_within("keep_years", 1_u32..=100).map(|years| years.value),
            erase_in: keys.texts("erase_in").into_iter().map(check_state).collect(),
            is_reusable: keys.boolean("reusable", false),
            hides_region: top.get("region").is_some(),
        };
        if rules.is_reusable && top.get("record").is_some() {
            keys.item().refuse(
                "reusable master data would send erased values to its subscribers",
                "delete `reusable`",
            );
        }
        keys.finish();
        rules
    }

    /// Returns true if the value at a path identifies the person.
    pub fn is_identifying(&self, path: &str) -> bool {
        self.fields.iter().any(|field| is_within(path, field))
    }

    /// Returns true if the value at a path is erased.
    pub fn is_erased(&self, path: &str) -> bool {
        self.fields.iter().chain(&self.also).any(|field| is_within(path, field))
    }

    /// Returns true if a field is erased, or a part of it.
    pub fn concerns(&self, field: &str) -> bool {
        self.fields.iter().chain(&self.also).any(|path| root(path) == field)
    }

    /// Returns the entities that this one belongs to; none while it lacks the fields that say so.
    pub fn list_owners(&self, entity: &EntityId, state: &State) -> Vec<EntityId> {
        let key = if self.hides_region { entity.local_key() } else { entity.key() };
        let about = Value::map([("key", Value::from(key))]);
        let scope = Scope::new().with(entity.kind(), &state.fields).with("entity", &about);
        let found = self.of.as_ref().and_then(|of| of.eval(&scope).ok()).unwrap_or_default();
        let ids = found.as_list().unwrap_or_else(|| std::slice::from_ref(&found)).iter();
        // As in a letter, a key without a region means the entity's own.
        ids.filter_map(|id| EntityId::parse(id.as_text()?).ok()?.within(entity.region()).ok()).collect()
    }

    /// Returns true if an entity's state allows an erasure.
    pub fn is_at_rest(&self, process: &Process, state: &State) -> bool {
        state.ending.is_some()
            || !state.has_begun()
            || (process.is_master_data && self.erase_in.is_empty())
            || self.erase_in.iter().any(|allowed| **allowed == *state.status)
    }

    /// Returns the first moment after the legal retention, which counts from the end of the year of the last change of state.
    pub fn find_end_of_retention(&self, state: &State) -> Option<Timestamp> {
        let year: u32 = state.since.to_string().get(..4)?.parse().ok()?;
        Timestamp::parse_date(&format!("{}-01-01", year + 1 + self.keep_years.filter(|_| !is_erased(state))?))
    }
}

/// Returns true if `path` is `field` or lies in it. Places in lists do not count.
fn is_within(path: &str, field: &str) -> bool {
    let mut names =
        path.split(['.', '[', ']']).filter(|name| !name.bytes().all(|byte| byte.is_ascii_digit()));
    field.split('.').all(|name| names.next() == Some(name))
}

fn has_member(kind: &DataType, path: &[&str]) -> bool {
    match (kind, path) {
        (_, []) => true,
        (DataType::List(item), _) => has_member(item, path),
        (_, [name, rest @ ..]) => kind.find_part(&[name]).is_ok_and(|member| has_member(member, rest)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{TestEntity, problems, process};

    const BILL: &str = r##"
process: bill
version: 1
owner: {team: finance, escalate: "#finance"}
initial: new
fields: {buyer: text, lines: [{to: text, sku: text}]}
personal: {fields: [lines.to], of: "'customer/' + bill.buyer", keep_years: 10, erase_in: [done]}
messages:
  bill.issued: {is: event, starts: true}
effects: {}
states:
  new:
    on:
      bill.issued: {set: {buyer: data.buyer, lines: data.lines}, to: done}
  done: {end: completed}
"##;

    #[test]
    fn a_misspelled_declaration_is_refused() {
        assert_eq!(problems(BILL), "");
        for (from, to) in [
            ("lines.to]", "lines.too]"),
            ("[lines.to", "[line"),
            ("bill.buyer", "bill.byer"),
            ("[done]", "[end]"),
        ] {
            assert!(problems(&BILL.replace(from, to)).contains("there is no"), "{to}");
        }
    }

    #[test]
    fn a_bill_belongs_to_its_buyer_and_is_kept_for_whole_years() {
        let process = process(BILL);
        let (rules, mut bill) = (process.personal.as_ref().unwrap(), TestEntity::new(&process, "@eu:1"));
        bill.now = Timestamp::parse_date("2026-03-04").unwrap();
        bill.event(&process, "bill.issued", r#"{"buyer": "C-7", "lines": []}"#);
        assert_eq!(
            rules.list_owners(&bill.subject, &bill.state),
            [EntityId::parse("customer/@eu:C-7").unwrap()]
        );
        assert_eq!(rules.find_end_of_retention(&bill.state), Timestamp::parse_date("2037-01-01"));
        assert!(
            rules.is_erased("lines[2].to") && !rules.is_erased("lines.total") && !rules.is_erased("lines")
        );
    }
}
