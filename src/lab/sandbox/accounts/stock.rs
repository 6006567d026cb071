//! The sales orders of the simulated ERP, and the goods that leave and come back for them.

use std::collections::BTreeMap;

use rust_decimal::Decimal;
use serde_json::{Value as Json, json};
use syncline_actors::value::Value;

use super::documents::list_of_sale;
use super::{ErpAnswer, list, read_money, read_number, read_text};

type Quantities = BTreeMap<String, Decimal>;

#[derive(Debug)]
struct SalesOrder {
    /// As a search finds it.
    head: Json,
    ordered: Quantities,
    delivered: Quantities,
    returned: Quantities,
}

#[derive(Debug, Default)]
pub(super) struct SalesOrders {
    /// By their references, which are also their ids.
    orders: BTreeMap<String, SalesOrder>,
    pub(super) moves: Vec<Json>,
    pub(super) changes: usize,
}

fn count_goods(lines: &[Value]) -> Quantities {
    let mut goods = Quantities::new();
    for line in lines.iter().filter(|line| !read_text(line, "sku").is_empty()) {
        *goods.entry(read_text(line, "sku")).or_default() += read_number(line, "quantity");
    }
    goods
}

impl SalesOrders {
    pub(super) fn book(&mut self, input: &Value) -> ErpAnswer {
        let (reference, total) = (read_text(input, "reference"), read_money(input, "order.total")?);
        let net = total.with_amount(total.amount - read_money(input, "order.tax")?.amount);
        let head = json!({
            "kind": "sales_order", "id": reference, "number": format!("SO-{:06}", self.orders.len() + 1), "reference": reference,
            "customer_id": read_text(input, "customer_id"), "date": read_text(input, "order.date"), "net": net.to_string(),
            "total": total.to_string(), "cancelled": false,
        });
        let order = self.orders.entry(reference).or_insert_with(|| {
            self.changes += 1;
            let ordered = count_goods(list(input, "order.lines"));
            SalesOrder { head, ordered, delivered: Quantities::new(), returned: Quantities::new() }
        });
        Ok(json!({"id": order.head["id"], "number": order.head["number"]}))
    }

    pub(super) fn find(&self, sale: &str) -> Vec<Json> {
        list_of_sale(&self.orders, sale).map(|order| order.head.clone()).collect()
    }

    /// Cancels, reduces, delivers or takes back. The input's `goods` are what must hold afterwards.
    pub(super) fn move_goods(&mut self, operation: &str, input: &Value) -> ErpAnswer {
        let (id, mut wanted) = (read_text(input, "id"), count_goods(list(input, "goods")));
        let order = self.orders.get_mut(&id).ok_or_else(|| format!("there is no sales order {id}"))?;
        let (moved, most, sign) = match operation {
            "cancel_order" if !order.delivered.is_empty() => {
                return Err(format!("{id} is delivered already"));
            }
            "cancel_order" => {
                self.changes += usize::from(order.head["cancelled"] != true);
                order.head["cancelled"] = json!(true);
                return Ok(json!({}));
            }
            _ if order.head["cancelled"] == true => return Err(format!("{id} is cancelled")),
            "reduce_order" => {
                self.changes += wanted
                    .into_iter()
                    .filter(|(sku, left)| order.ordered.insert(sku.clone(), *left) != Some(*left))
                    .count();
                return Ok(json!({}));
            }
            "return_goods" => (&mut order.returned, &order.delivered, Decimal::NEGATIVE_ONE),
            "deliver_goods" => (&mut order.delivered, &order.ordered, Decimal::ONE),
            _ => {
                wanted.clone_from(&order.ordered);
                (&mut order.delivered, &order.ordered, Decimal::ONE)
            }
        };
        if let Some((sku, _)) =
            wanted.iter().find(|(sku, quantity)| most.get(*sku).is_none_or(|most| most < quantity))
        {
            return Err(format!("{id} has too few of {sku}"));
        }
        for (sku, quantity) in wanted {
            let more = quantity - moved.get(&sku).copied().unwrap_or_default();
            if more > Decimal::ZERO {
                let number = format!("MOVE-{:06}", self.moves.len() + 1);
                self.moves.push(json!({
                    "id": number, "number": number, "day": read_text(input, "date"), "references": [id], "sku": sku, "quantity": (more * sign).to_string(),
                }));
                self.changes += 1;
                moved.insert(sku, quantity);
            }
        }
        Ok(json!({}))
    }
}
