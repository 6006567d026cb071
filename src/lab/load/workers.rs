//! The connections of the generator's threads: they send the messages and record the results.

use std::fs::File;
use std::io::{self, Write as _};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use syncline_base::clock::{Clock as _, SystemClock};
use tokio::net::TcpStream;
use tokio::sync::{mpsc, watch};
use tokio::task::{JoinError, JoinSet};
use tokio::time::{Instant, sleep, timeout};

use super::connection::Connection;
use super::pacer::{DueMessage, Window};
use super::tally::{LoadTally, SendFailure, SendOutcome};
use super::traffic::{LoadMessage, Traffic};
use super::webhook::{LoadTarget, WebhookBuilder};
use super::{Error, LoadPlan, Pace};

/// Pause after a refused connection, so that a dead server is not called in a tight loop.
const RECONNECT_AFTER: Duration = Duration::from_millis(10);

/// The state shared by all connections.
#[derive(Debug)]
pub(super) struct Workers {
    /// At least one.
    targets: Vec<(SocketAddr, WebhookBuilder)>,
    /// Number of connections that the threads have created before the start.
    created: AtomicUsize,
    timeout: Duration,
    wait_max: Option<Duration>,
    is_open: bool,
    has_series: bool,
    traffic: Traffic,
    acked: Option<AckedFile>,
    /// Closed loop: the index of the next message.
    next: AtomicU64,
    /// Open loop: the messages that are due. The threads take turns.
    queue: tokio::sync::Mutex<mpsc::UnboundedReceiver<DueMessage>>,
}

/// The number of connections of one thread.
#[derive(Debug, Clone, Copy)]
pub(super) struct ConnectionShare {
    /// Opened before the run starts.
    pub(super) initial: usize,
    /// The most in an open loop; at least `initial`.
    pub(super) max: usize,
}

/// The state shared by the connections of one thread.
#[derive(Debug)]
struct LoadThread {
    workers: Arc<Workers>,
    window: Window,
    /// The run ends when the sender is dropped.
    begun: watch::Receiver<Option<Window>>,
    tally: Mutex<LoadTally>,
}

/// The file of acknowledged ids.
#[derive(Debug)]
struct AckedFile {
    path: PathBuf,
    file: File,
    failed: Mutex<Option<io::Error>>,
}

impl Workers {
    /// Checks the settings, and that something listens at each target.
    pub(super) async fn new(
        plan: &LoadPlan,
        queue: mpsc::UnboundedReceiver<DueMessage>,
    ) -> Result<Self, Error> {
        let mut targets = Vec::new();
        for target in LoadTarget::parse_all(&plan.url)? {
            let unreachable = |error| Error::Unreachable(target.authority.clone(), error);
            let probe = timeout(plan.timeout, TcpStream::connect(&target.authority)).await;
            let probe = probe.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into())).map_err(unreachable)?;
            let address = probe.peer_addr().map_err(unreachable)?;
            targets.push((address, WebhookBuilder::new(target, &plan.secret, plan.run_id.clone())?));
        }
        let traffic = Traffic::new(plan.seed, plan.entities, plan.distribution, plan.duplicates);
        let traffic = traffic.map_err(Error::Plan)?;
        let acked = plan.acked.clone().map(|path| match File::create(&path) {
            Ok(file) => Ok(AckedFile { path, file, failed: Mutex::new(None) }),
            Err(error) => Err(Error::Acked(path, error)),
        });
        let (next, queue) = (AtomicU64::new(0), tokio::sync::Mutex::new(queue));
        let is_open = plan.pace != Pace::Closed;
        Ok(Self {
            targets,
            created: AtomicUsize::new(0),
            timeout: plan.timeout,
            wait_max: plan.wait_max,
            is_open,
            has_series: plan.series,
            traffic,
            acked: acked.transpose()?,
            next,
            queue,
        })
    }

    /// Runs the connections of one thread until the end of the run, and returns their counts. Drops `connecting` after the first
    /// attempts to connect. The run starts when `begun` has a window, and ends when its sender is dropped.
    pub(super) async fn run_thread(
        self: Arc<Self>,
        share: ConnectionShare,
        mut begun: watch::Receiver<Option<Window>>,
        connecting: mpsc::Sender<()>,
    ) -> LoadTally {
        let mut opening = JoinSet::new();
        for _ in 0..share.initial {
            let target = self.created.fetch_add(1, Ordering::Relaxed) % self.targets.len();
            let mut connection = self.create_connection(target);
            opening.spawn(async move {
                let _ = connection.connect().await; // on failure the first message tries again
                connection
            });
        }
        let connections = opening.join_all().await;
        drop(connecting);
        let window = begun.wait_for(Option::is_some).await.ok().and_then(|window| *window);
        let Some(window) = window else { return LoadTally::default() };
        let thread = Arc::new(LoadThread { workers: self, window, begun, tally: Mutex::default() });
        let connections = if thread.workers.is_open {
            // As a task it takes turns with the connections, so it does not add new ones while answers wait to be read.
            expect_finished(tokio::spawn(thread.clone().run_open_loop(connections, share.max)).await)
        } else {
            let mut loops = JoinSet::new();
            for connection in connections {
                loops.spawn(thread.clone().run_closed_loop(connection));
            }
            loops.join_all().await
        };
        let mut tally = lock(&thread.tally).clone();
        tally.connections = connections.len();
        tally.reconnects = connections.iter().map(|connection| connection.made.saturating_sub(1)).sum();
        tally
    }

    fn create_connection(&self, target: usize) -> Connection {
        Connection::new(target, self.targets[target].0, self.timeout)
    }

    /// Open loop: waits for the next message that is due, or returns `None` after the last one.
    async fn next_due(&self) -> Option<DueMessage> {
        self.queue.lock().await.recv().await
    }

    /// Closed loop: returns the next message, which is due now, or `None` when the run is over.
    fn next_now(&self, window: Window) -> Option<DueMessage> {
        let at = Instant::now();
        let place = self.next.fetch_add(1, Ordering::Relaxed);
        (at < window.until).then_some(DueMessage { place, at, is_measured: at >= window.measured_from })
    }

    /// Returns an error if an acknowledged id could not be written.
    pub(super) fn check_acked(&self) -> Result<(), Error> {
        let Some(acked) = &self.acked else { return Ok(()) };
        lock(&acked.failed).take().map_or(Ok(()), |error| Err(Error::Acked(acked.path.clone(), error)))
    }
}

