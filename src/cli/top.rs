//! `top`: shows what a node does right now, from its metrics.

mod render;

use std::io::IsTerminal as _;
use std::time::Duration;

use syncline_base::telemetry::scrape::{Scrape, TopView};
use syncline_base::terminal;
use tokio::time::{Instant, sleep};

use super::CliError;
use super::client::{Client, NodeOptions};
use super::output::Printer;
use super::run::wait_for_stop;
use render::render_view;

/// The shortest interval. A node counts its open exceptions for each scrape, so scrapes are not free.
const INTERVAL_MIN: Duration = Duration::from_millis(100);

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// Print one view with all rows, and exit. This is the default with `--json`, or if the output is not a terminal.
    #[arg(long)]
    once: bool,
    /// Time between two views. Rates and latencies cover this time.
    #[arg(long, value_name = "DURATION", default_value = "2s", value_parser = humantime::parse_duration)]
    interval: Duration,
    #[command(flatten)]
    to: NodeOptions,
}

pub(super) async fn run(args: Args, out: Printer) -> Result<(), CliError> {
    if args.interval < INTERVAL_MIN {
        return Err(CliError::input("the interval is too short").fix("write --interval 100ms, or more"));
    }
    let client = Client::new(&args.to)?;
    let can_redraw =
        std::io::stdout().is_terminal() && std::env::var_os("TERM").unwrap_or_default() != "dumb";
    if args.once || out.is_json() || !can_redraw {
        let mut last = fetch_scrape(&client).await?;
        let view = fetch_next_view(&client, &mut last, args.interval).await?;
        let columns = terminal::measure().map_or(usize::MAX, |(columns, _)| columns);
        return out.print_report(&view, |view| render_view(view, out, columns, usize::MAX));
    }
    tokio::select! {
        // The line break puts the shell's prompt below the echo of Ctrl-C.
        stopped = wait_for_stop() => stopped.and_then(|()| out.print_text("")),
        failed = watch(&client, args.interval, out) => failed,
    }
}

/// Redraws the view for ever. Only the first scrape must succeed: later failures are shown until the node answers again.
async fn watch(client: &Client, interval: Duration, out: Printer) -> Result<(), CliError> {
    let mut last = fetch_scrape(client).await?;
    out.redraw(&format!("Measuring for {}. Ctrl-C to quit.", humantime::format_duration(interval)))?;
    loop {
        let text = match fetch_next_view(client, &mut last, interval).await {
            Ok(view) => {
                let (columns, rows) = terminal::measure().unwrap_or((80, 24));
                // The last row is for the cursor.
                render_view(&view, out, columns, rows.saturating_sub(1))
            }
            Err(failure) => {
                let why = failure.explanation().map_or_default(ToString::to_string);
                format!("Waiting for the node. Ctrl-C to quit.\n{why}")
            }
        };
        out.redraw(&text)?;
    }
}

/// Waits for `interval`, then compares a new scrape with `last` and replaces it.
async fn fetch_next_view(
    client: &Client,
    last: &mut (Scrape, Instant),
    interval: Duration,
) -> Result<TopView, CliError> {
    sleep(interval).await;
    let next = fetch_scrape(client).await?;
    let view = TopView::compare(&last.0, &next.0, next.1.duration_since(last.1));
    *last = next;
    Ok(view)
}

/// Returns the node's metrics with the time of their arrival.
async fn fetch_scrape(client: &Client) -> Result<(Scrape, Instant), CliError> {
    let text = client.get_text(&["metrics"]).await?;
    let arrived_at = Instant::now();
    let scrape = Scrape::parse(&text).ok_or_else(|| {
        CliError::refusal("the answer has no metrics of a node")
            .fix("check that --node is the address of a node")
    })?;
    Ok((scrape, arrived_at))
}
