//! Reads a queue that leases its messages: a message is hidden from other readers for a time, and delivered again unless it is deleted.
//!
//! A task of its own receives ahead with several calls at once, extends the leases of the messages in memory, and deletes those that were
//! stored. That keeps the order where a provider has one: it hands out no message of a group while earlier ones are leased.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use syncline_connector::http::wire::WireError;
use syncline_connector::queue::{QueueReader, QueuedMessage};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep_until};

/// Maximum number of calls that receive at once.
const RECEIVING_MAX: usize = 16;

/// The time for which the one call of an idle reader waits for messages: the most that SQS allows.
const IDLE_WAIT: Duration = Duration::from_secs(20);

/// The time for which the calls of a busy reader wait. It is short, because a server may lease messages to a call whose reader is gone.
const BUSY_WAIT: Duration = Duration::from_secs(1);

/// Minimum time for a call that brings nothing, in case a server does not wait for messages.
const EMPTY_PAUSE: Duration = Duration::from_millis(200);

/// A message, and the receipt by which its lease is changed.
#[derive(Debug)]
pub(crate) struct LeasedMessage {
    pub(crate) receipt: String,
    pub(crate) message: QueuedMessage,
}

/// The calls of a queue that leases its messages.
#[async_trait]
pub(crate) trait LeasingQueue: fmt::Debug + Send + Sync + 'static {
    /// Maximum number of messages in one call.
    const BATCH_MAX: usize;
    /// True if the provider tells how many messages wait.
    const CAN_COUNT: bool;

    /// Returns the time for which a received message is hidden at least.
    fn lease(&self) -> Duration;
    /// Receives at most `max` messages, and waits about `wait` if there are none.
    async fn receive(&self, max: usize, wait: Duration) -> Result<Vec<LeasedMessage>, WireError>;
    /// Removes messages from the queue.
    async fn delete(&self, receipts: &[String]) -> Result<(), WireError>;
    /// Hides messages for `time` from now.
    async fn hide(&self, receipts: &[String], time: Duration) -> Result<(), WireError>;
    /// Returns how many messages wait.
    async fn count_waiting(&self) -> Result<u64, WireError>;
}

/// Begins to read a queue, with at most `prefetch` messages in memory. Fails if the first call does.
pub(crate) async fn open<Q: LeasingQueue>(
    queue: Q,
    prefetch: u16,
) -> Result<Box<dyn QueueReader>, WireError> {
    let (queue, prefetch) = (Arc::new(queue), usize::from(prefetch));
    // Both are bounded by `prefetch`.
    let (deliveries, delivered) = mpsc::unbounded_channel();
    let (settlements, settled) = mpsc::unbounded_channel();
    let mut keeper = LeaseKeeper {
        queue: queue.clone(),
        prefetch,
        batch: Q::BATCH_MAX.min(prefetch),
        leases: VecDeque::new(),
        deleting: BTreeMap::new(),
        is_busy: false,
        receiving: JoinSet::new(),
        changing: JoinSet::new(),
        deliveries,
    };
    keeper.deliver(queue.receive(keeper.batch, Duration::ZERO).await?);
    tokio::spawn(keeper.run(settled));
    Ok(Box::new(LeasingReader { queue, delivered, settlements, failure: None }))
}

/// The side of a queue that its source reads. Dropping it ends the task, which gives the messages in memory back.
#[derive(Debug)]
struct LeasingReader<Q> {
    queue: Arc<Q>,
    delivered: mpsc::UnboundedReceiver<Result<QueuedMessage, WireError>>,
    settlements: mpsc::UnboundedSender<Vec<bool>>,
    /// An error that follows the messages which were returned last.
    failure: Option<WireError>,
}

#[async_trait]
impl<Q: LeasingQueue> QueueReader for LeasingReader<Q> {
    async fn next(&mut self, max: usize) -> Result<Vec<QueuedMessage>, WireError> {
        if let Some(failure) = self.failure.take() {
            return Err(failure);
        }
        let first = self.delivered.recv().await;
        let mut messages = vec![first.ok_or_else(|| WireError::Lost("the reader has stopped".to_owned()))??];
        while messages.len() < max && self.failure.is_none() {
            match self.delivered.try_recv() {
                Ok(Ok(message)) => messages.push(message),
                Ok(Err(failure)) => self.failure = Some(failure),
                Err(_) => break,
            }
        }
        Ok(messages)
    }

    async fn settle(&mut self, is_kept: &[bool]) -> Result<(), WireError> {
        let stopped = |_error| WireError::Lost("the reader has stopped".to_owned());
        self.settlements.send(is_kept.to_vec()).map_err(stopped)
    }

    async fn count_waiting(&mut self) -> Result<u64, WireError> {
        self.queue.count_waiting().await
    }

    fn can_count(&self) -> bool {
        Q::CAN_COUNT
    }
}

