# Reads an order of Vendure's Admin API. `net` and `gross` are whole numbers in the shop's precision until `vendure_line` makes money of them.
#
# A cancellation lowers the quantities and totals of an order, and a line with nothing left shows no discount any more (`OrderLine` and
# `OrderModifier` in @vendure/core). The order as it was placed is rebuilt from `orderPlacedQuantity` and the unit prices, and its total is
# what the payments were made out for. What is then missing is the discount of the cancelled lines that had one. It is split in proportion
# to their prices, which is exact for one such line, and otherwise may differ from the shop's own split.

functions:
  vendure_money:
    takes: {amount: number, order: vendure_order}
    returns: money
    is: "from_minor(amount, order.currencyCode, int(lookup('vendure', 'decimals', 'value')))"

  vendure_date:
    takes: {time: text}
    returns: date
    is: "date(time, lookup('vendure', 'time_zone', 'value'))"

  vendure_latest:
    takes: {times: [text]}
    returns?: moment
    let:
      last: "size(times) == 0 ? null : string(parse_time(math.greatest(times.map(time, format_time(timestamp(time), 'epoch_ms'))), 'epoch_ms'))"
    is: "last == null ? null : {'date': vendure_date(last), 'at': last}"

  vendure_net:
    takes: {gross: number, rate: number}
    returns: number
    is: "round(gross * 100 / (100 + rate), 0)"

  vendure_route:
    takes: {method: text}
    returns: text
    is: "default(lookup('vendure_payment_methods', method, 'arrives'), 'unknown')"

  vendure_changed_at:
    takes: {order: vendure_order}
    returns: time
    let:
      records: "[order] + order.payments + order.fulfillments + flatten(order.payments.map(payment, payment.refunds))"
    is: >-
      parse_time(math.greatest((records.map(one, one.updatedAt) + vendure_modified_at(order)).map(time, format_time(timestamp(time), 'epoch_ms'))),
      'epoch_ms')

  vendure_modified_at:
    takes: {order: map}
    returns: [text]
    is: "default(order.modifications, []).map(one, has(one.createdAt), one.createdAt)"

  # The times at which goods were cancelled or taken off, all or those of one line.
  vendure_cancelled_at:
    takes: {order: vendure_order, line?: text}
    returns: [text]
    is: >-
      default(order.history.items, []).map(entry, has(entry.createdAt) && (line == null || entry.data.lines.exists(part, string(part.orderLineId) == line)),
      entry.createdAt)

  vendure_is_old:
    takes: {time: text}
    returns: bool
    is: "timestamp(time) < timestamp('1999-12-31T00:00:00Z')"

  # An order from before the go-live counts once something has happened to it since. Its delivery to the door does not count.
  vendure_is_reported:
    takes: {order: map}
    returns: bool
    let:
      records: "order.payments + flatten(order.payments.map(payment, payment.refunds)) + order.lines.filter(line, line.quantity < line.orderPlacedQuantity)"
    is: "([order.orderPlacedAt] + records.map(one, one.updatedAt) + order.fulfillments.map(one, one.createdAt) + vendure_modified_at(order)).exists(time, !vendure_is_old(time))"

  # Where a pass over the orders goes on after a page.
  vendure_next_place:
    takes: {place: map, orders: [vendure_order], began: any}
    returns: map
    let:
      time: last(orders).orderPlacedAt
      at: "format_time(timestamp(time), 'epoch_ms')"
    is:
      began: began
      at: at
      seen: "(default(place.at, 0) == at ? place.seen : []) + orders.filter(order, order.orderPlacedAt == time).map(order, order.id)"

  vendure_address:
    takes: {address?: vendure_address}
    returns?: address
    is: "or_null(default(address.streetLine1, null)) == null ? null : vendure_filled_address(address)"

  vendure_filled_address:
    takes: {address: vendure_address}
    returns: address
    is:
      name: "coalesce(or_null(address.company), or_null(address.fullName), null)"
      street: address.streetLine1
      street2: or_null(address.streetLine2)
      city: or_null(address.city)
      region: or_null(address.province)
      postal_code: or_null(address.postalCode)
      country: or_null(address.countryCode)

  # Vendure keeps a customer for a guest too, without a user. Its id counts only for the customer sync. A deleted customer is null.
  vendure_customer:
    takes: {order: vendure_order}
    returns: party
    let:
      address: "coalesce(vendure_address(order.billingAddress), vendure_address(order.shippingAddress), null)"
      # Without a billing address, the invoice goes to that for shipping.
      firm: "or_null(vendure_address(order.billingAddress) == null ? default(order.shippingAddress.company, null) : default(order.billingAddress.company, null))"
      is_firm: "firm != null"
      has_account: "default(order.customer.user, null) != null || system_name() in systems_of('customer-sync')"
    is:
      id: "has_account && !is_firm ? default(order.customer.id, null) : null"
      company?: "is_firm ? true : null"
      email: "default(order.customer.emailAddress, null)"
      tax_id?: or_null(vat_number(vendure_raw_order(order)))
      address: address
      name: >-
        coalesce(firm,
        or_null(default(order.customer.firstName, '') + ' ' + default(order.customer.lastName, '')), address.name, order.customer.emailAddress)

  # An order is in the default channel and, if it was placed in another, in that one.
  vendure_channel:
    takes: {order: vendure_order}
    returns: vendure_channel
    is: "(order.channels.filter(channel, channel.code != '__default_channel__') + order.channels)[0]"

  # A part of a query. Without custom fields, `customFields` is plain JSON and takes no selection (graphql-custom-fields.ts in @vendure/core).
  vendure_select_custom:
    takes: {names: [text]}
    returns: text
    is: "size(names) == 0 ? '' : ' customFields { ' + names.join(' ') + ' }'"

  vendure_raw_order:
    takes: {order: vendure_order}
    returns: vendure_raw_order
    is:
      code: order.code
      channel: vendure_channel(order).code
      customFields: "default(order.customFields, {})"

  # Raises `orderPlacedQuantity` by what was added later. The modifications cannot say that: `addItems` for a line that exists records
  # the added quantity less the old one (`modifyOrder` in @vendure/core). Its history has the ids as the database does, perhaps as numbers.
  vendure_with_history:
    takes: {order: vendure_order}
    returns: map
    let:
      gone: "flatten(default(order.history.items, []).map(entry, entry.data.lines))"
      by_line: "index_by(gone.map(part, {'id': string(part.orderLineId), 'quantity': part.quantity}), 'id')"
    is: >-
      size(gone) == 0 ? order : merge(order, {'lines': order.lines.map(line, merge(line, {'first': line.orderPlacedQuantity, 'orderPlacedQuantity':
      math.greatest(line.orderPlacedQuantity, line.quantity + sum(default(by_line[line.id], []).map(part, part.quantity)))}))})

  # A modification that lowers the price has a refund even if the payment is only authorized, and so no money has moved.
  vendure_without_idle_refunds:
    takes: {order: map}
    returns: map
    let:
      ids: "order.modifications.map(change, default(change.refund, null) != null, change.refund.id)"
    is: >-
      size(ids) == 0 ? order : merge(order, {'payments': order.payments.map(one, one.state != 'Authorized' ? one
      : merge(one, {'refunds': one.refunds.filter(refund, !(refund.id in ids))}))})

  vendure_ordered:
    takes: {line: vendure_order_line}
    returns: number
    is: "math.greatest(line.quantity, line.orderPlacedQuantity)"

  vendure_has_cancelled_goods:
    takes: {order: vendure_order}
    returns: bool
    is: "order.lines.exists(line, line.quantity < line.orderPlacedQuantity)"

  vendure_is_reduced:
    takes: {order: vendure_order}
    returns: bool
    is: "vendure_has_cancelled_goods(order) || order.modifications.exists(change, change.priceChange < 0)"

  # What is taken off an order of which the shop has no money is an edit: no refund will follow that credits it.
  vendure_edited:
    takes: {order: vendure_order}
    returns: vendure_order
    is: >-
      order.state == 'Cancelled' || !vendure_is_reduced(order) || order.payments.exists(payment, vendure_has_moved_money(payment)) ? order
      : merge(order, {'lines': order.lines.map(line, merge(line, {'orderPlacedQuantity': line.quantity})), 'modifications': []})

  vendure_has_moved_money:
    takes: {payment: vendure_payment}
    returns: bool
    is: "payment.state == 'Settled' && !vendure_is_by_bank(payment) || payment.refunds.exists(refund, refund.state == 'Settled')"

  # A product's line as it was ordered. `open` marks one whose discount is not known exactly.
  vendure_item:
    takes: {line: vendure_order_line, with_tax: bool}
    returns: vendure_item
    let:
      quantity: vendure_ordered(line)
      open: "line.quantity < quantity && size(line.discounts) > 0"
      listed: "with_tax ? line.unitPriceWithTax * quantity : round(line.unitPrice * quantity * (100 + line.taxRate) / 100, 0)"
      gross: >-
        line.quantity == quantity ? line.proratedLinePriceWithTax
        : open && line.quantity > 0 ? round(line.proratedLinePriceWithTax * quantity / line.quantity, 0) : listed
    is:
      id: line.id
      sku: or_null(line.productVariant.sku)
      description: line.productVariant.name
      quantity: quantity
      rate: line.taxRate
      gross: gross
      net: "line.quantity == quantity ? line.proratedLinePrice : vendure_net(gross, line.taxRate)"
      open: open
      gone: "line.quantity == 0"
      listed: "size(line.discounts) == 0 ? null : with_tax ? listed : line.unitPrice * quantity"
      with_tax: with_tax
      extra: "line_extra({'sku': or_null(line.productVariant.sku), 'customFields': default(line.customFields, {})})"

  vendure_goods:
    takes: {order: vendure_order}
    returns: [vendure_item]
    let:
      with_tax: vendure_channel(order).pricesIncludeTax
      items: "order.lines.filter(line, vendure_ordered(line) > 0).map(line, vendure_item(line, with_tax))"
    is: >-
      !items.exists(item, item.open) ? items : vendure_restore_discounts(items,
      vendure_total(order) - sum((items + vendure_surcharges(order) + vendure_shipping(order)).map(item, item.gross)))

  # Lines with something left are off by rounding at most. Any other difference stays, so that the process holds the order.
  vendure_restore_discounts:
    takes: {items: [vendure_item], missing: number}
    returns: [vendure_item]
    let:
      any_gone: "items.exists(item, item.open && item.gone)"
      weights: "items.map(item, item.open && item.gone == any_gone ? item.gross : 0)"
      rounding: "sum(items.map(item, item.open ? item.quantity : 0))"
      stays: "missing == 0 || sum(weights) == 0 || missing > rounding || -missing > (any_gone ? sum(weights) : rounding)"
      shares: "stays ? items.map(item, 0) : vendure_split(missing, weights)"
    is: >-
      shares.transformList(i, share, share == 0 ? items[i] : merge(items[i], {'gross': items[i].gross + share, 'net': vendure_net(items[i].gross
      + share, items[i].rate)}))

  # Splits a whole number; any currency without decimals would do.
  vendure_split:
    takes: {amount: number, weights: [number]}
    returns: [number]
    is: "allocate(money(amount, 'JPY'), weights).map(share, share.amount)"

  # A modification that lowers the price has a refund, so its negative surcharges would count twice.
  vendure_surcharges:
    takes: {order: vendure_order}
    returns: [vendure_item]
    let:
      refunded: "flatten(order.modifications.filter(change, change.priceChange < 0).map(change, default(change.surcharges, []))).map(fee, fee.id)"
    is: >-
      order.surcharges.filter(fee, fee.priceWithTax > 0 || !(fee.id in refunded))
      .map(fee, {'description': fee.description, 'quantity': 1, 'rate': fee.taxRate, 'net': fee.price, 'gross': fee.priceWithTax})

  # What a modification has taken off the order: the goods that the history has as cancelled by it, and surcharges that are refunded.
  vendure_taken_off:
    takes: {change: vendure_modification, order: vendure_order}
    returns: [vendure_share]
    let:
      cancelled: >-
        default(order.history.items, []).map(entry, default(entry.data.reason, null) == null && size(entry.data.lines) == 1,
        [string(entry.data.lines[0].orderLineId), -entry.data.lines[0].quantity])
      lines: "default(change.lines, []).map(line, [line.orderLineId, line.quantity] in cancelled, merge(line, {'quantity': -line.quantity}))"
      fees: "change.priceChange < 0 ? default(change.surcharges, []).map(fee, fee.id) : []"
    is: >-
      (size(lines) == 0 ? [] : vendure_shares(lines, order)) + order.surcharges.map(fee, fee.id in fees && fee.priceWithTax < 0,
      {'rate': fee.taxRate, 'quantity': 1, 'net': -fee.price, 'gross': -fee.priceWithTax})

  # Scales shares to a whole amount. They no longer stand for goods at their price.
  vendure_scale:
    takes: {shares: [vendure_share], gross: number}
    returns: [vendure_share]
    let:
      parts: "vendure_split(gross, shares.map(share, share.gross))"
    is: "shares.transformList(i, share, parts[i] != 0, {'rate': share.rate, 'quantity': 1, 'gross': parts[i], 'net': vendure_part_net(share, parts[i])})"

  vendure_part_net:
    takes: {share: vendure_share, gross: number}
    returns: number
    is: "gross == share.gross ? round(share.net, 0) : vendure_net(gross, share.rate)"

  # What a modification has taken off, less its refund. The tax of the two adds up to that of the goods.
  vendure_unrefunded:
    takes: {change: vendure_modification, order: vendure_order}
    returns: [vendure_share]
    let:
      off: vendure_taken_off(change, order)
      refunded: "-math.least(change.priceChange, 0)"
      parts: "round(sum(off.map(share, share.gross)), 0) <= refunded ? [] : vendure_split(refunded, off.map(share, share.gross))"
    is: >-
      parts.transformList(i, part, part != off[i].gross,
      {'rate': off[i].rate, 'quantity': 1, 'gross': off[i].gross - part, 'net': off[i].net - vendure_part_net(off[i], part)})

  # What a modification takes off and does not refund has paid for what it adds. Empty unless that explains the total.
  vendure_set_off:
    takes: {order: vendure_order, items: [vendure_item]}
    returns: [vendure_item]
    let:
      excess: "sum(items.map(item, item.gross)) - vendure_total(order)"
      shares: "excess <= 0 ? [] : flatten(order.modifications.map(change, vendure_unrefunded(change, order)))"
    is: >-
      size(shares) == 0 || abs(sum(shares.map(share, share.gross)) - excess) > sum(items.map(item, item.quantity)) ? []
      : vendure_scale(shares, excess).map(share,
        {'description': 'Paid by the goods that were exchanged', 'quantity': 1, 'rate': share.rate, 'net': -share.net, 'gross': -share.gross})

  vendure_items:
    takes: {order: vendure_order}
    returns: [vendure_item]
    let:
      items: "vendure_goods(order) + vendure_surcharges(order) + vendure_shipping(order)"
    is: "size(order.modifications) == 0 ? items : items + vendure_set_off(order, items)"

  # Cancelled shipping shows as a discount. Free shipping is left out.
  vendure_shipping:
    takes: {order: vendure_order}
    returns: [vendure_item]
    let:
      items: "order.shippingLines.map(line, vendure_shipping_item(line)).filter(item, item.gross != 0)"
    is: "items.map(item, merge(item, {'rate': vendure_shipping_rate(item, order.taxSummary.map(row, row.taxRate))}))"

  vendure_shipping_item:
    takes: {line: vendure_shipping_line}
    returns: map
    let:
      undone: "line.discounts.filter(discount, discount.adjustmentSource == 'CANCEL_ORDER')"
    is:
      description: line.shippingMethod.name
      shipping: true
      quantity: 1
      net: "line.discountedPrice - sum(undone.map(discount, discount.amount))"
      gross: "line.discountedPriceWithTax - sum(undone.map(discount, discount.amountWithTax))"

  # The API has no tax rate for shipping. It is the order's rate that fits best, or the sum of its rates where several taxes add up.
  vendure_shipping_rate:
    takes: {item: {net: number, gross: number}, rates: [number]}
    returns: number
    let:
      known: "rates + [sum(rates)]"
      errors: "known.map(rate, abs(item.net * (100 + rate) / 100 - item.gross))"
    is: >-
      item.net == item.gross ? 0 : math.least(errors) > 1 ? round((item.gross - item.net) * 100 / item.net, 2)
      : known[errors.transformList(i, error, error == math.least(errors) ? i : -1).filter(i, i >= 0)[0]]
    examples:
      - {item: {net: 420, gross: 500}, rates: [7, 19], is: 19}

  # While a further payment is arranged, it is the total that this will complete.
  vendure_total:
    takes: {order: vendure_order}
    returns: number
    let:
      valid: "order.payments.filter(payment, payment.state in ['Authorized', 'Settled'])"
      arranged: >-
        order.state != 'ArrangingAdditionalPayment' ? 0 : order.totalWithTax + sum(flatten(valid.map(payment, payment.refunds)).map(refund,
        refund.state == 'Settled', refund.total))
    is: >-
      !vendure_is_reduced(order) ? order.totalWithTax : size(valid) == 0 ? last(order.payments.filter(payment, payment.state == 'Cancelled')).amount
      : math.greatest(sum(valid.map(payment, payment.amount)), arranged)

  vendure_line:
    takes: {item: vendure_item, order: vendure_order}
    returns: line
    let:
      net: "vendure_money(item.net, order)"
    is:
      sku: "default(item.sku, null)"
      description: item.description
      shipping: "default(item.shipping, null)"
      quantity: item.quantity
      unit_price: "unit_price(net, item.quantity)"
      net: net
      tax: "vendure_money(item.gross - item.net, order)"
      tax_rate: item.rate
      extra: "default(item.extra, null)"
      discount: "default(item.listed, null) == null ? null : vendure_money(item.listed - (item.with_tax ? item.gross : item.net), order)"

  vendure_tax:
    takes: {order: vendure_order}
    returns: number
    is: >-
      !vendure_is_reduced(order) ? order.totalWithTax - order.total
      : sum(vendure_items(order).map(item, item.gross - item.net))

  # The lines of all fulfilments that have left, by the order's line.
  vendure_sent:
    takes: {order: vendure_order}
    returns: map
    is: "index_by(flatten(order.fulfillments.filter(one, one.state in ['Shipped', 'Delivered']).map(one, one.lines)), 'orderLineId')"

  # A fulfilment's `updatedAt` moves on when it is delivered.
  vendure_shipments:
    takes: {order: vendure_order}
    returns: [shipment]
    let:
      skus: "index_by(order.lines, 'id').transformMap(id, same, or_null(same[0].productVariant.sku))"
    is: >-
      order.fulfillments.map(one, one.state in ['Shipped', 'Delivered'], merge(vendure_latest([default(one.createdAt, one.updatedAt)]),
      {'goods': one.lines.map(part, default(skus[part.orderLineId], null) != null, {'sku': skus[part.orderLineId], 'quantity': part.quantity})}))

  # A cancelled order counts as shipped if all of it had left before.
  vendure_is_shipped:
    takes: {order: vendure_order}
    returns: bool
    let:
      sent: vendure_sent(order)
    is: >-
      size(sent) > 0 && order.lines.all(line,
      sum(default(sent[line.id], []).map(part, part.quantity)) >= (order.state == 'Cancelled' ? vendure_ordered(line) : line.quantity))

  # Vendure puts a cancelled line back into stock if it had left. Of an order that is cancelled as a whole, a person is asked.
  vendure_withdrawals:
    takes: {line: vendure_order_line, order: vendure_order}
    returns: [withdrawal]
    let:
      sent: "math.least(vendure_ordered(line), sum(default(vendure_sent(order)[line.id], []).map(part, part.quantity)))"
      counts: "{'unsent': vendure_ordered(line) - math.greatest(sent, line.quantity), 'returned': order.state == 'Cancelled' ? 0 : sent - line.quantity}"
      when: "default(vendure_latest(vendure_cancelled_at(order, line.id)), vendure_latest([default(line.updatedAt, order.updatedAt)]))"
    is: "keys(counts).map(fate, counts[fate] > 0, merge(when, {'sku': line.productVariant.sku.trim(), 'quantity': counts[fate], 'fate': fate}))"

  vendure_is_incomplete:
    takes: {order: vendure_order}
    returns: bool
    is: "order.state == 'Cancelled' ? size(vendure_sent(order)) > 0 && !vendure_is_shipped(order) : vendure_has_cancelled_goods(order)"

  # A method that is not in the table is an error: its money might be booked twice, or never.
  vendure_is_by_bank:
    takes: {payment: vendure_payment}
    returns: bool
    is: "{'bank': true, 'carrier': true, 'shop': false}[lookup('vendure_payment_methods', payment.method, 'arrives')]"

  # Stripe's id where the record has it, so that Stripe's own report is the same payment or refund.
  vendure_id:
    takes: {record: {id: text, transactionId?: text}, prefix: text}
    returns: text
    is: "default(record.transactionId, '').startsWith(prefix) ? record.transactionId : system_name() + '-' + record.id"

  # True if the shop or a carrier gets this money from the customer, and we do not have it yet.
  vendure_is_collected:
    takes: {payment: vendure_payment}
    returns: bool
    is: "payment.state in default({'shop': ['Authorized'], 'carrier': ['Authorized', 'Settled']}[vendure_route(payment.method)], [])"

  vendure_taken:
    takes: {payment: vendure_payment, order: vendure_order}
    returns: payment
    let:
      id: "vendure_id(payment, 'pi_')"
    is:
      id: id
      date: vendure_date(payment.updatedAt)
      at: payment.updatedAt
      amount: "vendure_money(payment.amount, order)"
      provider: "id.startsWith('pi_') ? 'stripe' : payment.method.lower()"

  vendure_refund:
    takes: {refund: vendure_refund, payment: vendure_payment, order: vendure_order}
    returns: refund
    let:
      off: "flatten(order.modifications.map(change, default(change.refund.id, '') == refund.id, vendure_taken_off(change, order)))"
      guesses: >-
        (size(off) == 0 || sum(off.map(share, share.gross)) < refund.total || refund.shipping != 0 ? [] : [vendure_scale(off, refund.total)])
        + vendure_refund_lines(refund, order).map(lines, vendure_refunded(merge(refund, {'lines': lines}), order))
      exact: "guesses.filter(items, vendure_refund_parts(refund, order, items) != null)"
      items: "size(exact) > 0 ? last(exact) : size(refund.lines) > 0 || refund.shipping != 0 || order.state == 'Cancelled' ? null : vendure_awaited(refund, order)"
    is:
      id: "vendure_id(refund, 're_')"
      date: vendure_date(refund.updatedAt)
      at: refund.updatedAt
      amount: "vendure_money(refund.total, order)"
      reason: or_null(refund.reason)
      by_bank: vendure_is_by_bank(payment)
      payment: "vendure_is_by_bank(payment) ? null : vendure_id(payment, 'pi_')"
      parts: "items == null ? null : vendure_refund_parts(refund, order, items)"
      goods: >-
        items == null ? null : items.map(item, or_null(default(item.sku, null)) != null,
        {'sku': item.sku, 'quantity': item.quantity, 'net': vendure_money(round(item.net, 0), order)})

  # The lines that a refund may be for. One that names nothing is for cancelled goods if their price is its amount: one line, or all.
  vendure_refund_lines:
    takes: {refund: vendure_refund, order: vendure_order}
    returns: [[vendure_quantity]]
    let:
      gone: "order.lines.map(line, line.quantity < line.orderPlacedQuantity, {'orderLineId': line.id, 'quantity': line.orderPlacedQuantity - line.quantity})"
    is: >-
      size(refund.lines) > 0 || refund.shipping != 0 ? [refund.lines] : order.state == 'Cancelled' || size(gone) == 0 ? []
      : gone.transformList(i, line, i < 10, [line]) + [gone]

  # A refund of a bare amount is for the goods that were cancelled until an hour after it, as far as earlier refunds have left any: the
  # newest first, and then for shipping. Null if there are none, or if it is more than that.
  vendure_awaited:
    takes: {refund: vendure_refund, order: vendure_order}
    returns?: [vendure_share]
    let:
      entries: "default(order.history.items, []).filter(one, has(one.createdAt) && timestamp(one.createdAt) <= timestamp(refund.updatedAt) + duration('1h'))"
      goods: >-
        size(entries) == 0 ? [] : vendure_shares(flatten(entries.map(one, one.data.lines)).map(part, merge(part, {'orderLineId': string(part.orderLineId)})),
        order).reverse()
      since: "size(entries) == 0 ? timestamp(refund.updatedAt) : timestamp(entries[0].createdAt) - duration('1h')"
      earlier: >-
        flatten(order.payments.map(one, one.refunds)).filter(one, one.state == 'Settled' && timestamp(one.updatedAt) >= since
        && vendure_is_before(one, refund))
      left: "sum(goods.map(share, round(share.gross, 0))) - sum(earlier.map(one, one.total))"
      taken: "take_quantities(goods.map(share, round(share.gross, 0)), math.greatest(0, math.least(left, refund.total)))"
      rest: "refund.total - sum(taken)"
      shipping: vendure_shipping(order)
    is: >-
      left <= 0 || rest > sum(shipping.map(item, item.gross)) ? null : goods.transformList(i, share, taken[i] > 0, vendure_portion(share, taken[i]))
      + (rest == 0 ? [] : vendure_refunded(merge(refund, {'shipping': rest}), order))

  vendure_is_before:
    takes: {one: vendure_refund, other: vendure_refund}
    returns: bool
    is: "timestamp(one.updatedAt) < timestamp(other.updatedAt) || one.updatedAt == other.updatedAt && pad(one.id, 40, '0') < pad(other.id, 40, '0')"

  # It names the goods if it comes nearer to the price of some than to that of none.
  vendure_portion:
    takes: {share: vendure_share, gross: number}
    returns: vendure_share
    let:
      pieces: "round(share.quantity * gross / share.gross, 0)"
    is:
      sku: "pieces > 0 ? default(share.sku, null) : null"
      rate: share.rate
      quantity: "math.greatest(pieces, 1)"
      gross: gross
      net: "vendure_part_net(share, gross)"

  # Goods at what was paid for them.
  vendure_shares:
    takes: {lines: [vendure_quantity], order: vendure_order}
    returns: [vendure_share]
    let:
      goods: "index_by(vendure_goods(order), 'id')"
    is: >-
      lines.filter(line, line.orderLineId in goods).map(line,
        cel.bind(item, goods[line.orderLineId][0], {'sku': item.sku, 'rate': item.rate, 'quantity': line.quantity,
        'net': item.net * line.quantity / item.quantity, 'gross': item.gross * line.quantity / item.quantity}))

  # The goods and the shipping that a refund names.
  vendure_refunded:
    takes: {refund: vendure_refund, order: vendure_order}
    returns: [vendure_share]
    let:
      shipping: vendure_shipping(order)
    is: >-
      vendure_shares(refund.lines, order)
      + (refund.shipping == 0 || size(shipping) == 0 ? []
        : [{'shipping': true, 'rate': shipping[0].rate, 'quantity': 1, 'net': shipping[0].net * refund.shipping / shipping[0].gross, 'gross': refund.shipping}])

  # Null unless those make up the amount, apart from rounding.
  vendure_refund_parts:
    takes: {refund: vendure_refund, order: vendure_order, items: [vendure_share]}
    returns?: [part]
    let:
      is_explained: "abs(sum(items.map(item, item.gross)) - refund.total) <= sum(items.map(item, item.quantity))"
      kinds: "items.map(item, [item.rate, default(item.shipping, null)])"
      groups: >-
        distinct(kinds).map(kind, cel.bind(same, items.transformList(i, item, kinds[i] == kind, item),
        {'rate': kind[0], 'shipping': kind[1], 'net': sum(same.map(item, item.net)), 'gross': sum(same.map(item, item.gross))})).filter(group, group.gross > 0)
      shares: "is_explained && size(groups) > 0 ? vendure_split(refund.total, groups.map(group, group.gross)) : []"
    is: >-
      size(shares) == 0 ? null : groups.transformList(i, group, cel.bind(net, round(shares[i] * group.net / group.gross, 0),
        {'tax_rate': group.rate, 'shipping': group.shipping, 'net': vendure_money(net, order), 'tax': vendure_money(shares[i] - net, order)}))

  # The times of its edits. Goods that are cancelled count as one only if no money has moved.
  vendure_edits:
    takes: {order: vendure_order}
    returns: [text]
    is: "vendure_modified_at(order) + (vendure_is_reduced(order) && !vendure_is_reduced(vendure_edited(order)) ? vendure_cancelled_at(order, null) : [])"

  # Null unless it was paid, or shipped in one piece, before its first edit, and its lines add up to what its first payment is made out for.
  vendure_first:
    takes: {order: vendure_order}
    returns?: first_order
    let:
      edits: "vendure_edits(order).map(time, timestamp(time))"
      placed: "sum(order.lines.map(line, default(line.first, line.orderPlacedQuantity)))"
      paid: "order.payments.map(one, one.state == 'Settled' && !vendure_is_by_bank(one), one.updatedAt)"
      shipped: >-
        order.fulfillments.map(one, one.state in ['Shipped', 'Delivered'] && sum(one.lines.map(part, part.quantity)) == placed, default(one.createdAt,
        one.updatedAt))
      early: "size(edits) == 0 ? [] : (paid + shipped).filter(time, timestamp(time) <= math.least(edits))"
      due: "early.filter(time, timestamp(time) == math.least(early.map(other, timestamp(other))))"
      items: "size(due) == 0 ? [] : vendure_placed_items(order)"
    is: >-
      size(items) == 0 || sum(items.map(item, item.gross)) != order.payments[0].amount ? null : merge(vendure_latest([due[0]]), {'lines': items.map(item,
      vendure_line(item, order))})

  vendure_placed_items:
    takes: {order: vendure_order}
    returns: [vendure_item]
    let:
      placed: "index_by(order.lines, 'id').transformMap(id, same, default(same[0].first, same[0].orderPlacedQuantity))"
      added: "flatten(order.modifications.map(change, default(change.surcharges, []))).map(fee, fee.id)"
    is: >-
      vendure_goods(order).map(item, placed[item.id] > 0, vendure_resize(item, placed[item.id])) + vendure_surcharges(merge(order,
      {'surcharges': order.surcharges.filter(fee, !(fee.id in added))})) + vendure_shipping(order)

  vendure_resize:
    takes: {item: vendure_item, quantity: number}
    returns: vendure_item
    let:
      net: "round(item.net * quantity / item.quantity, 0)"
      gross: "item.with_tax ? round(item.gross * quantity / item.quantity, 0) : round(net * (100 + item.rate) / 100, 0)"
    is: >-
      quantity == item.quantity ? item : merge(item, {'quantity': quantity, 'gross': gross, 'net': item.with_tax ? vendure_net(gross, item.rate)
      : net, 'listed': null})

  # False for a shipment from before `send_shipments_to` named this shop. Without a time, it counts from the start of its day.
  vendure_is_news:
    takes: {shipment: map}
    returns: bool
    is: >-
      timestamp(default(shipment.at, shipment.date + 'T00:00:00Z'))
      >= math.greatest([switched_on('erp_ships'), switched_on('send_shipments_to/' + system_name())])
