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
    result:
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
          domain: "tryton_moved_since(input.cursor) + [['state', 'in', ['done', 'cancelled']], ['origin', 'like', 'sale.line,%']]"
          limit: "200"
          fields: "'state write_date create_date sale.reference'"
    result:
      changes: >-
        steps.found.rows.map(row, default(row.sale.reference, null) != null,
        {'reference': row.sale.reference, 'revision': string(row.id) + ' ' + row.state, 'changed_at': tryton_moved_at(row)})
      more: size(steps.found.rows) == 200
      next?: "size(steps.found.rows) == 200 ? {'id': last(steps.found.rows).id} : null"

  list_changed_stock:
    steps:
      found:
        call: find
        with: {model: "'stock.move'", domain: tryton_moved_since(input.cursor), limit: "200", fields: "'product write_date create_date'"}
      times: {result: "index_by(steps.found.rows, 'product').transformMap(id, moves, math.greatest(moves.map(move, tryton_moved_at(move))))"}
      ids: {result: "keys(steps.times).map(id, int(id))"}
      warehouses:
        when: "size(steps.ids) > 0"
        call: find
        cache: 10m
        with: {model: "'stock.location'", domain: tryton_warehouse_domain(), fields: "'id'"}
        result: "result.rows.map(row, row.id)"
      products:
        when: "size(steps.ids) > 0"
        call: find
        with:
          model: "'product.product'"
          domain: "[['id', 'in', steps.ids], ['code', '!=', null]]"
          context: {locations: steps.warehouses}
          fields: "'code quantity'"
      promised:
        when: "size(steps.ids) > 0"
        call: search_read
        with:
          model: "'stock.move'"
          domain: >-
            [['product', 'in', steps.ids], ['state', 'not in', ['done', 'cancelled']], ['to_location.type', '=', 'customer'],
             ['from_location', 'child_of', steps.warehouses, 'parent']]
          fields: "'product internal_quantity'"
        result: "index_by(result.rows, 'product')"
    result:
      changes: >-
        default(steps.products.rows, []).map(row, {'sku': row.code, 'changed_at': steps.times[string(row.id)],
        'available': round(row.quantity - sum(default(steps.promised[string(row.id)], []).map(move, move.internal_quantity)), 6)})
      more: size(steps.found.rows) == 200
      next?: "size(steps.found.rows) == 200 ? {'id': last(steps.found.rows).id} : null"
