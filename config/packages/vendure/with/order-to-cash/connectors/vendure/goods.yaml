# Writes shipments and stock, for the settings `send_shipments_to` and `send_stock_to` of order to cash. The key's role then needs UpdateOrder,
# and ReadCatalog with UpdateCatalog. A shipment is a fulfilment by the handler `manual-fulfillment`.

extends: vendure

operations:
  report_shipments:
    input: {key: text, number: text, shipments: [sent_shipment], complete: bool}
    steps:
      order:
        call: ask_shop
        with:
          query: >-
            'query($code: String!) { found: orders(options: {filter: {code: {eq: $code}}}) { items { lines { id quantity productVariant { sku } }
            fulfillments { id state lines { orderLineId quantity } } } } }'
          variables: {code: input.number}
        expect: [{that: "size(result.found.items) == 1", else: "'Vendure has no order ' + input.number"}]
        result: "result.found.items[0]"
      fulfilled: {result: "flatten(steps.order.fulfillments.map(one, one.state != 'Cancelled', one.lines))"}
      lines:
        result: >-
          steps.order.lines.map(line, {'id': line.id, 'sku': line.productVariant.sku, 'quantity': line.quantity,
          'fulfilled': sum(steps.fulfilled.map(one, one.orderLineId == line.id, one.quantity))})
      due: {result: "list_unfulfilled(steps.lines, input.shipments).filter(one, vendure_is_news(one))"}
      added:
        each: steps.due
        unless: "size(steps.due) == 0"
        call: change_shop
        with:
          query: >-
            'mutation($input: FulfillOrderInput!) { changed: addFulfillmentToOrder(input: $input) { ... on Fulfillment { id } ... on ErrorResult { message } } }'
          variables:
            input:
              lines: "item.lines.map(line, {'orderLineId': line.id, 'quantity': line.quantity})"
              handler:
                code: "'manual-fulfillment'"
                arguments: "[{'name': 'method', 'value': default(item.carrier, '')}, {'name': 'trackingCode', 'value': default(item.tracking, '')}]"
      pending: {result: "steps.order.fulfillments.filter(one, one.state == 'Pending' && input.shipments.exists(sent, vendure_is_news(sent))) + steps.added.map(one, one.changed)"}
      shipped:
        each: steps.pending
        unless: "size(steps.pending) == 0"
        call: change_shop
        with:
          query: >-
            'mutation($id: ID!) { changed: transitionFulfillmentToState(id: $id, state: "Shipped") { ... on ErrorResult { message } } }'
          variables: {id: item.id}
    result: {}
    expect: []                                        # it books no money

  # Vendure sells what is on hand and not allocated. A SKU that it lacks is not sold there.
  set_stock:
    input: {sku: text, available: number}
    steps:
      variants:
        call: ask_shop
        with:
          query: >-
            'query($sku: String!) { found: productVariants(options: {filter: {sku: {eq: $sku}}}) { items { id stockLevels { stockLocationId stockOnHand stockAllocated } } } }'
          variables: {sku: input.sku}
        expect:
          - {that: "size(result.found.items) <= 1", else: "'Vendure has several variants with the SKU ' + input.sku + ', and each would get the whole stock'"}
          - {that: "result.found.items.all(one, size(one.stockLevels) == 1)", else: "'Vendure keeps ' + input.sku + ' in several locations, or in none'"}
        result: "result.found.items.filter(one, one.stockLevels[0].stockOnHand - one.stockLevels[0].stockAllocated != input.available)"
      written:
        unless: "size(steps.variants) == 0"
        call: change_shop
        with:
          query: "'mutation($input: [UpdateProductVariantInput!]!) { changed: updateProductVariants(input: $input) { id } }'"
          variables:
            input: >-
              steps.variants.map(one, {'id': one.id,
              'stockLevels': [{'stockLocationId': one.stockLevels[0].stockLocationId, 'stockOnHand': input.available + one.stockLevels[0].stockAllocated}]})
    result: {}

  ask_shop:
    method: POST
    path: /admin-api
    idempotency: read
    body: {query: input.query, variables: input.variables}
    receives: {data: vendure_data}
    result: body.data

  change_shop:
    method: POST
    path: /admin-api
    body: {query: input.query, variables: input.variables}
    receives: {data: vendure_data}
    outcomes:
      - when: "default(body.errors[0].extensions.code, '') == 'FORBIDDEN'"
        is: failed
        detail: "'the role of the API key needs UpdateOrder for shipments, and UpdateCatalog for stock'"
      - {when: "status == 200 && !has(body.errors) && type(body.data.changed) == map && has(body.data.changed.message)", is: failed, detail: body.data.changed.message}
    result: body.data
