//! `syncline eval`: evaluates an expression on a stored record or message, or on JSON files.

use std::io::Read as _;
use std::path::{Path, PathBuf};

use syncline_actors::rehearse::eval::EvalContext;
use syncline_actors::value::Value;
use syncline_api::{Diagnosis, EvalRequest, EvaluatedPart, Evaluation};
use syncline_base::clock::{Clock as _, SystemClock};

use super::client::{Client, NodeOptions, split_id};
use super::output::{Printer, quote_for_shell, wrap};
use super::paint::Style;
use super::{CliError, config_dir, diff, json};

/// Maximum size of a JSON file, in bytes.
const FILE_MAX: usize = 16 << 20;

/// The width within which a part and its value share a line.
const WIDTH: usize = 80;

const EXAMPLES: &str = "\
Examples:
  # why the record has stopped, with the values of the failed expression
  syncline eval --on order/SO-1001

  syncline eval 'size(order.lines)' --on order/SO-1001
  syncline eval result --on order/SO-1001 --entry 3
  syncline eval 'body.customer.phone' --on quarantine/mapping:5f2c…
  syncline eval 'body.data.email.lowerAscii()' --file request.json

The exit code is 1 if the expression has no value.";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    /// The expression. Without it, the one on which the record has stopped.
    #[arg(required_unless_present = "on", allow_hyphen_values = true)]
    expression: Option<String>,
    /// A record, a quarantined message, or one of their exceptions.
    #[arg(long, value_name = "ID")]
    on: Option<String>,
    /// Take the message of this journal entry, and the record as it was then.
    #[arg(long, value_name = "NUMBER", requires_all = ["on", "expression"])]
    entry: Option<u64>,
    /// Evaluate on unmasked data, for this reason. Only for admins; saved in the audit trail.
    #[arg(long, value_name = "REASON", requires_all = ["on", "expression"])]
    reveal: Option<String>,
    /// Needs no node: a JSON file as the variable `body`, or as NAME. May be repeated.
    #[arg(long, value_name = "[NAME=]FILE", conflicts_with = "on")]
    file: Vec<String>,
    /// Without --on: the integration whose functions, settings and tables are used. Default: `config`, if there is one.
    #[arg(long, value_name = "DIR", conflicts_with = "on")]
    config_dir: Option<PathBuf>,
    #[command(flatten)]
    to: NodeOptions,
}

pub(super) async fn run(args: Args, out: Printer) -> Result<(), CliError> {
    let evaluation = match (args.on, args.expression) {
        (Some(id), None) => {
            let found = fetch_diagnosis(&Client::new(&args.to)?, &id).await?;
            if found.exception.is_none() {
                let why = format!("{id} has no open exception, so no expression has failed");
                return Err(CliError::input(why).fix("name the expression to evaluate"));
            }
            return out.print_value(&found, |found| {
                format!("{}\n\n{}", wrap(&found.summary, 0), render_diagnosis(found, out))
            });
        }
        (Some(id), Some(expression)) => {
            let (entity, exception) = split_exception(&id);
            split_id(entity)?;
            let ask = EvalRequest {
                entity: entity.to_owned(),
                expression,
                exception,
                entry: args.entry,
                reveal: args.reveal,
            };
            Client::new(&args.to)?.post(&["v1", "eval"], &ask).await?
        }
        (None, expression) => evaluate_files(&expression.unwrap_or_default(), &args.file, args.config_dir)?,
    };
    out.print_value(&evaluation, |evaluation| render(evaluation, out))?;
    if evaluation.result.has_failed { Err(CliError::Reported) } else { Ok(()) }
}

/// Splits `kind/key#number`. An id without a number names only the record.
fn split_exception(id: &str) -> (&str, Option<u64>) {
    let split = id.rsplit_once('#').and_then(|(entity, number)| Some((entity, Some(number.parse().ok()?))));
    split.unwrap_or((id, None))
}

/// Asks the node about an exception, or about the one that stops a record.
pub(super) async fn fetch_diagnosis(client: &Client, id: &str) -> Result<Diagnosis, CliError> {
    let (entity, number) = split_exception(id);
    let ((kind, key), number) = (split_id(entity)?, number.map(|number| number.to_string()));
    let query: Vec<_> = number.iter().map(|number| ("exception", number.as_str())).collect();
    client.get(&["v1", "entities", kind, key, "diagnosis"], &query).await
}

