# Rules that sources, processes and connectors share.

expressions:
  # Words in a payment's text that may be numbers of invoices: INV70065, INV-0042, INV/2026/00001, and bare numbers after a word such as
  # "invoice". The ERP says which of them are.
  invoice_numbers(text): >-
    distinct(regex.extractAll(text.upper(), '\\b[A-Z]{1,8}[-/]?[0-9]+(?:[-/][0-9]+)*\\b')
    + regex.extractAll(regex.extractAll(text.upper(),
      '\\b(?:INVOICES?|INV|RECHNUNG(?:EN)?|RE|RG|FACTURES?|FACTUUR|FACTURAS?)[ .:#]+(?:N[OR][ .:]*)?((?:[0-9]+(?:[-/][0-9]+)*(?:[ ,;+&#]|AND|UND)*)+)').join(' '),
      '[0-9]+(?:[-/][0-9]+)*'))

  # True for the payer of the payment provider's payouts on the bank statement.
  is_provider(name): "name.upper().matches('^STRIPE($|[ ,])')"

  # The key of an entity that is named by another system's number.
  to_key(number): "regex.replace(number.trim().replace('#', ''), '[^A-Za-z0-9_.-]+', '-')"

  # Text without blanks around it; null if nothing is left, or if it is no text. Some systems write `false` for "empty".
  or_null(text): "type(text) == string && text.trim() != '' ? text.trim() : null"

  unit_price(net, quantity): "price(round(net.amount / quantity, 8), net.currency)"

  # The country whose tax applies to an order; empty if it has no address.
  tax_country(order): "coalesce(order.ship_to.country, order.customer.address.country, '')"

  # Takes a discount on the whole order off lines without tax, in proportion to their amounts.
  spread_discount(lines, discount): >-
    discount == 0 ? lines : cel.bind(shares, allocate(discount, lines.map(line, default(line.shipping, false) || line.net < 0 ? 0 : line.net)),
    lines.transformList(i, line, merge(line, {'net': line.net - shares[i], 'discount': default(line.discount, 0) + shares[i],
    'unit_price': unit_price(line.net - shares[i], line.quantity)})))

  # The order of `syncline connectors verify`: a price that does not divide evenly, and shipping.
  sample_order(sample): >-
    cel.bind(lines, [['Test of the connector', 3, 100, default(sample.sku, null)], ['Shipping', 1, 5, null]].map(one,
      cel.bind(net, money(one[2], sample.currency), {'description': one[0], 'quantity': one[1], 'sku': one[3], 'shipping': one[1] == 1,
      'unit_price': unit_price(net, one[1]), 'net': net, 'tax': round(net * sample.tax_rate / 100), 'tax_rate': sample.tax_rate})),
    cel.bind(address, {'street': 'Test Street 1', 'city': 'Test', 'region': default(sample.region, null),
      'postal_code': default(sample.postal_code, '20457'), 'country': sample.country},
    {'number': sample.run, 'date': sample.today, 'lines': lines, 'ship_to': address,
     'customer': {'name': 'Syncline test ' + sample.run, 'email': sample.run.lower() + '@example.com', 'address': address},
     'tax': sum(lines.map(line, line.tax)), 'total': sum(lines.map(line, line.net + line.tax))}))
