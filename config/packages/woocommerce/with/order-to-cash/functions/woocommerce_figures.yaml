# An order as WooCommerce states it, for `read_figures`. The fields are those of woocommerce.github.io/woocommerce-rest-api-docs.

functions:
  woocommerce_figures_limits:
    returns: [text]
    let:
      left_out: >-
        'Carts, deleted orders, and unpaid orders that are pending or failed in WooCommerce are left out. '
        + 'So are the test orders of WooPayments; other gateways do not mark theirs.'
      paid: >-
        'WooCommerce does not record how much was paid. The total of a paid order counts as its payment, '
        + 'so only the payment provider shows whether an order was changed after its payment.'
      gift_cards: >-
        'WooCommerce does not mark gift cards. One that is sold counts as revenue, '
        + 'and if the total of an order is less than its lines, the rest counts as paid by gift card.'
      cancelled: "'WooCommerce does not record when an order was cancelled, so the time of its last change is used.'"
      goods: "'Goods count as shipped when their WooCommerce order is completed, and as returned when they are refunded after that.'"
    is: "[left_out, paid, gift_cards, cancelled, goods]"

  woocommerce_id_lists:
    takes: {ids: [text]}
    returns: [text]
    is: "index_by(ids.transformList(i, id, {'batch': int(i / 100), 'id': id}), 'batch').transformList(batch, some, some.map(one, one.id).join(','))"
    examples:
      - {ids: ["1", "2"], is: ["1,2"]}

  # An order that was paid stays a sale, even if a chargeback has set it to `failed`.
  woocommerce_is_stated:
    takes: {order: woocommerce_order}
    returns: bool
    is: >-
      (order.date_paid_gmt != null || order.status == 'trash' || default(lookup('woocommerce_statuses', order.status, 'stage'), '') != 'none')
      && !order.meta_data.exists(one, one.key == '_wcpay_mode' && one.value == 'test')

  # Where the money of an order arrives; null if the table lacks its method.
  woocommerce_stated_route:
    takes: {order: woocommerce_order}
    returns?: text
    is: >-
      coalesce(lookup('woocommerce_methods', order.payment_method == '' ? 'other' : order.payment_method, 'paid_to'),
      lookup('woocommerce_methods', regex.extractAll(order.payment_method, '^(stripe|woocommerce_payments)_').join(''), 'paid_to'), null)

  # The taxes of an order or a refund, by rate. Only their sum is stated if a line has several, or if the rounded rates do not add up to it.
  woocommerce_stated_taxes:
    takes: {document: map, tax: number, sign: number, places: number, currency: text}
    returns: [stated_tax]
    let:
      parts: >-
        document.tax_lines.map(line, {'rate': '%.4f'.format([dec(default(line.rate_percent, 0))]),
        'amount': sign * (dec(line.tax_total) + dec(line.shipping_tax_total))}).filter(part, part.amount != 0)
      rates: "index_by(parts, 'rate').transformList(rate, some, {'rate': dec(rate), 'amount': round(sum(some.map(one, one.amount)), places)})"
      stacked: >-
        size(parts) > 1 && document.line_items.exists(line, size(line.taxes.filter(one, one.total != '' && dec(one.total) != 0)) > 1)
    is: >-
      stacked || sum(rates.map(one, one.amount)) != tax ? [{'tax': money(tax, currency)}]
      : rates.map(one, {'rate': one.rate == 0 ? null : one.rate, 'tax': money(one.amount, currency)})

  # The lines of a refund are negative. If they do not explain its amount, the shop states no tax, and the order's rates are named instead.
  woocommerce_stated_credit:
    takes: {refund: woocommerce_refund, taxes: [stated_tax], places: number, currency: text}
    returns: map
    let:
      lines: "refund.line_items + default(refund.shipping_lines, []) + default(refund.fee_lines, [])"
      tax: "-sum(lines.map(line, dec(line.total_tax)))"
      exact: "has(refund.tax_lines) && round(tax - sum(lines.map(line, dec(line.total))), places) == dec(refund.amount)"
    is:
      id: "system_name() + '-' + string(refund.id)"
      at: "refund.date_created_gmt + 'Z'"
      amount: "money(refund.amount, currency)"
      taxes: "size(taxes) == 0 ? [] : exact ? woocommerce_stated_taxes(refund, round(tax, places), -1, places, currency) : null"
      rates: "exact || size(taxes) == 0 || taxes.exists(one, default(one.rate, null) == null) ? null : taxes.map(one, one.rate)"

  # The ids are those under which the source reports payments and refunds. Stripe's plugin keeps its own in `_stripe_intent_id`,
  # `transaction_id` and `_stripe_refund_id` (github.com/woocommerce/woocommerce-gateway-stripe, class-wc-stripe-order-helper.php).
  woocommerce_stated_payment:
    takes: {document: map, route: text, method: text, at: text, amount: money}
    returns: stated_payment
    let:
      stripe_id: >-
        route != 'stripe' ? null : coalesce(or_null(default(document.meta_data.filter(one,
        one.key == (amount < 0 ? '_stripe_refund_id' : '_stripe_intent_id'))[0].value, null)), or_null(default(document.transaction_id, null)), null)
    is:
      id: "default(stripe_id, system_name() + '-' + string(document.id))"
      at: "at + 'Z'"
      amount: amount
      assumed: "amount > 0"
      via: "route == 'bank' ? 'bank' : 'provider'"
      provider: "route == 'stripe' ? 'stripe' : route == 'bank' ? null : method"
      reference: "route in ['stripe', 'bank'] ? null : or_null(default(document.transaction_id, ''))"
      known_as: "route == 'bank' ? null : list_provider_names(route == 'stripe' ? route : method)"

  # Before version 10.9, Stripe's plugin kept only the id of the latest refund, in the order. Completing an unpaid order
  # gives it a day of payment (WC_Order::maybe_set_date_paid), which says nothing about a transfer.
  woocommerce_stated_payments:
    takes: {order: woocommerce_order, refunds: [woocommerce_refund]}
    returns: [stated_payment]
    let:
      route: "default(woocommerce_stated_route(order), '')"
      paid: "woocommerce_stated_payment(order, route, order.payment_method, order.date_paid_gmt, money(order.total, order.currency))"
      refunded: >-
        refunds.map(one, woocommerce_stated_payment({'id': one.id, 'meta_data': one.meta_data + (size(refunds) == 1 ? order.meta_data : [])},
        route, order.payment_method, one.date_created_gmt, money(-dec(one.amount), order.currency)))
      on_account: "route == 'bank' && order.date_paid_gmt == order.date_completed_gmt"
    is: "((on_account ? [] : [paid]) + refunded).filter(one, one.amount != 0)"

  # What was refunded before the order was completed has never left.
  woocommerce_stated_goods:
    takes: {order: woocommerce_order, refunds: [woocommerce_refund], shipped_at: text}
    returns: list
    let:
      refunded: >-
        flatten(refunds.map(refund, refund.line_items.map(line, {'sku': or_null(line.sku), 'quantity': -abs(line.quantity),
        'at': refund.date_created_gmt + 'Z' > shipped_at ? refund.date_created_gmt + 'Z' : shipped_at})))
      ordered: "order.line_items.map(line, {'sku': or_null(line.sku), 'quantity': line.quantity, 'at': shipped_at})"
    is: "(ordered + refunded).filter(one, one.sku != null && one.quantity != 0)"

  # Plugins for gift cards and store credit lower the total and leave the lines. The shop may round each line, so a smaller gap is none.
  woocommerce_stated_sale:
    takes: {order: woocommerce_order, refunds: [woocommerce_refund], shop_decimals: number}
    returns: stated_sale
    let:
      currency: order.currency
      places: "math.least(shop_decimals, decimals(currency))"
      placed_at: "order.date_created_gmt + 'Z'"
      # The privacy eraser overwrites the names, and marks the order (WC_Privacy_Erasers::remove_order_personal_data).
      is_erased: "order.meta_data.exists(one, one.key == '_anonymized' && one.value == 'yes')"
      stage: "order.status == 'trash' ? '' : lookup('woocommerce_statuses', order.status, 'stage')"
      shipped_at: "order.date_completed_gmt != null ? order.date_completed_gmt + 'Z' : stage == 'shipped' ? order.date_modified_gmt + 'Z' : null"
      lines: "order.line_items + order.shipping_lines + order.fee_lines"
      gap: "round(sum(lines.map(line, dec(line.total))) + dec(order.total_tax) - dec(order.total), places)"
      redeemed: "gap > size(lines) * [1, 0.1, 0.01, 0.001, 0.0001][places] ? gap : 0"
      taxes: "woocommerce_stated_taxes(order, round(dec(order.total_tax), places), 1, places, currency)"
    is:
      id: "system_name() + '-' + to_key(order.number)"
      number: order.number
      link: "'../../../wp-admin/post.php?action=edit&post=' + string(order.id)"
      customer:
        name: "is_erased ? null : woocommerce_name(order.billing)"
        email: "is_erased ? null : or_null(order.billing.email)"
      country: "coalesce(woocommerce_tax_country(order), or_null(order.shipping.country), or_null(order.billing.country), null)"
      placed_at: placed_at
      shipped_at: shipped_at
      trashed?: "order.status == 'trash' ? true : null"
      cancelled_at: "stage == 'cancelled' ? order.date_modified_gmt + 'Z' : null"
      total: "money(dec(order.total) + redeemed, currency)"
      taxes: taxes
      tips: "money(sum(order.fee_lines.map(line, decode_entities(default(line.name, '')) in tip_fees() && dec(line.total_tax) == 0, dec(line.total))), currency)"
      credits: "refunds.map(refund, dec(refund.amount) != 0, woocommerce_stated_credit(refund, taxes, places, currency))"
      payments: >-
        (order.date_paid_gmt == null ? [] : woocommerce_stated_payments(order, refunds)) + (redeemed == 0 ? []
        : [{'id': system_name() + '-' + string(order.id), 'at': placed_at, 'amount': money(redeemed, currency), 'via': 'gift_card'}])
      goods: "shipped_at == null ? [] : woocommerce_stated_goods(order, refunds, shipped_at)"