fn evaluate_files(
    expression: &str,
    files: &[String],
    directory: Option<PathBuf>,
) -> Result<Evaluation, CliError> {
    let mut context = EvalContext::default();
    if let Some(directory) = directory.or_else(|| Some(config_dir()).filter(|usual| usual.is_dir())) {
        context.tables = diff::load(&directory)?.tables;
    }
    for file in files {
        let is_name = |name: &str| {
            !name.is_empty() && name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
        };
        let (name, path) = file.split_once('=').filter(|(name, _)| is_name(name)).unwrap_or(("body", file));
        if context.variables.iter().any(|(known, _)| known == name) {
            return Err(
                CliError::input(format!("two files are called `{name}`")).fix("name each: --file data=FILE")
            );
        }
        context.variables.push((name.to_owned(), read_json(Path::new(path))?));
    }
    context.variables.insert(0, ("now".to_owned(), Value::from(SystemClock.now().to_string())));
    let whole = context.evaluate(expression).map_err(CliError::input)?;
    let parts = context.evaluate_parts(expression).into_iter();
    Ok(Evaluation {
        about: files.join(", "),
        variables: context.variables.iter().map(|(name, _)| name.clone()).collect(),
        parts: parts.map(|part| EvaluatedPart::of_part(part.text, part.value)).collect(),
        result: EvaluatedPart::of_whole(whole.text, whole.value),
    })
}

fn read_json(path: &Path) -> Result<Value, CliError> {
    let mut bytes = Vec::new();
    let read =
        std::fs::File::open(path).and_then(|file| file.take(FILE_MAX as u64 + 1).read_to_end(&mut bytes));
    read.map_err(|error| CliError::input(format!("cannot read {}: {error}", path.display())))?;
    Value::from_json(&bytes, FILE_MAX)
        .map_err(|error| CliError::input(format!("{}: {error}", path.display())))
}

fn render(evaluation: &Evaluation, out: Printer) -> String {
    let result = &evaluation.result;
    let value = match &result.value {
        _ if result.has_failed => out.paint(Style::Bad, &wrap(&format!("no value: {}", result.summary), 0)),
        Some(value) if value.get() != result.summary => json::indent(value.get()),
        _ => result.summary.clone(),
    };
    let about = Some(&evaluation.about).filter(|about| !about.is_empty());
    let about = about.map(|about| out.paint(Style::Dim, &wrap(&format!("On {about}:"), 0)));
    let parts = Some(render_parts(&evaluation.parts.iter().collect::<Vec<_>>(), out))
        .filter(|parts| !parts.is_empty());
    about.into_iter().chain(parts).chain([value]).collect::<Vec<_>>().join("\n\n")
}

/// Renders each part with its value beside it, or below it where both do not fit.
fn render_parts(parts: &[&EvaluatedPart], out: Printer) -> String {
    let widths = parts.iter().map(|part| part.expression.chars().count());
    let width = widths.filter(|width| *width <= WIDTH / 2).max().unwrap_or(0);
    let render = |part: &&EvaluatedPart| {
        let paint = |text: &str| if part.has_failed { out.paint(Style::Bad, text) } else { text.to_owned() };
        let (text, length) = (&part.expression, part.summary.chars().count());
        if text.chars().count() <= width && width + length + 4 <= WIDTH {
            format!("  {text:width$}  {}", paint(&part.summary))
        } else if length + 6 <= WIDTH {
            format!("  {text}\n      {}", paint(&part.summary))
        } else {
            format!("  {text}\n{}", paint(&wrap(&part.summary, 6)))
        }
    };
    parts.iter().map(render).collect::<Vec<_>>().join("\n")
}

/// Renders the place of the failed expression, its parts, and the offer of a newer version. Empty if there is none of them.
pub(super) fn render_diagnosis(found: &Diagnosis, out: Printer) -> String {
    let mut paragraphs = Vec::new();
    if let Some(source) = &found.source {
        let lines = (source.first..).zip(&source.lines).map(|(number, line)| {
            format!("{} {number:3} | {line}", if number == source.line { '>' } else { ' ' })
                .trim_end()
                .to_owned()
        });
        let place = out.paint(Style::Bold, &format!("{}:{}", source.file, source.line));
        paragraphs.push([place].into_iter().chain(lines).collect::<Vec<_>>().join("\n"));
    }
    if let Some(evaluation) = &found.evaluation {
        paragraphs.push(render_parts(
            &evaluation.parts.iter().chain([&evaluation.result]).collect::<Vec<_>>(),
            out,
        ));
    }
    if let Some(offer) = &found.offer {
        let mut lines =
            vec![out.paint(if offer.is_fixed { Style::Good } else { Style::Odd }, &offer.title())];
        lines.extend(found.changes.iter().map(|line| format!("  {line}")));
        lines.extend(offer.obstacles.iter().map(|why| wrap(why, 2)));
        if offer.obstacles.is_empty() {
            lines.push(wrap(&offer.describe_next(), 2));
            lines.push(format!(
                "  syncline exceptions retry {} --newest --reason …",
                quote_for_shell(&offer.exception)
            ));
        }
        paragraphs.push(lines.join("\n"));
    }
    paragraphs.join("\n\n")
}
