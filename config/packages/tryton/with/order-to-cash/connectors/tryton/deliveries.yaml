# Reads what is shipped in Tryton, and what is in stock. A shipment's "Reference" is its tracking number.
#
# Stock is that of the warehouse in tables/tryton.csv, or of all.

extends: tryton

operations:
  read_deliveries:
    steps:
      sale:
        call: read_sale
        with:
          id: input.id
          fields: "'number shipment_state ' + tryton_fields('shipments.', 'state reference effective_date') + ' ' + tryton_fields('moves.', 'shipment state quantity product.code')"
      back:
        when: "steps.sale.moves.exists(move, move.state == 'done')"
        call: search_read
        with: {model: "'stock.move'", domain: tryton_returned_domain(steps.sale), fields: "'quantity effective_date shipment product.code'"}
        result: "result.rows.map(row, row.quantity > 0, merge(row, {'sku': row['product.'].code}))"
    result:
      returns: >-
        index_by(default(steps.back, []), 'shipment').transformList(id, moves, {'id': id.split(',')[1], 'date': tryton_to_date(moves[0].effective_date),
        'goods': moves.map(move, {'sku': move.sku, 'quantity': move.quantity})})
      id: input.id
      complete: "steps.sale.shipment_state in ['sent', 'exception'] && steps.sale.moves.all(move, move.state in ['done', 'cancelled'])"
      skus: "distinct(steps.sale.moves.map(move, move.product.code != null, move.product.code))"
      shipments: "steps.sale.shipments.map(one, one.state == 'done', tryton_shipment(one, steps.sale.moves))"

  list_changed_deliveries:
    steps:
      found:
        call: find
        with:
          model: "'stock.move'"
          domain: "tryton_moved_since(input.cursor) + [['state', 'in', ['done', 'cancelled']], ['OR', ['origin', 'like', 'sale.line,%'], ['from_location.type', '=', 'customer']]]"
          limit: "200"
          fields: "'state write_date create_date origin sale.reference sale.origin'"
      # A return belongs to the sale whose goods it takes back.
      first:
        each: "steps.found.rows.map(row, merge(row, {'of': coalesce(row.sale.origin, row.origin, '').split(',')}))"
        when: "item.of[0] in ['sale.sale', 'stock.move']"
        call: read
        with: {model: "item.of[0]", id: "item.of[1]", fields: "item.of[0] == 'sale.sale' ? 'reference' : 'sale.reference'"}
        result: "merge(item, {'sale': default(result.sale, result)})"
    result: >-
      page_changes_by_id(steps.found.rows, 200,
      (steps.first + steps.found.rows.filter(row, !steps.first.exists(one, one.id == row.id))).map(row, default(row.sale.reference, null) != null,
      {'reference': row.sale.reference, 'revision': string(row.id) + ' ' + row.state, 'changed_at': tryton_moved_at(row)}))

  list_changed_stock:
    steps:
      found:
        call: find
        with: {model: "'stock.move'", domain: tryton_moved_since(input.cursor), limit: "200", fields: "'product write_date create_date'"}
      times: {result: "index_by(steps.found.rows, 'product').transformMap(id, moves, math.greatest(moves.map(move, tryton_moved_at(move))))"}
      stock: {when: "size(steps.times) > 0", call: count_stock, with: {domain: "[['id', 'in', keys(steps.times).map(id, int(id))], ['code', '!=', null]]"}}
    result: "page_changes_by_id(steps.found.rows, 200, default(steps.stock.rows, []).map(row, {'sku': row.sku, 'available': row.available, 'changed_at': steps.times[string(row.id)]}))"

  read_stock:
    steps:
      stock: {call: count_stock, with: {domain: "[['code', 'in', input.skus], ['type', '!=', 'service']]"}}
    result: {stock: "steps.stock.rows.map(row, {'sku': row.sku, 'available': row.available})"}

  count_stock:
    steps:
      warehouses:
        call: find
        cache: 10m
        with: {model: "'stock.location'", domain: tryton_warehouse_domain(), fields: "'id'"}
        result: "result.rows.map(row, row.id)"
      products: {call: find, with: {model: "'product.product'", domain: input.domain, context: {locations: steps.warehouses}, fields: "'code quantity'"}}
      promised:
        call: search_read
        with:
          model: "'stock.move'"
          domain: >-
            [['product', 'in', steps.products.rows.map(row, row.id)], ['state', 'not in', ['done', 'cancelled']], ['to_location.type', '=', 'customer'],
             ['from_location', 'child_of', steps.warehouses, 'parent']]
          fields: "'product internal_quantity'"
        result: "index_by(result.rows, 'product')"
    result:
      rows: >-
        steps.products.rows.map(row, {'id': row.id, 'sku': row.code,
        'available': round(row.quantity - sum(default(steps.promised[string(row.id)], []).map(move, move.internal_quantity)), 6)})
