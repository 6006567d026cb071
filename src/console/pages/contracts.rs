//! The page "API": the descriptions of routes, commands and messages, for the developers of other teams.

mod schema;

use std::collections::BTreeMap;

use axum::Router;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use serde_json::Value;
use syncline_api::Contracts;
use syncline_base::problem::HttpProblem;

use super::layout::{ErrorPage, HtmlPage};
use super::visitor::Visitor;
use crate::evidence::to_download;
use crate::extractors::{NamePath, QueryParams};
use crate::operations::to_problem;
use crate::{Backend, ConsoleState};
use schema::{list_entries, list_items, render_parameters, render_schema, render_text, resolve, to_text};

/// The member of a command's schema that names its process.
const PROCESS: &str = "x-syncline-process";

/// An operation with its method and path.
type DescribedRoute<'d> = (&'d str, &'d str, &'d Value);

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new()
        .route("/api", get(show))
        .route("/api/types/{name}", get(show_type))
        .route("/api/files/{name}", get(download))
}

async fn show(visitor: Visitor, backend: Backend, mut params: QueryParams) -> Result<HtmlPage, ErrorPage> {
    let part = params.take_text("part");
    params.finish("part")?;
    let contracts = backend.operate.load_contracts().await.map_err(to_problem)?;
    Ok(HtmlPage::new("API", Some(&visitor), &render_page(&contracts, part.as_deref())))
}

async fn show_type(
    visitor: Visitor,
    backend: Backend,
    NamePath(name): NamePath,
) -> Result<HtmlPage, ErrorPage> {
    let contracts = backend.operate.load_contracts().await.map_err(to_problem)?;
    let (document, schema) = [&contracts.openapi, &contracts.asyncapi]
        .into_iter()
        .find_map(|document| Some((document, document["components"]["schemas"].get(&name)?)))
        .ok_or_else(|| HttpProblem::not_found(format!("there is no type `{name}`")))?;
    let content = html! {
        p { a href="/api" { "API" } }
        h1 { (name) }
        div.card.api { (render_schema(document, schema)) }
    };
    Ok(HtmlPage::new(&name, Some(&visitor), &content))
}

/// Serves a description to a browser, whose session does not count for `/v1`.
async fn download(_: Visitor, backend: Backend, NamePath(name): NamePath) -> Result<Response, ErrorPage> {
    let contracts = backend.operate.load_contracts().await.map_err(to_problem)?;
    let document = match name.as_str() {
        "openapi.json" => &contracts.openapi,
        "asyncapi.json" => &contracts.asyncapi,
        _ => return Err(HttpProblem::not_found("there are only openapi.json and asyncapi.json").into()),
    };
    Ok(to_download(&name, "application/json", format!("{document:#}\n").into()))
}

/// Renders the section called `part`, or else the first.
fn render_page(Contracts { openapi, asyncapi }: &Contracts, part: Option<&str>) -> Html {
    let mut groups: BTreeMap<&str, Vec<DescribedRoute<'_>>> = BTreeMap::new();
    for (path, methods) in list_entries(&openapi["paths"]) {
        for (method, operation) in list_entries(methods) {
            groups.entry(to_text(&operation["tags"][0])).or_default().push((method, path, operation));
        }
    }
    let views =
        groups.remove("Views").unwrap_or_default().into_iter().map(|view| render_route(openapi, view));
    let routes = groups.iter().map(|(tag, routes)| {
        html! { h3 { (tag) } @for route in routes { (render_route(openapi, *route)) } }
    });
    let mut sections: Vec<(&str, &str, Vec<Html>)> = vec![
        ("Views", "Versioned, read-only data for portals and other programs.", views.collect()),
        (
            "Commands",
            "Send them to `POST /v1/commands`, with an `Idempotency-Key`.",
            render_commands(openapi),
        ),
        (
            "Published",
            "The streams and messages that you can subscribe to.",
            render_channels(asyncapi, "send"),
        ),
        ("Sources", "The messages that Syncline receives.", render_channels(asyncapi, "receive")),
        ("Routes", "Send your token as `Authorization: Bearer TOKEN`.", routes.collect()),
    ];
    sections.retain(|(_, _, rows)| !rows.is_empty());
    let chosen = sections.iter().position(|(title, ..)| Some(*title) == part).unwrap_or(0);
    html! {
        div.api {
            div.top {
                h1 { "API" }
                p.buttons {
                    a.button.second href="/api/files/openapi.json" download { "Download OpenAPI" }
                    a.button.second href="/api/files/asyncapi.json" download { "Download AsyncAPI" }
                }
            }
            p.quiet { "Generated from the running integration. Version " (to_text(&openapi["info"]["version"])) }
            nav.buttons aria-label="Parts of the API" {
                @for (place, (title, ..)) in sections.iter().enumerate() {
                    a.button.second[place != chosen] href={ "/api?part=" (title) } aria-current=[(place == chosen).then_some("page")] { (title) }
                }
            }
            @if let Some((title, lead, rows)) = sections.get(chosen) {
                h2 { (title) }
                p.quiet { (render_text(lead)) }
                @for row in rows { (row) }
            }
        }
    }
}

