//! Parses `batch:` of an operation or a probe, and checks that a batch cannot apply an item twice.

use std::sync::Arc;

use syncline_formats::BodyFormat;
use syncline_model::document::{Fields, Item};

use super::OperationDefaults;
use super::expressions::{parse_expr, parse_tree};
use super::request::{TemplateFormats, mentions, parse_template};
use crate::contract::batch::WAIT_DEFAULT;
use crate::contract::{
    BatchDef, BodyTemplate, Idempotency, ItemAnswerTemplate, Meaning, OperationDef, RequestTemplate,
    UncertaintyPolicy,
};

/// The names available to expressions in the request of a batch.
const REQUEST_NAMES: [&str; 2] = ["items", "key"];

/// The names available to expressions about one item and its part of the answer.
const PART_NAMES: [&str; 5] = ["part", "input", "key", "status", "headers"];

/// Parses the batch of the call `single`, if it has one. `is_read` is true if the call changes nothing.
pub(super) fn parse(
    above: &mut Fields<'_>,
    single: Option<&RequestTemplate>,
    is_read: bool,
    formats: &TemplateFormats,
    defaults: &OperationDefaults<'_>,
) -> Option<Arc<BatchDef>> {
    let mut fields = above.optional_map("batch")?;
    let item = fields.item();
    let size = fields.require("size").and_then(|item| item.number_within(2_usize..=1_000));
    let wait = fields.optional_duration("wait").map_or(WAIT_DEFAULT, |wait| wait.value);
    let by = fields.optional("by").and_then(|item| parse_expr(&item, &["input"]));
    let request = parse_template(&mut fields, formats, &REQUEST_NAMES);
    let parts = fields.require("parts").and_then(|item| parse_expr(&item, &["status", "headers", "body"]));
    let has_match = fields.node("match").is_some();
    let matches = fields.optional("match").and_then(|item| parse_expr(&item, &PART_NAMES[..3]));
    let answer = fields.optional_map("answer").map(|fields| parse_answer(fields, &PART_NAMES));
    let missing = fields.optional_map("missing").map(|fields| {
        if !is_read {
            let fix = "delete `missing`: the item then follows `uncertain`";
            fields.item().refuse("nobody knows what became of a write that the answer omits", fix);
        } else if !has_match {
            fields.item().refuse("positions do not show which item is missing", "add `match`");
        }
        parse_answer(fields, &PART_NAMES[1..])
    });
    fields.finish();
    let request = request?;
    if !request.mentions("items") {
        let fix = "send them, e.g. `body: \"items.map(item, item.body)\"`";
        item.refuse("no part of the batch's request contains `items`", fix);
    }
    if !is_plain_http(single?) || !is_plain_http(&request) {
        item.refuse(
            "only HTTP calls that are answered in JSON, without files, can be joined",
            "delete `batch`",
        );
    }
    let outcomes = defaults.outcomes.iter().filter(|rule| rule.is != Meaning::Ok).cloned().collect();
    let whole = OperationDef { outcomes, is_read, ..OperationDef::new("batch".into(), request) };
    let answer = answer.unwrap_or_default();
    Some(Arc::new(BatchDef { size: size?.value, wait, by, whole, parts: parts?, matches, answer, missing }))
}

fn parse_answer(mut fields: Fields<'_>, known: &[&str]) -> ItemAnswerTemplate {
    let status = fields.optional("status").and_then(|item| parse_expr(&item, known));
    let body = fields.optional("body").and_then(|item| parse_tree(&item, known));
    fields.finish();
    ItemAnswerTemplate { status, body }
}

fn is_plain_http(request: &RequestTemplate) -> bool {
    let answer: &BodyFormat = &request.answer;
    let is_http = matches!(
        request.body,
        BodyTemplate::None | BodyTemplate::Json(_) | BodyTemplate::Formatted(_) | BodyTemplate::Form(_)
    );
    is_http && request.route.is_none() && answer.is_json() && !answer.has_blobs()
}

/// Refuses a batch that drops the idempotency keys on which its operation relies. A key of the whole request is no substitute: the next
/// attempt has other members.
pub(super) fn check_keys(item: &Item<'_>, operation: &OperationDef) {
    let Some(batch) = &operation.batch else { return };
    if operation.idempotency != Idempotency::Header || operation.uncertain == UncertaintyPolicy::Probe {
        return;
    }
    let mut is_in_body = false;
    let body = RequestTemplate { body: operation.request.body.clone(), ..RequestTemplate::default() };
    body.visit_formulas(&mut |formula, _| is_in_body |= mentions(formula, "key"));
    let mut is_sent = false;
    batch.whole.request.visit_formulas(&mut |formula, _| {
        is_sent |= formula.source().contains(".key") || (is_in_body && formula.source().contains(".body"));
    });
    if !is_sent {
        item.refuse(
            "`idempotency: header`, but the batch does not send the key of each item",
            "send `item.key`; or add a probe with `uncertain: probe`, or delete `batch`",
        );
    }
}
