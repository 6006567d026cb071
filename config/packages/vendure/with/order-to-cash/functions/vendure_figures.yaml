# An order as Vendure itself totals it, for the tie-out. It shares no function with the source's mapping.

functions:
  vendure_stated_money:
    takes: {amount: number, order: vendure_order}
    returns: money
    is: "from_minor(amount, order.currencyCode, int(lookup('vendure', 'decimals', 'value')))"

  # A payment, or a refund of it with a negative `amount`. Stripe's ids begin with `prefix`.
  vendure_stated_payment:
    takes: {record: map, amount: number, prefix: text, method: text, order: vendure_order}
    returns: stated_payment
    let:
      is_of_stripe: "default(record.transactionId, '').startsWith(prefix)"
    is:
      id: "is_of_stripe ? record.transactionId : system_name() + (amount < 0 ? '-refund-' : '-') + record.id"
      at: record.updatedAt
      amount: "vendure_stated_money(amount, order)"
      via: "lookup('vendure_payment_methods', method, 'arrives') == 'shop' ? 'provider' : 'bank'"
      provider: "is_of_stripe ? 'stripe' : null"
      reference: "is_of_stripe ? null : or_null(default(record.transactionId, ''))"
      known_as: "list_provider_names(is_of_stripe ? 'stripe' : method)"

  # A cancellation lowers an order's totals. If the shop had money for it, or all is cancelled, it was sold for what its payments are made out for.
  # Null if the totals still say what was sold.
  vendure_total_before:
    takes: {order: vendure_order, has_money: bool}
    returns?: number
    let:
      valid: "order.payments.map(one, one.state in ['Authorized', 'Settled'], one.amount)"
      # Goods that were added and cancelled again show only in the payments.
      is_lowered: >-
        order.lines.exists(line, line.quantity < line.orderPlacedQuantity) || order.modifications.exists(one, one.priceChange < 0)
        || size(order.modifications) > 0 && sum(valid) > order.totalWithTax
    is: >-
      !(is_lowered && has_money || order.state == 'Cancelled') ? null
      : size(valid) > 0 ? sum(valid) : last([order.totalWithTax] + order.payments.map(one, one.state == 'Cancelled', one.amount))

  # What each line has shipped, and what has been cancelled of that. A fulfilment's `updatedAt` moves on when it is delivered.
  vendure_stated_goods:
    takes: {order: vendure_order}
    returns: list
    let:
      parts: >-
        index_by(flatten(order.fulfillments.map(one, one.state in ['Shipped', 'Delivered'],
        one.lines.map(part, {'line': part.orderLineId, 'quantity': part.quantity, 'at': one.createdAt}))), 'line')
      cancelled: >-
        index_by(flatten(default(order.history.items, []).map(entry, entry.data.lines.map(part, {'line': string(part.orderLineId),
        'at': entry.createdAt}))), 'line')
    is: >-
      order.lines.map(line, cel.bind(own, default(parts[line.id], []),
      {'line': line, 'parts': own, 'sent': sum(own.map(part, part.quantity)), 'lowered_at': last([line.updatedAt] + default(cancelled[line.id], []).map(one, one.at))}))

  vendure_stated_parts:
    takes: {order: vendure_order, lines: list, is_lowered: bool}
    returns: list
    let:
      worth: "flatten(lines.map(one, one.parts.map(part, {'at': part.at, 'amount': part.quantity * one.line.proratedUnitPriceWithTax})))"
      others: "order.totalWithTax - sum(order.lines.map(line, line.proratedLinePriceWithTax))"
      first: "string(math.least(worth.map(part, timestamp(part.at))))"
      back: >-
        lines.map(one, is_lowered && one.sent > one.line.quantity,
        {'at': one.lowered_at, 'amount': (one.line.quantity - one.sent) * one.line.proratedUnitPriceWithTax})
    is: "(worth + back + [{'at': first, 'amount': others}]).map(part, {'at': part.at, 'amount': vendure_stated_money(part.amount, order)})"

  vendure_stated_sale:
    takes: {order: vendure_order}
    returns: stated_sale
    let:
      settled: "order.payments.filter(one, one.state == 'Settled')"
      # Nothing goes back of a payment that is only authorized, although a modification has a refund for it.
      of_edits: "order.modifications.map(one, default(one.refund.id, ''))"
      refunds: >-
        flatten(order.payments.map(one, one.refunds.map(refund, refund.state == 'Settled' && !(one.state == 'Authorized' && refund.id in of_edits),
        merge(refund, {'method': one.method}))))
      payments: >-
        settled.map(one, vendure_stated_payment(one, one.amount, 'pi_', one.method, order))
        + refunds.map(one, vendure_stated_payment(one, -one.total, 're_', one.method, order))
      before: "vendure_total_before(order, size(refunds) > 0 || payments.exists(one, one.via == 'provider'))"
      is_cancelled: "order.state == 'Cancelled'"
      lowered_at: "before == null ? null : parse_time(math.greatest(order.lines.map(line, format_time(timestamp(line.updatedAt), 'epoch_ms'))), 'epoch_ms')"
      # What a refund for cancelled goods leaves of their price is a fee that the shop keeps.
      is_refunded: "before != null && refunds.exists(one, timestamp(one.updatedAt) + duration('1h') >= lowered_at)"
      unrefunded: "before == null || is_cancelled || is_refunded ? 0 : before - sum(refunds.map(one, one.total)) - order.totalWithTax"
      # The shop rounds the price of each piece, and the total of each line anew.
      rounding: "sum(order.lines.map(line, math.greatest(0, line.orderPlacedQuantity - line.quantity)))"
      lines: vendure_stated_goods(order)
      times: "flatten(lines.map(one, one.parts.map(part, format_time(timestamp(part.at), 'epoch_ms'))))"
      is_split: "sum(order.taxSummary.map(row, row.taxTotal)) == order.totalWithTax - order.total"
    is:
      id: "system_name() + '-' + to_key(order.code)"
      number: order.code
      link: "'dashboard/orders/' + order.id"
      customer:
        name: "coalesce(or_null(default(order.billingAddress.company, '')), default(order.customer.firstName, '') + ' ' + default(order.customer.lastName, ''))"
        email?: order.customer.emailAddress
      country: "coalesce(or_null(default(order.shippingAddress.countryCode, '')), or_null(default(order.billingAddress.countryCode, '')), null)"
      placed_at: order.orderPlacedAt
      shipped_at: >-
        size(times) > 0 && lines.all(one, one.sent >= (is_cancelled ? one.line.orderPlacedQuantity : one.line.quantity))
        ? string(parse_time(math.greatest(times), 'epoch_ms')) : null
      cancelled_at: "is_cancelled ? string(lowered_at) : null"
      total: "vendure_stated_money(default(before, order.totalWithTax), order)"
      taxes: >-
        before != null ? null : !is_split ? [{'tax': vendure_stated_money(order.totalWithTax - order.total, order)}]
        : order.taxSummary.map(row, {'rate': row.taxRate, 'tax': vendure_stated_money(row.taxTotal, order)})
      rates: "distinct(order.lines.map(line, line.taxRate) + order.taxSummary.map(row, row.taxRate))"
      parts: >-
        size(times) > 0 && (size(order.fulfillments) > 1 || lines.exists(one, one.sent < one.line.quantity))
        ? vendure_stated_parts(order, lines, before == null) : null
      additions: "order.modifications.map(one, has(one.createdAt), {'at': one.createdAt, 'amount': vendure_stated_money(math.greatest(one.priceChange, 0), order)})"
      credits: >-
        refunds.map(one, {'id': one.id, 'at': one.updatedAt, 'amount': vendure_stated_money(one.total, order)})
        + (unrefunded > (size(refunds) > 0 ? rounding : 0) ? [{'id': 'cancelled', 'at': string(lowered_at), 'amount': vendure_stated_money(unrefunded, order)}] : [])
      payments: payments
      goods: >-
        flatten(lines.map(one, one.parts.map(part, {'sku': one.line.productVariant.sku, 'quantity': part.quantity, 'at': part.at})
        + (one.sent > one.line.quantity ? [{'sku': one.line.productVariant.sku, 'quantity': one.line.quantity - one.sent, 'at': one.lowered_at}] : [])))
