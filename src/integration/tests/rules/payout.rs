//! The world of a payout: its provider, the bank and the ERP.

use serde_json::{Value as Json, json};
use syncline_actors::decision::Effect;

use crate::company::Company;
use crate::dice::Dice;
use crate::history::{Scene, Sent, Story};

struct PayoutStory;

impl Story for PayoutStory {
    const PROCESS: &'static str = "payout";
    const LENGTH: usize = 16;
    // The release knows no converted lines and no settlement files. The cases of the process reach these.
    const UNREACHED: &'static [&'static str] = &[
        "state converted",
        "choice converted: Book the difference",
        "choice converted: It is booked by hand",
        "state adjusting",
        "effect book_difference",
        "effect announce",
    ];

    fn list_companies() -> Vec<Company> {
        vec![
            Company { name: "whole", ..Company::default() },
            Company { name: "no booking", lacks: &["receivables.book_payout"], ..Company::default() },
            Company { name: "no provider", lacks: &["payments"], ..Company::default() },
        ]
    }

    fn begin(_: &Company, _: &mut Dice) -> (Self, String) {
        (Self, "po_1".to_owned())
    }

    fn send(&mut self, scene: &mut Scene<'_>) -> Sent {
        let date = scene.day(-1);
        let dice = &mut *scene.dice;
        let provider = dice.pick(&[None, Some("stripe")]);
        let fees = dice.pick(&[None, None, Some("3.00 EUR")]);
        let mut data = json!({"amount": "97.00 EUR", "date": date, "provider": provider, "fees": fees});
        let (name, data) = match dice.below(10) {
            0..4 => {
                data["other"] = json!(dice.pick(&[None, Some("0.00 EUR"), Some("-5.00 EUR")]));
                ("payout.paid", data)
            }
            4..7 => ("payout.received", data),
            7..9 => ("payout.confirm", json!({"date": date})),
            _ => ("payout.failed", json!({"reason": "the account is closed"})),
        };
        Sent { sender: String::new(), name, data }
    }

    fn answer(&mut self, scene: &mut Scene<'_>, call: &Effect) -> Result<Json, String> {
        let dice = &mut *scene.dice;
        if dice.chance(15) {
            return Err("the period is locked".to_owned());
        }
        if *call.name == *"book_payout" {
            return Ok(json!({"id": "7"}));
        }
        let (gross, fees) = dice.pick(&[("100.00 EUR", "3.00 EUR"), ("50.00 EUR", "1.50 EUR")]);
        let other = if dice.chance(10) { "2.00 EUR" } else { "0.00 EUR" };
        let (provider, next) = (dice.pick(&[None, Some("adyen")]), dice.pick(&[None, None, Some("page 2")]));
        Ok(json!({"gross": gross, "fees": fees, "other": other, "provider": provider, "next": next}))
    }

    fn fill(&mut self, scene: &mut Scene<'_>, choice: &str) -> (Json, Json) {
        let is_corrected = choice == "book_payout" && scene.dice.chance(50);
        (if is_corrected { json!({"date": scene.day(0)}) } else { Json::Null }, Json::Null)
    }
}

crate::compare!(PayoutStory);
