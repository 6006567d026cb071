//! Reads the statements of bank accounts and cards in OFX 1 (SGML) and 2 (XML), as in the OFX specification 2.2, chapter 11.
//!
//! `LEDGERBAL` is the balance at the time of the download, not at the end of the list, so these statements have no balances.

use std::collections::BTreeMap;

use jiff::civil::Date;
use syncline_model::money::find_decimals;

use super::{BankEntry, BankLine, BankStatement, StatementKind, codes, join_texts};
use crate::FormatError;
use crate::sheet::cells::read_amount;

/// The texts of an aggregate and of those within it, by their tags.
type OfxElements = BTreeMap<String, String>;

fn unescape(text: &str) -> String {
    let text = text.trim();
    // Many banks leave `&` as it is.
    quick_xml::escape::unescape(text).map_or_else(|_bare| text.to_owned(), Into::into)
}

fn get<'e>(elements: &'e OfxElements, tag: &str) -> &'e str {
    elements.get(tag).map_or("", String::as_str)
}

/// Reads all statements of a file. O(bytes).
pub(super) fn read(file: &str) -> Result<Vec<BankStatement>, FormatError> {
    let file = &*file.replace("<![CDATA[", "").replace("]]>", "");
    let (mut statements, mut head, mut entries) = (Vec::new(), OfxElements::new(), Vec::new());
    let (mut open, mut is_whole, mut at): (Option<OfxElements>, _, _) = (None, false, 0);
    for part in file.split('<') {
        let refuse = |why: String| FormatError::at(file, at, why);
        if let Some((tag, text)) = part.split_once('>') {
            match &*tag.trim().to_ascii_uppercase() {
                "STMTRS" | "CCSTMTRS" => head.clear(),
                "STMTTRN" if open.is_some() => return Err(refuse("a `STMTTRN` is not closed".to_owned())),
                "STMTTRN" => open = Some(OfxElements::new()),
                "/STMTTRN" => entries.extend(
                    open.take()
                        .map(|one| read_entry(&one, get(&head, "CURDEF")))
                        .transpose()
                        .map_err(refuse)?,
                ),
                "/STMTRS" | "/CCSTMTRS" => {
                    let (account, currency) =
                        (format!("{}/{}", get(&head, "BANKID"), get(&head, "ACCTID")), get(&head, "CURDEF"));
                    let empty = BankStatement::new(
                        StatementKind::Ofx,
                        account.trim_matches('/').to_owned(),
                        currency.to_uppercase(),
                    );
                    statements.push(BankStatement { entries: std::mem::take(&mut entries), ..empty });
                }
                "/OFX" => is_whole = true,
                tag => drop(
                    open.as_mut()
                        .unwrap_or(&mut head)
                        .entry(tag.to_owned())
                        .or_insert_with(|| unescape(text)),
                ),
            }
        }
        at += part.len() + 1;
    }
    if !is_whole || !entries.is_empty() || open.is_some() || statements.is_empty() {
        let why = "the OFX has no whole statement of an account (`STMTRS`): get the file from the bank again";
        return Err(FormatError::at(file, file.len(), why));
    }
    Ok(statements)
}

fn read_entry(elements: &OfxElements, currency: &str) -> Result<BankEntry, String> {
    let (get, currency) = (|tag| get(elements, tag), currency.to_uppercase());
    if find_decimals(&currency).is_none() {
        return Err("`CURDEF` must be a currency, such as USD".to_owned());
    }
    if elements.contains_key("CURRENCY") && get("CURSYM") != currency {
        return Err(
            "a transaction is in another currency than its account: get the statement in another format"
                .to_owned(),
        );
    }
    let day = get("DTPOSTED").get(..8).and_then(|day| Date::strptime("%Y%m%d", day).ok());
    let date = day.ok_or("`DTPOSTED` must begin with a day, such as 20270131")?;
    // OFX has no separator of thousands, so each mark is the decimal one.
    let digits = get("TRNAMT").replace(',', ".");
    let digits = if digits.contains('.') { format!("{digits}0000") } else { digits };
    let amount = read_amount(&digits, &currency, None).map_err(|why| format!("`TRNAMT` {why}"))?;
    let code = get("TRNTYPE").to_uppercase();
    // `NAME` has 32 characters, in which many banks begin their description instead of naming the payer.
    let text = join_texts([get("NAME"), get("MEMO")]);
    let line = BankLine {
        amount,
        kind: codes::read_ofx(&code),
        code,
        reference: join_texts([get("CHECKNUM"), get("REFNUM")]),
        name: if elements.contains_key("PAYEE") { get("NAME").to_owned() } else { String::new() },
        party_account: get("ACCTID").to_owned(),
        doubt: elements
            .contains_key("CORRECTFITID")
            .then(|| "it corrects or deletes an earlier transaction".to_owned()),
        information: text.clone(),
        text,
        ..BankLine::default()
    };
    let bank_reference = get("FITID").to_owned();
    Ok(BankEntry {
        date,
        value_date: date,
        amount,
        bank_reference,
        lines: vec![line],
        former_ids: Vec::new(),
    })
}
