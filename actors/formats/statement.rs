//! Bank statements, intraday reports and notifications (camt, MT940, OFX, BAI2 and banks' tables), read into one form.
//!
//! A file holds statements, a statement entries, and an entry one line for each of its transfers. A [`BankStatement`] is divided into
//! [`DayPart`]s, and a [`BookingDay`] recognizes the entries that earlier files have brought.

mod bai2;
mod camt;
pub(crate) mod codes;
mod day;
mod layout;
mod matching;
mod ofx;
mod proposal;
mod report;
mod settlement;
mod summary;
mod table;

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::hash::Hash;
use syncline_model::value::Value;

pub(crate) use codes::TransactionKind;
pub use day::{BookingDay, DayOutcome, DayPart, DayRecord, ReturnFinder};
pub use layout::BankLayout;
pub use proposal::LayoutProposal;
pub use report::{LineFate, ReportedLine, StatementReport};
#[doc(hidden)]
pub use settlement::{SettledLine, layout::SettlementLayout};
#[doc(hidden)]
pub use summary::{AccountSummary, summarize_accounts};

use super::{BodyFormat, FormatError, FormatKind, charset, mt940};

/// Maximum size of a file of statements in bytes, unless its source names another: 50,000 entries of 5 KB.
pub const STATEMENT_BYTES_MAX: usize = 256 << 20;

/// Maximum number of lines in a statement, so that the record of one day always fits into the journal.
const LINES_MAX: usize = 100_000;

/// Maximum length of an account's number in bytes. An IBAN has up to 34, and field `:25:` 35.
const ACCOUNT_MAX: usize = 100;

/// The kind of message in which a bank reports entries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StatementKind {
    Camt052,
    Camt053,
    Camt054,
    Mt940,
    Ofx,
    Bai2,
    Table,
}

/// All that a file has.
#[derive(Debug, Default)]
pub struct StatementFile {
    /// The format or the layout by which it was read, for people.
    pub read_as: String,
    /// The booked entries.
    pub statements: Vec<BankStatement>,
    /// The entries that have failed, which an earlier file may have had as booked.
    pub failed: Vec<BankStatement>,
    /// The lines of a payment provider's settlement file.
    #[doc(hidden)]
    pub settled: Vec<SettledLine>,
    /// The number of rows that are pending or have failed.
    pub not_booked: u64,
    /// The rows that cannot be read: the line, and the reason.
    pub refused: Vec<(u64, String)>,
    /// What else a person should know of it.
    pub notes: Vec<String>,
    /// True if a row that is not booked has a balance.
    has_unread_balances: bool,
}

/// The reason why nothing of a file can be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum StatementError {
    /// It has a mistake.
    #[error(transparent)]
    Unreadable(#[from] FormatError),
    /// It is a table that no layout fits, or whose cells contradict the layout that fits.
    #[error("{}", .0.describe_refusal())]
    UnknownLayout(Box<LayoutProposal>),
    /// It does not name its account, and fits these.
    #[error("it does not name its account, and fits several: {}", .0.join(", "))]
    WhichAccount(Vec<String>),
}

/// The entries of one account in one currency. If it has balances, its entries lead from one to the other.
#[derive(Debug, Clone)]
pub struct BankStatement {
    pub(crate) kind: StatementKind,
    pub(crate) reference: String,
    /// The text that tells it from other messages of the bank, for entries that have neither a balance nor a reference.
    pub(crate) origin: String,
    pub(crate) account: String,
    pub(crate) number: String,
    pub(crate) currency: String,
    /// The opening and the closing balance.
    pub(crate) balances: Option<(BankBalance, BankBalance)>,
    /// True for a page of a statement that continues on another.
    pub(crate) is_continued: bool,
    pub(crate) entries: Vec<BankEntry>,
    /// The name that its account had before it was declared.
    pub(crate) former_account: Option<String>,
    /// True if the former ids of its entries are to be their ids.
    pub(crate) has_own_ids: bool,
    /// True if the file does not name the account, so that it is that of its layout.
    pub(crate) is_account_assumed: bool,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct BankBalance {
    pub(crate) date: Option<Date>,
    pub(crate) amount: Decimal,
}

/// One booking on the account.
#[derive(Debug, Clone)]
pub(crate) struct BankEntry {
    pub(crate) date: Date,
    pub(crate) value_date: Date,
    /// Negative if money leaves the account.
    pub(crate) amount: Decimal,
    pub(crate) bank_reference: String,
    /// At least one. Their amounts add up to the entry's.
    pub(crate) lines: Vec<BankLine>,
    /// The ids that `format: mt940` and the named expression `camt_lines` give its lines.
    pub(crate) former_ids: Vec<String>,
}

/// One transfer.
#[derive(Debug, Clone, Default)]
pub(crate) struct BankLine {
    pub(crate) amount: Decimal,
    pub(crate) is_reversal: bool,
    pub(crate) kind: TransactionKind,
    /// The reason why a person must say whether it counts.
    pub(crate) doubt: Option<String>,
    /// The other party's account.
    pub(crate) party_account: String,
    pub(crate) code: String,
    /// The payer's reference.
    pub(crate) reference: String,
    /// The other party.
    pub(crate) name: String,
    /// The remittance text.
    pub(crate) text: String,
    /// The bank's further text about this transfer alone.
    pub(crate) details: String,
    /// The numbers of invoices or credit notes, each with the amount that the payer states for it.
    pub(crate) documents: Vec<(String, Decimal)>,
    /// All texts of the transfer and its entry.
    pub(crate) information: String,
}

impl StatementKind {
    const ALL: [Self; 7] =
        [Self::Camt052, Self::Camt053, Self::Camt054, Self::Mt940, Self::Ofx, Self::Bai2, Self::Table];