fn render_row(name: &str, summary: &str, content: &Html) -> Html {
    html! { details.row { summary { code { (name) } " " span.quiet { (summary) } } (content) } }
}

fn render_commands(document: &Value) -> Vec<Html> {
    let choices = list_items(&document["components"]["schemas"]["Command"]["oneOf"]);
    let commands: Vec<_> = choices.map(|choice| resolve(document, choice)).collect();
    let processes = commands.chunk_by(|one, next| one[PROCESS] == next[PROCESS]);
    let render = |commands: &[&Value]| {
        html! { h3 { code { (to_text(&commands[0][PROCESS])) } } @for command in commands { (render_command(document, command)) } }
    };
    processes.map(render).collect()
}

fn render_command(document: &Value, command: &Value) -> Html {
    let members: Vec<_> =
        list_entries(&command["properties"]["data"]["properties"]).map(|(name, _)| name).collect();
    render_row(
        to_text(&command["properties"]["command"]["const"]),
        &members.join(", "),
        &render_schema(document, command),
    )
}

fn render_channels(document: &Value, action: &str) -> Vec<Html> {
    let render = |(_, operation): (&str, &Value)| {
        let channel = resolve(document, &operation["channel"]);
        let content = html! {
            p { (render_text(to_text(&channel["description"]))) }
            @for (_, message) in list_entries(&channel["messages"]) {
                details {
                    summary { (to_text(&message["title"])) }
                    p { code { (to_text(&message["contentType"])) } " " (render_text(to_text(&message["description"]))) }
                    (render_schema(document, &message["payload"]))
                }
            }
        };
        let title = to_text(&channel["title"]);
        let (name, summary) = channel["address"].as_str().map_or((title, ""), |address| (address, title));
        render_row(name, summary, &content)
    };
    list_entries(&document["operations"])
        .filter(|(_, operation)| operation["action"] == action)
        .map(render)
        .collect()
}

fn render_route(document: &Value, (method, path, operation): DescribedRoute<'_>) -> Html {
    let responses = &operation["responses"];
    let problems: Vec<_> =
        list_entries(responses).map(|(status, _)| status).filter(|status| !status.starts_with('2')).collect();
    let content = html! {
        p {
            (render_text(to_text(&operation["description"])))
            @if let Some(role) = operation["x-syncline-role"].as_str() { " Needs the role " (role) "." } @else { " Needs no token." }
        }
        (render_parameters(&operation["parameters"]))
        @for (title, part) in [("Request", &operation["requestBody"]), ("Answer", &responses["200"])] {
            @for (media_type, content) in list_entries(&part["content"]) {
                p.part { strong { (title) } " " code { (media_type) } }
                (render_schema(document, &content["schema"]))
            }
        }
        @if !problems.is_empty() { p.part { a href="/api/types/Problem" { "Problems" } ": " (problems.join(", ")) } }
    };
    render_row(&format!("{} {path}", method.to_uppercase()), to_text(&operation["summary"]), &content)
}
