//! Reads BAI2, as in "Cash Management Balance Reporting Specifications, Version 2" of the Bank Administration Institute.
//!
//! A file (`01`) has groups (`02`) of one day, a group accounts (`03`), and an account details (`16`). `88` continues any record. Each
//! account's trailer (`49`) has the sum of its amounts, so a file that was cut off or edited is never booked in part.

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::money::find_decimals;

use super::{
    BankBalance, BankEntry, BankLine, BankStatement, StatementKind, TransactionKind, codes, join_texts, to_id,
};
use crate::FormatError;

/// The fields of a record that are not read yet.
struct RecordFields<'r>(&'r str);

/// A record, with the byte at which it begins.
struct JoinedRecord<'f> {
    at: usize,
    code: &'f str,
    fields: String,
}

#[derive(Default)]
struct Bai2Reader {
    statements: Vec<BankStatement>,
    origin: String,
    day: Date,
    currency: String,
    /// The open account, with its ledger balances and the sum of its amounts in minor units.
    account: Option<BankStatement>,
    ledger: (Option<Decimal>, Option<Decimal>),
    sum: i128,
    is_whole: bool,
}

impl<'r> RecordFields<'r> {
    fn take(&mut self) -> &'r str {
        let (field, rest) = self.0.split_once(',').unwrap_or((self.0, ""));
        self.0 = rest;
        field.trim()
    }

    fn take_amount(&mut self) -> Result<Option<i64>, String> {
        let field = Some(self.take()).filter(|field| !field.is_empty());
        field
            .map(str::parse)
            .transpose()
            .map_err(|_why| "an amount must be digits, without a point".to_owned())
    }

    /// Skips a funds type with its further fields, and returns its value date.
    fn take_funds(&mut self) -> Option<Date> {
        let count = match self.take() {
            "S" => 3,
            "D" => self.take().parse::<u8>().map_or(0, |count| 2 * usize::from(count)),
            "V" => return parse_day([self.take(), self.take()][0]),
            _ => 0,
        };
        for _ in 0..count {
            self.take();
        }
        None
    }
}

fn parse_day(text: &str) -> Option<Date> {
    Date::strptime("%Y%m%d", format!("20{text}")).ok()
}

fn join_records(file: &str) -> Vec<JoinedRecord<'_>> {
    let (mut records, mut at) = (Vec::<JoinedRecord<'_>>::new(), 0);
    for line in file.split_inclusive(['\n', '\r']) {
        let (code, fields) = line.trim().split_once(',').unwrap_or_else(|| (line.trim(), ""));
        let fields = fields.strip_suffix('/').unwrap_or(fields);
        match records.last_mut().filter(|_| code == "88") {
            Some(last) => last.fields.extend([",", fields]),
            None if code.trim_matches('\u{1a}').is_empty() => {}
            None => records.push(JoinedRecord { at, code, fields: fields.to_owned() }),
        }
        at += line.len();
    }
    records
}

/// Reads all accounts of a file. O(bytes).
pub(super) fn read(file: &str) -> Result<Vec<BankStatement>, FormatError> {
    let mut reader = Bai2Reader::default();
    for record in join_records(file) {
        reader
            .take(record.code, RecordFields(&record.fields))
            .map_err(|why| FormatError::at(file, record.at, why))?;
    }
    if !reader.is_whole {
        return Err(FormatError::at(
            file,
            file.len(),
            "the file has no trailer (`99`): get it from the bank again",
        ));
    }
    Ok(reader.statements)
}