    fn name(self) -> &'static str {
        match self {
            Self::Camt052 => "camt.052",
            Self::Camt053 => "camt.053",
            Self::Camt054 => "camt.054",
            Self::Mt940 => "mt940",
            Self::Ofx => "ofx",
            Self::Bai2 => "bai2",
            Self::Table => "table",
        }
    }

    /// Returns the same for all kinds whose references are alike.
    fn standard(self) -> &'static str {
        self.name().split('.').next().unwrap_or_default()
    }
}

impl StatementFile {
    /// Returns the file if all of its rows can be read.
    ///
    /// # Errors
    /// The first that cannot.
    pub fn require_whole(self) -> Result<Self, FormatError> {
        let Some((line, why)) = self.refused.first() else { return Ok(self) };
        Err(FormatError::Unreadable(format!("line {line}: {why}")))
    }
}

/// Returns the sums of the money in and of the money out that `files` have in each currency, as sentences.
#[doc(hidden)]
pub fn describe_totals(files: &[StatementFile]) -> Vec<String> {
    let mut totals: BTreeMap<&str, [(usize, Decimal); 2]> = BTreeMap::new();
    for statement in files.iter().flat_map(|file| &file.statements) {
        let sides = totals.entry(&statement.currency).or_default();
        for line in statement.entries.iter().flat_map(|entry| &entry.lines) {
            let (count, sum) = &mut sides[usize::from(line.amount < Decimal::ZERO)];
            (*count, *sum) = (*count + 1, sum.saturating_add(line.amount));
        }
    }
    let mut sentences = Vec::new();
    for (currency, sides) in totals {
        for (side, (count, mut sum)) in ["in", "out"].into_iter().zip(sides) {
            sum.rescale(syncline_model::money::find_decimals(currency).unwrap_or(2));
            let lines = if count == 1 { "line" } else { "lines" };
            sentences.push(format!("Money {side}: {sum} {currency} in {count} {lines}"));
        }
    }
    sentences
}

impl From<StatementError> for FormatError {
    fn from(error: StatementError) -> Self {
        match error {
            StatementError::Unreadable(error) => error,
            other => Self::Unreadable(other.to_string()),
        }
    }
}

impl BodyFormat {
    /// Returns true if a body holds bank statements, see [`BodyFormat::read_statements`].
    pub fn has_statements(&self) -> bool {
        self.kind == FormatKind::Statement
    }

    /// Gives the format the layouts that an integration declares.
    pub fn set_banks(&mut self, banks: Arc<[BankLayout]>) {
        self.banks = Some(banks);
    }

    /// Lets the format read providers' settlement files, by these layouts and the shipped ones.
    #[doc(hidden)]
    pub fn set_settlements(&mut self, layouts: Arc<[SettlementLayout]>) {
        self.settlements = Some(layouts);
    }

    /// Returns true if it reads providers' settlement files.
    #[doc(hidden)]
    pub fn has_settlements(&self) -> bool {
        self.settlements.is_some()
    }

    /// Returns the layouts that the integration declares for banks.
    #[doc(hidden)]
    pub fn list_layouts(&self) -> impl Iterator<Item = &BankLayout> {
        self.banks.iter().flat_map(|banks| banks.iter())
    }

