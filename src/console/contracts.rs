//! Serves the descriptions of the API and of the messages.

use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use axum::{Json, Router};
use serde_json::{Map, Value, json};
use syncline_base::guard::ScopedCaller;
use syncline_base::problem::HttpProblem;

use super::extractors::{QueryParams, ViewerAccess};
use super::views::ScopedViewer;
use super::{Backend, ConsoleState};

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new().route("/v1/openapi.json", get(get_openapi)).route("/v1/asyncapi.json", get(get_asyncapi))
}

async fn get_openapi(
    ScopedViewer(caller): ScopedViewer,
    backend: Backend,
    params: QueryParams,
) -> Result<Response, HttpProblem> {
    params.finish("none")?;
    let contracts = backend.operate.load_contracts().await?;
    let part = caller.is_scoped().then(|| narrow(&contracts.openapi, &caller));
    Ok(Json(part.as_ref().unwrap_or(&contracts.openapi)).into_response())
}

async fn get_asyncapi(
    _: ViewerAccess,
    backend: Backend,
    params: QueryParams,
) -> Result<Response, HttpProblem> {
    params.finish("none")?;
    Ok(Json(&backend.operate.load_contracts().await?.asyncapi).into_response())
}

/// Returns the description with only the views and commands of a limited caller.
fn narrow(whole: &Value, caller: &ScopedCaller) -> Value {
    let mut part = whole.clone();
    let mut schemas = part["components"]["schemas"].take();
    let may_send = |choice: &&Value| {
        let command = &schemas[find_name(choice).unwrap_or_default()];
        let names =
            command["x-syncline-process"].as_str().zip(command["properties"]["command"]["const"].as_str());
        names.is_some_and(|(process, name)| caller.may_send(process, name))
    };
    let commands: Vec<_> =
        schemas["Command"]["oneOf"].as_array().into_iter().flatten().filter(may_send).cloned().collect();
    if let Some(paths) = part["paths"].as_object_mut() {
        paths.retain(|path, methods| {
            let view = &methods["get"]["x-syncline-view"];
            let version = view["version"].as_u64().and_then(|version| u32::try_from(version).ok());
            match view["name"].as_str().zip(version) {
                Some((name, version)) => caller.may_read_view(name, version),
                None => path == "/v1/commands" && !commands.is_empty(),
            }
        });
    }
    schemas["Command"] = json!({"oneOf": commands});
    if commands.len() == 1 {
        // As in the whole description, for generators that fail on a lone reference.
        schemas["Command"]["anyOf"] = commands.into();
    }
    let mut used = Map::new();
    collect_schemas(&part, &schemas, &mut used);
    part["components"]["schemas"] = used.into();
    part
}

/// Returns the name of the schema that a value refers to.
fn find_name(value: &Value) -> Option<&str> {
    value["$ref"].as_str()?.strip_prefix("#/components/schemas/")
}

/// Adds to `used` the schemas that `value` refers to, directly or not.
fn collect_schemas(value: &Value, schemas: &Value, used: &mut Map<String, Value>) {
    if let Some(name) = find_name(value).filter(|name| !used.contains_key(*name)) {
        used.insert(name.to_owned(), schemas[name].clone());
        collect_schemas(&schemas[name], schemas, used);
    }
    for part in
        value.as_object().into_iter().flat_map(Map::values).chain(value.as_array().into_iter().flatten())
    {
        collect_schemas(part, schemas, used);
    }
}
