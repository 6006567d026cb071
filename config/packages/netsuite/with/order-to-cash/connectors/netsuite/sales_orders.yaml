# Sales orders and stock in NetSuite. An order may have up to 1000 lines.

extends: netsuite

operations:
  book_order:
    steps:
      lack:
        result: >-
          netsuite_check_hooks('sales_order_values', sales_order_values(input.order), 'orderStatus', input.order)
          + refuse_terms(input.order) + refuse_liabilities(input.order)
      possible:
        expect:
          - {that: "steps.lack == ''", else: steps.lack}
          - {that: "size(input.order.lines) <= 1000", else: "'the order has more than 1000 lines'"}
      currency: {call: find_currency, with: {code: input.order.total.currency}}
      request:
        result: >-
          merge(input, {'kind': 'sales_order', 'date': input.order.date, 'total': input.order.total, 'tax': default(input.order.tax, null),
          'context': {'currency': steps.currency}})
      found: {call: find_transaction, with: {kind: "'sales_order'", reference: input.reference, currency: steps.currency}, result: result.records}
      sale: {when: "size(steps.found) == 0", call: prepare_sale, with: steps.request}
      created:
        unless: "size(steps.found) > 0"
        call: save_transaction
        # The status B is "approved".
        with: {request: steps.request, values: "merge(merge(steps.sale, {'orderStatus': {'id': 'B'}}), sales_order_values(input.order))"}
      order: {result: "netsuite_booking(coalesce(steps.created, steps.found[0]), steps.request)"}
      compared: {call: compare_booking, with: {wanted: steps.request, bookings: [steps.order]}}
    result: {id: steps.order.id, number: steps.order.number}

  # A fulfilment takes the address that its sales order has when it is made.
  correct_address:
    steps:
      buyer: {result: input.order.customer}
      shipped_to: {result: "coalesce(input.order.ship_to, steps.buyer.address, null)"}
      corrected:
        when: steps.shipped_to != null
        call: update_record
        with:
          type: "'salesOrder'"
          id: input.id
          values:
            billingAddress?: "has(steps.buyer.address) ? netsuite_new_address(steps.buyer.address, steps.buyer.name) : null"
            shippingAddress: "netsuite_new_address(steps.shipped_to, steps.buyer.name)"
    expect: []                                        # it books no amount

  # An item fulfilment of all that nobody has fulfilled yet.
  deliver_order:
    steps:
      key: {result: "netsuite_key('delivery', input.reference)"}
      known: {call: find, with: {type: "'itemFulfillment'", key: steps.key}, result: result.id}
      open:
        call: read_lines
        with: {id: input.id}
        expect:
          - that: "!result.lines.exists(line, line.goods && line.closed && line.moved < line.quantity)"
            else: "'the sales order is closed in NetSuite'"
        result: "result.lines.filter(line, line.goods && line.moved < line.quantity)"
      created:
        unless: "steps.known != null || size(steps.open) == 0"
        call: transform
        with:
          from: "'salesOrder'"
          id: input.id
          type: "'itemFulfillment'"
          values: {externalId: steps.key, tranDate: input.date, item: {items: "steps.open.map(line, netsuite_move(line.line, line.quantity - line.moved))"}}
      # With the feature Pick, Pack and Ship, goods leave the stock only with the status C, "shipped".
      status:
        when: "steps.known != null || steps.created != null"
        call: read
        with: {type: "'itemFulfillment'", id: "coalesce(steps.known, steps.created.id)"}
        result: "default(result.record.shipStatus.id, 'C')"
      shipped:
        unless: "steps.status == null || steps.status == 'C'"
        call: update_record
        with: {type: "'itemFulfillment'", id: "coalesce(steps.known, steps.created.id)", values: {shipStatus: {id: "'C'"}}}
      complete:
        when: "size(steps.open) > 0"
        call: read_lines
        with: {id: input.id}
        expect:
          - that: "result.lines.all(line, !line.goods || line.moved >= line.quantity)"
            else: "'NetSuite has fulfilled only a part of the order: fulfil the rest there'"

  # An order is closed when all its lines are, as far as they are not billed and fulfilled.
  cancel_order:
    steps:
      open:
        call: read_lines
        with: {id: input.id}
        expect: [{that: "result.lines.all(line, !line.goods || line.moved == 0)", else: "'somebody has fulfilled the sales order in NetSuite'"}]
        result: "result.lines.filter(line, !line.closed && (line.goods || line.billed < line.quantity))"
      closed:
        unless: "size(steps.open) == 0"
        call: update_record
        with: {type: "'salesOrder'", id: input.id, values: {item: {items: "steps.open.map(line, {'line': line.line, 'isClosed': true})"}}}

  # A return authorisation and its item receipt. The authorisation is then closed, so that nobody credits it: the invoice has its own credit memo.
  return_order:
    steps:
      key: {result: "netsuite_key('return', input.reference)"}
      delivered: {call: read_lines, with: {id: input.id}, result: "sum(result.lines.map(line, line.goods, line.moved))"}
      known: {call: find, with: {type: "'returnAuthorization'", key: steps.key}, result: result.id}
      created:
        unless: "steps.known != null || steps.delivered == 0"
        call: transform
        with:
          from: "'salesOrder'"
          id: input.id
          type: "'returnAuthorization'"
          values: {externalId: steps.key, tranDate: input.date, orderStatus: {id: "'B'"}}
      id: {result: "steps.created != null ? steps.created.id : steps.known"}
      lines:
        when: "steps.id != null"
        call: read_lines
        with: {id: steps.id}
        expect:
          - that: "sum(result.lines.map(line, line.goods, line.quantity)) == steps.delivered"
            else: "'the return authorisation has other quantities than were delivered: correct it in NetSuite'"
        result: result.lines
      open: {result: "default(steps.lines, []).filter(line, line.goods && line.moved < line.quantity)"}
      received:
        unless: "size(steps.open) == 0"
        call: transform
        with:
          from: "'returnAuthorization'"
          id: steps.id
          type: "'itemReceipt'"
          values:
            externalId: "netsuite_key('receipt', input.reference)"
            tranDate: input.date
            item: {items: "steps.open.map(line, merge(netsuite_move(line.line, line.quantity - line.moved), {'restock': true}))"}
      closed:
        unless: "default(steps.lines, []).all(line, line.closed)"
        call: update_record
        with: {type: "'returnAuthorization'", id: steps.id, values: {item: {items: "steps.lines.map(line, {'line': line.line, 'isClosed': true})"}}}
