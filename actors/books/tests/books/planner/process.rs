//! Plans and posts as the order's process does, until nothing is left or a person must decide.

use std::collections::BTreeSet;

use rand::RngExt as _;
use rand::rngs::StdRng;
use serde_json::{Value as Json, json};
use syncline_books::plan_sale_by;
use syncline_model::value::Value;

use super::ledger::{Ledger, read_text, to_mark};
use super::shop::{Shop, write_day};
use crate::company::{to_value, with};

/// The edition of the histories and the cases.
pub(super) const NEWEST_EDITION: u32 = 2;
/// No report needs as many plans.
const ROUNDS_MAX: usize = 60;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Bug {
    NoSearch,
    TotalAsPayment,
    DayOfReading,
    GoodsForgotten,
}

/// The postings that the process has stored. A restore replaces them with earlier ones.
pub(super) type Memory = Vec<Value>;

pub(super) struct Process {
    pub(super) ledger: Ledger,
    pub(super) memory: Memory,
    /// All plans so far, as JSON.
    pub(super) plans: String,
    pub(super) edition: u32,
    bug: Option<Bug>,
}

pub(super) fn change(posting: &Value, name: &str, text: &str) -> Value {
    let mut changed = posting.clone();
    changed.set_path(name, text.into());
    changed
}

impl Process {
    pub(super) fn new(bug: Option<Bug>) -> Self {
        Self {
            ledger: Ledger::default(),
            memory: Memory::new(),
            plans: String::new(),
            edition: NEWEST_EDITION,
            bug,
        }
    }

    fn read_facts(&self, shop: &Shop) -> Value {
        let mut facts = shop.write_facts();
        let mut spoil_payments = |members: Json| {
            for payment in facts["payments"].as_array_mut().into_iter().flatten() {
                *payment = with(payment.take(), &members);
            }
        };
        match self.bug {
            Some(Bug::TotalAsPayment) => spoil_payments(json!({"assumed": false})),
            Some(Bug::DayOfReading) => spoil_payments(json!({"date": write_day(shop.day + 1)})),
            Some(Bug::GoodsForgotten) => facts["withdrawn"] = json!([]),
            _ => {}
        }
        to_value(&facts)
    }

    /// Takes a report. Each state of the memory is a backup. The error is what a person is asked.
    pub(super) fn take(
        &mut self,
        shop: &Shop,
        chance: &mut StdRng,
        backups: &mut Vec<Memory>,
    ) -> Result<(), String> {
        let facts = self.read_facts(shop);
        let can_search = self.bug != Some(Bug::NoSearch);
        let mut erp = to_value(
            &json!({"find_documents": can_search, "book_order": true, "reduce_order": true, "deliver_goods": true, "return_goods": true}),
        );
        for _ in 0..ROUNDS_MAX {
            let plan = plan_sale_by(self.edition, &facts, &Value::list(self.memory.iter().cloned()), &erp)
                .expect("it can be read");
            self.plans.push_str(&plan.to_json());
            let postings = plan.get("postings").and_then(Value::as_list).expect("it has postings");
            match (&*read_text(&plan, "next"), &*read_text(&plan, "topic")) {
                ("nothing", _) => return Ok(()),
                ("search", _) => erp.set_path("found", to_value(&self.ledger.search())),
                ("identify", _) => erp.set_path("customer_id", "1".into()),
                ("record", _) => self.memory.extend(postings.iter().cloned()),
                ("ask", "return") => {
                    self.memory.extend(postings.iter().map(|one| change(one, "kind", "goods_back")));
                }
                ("ask", _) => return Err(read_text(&plan, "reason")),
                _ => {
                    let is_answer_lost = chance.random_bool(0.1);
                    let mut known: BTreeSet<String> = self.memory.iter().map(to_mark).collect();
                    for posting in postings {
                        let id = self.ledger.post(posting, &known)?;
                        known.insert(to_mark(posting));
                        self.memory.extend((!is_answer_lost).then(|| change(posting, "id", &id)));
                    }
                }
            }
            backups.push(self.memory.clone());
        }
        panic!("the plan does not settle: {:?}", self.memory)
    }
}
