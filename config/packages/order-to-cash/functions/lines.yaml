# The lines of an invoice, and a person's credit note for one of them.

functions:
  describe_posted:
    takes: {line: posted_line, currency: text}
    returns: text
    is: >-
      describe_goods([{'quantity': line.quantity, 'sku': coalesce(line.sku, line.liability, default(line.shipping, false) ? 'shipping' : 'other')}])
      + ': ' + money(default(line.net, 0), currency) + (has(line.tax) ? ' and ' + string(default(line.tax_rate, 0)) + ' % tax' : '')

  # Those whose tax is known, and of which something is left.
  list_creditable_lines:
    takes: {invoice: invoice_progress}
    returns: [{value: text, label: text}]
    let:
      credited: "default(invoice.lines, []).transformList(i, line, default(invoice.lines_credited[string(i + 1)], 0))"
    is: >-
      default(invoice.lines, []).transformList(i, line, has(line.tax) && line.net > 0 && !has(line.liability)
      && credited[i] < line.quantity, {'value': string(i + 1), 'label': describe_posted(line, invoice.open.currency)
      + (credited[i] == 0 ? '' : ', of which ' + string(credited[i]) + ' credited')})

  credit_line:
    takes: {invoice: invoice_progress, place: text, quantity: number}
    returns: {amount: money, parts: [part], goods?: [credited_goods]}
    let:
      line: "invoice.lines[int(place) - 1]"
      net: "round(price(line.net * quantity / line.quantity, invoice.open.currency))"
      tax: "round(price(line.tax * quantity / line.quantity, invoice.open.currency))"
    is:
      amount: net + tax
      parts: "[merge({'tax_rate': line.tax_rate, 'net': net, 'tax': tax}, default(line.shipping, false) ? {'shipping': true} : {})]"
      goods?: "has(line.sku) ? [{'sku': line.sku, 'quantity': quantity, 'net': net}] : null"
    examples:
      - {invoice: {open: 0 EUR, lines: [{sku: BOOK, quantity: 4, net: 71.96, tax: 5.04, tax_rate: 7}]}, place: "1", quantity: 1,
         is: {amount: 19.25 EUR, parts: [{tax_rate: 7, net: 17.99 EUR, tax: 1.26 EUR}], goods: [{sku: BOOK, quantity: 1, net: 17.99 EUR}]}}
