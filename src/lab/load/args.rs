//! The command-line arguments of `syncline load`.

use std::path::PathBuf;
use std::time::Duration;

use syncline_base::clock::{Clock as _, SystemClock};
use syncline_base::secret::SecretRef;

use super::{CONNECTIONS_MAX, Distribution, Error, LoadPlan, LoadReport, Pace, RateStep, Spike, run};

/// Send signed webhooks at a fixed rate and measure each latency from the time the message was due.
#[derive(Debug, Clone, clap::Args)]
pub struct Args {
    /// Target of the webhooks, or several with commas between them. `{key}` in a path stands for the entity's key.
    #[arg(default_value = "http://127.0.0.1:7171/hooks/load")]
    pub url: String,
    /// The source's secret, as a reference: `env:NAME` or `file:/path`. It contains `whsec_` and base64.
    #[arg(long, value_name = "REF", default_value = "env:SYNCLINE_LOAD_SECRET")]
    pub secret: SecretRef,
    /// Messages per second.
    #[arg(long, default_value_t = 2000.0)]
    pub rate: f64,
    /// Change the rate at some time, e.g. `4000@20s`. May be repeated.
    #[arg(long, value_name = "RATE@AT", conflicts_with = "closed")]
    pub step: Vec<RateStep>,
    /// Multiply the rate for some time, e.g. `5x@10s+5s`. May be repeated.
    #[arg(long, value_name = "FACTORx@AT+LENGTH", conflicts_with = "closed")]
    pub spike: Vec<Spike>,
    /// Send the next message after the last answer instead of at a fixed rate; measures the highest throughput.
    #[arg(long, conflicts_with = "rate")]
    pub closed: bool,
    /// Duration of the measurement.
    #[arg(long, default_value = "10s", value_parser = humantime::parse_duration)]
    pub duration: Duration,
    /// Duration of the warm-up before it, which is not measured.
    #[arg(long, default_value = "0s", value_parser = humantime::parse_duration)]
    pub warm_up: Duration,
    /// Number of connections at the start, each with at most one request in flight.
    #[arg(long, default_value_t = 64)]
    pub connections: usize,
    /// When all connections are busy, open more, up to this number and within the limit of open files.
    #[arg(long, default_value_t = CONNECTIONS_MAX, conflicts_with = "closed")]
    pub connections_max: usize,
    /// Give up a message that cannot be sent within this time after it was due, and count it as never sent.
    #[arg(long, value_parser = humantime::parse_duration, conflicts_with = "closed")]
    pub wait_max: Option<Duration>,
    /// Number of threads of the generator. On the same machine, more threads take more from the target.
    #[arg(long, default_value_t = 1)]
    pub threads: usize,
    /// Time limit for connecting, and for one request.
    #[arg(long, default_value = "10s", value_parser = humantime::parse_duration)]
    pub timeout: Duration,
    /// Number of entities that receive messages.
    #[arg(long, default_value_t = 10_000)]
    pub entities: u32,
    /// Distribution of the messages over the entities: `uniform` or `zipf:EXPONENT`.
    #[arg(long, default_value = "uniform")]
    pub distribution: Distribution,
    /// Share of messages that repeat an earlier one, 0 to 1.
    #[arg(long, default_value_t = 0.0)]
    pub duplicates: f64,
    /// Measure the processor time and memory of these processes.
    #[arg(long, value_name = "PID", value_delimiter = ',')]
    pub cpu_of: Vec<u32>,
    /// Write a line `ID<TAB>KEY` to this file for every 2xx answer.
    #[arg(long, value_name = "FILE")]
    pub acked: Option<PathBuf>,
    /// Also report the results of each second.
    #[arg(long)]
    pub series: bool,
    /// Prefix of every message id; derived from the time by default.
    #[arg(long)]
    pub run_id: Option<String>,
    /// Seed that fixes the entity of each message, and which messages are duplicates.
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
}

impl Args {
    /// Returns the settings of the run. Reads the secret.
    ///
    /// # Errors
    /// If the reference to the secret cannot be resolved.
    pub fn plan(&self) -> Result<LoadPlan, Error> {
        let run_id = self.run_id.clone().unwrap_or_else(|| format!("load-{:x}", SystemClock.now().0));
        let pace = if self.closed {
            Pace::Closed
        } else {
            Pace::Open { rate: self.rate, steps: self.step.clone(), spikes: self.spike.clone() }
        };
        Ok(LoadPlan {
            url: self.url.clone(),
            secret: self.secret.resolve()?,
            run_id,
            seed: self.seed,
            pace,
            duration: self.duration,
            warm_up: self.warm_up,
            connections: self.connections,
            connections_max: self.connections_max,
            wait_max: self.wait_max,
            threads: self.threads,
            timeout: self.timeout,
            entities: self.entities,
            distribution: self.distribution,
            duplicates: self.duplicates,
            cpu_of: self.cpu_of.clone(),
            acked: self.acked.clone(),
            series: self.series,
        })
    }

    /// Runs the generator.
    ///
    /// # Errors
    /// As for [`run`].
    pub async fn execute(&self) -> Result<LoadReport, Error> {
        run(self.plan()?).await
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::*;

    #[derive(Debug, clap::Parser)]
    struct Typed {
        #[command(flatten)]
        args: Args,
    }

    fn typed(words: &str) -> Result<Args, clap::Error> {
        Ok(Typed::try_parse_from(std::iter::once("load").chain(words.split_whitespace()))?.args)
    }

    #[test]
    fn without_arguments_it_is_two_thousand_a_second_for_ten_seconds() {
        let args = typed("").expect("nothing is required");
        assert!(!args.closed && (args.rate - 2000.0).abs() < 1e-9);
        assert_eq!(args.duration, Duration::from_secs(10));
    }

    #[test]
    fn what_is_typed_is_planned() {
        // The secret is read when the plan is made, so use any file of this repository.
        let words = "--secret file:Cargo.toml --spike 5x@10s+5s --step 4000@20s --distribution zipf:1.1 --duplicates 0.01 \
                     --cpu-of 1,2 --run-id a --acked ids.txt";
        let plan = typed(words).expect("it is right").plan().expect("the file is there");
        let Pace::Open { steps, spikes, .. } = &plan.pace else { panic!("{:?}", plan.pace) };
        assert_eq!((steps.len(), spikes.len()), (1, 1));
        assert_eq!((plan.cpu_of, plan.distribution), (vec![1, 2], Distribution::Zipf(1.1)));
        let closed = typed("--closed --secret file:Cargo.toml").expect("it is right").plan();
        assert_eq!(closed.expect("the file is there").pace, Pace::Closed);
    }

    #[test]
    fn what_makes_no_sense_is_refused_with_an_example() {
        for (words, told) in [
            ("--spike 5@10s", "5x@10s+5s"),
            ("--step 5", "4000@20s"),
            ("--distribution normal", "zipf:1.1"),
            ("--closed --rate 5", "cannot be used with"),
            ("--secret whsec_abc", "env:NAME"),
        ] {
            let error = typed(words).expect_err(words).to_string();
            assert!(error.contains(told), "{words}: {error}");
        }
    }
}
