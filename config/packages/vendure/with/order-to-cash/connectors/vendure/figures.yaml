# Vendure's own figures for the tie-out. The key needs ReadOrder. Run against Vendure 3.7 (scripts/real tie-out).
#
# Ids cannot be filtered by a range, so the pages skip. An order that is placed meanwhile can only make another one come twice.

extends: vendure

operations:
  read_figures:
    input: figures_request
    returns: figures_page
    steps:
      orders:
        call: list_placed_orders
        with: {after: "timestamp(input.from + 'T00:00:00', input.zone) - duration('1ms')", skip: "default(input.cursor, 0)"}
        result: result.orders
      unknown:
        result: >-
          distinct(flatten(steps.orders.map(order, order.payments.map(payment, payment.state == 'Settled', payment.method))))
          .filter(method, default(lookup('vendure_payment_methods', method, 'arrives'), '') == '')
      known:
        expect:
          - {that: "size(steps.unknown) == 0", else: "'tables/vendure_payment_methods.csv needs a row for ' + steps.unknown.join(' and ')"}
      # Each order has an expression's whole budget.
      sales: {each: steps.orders, result: vendure_stated_sale(item)}
    result:
      sales: steps.sales
      limits: >-
        has(input.cursor) ? [] : ['Vendure is read from ' + input.from + ' on, so the refund of an older order shows as a credit note without a source.']
      next: "size(steps.orders) == 100 ? default(input.cursor, 0) + 100 : null"

  list_placed_orders:
    method: POST
    path: /admin-api
    idempotency: read
    body:
      query: >-
        'query($filter: OrderFilterParameter, $skip: Int) { orders(options: {filter: $filter, take: 100, skip: $skip, sort: {id: ASC}}) { items {
        id code state orderPlacedAt currencyCode total totalWithTax taxSummary { taxRate taxTotal }
        modifications { createdAt priceChange refund { id } } history(options: {filter: {type: {eq: "ORDER_CANCELLATION"}}}) { items { createdAt data } }
        customer { firstName lastName emailAddress } billingAddress { company countryCode } shippingAddress { countryCode }
        lines { id updatedAt quantity orderPlacedQuantity taxRate proratedUnitPriceWithTax proratedLinePriceWithTax productVariant { sku } }
        fulfillments { createdAt state lines { orderLineId quantity } }
        payments { id updatedAt state method amount transactionId refunds { id updatedAt state total transactionId } } } } }'
      variables: {filter: {type: {notEq: "'Seller'"}, orderPlacedAt: {after: input.after}}, skip: input.skip}
    receives: {data: vendure_data}
    result: {orders: body.data.orders.items}
