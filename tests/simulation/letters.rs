//! Messages between entities. Each is applied once, in order, and answered, whatever fails between the
//! sender's record and its outcome. Runs the real host and dispatcher over the in-memory journal, on one node
//! and on two.
//!
//! An order asks its customer to be in sync and waits. Once in sync, the customer answers every order that
//! asked.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use syncline_actors::class::Latency;
use syncline_actors::decision::{Answer, Verdict};
use syncline_actors::document::Reader;
use syncline_actors::entity::State;
use syncline_actors::envelope::{Body, Envelope, Event};
use syncline_actors::id::{EntityId, Epoch, NodeId, ShardId};
use syncline_actors::letter::{self, Letter};
use syncline_actors::outbox::OutboxRow;
use syncline_actors::placement::{Region, Regions};
use syncline_actors::process::{Catalog, check, parse};
use syncline_actors::record::Record;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_base::blobs::BlobStore;
use syncline_base::clock::{Clock as _, TokioClock};
use syncline_base::deliver::{Deliver, DeliverError, InFlightLimit, Priority, Reply};
use syncline_host::{Host, HostConfig, HostDeps, NoopObserver, WorkHints};
use syncline_journal::{EntityStore as _, Grant};
use syncline_journal_memory::{FaultAction, MemoryJournal};
use syncline_outbox::wire::{Wire, WireError, WireRequest, WireResponse};
use syncline_outbox::{Dispatcher, DispatcherDeps, NoopOutboxObserver};
use tokio::sync::Notify;

const ORDER: &str = "
process: order
version: 1
owner: {team: orders, escalate: orders}
initial: new
fields: {customer: text, why: text}
messages:
  order.placed: {is: event, starts: true}
  customer.ready: {is: event}
effects:
  want: {send: {to: {process: customer, key: order.customer}, event: customer.wanted}, with: {order: entity.key}}
  close: {send: {to: {process: customer, key: order.customer}, command: customer.close}}
states:
  new:
    on: {order.placed: {set: {customer: data.customer}, to: waiting}}
  waiting:
    waits_for: [customer.ready]
    call: [want]
    on:
      want.failed: {set: {why: error.detail}, to: stuck}
      want.dead: {set: {why: error.detail}, to: stuck}
      customer.ready: {to: closing}
  closing:
    call: [close]
    on:
      close.ok: {to: done}
      close.failed: {set: {why: error.detail}, to: done}
  stuck: {end: failed}
  done: {end: completed}
";

const CUSTOMER: &str = "
process: customer
version: 1
owner: {team: customers, escalate: customers}
initial: new
fields: {asked: list, asking: text}
messages:
  customer.seen: {is: event, starts: true}
  customer.synced: {is: event}
  customer.wanted: {is: event}
  customer.close: {is: command}
effects:
  answer: {send: {to: {entity: customer.asking}, event: customer.ready}, failure: exception}
states:
  new:
    waits_for: [customer.seen, customer.synced, customer.close]
    set: {asked: '[]'}
    on:
      customer.seen: {}
      customer.synced: {to: active}
      customer.close: {to: gone}
  active:
    waits_for: [customer.wanted, customer.seen]
    on:
      customer.wanted:
        set: {asking: message.sender, asked: 'customer.asked + [message.sender]'}
        call: [answer]
  gone: {end: completed}
anywhere:
  customer.seen: {except: [new], to: gone}
";

fn catalog() -> Catalog {
    let mut catalog = Catalog::default();
    for text in [ORDER, CUSTOMER] {
        let reader = Reader::default();
        let node = reader.read("process.yaml", text).unwrap();
        let process = parse::parse(&node, text, &reader).unwrap();
        for problem in check::check(&process) {
            reader.note(problem);
        }
        assert!(!reader.problems().is_fatal(), "{}", reader.problems());
        catalog.add(process);
    }
    catalog
}

fn id(text: &str) -> EntityId {
    EntityId::parse(text).unwrap()
}

/// A wire that is never called.
#[derive(Debug)]
struct NoWire;

#[async_trait]
impl Wire for NoWire {
    async fn send(&self, request: WireRequest) -> Result<WireResponse, WireError> {
        panic!("{request:?}");
    }
}

