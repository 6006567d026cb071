# Sales and their shipments. A sale has the reference as "Reference" and the order's number as "Description". It is invoiced only on
# request, so that the invoice can come before or after the delivery.

extends: tryton

operations:
  book_order:
    steps:
      lack: {result: "tryton_check_hooks('sales_order_values', sales_order_values(input.order), input.order)"}
      hooks: {expect: [{that: "steps.lack == ''", else: steps.lack}]}
      found:
        call: find
        known: "default(input.hint.is_new, false) ? {'rows': []} : null"
        with:
          model: "'sale.sale'"
          domain: "[['reference', '=', input.reference], ['company', '=', tryton_company()]]"
          fields: tryton_sale_fields()
      known: {call: follow_merges, with: {customer_id: input.customer_id, bookings: "steps.found.rows.map(row, tryton_sale_booking(row))"}}
      new: {result: "size(steps.found.rows) == 0"}
      order: {when: steps.new, call: prepare_order, with: {customer_id: input.customer_id, order: input.order}}
      ship_to: {when: "steps.new && has(input.order.ship_to)", call: ensure_address, with: {party: steps.order.party, address: input.order.ship_to}}
      warehouse:
        when: "steps.new && default(lookup('tryton', 'warehouse', 'value'), '') != ''"
        call: find
        cache: 10m
        with: {model: "'stock.location'", domain: tryton_warehouse_domain(), fields: "'id'"}
        expect: [{that: "size(result.rows) == 1", else: "'Tryton does not have exactly one warehouse with the code in tables/tryton.csv'"}]
        result: result.rows[0]
      values:
        when: "steps.new"
        result:
          reference: input.reference
          description: tryton_text(input.order.number)
          comment?: tryton_comment(input.order)
          sale_date: tryton_date(input.order.date)
          party: steps.order.party.id
          invoice_address: steps.order.party.invoice_address
          shipment_address: default(steps.ship_to.id, steps.order.party.invoice_address)
          payment_term?: steps.order.party.customer_payment_term
          warehouse?: steps.warehouse.id
          currency: steps.order.currency
          invoice_method: "'manual'"
          shipment_method: "'order'"
          lines: "[['create', steps.order.lines.map(line, line.values)]]"
      created:
        unless: "!steps.new"
        call: create
        with:
          model: "'sale.sale'"
          values: "merge(steps.values, sales_order_values(input.order))"
          fields: tryton_sale_fields()
      # Only the net amount is compared, since a sale's tax cannot be corrected.
      sale:
        call: compare_booking
        with:
          wanted:
            kind: "'sales_order'"
            reference: input.reference
            customer_id: "steps.new ? string(steps.order.party.id) : input.customer_id"
            total: "sum(input.order.lines.map(line, line.net))"
          bookings: "steps.new ? [tryton_sale_booking(steps.created)] : steps.known.bookings"
        result: result.booking.hint
      taxed:
        when: "steps.sale.state == 'draft' && !has(input.order.tax)"
        call: apply_default_taxes
        with: {model: "'sale.sale'", line_model: "'sale.line'", document: steps.sale, fields: "'id'"}
      quoted:
        unless: "steps.sale.state != 'draft'"
        call: press
        with: {model: "'sale.sale'", id: steps.sale.id, button: "'quote'", fields: "'state number'"}
      confirmed:
        unless: "default(steps.quoted, steps.sale).state != 'quotation'"
        call: press
        with: {model: "'sale.sale'", id: steps.sale.id, button: "'confirm'", fields: "'state number'"}
      last: {result: "coalesce(steps.confirmed, steps.quoted, steps.sale)"}
      done:
        expect:
          - that: "steps.last.number != null && !(steps.last.state in ['draft', 'quotation'])"
            else: "'Tryton has left the sale in the state ' + steps.last.state"
    result: {id: steps.sale.id, number: steps.last.number, hint?: input.hint}

  # Tryton lets nobody change a confirmed sale, so the address goes to its shipments. `deliver_goods` hands it on to a back order.
  correct_address:
    steps:
      sale: {call: read_sale, with: {id: input.id, fields: "'shipments.state shipments.customer'"}}
      open: {result: "steps.sale.shipments.filter(one, !(one.state in ['shipped', 'done', 'cancelled']))"}
      wanted: {result: "coalesce(input.order.ship_to, has(input.order.customer.address) ? merge(input.order.customer.address, {'name': null}) : null)"}
      party:
        when: "size(steps.open) > 0 && steps.wanted != null"
        call: read
        with: {model: "'party.party'", id: "steps.open[0].customer", fields: "'name ' + tryton_address_fields('addresses.')"}
      address: {when: "steps.party != null", call: ensure_address, with: {party: steps.party, address: steps.wanted}}
      redirected: {when: "steps.address != null", call: redirect_shipments, with: {id: input.id, address: steps.address.id}}
    expect: []                                        # it books no amount

  # Gives a sale's open shipments this `address`. Only a draft can be changed, and one that is picked cannot become a draft again.
  redirect_shipments:
    steps:
      sale: {call: read_sale, with: {id: input.id, fields: "'shipments.number shipments.state shipments.delivery_address'"}}
      wrong: {result: "steps.sale.shipments.filter(one, one.delivery_address != input.address && !(one.state in ['shipped', 'done', 'cancelled']))"}
      unpicked:
        each: steps.wrong
        expect:
          - that: "item.state in ['draft', 'waiting', 'assigned']"
            else: "'the shipment ' + item.number + ' is picked already, so Tryton keeps its address: tell the warehouse'"
      released:
        each: steps.wrong
        unless: "item.state != 'assigned' || size(steps.wrong) == 0"
        call: press
        with: {model: "'stock.shipment.out'", id: item.id, button: "'wait'"}
      opened:
        each: steps.wrong
        unless: "item.state == 'draft' || size(steps.wrong) == 0"
        call: press
        with: {model: "'stock.shipment.out'", id: item.id, button: "'draft'"}
      written: {each: steps.wrong, call: write, with: {model: "'stock.shipment.out'", id: item.id, values: {delivery_address: input.address}}}
      waiting:
        each: steps.sale.shipments
        unless: "item.state != 'draft' && !(item in steps.wrong)"
        call: press
        with: {model: "'stock.shipment.out'", id: item.id, button: "'wait'"}
      assigned:
        each: steps.wrong
        unless: "item.state != 'assigned' || size(steps.wrong) == 0"
        call: press
        with: {model: "'stock.shipment.out'", id: item.id, button: "'assign_try'"}

  deliver_order:
    steps:
      sale:
        call: read_sale
        with: {id: input.id, fields: "'number shipment_state shipments.state shipments.warehouse_storage shipments.warehouse_output'"}
        expect:
          - that: "result.state in ['processing', 'done']"
            else: "'the sale ' + default(result.number, input.id) + ' is in the state ' + result.state"
          - that: "result.shipment_state != 'exception' && (size(result.shipments) == 0 || result.shipments.exists(one, one.state != 'cancelled'))"
            else: "'a shipment of the sale ' + result.number + ' was cancelled in Tryton'"
      shipped:
        each: "steps.sale.shipments.filter(one, !(one.state in ['done', 'cancelled']))"
        call: finish_shipment
        with: {shipment: item, date: input.date, is_first: "!steps.sale.shipments.exists(one, one.state == 'done')"}

  # Takes a shipment from any state to Done. The goods have left, so they are booked even if Tryton counts too few, except in a back order.
  finish_shipment:
    steps:
      start: {result: input.shipment}
      effective: {call: choose_effective_date, with: {date: input.date}}
      dated:
        when: has(steps.effective.date)
        call: write
        with: {model: "'stock.shipment.out'", id: steps.start.id, values: {effective_date: steps.effective.date}}
      waiting:
        unless: "steps.start.state != 'draft'"
        call: press
        with: {model: "'stock.shipment.out'", id: steps.start.id, button: "'wait'"}
      assigned:
        unless: "default(steps.waiting, steps.start).state != 'waiting'"
        call: press
        with: {model: "'stock.shipment.out'", id: steps.start.id, button: "'assign_try'"}
      in_stock:
        expect:
          - that: "input.is_first || default(steps.assigned, steps.start).state != 'waiting'"
            else: "'Tryton has too few goods for the rest of the sale: book their receipt, or correct the stock'"
      forced:
        unless: "default(steps.assigned, steps.start).state != 'waiting'"
        call: press
        with: {model: "'stock.shipment.out'", id: steps.start.id, button: "'assign_force'"}
      picked:
        unless: "coalesce(steps.forced, steps.assigned, steps.start).state != 'assigned' || steps.start.warehouse_storage == steps.start.warehouse_output"
        call: press
        with: {model: "'stock.shipment.out'", id: steps.start.id, button: "'pick'"}
      packed:
        unless: "steps.start.state in ['packed', 'shipped']"
        call: press
        with: {model: "'stock.shipment.out'", id: steps.start.id, button: "'pack'"}
      done:
        unless: "steps.start.state == 'done'"
        call: press
        with: {model: "'stock.shipment.out'", id: steps.start.id, button: "'do'"}
        expect: [{that: "result.state == 'done'", else: "'Tryton has left the shipment in the state ' + result.state"}]

  # Tryton cannot cancel a sale that it is processing. As a person would, this cancels the shipments and the draft of the invoice, and
  # tells the sale to ignore them, which ends it.
  cancel_order:
    steps:
      sale:
        call: read_sale
        with: {id: input.id, fields: "'number to_invoice shipments.state invoices.state'"}
        expect:
          - that: "!result.shipments.exists(one, one.state in ['shipped', 'done'])"
            else: "'the sale ' + result.number + ' is delivered already'"
      running: {result: "steps.sale.state == 'processing'"}
      withdrawn:
        unless: "!(steps.sale.state in ['draft', 'quotation'])"
        call: press
        with: {model: "'sale.sale'", id: input.id, button: "'cancel'"}
      shipments:
        each: steps.sale.shipments
        unless: "!steps.running || item.state == 'cancelled'"
        call: press
        with: {model: "'stock.shipment.out'", id: item.id, button: "'cancel'"}
      drafted:
        unless: "!steps.running || !tryton_is_set(steps.sale.to_invoice)"
        call: press
        with: {model: "'sale.sale'", id: input.id, button: "'manual_invoice'", fields: "'invoices.state'"}
      invoices:
        each: default(steps.drafted, steps.sale).invoices
        unless: "!steps.running || !(item.state in ['draft', 'validated'])"
        call: press
        with: {model: "'account.invoice'", id: item.id, button: "'cancel'"}
      cancelled:
        when: steps.running
        call: read
        with:
          model: "'sale.sale'"
          id: input.id
          fields: "'invoices.state invoices.sale_exception_state line_lines.moves.state line_lines.moves.sale_exception_state'"
      ignored:
        when: steps.running
        call: write
        with:
          model: "'sale.sale'"
          id: input.id
          values:
            invoices_ignored: "[['add', tryton_exceptions(steps.cancelled.invoices)]]"
            lines: >-
              steps.cancelled.line_lines.filter(line, size(tryton_exceptions(line.moves)) > 0)
              .map(line, ['write', [line.id], {'moves_ignored': [['add', tryton_exceptions(line.moves)]]}])
      processed:
        unless: "!steps.running"
        call: press
        with: {model: "'sale.sale'", id: input.id, button: "'process'", fields: "'shipment_state to_ship to_invoice'"}
        expect:
          - that: "result.shipment_state == 'none' && !tryton_is_set(result.to_ship) && !tryton_is_set(result.to_invoice)"
            else: "'Tryton still wants to ship or invoice the sale ' + steps.sale.number"

  return_order:
    steps:
      sale: {call: read, with: {model: "'sale.sale'", id: input.id, fields: tryton_goods_fields()}, result: "index_by(tryton_sent_moves(result), 'sku')"}
      returned:
        call: return_goods
        with: "merge(input, {'goods': steps.sale.transformList(sku, moves, {'sku': sku, 'quantity': sum(moves.map(move, move.quantity))})})"
    expect: []                                        # it moves goods, at the prices that Tryton has
