# Takes goods off a sale, delivers some of them, and takes some back. Each is given what must hold in the end, so a repeat finds nothing
# left to do.

extends: tryton

operations:
  # A sale that is being processed cannot be edited. So each line gets a cancelled move for what is not shipped, which the sale is told to
  # ignore, and the shipment gets the rest.
  reduce_order:
    steps:
      sale: {call: read_sale, with: {id: input.id, fields: tryton_goods_fields()}}
      cuts: {result: "flatten(input.goods.map(one, tryton_cuts(steps.sale, one.sku, one.quantity)))"}
      lowered: {result: "flatten(steps.cuts.map(cut, tryton_lowered_moves(cut)))"}
      unshipped:
        expect:
          - that: "steps.lowered.all(one, one.move.state in ['draft', 'staging'])"
            else: "'the goods of the sale ' + steps.sale.number + ' are picked or shipped already'"
      dropped:
        each: steps.cuts
        unless: "item.short <= 0 || size(steps.cuts) == 0"
        call: create
        with: {model: "'stock.move'", values: "tryton_copy_move(item.moves[0], item.short)"}
      after: {call: read, with: {model: "'sale.sale'", id: input.id, fields: tryton_goods_fields()}}
      loose: {result: "steps.after.line_lines.map(line, {'id': line.id, 'moves': line.moves.filter(move, tryton_is_loose(move))})"}
      cancelled:
        each: "flatten(steps.loose.map(line, line.moves))"
        unless: "item.state == 'cancelled' || size(steps.loose) == 0"
        call: press
        with: {model: "'stock.move'", id: item.id, button: "'cancel'"}
      ignored:
        when: "steps.loose.exists(line, size(line.moves) > 0)"
        call: write
        with:
          model: "'sale.sale'"
          id: input.id
          values: {lines: "steps.loose.map(line, size(line.moves) > 0, ['write', [line.id], {'moves_ignored': [['add', line.moves.map(move, move.id)]]}])"}
      changing: {result: "steps.lowered.map(one, one.move.shipment)"}
      shipments: {result: "steps.sale.shipments.filter(one, one.state == 'draft' || 'stock.shipment.out,' + string(one.id) in steps.changing)"}
      opened:
        each: steps.shipments
        unless: "item.state == 'draft' || size(steps.shipments) == 0"
        call: press
        with: {model: "'stock.shipment.out'", id: item.id, button: "'draft'"}
      written: {each: steps.lowered, call: write, with: {model: "'stock.move'", id: item.move.id, values: {quantity: item.keeps}}}
      waiting:
        each: steps.shipments
        unless: "size(steps.shipments) == 0"
        call: press
        with: {model: "'stock.shipment.out'", id: item.id, button: "'wait'"}
      processed:
        unless: "steps.after.state != 'processing'"
        call: press
        with: {model: "'sale.sale'", id: input.id, button: "'process'"}

  # Lowers the open shipment to what has left. Once that is done, the sale makes a back order of the rest.
  deliver_goods:
    steps:
      sale:
        call: read_sale
        with: {id: input.id, fields: "tryton_goods_fields() + ' shipment_address ' + tryton_fields('shipments.', 'warehouse_storage warehouse_output delivery_address')"}
      moves: {result: "flatten(steps.sale.line_lines.map(line, line.moves)).filter(move, move.shipment != null && move.state != 'cancelled')"}
      due: {result: "tryton_due_goods(steps.moves, input.goods)"}
      shipment:
        when: "size(steps.due) > 0"
        expect: [{that: "steps.moves.exists(move, move.state != 'done' && move.product.code in steps.due)", else: "'the sale ' + steps.sale.number + ' has no open shipment'"}]
        result: >-
          cel.bind(key, steps.moves.filter(move, move.state != 'done' && move.product.code in steps.due)[0].shipment,
          steps.sale.shipments.filter(one, 'stock.shipment.out,' + string(one.id) == key)[0])
      parts:
        result: "steps.shipment == null ? [] : tryton_move_parts(steps.moves.filter(move, move.shipment == 'stock.shipment.out,' + string(steps.shipment.id)), steps.due)"
      lowered: {result: "steps.parts.filter(one, one.keeps < one.move.quantity)"}
      possible:
        expect:
          - that: "keys(steps.due).all(sku, sum(steps.parts.map(one, one.move.product.code == sku, one.keeps)) == steps.due[sku])"
            else: "'the goods that have left are in several shipments of the sale ' + steps.sale.number"
          - that: "size(steps.lowered) == 0 || steps.shipment.state in ['draft', 'waiting']"
            else: "'other goods of the sale ' + steps.sale.number + ' are picked already'"
      opened:
        unless: "size(steps.lowered) == 0 || steps.shipment.state == 'draft'"
        call: press
        with: {model: "'stock.shipment.out'", id: steps.shipment.id, button: "'draft'"}
      written: {each: steps.lowered, call: write, with: {model: "'stock.move'", id: item.move.id, values: {quantity: item.keeps}}}
      shipped:
        when: "steps.shipment != null"
        call: finish_shipment
        with:
          shipment: "merge(steps.shipment, steps.opened == null ? {} : {'state': 'draft'})"
          date: input.date
          is_first: "!steps.sale.shipments.exists(one, one.state == 'done')"
      # A back order gets the address of the sale, even if the shipment before it had a corrected one.
      left: {result: "steps.shipment != null ? [steps.shipment] : steps.sale.shipments.filter(one, one.state == 'done')"}
      address: {result: "default(steps.left.filter(one, steps.left.all(other, other.id <= one.id))[0].delivery_address, null)"}
      redirected:
        when: "steps.address != null && steps.address != steps.sale.shipment_address"
        call: redirect_shipments
        with: {id: input.id, address: steps.address}

  # The goods come back by a customer return shipment, to the warehouse that sent them.
  return_goods:
    steps:
      sale: {call: read, with: {model: "'sale.sale'", id: input.id, fields: tryton_goods_fields()}}
      sent: {result: tryton_sent_moves(steps.sale)}
      back:
        call: search_read
        with:
          model: "'stock.move'"
          domain: "[['origin', 'in', steps.sent.map(move, 'stock.move,' + string(move.id))], ['from_location.type', '=', 'customer'], ['state', '!=', 'cancelled']]"
          fields: "'origin quantity'"
      # A service has no moves.
      returns:
        result: "flatten(input.goods.map(one, tryton_returns(steps.sent.filter(move, move.sku == one.sku), steps.back.rows, one.quantity)))"
      effective: {when: "size(steps.returns) > 0", call: choose_effective_date, with: {date: input.date}}
      created:
        unless: "size(steps.returns) == 0"
        call: create
        with:
          model: "'stock.shipment.out.return'"
          values:
            reference: input.reference
            effective_date?: steps.effective.date
            customer: steps.sale.shipments[0].customer
            warehouse: steps.sale.shipments[0].warehouse.id
            warehouse_input: steps.sale.shipments[0].warehouse.input_location
            warehouse_storage: steps.sale.shipments[0].warehouse.storage_location
            moves: "[['create', steps.returns.map(move, merge(move, {'to_location': steps.sale.shipments[0].warehouse.input_location}))]]"
      open:
        call: find
        with:
          model: "'stock.shipment.out.return'"
          domain: "[['reference', '=', input.reference], ['company', '=', tryton_company()], ['state', 'in', ['draft', 'received']]]"
          fields: "'state'"
      stored: {each: steps.open.rows, call: store_return, with: {shipment: item}}
    expect: []                                        # it moves goods, at the prices that Tryton has

  store_return:
    steps:
      start: {result: input.shipment}
      received:
        unless: "steps.start.state != 'draft'"
        call: press
        with: {model: "'stock.shipment.out.return'", id: steps.start.id, button: "'receive'"}
      stored:
        unless: "default(steps.received, steps.start).state == 'done'"
        call: press
        with: {model: "'stock.shipment.out.return'", id: steps.start.id, button: "'do'"}
        expect: [{that: "result.state == 'done'", else: "'Tryton has left the return in the state ' + result.state"}]