/// Routes messages to the hosts, with faults that a test can inject.
#[derive(Debug, Default)]
struct HostRouter {
    hosts: Mutex<Vec<Host>>,
    /// Errors to return for the next letters; `true` delivers the letter before failing.
    troubles: Mutex<Vec<(bool, DeliverError)>>,
    /// The receivers of letters, in order of delivery.
    taken: Mutex<Vec<(String, Arc<str>)>>,
    latencies: Mutex<Vec<Latency>>,
    arrived: Notify,
}

impl HostRouter {
    async fn reach(&self, message: Envelope) -> Result<Reply, DeliverError> {
        let shard = message.subject.shard();
        let hosts = self.hosts.lock().unwrap().clone();
        let Some(host) = hosts.into_iter().find(|host| host.epoch(shard).is_some()) else {
            return Err(DeliverError::NotOwner { shard });
        };
        host.deliver(message, Priority::OUTSIDE).await
    }
}

#[async_trait]
impl Deliver for HostRouter {
    async fn deliver(&self, message: Envelope, priority: Priority) -> Result<Reply, DeliverError> {
        self.latencies.lock().unwrap().push(priority.class().latency);
        self.arrived.notify_one();
        let trouble = self.troubles.lock().unwrap().pop();
        if let Some((false, error)) = trouble {
            return Err(error);
        }
        let taken = (message.subject.to_string(), message.id.clone());
        let reply = self.reach(message).await?;
        self.taken.lock().unwrap().push(taken);
        match trouble {
            Some((_, error)) => Err(error),
            None => Ok(reply),
        }
    }
}

/// Notifies the dispatcher of new work.
#[derive(Debug, Default)]
struct DispatcherWaker(Mutex<Option<Arc<Dispatcher>>>);

impl WorkHints for DispatcherWaker {
    fn on_emitted(&self, epoch: Epoch, rows: &[OutboxRow], is_follow_up: bool, sender: &State) {
        if let Some(delivery) = &*self.0.lock().unwrap() {
            delivery.announce(epoch, rows, is_follow_up, Some(sender));
        }
    }
}

struct World {
    memory: MemoryJournal,
    clock: TokioClock,
    way: Arc<HostRouter>,
    bells: Vec<Arc<DispatcherWaker>>,
    regions: Arc<Regions>,
}

impl World {
    fn new() -> Self {
        let clock = TokioClock::starting_at(Timestamp(1_764_000_000_000));
        Self {
            memory: MemoryJournal::new(),
            clock,
            way: Arc::default(),
            bells: Vec::new(),
            regions: Arc::default(),
        }
    }

    /// Starts a node that takes every `count`th shard, with its own handle on the shared store.
    async fn node(&mut self, memory: MemoryJournal, n: u16, count: u16) {
        let journal = Arc::new(memory);
        let name = NodeId(format!("n{n}").into());
        let config = HostConfig {
            takes_all: false,
            // These tests span a day, so the leases are long.
            renew_every: Duration::from_hours(1),
            lease: Duration::from_hours(100),
            regions: self.regions.clone(),
            region: (!self.regions.is_empty()).then_some(Region("eu".into())),
            ..HostConfig::new(name)
        };
        let bell = Arc::new(DispatcherWaker::default());
        let means = HostDeps {
            catalog: catalog(),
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
            states: Arc::new(syncline_outbox::NoStates),
            journal,
            own_entities: Arc::new(host.clone()),
            wire: Arc::new(NoWire),
            all_entities: self.way.clone(),
            clock: Arc::new(self.clock),
            epochs: Arc::new(move |shard| held.epoch(shard)),
            shared_as: None,
            observer: Arc::new(NoopOutboxObserver),
            paused: BTreeSet::new(),
            seed: 7,
        };
        let delivery = Dispatcher::start(Vec::new(), &|_| None, outside).unwrap();
        *bell.0.lock().unwrap() = Some(Arc::new(delivery));
        self.bells.push(bell);
        self.way.hosts.lock().unwrap().push(host);
    }

    async fn one() -> Self {
        let mut world = Self::new();
        world.node(world.memory.without_faults(), 0, 1).await;
        world
    }

    /// Crashes all nodes and releases their leases, as if they had expired.
    async fn crash(&mut self) {
        self.bells.drain(..).for_each(|bell| drop(bell.0.lock().unwrap().take()));
        let hosts = std::mem::take(&mut *self.way.hosts.lock().unwrap());
        for host in hosts {
            let grants: Vec<Grant> = host.list_grants();
            host.crash().await;
            self.memory.release(&grants).await.unwrap();
        }
    }

