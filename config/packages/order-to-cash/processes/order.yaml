# An order of a shop or CRM: it is booked, taxed, delivered and invoiced, and follows its payments, refunds and cancellation.
#
# Its system reports all that it knows whenever something changes. `deciding` compares that with what is done, and takes the next step.

process: order
version: 2
title: Order
owner: {team: order-management, escalate: "#order-desk"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
initial: new
amount: {field: total}
fields:
  number: {type: text, search: true}
  customer: {type: text, search: true}
  total: money
  sale: order                  # as it is booked
  report: order_report         # the newest
  digest: text                 # of the report that `sale` was made of
  reference: text              # in the other systems; an order that is booked again gets a new one
  bookings: number
  customer_id: text            # in the ERP
  known_id: text               # the same, as the customer sync says
  items_since: text            # when it began to wait for the item sync
  hook_reason: text            # why it is held or left out
  released: text               # the digest of the order that a person has released
  taxed: bool                  # by the tax engine
  sales_order_id: text
  sales_order: {type: text, search: true}
  shipment_id: text            # in the warehouse system
  stopped_id: text             # a shipment that was stopped
  left_warehouse: bool         # as the warehouse system says
  shipped: bool                # as anybody says
  shipped_on: date
  delivered: bool              # the goods are out of the ERP's stock, or a person sees to that
  stock_trouble: text          # why the ERP has refused the delivery
  stock_checked: text          # the returns and cancellation that a person has booked
  invoice: {type: text, search: true}
  invoice_id: text
  invoice_status: text         # open, paid, credited or cancelled
  paid: payment                # the shop's payment that is passed on now
  told: [text]                 # the shop's payments that are passed on
  refunded: map                # what is passed on of each of its refunds
  called_off: bool             # the report or a person says that it is cancelled
  cancel_reason: text          # that person's
  cancelled: bool              # the cancellation is carried out
  trouble: text

personal:
  of: "'debtor/' + debtor_key(entity.key.split('-')[0], order.sale.customer)"
  fields: [customer, sale.customer.name, sale.customer.email, sale.customer.tax_id, sale.customer.address, sale.ship_to]
  also: [report.order.customer, report.order.ship_to, report.refunds.reason, cancel_reason, trouble, hook_reason,
         sale.extra, sale.lines.extra, report.order.extra, report.order.lines.extra]
  erase_in: [paid, reversed, withdrawn, skipped]

messages:
  order.reported: {is: event, starts: true, data: order_report, revision: data.changed_at, out_of_turn: hold}
  order.cancel: {is: command, data: {reason: text}}
  order.recheck: {is: command, data: {reason?: text}}
  order.shipped: {is: event, out_of_turn: ignore}
  customer.lookup: {is: event, data: {record: text, id: text}, out_of_turn: ignore}
  debtor.found: {is: event, data: {id: text}}
  debtor.refused: {is: event, data: {why: text}}
  payment.booked: {is: event, out_of_turn: ignore}
  invoice.status_changed: {is: event, data: {status: text}, out_of_turn: ignore}

head:
  Customer: order.customer
  Total: order.total
  Sales order: order.sales_order
  Invoice: "'invoice/' + to_key(order.invoice)"

page:
  number: order.number
  status: "entity.status == 'awaiting_refund' ? 'being credited' : null"
  party: order.customer
  total: order.total
  summary: >-
    has(order.cancel_reason) && !default(order.report.cancelled, false) ? 'It is cancelled here, and not yet in the system that it came from.'
    : entity.status in ['skipped', 'left_out'] ? 'It is left out: ' + order.hook_reason
    : entity.status == 'awaiting_customer' ? 'Waiting for the customer sync to bring its customer to the ERP.'
    : entity.status == 'awaiting_items' ? 'Waiting for the item sync to bring its items to the ERP.'
    : entity.status == 'awaiting_shipment' ? 'Waiting for its shipment to be reported.'
    : entity.status == 'awaiting_payment' ? 'Waiting for the payment of its invoice.'
    : entity.status == 'awaiting_refund' ? 'Waiting for the credit note, and for the refund of anything that was paid.'
    : entity.status == 'paid' ? 'To credit or refund it, open its invoice.' : ''
  details:
    Ordered: order.sale.date
    Email: order.sale.customer.email
    Items: "order.sale.lines.map(line, describe_line(line))"
    Tax: order.sale.tax
    Extra fields: "size(default(order.sale.extra, {})) == 0 ? null : describe_extra(order.sale.extra)"
    Foreign currency: >-
      company_currency() in [null, order.total.currency] ? null : order.total.currency + '; the books are kept in ' + default(company_currency(), '')
  systems:
    book_order:
      label: Sales order
      amount: input.order.total
      ours: "result.id == order.sales_order_id && has(order.report.order.tax) ? order.report.order.total : null"
      status: "result.id != order.sales_order_id ? 'cancelled' : null"
    ship_order: {label: Shipment, status: "order.shipped ? 'shipped' : result.id == order.shipment_id ? 'requested' : 'stopped'"}
    issue_invoice: {label: Invoice as issued, amount: result.total, ours: "order.sale.total + (has(order.sale.tax) ? 0 : result.tax)"}
  history:
    order.reported: >-
      'The order was reported with ' + data.order.total + (default(data.cancelled, false) ? ', as cancelled.' : default(data.shipped, false) ? ', as shipped.' : '.')
    order.shipped: "'The warehouse shipped it.'"
    book_order.ok: "system + ' booked sales order ' + result.number + '.'"
    deliver_order.ok: "system + ' took the goods out of stock.'"
    issue_invoice.ok: "system + ' issued invoice ' + result.number + ' for ' + result.total + '.'"
    cancel_order.ok: "system + ' cancelled the sales order.'"
    return_order.ok: "system + ' took the goods back into stock.'"

actions:
  Cancel order:
    when: "order_rests(entity.status) && !order.called_off"
    command: order.cancel
    ask: reason
    confirm:
      amount: order.total
      text: >-
        'Order ' + order.number + ' of ' + order.customer + ' over ' + amount + ' will be cancelled in the ERP'
        + (order.invoice == null ? '' : ', and what is open of invoice ' + order.invoice + ' will be credited')
        + '. That cannot be undone. Nothing is paid back, and the shop or CRM is not told: cancel it there too.'
  Check again: {command: order.recheck}

effects:
  ask_customer_sync:
    send: {to: {process: xref, key: "entity.key.split('-')[0] + ':customer:' + record_id(order.sale.customer)"}, event: xref.passed}
    with:
      event: "'customer.lookup'"
      data: {asker: "entity.kind + '/' + entity.key", record: record_id(order.sale.customer), system: "system_for('receivables')"}
    failure: exception
  ask_debtor:
    send: {to: {process: debtor, key: "debtor_key(entity.key.split('-')[0], order.sale.customer)"}, event: debtor.wanted}
    with: {customer: order.sale.customer, currency: order.total.currency, known_id?: order.known_id}
    failure: exception
  calculate_tax:
    call: tax.calculate_tax
    with: {reference: order.reference, customer_id: order.customer_id, order: order.sale}
    keep: {sale: "with_tax(order.sale, result.lines)", total: order.sale.total, taxed: true}
  commit_tax: {when: order.taxed, call: tax.commit_tax, with: {reference: order.reference}, failure: exception}
  void_tax: {call: tax.void_tax, with: {reference: order.reference}, keep: {taxed: false}, failure: exception}
  book_order:
    call: sales_orders.book_order
    with: {reference: order.reference, customer_id: order.customer_id, order: order.sale}
    keep: {sales_order_id: result.id, sales_order: result.number}
  deliver_order:
    call: sales_orders.deliver_order
    with: {id: order.sales_order_id, reference: order.reference, date: "date(now, company_zone())"}
  cancel_order: {call: sales_orders.cancel_order, with: {id: order.sales_order_id}, keep: {sales_order_id: null}, failure: exception}
  return_order:
    call: sales_orders.return_order
    with: {id: order.sales_order_id, reference: "order.reference + '-return'", date: "date(now, company_zone())"}
    failure: exception
  ship_order: {call: warehouse.ship_order, with: {reference: entity.key, order: order.sale}, keep: {shipment_id: result.id}}
  stop_shipment:
    call: warehouse.stop_shipment
    with: {id: order.shipment_id}
    keep: {stopped_id: order.shipment_id, shipment_id: null, left_warehouse: "order.left_warehouse || !result.stopped"}
    failure: exception
  issue_invoice:
    call: receivables.issue_invoice
    with: {reference: order.reference, customer_id: order.customer_id, date: "date(now, company_zone())", order: order.sale, sales_order_id?: order.sales_order_id}
    keep: {invoice: result.number, invoice_id: result.id, total: result.total, invoice_status: "'open'"}
  open_invoice:
    send: {to: {process: invoice, key: "to_key(order.invoice)"}, event: invoice.issued}
    with:
      id: order.invoice_id
      email?: order.sale.customer.email
      collect: "size(default(order.report.payments, [])) == 0"
      tax_document?: "order.taxed ? order.reference : null"
    failure: exception
  note_order:
    when: "has_role('support')"
    call: support.note_order
    with: {reference: entity.key, customer: order.sale.customer, text: "'Order ' + order.number + ', invoice ' + order.invoice + ', ' + order.total"}
    failure: exception
  pass_payment:
    send: {to: {process: payment, key: "to_key(order.paid.id)"}, event: payment.received}
    with:
      channel: "'shop'"
      payer: order.customer
      text: "'Order ' + order.number"
      date: order.paid.date
      amount: order.paid.amount
      invoices: [order.invoice]
      found: [{id: order.invoice_id, number: order.invoice, open: order.total}]
    failure: exception
  pass_refund:
    send: {to: {process: invoice, key: "to_key(order.invoice)"}, event: invoice.credit_due}
    each: "new_refunds(order.report, order.refunded)"
    with:
      amount: item.amount
      parts: "default(item.parts, [])"
      date: item.date
      reason: "default(item.reason, 'Refund of order ' + order.number)"
      refunded: "!default(item.by_bank, false)"
      payment?: "has(item.payment) ? 'payment/' + to_key(item.payment) : null"
    failure: exception
  credit_rest:
    send: {to: {process: invoice, key: "to_key(order.invoice)"}, event: invoice.credit_due}
    with: {date: "date(now, company_zone())", reason: "'Order ' + order.number + ' was cancelled'", refunded: false}
    failure: exception

states:
  new:
    on:
      order.reported: {set: {report: data, bookings: 0, told: [], refunded: {}, stopped_id: null}, to: checking}

  checking:
    set: {sale: order.report.order, digest: "order_digest(order.sale)", number: order.sale.number, customer: order.sale.customer.name,
          total: order.sale.total, customer_id: null, taxed: false, sales_order_id: null, sales_order: null, shipment_id: null, invoice: null,
          left_warehouse: false, delivered: false, stock_trouble: null, stock_checked: null, cancelled: false}
    always:
      - {when: "is_withdrawn(order)", to: withdrawn}
      - {when: "order.bookings == 0 && or_null(skip_order(order.sale)) != null", set: {hook_reason: skip_order(order.sale)}, to: skipped}
      - {when: "find_imbalance(order.sale) != ''", to: unbalanced}
      - when: "!(has(order.released) && order.released == release_digest(order.sale)) && or_null(hold_order(order.sale)) != null"
        set: {hook_reason: hold_order(order.sale)}
        to: held
      - set: {bookings: "order.bookings + 1", reference: "company_prefix() + entity.key + (order.bookings > 1 ? '-' + string(order.bookings) : '')"}
        to: deciding

  unbalanced:
    hold:
      cause: "'Order does not add up'"
      reason: "'order ' + order.number + ' is not booked: ' + find_imbalance(order.sale)"
      missing: "['a corrected order, or a mapping in its source for what is left out']"
      choices:
        It is booked by hand: {to: booked_by_hand, ask: reason}
    on:
      order.reported: {set: {report: data}, to: checking}

  # The hooks are asked only here, while nothing is booked, so that editing one never takes a booking back.
  held:
    hold:
      cause: "'Order on hold'"
      reason: >-
        'order ' + order.number + ' is on hold: ' + order.hook_reason
        + (is_called_off(order) ? '. It is cancelled, but was paid or shipped: release it, and it is invoiced and credited' : '')
      choices:
        Release it: {to: releasing, ask: reason}
        Check again: {retry: true}
        Cancel the order: {command: order.cancel, ask: reason}
        It is booked by hand: {to: booked_by_hand, ask: reason}
    on:
      retry: {to: checking}
      order.cancel: {set: {cancel_reason: data.reason}, to: checking}
      order.reported: {when: "is_news(data, order.report)", set: {report: data}, to: checking}

  releasing:
    always:
      - {set: {released: release_digest(order.sale)}, to: checking}

  skipped:
    on:
      order.reported: {set: {report: data}, to: checking}
      order.recheck: {to: checking}
    after:
      400d: {to: left_out}

  # Questions about stock come after the money, so that no payment or refund waits for them.
  deciding:
    set: {called_off: "is_called_off(order)", shipped: "is_shipped(order)",
          shipped_on: "order.shipped ? default(order.shipped_on, date(now, company_zone())) : null"}
    always:
      - {when: "order.called_off && order.shipment_id != null && !order.left_warehouse", to: stopping}
      - {when: "order.invoice == null && is_withdrawn(order)", to: unbooking}
      - {when: "can_book_again(order) && find_change(order) != ''", to: unbooking}
      - {when: "!can_book_again(order) && find_change(order) != ''", to: changed_late}
      - {when: "can_book_again(order) && addresses(order.report.order) != addresses(order.sale)", to: unbooking}
      - when: "order.customer_id == null && joins_sync(entity.key, systems_of('customer-sync')) && record_id(order.sale.customer) != ''"
        to: awaiting_customer
      - {when: "order.customer_id == null && default(order.known_id, '') != ''", to: without_sync}
      - {when: "order.customer_id == null", to: identifying}
      - {when: "has_role('tax') && order.invoice == null && !has(order.sale.tax)", to: taxing}
      - {when: "has_role('sales_orders') && order.invoice == null && order.sales_order == null", to: booking}
      - {when: "has_role('warehouse') && needs_shipment(order) && order.stopped_id == null", to: dispatching}
      - {when: "has_role('warehouse') && needs_shipment(order)", to: stopped_before}
      - {when: "needs_delivery(order) && default(order.report.incomplete, false)", set: {delivered: true, stock_checked: "''"}, to: deciding}
      - {when: "needs_delivery(order) && order.stock_trouble == null", to: delivering}
      - {when: "order.invoice == null && (order.shipped || size(default(order.report.payments, [])) > 0)", to: invoicing}
      - {when: "order.invoice == null", to: awaiting_shipment}
      - {when: "size(new_payments(order.report, order.told)) > 0", to: paying}
      - {when: "size(new_refunds(order.report, order.refunded)) > 0", call: [pass_refund], to: refunded}
      - {when: "order.called_off && !order.cancelled", set: {cancelled: true}, call: [credit_rest], to: deciding}
      - {when: "order.cancelled && order.sales_order_id != null && !order.shipped", to: closing_order}
      - {when: "needs_delivery(order)", to: undelivered}
      - {when: "has_role('sales_orders.return_order') && stock_news(order) == 'cancelled' && order.stock_checked == null", to: returning}
      - {when: "!(stock_news(order) in ['', order.stock_checked])", to: incomplete}
      - {when: "order.invoice_status in ['credited', 'cancelled'] || order.cancelled && order.total == 0", to: reversed}
      - {when: order.cancelled, to: awaiting_refund}
      - {when: "order.invoice_status == 'open'", to: awaiting_payment}
      - {when: order.shipped, to: paid}
      - to: awaiting_shipment

  # Only the sync creates a customer that it keeps, or the ERP could get one from each.
  awaiting_customer:
    call: [ask_customer_sync]
    after:
      1h: {to: customer_missing}

  customer_missing:
    hold:
      cause: "'Customer not synced'"
      reason: "'order ' + order.number + ' is not booked, because the customer sync has not brought ' + order.customer + ' to the ERP'"
      missing: "['the first sync of customers, or a decision about this one']"
      choices:
        Keep waiting: {to: deciding}
        Book it without the sync: {to: without_sync, ask: reason}

  without_sync:
    always:
      - {set: {known_id: null}, to: identifying}

  awaiting_items:
    set: {items_since: "default(order.items_since, now)"}
    after:
      1m: {to: deciding}

  identifying:
    call: [ask_debtor]
    waits_for: [debtor.found, debtor.refused]
    on:
      debtor.found: {set: {customer_id: data.id}, to: deciding}
      debtor.refused: {set: {trouble: "'the ERP has refused its customer: ' + data.why"}, to: refused}

  taxing:
    call: [calculate_tax]
    on:
      calculate_tax.ok: {to: deciding}
      calculate_tax.failed: {set: {trouble: "'the tax engine has refused it: ' + error.detail"}, to: refused}

  booking:
    call: [book_order]
    on:
      book_order.ok: {to: deciding}
      book_order.failed:
        - {when: "awaits_items(entity.key, order, error.detail, now)", to: awaiting_items}
        - {set: {trouble: "'the ERP has refused it: ' + error.detail"}, to: refused}

  dispatching:
    call: [ship_order]
    on:
      ship_order.ok: {to: deciding}
      ship_order.failed: {set: {trouble: "'the warehouse has refused it: ' + error.detail"}, to: refused}

  # A correction or cancellation in the shop ends this too.
  refused:
    hold:
      cause: "order.trouble.replace('refused it:', 'refused the order:').split(':')[0]"
      reason: "'order ' + order.number + ' has no invoice, because ' + order.trouble"
      choices:
        Try again: {retry: true}
        It is booked by hand: {to: booked_by_hand, ask: reason}
    on:
      retry: {to: retrying}
      order.reported: {when: "is_news(data, order.report)", set: {report: data}, to: retrying}

  # The ERP may have refused it because its customer was merged into another meanwhile, or because of an extra field.
  retrying:
    set: {customer_id: "order.invoice == null ? null : order.customer_id", sale: "with_extra(order.sale, order.report.order)"}
    always:
      - {when: "can_book_again(order) && parties(order.report.order) != parties(order.sale)", to: unbooking}
      - to: deciding

  # The warehouse knows an order by its key, and would answer with the shipment that it has stopped.
  stopped_before:
    hold:
      cause: "'Stopped shipment to release'"
      reason: "'order ' + order.number + ' was reopened: release its shipment ' + order.stopped_id + ' in the warehouse, or enter it again'"
      owner: logistics
      choices:
        It is released: {retry: true}
    on:
      retry: {set: {shipment_id: order.stopped_id}, to: deciding}

  delivering:
    call: [deliver_order]
    on:
      deliver_order.ok: {set: {delivered: true}, to: deciding}
      deliver_order.failed: {set: {stock_trouble: error.detail}, to: deciding}

  undelivered:
    hold:
      cause: "'Delivery refused by the ERP'"
      reason: "'order ' + order.number + ' is shipped, and the ERP has refused to deliver ' + order.sales_order + ': ' + order.stock_trouble"
      owner: logistics
      choices:
        Try again: {retry: true}
        It is booked by hand: {to: stock_booked, ask: reason}
    on:
      retry: {set: {stock_trouble: null}, to: deciding}

  incomplete:
    hold:
      cause: "'Stock to correct'"
      reason: "'goods of order ' + order.number + ' were left out, cancelled or sent back: book the stock for sales order ' + order.sales_order + ' in the ERP'"
      owner: logistics
      choices:
        It is booked: {to: stock_booked}

  stock_booked:
    always:
      - {set: {delivered: true, stock_checked: "stock_news(order)"}, to: deciding}

  invoicing:
    call: [issue_invoice]
    on:
      issue_invoice.ok:
        - when: "has(order.sale.tax) ? result.total == order.sale.total && result.tax == order.sale.tax : result.total - result.tax == order.sale.total"
          to: invoiced
        - to: misbooked
      issue_invoice.failed:
        - {when: "awaits_items(entity.key, order, error.detail, now)", to: awaiting_items}
        - {set: {trouble: "'the ERP has refused the invoice: ' + error.detail"}, to: refused}

  misbooked:
    hold:
      cause: "'Invoice differs from its order'"
      reason: "'invoice ' + order.invoice + ' differs from order ' + order.number + ' in its total or tax: correct it to ' + order.sale.total"
      owner: accounts-receivable
      choices:
        It is corrected in the ERP: {to: invoiced, ask: reason}

  invoiced:
    call: [open_invoice, commit_tax, note_order]
    always:
      - to: deciding

  # A refund or a cancellation needs the payment to be in the books first.
  paying:
    set: {paid: "new_payments(order.report, order.told)[0]", told: "order.told + [order.paid.id + ' ' + order.paid.amount]"}
    call: [pass_payment]
    waits_for: [payment.booked]
    on:
      payment.booked: {to: deciding}
      pass_payment.ok: [{when: "result.verdict == 'ignored'", to: deciding}, {}]      # it has ended, and opens an exception itself

  refunded:
    always:
      - {set: {refunded: "refunds_by_id(order.report)"}, to: deciding}

  changed_late:
    hold:
      cause: "'Order changed after booking'"
      reason: "'order ' + order.number + ' ' + find_change(order) + ': book the difference in the ERP, and tell the warehouse'"
      choices:
        The difference is booked by hand: {to: change_booked, ask: reason}

  change_booked:
    set:
      digest: "order_digest(order.report.order)"
      cancelled: "order.cancelled && order.called_off"
      refunded: "refunds_by_id(order.report).transformMap(id, amount, id in order.refunded, math.least(amount, order.refunded[id]))"
    always:
      - to: deciding

  stopping:
    call: [stop_shipment]
    on:
      stop_shipment.ok: {to: deciding}

  # Takes back an order that has no invoice, and begins again with its newest report.
  unbooking:
    always:
      - {when: "order.sales_order_id != null", to: closing_order}
      - {when: order.taxed, to: voiding_tax}
      - to: checking

  closing_order:
    call: [cancel_order]
    on:
      cancel_order.ok:
        - {when: order.cancelled, to: deciding}
        - to: unbooking

  voiding_tax:
    call: [void_tax]
    on:
      void_tax.ok: {to: unbooking}

  returning:
    hold:
      cause: "'Cancelled after shipping'"
      reason: "'order ' + order.number + ' was cancelled after it was shipped: do its goods come back?'"
      owner: logistics
      choices:
        The goods are back: {to: restocking}
        They do not come back: {to: stock_booked}

  restocking:
    call: [return_order]
    on:
      return_order.ok: {to: stock_booked}

  awaiting_shipment: {waits_for: [order.reported, order.shipped]}
  awaiting_payment: {waits_for: [order.reported, invoice.status_changed]}

  awaiting_refund:
    after:
      3d: {to: not_refunded}

  not_refunded:
    hold:
      cause: "'Cancelled without a refund'"
      reason: "'order ' + order.number + ' is cancelled, and invoice ' + order.invoice + ' is not credited in full: refund it in the shop, or credit it'"
      owner: accounts-receivable
      choices:
        We keep the money: {to: completed, ask: reason}

  # Refunds and returns come late. One that comes after the end opens an exception.
  paid:
    after:
      400d: {to: completed}
  reversed:
    after:
      400d: {to: cancelled}
  withdrawn:
    on:
      order.reported: {set: {report: data}, to: checking}
    after:
      400d: {to: cancelled}

  completed: {end: completed, reopen: {order.reported: paid, invoice.status_changed: paid}}
  booked_by_hand: {end: completed}
  cancelled: {end: cancelled}
  left_out: {end: cancelled, reopen: {order.reported: skipped}}

# An order that waits decides again. One that is busy notes the news for its next decision, and a question stays open unless its report changes.
anywhere:
  order.cancel: {when: "order_rests(entity.status) && !order.called_off", set: {cancel_reason: data.reason}, to: deciding}
  order.reported:
    - {when: "order_rests(entity.status) || order_asks(entity.status) && is_news(data, order.report)", set: {report: data}, to: deciding}
    - {set: {report: data}}
  customer.lookup:
    when: "entity.status in ['awaiting_customer', 'customer_missing'] && data.record == record_id(order.sale.customer)"
    set: {known_id: data.id}
    to: identifying
  order.shipped:
    - {when: "order_rests(entity.status)", set: {left_warehouse: true}, to: deciding}
    - {set: {left_warehouse: true}}
  invoice.status_changed:
    - {when: "order_rests(entity.status)", set: {invoice_status: data.status}, to: deciding}
    - {set: {invoice_status: data.status}}

milestones:
  booked: {reached_in: [awaiting_shipment, invoiced, withdrawn, skipped, booked_by_hand], within: 4h}
  invoiced: {reached_in: [invoiced], counts: Orders invoiced}
  paid: {reached_in: [paid], counts: Orders paid}
goal: paid

# An order counts from the day on which its shipment is reported, even if it cannot be booked.
# One that is on hold counts at once, and so does one that is still `new` because a hook has failed.
close:
  company: company_name()
  zone: company_zone()
  when: >-
    (default(order.shipped, false) || default(order.left_warehouse, false) || default(order.report.shipped, false)
    || entity.status in ['new', 'held'])
    && (order.invoice != null || !(entity.status in ['withdrawn', 'cancelled']))
  day: default(order.shipped_on, null)
  interface: "'shop'"
  currency: order.total.currency
  total: order.total
  parts:
    invoiced: "order.total * (order.invoice != null ? 1 : 0)"
    booked_by_hand: "order.total * (order.invoice == null && entity.status == 'booked_by_hand' ? 1 : 0)"
    unbilled: "order.total * (order.invoice == null && !(entity.status in ['booked_by_hand', 'held', 'skipped', 'left_out']) ? 1 : 0)"
    on_hold: "order.total * (entity.status == 'held' ? 1 : 0)"
    left_out: "order.total * (entity.status in ['skipped', 'left_out'] ? 1 : 0)"
  open_items: {unbilled: Unbilled shipments, on_hold: Orders on hold}
  unsettled:
    held: {with: erp, why: it waits for its release}
    customer_missing: {with: erp, why: it is shipped and its customer is not synced}
    unbalanced: {with: erp, why: it is shipped and does not add up}
    refused: {with: erp, why: it is shipped and not invoiced}
    misbooked: {with: erp, why: its invoice has another total or tax}
