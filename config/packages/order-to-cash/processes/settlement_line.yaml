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
  lost_on: date
  trouble: text

messages:
  settlement.listed:
    is: event
    starts: true
    data: {provider: text, number: text, kind: text, code: text, date: date, amount: money, fee: money, references: [text], payout?: text}
    out_of_turn: ignore
  settlement.is_fee: {is: command, data: {reason?: text}}
  settlement.is_lost: {is: command, data: {date: date}}

actions:
  It is lost, and refunded in the shop:
    when: "entity.status == 'disputed'"
    command: settlement.is_lost
    ask: {date: {label: Day of the refund, help: "Such as 2027-01-31."}}
    confirm:
      books: [move_disputed]
      amount: -settlement_line.amount
      text: "system + ' will move ' + amount + ' from the account for disputes back to the clearing account, from which the refund is booked.'"

rules:
  use: settlement_line
  edition: 1
  given: {prefix: company_prefix()}

effects:
  pass_fee: {send: {to: {process: provider_fees, key: item}, event: fees.charged}, failure: exception}
  move_disputed: {call: receivables.book_adjustment, failure: exception}

states:
  new: {}

  unexplained:
    hold:
      cause: "settlement_line.kind == 'chargeback' ? 'Chargeback in a settlement file' : 'Unknown line in a settlement file'"
      reason: >-
        describe_settled_line(settlement_line) + (has(settlement_line.trouble) ? '. The ERP has refused its booking: ' + without_step(settlement_line.trouble) : '')
      missing: "['its booking on the clearing account']"
      choices:
        It is a fee:
          when: "settlement_line.kind == 'unknown' && settlement_line.amount.currency == settlement_line.fee.currency"
          command: settlement.is_fee
          confirm: {amount: settlement_line.amount, text: "'The ERP will book ' + (amount * -1) + ' as fees of ' + settlement_line.provider + '.'"}
        Book it as disputed:
          when: "settlement_line.kind == 'chargeback' && has_role('receivables.book_adjustment')"
          answer: disputed
          confirm:
            books: [move_disputed]
            amount: abs(settlement_line.amount)
            text: "system + ' will move ' + amount + (settlement_line.amount < 0 ? ' to' : ' back from') + ' the account for disputes.'"
        It is booked by hand: {answer: booked_by_hand, ask: reason}

  moving: {call: [move_disputed]}
  disputed: {after: {400d: {due: end}}}
  listed: {at: [{time: "now + end_after()", due: end}]}
  closed: {end: completed}
