//! Decides which invoices a transfer pays, from its text, its payer and its amount.
//!
//! | the text has | same payer | payer not known | another payer |
//! | --- | --- | --- | --- |
//! | the whole number | pays | pays | waits |
//! | a part of it, after a word for invoice | pays if it has three digits or the amount fits | pays if the amount fits | waits |
//! | its digits alone | pays if the amount fits | pays if the amount fits and there is no other word | nothing |
//! | no number of an invoice | pays the only invoice of that amount, if a person has taught the payer | nothing | nothing |

mod names;
mod numbers;
mod text;

use rust_decimal::Decimal;
use syncline_model::money::MoneyAmount;
use syncline_model::value::Value;

use self::names::NameRelation;
use self::numbers::{InvoiceMention, MentionStrength};
use self::text::TextRun;

/// The invoices that are suggested to a person.
const SUGGESTED_MAX: usize = 5;

/// The percent by which a transfer may fall short and still fit: a cash discount, or a bank's fee.
const SHORT_PERCENT_MAX: i64 = 5;

/// An invoice that an ERP has offered.
struct OfferedInvoice<'i> {
    value: &'i Value,
    /// Zero if it is in another currency.
    open: Decimal,
    relation: NameRelation,
    is_taught: bool,
    mention: Option<InvoiceMention>,
}

struct BankTransfer<'t> {
    value: &'t Value,
    amount: MoneyAmount,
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

/// Returns `same`, `other`, or `unknown` if a name is empty.
pub fn compare_names(payer: &str, customer: &str) -> &'static str {
    match names::compare(payer, customer) {
        NameRelation::Same => "same",
        NameRelation::Unknown => "unknown",
        NameRelation::Other => "other",
    }
}

