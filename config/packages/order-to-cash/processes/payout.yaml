# A payout of a payment provider. Once the bank has it and its lines add up, it is moved from the clearing account, less the fees.
# The rules `payout` decide; this file has its texts, holds and deadlines.

process: payout
version: 3
title: Payout
owner: {team: treasury, escalate: "#treasury"}
class: {latency: minutes, criticality: normal, failure_tolerance: 4h}
initial: new
usual_path: [new, expected, summing, booking, matched]
amount: {field: amount}
fields:
  amount: money
  date: date
  gross: money
  fees: money
  other: money
  converted: money             # of `gross`, from other currencies
  difference: money
  decided: [decided_booking]
  provider: text
  is_stated: bool
  settled: settled_payout
  next: text
  reason: text

messages:
  payout.paid:
    {is: event, starts: true, data: {amount: money, date: date, provider?: text, fees?: money, other?: money, settled?: settled_payout}, out_of_turn: ignore}
  # From its line of the bank statement. The second is only for a payout that is reported already.
  payout.received: {is: command, starts: true, data: {amount: money, date: date, provider?: text, fees?: money}}
  payout.confirm: {is: command, data: {date: date, is_booked?: bool}, out_of_turn: ignore}
  payout.failed: {is: event, starts: true, data: {reason: text}, out_of_turn: hold}
  payout.adjust: {is: command, data: {booked: number}}      # what the clearing account has for the converted lines

rules:
  use: payout
  edition: 1
  given:
    prefix: company_prefix()
    can_sum: "has_role('payments.sum_payout')"
    can_book: "has_role('receivables.book_payout')"
    describe_unknown_fees: "'its fees are not known'"
    describe_lines: "'its lines are ' + gross + ' of payments, ' + fees + ' of fees and ' + other + ' of others'"
    describe_no_booking: "'the connector of the ERP books no payouts; the fees are ' + fees"

effects:
  sum_lines: {call: payments.sum_payout, failure: exception}
  book_payout: {call: receivables.book_payout, failure: exception}
  book_difference: {call: receivables.book_adjustment, failure: exception}
  announce: {send: {to: {process: payout_meeting, key: item}, event: meeting.paid}, failure: exception}

states:
  new: {}
  expected: {call: [announce], after: {7d: {due: arrival}}}

  missing:
    interrupts: expected
    hold:
      cause: "'Payout not in the bank'"
      reason: "'the payment provider has paid out ' + payout.amount + ' on ' + payout.date + ', and no bank statement has it'"
      choices:
        Keep waiting: {answer: keep_waiting}
        It is booked by hand: {answer: booked_by_hand, ask: reason}

  summing: {call: [sum_lines]}

  unbooked:
    interrupts: booking
    hold:
      cause: "'Payout not booked'"
      reason: "'the bank has ' + payout.amount + ' of payout ' + entity.key + ', which is not booked: ' + without_step(payout.reason)"
      fix: {date: {label: Day of the booking, help: Change it only if its period is locked.}}
      choices:
        Read it again: {answer: read_again}
        Book it with its fees; the others are booked by hand: {retry: true, ask: reason}
        It is booked by hand: {answer: booked_by_hand, ask: reason}

  booking: {call: [book_payout]}

  # The ERP has valued these payments at its own rates, so the payout has not emptied its share of the clearing account.
  converted:
    interrupts: booking
    hold:
      cause: "'Exchange difference of a payout'"
      reason: >-
        'payout ' + entity.key + ' is booked, and has ' + payout.converted + ' that the provider has converted from other currencies at its own rates'
        + (has(payout.reason) ? '. The difference is not booked: ' + without_step(payout.reason) : '')
      missing: "['the amount that the clearing account has for those payments, less their refunds']"
      choices:
        Book the difference:
          when: "has_role('receivables.book_adjustment')"
          command: payout.adjust
          ask: {booked: {label: What the clearing account has for them, currency: payout.converted.currency}}
          confirm:
            books: [book_difference]
            amount: "abs(money(data.booked, payout.converted.currency) - payout.converted)"
            text: "system + ' will book an exchange ' + (data.booked > payout.converted.amount ? 'loss' : 'gain') + ' of ' + amount + '.'"
        It is booked by hand: {answer: booked_by_hand, ask: reason}

  adjusting: {interrupts: booking, call: [book_difference]}

  failed:
    hold:
      cause: "'Payout failed'"
      reason: "'payout ' + entity.key + ' has failed: ' + payout.reason"
      choices:
        It is dealt with: {answer: dealt_with, ask: reason}

  matched: {end: completed}
  booked_by_hand: {end: completed}
  given_up: {end: cancelled}

milestones:
  matched: {reached_in: [matched], counts: Payouts matched, saves: Manual reconciliations saved}

close:
  company: company_name()
  zone: company_zone()
  when: has(payout.amount)
  day: payout.date
  interface: "'payments'"
  currency: payout.amount.currency
  total: payout.amount
  parts:
    booked: "payout.amount * (entity.status in ['converted', 'adjusting', 'matched', 'booked_by_hand'] ? 1 : 0)"
    not_booked: "payout.amount * (entity.status in ['summing', 'unbooked', 'booking'] ? 1 : 0)"
    in_transit: "payout.amount * (entity.status in ['expected', 'missing'] ? 1 : 0)"
    failed: "payout.amount * (entity.status in ['failed', 'given_up'] ? 1 : 0)"
  unsettled:
    expected: {with: bank, why: the bank does not have it yet}
    missing: {with: bank, why: the bank should have it by now}
    unbooked: {with: erp, why: it is not booked}
    failed: {with: bank, why: it has failed}
