//! Reads bank statements in SWIFT's format MT940.
//!
//! A statement is a sequence of fields, each beginning a line with its tag: `:20:` reference, `:25:` account, `:28C:` number, `:60F:` opening
//! balance, any number of `:61:` lines with their `:86:` text, and `:62F:` closing balance. Other fields and SWIFT's envelope are skipped. The
//! lines must lead from one balance to the other, so a file that was cut off or edited is never booked in part.

mod text;

use std::borrow::Cow;

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::hash::Hash;
use syncline_model::value::Value;

use super::FormatError;
use super::statement::{
    BankBalance, BankEntry, BankLine, BankStatement, StatementKind, TransactionKind, codes, is_reference,
    join_texts, to_id,
};

/// Maximum length of an amount. SWIFT allows 15 characters; some banks add zeros in front.
const AMOUNT_MAX: usize = 20;

/// A field of a statement.
struct TaggedField<'t> {
    tag: &'t str,
    /// The byte of the file at which its content begins.
    at: usize,
    first: &'t str,
    more: Vec<&'t str>,
}

/// Reads the first line of a field from left to right.
struct FieldScanner<'t> {
    file: &'t str,
    tag: &'t str,
    at: usize,
    rest: &'t str,
}

/// Reads all statements of a file as `{statements: […]}`, with each field as the bank wrote it. O(bytes).
pub(super) fn read(file: &str) -> Result<Value, FormatError> {
    let statements = read_pages(file, |_, _| {})?.into_iter().map(|statement| {
        let convert =
            |entry: &BankEntry| statement.write_line(entry, &entry.lines[0], &entry.former_ids[0], None);
        statement.to_value(statement.entries.iter().map(convert).collect())
    });
    Ok(Value::map([("statements", Value::list(statements))]))
}

/// Reads all statements of a file, with lines that mean the same as those of camt. O(bytes).
pub(super) fn read_statements(file: &str) -> Result<Vec<BankStatement>, FormatError> {
    read_pages(file, |line, notes| {
        line.kind = codes::read_mt940(&line.code, &line.information);
        line.party_account = text::read_party_account(&line.information);
        let (whole, reference) = text::read_whole(&line.information);
        // Dutch banks write only the name of the code in `:86:` that has the reference.
        if !is_reference(&line.reference) || matches!(&*line.reference, "EREF" | "MARF" | "PREF") {
            line.reference = Some(reference).filter(|reference| is_reference(reference)).unwrap_or_default();
        }
        line.details = join_texts([&*line.details, notes]);
        let reference = Some(&*line.reference).filter(|reference| !whole.contains(reference));
        line.information = join_texts([&*whole, &line.details, reference.unwrap_or_default()]);
        line.is_reversal |= line.kind == TransactionKind::Return;
    })
}

/// `finish` gets each line, with the text of its `:NS:` fields.
fn read_pages(file: &str, finish: impl Fn(&mut BankLine, &str)) -> Result<Vec<BankStatement>, FormatError> {
    let file = unify_line_ends(file);
    let fields = split_fields(&file);
    if fields.is_empty() {
        return Err(FormatError::at(
            &file,
            0,
            "there is no statement: expected a line that begins with `:20:`",
        ));
    }
    fields.chunk_by(|_, next| next.tag != "20").map(|fields| read_statement(&file, fields, &finish)).collect()
}

/// Lets lines end with LF if they end with CR alone, or with `@@` as in files from German online banking.
fn unify_line_ends(file: &str) -> Cow<'_, str> {
    if file.contains("@@:25") {
        file.replace("@@", "\n").into()
    } else if file.contains("\r:25") {
        file.replace("\r\n", "\n").replace('\r', "\n").into()
    } else {
        file.into()
    }
}

