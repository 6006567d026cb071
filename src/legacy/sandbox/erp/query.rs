//! The `SuiteQL` queries of the simulated ERP. It recognises a query by its table, and reads only the texts in quotes.

use serde_json::json;

use super::super::call::{RepeatBehaviour, VendorCall, VendorOperation, VendorReply};

/// Operations by the table that they read.
const TABLES: [(&str, &str); 5] = [
    ("customer", "find_open_invoices"),
    ("transactionLine", "clearing_total"),
    ("transaction", "list_sales_orders"),
    ("vendor", "find_vendors"),
    ("item", "get_item"),
];

/// Returns the operation of a query.
pub(super) fn find_operation(call: &VendorCall) -> Option<VendorOperation> {
    let query = call.text("q")?;
    let table = query.split_once(" FROM ")?.1.split(' ').next()?;
    let (_, name) = TABLES.into_iter().find(|(known, _)| *known == table)?;
    Some(VendorOperation { name, kind: RepeatBehaviour::Read })
}

/// Returns the one text that a query has in quotes.
pub(super) fn read_literal(call: &VendorCall) -> String {
    let query = call.text("q").unwrap_or_default();
    let quoted = query.split_once('\'').and_then(|(_, rest)| rest.rsplit_once('\''));
    quoted.map_or_default(|(text, _)| text.replace("''", "'"))
}

/// Returns rows as the only page of an answer.
pub(super) fn reply_with(rows: &[serde_json::Value]) -> VendorReply {
    VendorReply::json(200, json!({"count": rows.len(), "hasMore": false, "offset": 0, "items": rows}))
}
