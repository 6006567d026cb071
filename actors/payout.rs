//! A payout of a payment provider. Once the bank has it and its lines add up, it is moved from the clearing account, less the fees.
//!
//! ```text
//! new ─► expected ─► summing ─► booking ─► matched
//!           └► missing   └► unbooked  └► converted ─► adjusting ─► matched
//! ```
//! `config/packages/order-to-cash/processes/payout.yaml` has its holds and deadlines.
#![warn(clippy::wildcard_enum_match_arm)]

use jiff::civil::Date;
use rust_decimal::Decimal;

use crate::commerce::{
    ClearingAdjustment, DecidedBooking, DecidedKind, EXCHANGE, SettledPayout, StatedPayout, keep_digits,
    name_meeting,
};
use crate::rules::{
    CallEnd, Data, Funds, GivenSignature, Incoming, Next, Outgoing, RuleResult, Ruled, Rules, Text, Turn,
    require,
};

#[derive(Debug, Data)]
pub(crate) struct Payout {
    /// As the bank has it, or else as the provider has reported it.
    amount: Option<Funds>,
    date: Option<Date>,
    /// Its payments, less refunds and chargebacks.
    gross: Option<Funds>,
    fees: Option<Funds>,
    /// The lines that are neither payments nor fees, such as reserves.
    other: Option<Funds>,
    /// The part of `gross` that the provider has converted from other currencies, at its own rates.
    converted: Option<Funds>,
    /// The amount that the clearing account has more for that part.
    difference: Option<Funds>,
    #[data(sparse)]
    decided: Vec<DecidedBooking>,
    provider: Option<Text>,
    /// True if a shop or a person has said what its fees are.
    #[data(sparse)]
    is_stated: bool,
    settled: Option<SettledPayout>,
    /// The beginning of the next page of its lines.
    next: Option<Text>,
    /// The reason why it is not booked, or has failed.
    reason: Option<Text>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Data)]
pub(crate) enum PayoutStatus {
    New,
    Expected,
    Missing,
    Summing,
    Unbooked,
    Booking,
    Converted,
    Adjusting,
    Failed,
    Matched,
    BookedByHand,
    GivenUp,
}

#[derive(Debug, Incoming)]
pub(crate) enum PayoutMessage {
    #[data(name = "payout.paid")]
    Paid(StatedPayout),
    /// From its line of the bank statement.
    #[data(name = "payout.received")]
    Received(StatedPayout),
    /// The same, for a payout that is reported already.
    #[data(name = "payout.confirm")]
    Confirm {
        date: Date,
        /// True if a person has booked that line already, or has had it booked.
        #[data(default)]
        is_booked: bool,
    },
    #[data(name = "payout.failed")]
    Failed { reason: Text },
    /// A person says what the clearing account has for the converted lines.
    #[data(name = "payout.adjust")]
    Adjust { booked: Decimal },
}

#[derive(Debug, Outgoing)]
pub(crate) enum PayoutCall {
    SumLines {
        id: Text,
        currency: Text,
        after: Option<Text>,
    },
    BookPayout {
        reference: Text,
        date: Date,
        amount: Funds,
        fees: Funds,
        provider: Option<Text>,
    },
    BookDifference(ClearingAdjustment),
    /// Lets the bank's line find it, whichever of them arrives first.
    Announce {
        #[data(receiver)]
        meeting: Text,
        date: Date,
        until: Date,
        digits: Text,
    },
}

#[derive(Debug, Incoming)]
#[expect(clippy::large_enum_variant, reason = "there is one at a time, and most are the large one")]
pub(crate) enum PayoutOutcome {
    SumLines(CallEnd<PayoutPage>),
    BookPayout(CallEnd),
    BookDifference(CallEnd),
}

/// The sums of one page of a payout's lines.
#[derive(Debug, Data)]
pub(crate) struct PayoutPage {
    gross: Funds,
    fees: Funds,
    other: Funds,
    converted: Option<Funds>,
    provider: Option<Text>,
    next: Option<Text>,
}

#[derive(Debug, Clone, Copy, Data)]
pub(crate) enum PayoutDue {
    /// The bank should have it by now.
    Arrival,
}

#[derive(Debug, Clone, Copy, Data)]
pub(crate) enum PayoutAnswer {
    KeepWaiting,
    ReadAgain,
    /// Books it with its fees, whatever its other lines are.
    Retry,
    BookedByHand,
    DealtWith,
}

mod given {
    use crate::rules::{Text, given};

    given! {
        /// Returns the text with which the company's references begin.
        fn prefix() -> Text;
        fn can_sum() -> bool;
        fn can_book() -> bool;
        fn describe_unknown_fees() -> Text;
        fn describe_lines(gross: &super::Funds, fees: &super::Funds, other: &super::Funds) -> Text;
        fn describe_no_booking(fees: &super::Funds) -> Text;
    }
}

