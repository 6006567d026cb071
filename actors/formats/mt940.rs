//! Reads bank statements in SWIFT's format MT940.
//!
//! A statement is a sequence of fields, each beginning a line with its tag: `:20:` reference, `:25:` account, `:28C:` number, `:60F:` opening
//! balance, any number of `:61:` lines with their `:86:` text, and `:62F:` closing balance. Other fields and SWIFT's envelope are skipped. The
//! lines must lead from one balance to the other, so a file that was cut off or edited is never booked in part.

use std::collections::BTreeMap;

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::hash::Hash;
use syncline_model::value::Value;

use super::FormatError;

/// The values of a statement line, by name.
type StatementLineData = Vec<(&'static str, Value)>;

/// Maximum length of an amount. SWIFT allows 15 characters; some banks add zeros in front.
const AMOUNT_MAX: usize = 20;

/// The width at which banks break a text, also within a word.
const LINE_WIDTH: usize = 65;

/// A field of a statement.
struct TaggedField<'t> {
    tag: &'t str,
    /// The byte of the file at which its content begins.
    at: usize,
    first: &'t str,
    more: Vec<&'t str>,
}

/// An opening or closing balance.
struct StatementBalance<'t> {
    date: Date,
    currency: &'t str,
    amount: Decimal,
}

/// Reads the first line of a field from left to right.
struct FieldScanner<'t> {
    file: &'t str,
    tag: &'t str,
    at: usize,
    rest: &'t str,
}

/// Reads all statements of a file as `{statements: […]}`. O(bytes).
pub(super) fn read(file: &str) -> Result<Value, FormatError> {
    let fields = split_fields(file);
    if fields.is_empty() {
        return Err(FormatError::at(
            file,
            0,
            "there is no statement: expected a line that begins with `:20:`",
        ));
    }
    let statements = fields.chunk_by(|_, next| next.tag != "20").map(|fields| read_statement(file, fields));
    Ok(Value::map([("statements", Value::list(statements.collect::<Result<Vec<_>, _>>()?))]))
}

