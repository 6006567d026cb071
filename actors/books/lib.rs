//! Computes what the books should show. It has no I/O, and knows no vendor.
//!
//! The planner ([`plan_sale`]) says what is still to be posted for one sale. The tie-out compares what shops, payment providers and bank
//! statements say with an ERP's ledger, and shares no rule with the planner:
//!
//! ```text
//! pages of `read_figures` ─► TieOutFacts ─► compare ─► TieOutReport
//! ```
//! Records of both sides are gathered in small groups, such as an order with its invoice. Each group adds its amounts to the report's
//! rows, and becomes a finding if its sides differ. So the findings of a row add up to its difference, and two of them never cancel out.

mod ageing;
mod bookkeeper;
mod changes;
mod compare;
mod consulted;
mod deferrals;
mod facts;
mod keys;
mod labels;
mod month;
mod page;
mod plan;
mod planner;
mod record;
mod remittance;
mod report;
mod rules;

pub use ageing::{AgedDebts, CustomerDebt, age_receivables};
#[doc(hidden)]
pub use bookkeeper::{choose_customer, judge_booking, split_credit};
pub use changes::LedgerChanges;
#[doc(hidden)]
pub use compare::resolve_link;
pub use compare::{BookedByHand, LedgerOrder, OrderOutlook, compare, list_ledger_orders};
#[doc(hidden)]
pub use consulted::ConsultedRecord;
#[doc(hidden)]
pub use deferrals::{find_deferred_part, plan_deferral};
pub use facts::TieOutFacts;
pub use keys::RULE_KEYS;
pub use month::BookMonth;
pub use page::conceal_customers;
pub use plan::{READ_FIGURES, ReadingPeriod, SystemPart, TieOutPlan, TieOutSystem};
#[doc(hidden)]
pub use planner::{
    ErpView, FoundDocument, LineGroup, LineKind, NetAndTax, PostingKind, QuestionTopic, SaleBooks, SaleFacts,
    SaleLine, SalePlan, SalePosting, SaleQuestion,
};
pub use planner::{plan_sale, plan_sale_by, summarize_sale};
#[doc(hidden)]
pub use remittance::{
    InvoiceToMatch, NumberGuesses, TransferMatch, TransferToMatch, guess_numbers, match_invoices,
};
pub use remittance::{compare_names, match_transfer, read_remittance};
pub use report::{
    FindingCause, FindingDocument, FindingEffect, FindingGroup, FindingStanding, FindingSubject, RowStatus,
    TieOutFinding, TieOutReport, TieOutRow,
};
pub use rules::TieOutRules;
