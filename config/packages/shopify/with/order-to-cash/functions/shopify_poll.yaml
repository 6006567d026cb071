# What the poll asks Shopify, and its answer as a sale (see shopify.yaml). The fields are those of the GraphQL Admin API 2026-10.

functions:
  shopify_line_fragments:
    returns: text
    is: >-
      '''fragment Money on MoneyBag { presentmentMoney { amount } }
      fragment Tax on TaxLine { rate channelLiable priceSet { ...Money } }
      fragment Lines on LineItemConnection { pageInfo { hasNextPage endCursor } nodes {
        id sku name quantity isGiftCard originalUnitPriceSet { ...Money } discountAllocations { allocatedAmountSet { ...Money } } taxLines { ...Tax }
        vendor customAttributes { key value } duties { id price { ...Money } taxLines { ...Tax } } } }'''

  shopify_lines_query:
    returns: text
    is: "'query($id: ID!, $after: String!) { order(id: $id) { lineItems(first: 250, after: $after) { ...Lines } } } ' + shopify_line_fragments()"

  shopify_order_query:
    returns: text
    is: >-
      '''query($id: ID!) { order(id: $id) {
        legacyResourceId name test edited processedAt updatedAt cancelledAt poNumber email presentmentCurrencyCode taxesIncluded dutiesIncluded
        displayFinancialStatus displayFulfillmentStatus totalPriceSet { ...Money } totalTaxSet { ...Money } currentTotalPriceSet { ...Money }
        customer { legacyResourceId firstName lastName } billingAddress { ...Address } shippingAddress { ...Address }
        note tags customAttributes { key value } lineItems(first: 250) { ...Lines }
        shippingLines(first: 20, includeRemovals: true) { pageInfo { hasNextPage } nodes {
          id title originalPriceSet { ...Money } discountAllocations { allocatedAmountSet { ...Money } } taxLines { ...Tax } } }
        fulfillments { createdAt status fulfillmentLineItems(first: 100) { pageInfo { hasNextPage } nodes { quantity lineItem { sku isGiftCard } } } }
        totalTipReceivedSet { ...Money } additionalFees { id name price { ...Money } taxLines { ...Tax } }
        transactions { kind status gateway processedAt paymentId receiptJson amountSet { ...Money } }
        refunds { legacyResourceId processedAt note
          refundLineItems(first: 250) { pageInfo { hasNextPage } nodes { lineItem { id } quantity restockType subtotalSet { ...Money } totalTaxSet { ...Money } } }
          refundShippingLines(first: 20) { nodes { shippingLine { id } subtotalAmountSet { ...Money } taxAmountSet { ...Money } } }
          transactions(first: 20) { pageInfo { hasNextPage } nodes { kind status gateway amountSet { ...Money } } } } } }
      fragment Address on MailingAddress { name company address1 address2 city provinceCode zip countryCodeV2 } ''' + shopify_line_fragments()

  shopify_is_whole:
    takes: {polled: map}
    returns: bool
    is: >-
      !default(polled.more_lines.pageInfo.hasNextPage, false) && !polled.order.shippingLines.pageInfo.hasNextPage
      && polled.order.refunds.all(refund, !refund.refundLineItems.pageInfo.hasNextPage && !refund.transactions.pageInfo.hasNextPage)

  # An order from before the go-live counts once something has happened to it since.
  shopify_is_reported:
    takes: {order: shopify_order}
    returns: bool
    is: >-
      ([order.processedAt, order.cancelledAt] + (order.transactions + order.refunds).map(one, one.processedAt)
      + default(order.fulfillments, []).map(one, one.createdAt)).exists(time, !shopify_is_old(time))

  shopify_polled_moment:
    takes: {time: text, timezone: text}
    returns: moment
    is: {date: "date(time, timezone)", at: string(timestamp(time))}

  shopify_polled_amount:
    takes: {bag?: shopify_money_bag}
    returns: number
    is: "bag == null ? 0 : dec(bag.presentmentMoney.amount)"

  shopify_polled_address:
    takes: {address?: shopify_mailing_address}
    returns?: address
    is: >-
      address == null ? null : {'name': coalesce(or_null(address.company), or_null(address.name), null), 'street': or_null(address.address1),
      'street2': or_null(address.address2), 'city': or_null(address.city), 'region': or_null(address.provinceCode),
      'postal_code': or_null(address.zip), 'country': address.countryCodeV2}

  shopify_polled_item:
    takes: {line: map, description: text, quantity: number, price: shopify_money_bag}
    returns: shopify_item
    is:
      id: line.id
      sku: "or_null(default(line.sku, null))"
      description: description
      shipping: false
      gift_card: "default(line.isGiftCard, false) ? true : null"
      quantity: quantity
      amount: "shopify_polled_amount(price) * quantity"
      discount: "sum(default(line.discountAllocations, []).map(one, shopify_polled_amount(one.allocatedAmountSet)))"
      taxes: >-
        line.taxLines.map(tax, {'rate': default(tax.rate, 0), 'amount': shopify_polled_amount(tax.priceSet),
        'by_channel': tax.channelLiable == true})

  shopify_polled_items:
    takes: {order: shopify_order, lines: [shopify_line_item]}
    returns: [shopify_item]
    let:
      goods: >-
        lines.map(line, merge(shopify_polled_item(line, line.name, line.quantity, line.originalUnitPriceSet),
        {'extra': line_extra(shopify_raw_line(line, default(line.customAttributes, [])))}))
      duties: "order.dutiesIncluded ? [] : flatten(lines.map(line, line.duties.map(duty, shopify_polled_item(duty, 'Duty: ' + line.name, 1, duty.price))))"
      fees: "order.additionalFees.map(fee, shopify_polled_item(fee, fee.name, 1, fee.price))"
      shipping: >-
        order.shippingLines.nodes.map(line, merge(shopify_polled_item(line, default(or_null(line.title), 'Shipping'), 1, line.originalPriceSet),
        {'shipping': true}))
    is: goods + duties + fees + shipping

  shopify_polled_refund:
    takes: {refund: shopify_order_refund, tax_included: bool, timezone: text}
    returns: shopify_refund
    let:
      goods: >-
        refund.refundLineItems.nodes.map(one, {'id': one.lineItem.id, 'quantity': one.quantity, 'tax': shopify_polled_amount(one.totalTaxSet),
        'restock': default(one.restockType, '').lower(),
        'net': shopify_polled_amount(one.subtotalSet) - (tax_included ? shopify_polled_amount(one.totalTaxSet) : 0)})
      shipping: >-
        refund.refundShippingLines.nodes.map(one, {'id': one.shippingLine.id, 'quantity': 0, 'tax': shopify_polled_amount(one.taxAmountSet),
        'net': shopify_polled_amount(one.subtotalAmountSet)})
    is:
      id: refund.legacyResourceId
      at: string(timestamp(refund.processedAt))
      date: "date(refund.processedAt, timezone)"
      note: refund.note
      items: goods + shipping
      transactions: >-
        refund.transactions.nodes.map(one, one.kind == 'REFUND',
        {'gateway': default(one.gateway, ''), 'status': one.status.lower(), 'amount': shopify_polled_amount(one.amountSet)})

  # Cash that is handed back at the point of sale is a transaction of its own. A receipt has no fixed form, so it is searched for Stripe's id.
  shopify_polled_charges:
    takes: {transactions: [shopify_order_transaction], timezone: text}
    returns: [shopify_charge]
    is: "transactions.map(one, one.status == 'SUCCESS' && one.kind in ['SALE', 'CAPTURE', 'CHANGE'], shopify_polled_charge(one, timezone))"

  shopify_polled_charge:
    takes: {transaction: shopify_order_transaction, timezone: text}
    returns: shopify_charge
    is:
      gateway: "default(transaction.gateway, '')"
      date: "date(transaction.processedAt, timezone)"
      at: string(timestamp(transaction.processedAt))
      amount: "transaction.kind == 'CHANGE' ? -abs(shopify_polled_amount(transaction.amountSet)) : shopify_polled_amount(transaction.amountSet)"
      intents: >-
        regex.extractAll(string([transaction.paymentId, transaction.receiptJson]), '\\bpi_[A-Za-z0-9]+')

  shopify_polled_shipments:
    takes: {fulfillments: [shopify_fulfillment], timezone: text}
    returns?: [shipment]
    let:
      is_cut: "fulfillments.exists(one, default(one.fulfillmentLineItems.pageInfo.hasNextPage, true))"
    is: >-
      is_cut ? null : fulfillments.map(one, shopify_shipment(shopify_polled_moment(one.createdAt, timezone), one.fulfillmentLineItems.nodes.map(line,
      {'sku': line.lineItem.sku, 'gift_card': line.lineItem.isGiftCard, 'quantity': default(line.quantity, 0)})))

  shopify_polled_sale:
    takes: {polled: map}
    returns: shopify_sale
    let:
      order: polled.order
    is:
      id: order.legacyResourceId
      name: order.name
      date: "date(order.processedAt, polled.timezone)"
      changed_at: order.updatedAt
      cancelled_at: order.cancelledAt
      cancelled_on: "order.cancelledAt == null ? null : shopify_polled_moment(order.cancelledAt, polled.timezone)"
      placed_at: order.processedAt
      test: "default(order.test, false)"
      gateways: "order.transactions.map(one, default(one.gateway, ''))"
      shipments: "default(order.fulfillments, []).map(one, one.status == 'SUCCESS', shopify_polled_moment(one.createdAt, polled.timezone))"
      shipped_goods: "shopify_polled_shipments(default(order.fulfillments, []).filter(one, one.status == 'SUCCESS'), polled.timezone)"
      purchase_order: order.poNumber
      financial_status: order.displayFinancialStatus.lower()
      fulfillment_status: order.displayFulfillmentStatus.lower()
      currency: order.presentmentCurrencyCode
      tax_included: order.taxesIncluded
      total: shopify_polled_amount(order.totalPriceSet)
      tax: shopify_polled_amount(order.totalTaxSet)
      edited_total: "order.edited ? shopify_polled_amount(order.currentTotalPriceSet) : null"
      customer: >-
        shopify_customer(default(order.customer.legacyResourceId, null),
        [default(order.customer.firstName, ''), default(order.customer.lastName, '')],
        order.email, shopify_polled_address(order.billingAddress), shopify_polled_address(order.shippingAddress),
        default(order.billingAddress.company, null))
      extra: "order_extra(shopify_raw_order(order, default(order.tags, []), default(order.customAttributes, [])))"
      ship_to: shopify_polled_address(order.shippingAddress)
      items: >-
        shopify_mark_tip(shopify_polled_items(order, order.lineItems.nodes + default(polled.more_lines.nodes, [])),
        shopify_polled_amount(default(order.totalTipReceivedSet, null)))
      charges: "shopify_polled_charges(order.transactions, polled.timezone)"
      refunds: "order.refunds.map(refund, shopify_polled_refund(refund, order.taxesIncluded, polled.timezone))"
