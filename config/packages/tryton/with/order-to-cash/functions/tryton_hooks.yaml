# The fields that hooks may not set in Tryton, because they decide a document's amounts, customer, company or reference.
# The names are those of the modules sale and account_invoice in Tryton's source.

functions:
  # `hook` has given the `values` of a sale or an invoice.
  tryton_check_hooks:
    takes: {hook: text, values: map, order: order}
    returns: text
    let:
      of_both: "['reference', 'party', 'company', 'currency', 'lines', 'state', 'untaxed_amount_cache', 'tax_amount_cache', 'total_amount_cache']"
      of_sale: "['invoice_party', 'invoice_method', 'shipment_method']"
      of_invoice: "['number', 'type', 'alternative_payees', 'invoice_date', 'accounting_date', 'payment_term_date', 'taxes', 'payment_lines']"
      of_line: "['type', 'product', 'quantity', 'unit', 'unit_price', 'taxes', 'currency', 'party', 'company', 'sale', 'invoice']"
    is: "check_document_hooks(hook, values, of_both + (hook == 'invoice_values' ? of_invoice : of_sale), order.lines.map(line, line_values(line, order)), of_line)"

  # True if `line_values` gives the line of a sample order an account, or cannot be computed for it.
  tryton_hooks_accounts:
    takes: {currency: text}
    returns: bool
    let:
      one: "money(1, currency)"
      line: {sku: "'1'", description: "'1'", quantity: 1, unit_price: one, net: one}
      order: {number: "'1'", date: "'2000-01-01'", customer: {name: "'1'"}, lines: [line], total: one}
    is: "default('account' in line_values(line, order), true)"