/// Returns `{paid, doubted, suggested}`: the invoices that a transfer pays, in the order in which it names them; those that it names and
/// that are another customer's; and the likeliest of the rest.
///
/// `transfer` has `text`, `payer`, `amount`, the `numbers` that it is known to name, and `trusted` if any payer may pay these. An invoice
/// has `number`, `customer`, `open`, and `taught` if a person has applied this payer's money to its customer. O(invoices × text).
///
/// # Errors
/// The transfer has no amount.
pub fn match_transfer(transfer: &Value, invoices: &[Value]) -> Result<Value, String> {
    let amount = transfer
        .get("amount")
        .and_then(MoneyAmount::from_value)
        .ok_or("the transfer's `amount` must be money")?;
    let plain = text::clean(read_text(transfer, "text"));
    let transfer = BankTransfer {
        value: transfer,
        amount,
        runs: &text::split_runs(&plain),
        words: names::list_words(&plain),
    };
    let mut offered: Vec<OfferedInvoice<'_>> = Vec::new();
    for value in invoices {
        if !offered.iter().any(|known| known.value.get("number") == value.get("number")) {
            offered.push(transfer.assess(value));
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
    let suggested =
        suggested.iter().filter(|(rank, _)| *rank >= 2).take(SUGGESTED_MAX).map(|(_, one)| one.value.clone());
    Ok(Value::map([
        ("paid", Value::list(paid.iter().map(|place| offered[*place].value.clone()))),
        ("doubted", Value::list(doubted.map(|one| one.value.clone()))),
        ("suggested", Value::list(suggested)),
    ]))
}

impl OfferedInvoice<'_> {
    fn strength(&self) -> Option<MentionStrength> {
        self.mention.as_ref().map(|mention| mention.strength)
    }
}

impl BankTransfer<'_> {
    fn assess<'i>(&self, value: &'i Value) -> OfferedInvoice<'i> {
        let (number, customer) = (names::fold(read_text(value, "number")), read_text(value, "customer"));
        let mut mention = numbers::find_mention(self.runs, &text::split_runs(&number));
        let given = self.value.get("numbers").and_then(Value::as_list).unwrap_or_default();
        if let Some(place) =
            given.iter().position(|one| names::fold(one.as_text().unwrap_or_default()) == number)
        {
            let behind = self.runs.len() + place;
            let runs = mention.map_or(behind..behind + 1, |mention| mention.runs);
            mention = Some(InvoiceMention { strength: MentionStrength::Whole, runs });
        }
        let (own, is_taught) = (names::list_words(customer), is_set(value, "taught"));
        let is_in_text = own.concat().len() > 3 && own.iter().all(|word| self.words.contains(word));
        let is_trusted = is_set(self.value, "trusted")
            && mention.as_ref().is_some_and(|one| one.strength == MentionStrength::Whole);
        let relation = if is_taught || is_in_text || is_trusted {
            NameRelation::Same
        } else {
            names::compare(read_text(self.value, "payer"), customer)
        };
        let open = value
            .get("open")
            .and_then(MoneyAmount::from_value)
            .filter(|open| open.currency() == self.amount.currency());
        OfferedInvoice {
            value,
            open: open.map(|open| open.amount).unwrap_or_default(),
            relation,
            is_taught,
            mention,
        }
    }

    /// Of the invoices that one place in the text may name, only the clearest counts. Among equals, the payer and then the amount decide.
    fn settle_rivals(&self, offered: &mut [OfferedInvoice<'_>]) {
        let weigh = |one: &OfferedInvoice<'_>| {
            let mention = one.mention.as_ref()?;
            let weight = (
                mention.strength,
                mention.runs.len(),
                one.relation != NameRelation::Other,
                one.open == self.amount.amount,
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
        let short = open - self.amount.amount;
        short >= Decimal::ZERO && short * Decimal::ONE_HUNDRED <= open * Decimal::from(SHORT_PERCENT_MAX)
    }

    /// Returns the places of the invoices that it pays.
    fn choose(&self, offered: &[OfferedInvoice<'_>]) -> Vec<usize> {
        let select = |is_chosen: &dyn Fn(&OfferedInvoice<'_>) -> bool| -> Vec<usize> {
            (0..offered.len())
                .filter(|place| {
                    offered[*place].relation != NameRelation::Other && is_chosen(&offered[*place])
                })
                .collect()
        };
        let sum = |places: &[usize]| places.iter().map(|place| offered[*place].open).sum::<Decimal>();
        let count_digits = |one: &OfferedInvoice<'_>| {
            let written = one.mention.as_ref().and_then(|mention| self.runs.get(mention.runs.clone()));
            written.unwrap_or_default().last().map_or(0, |run| run.text.len())
        };
        let is_same = |one: &OfferedInvoice<'_>| one.relation == NameRelation::Same;
        let clear = select(&|one| match one.strength() {
            Some(MentionStrength::Part) => is_same(one) && count_digits(one) >= 3,
            strength => strength == Some(MentionStrength::Whole),
        });
        // A text may also name an invoice in order to say that it is not paid.
        if let [only] = select(&|one| one.open == self.amount.amount && one.mention.is_some())[..]
            && clear.contains(&only)
        {
            return vec![only];
        }
        let has_no_words = self.runs.iter().all(TextRun::is_digits);
        let likely = select(&|one| {
            one.strength().is_some_and(|how| how > MentionStrength::Bare || is_same(one) || has_no_words)
        });
        let is_long = likely.iter().all(|place| clear.contains(place) || count_digits(&offered[*place]) >= 3);
        if sum(&clear) < self.amount.amount
            && (sum(&likely) == self.amount.amount || (is_long && self.fits(sum(&likely))))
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
        Some(select(&|one| one.is_taught && one.open == self.amount.amount))
            .filter(|same| same.len() == 1)
            .unwrap_or_default()
    }

    fn rank(&self, one: &OfferedInvoice<'_>) -> u8 {
        let named = one.strength().map_or(0, |strength| 1 + strength as u8);
        let is_same = one.relation == NameRelation::Same;
        named
            + 2 * u8::from(one.open == self.amount.amount)
            + u8::from(is_same)
            + u8::from(is_same && self.fits(one.open))
    }
}
