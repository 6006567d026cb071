//! Decides which invoices a transfer pays, from its text, its payer and its amount.
//!
//! | the text has | same payer | payer not known | another payer |
//! | --- | --- | --- | --- |
//! | the whole number | pays | pays | waits |
//! | a part of it, after a word for invoice | pays if it has three digits or the amount fits | pays if the amount fits | waits |
//! | its digits alone | pays if the amount fits | pays if the amount fits and there is no other word | nothing |
//! | no number of an invoice | pays the only invoice of that amount, if a person has taught the payer | nothing | nothing |

pub(crate) mod names;
mod numbers;
mod text;

use rust_decimal::Decimal;
use syncline_model::money::MoneyAmount;
use syncline_model::value::{SmolStr, Value};

use self::names::NameRelation;
pub use self::numbers::NumberGuesses;
use self::numbers::{InvoiceMention, MentionStrength};
use self::text::TextRun;

/// The invoices that are suggested to a person.
const SUGGESTED_MAX: usize = 5;

/// The percent by which a transfer may fall short and still fit: a cash discount, or a bank's fee.
const SHORT_PERCENT_MAX: i64 = 5;

/// A transfer whose invoices are looked for.
#[derive(Debug)]
pub struct TransferToMatch<'t> {
    /// Its remittance text.
    pub text: &'t str,
    /// The payer's name; empty if it is not known.
    pub payer: &'t str,
    /// The amount that is not booked yet.
    pub amount: &'t MoneyAmount,
    /// The numbers that it is known to name.
    pub numbers: &'t [SmolStr],
    /// True if any payer may pay the invoices that it names in full.
    pub is_trusted: bool,
}

/// An invoice that a transfer may be for.
#[derive(Debug)]
pub struct InvoiceToMatch<'i> {
    /// Its number.
    pub number: &'i str,
    /// The customer's name; empty if it is not known.
    pub customer: &'i str,
    /// The amount that is open.
    pub open: Option<MoneyAmount>,
    /// True if a person has applied this payer's money to its customer.
    pub is_taught: bool,
}

/// The result of [`match_invoices`], as places in its list of invoices.
#[derive(Debug)]
pub struct TransferMatch {
    /// The invoices that the transfer pays, in the order in which it names them.
    pub paid: Vec<usize>,
    /// Those that it names, and that are another customer's.
    pub doubted: Vec<usize>,
    /// The likeliest of the rest.
    pub suggested: Vec<usize>,
}

/// An invoice that an ERP has offered.
struct OfferedInvoice {
    /// Its place in the caller's list.
    place: usize,
    /// Zero if it is in another currency.
    open: Decimal,
    relation: NameRelation,
    is_taught: bool,
    mention: Option<InvoiceMention>,
}

struct BankTransfer<'t> {
    given: &'t TransferToMatch<'t>,
    amount: Decimal,
    runs: &'t [TextRun<'t>],
    words: Vec<String>,
}

fn read_text<'v>(value: &'v Value, name: &str) -> &'v str {
    value.get(name).and_then(Value::as_text).unwrap_or_default()
}

fn is_set(value: &Value, name: &str) -> bool {
    value.get(name).and_then(Value::as_bool).unwrap_or(false)
}

/// Returns `{named, others, endings, plain}`: the words of a text that are numbers of invoices if an ERP has them, further guesses, their
/// last digits, and the text in capitals without its dates and amounts.
pub fn read_remittance(text: &str) -> Value {
    let plain = text::clean(text);
    let guesses = numbers::guess(&plain, &text::split_runs(&plain));
    let lists = [("named", guesses.named), ("others", guesses.others), ("endings", guesses.endings)];
    let lists = lists.map(|(name, texts)| (name, Value::list(texts.into_iter().map(Value::from))));
    Value::map(lists.into_iter().chain([("plain", Value::from(plain))]))
}

/// Returns the words of a text that may be numbers of invoices.
pub fn guess_numbers(text: &str) -> NumberGuesses {
    let plain = text::clean(text);
    numbers::guess(&plain, &text::split_runs(&plain))
}

/// Returns `same`, `other`, or `unknown` if a name is empty.
pub fn compare_names(payer: &str, customer: &str) -> &'static str {
    match names::compare(payer, customer) {
        NameRelation::Same => "same",
        NameRelation::Unknown => "unknown",
        NameRelation::Other => "other",
    }
}

