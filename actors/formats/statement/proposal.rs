//! Proposes a layout for a table that none fits, from the names and the content of its columns. A person confirms it.
//!
//! The amount, the direction and the currency are set only if the file shows them. Otherwise the proposal has a question, and its file
//! cannot be loaded until a person has answered.

mod columns;
mod doubts;
mod money;

use std::collections::BTreeMap;
use std::fmt::Write as _;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use syncline_model::document::rows::Row;

pub(super) use self::columns::SampledTable;
use self::columns::{SampledColumn, read_number};
pub(super) use self::doubts::{LayoutDoubt, find_doubt};
use super::layout::{
    BankLayout, ColumnRole, DATE_ORDERS, DIRECTIONS, ROLES, STATUSES, TYPES, fold_cell, fold_word,
    list_shipped,
};
use super::table::beginning::{TableBeginning, find_title_account};
use super::table::cells::{DayReader, is_day};
use super::table::grid::get_cell;
use crate::shorten;

/// The key of `words` under which a proposal has the reasons for its questions.
const DOUBTS: &str = "doubts";

/// The key of `words` under which a proposal has the columns that the layout may ignore.
const IGNORE: &str = "ignore";

/// The rows that a proposal shows.
const SAMPLE_ROWS: usize = 3;

/// The rows whose statuses and types a proposal lists.
const WORDS_ROWS: usize = 60;

/// Parts of the names that banks give a role's column, the most telling first. Earlier roles choose first.
const HINTS: [(&str, &[&str]); 8] = [
    ("value_date", &["valuta", "wertstellung", "valuedate", "valeur", "rentedatum"]),
    ("date", &["book", "buchung", "post", "complet", "operation", "dat", "fecha", "tag", ""]),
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
            "beneficiar",
            "remitter",
            "ordinante",
            "ordenante",
            "kontrahent",
            "name",
            "naam",
            "nom",
            "empfaenger",
            "partner",
        ],
    ),
    (
        "text",
        &[
            "verwendungszweck",
            "zweck",
            "causale",
            "text",
            "description",
            "descrizione",
            "libell",
            "mededeling",
            "omschrijving",
            "memo",
            "concepto",
            "message",
            "mitteilung",
            "communication",
            "tytuł",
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
    /// `amount.unsigned` says whether an amount without a sign is a `credit` or a `debit`; if it is empty, a person must say it.
    /// `ignore` has the columns without a role: `yes` if one does not give the direction; if it is empty, a person must say it.
    /// `doubts` has the reasons for the questions.
    pub words: BTreeMap<String, BTreeMap<String, String>>,
}

/// The subject of a proposal's doubt.
#[derive(Debug, Clone, Copy)]
enum LayoutTopic {
    Amount,
    Direction,
    Currency,
    /// The saved layout that the proposal is to replace.
    Saved,
}

impl LayoutTopic {
    fn key(self) -> &'static str {
        match self {
            Self::Amount => "amount",
            Self::Direction => "direction",
            Self::Currency => "currency",
            Self::Saved => "saved",
        }
    }
}

/// Returns true if a column's folded name is a word for the other party or for the text, and nothing more.
fn is_party_or_text(folded: &str) -> bool {
    HINTS.iter().any(|(role, hints)| matches!(*role, "name" | "text") && hints.contains(&folded))
}

fn list_cells(row: &Row) -> Vec<&str> {
    (0..row.cells.len()).map(|place| get_cell(row, place)).collect()
}

