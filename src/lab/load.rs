//! An open-loop load generator: sends signed webhooks at times that are fixed beforehand, whatever the answers, and measures each
//! latency from the time the message was due. So a server that stalls is also charged for the messages that wait meanwhile
//! ("coordinated omission", Tene, 2013). It also measures the processor time and memory of the server's processes.
//!
//! ```text
//! schedule ─► pacer (a thread) ─► queue ─► an idle connection, or a new one ─► tally ─► report
//!                                          closed loop: without a queue, as fast as the answers come
//! ```
//!
//! It runs on its own threads, one by default, with a minimal HTTP client of its own, because a server on the same machine loses
//! whatever the generator uses. The report includes the generator's own cost.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use secrecy::SecretString;

mod answer;
mod args;
mod connection;
mod pacer;
mod process;
mod report;
mod run;
mod schedule;
mod series;
mod tally;
mod traffic;
mod webhook;
mod workers;

pub use args::Args;
pub use process::Usage;
pub use report::LoadReport;
pub use run::run;
pub use schedule::{RateStep, Spike};
pub use series::LoadSecond;
pub use tally::{Percentiles, SendFailure};
pub use traffic::Distribution;

/// Default of [`LoadPlan::connections_max`]. It is below a node's default `http.connections_max`, at which the node closes idle ones.
const CONNECTIONS_MAX: usize = 1000;

/// The settings of a run.
#[derive(Debug, Clone)]
pub struct LoadPlan {
    /// The target, `http://host:port/hooks/SOURCE`, or several with commas between them, which get the messages in turn.
    /// `{key}` in a path stands for the entity's key; such a request also has its id in `Idempotency-Key`.
    pub url: String,
    /// The secret that signs requests: `whsec_` and base64.
    pub secret: SecretString,
    /// Prefix of every message id. Two runs against one store need different ones.
    pub run_id: String,
    /// Seed that fixes the entity of each message, and which messages are duplicates. The same seed sends the same messages.
    pub seed: u64,
    /// The times of the messages.
    pub pace: Pace,
    /// Duration of the measurement.
    pub duration: Duration,
    /// Duration of the warm-up before it, which is not measured.
    pub warm_up: Duration,
    /// Number of connections at the start, each with at most one request in flight.
    pub connections: usize,
    /// Open loop: when all connections are busy, more are opened, up to this number and within the limit of open files.
    pub connections_max: usize,
    /// Open loop: a message that cannot be sent within this time after it was due is never sent. Without a limit it waits until
    /// the end of the run.
    pub wait_max: Option<Duration>,
    /// Number of threads of the generator.
    pub threads: usize,
    /// Time limit for connecting, and for one request. After the end, the run waits at most that long for answers.
    pub timeout: Duration,
    /// Number of entities that receive messages.
    pub entities: u32,
    /// Distribution of the messages over the entities.
    pub distribution: Distribution,
    /// Share of messages that repeat an earlier one, 0 to 1.
    pub duplicates: f64,
    /// Processes whose processor time and memory are measured.
    pub cpu_of: Vec<u32>,
    /// File that gets a line `ID<TAB>KEY` for every 2xx answer, written before the connection sends its next message. Duplicates
    /// get a line too.
    pub acked: Option<PathBuf>,
    /// True if the report also has the results of each second.
    pub series: bool,
}

/// The pacing of messages.
#[derive(Debug, Clone, PartialEq)]
pub enum Pace {
    /// Open loop: at times that do not depend on the answers.
    Open {
        /// Messages per second.
        rate: f64,
        /// Changes of the rate.
        steps: Vec<RateStep>,
        /// Temporary multiples of the rate.
        spikes: Vec<Spike>,
    },
    /// Closed loop: each connection sends the next message after the last answer. Measures the highest throughput; the latencies
    /// leave out the time that a real sender would have waited.
    Closed,
}

/// The reasons why there is no report.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A setting is invalid. Nothing was sent.
    #[error("{0}")]
    Plan(String),
    /// The target is not a plain HTTP address. Nothing was sent.
    #[error("{0:?} is not a plain HTTP address; write e.g. http://127.0.0.1:7171/hooks/load")]
    Url(String),
    /// The secret cannot sign. Nothing was sent.
    #[error("the secret cannot be used: {0}; write `whsec_` and 24 to 64 bytes in base64")]
    Secret(String),
    /// The reference to the secret cannot be resolved. Nothing was sent.
    #[error("no secret to sign with")]
    NoSecret(#[from] syncline_base::secret::Error),
    /// The run id cannot be part of a message id. Nothing was sent.
    #[error("{0:?} is not a run id; write 1 to 64 letters, digits, `-` and `_`")]
    RunId(String),
    /// Nothing listens at the target. Nothing was sent.
    #[error("cannot connect to {0}: {1}; is it running there?")]
    Unreachable(String, #[source] io::Error),
    /// A process to measure does not exist. Nothing was sent.
    #[error("there is no process {0} to measure; check the ids given with `--cpu-of`")]
    NoProcess(u32),
    /// The file for acknowledged ids cannot be written. Messages may have been sent.
    #[error("cannot write the acknowledged ids to {0}: {1}")]
    Acked(PathBuf, #[source] io::Error),
    /// A thread of the generator could not be started, or panicked. There is no result.
    #[error("the generator failed: {0}")]
    Worker(String),
}

impl LoadPlan {
    /// Returns a plan for 2,000 messages per second to 10,000 entities, for ten seconds, over 64 connections or more.
    pub fn new(url: impl Into<String>, secret: SecretString, run_id: impl Into<String>) -> Self {
        Self {
            url: url.into(),
            secret,
            run_id: run_id.into(),
            seed: 1,
            pace: Pace::Open { rate: 2000.0, steps: Vec::new(), spikes: Vec::new() },
            duration: Duration::from_secs(10),
            warm_up: Duration::ZERO,
            connections: 64,
            connections_max: CONNECTIONS_MAX,
            wait_max: None,
            threads: 1,
            timeout: Duration::from_secs(10),
            entities: 10_000,
            distribution: Distribution::Uniform,
            duplicates: 0.0,
            cpu_of: Vec::new(),
            acked: None,
            series: false,
        }
    }
}

/// Converts a count to `f64`.
#[expect(clippy::cast_precision_loss, reason = "counts and nanoseconds stay far below 2^53")]
fn to_f64(count: u64) -> f64 {
    count as f64
}

/// Divides, or returns zero if the divisor is zero.
fn ratio(what: f64, by: f64) -> f64 {
    if by > 0.0 { what / by } else { 0.0 }
}
