# The order of a webhook as a sale (see shopify.yaml). The fields are those of shopify.dev/docs/api/admin-rest/latest/resources/order.

functions:
  # A webhook lists no payments and does not explain edits. It is complete if the order is unpaid or wholly paid, in one way, and nothing was
  # taken off without a refund. It does not say when the order was paid, so one that may be paid on a later day is left to the poll.
  shopify_webhook_is_complete:
    takes: {order: shopify_webhook_order}
    returns: bool
    let:
      gateways: "distinct(default(order.payment_gateway_names, []))"
      placed_at: "coalesce(order.processed_at, order.created_at, '')"
      conditions:
        - "size(gateways) <= 1 && gateways.all(name, !shopify_is_gift_card(name) && shopify_paid_to(name) in ['shop', 'bank'])"
        - "dec(default(order.total_tip_received, 0)) == 0 && default(order.original_total_additional_fees_set, null) == null"
        - >-
          order.financial_status in ['pending', 'authorized', 'voided']
          || order.financial_status in ['paid', 'partially_refunded', 'refunded'] && dec(default(order.total_outstanding, 0)) == 0
        - "default(order.refunds, []).all(refund, size(refund.transactions) > 0)"
        - "default(order.shipping_lines, []).all(line, !default(line.is_removed, false))"
        - "placed_at == '' || !shopify_is_old(placed_at)"
        - "order.financial_status != 'paid' || default(order.updated_at, '').startsWith(placed_at.substring(0, 10))"
    is: "conditions.all(holds, holds)"

  # The poll asks a person about the others, once.
  shopify_webhook_is_enough:
    takes: {order: shopify_webhook_order}
    returns: bool
    is: "shopify_webhook_is_complete(order) && !shopify_has_channel_tax(shopify_webhook_items(order))"

  # `price` is in the shop's currency, and `price_set` has it in the customer's too.
  shopify_webhook_amount:
    takes: {holder: map, name: text}
    returns: number
    is: "dec(default(holder[name + '_set'].presentment_money.amount, holder[name]))"

  shopify_webhook_moment:
    takes: {time: text}
    returns: moment
    is: {date: "time.substring(0, 10)", at: string(timestamp(time))}

  shopify_webhook_address:
    takes: {address?: shopify_webhook_address}
    returns?: address
    let:
      fields: "{'street': 'address1', 'street2': 'address2', 'city': 'city', 'region': 'province_code', 'postal_code': 'zip'}"
      name: "coalesce(or_null(default(address.company, null)), or_null(default(address.name, null)), null)"
    is: >-
      address == null ? null
      : merge(fields.transformMap(ours, theirs, or_null(default(address[theirs], null))), {'name': name, 'country': default(address.country_code, null)})

  shopify_webhook_item:
    takes: {line: shopify_webhook_line, description: text, quantity: number}
    returns: shopify_item
    is:
      id: "default(line.id, 0)"
      sku: "or_null(default(line.sku, null))"
      description: description
      shipping: false
      gift_card: "default(line.gift_card, false) ? true : null"
      quantity: quantity
      amount: "shopify_webhook_amount(line, 'price') * quantity"
      discount: "sum(default(line.discount_allocations, []).map(one, shopify_webhook_amount(one, 'amount')))"
      taxes: >-
        line.tax_lines.map(tax, {'rate': dec(tax.rate), 'amount': shopify_webhook_amount(tax, 'price'),
        'by_channel': default(tax.channel_liable, false)})

  shopify_webhook_items:
    takes: {order: shopify_webhook_order}
    returns: [shopify_item]
    let:
      goods: >-
        order.line_items.map(line, merge(shopify_webhook_item(line, default(line.name, line.title), line.quantity),
        {'extra': line_extra(shopify_raw_line(line, default(line.properties, [])))}))
      duties: >-
        default(order.duties_included, false) ? [] : flatten(order.line_items.map(line,
        default(line.duties, []).map(duty, shopify_webhook_item(duty, 'Duty: ' + default(line.name, line.title), 1))))
      shipping: "order.shipping_lines.map(line, merge(shopify_webhook_item(line, default(or_null(line.title), 'Shipping'), 1), {'shipping': true}))"
    is: goods + duties + shipping

  shopify_webhook_refund:
    takes: {refund: shopify_webhook_refund, order: shopify_webhook_order}
    returns: shopify_refund
    let:
      goods: >-
        refund.refund_line_items.map(one, {'id': one.line_item_id, 'quantity': one.quantity, 'tax': shopify_webhook_amount(one, 'total_tax'),
        'restock': default(one.restock_type, ''),
        'net': shopify_webhook_amount(one, 'subtotal') - (order.taxes_included ? shopify_webhook_amount(one, 'total_tax') : 0)})
      shipping: >-
        default(refund.order_adjustments, []).map(one, one.kind == 'shipping_refund' && size(order.shipping_lines) == 1,
        {'id': order.shipping_lines[0].id, 'quantity': 0, 'tax': -shopify_webhook_amount(one, 'tax_amount'), 'net': -shopify_webhook_amount(one, 'amount')})
    is:
      id: refund.id
      at: string(timestamp(refund.processed_at))
      date: "refund.processed_at.substring(0, 10)"
      note: "default(refund.note, null)"
      items: goods + shipping
      transactions: "refund.transactions.map(one, one.kind == 'refund', {'gateway': one.gateway, 'status': one.status, 'amount': dec(one.amount)})"

  # Times are in the shop's time zone, so they begin with its date. `received_at` stands in for those that are missing.
  shopify_webhook_sale:
    takes: {order: shopify_webhook_order, received_at: text}
    returns: shopify_sale
    let:
      placed_at: "coalesce(order.processed_at, order.created_at, received_at)"
      ship_to: "shopify_webhook_address(default(order.shipping_address, null))"
    is:
      id: order.id
      name: order.name
      date: "placed_at.substring(0, 10)"
      changed_at: "default(order.updated_at, placed_at)"
      cancelled_at: "default(order.cancelled_at, null)"
      cancelled_on: "default(order.cancelled_at, null) == null ? null : shopify_webhook_moment(order.cancelled_at)"
      placed_at: placed_at
      test: "default(order.test, false)"
      gateways: "default(order.payment_gateway_names, [])"
      shipments: "default(order.fulfillments, []).map(one, one.status == 'success', shopify_webhook_moment(one.created_at))"
      shipped_goods: >-
        default(order.fulfillments, []).map(one, one.status == 'success', shopify_shipment(shopify_webhook_moment(one.created_at),
        default(one.line_items, []).map(line, {'sku': default(line.sku, null), 'gift_card': default(line.gift_card, false), 'quantity': line.quantity})))
      purchase_order: "default(order.po_number, null)"
      financial_status: order.financial_status
      fulfillment_status: "default(order.fulfillment_status, 'unfulfilled')"
      currency: "default(order.presentment_currency, order.currency)"
      tax_included: order.taxes_included
      total: "shopify_webhook_amount(order, 'total_price')"
      tax: "shopify_webhook_amount(order, 'total_tax')"
      extra: "order_extra(shopify_raw_order(order, default(order.tags, '').split(','), default(order.note_attributes, [])))"
      edited_total: null
      ship_to: ship_to
      items: shopify_webhook_items(order)
      customer: >-
        shopify_customer(default(order.customer.id, null), [default(order.customer.first_name, ''), default(order.customer.last_name, '')],
        coalesce(order.email, order.customer.email, null), shopify_webhook_address(default(order.billing_address, null)), ship_to,
        default(order.billing_address.company, null))
      charges: >-
        order.financial_status in ['pending', 'authorized', 'voided'] ? [] : [{'gateway': default(order.payment_gateway_names[0],
        'shopify_payments'),
        'date': placed_at.substring(0, 10), 'at': string(timestamp(placed_at)), 'amount': shopify_webhook_amount(order, 'total_price'), 'intents': []}]
      refunds: "default(order.refunds, []).map(refund, shopify_webhook_refund(refund, order))"
