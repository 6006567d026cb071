# Sales orders and stock in NetSuite. An order may have up to 1000 lines.

extends: netsuite

operations:
  book_order:
    steps:
      hooks: {expect: [{that: "netsuite_check_sales_order_hooks(input.order) == ''", else: "netsuite_check_sales_order_hooks(input.order)"}]}
      key: {result: "netsuite_key('order', input.reference)"}
      size: {expect: [{that: "size(input.order.lines) <= 1000", else: "'the order has more than 1000 lines'"}]}
      known: {call: find, with: {type: "'salesOrder'", key: steps.key}, result: result.id}
      sale: {when: "steps.known == null", call: prepare_sale, with: {customer_id: input.customer_id, order: input.order}}
      created:
        unless: "steps.known != null"
        call: create
        with:
          type: "'salesOrder'"
          # The status B is "approved".
          values: >-
            merge(steps.sale, merge({'externalId': steps.key, 'tranDate': input.order.date, 'orderStatus': {'id': 'B'}}, sales_order_values(input.order)))
      order:
        call: read
        with: {type: "'salesOrder'", id: "coalesce(steps.known, steps.created.id)"}
        expect:
          - that: "steps.known == null || result.record.entity.id == input.customer_id"
            else: "netsuite_describe_stranger(result.record.tranId, input.reference)"
          - that: "netsuite_difference(result.record, input.order) == ''"
            else: "'the sales order ' + netsuite_difference(result.record, input.order)"
        result: {id: result.record.id, number: result.record.tranId}
    result: steps.order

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
        call: update
        with: {type: "'itemFulfillment'", id: "coalesce(steps.known, steps.created.id)", values: {shipStatus: {id: "'C'"}}}
      complete:
        when: "size(steps.open) > 0"
        call: read_lines
        with: {id: input.id}
        expect:
          - that: "result.lines.all(line, !line.goods || line.moved >= line.quantity)"
            else: "'NetSuite has fulfilled only a part of the order: fulfil the rest there'"
    result: {}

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
        call: update
        with: {type: "'salesOrder'", id: input.id, values: {item: {items: "steps.open.map(line, {'line': line.line, 'isClosed': true})"}}}
    result: {}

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
        call: update
        with: {type: "'returnAuthorization'", id: steps.id, values: {item: {items: "steps.lines.map(line, {'line': line.line, 'isClosed': true})"}}}
    result: {}
