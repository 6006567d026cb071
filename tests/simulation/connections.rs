//! OAuth connections that a person signs in to: after any failure the connection survives, or a person learns
//! what to do. Runs the real host and dispatcher over the in-memory journal, on one node and on two, against
//! a vendor that rotates its refresh token on every use.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use http::HeaderMap;
use syncline_actors::document::Reader;
use syncline_actors::entity::State;
use syncline_actors::envelope::{Body, Envelope, Event};
use syncline_actors::id::{EntityId, Epoch, NodeId, ShardId};
use syncline_actors::outbox::OutboxRow;
use syncline_actors::process::{Catalog, parse};
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_base::blobs::BlobStore;
use syncline_base::clock::{Clock as _, TokioClock};
use syncline_base::deliver::{Deliver, DeliverError, Priority, ReadState, Reply};
use syncline_host::{Host, HostConfig, HostDeps, NoopObserver, WorkHints};
use syncline_journal::{EntityStore as _, Grant};
use syncline_journal_memory::{FaultAction, MemoryJournal};
use syncline_outbox::contract;
use syncline_outbox::wire::{Wire, WireError, WireRequest, WireResponse};
use syncline_outbox::{Dispatcher, DispatcherDeps, NoopOutboxObserver, SignInError};
use tokio::sync::Notify;

const SALE: &str = "
process: sale
version: 1
owner: {team: sales}
initial: new
fields: {why: text}
messages:
  sale.made: {is: event, starts: true}
effects:
  bill: {call: books.invoice, with: {number: entity.key}}
states:
  new:
    on: {sale.made: {to: billing}}
  billing:
    call: [bill]
    on:
      bill.ok: {to: billed}
      bill.failed: {set: {why: error.detail}, to: lost}
      bill.dead: {set: {why: error.detail}, to: lost}
  billed: {end: completed}
  lost: {end: failed}
";

const BOOKS: &str = "
connector: books
title: Our books
owner: {team: finance}
base_url: http://127.0.0.1:7700/books
sandbox: true
auth:
  scheme: oauth2_authorization_code
  authorize_url: /authorize
  token_url: /token
  client_id: syncline
  client_secret: {ref: env:NOT_SET, default: s3cret}
  scope: accounting
  redirect_url: https://syncline.example/connect/callback
  sealing_key: {ref: env:NOT_SET, default: 0f9d1c5b5b1e09b1c7c2d3e4f5a6b7c8d9}
  refresh_lasts: 60d
retry: {base: 1s, cap: 20s, within: 30d, attempts_max: 100000}
operations:
  invoice: {method: PUT, path: '/invoices/{input.number}', idempotency: natural}
";

/// How long an access token lasts.
const LIFE: Duration = Duration::from_secs(10);

fn id(text: &str) -> EntityId {
    EntityId::parse(text).unwrap()
}

