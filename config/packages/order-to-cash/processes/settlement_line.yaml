# A line of a provider's settlement file. The shop's orders book its charges and refunds, so it is mostly a witness for the tie-out.
# A fee that belongs to no payout is booked with the month's others.

process: settlement_line
version: 1
title: Line of a settlement file
owner: {team: treasury, escalate: "#treasury"}
class: {latency: batch, criticality: normal, failure_tolerance: 1d}
initial: new
outside_close: The tie-out compares it.
amount: {field: amount}
fields:
  provider: text
  number: text
  kind: text
  code: text
  date: date
  amount: money
  fee: money
  references: [text]
  payout: text
  unbooked: money              # the fee that it passes on

messages:
  settlement.listed:
    is: event
    starts: true
    data: {provider: text, number: text, kind: text, code: text, date: date, amount: money, fee: money, references: [text], payout?: text}
    out_of_turn: ignore
  settlement.is_fee: {is: command, data: {reason?: text}}

effects:
  pass_fee:
    when: "settlement_line.unbooked != 0"
    send:
      to: {process: provider_fees, key: "settlement_line.provider + '-' + settlement_line.unbooked.currency + '-' + string(settlement_line.date).substring(0, 7)"}
      event: fees.charged
    with: {provider: settlement_line.provider, date: settlement_line.date, amount: settlement_line.unbooked}
    failure: exception

states:
  new:
    on:
      settlement.listed:
        set:
          provider: data.provider
          number: data.number
          kind: data.kind
          code: data.code
          date: data.date
          amount: data.amount
          fee: data.fee
          references: data.references
          payout: default(data.payout, null)
          unbooked: "has(data.payout) ? data.fee * 0 : data.kind == 'fee' ? data.amount * -1 : data.fee"
        to: passing

  passing:
    call: [pass_fee]
    always:
      - {when: "settlement_line.kind in ['unknown', 'chargeback']", to: unexplained}
      - {to: listed}

  unexplained:
    hold:
      cause: "settlement_line.kind == 'chargeback' ? 'Chargeback in a settlement file' : 'Unknown line in a settlement file'"
      reason: >-
        settlement_line.provider + ' has booked ' + settlement_line.amount + ' on ' + settlement_line.date + ' as '
        + default(or_null(settlement_line.code), settlement_line.kind) + settlement_line.references.map(one, ', ' + one).join('')
      missing: "['its booking on the clearing account']"
      choices:
        It is a fee:
          when: "settlement_line.kind == 'unknown' && settlement_line.amount.currency == settlement_line.fee.currency"
          command: settlement.is_fee
          confirm: {amount: settlement_line.amount, text: "'The ERP will book ' + (amount * -1) + ' as fees of ' + settlement_line.provider + '.'"}
        It is booked by hand: {to: listed, ask: reason}
    on:
      settlement.is_fee:
        when: "settlement_line.kind == 'unknown' && settlement_line.amount.currency == settlement_line.fee.currency"
        set: {kind: "'fee'", payout: "null", unbooked: "settlement_line.amount * -1"}
        to: passing

  listed: {at: [{time: "now + end_after()", to: closed}]}
  closed: {end: completed}
