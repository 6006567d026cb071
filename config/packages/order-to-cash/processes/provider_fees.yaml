# A month's fees of a provider whose payouts do not say which payments they are for, such as PayPal. The key is the provider, the currency and
# the month. The fees of one import become one entry, on the day of the last of them.

process: provider_fees
version: 1
title: Fees of a provider
owner: {team: treasury, escalate: "#treasury"}
class: {latency: minutes, criticality: normal, failure_tolerance: 4h}
initial: collecting
outside_close: The tie-out compares them.
amount: {field: entry}
fields:
  provider: text
  date: date
  due: money                   # for the next entry
  entry: money
  entries: number
  reason: text

messages:
  fees.charged: {is: event, starts: true, data: {provider: text, date: date, amount: money}}

rules:
  use: provider_fees
  edition: 1
  given:
    prefix: company_prefix()
    can_book: "has_role('receivables.book_adjustment')"
    describe_no_booking: "'the connector of the ERP books no fees'"

effects:
  book: {call: receivables.book_adjustment, failure: exception}

states:
  collecting: {after: {10s: {due: quiet}}}
  booking: {call: [book]}

  unbooked:
    hold:
      cause: "'Fees not booked'"
      reason: "provider_fees.entry + ' of fees of ' + provider_fees.provider + ' are not booked: ' + without_step(provider_fees.reason)"
      fix: {date: {label: Day of the booking, help: Change it only if its period is locked.}}
      choices:
        Try again: {retry: true}
        They are booked by hand: {answer: booked_by_hand, ask: reason}

  booked: {end: completed, reopen: {fees.charged: collecting}}