    fn event(&self, to: &str, name: &str, data: Value) -> Envelope {
        Envelope {
            id: format!("{to} {name}").into(),
            source: "test".into(),
            subject: id(to),
            correlation_id: format!("flow of {to}").into(),
            causation_id: None,
            traceparent: None,
            time: None,
            at: self.clock.now(),
            remember_ms: None,
            body: Body::Event(Event { name: name.into(), data }),
            evidence: None,
        }
    }

    fn order_event(&self, order: &str, customer: &str) -> Envelope {
        self.event(order, "order.placed", Value::map([("customer", Value::from(customer))]))
    }

    async fn send_event(&self, envelope: Envelope) -> Answer {
        self.way.reach(envelope).await.unwrap().answer
    }

    async fn state(&self, entity: &str) -> State {
        let entity = id(entity);
        let hosts = self.way.hosts.lock().unwrap().clone();
        let host = hosts.into_iter().find(|host| host.epoch(entity.shard()).is_some()).unwrap();
        host.state(&entity).await.unwrap().unwrap_or_default()
    }

    /// Lets time pass until the entity is in `status`.
    async fn until(&self, entity: &str, status: &str) -> State {
        let mut pause = Duration::from_millis(100);
        for _ in 0..200 {
            let state = self.state(entity).await;
            if &*state.status == status {
                return state;
            }
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(Duration::from_mins(30));
        }
        panic!("{entity} is in `{}`, not in `{status}`", self.state(entity).await.status);
    }

    fn records(&self, entity: &str) -> Vec<Record> {
        let audit = self.memory.audit();
        let written = audit.records.get(&id(entity)).map_or(&[][..], Vec::as_slice);
        written.iter().map(|written| syncline_base::codec::decode_record(&written.frame).unwrap()).collect()
    }
}

fn texts(list: Option<&Value>) -> Vec<String> {
    let list = list.and_then(Value::as_list).unwrap_or_default();
    list.iter().filter_map(Value::as_text).map(ToOwned::to_owned).collect()
}

#[tokio::test(start_paused = true)]
async fn an_order_waits_for_its_customer_and_gets_its_answer() {
    let world = World::one().await;
    world.send_event(world.order_event("order/SO-1", "C-1")).await;
    tokio::time::sleep(Duration::from_mins(5)).await;
    assert_eq!(&*world.state("order/SO-1").await.status, "waiting");
    let customer = world.state("customer/C-1").await;
    assert_eq!(customer.deferred.len(), 1, "the customer is not there yet, and what is for it waits");
    world.send_event(world.event("customer/C-1", "customer.seen", Value::Null)).await;
    world.send_event(world.event("customer/C-1", "customer.synced", Value::Null)).await;
    world.until("order/SO-1", "done").await;
    let customer = world.state("customer/C-1").await;
    assert_eq!(texts(customer.field("asked")), ["order/SO-1"]);
    let asked = &world.records("customer/C-1")[0].envelope;
    assert_eq!((&*asked.source, &*asked.correlation_id), ("entity", "flow of order/SO-1"));
    let why = world.state("order/SO-1").await.field("why").cloned();
    assert!(
        why.as_ref()
            .and_then(Value::as_text)
            .is_some_and(|why| why.contains("`customer.close` is out of turn")),
        "a command that is refused is a failure: {why:?}"
    );
}

