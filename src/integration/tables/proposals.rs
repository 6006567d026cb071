//! Proposes a value from a system's list for a row. It proposes none where two fit equally well.

use std::collections::BTreeMap;

use syncline_api::{LookupKind, MappingChoice, RowCells, RowProposal};
use syncline_model::document::table::list_countries;

use super::get;
use super::words::find_use;

/// The beginnings of words by which the name of a tax tells its use.
const PURCHASE: &str = "vst vorsteuer input purchase expenses einkauf achat";
const EXPORT: &str = "export ausfuhr drittland";
const REVERSE_CHARGE: &str = "reverse intra innergem eu";

/// Returns the words of a name, in lower case.
fn split_words(name: &str) -> Vec<String> {
    name.split(|letter: char| !letter.is_alphanumeric())
        .filter(|word| !word.is_empty())
        .map(str::to_lowercase)
        .collect()
}

fn has_any(name: &str, starts: &str) -> bool {
    let fits =
        |word: &String, start: &str| if start.len() > 3 { word.starts_with(start) } else { word == start };
    split_words(name).iter().any(|word| starts.split(' ').any(|start| fits(word, start)))
}

/// Returns the countries that the name of a tax has, as a code in capitals or in English.
fn list_named(name: &str) -> Vec<&'static str> {
    let spaced = format!(" {} ", split_words(name).join(" "));
    let has_code = |code: &str| name.split(|letter: char| !letter.is_alphabetic()).any(|word| word == code);
    let named = list_countries().filter(|(code, country)| {
        has_code(code) || spaced.contains(&format!(" {} ", split_words(country).join(" ")))
    });
    named.map(|(code, _)| code).collect()
}

fn take_only<'c>(mut fitting: impl Iterator<Item = &'c MappingChoice>, reason: &str) -> Option<RowProposal> {
    let choice = fitting.next().filter(|_| fitting.next().is_none())?.clone();
    Some(RowProposal { choice, reason: reason.to_owned() })
}

/// `choices` have the row's rate.
fn propose_tax(
    key: &RowCells,
    choices: &[MappingChoice],
    rows: &BTreeMap<RowCells, RowCells>,
) -> Option<RowProposal> {
    let (country, supply) = (get(key, "country"), get(key, "supply"));
    let for_sales = || choices.iter().filter(|one| !has_any(&one.label, PURCHASE));
    match supply {
        "export" => {
            return take_only(
                for_sales().filter(|one| has_any(&one.label, EXPORT)),
                "Same rate, and named for exports.",
            );
        }
        "reverse_charge" => {
            let fitting =
                for_sales().filter(|one| has_any(&one.label, REVERSE_CHARGE) && !has_any(&one.label, EXPORT));
            return take_only(fitting, "Same rate, and named for sales within the EU.");
        }
        _ => {}
    }
    let plain =
        || for_sales().filter(|one| !has_any(&one.label, EXPORT) && !has_any(&one.label, REVERSE_CHARGE));
    let named: Vec<_> = plain().filter(|one| list_named(&one.label).contains(&country)).collect();
    if !named.is_empty() {
        return take_only(named.into_iter(), "Same country and rate.");
    }
    let others = || rows.iter().filter(|(other, _)| *other != key && get(other, "rate") == get(key, "rate"));
    let free = plain().filter(|one| {
        list_named(&one.label).is_empty() && others().all(|(_, cells)| get(cells, "code") != one.value)
    });
    // Where countries share a rate, a tax that names none is the company's own, and would book a foreign tax as if it were at home.
    take_only(free, "The only tax of this rate for ordinary sales.")
        .filter(|_| supply == "home" || others().next().is_none())
}

fn propose_account(name: &str, choices: &[MappingChoice]) -> Option<RowProposal> {
    let (used, ending) = find_use(name)?;
    let ending = ending.replace('_', " ").to_lowercase();
    let hints: Vec<&str> = if ending.is_empty() { used.hints.split(',').collect() } else { vec![&ending] };
    let is_cost = |label: &str| used.stem != "fees" && has_any(label, "fee fees charges gebühr");
    let list = |hint: &str| {
        let fits = |one: &&MappingChoice| one.label.to_lowercase().contains(hint) && !is_cost(&one.label);
        choices.iter().filter(fits).collect::<Vec<_>>()
    };
    let (hint, fitting) =
        hints.into_iter().map(|hint| (hint, list(hint))).find(|(_, fitting)| !fitting.is_empty())?;
    take_only(fitting.into_iter(), &format!("The only one with “{hint}” in its name."))
}

fn propose_product(sku: &str, choices: &[MappingChoice]) -> Option<RowProposal> {
    let words = split_words(sku);
    let alike = choices.iter().filter(|one| split_words(&one.value).concat() == words.concat());
    let named = choices.iter().filter(|one| {
        let own = split_words(&one.label);
        !words.is_empty() && words.iter().all(|word| own.contains(word))
    });
    take_only(alike, "The same code, in another spelling.")
        .or_else(|| take_only(named, "The only product with this code in its name."))
}

/// Returns the value that probably fits a row. `taxes` are the rows of a table of taxes, by their keys.
pub(super) fn propose(
    kind: LookupKind,
    key: &RowCells,
    choices: &[MappingChoice],
    taxes: &BTreeMap<RowCells, RowCells>,
) -> Option<RowProposal> {
    match kind {
        LookupKind::Taxes => propose_tax(key, choices, taxes),
        LookupKind::Accounts | LookupKind::Payments => propose_account(get(key, "name"), choices),
        LookupKind::Products => propose_product(get(key, "sku"), choices),
        LookupKind::Settings | LookupKind::Other => None,
    }
}
