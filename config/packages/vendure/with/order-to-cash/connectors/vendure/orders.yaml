# Finds the orders that have changed.
#
# A modification, a refund, a later payment and the shipping of an unpaid order leave the order's `updatedAt` as it is, and the Admin API has no list of
# them. So there are two passes over the orders. Each run begins with `recent`, over those with a new `updatedAt`. Then `sweep` goes on
# through all that were placed since half a year before `from`, 500 at a time, and reads only the times of their payments, refunds and fulfilments.
#
# Both go by `orderPlacedAt`, which never changes, so no order moves between pages. Ids can only be filtered by lists; `seen` has those
# of the last time that was read. A pass looks for what changed since the one before it began, by the shop's clock, less `overlap`.
# A poll's `by` has one pass, so this cursor is computed here.

extends: vendure

operations:
  list_changed_orders:
    steps:
      sweeping: {result: "size(input.cursor.recent) == 0 && default(input.page, 0) > 0"}
      place: {result: "steps.sweeping ? input.cursor.sweep : input.cursor.recent"}
      since:
        result: "timestamp(steps.sweeping ? input.cursor.swept : input.cursor.since) - duration(lookup('vendure', 'overlap', 'value'))"
      page:
        call: list_order_times
        with:
          take: "steps.sweeping ? 500 : 100"
          filter:
            type: {notEq: "'Seller'"}                 # a seller's share repeats lines of the customer's order
            orderPlacedAt: {after: "parse_time(default(steps.place.at, format_time(timestamp(input.cursor.from) - duration('180d'), 'epoch_ms')) - 1, 'epoch_ms')"}
            id: {notIn: "default(steps.place.seen, [])"}
            updatedAt: {after: "steps.sweeping ? timestamp(0) : steps.since"}
      ids:
        result: >-
          steps.page.orders.filter(order, !steps.sweeping
          || cel.bind(changed, timestamp(vendure_changed_at(order)), changed > order.updatedAt && changed > steps.since)).map(order, order.id)
      changed: {when: "size(steps.ids) > 0", call: read_orders, with: {ids: steps.ids}}
      began: {result: "default(steps.place.began, steps.page.time)"}
      next_place: {result: "steps.page.more ? vendure_next_place(steps.place, steps.page.orders, steps.began) : {}"}
    result:
      orders: "steps.changed == null ? [] : steps.changed.orders"
      more: "steps.page.more || !steps.sweeping"
      next: >-
        steps.sweeping ? {'sweep': steps.next_place, 'swept': steps.page.more ? input.cursor.swept : steps.began, 'turn': 'recent'}
        : {'recent': steps.next_place, 'since': steps.page.more ? input.cursor.since : steps.began, 'turn': 'sweep'}

  # For a person: one order, or those that were placed in some days. The next page begins after the last order of this one.
  fetch_orders:
    steps:
      place: {result: "default(input.after, {})"}
      page:
        call: list_order_times
        with:
          take: "100"
          filter:
            type: {notEq: "'Seller'"}
            code?: "has(input.number) ? {'eq': input.number} : null"
            orderPlacedAt: >-
              {'between': {'start': has(steps.place.at) ? parse_time(steps.place.at, 'epoch_ms') : timestamp(default(input.from, 0)),
              'end': timestamp(default(input.before, '2999-01-01T00:00:00Z')) - duration('1ms')}}
            id: {notIn: "default(steps.place.seen, [])"}
      found: {when: "size(steps.page.orders) > 0", call: read_orders, with: {ids: "steps.page.orders.map(order, order.id)"}}
    result:
      items: "default(steps.found.orders, [])"
      next: "steps.page.more ? vendure_next_place(steps.place, steps.page.orders, null) : null"

  list_order_times:
    method: POST
    path: /admin-api
    idempotency: read
    body:
      query: >-
        'query($filter: OrderFilterParameter, $take: Int) { orders(options: {filter: $filter, take: $take, sort: {orderPlacedAt: ASC}}) {
        totalItems items { id orderPlacedAt updatedAt payments { updatedAt refunds { updatedAt } } fulfillments { updatedAt }
        modifications { createdAt } } } }'
      variables: {filter: input.filter, take: input.take}
    receives: {data: vendure_data}
    result:
      orders: body.data.orders.items
      more: "body.data.orders.totalItems > size(body.data.orders.items)"
      time: "parse_time(headers.date, 'rfc2822')"

  read_orders:
    method: POST
    path: /admin-api
    idempotency: read
    body:
      query: >-
        'query($ids: [String!], $take: Int) { orders(options: {filter: {id: {in: $ids}}, take: $take, sort: {orderPlacedAt: ASC}}) { items {
        id code state orderPlacedAt updatedAt currencyCode total totalWithTax channels { code pricesIncludeTax } taxSummary { taxRate }
        customer { id firstName lastName emailAddress user { id } } billingAddress { ...address } shippingAddress { ...address }
        lines { id updatedAt productVariant { sku name } quantity orderPlacedQuantity taxRate unitPrice unitPriceWithTax
        proratedLinePrice proratedLinePriceWithTax discounts { type }' + vendure_select_custom(line_fields()) + ' }
        surcharges { id description price priceWithTax taxRate }
        modifications { createdAt priceChange surcharges { id } lines { orderLineId quantity } refund { id } }
        history(options: {filter: {type: {eq: "ORDER_CANCELLATION"}}}) { items { createdAt data } }
        shippingLines { shippingMethod { name } discountedPrice discountedPriceWithTax discounts { adjustmentSource amount amountWithTax } }
        payments { id updatedAt state method amount transactionId
        refunds { id updatedAt state total shipping reason transactionId lines { orderLineId quantity } } }
        fulfillments { createdAt updatedAt state lines { orderLineId quantity } }' + vendure_select_custom(order_fields()) + ' } } }
        fragment address on OrderAddress { fullName company streetLine1 streetLine2 city province postalCode countryCode }'
      variables: {ids: input.ids, take: "size(input.ids)"}
    receives: {data: vendure_data}
    result: {orders: "body.data.orders.items.map(order, vendure_without_idle_refunds(vendure_with_history(order)))"}
