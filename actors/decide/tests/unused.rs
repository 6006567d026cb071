//! Tests that no message is left waiting, or let go, without anybody being told.

use std::time::Duration;

use syncline_model::decision::{Change, ExceptionClass, Verdict};
use syncline_model::envelope::Action;
use syncline_model::value::Value;

use crate::decide::{build_stranded_check, is_unclaimed};
use crate::testing::{TestEntity, problems, process};

const BOOKING: &str = r##"
process: booking
version: 1
owner: {team: courses, escalate: "#courses"}
initial: new
messages:
  booking.made: {is: event, starts: true}
  booking.declined: {is: event, out_of_turn: ignore}
  payment.received: {is: event, out_of_turn: hold}
  payment.failed: {is: event}
effects: {}
states:
  new:
    on:
      booking.made: {to: offered}
  offered:
    waits_for: [booking.declined, payment.failed]
    on:
      booking.declined: {to: declined}
      payment.failed: {to: unpaid}
  declined: {end: cancelled}
  unpaid:
    waits_for: [payment.received]
    on:
      payment.received: {to: paid}
  paid: {end: completed}
milestones:
  paid: {reached_in: [paid], within: 30d}
"##;

fn summaries(booking: &TestEntity) -> Vec<&str> {
    booking.state.exceptions.values().map(|exception| &*exception.summary).collect()
}

#[test]
fn a_payment_that_waits_when_the_booking_ends_is_told() {
    let process = process(BOOKING);
    let mut booking = TestEntity::new(&process, "B-1");
    booking.event(&process, "booking.made", "{}");
    assert_eq!(booking.event(&process, "payment.received", "{}"), Verdict::Deferred);
    booking.event(&process, "booking.declined", "{}");
    let told = "`payment.received` had no effect, because this has ended as `declined`";
    assert_eq!(summaries(&booking), [told]);
    let last = &booking.journal[2].changes;
    let refused = last.iter().position(|change| matches!(change, Change::Refused(_))).expect("it is said");
    assert!(matches!(last[refused + 1], Change::Resumed { .. }), "the balance counts it by this order");

    assert!(matches!(booking.event(&process, "payment.received", "{}"), Verdict::Ignored));
    assert_eq!(summaries(&booking), [told, told], "one that comes later is told likewise");
    for number in booking.state.exceptions.keys().copied().collect::<Vec<_>>() {
        let retry = booking.act(&process, Action::Retry { exception: number, set: Value::Null });
        assert!(matches!(retry, Verdict::Rejected(_)), "{retry:?}");
        booking.act(&process, Action::Resolve { exception: number, result: Value::Null });
    }
    assert!(booking.state.exceptions.is_empty());
}

#[test]
fn a_payment_for_a_booking_that_never_begins_is_told_after_a_day() {
    let process = process(BOOKING);
    let mut booking = TestEntity::new(&process, "B-l");
    booking.event(&process, "payment.received", "{}");
    let (since, day) = (booking.now, Duration::from_hours(24));
    assert!(!is_unclaimed(&booking.state, since, since.plus(day / 2)));
    assert!(is_unclaimed(&booking.state, since, since.plus(day)));
    let check = build_stranded_check(&booking.subject, &booking.state, booking.now).body;
    booking.take(&process, check);
    let exception = booking.state.exceptions.values().next().expect("somebody is told").clone();
    assert!(exception.class == ExceptionClass::Stalled && exception.summary.contains("has not begun"));
    assert!(!is_unclaimed(&booking.state, since, since.plus(day)), "once");

    let mut late = TestEntity { state: booking.state.clone(), ..TestEntity::new(&process, "B-l") };
    late.event(&process, "booking.made", "{}");
    assert!(late.state.exceptions.is_empty() && late.state.deferred.len() == 1, "it came after all");

    let close = Action::Resolve { exception: exception.number, result: Value::Null };
    assert_eq!(booking.act(&process, close), Verdict::Applied);
    assert!(booking.state.deferred.is_empty() && booking.state.exceptions.is_empty());
}

#[test]
fn a_message_may_be_called_like_an_outcome_if_no_effect_has_its_name() {
    let process = process(BOOKING);
    let mut booking = TestEntity::new(&process, "B-1");
    booking.event(&process, "booking.made", "{}");
    assert_eq!(booking.event(&process, "payment.failed", "{}"), Verdict::Applied);
    assert_eq!(&*booking.state.status, "unpaid");
    let with_effect = BOOKING
        .replace("effects: {}", "effects: {payment: {call: bank.ask}}")
        .replace("  unpaid:\n", "  unpaid:\n    call: [payment]\n");
    let told = problems(&with_effect);
    assert!(told.contains("`payment.failed` is a message, and an outcome of the effect `payment`"), "{told}");
}
