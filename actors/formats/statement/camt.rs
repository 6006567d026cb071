//! Reads ISO 20022's camt.052 (report), camt.053 (statement) and camt.054 (notification).
//!
//! The elements are those of the published schemas of versions 01 to 08. Later versions are read if they keep these names, since the
//! namespace is not compared. Any element may repeat. Each entry is converted when its end is read, so only one is in memory as a tree.

mod remittance;

use std::borrow::Cow;
use std::collections::HashSet;

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::value::Value;

use self::remittance::{
    read_documents, read_entry_texts, read_reference, read_remittance, read_transfer_texts,
};
use super::{BankBalance, BankEntry, BankLine, BankStatement, StatementKind, join_texts, to_id};
use crate::growth::check_growth;
use crate::{BodyFormat, FormatError, shorten, xml};

/// Amounts have at most 18 digits.
const AMOUNT_DIGITS_MAX: usize = 18;

/// The sub-families of a bank transaction code that mean a return.
const RETURNS: [&str; 3] = ["RRTN", "RPCR", "UPDD"];

/// An entry whose statement has not ended yet.
struct OpenEntry {
    entry: BankEntry,
    currency: String,
    /// The entry's index in its statement, pending ones included.
    place: usize,
    /// True if it has no date of its own.
    is_undated: bool,
    former: FormerIdentity,
}

/// The parts of an entry from which `camt_lines` makes its ids.
struct FormerIdentity {
    /// `None` if the entry is known by its place.
    reference: Option<String>,
    amount: Value,
    lines: usize,
}

#[derive(Default)]
struct CamtReader {
    message_id: String,
    statements: Vec<BankStatement>,
    entries: Vec<OpenEntry>,
    places: usize,
    /// Day, reference and amount of the open entries.
    marks: HashSet<String>,
    /// The bytes of entries' texts that were copied into their lines.
    copied_bytes: usize,
    file_bytes: usize,
    is_camt: bool,
    /// True if the message is one of several pages.
    is_paged: bool,
}

/// Reads all statements of a document. O(bytes).
pub(super) fn read(text: &str) -> Result<Vec<BankStatement>, FormatError> {
    let mut reader = CamtReader { file_bytes: text.len(), ..CamtReader::default() };
    xml::read_taking(text, BodyFormat::json(), &mut |parent, name, element| {
        reader.take(parent, name, element)
    })?;
    if !reader.is_camt {
        let why = "there is no statement: expected camt.052, 053 or 054, with `Rpt`, `Stmt` or `Ntfctn`";
        return Err(FormatError::at(text, 0, why));
    }
    Ok(reader.statements)
}

/// Returns all elements at a path, however often each of its steps repeats.
fn find_all<'v>(within: &'v Value, path: &str) -> Vec<&'v Value> {
    path.split('/').fold(vec![within], |found, name| {
        let members = found.into_iter().filter_map(|element| element.get(name));
        members.flat_map(|member| member.as_list().unwrap_or_else(|| std::slice::from_ref(member))).collect()
    })
}

fn to_text(element: &Value) -> Option<&str> {
    element.get("#text").unwrap_or(element).as_text().map(str::trim).filter(|text| !text.is_empty())
}

/// Returns the texts at all of `paths`, in their order.
fn find_texts<'v>(within: &'v Value, paths: &[&str]) -> Vec<&'v str> {
    paths.iter().flat_map(|path| find_all(within, path)).filter_map(to_text).collect()
}

/// Returns the first text at any of `paths`, or an empty one.
fn find_text<'v>(within: &'v Value, paths: &[&str]) -> &'v str {
    paths.iter().flat_map(|path| find_all(within, path)).find_map(to_text).unwrap_or_default()
}

/// Returns the day of the date or time at the first of `paths` that exists, as the bank writes it.
fn find_date(within: &Value, paths: &[&str]) -> Result<Option<Date>, String> {
    let Some((path, text)) =
        paths.iter().map(|path| (path, find_text(within, &[path]))).find(|(_, text)| !text.is_empty())
    else {
        return Ok(None);
    };
    let date = text.get(..10).and_then(|day| day.parse().ok());
    date.map(Some).ok_or_else(|| format!("`{path}` is not a date such as 2026-12-31"))
}

