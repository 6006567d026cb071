//! Webhooks that wait in the intake: their answers, and what their entities get later.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use axum::body::Body;
use axum::http::Request;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::json;
use syncline_base::deliver::{DeliverError, InFlightLimit};
use syncline_base::intake::IntakeStore;
use syncline_base::telemetry::{GaugeSnapshot, Metrics};
use syncline_intake::{Intake, IntakeDeps, IntakeSite, list_homes};
use syncline_journal::OperationsStore as _;
use syncline_journal_memory::MemoryJournal;
use syncline_model::id::ShardId;
use syncline_model::value::Value;

use super::PAID;
use super::world::{NOW, NextAnswer, SHOP, World};

const BUSY: NextAnswer =
    NextAnswer::No(DeliverError::Busy { limit: InFlightLimit::Node, retry_after: Duration::ZERO });

/// A source whose every delivery is a new message.
const TICKS: &str = r#"
source: shop
owner: {team: commerce, escalate: commerce-desk}
verify: {scheme: bearer}
secrets: [{id: current, ref: "env:TOKEN"}]
retry_span: 1h
retention: 1d
identify: {each: "json:", id: body-sha256, dedupe: [arrival]}
messages:
  message:
    send: [{event: order.paid, to: {process: order, key: "body.order"}, map: {n: "1"}}]
"#;

#[derive(Debug)]
struct OnlyNode;

#[async_trait]
impl IntakeSite for OnlyNode {
    fn holds(&self, _: ShardId) -> bool {
        true
    }

    fn measure_room(&self) -> u64 {
        u64::MAX
    }

    async fn report_loss(&self, _: &str, problem: &str) -> Result<(), DeliverError> {
        panic!("{problem}")
    }
}

struct Site {
    world: World,
    intake: Arc<Intake>,
    store: Arc<dyn IntakeStore>,
}

impl Site {
    async fn new(source: &str) -> Self {
        Self::in_region(source, &[], None).await
    }

    async fn in_region(source: &str, regions: &[&str], region: Option<&str>) -> Self {
        Self::on(Arc::new(MemoryJournal::default()).open_intake().unwrap(), source, regions, region).await
    }

    async fn on(store: Arc<dyn IntakeStore>, source: &str, regions: &[&str], region: Option<&str>) -> Self {
        let source =
            if source.contains("intake:") { source.to_owned() } else { format!("{source}\nintake: 1 MiB") };
        let world = World::of(&[&source], 10_000, 1 << 20);
        let regions = regions.iter().copied().map(Arc::from).collect();
        let deps = IntakeDeps {
            store: store.clone(),
            is_shared: false,
            site: Arc::new(OnlyNode),
            node: "a".into(),
            run: 1,
            regions,
        };
        let intake = world.ingress.open_intake(deps, world.entities.clone(), region).await.unwrap();
        world.says(BUSY);
        Self { world, intake, store }
    }

