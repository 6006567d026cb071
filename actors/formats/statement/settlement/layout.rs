//! The layout of a payment provider's settlement file: the columns, and the words for its kinds of rows.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use encoding_rs::Encoding;
use syncline_model::document::Item;

use crate::statement::layout::{
    BookingStatus, DATE_ORDERS, DECIMAL_MARKS, DateOrder, STATUSES, add_words, find_shipped, fold_word,
    read_encoding, read_shipped, read_texts, read_width,
};

/// The first two count without being declared.
const SHIPPED: [&str; 3] = [
    include_str!("layouts/adyen.yaml"),
    include_str!("layouts/mollie.yaml"),
    include_str!("layouts/paypal.yaml"),
];

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum SettlementColumn {
    Date,
    Id,
    Account,
    Payout,
    Amount,
    Credit,
    Debit,
    Currency,
    Net,
    NetCredit,
    NetDebit,
    NetCurrency,
    Fee,
    Text,
    Type,
    Status,
}

use SettlementColumn as Column;

const COLUMNS: [(&str, Column); 16] = [
    ("date", Column::Date),
    ("id", Column::Id),
    ("account", Column::Account),
    ("payout", Column::Payout),
    ("amount", Column::Amount),
    ("credit", Column::Credit),
    ("debit", Column::Debit),
    ("currency", Column::Currency),
    ("net", Column::Net),
    ("net_credit", Column::NetCredit),
    ("net_debit", Column::NetDebit),
    ("net_currency", Column::NetCurrency),
    ("fee", Column::Fee),
    ("text", Column::Text),
    ("type", Column::Type),
    ("status", Column::Status),
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SettledKind {
    Charge,
    Refund,
    Chargeback,
    Fee,
    Payout,
    /// Money that the provider holds back, or releases. It stays on the clearing account meanwhile.
    Reserve,
    Unknown,
}

impl SettledKind {
    /// Returns true if such a line brings money in, false if it takes money out, and `None` if it may do either.
    pub(super) fn get_sign(self) -> Option<bool> {
        match self {
            Self::Charge => Some(true),
            Self::Refund | Self::Payout => Some(false),
            Self::Chargeback | Self::Fee | Self::Reserve | Self::Unknown => None,
        }
    }
}

/// `None` stands for rows that move no money.
const TYPES: [(&str, Option<SettledKind>); 7] = [
    ("charge", Some(SettledKind::Charge)),
    ("refund", Some(SettledKind::Refund)),
    ("chargeback", Some(SettledKind::Chargeback)),
    ("fee", Some(SettledKind::Fee)),
    ("payout", Some(SettledKind::Payout)),
    ("reserve", Some(SettledKind::Reserve)),
    ("none", None),
];

/// The layout of one provider's files.
#[doc(hidden)]
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SettlementLayout {
    /// The provider, as in the ERP's table.
    pub(super) name: String,
    /// The folded names of each role's columns.
    pub(super) columns: BTreeMap<Column, Vec<String>>,
    /// The number of cells in each row, if the files have no column names.
    pub(crate) width: Option<usize>,
    pub(crate) encoding: Option<&'static Encoding>,
    pub(super) dates: Option<DateOrder>,
    pub(super) decimal_mark: Option<char>,
    pub(super) statuses: BTreeMap<String, BookingStatus>,
    /// Words in lower case, the last declared first. One that ends with `*` is the beginning of a cell.
    types: Vec<(String, Option<SettledKind>)>,
}

fn list_all() -> &'static [SettlementLayout] {
    static ALL: LazyLock<Vec<SettlementLayout>> =
        LazyLock::new(|| read_shipped(&SHIPPED, SettlementLayout::read));
    &ALL
}

/// Returns the shipped layouts whose files cannot be a bank's.
pub(crate) fn list_unmistakable() -> &'static [SettlementLayout] {
    &list_all()[..2]
}

impl SettlementLayout {
    /// Reads a file of `banks/` that has the key `settlement`. Its mistakes go to the item's reader.
    pub fn read(item: &Item<'_>) -> Option<Self> {
        let mut top = item.fields()?;
        let name = top.text("settlement")?;
        if name.value.is_empty()
            || !name.value.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_'))
        {
            name.refuse(
                item.reader(),
                "this is no name of a provider",
                "write it as in the ERP's table, such as paypal",
            );
        }
        let mut layout = match top.optional_text("like") {
            Some(like) => find_shipped(&like, item.reader(), list_all(), Self::name)?.clone(),
            None => Self::default(),
        };
        layout.name = name.value;
        (layout.encoding, layout.width) = (read_encoding(&mut top), read_width(&mut top));
        layout.dates = top.optional_choice("dates", &DATE_ORDERS).map(|order| order.value);
        layout.decimal_mark = top.optional_choice("decimals", &DECIMAL_MARKS).map(|mark| mark.value);
        if let Some(mut columns) = top.optional_map("columns") {
            for (key, role) in COLUMNS {
                if let Some(names) = columns.optional(key) {
                    layout
                        .columns
                        .insert(role, read_texts(&names).iter().map(|name| fold_word(name)).collect());
                }
            }
            columns.finish();
        }
        if let Some(mut types) = top.optional_map("types") {
            for (key, kind) in TYPES {
                let words = types.optional(key).map_or_default(|words| read_texts(&words));
                layout.types.splice(..0, words.iter().map(|word| (word.trim().to_lowercase(), kind)));
            }
            types.finish();
        }
        add_words(top.optional_map("statuses"), &STATUSES, &mut layout.statuses);
        top.finish();
        let has_net =
            layout.has(Column::Net) || (layout.has(Column::NetCredit) && layout.has(Column::NetDebit));
        if !has_net
            || ![Column::Date, Column::NetCurrency, Column::Type].into_iter().all(|role| layout.has(role))
        {
            item.refuse(
                "the layout lacks a column",
                "give `columns` a `date`, a `type`, a `net_currency`, and either `net` or `net_credit` and `net_debit`",
            );
        }
        Some(layout)
    }

    /// Returns its name, which is that of its provider.
    pub fn name(&self) -> &str {
        &self.name
    }

    pub(super) fn has(&self, role: Column) -> bool {
        self.columns.contains_key(&role)
    }

    /// Returns true if a file with these folded column names has all that the amounts depend on.
    pub(crate) fn fits(&self, names: &[String]) -> bool {
        let is_optional =
            |role: &Column| matches!(role, Column::Id | Column::Account | Column::Fee | Column::Text);
        self.columns
            .iter()
            .all(|(role, own)| is_optional(role) || own.iter().any(|name| names.contains(name)))
    }

    /// Returns true if a payout is a row of its own, and false if it is the sum of its rows.
    pub(super) fn lists_payouts(&self) -> bool {
        self.types.iter().any(|(_, kind)| *kind == Some(SettledKind::Payout))
    }

    /// Returns the kind of a row with these cells of the role `type`; `None` if it moves no money.
    pub(super) fn find_kind<'c>(&self, cells: impl Iterator<Item = &'c str>) -> Option<SettledKind> {
        let known = cells.map(str::to_lowercase).find_map(|cell| {
            let fits =
                |word: &str| word.strip_suffix('*').map_or(word == cell, |start| cell.starts_with(start));
            self.types.iter().find(|(word, _)| fits(word))
        });
        known.map_or(Some(SettledKind::Unknown), |(_, kind)| *kind)
    }
}
