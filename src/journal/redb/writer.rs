//! The thread that writes to the store. All waiting calls become one group of the log, so that many appends share one flush (group commit).
//!
//! Each call sees the writes of earlier calls in its group, and is answered after the flush. A refused call writes nothing and does not
//! affect others. If the group cannot be written, all its calls fail as unavailable, and the store is reopened before the next group, which
//! settles what was written. When a region of the log is full, its contents go into the tables on a separate thread while new groups are
//! written (`paced`).

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use syncline_base::telemetry::record_flush;
use syncline_base::telemetry::sample::sampled;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use super::TransactionFailure;
use super::backup::BackupView;
use super::layers::Layer;
use super::log::{LogMark, WriteAheadLog};
use super::open::SharedStore;
use super::paced::RegionFill;
use super::tables::TableBatch;
use crate::Error;

/// Maximum number of calls in one group.
const GROUP_MAX: usize = 512;

/// Approximate maximum size of a group, in bytes.
const GROUP_BYTES_MAX: usize = 8 << 20;

/// The least time between the beginnings of two groups while several callers write at once (commit delay). A fast disk would otherwise be
/// flushed for every one or two calls, and the flushes and wake-ups would fill the CPU at half of the highest rate. A caller that is alone
/// never waits, nor does anyone on a disk whose flush takes this long.
const GROUP_INTERVAL: Duration = Duration::from_millis(1);

/// The same after a group of at least [`BUSY_GROUP_MIN`] calls for which no sender waited. The node is then working off a backlog, where
/// the cost of a flush counts for more than its delay.
const BACKLOG_INTERVAL: Duration = Duration::from_millis(3);
const BUSY_GROUP_MIN: usize = 6;

/// Says who waits for a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum WriteWaiter {
    /// A sender or an operator may wait.
    Caller,
    /// Only the node's own work waits: an outcome, a letter or an attempt.
    Node,
}

/// A message to the writing thread.
pub(super) enum WriterMessage {
    /// Run a job that writes.
    Job(Box<dyn WriteJob>),
    /// Return a consistent view of the store. `None`: not possible at the moment, ask again.
    View(oneshot::Sender<Result<Option<BackupView>, Error>>),
    /// Finish the waiting jobs, then end.
    Close,
}

/// Callers that wait for a view of the store after the current group.
type ViewRequests = Vec<oneshot::Sender<Result<Option<BackupView>, Error>>>;

/// A call that writes to the store.
pub(super) trait WriteJob: Send {
    /// Returns the approximate number of bytes that it writes.
    fn weight(&self) -> usize;
    fn waiter(&self) -> WriteWaiter;
    /// Runs the call and keeps its result. An error means that the whole group must fail.
    fn run(&mut self, tables: &mut TableBatch) -> Result<(), TransactionFailure>;
    /// Sends the answer: `failure` if given, otherwise the result of `run`.
    fn answer(self: Box<Self>, failure: Option<Error>);
}

struct WriterCall<T, F> {
    weight: usize,
    waiter: WriteWaiter,
    work: Option<F>,
    outcome: Option<Result<T, Error>>,
    reply: oneshot::Sender<Result<T, Error>>,
}

/// Creates a job and the receiver of its answer.
pub(super) fn new_job<T, F>(
    weight: usize,
    waiter: WriteWaiter,
    work: F,
) -> (Box<dyn WriteJob>, oneshot::Receiver<Result<T, Error>>)
where
    T: Send + 'static,
    F: FnOnce(&mut TableBatch) -> Result<T, TransactionFailure> + Send + 'static,
{
    let (reply, answer) = oneshot::channel();
    (Box::new(WriterCall { weight, waiter, work: Some(work), outcome: None, reply }), answer)
}

impl<T: Send, F: FnOnce(&mut TableBatch) -> Result<T, TransactionFailure> + Send> WriteJob
    for WriterCall<T, F>
{
    fn weight(&self) -> usize {
        self.weight
    }

    fn waiter(&self) -> WriteWaiter {
        self.waiter
    }

    fn run(&mut self, tables: &mut TableBatch) -> Result<(), TransactionFailure> {
        let work = self.work.take().expect("a job runs once");
        self.outcome = Some(match work(tables) {
            Ok(value) => Ok(value),
            Err(TransactionFailure::Refused(error)) => Err(error),
            Err(broken) => return Err(broken),
        });
        Ok(())
    }

    fn answer(self: Box<Self>, failure: Option<Error>) {
        let outcome = match failure {
            Some(error) => Err(error),
            None => self.outcome.expect("it ran"),
        };
        // A caller that has gone away has no use for the answer.
        let _ = self.reply.send(outcome);
    }
}

