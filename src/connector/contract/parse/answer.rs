//! Parses the rules that read an answer: outcomes and probes.

use http::Method;
use syncline_model::document::{Fields, Item};

use super::expressions::{compile, parse_condition, parse_expr, parse_result};
use super::request::{TemplateFormats, parse_template};
use super::{
    ANSWER_NAMES, CALL_NAMES, IS_SUCCESS, OperationDefaults, PROBE_AFTER_DEFAULT, batch, doubts, sql, types,
};
use crate::contract::{Detail, Meaning, OutcomeRule, Probe};

pub(super) fn parse_outcome(item: &Item<'_>) -> Option<OutcomeRule> {
    let mut fields = item.fields()?;
    let when = fields.require("when").and_then(|item| parse_condition(&item));
    let meanings = [
        ("ok", Meaning::Ok),
        ("failed", Meaning::Failed),
        ("retry", Meaning::Retry),
        ("unclear", Meaning::Unclear),
        ("hold", Meaning::Hold),
        ("busy", Meaning::Busy),
        ("throttled", Meaning::Throttled),
        ("reauthenticate", Meaning::Reauthenticate),
    ];
    let is = fields.choice("is", &meanings).map(|is| is.value);
    let result_item = fields.optional("result");
    let result = result_item.as_ref().and_then(parse_result);
    let detail = fields.optional("detail").and_then(|item| parse_detail(&item));
    let wait_item = fields.optional("wait");
    let wait = wait_item.as_ref().and_then(|item| parse_expr(item, &ANSWER_NAMES));
    fields.finish();
    let is = is?;
    if let Some(item) = result_item.filter(|_| is != Meaning::Ok) {
        item.refuse("only `is: ok` has a result", "remove `result`");
    }
    let repeats = matches!(is, Meaning::Retry | Meaning::Unclear | Meaning::Busy | Meaning::Throttled);
    if let Some(item) = wait_item.filter(|_| !repeats) {
        item.refuse("only `retry`, `busy` and `throttled` wait", "remove `wait`");
    }
    Some(OutcomeRule { when: when?, is, result, detail, wait })
}

/// Parses `probe:`. Without `pending`, the probe of a job waits through every 2xx answer, and any other through 202.
pub(super) fn parse_probe(
    mut fields: Fields<'_>,
    formats: &TemplateFormats,
    defaults: &OperationDefaults<'_>,
    is_job: bool,
) -> Option<Probe> {
    types::pass_over_received(&mut fields);
    let formats = TemplateFormats::parse(&mut fields, formats);
    let request = if fields.node("sql").is_some() {
        sql::parse_probe(&mut fields)
    } else {
        parse_template(&mut fields, &formats, &CALL_NAMES)
    };
    let batch = batch::parse(&mut fields, request.as_ref(), true, &formats, defaults);
    let found = fields.require("found").and_then(|item| parse_condition(&item));
    let absent = fields.require("absent").and_then(|item| parse_condition(&item));
    let pending = match fields.optional("pending") {
        Some(item) => parse_condition(&item),
        None => compile(&fields.item(), if is_job { IS_SUCCESS } else { "status == 202" }, &ANSWER_NAMES),
    };
    let result = fields.optional("result").and_then(|item| parse_result(&item));
    let after = fields.optional_duration("after").map_or(PROBE_AFTER_DEFAULT, |after| after.value);
    if let Some(template) = &request
        && template.method != Method::GET
        && template.method != Method::HEAD
        && template.method != Method::POST
    {
        fields.item().refuse("a probe that changes something", "use GET, or POST for a search");
    }
    let item = fields.item();
    fields.finish();
    let refusals = defaults.outcomes.iter().filter(|rule| rule.is != Meaning::Ok).cloned().collect();
    let (request, found, absent) = (request?, found?, absent?);
    let probe = Probe {
        request,
        batch,
        found,
        absent,
        pending,
        result,
        after,
        refusals,
        returns: None,
        expect: Vec::new(),
        is_strict: defaults.is_strict,
    };
    warn_of_several(&item, &probe);
    doubts::check_absence(&item, &probe, defaults.is_strict);
    Some(probe)
}

/// Warns if a probe takes the first of several records. Two records for one key mean that the call was applied twice, so the first must
/// not count as the answer.
fn warn_of_several(item: &Item<'_>, probe: &Probe) {
    let found = probe.found.source();
    let any = |list: &String| found.contains(&format!("size({list}) > 0"));
    let mut first = None;
    if let Some(result) = &probe.result {
        result.visit_formulas(&mut |formula, _| {
            first = first.take().or_else(|| formula.expr().first_items_of().find(any));
        });
    }
    if let Some(list) = first {
        let message =
            format!("the probe takes the first of `{list}`, also where the call was applied more than once");
        item.warn(
            message,
            format!("write `size({list}) == 1` in `found`: a person is asked where there are more"),
        );
    }
}

/// Parses `detail:`. A plain word or sentence is text; anything with dots, quotes, brackets or operators, and
/// the name of a variable, is an expression.
fn parse_detail(item: &Item<'_>) -> Option<Detail> {
    let text = item.text()?.value;
    let plain = text.chars().all(|c| c.is_alphanumeric() || matches!(c, ' ' | ',' | '_' | '-'));
    if plain && !ANSWER_NAMES.contains(&text.as_str()) {
        return Some(Detail::Text(text.into()));
    }
    parse_expr(item, &ANSWER_NAMES).map(Detail::Value)
}
