//! A system that is out of quota gives one exception, however many records and polls wait for it.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use http::{HeaderMap, HeaderValue, header};
use syncline::api::ExceptionQuery;
use syncline::integration::Files;
use syncline::node::Node;
use syncline::outbox::wire::{Wire, WireError, WireRequest, WireResponse};

use super::upkeep::FutureClock;
use super::{build_node, files, scan_event, send};
use crate::support::delegate_to_own_process;

const CARRIER: &str = r#"
connector: carrier
title: The carrier
owner: {team: post, escalate: post-desk}
base_url: http://127.0.0.1:7700
auth: {scheme: none}
retry: {within: 7d}
operations:
  book: {method: PUT, path: /parcels, idempotency: natural, outcomes: [{when: "status == 200", is: ok}]}
  list:
    method: GET
    path: /scans
    idempotency: natural
    outcomes: [{when: "status == 200", is: ok, result: {items: "[]", next: "'1'"}}]
"#;

const POLLED: &str = "
source: polled
owner: {team: post, escalate: desk}
class: {failure_tolerance: 4s}
poll: {call: carrier.list, every: 1h, items: result.items, cursor: result.next, message: seen}
messages:
  seen: {send: [{event: parcel.seen, to: {process: parcel, key: body.parcel}, map: {at: message.id, weight: '1'}}]}
";

/// Parcels must be booked within ten seconds. Those from the yard wait for a person instead.
const PARCEL: &str = r#"
process: parcel
version: 1
title: Parcel
owner: {team: post, escalate: post-desk}
initial: new
fields: {}
messages:
  parcel.seen: {is: event, starts: true}
effects:
  book: {call: carrier.book, with: {}, failure: exception}
states:
  new:
    on:
      parcel.seen: [{when: "data.at == 'yard'", to: lying}, {to: booking}]
  lying: {waits_for: [parcel.seen], on: {parcel.seen: {to: booking}}}
  booking: {call: [book], on: {book.ok: {to: booked}}}
  booked: {end: completed}
milestones:
  booked: {reached_in: [booked], within: 10s}
"#;

/// A carrier that may ask for a pause of six hours.
#[derive(Debug)]
struct Carrier {
    has_quota: bool,
}

#[async_trait]
impl Wire for Carrier {
    async fn send(&self, _request: WireRequest) -> Result<WireResponse, WireError> {
        let headers = HeaderMap::from_iter([(header::RETRY_AFTER, HeaderValue::from_static("21600"))]);
        Ok(WireResponse {
            status: if self.has_quota { 200 } else { 429 },
            headers,
            body: "{}".into(),
            cut: false,
        })
    }
}

fn write_files() -> Files {
    let mut files = files();
    let own = [
        ("connectors/carrier.yaml", CARRIER),
        ("sources/polled.yaml", POLLED),
        ("processes/parcel.yaml", PARCEL),
    ];
    files.extend(own.map(|(name, text)| (name.to_owned(), text.to_owned())));
    files
}

/// Waits until the open exceptions are of exactly these kinds of record, and returns their summaries.
async fn wait_for_exceptions(node: &Node, kinds: &[&str]) -> Vec<String> {
    let mut seen = Vec::new();
    let waiting = async {
        loop {
            seen = node.operate().exceptions(&ExceptionQuery::default()).await.unwrap().items;
            seen.sort_by(|one, other| one.entity.cmp(&other.entity));
            if seen.iter().filter_map(|one| one.entity.split('/').next()).eq(kinds.iter().copied()) {
                return;
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    assert!(tokio::time::timeout(Duration::from_mins(1), waiting).await.is_ok(), "{seen:#?}");
    seen.into_iter().map(|one| one.summary).collect()
}

#[tokio::test]
async fn a_system_without_quota_gives_one_exception_until_its_calls_have_caught_up() {
    if delegate_to_own_process() {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let start = |has_quota, days| {
        let node = build_node(directory.path(), &write_files());
        node.wire(Arc::new(Carrier { has_quota })).clock(Arc::new(FutureClock(days))).start()
    };
    let node = start(false, 0).await;
    for (id, at) in [("P1", "depot"), ("P2", "depot"), ("P3", "depot"), ("P4", "yard")] {
        assert_eq!(send(&node, id, &scan_event(id, at)).await, 200);
    }
    // The deadline of the parcel in the yard is the last, and has nothing to do with the carrier.
    let summaries = wait_for_exceptions(&node, &["parcel", "upkeep"]).await;
    assert!(summaries[0].contains("it is in state `lying`"), "{summaries:?}");
    assert!(summaries[1].starts_with("The carrier has asked us to wait until 20"), "{summaries:?}");
    assert!(summaries[1].contains("Waiting so far: 3 parcels."), "{summaries:?}");
    assert!(node.stop().await);

    let node = start(true, 1).await;
    assert_eq!(wait_for_exceptions(&node, &["parcel"]).await, summaries[..1]);
    assert!(node.stop().await);
}
