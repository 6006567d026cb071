//! The card of the nodes and their shards.

use std::collections::BTreeSet;

use maud::{Html, html};
use syncline_api::{ClusterInfo, ClusterLoad};

use super::load::{format_bytes, format_rate};
use super::render_order;
use crate::pages::charts::draw_legend;

/// The distance between two squares.
const PITCH: usize = 17;

/// Reads shard numbers such as `0-4,9`.
fn parse_shards(text: &str) -> impl Iterator<Item = u16> {
    let parse = |range: &str| {
        let (first, last) = range.split_once('-').unwrap_or((range, range));
        Some(first.parse::<u16>().ok()?..=last.parse().ok()?)
    };
    text.split(',').filter_map(parse).flatten()
}

pub(super) fn render_card(cluster: &ClusterInfo, load: Option<&ClusterLoad>, may_order: bool) -> Html {
    let members = cluster.members.iter().map(|member| &member.node);
    let names: BTreeSet<&String> = members
        .chain(cluster.holders.iter().map(|holder| &holder.node))
        .chain(&cluster.down)
        .chain([&cluster.node])
        .collect();
    // The fewer nodes, the wider each is.
    let columns = (50 / names.len()).max(10);
    let most = cluster.holders.iter().map(|holder| parse_shards(&holder.which).count()).max().unwrap_or(0);
    html! {
        section.card {
            header {
                div { h2 { "Nodes and their shards" } p { "Each square is a shard." @if cluster.moving > 0 { " " (cluster.moving) " are moving away from " (cluster.node) "." } } }
                (draw_legend(&[("t2", "Served"), ("ta", "Moving out"), ("tb", "Takes no messages")]))
            }
            div.body { ul.nodes { @for name in names { (render_node(cluster, name, load, may_order, (columns, most.div_ceil(columns)))) } } }
            footer { span {
                @if cluster.members.is_empty() { "This node runs alone. " code { "syncline cluster init" } " prepares a cluster on Redis." }
                @else { code { "syncline cluster add" } " prepares a further node, which takes its share of the shards when it starts." }
            } }
        }
    }
}

fn render_node(
    cluster: &ClusterInfo,
    name: &str,
    load: Option<&ClusterLoad>,
    may_order: bool,
    (columns, rows): (usize, usize),
) -> Html {
    let member = cluster.members.iter().find(|member| member.node == name);
    let holders = cluster.holders.iter().filter(|holder| holder.node == name);
    let shards: Vec<u16> = holders.flat_map(|holder| parse_shards(&holder.which)).collect();
    let is_down = cluster.down.iter().any(|down| down == name);
    let is_drained = member.is_some_and(|member| member.draining)
        || cluster.overrides.iter().any(|one| one.order == format!("{name} drains"));
    let is_joining = shards.is_empty() && !is_down && !is_drained;
    let load = load.and_then(|load| load.nodes.get(name));
    let place: Vec<&str> = member
        .iter()
        .flat_map(|member| [&member.region, &member.zone])
        .filter_map(Option::as_deref)
        .collect();
    let find_tone = |shard: u16| {
        if is_down || cluster.suspect.iter().any(|suspect| suspect.shard == shard) {
            "tb"
        } else if is_drained {
            "ta"
        } else {
            "t2"
        }
    };
    html! {
        li.joins[is_joining] {
            h3 {
                (name)
                @if is_down { span.pill.bad { "Down" } }
                @else if is_drained { span.pill.warn { @if shards.is_empty() { "Drained" } @else { "Draining" } } }
                @else if is_joining { span.pill.now { "No shards" } }
                @else { span.dot.is-good { "Up" } }
            }
            svg.shards viewBox=(format!("0 0 {} {}", columns * PITCH - 3, (rows.max(1) * PITCH) - 3)) role="img" aria-label={ (shards.len()) " shards" } {
                @for (at, shard) in shards.iter().enumerate() {
                    rect class=(find_tone(*shard)) x=(at % columns * PITCH) y=(at / columns * PITCH) width="14" height="14" rx="3" { title { "Shard " (shard) } }
                }
            }
            dl.pairs {
                div { dt { "Shards" } dd.num { (shards.len()) } }
                div { dt { "Messages/s" } dd.num { (load.map_or_else(|| "–".to_owned(), |load| format_rate(load.per_second))) } }
                div { dt { "CPU" } dd.num { (load.map_or_else(|| "–".to_owned(), |load| format!("{:.2} cores", load.cores))) } }
                div { dt { "Memory" } dd.num { (load.and_then(|load| load.memory_bytes).map_or_else(|| "–".to_owned(), format_bytes)) } }
            }
            @if member.is_some() || is_down {
                div.foot {
                    small { @if place.is_empty() { (member.map_or("", |member| &member.http)) } @else { (place.join(", ")) } }
                    @if may_order {
                        @if is_down { (render_order("forget", Some(name), "Forget")) }
                        @else if is_drained { (render_order("undrain", Some(name), "Undrain")) }
                        @else { (render_order("drain", Some(name), "Drain")) }
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_of_shards_are_read() {
        assert_eq!(parse_shards("0-2,9,254-255").collect::<Vec<_>>(), [0, 1, 2, 9, 254, 255]);
        assert_eq!(parse_shards("").count(), 0);
    }
}
