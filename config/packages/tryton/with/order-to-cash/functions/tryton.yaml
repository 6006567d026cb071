# Tryton's values, searches and fields.

functions:
  tryton_company:
    returns: number
    is: "int(lookup('tryton', 'company', 'value'))"

  tryton_context:
    takes: {more: map}
    returns: text
    is: "base64_encode(string(merge({'company': tryton_company()}, more)))"

  # Tryton refuses tabs and line breaks in a field of one line.
  tryton_text:
    takes: {text?: text}
    returns?: text
    is: "text == null ? null : or_null(regex.replace(text, '[[:space:][:cntrl:]]+', ' '))"

  tryton_compact_tax_id:
    takes: {customer: party}
    returns?: text
    is: "or_null(regex.replace(default(customer.tax_id, ''), '[^A-Za-z0-9]', '').upper())"

  tryton_account:
    takes: {kind: text, wanted: ledger_request}
    returns: text
    let:
      row: "find_account_row(table('tryton'), kind + '_account', wanted)"
    is: "row.value != '' ? row.value : 'tables/tryton.csv has no ' + row.name"

  # Searches. A draft that was cancelled counts as absent.
  tryton_is_live:
    returns: list
    is: "['OR', ['state', '!=', 'cancelled'], ['number', '!=', null]]"

  tryton_invoice_domain:
    takes: {reference: text}
    returns: list
    is: "[['type', '=', 'out'], ['company', '=', tryton_company()], ['reference', '=', reference], tryton_is_live()]"

  # The invoice that a person has made of a sale has no reference, and is taken over.
  tryton_booking_domain:
    takes: {wanted: ledger_request}
    returns: list
    is: >-
      ['OR'] + (tryton_is_invoice(wanted) ? [tryton_invoice_domain(wanted.reference)] : []) + (has(wanted.apply) || has(wanted.parts) ? [['id', '=', int(wanted.target_id)]] : [])
      + (has(wanted.sales_order_id) && !default(wanted.is_part, false) ? [[['sales', 'in', [int(wanted.sales_order_id)]], tryton_is_live()]] : [])

  # It also finds the move by which `reverse_payment` has taken that one back.
  tryton_move_domain:
    takes: {description: text}
    returns: list
    is: "[['description', 'in', [description, description + '-reversed']], ['company', '=', tryton_company()]]"

  tryton_posted_domain:
    returns: list
    is: >-
      [['type', '=', 'out'], ['company', '=', tryton_company()], ['state', 'in', ['posted', 'paid']], ['total_amount_cache', '>=', tryton_decimal(0)]]

  tryton_account_domain:
    takes: {codes: [text]}
    returns: list
    is: "[['code', 'in', codes], ['company', '=', tryton_company()], ['type', '!=', null], ['closed', '!=', true]]"

  tryton_tax_domain:
    takes: {names: [text]}
    returns: list
    is: >-
      [['name', 'in', names], ['company', '=', tryton_company()], ['parent', '=', null], ['OR', ['group', '=', null], ['group.kind', 'in', ['sale', 'both']]]]

  tryton_period_domain:
    takes: {day: date}
    returns: list
    is: >-
      [['company', '=', tryton_company()], ['type', '=', 'standard'], ['state', '=', 'open'],
      ['start_date', '<=', tryton_date(day)], ['end_date', '>=', tryton_date(day)]]

  tryton_warehouse_domain:
    returns: list
    let:
      code: "default(lookup('tryton', 'warehouse', 'value'), '')"
    is: "[['type', '=', 'warehouse']] + (code == '' ? [] : [['code', '=', code]])"

  tryton_fields:
    takes: {prefix: text, names: text}
    returns: text
    is: "names.split(' ').map(name, prefix + name).join(' ')"

  tryton_address_fields:
    takes: {prefix: text}
    returns: text
    is: "tryton_fields(prefix, 'party_name street postal_code city country.code invoice')"

  tryton_product_fields:
    returns: text
    is: >-
      'code default_uom sale_uom ' + ['', 'parent.', 'parent.parent.', 'parent.parent.parent.']
      .map(level, tryton_fields('account_category.' + level, 'account_parent account_revenue')).join(' ')

  tryton_sale_fields:
    returns: text
    is: "'number state party.name currency.code tax_amount total_amount line_lines.product.account_category line_lines.taxes.id'"

  tryton_heading_fields:
    returns: text
    is: "'number state currency.code tax_amount total_amount amount_to_pay account party.name cancel_move.origin sales.party sales.invoice_party'"

  tryton_invoice_fields:
    returns: text
    is: >-
      tryton_heading_fields() + ' invoice_date accounting_date lines_to_pay.maturity_date '
      + tryton_fields('line_lines.', 'amount account product.account_category taxes.name') + ' '
      + tryton_fields('taxes.', 'base amount account description tax.rate tax.parent.parent')

  tryton_credited_fields:
    returns: text
    is: >-
      tryton_invoice_fields() + ' journal invoice_address party_tax_identifier '
      + tryton_fields('line_lines.', 'product.code quantity unit description')

  tryton_move_fields:
    returns: text
    is: >-
      'state description company.currency.code '
      + tryton_fields('lines.', 'account.code debit credit amount_second_currency second_currency.code invoice_payment invoice_payments.number reconciliation party')

  tryton_balance_fields:
    returns: text
    is: "'state party currency amount_to_pay lines_to_pay.reconciliation'"

  tryton_settling_fields:
    returns: text
    let:
      line: "'debit credit amount_second_currency second_currency.code ' + tryton_fields('move.lines.', 'account.type.expense account.type.receivable tax_lines')"
    is: "'company.currency.code ' + tryton_fields('payment_lines.', line) + ' ' + tryton_fields('reconciliation_lines.', line)"

  tryton_rate_fields:
    returns: text
    is: "'currency.code ' + tryton_fields('lines_to_pay.', 'debit credit amount_second_currency')"
