//! Runs a plan and produces the report.

use std::io;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use tokio::runtime::{Builder, Runtime};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, sleep_until};

use super::pacer::{DueMessage, Window, pace};
use super::process::{ProcessSampler, read_open_files_max};
use super::report::{LoadReport, Measurements};
use super::schedule::LoadSchedule;
use super::tally::{Latencies, LoadTally};
use super::workers::{ConnectionShare, Workers};
use super::{Error, LoadPlan, Pace};

/// Open files that are not left for connections: standard streams, the runtimes, the file of acknowledged ids.
const FILES_RESERVED: usize = 64;

/// Runs a plan. Dropping the future ends the run soon.
///
/// # Errors
/// If the plan is invalid or the target is unreachable; then nothing was sent. Failures of single messages are counted in the
/// report.
pub async fn run(mut plan: LoadPlan) -> Result<LoadReport, Error> {
    plan.connections_max = limit_connections(&plan, read_open_files_max());
    let (due, queue) = mpsc::unbounded_channel();
    let times = due_times(&plan)?;
    let workers = Arc::new(Workers::new(&plan, queue).await?);
    let meter = ProcessSampler::new(plan.cpu_of.iter().copied().chain([std::process::id()]).collect());
    if let Some(pid) = meter.find_missing() {
        return Err(Error::NoProcess(pid));
    }

    let (go, begun) = watch::channel(None);
    let (connecting, mut connected) = mpsc::channel::<()>(1);
    let threads = plan.threads.clamp(1, plan.connections);
    let mut tallies = Vec::new();
    for index in 0..threads {
        let divide = |all: usize| all / threads + usize::from(index < all % threads);
        let share = ConnectionShare { initial: divide(plan.connections), max: divide(plan.connections_max) };
        tallies.push(start_thread(&workers, share, &begun, &connecting)?);
    }
    drop(connecting);
    let _ = connected.recv().await; // returns when every connection was tried
    let start = Instant::now();
    let until = start + plan.warm_up + plan.duration;
    let window = Window { start, measured_from: start + plan.warm_up, until, give_up: until + plan.timeout };
    go.send_replace(Some(window));
    let late = start_pacer(times, window, due, begun)?;

    sleep_until(window.measured_from).await;
    let (before, before_at) = (meter.sample_all(), Instant::now());
    let rss = if plan.series { sample_rss(&plan.cpu_of, &meter, window).await } else { Vec::new() };
    let mut total = LoadTally::default();
    for tally in tallies {
        total.add(&thread_result(tally.await)?);
    }
    let (after, after_at) = (meter.sample_all(), Instant::now());
    let late = thread_result(late.await)?;
    workers.check_acked()?;
    let sampled_for = after_at - before_at;
    Ok(LoadReport::new(&plan, &Measurements { window, tally: total, late, before, after, sampled_for, rss }))
}

/// Returns the most connections that a run may have, if the process may open `files_max` files.
fn limit_connections(plan: &LoadPlan, files_max: Option<usize>) -> usize {
    if plan.pace == Pace::Closed {
        return plan.connections;
    }
    let room = files_max.unwrap_or(usize::MAX).saturating_sub(FILES_RESERVED);
    plan.connections.max(plan.connections_max.min(room))
}

/// Returns the memory of the processes `pids` at the end of each second of the measurement; `None` while none of them runs.
async fn sample_rss(pids: &[u32], meter: &ProcessSampler, window: Window) -> Vec<Option<u64>> {
    let (mut rss, mut at) = (Vec::new(), window.measured_from);
    while at < window.until {
        at = window.until.min(at + Duration::from_secs(1));
        sleep_until(at).await;
        let samples = meter.sample_all().into_iter().filter(|sample| pids.contains(&sample.pid));
        rss.push(samples.map(|sample| sample.rss_bytes).reduce(u64::saturating_add));
    }
    rss
}

