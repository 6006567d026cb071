//! Proposes a layout for a table that none fits, from the names and the content of its columns. A person confirms it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use syncline_model::document::rows::Row;
use syncline_model::money::find_decimals;

use super::StatementError;
use super::layout::{
    BankLayout, DATE_ORDERS, DIRECTIONS, ROLES, STATUSES, TYPES, fold_cell, fold_word, list_shipped,
};
use super::table::beginning::{TableBeginning, find_title_account};
use super::table::cells::{DayReader, is_day, read_amount};
use super::table::row::{get_cell, name_columns};
use crate::{FormatError, shorten};

/// The rows that a proposal shows.
const SAMPLE_ROWS: usize = 3;

/// Parts of the names that banks give a role's column, the most telling first. Earlier roles choose first.
const HINTS: [(&str, &[&str]); 12] = [
    ("value_date", &["valuta", "wertstellung", "valuedate", "valeur", "rentedatum"]),
    ("date", &["book", "buchung", "post", "complet", "operation", "dat", "fecha", "tag", ""]),
    ("balance", &["balance", "saldo", "solde", "kontostand"]),
    ("amount", &["amount", "betrag", "montant", "bedrag", "import", "umsatz", "belopp", "value"]),
    ("credit", &["credit", "crédit", "haben", "paidin", "moneyin", "deposit", "gutschrift", "eingang"]),
    (
        "debit",
        &["debit", "débit", "soll", "paidout", "moneyout", "withdraw", "belastung", "lastschrift", "ausgang"],
    ),
    ("id", &["transactionid", "transaktionsid", "bankreference", "fitid"]),
    (
        "party_account",
        &[
            "counterpartyiban",
            "partneriban",
            "ibanzahlungsbeteiligter",
            "tegenrekening",
            "gegenkonto",
            "kontonummeriban",
        ],
    ),
    ("account", &["ibanauftragskonto", "auftragskonto", "ownaccount"]),
    (
        "name",
        &[
            "zahlungsbeteiligter",
            "counterparty",
            "payer",
            "auftraggeber",
            "zahlungspflicht",
            "payee",
            "name",
            "naam",
            "nom",
            "empfaenger",
        ],
    ),
    (
        "text",
        &[
            "verwendungszweck",
            "text",
            "description",
            "libell",
            "mededeling",
            "omschrijving",
            "memo",
            "concepto",
            "details",
            "reference",
        ],
    ),
    ("status", &["status", "state", "statut"]),
];

/// A layout for a person to confirm.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct LayoutProposal {
    /// The names of the file's columns.
    pub names: Vec<String>,
    /// Its first rows.
    pub sample: Vec<Vec<String>>,
    /// The column of each role, such as `date`.
    pub columns: BTreeMap<String, String>,
    /// The account; empty if the file does not name it.
    pub account: String,
    /// The currency, if no column has it; empty if the file does not show it.
    pub currency: String,
    /// `day first` or `month first`; empty if the file does not show it.
    pub dates: String,
    /// `point` or `comma`; empty if the file does not show it.
    pub decimals: String,
    /// For the roles `direction`, `status` and `type`: the meaning of each word, which is empty if it is not known.
    pub words: BTreeMap<String, BTreeMap<String, String>>,
}

/// The cells of one column below its name.
struct SampledColumn<'c> {
    name: &'c str,
    cells: Vec<&'c str>,
}

fn is_amount(cell: &str) -> bool {
    !is_day(cell)
        && ["EUR", "USD", "GBP"].iter().any(|currency| {
            read_amount(cell, currency, Some(','))
                .or_else(|_why| read_amount(cell, currency, Some('.')))
                .is_ok()
        })
}

fn list_cells(row: &Row) -> Vec<&str> {
    (0..row.cells.len()).map(|place| get_cell(row, place)).collect()
}