impl Bai2Reader {
    fn take(&mut self, code: &str, mut fields: RecordFields<'_>) -> Result<(), String> {
        self.is_whole = code == "99";
        match (code, self.account.is_some()) {
            ("01", false) => self.origin = to_id(fields.0),
            ("02", false) => {
                let [_, _, status, day, _, currency] = std::array::from_fn(|_| fields.take());
                if !matches!(status, "1" | "") {
                    return Err(
                        "the group deletes or corrects an earlier one, or is a test: book it by hand"
                            .to_owned(),
                    );
                }
                self.day = parse_day(day).ok_or("the group's day must be written as YYMMDD")?;
                (if currency.is_empty() { "USD" } else { currency }).clone_into(&mut self.currency);
            }
            ("03", false) => self.open_account(fields)?,
            ("16", true) => self.add_detail(fields)?,
            ("49", true) => self.close_account(fields)?,
            ("98" | "99", false) => {}
            _ => return Err("this record cannot come here: get the file from the bank again".to_owned()),
        }
        Ok(())
    }

    fn open_account(&mut self, mut fields: RecordFields<'_>) -> Result<(), String> {
        let (account, currency) = (fields.take(), Some(fields.take()).filter(|code| !code.is_empty()));
        let currency = currency.unwrap_or(&self.currency).to_owned();
        let decimals = find_decimals(&currency).ok_or("the account's currency must be a code such as USD")?;
        (self.ledger, self.sum) = ((None, None), 0);
        while !fields.0.is_empty() {
            let (code, amount, _count) = (fields.take(), fields.take_amount()?, fields.take());
            fields.take_funds();
            self.sum += i128::from(amount.unwrap_or_default());
            match code {
                "010" => self.ledger.0 = amount.map(|amount| Decimal::new(amount, decimals)),
                "015" => self.ledger.1 = amount.map(|amount| Decimal::new(amount, decimals)),
                _ => {}
            }
        }
        self.account = Some(BankStatement {
            origin: self.origin.clone(),
            ..BankStatement::new(StatementKind::Bai2, account.to_owned(), currency)
        });
        Ok(())
    }

    fn add_detail(&mut self, mut fields: RecordFields<'_>) -> Result<(), String> {
        let code: u16 = fields.take().parse().map_err(|_why| "a detail's type must have three digits")?;
        let (minor, value_date) = (fields.take_amount()?.unwrap_or_default(), fields.take_funds());
        self.sum += i128::from(minor);
        let Some(account) = self.account.as_mut().filter(|_| minor != 0) else { return Ok(()) };
        let amount = Decimal::new(minor, find_decimals(&account.currency).unwrap_or(2));
        let amount = match code {
            100..=399 | 920..=959 => amount,
            400..=699 | 960..=999 => -amount,
            _ => return Err(format!("the type {code} is neither a credit nor a debit of an account")),
        };
        let (bank_reference, reference) = (fields.take().to_owned(), fields.take().to_owned());
        let (text, kind) = (fields.0.trim_matches([',', ' ']).to_owned(), codes::read_bai2(code));
        let line = BankLine {
            amount,
            kind,
            is_reversal: kind == TransactionKind::Return,
            code: code.to_string(),
            information: join_texts([&text, &reference]),
            reference,
            text,
            ..BankLine::default()
        };
        let (date, former_ids) = (self.day, Vec::new());
        account.entries.push(BankEntry {
            date,
            value_date: value_date.unwrap_or(date),
            amount,
            bank_reference,
            lines: vec![line],
            former_ids,
        });
        Ok(())
    }

    fn close_account(&mut self, mut fields: RecordFields<'_>) -> Result<(), String> {
        if fields.take_amount()?.map(i128::from) != Some(self.sum) {
            return Err(
                "the account's amounts do not add up to its trailer: get the file from the bank again"
                    .to_owned(),
            );
        }
        let Some(mut account) = self.account.take() else { return Ok(()) };
        let moved: Decimal = account.entries.iter().map(|entry| entry.amount).sum();
        // A report of the current day, or one of some types only, has balances that its details do not explain.
        if let (Some(opening), Some(closing)) = self.ledger
            && opening + moved == closing
        {
            let date = Some(self.day);
            account.balances =
                Some((BankBalance { date, amount: opening }, BankBalance { date, amount: closing }));
        }
        self.statements.push(account);
        Ok(())
    }
}