fn split_fields(file: &str) -> Vec<TaggedField<'_>> {
    let (mut fields, mut end, mut is_in_lines) = (Vec::<TaggedField<'_>>::new(), 0, false);
    for whole in file.split_inclusive('\n') {
        end += whole.len();
        let line = whole.trim_start_matches(char::is_control);
        let line =
            line.split_once("{4:").filter(|_| line.starts_with(['{', '-'])).map_or(line, |(_, rest)| rest);
        let start = end - line.len();
        let line = line.trim_end_matches(char::is_control);
        let tagged = line.strip_prefix(':').and_then(|rest| rest.split_once(':'));
        match tagged.filter(|(tag, _)| is_tag(tag, is_in_lines)) {
            Some((tag, first)) => {
                is_in_lines = tag == "61" || (is_in_lines && !tag.starts_with('6'));
                fields.push(TaggedField { tag, at: start + tag.len() + 2, first, more: Vec::new() });
            }
            None => {
                if let Some(field) = fields.last_mut() {
                    field.more.push(line);
                }
            }
        }
    }
    fields
}

/// Returns true for the tags that may come here, because a text may be broken within a time of day: `:20:15`.
fn is_tag(tag: &str, is_in_lines: bool) -> bool {
    ["60F", "60M", "61", "62F", "62M", "86", "NS"].contains(&tag)
        || (!is_in_lines && ["20", "21", "25", "25P", "28", "28C", "64", "65"].contains(&tag))
}

fn read_statement(
    file: &str,
    fields: &[TaggedField<'_>],
    finish: &impl Fn(&mut BankLine, &str),
) -> Result<BankStatement, FormatError> {
    let find_all = |tag: &'static str| fields.iter().filter(move |field| field.tag.starts_with(&tag[..2]));
    let refuse = |tag: &str, name: &str| {
        let what = format!("the statement has no {name} (`:{tag}:`): get the whole file from the bank again");
        FormatError::at(file, fields[0].at, what)
    };
    let require = |tag: &'static str, name: &str| find_all(tag).next().ok_or_else(|| refuse(tag, name));
    let (reference, account) =
        (require("20", "reference")?.first.trim(), require("25", "account")?.first.trim());
    let number = find_all("28").next().map_or("", |field| field.first.trim());
    let first = require("60F", "opening balance")?;
    // The pages of a long statement may follow each other without a new reference.
    let last = find_all("62F").next_back().filter(|_| find_all("62F").count() >= find_all("60F").count());
    let last = last.ok_or_else(|| refuse("62F", "closing balance"))?;
    let (opening, currency) = FieldScanner::new(file, first).read_balance(None)?;
    let (closing, closing_currency) = FieldScanner::new(file, last).read_balance(Some(currency))?;
    // Without the reference, which many banks generate again for each download.
    let identity = Hash::of([account, number, first.first.trim()].join("\n").as_bytes());
    let (mut entries, mut balance) = (Vec::new(), opening.amount);
    for (place, field) in fields.iter().enumerate().filter(|(_, field)| field.tag == "61") {
        let mut entry = FieldScanner::new(file, field).read_entry()?;
        balance = balance.saturating_add(entry.amount);
        entry.former_ids.push(to_id(&format!("{identity}\n{}\n{}", entries.len(), field.first.trim())));
        let texts = fields[place + 1..].iter().take_while(|next| matches!(next.tag, "86" | "NS"));
        let information = text::join_lines(texts.clone().filter(|next| next.tag == "86"));
        let (name, purpose) = text::read_information(&information);
        let line = &mut entry.lines[0];
        [line.details, line.name, line.text, line.information] =
            [field.more.join(" "), name, purpose, information].map(|text| text.trim().to_owned());
        finish(line, &text::join_notes(texts.filter(|next| next.tag == "NS")));
        entries.push(entry);
    }
    if balance != closing.amount || currency != closing_currency {
        let what = "the opening balance and the lines do not add up to the closing balance: get the file from the bank again";
        return Err(FormatError::at(file, last.at, what));
    }
    Ok(BankStatement {
        kind: StatementKind::Mt940,
        reference: reference.to_owned(),
        origin: String::new(),
        account: account.to_owned(),
        number: number.to_owned(),
        currency: currency.to_owned(),
        balances: Some((opening, closing)),
        is_continued: last.tag == "62M",
        entries,
        former_account: None,
        has_own_ids: false,
        is_account_assumed: false,
    })
}

fn is_digits(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit())
}

