//! Parts of a node that are the same alone and in a cluster.

use std::sync::{Arc, LazyLock, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use syncline_actors::document::Reader;
use syncline_actors::entity::State;
use syncline_actors::envelope::Envelope;
use syncline_actors::id::{EffectId, EntityId, Epoch};
use syncline_actors::outbox::{OutboxRow, TimerRow};
use syncline_actors::process::{Catalog, parse};
use syncline_base::deliver::{Deliver, DeliverError, Priority, Reply};
use syncline_host::timer::TimerWaker;
use syncline_host::{Host, WorkHints};
use syncline_outbox::Dispatcher;
use syncline_outbox::contract::{self, ConnectorDef};

use super::ground::Simulation;
use super::life::Life;

/// How long a graceful shutdown may take.
pub(crate) const DRAIN: Duration = Duration::from_secs(20);

/// Forwards a host's hints to the dispatcher and the timers.
#[derive(Debug)]
pub(crate) struct HintForwarder {
    pub(crate) life: Arc<Life>,
    pub(crate) delivery: Mutex<Option<Arc<Dispatcher>>>,
    pub(crate) timers: TimerWaker,
}

impl HintForwarder {
    pub(crate) fn new(life: Arc<Life>) -> Arc<Self> {
        Arc::new(Self { life, delivery: Mutex::default(), timers: TimerWaker::default() })
    }

    pub(crate) fn delivery(&self) -> Option<Arc<Dispatcher>> {
        self.delivery.lock().unwrap().clone().filter(|_| !self.life.is_over())
    }

    /// Lets the calls in flight finish. Returns true if they did so in time.
    pub(crate) async fn drain(&self) -> bool {
        let delivery = self.delivery.lock().unwrap().clone();
        match delivery {
            Some(delivery) => delivery.drain(DRAIN).await,
            None => true,
        }
    }

    /// Aborts every call at once.
    pub(crate) fn cut_off(&self) {
        self.delivery.lock().unwrap().take();
    }
}

impl WorkHints for HintForwarder {
    fn on_emitted(&self, epoch: Epoch, rows: &[OutboxRow], is_follow_up: bool, sender: &State) {
        if let Some(delivery) = self.delivery() {
            delivery.announce(epoch, rows, is_follow_up, Some(sender));
        }
    }

    fn on_called_off(&self, entity: &EntityId, effects: &[EffectId]) {
        if let Some(delivery) = self.delivery() {
            for effect in effects {
                delivery.call_off(entity, *effect);
            }
        }
    }

    fn on_timers(&self, rows: &[TimerRow]) {
        self.timers.hint(rows);
    }
}

/// The drivers' handle on the host, which works only while the incarnation lives.
#[derive(Debug)]
pub(crate) struct LivingHost {
    pub(crate) host: Host,
    pub(crate) life: Arc<Life>,
}

#[async_trait]
impl Deliver for LivingHost {
    async fn deliver(&self, message: Envelope, _priority: Priority) -> Result<Reply, DeliverError> {
        self.life.alive().await;
        let answer = self.host.deliver(message, Priority::INSIDE).await;
        self.life.alive().await;
        answer
    }
}

/// The process catalog, parsed once for all incarnations.
pub(crate) static CATALOG: LazyLock<Catalog> = LazyLock::new(|| {
    const TEXT: &str = include_str!("order.yaml");
    let reader = Reader::default();
    let node = reader.read("order.yaml", TEXT).expect("it is YAML");
    let process = parse::parse(&node, TEXT, &reader);
    assert!(reader.problems().is_empty(), "{:?}", reader.problems());
    let mut catalog = Catalog::default();
    catalog.add(process.expect("it has no problems"));
    catalog
});

pub(crate) static CONNECTORS: LazyLock<Vec<ConnectorDef>> = LazyLock::new(|| {
    let texts = include_str!("connectors.yaml").split("\n---\n");
    let read = |text| contract::read("connectors.yaml", text).unwrap_or_else(|why| panic!("{why:#?}"));
    texts.map(read).collect()
});

/// Checks that the host stays within its limits.
pub(crate) fn check_bounds(ground: &Simulation, host: &Host) {
    let (stats, temper) = (host.stats(), &ground.temper);
    if stats.resident > temper.resident_max || stats.bytes_in_flight > temper.bytes_in_flight_max as usize {
        ground.record_violation(format!("I13: {stats:?} is over the limits"));
    }
}
