//! Reads files of bank statements for a tie-out, as a node would read them.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use syncline_actors::format::{BodyFormat, FormatKind};
use syncline_actors::money::MoneyAmount;
use syncline_actors::value::Value;
use syncline_books::{TieOutFacts, TieOutPlan};
use syncline_ingress::rehearse::files::{Rehearsal, RehearsedMessage};
use syncline_integration::Integration;

use crate::cli::CliError;

/// Maximum size of a file in bytes.
const FILE_MAX: u64 = 256 << 20;

/// Adds the receipts and returns of each file to the facts. Takes the company's source for CSV out of the integration.
pub(super) async fn read_files(
    integration: &mut Integration,
    plan: &TieOutPlan,
    paths: &[PathBuf],
    facts: &mut TieOutFacts,
) -> Result<(), CliError> {
    let (tables, others): (Vec<&PathBuf>, Vec<&PathBuf>) = paths.iter().partition(|path| {
        path.extension().is_some_and(|ending| {
            ["csv", "tsv", "xlsx"].iter().any(|known| ending.eq_ignore_ascii_case(known))
        })
    });
    for path in others {
        add_statements(plan, &read_file(path)?, facts)
            .map_err(|why| refuse(path, &why).fix("it must be camt or MT940, or have the ending .csv"))?;
    }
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
    facts.add_limit("A statement as CSV has no balances, so a line that the file lacks is noticed only if the ledger has it.");
    Ok(())
}

fn refuse(path: &Path, why: &str) -> CliError {
    CliError::input(format!("cannot read {}: {why}", path.display()))
}

fn read_file(path: &Path) -> Result<Vec<u8>, CliError> {
    if std::fs::metadata(path).is_ok_and(|file| file.len() > FILE_MAX) {
        return Err(
            refuse(path, &format!("it is larger than {} MiB", FILE_MAX >> 20)).fix("give it in parts")
        );
    }
    std::fs::read(path).map_err(|error| refuse(path, &error.to_string()))
}

fn add_statements(plan: &TieOutPlan, file: &[u8], facts: &mut TieOutFacts) -> Result<(), String> {
    let read = BodyFormat::of(FormatKind::Statement)
        .read(file, file.len(), None)
        .map_err(|error| error.to_string())?
        .value;
    for statement in read.get("statements").and_then(Value::as_list).unwrap_or_default() {
        for line in statement.get("lines").and_then(Value::as_list).unwrap_or_default() {
            let get = |name| line.get(name).cloned().unwrap_or_default();
            let amount = MoneyAmount::new(
                get("amount").as_decimal().unwrap_or_default(),
                &get("currency").to_plain_text(),
            )
            .map_err(|error| error.to_string())?;
            if amount.amount.is_sign_positive() || get("reversal").as_bool() == Some(true) {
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
        facts.extend_statements(statement.path("closing.date").and_then(Value::as_text).unwrap_or_default());
    }
    Ok(())
}