/// Returns the error for a file that no layout fits: with a proposal if it has column names above a row with a day and an amount.
pub(super) fn explain_unknown(beginnings: &[TableBeginning]) -> StatementError {
    let count_names = |rows: &[Row]| {
        let (names, first) = (list_cells(&rows[0]), list_cells(&rows[1]));
        let is_data = |cells: &[&str]| cells.iter().any(|cell| is_day(cell));
        let count = names.iter().filter(|name| !name.is_empty()).count();
        let is_header =
            count >= 3 && !is_data(&names) && is_data(&first) && first.iter().any(|cell| is_amount(cell));
        is_header.then_some(count)
    };
    let headers = beginnings.iter().flat_map(|one| (1..one.rows.len()).map(move |next| (one, next - 1)));
    let headers = headers.filter_map(|(one, place)| Some((count_names(&one.rows[place..])?, one, place)));
    let Some((_, beginning, place)) =
        headers.min_by_key(|(count, _, place)| (std::cmp::Reverse(*count), *place))
    else {
        let why = "there is no statement: expected camt, MT940, OFX, BAI2, or a table with column names above its days and amounts";
        return FormatError::Unreadable(why.to_owned()).into();
    };
    StatementError::UnknownLayout(Box::new(LayoutProposal::guess(&beginning.rows, place)))
}

/// Returns the name of what a shipped layout means by a word, or nothing.
fn find_meaning<T: PartialEq>(
    word: &str,
    words: fn(&BankLayout) -> &BTreeMap<String, T>,
    names: &[(&'static str, T)],
) -> &'static str {
    let meaning = list_shipped().iter().find_map(|layout| words(layout).get(&fold_cell(word)));
    names.iter().find(|(_, own)| Some(own) == meaning).map_or("", |(name, _)| name)
}

impl SampledColumn<'_> {
    fn can_be(&self, role: &str) -> bool {
        match role {
            "date" | "value_date" => {
                self.cells.iter().filter(|cell| is_day(cell)).count() * 2 > self.cells.len()
            }
            "amount" | "balance" => !self.cells.is_empty() && self.cells.iter().all(|cell| is_amount(cell)),
            "credit" | "debit" => self.cells.iter().all(|cell| is_amount(cell)),
            // A title such as "Current account" would make it another account than that of the same bank's camt.
            "account" => self.cells.iter().all(|cell| cell.bytes().filter(u8::is_ascii_digit).count() >= 6),
            _ => true,
        }
    }

    fn list_words(&self, role: &str) -> BTreeMap<String, String> {
        let find = |word| match role {
            "direction" => find_meaning(word, |layout| &layout.directions, &DIRECTIONS),
            "status" => find_meaning(word, |layout| &layout.statuses, &STATUSES),
            _ => find_meaning(word, |layout| &layout.types, &TYPES),
        };
        self.cells.iter().map(|word| (shorten(word), find(word).to_owned())).collect()
    }
}

