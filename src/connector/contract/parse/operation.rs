//! Parses one operation, and checks that it is safe to repeat.

use std::sync::Arc;

use http::Method;
use syncline_model::document::{Fields, Item};

use super::answer::{parse_outcome, parse_probe};
use super::expressions::{compile, parse_result};
use super::request::{TemplateFormats, parse_template};
use super::{
    ANSWER_NAMES, CALL_NAMES, IS_SUCCESS, OperationDefaults, auth, batch, doubts, encoding, files, markup,
    parse_positive_duration, publish, sql, steps, types,
};
use crate::contract::{
    Idempotency, Meaning, OperationDef, OutcomeRule, Probe, RequestTemplate, UncertaintyPolicy,
};

pub(super) fn parse_operation(
    name: Arc<str>,
    item: &Item<'_>,
    defaults: &OperationDefaults<'_>,
) -> Option<OperationDef> {
    let mut fields = item.fields()?;
    types::pass_over_received(&mut fields);
    let formats = TemplateFormats::parse(&mut fields, &defaults.formats);
    let writes = files::has_action(&mut fields);
    let publishes = fields.node("publish").is_some();
    let mut request = if writes {
        files::parse_action(&mut fields, &formats)
    } else if fields.node("sql").is_some() {
        sql::parse_operation(&mut fields)
    } else {
        parse_template(&mut fields, &formats, &CALL_NAMES)
    };
    if let Some(request) = request.as_mut().filter(|_| publishes) {
        publish::complete(request, item);
    }
    if let Some(section) = fields.optional_map("encoding") {
        encoding::apply(section, item, request.as_mut());
    }
    let timeout = fields.optional("timeout").and_then(|item| parse_positive_duration(&item));
    let outcomes = parse_outcomes(&mut fields, &defaults.outcomes);
    let expect = steps::parse_expectations(&mut fields, &[&ANSWER_NAMES[..], &["result"]].concat());
    let probe = fields
        .optional_map("probe")
        .and_then(|probe| parse_probe(probe, &formats, defaults, doubts::starts_job(&outcomes)))
        .map(|probe| Probe { expect: expect.clone(), ..probe });
    let idempotencies = [
        ("header", Idempotency::Header),
        ("natural", Idempotency::Natural),
        // Twice is not the same as once, e.g. for a message in a chat, but it does no harm.
        ("harmless", Idempotency::Natural),
        ("read", Idempotency::Natural),
        ("none", Idempotency::None),
    ];
    let idempotency = fields.optional_choice("idempotency", &idempotencies).map(|found| found.value);
    let idempotency = idempotency.or_else(|| item.node().get("calls_table").map(|_| Idempotency::Header));
    let uncertains = [
        ("probe", UncertaintyPolicy::Probe),
        ("resend", UncertaintyPolicy::Resend),
        ("hold", UncertaintyPolicy::Hold),
    ];
    let uncertain = fields.optional_choice("uncertain", &uncertains).map(|found| found.value);
    let key_kept = fields.optional("key_kept").and_then(|item| parse_positive_duration(&item));
    let ask_first = fields.boolean("ask_first", false);
    let auth = fields.optional("auth").and_then(|item| auth::parse_own(&item, defaults.switches));
    let has_probe = fields.node("probe").is_some();
    let Some(request) = request else {
        fields.optional("batch");
        types::apply(
            &mut fields,
            defaults.connector,
            &mut OperationDef::new(name, RequestTemplate::default()),
        );
        fields.finish();
        return None;
    };
    let reads = request.method == Method::GET || request.method == Method::HEAD;
    let idempotency = idempotency.unwrap_or(match (reads || writes, publishes) {
        (true, _) => Idempotency::Natural,
        (_, true) => Idempotency::Header,
        _ => Idempotency::None,
    });
    let uncertain = uncertain.unwrap_or(match (has_probe, idempotency) {
        (true, _) => UncertaintyPolicy::Probe,
        (false, Idempotency::None) => UncertaintyPolicy::Hold,
        (false, _) => UncertaintyPolicy::Resend,
    });
    let is_read = (reads && idempotency == Idempotency::Natural)
        || item.node().get("idempotency").and_then(|node| node.as_text()) == Some("read");
    let batch = batch::parse(&mut fields, Some(&request), is_read, &formats, defaults);
    let plain = OperationDef { batch, ..OperationDef::new(name, request) };
    let mut operation = OperationDef {
        timeout,
        idempotency,
        uncertain,
        key_kept,
        ask_first,
        is_strict: defaults.is_strict && (has_probe || outcomes.iter().any(|rule| rule.is == Meaning::Ok)),
        outcomes,
        expect,
        probe,
        auth,
        is_read,
        ..plain
    };
    types::apply(&mut fields, defaults.connector, &mut operation);
    fields.finish();
    check_safety(item, &operation, has_probe);
    batch::check_keys(item, &operation);
    doubts::check_success(item, &operation);
    markup::warn_of_unescaped(item, &operation.request);
    Some(operation)
}

/// Returns the rules for an operation's answers: its own, the connector's, and then its `result` for any success.
fn parse_outcomes(fields: &mut Fields<'_>, shared: &[OutcomeRule]) -> Vec<OutcomeRule> {
    let own: Vec<_> = fields.optional_list("outcomes").iter().filter_map(parse_outcome).collect();
    let success = fields.optional("result").and_then(|item| {
        let when = compile(&item, IS_SUCCESS, &ANSWER_NAMES)?;
        Some(OutcomeRule { when, is: Meaning::Ok, result: parse_result(&item), detail: None, wait: None })
    });
    own.into_iter().chain(shared.iter().cloned()).chain(success).collect()
}

/// Checks that `uncertain` is safe with the operation's `idempotency`.
fn check_safety(item: &Item<'_>, operation: &OperationDef, has_probe: bool) {
    if operation.uncertain == UncertaintyPolicy::Resend && operation.idempotency == Idempotency::None {
        item.refuse(
            "`uncertain: resend` with `idempotency: none` may apply an effect twice",
            "use `uncertain: probe` with a probe, or `uncertain: hold`; or say in `idempotency` why repeating is harmless",
        );
    }
    if operation.uncertain == UncertaintyPolicy::Probe && !has_probe {
        item.refuse("`uncertain: probe` without a probe", "add `probe`, or use `uncertain: hold`");
    }
    if operation.ask_first && !has_probe {
        item.refuse("`ask_first` without a probe", "add `probe`, which says how to ask, or delete it");
    }
    if operation.idempotency == Idempotency::Header && !operation.request.mentions("key") {
        item.refuse(
            "`idempotency: header`, but no part of the request contains `key`",
            "send it, e.g. `headers: {Idempotency-Key: key}`",
        );
    }
    if operation.key_kept.is_some() && operation.idempotency != Idempotency::Header {
        item.refuse("`key_kept` without `idempotency: header`", "remove it, or send the key");
    }
    let trusts_key =
        operation.idempotency == Idempotency::Header && operation.uncertain == UncertaintyPolicy::Resend;
    if trusts_key && operation.key_kept.is_none() && item.node().get("method").is_some() {
        item.warn(
            "after a lost answer the call is sent again, even if the system has forgotten its key by then",
            "write how long it remembers keys, e.g. `key_kept: 24h`",
        );
    }
    if has_probe && operation.uncertain == UncertaintyPolicy::Hold && !operation.ask_first
        || has_probe && operation.uncertain == UncertaintyPolicy::Resend && operation.key_kept.is_none()
    {
        item.warn("the probe is never used", "use `uncertain: probe`, or remove the probe");
    }
}