/// Does what [`match_invoices`] does, on values. Returns `{paid, doubted, suggested}`.
///
/// `transfer` has `text`, `payer`, `amount`, `numbers` and `trusted`. An invoice has `number`, `customer`, `open` and `taught`.
///
/// # Errors
/// The transfer has no amount.
pub fn match_transfer(transfer: &Value, invoices: &[Value]) -> Result<Value, String> {
    let read_money = |value: &Value, name| value.get(name).and_then(MoneyAmount::from_value);
    let numbers = transfer.get("numbers").and_then(Value::as_list).unwrap_or_default();
    let numbers: Vec<SmolStr> = numbers.iter().map(|one| one.as_text().unwrap_or_default().into()).collect();
    let transfer = TransferToMatch {
        text: read_text(transfer, "text"),
        payer: read_text(transfer, "payer"),
        amount: &read_money(transfer, "amount").ok_or("the transfer's `amount` must be money")?,
        numbers: &numbers,
        is_trusted: is_set(transfer, "trusted"),
    };
    let typed = invoices.iter().map(|one| InvoiceToMatch {
        number: read_text(one, "number"),
        customer: read_text(one, "customer"),
        open: read_money(one, "open"),
        is_taught: is_set(one, "taught"),
    });
    let TransferMatch { paid, doubted, suggested } = match_invoices(&transfer, &typed.collect::<Vec<_>>());
    let pick = |places: Vec<usize>| Value::list(places.into_iter().map(|place| invoices[place].clone()));
    Ok(Value::map([("paid", pick(paid)), ("doubted", pick(doubted)), ("suggested", pick(suggested))]))
}

/// Decides which of these invoices a transfer pays. Of several with one number, only the first counts. O(invoices × text).
pub fn match_invoices(given: &TransferToMatch<'_>, invoices: &[InvoiceToMatch<'_>]) -> TransferMatch {
    let plain = text::clean(given.text);
    let transfer = BankTransfer {
        given,
        amount: given.amount.amount,
        runs: &text::split_runs(&plain),
        words: names::list_words(&plain),
    };
    let mut offered: Vec<OfferedInvoice> = Vec::new();
    for (place, invoice) in invoices.iter().enumerate() {
        if !offered.iter().any(|known| invoices[known.place].number == invoice.number) {
            offered.push(transfer.assess(place, invoice));
        }
    }
    transfer.settle_rivals(&mut offered);
    offered.sort_by_key(|one| one.mention.as_ref().map_or(usize::MAX, |mention| mention.runs.start));
    let paid = transfer.choose(&offered);
    let rest = || offered.iter().enumerate().filter(|(place, _)| !paid.contains(place)).map(|(_, one)| one);
    let doubted = rest()
        .filter(|one| one.relation == NameRelation::Other && one.strength() >= Some(MentionStrength::Part));
    let mut suggested: Vec<_> =
        rest().filter(|one| one.open > Decimal::ZERO).map(|one| (transfer.rank(one), one)).collect();
    suggested.sort_by_key(|(rank, _)| std::cmp::Reverse(*rank));
    let suggested = suggested.iter().filter(|(rank, _)| *rank >= 2).take(SUGGESTED_MAX);
    TransferMatch {
        paid: paid.iter().map(|place| offered[*place].place).collect(),
        doubted: doubted.map(|one| one.place).collect(),
        suggested: suggested.map(|(_, one)| one.place).collect(),
    }
}

impl OfferedInvoice {
    fn strength(&self) -> Option<MentionStrength> {
        self.mention.as_ref().map(|mention| mention.strength)
    }
}

