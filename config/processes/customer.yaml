# A customer, canonical in the middle: the CRM owns who it is, the ERP owns what it may spend, a shop may propose. Whoever subscribes
# (`subscribes:` in a connector's file) is told what has changed, in its own words.
#
# Words an expression may use: `customer` (the fields below), `data` (what a message brings), `result` (what a system answered),
# `error`, `entity`, `message`, `now`.

process: customer
version: 11
title: Customer
record: {when: "has(customer.name) && entity.status != 'missing'"}   # nobody is told of one that nobody knows
owner: {team: master-data, escalate: "#master-data"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
initial: new

fields:
  name: {type: text, owner: crm, conflict: hold, search: true}
  email: {type: text, owner: crm, conflict: hold, search: true}
  phone: {type: text, owner: crm, conflict: accept}
  parent: {type: text, owner: crm, conflict: hold}
  billing: {type: map, owner: crm, conflict: hold}          # {street, city, postal_code, country}
  shipping: {type: map, owner: crm, conflict: accept}
  legal_entity: {type: text, owner: crm, conflict: hold}    # which of our companies it buys from
  credit_limit: {type: number, owner: erp, conflict: reject}
  payment_terms: {type: text, owner: erp, conflict: reject}
  again: bool                                               # something was told while it was being read
  ids: {type: map, search: true}                            # what each system calls it
  overdue: {type: list, large: true}                        # the invoices that are not paid in time
  owed: {type: list, large: true}                           # its open invoices: {invoice, amount, currency}
  ordered: {type: list, large: true}                        # its orders without an invoice, if it has a credit limit: {order, amount, currency}
  excess: number                                            # by how much the order that asked last exceeds the credit limit
  held_orders: {type: list, large: true}                    # orders that wait until it pays …
  released_orders: list                                     # … the one that was last told to ask again …
  to_release: {type: list, large: true}                     # … and those whose turn is still to come
  cases: list                                               # escalated tickets: {ticket, subject, open, at}; resolved ones for a week
  escalated: bool                                           # one of them is open, so no reminders are sent
  to_tell: list                                             # the invoice that was last told so …
  untold: {type: list, large: true}                         # … and those whose turn is still to come
  account_owner: text                                       # the address of the person who looks after it

personal:
  fields: [name, email, phone, billing, shipping]
  also: [cases.subject]

messages:
  customer.changed: {is: event, starts: true, revision: "data.revision"}
  customer.wanted: {is: event, starts: true}                # somebody waits until it is everywhere it must be, and is told
  customer.owes: {is: event, starts: true}                  # an invoice says what is open of it, and whether it is overdue
  case.escalated: {is: event, starts: true}
  case.resolved: {is: event, starts: true}
  customer.close: {is: command, data: {reason?: text}}

effects:
  read_account:
    call: crm.get_account
    with: {account_id: "entity.key"}
    keep:
      name: "result.name"
      email?: "result.email"
      phone?: "result.phone"
      parent?: "result.parent_id"
      billing?: "result.billing"
      shipping?: "result.shipping"
      legal_entity?: "result.legal_entity"
  answer:
    send: {to: {entity: "message.sender"}, event: customer.ready}
    with:
      customer: "entity.key"
      name: "default(customer.name, '')"
      ids: "default(customer.ids, {})"
      overdue: "default(customer.overdue, [])"
      excess: "customer.excess"
    failure: exception
  release_orders:
    send: {to: {entity: "item"}, event: customer.credit_changed}
    each: customer.released_orders
    failure: ignore                                          # a held order also asks once a day
  hold_dunning:
    send: {to: {process: invoice, key: "item"}, event: customer.escalation_changed}
    each: customer.to_tell
    with: {escalated: "default(customer.escalated, false)"}
    failure: exception
  read_owner:
    call: crm.get_account
    with: {account_id: "entity.key"}
    keep: {account_owner: "default(result.owner, null)"}
    failure: exception
  tell_owner:
    call: notify.send
    with:
      to: "default(customer.account_owner, '#sales-ops')"
      subject: "'A case of ' + default(customer.name, entity.key) + ' is escalated'"
      text: >-
        join(customer.cases.filter(one, one.open).map(one, 'Ticket ' + one.ticket + ': ' + one.subject), '; ')
        + '. No payment reminders are sent until it is resolved.'
    failure: exception

states:
  new:
    on:
      out_of_sync: {to: changing}
      in_sync: {to: ready}
    after:
      2s: {to: reading}                                     # nobody has said who it is: ask

  reading:
    set: {again: "false"}
    call: [read_account]
    on:
      customer.changed:                                      # the answer on its way may be older
        set:
          name?: "data.name"
          email??: "data.email"
          phone??: "data.phone"
          parent?: "data.parent"
          billing?: "data.billing"
          shipping?: "data.shipping"
          legal_entity?: "data.legal_entity"
          credit_limit??: "data.credit_limit == null ? null : dec(data.credit_limit)"
          payment_terms??: "data.payment_terms"
          "ids.*": "default(data.ids, {})"
          again: "true"
      read_account.ok:
        - when: "customer.again"
          to: reading
        - when: "result.active"
          to: changing
        - to: missing
      read_account.failed:
        - when: "customer.again"
          to: reading
        - to: missing
      read_account.dead: {to: missing}

  missing:
    hold:
      cause: "'Inactive CRM account'"
      reason: "'the CRM knows no active account ' + entity.key"
      missing: "[entity.key]"
      owner: sales-operations
      choices:
        Look it up again: {retry: true}
        Close it: {command: customer.close}
    on:
      customer.changed:
        set:
          name?: "data.name"
          email??: "data.email"
          phone??: "data.phone"
          parent?: "data.parent"
          billing?: "data.billing"
          shipping?: "data.shipping"
          legal_entity?: "data.legal_entity"
          credit_limit??: "data.credit_limit == null ? null : dec(data.credit_limit)"
          payment_terms??: "data.payment_terms"
          "ids.*": "default(data.ids, {})"
        to: reading
      retry: {to: reading}

  changing:
    on:
      in_sync: {to: ready}

  ready:
    waits_for: [customer.changed, customer.wanted, customer.close]
    on:
      out_of_sync: {to: changing}
      customer.wanted:
        # An order was cancelled, or let through by a person. It waits behind the order's question, so it cannot overtake it.
        - when: "message.sender != null && default(data.decided, false)"
          set:
            released_orders: >-
              size(default(customer.held_orders, [])) > 0
              && default(customer.ordered, []).exists(one, one.order == message.sender && one.amount > data.amount) ? [customer.held_orders[0]] : []
            to_release: "default(customer.to_release, []) + (size(customer.released_orders) > 0 ? customer.held_orders.transformList(i, one, i > 0, one) : [])"
            held_orders: "size(customer.released_orders) > 0 ? [] : default(customer.held_orders, []).filter(one, one != message.sender)"
            ordered: >-
              default(customer.ordered, []).filter(one, one.order != message.sender)
              + (data.amount > 0 ? [{'order': message.sender, 'amount': data.amount, 'currency': data.currency}] : [])
          call: [release_orders]
        - when: "message.sender != null"
          set:
            excess: >-
              default(customer.credit_limit, null) == null || default(data.amount, 0) == 0 ? 0 : math.greatest(0, data.amount - customer.credit_limit
              + sum(default(customer.owed, []).filter(one, one.currency == data.currency).map(one, one.amount))
              + sum(default(customer.ordered, []).filter(one, one.currency == data.currency && one.order != message.sender).map(one, one.amount)))
            held_orders: >-
              default(customer.held_orders, []).filter(one, one != message.sender)
              + (default(data.amount, 0) > 0 && (customer.excess > 0 || size(default(customer.overdue, [])) > 0) ? [message.sender] : [])
            ordered: >-
              default(customer.ordered, []).filter(one, one.order != message.sender)
              + (default(customer.credit_limit, null) != null && default(data.amount, 0) > 0 && !(message.sender in customer.held_orders)
              ? [{'order': message.sender, 'amount': data.amount, 'currency': data.currency}] : [])
          call: [answer]
        - {}                                                 # wanted by a system, which looks for itself

  closed: {end: completed}

anywhere:
  customer.changed:
    set:
      name?: "data.name"
      email??: "data.email"
      phone??: "data.phone"
      parent?: "data.parent"
      billing?: "data.billing"
      shipping?: "data.shipping"
      legal_entity?: "data.legal_entity"
      credit_limit??: "data.credit_limit == null ? null : dec(data.credit_limit)"
      payment_terms??: "data.payment_terms"
      "ids.*": "default(data.ids, {})"
      released_orders: "'credit_limit' in data && size(default(customer.held_orders, [])) > 0 ? [customer.held_orders[0]] : []"
      to_release: "default(customer.to_release, []) + (size(customer.released_orders) > 0 ? customer.held_orders.transformList(i, one, i > 0, one) : [])"
      held_orders: "size(customer.released_orders) > 0 ? [] : default(customer.held_orders, [])"
    call: [release_orders]
  # Held orders ask again when less is open, or an invoice is no longer overdue.
  customer.owes:
    set:
      released_orders: >-
        size(default(customer.held_orders, [])) > 0
        && (default(customer.owed, []).exists(one, one.invoice == data.invoice && one.amount > default(data.open, 0))
        || (!data.overdue && data.invoice in default(customer.overdue, []))) ? [customer.held_orders[0]] : []
      to_release: "default(customer.to_release, []) + (size(customer.released_orders) > 0 ? customer.held_orders.transformList(i, one, i > 0, one) : [])"
      held_orders: "size(customer.released_orders) > 0 ? [] : default(customer.held_orders, [])"
      overdue: "default(customer.overdue, []).filter(one, one != data.invoice) + (data.overdue ? [data.invoice] : [])"
      ordered: "default(customer.ordered, []).filter(one, one.order != default(data.order, ''))"
      owed: >-
        default(customer.owed, []).filter(one, one.invoice != data.invoice)
        + (default(data.open, 0) > 0 ? [{'invoice': data.invoice, 'amount': data.open, 'currency': data.currency}] : [])
      to_tell: "default(data.open, 0) > 0 && data.escalated != default(customer.escalated, false) ? [data.invoice] : []"
    call: [release_orders, hold_dunning]
  # Messages about a ticket may overtake each other: the newest counts.
  case.escalated:
    - when: "default(customer.cases, []).exists(one, one.ticket == data.ticket && one.at >= data.at)"
    - set:
        cases: >-
          default(customer.cases, []).filter(one, one.ticket != data.ticket)
          + [{'ticket': data.ticket, 'subject': data.subject, 'open': true, 'at': data.at}]
        escalated: "true"
        to_tell: "default(customer.owed, []).transformList(i, one, i == 0, one.invoice)"
        untold: "default(customer.owed, []).transformList(i, one, i > 0, one.invoice)"
      call: [hold_dunning, read_owner]
  case.resolved:
    - when: "default(customer.cases, []).exists(one, one.ticket == data.ticket && one.at > data.at)"
    - set:
        cases: >-
          default(customer.cases, []).filter(one, one.ticket != data.ticket && (one.open || one.at > date(add_days(now, -7))))
          + [{'ticket': data.ticket, 'open': false, 'at': data.at}]
        escalated: "customer.cases.exists(one, one.open)"
        to_tell: "customer.escalated ? [] : default(customer.owed, []).transformList(i, one, i == 0, one.invoice)"
        untold: "customer.escalated ? default(customer.untold, []) : default(customer.owed, []).transformList(i, one, i > 0, one.invoice)"
      call: [hold_dunning]
  # A customer can have more orders and invoices than calls may wait, so each is told after the one before. `settled` goes on after a failure.
  release_orders.ok:
    - when: "size(default(customer.to_release, [])) > 0"
      set: {released_orders: "[customer.to_release[0]]", to_release: "customer.to_release.transformList(i, one, i > 0, one)"}
      call: [release_orders]
    - {}
  hold_dunning.ok:
    - when: "size(default(customer.untold, [])) > 0"
      set: {to_tell: "[customer.untold[0]]", untold: "customer.untold.transformList(i, one, i > 0, one)"}
      call: [hold_dunning]
    - {}
  settled:
    - when: "size(default(customer.to_release, [])) > 0"
      set: {released_orders: "[customer.to_release[0]]", to_release: "customer.to_release.transformList(i, one, i > 0, one)"}
      call: [release_orders]
    - when: "size(default(customer.untold, [])) > 0"
      set: {to_tell: "[customer.untold[0]]", untold: "customer.untold.transformList(i, one, i > 0, one)"}
      call: [hold_dunning]
  read_owner.ok:
    - {when: "customer.escalated", call: [tell_owner]}
    - {}
  customer.close: {to: closed}
