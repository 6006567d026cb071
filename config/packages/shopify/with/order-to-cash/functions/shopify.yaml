# Turns a sale into the report of an order. A sale is what webhooks and the poll have in common, so that both report the same.
# Its amounts are numbers, in the currency in which the customer pays.

functions:
  shopify_is_old:
    takes: {time?: text}
    returns: bool
    is: "time == null || timestamp(time) < timestamp('1999-12-31T00:00:00Z')"

  # Shopify's own gateways for what it owes its customers.
  shopify_is_gift_card:
    takes: {gateway: text}
    returns: bool
    is: "gateway.lower() in ['gift_card', 'shopify_store_credit']"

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
    takes: {id?: any, names: [text], email?: text, billing?: address, shipping?: address, firm?: text}
    returns: party
    is:
      id: "id == null || or_null(firm) != null ? null : string(id)"
      company?: "or_null(firm) != null ? true : null"
      email: or_null(email)
      address: "default(billing, shipping)"
      name: "coalesce(billing.name, or_null(names.join(' ')), shipping.name, or_null(email), 'Guest')"

  shopify_line:
    takes: {item: shopify_item, net: number, tax: number, rate: number, currency: text}
    returns: line
    is:
      sku: "default(item.gift_card, false) ? null : item.sku"
      liability: "default(item.gift_card, false) && tax == 0 ? 'gift_card' : default(item.tip, false) && tax == 0 ? 'tip' : null"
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
  # Free shipping may still have tax: the delivery fees of Colorado and Minnesota.
  shopify_item_lines:
    takes: {item: shopify_item, removed: [shopify_refunded_item], tax_included: bool, currency: text}
    returns: [line]
    let:
      all_tax: "sum(item.taxes.map(tax, tax.amount))"
      net: "item.amount - item.discount - (tax_included ? all_tax : 0) - sum(removed.map(one, one.net))"
      taxes: "item.taxes.filter(tax, tax.amount != 0 || round(net * tax.rate, decimals(currency)) == 0)"
      left: "size(removed) == 0 ? item : merge(item, {'quantity': item.quantity - sum(removed.map(one, one.quantity)), 'discount': 0})"
      is_divided: "size(removed) == 0 && shopify_is_divided(item, net, taxes, currency)"
      shares: >-
        !is_divided ? [] : allocate(money(net, currency), taxes.map(tax, round(tax.amount / tax.rate, 4))).transformList(i, share,
        shopify_line(merge(item, {'discount': 0}), share.amount, taxes[i].amount, taxes[i].rate, currency))
    is: >-
      net == 0 && (left.quantity == 0 || item.shipping && all_tax == 0) ? [] : is_divided ? shares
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

  # What the order's total has more than was paid, although nothing is outstanding. An exchange adds its goods to the total, and its refund
  # pays back only the difference.
  shopify_unpaid:
    takes: {sale: shopify_sale}
    returns: number
    is: >-
      !(sale.financial_status in ['paid', 'partially_refunded', 'refunded']) || sale.refunds.all(one, size(one.transactions) == 0) ? 0
      : math.greatest(0, sale.total - sum(shopify_removed(sale).map(one, one.net + one.tax)) - sum(sale.charges.map(one, one.amount)))

  # The value of a refund's goods that has paid for an exchange.
  shopify_set_off:
    takes: {refund: shopify_refund, sale: shopify_sale}
    returns: number
    let:
      money: "shopify_refunded(refund, false) + shopify_refunded(refund, true)"
    is: "money == 0 || shopify_unpaid(sale) == 0 ? 0 : math.greatest(0, sum(refund.items.map(one, one.net + one.tax)) - money)"

  shopify_awaits_refund:
    takes: {sale: shopify_sale}
    returns: bool
    is: "sale.refunds.exists(refund, shopify_is_pending(refund))"

  shopify_is_pending:
    takes: {refund: shopify_refund}
    returns: bool
    is: "refund.transactions.exists(one, !(one.status in ['success', 'failure', 'error']))"

  shopify_edits_add_up:
    takes: {sale: shopify_sale}
    returns: bool
    let:
      total: "sale.total - sum(shopify_removed(sale).map(one, one.net + one.tax))"
      paid: "sum(sale.charges.map(one, one.amount))"
    is: >-
      paid >= sale.total || paid <= total && sum(sale.refunds.map(refund, shopify_set_off(refund, sale))) == shopify_unpaid(sale)
      && (sale.edited_total == null || sale.refunds.exists(refund, !shopify_is_removal(refund, sale)) || sale.edited_total == total)

  # All that one gateway took is one payment, which grows with each charge. Stripe's keep their own ids, and gift cards are one of their own.
  shopify_payments:
    takes: {sale: shopify_sale}
    returns: [payment]
    let:
      taken: "sale.charges.map(one, shopify_paid_to(one.gateway) != 'bank' && one.amount != 0, merge(one, {'id': shopify_payment_id(one, sale)}))"
    is: "index_by(taken, 'id').transformList(id, charges, shopify_add_charges(charges, sale.currency))"

  shopify_add_charges:
    takes: {charges: list, currency: text}
    returns: payment
    let:
      gateway: "charges[0].gateway"
    is:
      id: "charges[0].id"
      date: last(charges).date
      at: last(charges).at
      amount: "money(sum(charges.map(one, one.amount)), currency)"
      gift_card: "shopify_is_gift_card(gateway) ? true : null"
      provider: "shopify_is_gift_card(gateway) ? null : shopify_paid_to(gateway) == 'stripe' ? 'stripe' : gateway.lower()"

  shopify_payment_id:
    takes: {charge: shopify_charge, sale: shopify_sale}
    returns: text
    let:
      first: "sale.charges.map(one, shopify_paid_to(one.gateway) != 'bank' && !shopify_is_gift_card(one.gateway), one.gateway) + [charge.gateway]"
    is: >-
      shopify_paid_to(charge.gateway) == 'stripe' && size(charge.intents) > 0 ? charge.intents[0] : system_name() + '-' + string(sale.id)
      + (shopify_is_gift_card(charge.gateway) ? '-gift' : charge.gateway == first[0] ? '' : '-' + to_key(charge.gateway))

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
    let:
      is_explained: >-
        sum(refund.items.map(one, one.net + one.tax)) == amount && refund.items.all(one, size(default(lines_by_item[string(one.id)][0].lines, [])) == 1)
      parts: >-
        !is_explained ? [] : refund.items.map(one, cel.bind(line, lines_by_item[string(one.id)][0].lines[0], {'tax_rate': line.tax_rate,
        'shipping': default(line.shipping, false) ? true : null, 'net': money(one.net, currency), 'tax': money(one.tax, currency)}))
    is: "is_explained ? add_up_parts(parts) : null"

  # Money that has gone back by bank or otherwise; nothing while a part of the refund is pending.
  shopify_refunded:
    takes: {refund: shopify_refund, by_bank: bool}
    returns: number
    is: >-
      shopify_is_pending(refund) ? 0
      : sum(refund.transactions.map(one, one.status == 'success' && (shopify_paid_to(one.gateway) == 'bank') == by_bank, one.amount))

  # A share of parts, in proportion to their amounts.
  shopify_share:
    takes: {parts: [part], amount: money}
    returns: [part]
    let:
      shares: "allocate(amount, parts.map(part, part.net + part.tax))"
      taxes: "parts.transformList(i, part, shares[i] == 0 ? shares[i] : round(part.tax * shares[i].amount / (part.net + part.tax).amount))"
    is: "parts.transformList(i, part, merge(part, {'net': shares[i] - taxes[i], 'tax': taxes[i]}))"

  # The parts of a refund's goods that have paid for an exchange.
  shopify_set_off_parts:
    takes: {refund: shopify_refund, sale: shopify_sale, lines_by_item: map}
    returns: [part]
    let:
      amount: "shopify_set_off(refund, sale)"
      parts: "amount == 0 ? null : shopify_refund_parts(refund, sum(refund.items.map(one, one.net + one.tax)), lines_by_item, sale.currency)"
    is: "parts == null ? [] : shopify_share(parts, money(amount, sale.currency))"

  # The parts of the money that has gone back.
  shopify_money_parts:
    takes: {refund: shopify_refund, amount: number, sale: shopify_sale, lines_by_item: map}
    returns?: [part]
    let:
      off: "shopify_set_off_parts(refund, sale, lines_by_item)"
      all: "shopify_refund_parts(refund, amount + sum(off.map(part, (part.net + part.tax).amount)), lines_by_item, sale.currency)"
    is: "all == null || size(off) == 0 ? all : all.transformList(i, part, merge(part, {'net': part.net - off[i].net, 'tax': part.tax - off[i].tax}))"

  shopify_refunded_goods:
    takes: {refund: shopify_refund, sale: shopify_sale}
    returns: [shopify_refunded_item]
    let:
      items: "index_by(sale.items.filter(item, or_null(default(item.sku, null)) != null && !default(item.gift_card, false)), 'id')"
    is: "refund.items.map(one, one.quantity > 0 && string(one.id) in items, merge(one, {'sku': items[string(one.id)][0].sku}))"

  # One refund for each way by which its money went back: the shop's gateways, gift cards, and the bank.
  shopify_refunds:
    takes: {sale: shopify_sale, lines_by_item: map}
    returns: [refund]
    is: "flatten(flatten(sale.refunds.map(refund, ['', '-gift', '-bank'].map(way, shopify_refund_by(way, refund, sale, lines_by_item)))))"

  shopify_refund_by:
    takes: {way: text, whole: shopify_refund, sale: shopify_sale, lines_by_item: map}
    returns: [refund]
    let:
      own: "whole.transactions.filter(one, one.status != 'success' || shopify_is_gift_card(one.gateway) == (way == '-gift'))"
      refund: "merge(whole, {'transactions': own})"
      amount: "shopify_refunded(refund, way == '-bank')"
      parts: "amount <= 0 ? null : shopify_money_parts(whole, shopify_refunded(whole, false) + shopify_refunded(whole, true), sale, lines_by_item)"
      is_all: "amount == shopify_refunded(whole, false) + shopify_refunded(whole, true)"
      goods: "shopify_refunded_goods(whole, sale).map(one, {'sku': one.sku, 'quantity': one.quantity, 'net': money(one.net, sale.currency)})"
      head: "{'id': system_name() + '-' + string(whole.id) + way, 'date': whole.date, 'at': whole.at, 'reason': or_null(whole.note), 'by_bank': way == '-bank'}"
    is: >-
      amount <= 0 ? [] : [merge(head, {'payment': head.by_bank ? null : shopify_refunded_payment(refund, sale), 'amount': money(amount, sale.currency),
      'parts': parts == null || is_all ? parts : shopify_share(parts, money(amount, sale.currency)), 'goods': is_all ? goods : null})]

  # The values of RefundLineItemRestockType. Goods that are refunded before any shipment have not left, whatever it says.
  shopify_withdrawals:
    takes: {refund: shopify_refund, sale: shopify_sale}
    returns: [withdrawal]
    let:
      has_left: "sale.shipments.exists(one, timestamp(one.at) <= timestamp(refund.at)) || size(sale.shipments) == 0 && sale.fulfillment_status == 'fulfilled'"
      fates: "{'cancel': 'unsent', 'return': 'returned', 'legacy_restock': 'returned'}"
    is: >-
      shopify_refunded_goods(refund, sale).map(one, {'sku': one.sku, 'quantity': one.quantity, 'date': refund.date, 'at': refund.at,
      'fate': has_left ? default(fates[default(one.restock, '')], 'unknown') : 'unsent'})

  # `lines` have a `sku`, a `quantity` and `gift_card`.
  shopify_shipment:
    takes: {time: moment, lines: list}
    returns: shipment
    is: "merge(time, {'goods': lines.map(line, or_null(line.sku) != null && !line.gift_card, {'sku': line.sku.trim(), 'quantity': line.quantity})})"

  # Shopify does not mark the line of a tip. It has no product, and the amount of `totalTipReceivedSet`.
  shopify_mark_tip:
    takes: {items: [shopify_item], tip: number}
    returns: [shopify_item]
    let:
      places: >-
        tip == 0 ? [] : items.transformList(i, item, default(item.sku, null) == null && !item.shipping && !default(item.gift_card, false) && item.amount == tip, i)
    is: "size(places) == 0 ? items : items.transformList(i, item, i == last(places) ? merge(item, {'tip': true}) : item)"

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
      by_item: "index_by(items, 'id')"
      set_off: "flatten(sale.refunds.map(refund, shopify_set_off_parts(refund, sale, by_item)))"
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
        lines: >-
          flatten(items.map(item, item.lines)) + set_off.map(part, {'description': 'Paid by the goods that were exchanged', 'quantity': 1,
          'unit_price': -part.net, 'net': -part.net, 'tax': -part.tax, 'tax_rate': part.tax_rate})
        tax: "money(sale.tax - sum(removed.map(one, one.tax)), sale.currency) - sum(set_off.map(part, part.tax))"
        total: "money(sale.total - sum(removed.map(one, one.net + one.tax)), sale.currency) - sum(set_off.map(part, part.net + part.tax))"
      changed_at: string(timestamp(sale.changed_at))
      cancelled: cancelled
      shipped: >-
        sale.fulfillment_status == 'fulfilled' || sale.fulfillment_status == 'fulfillment_not_required' && !cancelled
        && size(sale.refunds) == 0
      cancelled_on?: sale.cancelled_on
      shipped_on: "size(sale.shipments) == 0 ? null : last(sale.shipments)"
      shipments?: sale.shipped_goods
      withdrawn: "flatten(sale.refunds.map(refund, size(removed) == 0 || !shopify_is_removal(refund, sale), shopify_withdrawals(refund, sale)))"
      # Only a pending order waits for the customer's transfer. The carrier collects cash on delivery.
      collect: "sale.financial_status == 'pending' && sale.gateways.all(name, shopify_paid_to(name) == 'bank' && !name.lower().matches('^cash.on.delivery'))"
      left_out: "sale.test ? 'It is a test order.' : null"
      since: "shopify_is_old(sale.placed_at) ? '1999-12-31T00:00:00Z' : null"
      incomplete: "!cancelled && sum(sale.refunds.map(refund, sum(refund.items.map(one, one.quantity)))) > sum(removed.map(one, one.quantity))"
      payments: shopify_payments(sale)
      refunds: "shopify_refunds(sale, by_item)"

  # A search for a value as it is written.
  shopify_search:
    takes: {field: text, value: text}
    returns: text
    is: >-
      field + ':"' + value.replace('\\', '\\\\').replace('"', '\\"') + '"'

  # False for a shipment from before `send_shipments_to` named this shop. Without a time, it counts from the start of its day.
  shopify_is_news:
    takes: {shipment: map}
    returns: bool
    is: >-
      timestamp(default(shipment.at, shipment.date + 'T00:00:00Z'))
      >= math.greatest([switched_on('erp_ships'), switched_on('send_shipments_to/' + system_name())])
