//! Reads files of bank statements for a tie-out, as a node would read them.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use syncline_actors::format::statement::{self, STATEMENT_BYTES_MAX};
use syncline_actors::format::{BodyFormat, FormatKind};
use syncline_actors::money::MoneyAmount;
use syncline_actors::value::Value;
use syncline_books::{TieOutFacts, TieOutPlan};
use syncline_ingress::rehearse::files::{Rehearsal, RehearsedMessage};
use syncline_ingress::{StatementUpload, read_statement_files};
use syncline_integration::Integration;

use crate::cli::CliError;
use crate::cli::statement::read_file;

const UNBALANCED: &str =
    "A statement has no balances, so a line that the file lacks is noticed only if the ledger has it.";

/// Adds the receipts and returns of each file to the facts. Takes the company's source for CSV out of the integration.
pub(super) async fn read_files(
    integration: &mut Integration,
    plan: &TieOutPlan,
    paths: &[PathBuf],
    facts: &mut TieOutFacts,
) -> Result<(), CliError> {
    let bank = integration.sources.get(&*plan.bank).filter(|source| source.takes_only_statements());
    let format =
        bank.map_or_else(|| BodyFormat::of(FormatKind::Statement), |source| source.preset.format.clone());
    // The source of an older integration maps each row by itself.
    let is_mapped = |path: &&PathBuf| {
        let ending = path.extension().filter(|_| bank.is_none());
        ending.is_some_and(|ending| {
            ["csv", "tsv", "xlsx"].iter().any(|known| ending.eq_ignore_ascii_case(known))
        })
    };
    let (tables, others): (Vec<&PathBuf>, Vec<&PathBuf>) = paths.iter().partition(is_mapped);
    let (mut statements, mut settled) = (Vec::new(), Vec::new());
    for path in others {
        let upload = StatementUpload { content: read_file(path)?.into(), ..StatementUpload::default() };
        let (files, unread) = read_statement_files(&format, &upload, STATEMENT_BYTES_MAX);
        if let Some(first) = unread.lines.first() {
            return Err(refuse(path, &first.why).fix("`syncline statement import --preview` says more"));
        }
        settled.extend(files.iter().flat_map(|file| &file.settled).map(statement::SettledLine::to_value));
        statements.extend(files.into_iter().flat_map(|file| file.statements));
    }
    // Of a payout that several files have, the last counts, which must be the most complete.
    settled.sort_by_key(|line| line.path("record.settled.lines").and_then(Value::as_decimal));
    for line in &settled {
        let [id, record] = ["id", "record"].map(|name| line.get(name).cloned().unwrap_or_default());
        facts.add_settled_line(plan, &id.to_plain_text(), &record).map_err(CliError::input)?;
    }
    add_statements(plan, &statement::to_value(&statements), facts).map_err(CliError::input)?;
    let Some(first) = tables.first() else { return Ok(()) };
    let source = integration
        .sources
        .remove(&*plan.bank)
        .ok_or_else(|| refuse(first, &format!("there is no source `{}`", plan.bank)))?;
    let rehearsal = Rehearsal::new(source, std::mem::take(&mut integration.schemas))
        .map_err(|why| refuse(first, &why))?;
    let mut known = HashMap::new();
    for path in tables {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        for message in rehearsal.read_bytes(&name, &read_file(path)?).await.map_err(|why| {
            // The rest is advice for a node's folder.
            refuse(path, why.split(". The file was left").next().unwrap_or(&why))
        })? {
            let added = match message {
                RehearsedMessage::Sent { to, data, .. } => {
                    let id = to.split_once('/').map_or(&*to, |(_, key)| key);
                    let line = ["date", "amount"].map(|name| data.get(name).cloned());
                    if known.insert(id.to_owned(), line.clone()).is_some_and(|earlier| earlier != line) {
                        Err(format!("two rows have the id `{id}`, with different amounts or days"))
                    } else {
                        facts.add_bank_line(plan, id, &data)
                    }
                }
                RehearsedMessage::Quarantined(why) => Err(why),
            };
            added.map_err(|why| {
                refuse(path, &why)
                    .fix("correct the file; its columns are id, date, amount, currency, name and text")
            })?;
        }
    }
    facts.add_limit(UNBALANCED);
    Ok(())
}

fn refuse(path: &Path, why: &str) -> CliError {
    CliError::input(format!("cannot read {}: {why}", path.display()))
}

fn add_statements(plan: &TieOutPlan, read: &Value, facts: &mut TieOutFacts) -> Result<(), String> {
    for statement in read.get("statements").and_then(Value::as_list).unwrap_or_default() {
        for line in statement.get("lines").and_then(Value::as_list).unwrap_or_default() {
            let get = |name| line.get(name).cloned().unwrap_or_default();
            let amount = MoneyAmount::new(
                get("amount").as_decimal().unwrap_or_default(),
                &get("currency").to_plain_text(),
            )
            .map_err(|error| error.to_string())?;
            if let Some(doubt) = get("doubt").as_text() {
                facts.add_limit(&format!(
                    "A line of {} on {} is left out, because {doubt}.",
                    get("amount").to_plain_text(),
                    get("date").to_plain_text()
                ));
            } else if get("kind") != "fee".into()
                && (amount.amount.is_sign_positive() || get("kind") == "return".into())
            {
                let known = [
                    ("date", get("date")),
                    ("amount", amount.into()),
                    ("payer", get("name")),
                    ("text", get("information")),
                ];
                facts.add_bank_line(plan, &get("id").to_plain_text(), &Value::map(known))?;
            } else {
                facts.extend_statements(&get("date").to_plain_text());
            }
        }
        if statement.get("closing").is_none_or(Value::is_null) {
            facts.add_limit(UNBALANCED);
        }
        facts.extend_statements(statement.path("closing.date").and_then(Value::as_text).unwrap_or_default());
    }
    Ok(())
}