/// Returns the number and currency of an `Amt`.
fn read_amount(element: &Value) -> Option<(Decimal, &str)> {
    let text = to_text(element)?;
    let digits = text.strip_prefix('+').unwrap_or(text);
    let is_plain = digits.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    let amount = Decimal::from_str_exact(digits).ok().filter(|_| is_plain)?;
    let currency = element.get("@Ccy")?.as_text()?;
    let is_valid =
        amount.normalize().mantissa().to_string().len() <= AMOUNT_DIGITS_MAX && is_currency(currency);
    is_valid.then_some((amount, currency))
}

fn is_currency(text: &str) -> bool {
    text.len() == 3 && text.bytes().all(|byte| byte.is_ascii_uppercase())
}

/// Returns true for a debit, or `None` if the element does not say.
fn read_is_debit(within: &Value) -> Option<bool> {
    let mark = find_text(within, &["CdtDbtInd"]);
    matches!(mark, "CRDT" | "DBIT").then_some(mark == "DBIT")
}

fn apply_sign(amount: Decimal, is_debit: bool) -> Decimal {
    if is_debit && !amount.is_zero() { -amount } else { amount }
}

/// Returns the signed amount and the currency of an entry or a balance.
fn read_money<'v>(within: &'v Value, name: &str) -> Result<(Decimal, &'v str), String> {
    let (amount, currency) = within.get("Amt").and_then(read_amount).ok_or_else(|| {
        format!("`{name}/Amt` must be one amount such as 1234.50, not negative, with its currency as `Ccy`")
    })?;
    let is_debit =
        read_is_debit(within).ok_or_else(|| format!("`{name}/CdtDbtInd` must be `CRDT` or `DBIT`"))?;
    Ok((apply_sign(amount, is_debit), currency))
}

impl CamtReader {
    /// Returns true if the element was used and need not be kept.
    fn take(&mut self, parent: &str, name: &str, element: &Value) -> Result<bool, String> {
        match (parent, name) {
            ("Stmt" | "Rpt" | "Ntfctn", "Ntry") => self.add_entry(element)?,
            (_, "GrpHdr") => {
                find_text(element, &["MsgId"]).clone_into(&mut self.message_id);
                self.is_paged = is_one_of_pages(element, "MsgPgntn");
            }
            (_, "Rpt") => self.add_statement(StatementKind::Camt052, element)?,
            (_, "Stmt") => self.add_statement(StatementKind::Camt053, element)?,
            (_, "Ntfctn") => self.add_statement(StatementKind::Camt054, element)?,
            _ => return Ok(false),
        }
        Ok(true)
    }

    fn add_entry(&mut self, xml: &Value) -> Result<(), String> {
        self.places += 1;
        match find_text(xml, &["Sts", "Sts/Cd", "Sts/Prtry"]) {
            "BOOK" => {}
            "PDNG" | "INFO" | "FUTR" => return Ok(()),
            other => {
                return Err(format!(
                    "`Ntry/Sts` must be `BOOK`, `PDNG`, `INFO` or `FUTR`, not `{}`",
                    shorten(other)
                ));
            }
        }
        let (amount, currency) = read_money(xml, "Ntry")?;
        let value_date = find_date(xml, &["ValDt/Dt", "ValDt/DtTm"])?;
        let date = find_date(xml, &["BookgDt/Dt", "BookgDt/DtTm"])?.or(value_date);
        let mut transfers = find_all(xml, "NtryDtls/TxDtls");
        // Version 01 has no `NtryDtls`.
        transfers.extend(find_all(xml, "TxDtls"));
        self.copied_bytes += transfers.len()
            * ["AddtlNtryInf", "AcctSvcrRef", "BkTxCd", "Amt"]
                .iter()
                .filter_map(|name| xml.get(name))
                .map(Value::weight)
                .sum::<usize>();
        check_growth(self.file_bytes, 0, self.copied_bytes).map_err(|error| error.to_string())?;
        let mut bank_reference = find_text(xml, &["AcctSvcrRef"]);
        if let ([only], "") = (&transfers[..], bank_reference) {
            bank_reference = find_text(only, &["Refs/AcctSvcrRef"]);
        }
        let entry = BankEntry {
            date: date.unwrap_or_default(),
            value_date: value_date.or(date).unwrap_or_default(),
            amount,
            bank_reference: bank_reference.to_owned(),
            lines: read_lines(xml, &transfers, (amount, currency)),
            former_ids: Vec::new(),
        };
        let former = self.read_former(xml, &entry);
        let (currency, place) = (currency.to_owned(), self.places - 1);
        self.entries.push(OpenEntry { entry, currency, place, is_undated: date.is_none(), former });
        Ok(())
    }

