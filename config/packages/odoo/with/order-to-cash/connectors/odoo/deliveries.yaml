# Reads what is shipped in Odoo, and what is in stock. The carrier and the tracking number are those of the app Delivery, if it is installed.
#
# Stock is that of all the company's warehouses. Odoo hides the fraction of a second in `write_date`, so pages go by id.

extends: odoo

operations:
  read_deliveries:
    steps:
      order: {call: read_order_lines, with: {id: input.id}}
      found: {call: read_moves, with: {id: input.id}}
      out: {result: "steps.found.moves.filter(move, move.origin_returned_move_id == false)"}
      sent: {result: "steps.out.filter(move, move.state == 'done' && move.picking_code == 'outgoing')"}
      back: {result: "steps.found.moves.filter(move, move.state == 'done' && move.picking_code == 'incoming' && move.origin_returned_move_id != false)"}
      known:
        when: "size(steps.sent) > 0"
        call: ask
        cache: 10m
        with: {model: "'stock.picking'", method: "'fields_get'", arguments: {allfields: "['carrier_id', 'carrier_tracking_ref']", attributes: "['type']"}}
      transfers:
        when: "size(steps.sent) > 0"
        call: search
        with:
          model: "'stock.picking'"
          domain: "[['id', 'in', (steps.sent + steps.back).map(move, move.picking_id[0])]]"
          fields: "['date_done'] + keys(steps.known.answer)"
          order: "'date_done, id'"
      skus: {call: read_skus, with: {ids: "(steps.sent + steps.order.goods).map(one, one.product_id[0])"}}
    result:
      id: input.id
      complete: "steps.out.all(move, move.state == 'done')"
      skus: "steps.skus.transformList(id, sku, sku != null, sku)"
      shipments: >-
        default(steps.transfers.rows, []).map(row, odoo_shipment(row, steps.sent.filter(move, move.picking_id[0] == row.id), steps.skus))
        .filter(one, size(one.goods) > 0)
      returns: >-
        default(steps.transfers.rows, []).map(row, cel.bind(one, odoo_shipment(row, steps.back.filter(move, move.picking_id[0] == row.id), steps.skus),
        {'id': string(row.id), 'date': one.date, 'goods': one.goods})).filter(one, size(one.goods) > 0)

  read_skus:
    steps:
      found:
        call: search
        with: {model: "'product.product'", domain: "[['id', 'in', input.ids], ['active', 'in', [true, false]]]", fields: "['default_code']"}
    result: "index_by(steps.found.rows, 'id').transformMap(id, same, or_null(same[0].default_code))"

  list_changed_deliveries:
    steps:
      found:
        call: search
        with:
          model: "'stock.picking'"
          domain: "odoo_changed_since(input.cursor) + [['state', 'in', ['done', 'cancel']], ['sale_id.origin', '!=', false]]"
          fields: "['sale_id', 'state', 'write_date']"
          limit: 500
      sales:
        when: "size(steps.found.rows) > 0"
        call: search
        with: {model: "'sale.order'", domain: "[['id', 'in', steps.found.rows.map(row, row.sale_id[0])]]", fields: "['origin']"}
        result: "index_by(result.rows, 'id')"
    result: >-
      page_changes_by_id(steps.found.rows, 500,
      steps.found.rows.map(row, {'reference': steps.sales[string(row.sale_id[0])][0].origin, 'revision': string(row.id) + ' ' + row.state,
      'changed_at': odoo_to_time(row.write_date)}))

  list_changed_stock:
    steps:
      found:
        call: search
        with: {model: "'stock.move'", domain: odoo_changed_since(input.cursor), fields: "['product_id', 'write_date']", limit: 500}
      times: {result: "index_by(steps.found.rows.map(row, {'product': row.product_id[0], 'at': row.write_date}), 'product')"}
      products:
        when: "size(steps.times) > 0"
        call: search
        with:
          model: "'product.product'"
          domain: "[['id', 'in', keys(steps.times).map(id, int(id))], ['default_code', '!=', false], odoo_stocked('')]"
          fields: "['default_code', 'qty_available', 'outgoing_qty']"
    result: >-
      page_changes_by_id(steps.found.rows, 500,
      default(steps.products.rows, []).map(row, {'sku': row.default_code, 'available': round(row.qty_available - row.outgoing_qty, 6),
      'changed_at': odoo_to_time(math.greatest(steps.times[string(row.id)].map(one, one.at)))}))

  read_stock:
    steps:
      products:
        call: search
        with: {model: "'product.product'", domain: "[['default_code', 'in', input.skus], odoo_stocked('')]", fields: "['default_code', 'qty_available', 'outgoing_qty']"}
    result: {stock: "steps.products.rows.map(row, {'sku': row.default_code, 'available': round(row.qty_available - row.outgoing_qty, 6)})"}
