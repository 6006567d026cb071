//! The names that people read for tables, columns and rows.

use syncline_api::{ConsoleEdit, LookupColumn, LookupKind, LookupTable, MappingChoice, RowCells, RowEdit};
use syncline_model::document::table::{CellType, TypedColumn, list_countries};

use super::{MEANING, TableOutline, TableShape, get};
use crate::edits::read_former;

/// A kind of row in an ERP's table of named values.
pub(super) struct AccountUse {
    /// The beginning of the row's name.
    pub(super) stem: &'static str,
    kind: LookupKind,
    label: &'static str,
    /// Parts of the names that such an account has in English and German charts, the likeliest first.
    pub(super) hints: &'static str,
}

const fn account(
    stem: &'static str,
    kind: LookupKind,
    label: &'static str,
    hints: &'static str,
) -> AccountUse {
    AccountUse { stem, kind, label, hints }
}

const USES: [AccountUse; 12] = [
    account("bank", LookupKind::Payments, "Bank transfers", "checking,bank account,girokonto,bank"),
    account(
        "clearing",
        LookupKind::Payments,
        "Payment providers",
        "clearing,provider,transit,verrechnung,undeposited",
    ),
    account("gift_card", LookupKind::Payments, "Gift cards", "gift,voucher,gutschein"),
    account("sales", LookupKind::Accounts, "Sales", "sales,revenue,erlöse"),
    account("shipping", LookupKind::Accounts, "Shipping", "shipping,freight,versand,fracht"),
    account(
        "fees",
        LookupKind::Accounts,
        "Payment fees",
        "payment fee,bank fee,bank charge,geldverkehr,fees,gebühr",
    ),
    account("disputes", LookupKind::Accounts, "Chargebacks", "chargeback,dispute,rücklastschrift"),
    account(
        "exchange",
        LookupKind::Accounts,
        "Exchange differences",
        "exchange,currency,kursdifferenz,währung",
    ),
    account("discount", LookupKind::Accounts, "Cash discounts", "discount,skont"),
    account(
        "write_off",
        LookupKind::Accounts,
        "Write-offs",
        "bad debt,write-off,write off,forderungsverlust",
    ),
    account("tip", LookupKind::Accounts, "Tips", "tips,gratuit,trinkgeld"),
    account("journal", LookupKind::Accounts, "Journal for payments", "bank,cash"),
];

/// Returns the use of a named row, and the provider or currency that its name ends with.
pub(super) fn find_use(name: &str) -> Option<(&'static AccountUse, &str)> {
    let split = |one: &'static AccountUse| {
        let rest = name.strip_prefix(one.stem).filter(|rest| rest.is_empty() || rest.starts_with('_'))?;
        let rest = ["_account", "_journal"].iter().find_map(|noun| rest.strip_prefix(noun)).unwrap_or(rest);
        Some((one, rest.trim_start_matches('_'))).filter(|(_, rest)| !["item", "product"].contains(rest))
    };
    USES.iter().find_map(split)
}

pub(super) fn name_country(code: &str) -> Option<&'static str> {
    list_countries().find(|(own, _)| *own == code).map(|(_, name)| name)
}

/// Returns `Write off` for `write_off`.
fn to_words(name: &str) -> String {
    let mut letters = name.chars().map(|letter| if matches!(letter, '_' | '/') { ' ' } else { letter });
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}

pub(super) fn name_column(name: &str) -> String {
    match name {
        "sku" => "Code in the shop".to_owned(),
        "erp_sku" => "Code in the ERP".to_owned(),
        "supply" => "Kind of sale".to_owned(),
        "rate" => "Rate in %".to_owned(),
        _ => to_words(name),
    }
}

fn describe_column(column: &TypedColumn) -> LookupColumn {
    let choose = |value: &str, label: String| MappingChoice { value: value.to_owned(), label };
    let mut choices: Vec<_> = match &column.kind {
        CellType::Country => list_countries().map(|(code, name)| choose(code, name.to_owned())).collect(),
        CellType::Choice(words) => words.iter().map(|word| choose(word, to_words(word))).collect(),
        CellType::Rate | CellType::Code | CellType::Text => Vec::new(),
    };
    choices.sort_by(|one, other| one.label.cmp(&other.label));
    LookupColumn {
        name: column.name.clone(),
        label: name_column(&column.name),
        choices,
        is_optional: column.is_optional,
    }
}

fn label_tax(key: &RowCells) -> String {
    let country = match get(key, "country") {
        "*" => "Any country",
        code => name_country(code).unwrap_or(code),
    };
    let supply = match get(key, "supply") {
        "export" => "Exports",
        "reverse_charge" => "Reverse charge",
        _ => "",
    };
    let rate = match get(key, "rate") {
        "*" => "any rate".to_owned(),
        rate => format!("{rate} %"),
    };
    [supply, country, &rate].into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(", ")
}

fn label_named(name: &str) -> String {
    match find_use(name) {
        None => to_words(name),
        Some((one, "")) if name == "gift_card_journal" => format!("{} (journal)", one.label),
        Some((one, "")) => one.label.to_owned(),
        Some((one, end)) if end.bytes().all(|byte| byte.is_ascii_uppercase()) => {
            format!("{} in {end}", one.label)
        }
        Some((one, end)) if one.stem == "clearing" => format!("Payments by {}", to_words(end)),
        Some((one, end)) => format!("{}: {}", one.label, to_words(end)),
    }
}

