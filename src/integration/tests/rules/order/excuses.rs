//! The differences between an order's rules and its transitions that are intended.

use crate::history::Difference;

/// Words of the exceptions about a deal that has changed after its first invoice.
const LATE_CHANGES: [&str; 3] = ["If they keep that", "now has the payer", "is credited already: restore"];

pub(super) fn find(Difference { status, input, aspects }: &Difference) -> Option<&'static str> {
    let is_input = |names: &[&str]| names.iter().any(|name| input.starts_with(name));
    let find_aspect = |name: &str| aspects.iter().find(|(aspect, ..)| aspect == name);
    let was =
        |name: &str, text: &str| find_aspect(name).is_some_and(|(_, released, _)| released.contains(text));
    if status == "new" && is_input(&["order.delivery_changed", "order.cancel"]) {
        Some(
            "an order without a report defers a change of deliveries, and gives another reason for refusing a cancellation",
        )
    } else if status == "new" && find_aspect("field left_warehouse").is_some() {
        Some("a shipment from before the first report is no longer forgotten")
    } else if is_input(&["ask_debtor.dead", "ask_for_credit.dead", "pass_payment.dead"])
        && was("state", "refused")
    {
        Some("a letter that is given up late no longer counts as the failure of a later call")
    } else if input.contains("\"shipments\"")
        && status == "posting"
        && was("exceptions", "Mapping")
        && find_aspect("field shipment_times").is_none()
    {
        Some("a new shipment that is found without a change in the ERP no longer stops the order")
    } else if find_aspect("exceptions")
        .is_some_and(|(.., today)| LATE_CHANGES.iter().any(|text| today.contains(text)))
    {
        Some("a deal is no longer credited for goods that its customer keeps, or invoiced to a former payer")
    } else if find_aspect("choices").is_some_and(|(_, released, today)| {
        released.contains("Cancel the order")
            && today.contains("Release it")
            && !today.contains("Cancel the order")
    }) {
        Some("the hold of an invoiced deal no longer offers to credit all of it")
    } else if ["\"cancelled\":true", "\"deal\":true", "\"shipped\":true"]
        .iter()
        .all(|text| was("field report", text))
        && find_aspect("field report").is_some_and(|(.., today)| today.contains("\"shipped\":false"))
    {
        Some("a cancelled deal that is lowered no longer counts as shipped")
    } else if aspects.len() == 1 && was("timers", "refused.at.0") {
        Some("only an order that is migrated leaves a refusal by itself because of a SKU")
    } else if input.contains("\"assumed\":true") && was("field report", "\"assumed\":true") {
        Some("an assumed payment keeps the amount that was first reported")
    } else if find_aspect("calls").is_some_and(|(.., today)| today.contains("correct_address"))
        || find_aspect("field sale").is_some_and(is_moved)
    {
        Some("an invoiced order takes a corrected address")
    } else {
        find_correction(aspects)
    }
}

/// Returns true if two orders differ only in their addresses.
fn is_moved((_, released, today): &(String, String, String)) -> bool {
    let read = |text: &str| {
        let mut order: serde_json::Value = serde_json::from_str(text).ok()?;
        order.as_object_mut()?.remove("ship_to");
        order["customer"].as_object_mut()?.remove("address");
        Some(order)
    };
    read(released).is_some_and(|order| Some(order) == read(today))
}

/// Names a correction that was made in the transitions after release 0.4.
fn find_correction(aspects: &[(String, String, String)]) -> Option<&'static str> {
    let [(aspect, released, today)] = aspects else { return None };
    match aspect.as_str() {
        "field told_status" | "field told" if released.is_empty() || released == "\"held\"" => {
            Some("an order notes what it would tell also while nobody is told")
        }
        "calls" if released.contains("tell_shop") && remove_times(today) == remove_times(released) => {
            Some("a shop is told the times of shipments")
        }
        _ => None,
    }
}

fn remove_times(calls: &str) -> String {
    let mut parts = calls.split(r#"{"at":""#);
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |text, part| text + "{" + part.split_once("\",").map_or(part, |(_time, rest)| rest))
}
