# Rules of the processes.

expressions:
  add_lines(order): "money(sum(order.lines.map(line, line.net + default(line.tax, 0))), order.total.currency)"

  # Says how an order disagrees with itself; empty if it does not.
  find_imbalance(order): >-
    size(order.lines) == 0 ? 'it has no lines' : order.total < 0 ? 'its total is negative'
    : add_lines(order) != order.total ? 'its lines add up to ' + add_lines(order) + ', and its total is ' + order.total
    : order.lines.exists(line, has(line.tax) != has(order.tax) || has(line.tax_rate) != has(order.tax)) ? 'only a part of it has tax'
    : has(order.tax) && sum(order.lines.map(line, line.tax)) != order.tax
      ? 'the tax of its lines is ' + sum(order.lines.map(line, line.tax)) + ', and its own is ' + order.tax : ''

  # Differs if an order was edited. A shop may divide the same total among its lines differently later.
  order_digest(order): "sha256('' + order.total + string(order.lines.map(line, [default(line.sku, ''), round(line.quantity, 6)])))"

  with_tax(order, taxes): >-
    cel.bind(tax, sum(taxes.map(one, one.tax)),
      merge(order, {'lines': order.lines.transformList(i, line, merge(line, taxes[i])), 'tax': tax, 'total': order.total + tax}))

  # The same for a guest and for the account that they open later. A company's email address is only a contact's.
  debtor_key(source, customer): >-
    sha256(coalesce(default(customer.company, false) ? null : or_null(default(customer.email, null)),
      has(customer.id) ? source + ' ' + customer.id : null,
      customer.name + ' ' + default(customer.address.postal_code, '')).lower()).substring(0, 16)

  parties(order): "[order.customer, default(order.ship_to, null)]"

  addresses(order): "[default(order.customer.address, null), default(order.ship_to, null)]"

  is_news(report, known): "merge(report, {'changed_at': ''}) != merge(known, {'changed_at': ''})"

  new_payments(report, told): "default(report.payments, []).filter(one, !(one.id + ' ' + one.amount in told))"

  refunds_by_id(report): "index_by(default(report.refunds, []), 'id').transformMap(id, same, sum(same.map(one, one.amount)))"

  # A refund grows if it is paid in parts. Only the growth is new, and its tax is not known.
  new_refunds(report, refunded): >-
    cel.bind(amounts, refunds_by_id(report), cel.bind(by_id, index_by(default(report.refunds, []), 'id'),
    distinct(default(report.refunds, []).map(one, one.id)).map(id, amounts[id] > default(refunded[id], 0),
      merge(by_id[id][0], id in refunded || size(by_id[id]) > 1 ? {'amount': amounts[id] - default(refunded[id], 0), 'parts': []} : {}))))

  # From here to `stock_news`, `order` is the process's fields. If nobody tracks shipping, an order counts as shipped at once.
  is_shipped(order): >-
    order.delivered || order.left_warehouse || default(order.report.shipped, false)
    || (is_called_off(order) ? default(order.report.incomplete, false) : !has(order.report.shipped) && order.shipment_id == null)

  is_called_off(order): "default(order.report.cancelled, false) || has(order.cancel_reason)"

  # Cancelled before money or goods have moved.
  is_withdrawn(order): "is_called_off(order) && size(default(order.report.payments, [])) == 0 && !is_shipped(order)"

  can_book_again(order): "order.invoice == null && order.shipment_id == null && !order.delivered && !order.left_warehouse"

  needs_shipment(order): >-
    can_book_again(order) && !order.called_off && !default(order.report.shipped, false) && order.sale.lines.exists(line, has(line.sku))

  needs_delivery(order): "order.sales_order_id != null && order.shipped && !order.delivered"

  # Says how the report contradicts what is booked; empty if it does not.
  find_change(order): >-
    cel.bind(amounts, refunds_by_id(order.report), order.refunded.exists(id, default(amounts[id], 0) < order.refunded[id]))
      ? 'has lost a refund that is booked, or a part of one'
    : order.called_off ? '' : order.cancelled ? 'was reopened after its invoice was credited'
    : order.digest != order_digest(order.report.order) ? 'was edited, and has ' + order.report.order.total + ' instead of ' + order.sale.total : ''

  # What may have moved goods besides the delivery; empty if nothing has. It differs after each further refund, which may be a return.
  stock_news(order): >-
    order.sales_order == null || !order.shipped ? '' : order.sales_order_id == null ? 'shipped after its cancellation'
    : default(order.report.incomplete, false) ? string(size(order.refunded)) + ' refunds'
    : order.cancelled && order.sale.lines.exists(line, has(line.sku)) ? 'cancelled' : ''

  # The invoices that were found, in the order in which a payment names them.
  as_named(found, numbers): "distinct(flatten(numbers.map(number, found.filter(one, one.number.upper() == number.upper()))) + found)"

  # The words that tell a name from others, as a bank writes them too.
  name_words(name): >-
    regex.extractAll(name.lower().replace('ä', 'ae').replace('ö', 'oe').replace('ü', 'ue').replace('ß', 'ss'), '[a-z0-9]{3,}')
    .filter(word, !(word in ['gmbh', 'ltd', 'inc', 'llc', 'limited', 'and', 'und', 'the']))

  # The invoices that a transfer may name by mistake: neither their amounts nor their customers' names fit it.
  doubtful_invoices(payment): >-
    payment.channel != 'transfer' || sum(payment.found.map(one, one.open.amount)) == payment.rest.amount ? []
    : cel.bind(payer, name_words(payment.payer), payment.found.filter(one, one.open != payment.rest
      && cel.bind(customer, name_words(default(one.customer, '')), size(payer) > 0 && size(customer) > 0 && !customer.exists(word, word in payer))))

  all_but_first(list): "list.transformList(i, one, i > 0, one)"

  order_rests(state): "state in ['awaiting_shipment', 'awaiting_payment', 'awaiting_refund', 'not_refunded', 'paid', 'reversed']"
  order_asks(state): "state in ['stopped_before', 'changed_late', 'undelivered', 'incomplete', 'returning']"
  invoice_rests(state): "state in ['new', 'refund_due', 'no_link', 'open', 'overdue', 'unpaid', 'settled']"
  payment_rests(state): >-
    state in ['expecting', 'unapplied', 'applied', 'contested', 'awaiting_credit', 'uncovered', 'awaiting_refund', 'not_paid_back', 'paid_out']