impl TableOutline {
    /// Returns the kind of the row with this key.
    pub(super) fn find_kind(&self, key: &RowCells) -> LookupKind {
        match self.shape {
            TableShape::Taxes => LookupKind::Taxes,
            TableShape::Products => LookupKind::Products,
            TableShape::Named => find_use(get(key, "name")).map_or(LookupKind::Settings, |(one, _)| one.kind),
            TableShape::Plain => LookupKind::Other,
        }
    }

    /// Returns its name without that of its system.
    pub(super) fn to_title(&self) -> String {
        let stem = self.name.rsplit('/').next().unwrap_or_default();
        let rest =
            self.owner.as_ref().map_or(&*self.name, |owner| stem[owner.len()..].trim_start_matches('_'));
        match (self.shape, rest) {
            (TableShape::Products, "skus") => "Products".to_owned(),
            (TableShape::Named, "") if self.has_accounts => "Accounts and settings".to_owned(),
            (TableShape::Named, "") => "Settings".to_owned(),
            (TableShape::Named, _) => format!("Settings for {}", rest.replace('_', " ")),
            (_, "") => to_words(stem),
            _ => to_words(rest),
        }
    }

    /// Describes the part that has the rows of one kind, without them.
    pub(super) fn describe(&self, kind: LookupKind) -> LookupTable {
        let title = match kind {
            LookupKind::Accounts => "Accounts".to_owned(),
            LookupKind::Payments => "Payment methods".to_owned(),
            LookupKind::Settings if self.has_accounts => "Settings".to_owned(),
            _ => self.to_title(),
        };
        let [keys, values] = [&self.keys, &self.values].map(|all| all.iter().map(describe_column).collect());
        LookupTable {
            name: self.name.clone(),
            title,
            kind,
            systems: self.systems.clone(),
            keys,
            values,
            ..LookupTable::default()
        }
    }

    /// Returns a row's name within its table.
    pub(super) fn label_row(&self, key: &RowCells) -> String {
        match self.shape {
            TableShape::Taxes => label_tax(key),
            TableShape::Named => label_named(get(key, "name")),
            TableShape::Products | TableShape::Plain => {
                let cells = self.keys.iter().map(|column| get(key, &column.name));
                cells.filter(|cell| !cell.is_empty()).collect::<Vec<_>>().join(", ")
            }
        }
    }

    /// Returns the noun for a row's value, with its article.
    fn name_value(&self, key: &RowCells) -> Option<(&'static str, &'static str)> {
        match self.find_kind(key) {
            LookupKind::Taxes => Some(("a", "tax")),
            LookupKind::Products => Some(("a", "product")),
            LookupKind::Accounts | LookupKind::Payments if get(key, "name") == "journal" => None,
            LookupKind::Accounts | LookupKind::Payments if get(key, "name").contains("journal") => {
                Some(("a", "journal"))
            }
            LookupKind::Accounts | LookupKind::Payments => Some(("an", "account")),
            LookupKind::Settings | LookupKind::Other => None,
        }
    }

    /// Returns a row's name within a sentence.
    fn mention_row(&self, key: &RowCells) -> String {
        let mut label = self.label_row(key);
        let is_common_noun =
            self.shape == TableShape::Named || ["export", "reverse_charge"].contains(&get(key, "supply"));
        if let Some(first) = label.get_mut(..1).filter(|_| is_common_noun) {
            first.make_ascii_lowercase();
        }
        label
    }

    /// Returns a row's name outside its table, such as `Tax for Cyprus, 19 %`.
    pub(super) fn name_row(&self, key: &RowCells) -> String {
        match self.name_value(key) {
            Some((_, noun)) => format!("{} for {}", to_words(noun), self.mention_row(key)),
            None if self.shape == TableShape::Named => self.label_row(key),
            None => format!("{}: {}", self.to_title(), self.label_row(key)),
        }
    }

    /// Returns the request for a row's value, such as `Choose a tax for Cyprus, 19 %`.
    pub(super) fn ask_for_row(&self, key: &RowCells) -> String {
        let (article, noun) = self.name_value(key).unwrap_or(("a", "value"));
        format!("Choose {article} {noun} for {}", self.mention_row(key))
    }

    pub(super) fn describe_edit(&self, edit: &ConsoleEdit) -> RowEdit {
        let join = |cells: &RowCells| {
            let columns = self.values.iter().filter(|column| column.name != MEANING);
            columns
                .map(|column| get(cells, &column.name))
                .filter(|cell| !cell.is_empty())
                .collect::<Vec<_>>()
                .join(", ")
        };
        let before = read_former(edit).map_or_default(|former| join(&former));
        let (before, after) = match (before, join(&edit.cells)) {
            (before, _) if crate::edits::is_removal(edit) && before.is_empty() => {
                (self.label_row(&edit.key), String::new())
            }
            (_, after) if edit.text.is_empty() && after.is_empty() => {
                (String::new(), self.label_row(&edit.key))
            }
            both => both,
        };
        RowEdit { title: self.name_row(&edit.key), before, after }
    }
}

/// Returns the first clause of a row's explanation, unless it names things that only engineers know.
pub(super) fn explain_row(cells: &RowCells) -> String {
    let clause =
        get(cells, MEANING).split([';']).next().and_then(|text| text.split(". ").next()).unwrap_or_default();
    if clause.contains(['`', '_', '/']) { String::new() } else { to_words(clause) }
}
