# A payout of a payment provider. Once the bank has it and its lines add up, it is moved from the clearing account, less the fees.

process: payout
version: 2
title: Payout
owner: {team: treasury, escalate: "#treasury"}
class: {latency: minutes, criticality: normal, failure_tolerance: 4h}
initial: new
usual_path: [new, expected, summing, booking, matched]
amount: {field: amount}
fields:
  amount: money
  date: date
  gross: money                 # payments, less refunds and chargebacks
  fees: money
  other: money                 # lines that are neither, such as reserves
  provider: text
  is_stated: bool              # a shop or a person has said what its fees are
  next: text                   # where the next page of its lines begins
  reason: text

messages:
  payout.paid: {is: event, starts: true, data: {amount: money, date: date, provider?: text, fees?: money, other?: money}, out_of_turn: ignore}
  # From its line of the bank statement. The second is only for a payout that is reported already.
  payout.received: {is: command, starts: true, data: {amount: money, date: date, provider?: text, fees?: money}}
  payout.confirm: {is: command, data: {date: date}, out_of_turn: ignore}
  payout.failed: {is: event, starts: true, data: {reason: text}, out_of_turn: hold}

effects:
  sum_lines:
    call: payments.sum_payout
    with: {id: entity.key, currency: payout.amount.currency, after?: payout.next}
    keep:
      gross: "payout.gross + result.gross"
      fees: "payout.fees + result.fees"
      other: "payout.other + result.other"
      provider?: result.provider
      next: "default(result.next, null)"
    failure: exception
  book_payout:
    call: receivables.book_payout
    with: {reference: "company_prefix() + entity.key", date: payout.date, amount: payout.amount, fees: payout.fees, provider?: payout.provider}
    failure: exception

states:
  new:
    on:
      payout.paid:
        set: {amount: data.amount, date: data.date, provider?: data.provider, fees?: data.fees, other?: data.other, is_stated: has(data.fees)}
        to: expected

  expected:
    after:
      7d: {to: missing}

  missing:
    hold:
      cause: "'Payout not in the bank'"
      reason: "'the payment provider has paid out ' + payout.amount + ' on ' + payout.date + ', and no bank statement has it'"
      choices:
        Keep waiting: {to: expected}
        It is booked by hand: {to: booked_by_hand, ask: reason}

  received:
    always:
      - {when: "default(payout.is_stated, false)", set: {other: "default(payout.other, payout.amount * 0)", gross: "payout.amount + payout.fees - payout.other"}, to: checking}
      - {when: "has_role('payments.sum_payout')", set: {gross: "payout.amount * 0", fees: payout.gross, other: payout.gross, next: null}, to: summing}
      - {set: {reason: "'its fees are not known'"}, to: unbooked}

  summing:
    call: [sum_lines]
    on:
      sum_lines.ok: [{when: "has(result.next)", to: summing}, {to: checking}]

  checking:
    always:
      - when: "payout.other != 0 || payout.gross - payout.fees != payout.amount"
        set: {reason: "'its lines are ' + payout.gross + ' of payments, ' + payout.fees + ' of fees and ' + payout.other + ' of others'"}
        to: unbooked
      - {when: "has_role('receivables.book_payout')", to: booking}
      - {set: {reason: "'the connector of the ERP books no payouts; the fees are ' + payout.fees"}, to: unbooked}

  unbooked:
    hold:
      cause: "'Payout not booked'"
      reason: "'the bank has ' + payout.amount + ' of payout ' + entity.key + ', which is not booked: ' + payout.reason"
      choices:
        Read it again: {to: received}
        Book it with its fees; the others are booked by hand: {retry: true, ask: reason}
        It is booked by hand: {to: booked_by_hand, ask: reason}
    on:
      retry: [{when: "has(payout.fees) && has_role('receivables.book_payout')", to: booking}, {to: received}]

  booking:
    call: [book_payout]
    on:
      book_payout.ok: {to: matched}

  failed:
    hold:
      cause: "'Payout failed'"
      reason: "'payout ' + entity.key + ' has failed: ' + payout.reason"
      choices:
        It is dealt with: {to: given_up, ask: reason}

  matched: {end: completed}
  booked_by_hand: {end: completed}
  given_up: {end: cancelled}

anywhere:
  payout.received:
    when: "entity.status in ['new', 'expected', 'missing']"
    set: {amount: data.amount, date: data.date, provider?: data.provider, fees?: data.fees, is_stated: has(data.fees)}
    to: received
  payout.confirm: {when: "entity.status in ['expected', 'missing']", set: {date: data.date}, to: received}
  payout.failed: {except: [summing, booking], set: {reason: data.reason}, to: failed}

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
    booked: "payout.amount * (entity.status in ['matched', 'booked_by_hand'] ? 1 : 0)"
    not_booked: "payout.amount * (entity.status in ['summing', 'unbooked', 'booking'] ? 1 : 0)"
    in_transit: "payout.amount * (entity.status in ['expected', 'missing'] ? 1 : 0)"
    failed: "payout.amount * (entity.status in ['failed', 'given_up'] ? 1 : 0)"
  unsettled:
    expected: {with: bank, why: the bank does not have it yet}
    missing: {with: bank, why: the bank should have it by now}
    unbooked: {with: erp, why: it is not booked}
    failed: {with: bank, why: it has failed}
