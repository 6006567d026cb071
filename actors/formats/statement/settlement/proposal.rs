//! Proposes the layout of a provider's settlement file that none fits.

use std::collections::BTreeSet;

use crate::sheet::cells::fold_word;
use crate::sheet::{
    IGNORED, RecordKind, RecordTable, Sheet, TableChoices, TableQuestion, TableSetting, TableView, get_cell,
    name_columns, name_letter,
};
use crate::shorten;
use crate::statement::LayoutProposal;

/// Maximum number of words for kinds of rows that a person can explain.
const WORDS_MAX: usize = 30;

/// The kinds of rows, each with its name for people and the folded words that providers use for it.
#[rustfmt::skip]
const KINDS: [(&str, &str, &[&str]); 8] = [
    ("", "Waits for a person", &[]),
    ("charge", "A customer's payment", &["charge", "payment", "sale", "capture", "settled", "zahlung", "verkauf"]),
    ("refund", "A refund", &["refund", "refunded", "erstattung", "rueckerstattung"]),
    ("chargeback", "A chargeback", &["chargeback", "dispute", "rueckbuchung"]),
    ("fee", "A fee", &["fee", "fees", "commission", "gebuehr"]),
    ("payout", "A payout", &["payout", "merchantpayout", "withdrawal", "auszahlung"]),
    ("reserve", "Money held back", &["reserve", "holdback", "release"]),
    ("none", "Moves no money", &[]),
];

impl LayoutProposal {
    /// Proposes a layout for a settlement file, within what a person has chosen. The choice `provider` is its name.
    ///
    /// # Errors
    /// The table has no rows or too many, or a quote is never closed.
    #[doc(hidden)]
    pub fn examine_settlement(
        sheet: &Sheet<'_>,
        choices: &TableChoices,
    ) -> Result<(Self, TableView), String> {
        let rows: Vec<_> = sheet.list_rows().map_while(Result::ok).take(1000).collect();
        let find = |word: &str| {
            KINDS.iter().find(|(.., words)| words.contains(&&*fold_word(word))).map(|(kind, ..)| *kind)
        };
        let has_kinds = |place: &usize| {
            rows.iter().filter(|row| find(get_cell(row, *place)).is_some()).count() * 2 > rows.len()
        };
        let mut choices = choices.clone();
        if let Some(place) = (0..sheet.header.cells.len())
            .find(has_kinds)
            .filter(|_| choices.values().all(|role| role != "type"))
        {
            choices.entry(name_letter(place)).or_insert_with(|| "type".to_owned());
        }
        let RecordTable { mut view, notation, .. } =
            RecordTable::read(sheet, &RecordKind::Settlement.list_fields(), &choices)?;
        let [dates, decimals] = notation.to_words().map(str::to_owned);
        let mut proposal = Self { dates, decimals, ..Self::default() };
        proposal.set_key("kind", "settlement".to_owned());
        proposal.describe_form(sheet);
        for (column, name) in
            view.columns.iter().zip(name_columns(&sheet.header)).filter(|(column, _)| column.role != IGNORED)
        {
            proposal.add_column(&column.role, name);
        }
        let options = KINDS.map(|(kind, label, _)| (kind, label));
        for place in (0..view.columns.len()).filter(|place| view.columns[*place].role == "type") {
            let words: BTreeSet<_> =
                sheet.list_rows().map_while(Result::ok).map(|row| shorten(get_cell(&row, place))).collect();
            for word in words.into_iter().filter(|word| !word.is_empty()).take(WORDS_MAX) {
                let key = format!("{}:{word}", name_letter(place));
                let kind = choices.get(&key).map(String::as_str).or_else(|| find(&word)).unwrap_or_default();
                view.settings.push(TableSetting::new(&key, &format!("“{word}”"), kind, &options));
                proposal.words.entry("type".to_owned()).or_default().insert(word, kind.to_owned());
            }
        }
        match choices
            .get("provider")
            .filter(|name| name.contains(|letter: char| letter.is_ascii_alphanumeric()))
        {
            Some(name) => view.settings.push(TableSetting::new("provider", "Provider", name, &[])),
            None => view.questions.push(TableQuestion::ask_text(
                "provider",
                "Which provider is it from?",
                "Write its name as the ERP's table of payment methods has it, such as Klarna.",
            )),
        }
        Ok((proposal, view))
    }
}
