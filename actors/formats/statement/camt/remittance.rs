//! Reads what a transfer is for: its texts, references, and the amounts for each document.

use std::borrow::Cow;

use rust_decimal::Decimal;
use syncline_model::value::Value;

use super::{apply_sign, find_all, find_text, find_texts, read_amount};
use crate::statement::{is_reference, join_texts};

/// The most characters in a line of free text (`Max140Text`).
const LINE_CHARS_MAX: usize = 140;

pub(super) fn read_reference(transfer: &Value) -> &str {
    Some(find_text(transfer, &["Refs/EndToEndId"])).filter(|id| is_reference(id)).unwrap_or_default()
}

/// Returns all that the payer wrote: references, numbers of documents and their lines, and free text.
pub(super) fn read_remittance(transfer: &Value) -> Vec<Cow<'_, str>> {
    const STRUCTURED: [&str; 9] = [
        "CdtrRefInf/Ref",
        "CdtrRefInf/CdtrRef",
        "RfrdDocInf/Nb",
        "RfrdDocInf/RfrdDocNb",
        "RfrdDocInf/LineDtls/Id/Nb",
        "RfrdDocInf/LineDtls/Desc",
        "TaxRmt/RefNb",
        "GrnshmtRmt/RefNb",
        "AddtlRmtInf",
    ];
    let structured =
        find_all(transfer, "RmtInf/Strd").into_iter().flat_map(|one| find_texts(one, &STRUCTURED));
    structured.map(Cow::from).chain(read_free_text(transfer)).collect()
}

pub(super) fn read_transfer_texts(transfer: &Value) -> Vec<Cow<'_, str>> {
    let mut texts = find_texts(transfer, &["AddtlTxInf"]);
    texts.push(read_reference(transfer));
    let others = [
        "Refs/ChqNb",
        "Refs/Prtry/Ref",
        "RltdRmtInf/RmtId",
        "Purp/Prtry",
        "RtrInf/Rsn/Cd",
        "RtrInf/Rsn/Prtry",
        "RtrInf/AddtlInf",
        "RtrInf/AddtlRtrRsnInf",
    ];
    texts.extend(find_texts(transfer, &others));
    read_remittance(transfer).into_iter().chain(texts.into_iter().map(Cow::from)).collect()
}

pub(super) fn read_entry_texts(entry: &Value) -> impl Iterator<Item = Cow<'_, str>> {
    find_texts(entry, &["AddtlNtryInf"]).into_iter().map(Cow::from)
}

/// Returns the number and amount of each document for which the payer states an amount in `currency`. A credit note's is negative.
pub(super) fn read_documents(transfer: &Value, currency: &str) -> Vec<(String, Decimal)> {
    let read = |document: &Value| {
        let mut amounts = find_all(document, "RfrdDocAmt/RmtdAmt").into_iter().filter_map(read_amount);
        let (amount, _) = amounts.find(|(_, its_currency)| *its_currency == currency)?;
        let mut numbers = find_texts(document, &["RfrdDocInf/Nb", "RfrdDocInf/RfrdDocNb"]);
        if numbers.is_empty() {
            numbers = find_texts(document, &["CdtrRefInf/Ref", "CdtrRefInf/CdtrRef"]);
        }
        let kind = find_text(document, &["RfrdDocInf/Tp/CdOrPrtry/Cd", "RfrdDocInf/RfrdDocTp/Cd"]);
        Some((join_texts(numbers), apply_sign(amount, kind == "CREN")))
    };
    find_all(transfer, "RmtInf/Strd").into_iter().filter_map(read).collect()
}

/// Returns the lines of free text. A full line continues in the next, since a long text may be cut anywhere. Between a digit and a letter
/// it does not: there, a list of numbers was more likely wrapped at a space.
fn read_free_text(transfer: &Value) -> Vec<Cow<'_, str>> {
    let mut texts: Vec<Cow<str>> = Vec::new();
    let mut before = "";
    for element in find_all(transfer, "RmtInf/Ustrd") {
        let line = element.get("#text").unwrap_or(element).as_text().unwrap_or_default();
        let is_wrapped =
            before.ends_with(|char: char| char.is_ascii_digit()) && line.starts_with(char::is_alphabetic);
        match texts.last_mut() {
            Some(text) if before.chars().count() == LINE_CHARS_MAX && !is_wrapped => {
                text.to_mut().push_str(line);
            }
            _ => texts.push(line.into()),
        }
        before = line;
    }
    texts
}
