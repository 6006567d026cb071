//! A line of a settlement file. The shop's orders book its charges and refunds, so it is mostly a witness for the tie-out.
//!
//! ```text
//! new ─► listed ─► closed
//!  └► unexplained ─► moving ─► disputed ─► moving ─► listed      a chargeback is opened, and then lost
//! ```

use jiff::civil::Date;
use syncline_model::value::Value;

use self::LineStatus::{Closed, Disputed, Listed, Moving, New, Unexplained};
use super::fees::ChargedFee;
use crate::commerce::{ClearingAdjustment, DISPUTES};
use crate::rules::{
    CallEnd, Data, Funds, GivenSignature, Incoming, Next, Outgoing, RuleResult, Ruled, Rules, Text, Turn,
};

#[derive(Debug, Clone, Data)]
pub(crate) struct SettlementLine {
    provider: Text,
    number: Text,
    kind: ListedKind,
    /// The file's word for an unknown kind.
    code: Text,
    date: Date,
    amount: Funds,
    fee: Funds,
    references: Vec<Text>,
    /// The key of the payout that books its fee.
    payout: Option<Text>,
    /// The day on which a person says that its chargeback was lost.
    lost_on: Option<Date>,
    /// The ERP's reason for refusing its booking.
    trouble: Option<Text>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Data)]
enum ListedKind {
    Charge,
    Refund,
    Chargeback,
    /// A chargeback or its reversal that is booked with the account for disputes.
    Disputed,
    Fee,
    Reserve,
    Unknown,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Data)]
pub(crate) enum LineStatus {
    New,
    Unexplained,
    Moving,
    Disputed,
    Listed,
    Closed,
}

#[derive(Debug, Incoming)]
#[expect(clippy::large_enum_variant, reason = "there is one at a time, and most are the large one")]
pub(crate) enum LineMessage {
    #[data(name = "settlement.listed")]
    Listed(SettlementLine),
    #[data(name = "settlement.is_fee")]
    IsFee,
    #[data(name = "settlement.is_lost")]
    IsLost { date: Date },
}

#[derive(Debug, Outgoing)]
pub(crate) enum LineCall {
    PassFee(Text, ChargedFee),
    MoveDisputed(ClearingAdjustment),
}

#[derive(Debug, Incoming)]
pub(crate) enum LineOutcome {
    MoveDisputed(CallEnd),
}

#[derive(Debug, Clone, Copy, Data)]
pub(crate) enum LineDue {
    End,
}

#[derive(Debug, Clone, Copy, Data)]
pub(crate) enum LineAnswer {
    Disputed,
    BookedByHand,
}

mod given {
    use crate::rules::{Text, given};

    given! {
        /// Returns the text with which the company's references begin.
        fn prefix() -> Text;
    }
}

impl SettlementLine {
    /// Has a fee booked with the month's others.
    fn pass_fee(&self, amount: Funds, turn: &mut Turn<'_>) {
        if !amount.is_zero() {
            let key = format!("{}-{}-{}", self.provider, amount.currency(), self.date.strftime("%Y-%m"));
            let fee = ChargedFee { provider: self.provider.clone(), date: self.date, amount };
            turn.call(&LineCall::PassFee(key.into(), fee));
        }
    }

    /// The money of a lost chargeback goes back to the clearing account, from which the shop's refund takes it.
    fn build_move(&self, turn: &Turn<'_>) -> RuleResult<ClearingAdjustment> {
        let (ending, amount) =
            if self.lost_on.is_some() { ("-L", self.amount.clone()) } else { ("", -&self.amount) };
        Ok(ClearingAdjustment {
            reference: format!("{}{}{ending}", given::prefix(turn)?, turn.key()).into(),
            date: self.lost_on.unwrap_or(self.date),
            amount,
            account: DISPUTES,
            provider: Some(self.provider.clone()),
        })
    }
}

impl Rules for SettlementLine {
    const NAME: &'static str = "settlement_line";
    const EDITION: u32 = 1;
    const GIVEN: &'static [GivenSignature] = given::SIGNATURES;

    type Status = LineStatus;
    type Message = LineMessage;
    type Call = LineCall;
    type Outcome = LineOutcome;
    type Due = LineDue;
    type Answer = LineAnswer;

    fn start(_: &Value, message: &LineMessage) -> RuleResult<Option<Self>> {
        Ok(if let LineMessage::Listed(line) = message { Some(line.clone()) } else { None })
    }

    fn on_message(&mut self, status: LineStatus, message: LineMessage, turn: &mut Turn<'_>) -> Ruled<Self> {
        let may_be_fee = self.kind == ListedKind::Unknown && self.amount.currency() == self.fee.currency();
        Ok(match message {
            LineMessage::Listed(_) if status == New => {
                if self.payout.is_none() {
                    self.pass_fee(
                        if self.kind == ListedKind::Fee { -&self.amount } else { self.fee.clone() },
                        turn,
                    );
                }
                let is_unexplained = matches!(self.kind, ListedKind::Unknown | ListedKind::Chargeback);
                Next::Enter(if is_unexplained { Unexplained } else { Listed })
            }
            LineMessage::IsFee if status == Unexplained && may_be_fee => {
                (self.kind, self.payout) = (ListedKind::Fee, None);
                self.pass_fee(-&self.amount, turn);
                Next::Enter(Listed)
            }
            LineMessage::IsLost { date } if status == Disputed && date >= self.date => {
                self.lost_on = Some(date);
                Next::Enter(Moving)
            }
            LineMessage::IsFee | LineMessage::IsLost { .. } => Next::Guarded,
            LineMessage::Listed(_) => Next::OutOfTurn,
        })
    }

    fn on_outcome(
        &mut self,
        status: LineStatus,
        LineOutcome::MoveDisputed(end): LineOutcome,
        _: &mut Turn<'_>,
    ) -> Ruled<Self> {
        Ok(match end {
            CallEnd::Ok(()) if status == Moving && self.lost_on.is_some() => Next::Enter(Listed),
            CallEnd::Ok(()) if status == Moving => {
                (self.kind, self.trouble) = (ListedKind::Disputed, None);
                Next::Enter(if self.amount.is_negative() { Disputed } else { Listed })
            }
            CallEnd::Failed(why) if status == Moving && self.lost_on.is_none() => {
                self.trouble = Some(why);
                Next::Enter(Unexplained)
            }
            CallEnd::Ok(()) | CallEnd::Failed(_) | CallEnd::Dead(_) => Next::OutOfTurn,
        })
    }

    fn on_due(&mut self, _: LineStatus, LineDue::End: LineDue, _: &mut Turn<'_>) -> Ruled<Self> {
        Ok(Next::Enter(Closed))
    }

    fn on_answer(&mut self, _: LineStatus, answer: LineAnswer, _: &mut Turn<'_>) -> Ruled<Self> {
        Ok(match answer {
            LineAnswer::Disputed if self.kind == ListedKind::Chargeback => Next::Enter(Moving),
            LineAnswer::Disputed => Next::Guarded,
            LineAnswer::BookedByHand => Next::Enter(Listed),
        })
    }

    fn enter(&self, status: LineStatus, turn: &mut Turn<'_>) -> RuleResult<()> {
        if status == Moving {
            turn.call(&LineCall::MoveDisputed(self.build_move(turn)?));
        }
        Ok(())
    }
}