fn split_fields(file: &str) -> Vec<TaggedField<'_>> {
    let (mut fields, mut end) = (Vec::<TaggedField<'_>>::new(), 0);
    for whole in file.split_inclusive('\n') {
        end += whole.len();
        let line = whole.trim_start_matches(char::is_control);
        let line =
            line.split_once("{4:").filter(|_| line.starts_with(['{', '-'])).map_or(line, |(_, rest)| rest);
        let start = end - line.len();
        let line = line.trim_end_matches(char::is_control);
        match line.strip_prefix(':').and_then(|rest| rest.split_once(':')).filter(|(tag, _)| is_tag(tag)) {
            Some((tag, first)) => {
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

/// Returns true for the tags of MT940 only, because a text may be broken within a time of day: `:12:00`.
fn is_tag(tag: &str) -> bool {
    ["20", "21", "25", "25P", "28", "28C", "60F", "60M", "61", "62F", "62M", "64", "65", "86", "NS"]
        .contains(&tag)
}

fn read_statement(file: &str, fields: &[TaggedField<'_>]) -> Result<Value, FormatError> {
    let find = |tag: &str| fields.iter().find(|field| field.tag.starts_with(tag));
    let require = |tag: &str, name: &str| {
        find(&tag[..2]).ok_or_else(|| {
            let what =
                format!("the statement has no {name} (`:{tag}:`): get the whole file from the bank again");
            FormatError::at(file, fields[0].at, what)
        })
    };
    let (reference, account) =
        (require("20", "reference")?.first.trim(), require("25", "account")?.first.trim());
    let number = find("28").map_or("", |field| field.first.trim());
    let (first, last) = (require("60F", "opening balance")?, require("62F", "closing balance")?);
    // The pages of a long statement may follow each other without a new reference.
    let last = fields.iter().rfind(|field| field.tag.starts_with("62")).unwrap_or(last);
    let opening = FieldScanner::new(file, first).read_balance()?;
    let closing = FieldScanner::new(file, last).read_balance()?;
    // Without the reference, which many banks generate again for each download.
    let identity = Hash::of([account, number, first.first.trim()].join("\n").as_bytes());
    let (mut lines, mut balance) = (Vec::new(), opening.amount);
    for (place, field) in fields.iter().enumerate().filter(|(_, field)| field.tag == "61") {
        let (amount, mut line) = FieldScanner::new(file, field).read_line()?;
        balance = balance.saturating_add(amount);
        let id = Hash::of(format!("{identity}\n{}\n{}", lines.len(), field.first.trim()).as_bytes());
        let information = join_lines(fields[place + 1..].iter().take_while(|next| next.tag == "86"));
        let (name, text) = read_information(&information);
        line.extend([
            ("id", Value::from(id.to_string().chars().take(24).collect::<String>())),
            ("currency", Value::from(opening.currency)),
            ("details", Value::from(field.more.join(" ").trim())),
            ("name", Value::from(name.trim())),
            ("text", Value::from(text.trim())),
            ("information", Value::from(information.trim())),
        ]);
        lines.push(Value::map(line));
    }
    if balance != closing.amount || opening.currency != closing.currency {
        let what = "the opening balance and the lines do not add up to the closing balance: get the file from the bank again";
        return Err(FormatError::at(file, last.at, what));
    }
    Ok(Value::map([
        ("reference", Value::from(reference)),
        ("account", Value::from(account)),
        ("number", Value::from(number)),
        ("currency", Value::from(opening.currency)),
        ("opening", opening.to_value()),
        ("closing", closing.to_value()),
        ("lines", Value::list(lines)),
    ]))
}

/// Joins the lines of texts. In free text, a line that is not full ends a word.
fn join_lines<'t>(fields: impl Iterator<Item = &'t TaggedField<'t>>) -> String {
    let mut text = String::new();
    for field in fields {
        let is_free = !has_subfields(field.first) && !field.first.starts_with('/');
        for (place, line) in std::iter::once(&field.first).chain(&field.more).enumerate() {
            text.push_str(line);
            let width = line.chars().count();
            let is_full = width == LINE_WIDTH || (place == 0 && width + ":86:".len() == LINE_WIDTH);
            if is_free && !is_full {
                text.push(' ');
            }
        }
    }
    text
}

fn has_subfields(text: &str) -> bool {
    text.split_once('?').is_some_and(|(code, _)| code.len() == 3 && is_digits(code))
}

fn is_digits(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns the other party's name and the remittance text: from German subfields (`166?20…?32…`), from codes (`/NAME/…/REMI/…`), or else no
/// name and the whole text.
fn read_information(text: &str) -> (String, String) {
    if has_subfields(text) {
        return read_subfields(text);
    }
    let codes = split_codes(text);
    // `/CNTP/account/bank/name/city/`
    let name = codes.get("NAME").map(|parts| parts.join("/"));
    let name = name.or_else(|| Some((*codes.get("CNTP")?.get(2)?).to_owned())).unwrap_or_default();
    let purpose = codes.get("REMI").map_or_else(|| text.to_owned(), |parts| parts.join("/"));
    (name.trim_matches('/').to_owned(), purpose.trim_start_matches("USTD/").trim_matches('/').to_owned())
}

fn read_subfields(text: &str) -> (String, String) {
    const WIDTH: usize = 27;
    let (mut name, mut purpose) = (String::new(), String::new());
    for (number, content) in text.split('?').skip(1).filter_map(|part| part.split_at_checked(2)) {
        let target = match number.parse::<u8>() {
            Ok(20..=29 | 60..=63) => &mut purpose,
            Ok(32 | 33) => &mut name,
            _ => continue,
        };
        // A keyword of SEPA, such as `SVWZ+`, begins a new word also after a full subfield.
        if content.get(4..5) == Some("+") && !target.ends_with(' ') {
            target.push(' ');
        }
        target.push_str(content);
        if content.chars().count() < WIDTH {
            target.push(' ');
        }
    }
    (name, purpose)
}

fn split_codes(text: &str) -> BTreeMap<&str, Vec<&str>> {
    const CODES: [&str; 19] = [
        "ADDR", "BENM", "BIC", "CDTRREF", "CNTP", "CSID", "EREF", "IBAN", "ISDT", "MARF", "NAME", "ORDP",
        "PREF", "PURP", "REMI", "RTRN", "TRTP", "ULTC", "ULTD",
    ];
    let parts: Vec<&str> = text.split('/').collect();
    let mut codes = BTreeMap::new();
    for chunk in parts.chunk_by(|_, next| !CODES.contains(next)) {
        codes.entry(chunk[0]).or_insert_with(|| chunk[1..].to_vec());
    }
    codes
}

impl StatementBalance<'_> {
    fn to_value(&self) -> Value {
        Value::map([("date", Value::from(self.date.to_string())), ("amount", Value::Decimal(self.amount))])
    }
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

    fn read_balance(mut self) -> Result<StatementBalance<'t>, FormatError> {
        let (is_debit, date) = (self.read_mark()?, self.read_date()?);
        let currency = self.take_letters(3).ok_or_else(|| self.refuse("a currency such as `EUR`"))?;
        Ok(StatementBalance { date, currency, amount: self.read_amount(is_debit)? })
    }

    /// Returns the amount of a statement line, negative if money leaves the account, and all its data.
    fn read_line(mut self) -> Result<(Decimal, StatementLineData), FormatError> {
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
        let line = vec![
            ("date", Value::from(date.unwrap_or(value_date).to_string())),
            ("value_date", Value::from(value_date.to_string())),
            ("amount", Value::Decimal(amount)),
            ("reversal", Value::Bool(is_reversal)),
            ("code", Value::from(code.trim())),
            ("reference", Value::from(reference.trim())),
            ("bank_reference", Value::from(bank_reference.trim())),
        ];
        Ok((amount, line))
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