impl LoadThread {
    /// Sends each message when it is due, on an idle connection or on a new one, and returns all connections at the end. Takes the
    /// connection that was used last, so that those added in a spike stay idle afterwards. The targets take turns, unless no
    /// connection can be added and only another target has an idle one.
    async fn run_open_loop(self: Arc<Self>, initial: Vec<Connection>, max: usize) -> Vec<Connection> {
        let (mut count, mut target) = (initial.len(), 0);
        let mut idle: Vec<Vec<Connection>> = self.workers.targets.iter().map(|_| Vec::new()).collect();
        for connection in initial {
            idle[connection.target].push(connection);
        }
        let mut busy: JoinSet<Connection> = JoinSet::new();
        while self.begun.has_changed().is_ok() {
            let Some(due) = self.workers.next_due().await else { break };
            while let Some(connection) = busy.try_join_next().map(expect_finished) {
                idle[connection.target].push(connection);
            }
            if busy.len() >= max {
                lock(&self.tally).was_full |= due.is_measured;
                if let Some(connection) = busy.join_next().await.map(expect_finished) {
                    idle[connection.target].push(connection);
                }
            }
            let now = Instant::now();
            if now >= self.window.give_up || self.workers.wait_max.is_some_and(|most| now - due.at > most) {
                self.record(due, false, SendOutcome::Unsent, None, now);
                continue;
            }
            target = (target + 1) % idle.len();
            let mut found = idle[target].pop();
            if found.is_none() && count >= max {
                found = idle.iter_mut().find_map(Vec::pop);
            }
            count += usize::from(found.is_none());
            let mut connection = found.unwrap_or_else(|| self.workers.create_connection(target));
            let thread = self.clone();
            busy.spawn(async move {
                thread.send(due, &mut connection).await;
                connection
            });
        }
        let rest = busy.join_all().await;
        idle.into_iter().flatten().chain(rest).collect()
    }

    /// Sends one message after the other on one connection, and returns it at the end.
    async fn run_closed_loop(self: Arc<Self>, mut connection: Connection) -> Connection {
        while self.begun.has_changed().is_ok() {
            let Some(due) = self.workers.next_now(self.window) else { break };
            self.send(due, &mut connection).await;
        }
        connection
    }

    async fn send(&self, due: DueMessage, connection: &mut Connection) {
        let workers = &self.workers;
        let message = workers.traffic.message_at(due.place);
        let (_, webhook) = &workers.targets[connection.target];
        let request = webhook.build_request(&message, SystemClock.now().0);
        let request = request.expect("the id is set and the secret always valid");
        let sent = Instant::now();
        let end = connection.send(&request).await;
        let ended = Instant::now();
        if let (Some(acked), SendOutcome::Answered(200..300)) = (&workers.acked, end) {
            acked.write(&webhook.id(message.number), &message);
        }
        self.record(due, message.number != due.place, end, Some(sent), ended);
        if end == SendOutcome::Failed(SendFailure::Connect) {
            sleep(RECONNECT_AFTER).await;
        }
    }

    /// Records a message. Those of the warm-up are only counted.
    fn record(&self, due: DueMessage, again: bool, end: SendOutcome, sent: Option<Instant>, ended: Instant) {
        let mut tally = lock(&self.tally);
        if !due.is_measured {
            tally.warm_up += 1;
            return;
        }
        let intended = if self.workers.is_open { due.at } else { sent.unwrap_or(due.at) };
        tally.duplicates += u64::from(again);
        tally.record(end, intended, sent, ended);
        if self.workers.has_series {
            tally.series.record((due.at - self.window.measured_from).as_secs(), end, ended - intended);
        }
    }
}

/// Returns the result of a task. If the task panicked, so does its thread, and the run ends with an error.
fn expect_finished<T>(result: Result<T, JoinError>) -> T {
    result.expect("no task of the generator panics or is aborted")
}

impl AckedFile {
    /// Writes the whole line with one system call, so that readers of the growing file never see half a line.
    fn write(&self, id: &str, message: &LoadMessage) {
        let line = format!("{id}\t{}\n", message.key);
        if let Err(error) = (&self.file).write_all(line.as_bytes()) {
            lock(&self.failed).get_or_insert(error);
        }
    }
}

/// Ignores poisoning: every change is complete, even after a panic.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}
