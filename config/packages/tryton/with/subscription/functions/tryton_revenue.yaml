# Tryton's invoices for `plan_deferral()`.

functions:
  # Tryton's credit notes have negative amounts, and those of a posted_document positive ones. An invoice's sign does not matter.
  tryton_to_posted_document:
    takes: {row: tryton_invoice}
    returns: posted_document
    is:
      number: row.number
      reference: "default(row.reference, '')"
      day: tryton_to_date(row.move.date)
      rate: tryton_booked_rate(row)
      lines: >-
        row.line_lines.map(line, {'sku': default(line.product.code, ''), 'account': string(line.account),
        'net': tryton_money(-tryton_number(line.amount), row.currency.code)})
