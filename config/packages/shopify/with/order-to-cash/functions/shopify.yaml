# Turns a sale into the report of an order. A sale is what webhooks and the poll have in common, so that both report the same.
# Its amounts are numbers, in the currency in which the customer pays.

functions:
  shopify_is_booked:
    takes: {test: bool, placed_at: text}
    returns: bool
    is: "!test && timestamp(placed_at) >= timestamp('1999-12-31T00:00:00Z')"

  shopify_paid_to:
    takes: {gateway: text}
    returns: text
    is: "default(lookup('shopify_gateways', gateway.lower(), 'paid_to'), 'unknown')"

  shopify_unknown_gateways:
    takes: {gateways: [text]}
    returns: [text]
    is: "distinct(gateways.map(name, !(shopify_paid_to(name) in ['shop', 'stripe', 'bank']), name.lower()))"

  # A list of names and values as a map. A value is text, as in GraphQL's type Attribute; one that is empty is left out.
  shopify_attributes:
    takes: {pairs: list}
    returns: map
    is: >-
      index_by(pairs.map(pair, default(pair.value, '') != '', {'name': coalesce(pair.key, pair.name), 'value': string(pair.value)}), 'name')
      .transformMap(name, same, last(same).value)
    examples:
      - {pairs: [{key: centre, value: "7"}, {key: gift, value: null}], is: {centre: "7"}}
      - {pairs: [{name: centre, value: 7}, {name: gift, value: ""}], is: {centre: "7"}}

  shopify_raw_order:
    takes: {order: map, tags: [text], attributes: list}
    returns: shopify_raw_order
    is:
      name: order.name
      note: "or_null(default(order.note, null))"
      tags: "tags.map(tag, tag.trim() != '', tag.trim())"
      attributes: shopify_attributes(attributes)

  shopify_raw_line:
    takes: {line: map, properties: list}
    returns: shopify_raw_line
    is:
      sku: "or_null(default(line.sku, null))"
      vendor: "or_null(default(line.vendor, null))"
      properties: shopify_attributes(properties)

  shopify_customer:
    takes: {id?: any, names: [text], email?: text, billing?: address, shipping?: address}
    returns: party
    is:
      id: "id == null ? null : string(id)"
      email: or_null(email)
      address: "default(billing, shipping)"
      name: "coalesce(billing.name, or_null(names.join(' ')), shipping.name, or_null(email), 'Guest')"

  shopify_line:
    takes: {item: shopify_item, net: number, tax: number, rate: number, currency: text}
    returns: line
    is:
      sku: item.sku
      description: item.description
      shipping: item.shipping
      quantity: item.quantity
      discount: "item.discount == 0 ? null : money(item.discount, currency)"
      net: "money(net, currency)"
      tax: "money(tax, currency)"
      unit_price: "unit_price(money(net, currency), item.quantity)"
      tax_rate: "rate * 100"
      extra: "default(item.extra, null)"

  # Several taxes on a line are each on all of it, and their rates add up. Only shipping can be divided among the rates of the goods instead.
  shopify_is_divided:
    takes: {item: shopify_item, net: number, taxes: [shopify_tax], currency: text}
    returns: bool
    is: >-
      item.shipping && size(taxes) > 1 && taxes.all(tax, tax.rate > 0) && cel.bind(cent, from_minor(1, currency).amount,
      abs(sum(taxes.map(tax, net * tax.rate - tax.amount))) > size(taxes) * cent
      && abs(sum(taxes.map(tax, tax.amount / tax.rate)) - net) <= sum(taxes.map(tax, cent / tax.rate)))

  # `removed` is what edits took off the item. A tax that is listed with nothing to pay is an exemption.
  shopify_item_lines:
    takes: {item: shopify_item, removed: [shopify_refunded_item], tax_included: bool, currency: text}
    returns: [line]
    let:
      all_tax: "sum(item.taxes.map(tax, tax.amount))"
      net: "item.amount - item.discount - (tax_included ? all_tax : 0) - sum(removed.map(one, one.net))"
      taxes: "item.taxes.filter(tax, tax.amount != 0 || round(net * tax.rate, decimals(currency)) == 0)"
      left: "size(removed) == 0 ? item : merge(item, {'quantity': item.quantity - sum(removed.map(one, one.quantity)), 'discount': 0})"
    is: >-
      net == 0 && (left.quantity == 0 || item.shipping) ? []
      : size(removed) == 0 && shopify_is_divided(item, net, taxes, currency)
      ? allocate(money(net, currency), taxes.map(tax, round(tax.amount / tax.rate, 4))).transformList(i, share,
        shopify_line(merge(item, {'discount': 0}), share.amount, taxes[i].amount, taxes[i].rate, currency))
      : [shopify_line(left, net, all_tax - sum(removed.map(one, one.tax)), sum(taxes.map(tax, tax.rate)), currency)]

  # Shopify keeps what an edit removes in the order, and records a refund without money. A cancellation of an unpaid order does the same.
  shopify_is_removal:
    takes: {refund: shopify_refund, sale: shopify_sale}
    returns: bool
    is: "size(refund.transactions) == 0 && (sale.cancelled_at == null || timestamp(refund.at) < timestamp(sale.cancelled_at) - duration('1m'))"

  # What edits took off before it was paid for. What was paid for stays in the order, and is credited when the money goes back.
  shopify_removed:
    takes: {sale: shopify_sale}
    returns: [shopify_refunded_item]
    is: >-
      sum(sale.charges.map(one, one.amount)) >= sale.total ? [] : flatten(sale.refunds.map(refund, shopify_is_removal(refund, sale), refund.items))

  shopify_edits_add_up:
    takes: {sale: shopify_sale}
    returns: bool
    let:
      total: "sale.total - sum(shopify_removed(sale).map(one, one.net + one.tax))"
      paid: "sum(sale.charges.map(one, one.amount))"
    is: >-
      paid >= sale.total || paid <= total
      && (sale.edited_total == null || sale.refunds.exists(refund, !shopify_is_removal(refund, sale)) || sale.edited_total == total)

  # All that the shop took is one payment, as a webhook cannot tell its parts; it counts once no more is expected. Stripe's keep their own ids.
  shopify_payments:
    takes: {sale: shopify_sale}
    returns: [payment]
    is: >-
      sale.financial_status in ['pending', 'authorized', 'partially_paid'] && sale.cancelled_at == null
        && sale.refunds.all(one, size(one.transactions) == 0) ? []
      : index_by(sale.charges.map(one, shopify_paid_to(one.gateway) != 'bank' && one.amount != 0,
          merge(one, {'id': shopify_payment_id(one, sale)})), 'id')
        .transformList(id, charges, {'id': id, 'date': last(charges).date, 'amount': money(sum(charges.map(one, one.amount)), sale.currency)})

  shopify_payment_id:
    takes: {charge: shopify_charge, sale: shopify_sale}
    returns: text
    is: "shopify_paid_to(charge.gateway) == 'stripe' && size(charge.intents) > 0 ? charge.intents[0] : system_name() + '-' + string(sale.id)"

  # The payment that a refund pays back; null unless its gateways fit exactly one.
  shopify_refunded_payment:
    takes: {refund: shopify_refund, sale: shopify_sale}
    returns?: text
    let:
      ids: >-
        distinct(sale.charges.map(charge, shopify_paid_to(charge.gateway) != 'bank' && charge.amount != 0
        && refund.transactions.exists(one, one.status == 'success' && one.gateway == charge.gateway), shopify_payment_id(charge, sale)))
    is: "size(ids) == 1 ? ids[0] : null"

  # The refund by tax rate; null unless its items explain all of the amount.
  shopify_refund_parts:
    takes: {refund: shopify_refund, amount: number, lines_by_item: map, currency: text}
    returns?: [part]
    is: >-
      sum(refund.items.map(one, one.net + one.tax)) != amount || refund.items.exists(one,
        size(default(lines_by_item[string(one.id)][0].lines, [])) != 1) ? null
      : index_by(refund.items.map(one, merge(one, {'rate': '%.4f'.format([lines_by_item[string(one.id)][0].lines[0].tax_rate])})), 'rate')
        .transformList(rate, items, {'tax_rate': dec(rate), 'net': money(sum(items.map(one, one.net)), currency),
          'tax': money(sum(items.map(one, one.tax)), currency)})

  # Money that has gone back by bank or otherwise; nothing while a part of the refund is pending.
  shopify_refunded:
    takes: {refund: shopify_refund, by_bank: bool}
    returns: number
    is: >-
      refund.transactions.exists(one, !(one.status in ['success', 'failure', 'error'])) ? 0
      : sum(refund.transactions.map(one, one.status == 'success' && (shopify_paid_to(one.gateway) == 'bank') == by_bank, one.amount))

  shopify_refunds:
    takes: {sale: shopify_sale, lines_by_item: map}
    returns: [refund]
    is: >-
      flatten(sale.refunds.map(refund, [false, true].map(by_bank, shopify_refunded(refund, by_bank) > 0,
        cel.bind(amount, shopify_refunded(refund, by_bank),
      {'id': system_name() + '-' + string(refund.id) + (by_bank ? '-bank' : ''), 'date': refund.date, 'reason': or_null(refund.note), 'by_bank': by_bank,
       'payment': by_bank ? null : shopify_refunded_payment(refund, sale),
       'amount': money(amount, sale.currency), 'parts': shopify_refund_parts(refund, amount, lines_by_item, sale.currency)}))))

  shopify_has_channel_tax:
    takes: {items: [shopify_item]}
    returns: bool
    is: "items.exists(item, item.taxes.exists(tax, tax.by_channel && tax.amount != 0))"

  # An order that is refunded in full before anything has left counts as cancelled.
  shopify_report:
    takes: {sale: shopify_sale}
    returns: order_report
    let:
      removed: shopify_removed(sale)
      removed_by_item: "index_by(removed, 'id')"
      items: >-
        sale.items.map(item,
        {'id': item.id, 'lines': shopify_item_lines(item, default(removed_by_item[string(item.id)], []), sale.tax_included, sale.currency)})
      cancelled: >-
        sale.cancelled_at != null || sale.financial_status == 'refunded'
        && !(sale.fulfillment_status in ['fulfilled', 'partial', 'partially_fulfilled'])
    is:
      order:
        number: sale.name
        date: sale.date
        customer: sale.customer
        ship_to: sale.ship_to
        purchase_order: or_null(sale.purchase_order)
        extra: sale.extra
        lines: "flatten(items.map(item, item.lines))"
        tax: "money(sale.tax - sum(removed.map(one, one.tax)), sale.currency)"
        total: "money(sale.total - sum(removed.map(one, one.net + one.tax)), sale.currency)"
      changed_at: string(timestamp(sale.changed_at))
      cancelled: cancelled
      shipped: >-
        sale.fulfillment_status == 'fulfilled' || sale.fulfillment_status == 'fulfillment_not_required' && !cancelled
        && size(sale.refunds) == 0
      incomplete: "!cancelled && sum(sale.refunds.map(refund, sum(refund.items.map(one, one.quantity)))) > sum(removed.map(one, one.quantity))"
      payments: shopify_payments(sale)
      refunds: "shopify_refunds(sale, index_by(items, 'id'))"