    /// Returns the keys under which other layouts may have read the account of `statement`. That can be if one of the two has no number.
    #[doc(hidden)]
    pub fn list_alias_keys(&self, statement: &BankStatement) -> BTreeSet<String> {
        let has_number = |account: &str| account.bytes().filter(u8::is_ascii_digit).count() > 4;
        let layouts = self.list_layouts().chain(layout::list_shipped());
        let possible =
            layouts.filter(|layout| !has_number(&layout.account) || !has_number(&statement.account));
        possible
            .map(|layout| statement.to_key(&layout.account))
            .filter(|key| *key != statement.account_key())
            .collect()
    }

    /// Reads the booked entries of a file, see [`BodyFormat::read_statement_file`].
    ///
    /// # Errors
    /// The mistake, with its place; also if one row cannot be read.
    pub fn read_statements(
        &self,
        bytes: &[u8],
        content_type: Option<&str>,
    ) -> Result<Vec<BankStatement>, FormatError> {
        Ok(self.read_statement_file(bytes, content_type, None)?.require_whole()?.statements)
    }

    /// Reads a file in whichever format its content has. The pages of a statement are joined. `account` chooses a declared layout for a
    /// table. O(bytes).
    ///
    /// # Errors
    /// The mistake, with its place; also if the entries of a statement do not lead from its opening to its closing balance.
    pub fn read_statement_file(
        &self,
        bytes: &[u8],
        content_type: Option<&str>,
        account: Option<&str>,
    ) -> Result<StatementFile, StatementError> {
        // Byte order marks and the zeros of UTF-16 are skipped.
        let start: String = bytes
            .iter()
            .filter(|byte| byte.is_ascii() && **byte != 0)
            .take(4096)
            .map(|byte| char::from(*byte))
            .collect();
        let start = start.trim_start().to_ascii_uppercase();
        let decode = || match charset::find_in_beginning(bytes) {
            Some(encoding) => encoding.decode(bytes).0,
            None => self.decode_interchanges(bytes),
        };
        let is_mt940 = [":20:", ":25:", ":60F:"].iter().any(|tag| {
            start.starts_with(tag)
                || start.match_indices(tag).any(|(at, _)| start[..at].ends_with(['\n', '\r', '@']))
        });
        let pages = if start.starts_with("OFXHEADER") || (start.starts_with('<') && start.contains("<OFX>")) {
            ofx::read(&decode())?
        } else if start.starts_with('<') {
            let (text, damage) = charset::decode(bytes, self.encoding, content_type, true);
            if damage.is_some() {
                let why = "its bytes do not fit its encoding: name the right one as `encoding` in `format`";
                return Err(FormatError::at(&text, text.find('\u{fffd}').unwrap_or_default(), why).into());
            }
            camt::read(&text)?
        } else if start.starts_with("01,") {
            bai2::read(&decode())?
        } else if is_mt940 || start.starts_with("{1:") {
            mt940::read_statements(&self.decode_interchanges(bytes))?
        } else {
            let banks = self.banks.as_deref().unwrap_or_default();
            let file = table::read((bytes, &decode()), banks, self.settlements.as_deref(), account)?;
            file.statements.iter().chain(&file.failed).try_for_each(BankStatement::check_size)?;
            return Ok(file);
        };
        let statements = join_pages(pages);
        statements.iter().try_for_each(BankStatement::check_size)?;
        let read_as = statements.first().map_or("", |one| one.kind.name()).to_owned();
        Ok(StatementFile { read_as, statements, ..StatementFile::default() })
    }
}

fn join_pages(pages: Vec<BankStatement>) -> Vec<BankStatement> {
    let mut statements: Vec<BankStatement> = Vec::new();
    for page in pages {
        if let Some(first) = statements.last_mut()
            && first.is_continued
            && (&first.account, &first.currency) == (&page.account, &page.currency)
            && let (Some((_, end)), Some((opening, closing))) = (&mut first.balances, page.balances)
            && end.amount == opening.amount
        {
            (*end, first.is_continued) = (closing, page.is_continued);
            first.entries.extend(page.entries);
        } else {
            statements.push(page);
        }
    }
    statements
}

/// Returns `{statements: […]}`, with the ids that the lines have if no other file is known. A line that needs a person has a `doubt`.
pub fn to_value(statements: &[BankStatement]) -> Value {
    let convert = |statement: &BankStatement| {
        let (days, unknown, mut returns) =
            (statement.split_days(), BookingDay::default(), ReturnFinder::default());
        let mut outcomes: Vec<_> = days.iter().map(|part| unknown.recognize(part)).collect();
        for outcome in &mut outcomes {
            outcome.keep_own_ids();
            returns.want(outcome);
        }
        for (part, outcome) in days.iter().zip(&outcomes) {
            let mut known = BookingDay::default();
            known.add(&outcome.to_record().map_or_default(|record| record.entries));
            returns.offer(&part.day(), &known, true);
        }
        for outcome in &mut outcomes {
            returns.mark(outcome);
        }
        statement
            .to_value(outcomes.into_iter().flat_map(DayOutcome::into_lines).map(|(line, _)| line).collect())
    };
    Value::map([("statements", Value::list(statements.iter().map(convert)))])
}

