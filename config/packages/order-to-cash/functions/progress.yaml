# How far an order has come, and what it needs next.

functions:
  # If nobody tracks shipping, an order counts as shipped at once.
  is_shipped:
    takes: {order: order_progress}
    returns: bool
    is: >-
      order.delivered || order.left_warehouse || default(order.report.shipped, false)
      || (is_called_off(order) ? default(order.report.incomplete, false) : !has(order.report.shipped) && order.shipment_id == null)
    examples:
      - {order: {delivered: false, left_warehouse: false, report: {shipped: false}}, is: false}
      - {order: {delivered: false, left_warehouse: true, report: {shipped: false}}, is: true}

  is_called_off:
    takes: {order: order_progress}
    returns: bool
    is: "default(order.report.cancelled, false) || has(order.cancel_reason)"
    examples:
      - {order: {report: {}, cancel_reason: Ordered twice}, is: true}

  # Cancelled before money or goods have moved.
  is_withdrawn:
    takes: {order: order_progress}
    returns: bool
    is: "is_called_off(order) && size(default(order.report.payments, [])) == 0 && !is_shipped(order)"
    examples:
      - {order: {delivered: false, left_warehouse: false, report: {cancelled: true}}, is: true}
      - {order: {report: {cancelled: true, payments: [{id: a}]}}, is: false}

  can_book_again:
    takes: {order: order_progress}
    returns: bool
    is: "order.invoice == null && order.shipment_id == null && !order.delivered && !order.left_warehouse"

  needs_shipment:
    takes: {order: order_progress}
    returns: bool
    is: >-
      can_book_again(order) && !order.called_off && !default(order.report.shipped, false) && order.sale.lines.exists(line, has(line.sku))

  needs_delivery:
    takes: {order: order_progress}
    returns: bool
    is: "order.sales_order_id != null && order.shipped && !order.delivered"

  lacks_refund:
    takes: {report: order_report, refunded: map}
    returns: bool
    let:
      amounts: "refunds_by_id(report)"
    is: "refunded.exists(id, default(amounts[id], 0) < refunded[id])"
    examples:
      - {report: {refunds: [{id: a, amount: 3 EUR}]}, refunded: {a: {amount: 5, currency: EUR}}, is: true}

  # Says how the report contradicts what is booked; empty if it does not.
  find_change:
    takes: {order: order_progress}
    returns: text
    is: >-
      size(order.refunded) > 0 && lacks_refund(order.report, order.refunded) ? 'has lost a refund that is booked, or a part of one'
      : order.called_off ? '' : order.cancelled ? 'was reopened after its invoice was credited'
      : order.digest != order_digest(order.report.order) ? 'was edited, and has ' + order.report.order.total + ' instead of ' + order.sale.total : ''
    examples:
      - {order: {refunded: {}, called_off: false, cancelled: true}, is: was reopened after its invoice was credited}

  # What may have moved goods besides the delivery; empty if nothing has. It differs after each further refund, which may be a return.
  stock_news:
    takes: {order: order_progress}
    returns: text
    is: >-
      order.sales_order == null || !order.shipped ? '' : order.sales_order_id == null ? 'shipped after its cancellation'
      : default(order.report.incomplete, false) ? string(size(order.refunded)) + ' refunds'
      : order.cancelled && order.sale.lines.exists(line, has(line.sku)) ? 'cancelled' : ''

  # True if the system that an order's key names and the ERP are both among the systems of a sync.
  joins_sync:
    takes: {key: text, systems: [text]}
    returns: bool
    is: "system_for('receivables') in systems && key.split('-')[0] in systems"

  # The id under which the customer sync knows a customer; empty for a guest. A CRM's companies are synced, and its contacts are not.
  record_id:
    takes: {customer: party}
    returns: text
    is: "regex.replace(default(customer.id, ''), '^company-|^contact-.*', '')"
    examples:
      - {customer: {id: company-7}, is: "7"}
      - {customer: {id: contact-7}, is: ""}
      - {customer: {name: Ada}, is: ""}

  # True for half an hour if the ERP refuses an order over a SKU that the item sync may still bring.
  awaits_items:
    takes: {key: text, order: order_progress, refusal: text, at: time}
    returns: bool
    is: >-
      joins_sync(key, systems_of('item-sync')) && (!has(order.items_since) || at < timestamp(order.items_since) + duration('30m'))
      && order.sale.lines.exists(line, has(line.sku) && refusal.contains(line.sku))

  order_rests:
    takes: {state: text}
    returns: bool
    is: >-
      state in ['awaiting_shipment', 'awaiting_payment', 'awaiting_refund', 'not_refunded', 'paid', 'reversed',
      'awaiting_customer', 'customer_missing', 'awaiting_items']

  order_asks:
    takes: {state: text}
    returns: bool
    is: "state in ['stopped_before', 'changed_late', 'undelivered', 'incomplete', 'returning']"
