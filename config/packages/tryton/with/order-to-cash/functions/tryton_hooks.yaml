# The fields that hooks may not set in Tryton, because they decide a document's amounts, customer, company or reference.
# The names are those of the modules sale and account_invoice in Tryton's source.

functions:
  tryton_check_sales_order_hooks:
    takes: {order: order}
    returns: text
    is: >-
      tryton_check_line_hook(order) + check_hook('sales_order_values', sales_order_values(order),
      ['reference', 'party', 'invoice_party', 'company', 'currency', 'lines', 'state', 'invoice_method', 'shipment_method',
       'untaxed_amount_cache', 'tax_amount_cache', 'total_amount_cache'])

  tryton_check_invoice_hooks:
    takes: {order: order}
    returns: text
    let:
      heading: "['reference', 'number', 'type', 'party', 'alternative_payees', 'company', 'state', 'invoice_date', 'accounting_date', 'payment_term_date']"
      amounts: "['currency', 'lines', 'taxes', 'payment_lines', 'untaxed_amount_cache', 'tax_amount_cache', 'total_amount_cache']"
    is: "tryton_check_line_hook(order) + check_hook('invoice_values', invoice_values(order), heading + amounts)"

  tryton_check_line_hook:
    takes: {order: order}
    returns: text
    is: >-
      distinct(order.lines.map(line, check_hook('line_values', line_values(line, order),
      ['type', 'product', 'quantity', 'unit', 'unit_price', 'taxes', 'currency', 'party', 'company', 'sale', 'invoice']))).join('')