impl BankStatement {
    /// Creates a statement without entries and balances.
    pub(crate) fn new(kind: StatementKind, account: String, currency: String) -> Self {
        Self {
            kind,
            reference: String::new(),
            origin: String::new(),
            account,
            number: String::new(),
            currency,
            balances: None,
            is_continued: false,
            entries: Vec::new(),
            former_account: None,
            has_own_ids: false,
            is_account_assumed: false,
        }
    }

    /// Returns the account and currency in a form that does not depend on the file's format, e.g. `CH0200000001000000001-EUR`.
    pub fn account_key(&self) -> String {
        self.to_key(&self.account)
    }

    /// Returns the key that its account had before it was declared, if that was another.
    pub fn former_account_key(&self) -> Option<String> {
        self.former_account.as_deref().map(|account| self.to_key(account))
    }

    /// Returns true if its file does not name its account.
    #[doc(hidden)]
    pub fn is_account_assumed(&self) -> bool {
        self.is_account_assumed
    }

    /// Makes it a statement of the account that a person has named.
    #[doc(hidden)]
    pub fn move_to(&mut self, account: &str) {
        account.clone_into(&mut self.account);
        self.is_account_assumed = false;
    }

    fn to_key(&self, account: &str) -> String {
        format!("{}-{}", normalize_account(account, &self.currency), self.currency)
    }

    /// Returns true if the file gives its lines their ids.
    pub fn has_own_ids(&self) -> bool {
        self.has_own_ids
    }

    /// Returns the account as the file has it.
    pub fn account(&self) -> &str {
        &self.account
    }

    /// Returns the account's currency.
    pub fn currency(&self) -> &str {
        &self.currency
    }

    /// Returns the statement as data, with these `lines`.
    pub fn to_value(&self, lines: Vec<Value>) -> Value {
        let (opening, closing) = self.balances.map(|(one, other)| (one.to_value(), other.to_value())).unzip();
        Value::map([
            ("format", Value::from(self.kind.name())),
            ("reference", Value::from(&*self.reference)),
            ("account", Value::from(&*self.account)),
            ("number", Value::from(&*self.number)),
            ("currency", Value::from(&*self.currency)),
            ("opening", opening.unwrap_or_default()),
            ("closing", closing.unwrap_or_default()),
            ("lines", Value::from(lines)),
        ])
    }

    /// `returns` is the id of the line that this one takes back.
    pub(crate) fn write_line(
        &self,
        entry: &BankEntry,
        line: &BankLine,
        id: &str,
        returns: Option<&str>,
    ) -> Value {
        let kind = match line.kind {
            _ if line.is_reversal || returns.is_some() => "return",
            TransactionKind::Transfer => "transfer",
            TransactionKind::Return => "return",
            TransactionKind::Fee => "fee",
            TransactionKind::Other => "other",
            TransactionKind::Unknown => "unknown",
        };
        let documents = line.documents.iter().map(|(number, amount)| {
            Value::map([("number", Value::from(&**number)), ("amount", Value::Decimal(*amount))])
        });
        Value::map([
            ("id", Value::from(id)),
            ("account", Value::from(&*self.account)),
            ("date", Value::from(entry.date.to_string())),
            ("value_date", Value::from(entry.value_date.to_string())),
            ("amount", Value::Decimal(line.amount)),
            ("currency", Value::from(&*self.currency)),
            ("reversal", Value::Bool(line.is_reversal)),
            ("kind", Value::from(kind)),
            ("returns", returns.map_or(Value::Null, Value::from)),
            ("doubt", line.doubt.as_deref().map_or(Value::Null, Value::from)),
            ("party_account", Value::from(&*line.party_account)),
            ("code", Value::from(&*line.code)),
            ("reference", Value::from(&*line.reference)),
            ("bank_reference", Value::from(&*entry.bank_reference)),
            ("name", Value::from(&*line.name)),
            ("text", Value::from(&*line.text)),
            ("details", Value::from(&*line.details)),
            ("documents", Value::list(documents)),
            ("information", Value::from(&*line.information)),
        ])
    }