use PayoutStatus::{
    Adjusting, BookedByHand, Booking, Converted, Expected, Failed, GivenUp, Matched, Missing, New, Summing,
    Unbooked,
};

impl Rules for Payout {
    const NAME: &'static str = "payout";
    const EDITION: u32 = 1;
    const GIVEN: &'static [GivenSignature] = given::SIGNATURES;

    type Status = PayoutStatus;
    type Message = PayoutMessage;
    type Call = PayoutCall;
    type Outcome = PayoutOutcome;
    type Due = PayoutDue;
    type Answer = PayoutAnswer;

    fn on_message(
        &mut self,
        status: PayoutStatus,
        message: PayoutMessage,
        turn: &mut Turn<'_>,
    ) -> Ruled<Self> {
        let is_expected = matches!(status, Expected | Missing);
        match message {
            PayoutMessage::Paid(stated)
                if status == New || (is_expected && self.is_completed_by(&stated)) =>
            {
                self.take(stated);
                Ok(Next::Enter(Expected))
            }
            PayoutMessage::Received(stated) if status == New || is_expected => {
                self.take(stated);
                self.read_lines(turn)
            }
            PayoutMessage::Confirm { is_booked: true, .. } if is_expected => Ok(Next::Enter(BookedByHand)),
            PayoutMessage::Confirm { date, .. } if is_expected => {
                self.date = Some(date);
                self.read_lines(turn)
            }
            PayoutMessage::Failed { reason } if !matches!(status, Summing | Booking | Adjusting) => {
                self.reason = Some(reason);
                Ok(Next::Enter(Failed))
            }
            PayoutMessage::Adjust { booked } if status == Converted => {
                let converted = require(self.converted.as_ref(), "converted")?;
                let difference = Funds(converted.with(booked).exact()?).minus(converted)?;
                let next = if difference.is_zero() { Matched } else { Adjusting };
                (self.difference, self.reason) = (Some(difference), None);
                Ok(Next::Enter(next))
            }
            PayoutMessage::Received(_) | PayoutMessage::Confirm { .. } | PayoutMessage::Adjust { .. } => {
                Ok(Next::Guarded)
            }
            PayoutMessage::Paid(_) | PayoutMessage::Failed { .. } => Ok(Next::OutOfTurn),
        }
    }

    fn on_outcome(
        &mut self,
        status: PayoutStatus,
        outcome: PayoutOutcome,
        turn: &mut Turn<'_>,
    ) -> Ruled<Self> {
        match outcome {
            PayoutOutcome::SumLines(CallEnd::Ok(page)) if status == Summing => {
                self.add(page)?;
                if self.next.is_some() { Ok(Next::Enter(Summing)) } else { self.check(turn) }
            }
            PayoutOutcome::BookPayout(CallEnd::Ok(())) if status == Booking && self.converted.is_none() => {
                Ok(Next::Enter(Matched))
            }
            PayoutOutcome::BookPayout(CallEnd::Ok(())) if status == Booking => {
                self.reason = None;
                Ok(Next::Enter(Converted))
            }
            PayoutOutcome::BookPayout(CallEnd::Failed(why)) if status == Booking => {
                Ok(self.leave_unbooked(why))
            }
            PayoutOutcome::BookDifference(CallEnd::Ok(())) if status == Adjusting => {
                let ClearingAdjustment { reference, amount, .. } = self.build_difference(turn)?;
                self.decided.push(DecidedBooking {
                    reference,
                    amount,
                    kind: DecidedKind::ExchangeDifference,
                });
                Ok(Next::Enter(Matched))
            }
            PayoutOutcome::BookDifference(CallEnd::Failed(why)) if status == Adjusting => {
                self.reason = Some(why);
                Ok(Next::Enter(Converted))
            }
            PayoutOutcome::SumLines(_) | PayoutOutcome::BookPayout(_) | PayoutOutcome::BookDifference(_) => {
                Ok(Next::OutOfTurn)
            }
        }
    }

    fn on_due(&mut self, status: PayoutStatus, due: PayoutDue, _: &mut Turn<'_>) -> Ruled<Self> {
        Ok(match due {
            PayoutDue::Arrival if status == Expected => Next::Enter(Missing),
            PayoutDue::Arrival => Next::OutOfTurn,
        })
    }

    fn on_answer(&mut self, status: PayoutStatus, answer: PayoutAnswer, turn: &mut Turn<'_>) -> Ruled<Self> {
        use PayoutAnswer as Answer;
        Ok(match answer {
            Answer::KeepWaiting if status == Missing => Next::Enter(Expected),
            Answer::Retry if status == Unbooked && self.fees.is_some() && given::can_book(turn)? => {
                Next::Enter(Booking)
            }
            Answer::Retry | Answer::ReadAgain if status == Unbooked => self.read_lines(turn)?,
            Answer::BookedByHand if matches!(status, Missing | Unbooked) => Next::Enter(BookedByHand),
            Answer::BookedByHand if status == Converted => Next::Enter(Matched),
            Answer::DealtWith if status == Failed => Next::Enter(GivenUp),
            Answer::KeepWaiting
            | Answer::ReadAgain
            | Answer::Retry
            | Answer::BookedByHand
            | Answer::DealtWith => Next::OutOfTurn,
        })
    }

