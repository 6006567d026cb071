//! The place where the payouts of one provider and amount meet the bank's lines. Each line is told the payouts that it may be, the
//! likeliest first. A payout takes only one line.

use jiff::ToSpan as _;
use jiff::civil::Date;

use crate::rules::{
    CallEnd, Data, GivenSignature, Incoming, LetterReceipt, Next, Outgoing, RuleResult, Ruled, Rules, Text,
    Turn, require,
};

/// A reference with fewer digits may be in a text by chance.
const REFERENCE_DIGITS_MIN: usize = 10;

/// So many digits begin all references of one merchant.
const MERCHANT_DIGITS: usize = 6;

#[derive(Debug, Data)]
pub(crate) struct PayoutMeeting {
    /// The latest first.
    #[data(sparse)]
    payouts: Vec<MetPayout>,
    #[data(sparse)]
    lines: Vec<MetLine>,
}

#[derive(Debug, PartialEq, Data)]
struct MetPayout {
    key: Text,
    date: Date,
    /// The last day on which the bank may get it.
    until: Date,
    /// Those of its reference.
    digits: Text,
}

#[derive(Debug, PartialEq, Data)]
struct MetLine {
    id: Text,
    date: Date,
    /// Those of its text.
    digits: Text,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Data)]
pub(crate) enum MeetingStatus {
    Open,
    Closed,
}

#[derive(Debug, Incoming)]
pub(crate) enum MeetingMessage {
    #[data(name = "meeting.paid")]
    Paid { date: Date, until: Date, digits: Text },
    #[data(name = "meeting.received")]
    Received { date: Date, digits: Text },
}

#[derive(Debug, Outgoing)]
pub(crate) enum MeetingCall {
    Tell {
        #[data(receiver)]
        line: Text,
        payouts: Vec<Text>,
    },
}

#[derive(Debug, Incoming)]
pub(crate) enum MeetingOutcome {
    Tell(CallEnd<LetterReceipt>),
}

#[derive(Debug, Clone, Copy, Data)]
pub(crate) enum MeetingDue {
    End,
}

#[derive(Debug, Clone, Copy, Data)]
pub(crate) enum MeetingAnswer {}

impl MetPayout {
    /// A provider's day may be in a later time zone than the bank's.
    fn may_arrive(&self, day: Date) -> bool {
        day.saturating_add(1.day()) >= self.date && day <= self.until
    }

    fn find_reference(&self) -> Option<&str> {
        Some(&*self.digits).filter(|digits| digits.len() >= REFERENCE_DIGITS_MIN)
    }
}

impl PayoutMeeting {
    /// A text that has a payout's reference is for that one. One that has only its beginning, the merchant's number, is for another.
    fn tell(&self, line: &MetLine, turn: &mut Turn<'_>) {
        let is_named =
            |one: &&MetPayout| one.find_reference().is_some_and(|digits| line.digits.contains(digits));
        let is_other = |one: &&MetPayout| {
            let merchant = one.find_reference().and_then(|digits| digits.get(..MERCHANT_DIGITS));
            merchant.is_some_and(|digits| line.digits.contains(digits))
        };
        let mut possible: Vec<_> = self.payouts.iter().filter(|one| one.may_arrive(line.date)).collect();
        let has_named = possible.iter().any(is_named);
        possible.retain(|one| if has_named { is_named(one) } else { !is_other(one) });
        possible.sort_by_key(|one| one.date > line.date);
        let payouts = possible.into_iter().map(|one| one.key.clone()).collect();
        turn.call(&MeetingCall::Tell { line: line.id.clone(), payouts });
    }
}

impl Rules for PayoutMeeting {
    const NAME: &'static str = "payout_meeting";
    const EDITION: u32 = 1;
    const GIVEN: &'static [GivenSignature] = &[];

    type Status = MeetingStatus;
    type Message = MeetingMessage;
    type Call = MeetingCall;
    type Outcome = MeetingOutcome;
    type Due = MeetingDue;
    type Answer = MeetingAnswer;

    fn on_message(&mut self, _: MeetingStatus, message: MeetingMessage, turn: &mut Turn<'_>) -> Ruled<Self> {
        let sender = require(turn.sender(), "sender")?;
        match message {
            MeetingMessage::Paid { date, until, digits } => {
                let key: Text = sender.split_once('/').map_or("", |(_, key)| key).into();
                self.payouts.retain(|one| one.key != key);
                let place = self.payouts.partition_point(|one| one.date > date);
                self.payouts.insert(place, MetPayout { key, date, until, digits });
                for line in self.lines.iter().filter(|line| self.payouts[place].may_arrive(line.date)) {
                    self.tell(line, turn);
                }
            }
            MeetingMessage::Received { date, digits } => {
                let line = MetLine { id: sender, date, digits };
                self.tell(&line, turn);
                self.lines.push(line);
            }
        }
        Ok(Next::Stay)
    }

    /// A line that has ended needs no news.
    fn on_outcome(
        &mut self,
        _: MeetingStatus,
        MeetingOutcome::Tell(_end): MeetingOutcome,
        _: &mut Turn<'_>,
    ) -> Ruled<Self> {
        Ok(Next::Stay)
    }

    fn on_due(&mut self, _: MeetingStatus, MeetingDue::End: MeetingDue, _: &mut Turn<'_>) -> Ruled<Self> {
        Ok(Next::Enter(MeetingStatus::Closed))
    }

    fn on_answer(&mut self, _: MeetingStatus, answer: MeetingAnswer, _: &mut Turn<'_>) -> Ruled<Self> {
        match answer {}
    }

    fn enter(&self, _: MeetingStatus, _: &mut Turn<'_>) -> RuleResult<()> {
        Ok(())
    }
}
