# A payout of the payment provider: what was charged, less fees, refunds and chargebacks, must be what the bank has received and what the
# ERP has on its clearing account. What does not match waits for a person, with the figures and the likely reason.

process: payout
version: 6
title: Payout
owner: {team: treasury, escalate: "#treasury"}
class: {latency: minutes, criticality: normal, failure_tolerance: 4h}
initial: new
amount: {field: net, currency: currency}
fields:
  provider_id: {type: text, search: true}
  currency: text
  decimals: number             # of its currency
  net: number                  # what the provider says that it has paid out
  after: text                  # where the next page of its lines begins
  lines: list                  # {id, type, source, amount, fee, rate}; amounts are in the smallest unit
  minor: number                # smallest units in one unit
  charged: number
  returned: number             # refunds and chargebacks
  fees: number
  compared: number             # how many lines have been compared with the ERP
  batch: list                  # those that are compared now: {reference, amount, rate}, then with the ERP's {booked, currency, fits}
  booked: number               # what the ERP has for the compared lines, in the payout's currency
  differences: list            # those that the ERP does not agree with
  exchanges: list              # what the provider has converted, until it is booked: {currency, amount}
  received: number             # what the bank has
  bank_line: {type: text, search: true}
  date: text
  moved: map                   # once its reference is known: {reference, amount}

messages:
  payout.paid: {is: event, starts: true, out_of_turn: ignore}
  payout.traced: {is: event, starts: true}                                       # to its id: the reference that the bank shows
  payout.received: {is: event, business_key: "data.line", out_of_turn: hold}     # the bank may be faster than the provider

effects:
  hand_over:
    send: {to: {process: payout, key: "payout.moved.reference"}, event: payout.paid}
    with: {id: "entity.key", currency: "payout.currency", amount: "payout.moved.amount"}
    failure: exception
  read_lines:
    call: payments.list_payout
    with: {payout: "payout.provider_id", after: "payout.after"}
    failure: exception
  read_clearing:
    call: erp.clearing_total
    with: {references: "payout.batch.map(line, line.reference)"}
    failure: exception
  book_exchange:
    call: erp.put_payout
    with:
      external_id: "entity.key + '-' + payout.exchanges[0].currency"
      account: "'currency-exchange'"
      currency: "payout.exchanges[0].currency"
      date: "payout.date"
      received: "payout.exchanges[0].amount"
      fees: "0"
      cleared: "payout.exchanges[0].amount"
    failure: exception
  book:
    call: erp.put_payout
    with:
      external_id: "entity.key"
      currency: "payout.currency"
      date: "payout.date"
      received: "payout.received"
      fees: "payout.fees"
      cleared: "payout.charged - payout.returned"
    failure: exception

