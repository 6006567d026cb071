# Order to cash: a confirmed opportunity becomes an ERP sales order, is taxed, shipped, invoiced, reported back, and paid.
#
# Words an expression may use: `order` (the fields below), `data` (what a message brings), `result` (what a system answered),
# `error` (how an effect failed), `step` (what is being undone), `steps`, `entity`, `message`, `now`.

process: order
version: 10
title: Order to cash
owner: {team: order-management, escalate: "#order-desk"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
initial: received
amount: {field: amount, currency: currency}
fields:
  opportunity_id: {type: text, search: true}
  account_id: {type: text, search: true}
  account_name: {type: text, search: true}
  parent_account_id: text
  customer_id: text            # the ERP's id of the customer
  overdue: list                # invoices that the customer has not paid in time
  excess: number               # by how much this order exceeds the customer's credit limit
  mandate: map                 # for direct debit, from the contract
  contract: {type: text, search: true}   # the number of its contract, if it has one
  objection: text              # why that contract does not cover it
  currency: text
  amount: number
  tax_amount: number
  contact_email: {type: text, search: true}
  # The number that the customer gave the order, if any.
  purchase_order: {type: text, search: true}
  requested_date: text
  billing: map
  shipping: map
  lines: list                  # {sku, quantity, unit_price, tax_class}
  reservation_id: text
  tax_document: text
  sales_order_id: text         # the ERP's id of the sales order
  sales_order_number: {type: text, search: true}
  shipment_id: {type: text, search: true}
  shipped_on: text
  carrier: text
  tracking_number: {type: text, search: true}
  invoice_id: text
  invoice_number: {type: text, search: true}
  due_date: text
  dunning: text                # the customer's class: how it is reminded of what it owes
  invoice_status: text         # how the invoice was settled: paid, credited or written off
  cancel_reason: text

personal:
  of: "'customer/' + order.account_id"
  fields: [account_name, contact_email, billing, shipping]
  also: [mandate, tracking_number, cancel_reason]

messages:
  order.confirmed: {is: event, starts: true, business_key: "data.opportunity_id", out_of_turn: ignore}
  order.amended: {is: event, out_of_turn: defer}
  order.cancel: {is: command, data: {reason?: text}, out_of_turn: reject}
  customer.ready: {is: event, out_of_turn: ignore}       # the customer is everywhere it must be; asked twice, it says so twice
  customer.credit_changed: {is: event, out_of_turn: ignore}
  shipment.confirmed: {is: event, business_key: "data.shipment_id", out_of_turn: defer}
  invoice.settled: {is: event}
  contract.answered: {is: event, out_of_turn: ignore}

head:
  Customer: order.account_name
  Net: money(order.amount, order.currency)
  With tax: money(with_tax(order.amount, order.tax_amount, order.currency), order.currency)
  Sales order: order.sales_order_number
  Invoice: "'invoice/' + order.invoice_number"

page:
  party: "default(order.account_name, order.account_id)"
  total: money(with_tax(order.amount, order.tax_amount, order.currency), order.currency)
  summary: >-
    entity.status in ['fulfilment', 'leaving'] ? 'Waiting for the warehouse to confirm the shipment.'
    : entity.status == 'customer' ? 'Waiting until the customer is in every system.'
    : entity.status == 'invoiced' ? 'Waiting for the payment, which is due on ' + order.due_date + '.'
    : entity.status == 'completed' ? 'To credit or refund it, open its invoice.' : ''
  details:
    Contact: order.contact_email
    Their reference: order.purchase_order
    Contract: order.contract
    Requested for: order.requested_date
    Tracking: "order.carrier + ' ' + order.tracking_number"
    Items: "order.lines.map(line, string(line.quantity) + ' × ' + line.sku + ': ' + show_amount(dec(line.quantity) * dec(line.unit_price), order.currency))"
  systems:
    reserve_stock: {label: Goods, status: "has(order.shipment_id) ? 'shipped' : result.status"}
    calculate_tax: {label: Tax, amount: "money(dec(result.total_tax), order.currency)", ours: "money(order.tax_amount, order.currency)"}
    create_sales_order:
      label: Sales order
      amount: money(result.total, order.currency)
      ours: money(with_tax(order.amount, order.tax_amount, order.currency), order.currency)
    report_booked:
      label: Order
      amount: money(input.total, order.currency)
      ours: money(with_tax(order.amount, order.tax_amount, order.currency), order.currency)
    create_invoice:
      label: Invoice
      amount: money(result.total, order.currency)
      ours: money(with_tax(order.amount, order.tax_amount, order.currency), order.currency)
  history:
    order.confirmed: "'The order was confirmed for ' + show_amount(data.amount, data.currency) + ' net.'"
    order.amended: "'The order was amended.'"
    order.cancel: "message.source.contains(':') ? null : 'A cancellation arrived: ' + order.cancel_reason + '.'"
    create_sales_order.ok: "system + ' booked sales order ' + result.number + '.'"
    shipment.confirmed: "'The warehouse shipped it with ' + data.carrier + ', tracking number ' + data.tracking_number + '.'"
    create_invoice.ok: "system + ' issued invoice ' + result.number + ' for ' + show_amount(input.total, order.currency) + '.'"
    stop_shipment.ok: "'The warehouse stopped the shipment.'"
    release_stock.ok: "'The warehouse released the goods.'"
    close_sales_order.ok: "system + ' closed the sales order.'"
    report_cancelled.ok: "system + ' marked the order as cancelled.'"
  undo: {The customer keeps them: Cancel order}

actions:
  Cancel order:
    command: order.cancel
    ask: reason
    confirm:
      text: >-
        'Order ' + entity.key + ' of ' + default(order.account_name, order.account_id) + ' over ' + show_amount(order.amount, order.currency)
        + ' net will be cancelled' + (entity.status == 'invoiced' ? ', and credited once its goods are back.' : ' in every system.')

effects:
  ask_contract:
    send: {to: {process: contract, key: "order.contract"}, command: contract.cover}
    with: {account_id: "order.account_id", date: "order.requested_date"}
  check_account:
    call: crm.get_account
    with: {account_id: "order.account_id"}
    keep: {account_name: "result.name"}
  check_parent: {call: crm.get_account, with: {account_id: "order.parent_account_id"}}
  ask_customer:
    send: {to: {process: customer, key: "order.account_id"}, event: customer.wanted}
    with: {reason: "'order ' + entity.key", amount: "order.amount", currency: "order.currency"}
    undo: free_credit
    failure: ignore
  check_credit:                # the same question from a hold; the first one's undo frees the credit
    send: {to: {process: customer, key: "order.account_id"}, event: customer.wanted}
    with: {reason: "'order ' + entity.key", amount: "order.amount", currency: "order.currency"}
    failure: ignore
  use_credit:                  # what a person lets through counts towards the credit limit too
    send: {to: {process: customer, key: "order.account_id"}, event: customer.wanted}
    with: {decided: "true", amount: "order.amount", currency: "order.currency"}
    failure: exception
  free_credit:
    send: {to: {process: customer, key: "order.account_id"}, event: customer.wanted}
    with: {decided: "true", amount: "0", currency: "order.currency"}
    failure: exception
  reserve_stock:
    call: warehouse.reserve
    with:
      order_number: "entity.key"
      lines: {each: "order.lines", as: line, map: {sku: "line.sku", quantity: "line.quantity"}}
      ship_to: "order.shipping"
    keep: {reservation_id: "result.reservation_id"}
    undo: release_stock
    failure: exception
  release_stock:
    call: warehouse.release
    with: {reservation_id: "step.result.reservation_id"}
    failure: exception
  calculate_tax:
    call: tax.calculate
    with:
      code: "entity.key"
      date: "order.requested_date"
      customer_code: "order.account_id"
      currency: "order.currency"
      ship_to: "order.shipping"
      lines:
        each: taxable_lines(order.lines, order.amount, order.currency)
        as: line
        map:
          number: "line.number"
          item_code: "line.sku"
          quantity: "line.quantity"
          amount: "line.amount"
          tax_code: "line.tax_class"
    keep: {tax_amount: "dec(result.total_tax)", tax_document: "result.code"}
    undo: void_tax
  void_tax:
    call: tax.void
    with: {code: "step.result.code"}
    failure: exception
  create_sales_order:
    call: erp.create_sales_order
    with:
      external_id: "entity.key"
      customer_id: "order.customer_id"
      reference: "order.opportunity_id"
      date: "order.requested_date"
      currency: "order.currency"
      tax: "order.tax_amount"
      total: "with_tax(order.amount, order.tax_amount, order.currency)"
      lines:
        each: order.lines
        as: line
        map: {item: "line.sku", quantity: "line.quantity", rate: "dec(line.unit_price)"}
    keep: {sales_order_id: "result.id", sales_order_number: "result.number"}
    undo: close_sales_order
    failure: exception
  close_sales_order:
    call: erp.close_sales_order
    with: {id: "step.result.id", lines: "step.result.lines"}
    failure: exception
  report_booked:
    call: crm.update_order
    with:
      external_id: "entity.key"
      opportunity_id: "order.opportunity_id"
      status: "'Booked'"
      erp_number: "order.sales_order_number"
      total: "with_tax(order.amount, order.tax_amount, order.currency)"
    undo: report_cancelled
    failure: exception
  report_cancelled:
    call: crm.update_order
    with:
      external_id: "entity.key"
      opportunity_id: "order.opportunity_id"
      status: "'Cancelled'"
      erp_number: "order.sales_order_number"
      reason: "default(order.cancel_reason, '')"
    failure: exception
  request_shipment:
    call: warehouse.ship
    with:
      order_number: "entity.key"
      reservation_id: "order.reservation_id"
      ship_to: "order.shipping"
    undo: recall_shipment
    failure: exception
  recall_shipment:
    call: warehouse.recall
    with: {order_number: "entity.key"}
    failure: exception
  stop_shipment:
    call: warehouse.recall
    with: {order_number: "entity.key"}
    failure: exception
  create_invoice:
    call: erp.create_invoice
    with:
      external_id: "entity.key + '-INV'"
      sales_order_id: "order.sales_order_id"
      total: "with_tax(order.amount, order.tax_amount, order.currency)"
    keep: {invoice_id: "result.id", invoice_number: "result.number", due_date: "result.due_date", dunning: "result.dunning"}
    failure: exception
  open_invoice:
    send: {to: {process: invoice, key: "order.invoice_number"}, event: invoice.issued}
    with:
      id: "order.invoice_id"
      order: "'order/' + entity.key"
      customer: "order.account_name"
      account: "order.account_id"
      customer_id: "order.customer_id"
      email: "order.contact_email"
      currency: "order.currency"
      total: "with_tax(order.amount, order.tax_amount, order.currency)"
      tax: "order.tax_amount"
      tax_document: "order.tax_document"
      dunning: "order.dunning"
      mandate?: "order.mandate"
      ticket?: "steps.open_support_context.id"
      due_date: "default(order.due_date, date(add_days(now, 30)))"
    failure: exception
  credit_invoice:
    send: {to: {process: invoice, key: "order.invoice_number"}, event: order.returned}
    with: {reason: "'order ' + entity.key + ' was returned: ' + order.cancel_reason"}
    failure: exception
  report_shipped:
    call: crm.update_order
    with:
      external_id: "entity.key"
      opportunity_id: "order.opportunity_id"
      status: "'Shipped'"
      erp_number: "order.sales_order_number"
      invoice_number: "order.invoice_number"
      tracking_number: "order.tracking_number"
    failure: exception
  notify_customer:
    call: notify.send
    with:
      to: "order.contact_email"
      subject: "'Your order ' + entity.key + ' is on its way'"
      text: >-
        'Order ' + entity.key + ' was shipped with ' + order.carrier + ' (' + order.tracking_number + '). Invoice ' + order.invoice_number + '.'
    failure: exception
  open_support_context:
    call: support.create_ticket
    with:
      external_id: "entity.key"
      requester: "order.contact_email"
      subject: "'Order ' + entity.key"
      body: "'Sales order ' + order.sales_order_number + ', invoice ' + order.invoice_number + ', tracking ' + order.tracking_number + '.'"
      priority: "'low'"
    failure: exception
  commit_tax:
    call: tax.commit
    with: {code: "order.tax_document"}
    failure: exception
  escalate_late:
    call: notify.send
    with: {to: "'#order-desk'", subject: "'Order ' + entity.key + ' is late'", text: "'Order ' + entity.key + ' is still in state ' + entity.status + '.'"}
    failure: ignore

states:
  received:
    on:
      order.confirmed:
        set:
          opportunity_id: "data.opportunity_id"
          account_id: "data.account_id"
          contract?: "data.contract"
          purchase_order?: "data.purchase_order"
          currency: "data.currency"
          amount: "dec(data.amount)"
          contact_email: "data.contact_email"
          requested_date: "data.requested_date"
          billing: "data.billing"
          shipping: "data.shipping"
          lines: "data.lines"
        to: account_check

  account_check:
    call: [check_account]
    on:
      check_account.ok:
        - when: "!result.active"
          to: account_hold
        - when: "result.parent_id != null"
          set: {parent_account_id: "result.parent_id"}
          to: parent_check
        - when: "default(order.contract, '') != ''"
          to: contract_check
        - to: customer
      check_account.failed: {to: account_hold}
      check_account.dead: {to: account_hold}

  parent_check:
    call: [check_parent]
    on:
      check_parent.ok:
        - when: "result.active && default(order.contract, '') != ''"
          to: contract_check
        - when: "result.active"
          to: customer
        - to: account_hold
      check_parent.failed: {to: account_hold}
      check_parent.dead: {to: account_hold}

  account_hold:
    hold:
      cause: "'Inactive CRM account'"
      reason: "'account ' + order.account_id + ' or its parent is missing or not active in the CRM'"
      missing: "[order.account_id]"
      owner: sales-operations
      fix: {account_id: Account in the CRM}
      choices:
        Save and check again: {retry: true}
        Cancel the order: {command: order.cancel, ask: reason}
    on:
      order.amended:
        set: {account_id: "default(data.account_id, order.account_id)"}
        to: account_check
      retry: {to: account_check}

  contract_check:
    call: [ask_contract]
    on:
      ask_contract.ok: {}                                    # its answer is a message of its own
      ask_contract.failed: {set: {objection: "'it is not known'"}, to: contract_hold}
      contract.answered:
        - {when: "data.objection != ''", set: {objection: "data.objection"}, to: contract_hold}
        - {set: {mandate: "default(data.mandate, null)"}, to: customer}
    after:
      10m: {set: {objection: "'it does not answer'"}, to: contract_hold}

  contract_hold:
    hold:
      cause: "'Not covered by its contract'"
      reason: "'contract ' + order.contract + ' does not cover ' + entity.key + ': ' + order.objection"
      owner: deal-desk
      fix: {contract: Number of the contract}
      choices:
        Save and check again: {retry: true}
        Cancel the order: {command: order.cancel, ask: reason}
    on:
      retry: {to: contract_check}
    after:
      1d: {to: contract_check}

  # The customer is an entity of its own: the order goes on when every system that must have it has the newest of it.
  customer:
    call: [ask_customer]
    on:
      ask_customer.ok:
        - when: "result.status == 'closed'"
          to: customer_hold
        - {}
      ask_customer.failed: {to: customer_hold}
      ask_customer.dead: {to: customer_hold}
      customer.ready:
        - when: "default(data.ids.erp, '') != '' && (size(default(data.overdue, [])) > 0 || default(data.excess, 0) > 0)"
          set: {customer_id: "data.ids.erp", overdue: "default(data.overdue, [])", excess: "default(data.excess, 0)"}
          to: credit_hold
        - when: "default(data.ids.erp, '') != ''"
          set: {customer_id: "data.ids.erp"}
          to: availability
        - to: customer_hold
    after:
      1h: {to: customer_hold}

  customer_hold:
    hold:
      cause: "'Customer missing in the ERP'"
      reason: "'customer ' + order.account_id + ' is not in sync with the ERP'"
      missing: "['the id of ' + order.account_id + ' in the ERP']"
      owner: master-data
      choices:
        Ask again: {retry: true}
        Cancel the order: {command: order.cancel, ask: reason}
    on:
      customer.ready:
        - when: "default(data.ids.erp, '') != '' && (size(default(data.overdue, [])) > 0 || default(data.excess, 0) > 0)"
          set: {customer_id: "data.ids.erp", overdue: "default(data.overdue, [])", excess: "default(data.excess, 0)"}
          to: credit_hold
        - when: "default(data.ids.erp, '') != ''"
          set: {customer_id: "data.ids.erp"}
          to: availability
        - {}
      retry: {to: customer}

  credit_hold:
    hold:
      cause: "'Credit check failed'"
      reason: >-
        'customer ' + order.account_id + (size(order.overdue) > 0 ? ' has not paid ' + join(order.overdue.transformList(i, one, i < 10, one), ', ')
        + (size(order.overdue) > 10 ? ' and more' : '')
        : ' would exceed its credit limit by ' + show_amount(order.excess, order.currency))
      missing: "order.overdue.transformList(i, one, i < 10, one)"
      owner: accounts-receivable
      choices:
        Deliver it all the same: {to: credit_granted}
        Ask again: {retry: true}
        Cancel the order: {command: order.cancel, ask: reason}
    on:
      # It stays here while it asks, so that the hold keeps its age and assignee.
      customer.credit_changed: {call: [check_credit]}
      customer.ready:
        - {when: "default(data.ids.erp, '') == ''", to: customer_hold}
        - when: "size(default(data.overdue, [])) > 0 || default(data.excess, 0) > 0"
          set: {customer_id: "data.ids.erp", overdue: "default(data.overdue, [])", excess: "default(data.excess, 0)"}
        - {set: {customer_id: "data.ids.erp"}, to: availability}
      retry: {to: customer}
    every:
      1d: {call: [check_credit]}

  credit_granted:
    call: [use_credit]
    always:
      - to: availability

  availability:
    call: [reserve_stock]
    on:
      reserve_stock.ok:
        - when: "result.status == 'reserved'"
          to: tax_check
        - to: backorder

  backorder:
    hold:
      cause: "'Out of stock'"
      reason: "'the warehouse cannot reserve every line of ' + entity.key"
      missing: "default(steps.reserve_stock.missing, [])"
      owner: supply-planning
      choices:
        Reserve again: {retry: true}
        Cancel the order: {command: order.cancel, ask: reason}
    on:
      retry: {to: availability}
    after:
      4h: {to: availability}

  tax_check:
    always:
      - when: "order.lines.all(line, has(line.tax_class) && line.tax_class != null && line.tax_class != '')"
        to: tax
      - to: tax_class_missing

  tax_class_missing:
    hold:
      reason: "'tax class missing on ' + join(order.lines.filter(line, default(line.tax_class, '') == '').map(line, line.sku), ', ')"
      cause: reason      # orders that lack it for the same items are decided together
      missing: "order.lines.filter(line, default(line.tax_class, '') == '').map(line, 'tax_class of ' + line.sku)"
      owner: tax-desk
      fix:
        "lines[].tax_class":
          label: Tax class
          of: "item.sku"
          where: "default(item.tax_class, '') == ''"
          choices: {P0000000: Goods, FR020100: Shipping, NT: Not taxable}
      choices:
        Save and continue: {retry: true}
        Cancel the order: {command: order.cancel, ask: reason}
    on:
      order.amended:
        set: {lines: "default(data.lines, order.lines)"}
        to: tax_check
      retry: {to: tax_check}

  tax:
    call: [calculate_tax]
    on:
      calculate_tax.ok: {to: booking}
      calculate_tax.failed: {to: tax_hold}

  tax_hold:
    hold:
      cause: "'Tax calculation failed'"
      reason: "'the tax engine refused ' + entity.key"
      owner: tax-desk
      fix:
        "lines[].tax_class":
          label: Tax class
          of: "item.sku"
          choices: {P0000000: Goods, FR020100: Shipping, NT: Not taxable}
      choices:
        Save and try again: {retry: true}
        Cancel the order: {command: order.cancel, ask: reason}
    on:
      order.amended:
        set: {lines: "default(data.lines, order.lines)"}
        to: tax_check
      retry: {to: tax_check}

  booking:
    call: [create_sales_order]
    on:
      create_sales_order.ok: {to: fulfilment}

  fulfilment:
    waits_for: [shipment.confirmed]
    call: [report_booked, request_shipment]
    on:
      shipment.confirmed:
        set:
          shipment_id: "data.shipment_id"
          carrier: "data.carrier"
          tracking_number: "data.tracking_number"
        to: invoicing
      order.cancel:
        when: "has(steps.request_shipment)"
        set: {cancel_reason: "default(data.reason, 'cancelled by the customer')"}
        to: stopping

  # The goods may have left before the warehouse has said so. So nothing is undone until it has stopped them; to recall them again is harmless.
  stopping:
    call: [stop_shipment]
    on:
      stop_shipment.ok: {undo: "order.cancel_reason", to: cancelling}
      stop_shipment.failed: {when: "error.detail.startsWith('already_shipped')", to: leaving}

  # It was too late: the order is invoiced, and then becomes a return.
  leaving:
    waits_for: [shipment.confirmed]
    on:
      shipment.confirmed:
        set: {shipment_id: "data.shipment_id", carrier: "data.carrier", tracking_number: "data.tracking_number"}
        to: invoicing

  invoicing:
    set: {shipped_on: "default(order.shipped_on, date(now))"}
    call: [create_invoice]
    on:
      create_invoice.ok: {to: closing}
      order.cancel: {set: {cancel_reason: "default(data.reason, 'cancelled by the customer')"}}

  closing:
    call: [report_shipped, notify_customer, open_support_context, commit_tax]
    on:
      order.cancel: {set: {cancel_reason: "default(data.reason, 'cancelled by the customer')"}}
      settled:
        - {when: "has(order.cancel_reason)", call: [open_invoice], to: returning}
        - {call: [open_invoice], to: invoiced}

  # The invoice is an entity of its own, with its payments, reminders and disputes. It says when nothing is open any more.
  invoiced:
    waits_for: [invoice.settled, order.cancel]
    on:
      invoice.settled:
        - {when: "data.status == 'paid'", set: {invoice_status: "data.status"}, to: paid}
        - {set: {invoice_status: "data.status"}, to: completed}
      order.cancel: {set: {cancel_reason: "default(data.reason, 'cancelled by the customer')"}, to: returning}

  # What was shipped cannot be undone: the goods come back, then the invoice is credited and what was paid is paid back.
  returning:
    hold:
      cause: "'Cancelled after shipping'"
      reason: "'order ' + entity.key + ' was cancelled after it was shipped: ' + order.cancel_reason"
      missing: "['the goods of shipment ' + order.shipment_id]"
      owner: logistics
      choices:
        The goods are back:
          to: crediting
          confirm:
            amount: money(with_tax(order.amount, order.tax_amount, order.currency), order.currency)
            text: "'What is left of invoice ' + order.invoice_number + ' over ' + amount + ' will be credited to ' + order.account_name + ', and paid back if it is paid.'"
        The customer keeps them: {to: invoiced}
    on:
      retry: {to: returning}

  crediting:
    call: [credit_invoice]
    waits_for: [invoice.settled]
    on:
      invoice.settled:
        - when: "data.status != 'paid'"
          set: {invoice_status: "data.status"}
          to: reporting_return
        - {}                                                 # it was paid meanwhile

  reporting_return:
    call: [report_cancelled]
    on:
      report_cancelled.ok: {to: returned}

  paid:
    always:
      - to: completed

  completed: {end: completed}

  cancelling:
    on:
      compensated: {to: cancelled}

  cancelled: {end: cancelled}

  returned: {end: cancelled}

anywhere:
  order.amended:
    except: [fulfilment, stopping, leaving, invoicing, closing, invoiced, returning, crediting, reporting_return, cancelling]
    set:
      lines: "default(data.lines, order.lines)"
      billing: "default(data.billing, order.billing)"
      shipping: "default(data.shipping, order.shipping)"
  order.cancel:
    except: [stopping, leaving, invoicing, closing, returning, crediting, reporting_return, cancelling]
    set: {cancel_reason: "default(data.reason, 'cancelled by the customer')"}
    undo: "order.cancel_reason"
    to: cancelling

milestones:
  booked: {reached_in: [fulfilment], within: 4h, escalate: [escalate_late]}
  shipped: {reached_in: [invoicing], within: 3d, escalate: [escalate_late]}
  invoiced: {reached_in: [closing], counts: Orders invoiced}
  cash: {reached_in: [paid], counts: Orders paid}

# An order counts from the day on which it is shipped, with its tax.
close:
  when: has(order.shipment_id)
  day: default(order.shipped_on, null)
  interface: "'warehouse'"
  currency: order.currency
  total: with_tax(order.amount, order.tax_amount, order.currency)
  parts:
    invoiced: "has(order.invoice_number) ? with_tax(order.amount, order.tax_amount, order.currency) : 0"
    unbilled: "has(order.invoice_number) ? 0 : with_tax(order.amount, order.tax_amount, order.currency)"
  open_items: {unbilled: Unbilled shipments}
  unsettled:
    invoicing: {with: erp, why: it is shipped and not invoiced}
