# Turns an order of WooCommerce's REST API into its report. The totals of lines are after discounts and without tax, however the shop shows
# prices (woocommerce.github.io/woocommerce-rest-api-docs, "Order properties").

functions:
  woocommerce_stage:
    takes: {order: woocommerce_order}
    returns: text
    is: "default(lookup('woocommerce_statuses', order.status, 'stage'), 'unknown')"

  woocommerce_paid_to:
    takes: {order: woocommerce_order}
    returns: text
    let:
      method: "default(or_null(order.payment_method), 'other')"
    is: >-
      coalesce(lookup('woocommerce_methods', method, 'paid_to'),
      lookup('woocommerce_methods', regex.extractAll(method, '^(stripe|woocommerce_payments)_').join(''), 'paid_to'), 'unknown')

  woocommerce_meta:
    takes: {order: woocommerce_order, name: text}
    returns?: text
    is: "or_null(default(order.meta_data.filter(one, one.key == name)[0].value, null))"

  woocommerce_all_meta:
    takes: {holder: map}
    returns: map
    is: "index_by(default(holder.meta_data, []), 'key').transformMap(key, same, same[0].value)"

  woocommerce_raw_order:
    takes: {order: woocommerce_order}
    returns: woocommerce_raw_order
    is:
      number: order.number
      customer_note: "or_null(default(order.customer_note, null))"
      payment_method: or_null(order.payment_method)
      meta: woocommerce_all_meta(order)

  woocommerce_is_old:
    takes: {time?: text}
    returns: bool
    is: "time == null || timestamp(time + 'Z') < timestamp('1999-12-31T00:00:00Z')"

  # A cart is no order, but one that was paid stays one. An order from before the go-live counts once something has happened to it since.
  woocommerce_is_reported:
    takes: {order: woocommerce_order, refunds: [woocommerce_refund]}
    returns: bool
    let:
      times: >-
        [order.date_created_gmt, default(order.date_paid_gmt, order.date_paid), default(order.date_completed_gmt, order.date_completed)]
        + refunds.map(refund, default(refund.date_created_gmt, refund.date_created))
    is: >-
      (woocommerce_stage(order) != 'none' || order.date_paid != null)
      && (woocommerce_stage(order) == 'cancelled' && order.date_paid != null || times.exists(time, !woocommerce_is_old(time)))

  # The shop gives each time in its own zone, and in UTC.
  woocommerce_moment:
    takes: {holder: map, name: text}
    returns?: moment
    is: >-
      default(holder[name], null) == null ? null
      : {'date': holder[name].substring(0, 10), 'at': default(holder[name + '_gmt'], null) == null ? null : holder[name + '_gmt'] + 'Z'}

  woocommerce_number:
    takes: {text: any}
    returns: number
    is: "text == '' ? 0 : dec(text)"

  woocommerce_address:
    takes: {address: woocommerce_address}
    returns?: address
    let:
      fields: "{'street': 'address_1', 'street2': 'address_2', 'city': 'city', 'region': 'state', 'postal_code': 'postcode', 'country': 'country'}"
    is: >-
      or_null(address.address_1) == null && or_null(address.country) == null ? null : merge(fields.transformMap(ours, theirs, or_null(address[theirs])),
      {'name': woocommerce_name(address)})

  # The firm of an address, or else its person, as plain text.
  woocommerce_name:
    takes: {address: woocommerce_address}
    returns?: text
    is: "or_null(decode_entities(default(or_null(address.company), address.first_name + ' ' + address.last_name)))"
    examples:
      - {address: {company: Smith &amp; Sons, first_name: Ada, last_name: Smith}, is: Smith & Sons}
      - {address: {company: "", first_name: "", last_name: ""}, is: null}

  # A compound tax is on the price with the other taxes.
  woocommerce_rate:
    takes: {taxes: [woocommerce_tax]}
    returns: number
    is: "(100 + sum(taxes.map(tax, !tax.compound, tax.rate))) * (100 + sum(taxes.map(tax, tax.compound, tax.rate))) / 100 - 100"
    examples:
      - {taxes: [{rate: 5, compound: false}, {rate: 10, compound: true}], is: 15.5}

  # The taxes of a line. One that is listed with nothing to pay does not apply, unless the line is free.
  woocommerce_taxes:
    takes: {line: woocommerce_line, rates: map}
    returns: [woocommerce_tax]
    is: >-
      line.taxes.map(tax, tax.total != '' && (dec(tax.total) != 0 || woocommerce_number(line.total) == 0),
      cel.bind(rate, rates[string(tax.id)][0], {'rate': dec(rate.rate_percent), 'compound': rate.compound, 'amount': dec(tax.total)}))

  # Several taxes on a line are each on all of it. But a negative fee is divided among the rates of the goods, and so is shipping by some plugins.
  woocommerce_is_divided:
    takes: {net: number, taxes: [woocommerce_tax], cent: number}
    returns: bool
    is: >-
      size(taxes) > 1 && taxes.all(tax, tax.rate > 0 && !tax.compound) && abs(sum(taxes.map(tax, net * tax.rate / 100 - tax.amount))) > size(taxes) * cent
      && abs(sum(taxes.map(tax, tax.amount * 100 / tax.rate)) - net) <= sum(taxes.map(tax, cent * 100 / tax.rate))

  woocommerce_shares:
    takes: {line: woocommerce_line, rates: map, cent: number}
    returns: [{net: number, tax: number, rate: number}]
    let:
      net: woocommerce_number(line.total)
      taxes: "woocommerce_taxes(line, rates)"
      is_divided: "!has(line.quantity) && woocommerce_is_divided(net, taxes, cent)"
      whole: "is_divided ? sum(taxes.map(tax, tax.amount / tax.rate)) : 0"
    is: >-
      is_divided ? taxes.map(tax, {'net': round(net * (tax.amount / tax.rate / whole), 6), 'tax': tax.amount, 'rate': tax.rate})
      : [{'net': net, 'tax': woocommerce_number(line.total_tax), 'rate': woocommerce_rate(taxes)}]

  # The lines of an order or a refund before rounding, each with one tax rate.
  woocommerce_items:
    takes: {document: map, rates: map, cent: number}
    returns: [woocommerce_item]
    is: >-
      flatten((document.line_items + document.fee_lines + document.shipping_lines).map(line,
      woocommerce_shares(line, rates, cent).map(share, merge(share, woocommerce_item_head(line, share.net, share.tax)))))

  woocommerce_item_head:
    takes: {line: woocommerce_line, net: number, tax: number}
    returns: map
    is:
      line: line
      sku: "or_null(default(line.sku, null))"
      shipping: has(line.method_title)
      quantity: "default(line.quantity, 1)"
      description: >-
        decode_entities(coalesce(or_null(default(line.name, null)), or_null(default(line.method_title, null)), has(line.method_title) ? 'Shipping' : 'Fee'))
      discount: "has(line.subtotal) ? woocommerce_number(line.subtotal) - net : 0"
      discount_tax: "has(line.subtotal) ? woocommerce_number(line.subtotal_tax) - tax : 0"

  # The shop may round each line or only their sum. So amounts that had to be rounded may each move by a cent towards the stated sum.
  # A larger difference stays, and the process holds the order.
  woocommerce_round:
    takes: {amounts: [number], stated: number, cent: number, currency: text}
    returns: [number]
    let:
      rounded: "amounts.map(one, round(one / cent, 0) * cent)"
      gap: "round((stated - sum(rounded)) / cent, 0)"
      weights: "amounts.transformList(i, one, one == rounded[i] ? 0 : 1 + math.sign(gap) * (one - rounded[i]) / cent)"
    is: >-
      gap == 0 || abs(gap) > size(weights.filter(one, one > 0)) ? rounded
      : allocate(from_minor(abs(gap), currency), weights).transformList(i, share, rounded[i] + math.sign(gap) * to_minor(share) * cent)
    examples:
      - {amounts: [1.004, 1.003], stated: 2.01, cent: 0.01, currency: EUR, is: [1.01, 1.00]}

  woocommerce_lines:
    takes: {order: map, items: [woocommerce_item], tax: number, cent: number}
    returns: [line]
    let:
      nets: "woocommerce_round(items.map(one, one.net), dec(order.total) - tax, cent, order.currency)"
      taxes: "woocommerce_round(items.map(one, one.tax), tax, cent, order.currency)"
    is: >-
      items.transformList(i, item, item.net != 0 || item.quantity != 0 && !item.shipping,
      woocommerce_line(item, money(nets[i], order.currency), money(taxes[i], order.currency), order.prices_include_tax))

  woocommerce_line:
    takes: {item: woocommerce_item, net: money, tax: money, prices_include_tax: bool}
    returns: line
    let:
      discount: "round(price(item.discount + (prices_include_tax ? item.discount_tax : 0), net.currency))"
    is:
      sku: item.sku
      description: item.description
      shipping: item.shipping
      quantity: item.quantity
      unit_price: "unit_price(net, item.quantity)"
      stocked: "item.sku == null && '_reduced_stock' in woocommerce_all_meta(item.line) ? true : null"
      extra: "has(item.line.quantity) ? line_extra({'sku': item.sku, 'meta': woocommerce_all_meta(item.line)}) : null"
      liability: "!has(item.line.quantity) && item.tax == 0 && item.description in tip_fees() ? 'tip' : null"
      discount: "discount > 0 ? discount : null"
      net: net
      tax: tax
      tax_rate: item.rate

  # The refund by tax rate; null unless its lines, which are negative, explain all of the amount.
  woocommerce_refund_parts:
    takes: {items: [woocommerce_item], amount: money, currency: text}
    returns?: [part]
    let:
      groups: "index_by(items.map(one, one.net != 0 || one.tax != 0, merge(one, {'key': '%.4f %s'.format([one.rate, one.shipping])})), 'key')"
      parts: >-
        groups.transformList(key, some, cel.bind(tax, round(price(-sum(some.map(one, one.tax)), currency)), {'tax_rate': dec(key.split(' ')[0]),
        'shipping': some[0].shipping ? true : null, 'tax': tax, 'net': round(price(-sum(some.map(one, one.net + one.tax)), currency)) - tax}))
    is: "sum(parts.map(part, part.net + part.tax)) == amount ? parts : null"

  woocommerce_refunds:
    takes: {refunds: [woocommerce_refund], by_bank: bool, rates: map, cent: number, currency: text}
    returns: [refund]
    is: "refunds.map(refund, dec(refund.amount) != 0, merge(woocommerce_refund(refund, rates, cent, currency), {'by_bank': by_bank}))"

  woocommerce_refund:
    takes: {refund: woocommerce_refund, rates: map, cent: number, currency: text}
    returns: refund
    let:
      own:
        id: "system_name() + '-' + string(refund.id)"
        amount: "money(refund.amount, currency)"
        reason: "or_null(decode_entities(default(refund.reason, '')))"
        parts: "woocommerce_refund_parts(woocommerce_items(refund, rates, cent), money(refund.amount, currency), currency)"
        goods: "woocommerce_refunded(refund).map(line, {'sku': line.sku.trim(), 'quantity': -line.quantity, 'net': round(price(-dec(line.total), currency))})"
    is: "merge(woocommerce_moment(refund, 'date_created'), own)"

  woocommerce_refunded:
    takes: {refund: woocommerce_refund}
    returns: list
    is: "refund.line_items.filter(line, line.quantity < 0 && or_null(default(line.sku, null)) != null)"

  # The order's line counts what its refunds have put back into stock, in `_restock_refunded_items` (wc_restock_refunded_items).
  woocommerce_fate:
    takes: {order: woocommerce_order, refunds: [woocommerce_refund], refund: woocommerce_refund, sku: text}
    returns: text
    let:
      refunded: "-sum(flatten(refunds.map(one, woocommerce_refunded(one))).map(line, line.sku == sku, line.quantity))"
      restocked: "sum(order.line_items.map(line, line.sku == sku, dec(default(woocommerce_all_meta(line)['_restock_refunded_items'], 0))))"
    is: "order.date_completed == null || refund.date_created < order.date_completed ? 'unsent' : restocked >= refunded ? 'returned' : 'unknown'"

  woocommerce_withdrawals:
    takes: {order: woocommerce_order, refunds: [woocommerce_refund]}
    returns: [withdrawal]
    is: >-
      flatten(refunds.map(refund, woocommerce_refunded(refund).map(line, merge(woocommerce_moment(refund, 'date_created'),
      {'sku': line.sku.trim(), 'quantity': -line.quantity, 'fate': woocommerce_fate(order, refunds, refund, line.sku)}))))

  # What the lines have more than the total, beyond the rounding of each.
  woocommerce_gap:
    takes: {order: woocommerce_order, items: [woocommerce_item], cent: number}
    returns: number
    let:
      gap: "round((sum(items.map(one, one.net)) + dec(order.total_tax) - dec(order.total)) / cent, 0) * cent"
    is: "gift_cards() && gap > size(items) * cent ? gap : 0"

  # Stripe's plugin keeps the payment intent in `_stripe_intent_id`, and the charge in `transaction_id`
  # (github.com/woocommerce/woocommerce-gateway-stripe, class-wc-stripe-helper.php). It sets a paid order to `failed` when a dispute is lost.
  woocommerce_payments:
    takes: {order: woocommerce_order, gap: number}
    returns: [payment]
    let:
      own_id: "system_name() + '-' + string(order.id)"
      of_stripe: "woocommerce_paid_to(order) != 'stripe' ? null : coalesce(woocommerce_meta(order, '_stripe_intent_id'), or_null(order.transaction_id), null)"
      gift_card: "{'id': own_id + '-gift', 'amount': money(gap, order.currency), 'gift_card': true}"
      provider: "woocommerce_paid_to(order) == 'stripe' ? 'stripe' : or_null(default(order.payment_method, '').lower())"
      rest: "{'id': default(of_stripe, own_id), 'amount': money(order.total, order.currency), 'assumed': true, 'provider': provider}"
    is: >-
      (gap == 0 ? [] : [merge(woocommerce_moment(order, order.date_paid == null ? 'date_created' : 'date_paid'), gift_card)])
      + (order.date_paid == null || order.status == 'failed' || dec(order.total) == 0 || woocommerce_paid_to(order) == 'bank' ? []
      : [merge(woocommerce_moment(order, 'date_paid'), rest)])

  # The one country whose rates an order has. A rate's code is its country, state, name and priority, without the empty ones
  # (WC_Tax::get_rate_code). So a rate for all countries begins with its name, which may look like a country.
  woocommerce_tax_country:
    takes: {order: woocommerce_order}
    returns?: text
    let:
      countries: "distinct(flatten(order.tax_lines.map(line, regex.extractAll(default(line.rate_code, ''), '^([A-Z]{2})-.+-[0-9]+$'))))"
    is: "size(countries) == 1 && !(countries[0] in ['EU', 'UK']) ? countries[0] : null"
    examples:
      - {order: {tax_lines: [{rate_code: NL-VAT 21-1}, {rate_code: NL-VAT 9-1}]}, is: NL}
      - {order: {tax_lines: [{rate_code: US-CA-STATE TAX-1}]}, is: US}
      - {order: {tax_lines: [{rate_code: VAT-1}]}, is: null}

  # The shop charges its own country's tax for these methods (`woocommerce_local_pickup_methods` in WC_Customer::get_taxable_address).
  woocommerce_is_picked_up:
    takes: {order: woocommerce_order}
    returns: bool
    is: "order.shipping_lines.exists(line, default(line.method_id, '') in ['local_pickup', 'legacy_local_pickup', 'pickup_location'])"

  # `cent` is the smallest amount of the shop, which may have fewer decimals than its currency.
  # An order that is refunded in full before it has left counts as cancelled.
  woocommerce_report:
    takes: {order: woocommerce_order, refunds: [woocommerce_refund], shop_decimals: number}
    returns: order_report
    let:
      cent: "[1, 0.1, 0.01, 0.001, 0.0001][math.least(shop_decimals, decimals(order.currency))]"
      rates: "index_by(order.tax_lines, 'rate_id')"
      tax: "round(dec(order.total_tax) / cent, 0) * cent"
      items: "woocommerce_items(order, rates, cent)"
      gap: "woocommerce_gap(order, items, cent)"
      shipped: "woocommerce_stage(order) == 'shipped' || order.date_completed != null"
      cancelled: "woocommerce_stage(order) == 'cancelled' || order.status == 'refunded' && !shipped"
      stated: woocommerce_tax_country(order)
      taxed_in: "stated == coalesce(or_null(order.shipping.country), or_null(order.billing.country), stated) ? null : stated"
    is:
      order:
        number: order.number
        date: "order.date_created.substring(0, 10)"
        ship_to: woocommerce_address(order.shipping)
        taxed_in?: taxed_in
        picked_up?: "taxed_in != null && woocommerce_is_picked_up(order) ? true : null"
        customer:
          id: "order.customer_id == 0 || or_null(order.billing.company) != null ? null : string(order.customer_id)"
          company?: "or_null(order.billing.company) != null ? true : null"
          email: or_null(order.billing.email)
          tax_id: "(vat_number_fields().map(name, woocommerce_meta(order, name)).filter(id, id != null) + [null])[0]"
          address: woocommerce_address(order.billing)
          name: "coalesce(woocommerce_name(order.billing), or_null(order.billing.email), 'Guest')"
        lines: "woocommerce_lines(merge(order, {'total': dec(order.total) + gap}), items, tax, cent)"
        tax: "money(tax, order.currency)"
        total: "money(dec(order.total) + gap, order.currency)"
        extra: order_extra(woocommerce_raw_order(order))
      changed_at: "string(timestamp(order.date_modified_gmt + 'Z'))"
      cancelled: cancelled
      shipped: shipped
      shipped_on: "woocommerce_moment(order, 'date_completed')"
      withdrawn: "woocommerce_withdrawals(order, refunds)"
      collect: "order.payment_method == 'cod' ? false : null"
      since: "woocommerce_is_old(default(order.date_created_gmt, order.date_created)) ? '1999-12-31T00:00:00Z' : null"
      left_out: >-
        woocommerce_meta(order, '_wcpay_mode') == 'test' ? 'It is a test order of WooPayments.' : order.status == 'failed' ? 'Its payment has failed.' : null
      incomplete: "!cancelled && refunds.exists(refund, refund.line_items.exists(line, line.quantity != 0))"
      payments: "woocommerce_payments(order, gap)"
      refunds: "woocommerce_refunds(refunds, woocommerce_paid_to(order) == 'bank', rates, cent, order.currency)"

  woocommerce_describe_shipment:
    takes: {shipment: sent_shipment, number: number}
    returns: text
    is: >-
      'Shipment ' + string(number) + ': ' + shipment.goods.map(one, string(one.quantity) + ' × ' + one.sku).join(', ')
      + (has(shipment.carrier) ? ', by ' + shipment.carrier : '') + (has(shipment.tracking) ? ', tracking number ' + shipment.tracking : '')

  # False for a shipment from before `send_shipments_to` named this shop. Without a time, it counts from the start of its day.
  woocommerce_is_news:
    takes: {shipment: map}
    returns: bool
    is: >-
      timestamp(default(shipment.at, shipment.date + 'T00:00:00Z'))
      >= math.greatest([switched_on('erp_ships'), switched_on('send_shipments_to/' + system_name())])
