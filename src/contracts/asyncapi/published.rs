//! The channels to which operations of connectors publish.

use serde_json::{Value, json};
use syncline_connector::contract::{BodyTemplate, ConnectorDef, FormulaTree, OperationDef, PathPiece};
use syncline_integration::Integration;
use syncline_model::definitions::DataType;
use syncline_model::value::mask::Mask;

use super::{ChannelList, fits_address, name_connector};
use crate::schema::{NamedParts, annotate, choose_name, describe_object, describe_output};

/// Adds the operations that publish to a broker, except those of streams.
pub(super) fn add_all(all: &mut ChannelList, integration: &Integration) {
    for connector in integration.connectors.values() {
        for operation in connector.operations.values().filter(|operation| operation.request.route.is_some()) {
            let mut streams = integration.streams.values().flatten();
            if streams.any(|stream| stream.connector == connector.name && stream.operation == operation.name)
            {
                continue;
            }
            let title = format!("{}.{}", connector.name, operation.name);
            let input = describe_plain(operation.input.as_ref().unwrap_or(&DataType::Any));
            let message = describe_message(&operation.name, operation, &input);
            all.add(
                "send",
                &format!("publish {title}"),
                describe_channel(&title, connector, operation),
                vec![message],
            );
        }
    }
}

/// Describes where an operation sends. The path of an HTTP request is left out, since that of a webhook is often a secret.
pub(super) fn describe_channel(title: &str, connector: &ConnectorDef, operation: &OperationDef) -> Value {
    let mut channel = json!({"title": title, "address": null});
    let mut key = String::new();
    if let Some(route) = &operation.request.route {
        let pieces = if route.destination.is_empty() { &route.key } else { &route.destination };
        let mut parameters = NamedParts::new();
        let address = join_pieces(pieces, |source| {
            let name = choose_name(&parameters, &format!("{} value", source.trim_start_matches("input.")));
            parameters.insert(name.clone(), json!({"description": format!("`{source}`")}));
            name
        });
        if !pieces.iter().any(|piece| matches!(piece, PathPiece::Text(text) if !fits_address(text))) {
            channel["address"] = address.into();
            if !parameters.is_empty() {
                channel["parameters"] = parameters.into();
            }
        }
        if !route.key.is_empty() {
            key = format!(", with the key `{}`", join_pieces(&route.key, str::to_owned));
        }
    }
    channel["description"] =
        format!("Sent through {}{key}. Owner: {}.", name_connector(connector), connector.owner.team).into();
    channel
}

/// Writes a template, with the name that `name` gives each expression in braces.
fn join_pieces(pieces: &[PathPiece], mut name: impl FnMut(&str) -> String) -> String {
    let write = |piece: &PathPiece| match piece {
        PathPiece::Text(text) => text.clone(),
        PathPiece::Value(formula) => format!("{{{}}}", name(formula.source())),
    };
    pieces.iter().map(write).collect()
}

/// Describes the message that an operation makes of an input with the schema `input`.
pub(super) fn describe_message(name: &str, operation: &OperationDef, input: &Value) -> Value {
    let request = &operation.request;
    let (content_type, payload) = match &request.body {
        BodyTemplate::Json(tree) => ("application/json".to_owned(), describe_tree(tree, input)),
        BodyTemplate::Formatted(body) => (body.format.content_type_of(&[]), describe_tree(&body.tree, input)),
        BodyTemplate::Encoded(body) => {
            ("application/octet-stream".to_owned(), describe_tree(&body.tree, input))
        }
        BodyTemplate::Form(parts) => {
            ("application/x-www-form-urlencoded".to_owned(), describe_parts(parts, input))
        }
        BodyTemplate::Sql(sql) => (
            "application/json".to_owned(),
            annotate(describe_parts(&sql.parameters, input), "The parameters of an SQL statement."),
        ),
        // A mail, or steps: their data has no schema of its own.
        BodyTemplate::Mail(_) | BodyTemplate::None if request.route.is_none() => (
            "application/json".to_owned(),
            annotate(input.clone(), "The input from which the operation makes its calls."),
        ),
        _ => ("application/octet-stream".to_owned(), json!({})),
    };
    let content_type = find_content_type(operation).unwrap_or(content_type);
    let headers = request.headers.iter().map(|(name, _)| (name.as_str(), json!({"type": "string"}), false));
    json!({"name": name, "title": name, "contentType": content_type, "headers": describe_object(headers), "payload": payload})
}

/// Returns the header `content-type`, if an operation sets it to a constant.
fn find_content_type(operation: &OperationDef) -> Option<String> {
    let value = match &operation.request.headers.iter().find(|(name, _)| name == "content-type")?.1 {
        FormulaTree::Literal(value) => value.clone(),
        FormulaTree::Leaf(formula) => formula.eval(&syncline_actors::expr::Scope::new()).ok()?,
        _ => return None,
    };
    value.as_text().map(str::to_owned)
}

fn describe_tree(tree: &FormulaTree, input: &Value) -> Value {
    match tree {
        FormulaTree::Literal(value) => {
            DataType::of(value).map_or_else(|| json!({"type": "null"}), |kind| describe_plain(&kind))
        }
        FormulaTree::Leaf(formula) => find_part(input, formula.source())
            .cloned()
            .unwrap_or_else(|| describe_plain(&formula.expr().data_type())),
        FormulaTree::Map(parts) => describe_parts(parts, input),
        FormulaTree::List(parts) if parts.is_empty() => json!({"type": "array"}),
        FormulaTree::List(parts) => {
            let items: Vec<_> = parts.iter().map(|part| describe_tree(part, input)).collect();
            json!({"type": "array", "items": {"anyOf": items}})
        }
        FormulaTree::Optional(part) => describe_tree(part, input),
    }
}

fn describe_parts(parts: &[(String, FormulaTree)], input: &Value) -> Value {
    describe_object(parts.iter().map(|(name, part)| {
        (name.as_str(), describe_tree(part, input), !matches!(part, FormulaTree::Optional(_)))
    }))
}

/// Returns the schema of an expression that is only a path, such as `input.order.number`.
fn find_part<'s>(input: &'s Value, expression: &str) -> Option<&'s Value> {
    let mut names = expression.trim().split('.');
    names.next().filter(|root| *root == "input")?;
    names.try_fold(input, |schema, name| schema["properties"].get(name))
}

fn describe_plain(kind: &DataType) -> Value {
    describe_output(kind, &Mask::default())
}
