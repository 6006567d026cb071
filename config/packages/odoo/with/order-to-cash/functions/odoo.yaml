# Conversions between Syncline's shapes and Odoo's records.

functions:
  odoo_setting:
    takes: {name: text}
    returns: text
    is: "lookup('odoo', name, 'value')"

  # The rows with the journals of `bank`, of `clearing`, or of `bank|clearing`.
  odoo_money_journals:
    takes: {accounts: text}
    returns: list
    is: "table('odoo').filter(row, has(row.value) && row.name.matches('^(' + accounts + ')_journal'))"

  odoo_names:
    returns: {sale_taxes: text, memo: text, moved: text}
    is:
      sale_taxes: "odoo_version() < 19 ? 'tax_id' : 'tax_ids'"
      memo: "odoo_version() < 18 ? 'ref' : 'memo'"
      moved: "odoo_version() < 17 ? 'quantity_done' : 'quantity'"

  # Odoo sends floats.
  odoo_money:
    takes: {amount: number, currency: text}
    returns: money
    is: "round(price(amount, currency))"

  # The id in a link to another record, which is `[id, name]` or `false`.
  odoo_id:
    takes: {link: any}
    returns?: number
    is: "type(link) == list ? link[0] : null"

  odoo_time:
    takes: {time: time}
    returns: text
    is: "format_time(time, '%Y-%m-%d %H:%M:%S')"

  odoo_to_time:
    takes: {written: text}
    returns: text
    is: "string(parse_time(written, '%Y-%m-%d %H:%M:%S'))"

  odoo_changed_since:
    takes: {cursor: map}
    returns: list
    is: "[['write_date', '>=', odoo_time(timestamp(cursor.since))], ['id', '>', default(cursor.after.id, 0)]]"

  # What the customer sees as the reference of a sales order or an invoice.
  odoo_order_text:
    takes: {order: order}
    returns: text
    is: "order.number + (has(order.purchase_order) ? ' / ' + order.purchase_order : '')"
    examples:
      - {order: {number: "1001", purchase_order: PO-7}, is: 1001 / PO-7}

  # The terms of a domain of which one must hold.
  odoo_any:
    takes: {terms: list}
    returns: list
    is: "terms.transformList(i, term, i > 0, '|') + terms"
    examples:
      - {terms: [a, b, c], is: ["|", "|", a, b, c]}

  # A text as a pattern of `=ilike` that matches only itself.
  odoo_literal:
    takes: {text: text}
    returns: text
    is: >-
      text.replace('\\', '\\\\').replace('%', '\\%').replace('_', '\\_')

  odoo_buyer_domain:
    takes: {reference: text, customer: party}
    returns: list
    let:
      vat: "regex.replace(default(customer.tax_id, '').upper(), '[ .-]', '')"
      email: "default(customer.email, '').trim()"
      by_name: >-
        (default(customer.company, false) ? [['name', '=ilike', odoo_literal(customer.name.trim())]] : [])
        + (email != '' ? [['email_normalized', 'in', [email, email.lower()]]] : [])
      alike: "flatten(list_alike_terms(customer).map(one, ['|', '&', ['name', '=ilike', one.name], ['zip', '=ilike', one.postal_code]]))"
    is: >-
      [['active', 'in', [true, false]], ['ref', '!=', odoo_order_address_mark()]] + alike
      + odoo_any([['ref', '=', reference]] + (vat != '' ? [['vat', 'in', [customer.tax_id, vat]]] : []) + by_name)

  # The row of odoo_taxes.csv for a rate, or null. A row that names the rate wins over `*`.
  odoo_tax_row:
    takes: {place: tax_place, rate: number}
    returns?: odoo_tax_row
    is: "coalesce(find_tax_row(table('odoo_taxes').filter(row, row.rate != '*'), place, rate), find_tax_row(table('odoo_taxes'), place, rate), null)"

  # The booking of the lines that have `key`, which is a liability or a tax rate, in a summary with its country. A liability has no tax.
  odoo_line_row:
    takes: {order: order, key: text}
    returns?: odoo_tax_row
    let:
      account: "key.matches('^[a-z]') ? default(lookup('odoo', key + '_account', 'value'), '') : null"
    is: "account == null ? odoo_tax_row(odoo_key_place(order, key), dec(key.split(' ')[0])) : account == '' ? null : {'rate': '0', 'account': account}"

  odoo_key_place:
    takes: {order: order, key: text}
    returns: tax_place
    is: "key.contains(' ') ? {'country': key.split(' ')[1]} : tax_place(order)"

  # Odoo may round a unit price to cents, so 3 for 100.00 become 2 at 33.33 and 1 at 33.34.
  odoo_split:
    takes: {line: line}
    returns: [odoo_piece]
    let:
      is_counted: "line.quantity > 0 && line.quantity == int(line.quantity)"
      low: "is_counted ? math.floor(to_minor(line.net) / line.quantity) : 0"
      dearer: "to_minor(line.net) - low * line.quantity"
    is: >-
      !is_counted ? [{'quantity': line.quantity, 'price': line.unit_price.amount}]
      : [[line.quantity - dearer, low], [dearer, low + 1]].filter(piece, piece[0] > 0)
        .map(piece, {'quantity': piece[0], 'price': from_minor(piece[1], line.net.currency).amount})
    examples:
      - {line: {quantity: 3, net: 100 EUR}, is: [{quantity: 2, price: 33.33}, {quantity: 1, price: 33.34}]}
      - {line: {quantity: 1.5, unit_price: 4 EUR, net: 6 EUR}, is: [{quantity: 1.5, price: 4}]}

  # The lines of a sales order or an invoice. `rate` is empty if Odoo computes the tax, and the name of a liability for one.
  odoo_lines:
    takes: {order: order}
    returns: [odoo_line]
    is: >-
      flatten(order.lines.map(line, odoo_split(line).transformList(i, piece,
      merge(merge(piece, odoo_line_head(line, order)), {'tax': has(line.tax) && i == 0 ? line.tax : money(0, line.net.currency)}))))

  odoo_line_code:
    takes: {line: line}
    returns: text
    is: "has(line.sku) ? line.sku : odoo_setting(default(line.shipping, false) ? 'shipping_product' : 'other_product')"

  odoo_line_head:
    takes: {line: line, order: order}
    returns: map
    is:
      name: "coalesce(or_null(line.description), line.sku, '-')"
      code: odoo_line_code(line)
      values: "line_values(line, order)"
      rate: "coalesce(line.liability, has(line.tax) ? string(line.tax_rate) + (has(line.country) ? ' ' + line.country : '') : '')"

  # A line of `resolve_lines` as the values of an invoice's line.
  odoo_invoice_line:
    takes: {line: map}
    returns: map
    let:
      own:
        name: line.name
        product_id: line.product_id
        quantity: line.quantity
        price_unit: line.price
        tax_ids?: "default(line.tax_ids, null) != null ? [[6, 0, line.tax_ids]] : null"
        account_id?: line.account_id
        sale_line_ids?: "default(line.sale_line, null) != null ? [[4, line.sale_line]] : null"
    is: "merge(own, line.values)"
    examples:
      - line: {name: Mug, product_id: 1, quantity: 2, price: 10, tax_ids: null, account_id: null, values: {}}
        is: {name: Mug, product_id: 1, quantity: 2, price_unit: 10}

  # The tax that lines must have, for each set of Odoo's taxes. `slack` is how far rounding can take it from Odoo's own, in cents.
  odoo_wanted:
    takes: {lines: [odoo_taxed_line]}
    returns: [odoo_wanted_tax]
    is: >-
      index_by(lines.map(line, merge(line, {'key': string(line.tax_ids)})), 'key').transformList(key, same, {
      'taxes': same[0].tax_ids,
      'tax': sum(same.map(line, line.tax)),
      'slack': same.exists(line, line.any_rate) ? null : sum(same.map(line, math.ceil(abs(line.quantity)) + 1))})

  odoo_ledger_fields:
    returns: [text]
    is: >-
      ['move_id', 'account_id', 'partner_id', 'currency_id', 'display_type', 'tax_ids', 'tax_line_id', 'group_tax_id', 'amount_currency',
      'price_unit', 'quantity', 'discount', 'discount_date', 'discount_amount_currency']

  odoo_sold_fields:
    returns: [text]
    is: "['product_id', 'product_uom_qty', 'price_unit', odoo_names().sale_taxes]"

  # The journal items of an invoice or a credit note, with the signs that the document shows.
  odoo_items:
    takes: {rows: list, type: text, currency: text}
    returns: [odoo_item]
    is: >-
      rows.map(row, {'id': row.id, 'account': row.account_id[0], 'taxes': row.tax_ids, 'key': string(row.tax_ids),
      'tax': odoo_id(row.tax_line_id) == null ? null : coalesce(odoo_id(row.group_tax_id), row.tax_line_id[0]),
      'amount': odoo_money(type == 'out_invoice' ? -row.amount_currency : row.amount_currency, currency)})

  odoo_accounts:
    takes: {items: [odoo_item]}
    returns: [odoo_account]
    is: "index_by(items, 'account').transformList(id, same, {'id': int(id), 'net': sum(same.map(item, item.amount)).amount})"

  # One part for each set of taxes. A tax that is in several sets is shared by their amounts.
  odoo_parts:
    takes: {items: [odoo_item], currency: text}
    returns: [odoo_part]
    let:
      parts: >-
        index_by(items.filter(item, item.tax == null), 'key').transformList(key, same, {'net': sum(same.map(item, item.amount)),
        'booking': {'taxes': same[0].taxes, 'accounts': odoo_accounts(same)}})
      shares: >-
        items.filter(item, item.tax != null).map(item,
        allocate(item.amount, parts.map(part, item.tax in part.booking.taxes ? math.greatest(abs(part.net.amount), 0.01) : 0)))
    is: "parts.transformList(i, part, merge(part, {'tax': money(0, currency) + sum(shares.map(share, share[i]))}))"

  # The rate of a set of taxes; null unless all of them are percentages, and for a tax that takes any amount.
  odoo_rate:
    takes: {ids: [number], taxes: [odoo_tax]}
    returns?: number
    let:
      own: "taxes.filter(tax, tax.id in ids)"
      rated: "table('odoo_taxes').map(row, has(row.code) && row.rate != '*', row.code)"
      unrated: "table('odoo_taxes').map(row, has(row.code) && !(row.code in rated), row.code)"
    is: "size(own) == size(ids) && own.all(tax, tax.amount_type == 'percent' && !(tax.name in unrated)) ? sum(own.map(tax, tax.amount)) : null"

  # The sets of taxes in which a draft differs from `wanted`, each with the journal item that takes the difference.
  odoo_differences:
    takes: {items: [odoo_item], wanted: [odoo_wanted_tax], currency: text}
    returns: list
    let:
      parts: "odoo_parts(items, currency)"
    is: >-
      wanted.map(one, merge(one, {
      'booked': money(0, currency) + sum(parts.filter(part, part.booking.taxes == one.taxes).map(part, part.tax)),
      'items': items.filter(item, item.tax != null && item.tax in one.taxes)})).filter(one, one.booked != one.tax)

  # Stores a tax on its lines, so that Odoo does not compute it anew when a clerk reverses or cancels the document. Odoo 19 reads it in
  # `_import_base_line_extra_tax_data` (account_tax.py); earlier versions have no such field.
  odoo_pin_tax:
    takes: {wanted: odoo_wanted_tax, rows: [odoo_move_line]}
    returns: list
    let:
      lines: "rows.filter(row, size(wanted.taxes) == 1 && row.tax_ids == wanted.taxes && odoo_id(row.tax_line_id) == null)"
      nets: "lines.map(row, row.amount_currency)"
      shares: "sum(nets) == 0 ? [] : allocate(wanted.tax, nets.map(net, sum(nets) < 0 ? -net : net))"
    is: "shares.transformList(i, share, [1, lines[i].id, {'extra_tax_data': odoo_manual_tax(lines[i], wanted.taxes[0], share)}])"

  odoo_manual_tax:
    takes: {row: map, tax: number, amount: money}
    returns: map
    is:
      currency_id: "row.currency_id[0]"
      price_unit: row.price_unit
      quantity: row.quantity
      discount: row.discount
      manual_tax_amounts: "{string(tax): {'tax_amount_currency': amount.amount}}"

  # Puts goods on the invoice's lines that have them. `rows` are those, with their `sku` and what is `left` of them.
  odoo_place_goods:
    takes: {goods: credited_goods, rows: list}
    returns: list
    let:
      taken: "take_quantities(rows.map(row, row.left), goods.quantity)"
      weights: "goods.quantity == 0 ? rows.map(row, row.left) : taken"
      nets: "allocate(goods.net, weights)"
    is: "rows.transformList(i, row, weights[i] > 0, {'quantity': taken[i], 'net': nets[i], 'account': row.account_id[0], 'row': row})"

  odoo_credit_pieces:
    takes: {quantity: number, net: money, row: map}
    returns: list
    let:
      shared:
        account_id: "row.account_id[0]"
        tax_ids: row.tax_ids
        tax: "net * 0"
        any_rate: true
        values: {name: row.name, product_id: "row.product_id[0]", sale_line_ids: "[[6, 0, row.sale_line_ids]]"}
    is: "odoo_split({'description': '', 'quantity': quantity, 'net': net, 'unit_price': unit_price(net, quantity)}).map(piece, merge(piece, shared))"

  # The lines that credit a part: its goods, and the rest as an amount. The first has all its tax. `earlier` are the lines of other credit notes.
  odoo_part_lines:
    takes: {part: part, booking: odoo_booking, goods: [credited_goods], rows: list, earlier: list}
    returns: list
    let:
      sold: "index_by(rows.filter(row, row.tax_ids == booking.taxes && row.left > 0), 'sku')"
      named: "goods.filter(one, !has(part.shipping) && one.sku in sold && one.quantity <= sum(sold[one.sku].map(row, row.left)))"
      placed: "flatten(named.map(one, odoo_place_goods(one, sold[one.sku])))"
      accounts: "booking.accounts.map(one, {'account': one.id, 'net': money(one.net, part.net.currency)})"
      shipping: "rows.map(row, has(part.shipping) && row.sku == odoo_setting('shipping_product'), row.account_id[0])"
      credited: "earlier.map(row, row.tax_ids == booking.taxes, {'account': row.account_id[0], 'net': odoo_money(row.amount_currency, part.net.currency)})"
      split: >-
        split_credit(1, merge(part, {'goods': placed}),
        {'accounts': accounts, 'charges': accounts.filter(one, one.account in shipping), 'credited': credited})
      amounts: "split.nets.transformList(i, net, placed[i].quantity == 0, {'account': placed[i].account, 'net': net}) + split.rest"
      lines: >-
        flatten(split.nets.transformList(i, net, placed[i].quantity != 0, odoo_credit_pieces(placed[i].quantity, net, placed[i].row)))
        + amounts.map(one, {'account_id': one.account, 'price': one.net.amount, 'quantity': 1, 'tax_ids': booking.taxes, 'tax': part.tax * 0, 'any_rate': true})
    is: "lines.transformList(i, line, i == 0 ? merge(line, {'tax': part.tax}) : line)"

  # `row` is an invoice or a sales order.
  odoo_found:
    takes: {row: map}
    returns: found_document
    let:
      is_sale: "'date_order' in row"
    is:
      kind: "is_sale ? 'sales_order' : 'invoice'"
      id: string(row.id)
      number: row.name
      reference: "default(or_null(is_sale ? row.origin : row.invoice_origin), '')"
      customer_id: "string(default(odoo_id(is_sale ? row.partner_id : row.commercial_partner_id), 0))"
      date: "(is_sale ? row.date_order : row.invoice_date).substring(0, 10)"
      net: "odoo_money(row.amount_untaxed, row.currency_id[1])"
      total: "odoo_money(row.amount_total, row.currency_id[1])"
      cancelled: "row.state == 'cancel'"

  odoo_naming:
    takes: {source: text, text: text, reference: text, number: text}
    returns: list
    is: >-
      odoo_any([[source, 'in', [reference] + spell_number(number)], [source, '=like', odoo_literal(reference) + '/%'],
      [text, 'in', spell_number(number)], [text, '=like', odoo_literal(number) + ' / %']])

  # `row` is an invoice, or a credit note, which counts as a change of its invoice among `credited`.
  odoo_change:
    takes: {row: odoo_move, credited?: map}
    returns: map
    let:
      invoice: "row.move_type == 'out_invoice' ? row : credited[string(row.reversed_entry_id[0])][0]"
    is:
      id: invoice.id
      number: invoice.name
      revision: "[string(row.id), row.write_date, row.state, string(row.amount_residual)].join(' ')"
      changed_at: odoo_to_time(row.write_date)
      paid: "row.move_type == 'out_invoice' && row.state == 'posted' && row.amount_residual == 0"

  odoo_match:
    takes: {row: odoo_move}
    returns: invoice_match
    is:
      id: string(row.id)
      number: row.name
      customer: "row.commercial_partner_id[1]"
      open: "odoo_money(row.amount_residual, row.currency_id[1])"

  # The moves of the transfers that wait for no other, each with the `part` that is to be validated, and what its step has `done` before.
  odoo_open_moves:
    takes: {moves: [odoo_stock_move], returns: bool, wanted?: map}
    returns: list
    let:
      waiting: "distinct(moves.map(move, move.state == 'waiting', move.picking_id[0]))"
      own: "moves.filter(move, (odoo_id(move.origin_returned_move_id) != null) == returns)"
      steps: "index_by(own.map(move, merge(move, {'step': string([odoo_id(move.product_id), odoo_id(move.location_id)]), 'picking': move.picking_id[0]})), 'step')"
    is: "flatten(steps.transformList(step, same, odoo_move_parts(same, waiting, wanted)))"

  odoo_move_parts:
    takes: {moves: list, waiting: list, wanted?: map}
    returns: list
    let:
      open: "moves.filter(move, move.state != 'done' && !(move.picking in waiting))"
      done: "sum(moves.map(move, move.state == 'done', move[odoo_names().moved]))"
      all: "open.map(move, move.product_uom_qty)"
      parts: "wanted == null ? all : take_quantities(all, default(wanted[string(moves[0].product_id[0])], 0) - done)"
    is: "open.transformList(i, move, merge(move, {'part': parts[i], 'done': done}))"

  # Since Odoo 17, a move's quantity is what is reserved for it.
  odoo_lacks_stock:
    takes: {move: map}
    returns: bool
    is: "move.done > 0 && move.state != 'assigned' && move[odoo_names().moved] < move.part"

  # What is left to return of each move to the customer, as far as it is needed for `wanted` of each product to be back.
  odoo_to_return:
    takes: {moves: [odoo_stock_move], wanted?: map}
    returns: list
    let:
      moved: odoo_names().moved
      returns: >-
        index_by(moves.filter(move, odoo_id(move.origin_returned_move_id) != null)
        .map(move, {'of': move.origin_returned_move_id[0], 'quantity': move.state == 'done' ? move[moved] : move.product_uom_qty}), 'of')
      sent: "moves.filter(move, move.state == 'done' && move.picking_code == 'outgoing')"
      left: >-
        sent.map(move, {'picking': move.picking_id[0], 'location': move.location_id[0], 'move_id': move.id, 'product_id': move.product_id[0],
        'quantity': round(move[moved] - sum(default(returns[string(move.id)], []).map(one, one.quantity)), 6)}).filter(one, one.quantity > 0)
    is: >-
      wanted == null ? left : flatten(keys(wanted).map(id, odoo_take(left.filter(one, one.product_id == int(id)),
      sum(sent.map(move, move.product_id[0] == int(id), move[moved])) - wanted[id])))

  # The rows that must shrink so that `left` remains, each with the `quantity` that is taken, and what it `keeps`.
  odoo_take:
    takes: {rows: list, left: number}
    returns: list
    let:
      taken: "take_quantities(rows.map(row, row.quantity), sum(rows.map(row, row.quantity)) - left)"
    is: "rows.transformList(i, row, taken[i] > 0, merge(row, {'quantity': taken[i], 'keeps': row.quantity - taken[i]}))"

  # The commands that leave nothing to invoice of a sales order's `line`, of which documents have the quantities `billed`. There are none
  # if goods are left that no invoice has had. Goods that were taken off the order no longer count as invoiced, so that this outlasts a delivery.
  odoo_clear_offer:
    takes: {line: odoo_sale_order_line, billed: [number]}
    returns: list
    let:
      lowered: "line.qty_invoiced > line.product_uom_qty ? [[1, line.id, {'qty_invoiced': line.product_uom_qty}]] : []"
    is: "round(line.qty_to_invoice + sum(billed.filter(one, one < 0)), 6) > 0 ? [] : lowered + [[1, line.id, {'qty_to_invoice': 0}]]"
    examples:
      - {line: {id: 7, product_uom_qty: 3, qty_invoiced: 2, qty_to_invoice: 1}, billed: [3, -1], is: [[1, 7, {qty_to_invoice: 0}]]}
      - {line: {id: 7, product_uom_qty: 3, qty_invoiced: 2, qty_to_invoice: 1}, billed: [2], is: []}

  odoo_shipment:
    takes: {transfer: odoo_stock_picking, moves: [odoo_stock_move], skus: map}
    returns: sent_shipment
    is:
      date: "date(odoo_to_time(transfer.date_done), company_zone())"
      carrier: "odoo_id(default(transfer.carrier_id, false)) == null ? null : transfer.carrier_id[1]"
      tracking: "or_null(default(transfer.carrier_tracking_ref, null))"
      goods: "moves.map(move, skus[string(move.product_id[0])] != null, {'sku': skus[string(move.product_id[0])], 'quantity': move[odoo_names().moved]})"
