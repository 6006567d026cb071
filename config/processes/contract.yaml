# A contract with a customer, as the CRM has it: its term, and the mandate by which its invoices are collected.
#
# An order or a subscription that names a contract asks it first, and waits for a person if it is not covered. A contract that is
# terminated cancels its subscriptions. Its key is its number in the CRM.

process: contract
version: 2
title: Contract
owner: {team: deal-desk, escalate: "#deal-desk"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
initial: new
fields:
  account_id: {type: text, search: true}
  start_date: text
  end_date: text               # its last day
  terminated: bool
  mandate: map                 # for direct debit, at the payment provider: {customer, payment_method}
  orders: list                 # those that refer to it
  subscriptions: list
  warned_of: text              # the end date of which the deal desk was warned
  objection: text              # why it does not cover the record that asked last; empty if it does

messages:
  contract.changed: {is: event, starts: true, revision: "data.revision"}
  contract.cover: {is: command, data: {account_id: text, date: text}}   # an order or a subscription asks; it is answered at once

effects:
  answer:
    send: {to: {entity: "message.sender"}, event: contract.answered}
    with: {objection: "contract.objection", mandate: "contract.objection == '' ? contract.mandate : null"}
    failure: exception
  warn:
    call: notify.send
    with:
      to: "'#deal-desk'"
      subject: "'Contract ' + entity.key + ' ends on ' + contract.end_date"
      text: "'Renew it in the CRM, or new orders of ' + contract.account_id + ' under this contract will be held.'"
    failure: exception
  cancel_subscriptions:
    send: {to: {entity: "item"}, command: subscription.cancel}
    each: contract.subscriptions
    with: {reason: "'contract ' + entity.key + ' was terminated'"}
    failure: exception

states:
  new:
    waits_for: [contract.changed]

  checking_term:
    always:
      - {when: "contract.terminated", call: [cancel_subscriptions], to: terminated}
      - {when: "date(now) > contract.end_date", to: expired}
      - to: active

  active:
    waits_for: [contract.changed, contract.cover]
    at:
      - time: "default(contract.warned_of, '') == contract.end_date ? null : contract.end_date"
        before: 60d
        set: {warned_of: "contract.end_date"}
        call: [warn]
      - {time: "add_days(contract.end_date, 1)", to: expired}

  # A later end date in the CRM renews it.
  expired:
    after:
      540d: {to: closed}

  terminated:
    on:
      contract.changed: {when: "data.terminated"}
    after:
      540d: {to: closed}

  closed: {end: completed}

anywhere:
  contract.changed:
    set:
      account_id: "data.account_id"
      start_date: "data.start_date"
      end_date: "data.end_date"
      terminated: "data.terminated"
      mandate: "default(data.mandate, null)"
      orders: "default(contract.orders, [])"
      subscriptions: "default(contract.subscriptions, [])"
    to: checking_term
  contract.cover:
    when: "message.sender != null"
    set:
      objection: >-
        entity.status != 'active' ? 'it is ' + entity.status
        : data.account_id != contract.account_id ? 'it is with another customer'
        : data.date < contract.start_date || data.date > contract.end_date ? 'it runs from ' + contract.start_date + ' to ' + contract.end_date
        : ''
      orders: >-
        contract.orders.filter(one, one != message.sender)
        + (contract.objection == '' && message.sender.startsWith('order/') ? [message.sender] : [])
      subscriptions: >-
        contract.subscriptions.filter(one, one != message.sender)
        + (contract.objection == '' && message.sender.startsWith('subscription/') ? [message.sender] : [])
    call: [answer]

milestones:
  active: {reached_in: [active], counts: Contracts that came into force}
goal: active
