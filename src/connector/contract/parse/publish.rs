//! Parses `publish:`, by which an operation sends a message to a broker, and checks that brokers and other systems are not mixed up.

use http::{HeaderName, Method};
use syncline_actors::document::{Fields, Item};

use super::super::{ConnectorAuth, FormulaTree, PathPiece, RequestTemplate, Setting};
use super::{CALL_NAMES, compile, parse_pieces};
use crate::broker::{BrokerKind, SectionKeys};
use crate::http::encode::encode;

/// The headers that every message has unless the operation writes them itself, with their expressions.
const HEADERS: [(&str, &str); 2] = [
    // The receiver recognises a repetition by it.
    ("message-id", "key"),
    ("correlation-id", "correlation_id"),
];

pub(super) fn is_broker(base_url: &Setting, auth: &ConnectorAuth) -> Option<bool> {
    let has_kind = |address| BrokerKind::of_connector(address, auth).is_some();
    base_url.as_written().map(has_kind).or_else(|| has_kind("").then_some(true))
}

/// Parses `publish:`. The destination (exchange, topic or subject) and the key become the last two parts of the address; either may be empty.
/// [`check`] compares the keys with the kind of broker.
pub(super) fn parse(mut fields: Fields<'_>) -> Option<(Method, Vec<PathPiece>)> {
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
    let slash = || PathPiece::Text("/".to_owned());
    Some((Method::POST, [vec![slash()], destination?, vec![slash()], key?].concat()))
}

/// Parses a name such as `order.{input.status}` into pieces of a path, with its fixed text percent-encoded.
fn parse_name(item: &Item<'_>) -> Option<Vec<PathPiece>> {
    let text = item.text()?.value;
    let pieces = parse_pieces(item, &text)?;
    let encode = |piece| match piece {
        PathPiece::Text(text) => PathPiece::Text(encode(&text)),
        value @ PathPiece::Value(_) => value,
    };
    Some(pieces.into_iter().map(encode).collect())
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
pub(super) fn check(root: &Item<'_>, base_url: &Setting, auth: &ConnectorAuth, has_certificate: bool) {
    let Some(address) = base_url.as_written() else { return };
    let kind = BrokerKind::of_connector(address, auth);
    let profile = kind.map(BrokerKind::profile);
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
                "write `method` and `path`, or the address of a broker in `base_url`, see docs/brokers.md",
            ),
            _ => {}
        }
    }
    if let Some(mechanism) = root.node().get("auth").and_then(|auth| auth.get("mechanism"))
        && kind != Some(BrokerKind::Kafka)
    {
        Item::at(mechanism, "auth.mechanism", root.reader()).refuse("`mechanism` is for Kafka", "delete it");
    }
    if takes_only_messages && has_certificate {
        root.refuse("a message broker gets no client certificate", "delete `auth.client_certificate`");
    }
    if let Some(Err((message, fix))) = kind.map(|kind| kind.check_auth(auth)) {
        root.refuse(message, fix);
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
