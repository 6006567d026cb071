# The accounts on which a line's revenue belongs. `settings` are those of `read_revenue_settings`.

functions:
  odoo_purpose_accounts:
    returns: [text]
    is: "table('odoo').map(row, row.name in ['discount_account', 'write_off_account'] && has(row.value), row.value)"

  # `invoice` is the invoice that its document credits, as `#` and its id, or for a recovery its number.
  # A person may use the key's user too, so a line counts as Syncline has booked it only if it was last written within a minute.
  # The localizations of Mexico and Türkiye give credit notes accounts of their own (`_compute_account_id` in l10n_mx and l10n_tr).
  odoo_revenue_line:
    takes: {row: map, move: map, books: map}
    returns: map
    let:
      is_ours: "odoo_id(row.create_uid) == books.user && move.invoice_origin != false && move.ref != false"
      is_authors: "odoo_id(row.write_uid) == odoo_id(row.create_uid)"
      is_as_booked: "is_ours && is_authors && timestamp(odoo_to_time(row.write_date)) - timestamp(odoo_to_time(row.create_date)) < duration('1m')"
      credited: "move.move_type == 'out_refund' ? odoo_id(move.reversed_entry_id) : null"
      is_unknown: "!is_ours && (row.product_id == false || move.move_type == 'out_refund' && books.home in ['MX', 'TR'])"
    is:
      is_doubted: "!is_unknown && move.payment_state != 'reversed' && (!is_as_booked || credited != null)"
      is_ours: is_ours
      authored_at: "is_authors ? row.write_date : null"
      move: move.id
      invoice: "credited != null ? '#' + string(credited) : is_ours && row.product_id == false ? move.ref.split(', ')[0] : ''"
      product: "default(odoo_id(row.product_id), 0)"
      position: "default(odoo_id(move.fiscal_position_id), 0)"
      taxes: row.tax_ids
      account: "row.account_id[0]"
      amount: "odoo_money(-row.amount_currency, row.currency_id[1])"

  # The account that Odoo gives a line (`get_product_accounts` in account/models/product.py). In Germany, a product without an account of
  # its own gets one that fits its tax (l10n_de/models/datev.py). Null if there is none, or if a setting is newer than an unedited line.
  odoo_product_account:
    takes: {line: map, settings: map, books: map}
    returns?: number
    let:
      product: "default(settings.products[string(line.product)][0], {'property_account_income_id': false, 'categ_id': false, 'taxes_id': []})"
      category: "default(settings.categories[string(odoo_id(product.categ_id))][0], {'property_account_income_categ_id': false})"
      general: "coalesce(odoo_id(category.property_account_income_categ_id), books.income, null)"
      misfits: >-
        books.home == 'DE' && size(product.taxes_id) > 0
        && (general == null || settings.taxed.exists(row, row.id == general && !(product.taxes_id[0] in row.tax_ids)))
      by_tax: "misfits ? settings.taxed.map(row, row.tax_ids.exists(id, id in product.taxes_id), row.id) : []"
      own: "coalesce(odoo_id(product.property_account_income_id), by_tax[0], general, null)"
      mapping: "default(settings.positions[string(line.position) + '/' + string(own)][0], {})"
      is_newer: "line.authored_at != null && [product, category, mapping].exists(row, default(row.write_date, '') > line.authored_at)"
    is: "line.product == 0 || is_newer ? null : coalesce(mapping.account_dest_id[0], own, null)"

  # The right accounts for a line, the most likely first; empty if nothing says which. Syncline credits the accounts of the invoice, and
  # prefers those of odoo_taxes.csv to Odoo's. A clerk may take any of them.
  odoo_revenue_accounts:
    takes: {line: map, settings: map, books: map}
    returns: [number]
    let:
      code: "size(line.taxes) == 0 ? '' : size(line.taxes) == 1 ? default(books.taxes[string(line.taxes[0])][0], null) : null"
      rows: "table('odoo_taxes').filter(row, default(row.code, '') == code)"
      by_table: "rows.map(row, default(row.account, '') in settings.ids, settings.ids[row.account])"
      purposes: "odoo_purpose_accounts().map(one, one in settings.ids, settings.ids[one])"
      own: "odoo_product_account(line, settings, books)"
    is: >-
      line.is_ours && line.invoice != '' ? (size(line.of_invoice) == 0 ? [] : line.of_invoice + purposes)
      : line.is_ours && size(rows) > 0 && size(by_table) == size(rows) ? by_table
      : own == null ? [] : [own] + by_table + (line.is_ours ? [] : purposes)

  odoo_misplaced:
    takes: {lines: list, names: map}
    returns: [misplaced_revenue]
    let:
      named: >-
        lines.map(line, {'amount': line.amount, 'names': [line.account, line.wanted[0]].map(id, default(names[string(id)], 'the account with the id ' + string(id)))})
    is: >-
      index_by(named.map(one, merge(one, {'key': string(one.names)})), 'key')
      .transformList(key, same, {'amount': sum(same.map(one, one.amount)), 'account': same[0].names[0], 'instead_of': same[0].names[1]})
      .filter(one, one.amount != 0)
