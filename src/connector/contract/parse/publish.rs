//! Parses `publish:`, by which an operation sends a message to a broker, and checks that brokers and other systems are not mixed up.

use http::HeaderName;
use syncline_model::document::{Fields, Item};

use super::super::{ConnectorAuth, FormulaTree, PathPiece, RequestTemplate, RouteTemplate};
use super::CALL_NAMES;
use super::expressions::{compile, parse_pieces};
use crate::protocol::{ProtocolSpec, SectionKeys};

/// The headers that every message has unless the operation writes them itself, with their expressions.
const HEADERS: [(&str, &str); 2] = [
    // The receiver recognises a repetition by it.
    ("message-id", "key"),
    ("correlation-id", "correlation_id"),
];

/// Parses `publish:`. The destination (exchange, topic or subject) or the key may be empty.
/// [`check`] compares the keys with the kind of broker.
pub(super) fn parse(mut fields: Fields<'_>) -> Option<RouteTemplate> {
    let destinations = [
        fields.optional("exchange"),
        fields.optional("topic"),
        fields.optional("subject"),
        fields.optional("queue"),
    ];
    let destination = destinations.into_iter().flatten().next();
    let key = if destination.is_some() { fields.optional("key") } else { fields.require("key") };
    fields.finish();
    let [destination, key] =
        [destination, key].map(|item| item.map_or_else(|| Some(Vec::new()), |item| parse_name(&item)));
    Some(RouteTemplate { destination: destination?, key: key? })
}

/// Parses a name such as `order.{input.status}`.
fn parse_name(item: &Item<'_>) -> Option<Vec<PathPiece>> {
    parse_pieces(item, &item.text()?.value, &CALL_NAMES)
}

/// Adds the headers that every message has.
pub(super) fn complete(template: &mut RequestTemplate, item: &Item<'_>) {
    if !template.query.is_empty() || template.follow.is_some() {
        item.refuse("a message has neither `query` nor `follow`", "put it into `headers` or `body`");
    }
    for (name, source) in HEADERS {
        if !template.headers.iter().any(|(known, _)| known == name)
            && let Some(formula) = compile(item, source, &CALL_NAMES)
        {
            template.headers.push((HeaderName::from_static(name), FormulaTree::Leaf(formula)));
        }
    }
}

/// Checks that operations publish as the kind of broker wants it, and that it has a way to sign in.
pub(super) fn check(
    root: &Item<'_>,
    spec: Option<&ProtocolSpec>,
    auth: &ConnectorAuth,
    has_certificate: bool,
) {
    let profile = spec.and_then(|spec| spec.broker);
    let keys = profile.and_then(|profile| profile.publish);
    let takes_only_messages = profile.is_some_and(|profile| profile.takes_only_messages);
    let operations = root.node().get("operations");
    for (name, node) in operations.and_then(|node| node.as_map()).into_iter().flatten() {
        let item = Item::at(node, format!("operations.{}", name.text), root.reader());
        match (keys, node.get("publish")) {
            (Some(keys), Some(publish)) => {
                check_keys(&Item::at(publish, format!("{}.publish", item.path()), root.reader()), &keys);
            }
            (Some(keys), None) if takes_only_messages => item.refuse(
                "the address is a message broker, which takes messages only",
                format!("write `publish: {{{}}}` instead of `method` and `path`", keys.example),
            ),
            (None, Some(_)) => item.refuse(
                "`publish` is for message brokers",
                "write `method` and `path`, or the address of a broker in `base_url`, see docs/systems/brokers.md",
            ),
            _ => {}
        }
    }
    if let Some(mechanism) = root.node().get("auth").and_then(|auth| auth.get("mechanism"))
        && !spec.is_some_and(|spec| spec.takes_mechanism)
    {
        Item::at(mechanism, "auth.mechanism", root.reader()).refuse("`mechanism` is for Kafka", "delete it");
    }
    if takes_only_messages && has_certificate {
        root.refuse("a message broker gets no client certificate", "delete `auth.client_certificate`");
    }
    if let Some(rule) =
        spec.and_then(|spec| spec.logins).filter(|rule| takes_only_messages && !auth.meets(rule))
    {
        root.refuse(rule.mistake, "write `auth: {scheme: basic, username: NAME, password: {ref: env:NAME}}`");
    }
}

fn check_keys(publish: &Item<'_>, keys: &SectionKeys) {
    let Some(entries) = publish.node().as_map() else { return };
    let fix = format!("write `publish: {{{}}}`", keys.example);
    if let Some((other, _)) = entries.iter().find(|(key, _)| !keys.has(&key.text)) {
        publish.refuse(format!("this kind of broker has no `{}`", other.text), fix);
    } else if publish.node().get(keys.required).is_none() {
        publish.refuse(format!("`{}` is missing", keys.required), fix);
    }
}
