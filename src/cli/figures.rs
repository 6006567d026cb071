//! `syncline processes`: counts of running instances, and figures of a period against the one before.

use std::time::Duration;

use syncline_api::{FigureReport, FigureUnit, NOW, ProcessFigure};

use super::ask::BoardArgs;
use super::client::Client;
use super::output::Printer;
use super::{CliError, show};

const EXAMPLES: &str = "\
Examples:
  # what is running, and what has waited longest
  syncline processes

  # this month against the same days of the last one
  syncline processes --month

  # a whole month against the one before, for a spreadsheet
  syncline processes --month 2026-11 -o csv

  # this week against the same days of the last one
  syncline processes --week --process order";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct ProcessesArgs {
    /// Compare the figures of a month with the one before; without a value, this month so far.
    #[arg(long, value_name = "YYYY-MM", num_args = 0..=1, default_missing_value = NOW, conflicts_with = "week")]
    month: Option<String>,
    /// Compare the figures of the week with this day with the one before; without a value, this week so far.
    #[arg(long, value_name = "YYYY-MM-DD", num_args = 0..=1, default_missing_value = NOW)]
    week: Option<String>,
    /// Only this process.
    #[arg(long, value_name = "NAME")]
    process: Option<String>,
    #[command(flatten)]
    board: BoardArgs,
}

impl ProcessesArgs {
    /// Returns true if the result is one table.
    pub(super) fn has_csv(&self) -> bool {
        self.month.is_some() || self.week.is_some()
    }

    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        if self.has_csv() {
            return self.compare(out).await;
        }
        let board = self.board.fetch().await?;
        let mut processes = board.processes;
        if let Some(name) = &self.process {
            processes.retain(|process| process.process == *name);
            if processes.is_empty() && board.as_of.is_some() {
                return Err(CliError::input(format!("there is no process `{name}`"))
                    .fix("`syncline processes` lists them"));
            }
        }
        out.print_value(&processes, |processes| show::render_processes(processes, out))
    }

    async fn compare(self, out: Printer) -> Result<(), CliError> {
        let given = [("month", &self.month), ("week", &self.week), ("process", &self.process)];
        let query: Vec<(&str, &str)> =
            given.iter().filter_map(|(name, value)| Some((*name, value.as_deref()?))).collect();
        let report: FigureReport = Client::new(&self.board.to)?.get(&["v1", "figures"], &query).await?;
        out.print_value(
            &report,
            |report| if out.is_csv() { write_csv(report, out) } else { render(report, out) },
        )
    }
}

fn write_csv(report: &FigureReport, out: Printer) -> String {
    out.render_table(&FigureReport::CSV_HEAD, report.csv_rows())
}

fn render(report: &FigureReport, out: Printer) -> String {
    let now = format!("{} to {}", report.period.first, report.period.last);
    let before = format!("{} to {}", report.before.first, report.before.last);
    let rows = report.processes.iter().flat_map(|process| {
        let figures = process.figures.iter();
        figures.map(|figure| {
            [
                process.process.clone(),
                figure.title.clone(),
                show_value(figure, true),
                show_value(figure, false),
            ]
        })
    });
    out.render_table(&["process", "figure", &now, &before], rows)
}

fn show_value(figure: &ProcessFigure, is_now: bool) -> String {
    let value = if is_now { &figure.value } else { &figure.before };
    let Some(number) = value.as_ref().and_then(serde_json::Number::as_f64) else { return "-".to_owned() };
    match figure.unit {
        FigureUnit::Count => figure.unit.format(value.as_ref()),
        FigureUnit::Share => format!("{:.1} %", number * 100.0),
        FigureUnit::Seconds => {
            let ms = Duration::try_from_secs_f64(number).unwrap_or_default().as_millis();
            let step = if number < 10.0 { 100 } else { 1_000 };
            let rounded = u64::try_from(ms / step * step).unwrap_or(u64::MAX);
            humantime::format_duration(Duration::from_millis(rounded)).to_string()
        }
    }
}
