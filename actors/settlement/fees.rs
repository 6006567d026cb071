//! A month's fees of a provider whose payouts do not say which payments they are for. The fees of one import become one entry.
//!
//! ```text
//! collecting ─► booking ─► collecting ─► booked
//!                  └► unbooked
//! ```

use jiff::civil::Date;

use self::FeesStatus::{Booked, Booking, Collecting, Unbooked};
use crate::commerce::ClearingAdjustment;
use crate::rules::{
    CallEnd, Data, Funds, GivenSignature, Incoming, Next, Outgoing, RuleResult, Ruled, Rules, Text, Turn,
    require,
};

#[derive(Debug, Data)]
pub(crate) struct ProviderFees {
    provider: Option<Text>,
    /// The day of the last fee.
    date: Option<Date>,
    /// The fees for the next entry.
    due: Option<Funds>,
    /// The amount of the newest entry.
    entry: Option<Funds>,
    #[data(default)]
    entries: i64,
    /// The reason why that is not booked.
    reason: Option<Text>,
}

/// `fees.charged`: a line of a settlement file has a fee that no payout books.
#[derive(Debug, Data)]
pub(crate) struct ChargedFee {
    pub(super) provider: Text,
    pub(super) date: Date,
    pub(super) amount: Funds,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Data)]
pub(crate) enum FeesStatus {
    Collecting,
    Booking,
    Unbooked,
    Booked,
}

#[derive(Debug, Incoming)]
pub(crate) enum FeesMessage {
    #[data(name = "fees.charged")]
    Charged(ChargedFee),
}

#[derive(Debug, Outgoing)]
pub(crate) enum FeesCall {
    Book(ClearingAdjustment),
}

#[derive(Debug, Incoming)]
pub(crate) enum FeesOutcome {
    Book(CallEnd),
}

#[derive(Debug, Clone, Copy, Data)]
pub(crate) enum FeesDue {
    /// The import should have brought its fees by now.
    Quiet,
}

#[derive(Debug, Clone, Copy, Data)]
pub(crate) enum FeesAnswer {
    Retry,
    BookedByHand,
}

mod given {
    use crate::rules::{Text, given};

    given! {
        /// Returns the text with which the company's references begin.
        fn prefix() -> Text;
        fn can_book() -> bool;
        fn describe_no_booking() -> Text;
    }
}

impl ProviderFees {
    fn begin_booking(&mut self, turn: &Turn<'_>) -> Ruled<Self> {
        if given::can_book(turn)? {
            return Ok(Next::Enter(Booking));
        }
        self.reason = Some(given::describe_no_booking(turn)?);
        Ok(Next::Enter(Unbooked))
    }
}

impl Rules for ProviderFees {
    const NAME: &'static str = "provider_fees";
    const EDITION: u32 = 1;
    const GIVEN: &'static [GivenSignature] = given::SIGNATURES;

    type Status = FeesStatus;
    type Message = FeesMessage;
    type Call = FeesCall;
    type Outcome = FeesOutcome;
    type Due = FeesDue;
    type Answer = FeesAnswer;

    fn on_message(
        &mut self,
        _: FeesStatus,
        FeesMessage::Charged(fee): FeesMessage,
        _: &mut Turn<'_>,
    ) -> Ruled<Self> {
        self.due = Some(fee.amount.plus_all(&self.due)?);
        (self.provider, self.date) = (Some(fee.provider), self.date.max(Some(fee.date)));
        Ok(Next::Stay)
    }

    fn on_outcome(
        &mut self,
        status: FeesStatus,
        FeesOutcome::Book(end): FeesOutcome,
        _: &mut Turn<'_>,
    ) -> Ruled<Self> {
        Ok(match end {
            CallEnd::Ok(()) if status == Booking => Next::Enter(Collecting),
            CallEnd::Failed(why) if status == Booking => {
                self.reason = Some(why);
                Next::Enter(Unbooked)
            }
            CallEnd::Ok(()) | CallEnd::Failed(_) | CallEnd::Dead(_) => Next::OutOfTurn,
        })
    }

    fn on_due(&mut self, _: FeesStatus, FeesDue::Quiet: FeesDue, turn: &mut Turn<'_>) -> Ruled<Self> {
        let Some(due) = self.due.take().filter(|due| !due.is_zero()) else { return Ok(Next::Enter(Booked)) };
        (self.entry, self.entries) = (Some(due), self.entries.saturating_add(1));
        self.begin_booking(turn)
    }

    fn on_answer(&mut self, _: FeesStatus, answer: FeesAnswer, turn: &mut Turn<'_>) -> Ruled<Self> {
        match answer {
            FeesAnswer::Retry => self.begin_booking(turn),
            FeesAnswer::BookedByHand => Ok(Next::Enter(Collecting)),
        }
    }

    fn enter(&self, status: FeesStatus, turn: &mut Turn<'_>) -> RuleResult<()> {
        if status == Booking {
            let entry = ClearingAdjustment {
                reference: format!("{}{}-F{}", given::prefix(turn)?, turn.key(), self.entries).into(),
                date: require(self.date, "date")?,
                amount: require(self.entry.clone(), "entry")?,
                account: "fees".into(),
                provider: self.provider.clone(),
            };
            turn.call(&FeesCall::Book(entry));
        }
        Ok(())
    }
}
