# A customer in the ERP. Orders ask here, one call at a time, so that two orders of a new customer do not create two.
#
# The ERP is asked anew for later orders, because its customers get merged and archived. The key is `debtor_key` of the package commerce.

process: debtor
version: 3
title: Buyer
owner: {team: accounts-receivable, escalate: "#receivables"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
initial: known
fields:
  name: {type: text, search: true}
  waiting: {type: [{order: text, customer: party, currency: text, known_id?: text}], large: true}
  answered: [text]             # the orders that get the ERP's answer
  id: text
  refusal: text

personal:
  fields: [name, waiting.customer.name, waiting.customer.email]
  also: [waiting.customer, refusal]
  erase_in: [known]
  reusable: true               # the person may order again

messages:
  debtor.wanted: {is: event, starts: true, data: {customer: party, currency: text, known_id?: text}}

effects:
  ensure_customer:
    call: receivables.ensure_customer
    with:
      reference: entity.key      # without the company's prefix: companies in one database share their customers
      customer: "debtor.waiting[0].customer"
      currency: "debtor.waiting[0].currency"
      known_id?: "default(debtor.waiting[0].known_id, null)"
  answer: {send: {to: {entity: item}, event: debtor.found}, each: debtor.answered, with: {id: debtor.id}, failure: exception}
  refuse: {send: {to: {entity: item}, event: debtor.refused}, each: debtor.answered, with: {why: debtor.refusal}, failure: exception}

states:
  known:
    waits_for: [debtor.wanted]
    on:
      debtor.wanted: {set: {name: data.customer.name, waiting: "[merge(data, {'order': message.sender})]"}, to: finding}

  # Some systems keep a customer for each currency. A hundred orders are answered at a time; a refusal concerns only the one whose data was sent.
  finding:
    call: [ensure_customer]
    on:
      debtor.wanted: {set: {waiting: "debtor.waiting + [merge(data, {'order': message.sender})]"}}
      ensure_customer.ok:
        set:
          id: result.id
          answered: >-
            debtor.waiting.transformList(i, one, i < 100 && one.currency == debtor.waiting[0].currency
            && default(one.known_id, '') == default(debtor.waiting[0].known_id, ''), one.order)
        call: [answer]
        to: answered
      ensure_customer.failed: {set: {refusal: error.detail, answered: ["debtor.waiting[0].order"]}, call: [refuse], to: answered}

  answered:
    set: {waiting: "debtor.waiting.filter(one, !(one.order in debtor.answered))"}
    always:
      - {when: "size(debtor.waiting) > 0 && size(debtor.answered) > 1", to: answering}
      - {when: "size(debtor.waiting) > 0", to: finding}
      - to: known

  # A quick ERP would pile up more answers than may wait.
  answering:
    on:
      debtor.wanted: {set: {waiting: "debtor.waiting + [merge(data, {'order': message.sender})]"}}
      settled: {to: finding}
