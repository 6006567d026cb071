# The questions of an order that do not come from the planner, and its sentences.

functions:
  ask:
    takes: {topic: text, cause: text, reason: text}
    returns: plan
    is: {next: "'ask'", topic: topic, cause: cause, reason: reason, postings: "[]"}

  name_team:
    takes: {topic: text}
    returns: text
    is: "topic in ['stock', 'return', 'shipment', 'delivery', 'unshipped'] ? 'logistics' : topic in ['balance', 'customer'] ? 'order-management' : 'accounts-receivable'"

  # The question that is left once all is posted, or null.
  find_question:
    takes: {order: order_progress}
    returns?: plan
    let:
      of_erp: "is_shipped_by_erp(order) ? coalesce(ask_for_delivery(order), ask_for_return(order), null) : null"
    is: >-
      of_erp != null ? of_erp : has_role('sales_orders') && order.shipped && size(list_unnamed_goods(order)) > 0 ? ask_for_stock(order)
      : default(order.stopped_id, null) != null && needs_shipment(order) ? ask_for_release(order.stopped_id) : is_unshipped(order) ? ask_for_shipment(order) : null

  count_sent:
    takes: {order: order_progress}
    returns: number
    is: "sum(flatten(default(order.report.shipments, []).map(one, one.goods)).map(one, one.quantity))"

  # True if its shop has taken back a shipment that is booked, and still has goods to ship.
  is_unshipped:
    takes: {order: order_progress}
    returns: bool
    is: >-
      count_sent(order) < default(order.most_sent, 0) && has(order.report.shipments) && order.invoice != null && !order.called_off
      && !has_left(order, has_role('warehouse')) && !is_shipped_by_erp(order) && !order.summarized

  ask_for_shipment:
    takes: {order: order_progress}
    returns: plan
    is: >-
      ask('unshipped', 'Shipment cancelled by the shop', 'has a shipment that the shop has cancelled. Its invoice and its stock move stay: '
      + 'ship the goods again in the shop, or cancel them there')

  ask_for_balance:
    takes: {order: order_progress}
    returns: plan
    is: >-
      ask('balance', 'Order does not add up', (order.invoice == null ? 'is not booked: ' : 'has a change that is not booked: ')
      + find_imbalance(order.sale) + '. Correct the order, or the mapping in its source')

  ask_for_customer:
    takes: {name: text}
    returns: plan
    is: "ask('customer', 'Customer not synced', 'is not booked, because the customer sync has not brought ' + name + ' to the ERP')"

  # The warehouse knows an order by its key, and would answer with the shipment that it has stopped.
  ask_for_release:
    takes: {shipment: text}
    returns: plan
    is: "ask('shipment', 'Stopped shipment to release', 'was reopened or edited: release its shipment ' + shipment + ' in the warehouse, as it is now')"

  # True if goods were taken off an order that the shop was paid for, and nothing was refunded or exchanged.
  is_unrefunded:
    takes: {order: order_progress}
    returns: bool
    is: >-
      size(default(order.report.withdrawn, [])) > 0 && size(default(order.report.payments, [])) > 0 && size(default(order.report.refunds, [])) == 0
      && size(order.books.filter(one, one.kind in ['invoice', 'credit'])) == 1

  ask_for_refund:
    takes: {invoice: text, is_cancelled: bool}
    returns: plan
    is: >-
      ask('refund', 'Cancelled without a refund', (is_cancelled ? 'is cancelled, and invoice ' + invoice + ' is not credited in full'
      : 'has cancelled goods, and invoice ' + invoice + ' is not credited for them') + ': refund it in the shop, or credit it')

  # The goods without a SKU whose stock nobody has booked yet.
  list_unnamed_goods:
    takes: {order: order_progress}
    returns: [text]
    is: >-
      order.summarized || order.books.exists(one, default(one.fact, '') == 'unnamed goods') ? []
      : order.sale.lines.map(line, has(line.stocked) && !has(line.sku), string(line.quantity) + ' × ' + line.description)

  ask_for_stock:
    takes: {order: order_progress}
    returns: plan
    is:
      next: "'ask'"
      topic: "'stock'"
      cause: "'Goods without a SKU'"
      reason: "'has shipped ' + list_unnamed_goods(order).join(', ') + ' without a SKU: take that out of stock in the ERP, and give it one in the shop'"
      postings: "[{'kind': 'note', 'fact': 'unnamed goods', 'date': order.sale.date, 'amount': order.sale.total * 0}]"

  # A further invoice has the taxes of the new country, so it cannot take back those of the old one.
  is_taxed_elsewhere:
    takes: {order: order_progress}
    returns: bool
    is: >-
      order.plan.next in ['sales_order', 'invoice'] && order.invoice != null && default(order.country, '') != tax_country(order.sale)
      && planned_order(order).lines.exists(line, line.net < 0)

  ask_for_tax:
    takes: {order: order_progress}
    returns: plan
    is:
      next: "'ask'"
      topic: "'change'"
      cause: "'Order changed after booking'"
      reason: >-
        'is invoiced for ' + order.country + ', and now goes to ' + tax_country(order.sale) + ' for ' + order.sale.total
        + ': book the difference and its tax in the ERP'
      postings: "with_postings(order.plan, {'kind': 'edit'}).postings"

  # The first half of the sentence about a refusal. It is also the cause under which the orders wait.
  describe_step:
    takes: {step: text}
    returns: text
    let:
      steps:
        identify: "'the ERP has refused its customer'"
        find_customer: "'the ERP could not be searched for its customer'"
        calculate_tax: "'the tax engine has refused the order'"
        ship_order: "'the warehouse has refused the order'"
        read_deliveries: "'its deliveries cannot be read in the ERP'"
        tell_shop: "'the shop has refused its shipment'"
        search: "'the ERP could not be searched for its documents'"
        sales_order: "'the ERP has refused the order'"
        invoice: "'the ERP has refused the invoice'"
        closing: "'the ERP has refused to close its sales order'"
        reduction: "'the ERP has refused to take goods off its sales order'"
        delivery: "'the ERP has refused the delivery'"
        part_delivery: "'the ERP has refused the delivery'"
    is: "default(steps[step], 'the ERP has refused the return')"

  # A connector says in which of its steps it has stopped, which only an engineer can use.
  without_step:
    takes: {refusal: text}
    returns: text
    is: "regex.replace(refusal, 'step `[^`]*`: ', '')"

  # No system has refused an order for which one of our tables lacks a row.
  describe_refusal:
    takes: {step: text, refusal: text}
    returns: text
    is: "refusal.startsWith('tables/') ? refusal : describe_step(step) + ': ' + refusal"

  describe_wait:
    takes: {state: text, step: text, is_summarized: bool}
    returns: text
    let:
      waits:
        sync: "'Waiting for the customer sync to bring its customer to the ERP.'"
        items: "'Waiting for the item sync to bring its items to the ERP.'"
        awaiting_shipment: "'Waiting for its shipment to be reported.'"
        awaiting_payment: "'Waiting for the payment of its invoice.'"
        awaiting_refund: "'Waiting for the credit note, and for the refund of anything that was paid.'"
        paid: "is_summarized ? 'It is booked in a daily summary. Refund it in the shop.' : 'To credit or refund it, open its invoice.'"
    is: "default(waits[state == 'waiting' ? step : state], '')"
