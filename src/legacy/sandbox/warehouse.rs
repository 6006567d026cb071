//! The simulated warehouse: reserves and releases stock, ships and recalls orders. It sends a webhook when an order has shipped.
//!
//! Errors have HTTP status 200 (`{"status":"error"}`). The sku decides whether an item is in stock: `BACK-…` is missing at an
//! order's first attempt and there at the next, `NEVER-…` is always missing, everything else is there.

mod stocktake;

use std::collections::BTreeMap;

use http::Method;
use serde_json::json;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;

use super::access::SECRET;
use super::call::{
    RecordSet as Records, RepeatBehaviour, System, VendorCall, VendorOperation, VendorOutcome, VendorReply,
};
use stocktake::Stocktake;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ReservationState {
    Partial,
    Reserved,
    Released,
}

#[derive(Debug)]
struct Reservation {
    order: String,
    held: ReservationState,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ShippingStage {
    Requested,
    Left,
    Recalled,
}

#[derive(Debug)]
struct Shipment {
    order: String,
    stage: ShippingStage,
}

#[derive(Debug, Default)]
pub(super) struct Warehouse {
    /// By id; one per order.
    reservations: BTreeMap<String, Reservation>,
    /// By id.
    shipments: BTreeMap<String, Shipment>,
    /// Ids of shipments, oldest first, by order.
    by_order: BTreeMap<String, Vec<String>>,
    /// Fields of items, by sku.
    items: BTreeMap<String, Value>,
    stocktake: Stocktake,
}

fn ok_reply(result: &serde_json::Value) -> VendorReply {
    VendorReply::json(200, json!({"status": "ok", "result": result}))
}

fn error_reply(code: &str, message: &str) -> VendorReply {
    VendorReply::json(200, json!({"status": "error", "error": {"code": code, "message": message}}))
}

impl Warehouse {
    fn put_item(&mut self, sku: &str, call: &VendorCall) -> VendorOutcome {
        if call.text("name").is_none() {
            return VendorOutcome::without_change(error_reply("invalid_request", "an item needs a name"));
        }
        let before = self.items.insert(sku.to_owned(), call.body.clone());
        let altered = before.as_ref() != Some(&call.body);
        VendorOutcome::with_change(ok_reply(&json!({"sku": sku})), sku).with_altered(altered)
    }

    fn reserve(&mut self, call: &VendorCall) -> VendorOutcome {
        let Some(order) = call.text("order_number") else {
            return VendorOutcome::without_change(error_reply("invalid_request", "order_number is missing"));
        };
        let lines = call.body.get("lines").and_then(Value::as_list).unwrap_or_default();
        let skus: Vec<&str> = lines.iter().filter_map(|line| line.get("sku")?.as_text()).collect();
        if skus.is_empty() || skus.len() != lines.len() {
            return VendorOutcome::without_change(error_reply("invalid_request", "every line needs a sku"));
        }
        let id = format!("R-{order}");
        let before = self.reservations.get(&id).map(|reservation| reservation.held);
        let missing: Vec<&str> = skus
            .into_iter()
            .filter(|sku| sku.starts_with("NEVER-") || (sku.starts_with("BACK-") && before.is_none()))
            .collect();
        let held = if missing.is_empty() { ReservationState::Reserved } else { ReservationState::Partial };
        self.reservations.insert(id.clone(), Reservation { order: order.clone(), held });
        let status = if held == ReservationState::Reserved { "reserved" } else { "partial" };
        let result = json!({"reservation_id": id, "status": status, "missing": missing});
        VendorOutcome::with_change(ok_reply(&result), order).with_altered(before != Some(held))
    }

    fn release(&mut self, id: &str) -> VendorOutcome {
        let order = self.reservations.get(id).map_or_default(|reservation| reservation.order.clone());
        let has_left = self.has_shipment(&order, |stage| stage == ShippingStage::Left);
        let Some(reservation) = self.reservations.get_mut(id) else {
            return VendorOutcome::without_change(error_reply(
                "unknown_reservation",
                &format!("there is no reservation {id}"),
            ));
        };
        if has_left {
            return VendorOutcome::without_change(error_reply(
                "already_shipped",
                &format!("{order} has left the warehouse"),
            ));
        }
        let altered = std::mem::replace(&mut reservation.held, ReservationState::Released)
            != ReservationState::Released;
        VendorOutcome::with_change(ok_reply(&json!({"reservation_id": id, "status": "released"})), order)
            .with_altered(altered)
    }

    fn ship(&mut self, call: &VendorCall) -> VendorOutcome {
        let order = call.text("order_number").unwrap_or_default();
        let reserved = call.text("reservation_id").and_then(|id| self.reservations.get(&id));
        if reserved.is_none_or(|found| found.order != order || found.held != ReservationState::Reserved) {
            return VendorOutcome::without_change(error_reply(
                "not_reserved",
                &format!("nothing is reserved for {order}"),
            ));
        }
        let second = self.has_shipment(&order, |stage| stage != ShippingStage::Recalled);
        let all = self.by_order.entry(order.clone()).or_default();
        let id = format!("SHP-{order}-{}", all.len() + 1);
        all.push(id.clone());
        self.shipments.insert(id.clone(), Shipment { order: order.clone(), stage: ShippingStage::Requested });
        let reply = ok_reply(&json!({"shipment_id": id, "status": "requested"}));
        let mut done = VendorOutcome::with_change(reply, &*order)
            .with_violation(second.then(|| format!("a second shipment for {order}")));
        if let Some(change) = &mut done.change {
            change.deferred = Some(id);
        }
        done
    }

