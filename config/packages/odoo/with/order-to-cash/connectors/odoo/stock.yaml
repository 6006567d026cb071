# Reads sales orders, and validates their transfers.

extends: odoo

operations:
  # Returns the sales order that is `wanted`, if there is one. `rows` are those with its reference, if they are known.
  find_order:
    steps:
      found:
        call: search
        known: "has(input.rows) ? {'rows': input.rows} : null"
        with: {model: "'sale.order'", domain: "[['origin', '=', input.wanted.reference]]", fields: odoo_document_fields()}
        result: "result.rows.map(row, merge(odoo_document(row), {'advice': odoo_net_advice()}))"
      named: {call: follow_contacts, with: {bookings: steps.found, customer_id: input.wanted.customer_id}}
      judged: {call: compare_booking, with: {wanted: input.wanted, bookings: steps.named.bookings}}
    result: steps.judged

  # `goods` are the lines that are delivered from stock.
  read_order_lines:
    steps:
      found:
        call: search
        with:
          model: "'sale.order.line'"
          domain: "[['order_id', '=', int(input.id)]]"
          fields: >-
            ['order_id', 'state', 'product_id', 'product_uom_qty', 'qty_delivered', 'qty_delivered_method', 'qty_to_invoice', 'invoice_lines',
             'price_unit', 'discount']
        expect: [{that: "size(result.rows) > 0", else: "'Odoo has no sales order with the id ' + string(input.id)"}]
    result:
      number: "steps.found.rows[0].order_id[1]"
      state: "steps.found.rows[0].state"
      lines: steps.found.rows
      goods: "steps.found.rows.filter(row, row.qty_delivered_method == 'stock_move')"

  # Odoo offers to invoice goods again that were credited, and to credit goods that were exchanged or are not delivered yet
  # (`_compute_qty_to_invoice` in sale_order_line.py). This clears such offers of the sales order `id`, or of those that the credit note `move`
  # concerns. It books nothing, and Odoo computes them anew when a line's quantities or documents change.
  clear_offers:
    steps:
      found:
        call: search
        with:
          model: "'sale.order.line'"
          domain: >-
            [has(input.id) ? ['order_id', '=', int(input.id)] : ['invoice_lines.move_id', '=', input.move], ['qty_to_invoice', '!=', 0],
             ['invoice_lines', '!=', false], ['is_downpayment', '=', false]]
          fields: "['order_id', 'product_uom_qty', 'qty_invoiced', 'qty_to_invoice']"
        result: result.rows
      billed: {when: "steps.found.exists(row, row.qty_to_invoice > 0)", call: count_billed, with: {ids: "steps.found.map(row, row.id)"}}
      orders:
        result: >-
          index_by(steps.found.map(row, {'order': row.order_id[0], 'commands': odoo_clear_offer(row, default(steps.billed[string(row.id)], []))})
          .filter(one, size(one.commands) > 0), 'order')
      cleared:
        each: keys(steps.orders)
        call: write
        with: {model: "'sale.order'", ids: "[int(item)]", values: {order_line: "flatten(steps.orders[item].map(one, one.commands))"}}

  read_moves:
    steps:
      found:
        call: search
        with:
          model: "'stock.move'"
          domain: "[['picking_id.sale_id', '=', int(input.id)], ['state', '!=', 'cancel']]"
          fields: "['picking_id', 'picking_code', 'state', 'product_id', 'location_id', 'origin_returned_move_id', 'product_uom_qty', odoo_names().moved]"
    result: {moves: steps.found.rows}

  # Validates the order's transfers that wait for no other: its returns, or else the others. With `wanted`, only so much of each product,
  # by its id, has then passed each step, and Odoo makes a backorder of the rest. A backorder is not forced if its goods are not in stock.
  validate_transfers:
    steps:
      found: {call: read_moves, with: {id: input.id}}
      open: {result: "odoo_open_moves(steps.found.moves, input.returns, default(input.wanted, null))"}
      transfers: {result: "index_by(steps.open, 'picking').transformMap(id, moves, moves.exists(move, move.part > 0), moves)"}
      ids: {result: "keys(steps.transfers).map(key, int(key))"}
      reserved:
        unless: "input.returns || !steps.open.exists(move, odoo_lacks_stock(move))"
        call: run
        with: {model: "'stock.picking'", method: "'action_assign'", ids: steps.ids}
      in_stock:
        when: steps.reserved != null
        call: read_moves
        with: {id: input.id}
        result: "odoo_open_moves(result.moves, false, default(input.wanted, null)).map(move, odoo_lacks_stock(move), move.product_id[1])"
      unforced:
        expect:
          - that: "size(default(steps.in_stock, [])) == 0"
            else: "'Odoo has too few of ' + steps.in_stock.join(', ') + ' for the backorder: book their receipt, or correct the stock'"
      filled:
        each: keys(steps.transfers)
        when: "steps.transfers[item].exists(move, move[odoo_names().moved] != move.part)"
        call: write
        with:
          model: "'stock.picking'"
          ids: "[int(item)]"
          values:
            move_ids: >-
              steps.transfers[item].map(move, [1, move.id, merge({odoo_names().moved: move.part}, odoo_version() < 17 ? {} : {'picked': move.part > 0})])
      marked:                                         # for `date_transfers`
        when: "size(steps.ids) > 0 && is_past(input.date, now, company_zone())"
        call: write
        with: {model: "'stock.picking'", ids: steps.ids, values: {scheduled_date: "input.date + ' 12:00:00'"}}
      validated:
        unless: size(steps.ids) == 0
        call: run
        with: {model: "'stock.picking'", method: "'button_validate'", ids: steps.ids}
    result:
      transfers: steps.ids
      has_left: "default(steps.validated.is_done, false) && size(steps.open) == size(steps.found.moves) && steps.open.all(move, move.picking_code == 'outgoing')"
      was_returned: "size(steps.open) == 0 && steps.found.moves.exists(move, odoo_id(move.origin_returned_move_id) != null && move.state == 'done')"

  # Returns the names of the products that are left to deliver.
  ship_goods:
    steps:
      validated: {call: validate_transfers, with: {id: input.id, date: input.date, returns: false}}
      order:
        call: read_order_lines
        known: "default(input.hint.is_new, false) && steps.validated.has_left ? {'state': 'sale', 'goods': []} : null"
        with: {id: input.id}
        expect:
          - that: "result.state in ['sale', 'done'] || steps.validated.was_returned"
            else: "'the sales order ' + result.number + ' is cancelled in Odoo, or not confirmed'"
      cleared:
        when: "default(steps.order.lines, []).exists(line, line.qty_to_invoice != 0 && size(line.invoice_lines) > 0)"
        call: clear_offers
        with: {id: input.id}
    result:
      transfers: steps.validated.transfers
      left: >-
        steps.validated.was_returned ? []
        : distinct(steps.order.goods.filter(line, line.qty_delivered < line.product_uom_qty).map(line, line.product_id[1]))

  # Validating gives a transfer the present time. This gives it an earlier day, at noon in UTC. A repeat finds those that an
  # earlier attempt has validated by their scheduled date, which a backorder only inherits.
  date_transfers:
    steps:
      noon: {result: "input.date + ' 12:00:00'"}
      earlier:
        when: "is_past(input.date, now, company_zone())"
        call: search
        known: "{'rows': []}"
        with:
          model: "'stock.picking'"
          domain: "[['sale_id', '=', int(input.id)], ['state', '=', 'done'], ['scheduled_date', '=', steps.noon]]"
          fields: "['date_done', 'backorder_id']"
        result: >-
          result.rows.map(row, row.date_done != steps.noon && !result.rows.exists(other, other.id == odoo_id(row.backorder_id)), row.id)
      transfers:
        when: "steps.earlier != null && size(input.transfers + steps.earlier) > 0"
        call: write
        with: {model: "'stock.picking'", ids: "distinct(input.transfers + steps.earlier)", values: {date_done: steps.noon}}
