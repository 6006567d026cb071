# A customer's credit limit, for the setting `check_credit`. Their orders ask here, so that two of them cannot use the same room.
# What the customer owes in the ERP counts, and so do the accepted orders that are not invoiced. The key is their id there.

process: credit
version: 1
title: Credit limit
owner: {team: accounts-receivable, escalate: "#receivables"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
initial: resting
outside_close: It books nothing, and its orders and invoices are in the close themselves.
fields:
  customer_id: text
  name: {type: text, search: true}
  orders: {type: [credit_claim], large: true}
  own_limit: money             # of the hook `credit_limit`
  limit: money
  owed: money
  judged: [{order: text, refusal?: text}]
  stale: bool                  # an order has changed since the reading began

personal:
  fields: [name]
  erase_in: [resting]
  reusable: true

messages:
  credit.wanted: {is: event, starts: true, data: {customer_id: text, name: text, amount: money, limit?: money}}
  credit.used: {is: event, data: {amount: money}, out_of_turn: ignore}      # what an order has left to invoice, whether it fits or not

head:
  Customer: credit.name
  Limit: credit.limit
  Owed: credit.owed
  Accepted orders: "credit.orders.map(one, one.status == 'accepted' && one.amount > 0, one.order)"
  Held orders: "credit.orders.map(one, one.status == 'held', one.order)"

effects:
  read: {when: has_role('receivables.read_credit'), call: receivables.read_credit, with: {customer_id: credit.customer_id}, failure: exception}
  answer: {send: {to: {entity: item.order}, event: credit.judged}, each: credit.judged, with: {refusal?: item.refusal}, failure: exception}

states:
  resting:
    waits_for: [credit.wanted]
    at: [{time: "default(credit.orders, []).exists(one, one.status == 'held') ? now + duration('15m') : null", to: reading}]

  # An amount that an order has given up counts until a reading begins that has its invoice.
  reading:
    set: {stale: false, orders: "credit.orders.map(one, one.next > 0, merge(one, {'amount': one.next}))"}
    call: [read]
    on:
      read.ok:
        set:
          owed: result.owed
          limit: "coalesce(credit.own_limit, result.limit, null)"
          judged: "judge_credit(credit.orders, credit.owed, credit.limit)"
          orders: "with_verdicts(credit.orders, credit.judged)"
        call: [answer]
        to: answering

  answering:
    always:
      - {when: "size(credit.judged) == 0 && !credit.stale", to: resting}
      - {when: "size(credit.judged) == 0", to: reading}
    on:
      settled: [{when: "credit.stale || credit.orders.exists(one, one.status == 'new')", to: reading}, {to: resting}]

anywhere:
  credit.wanted:
    - when: "entity.status == 'resting'"
      set: {customer_id: data.customer_id, name: data.name, own_limit: "default(data.limit, null)", orders: "with_claim(default(credit.orders, []), message.sender, data.amount, 'new')"}
      to: reading
    - set: {own_limit: "default(data.limit, null)", orders: "with_claim(credit.orders, message.sender, data.amount, 'new')"}
  credit.used:
    - when: "entity.status == 'resting' && credit.orders.exists(one, one.status == 'held')"
      set: {orders: "with_claim(credit.orders, message.sender, data.amount, 'accepted')"}
      to: reading
    - set: {orders: "with_claim(credit.orders, message.sender, data.amount, 'accepted')", stale: true}
