//! One order in its shop or CRM, which is paid, shipped, edited, refunded and cancelled at random.

use serde_json::{Value as Json, json};

use crate::company::Company;
use crate::dice::Dice;
use crate::history::Scene;

pub(super) const SKUS: [&str; 3] = ["MUG", "TEA", "CUP"];

/// A line, with its price in cents.
#[derive(Debug, Clone, Copy)]
struct ShopLine {
    sku: Option<&'static str>,
    quantity: i64,
    price: i64,
    rate: i64,
}

#[derive(Debug)]
pub(super) struct ShopOrder {
    lines: Vec<ShopLine>,
    is_taxed: bool,
    /// True if the company has declared the extra field `project`.
    has_extra: bool,
    /// The members of its order besides lines and amounts.
    head: Json,
    /// The members of its report besides the order.
    facts: Json,
}

pub(super) fn to_money(cents: i64) -> Json {
    let sign = if cents < 0 { "-" } else { "" };
    json!(format!("{sign}{}.{:02} EUR", cents.abs() / 100, cents.abs() % 100))
}

fn draw_line(dice: &mut Dice) -> ShopLine {
    let sku = if dice.chance(80) { Some(dice.pick(&SKUS)) } else { None };
    ShopLine {
        sku,
        quantity: dice.pick(&[1, 2, 2, 3]),
        price: dice.pick(&[1_000, 1_000, 9_900]),
        rate: dice.pick(&[19, 19, 7]),
    }
}

fn draw_customer(dice: &mut Dice) -> Json {
    match dice.below(6) {
        0 => json!({"name": "Ada Adler"}),
        1 => json!({"id": "company-7", "name": "Acme", "company": true, "tax_id": "DE1"}),
        2 => json!({"name": "Acme", "company": true, "email": "ada@example.com"}),
        3 => json!({"id": "contact-7", "name": "Ada Adler", "address": {"country": "DE"}}),
        _ => {
            json!({"id": "7", "name": "Ada Adler", "email": "Ada@example.com", "address": {"country": "DE"}})
        }
    }
}

/// Returns the day and perhaps the time of a fact.
fn draw_moment(scene: &mut Scene<'_>) -> Json {
    let date = scene.day(0);
    let at = scene.dice.pick(&[None, Some(scene.now.to_string()), Some(format!("{date}T02:00:00Z"))]);
    json!({"date": date, "at": at})
}

impl ShopLine {
    const fn find_net(self) -> i64 {
        self.quantity * self.price
    }

    const fn find_tax(self) -> i64 {
        self.find_net() * self.rate / 100
    }
}

impl ShopOrder {
    pub(super) fn place(dice: &mut Dice, is_deal: bool, company: &Company) -> Self {
        let mut lines: Vec<_> = (0..=dice.below(2)).map(|_| draw_line(dice)).collect();
        if dice.chance(3) {
            lines[0].price = 0;
        }
        let date = dice.pick(&["2027-01-04", "2027-01-02"]);
        let mut facts = json!({"deal": is_deal.then_some(true)});
        if !is_deal {
            facts["shipped"] = json!(dice.pick(&[Some(false), Some(false), None]));
            facts["collect"] = json!(dice.pick(&[None, None, None, Some(true), Some(false)]));
            if dice.chance(60) {
                (facts["shipments"], facts["withdrawn"]) = (json!([]), json!([]));
            }
        }
        if dice.chance(12) {
            facts["since"] = json!(dice.pick(&["2027-01-04T08:00:00Z", "2027-01-04T09:00:30Z"]));
        }
        let head = json!({"number": "#1", "date": date, "customer": draw_customer(dice)});
        let is_taxed = dice.chance(if company.lacks.contains(&"tax") { 85 } else { 55 });
        Self { lines, is_taxed, has_extra: company.uses.contains("extra"), head, facts }
    }

    pub(super) fn find_total(&self) -> i64 {
        self.lines.iter().map(|line| line.find_net() + if self.is_taxed { line.find_tax() } else { 0 }).sum()
    }

