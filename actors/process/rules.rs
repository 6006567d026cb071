//! Binds a process to typed rules: the key `rules` of its file, and the keys `due` and `interrupts` of its states.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_expr::mapping::Mapping;
use syncline_expr::{Names, reading};
use syncline_model::document::{Fields, Place, Spanned, YamlNode, suggest};

use crate::invoice::Invoice;
use crate::order::Order;
use crate::payment::Payment;
use crate::payout::Payout;
use crate::rules::RuleBook;
use crate::settlement::{PayoutMeeting, ProviderFees, SettlementLine};

/// The rules of this program.
static BOOKS: &[RuleBook] = &[
    RuleBook::of::<Order>(),
    RuleBook::of::<Invoice>(),
    RuleBook::of::<Payment>(),
    RuleBook::of::<Payout>(),
    RuleBook::of::<PayoutMeeting>(),
    RuleBook::of::<ProviderFees>(),
    RuleBook::of::<SettlementLine>(),
];

/// The answer of a choice with `retry: true`.
pub(crate) const RETRY: &str = "retry";

/// The variable with the figures of the rules.
pub(crate) const FIGURES: &str = "rules";

/// The typed rules of a process, with what its file gives them.
#[doc(hidden)]
#[derive(Debug)]
pub struct BoundRules {
    pub(crate) book: &'static RuleBook,
    pub(crate) edition: u32,
    pub(crate) given: BTreeMap<&'static str, Mapping>,
    /// The names of the book's fields, as changes have them.
    pub(crate) fields: Vec<Arc<str>>,
    /// The word after `due`, by the name of its timer.
    pub(crate) dues: BTreeMap<Arc<str>, Spanned<String>>,
    /// The step of the map below which a state is shown, by the state.
    pub(crate) interrupts: BTreeMap<Arc<str>, Spanned<String>>,
    pub(crate) place: Place,
}

impl BoundRules {
    /// Parses `rules`. The states add their keys later.
    pub(super) fn parse(mut fields: Fields<'_>) -> Option<Self> {
        let (name, place) = (fields.text("use"), fields.item().place().clone());
        let edition = fields.require("edition").and_then(|item| item.number_within(1_u32..=1_000_000));
        let written = fields.optional_entries("given");
        let item = fields.item();
        fields.finish();
        let (name, edition) = (name?, edition?);
        let Some(book) = BOOKS.iter().find(|book| book.name == name.value) else {
            let known: Vec<_> = BOOKS.iter().map(|book| book.name).collect();
            let fix = format!("use one of {}, or a newer program", known.join(", "));
            name.refuse(item.reader(), format!("this program has no rules `{}`", name.value), fix);
            return None;
        };
        if edition.value > book.edition {
            let message =
                format!("this program has the rules `{}` only up to edition {}", book.name, book.edition);
            edition.refuse(item.reader(), message, "run it with the newer program that it came with");
        }
        for (name, _) in
            book.given.iter().filter(|(name, _)| written.iter().all(|(key, _)| key.value != *name))
        {
            item.refuse(
                format!("the rules `{}` need `{name}`", book.name),
                format!("add `{name}` under `given`"),
            );
        }
        let mut given = BTreeMap::new();
        for (key, item) in written {
            let Some((name, arguments)) = book.given.iter().find(|(name, _)| *name == key.value) else {
                let near = suggest(&key.value, book.given.iter().map(|(name, _)| *name));
                let fix =
                    near.map_or_else(|| "delete it".to_owned(), |near| format!("did you mean `{near}`?"));
                key.refuse(
                    item.reader(),
                    format!("the rules `{}` do not ask for `{}`", book.name, key.value),
                    fix,
                );
                continue;
            };
            let names = Names::new(["entity", "now"].into_iter().chain(arguments.iter().copied()));
            given.extend(reading::compile_mapping(&item, &names).map(|mapping| (*name, mapping)));
        }
        let fields = book.fields.iter().copied().map(Arc::from).collect();
        let (dues, interrupts) = (BTreeMap::new(), BTreeMap::new());
        Some(Self { book, edition: edition.value, given, fields, dues, interrupts, place })
    }

    /// Returns true if the end of this effect matters to the rules.
    pub(crate) fn takes_outcome(&self, effect: &str) -> bool {
        self.book.outcomes.contains(&effect)
    }
}

/// Returns true if the file of a process names rules, even unknown ones.
pub(super) fn has_rules(file: &YamlNode) -> bool {
    file.get("rules").is_some()
}