fn quote(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// Returns the beginning and the place of the row that has column names, above a row with a day and an amount.
pub(super) fn find_unknown_header(beginnings: &[TableBeginning]) -> Option<(&TableBeginning, usize)> {
    let count_names = |rows: &[Row]| {
        let (names, first) = (list_cells(&rows[0]), list_cells(&rows[1]));
        let is_data = |cells: &[&str]| cells.iter().any(|cell| is_day(cell));
        let count = names.iter().filter(|name| !name.is_empty()).count();
        // The first row's amount may be spoiled.
        let has_amount = |row: &Row| list_cells(row).iter().any(|cell| read_number(cell).is_some());
        let is_header = count >= 3 && !is_data(&names) && is_data(&first) && rows[1..].iter().any(has_amount);
        is_header.then_some(count)
    };
    let headers = beginnings.iter().flat_map(|one| (1..one.rows.len()).map(move |next| (one, next - 1)));
    let headers = headers.filter_map(|(one, place)| Some((count_names(&one.rows[place..])?, one, place)));
    let (_, beginning, place) =
        headers.min_by_key(|(count, _, place)| (std::cmp::Reverse(*count), *place))?;
    Some((beginning, place))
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
            "date" | "value_date" => self.has_days(),
            // A title such as "Current account" would make it another account than that of the same bank's camt.
            "account" => self.list_filled().all(|cell| cell.bytes().filter(u8::is_ascii_digit).count() >= 6),
            _ => !self.is_fee(),
        }
    }

    fn list_words(&self, role: &str) -> BTreeMap<String, String> {
        let find = |word| match role {
            "status" => find_meaning(word, |layout| &layout.statuses, &STATUSES),
            _ => find_meaning(word, |layout| &layout.types, &TYPES),
        };
        self.list_filled().take(WORDS_ROWS).map(|word| (shorten(word), find(word).to_owned())).collect()
    }
}

