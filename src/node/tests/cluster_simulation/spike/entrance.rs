//! A node's real intake, with a stand-in for the webhook's handler. A request is its number, and becomes one note on an order.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use syncline_actors::envelope::{Body, Envelope, Event};
use syncline_actors::id::{EntityId, ShardId};
use syncline_actors::value::Value;
use syncline_base::deliver::{Deliver as _, DeliverError, Priority, Reply};
use syncline_intake::{
    Intake, IntakeDeps, IntakeReader, IntakeRefusal, IntakeSite, IntakeSource, IntakeStep, SourceIntake,
};
use syncline_journal_memory::GroupHandle;
use syncline_node::cluster::Router;
use tokio::time::{sleep, timeout};

use super::bugs::{IntakeBug, QueueStore};
use crate::cluster_simulation::chance;
use crate::cluster_simulation::ground::Simulation;
use crate::cluster_simulation::life::Life;
use crate::cluster_simulation::node::name;
use crate::cluster_simulation::plan::order;

pub(super) const SOURCE: &str = "shop";

/// The time for which a webhook waits for its entity before it is queued.
const DIRECT_MAX: Duration = Duration::from_secs(3);

/// The way that an acknowledged request took.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Acked {
    Direct,
    Queued,
}

/// One incarnation, as its intake sees it.
#[derive(Debug)]
pub(crate) struct IntakeHost {
    pub(crate) ground: Arc<Simulation>,
    pub(crate) life: Arc<Life>,
    pub(crate) router: Router,
    pub(crate) me: usize,
}

/// Receives the requests of one incarnation.
#[derive(Debug)]
pub(crate) struct Entrance {
    host: Arc<IntakeHost>,
    source: Arc<SourceIntake>,
}

impl IntakeHost {
    /// Opens the intake and runs it for the rest of the life, if this run has intakes.
    pub(crate) async fn open(self, handle: Arc<GroupHandle>) -> Result<Option<Entrance>, String> {
        let (ground, host) = (self.ground.clone(), Arc::new(self));
        if !ground.receipts().has_intake {
            return Ok(None);
        }
        let deps = IntakeDeps {
            store: Arc::new(QueueStore { ground: ground.clone(), handle }),
            is_shared: true,
            site: host.clone(),
            node: name(host.me).0,
            run: if IntakeBug::RunReused.is_in(&ground) { 0 } else { host.life.number },
            regions: Vec::new(),
        };
        let bytes_max = if ground.seed % 4 == 3 { 1_000 } else { 1 << 20 };
        let sources = vec![IntakeSource { name: SOURCE.into(), region: None, bytes_max, spool_max: 0 }];
        let intake = Intake::open(deps, sources).await.map_err(|error| error.0)?;
        let entrance = Entrance { host: host.clone(), source: intake.find_source(SOURCE).unwrap().clone() };
        tokio::spawn(async move {
            tokio::select! {
                biased;
                () = host.life.until_over() => {}
                () = intake.run(host.clone()) => {}
            }
        });
        Ok(Some(entrance))
    }

    fn make_message(&self, number: usize) -> Envelope {
        let (ground, id) = (&self.ground, number.to_string());
        Envelope {
            id: id.as_str().into(),
            source: SOURCE.into(),
            subject: order(chance::of(ground.seed, &id) % ground.temper.entities),
            correlation_id: id.as_str().into(),
            causation_id: None,
            traceparent: None,
            time: None,
            at: ground.now(),
            remember_ms: Some(3_600_000),
            body: Body::Event(Event {
                name: "order.noted".into(),
                data: Value::map([("n", Value::from(id))]),
            }),
            evidence: None,
        }
    }

    async fn deliver(&self, message: Envelope, priority: Priority) -> Result<Reply, DeliverError> {
        self.ground.net.awake(self.me).await;
        let reply = self.router.deliver(message, priority).await;
        self.ground.net.awake(self.me).await;
        self.life.point("delivered").await;
        reply
    }
}

impl Entrance {
    /// Handles a request as the webhook's handler does. Returns `None` if it is refused.
    pub(super) async fn receive(&self, number: usize) -> Option<Acked> {
        let (ground, source) = (&self.host.ground, self.source.clone());
        if IntakeBug::BacklogOvertaken.is_in(ground) || !source.must_queue().await {
            let delivering = self.host.deliver(self.host.make_message(number), Priority::OUTSIDE);
            if let Ok(Ok(_)) = timeout(DIRECT_MAX, delivering).await {
                return Some(Acked::Direct);
            }
        }
        let now = ground.now();
        let accepting = async move { source.accept(number.to_string().into_bytes(), now).await };
        if IntakeBug::AckBeforeDurable.is_in(ground) {
            tokio::spawn(accepting);
            return Some(Acked::Queued);
        }
        let accepted = accepting.await;
        ground.count(match accepted {
            Ok(()) => "intake: accepted",
            Err(IntakeRefusal::Full | IntakeRefusal::NoRoom) => "intake: full",
            Err(IntakeRefusal::Unavailable(_)) => "intake: store unavailable",
        });
        accepted.ok().map(|()| Acked::Queued)
    }
}

#[async_trait]
impl IntakeSite for IntakeHost {
    fn holds(&self, shard: ShardId) -> bool {
        self.router.host().epoch(shard).is_some()
    }

    fn measure_room(&self) -> u64 {
        u64::MAX
    }

    async fn report_loss(&self, _key: &str, problem: &str) -> Result<(), DeliverError> {
        self.ground
            .record_violation(format!("I1: no replica is that far behind, but n{} says: {problem}", self.me));
        Ok(())
    }
}

#[async_trait]
impl IntakeReader for IntakeHost {
    async fn plan(
        self: Arc<Self>,
        _source: &Arc<str>,
        request: Bytes,
    ) -> Result<Vec<Box<dyn IntakeStep>>, String> {
        let mut message = self.make_message(str::from_utf8(&request).unwrap().parse().unwrap());
        if IntakeBug::NewIdAtEachDrain.is_in(&self.ground) {
            message.id = format!("{}@{}", message.id, message.at.0).into();
        }
        Ok(vec![Box::new(NoteStep { host: self, message })])
    }
}

struct NoteStep {
    host: Arc<IntakeHost>,
    message: Envelope,
}

#[async_trait]
impl IntakeStep for NoteStep {
    fn entity(&self) -> Option<&EntityId> {
        Some(&self.message.subject)
    }

    async fn deliver(&self) -> Result<(), DeliverError> {
        let ground = &self.host.ground;
        // Steps that run at the same time overtake each other.
        sleep(ground.chance("step", |chance| chance.millis(0, 20))).await;
        let reply = self.host.deliver(self.message.clone(), Priority::INSIDE).await;
        ground.count(match &reply {
            Ok(reply) if reply.duplicate => "intake: a step was repeated",
            Ok(_) => "intake: a step was delivered",
            Err(_) => "intake: a step failed",
        });
        if IntakeBug::FailedStepDropped.is_in(ground) { Ok(()) } else { reply.map(drop) }
    }
}
