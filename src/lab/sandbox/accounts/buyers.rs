//! The customers that orders have created in the simulated ERP. They take no part in the customer sync.

use std::collections::{BTreeSet, HashMap};

use serde_json::{Value as Json, json};
use syncline_actors::value::Value;

use super::read_text;

/// A customer's id is its place in `rows`.
#[derive(Debug, Default)]
pub(super) struct BuyerTable {
    /// As a search returns them.
    rows: Vec<Json>,
    by_reference: HashMap<String, usize>,
    by_term: HashMap<String, Vec<usize>>,
}

/// Returns the tax id, the email address and the name of a buyer, as the search compares them.
fn list_terms(buyer: &Value) -> [String; 3] {
    let tax_id = read_text(buyer, "customer.tax_id").replace(|one: char| !one.is_ascii_alphanumeric(), "");
    let name = read_text(buyer, "customer.name").split_whitespace().collect::<Vec<_>>().join(" ");
    [
        tax_id.trim_start_matches(char::is_alphabetic),
        read_text(buyer, "customer.email").as_str(),
        name.as_str(),
    ]
    .map(str::to_lowercase)
}

/// Returns the text at a path as a list of one, or of none if it is empty.
fn list_text(buyer: &Value, path: &str) -> Json {
    let text = read_text(buyer, path);
    if text.is_empty() { json!([]) } else { json!([text]) }
}

impl BuyerTable {
    pub(super) fn count(&self) -> usize {
        self.rows.len()
    }

    /// Returns the id of the customer that has the buyer's reference, and creates it if there is none.
    pub(super) fn add(&mut self, buyer: &Value) -> usize {
        let (reference, id) = (read_text(buyer, "reference"), self.rows.len());
        if let Some(known) = self.by_reference.get(&reference) {
            return *known;
        }
        self.rows.push(json!({
            "id": id.to_string(), "name": read_text(buyer, "customer.name"), "marks": [reference],
            "tax_ids": list_text(buyer, "customer.tax_id"), "emails": list_text(buyer, "customer.email"),
            "postal_codes": list_text(buyer, "customer.address.postal_code"),
        }));
        self.by_reference.insert(reference, id);
        for term in list_terms(buyer).into_iter().filter(|term| !term.is_empty()) {
            self.by_term.entry(term).or_default().push(id);
        }
        id
    }

    /// Returns the id of the customer that was created for this reference and tax id.
    pub(super) fn find_own(&self, buyer: &Value) -> Option<usize> {
        let id = *self.by_reference.get(&read_text(buyer, "reference"))?;
        (self.rows[id]["tax_ids"] == list_text(buyer, "customer.tax_id")).then_some(id)
    }

    /// Returns the customers that have the buyer's reference, tax id or email address, or the name of a company.
    pub(super) fn search(&self, buyer: &Value) -> Vec<Json> {
        let known_id = read_text(buyer, "known_id");
        if !known_id.is_empty() {
            return vec![json!({"id": known_id, "name": read_text(buyer, "customer.name")})];
        }
        let [tax_id, email, name] = list_terms(buyer);
        let name = if read_text(buyer, "customer.company") == "true" { name } else { String::new() };
        let mut ids = BTreeSet::<usize>::new();
        ids.extend(self.by_reference.get(&read_text(buyer, "reference")).copied());
        for term in [tax_id, email, name] {
            ids.extend(self.by_term.get(&term).into_iter().flatten().copied());
        }
        ids.into_iter().map(|id| self.rows[id].clone()).collect()
    }

    /// Creates the buyer's customer if the search finds none, and returns what it finds then.
    pub(super) fn search_or_add(&mut self, buyer: &Value) -> Vec<Json> {
        let found = self.search(buyer);
        if !found.is_empty() {
            return found;
        }
        let id = self.add(buyer);
        vec![self.rows[id].clone()]
    }
}