/// The task that makes the calls.
struct LeaseKeeper<Q> {
    queue: Arc<Q>,
    prefetch: usize,
    /// The number of messages that one call asks for.
    batch: usize,
    /// The messages that are not settled, in the order of their delivery: the receipt, and when its lease began.
    leases: VecDeque<(String, Instant)>,
    /// The number of messages that each task in `changing` deletes.
    deleting: BTreeMap<tokio::task::Id, usize>,
    /// True if the last call brought messages. Otherwise one call waits for the next.
    is_busy: bool,
    receiving: JoinSet<Result<Vec<LeasedMessage>, WireError>>,
    changing: JoinSet<Result<(), WireError>>,
    deliveries: mpsc::UnboundedSender<Result<QueuedMessage, WireError>>,
}

impl<Q: LeasingQueue> LeaseKeeper<Q> {
    async fn run(mut self, mut settled: mpsc::UnboundedReceiver<Vec<bool>>) {
        let mut ticks = interval(self.queue.lease() / 4);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut has_failed = false;
        loop {
            if !has_failed {
                self.receive_ahead();
            }
            let result = tokio::select! {
                is_kept = settled.recv() => {
                    let Some(is_kept) = is_kept else { break };
                    self.settle(&is_kept);
                    Ok(())
                }
                Some(received) = self.receiving.join_next() => {
                    received.unwrap_or_else(|_| Err(panic_error())).map(|messages| self.deliver(messages))
                }
                Some(changed) = self.changing.join_next_with_id() => {
                    let (task, result) = changed.unwrap_or_else(|error| (error.id(), Err(panic_error())));
                    // A lease that was not extended only leads to a duplicate.
                    if self.deleting.remove(&task).is_some() { result } else { Ok(()) }
                }
                _ = ticks.tick() => {
                    self.extend_leases();
                    Ok(())
                }
            };
            if let Err(error) = result
                && !has_failed
            {
                has_failed = true;
                let _ = self.deliveries.send(Err(error));
            }
        }
        self.give_back().await;
    }

    fn receive_ahead(&mut self) {
        // Only the receipt of a stored message is in memory, so receiving waits for deletions only when they fall behind.
        let behind = self.deleting.values().sum::<usize>().saturating_sub(self.prefetch);
        let taken = self.leases.len() + behind;
        let (calls_max, wait) = if self.is_busy { (RECEIVING_MAX, BUSY_WAIT) } else { (1, IDLE_WAIT) };
        while self.receiving.len() < calls_max
            && taken + (self.receiving.len() + 1) * self.batch <= self.prefetch
        {
            let (queue, batch) = (self.queue.clone(), self.batch);
            self.receiving.spawn(async move {
                let earliest = Instant::now() + EMPTY_PAUSE;
                let messages = queue.receive(batch, wait).await?;
                if messages.is_empty() {
                    sleep_until(earliest).await;
                }
                Ok(messages)
            });
        }
    }

    fn deliver(&mut self, messages: Vec<LeasedMessage>) {
        self.is_busy = !messages.is_empty();
        for LeasedMessage { receipt, message } in messages {
            self.leases.push_back((receipt, Instant::now()));
            let _ = self.deliveries.send(Ok(message));
        }
    }

    /// Stops renewing the oldest leases, one for each entry of `is_kept`, and begins to delete the messages that the node has stored.
    /// The others come again when their lease ends, until the provider moves them aside.
    fn settle(&mut self, is_kept: &[bool]) {
        let settled = self.leases.drain(..is_kept.len().min(self.leases.len())).zip(is_kept);
        let kept: Vec<String> =
            settled.filter(|(_, is_kept)| **is_kept).map(|((receipt, _), _)| receipt).collect();
        for receipts in kept.chunks(Q::BATCH_MAX) {
            let (queue, own) = (self.queue.clone(), receipts.to_vec());
            let task = self.changing.spawn(async move { queue.delete(&own).await });
            self.deleting.insert(task.id(), receipts.len());
        }
    }

    /// Extends the leases that have used a quarter of their time. None has used more than half.
    fn extend_leases(&mut self) {
        let (lease, now) = (self.queue.lease(), Instant::now());
        let mut receipts = Vec::new();
        for (receipt, began_at) in self.leases.iter_mut().filter(|(_, began_at)| now - *began_at >= lease / 4)
        {
            *began_at = now;
            receipts.push(receipt.clone());
        }
        self.hide(&receipts, lease);
    }

    fn hide(&mut self, receipts: &[String], time: Duration) {
        for receipts in receipts.chunks(Q::BATCH_MAX) {
            let (queue, own) = (self.queue.clone(), receipts.to_vec());
            self.changing.spawn(async move { queue.hide(&own, time).await });
        }
    }

    /// Ends the leases of all messages that were not settled, so that the next reader need not wait for them.
    async fn give_back(mut self) {
        // These calls would get the messages again, which counts towards the provider's limit of deliveries.
        self.receiving.abort_all();
        while let Some(received) = self.receiving.join_next().await {
            self.deliver(received.into_iter().flatten().flatten().collect());
        }
        // An extension that arrived later would hide them again.
        while self.changing.join_next().await.is_some() {}
        let receipts: Vec<String> = self.leases.drain(..).map(|(receipt, _)| receipt).collect();
        self.hide(&receipts, Duration::ZERO);
        while self.changing.join_next().await.is_some() {}
    }
}

fn panic_error() -> WireError {
    WireError::Lost("a call panicked".to_owned())
}
