//! Takes the description and the arguments of a tool from the node's `/v1/openapi.json`.

use std::collections::BTreeSet;

use rmcp::model::{JsonObject, Tool, ToolAnnotations};
use serde_json::{Value, json};

use crate::tools::{ENTITY, ENTITY_PATH, RouteTool};

/// Describes a tool to a client; `None` if `api` lacks its route.
pub(crate) fn describe(tool: &RouteTool, api: &Value) -> Option<Tool> {
    let operation = &api["paths"][tool.path][if tool.has_body { "post" } else { "get" }];
    let arguments =
        if tool.has_body { describe_body(operation, api) } else { describe_parameters(tool, operation) };
    let (Some(summary), Value::Object(arguments)) = (operation["summary"].as_str(), arguments) else {
        return None;
    };
    let hints = ToolAnnotations::new().read_only(tool.is_read).destructive(false).open_world(false);
    let description = format!("{}. {}", summary.trim_end_matches('.'), tool.advice);
    Some(Tool::new(tool.name, description, arguments).with_annotations(hints))
}

fn describe_parameters(tool: &RouteTool, operation: &Value) -> Value {
    let (mut properties, mut required) = (JsonObject::new(), Vec::new());
    let takes_entity = tool.path.contains(ENTITY_PATH);
    if takes_entity {
        let schema = json!({"type": "string", "description": "The record's id: `kind/key`."});
        properties.insert(ENTITY.to_owned(), schema);
        required.push(ENTITY);
    }
    let parameters = operation["parameters"].as_array().into_iter().flatten();
    for parameter in parameters.filter(|one| one["in"] == "query" || (one["in"] == "path" && !takes_entity)) {
        let name = parameter["name"].as_str().unwrap_or_default();
        properties.insert(
            name.to_owned(),
            annotate(&parameter["schema"], "description", &parameter["description"]),
        );
        required.extend((parameter["required"] == true).then_some(name));
    }
    json!({"type": "object", "properties": properties, "required": required, "additionalProperties": false})
}

/// Returns the schema of a body. That of a command gets the names and types of the integration's commands, inside its properties, because
/// some clients take no alternatives at the top.
fn describe_body(operation: &Value, api: &Value) -> Value {
    let mut body = resolve(&operation["requestBody"]["content"]["application/json"]["schema"], api).clone();
    let commands = api["components"]["schemas"]["Command"]["oneOf"].as_array().into_iter().flatten();
    let commands = commands.map(|one| resolve(one, api)).filter(|one| one["x-syncline-process"].is_string());
    let commands: Vec<_> = commands.map(|one| &one["properties"]).collect();
    if body["properties"]["command"].is_object() && !commands.is_empty() {
        let names: BTreeSet<_> = commands.iter().filter_map(|one| one["command"]["const"].as_str()).collect();
        let types = commands.iter().map(|one| annotate(&one["data"], "title", &one["command"]["const"]));
        body["properties"]["command"]["enum"] = json!(names);
        body["properties"]["data"]["anyOf"] = types.collect();
    }
    body
}

fn resolve<'a>(schema: &'a Value, api: &'a Value) -> &'a Value {
    schema["$ref"].as_str().and_then(|target| api.pointer(target.strip_prefix('#')?)).unwrap_or(schema)
}

/// Returns a copy of `schema` with `text` under `keyword`.
fn annotate(schema: &Value, keyword: &str, text: &Value) -> Value {
    let mut copy = schema.as_object().cloned().unwrap_or_default();
    if text.is_string() {
        copy.insert(keyword.to_owned(), text.clone());
    }
    copy.into()
}