impl<'t> FieldScanner<'t> {
    fn new(file: &'t str, field: &TaggedField<'t>) -> Self {
        Self { file, tag: field.tag, at: field.at, rest: field.first }
    }

    /// Takes `length` bytes if `parse` accepts them.
    fn take<T>(&mut self, length: usize, parse: impl FnOnce(&'t str) -> Option<T>) -> Option<T> {
        let (part, rest) = self.rest.split_at_checked(length)?;
        let value = parse(part)?;
        (self.at, self.rest) = (self.at + length, rest);
        Some(value)
    }

    fn skip(&mut self, text: &str) -> bool {
        self.take(text.len(), |part| (part == text).then_some(())).is_some()
    }

    fn take_letters(&mut self, count: usize) -> Option<&'t str> {
        self.take(count, |part| part.bytes().all(|byte| byte.is_ascii_uppercase()).then_some(part))
    }

    fn refuse(&self, expected: &str) -> FormatError {
        FormatError::at(
            self.file,
            self.at,
            format!("field `:{}:` cannot be read: expected {expected}", self.tag),
        )
    }

    fn read_date(&mut self) -> Result<Date, FormatError> {
        let date = self.take(6, |part| {
            let year: i16 = part.get(..2).filter(|year| is_digits(year))?.parse().ok()?;
            parse_day(year + if year < 80 { 2000 } else { 1900 }, &part[2..])
        });
        date.ok_or_else(|| self.refuse("a date as YYMMDD"))
    }

    /// Returns true for a debit.
    fn read_mark(&mut self) -> Result<bool, FormatError> {
        let is_debit = self.take(1, |mark| matches!(mark, "C" | "D").then_some(mark == "D"));
        is_debit.ok_or_else(|| self.refuse("`C` for credit or `D` for debit"))
    }

    fn read_amount(&mut self, is_negative: bool) -> Result<Decimal, FormatError> {
        let length = self.rest.bytes().take_while(|byte| matches!(byte, b'0'..=b'9' | b',' | b'.')).count();
        let amount = self.take(length, |part| {
            let is_plain = part.len() <= AMOUNT_MAX && !part.contains('.');
            let digits = part.strip_suffix(',').unwrap_or(part).replace(',', ".");
            is_plain.then(|| Decimal::from_str_exact(&digits).ok())?
        });
        let amount =
            amount.ok_or_else(|| self.refuse("an amount with a decimal comma, such as `1234,50`"))?;
        Ok(if is_negative && !amount.is_zero() { -amount } else { amount })
    }

    /// Returns a balance and its currency. Some banks name the currency only in the opening balance.
    fn read_balance(mut self, currency: Option<&'t str>) -> Result<(BankBalance, &'t str), FormatError> {
        let (is_debit, date) = (self.read_mark()?, self.read_date()?);
        let currency =
            self.take_letters(3).or(currency).ok_or_else(|| self.refuse("a currency such as `EUR`"))?;
        Ok((BankBalance { date: Some(date), amount: self.read_amount(is_debit)? }, currency))
    }