    fn recall(&mut self, order: &str) -> VendorOutcome {
        let last = self.by_order.get(order).and_then(|all| all.last());
        let Some(shipment) = last.and_then(|id| self.shipments.get_mut(id)) else {
            return VendorOutcome::without_change(error_reply(
                "unknown_order",
                &format!("nothing is to be shipped for {order}"),
            ));
        };
        if shipment.stage == ShippingStage::Left {
            return VendorOutcome::without_change(error_reply(
                "already_shipped",
                &format!("{order} has left the warehouse"),
            ));
        }
        let altered =
            std::mem::replace(&mut shipment.stage, ShippingStage::Recalled) != ShippingStage::Recalled;
        VendorOutcome::with_change(ok_reply(&json!({"order_number": order, "status": "recalled"})), order)
            .with_altered(altered)
    }

    /// Returns true if the order has a shipment at a matching stage.
    fn has_shipment(&self, order: &str, such: impl Fn(ShippingStage) -> bool) -> bool {
        let ids = self.by_order.get(order).into_iter().flatten();
        ids.filter_map(|id| self.shipments.get(id)).any(|shipment| such(shipment.stage))
    }
}

impl System for Warehouse {
    fn operation(&self, call: &VendorCall) -> Option<VendorOperation> {
        let of = |name| Some(VendorOperation { name, kind: RepeatBehaviour::Keyed });
        match (&call.method, &call.parts()[..]) {
            (&Method::POST, ["v1", "reservations"]) => of("reserve"),
            (&Method::POST, ["v1", "reservations", _, "release"]) => of("release"),
            (&Method::POST, ["v1", "shipments"]) => of("ship"),
            (&Method::POST, ["v1", "orders", _, "recall"]) => of("recall"),
            (&Method::PUT, ["v1", "items", _]) => {
                Some(VendorOperation { name: "put_item", kind: RepeatBehaviour::Natural })
            }
            (&Method::GET, ["v1", "counts"]) => {
                Some(VendorOperation { name: "list_counts", kind: RepeatBehaviour::Read })
            }
            _ => None,
        }
    }

    fn authorize(&mut self, call: &VendorCall) -> Result<(), VendorReply> {
        if call.header("x-api-key") == Some(SECRET) {
            Ok(())
        } else {
            Err(self.refuse(401, "unknown API key"))
        }
    }

    fn perform(&mut self, operation: &'static str, call: &VendorCall) -> VendorOutcome {
        let id = call.path.get(2).cloned().unwrap_or_default();
        match operation {
            "put_item" => self.put_item(&id, call),
            "list_counts" => VendorOutcome::without_change(ok_reply(&self.stocktake.list(call))),
            "reserve" => self.reserve(call),
            "release" => self.release(&id),
            "ship" => self.ship(call),
            _ => self.recall(&id),
        }
    }

    fn refuse(&self, status: u16, why: &str) -> VendorReply {
        let code = match status {
            401 | 403 => "unauthorized",
            404 => "not_found",
            422 => "key_reused",
            429 => "too_many_requests",
            _ => "unavailable",
        };
        VendorReply::json(status, json!({"status": "error", "error": {"code": code, "message": why}}))
    }

    fn all_records(&self) -> Records {
        let state = |order: &str, state: &str| {
            Value::map([("order", Value::from(order)), ("state", Value::from(state.to_lowercase()))])
        };
        let reservations = self
            .reservations
            .iter()
            .map(|(id, found)| (id.clone(), state(&found.order, &format!("{:?}", found.held))));
        let shipments = self
            .shipments
            .iter()
            .map(|(id, found)| (id.clone(), state(&found.order, &format!("{:?}", found.stage))));
        Records::from([
            ("reservation", reservations.collect()),
            ("shipment", shipments.collect()),
            ("item", self.items.clone()),
            ("count", self.stocktake.to_records()),
        ])
    }

    fn shift_pages(&mut self, call: &VendorCall) {
        self.stocktake.count_again(call);
    }

    fn run_deferred(&mut self, reference: &str, at: Timestamp) -> Option<serde_json::Value> {
        let shipment = self.shipments.get_mut(reference)?;
        if shipment.stage != ShippingStage::Requested {
            return None;
        }
        shipment.stage = ShippingStage::Left;
        Some(json!({
            "type": "shipment.confirmed",
            "timestamp": at.to_string(),
            "schema_version": 1,
            "data": {
                "order_number": shipment.order,
                "shipment_id": reference,
                "carrier": "DHL",
                "tracking_number": format!("JD0{}", reference.trim_start_matches("SHP-")),
            },
        }))
    }
}
