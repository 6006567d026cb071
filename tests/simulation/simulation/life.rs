//! The life of one incarnation of a node: it may end at any step.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tokio::sync::Notify;

use super::ground::Simulation;

/// The life of one incarnation. Once it has ended, nothing that the node does reaches the world.
#[derive(Debug)]
pub(crate) struct Life {
    ground: Arc<Simulation>,
    /// The incarnation's number.
    pub(crate) number: u64,
    over: Flag,
}

/// A flag that is raised once. Waiters wake in order of arrival; with `watch`, tokio would randomize it.
#[derive(Debug, Default)]
pub(crate) struct Flag {
    up: AtomicBool,
    waiting: Notify,
}

impl Flag {
    pub(crate) fn is_up(&self) -> bool {
        self.up.load(Ordering::Relaxed)
    }

    pub(crate) fn raise(&self) {
        self.up.store(true, Ordering::Relaxed);
        self.waiting.notify_waiters();
    }

    pub(crate) async fn until_up(&self) {
        let mut raised = std::pin::pin!(self.waiting.notified());
        raised.as_mut().enable();
        if !self.is_up() {
            raised.await;
        }
    }
}

impl Life {
    pub(crate) fn new(ground: Arc<Simulation>) -> Arc<Self> {
        let number = ground.next_life();
        Arc::new(Self { ground, number, over: Flag::default() })
    }

    pub(crate) fn is_over(&self) -> bool {
        self.over.is_up()
    }

    pub(crate) fn end(&self) {
        self.over.raise();
    }

    /// Waits until the life has ended.
    pub(crate) async fn until_over(&self) {
        self.over.until_up().await;
    }

    /// A possible crash point. Never returns once the life has ended.
    pub(crate) async fn point(&self, place: &'static str) {
        if !self.is_over() && self.ground.crashes_now() {
            self.ground.count("crash");
            self.ground.line(&format!("CRASH {place}"));
            self.end();
        }
        self.alive().await;
    }

    /// Never returns once the life has ended.
    pub(crate) async fn alive(&self) {
        if self.is_over() {
            std::future::pending::<()>().await;
        }
    }
}