/// The state of the writing thread.
pub(super) struct Writer {
    shared: Arc<SharedStore>,
    /// `None` after an error, until the store is reopened.
    log: Option<WriteAheadLog>,
    /// The thread that writes a full region of the log to the tables.
    settling: Option<JoinHandle<Result<(), TransactionFailure>>>,
    /// Sets the pace of that thread.
    fill: Arc<RegionFill>,
}

fn collect_message(
    group: &mut Vec<Box<dyn WriteJob>>,
    asking: &mut ViewRequests,
    message: WriterMessage,
    queue: &mut mpsc::Receiver<WriterMessage>,
) -> usize {
    match message {
        WriterMessage::Job(job) => {
            let weight = job.weight();
            group.push(job);
            weight
        }
        WriterMessage::View(reply) => {
            asking.push(reply);
            0
        }
        WriterMessage::Close => {
            queue.close();
            0
        }
    }
}

impl Writer {
    pub(super) fn new(shared: Arc<SharedStore>, log: WriteAheadLog) -> Self {
        Self { shared, log: Some(log), settling: None, fill: Arc::default() }
    }

    /// Runs jobs until the queue is closed. First starts to write the part of the log up to `under_way` to the tables. Returns the result
    /// of closing the store.
    pub(super) fn run(
        mut self,
        under_way: Option<LogMark>,
        queue: &mut mpsc::Receiver<WriterMessage>,
    ) -> Result<(), Error> {
        if let Some(Err(failure)) = under_way.map(|mark| self.settle(mark)) {
            tracing::error!(%failure, "log not applied to the tables; the next write tries again");
            self.log = None;
        }
        let (mut group, mut asking) = (Vec::with_capacity(GROUP_MAX), ViewRequests::new());
        let mut next_group_at = Instant::now();
        while let Some(message) = queue.blocking_recv() {
            std::thread::sleep(next_group_at.saturating_duration_since(Instant::now()));
            let mut bytes = collect_message(&mut group, &mut asking, message, queue);
            while group.len() < GROUP_MAX && bytes < GROUP_BYTES_MAX {
                let Ok(message) = queue.try_recv() else { break };
                bytes += collect_message(&mut group, &mut asking, message, queue);
            }
            if (2..GROUP_MAX).contains(&group.len()) && bytes < GROUP_BYTES_MAX {
                let is_backlog = group.len() >= BUSY_GROUP_MIN
                    && group.iter().all(|job| job.waiter() == WriteWaiter::Node);
                next_group_at = Instant::now() + if is_backlog { BACKLOG_INTERVAL } else { GROUP_INTERVAL };
            }
            self.write(&mut group);
            for reply in asking.drain(..) {
                let _ = reply.send(self.backup_view().map_err(TransactionFailure::into_error));
            }
        }
        let settled = self.wait_until_settled();
        if let Err(failure) = settled {
            tracing::error!(%failure, "log not applied to the tables; the next start tries again");
            return self.shared.shut(None);
        }
        self.shared.shut(self.log.take())
    }

    fn write(&mut self, group: &mut Vec<Box<dyn WriteJob>>) {
        let mut culprit = group.len();
        let written = catch_unwind(AssertUnwindSafe(|| self.commit(group, &mut culprit)))
            .unwrap_or_else(|panic| Err(TransactionFailure::from_panic(panic.as_ref())));
        let Err(failure) = written else {
            group.drain(..).for_each(|job| job.answer(None));
            return;
        };
        sampled!(error, "", %failure, jobs = group.len(), "group not written");
        // Reopen before answering, so that callers that replay at once read what was really written.
        self.reopen();
        for (place, job) in group.drain(..).enumerate() {
            let corrupt = place == culprit && failure.is_corrupt();
            let text = failure.to_string();
            job.answer(Some(if corrupt { Error::Corrupt(text) } else { Error::Unavailable(text) }));
        }
    }