    fn write_lines(&self) -> Vec<Json> {
        let write = |line: &ShopLine| {
            json!({
                "sku": line.sku, "description": line.sku.unwrap_or("Other"), "quantity": line.quantity,
                "unit_price": to_money(line.price), "net": to_money(line.find_net()),
                "tax": self.is_taxed.then(|| to_money(line.find_tax())), "tax_rate": self.is_taxed.then_some(line.rate),
                "shipping": (line.sku.is_none() && line.quantity == 1).then_some(true),
                "stocked": (line.sku.is_none() && line.quantity == 3).then_some(true),
                "extra": self.head.get("extra"),
            })
        };
        self.lines.iter().map(write).collect()
    }

    /// Returns a report, of which a few do not add up.
    pub(super) fn report(&self, scene: &mut Scene<'_>) -> Json {
        let (mut report, mut order) = (self.facts.clone(), self.head.clone());
        let tax: i64 = self.lines.iter().map(|line| line.find_tax()).sum();
        (order["lines"], order["total"]) = (json!(self.write_lines()), to_money(self.find_total()));
        order["tax"] = json!(self.is_taxed.then(|| to_money(tax)));
        match scene.dice.below(if scene.state.has_begun() { 120 } else { 60 }) {
            0 => order["total"] = to_money(self.find_total() + 1),
            // A hook fails on it. An answer on which that happens waits as a whole, whereas transitions kept a part of it.
            1 if &*scene.state.status != "posting" => order["total"] = to_money(-1),
            2 => order["tax"] = to_money(tax + 1),
            // With a tax, the transitions failed instead of asking.
            3 => (order["lines"], order["tax"]) = (json!([]), Json::Null),
            4 | 5 => report["left_out"] = json!("It is a test order."),
            _ => {}
        }
        // The second form is no time, and sorts like one.
        let now = scene.now.to_string();
        report["changed_at"] = json!(if scene.dice.chance(90) { now } else { now.replace('T', "U") });
        report["order"] = order;
        report
    }

    fn add(&mut self, list: &str, mut fact: Json, scene: &mut Scene<'_>) {
        let mut all = self.facts[list].as_array().cloned().unwrap_or_default();
        fact.as_object_mut().unwrap().extend(draw_moment(scene).as_object().cloned().unwrap());
        all.push(fact);
        self.facts[list] = json!(all);
    }

    fn count(&self, list: &str) -> usize {
        self.facts[list].as_array().map_or(0, Vec::len)
    }

    pub(super) fn act(&mut self, scene: &mut Scene<'_>) {
        let is_deal = self.facts["deal"] == true;
        match scene.dice.below(20) {
            0..5 if !is_deal && (self.count("payments") == 0 || scene.dice.chance(20)) => self.pay(scene),
            5..9 if !is_deal => self.ship(scene),
            9 | 10 | 18 if !is_deal && (self.count("payments") > 0 || self.facts["shipped"] == true) => {
                self.refund(scene);
            }
            11 | 12 => self.edit(scene),
            13 | 19 => {
                self.facts["cancelled"] = json!(self.facts["cancelled"] != true);
                self.facts["cancelled_on"] =
                    if scene.dice.chance(50) { draw_moment(scene) } else { Json::Null };
            }
            14 => match scene.dice.below(4) {
                0 => self.head["customer"] = draw_customer(scene.dice),
                1 => self.head["ship_to"] = json!({"country": scene.dice.pick(&["DE", "FR"])}),
                _ if self.has_extra => {
                    self.head["extra"] = scene.dice.pick(&[json!({}), json!({"project": "K-7"})]);
                }
                _ => self.head["terms"] = json!("30 days"),
            },
            15 if self.count("shipments") > 0 => {
                self.facts["shipments"].as_array_mut().unwrap().pop();
                (self.facts["shipped"], self.facts["shipped_on"]) = (json!(false), Json::Null);
            }
            16 if !is_deal => self.withdraw(scene),
            17 if scene.dice.chance(20) => self.facts[scene.dice.pick(&["payments", "refunds"])] = Json::Null,
            _ => {}
        }
    }