/// A vendor that issues `r1`, `r2`, … and revokes the previous token at once.
#[derive(Debug, Default)]
struct Vendor {
    tokens: Mutex<VendorTokens>,
    invoices: Mutex<BTreeMap<String, usize>>,
    /// Token requests in flight.
    asked: AtomicUsize,
    /// How long it takes to answer a token request, in milliseconds.
    latency: AtomicUsize,
    /// If set, the previous token stays valid until the newest is used.
    is_lenient: AtomicBool,
    /// Error responses to the next renewals, in order.
    troubles: Mutex<Vec<(u16, &'static str)>>,
    answered: Notify,
}

#[derive(Debug, Default)]
struct VendorTokens {
    issued: usize,
    /// The numbers of the tokens that may be used for a renewal.
    valid: BTreeSet<usize>,
    renewals: usize,
}

impl Vendor {
    fn issue(&self, before: Option<usize>) -> WireResponse {
        let mut tokens = self.tokens.lock().unwrap();
        if let Some(before) = before
            && !tokens.valid.contains(&before)
        {
            // Reuse of a token suggests theft, so all tokens are revoked.
            tokens.valid.clear();
            return answer(400, r#"{"error":"invalid_grant"}"#.to_owned());
        }
        tokens.issued += 1;
        tokens.renewals += usize::from(before.is_some());
        let number = tokens.issued;
        tokens.valid = before.into_iter().filter(|_| self.is_lenient.load(Ordering::SeqCst)).collect();
        tokens.valid.insert(number);
        let life = LIFE.as_secs();
        answer(
            200,
            format!(r#"{{"access_token":"a{number}","refresh_token":"r{number}","expires_in":{life}}}"#),
        )
    }

    async fn answer_token_request(&self, form: &BTreeMap<String, String>) -> WireResponse {
        assert_eq!(self.asked.fetch_add(1, Ordering::SeqCst), 0, "only one may renew at a time");
        tokio::time::sleep(Duration::from_millis(self.latency.load(Ordering::SeqCst) as u64 + 50)).await;
        let trouble = self.troubles.lock().unwrap().pop();
        let response = match (&*form["grant_type"], trouble) {
            ("refresh_token", Some((status, body))) => answer(status, body.to_owned()),
            ("refresh_token", None) => self.issue(form["refresh_token"][1..].parse().ok()),
            _ => {
                assert_eq!(form["redirect_uri"], "https://syncline.example/connect/callback");
                if form["code"] == "good" {
                    self.issue(None)
                } else {
                    answer(400, r#"{"error":"invalid_grant"}"#.to_owned())
                }
            }
        };
        self.asked.fetch_sub(1, Ordering::SeqCst);
        self.answered.notify_waiters();
        response
    }

    fn renewals(&self) -> usize {
        self.tokens.lock().unwrap().renewals
    }
}

fn answer(status: u16, body: String) -> WireResponse {
    WireResponse { status, headers: HeaderMap::new(), body: body.into(), cut: false }
}

fn query(text: &str) -> BTreeMap<String, String> {
    reqwest::Url::parse(&format!("http://x/?{text}")).unwrap().query_pairs().into_owned().collect()
}

/// The wire to the vendor.
#[derive(Debug)]
struct Line(Arc<Vendor>);

#[async_trait]
impl Wire for Line {
    async fn send(&self, request: WireRequest) -> Result<WireResponse, WireError> {
        if &*request.operation == "token" {
            let form = query(std::str::from_utf8(&request.body).unwrap());
            assert_eq!((&*form["client_id"], &*form["client_secret"]), ("syncline", "s3cret"));
            // The vendor finishes the request even if the node crashes.
            let vendor = self.0.clone();
            let answering = tokio::spawn(async move { vendor.answer_token_request(&form).await });
            return Ok(answering.await.unwrap());
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
        let newest = format!("Bearer a{}", self.0.tokens.lock().unwrap().issued);
        if request.headers[http::header::AUTHORIZATION] != newest {
            return Ok(answer(401, String::new()));
        }
        let number = request.url.rsplit('/').next().unwrap().to_owned();
        *self.0.invoices.lock().unwrap().entry(number).or_default() += 1;
        Ok(answer(200, "{}".to_owned()))
    }
}

/// Routes messages to the hosts.
#[derive(Debug, Default)]
struct HostRouter(Mutex<Vec<Host>>);

impl HostRouter {
    fn find(&self, shard: ShardId) -> Result<Host, DeliverError> {
        let hosts = self.0.lock().unwrap().clone();
        hosts.into_iter().find(|host| host.epoch(shard).is_some()).ok_or(DeliverError::NotOwner { shard })
    }
}

#[async_trait]
impl Deliver for HostRouter {
    async fn deliver(&self, message: Envelope, priority: Priority) -> Result<Reply, DeliverError> {
        self.find(message.subject.shard())?.deliver(message, priority).await
    }
}

#[async_trait]
impl ReadState for HostRouter {
    async fn read_state(&self, entity: &EntityId) -> Result<Option<State>, DeliverError> {
        self.find(entity.shard())?.state(entity).await
    }
}

/// Notifies the dispatcher of new work.
#[derive(Debug, Default)]
struct DispatcherWaker(Mutex<Option<Arc<Dispatcher>>>);

impl WorkHints for DispatcherWaker {
    fn on_effects(&self, epoch: Epoch, rows: &[OutboxRow]) {
        if let Some(delivery) = &*self.0.lock().unwrap() {
            delivery.hint(epoch, rows);
        }
    }
}

struct World {
    memory: MemoryJournal,
    clock: TokioClock,
    vendor: Arc<Vendor>,
    way: Arc<HostRouter>,
    nodes: Vec<(Arc<DispatcherWaker>, Arc<Dispatcher>)>,
}

impl World {
    fn new() -> Self {
        let clock = TokioClock::starting_at(Timestamp(1_764_000_000_000));
        let (vendor, way) = (Arc::default(), Arc::default());
        Self { memory: MemoryJournal::new(), clock, vendor, way, nodes: Vec::new() }
    }

    async fn one() -> Self {
        let mut world = Self::new();
        world.node(world.memory.without_faults(), 0, 1).await;
        world
    }

    /// Starts a node that takes every `count`th shard, with its own handle on the shared store.
    async fn node(&mut self, memory: MemoryJournal, n: u16, count: u16) {
        let journal = Arc::new(memory);
        let config = HostConfig {
            takes_all: false,
            renew_every: Duration::from_hours(1),
            lease: Duration::from_hours(10_000),
            ..HostConfig::new(NodeId(format!("n{n}").into()))
        };
        let reader = Reader::default();
        let mut catalog = Catalog::default();
        catalog.add(parse::parse(&reader.read("sale.yaml", SALE).unwrap(), SALE, &reader).unwrap());
        let bell = Arc::new(DispatcherWaker::default());
        let means = HostDeps {
            catalog,
            journal: journal.clone(),
            clock: Arc::new(self.clock),
            hints: bell.clone(),
            observer: Arc::new(NoopObserver),
        };
        let host = Host::start(config, means).await.unwrap();
        let shards: Vec<_> = ShardId::all().filter(|shard| shard.0 % count == n).collect();
        assert_eq!(host.claim(&shards).await.unwrap().len(), shards.len());
        let held = host.clone();
        let outside = DispatcherDeps {
            rollbacks: syncline_outbox::RollbackLog::default(),
            blobs: BlobStore::new(()),
            results: Arc::new(syncline_outbox::results::NoResultSink),
            states: self.way.clone(),
            journal,
            own_entities: Arc::new(host.clone()),
            wire: Arc::new(Line(self.vendor.clone())),
            all_entities: self.way.clone(),
            clock: Arc::new(self.clock),
            epochs: Arc::new(move |shard| held.epoch(shard)),
            shared_as: None,
            observer: Arc::new(NoopOutboxObserver),
            paused: BTreeSet::new(),
            seed: 7,
        };
        let connector = contract::read("books.yaml", BOOKS).unwrap_or_else(|problems| panic!("{problems}"));
        let delivery = Arc::new(Dispatcher::start(vec![connector], &|_| None, outside).unwrap());
        *bell.0.lock().unwrap() = Some(delivery.clone());
        self.way.0.lock().unwrap().push(host);
        self.nodes.push((bell, delivery));
    }

    /// Crashes all nodes and releases their leases, as if they had expired.
    async fn crash(&mut self) {
        self.nodes.drain(..).for_each(|(bell, _)| drop(bell.0.lock().unwrap().take()));
        let hosts = std::mem::take(&mut *self.way.0.lock().unwrap());
        for host in hosts {
            let grants: Vec<Grant> = host.list_grants();
            host.crash().await;
            self.memory.release(&grants).await.unwrap();
        }
    }

    /// Begins a sign-in on the newest node and completes it on the first.
    async fn sign_in(&self, code: &str) -> Result<String, SignInError> {
        let page = self.nodes.last().unwrap().1.begin_sign_in("books", "anna").unwrap();
        let mut back = query(page.url.split_once('?').unwrap().1);
        back.insert("code".into(), code.into());
        self.nodes[0].1.finish_sign_in(&back).await
    }

    async fn sell(&self, number: usize) {
        let subject = id(&format!("sale/S-{number}"));
        let envelope = Envelope {
            id: format!("made {number}").into(),
            source: "test".into(),
            correlation_id: subject.to_string().into(),
            subject,
            causation_id: None,
            traceparent: None,
            time: None,
            at: self.clock.now(),
            remember_ms: None,
            body: Body::Event(Event { name: "sale.made".into(), data: Value::Null }),
            evidence: None,
        };
        self.way.deliver(envelope, Priority::OUTSIDE).await.unwrap();
    }

    async fn state(&self, entity: &str) -> State {
        self.way.read_state(&id(entity)).await.unwrap().unwrap_or_default()
    }

    /// Lets time pass until the entity is in `status`. Returns false if that takes longer than ten minutes.
    async fn wait_for_status(&self, entity: &str, status: &str) -> bool {
        let end = self.clock.now().plus(Duration::from_mins(10));
        while self.clock.now() < end {
            if &*self.state(entity).await.status == status {
                return true;
            }
            tokio::time::sleep(Duration::from_millis(250)).await;
        }
        false
    }

    async fn bill(&self, number: usize) {
        self.sell(number).await;
        assert!(
            self.wait_for_status(&format!("sale/S-{number}"), "billed").await,
            "sale {number} is not billed"
        );
    }
}

fn text(state: &State, field: &str) -> String {
    state.field(field).map_or_default(Value::to_plain_text)
}

#[tokio::test(start_paused = true)]
async fn a_person_signs_in_once_and_the_tokens_are_renewed_when_they_expire_or_are_refused() {
    let world = World::one().await;
    world.sell(1).await;
    tokio::time::sleep(Duration::from_secs(30)).await;
    assert_eq!(&*world.state("sale/S-1").await.status, "billing", "it waits for a person to sign in");
    assert_eq!(world.sign_in("good").await.as_deref(), Ok("Our books"));
    assert!(world.wait_for_status("sale/S-1", "billed").await);
    world.bill(2).await;
    assert_eq!(world.vendor.renewals(), 0);
    tokio::time::sleep(LIFE).await;
    for number in 3..20 {
        world.sell(number).await;
    }
    for number in 3..20 {
        assert!(world.wait_for_status(&format!("sale/S-{number}"), "billed").await);
    }
    assert_eq!(world.vendor.renewals(), 1, "all calls share one renewal");
    // The vendor revokes an access token early.
    world.vendor.tokens.lock().unwrap().issued += 10;
    world.bill(20).await;
    let connection = world.state("connection/books").await;
    assert_eq!((&*connection.status, &*text(&connection, "by")), ("connected", "anna"));
    let stored = connection.fields.to_json();
    assert!(!stored.contains("\"a13\"") && !stored.contains("\"r13\""), "tokens are stored sealed: {stored}");
}

/// Runs sales with renewals between them while the store fails at its `step`th write, before or after
/// carrying it out. Returns whether that write was reached, and whether a person had to sign in again.
async fn crash_at(step: usize, after: bool, nodes: u16, is_lenient: bool) -> (bool, bool) {
    let mut world = World::new();
    world.vendor.is_lenient.store(is_lenient, Ordering::SeqCst);
    for n in 0..nodes {
        world.node(world.memory.without_faults(), n, nodes).await;
    }
    world.sign_in("good").await.unwrap();
    world.crash().await;
    let (writes, dead, died) =
        (Arc::new(AtomicUsize::new(0)), Arc::new(AtomicBool::new(false)), Arc::new(Notify::new()));
    for n in 0..nodes {
        let (writes, dead, died) = (writes.clone(), dead.clone(), died.clone());
        let fault = move |call: &'static str| {
            if dead.load(Ordering::Relaxed) {
                return FaultAction::HangBefore;
            }
            if matches!(call, "append" | "progress") && writes.fetch_add(1, Ordering::Relaxed) == step {
                dead.store(true, Ordering::Relaxed);
                died.notify_one();
                return if after { FaultAction::HangAfter } else { FaultAction::HangBefore };
            }
            FaultAction::Proceed
        };
        world.node(world.memory.with_fault(Arc::new(fault)), n, nodes).await;
    }
    let story = async {
        for number in 1..=2 {
            world.bill(number).await;
            tokio::time::sleep(LIFE).await;
        }
    };
    tokio::select! {
        () = died.notified() => {}
        () = story => {}
    }
    let crashed = dead.load(Ordering::Relaxed);
    // From now on the store does not fail.
    writes.store(step + 1, Ordering::Relaxed);
    if crashed {
        world.crash().await;
        for n in 0..nodes {
            world.node(world.memory.without_faults(), n, nodes).await;
        }
    }
    let mut signed_in_again = false;
    for number in 1..=3 {
        world.sell(number).await; // its sender got no ack, or has forgotten it
        let sale = format!("sale/S-{number}");
        while !world.wait_for_status(&sale, "billed").await {
            let connection = world.state("connection/books").await;
            let trouble = text(&connection, "trouble");
            assert_eq!(&*connection.status, "refused", "step {step}: {sale} is stuck: {trouble}");
            assert!(trouble.contains("sign in with `syncline connect books`"), "{trouble}");
            assert_eq!(connection.exceptions.len(), 1, "a person is told");
            assert!(!signed_in_again, "step {step}: once is enough");
            signed_in_again = true;
            world.sign_in("good").await.unwrap();
        }
        tokio::time::sleep(LIFE).await;
    }
    (crashed, signed_in_again)
}

#[tokio::test(start_paused = true)]
#[ignore = "full: long"]
async fn a_crash_at_any_write_keeps_the_connection_if_the_vendor_accepts_the_old_token_for_a_while() {
    for nodes in [1, 2] {
        let mut step = 0;
        loop {
            let (before, again_before) = crash_at(step, false, nodes, true).await;
            let (after, again_after) = crash_at(step, true, nodes, true).await;
            assert!(
                !again_before && !again_after,
                "step {step} on {nodes} nodes: nobody should need to sign in"
            );
            if !before && !after {
                break;
            }
            step += 1;
        }
        assert!(step >= 8, "the story has {step} writes");
    }
}

#[tokio::test(start_paused = true)]
#[ignore = "full: long"]
async fn a_crash_asks_a_person_only_if_the_vendor_revoked_what_was_not_yet_stored() {
    let (mut step, mut again) = (0, 0);
    loop {
        let (before, again_before) = crash_at(step, false, 1, false).await;
        let (after, again_after) = crash_at(step, true, 1, false).await;
        assert!(!again_after, "step {step}: what is stored is enough");
        again += usize::from(again_before);
        if !before && !after {
            break;
        }
        step += 1;
    }
    assert_eq!(again, 1, "one write of the story, which has one renewal");
}

#[tokio::test(start_paused = true)]
async fn a_node_that_loses_the_connection_while_it_renews_still_stores_the_new_token() {
    let mut world = World::new();
    for n in 0..2 {
        world.node(world.memory.without_faults(), n, 2).await;
    }
    world.sign_in("good").await.unwrap();
    tokio::time::sleep(LIFE).await;
    world.vendor.latency.store(3_000, Ordering::SeqCst);
    world.sell(1).await;
    while world.vendor.asked.load(Ordering::SeqCst) == 0 {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let shard = id("connection/books").shard();
    let hosts = world.way.0.lock().unwrap().clone();
    let (own, other) = (&hosts[usize::from(shard.0 % 2)], &hosts[usize::from((shard.0 + 1) % 2)]);
    assert!(own.hand_over(shard, Duration::from_secs(1)).await);
    assert_eq!(other.claim(&[shard]).await.unwrap().len(), 1);
    world.nodes.iter().for_each(|(_, delivery)| delivery.request_refill());
    assert!(world.wait_for_status("sale/S-1", "billed").await);
    assert_eq!(world.vendor.renewals(), 1);
    assert_eq!(&*world.state("connection/books").await.status, "connected");
    tokio::time::sleep(LIFE).await;
    world.bill(2).await;
}

#[tokio::test(start_paused = true)]
async fn a_refusal_says_what_to_do_and_a_transient_failure_is_retried() {
    let world = World::one().await;
    world.sign_in("good").await.unwrap();
    tokio::time::sleep(LIFE).await;
    *world.vendor.troubles.lock().unwrap() = vec![(503, ""), (429, ""), (200, "<html>"), (403, "<html>")];
    world.bill(1).await;
    assert_eq!(world.vendor.renewals(), 1);

    tokio::time::sleep(LIFE).await;
    *world.vendor.troubles.lock().unwrap() = vec![(401, r#"{"error":"invalid_client"}"#)];
    world.sell(2).await;
    assert!(world.wait_for_status("connection/books", "refused").await);
    let trouble = text(&world.state("connection/books").await, "trouble");
    let told = "the token endpoint answered 401 (invalid_client): correct `auth.client_id` and `auth.client_secret` of the connector, then retry";
    assert_eq!(trouble, told);
    assert_eq!(
        &*world.state("sale/S-2").await.status,
        "billing",
        "the sale waits, and is no exception itself"
    );
    world.sign_in("good").await.unwrap();
    assert!(world.wait_for_status("sale/S-2", "billed").await);
    assert!(world.state("connection/books").await.exceptions.is_empty(), "signing in settles it");
}

#[tokio::test(start_paused = true)]
async fn the_callback_works_once_for_a_sign_in_begun_here_and_reveals_nothing_to_strangers() {
    let world = World::one().await;
    let delivery = &world.nodes[0].1;
    for strange in ["", "state=x&code=good", "state=books.x&code=good", "state=erp.x&code=good", "code=good"]
    {
        assert_eq!(delivery.finish_sign_in(&query(strange)).await, Err(SignInError::Invalid), "{strange}");
    }
    let page = delivery.begin_sign_in("books", "anna").unwrap();
    let address = query(page.url.split_once('?').unwrap().1);
    assert!(
        page.url.starts_with("http://127.0.0.1:7700/books/authorize?response_type=code&client_id=syncline&")
    );
    assert_eq!((&*address["scope"], &*address["code_challenge_method"]), ("accounting", "S256"));
    assert!(!page.url.contains("s3cret"));
    let mut back = BTreeMap::from([("state".to_owned(), address["state"].clone())]);
    back.insert("error".into(), "access_denied".into());
    let denied = delivery.finish_sign_in(&back).await.unwrap_err();
    assert_eq!(denied.to_string(), "Our books did not let you in (access_denied). Start again.");
    back.insert("error".into(), "<script>".into());
    assert!(!delivery.finish_sign_in(&back).await.unwrap_err().to_string().contains('<'));
    back.insert("code".into(), "bad".into());
    let refused = delivery.finish_sign_in(&back).await.unwrap_err();
    assert!(refused.to_string().contains("(invalid_grant)"), "{refused}");
    back.insert("code".into(), "good".into());
    assert_eq!(delivery.finish_sign_in(&back).await, Err(SignInError::Invalid), "it was used");

    let page = delivery.begin_sign_in("books", "anna").unwrap();
    let mut late = query(page.url.split_once('?').unwrap().1);
    late.insert("code".into(), "good".into());
    tokio::time::sleep(Duration::from_mins(16)).await;
    assert_eq!(delivery.finish_sign_in(&late).await, Err(SignInError::Invalid), "it is too old");
    assert!(delivery.begin_sign_in("erp", "anna").is_err());
}

#[tokio::test(start_paused = true)]
async fn a_renewal_outlasts_the_timeout_and_a_lasting_refusal_reaches_a_person() {
    let world = World::one().await;
    world.sign_in("good").await.unwrap();
    tokio::time::sleep(LIFE).await;
    world.vendor.latency.store(45_000, Ordering::SeqCst);
    world.bill(1).await;
    assert_eq!(world.vendor.renewals(), 1);

    world.vendor.latency.store(0, Ordering::SeqCst);
    *world.vendor.troubles.lock().unwrap() = vec![(403, "<html>"); 100];
    tokio::time::sleep(LIFE).await;
    world.sell(2).await;
    assert!(world.wait_for_status("connection/books", "refused").await);
}

#[tokio::test(start_paused = true)]
async fn waiting_calls_are_sent_on_all_nodes_as_soon_as_somebody_has_signed_in() {
    let mut world = World::new();
    for n in 0..2 {
        world.node(world.memory.without_faults(), n, 2).await;
    }
    for number in 0..10 {
        world.sell(number).await;
    }
    tokio::time::sleep(Duration::from_mins(2)).await;
    world.sign_in("good").await.unwrap();
    tokio::time::sleep(Duration::from_secs(2)).await;
    let sent: Vec<_> = world.vendor.invoices.lock().unwrap().values().copied().collect();
    assert_eq!(sent, [1; 10]);
}