    fn enter(&self, status: PayoutStatus, turn: &mut Turn<'_>) -> RuleResult<()> {
        let call = match status {
            Summing => PayoutCall::SumLines {
                id: turn.key().into(),
                currency: require(self.amount.as_ref(), "amount")?.currency().into(),
                after: self.next.clone(),
            },
            Booking => PayoutCall::BookPayout {
                reference: format!("{}{}", given::prefix(turn)?, turn.key()).into(),
                date: require(self.date, "date")?,
                amount: require(self.amount.clone(), "amount")?,
                fees: require(self.fees.clone(), "fees")?,
                provider: self.provider.clone(),
            },
            Adjusting => PayoutCall::BookDifference(self.build_difference(turn)?),
            Expected if let Some(settled) = &self.settled => PayoutCall::Announce {
                meeting: name_meeting(
                    require(self.provider.as_ref(), "provider")?,
                    require(self.amount.as_ref(), "amount")?,
                ),
                date: require(self.date, "date")?,
                until: settled.until,
                digits: keep_digits(&settled.number),
            },
            New | Expected | Missing | Unbooked | Converted | Failed | Matched | BookedByHand | GivenUp => {
                return Ok(());
            }
        };
        turn.call(&call);
        Ok(())
    }
}

impl Payout {
    fn take(&mut self, stated: StatedPayout) {
        (self.amount, self.date, self.is_stated) =
            (Some(stated.amount), Some(stated.date), stated.fees.is_some());
        self.provider = stated.provider.or_else(|| self.provider.take());
        self.fees = stated.fees.or_else(|| self.fees.take());
        self.other = stated.other.or_else(|| self.other.take());
        if let Some(settled) = stated.settled {
            self.converted.clone_from(&settled.converted);
            self.settled = Some(settled);
        }
    }

    /// Returns true if a settlement file has more of its lines than an earlier one had.
    fn is_completed_by(&self, stated: &StatedPayout) -> bool {
        self.settled.as_ref().zip(stated.settled.as_ref()).is_some_and(|(known, new)| new.lines > known.lines)
    }

    /// Finds out what the payout is made of, now that the bank has it.
    fn read_lines(&mut self, turn: &Turn<'_>) -> Ruled<Self> {
        let amount = require(self.amount.as_ref(), "amount")?;
        if self.is_stated {
            let other = self.other.get_or_insert_with(|| amount.zero());
            self.gross = Some(amount.plus(require(self.fees.as_ref(), "fees")?)?.minus(other)?);
            return self.check(turn);
        }
        if !given::can_sum(turn)? {
            return Ok(self.leave_unbooked(given::describe_unknown_fees(turn)?));
        }
        let zero = Some(amount.zero());
        (self.gross, self.fees, self.other, self.next) = (zero.clone(), zero.clone(), zero, None);
        self.converted = None;
        Ok(Next::Enter(Summing))
    }

    fn add(&mut self, page: PayoutPage) -> RuleResult<()> {
        for (sum, part) in
            [(&mut self.gross, page.gross), (&mut self.fees, page.fees), (&mut self.other, page.other)]
        {
            *sum = Some(part.plus_all(&*sum)?);
        }
        if let Some(converted) = page.converted {
            self.converted = Some(converted.plus_all(&self.converted)?);
        }
        self.provider = page.provider.or_else(|| self.provider.take());
        self.next = page.next;
        Ok(())
    }

    /// Books the payout if its lines add up.
    fn check(&mut self, turn: &Turn<'_>) -> Ruled<Self> {
        let (gross, fees) = (require(self.gross.as_ref(), "gross")?, require(self.fees.as_ref(), "fees")?);
        let other = require(self.other.as_ref(), "other")?;
        let reason = if !other.is_zero() || Some(gross.minus(fees)?) != self.amount {
            given::describe_lines(turn, gross, fees, other)?
        } else if given::can_book(turn)? {
            return Ok(Next::Enter(Booking));
        } else {
            given::describe_no_booking(turn, fees)?
        };
        Ok(self.leave_unbooked(reason))
    }

    fn build_difference(&self, turn: &Turn<'_>) -> RuleResult<ClearingAdjustment> {
        Ok(ClearingAdjustment {
            reference: format!("{}{}-X", given::prefix(turn)?, turn.key()).into(),
            date: require(self.date, "date")?,
            amount: require(self.difference.clone(), "difference")?,
            account: EXCHANGE,
            provider: self.provider.clone(),
        })
    }

    fn leave_unbooked(&mut self, reason: Text) -> Next<PayoutStatus> {
        self.reason = Some(reason);
        Next::Enter(Unbooked)
    }
}