    fn pay(&mut self, scene: &mut Scene<'_>) {
        let amount = if scene.dice.chance(80) { self.find_total() } else { 500 };
        let payment = json!({
            "id": format!("pi/{}", scene.dice.below(2)), "amount": to_money(amount),
            "provider": scene.dice.pick(&[None, Some("stripe")]), "gift_card": scene.dice.chance(15).then_some(true),
            "assumed": scene.dice.chance(10).then_some(true),
        });
        self.add("payments", payment, scene);
    }

    fn ship(&mut self, scene: &mut Scene<'_>) {
        let mut goods: Vec<_> = self
            .lines
            .iter()
            .filter_map(|line| Some(json!({"sku": line.sku?, "quantity": line.quantity})))
            .collect();
        let is_part = self.facts["shipments"].is_array() && !goods.is_empty() && scene.dice.chance(45);
        if is_part {
            goods.truncate(1);
            goods[0]["quantity"] = json!(1);
        }
        if self.facts["shipments"].is_array() {
            self.add("shipments", json!({"goods": goods}), scene);
        }
        self.facts["shipped"] = json!(!is_part);
        self.facts["shipped_on"] =
            if !is_part && scene.dice.chance(60) { draw_moment(scene) } else { Json::Null };
    }

    fn refund(&mut self, scene: &mut Scene<'_>) {
        let line = ShopLine { quantity: 1, ..scene.dice.pick(&self.lines) };
        let (net, tax) = (to_money(line.find_net()), to_money(line.find_tax()));
        let mut refund = json!({
            "id": format!("re_{}", self.count("refunds")), "amount": to_money(line.find_net() + line.find_tax()),
            "reason": scene.dice.pick(&[None, Some("It is broken")]), "payment": scene.dice.pick(&[None, Some("pi/0")]),
            "by_bank": (self.count("payments") == 0).then_some(true),
        });
        if scene.dice.chance(25) {
            refund["amount"] = to_money(self.find_total());
        } else if scene.dice.chance(60) {
            refund["parts"] = json!([{"tax_rate": line.rate, "net": net, "tax": tax, "shipping": line.sku.is_none().then_some(true)}]);
            refund["goods"] = json!(line.sku.map(|sku| [json!({"sku": sku, "quantity": 1, "net": net})]));
        }
        self.add("refunds", refund, scene);
        if scene.dice.chance(50) {
            self.withdraw(scene);
        }
    }

    fn withdraw(&mut self, scene: &mut Scene<'_>) {
        self.facts["incomplete"] = json!(true);
        if let Some(sku) = scene.dice.pick(&self.lines).sku.filter(|_| self.facts["withdrawn"].is_array()) {
            let fates = if self.facts["shipped"] == true {
                ["returned", "returned", "kept", "unknown"]
            } else {
                ["unsent"; 4]
            };
            self.add("withdrawn", json!({"sku": sku, "quantity": 1, "fate": scene.dice.pick(&fates)}), scene);
        }
    }

    fn edit(&mut self, scene: &mut Scene<'_>) {
        if self.facts["first"].is_null() && self.count("payments") > 0 && scene.dice.chance(50) {
            self.facts["first"] =
                json!({"date": self.facts["payments"][0]["date"], "lines": self.write_lines()});
        }
        self.facts["edited_on"] = if scene.dice.chance(50) { draw_moment(scene) } else { Json::Null };
        match scene.dice.below(4) {
            0 => self.lines.push(draw_line(scene.dice)),
            1 if self.lines.len() > 1 => drop(self.lines.pop()),
            2 => {
                self.lines[0] = ShopLine { quantity: 3, price: 9_900, ..draw_line(scene.dice) };
                self.head["ship_to"] = json!({"country": scene.dice.pick(&["DE", "FR"])});
            }
            _ => self.lines[0].quantity = scene.dice.pick(&[1, 2, 4]),
        }
    }
}