    async fn pay(&self, id: &str, order: &str) -> u16 {
        let body = format!(r#"{{"type":"paid","order":"{order}","amount":1,"at":"2026-11-23T09:59:00Z"}}"#);
        self.world.hook(id, body.as_bytes()).await.status.as_u16()
    }

    /// Drains, and returns the number of requests that are left.
    async fn drain(&self) -> u64 {
        self.world.says(NextAnswer::Yes);
        let draining = self.intake.clone().run(self.world.ingress.clone());
        tokio::time::timeout(Duration::from_secs(2), draining).await.unwrap_err();
        self.world.ingress.load_backlogs().await.unwrap().values().map(|backlog| backlog.requests).sum()
    }

    fn list_ids(&self) -> Vec<String> {
        self.world.deliveries().iter().map(|message| message.id.to_string()).collect()
    }
}

#[tokio::test(start_paused = true)]
async fn a_queued_webhook_becomes_the_same_message_as_a_direct_one_and_is_not_overtaken() {
    let (site, direct) = (Site::new(SHOP).await, World::new());
    direct.hook("m1", PAID).await;
    assert_eq!(site.world.hook("m1", PAID).await.status, 202);
    site.world.says(NextAnswer::Yes);
    assert_eq!([site.pay("m2", "A-1").await, site.pay("m2", "A-1").await], [202, 202]);
    let backlog = site.world.ingress.load_backlogs().await.unwrap().remove("shop").unwrap();
    assert_eq!((backlog.requests, backlog.oldest.unwrap().0, site.list_ids().len()), (3, NOW, 0));
    assert_eq!((site.drain().await, site.pay("m3", "A-1").await), (0, 200));
    assert_eq!(site.list_ids(), ["m1", "m2", "m3"]);
    assert_eq!(site.world.deliveries()[0], direct.deliveries()[0]);
}

#[tokio::test(start_paused = true)]
async fn the_status_is_one_that_the_sender_takes() {
    for (more, status) in
        [("ack: {status: 200}", 200), ("ack: {status: 204, queued: 201}", 201), ("intake: off", 503)]
    {
        assert_eq!(Site::new(&format!("{SHOP}{more}")).await.pay("m1", "A-1").await, status, "{more}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_full_intake_refuses_and_keeps_exactly_what_it_has_acknowledged() {
    let (site, mut acknowledged) = (Site::new(&format!("{SHOP}intake: 1 KiB")).await, Vec::new());
    for id in (0..10).map(|n| format!("m{n}")) {
        let answer = site.world.hook(&id, PAID).await;
        match answer.status.as_u16() {
            202 => acknowledged.push(id),
            status => assert_eq!((status, answer.headers.contains_key("retry-after")), (429, true)),
        }
    }
    assert!((2..10).contains(&acknowledged.len()));
    assert_eq!((site.drain().await, site.list_ids()), (0, acknowledged));
}

#[tokio::test(start_paused = true)]
async fn a_webhook_whose_entity_does_not_answer_is_queued() {
    let site = Site::new(SHOP).await;
    let stall = site.world.entities.store.write().await;
    assert_eq!(site.pay("m1", "A-1").await, 202);
    drop(stall);
    assert_eq!((site.drain().await, site.list_ids()), (0, vec!["m1".to_owned()]));
}

#[tokio::test(start_paused = true)]
async fn what_cannot_be_delivered_after_its_acknowledgement_waits_in_quarantine() {
    let site = Site::new(SHOP).await;
    assert_eq!(site.world.hook("m1", b"{not json").await.status, 202);
    assert_eq!(site.world.hook("m2", b"PK\x03\x04 no archive").await.status, 202);
    assert_eq!([site.pay("m3", "@jp:A-1").await, site.pay("m4", "A-1").await], [202, 202]);
    assert_eq!((site.drain().await, site.list_ids()), (0, vec!["m4".to_owned()]));
    let kept: Vec<_> = site.world.list_kept().into_values().flatten().collect();
    assert_eq!(kept.len(), 3, "{kept:?}");
    assert!(kept.iter().any(|kept| kept.reason.contains("`jp`") && kept.evidence.body.0.starts_with(b"{")));
}

#[tokio::test(start_paused = true)]
async fn a_request_is_queued_only_in_its_own_region() {
    let bound = format!("{SHOP}region: eu");
    for (source, node, order, status) in [
        (SHOP, "eu", "A-1", 202),
        (SHOP, "eu", "@eu:A-1", 503),
        (&bound, "eu", "@eu:A-1", 202),
        (&bound, "eu", "@us:A-1", 503),
        (&bound, "us", "@eu:A-1", 503),
    ] {
        let site = Site::in_region(source, &["eu", "us"], Some(node)).await;
        assert_eq!(site.pay("m1", order).await, status, "{order} on {node}");
        assert_eq!((site.drain().await, site.list_ids().len()), (0, usize::from(status == 202)));
    }
}

#[tokio::test(start_paused = true)]
async fn a_backlog_outlasts_its_source_and_is_drained_without_the_key() {
    let first = Site::new(SHOP).await;
    assert_eq!(first.pay("m1", "A-1").await, 202);
    let renamed =
        Site::on(first.store.clone(), &SHOP.replace("source: shop", "source: store"), &[], None).await;
    assert_eq!(renamed.drain().await, 1);
    let back = Site::on(first.store, &format!("{SHOP}intake: off"), &[], None).await;
    back.world.says(NextAnswer::Yes);
    assert_eq!(back.pay("m2", "A-1").await, 429, "it must not overtake the backlog");
    assert_eq!((back.drain().await, back.pay("m2", "A-1").await), (0, 200));
    assert_eq!(back.list_ids(), ["m1", "m2"]);
}

#[tokio::test(start_paused = true)]
async fn a_request_is_stored_without_its_token_and_keeps_the_ids_of_its_arrival() {
    let site = Site::new(TICKS).await;
    let request = Request::post("/hooks/shop").header("authorization", "Bearer token-of-the-sender");
    let request = request.body(Body::from(r#"[{"order":"A-1"},{"order":"A-1"}]"#)).unwrap();
    assert_eq!(site.world.ask(request).await.status, 202);
    let (queue, _) = site.store.list_queues(&list_homes(&[])).await.unwrap().remove(0);
    let batch = site.store.read_batches(&queue, 0, 1, 1).await.unwrap().remove(0).batch;
    let text = String::from_utf8_lossy(&batch.payload);
    assert!(text.contains("A-1") && !text.contains("Bearer"), "{text}");
    // As after a crash between the delivery and the removal.
    let mark = syncline_base::intake::PushMark { node: "b".into(), run: 1, after: 0, number: 1 };
    site.store.push_batch(&queue, &mark, Some(&batch), u64::MAX).await.unwrap();
    assert_eq!((site.drain().await, site.list_ids().len()), (0, 2));
}

#[tokio::test(start_paused = true)]
async fn the_check_of_regions_counts_neither_drift_nor_dropped_items() {
    let items = "      - {each: body.lines, as: line, where: 'false', send: [{event: seen, to: {process: order, key: line}, map: {}}]}";
    let source = SHOP.replace("  split:", &format!("{items}\n  split:"));
    let (site, direct) =
        (Site::in_region(&source, &["eu"], Some("eu")).await, World::of(&[&source], 10_000, 1 << 20));
    let body = br#"{"type":"paid","order":"A-1","amount":1,"at":"2026-11-23T09:59:00Z","lines":["a"]}"#;
    for world in [&direct, &site.world] {
        world.hook("m0", br#"{"type":"paid","order":"A-0","amount":1,"at":"2026-11-23T09:59:00Z"}"#).await;
    }
    direct.hook("m2", body).await;
    assert_eq!(site.world.hook("m1", br#"{"type":"split","one":"B","two":"C"}"#).await.status, 202);
    assert_eq!(site.world.hook("m2", body).await.status, 202);
    assert_eq!(site.drain().await, 0);
    let [queued, direct] = [&site.world, &direct].map(|world| {
        let drift: u64 = world.ingress.drift().iter().map(|(_, seen)| seen.count).sum();
        (drift, world.ingress.count_ignored("shop").into_values().sum::<u64>())
    });
    assert!(direct.0 > 0 && direct.1 > 0, "{direct:?}");
    assert_eq!(queued, direct);
}

#[test]
fn a_file_counts_as_throttled_where_a_webhook_of_its_source_queues() {
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
    let metrics = Metrics::local();
    let is_throttled = || metrics.render(&GaugeSnapshot::default()).contains(r#""paid",outcome="throttled""#);
    let source = format!("{SHOP}watch: {{connector: server, every: 1s}}\nbatch: {{message: paid}}");
    let site = runtime.block_on(Site::new(&source));
    assert_eq!(metrics.record_during(|| runtime.block_on(site.pay("m1", "A-1"))), 202);
    assert!(!is_throttled());
    let rows = "order,amount,at\nA-2,1,2026-11-23T09:59:00Z\n";
    let file = json!({"name": "a.csv", "size": rows.len(), "modified": 0, "id": "a"});
    let part =
        Value::from(&json!({"file": file, "offset": 0, "data": STANDARD.encode(rows), "is_last": true}));
    let storing = site.world.ingress.store_page("shop", &Value::Null, &part);
    assert!(metrics.record_during(|| runtime.block_on(storing)).is_err());
    assert!(is_throttled());
}