    fn read_former(&mut self, xml: &Value, entry: &BankEntry) -> FormerIdentity {
        let reference = xml.get("AcctSvcrRef").and_then(Value::as_text).unwrap_or_default();
        let amount = xml.get("Amt").cloned().unwrap_or_default();
        let is_first = self.marks.insert(format!("{}\n{reference}\n{}", entry.date, amount.to_json()));
        let is_usable = is_first && !matches!(reference, "" | "0" | "NONREF" | "NOTPROVIDED");
        let transfers = match find_all(xml, "NtryDtls")[..] {
            [only] => find_all(only, "TxDtls"),
            _ => Vec::new(),
        };
        let amounts = transfers.iter().map(|one| find_text(one, &["Amt", "AmtDtls/TxAmt/Amt"]));
        let sum = amounts.filter_map(|text| text.parse().ok()).fold(Decimal::ZERO, Decimal::saturating_add);
        let lines = if sum == entry.amount.abs() { transfers.len().max(1) } else { 1 };
        FormerIdentity { reference: is_usable.then(|| reference.to_owned()), amount, lines }
    }

    fn add_statement(&mut self, kind: StatementKind, xml: &Value) -> Result<(), String> {
        let open = std::mem::take(&mut self.entries);
        // A page may have the summary of all pages.
        if kind == StatementKind::Camt054 && !self.is_paged && !is_one_of_pages(xml, "NtfctnPgntn") {
            check_summary(xml, &open, self.places - open.len())?;
        }
        (self.places, self.marks, self.is_camt) = (0, HashSet::new(), true);
        let account = find_text(
            xml,
            &["Acct/Id/IBAN", "Acct/Id/Othr/Id", "Acct/Id/BBAN", "Acct/Id/UPIC", "Acct/Id/PrtryAcct/Id"],
        );
        if account.is_empty() {
            return Err(
                "the statement has no account (`Acct/Id`): get the file from the bank again".to_owned()
            );
        }
        let (balances, mut currencies) = read_balances(xml)?;
        currencies.extend(open.iter().map(|one| &*one.currency));
        if currencies.iter().any(|currency| *currency != currencies[0]) {
            return Err("entries must be in the currency of the balance: get a statement for each currency"
                .to_owned());
        }
        let sum = open.iter().fold(Decimal::ZERO, |sum, one| sum.saturating_add(one.entry.amount));
        if kind == StatementKind::Camt053 && balances.is_none() {
            return Err("the statement lacks a balance (`OPBD` or `PRCD`, and `CLBD`), and its entries must add up to the closing balance: get the file from the bank again".to_owned());
        }
        // A report may list only the entries since the last one, beside the balances of the whole day.
        let balances =
            balances.filter(|(opening, closing, _)| opening.amount.saturating_add(sum) == closing.amount);
        if kind == StatementKind::Camt053 && balances.is_none() {
            return Err("the opening balance and the booked entries must add up to the closing balance: get the file from the bank again".to_owned());
        }
        let Some(currency) = currencies.first().map(|currency| (*currency).to_owned()) else { return Ok(()) };
        let reference = find_text(xml, &["Id"]);
        self.statements.push(BankStatement {
            kind,
            reference: reference.to_owned(),
            origin: to_id(&[&*self.message_id, reference, find_text(xml, &["CreDtTm"])].join("\n")),
            account: account.to_owned(),
            number: find_text(xml, &["LglSeqNb", "ElctrncSeqNb"]).to_owned(),
            currency,
            balances: balances.map(|(opening, closing, _)| (opening, closing)),
            is_continued: balances
                .is_some_and(|(.., is_interim)| is_interim && kind == StatementKind::Camt053),
            entries: open.into_iter().map(|one| one.finish(xml)).collect::<Result<_, _>>()?,
            former_account: None,
            has_own_ids: false,
            is_account_assumed: false,
        });
        Ok(())
    }
}