impl LayoutProposal {
    fn guess(rows: &[Row], header: usize) -> Self {
        let (names, data) = (name_columns(&rows[header]), &rows[header + 1..]);
        // The last row may be cut off, or be a total.
        let data: Vec<&Row> =
            data.iter().filter(|row| list_cells(row).iter().any(|cell| is_day(cell))).collect();
        let list_column =
            |place| data.iter().map(move |row| get_cell(row, place)).filter(|cell| !cell.is_empty());
        let is_used =
            |place| !get_cell(&rows[header], place).is_empty() || list_column(place).next().is_some();
        let used = names.iter().enumerate().filter(|(place, _)| is_used(*place));
        let mut left: Vec<_> =
            used.map(|(place, name)| SampledColumn { name, cells: list_column(place).collect() }).collect();
        let mut proposal = Self {
            names: names
                .iter()
                .enumerate()
                .map(|(place, name)| if is_used(place) { shorten(name) } else { String::new() })
                .collect(),
            sample: data
                .iter()
                .take(SAMPLE_ROWS)
                .map(|row| list_cells(row).into_iter().map(shorten).collect())
                .collect(),
            account: find_title_account(&rows[..header]).unwrap_or_default(),
            ..Self::default()
        };
        let is_currency = |cell: &&str| find_decimals(&cell.to_uppercase()).is_some();
        if let Some(at) =
            left.iter().position(|one| !one.cells.is_empty() && one.cells.iter().all(is_currency))
        {
            proposal.assign("currency", &left.remove(at));
        }
        for role in ["direction", "status", "type"] {
            // A free text may happen to be such a word.
            let is_known = |one: &SampledColumn<'_>| {
                let (words, name) = (one.list_words(role), fold_word(one.name));
                let known = words.values().filter(|meaning| !meaning.is_empty()).count();
                let is_named =
                    ["typ", "art", "buchungstext", "code", "stat"].iter().any(|part| name.contains(part));
                known * 2 > words.len() || (known > 0 && is_named)
            };
            if let Some(at) = left.iter().position(|one| {
                is_known(one) && (role != "direction" || !one.list_words(role).values().any(String::is_empty))
            }) {
                proposal.assign(role, &left.remove(at));
            }
        }
        for (role, hints) in HINTS {
            let is_needless = matches!(role, "credit" | "debit") && proposal.columns.contains_key("amount");
            let find = |hint: &&str| {
                left.iter().position(|one| fold_word(one.name).contains(hint) && one.can_be(role))
            };
            if let Some(at) =
                hints.iter().find_map(find).filter(|_| !is_needless && !proposal.columns.contains_key(role))
            {
                proposal.assign(role, &left.remove(at));
            }
        }
        if !proposal.columns.contains_key("date")
            && let Some(only) = proposal.columns.remove("value_date")
        {
            proposal.columns.insert("date".to_owned(), only);
        }
        proposal
    }

    fn assign(&mut self, role: &str, column: &SampledColumn<'_>) {
        self.columns.insert(role.to_owned(), shorten(column.name));
        match role {
            "direction" | "status" | "type" => {
                self.words.insert(role.to_owned(), column.list_words(role));
            }
            "date" => {
                let mut days = DayReader::new(None);
                column.cells.iter().for_each(|cell| days.learn(cell));
                let order = DATE_ORDERS.iter().find(|(_, order)| Some(*order) == days.find_order());
                order.map_or("", |(name, _)| name).clone_into(&mut self.dates);
            }
            "amount" | "credit" | "debit" => {
                let marks: BTreeSet<u8> = column
                    .cells
                    .iter()
                    .filter_map(|cell| cell.bytes().nth_back(2))
                    .filter(|mark| b".,".contains(mark))
                    .collect();
                if marks.len() == 1 {
                    (if marks.contains(&b',') { "comma" } else { "point" }).clone_into(&mut self.decimals);
                }
                let words = column.name.replace('€', " EUR ").replace('£', " GBP ");
                let code = words
                    .split(|letter: char| !letter.is_alphabetic())
                    .find(|word| find_decimals(word).is_some());
                self.currency = code.map_or_else(|| self.currency.clone(), str::to_owned);
            }
            _ => {}
        }
    }

    /// Returns the roles that a column can have.
    pub fn list_roles() -> impl Iterator<Item = &'static str> {
        ROLES.iter().map(|(name, _)| *name)
    }

    /// Returns the file `banks/NAME.yaml`. What is not known is left out, so that `lint` asks for it if it is needed.
    pub fn to_yaml(&self, name: &str) -> String {
        let quote = |text: &str| serde_json::Value::from(text).to_string();
        let mut file = format!("bank: {}\n", quote(name));
        let facts = [
            ("account", &self.account),
            ("currency", &self.currency),
            ("dates", &self.dates),
            ("decimals", &self.decimals),
        ];
        for (key, fact) in facts.iter().filter(|(_, fact)| !fact.is_empty()) {
            let _ = writeln!(file, "{key}: {}", quote(fact));
        }
        file.push_str("columns:\n");
        for (role, column) in Self::list_roles().filter_map(|role| Some((role, self.columns.get(role)?))) {
            let _ = writeln!(file, "  {role}: {}", quote(column));
        }
        for (role, key) in [("direction", "directions"), ("status", "statuses"), ("type", "types")] {
            let mut meanings: BTreeMap<&str, Vec<String>> = BTreeMap::new();
            let words = self.words.get(role).filter(|_| self.columns.contains_key(role));
            for (word, meaning) in words.into_iter().flatten().filter(|(_, meaning)| !meaning.is_empty()) {
                meanings.entry(meaning).or_default().push(quote(word));
            }
            for (place, (meaning, words)) in meanings.iter().enumerate() {
                let head = if place == 0 { format!("{key}:\n") } else { String::new() };
                let _ = writeln!(file, "{head}  {}: [{}]", fold_word(meaning), words.join(", "));
            }
        }
        file
    }
}
