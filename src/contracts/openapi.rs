//! The description of the HTTP API, in `OpenAPI` 3.1.

mod builder;
mod derived;
mod messages;
mod problems;
mod routes;
mod views;

use serde_json::{Value, json};
use syncline_integration::Integration;

use builder::ApiBuilder;

const INTRODUCTION: &str = "\
The routes of a Syncline node, with the commands, events and views of its integration. Times are RFC 3339 in UTC. Numbers in business data \
are exact decimals: read them without floating point, and send them as text if your language would round them. A list is complete only if it \
has no `next`. Answers may gain members. `x-syncline-role` is the lowest role that may call an operation.";

/// Describes every route of a node that runs `integration`. Commands and events are those of the newest version of each process.
pub fn describe_api(integration: &Integration) -> Value {
    let mut api = ApiBuilder::new();
    routes::add_all(&mut api);
    let views = views::add_all(&mut api, &integration.views);
    let (paths, mut schemas) = api.finish();
    schemas.extend(views);
    schemas.insert("Problem".to_owned(), problems::describe_problem());
    messages::add_schemas(&mut schemas, &integration.catalog);
    json!({
        "openapi": "3.1.0",
        "info": crate::describe_origin(integration, "Syncline", INTRODUCTION),
        "servers": [{"url": "/"}],
        "security": [{"token": []}],
        "paths": paths,
        "components": {
            "schemas": schemas,
            "responses": problems::describe_responses(),
            "securitySchemes": {"token": {"type": "http", "scheme": "bearer"}},
        },
    })
}