impl LayoutProposal {
    /// Proposes a layout for `table`.
    pub(super) fn new(table: &SampledTable<'_>) -> Self {
        let rows = table.columns.first().map_or(0, |first| first.cells.len().min(SAMPLE_ROWS));
        let name = |one: &SampledColumn<'_>| if one.is_used { shorten(&one.name) } else { String::new() };
        let mut proposal = Self {
            names: table.columns.iter().map(name).collect(),
            sample: (0..rows)
                .map(|row| table.columns.iter().map(|one| shorten(one.cells[row])).collect())
                .collect(),
            account: find_title_account(table.titles).unwrap_or_default(),
            ..Self::default()
        };
        proposal.find_money(table);
        let is_left = |one: &&SampledColumn<'_>| {
            one.is_used && !proposal.columns.values().any(|name| *name == shorten(&one.name))
        };
        let mut left: Vec<_> = table.columns.iter().filter(is_left).collect();
        for role in ["status", "type"] {
            // A free text may happen to be such a word.
            let is_known = |one: &&SampledColumn<'_>| {
                let words = one.list_words(role);
                let known = words.values().filter(|meaning| !meaning.is_empty()).count();
                known * 2 > words.len()
                    || (known > 0 && one.is_named(&["typ", "art", "buchungstext", "code", "stat"]))
            };
            if let Some(at) = left.iter().position(is_known) {
                proposal.assign(role, left.remove(at));
            }
        }
        for (role, hints) in HINTS {
            let find =
                |hint: &&str| left.iter().position(|one| one.folded.contains(hint) && one.can_be(role));
            if let Some(at) = hints.iter().find_map(find).filter(|_| !proposal.columns.contains_key(role)) {
                proposal.assign(role, left.remove(at));
            }
        }
        if !proposal.columns.contains_key("date")
            && let Some(only) = proposal.columns.remove("value_date")
        {
            proposal.columns.insert("date".to_owned(), only);
        }
        proposal.ask_for_directions(table);
        proposal
    }

    /// Proposes a layout for the account of a saved one, which `table` contradicts.
    pub(super) fn replace(saved: &BankLayout, why: &str, table: &SampledTable<'_>) -> Self {
        let mut proposal = Self::new(table);
        proposal.account.clone_from(&saved.account);
        let column = proposal.columns.get("direction").zip(saved.columns.get(&ColumnRole::Direction));
        if column.is_some_and(|(own, saved)| saved.contains(&fold_word(own))) {
            let words = proposal.words.entry("direction".to_owned()).or_default();
            for (meaning, direction) in DIRECTIONS {
                for (word, _) in saved.directions.iter().filter(|(_, own)| **own == direction) {
                    let written = words.keys().find(|own| fold_cell(own) == *word).unwrap_or(word).clone();
                    words.insert(written, meaning.to_owned());
                }
            }
        }
        proposal.explain(
            LayoutTopic::Saved,
            format!("the layout `{}` would misread this file: {why}", saved.name),
        );
        proposal
    }

    fn assign(&mut self, role: &str, column: &SampledColumn<'_>) {
        self.columns.insert(role.to_owned(), shorten(&column.name));
        match role {
            "status" | "type" => {
                self.words.insert(role.to_owned(), column.list_words(role));
            }
            "date" => {
                let mut days = DayReader::new(None);
                column.cells.iter().for_each(|cell| days.learn(cell));
                let order = DATE_ORDERS.iter().find(|(_, order)| Some(*order) == days.find_order());
                order.map_or("", |(name, _)| name).clone_into(&mut self.dates);
            }
            _ => {}
        }
    }

    fn get_word(&self, role: &str, word: &str) -> Option<&str> {
        self.words.get(role)?.get(word).map(String::as_str)
    }

    /// Returns true if a column has a role other than the type, which gives no sign.
    fn reads(&self, column: &str) -> bool {
        self.columns.iter().any(|(role, own)| role != "type" && own == column)
    }

    /// Returns the columns without a role that are ignored, or those about which a person must still say it.
    fn list_unread(&self, is_ignored: bool) -> Vec<&str> {
        let answers = self.words.get(IGNORE).into_iter().flatten();
        let answers =
            answers.filter(|(column, answer)| answer.is_empty() != is_ignored && !self.reads(column));
        answers.map(|(column, _)| &**column).collect()
    }

    fn explain(&mut self, topic: LayoutTopic, why: String) {
        self.words.entry(DOUBTS.to_owned()).or_default().insert(topic.key().to_owned(), why);
    }

    fn set_unsigned(&mut self, meaning: &str) {
        self.words.insert("amount".to_owned(), [("unsigned".to_owned(), meaning.to_owned())].into());
    }

    /// Returns why the file that it was proposed for is refused.
    pub(super) fn describe_refusal(&self) -> String {
        match self.get_word(DOUBTS, LayoutTopic::Saved.key()) {
            Some(why) => format!("{why}. Correct the layout, or confirm a new one in the console"),
            None => format!("no layout fits its columns ({}): declare one in banks/", self.names.join(", ")),
        }
    }

    fn is_open(&self, topic: LayoutTopic) -> bool {
        let has = |role| self.columns.contains_key(role);
        let has_sides = has("credit") && has("debit");
        match topic {
            LayoutTopic::Amount => has("amount") == has_sides,
            LayoutTopic::Direction if has_sides => false,
            LayoutTopic::Direction if has("direction") => {
                let meanings = || self.words.get("direction").into_iter().flat_map(BTreeMap::values);
                let has_meaning = |wanted: &str| meanings().any(|meaning| meaning == wanted);
                meanings().all(String::is_empty)
                    || (has_meaning("") && !(has_meaning("credit") && has_meaning("debit")))
            }
            LayoutTopic::Direction => {
                self.get_word("amount", "unsigned") == Some("") || !self.list_unread(false).is_empty()
            }
            LayoutTopic::Currency => !has("currency") && self.currency.is_empty(),
            LayoutTopic::Saved => false,
        }
    }

    /// Returns what a person must answer before the layout can be saved.
    pub fn list_questions(&self) -> Vec<String> {
        let questions = [
            (LayoutTopic::Amount, "Which column has the amount, or which two have money in and money out?"),
            (LayoutTopic::Direction, "Which rows are money in, and which are money out?"),
            (LayoutTopic::Currency, "In which currency are the amounts?"),
        ];
        let ask = |(topic, question): (LayoutTopic, &str)| match self.get_word(DOUBTS, topic.key()) {
            Some(why) => format!("{question} {why}"),
            None => question.to_owned(),
        };
        questions.into_iter().filter(|(topic, _)| self.is_open(*topic)).map(ask).collect()
    }

    /// Returns what the layout does not read, although payments are matched by it.
    pub(super) fn list_omissions(&self) -> Vec<String> {
        let omissions = [
            ("name", "No column is read as the payer. If one has it, give it the role `name`."),
            ("text", "No column is read as the text. If one has it, give it the role `text`."),
        ];
        omissions
            .iter()
            .filter(|(role, _)| !self.columns.contains_key(*role))
            .map(|(_, note)| (*note).to_owned())
            .collect()
    }

    /// Writes `unsigned` and `ignore`, or the gaps for them.
    fn write_signs(&self, file: &mut String) {
        let list =
            |columns: &[&str]| columns.iter().map(|column| quote(column)).collect::<Vec<_>>().join(", ");
        let is_open = self.is_open(LayoutTopic::Direction);
        if self.columns.contains_key("direction") {
            if is_open {
                file.push_str(
                    "# If no column gives the direction, remove `direction` and `directions`, list\n",
                );
                file.push_str(
                    "# that column in `ignore: [COLUMN]`, and add `unsigned: credit` (or `debit`).\n",
                );
            }
        } else if is_open {
            file.push_str("unsigned: \"?\"  # credit or debit: what an amount without a sign is\n");
            file.push_str("# Or name the column `direction`, and add its words:\n");
            file.push_str("# directions: {credit: [WORD], debit: [WORD]}\n");
            for column in self.list_unread(false) {
                let _ = writeln!(file, "# With `unsigned`, list {} in `ignore: [COLUMN]`.", quote(column));
            }
        } else if let Some(meaning) = self.get_word("amount", "unsigned").filter(|word| !word.is_empty()) {
            let _ = writeln!(file, "unsigned: {}", quote(meaning));
        }
        let ignored = self.list_unread(true);
        if !ignored.is_empty() {
            let _ = writeln!(file, "ignore: [{}]", list(&ignored));
        }
    }

    /// Returns the roles that a column can have.
    pub fn list_roles() -> impl Iterator<Item = &'static str> {
        ROLES.iter().map(|(name, _)| *name)
    }

    /// Returns the file `banks/NAME.yaml`. While there are questions, it has gaps that `lint` refuses.
    pub fn to_yaml(&self, name: &str) -> String {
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
        if self.is_open(LayoutTopic::Currency) {
            file.push_str("currency: \"?\"  # a code such as EUR; or name the column `currency`\n");
        }
        self.write_signs(&mut file);
        file.push_str("columns:\n");
        for omission in self.list_omissions() {
            let _ = writeln!(file, "  # {omission}");
        }
        if self.is_open(LayoutTopic::Amount) {
            file.push_str("  # Add `amount: COLUMN`, or `credit: COLUMN` and `debit: COLUMN`.\n");
        }
        for (role, column) in Self::list_roles().filter_map(|role| Some((role, self.columns.get(role)?))) {
            let _ = writeln!(file, "  {role}: {}", quote(column));
        }
        for (role, key) in [("direction", "directions"), ("status", "statuses"), ("type", "types")] {
            let mut meanings: BTreeMap<&str, Vec<String>> = BTreeMap::new();
            let words = self.words.get(role).filter(|_| self.columns.contains_key(role));
            let has_gap = role == "direction" && self.is_open(LayoutTopic::Direction);
            for (word, meaning) in
                words.into_iter().flatten().filter(|(_, meaning)| has_gap || !meaning.is_empty())
            {
                meanings.entry(meaning).or_default().push(quote(word));
            }
            for (place, (meaning, words)) in meanings.iter().enumerate() {
                let head = if place == 0 { format!("{key}:\n") } else { String::new() };
                let (meaning, advice) = match *meaning {
                    "" => (quote("?"), "  # list each under `credit` or `debit`"),
                    meaning => (fold_word(meaning), ""),
                };
                let _ = writeln!(file, "{head}  {meaning}: [{}]{advice}", words.join(", "));
            }
        }
        file
    }
}
