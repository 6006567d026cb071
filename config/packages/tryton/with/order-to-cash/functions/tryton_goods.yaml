# The stock moves of a sale.

functions:
  tryton_goods_fields:
    returns: text
    is: >-
      'number state line_lines.quantity shipments.state shipments.customer shipments.warehouse.input_location shipments.warehouse.storage_location '
      + tryton_fields('line_lines.moves.', 'state shipment origin sale_exception_state product.code unit quantity unit_price currency '
      + 'from_location to_location.type')

  # A move for goods that are not shipped, which the sale does not ignore yet.
  tryton_is_loose:
    takes: {move: tryton_stock_move}
    returns: bool
    is: "(move.shipment == null || move.state == 'cancelled') && default(move.sale_exception_state, '') == ''"

  # The lines of one product, of which `left` is to be shipped. Each `keeps` a part, and its moves that ship nothing are `short` of the rest.
  tryton_cuts:
    takes: {sale: map, sku: text, left: number}
    returns: list
    let:
      lines: "sale.line_lines.filter(line, line.moves.exists(move, move.product.code == sku))"
      taken: "take_quantities(lines.map(line, line.quantity), sum(lines.map(line, line.quantity)) - left)"
    is: >-
      lines.transformList(i, line, taken[i] > 0, {'moves': line.moves, 'keeps': line.quantity - taken[i],
      'short': taken[i] - sum(line.moves.map(move, tryton_is_loose(move) || default(move.sale_exception_state, '') == 'ignored', move.quantity))})

  # The moves in shipments that have more than their line keeps.
  tryton_lowered_moves:
    takes: {cut: map}
    returns: list
    let:
      moves: "cut.moves.filter(move, move.state == 'done') + cut.moves.filter(move, move.shipment != null && !(move.state in ['done', 'cancelled']))"
      kept: "take_quantities(moves.map(move, move.quantity), cut.keeps)"
    is: "moves.transformList(i, move, kept[i] < move.quantity, {'move': move, 'keeps': kept[i]})"

  # The quantities by SKU that are still to leave until `goods` have. A service has no moves.
  tryton_due_goods:
    takes: {moves: [tryton_stock_move], goods: list}
    returns: map
    let:
      by_sku: "index_by(moves.map(move, move.product.code != null, merge(move, {'sku': move.product.code})), 'sku')"
      due: "goods.map(one, one.sku in by_sku, {'sku': one.sku, 'left': one.quantity - sum(by_sku[one.sku].map(move, move.state == 'done', move.quantity))})"
    is: "index_by(due.filter(one, one.left > 0), 'sku').transformMap(sku, same, same[0].left)"

  # What each move of a shipment `keeps`, so that it has just the `due` quantities.
  tryton_move_parts:
    takes: {moves: [tryton_stock_move], due: map}
    returns: list
    is: >-
      flatten(index_by(moves.map(move, merge(move, {'sku': default(move.product.code, '')})), 'sku').transformList(sku, same,
      take_quantities(same.map(move, move.quantity), default(due[sku], 0)).transformList(i, keeps, {'move': same[i], 'keeps': keeps})))

  tryton_copy_move:
    takes: {move: map, quantity: number}
    returns: map
    is: {product: move.product.id, unit: move.unit, quantity: quantity, unit_price: move.unit_price, currency: move.currency,
         origin: move.origin, from_location: move.from_location, to_location: move.to_location.id}

  tryton_sent_moves:
    takes: {sale: tryton_sale}
    returns: list
    is: >-
      flatten(sale.line_lines.map(line, line.moves))
      .map(move, move.state == 'done' && move.to_location.type == 'customer', merge(move, {'sku': default(move.product.code, '')}))

  # The new moves by which `wanted` of one product has come back in all. `return_goods` gives them their `to_location`.
  tryton_returns:
    takes: {sent: list, back: [tryton_stock_move], wanted: number}
    returns: list
    let:
      returned: "sent.map(move, sum(back.map(one, one.origin == 'stock.move,' + string(move.id), one.quantity)))"
      taken: "take_quantities(sent.transformList(i, move, move.quantity - returned[i]), wanted - sum(returned))"
    is: >-
      sent.transformList(i, move, taken[i] > 0,
      merge(tryton_copy_move(move, taken[i]), {'origin': 'stock.move,' + string(move.id), 'from_location': move.to_location.id}))

  # A domain for the next page of a poll of moves. A record that was never written has only the time of its creation.
  tryton_moved_since:
    takes: {cursor: map}
    returns: list
    let:
      since: "string(timestamp(cursor.since)).replace('Z', '')"
    is: "[['company', '=', tryton_company()], ['id', '>', default(cursor.after.id, 0)], ['OR', ['write_date', '>=', since], ['create_date', '>=', since]]]"

  tryton_moved_at:
    takes: {row: map}
    returns: text
    is: "tryton_to_time(default(row.write_date, row.create_date))"

  tryton_shipment:
    takes: {shipment: tryton_stock_shipment_out, moves: [tryton_stock_move]}
    returns: sent_shipment
    let:
      own: "moves.filter(move, move.state == 'done' && move.shipment == 'stock.shipment.out,' + string(shipment.id) && move.product.code != null)"
    is:
      date: tryton_to_date(shipment.effective_date)
      tracking: or_null(shipment.reference)
      goods: "own.map(move, move.quantity > 0, {'sku': move.product.code, 'quantity': move.quantity})"

  # The sale's line for a line of an invoice: the first with its product or, without one, its text.
  tryton_origin:
    takes: {values: map, sold: [tryton_sale_line]}
    returns?: text
    let:
      same: "sold.filter(line, line.product == default(values.product, null) && (line.product != null || line.description == values.description))"
    is: "size(same) == 0 ? null : 'sale.line,' + string(same[0].id)"

  # Goods have come back by a return of the sale, which Tryton's button makes, or by a move that names the one by which they left.
  tryton_returned_domain:
    takes: {sale: map}
    returns: list
    is: >-
      [['state', '=', 'done'], ['from_location.type', '=', 'customer'], ['OR', ['origin', 'in', sale.moves.map(move, 'stock.move,' + string(move.id))],
      ['origin.sale.origin', '=', 'sale.sale,' + string(sale.id), 'sale.line']]]
