//! The planner: compares the facts of one sale with what is posted for it, and says what to post next.
//!
//! ```text
//! facts of the sale  +  its postings so far  +  documents found in the ERP  ─►  postings, a question, or nothing
//! ```
//! A plan has the postings of one kind, because later ones need the ids that these get. The caller carries them out, appends them to the
//! books, and plans again. Documents come first, then money, then goods, so that no payment waits for a question about stock.
//!
//! - Postings are only added, and only a changed fact causes one. Codes of taxes and accounts are no input, so a new table rebooks nothing.
//! - Each posting has the day of its fact.
//! - References are made of the sale's own and of those that the books and the ERP have, so a restore does not give a document a second one.

mod adoption;
mod books;
mod convert;
mod credits;
mod difference;
mod documents;
mod goods;
mod lines;
mod money;
mod sale;
mod shipments;
mod summary;

use syncline_model::value::Value;

pub use self::books::{PostingKind, SaleBooks, SalePosting};
pub use self::lines::{LineGroup, LineKind, NetAndTax, SaleLine};
pub use self::sale::{ErpView, FoundDocument, SaleFacts};
pub use self::summary::summarize_sale;

/// The newest edition of the planner's rules. A change that books differently is a branch on the edition, which a sale keeps for life.
/// The second credits goods on the invoices that have them, names the goods whose price is cut, and books no document for a cent of
/// rounding between two shipments.
const EDITION: u32 = 2;

/// Maximum number of postings of one sale.
const POSTINGS_MAX: usize = 2_000;

/// The inputs of one plan.
#[derive(Clone, Copy)]
struct SalePlanner<'p> {
    edition: u32,
    sale: &'p SaleFacts,
    books: &'p SaleBooks,
    erp: &'p ErpView,
}

/// The next step of a sale.
#[doc(hidden)]
#[derive(Debug)]
pub enum SalePlan {
    /// The ERP must be searched for documents of the sale.
    Search,
    /// The customer's id in the ERP is needed.
    Identify,
    /// These postings, which have one kind, must be carried out.
    Post(Vec<SalePosting>),
    /// These postings are in the ERP already, or need nothing there.
    Record(Vec<SalePosting>),
    /// A person must decide. If they agree, the postings are recorded.
    Ask(SaleQuestion, Vec<SalePosting>),
    /// The sale is from before the go-live, and nothing has happened since.
    LeaveOut,
    /// The books show all facts.
    Rest,
}

#[doc(hidden)]
#[derive(Debug)]
pub struct SaleQuestion {
    pub topic: QuestionTopic,
    /// The same for all sales with this question.
    pub cause: &'static str,
    /// Continues "order 1001 …".
    pub reason: String,
}

/// The topics differ in their answers.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum QuestionTopic {
    /// A change that a person books.
    Change,
    /// Stock that a person books.
    Stock,
    /// Goods that may come back.
    Return,
    /// Documents in the ERP that may be this sale's.
    Documents,
    /// A sale from before the go-live that may be invoiced already.
    GoLive,
}

impl SalePlan {
    fn post(posting: SalePosting) -> Self {
        Self::Post(vec![posting])
    }

    fn ask(topic: QuestionTopic, cause: &'static str, reason: String, answer: Vec<SalePosting>) -> Self {
        Self::Ask(SaleQuestion { topic, cause, reason }, answer)
    }
}

/// Returns the next step for a sale under edition 1. It takes and returns values, for the processes that plan in expressions.
///
/// # Errors
/// The member that cannot be read, or that the sale has more than 2,000 postings.
pub fn plan_sale(facts: &Value, books: &Value, erp: &Value) -> Result<Value, String> {
    plan_sale_by(1, facts, books, erp)
}

/// Does the same under any `edition`.
///
/// # Errors
/// As for [`plan_sale`], or the edition is unknown.
#[doc(hidden)]
pub fn plan_sale_by(edition: u32, facts: &Value, books: &Value, erp: &Value) -> Result<Value, String> {
    let sale = convert::read_sale(facts)?;
    let plan = sale.plan(edition, &convert::read_books(books)?, &convert::read_erp(erp)?)?;
    Ok(convert::write_plan(&plan, &sale))
}

fn check_edition(edition: u32) -> Result<(), String> {
    if (1..=EDITION).contains(&edition) {
        return Ok(());
    }
    Err(format!("this program plans only up to edition {EDITION}"))
}

impl SaleFacts {
    /// Returns the sale's next step. Takes O(n log n) for n lines, and O(n²) for n payments, refunds and postings.
    ///
    /// # Errors
    /// The edition is unknown, or the sale has more than 2,000 postings.
    pub fn plan(&self, edition: u32, books: &SaleBooks, erp: &ErpView) -> Result<SalePlan, String> {
        check_edition(edition)?;
        if books.0.len() > POSTINGS_MAX {
            return Err(format!(
                "the order has more than {POSTINGS_MAX} postings: book the rest of it by hand"
            ));
        }
        Ok(SalePlanner { edition, sale: self, books, erp }.plan())
    }
}

impl SalePlanner<'_> {
    fn plan(self) -> SalePlan {
        if self.is_dormant() {
            return SalePlan::LeaveOut;
        }
        // After a restore, even a sale that seems to be complete may have a document that the books have lost.
        if self.erp.can_search && self.erp.found.is_none() {
            return SalePlan::Search;
        }
        (self.adopt())
            .or_else(|| self.find_contradiction())
            .or_else(|| self.plan_documents())
            .or_else(|| self.plan_money())
            .or_else(|| self.find_restated_refund())
            .or_else(|| self.plan_goods())
            .unwrap_or(SalePlan::Rest)
    }

    /// Returns an empty posting on the day of its fact, or on the first day that a person has allowed.
    fn draft(self, kind: PostingKind, reference: &str, day: jiff::civil::Date) -> SalePosting {
        let day = day.max(self.erp.not_before.unwrap_or(day));
        SalePosting::new(kind, reference, day, self.sale.to_money(0.into()))
    }
}
