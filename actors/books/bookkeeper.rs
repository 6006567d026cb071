//! The bookkeeper's judgements: which customer fits a buyer, and whether a booking may be saved, posted and applied.
//!
//! The steps in `config/packages/order-to-cash/roles/ledger.yaml` ask an ERP, and pass its answers here. `types/ledger.yaml` beside them
//! explains the members. A refusal is a sentence for a person. An error means that a connector or a step is written wrongly.

mod booking;
mod credit;
mod customer;
mod judge;
mod spelling;
#[cfg(test)]
mod tests;

use syncline_model::value::{SmolStr, Value};

use crate::record::PageRecord;

/// Returns the customer among `found.customers` that fits `buyer`: `{id?, hint?, is_name_taken, refusal}`.
///
/// # Errors
/// If the edition is unknown, or a value does not have its type.
#[doc(hidden)]
pub fn choose_customer(
    edition: &Value,
    ledger: &Value,
    buyer: &Value,
    found: &Value,
) -> Result<Value, String> {
    check_edition(edition)?;
    let [ledger, buyer, found] = [ledger, buyer, found].map(PageRecord::new);
    customer::choose(&LedgerProfile::read(&ledger), &buyer, &found)
}

/// Judges an ERP's `answer` about the booking that is `wanted`, at one stage of its way. The result has `refusal`, which is empty if all is
/// well, and what the stage adds.
///
/// # Errors
/// If the edition or the stage is unknown, or a value does not have its type.
#[doc(hidden)]
pub fn judge_booking(
    edition: &Value,
    stage: &str,
    ledger: &Value,
    wanted: &Value,
    answer: &Value,
) -> Result<Value, String> {
    check_edition(edition)?;
    let [ledger, wanted, answer] = [ledger, wanted, answer].map(PageRecord::new);
    let judge = judge::BookingJudge {
        ledger: LedgerProfile::read(&ledger),
        wanted: booking::WantedBooking::read(&wanted)?,
    };
    judge.judge_stage(stage, &answer)
}

/// Shares a credit note's `part: {net, shipping?, goods}` among the revenue accounts of its `invoice: {accounts, charges?, credited?}`.
/// Each of these lists has `{account, net}`. Returns the `nets` of the goods, which may be lowered or none, the `rest` as such a list, and
/// `is_reversal`, which is true if goods are credited with all of an invoice that has a negative line.
///
/// # Errors
/// If the edition is unknown, or a value does not have its type.
#[doc(hidden)]
pub fn split_credit(edition: &Value, part: &Value, invoice: &Value) -> Result<Value, String> {
    check_edition(edition)?;
    let part = credit::CreditPart::read(&PageRecord::new(part), &PageRecord::new(invoice))?;
    part.split().map_err(|error| error.to_string())
}

/// A change that books differently becomes a new edition, so that a pinned package keeps its rules.
pub(crate) fn check_edition(edition: &Value) -> Result<(), String> {
    if edition.as_decimal() == Some(1.into()) {
        return Ok(());
    }
    Err(format!(
        "this program has only edition 1 of the bookkeeper, not {}: install a newer one",
        edition.preview(20)
    ))
}

/// A trait of an ERP that its connector declares.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Declaration {
    NoTerms,
    NoLiabilities,
    NoGiftCards,
    NoNegativePayments,
    NoArchivedCustomers,
    SearchesByCustomer,
    Idempotent,
}

/// The ERP in which the booking is made.
struct LedgerProfile {
    title: SmolStr,
    declarations: Vec<Declaration>,
}

impl LedgerProfile {
    /// Leaves out the declarations that change no judgement. `lint` has refused those that the role does not have.
    fn read(record: &PageRecord<'_>) -> Self {
        let read_declaration = |word: &SmolStr| match word.as_str() {
            "no_terms" => Some(Declaration::NoTerms),
            "no_liabilities" => Some(Declaration::NoLiabilities),
            "no_gift_cards" => Some(Declaration::NoGiftCards),
            "no_negative_payments" => Some(Declaration::NoNegativePayments),
            "no_archived_customers" => Some(Declaration::NoArchivedCustomers),
            "searches_by_customer" => Some(Declaration::SearchesByCustomer),
            "idempotent" => Some(Declaration::Idempotent),
            _ => None,
        };
        let declarations = record.read_texts("declares").iter().filter_map(read_declaration).collect();
        Self { title: record.read_text("title"), declarations }
    }

    fn declares(&self, declaration: Declaration) -> bool {
        self.declarations.contains(&declaration)
    }
}