/// Returns the result of a thread, or an error if it panicked.
fn thread_result<T>(handed: Result<T, oneshot::error::RecvError>) -> Result<T, Error> {
    handed.ok().ok_or_else(|| Error::Worker("one of its threads panicked".to_owned()))
}

/// Returns the due times, starting with the warm-up; none in a closed loop.
fn due_times(plan: &LoadPlan) -> Result<Box<dyn Iterator<Item = Duration> + Send>, Error> {
    if plan.connections == 0 || plan.duration.is_zero() || plan.timeout.is_zero() {
        return Err(Error::Plan("connections, duration and time-out must be above zero".to_owned()));
    }
    let Pace::Open { rate, steps, spikes } = &plan.pace else { return Ok(Box::new(std::iter::empty())) };
    let warm_up = LoadSchedule::new(*rate, &[], &[], plan.warm_up).map_err(Error::Plan)?;
    let measured = LoadSchedule::new(*rate, steps, spikes, plan.duration).map_err(Error::Plan)?;
    let later = plan.warm_up;
    Ok(Box::new(warm_up.times().chain(measured.times().map(move |time| later + time))))
}

/// Starts a thread with its connections. The receiver gets their counts at the end.
fn start_thread(
    workers: &Arc<Workers>,
    share: ConnectionShare,
    begun: &watch::Receiver<Option<Window>>,
    connecting: &mpsc::Sender<()>,
) -> Result<oneshot::Receiver<LoadTally>, Error> {
    let failed = |error: io::Error| Error::Worker(format!("no thread could be started: {error}"));
    let runtime: Runtime = Builder::new_current_thread().enable_all().build().map_err(failed)?;
    let (done, tally) = oneshot::channel();
    let work = workers.clone().run_thread(share, begun.clone(), connecting.clone());
    thread::Builder::new()
        .name("load".to_owned())
        .spawn(move || {
            let _ = done.send(runtime.block_on(work)); // fails if the run was dropped
        })
        .map_err(failed)?;
    Ok(tally)
}

fn start_pacer(
    times: Box<dyn Iterator<Item = Duration> + Send>,
    window: Window,
    due: mpsc::UnboundedSender<DueMessage>,
    begun: watch::Receiver<Option<Window>>,
) -> Result<oneshot::Receiver<Latencies>, Error> {
    let (done, late) = oneshot::channel();
    thread::Builder::new()
        .name("load-pacer".to_owned())
        .spawn(move || {
            let _ = done.send(pace(times, window, &due, &begun));
        })
        .map_err(|error| Error::Worker(format!("no thread could be started: {error}")))?;
    Ok(late)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_open_loop_adds_connections_and_only_within_the_limit_of_open_files() {
        let open = LoadPlan::new("http://127.0.0.1:1/", "secret".to_owned().into(), "run-1");
        let limits = [None, Some(1024), Some(10)].map(|files| limit_connections(&open, files));
        assert_eq!(limits, [1000, 960, 64]);
        assert_eq!(limit_connections(&LoadPlan { pace: Pace::Closed, ..open }, None), 64);
    }

    #[test]
    fn the_warm_up_comes_before_and_spikes_count_from_its_end() {
        let spike = "3x@1s+1s".parse().expect("a spike");
        let secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw".to_owned();
        let plan = LoadPlan {
            pace: Pace::Open { rate: 10.0, steps: Vec::new(), spikes: vec![spike] },
            warm_up: Duration::from_secs(2),
            duration: Duration::from_secs(3),
            ..LoadPlan::new("http://127.0.0.1:1/", secret.into(), "run-1")
        };
        let times: Vec<Duration> = due_times(&plan).expect("the plan is right").collect();
        let within = |second| times.iter().filter(|time| time.as_secs() == second).count();
        assert_eq!([0, 1, 2, 3, 4, 5].map(within), [10, 10, 10, 30, 10, 0]);
    }
}
