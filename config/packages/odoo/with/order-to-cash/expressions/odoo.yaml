# Conversions between Syncline's shapes and Odoo's records.

expressions:
  odoo_setting(name): "lookup('odoo', name, 'value')"

  # Fields and methods whose names depend on the version.
  odoo_names(): >-
    {'sale_taxes': odoo_version() < 19 ? 'tax_id' : 'tax_ids',
     'memo': odoo_version() < 18 ? 'ref' : 'memo',
     'create_returns': odoo_version() < 18 ? 'create_returns' : 'action_create_returns',
     'moved': odoo_version() < 17 ? 'quantity_done' : 'quantity'}

  # Odoo sends floats.
  odoo_money(amount, currency): "round(price(amount, currency))"

  # The id in a link to another record, which is `[id, name]` or `false`.
  odoo_id(link): "type(link) == list ? link[0] : null"

  odoo_time(time): "format_time(time, '%Y-%m-%d %H:%M:%S')"

  odoo_html(text): >-
    text.replace('&', '&amp;').replace('<', '&lt;').replace('>', '&gt;').replace('"', '%22')

  # What the customer sees as the reference of a sales order or an invoice.
  odoo_order_text(order): "order.number + (has(order.purchase_order) ? ' / ' + order.purchase_order : '')"

  odoo_vat(customer): "or_null(regex.replace(default(customer.tax_id, '').upper(), '[ .-]', ''))"

  # The terms of a domain of which one must hold.
  odoo_any(terms): "terms.transformList(i, term, i > 0, '|') + terms"

  # A text as a pattern of `=ilike` that matches only itself.
  odoo_literal(text): >-
    text.replace('\\', '\\\\').replace('%', '\\%').replace('_', '\\_')

  # How well a contact fits; below 4 it does not. Reference, tax id and email (a company's name instead) count in this order.
  # Then an active one wins, then one that belongs to no other.
  odoo_score(row, reference, customer): >-
    (row.ref == reference ? 16 : 0)
    + (odoo_vat(customer) != null && odoo_vat({'tax_id': or_null(row.vat)}) == odoo_vat(customer) ? 8 : 0)
    + ((default(customer.company, false) ? row.id == row.commercial_partner_id[0] && default(or_null(row.name), '').lower() == customer.name.trim().lower()
      : or_null(row.email_normalized) != null && row.email_normalized.lower() == default(customer.email, '').trim().lower()) ? 4 : 0)
    + (row.active ? 2 : 0) + (odoo_id(row.parent_id) == null ? 1 : 0)

  # The row of odoo_taxes.csv for a rate, or null. A row that names the rate wins over `*`, and then one that names the country.
  odoo_tax_row(country, rate): >-
    cel.bind(rows, table('odoo_taxes').filter(row, row.country in [country, '*'] && (row.rate == '*' || dec(row.rate) == rate)),
    cel.bind(best, rows.filter(row, row.rate != '*' && row.country != '*') + rows.filter(row, row.rate != '*')
      + rows.filter(row, row.country != '*') + rows,
    size(best) > 0 ? best[0] : null))

  # Odoo may round a unit price to cents, so 3 for 100.00 become 2 at 33.33 and 1 at 33.34.
  odoo_split(line): >-
    line.quantity <= 0 || line.quantity != int(line.quantity) ? [{'quantity': line.quantity, 'price': line.unit_price.amount}]
    : cel.bind(low, math.floor(to_minor(line.net) / line.quantity), cel.bind(dearer, to_minor(line.net) - low * line.quantity,
      [[line.quantity - dearer, low], [dearer, low + 1]].filter(piece, piece[0] > 0)
      .map(piece, {'quantity': piece[0], 'price': from_minor(piece[1], line.net.currency).amount})))

  # The lines of a sales order or an invoice. `rate` is empty if Odoo computes the tax.
  odoo_lines(order): >-
    flatten(order.lines.map(line, odoo_split(line).transformList(i, piece, merge(piece, {
      'name': coalesce(or_null(line.description), line.sku, '-'),
      'code': has(line.sku) ? line.sku : odoo_setting(default(line.shipping, false) ? 'shipping_product' : 'other_product'),
      'values': line_values(line, order),
      'rate': has(line.tax) ? string(line.tax_rate) : '',
      'tax': has(line.tax) && i == 0 ? line.tax : money(0, line.net.currency)}))))

  # The tax that lines must have, for each set of Odoo's taxes. `slack` is how far rounding can take it from Odoo's own, in cents.
  odoo_wanted(lines): >-
    cel.bind(groups, index_by(lines.map(line, merge(line, {'key': string(line.tax_ids)})), 'key'), keys(groups).map(key, {
      'taxes': groups[key][0].tax_ids,
      'tax': sum(groups[key].map(line, line.tax)),
      'slack': groups[key].exists(line, line.any_rate) ? null : sum(groups[key].map(line, math.ceil(abs(line.quantity)) + 1))}))

  odoo_ledger_fields(): "['move_id', 'account_id', 'tax_ids', 'tax_line_id', 'group_tax_id', 'amount_currency']"

  # The journal items of an invoice or a credit note, with the signs that the document shows.
  odoo_items(rows, type, currency): >-
    rows.map(row, {'id': row.id, 'account': row.account_id[0], 'taxes': row.tax_ids, 'key': string(row.tax_ids),
      'tax': odoo_id(row.tax_line_id) == null ? null : coalesce(odoo_id(row.group_tax_id), row.tax_line_id[0]),
      'amount': odoo_money(type == 'out_invoice' ? -row.amount_currency : row.amount_currency, currency)})

  odoo_accounts(items): >-
    cel.bind(groups, index_by(items, 'account'),
    keys(groups).map(key, {'id': int(key), 'net': sum(groups[key].map(item, item.amount)).amount}))

  # One part for each set of taxes. A tax that is in several sets is shared by their amounts.
  odoo_parts(items, currency): >-
    cel.bind(groups, index_by(items.filter(item, item.tax == null), 'key'),
    cel.bind(parts, keys(groups).map(key, {'net': sum(groups[key].map(item, item.amount)),
      'booking': {'taxes': groups[key][0].taxes, 'accounts': odoo_accounts(groups[key])}}),
    cel.bind(shares, items.filter(item, item.tax != null).map(item,
      allocate(item.amount, parts.map(part, item.tax in part.booking.taxes ? math.greatest(abs(part.net.amount), 0.01) : 0))),
    parts.transformList(i, part, merge(part, {'tax': money(0, currency) + sum(shares.map(share, share[i]))})))))

  # The rate of a set of taxes; null unless all of them are percentages.
  odoo_rate(ids, taxes): >-
    cel.bind(own, taxes.filter(tax, tax.id in ids),
    size(own) == size(ids) && own.all(tax, tax.amount_type == 'percent') ? sum(own.map(tax, tax.amount)) : null)

  # The sets of taxes in which a draft differs from `wanted`, each with the journal item that takes the difference.
  odoo_differences(items, wanted, currency): >-
    cel.bind(parts, odoo_parts(items, currency), wanted.map(one, merge(one, {
      'booked': money(0, currency) + sum(parts.filter(part, part.booking.taxes == one.taxes).map(part, part.tax)),
      'items': items.filter(item, item.tax != null && item.tax in one.taxes)})).filter(one, one.booked != one.tax))

  # Stores a tax on its lines, so that Odoo does not compute it anew when a clerk reverses or cancels the document. Odoo 19 reads it in
  # `_import_base_line_extra_tax_data` (account_tax.py); earlier versions have no such field.
  odoo_pin_tax(wanted, rows): >-
    cel.bind(lines, rows.filter(row, size(wanted.taxes) == 1 && row.tax_ids == wanted.taxes && odoo_id(row.tax_line_id) == null),
    cel.bind(nets, lines.map(row, row.amount_currency), sum(nets) == 0 ? []
    : cel.bind(shares, allocate(wanted.tax, nets.map(net, sum(nets) < 0 ? -net : net)), lines.transformList(i, row, [1, row.id, {'extra_tax_data': {
      'currency_id': row.currency_id[0], 'price_unit': row.price_unit, 'quantity': row.quantity, 'discount': row.discount,
      'manual_tax_amounts': {string(wanted.taxes[0]): {'tax_amount_currency': shares[i].amount}}}}]))))

  # The lines that credit a part, on the accounts that the invoice has it on.
  odoo_credit_lines(part, booking): >-
    cel.bind(nets, booking.accounts.map(account, money(account.net, part.net.currency)),
    cel.bind(shares, size(nets) == 1 ? [part.net] : sum(nets) == part.net ? nets
      : allocate(part.net, nets.map(net, sum(nets) < 0 ? math.greatest(-net.amount, 0) : math.greatest(net.amount, 0))),
    booking.accounts.transformList(i, account, {'account_id': account.id, 'price': shares[i].amount, 'quantity': 1,
      'tax_ids': booking.taxes, 'tax': i == 0 ? part.tax : money(0, part.net.currency), 'any_rate': true})))

  odoo_match(row): >-
    {'id': row.id, 'number': row.name, 'customer': row.invoice_partner_display_name,
     'open': odoo_money(row.amount_residual, row.currency_id[1])}

  # What is left to return of each move to the customer.
  odoo_returnable(moves): >-
    cel.bind(moved, odoo_names().moved,
    cel.bind(returns, index_by(moves.filter(move, odoo_id(move.origin_returned_move_id) != null)
      .map(move, {'of': move.origin_returned_move_id[0], 'quantity': move.state == 'done' ? move[moved] : move.product_uom_qty}), 'of'),
    moves.filter(move, move.state == 'done' && move.picking_code == 'outgoing').map(move, {
      'picking': move.picking_id[0], 'location': move.location_id[0], 'move_id': move.id, 'product_id': move.product_id[0],
      'quantity': round(move[moved] - sum(default(returns[string(move.id)], []).map(one, one.quantity)), 6)}).filter(one, one.quantity > 0)))