    /// Reads a statement line, without its texts.
    fn read_entry(mut self) -> Result<BankEntry, FormatError> {
        let value_date = self.read_date()?;
        // The booking date has no year, and may be on the other side of New Year.
        let date = self.take(4, |day| {
            let near = (-1..=1).filter_map(|years| parse_day(value_date.year() + years, day));
            near.min_by_key(|date| date.duration_since(value_date).abs())
        });
        self.skip("    ");
        let is_reversal = self.skip("R");
        let is_debit = self.read_mark()?;
        // The last letter of the currency.
        self.take_letters(1);
        let amount = self.read_amount(is_debit != is_reversal)?;
        let code = self.take(4, Some).ok_or_else(|| self.refuse("a type of transaction such as `NTRF`"))?;
        let (reference, bank_reference) = self.rest.split_once("//").unwrap_or((self.rest, ""));
        let (code, reference) = (code.trim().to_owned(), reference.trim().to_owned());
        Ok(BankEntry {
            date: date.unwrap_or(value_date),
            value_date,
            amount,
            bank_reference: bank_reference.trim().to_owned(),
            lines: vec![BankLine { amount, is_reversal, code, reference, ..BankLine::default() }],
            former_ids: Vec::new(),
        })
    }
}

/// Parses `MMDD`. Banks that count 30 days in every month date interest on 30 February, which is read as the month's last day.
fn parse_day(year: i16, text: &str) -> Option<Date> {
    let (month, day) = text.split_at_checked(2).filter(|_| is_digits(text))?;
    let (month, day) = (month.parse().ok()?, day.parse().ok()?);
    if month == 2 && matches!(day, 29 | 30) {
        return Date::new(year, 2, 1).ok().map(Date::last_of_month);
    }
    Date::new(year, month, day).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = "{1:F01BANK}{4:\r\n:20:ONE\r\n:25:37040044/532013000\r\n:28C:7/1\r\n:60F:D261230EUR10,\r\n\
        :61:2612310102CR119,00NTRFNONREF//B1\r\n:86:166?00GUTSCHRIFT?20SVWZ+Rechnung vom 1.12. INV?2170\r\n065?32Acme GmbH\r\n\
        :61:270230RC9,5NMSCX\r\n:86:/NAME/Globex/REMI/USTD//INV1/2/EREF/7\r\n\
        :61:270301D0,50NCHGX\r\n:86:Fee for\r\nFebruary\r\n:62F:C270301EUR99,00\r\n-}";

    fn read_column(file: &str, name: &str) -> Vec<String> {
        let value = read(file).unwrap();
        let statements = value.get("statements").unwrap().as_list().unwrap();
        let lines = statements.iter().flat_map(|one| one.get("lines").unwrap().as_list().unwrap());
        lines.map(|line| line.get(name).unwrap().to_plain_text()).collect()
    }

    #[test]
    fn lines_have_their_sign_day_name_and_text_in_every_dialect() {
        assert_eq!(read_column(FILE, "amount"), ["119.00", "-9.5", "-0.50"]);
        assert_eq!(read_column(FILE, "date"), ["2027-01-02", "2027-02-28", "2027-03-01"]);
        assert_eq!(read_column(FILE, "name"), ["Acme GmbH", "Globex", ""]);
        assert_eq!(
            read_column(FILE, "text"),
            ["SVWZ+Rechnung vom 1.12. INV70065", "INV1/2", "Fee for February"]
        );
    }

    #[test]
    fn a_line_keeps_its_id_in_another_download() {
        let ids = read_column(FILE, "id");
        let both =
            format!("{}\n{}", FILE.replace("7/1", "6/1"), FILE.replace("ONE", "TWO").replace('\r', ""));
        let again = read_column(&both, "id");
        assert_eq!(again[3..], ids);
        assert!(again[..3].iter().all(|id| !ids.contains(id)));
    }

    #[test]
    fn a_mistake_is_named_with_its_place_and_fix() {
        for (from, to, end) in [
            ("119,00", "119.00", "such as `1234,50`, line 6 column 17"),
            ("261231", "261331", "a date as YYMMDD, line 6 column 5"),
            ("119,00", "119,01", "from the bank again, line 14 column 6"),
            (":62F:", "", "(`:62F:`): get the whole file from the bank again, line 2 column 5"),
            (":", ";", "begins with `:20:`, line 1 column 1"),
        ] {
            let error = read(&FILE.replace(from, to)).unwrap_err().to_string();
            assert!(error.ends_with(end), "{error}");
        }
    }
}