impl OpenEntry {
    fn finish(self, statement: &Value) -> Result<BankEntry, String> {
        let Self { mut entry, place, is_undated, former, .. } = self;
        if is_undated {
            entry.date = find_date(statement, &["CreDtTm"])?
                .ok_or("an entry has no `BookgDt`: get the file from the bank again")?;
            entry.value_date = entry.date;
        }
        let id = statement.get("Id").and_then(Value::as_text).unwrap_or_default();
        let reference = Value::from(former.reference.unwrap_or_else(|| format!("{id}/{place}")));
        let account = statement.path("Acct.Id").cloned().unwrap_or_default();
        let parts = [account, Value::from(entry.date.to_string()), reference, former.amount];
        let ids = (0..).map(|line| Value::list(parts.iter().cloned().chain([Value::Int(line)])));
        entry.former_ids = ids.take(former.lines).map(|id| to_id(&id.to_json())).collect();
        Ok(entry)
    }
}

fn is_one_of_pages(within: &Value, name: &str) -> bool {
    find_all(within, name).into_iter().any(|page| {
        find_text(page, &["PgNb"]).parse().is_ok_and(|number: u32| number > 1)
            || matches!(find_text(page, &["LastPgInd"]), "false" | "0")
    })
}

/// Refuses a notification that has less than its `TxsSummry` says. It may have more, since a summary may leave out the `pending` entries,
/// or set debits off against credits.
fn check_summary(notification: &Value, booked: &[OpenEntry], pending: usize) -> Result<(), String> {
    let lines = || booked.iter().flat_map(|one| &one.entry.lines);
    let count = Decimal::from(lines().count() + pending);
    let sum = lines().fold(Decimal::ZERO, |sum, line| sum.saturating_add(line.amount.abs()));
    for (name, found) in [("NbOfNtries", Some(count)), ("Sum", (pending == 0).then_some(sum))] {
        let read = |total: &str| {
            let text = find_text(notification, &[&format!("TxsSummry/{total}/{name}")]);
            text.parse::<Decimal>().unwrap_or_default()
        };
        let stated = read("TtlNtries").max(read("TtlCdtNtries").saturating_add(read("TtlDbtNtries")));
        if let Some(found) = found.filter(|found| *found < stated) {
            return Err(format!(
                "`TxsSummry` has {stated} as `{name}`, but the entries give {found}: get the file from the bank again"
            ));
        }
    }
    Ok(())
}

/// The opening balance, the closing balance, and true if that is an interim one.
type BookedBalances = (BankBalance, BankBalance, bool);

/// Returns the first and the last booked balance, and the currencies of all. A page of a long statement begins or ends with an interim
/// balance: `ITBD`, or the sub-type `INTM`.
fn read_balances(statement: &Value) -> Result<(Option<BookedBalances>, Vec<&str>), String> {
    let (mut booked, mut currencies) = (Vec::new(), Vec::new());
    for code in ["OPBD", "PRCD", "ITBD", "CLBD"] {
        for xml in find_all(statement, "Bal") {
            if find_text(xml, &["Tp/CdOrPrtry/Cd", "Tp/Cd", "Tp/CdOrPrtry/Prtry", "Tp/Prtry"]) == code {
                let (amount, currency) = read_money(xml, "Bal")?;
                let is_interim = code == "ITBD" || find_text(xml, &["Tp/SubTp/Cd"]) == "INTM";
                booked.push((
                    code,
                    BankBalance { date: find_date(xml, &["Dt/Dt", "Dt/DtTm"])?, amount },
                    is_interim,
                ));
                currencies.push(currency);
            }
        }
    }
    let balances = match booked[..] {
        [(first, opening, _), .., (last, closing, is_interim)]
            if first != "CLBD" && matches!(last, "ITBD" | "CLBD") =>
        {
            Some((opening, closing, is_interim))
        }
        _ => None,
    };
    Ok((balances, currencies))
}