    /// Returns its entries by booking day, the earliest first. Banks do not always list them so.
    pub fn split_days(&self) -> Vec<DayPart<'_>> {
        let mut days: BTreeMap<Date, Vec<&BankEntry>> = BTreeMap::new();
        for entry in &self.entries {
            days.entry(entry.date).or_default().push(entry);
        }
        let mut balance = self.balances.map(|(opening, _)| opening.amount);
        days.into_iter().map(|(day, entries)| DayPart::new(self, day, entries, &mut balance)).collect()
    }

    /// Returns the run of a statement without entries, which still proves the balance on its day.
    pub fn find_idle_run(&self) -> Option<Value> {
        let (_, closing) = self.balances.filter(|_| self.entries.is_empty())?;
        Some(day::write_run(closing.date?, closing.amount, closing.amount))
    }

    fn check_size(&self) -> Result<(), FormatError> {
        let why = if self.entries.iter().map(|entry| entry.lines.len()).sum::<usize>() > LINES_MAX {
            format!("a statement has more than {LINES_MAX} lines: get it from the bank in shorter periods")
        } else if self.account.len() > ACCOUNT_MAX
            || !self.account.contains(|c: char| c.is_ascii_alphanumeric())
        {
            format!("a statement's account is empty or longer than {ACCOUNT_MAX} bytes: get the file again")
        } else {
            return Ok(());
        };
        Err(FormatError::Unreadable(why))
    }
}

impl BankBalance {
    pub(crate) fn to_value(self) -> Value {
        let date = self.date.map_or(Value::Null, |date| Value::from(date.to_string()));
        Value::map([("date", date), ("amount", Value::Decimal(self.amount))])
    }
}

/// Drops what banks write around an account: separators, a BIC before an IBAN, the currency behind it. A German IBAN becomes the bank
/// code and account number that it contains, since German banks write these in MT940.
fn normalize_account(account: &str, currency: &str) -> String {
    let clean = |part: &str| {
        let part: String = part.chars().filter(char::is_ascii_alphanumeric).collect();
        let part = part.to_ascii_uppercase();
        // Some IBANs end with their currency.
        let shorter = part.strip_suffix(currency).filter(|_| !is_iban(&part)).map(str::to_owned);
        shorter.unwrap_or(part)
    };
    let is_number = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    let parts: Vec<String> = account.split('/').map(clean).filter(|part| !part.is_empty()).collect();
    match (parts.iter().find(|part| is_iban(part)), &parts[..]) {
        (Some(iban), _) if iban.starts_with("DE") => iban[4..].to_owned(),
        (Some(iban), _) => iban.clone(),
        (None, [bank, number]) if bank.len() == 8 && is_number(bank) && is_number(number) => {
            format!("{bank}{:0>10}", number.trim_start_matches('0'))
        }
        (None, _) => parts.concat(),
    }
}

/// Checks the form and the check digits (ISO 7064, mod 97-10) of a text of ASCII letters and digits.
fn is_iban(text: &str) -> bool {
    let Some((head, rest)) = text.split_at_checked(4).filter(|_| text.len() >= 15) else { return false };
    let digits = rest.chars().chain(head.chars()).filter_map(|char| char.to_digit(36));
    head.starts_with(|char: char| char.is_ascii_uppercase())
        && digits.fold(0, |sum, digit| (sum * if digit < 10 { 10 } else { 100 } + digit) % 97) == 1
}

/// Returns true for a reference that is more than a word for "none".
pub(crate) fn is_reference(text: &str) -> bool {
    !matches!(text.trim_start_matches('0'), "" | "NONREF" | "NOTPROVIDED")
}

/// Joins the texts that are not empty, each once.
pub(crate) fn join_texts(texts: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    let texts: Vec<_> = texts.into_iter().collect();
    let mut known = HashSet::new();
    let texts =
        texts.iter().map(|text| text.as_ref().trim()).filter(|text| !text.is_empty() && known.insert(*text));
    texts.collect::<Vec<_>>().join(" ")
}

/// Returns the id that a text stands for: 96 bits of its SHA-256.
pub(crate) fn to_id(text: &str) -> String {
    let mut id = Hash::of(text.as_bytes()).to_string();
    id.truncate(24);
    id
}

/// Gives equal texts different ids, by their order.
#[derive(Default)]
struct IdSequence(HashMap<String, usize>);

impl IdSequence {
    fn take(&mut self, text: &str) -> String {
        let count = self.0.entry(text.to_owned()).or_default();
        *count += 1;
        to_id(&format!("{text}\n{count}"))
    }
}

#[cfg(test)]
mod file_tests;
#[cfg(test)]
mod proposal_tests;
#[cfg(test)]
mod tests;
