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

effects:
  book:
    call: receivables.book_adjustment
    with:
      reference: "company_prefix() + entity.key + '-F' + string(provider_fees.entries)"
      date: provider_fees.date
      amount: provider_fees.entry
      account: "'fees'"
      provider: provider_fees.provider
    failure: exception

states:
  collecting:
    after:
      10s:
        - {when: "provider_fees.due == 0", to: booked}
        - set: {entry: provider_fees.due, due: "provider_fees.due * 0", entries: "default(provider_fees.entries, 0) + 1"}
          to: starting

  starting:
    always:
      - {when: "has_role('receivables.book_adjustment')", to: booking}
      - {set: {reason: "'the connector of the ERP books no fees'"}, to: unbooked}

  booking:
    call: [book]
    on:
      book.ok: {to: collecting}
      book.failed: {set: {reason: error.detail}, to: unbooked}

  unbooked:
    hold:
      cause: "'Fees not booked'"
      reason: "provider_fees.entry + ' of fees of ' + provider_fees.provider + ' are not booked: ' + without_step(provider_fees.reason)"
      fix: {date: {label: Day of the booking, help: Change it only if its period is locked.}}
      choices:
        Try again: {retry: true}
        They are booked by hand: {to: collecting, ask: reason}
    on:
      retry: {to: starting}

  booked: {end: completed, reopen: {fees.charged: collecting}}

anywhere:
  fees.charged:
    set:
      provider: data.provider
      date: "has(provider_fees.date) && provider_fees.date > data.date ? provider_fees.date : data.date"
      due: "data.amount + default(provider_fees.due, data.amount * 0)"