impl BankTransfer<'_> {
    fn assess(&self, place: usize, invoice: &InvoiceToMatch<'_>) -> OfferedInvoice {
        let (number, customer) = (names::fold(invoice.number), invoice.customer);
        let mut mention = numbers::find_mention(self.runs, &text::split_runs(&number));
        if let Some(named) = self.given.numbers.iter().position(|one| names::fold(one) == number) {
            let behind = self.runs.len() + named;
            let runs = mention.map_or(behind..behind + 1, |mention| mention.runs);
            mention = Some(InvoiceMention { strength: MentionStrength::Whole, runs });
        }
        let (own, is_taught) = (names::list_words(customer), invoice.is_taught);
        let is_in_text = own.concat().len() > 3 && own.iter().all(|word| self.words.contains(word));
        let is_trusted = self.given.is_trusted
            && mention.as_ref().is_some_and(|one| one.strength == MentionStrength::Whole);
        let relation = if is_taught || is_in_text || is_trusted {
            NameRelation::Same
        } else {
            names::compare(self.given.payer, customer)
        };
        let open = invoice.open.as_ref().filter(|open| open.currency() == self.given.amount.currency());
        OfferedInvoice { place, open: open.map_or_default(|open| open.amount), relation, is_taught, mention }
    }

    /// Of the invoices that one place in the text may name, only the clearest counts. Among equals, the payer and then the amount decide.
    fn settle_rivals(&self, offered: &mut [OfferedInvoice]) {
        let weigh = |one: &OfferedInvoice| {
            let mention = one.mention.as_ref()?;
            let weight = (
                mention.strength,
                mention.runs.len(),
                one.relation != NameRelation::Other,
                one.open == self.amount,
            );
            Some((mention.runs.clone(), weight))
        };
        let named: Vec<_> =
            offered.iter().enumerate().filter_map(|(place, one)| Some((place, weigh(one)?))).collect();
        for (place, (runs, weight)) in &named {
            let mut rivals = named
                .iter()
                .filter(|(other, (its, _))| other != place && its.start < runs.end && runs.start < its.end);
            if rivals.any(|(_, (_, other))| other >= weight) {
                offered[*place].mention = None;
            }
        }
    }

    fn fits(&self, open: Decimal) -> bool {
        let short = open.saturating_sub(self.amount);
        short >= Decimal::ZERO && short <= open / Decimal::ONE_HUNDRED * Decimal::from(SHORT_PERCENT_MAX)
    }

    /// Returns the places of the invoices that it pays.
    fn choose(&self, offered: &[OfferedInvoice]) -> Vec<usize> {
        let select = |is_chosen: &dyn Fn(&OfferedInvoice) -> bool| -> Vec<usize> {
            (0..offered.len())
                .filter(|place| {
                    offered[*place].relation != NameRelation::Other && is_chosen(&offered[*place])
                })
                .collect()
        };
        let sum = |places: &[usize]| {
            places.iter().map(|place| offered[*place].open).fold(Decimal::ZERO, Decimal::saturating_add)
        };
        let count_digits = |one: &OfferedInvoice| {
            let written = one.mention.as_ref().and_then(|mention| self.runs.get(mention.runs.clone()));
            written.unwrap_or_default().last().map_or(0, |run| run.text.len())
        };
        let is_same = |one: &OfferedInvoice| one.relation == NameRelation::Same;
        let clear = select(&|one| match one.strength() {
            Some(MentionStrength::Part) => is_same(one) && count_digits(one) >= 3,
            strength => strength == Some(MentionStrength::Whole),
        });
        // A text may also name an invoice in order to say that it is not paid.
        if let [only] = select(&|one| one.open == self.amount && one.mention.is_some())[..]
            && clear.contains(&only)
        {
            return vec![only];
        }
        let has_no_words = self.runs.iter().all(TextRun::is_digits);
        let likely = select(&|one| {
            one.strength().is_some_and(|how| how > MentionStrength::Bare || is_same(one) || has_no_words)
        });
        let is_long = likely.iter().all(|place| clear.contains(place) || count_digits(&offered[*place]) >= 3);
        if sum(&clear) < self.amount && (sum(&likely) == self.amount || (is_long && self.fits(sum(&likely))))
        {
            return likely;
        }
        let names_any =
            self.runs.iter().any(|run| run.is_digits() && run.label != text::RunLabel::Unlabelled);
        if !clear.is_empty()
            || names_any
            || offered.iter().any(|one| one.strength() > Some(MentionStrength::Bare))
        {
            return clear;
        }
        Some(select(&|one| one.is_taught && one.open == self.amount))
            .filter(|same| same.len() == 1)
            .unwrap_or_default()
    }

    fn rank(&self, one: &OfferedInvoice) -> u8 {
        let named = one.strength().map_or(0, |strength| 1 + strength as u8);
        let is_same = one.relation == NameRelation::Same;
        named
            + 2 * u8::from(one.open == self.amount)
            + u8::from(is_same)
            + u8::from(is_same && self.fits(one.open))
    }
}