/// Runs the scenario with a crash before or after the `step`th write. Returns false if there are fewer
/// writes.
async fn crash_at(step: usize, after: bool, nodes: u16) -> bool {
    let mut world = World::new();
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
    let story = [
        world.event("customer/C-1", "customer.seen", Value::Null),
        world.order_event("order/SO-1", "C-1"),
        world.order_event("order/SO-2", "C-1"),
        world.event("customer/C-1", "customer.synced", Value::Null),
        world.order_event("order/SO-3", "C-1"),
    ];
    let told = async {
        for message in &story {
            world.way.reach(message.clone()).await.unwrap();
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        for order in ["order/SO-1", "order/SO-2", "order/SO-3"] {
            world.until(order, "done").await;
        }
    };
    let crashed = tokio::select! {
        () = died.notified() => true,
        () = told => false,
    };
    if crashed {
        world.crash().await;
        for n in 0..nodes {
            world.node(world.memory.without_faults(), n, nodes).await;
        }
        for message in &story {
            world.send_event(message.clone()).await; // its sender got no ack, or has forgotten it
        }
    }
    let mut orders = ["order/SO-1", "order/SO-2", "order/SO-3"];
    for order in orders {
        world.until(order, "done").await;
        let ready = |record: &&Record| record.envelope.body.name() == "customer.ready";
        assert_eq!(
            world.records(order).iter().filter(ready).count(),
            1,
            "step {step}: {order} heard it once"
        );
    }
    let mut asked = texts(world.state("customer/C-1").await.field("asked"));
    asked.sort_unstable();
    orders.sort_unstable();
    assert_eq!(asked, orders, "step {step}: each was taken in once");
    crashed
}

#[tokio::test(start_paused = true)]
async fn a_crash_between_any_two_steps_loses_and_duplicates_nothing() {
    let mut steps = 0;
    while crash_at(steps, false, 1).await & crash_at(steps, true, 1).await {
        steps += 1;
    }
    assert!(steps > 15, "the story has {steps} writes");
}

#[tokio::test(start_paused = true)]
#[ignore = "full: long"]
async fn a_crash_of_two_nodes_between_any_two_steps_loses_and_duplicates_nothing() {
    let nodes = |key: &str| id(key).shard().0 % 2;
    assert_ne!(nodes("customer/C-1"), nodes("order/SO-1"), "messages must go from node to node");
    let mut steps = 0;
    while crash_at(steps, false, 2).await & crash_at(steps, true, 2).await {
        steps += 1;
    }
    assert!(steps > 15, "the story has {steps} writes");
}

#[tokio::test(start_paused = true)]
async fn a_lost_answer_and_a_busy_receiver_are_tried_again_under_one_id() {
    let world = World::one().await;
    let busy = DeliverError::Busy { limit: InFlightLimit::Entity, retry_after: Duration::from_hours(1) };
    let away = || DeliverError::Unavailable("no answer".to_owned());
    *world.way.troubles.lock().unwrap() =
        vec![(true, away()), (false, busy), (true, away()), (false, away())];
    let began = world.clock.now();
    world.send_event(world.event("customer/C-1", "customer.seen", Value::Null)).await;
    world.send_event(world.event("customer/C-1", "customer.synced", Value::Null)).await;
    world.send_event(world.order_event("order/SO-1", "C-1")).await;
    world.until("order/SO-1", "done").await;
    assert!(world.clock.now().since(began) > Duration::from_hours(1), "the receiver's time is kept");
    let taken = world.way.taken.lock().unwrap().clone();
    let wanted = taken.iter().filter(|(to, _)| to == "customer/C-1").map(|(_, id)| id.to_string());
    let ids: BTreeSet<String> = wanted.filter(|id| id.contains("#1.")).collect();
    assert_eq!(ids, BTreeSet::from(["entity:order/SO-1#1.0".to_owned()]));
    assert_eq!(texts(world.state("customer/C-1").await.field("asked")), ["order/SO-1"]);
}

#[tokio::test(start_paused = true)]
#[ignore = "full: long"]
async fn an_unreachable_receiver_makes_a_dead_letter_and_a_refusal_makes_a_failure() {
    let world = World::one().await;
    let away = || (false, DeliverError::Unavailable("no answer".to_owned()));
    *world.way.troubles.lock().unwrap() = std::iter::repeat_with(away).take(20_000).collect();
    world.send_event(world.order_event("order/SO-1", "C-1")).await;
    let order = world.until("order/SO-1", "stuck").await;
    let why = order.field("why").and_then(Value::as_text).unwrap();
    assert!(why.contains("its time of 1day is over") && why.contains("no answer"), "{why}");

    *world.way.troubles.lock().unwrap() =
        vec![(false, DeliverError::Unstorable("it is too large".to_owned()))];
    world.send_event(world.order_event("order/SO-2", "C-1")).await;
    let order = world.until("order/SO-2", "stuck").await;
    assert_eq!(
        order.field("why").and_then(Value::as_text),
        Some("the message cannot be stored: it is too large")
    );
}

#[tokio::test(start_paused = true)]
async fn an_entity_bound_to_a_region_sends_only_within_it() {
    let mut world = World::new();
    world.regions = Arc::new(Regions::new(["eu", "us"]).unwrap());
    world.node(world.memory.without_faults(), 0, 1).await;
    world.send_event(world.order_event("order/@eu:SO-1", "C-1")).await;
    tokio::time::sleep(Duration::from_mins(5)).await;
    assert_eq!(
        world.state("customer/@eu:C-1").await.deferred.len(),
        1,
        "a plain key is one of its own region"
    );
    assert!(world.records("customer/C-1").is_empty());

    world.send_event(world.order_event("order/@eu:SO-2", "@us:C-1")).await;
    let order = world.until("order/@eu:SO-2", "stuck").await;
    let why = order.field("why").and_then(Value::as_text).unwrap();
    assert!(why.contains("is bound to region `eu` and may not send to customer/@us:C-1"), "{why}");
    assert!(world.way.taken.lock().unwrap().iter().all(|(to, _)| to.starts_with("customer/@eu:")));
}

#[tokio::test(start_paused = true)]
async fn letters_to_one_receiver_keep_their_order_and_hold_up_no_other() {
    let world = World::one().await;
    for customer in ["C-1", "C-2"] {
        let to = format!("customer/{customer}");
        world.send_event(world.event(&to, "customer.seen", Value::Null)).await;
        world.send_event(world.event(&to, "customer.synced", Value::Null)).await;
    }
    for (order, customer) in [("SO-1", "C-1"), ("SO-2", "C-2"), ("SO-3", "C-1")] {
        world.send_event(world.order_event(&format!("order/{order}"), customer)).await;
    }
    for order in ["order/SO-1", "order/SO-2", "order/SO-3"] {
        world.until(order, "done").await;
        let answers = world.records(order);
        assert!(answers.iter().all(|record| !matches!(record.answer.verdict, Verdict::Rejected(_))));
    }
}

/// Returns a message from a system that addresses a customer by its own id.
fn address_by_alias(world: &World, alias: &EntityId, message: &str) -> Envelope {
    let seen = Body::Event(Event { name: "customer.seen".into(), data: Value::Null });
    let body = Letter::wrap_for_forwarding(alias.clone(), seen, &"erp".into(), "flow of the ERP");
    Envelope {
        source: "erp".into(),
        id: message.into(),
        body,
        ..world.event(&alias.to_string(), "", Value::Null)
    }
}

#[tokio::test(start_paused = true)]
async fn a_message_addressed_by_a_systems_own_id_waits_for_the_link_and_keeps_its_source() {
    let mut world = World::new();
    for n in 0..3 {
        world.node(world.memory.without_faults(), n, 3).await;
    }
    let alias = letter::alias("erp", "customer", "10017").unwrap();
    assert_eq!(alias, id("xref/erp:customer:10017"));
    let message = address_by_alias(&world, &alias, "m-1");
    assert_eq!(world.send_event(message.clone()).await.verdict, Verdict::Deferred);
    tokio::time::sleep(Duration::from_mins(5)).await;
    assert!(world.records("customer/C-1").is_empty(), "nobody knows yet whom it is for");
    let link = Value::map([("entity", Value::from("customer/C-1"))]);
    world.send_event(world.event("xref/erp:customer:10017", "xref.linked", link)).await;
    world.until("customer/C-1", "new").await;
    world.send_event(message).await; // its sender repeats it
    tokio::time::sleep(Duration::from_mins(5)).await;
    let records = world.records("customer/C-1");
    let [record] = &records[..] else { panic!("{records:#?}") };
    let told = (record.envelope.body.name(), &*record.envelope.source, &*record.envelope.correlation_id);
    assert_eq!(told, ("customer.seen", "erp", "flow of the ERP"));
    assert_eq!(letter::parse_sender(&record.envelope.id), None, "a cross-reference is nobody to be answered");
}

#[tokio::test(start_paused = true)]
async fn a_letter_is_as_urgent_as_the_message_that_caused_it() {
    let world = World::one().await;
    let host = world.way.hosts.lock().unwrap()[0].clone();
    for (order, latency) in [("order/1", Latency::Batch), ("order/2", Latency::Realtime)] {
        host.deliver(world.order_event(order, "C1"), Priority::Inside(latency)).await.unwrap();
        tokio::time::timeout(Duration::from_secs(1), world.way.arrived.notified()).await.unwrap();
    }
    assert_eq!(*world.way.latencies.lock().unwrap(), [Latency::Batch, Latency::Realtime]);
}