states:
  new:
    on:
      payout.paid:
        set:
          provider_id: "data.id"
          currency: "data.currency"
          decimals: "decimals(data.currency)"
          net: "dec(data.amount)"
          minor: "minor_units(data.currency)"
          after: "''"
          lines: "[]"
        to: reading

  reading:
    call: [read_lines]
    on:
      read_lines.ok:
        - when: "result.more"
          set: {lines: "payout.lines + result.lines", after: "last(result.lines).id"}
          to: reading
        - {set: {lines: "payout.lines + result.lines"}, to: adding_up}

  adding_up:
    set:
      charged: "sum(payout.lines.filter(line, is_charge(line.type)).map(line, line.amount)) / payout.minor"
      returned: "-sum(payout.lines.filter(line, is_return(line.type)).map(line, line.amount)) / payout.minor"
      fees: "sum(payout.lines.map(line, line.fee - (is_fee(line.type) ? line.amount : 0))) / payout.minor"
    always:
      - when: "default(payout.bank_line, '') != ''"
        to: comparing
      - to: expected

  expected:
    waits_for: [payout.received]
    on:
      payout.received:
        when: "data.currency == payout.currency"
        set: {received: "dec(data.amount)", bank_line: "data.line", date: "data.date"}
        to: comparing
    after:
      5d: {to: missing}

  missing:
    hold:
      cause: "'Payout not in the bank'"
      reason: "'payout ' + entity.key + ' was sent by the payment provider, and the bank does not have it'"
      missing: "[show_amount(payout.net, payout.currency)]"
      owner: treasury
      fix:
        bank_line: {label: Line of the statement, help: "If the bank has it under another text, and it is not booked as a payment."}
        received: Amount on the statement
        date: {label: Day of the booking, help: As 2026-12-03.}
      choices:
        Keep waiting: {retry: true}
        The bank has it: {to: comparing}
    on:
      payout.received:
        when: "data.currency == payout.currency"
        set: {received: "dec(data.amount)", bank_line: "data.line", date: "data.date"}
        to: comparing
      retry: {to: expected}

  comparing:
    always:
      - when: "payout.received == payout.charged - payout.returned - payout.fees"
        to: clearing
      - to: different

  different:
    hold:
      cause: "'Payout with another amount'"
      reason: >-
        'the bank has ' + show_amount(payout.received, payout.currency) + ' of payout ' + entity.key + ', and not '
        + string(round(payout.charged - payout.returned - payout.fees, payout.decimals)) + ': ' + string(round(payout.charged, payout.decimals)) + ' charged, '
        + string(round(payout.returned, payout.decimals)) + ' paid back, ' + string(round(payout.fees, payout.decimals)) + ' fees. '
        + cel.bind(gap, (payout.charged - payout.returned - payout.fees - payout.received) * payout.minor,
        cel.bind(others, payout.lines.filter(line, !(is_charge(line.type) || is_return(line.type) || is_fee(line.type) || line.type == 'payout')),
        cel.bind(equal, payout.lines.filter(line, line.type != 'payout' && abs(gap) in [abs(line.amount), abs(line.fee), abs(line.amount - line.fee)]),
          size(others) > 0 && sum(others.map(line, line.amount)) == -gap
          ? 'The difference equals the lines that must be booked by hand: ' + others.transformList(place, line, place < 3, line.type + ' ' + line.id).join(', ')
          : abs(gap) == payout.fees * payout.minor ? 'The difference equals the fees: ' + (gap > 0 ? 'they may have been taken twice' : 'they may be billed separately')
          : size(equal) > 0 ? 'The difference equals ' + equal.transformList(place, line, place < 3,
            (abs(line.fee) == abs(gap) ? 'the fee of ' : '') + line.type + ' ' + default(line.source, line.id)).join(' or ')
          : payout.received == payout.net ? 'The bank has what the provider announced, so lines may be missing: read the payout again'
          : gap > 0 ? 'No line explains the difference: a bank may have kept a fee' : 'No line explains the difference: the transfer may include another payout')))
      missing: "[show_amount(payout.charged - payout.returned - payout.fees - payout.received, payout.currency)]"
      owner: treasury
      choices:
        Book the difference as a fee:
          to: absorbing
          confirm:
            books: [book]
            amount: money(payout.charged - payout.returned - payout.fees - payout.received, payout.currency)
            text: "system + ' will book ' + amount + ' as further fees of payout ' + entity.key + '.'"
        Read the payout again: {retry: true}
    on:
      retry: {set: {after: "''", lines: "[]"}, to: reading}

  absorbing:
    set: {fees: "payout.charged - payout.returned - payout.received"}
    always:
      - to: clearing

  # Each payment, refund and chargeback in it must be in the ERP, with the same amount. The ERP is asked for 100 lines at a time.
  clearing:
    set: {compared: "0", booked: "0", differences: "[]", exchanges: "[]"}
    always:
      - to: checking_lines

  # The money of a chargeback that was won, or of a refund that has failed, has an entry of its own (payment.yaml).
  checking_lines:
    set:
      batch: >-
        payout.lines.transformList(place, line, place >= payout.compared && place < payout.compared + 100
        && (is_charge(line.type) || is_return(line.type)) && line.amount != 0, {
          'reference': default(line.source, line.id)
            + (line.type == 'refund_failure' ? '-failed' : line.amount > 0 && default(line.source, '').matches('^d[pu]_') ? '-won' : ''),
          'amount': line.amount / payout.minor, 'rate': default(line.rate, 0)})
    call: [read_clearing]
    on:
      # An entry of the ERP counts for the first line that names it. The provider's rate is rounded, and converts smallest units.
      read_clearing.ok:
        set:
          batch: >-
            cel.bind(places, payout.batch.transformList(place, line, '<' + line.reference + '>' + string(place) + ';').join(''),
            payout.batch.transformList(place, line,
            cel.bind(found, line.reference in result.entries
              && places.indexOf('<' + line.reference + '>') == places.indexOf('<' + line.reference + '>' + string(place) + ';'),
            cel.bind(booked, found ? dec(result.entries[line.reference].amount) : 0,
            cel.bind(currency, found ? result.entries[line.reference].currency : payout.currency, {
              'reference': line.reference, 'amount': line.amount, 'booked': booked, 'currency': currency,
              'fits': currency == payout.currency ? booked == line.amount : line.rate > 0
                && abs(booked * dec(default(lookup('currencies', currency, 'minor'), '100')) * line.rate - line.amount * payout.minor)
                <= 1 + abs(line.amount * payout.minor) / 100000})))))
          booked: "payout.booked + sum(payout.batch.map(line, line.fits ? line.amount : line.currency == payout.currency ? line.booked : 0))"
          differences: "payout.differences + payout.batch.filter(line, !line.fits)"
          exchanges: >-
            cel.bind(converted, payout.batch.filter(line, line.fits && line.currency != payout.currency),
            cel.bind(parts, payout.exchanges + converted.map(line, {'currency': line.currency, 'amount': line.booked})
              + [{'currency': payout.currency, 'amount': -sum(converted.map(line, line.amount))}],
            table('currencies').map(row, {'currency': row.code, 'amount': sum(parts.map(part, part.currency == row.code, part.amount))})
            .filter(total, total.amount != 0)))
          compared: "payout.compared + 100"
        to: checked_lines

  checked_lines:
    always:
      - {when: "payout.compared < size(payout.lines)", to: checking_lines}
      - {when: "size(payout.differences) > 0", to: unbooked}
      - to: booking

  # A payout that was migrated into this state has no `differences` yet.
  unbooked:
    hold:
      cause: "'Payout not booked'"
      reason: >-
        !has(payout.differences) ? 'the ERP has another amount for payout ' + entity.key + ': compare it again to see the lines' :
        'the ERP does not agree with ' + string(size(payout.differences)) + (size(payout.differences) == 1 ? ' line' : ' lines')
        + ' of payout ' + entity.key + ': '
        + cel.bind(amounts, payout.differences.map(line, line.amount), payout.differences.transformList(place, line, place < 5,
          line.reference + ' is ' + show_amount(line.amount, payout.currency) + (line.booked == 0
          ? ', and not in the ERP (' + (line.amount < 0 ? 'its payment may wait for a decision' : 'its webhook may be missing') + ')'
          : ', but ' + string(line.booked) + ' ' + line.currency + ' in the ERP'
            + (line.currency != payout.currency ? ' (check its currency and the exchange rate)'
            : line.booked in amounts ? ' (the amount of another line: they may be swapped)' : ''))
        ).join('; '))
      missing: "default(payout.differences, []).transformList(place, line, place < 20, line.reference)"
      owner: accounts-receivable
      choices:
        Compare again: {retry: true}
        Book it all the same:
          to: booking
          ask: reason
          confirm:
            books: [book]
            amount: money(payout.received, payout.currency)
            text: "system + ' will book payout ' + entity.key + ' with ' + amount + ', although its lines differ.'"
    on:
      retry: {to: clearing}
    after:
      1h: {to: clearing}

  booking:
    call: [book]
    on:
      book.ok: {to: exchanging}

  # Converted payments are on the clearing account in their own currency, and the payout takes them off in its own. An entry for each
  # currency moves both to the account `currency-exchange`, whose balance is the gain or loss.
  exchanging:
    always:
      - {when: "size(default(payout.exchanges, [])) > 0", to: booking_exchange}
      - to: matched

  booking_exchange:
    call: [book_exchange]
    on:
      book_exchange.ok: {set: {exchanges: "payout.exchanges.transformList(place, one, place > 0, one)"}, to: exchanging}

  matched: {end: completed}

  # The bank's line goes to the record with the reference, so that one has the amounts from now on.
  moving:
    set: {net: "0", charged: "0", returned: "0", fees: "0"}
    call: [hand_over]
    on:
      hand_over.ok: {to: moved}

  moved: {end: completed}

anywhere:
  payout.traced:
    when: "entity.status in ['new', 'expected', 'missing'] && data.reference != entity.key"
    set: {moved: "{'reference': data.reference, 'amount': data.amount}", currency: "data.currency"}
    to: moving

milestones:
  matched: {reached_in: [matched], counts: Payouts matched, saves: Manual reconciliations saved}

close:
  day: "default(payout.date, null)"
  interface: "'payments'"
  currency: payout.currency
  total: "default(payout.charged, payout.net)"
  parts:
    in_the_bank: "default(payout.received, 0)"
    in_transit: "has(payout.received) ? 0 : payout.net"
    fees: "default(payout.fees, 0)"
    paid_back: "default(payout.returned, 0)"
  unsettled:
    expected: {with: bank, why: the bank does not have it yet, amount: payout.net}
    missing: {with: bank, why: the bank should have it by now, amount: payout.net}
    different: {with: bank, why: the bank has another amount, amount: payout.charged - payout.returned - payout.fees - payout.received}
    unbooked:
      with: erp
      why: the clearing account has another amount
      amount: >-
        has(payout.differences) ? sum(payout.differences.map(line, abs(line.amount - (line.currency == payout.currency ? line.booked : 0))))
        : payout.charged - payout.returned - payout.booked
