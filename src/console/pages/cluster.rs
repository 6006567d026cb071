//! The page of the nodes, their shards, their load and their store.

use axum::Router;
use axum::extract::Form;
use axum::response::Redirect;
use axum::routing::get;
use maud::{Html, html};
use syncline_api::{ClusterInfo, ClusterLoad, OverrideRequest, StoreInfo};
use syncline_base::config::Role;
use syncline_base::guard::require_role;

use super::icons::icon;
use super::inbox::format::capitalize;
use super::layout::{ErrorPage, HtmlPage};
use super::version_offer::render_sentence;
use super::visitor::{Decider, Visitor};
use super::words::render_minute;
use crate::extractors::QueryParams;
use crate::operations::{check_reason, to_problem};
use crate::{Backend, ConsoleState};

mod load;
mod nodes;

/// The override that stops rebalancing, as the API describes it.
const PAUSED: &str = "rebalancing is paused";

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new().route("/cluster", get(show).post(give_order))
}

async fn show(visitor: Visitor, backend: Backend, params: QueryParams) -> Result<HtmlPage, ErrorPage> {
    params.finish("none")?;
    let read_load = async {
        let Some(overviews) = backend.operate.overviews() else { return Ok(ClusterLoad::default()) };
        overviews.load_cluster_load().await
    };
    let (cluster, store, load) = tokio::join!(backend.operate.cluster(), backend.operate.store(), read_load);
    let cluster = cluster.map_err(to_problem)?;
    // The nodes are shown also while a part of the store is away, which is when people look.
    let failure =
        store.as_ref().err().or_else(|| load.as_ref().err()).map(|refusal| to_problem(refusal.clone()));
    let (store, load) = (store.unwrap_or_default(), load.ok());
    let may_order = visitor.may_decide && visitor.who.1.role == Role::Admin && !cluster.members.is_empty();
    let is_paused = cluster.overrides.iter().any(|one| one.order == PAUSED);
    let content = html! {
        div.top {
            div {
                h1 { "Cluster" } (render_state(&cluster))
                p { "As the node " (cluster.node) " sees it. Rates are those of the last 15 seconds." }
            }
            @if may_order && is_paused { (render_order("resume", None, "Resume rebalancing")) }
            @else if may_order { (render_order("pause", None, "Pause rebalancing")) }
        }
        @if let Some(problem) = &failure { (render_warning(&format!("The load of the store cannot be read now: {}", problem.detail()))) }
        @for warning in list_warnings(&cluster, &store) { (render_warning(&warning)) }
        @for one in &cluster.overrides {
            p.note { (icon("pause")) span { (capitalize(&one.order)) small { (one.by) ", " (render_minute(&one.at)) ": " (one.reason) } } }
        }
        @if let Some(load) = &load { (load::render_summary(load)) }
        (nodes::render_card(&cluster, load.as_ref(), may_order))
        @if let Some(load) = &load { (load::render_cards(load, &store)) }
    };
    Ok(HtmlPage::new("Cluster", Some(&visitor), &content))
}

async fn give_order(
    Decider(visitor): Decider,
    backend: Backend,
    Form(order): Form<OverrideRequest>,
) -> Result<Redirect, ErrorPage> {
    let who = require_role(visitor.who, Role::Admin)?;
    check_reason(order.reason())?;
    backend.operate.set_override(&who, order).await.map_err(to_problem)?;
    Ok(Redirect::to("/cluster"))
}

/// Renders a button that asks for the reason of an override, and then gives it.
fn render_order(order: &str, node: Option<&str>, label: &str) -> Html {
    html! {
        details.order {
            summary.button.slim { (label) @if let Some(node) = node { span.unseen { " " (node) } } }
            form method="post" action="/cluster" {
                input type="hidden" name="order" value=(order);
                @if let Some(node) = node { input type="hidden" name="node" value=(node); }
                label.field { "Reason" input name="reason" required maxlength="1000"; }
                button.first.slim { (label) }
            }
        }
    }
}

fn render_state(cluster: &ClusterInfo) -> Html {
    let held: u64 = cluster.holders.iter().map(|holder| holder.shards).sum();
    let (all, lacking) = (held + cluster.free + cluster.unknown, cluster.free + cluster.suspect.len() as u64);
    html! {
        @if lacking > 0 { span.pill.bad { (lacking.min(all)) " of " (all) " shards take no messages" } }
        @else if cluster.unknown > 0 { span.pill.warn { "The store does not answer for " (cluster.unknown) " shards" } }
        @else { span.pill.good { "All " (all) " shards are served" } }
    }
}

fn render_warning(text: &str) -> Html {
    html! { p.note.warn { (icon("alert")) span { (render_sentence(&capitalize(text))) } } }
}

fn list_warnings(cluster: &ClusterInfo, store: &StoreInfo) -> Vec<String> {
    let mut all: Vec<String> =
        cluster.not_ready.iter().map(|why| format!("This node takes no messages: {why}")).collect();
    all.extend(cluster.mismatches.iter().cloned());
    all.extend(cluster.unplaced.iter().map(|(why, count)| format!("No node may hold {count} shards: {why}")));
    if let [first, others @ ..] = &cluster.suspect[..] {
        let others = if others.is_empty() { String::new() } else { format!(" and {} others", others.len()) };
        all.push(format!(
            "Shard {}{others} lost acknowledged data: {}. See `syncline cluster status`.",
            first.shard, first.why
        ));
    }
    let spools = cluster.spools.iter().filter(|spool| spool.requests > 0);
    all.extend(spools.map(|spool| {
        format!("The disk of {} has {} webhooks that are not processed yet.", spool.node, spool.requests)
    }));
    all.extend([&store.full, &store.archive_problem, &store.deletion_paused].into_iter().flatten().cloned());
    if !store.damage.is_empty() {
        all.push(format!(
            "The store is damaged in {} places. See `syncline store status`.",
            store.damage.len()
        ));
    }
    all
}
