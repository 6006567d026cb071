# The queries of `read_figures`, and an order as Shopify states it. Amounts are in the currency in which the customer pays.
# The meanings of fields are those in the descriptions of the GraphQL Admin API 2026-10.

functions:
  shopify_figures_limits:
    takes: {sees_all: bool}
    returns: [text]
    let:
      always:
        - "'Test orders, draft orders, abandoned checkouts and deleted orders of Shopify are left out.'"
        - "'The fees, chargebacks and payouts of Shopify Payments are not compared.'"
        - "'A tax that a marketplace pays for a Shopify order counts like any other tax of that order.'"
        - "'Goods count as returned only if the refund in Shopify has restocked them.'"
      recent: "'Shopify hides orders that are older than 60 days from this app, so their refunds and shipments are not seen.'"
    is: "sees_all ? always : always + [recent]"

  shopify_sale_fragment:
    returns: text
    is: >-
      '''fragment Sale on Order { id legacyResourceId name test edited processedAt cancelledAt email presentmentCurrencyCode
        displayFulfillmentStatus billingAddress { name company countryCodeV2 } shippingAddress { name countryCodeV2 }
        totalPriceSet { ...Money } currentTotalPriceSet { ...Money } totalTaxSet { ...Money } totalTipReceivedSet { ...Money }
        taxLines { rate priceSet { ...Money } }
        lineItems(first: $lines) { pageInfo { hasNextPage } nodes { isGiftCard taxLines { rate } } } transactions { ...Payment }
        fulfillments { status createdAt
          fulfillmentLineItems(first: $lines) { pageInfo { hasNextPage } nodes { quantity lineItem { sku isGiftCard } } } }
        refunds { legacyResourceId processedAt transactions(first: $changes) { pageInfo { hasNextPage } nodes { ...Payment } }
          refundLineItems(first: $lines) { pageInfo { hasNextPage } nodes { quantity restockType lineItem { sku isGiftCard } } } } }
      fragment Payment on OrderTransaction { kind status gateway manualPaymentGateway processedAt paymentId receiptJson amountSet { ...Money } } '''

  # Agreements are Shopify's own ledger of an order: one when it is placed, and one for each edit, return and refund.
  shopify_agreements_fragment:
    returns: text
    is: >-
      '''fragment Agreements on Order { agreements(first: $changes) { pageInfo { hasNextPage } nodes { id reason happenedAt
        ... on RefundAgreement { refund { legacyResourceId } } sales(first: $lines) { pageInfo { hasNextPage } nodes {
          actionType lineType totalAmount { ...Money } taxes { amount { ...Money } taxLine { rate } } } } } } } '''

  shopify_money_fragment:
    returns: text
    is: "'fragment Money on MoneyBag { presentmentMoney { amount } }'"

  shopify_figures_query:
    returns: text
    is: >-
      '''query($search: String!, $after: String, $lines: Int = 50, $changes: Int = 7) { currentAppInstallation { accessScopes { handle } }
      orders(first: 250, query: $search, after: $after, sortKey: UPDATED_AT) { nodes { ...Sale } pageInfo { hasNextPage endCursor } } } '''
      + shopify_sale_fragment() + shopify_money_fragment()

  shopify_agreements_query:
    returns: text
    is: >-
      'query($search: String!, $lines: Int = 33, $changes: Int = 7) { orders(first: 33, query: $search) { nodes { id ...Agreements } } } '
      + shopify_agreements_fragment() + shopify_money_fragment()

  shopify_large_order_query:
    returns: text
    is: >-
      'query($id: ID!, $lines: Int = 250, $changes: Int = 33) { order(id: $id) { ...Sale ...Agreements } } '
      + shopify_sale_fragment() + shopify_agreements_fragment() + shopify_money_fragment()

  shopify_shipments_query:
    returns: text
    is: >-
      '''query($id: ID!) { order(id: $id) { id taxesIncluded presentmentCurrencyCode totalPriceSet { ...Money }
      lineItems(first: 250) { nodes { id sku isGiftCard quantity originalTotalSet { ...Money } taxLines { priceSet { ...Money } }
        discountAllocations { allocatedAmountSet { ...Money } } } }
      fulfillments { status createdAt fulfillmentLineItems(first: 250) { nodes { quantity lineItem { id } } } } } } ''' + shopify_money_fragment()

  # True for an order that has begun to leave in parts before a provider took money for it.
  shopify_is_billed_in_parts:
    takes: {order: shopify_order}
    returns: bool
    let:
      times: "order.fulfillments.map(one, one.status == 'SUCCESS', timestamp(one.createdAt))"
    is: >-
      size(times) > (order.displayFulfillmentStatus == 'FULFILLED' ? 1 : 0) && !order.transactions.exists(one,
      !one.manualPaymentGateway && shopify_moved_amount(one) > 0 && timestamp(one.processedAt) <= math.least(times))

  shopify_line_worth:
    takes: {line: shopify_line_item, has_tax: bool}
    returns: number
    is: >-
      dec(line.originalTotalSet.presentmentMoney.amount) - sum(line.discountAllocations.map(one, dec(one.allocatedAmountSet.presentmentMoney.amount)))
      + (has_tax ? 0 : sum(line.taxLines.map(tax, dec(tax.priceSet.presentmentMoney.amount))))

  shopify_stated_parts:
    takes: {order: shopify_order}
    returns: list
    let:
      goods: "order.lineItems.nodes.filter(line, default(line.sku, '').trim() != '' && !line.isGiftCard && line.quantity > 0)"
      prices: "index_by(goods, 'id').transformMap(id, same, shopify_line_worth(same[0], order.taxesIncluded) / same[0].quantity)"
      others: "dec(order.totalPriceSet.presentmentMoney.amount) - sum(goods.map(line, shopify_line_worth(line, order.taxesIncluded)))"
      shipments: "order.fulfillments.filter(one, one.status == 'SUCCESS')"
      first: "string(math.least(shipments.map(one, timestamp(one.createdAt))))"
      worth: >-
        shipments.map(one, [one.createdAt, sum(one.fulfillmentLineItems.nodes.map(line, default(prices[line.lineItem.id], 0) * default(line.quantity, 0)))])
    is: "(worth + [[first, others]]).map(part, {'at': part[0], 'amount': round(price(round(part[1], 6), order.presentmentCurrencyCode))})"

  shopify_id_searches:
    takes: {ids: [text]}
    returns: [text]
    is: >-
      index_by(ids.transformList(i, id, {'batch': int(i / 33), 'term': 'id:' + id}), 'batch')
      .transformList(batch, some, some.map(one, one.term).join(' OR '))
    examples:
      - {ids: ["1", "2"], is: ["id:1 OR id:2"]}

  shopify_needs_agreements:
    takes: {order: shopify_order}
    returns: bool
    is: >-
      order.edited || size(order.refunds) > 0 || order.lineItems.nodes.exists(line, line.isGiftCard)
      || dec(order.totalPriceSet.presentmentMoney.amount) != dec(order.currentTotalPriceSet.presentmentMoney.amount)

  # Of the agreement that placed the order, only the gift cards are read.
  shopify_has_all_money:
    takes: {order: shopify_order, agreements: shopify_sales_agreement_page}
    returns: bool
    is: >-
      !agreements.pageInfo.hasNextPage && agreements.nodes.all(one, one.reason == 'ORDER' || !one.sales.pageInfo.hasNextPage)
      && order.refunds.all(refund, !refund.transactions.pageInfo.hasNextPage)

  shopify_has_all_goods:
    takes: {order: map}
    returns: bool
    is: >-
      order.fulfillments.all(one, !one.fulfillmentLineItems.pageInfo.hasNextPage)
      && order.refunds.all(one, !one.refundLineItems.pageInfo.hasNextPage)

  shopify_has_all_figures:
    takes: {order: shopify_order, agreements?: shopify_sales_agreement_page}
    returns: bool
    is: >-
      !order.lineItems.pageInfo.hasNextPage && shopify_has_all_goods(order) && (agreements == null ? !shopify_needs_agreements(order)
      : shopify_has_all_money(order, agreements) && agreements.nodes.all(one, !one.sales.pageInfo.hasNextPage))

  # If a line has several taxes, such as a state's and a county's, the books may have them as one. Then only their sum is stated.
  shopify_stated_taxes:
    takes: {parts: [{rate: number, amount: number}], by_rate: bool, currency: text}
    returns: [stated_tax]
    is: >-
      index_by(parts.map(part, {'rate': by_rate ? '%.4f'.format([part.rate * 100]) : '0', 'amount': part.amount}), 'rate')
      .transformList(rate, some, {'rate': dec(rate) == 0 ? null : dec(rate), 'tax': money(sum(some.map(one, one.amount)), currency)})
      .filter(one, one.tax != 0)
    examples:
      - parts: [{rate: 0.19, amount: 19}, {rate: 0.19, amount: 0.95}, {rate: 0.07, amount: 0}]
        by_rate: true
        currency: EUR
        is: [{rate: 19, tax: 19.95 EUR}]

  # The id of the refund that an agreement belongs to, or else its own. A return's refund is known by its time: its link needs another scope.
  shopify_agreement_id:
    takes: {agreement: shopify_sales_agreement, refunds: [shopify_order_refund]}
    returns: text
    is: >-
      system_name() + '-' + coalesce(agreement.refund.legacyResourceId,
      refunds.filter(one, one.processedAt == agreement.happenedAt)[0].legacyResourceId, last(agreement.id.split('/')))

  # An agreement's sales, positive if they take something off the order. A tax has the sign of its sale.
  shopify_agreement_rows:
    takes: {agreement: shopify_sales_agreement, id: text}
    returns: list
    is: "agreement.sales.nodes.map(sale, shopify_agreement_row(sale, agreement, id))"

  shopify_agreement_row:
    takes: {sale: shopify_agreed_sale, agreement: shopify_sales_agreement, id: text}
    returns: map
    let:
      amount: "-dec(sale.totalAmount.presentmentMoney.amount)"
    is:
      id: id
      at: agreement.happenedAt
      reason: agreement.reason
      action: sale.actionType
      kind: sale.lineType
      amount: amount
      taxes: "sale.taxes.map(tax, {'rate': default(tax.taxLine.rate, 0), 'amount': math.sign(amount) * abs(dec(tax.amount.presentmentMoney.amount))})"

  # What has changed an order. `totalPriceSet` includes what edits and exchanges have added, and nothing that was taken off. An adjustment is
  # money that was refunded without goods, or that was kept. What an edit took off before it was paid for is `removed`, not credited.
  shopify_order_changes:
    takes: {order: map}
    returns: {removed: list, credited: list, gift_cards: number, adds_up: bool}
    let:
      total: dec(order.totalPriceSet.presentmentMoney.amount)
      taken_off: total - dec(order.currentTotalPriceSet.presentmentMoney.amount)
      rows: "flatten(order.agreements.nodes.map(one, shopify_agreement_rows(one, shopify_agreement_id(one, order.refunds))))"
      later: "rows.filter(row, row.reason != 'ORDER')"
      returned: "later.filter(row, row.action == 'RETURN' && row.kind != 'ADJUSTMENT')"
      adjusted: "later.filter(row, row.kind == 'ADJUSTMENT')"
      fees: "later.filter(row, row.action != 'RETURN' && row.kind == 'FEE')"
      # Shopify does not say whether the total includes a fee for a return, or the current total an adjustment. The totals decide.
      gaps: "[0, sum(adjusted.map(row, row.amount))].map(adjustments, taken_off - sum(returned.map(row, row.amount)) - adjustments)"
      kept: "!(0 in gaps) && sum(fees.map(row, row.amount)) in gaps ? fees : []"
      unpaid: "sum(order.transactions.map(one, one.kind != 'REFUND', shopify_moved_amount(one))) < total"
      removed: "returned.filter(row, unpaid && row.reason == 'ORDER_EDIT')"
    is:
      removed: removed
      credited: "returned.filter(row, !unpaid || row.reason != 'ORDER_EDIT') + adjusted + kept"
      gift_cards: "-sum((rows.filter(row, row.action != 'RETURN') + removed).map(row, row.kind == 'GIFT_CARD', row.amount))"
      adds_up: "0 in gaps || size(kept) > 0"

  # Shopify states no tax for an adjustment, so a credit that has one names only the rates of the order, if it has any.
  shopify_stated_credit:
    takes: {rows: list, rates?: [number], by_rate: bool, currency: text}
    returns: map
    let:
      exact: "rates == [] || sum(rows.map(row, row.kind == 'ADJUSTMENT', row.amount)) == 0"
    is:
      id: rows[0].id
      at: rows[0].at
      amount: "money(sum(rows.map(row, row.amount)), currency)"
      taxes: "exact ? shopify_stated_taxes(flatten(rows.map(row, row.taxes)), by_rate, currency) : null"
      rates: "exact ? null : rates"

  # One credit for each refund. If an agreement only takes back a part of a credit, it is added to the last one.
  shopify_stated_credits:
    takes: {rows: list, rates?: [number], by_rate: bool, currency: text}
    returns: list
    let:
      groups: "index_by(rows, 'id').transformList(id, some, {'rows': some, 'amount': sum(some.map(row, row.amount))})"
      credits: "groups.map(group, group.amount > 0, group.rows)"
      taken_back: "flatten(groups.map(group, group.amount < 0, group.rows))"
      joined: "credits.transformList(i, some, i == size(credits) - 1 ? some + taken_back : some)"
    is: "joined.map(some, shopify_stated_credit(some, rates, by_rate, currency)).filter(credit, credit.amount != 0)"

  # The money that a transaction has brought; negative for a refund, and for change at the point of sale.
  shopify_moved_amount:
    takes: {transaction: shopify_order_transaction}
    returns: number
    is: >-
      transaction.status != 'SUCCESS' ? 0 : abs(dec(transaction.amountSet.presentmentMoney.amount))
      * (transaction.kind in ['SALE', 'CAPTURE'] ? 1 : transaction.kind in ['REFUND', 'CHANGE'] ? -1 : 0)

  # `id` is the order's or the refund's. For a gateway that the table lacks, Shopify's own flag tells a bank from a provider.
  shopify_stated_transaction:
    takes: {transaction: shopify_order_transaction, id: text}
    returns: map
    let:
      gateway: "default(transaction.gateway, '').lower()"
      paid_to: "default(lookup('shopify_gateways', gateway, 'paid_to'), transaction.manualPaymentGateway ? 'bank' : 'shop')"
      via: "gateway in ['gift_card', 'shopify_store_credit'] ? 'gift_card' : paid_to == 'bank' ? 'bank' : 'provider'"
      receipt: "paid_to == 'stripe' ? string([transaction.paymentId, transaction.receiptJson]) : ''"
      stripe_ids: >-
        transaction.kind == 'REFUND' ? regex.extractAll(receipt, '\\b(?:re|pyr)_[A-Za-z0-9]+') : regex.extractAll(receipt, '\\bpi_[A-Za-z0-9]+')
      own_id: "size(stripe_ids) > 0 ? stripe_ids[0] : system_name() + '-' + id + (via == 'bank' ? '-bank' : via == 'gift_card' ? '-gift' : '')"
    is:
      key: "own_id + ' ' + via"
      id: own_id
      at: transaction.processedAt
      amount: shopify_moved_amount(transaction)
      via: via
      provider: "paid_to == 'stripe' ? 'stripe' : via == 'provider' ? or_null(gateway) : null"

  # The ids are those under which the source reports payments and refunds.
  shopify_stated_payments:
    takes: {order: map, currency: text}
    returns: [stated_payment]
    let:
      paid: "order.transactions.map(one, one.kind in ['SALE', 'CAPTURE', 'CHANGE'], shopify_stated_transaction(one, order.legacyResourceId))"
      refunded: >-
        order.refunds.map(refund, refund.transactions.nodes.map(one, one.kind == 'REFUND', shopify_stated_transaction(one, refund.legacyResourceId)))
    is: >-
      index_by((paid + flatten(refunded)).filter(one, one.amount != 0), 'key').transformList(key, some, {'id': some[0].id, 'at': last(some).at,
      'amount': money(sum(some.map(one, one.amount)), currency), 'via': some[0].via, 'provider': some[0].provider})

  shopify_stated_goods:
    takes: {lines: list, sign: number, at: text}
    returns: list
    is: >-
      lines.map(line, default(line.lineItem.sku, '').trim() != '' && !line.lineItem.isGiftCard && default(line.quantity, 0) != 0,
      {'sku': line.lineItem.sku.trim(), 'quantity': sign * line.quantity, 'at': at})

  shopify_stated_sale:
    takes: {order: map}
    returns: stated_sale
    let:
      currency: order.presentmentCurrencyCode
      changes: "has(order.agreements) ? shopify_order_changes(order) : {'removed': [], 'credited': [], 'gift_cards': 0, 'adds_up': true}"
      tax: "dec(default(order.totalTaxSet.presentmentMoney.amount, 0))"
      parts: "order.taxLines.map(line, {'rate': default(line.rate, 0), 'amount': dec(line.priceSet.presentmentMoney.amount)})"
      by_rate: "sum(parts.map(part, part.amount)) == tax && order.lineItems.nodes.all(line, size(line.taxLines) < 2)"
      removed_taxes: "flatten(changes.removed.map(row, row.taxes)).map(part, {'rate': part.rate, 'amount': -part.amount})"
      shipments: "order.fulfillments.filter(one, one.status == 'SUCCESS')"
      shipped: >-
        order.displayFulfillmentStatus == 'FULFILLED'
        || order.displayFulfillmentStatus == 'FULFILLMENT_NOT_REQUIRED' && order.cancelledAt == null && size(order.refunds) == 0
      sent: "shipments.map(one, shopify_stated_goods(one.fulfillmentLineItems.nodes, 1, one.createdAt))"
      restocked: >-
        order.refunds.map(one, shopify_stated_goods(one.refundLineItems.nodes.filter(line, line.restockType == 'RETURN'), -1, one.processedAt))
    is:
      id: "system_name() + '-' + to_key(order.name)"
      number: order.name
      link: "'/admin/orders/' + order.legacyResourceId"
      customer:
        name: "coalesce(or_null(default(order.billingAddress.company, null)), order.billingAddress.name, order.shippingAddress.name, null)"
        email: order.email
      country: "coalesce(order.shippingAddress.countryCodeV2, order.billingAddress.countryCodeV2, null)"
      placed_at: order.processedAt
      shipped_at: "!shipped ? null : size(shipments) == 0 ? order.processedAt : string(math.greatest(shipments.map(one, timestamp(one.createdAt))))"
      cancelled_at: order.cancelledAt
      total: "money(dec(order.totalPriceSet.presentmentMoney.amount) - sum(changes.removed.map(row, row.amount)), currency)"
      taxes: "shopify_stated_taxes((by_rate ? parts : [{'rate': 0, 'amount': tax}]) + removed_taxes, by_rate, currency)"
      gift_cards: "changes.gift_cards == 0 ? null : money(changes.gift_cards, currency)"
      tips: "money(default(order.totalTipReceivedSet.presentmentMoney.amount, 0), currency)"
      parts?: order.parts
      credits: >-
        size(changes.credited) == 0 ? []
        : shopify_stated_credits(changes.credited, by_rate ? distinct(parts.map(part, part.rate * 100)) : null, by_rate, currency)
      payments: "shopify_stated_payments(order, currency)"
      goods: "shopify_has_all_goods(order) ? flatten(sent + restocked) : null"

  shopify_order_limits:
    takes: {order: shopify_order}
    returns: [text]
    let:
      current: "money(order.currentTotalPriceSet.presentmentMoney.amount, order.presentmentCurrencyCode)"
      unexplained: "'The changes of Shopify order ' + order.name + ' do not explain its current total of ' + current + '. Check it by hand.'"
      long: "'Shopify order ' + order.name + ' has more than 250 lines. Its totals are compared, but its goods and gift cards may be incomplete.'"
    is: "(shopify_order_changes(order).adds_up ? [] : [unexplained]) + (order.lineItems.pageInfo.hasNextPage ? [long] : [])"