/// Divides an entry into its transfers if they add up to it. Otherwise it is one line, with the texts of all of them.
fn read_lines(entry: &Value, transfers: &[&Value], (amount, currency): (Decimal, &str)) -> Vec<BankLine> {
    if let [only] = transfers {
        return vec![read_line(entry, only, (amount, currency), false)];
    }
    // Before version 03, a transfer has its amount only among the details, in the payer's currency and in the account's.
    for paths in [
        ["Amt", "AmtDtls/TxAmt/Amt"],
        ["AmtDtls/TxAmt/Amt", "AmtDtls/CntrValAmt/Amt"],
        ["Amt", "AmtDtls/InstdAmt/Amt"],
    ] {
        let read = |transfer: &&Value| {
            let mut amounts = paths.iter().flat_map(|path| find_all(transfer, path)).filter_map(read_amount);
            let (share, _) = amounts.find(|(_, its_currency)| *its_currency == currency)?;
            Some(apply_sign(share, read_is_debit(transfer).unwrap_or(amount < Decimal::ZERO)))
        };
        if let Some(shares) = transfers.iter().map(read).collect::<Option<Vec<_>>>()
            && !shares.is_empty()
            && shares.iter().copied().fold(Decimal::ZERO, Decimal::saturating_add) == amount
        {
            return transfers
                .iter()
                .zip(shares)
                .map(|(transfer, share)| read_line(entry, transfer, (share, currency), true))
                .collect();
        }
    }
    let texts =
        transfers.iter().flat_map(|transfer| read_transfer_texts(transfer)).chain(read_entry_texts(entry));
    vec![BankLine {
        information: join_texts(texts),
        ..read_line(entry, &Value::Null, (amount, currency), false)
    }]
}

fn read_line(
    entry: &Value,
    transfer: &Value,
    (amount, currency): (Decimal, &str),
    is_one_of_several: bool,
) -> BankLine {
    let party = if amount < Decimal::ZERO {
        ["Cdtr/Pty/Nm", "Cdtr/Nm", "Cdtr/Agt/FinInstnId/Nm", "UltmtCdtr/Pty/Nm", "UltmtCdtr/Nm"]
    } else {
        ["Dbtr/Pty/Nm", "Dbtr/Nm", "Dbtr/Agt/FinInstnId/Nm", "UltmtDbtr/Pty/Nm", "UltmtDbtr/Nm"]
    };
    let codes =
        |within| find_texts(within, &["BkTxCd/Domn/Cd", "BkTxCd/Domn/Fmly/Cd", "BkTxCd/Domn/Fmly/SubFmlyCd"]);
    let codes = [
        codes(transfer),
        codes(entry),
        find_texts(transfer, &["BkTxCd/Prtry/Cd"]),
        find_texts(entry, &["BkTxCd/Prtry/Cd"]),
    ];
    let mut details: Vec<_> = find_texts(transfer, &["AddtlTxInf"]).into_iter().map(Cow::from).collect();
    if !is_one_of_several {
        details.extend(read_entry_texts(entry));
    }
    let (text, details) = (join_texts(read_remittance(transfer)), join_texts(details));
    let (text, details) = if text.is_empty() { (details, text) } else { (text, details) };
    let code = codes.iter().find(|code| !code.is_empty()).map_or_default(|code| code.join("/"));
    let account = if amount < Decimal::ZERO {
        ["RltdPties/CdtrAcct/Id/IBAN", "RltdPties/CdtrAcct/Id/Othr/Id"]
    } else {
        ["RltdPties/DbtrAcct/Id/IBAN", "RltdPties/DbtrAcct/Id/Othr/Id"]
    };
    BankLine {
        amount,
        kind: super::codes::read_camt(&code, amount > Decimal::ZERO),
        doubt: None,
        party_account: find_text(transfer, &account).to_owned(),
        is_reversal: matches!(find_text(entry, &["RvslInd"]), "true" | "1")
            || transfer.get("RtrInf").is_some()
            || codes.iter().flatten().any(|code| RETURNS.contains(code)),
        code,
        reference: read_reference(transfer).to_owned(),
        name: transfer.get("RltdPties").map_or("", |parties| find_text(parties, &party)).to_owned(),
        text,
        details,
        documents: read_documents(transfer, currency),
        information: join_texts(read_transfer_texts(transfer).into_iter().chain(read_entry_texts(entry))),
    }
}