    /// Closes and reopens the store's files, after the background write to the tables has ended.
    fn reopen(&mut self) {
        // The thread holds a reference to the database, which must be closed first.
        let _ = self.wait_until_settled();
        self.log = self.shared.reopen();
    }

    /// Runs the jobs of `group` and writes their changes. `at` is the index of the job that ran last, or `usize::MAX` once all have run.
    fn commit(&mut self, group: &mut [Box<dyn WriteJob>], at: &mut usize) -> Result<(), TransactionFailure> {
        if self.log.is_none() || !self.shared.is_open() {
            self.reopen();
        }
        let written = self.shared.read(|view| {
            let mut tables = TableBatch::new(view);
            for (place, job) in group.iter_mut().enumerate() {
                *at = place;
                job.run(&mut tables)?;
            }
            *at = usize::MAX;
            tables.finish()
        })?;
        if written.is_empty() { Ok(()) } else { self.write_group(written) }
    }

    /// Makes `group` durable, then visible.
    fn write_group(&mut self, group: Layer) -> Result<(), TransactionFailure> {
        let log = self.log.as_mut().expect("it was opened before the group ran");
        if !log.prepare(&group) {
            return self.write_large_group(&group);
        }
        if !log.has_room() {
            self.switch_region()?;
        }
        let log = self.log.as_mut().expect("switching regions keeps it");
        let began = Instant::now();
        let last = log.write()?;
        record_flush(began.elapsed());
        let (used, size) = log.measure_region();
        self.fill.set(used, size);
        self.shared.publish(group, last)
    }

    /// Writes a group that is too large for the log directly to the tables, after everything before it.
    fn write_large_group(&mut self, group: &Layer) -> Result<(), TransactionFailure> {
        self.switch_region()?;
        self.wait_until_settled()?;
        let log = self.log.as_mut().expect("switching regions keeps it");
        log.skip_group();
        let mark = LogMark { generation: log.mark().generation - 1, ..log.mark() };
        self.shared.settle_group(group, mark)
    }

    /// Continues in the other region of the log once that is free, and starts to write this one to the tables.
    fn switch_region(&mut self) -> Result<(), TransactionFailure> {
        self.wait_until_settled()?;
        let log = self.log.as_mut().expect("it was opened before the group ran");
        let mark = log.mark();
        log.switch_region();
        self.shared.freeze()?;
        self.settle(mark)
    }

    /// Returns a consistent view of the whole store. Freezes the contents of the log for it, as when a region is full. Returns `None` while
    /// an earlier part is still being written to the tables, because writers would have to wait.
    fn backup_view(&mut self) -> Result<Option<BackupView>, TransactionFailure> {
        if self.log.is_none() || self.settling.as_ref().is_some_and(|thread| !thread.is_finished()) {
            return Ok(None);
        }
        let taken = self.switch_region().and_then(|()| self.shared.backup_view());
        if taken.is_err() {
            self.reopen();
        }
        taken.map(Some)
    }

    /// Starts a thread that writes the frozen part to the tables.
    fn settle(&mut self, mark: LogMark) -> Result<(), TransactionFailure> {
        assert!(self.settling.is_none(), "regions must be applied to the tables one at a time");
        self.fill = Arc::default();
        let (shared, fill) = (self.shared.clone(), self.fill.clone());
        let work = move || {
            catch_unwind(AssertUnwindSafe(|| shared.settle_frozen(mark, &fill)))
                .unwrap_or_else(|panic| Err(TransactionFailure::from_panic(panic.as_ref())))
        };
        let thread = std::thread::Builder::new().name("journal-tables".to_owned()).spawn(work);
        self.settling = Some(
            thread.map_err(|error| TransactionFailure::Io(format!("no thread for the tables: {error}")))?,
        );
        Ok(())
    }

    /// Waits until the frozen part is in the tables.
    fn wait_until_settled(&mut self) -> Result<(), TransactionFailure> {
        let Some(thread) = self.settling.take() else { return Ok(()) };
        self.fill.hurry();
        thread.join().unwrap_or_else(|panic| Err(TransactionFailure::from_panic(panic.as_ref())))
    }
}
