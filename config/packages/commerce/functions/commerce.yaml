# Rules that sources, processes, connectors and hooks share.

functions:
  # Words that may be numbers of invoices: INV70065, INV-0042, INV/2026/00001, and bare numbers after a word such as "invoice".
  find_invoice_numbers:
    takes: {text: text}
    returns: [text]
    let:
      prefixed: >-
        regex.extractAll(text.upper(), '\\b[A-Z]{1,8}[-/]?[0-9]+(?:[-/][0-9]+)*\\b')
      listed: >-
        regex.extractAll(text.upper(),
        '\\b(?:INVOICES?|INV|RECHNUNG(?:EN)?|RE|RG|FACTURES?|FACTUUR|FACTURAS?)[ .:#]+(?:N[OR][ .:]*)?((?:[0-9]+(?:[-/][0-9]+)*(?:[ ,;+&#]|AND|UND)*)+)')
    is: "distinct(prefixed + regex.extractAll(listed.join(' '), '[0-9]+(?:[-/][0-9]+)*'))"
    examples:
      - {text: "inv-0042 and INV/2026/00001", is: [INV-0042, INV/2026/00001]}
      - {text: "Rechnung Nr. 17 und 18", is: ["17", "18"]}
      - {text: "Rent for 2027", is: []}

  # The key of an entity that is named by another system's number.
  to_key:
    takes: {number: text}
    returns: text
    is: "regex.replace(number.trim().replace('#', ''), '[^A-Za-z0-9_.-]+', '-')"
    examples:
      - {number: " #INV/2026/1", is: INV-2026-1}

  # Text without blanks around it; null if nothing is left, or if it is no text. Some systems write `false` for "empty".
  or_null:
    takes: {text?: any}
    returns?: text
    is: "type(text) == string && text.trim() != '' ? text.trim() : null"
    examples:
      - {text: " Acme ", is: Acme}
      - {text: " ", is: null}
      - {text: false, is: null}

  unit_price:
    takes: {net: money, quantity: number}
    returns: price
    is: "price(round(net.amount / quantity, 8), net.currency)"
    examples:
      - {net: 100 EUR, quantity: 3, is: {amount: 33.33333333, currency: EUR}}

  # The country whose tax applies to an order; empty if it has no address.
  tax_country:
    takes: {order: order}
    returns: text
    is: "coalesce(order.ship_to.country, order.customer.address.country, '')"
    examples:
      - order: {number: "1", date: 2027-01-04, lines: [], total: 0 EUR, customer: {name: Acme, address: {country: DE}}, ship_to: {country: FR}}
        is: FR
      - order: {number: "1", date: 2027-01-04, lines: [], total: 0 EUR, customer: {name: Acme, address: {country: DE}}}
        is: DE

  # Takes a discount on the whole order off lines without tax, in proportion to their amounts.
  spread_discount:
    takes: {lines: [line], discount: money}
    returns: [line]
    let:
      shares: "discount == 0 ? [] : allocate(discount, lines.map(line, default(line.shipping, false) || line.net < 0 ? 0 : line.net))"
    is: >-
      discount == 0 ? lines : lines.transformList(i, line, merge(line, {'net': line.net - shares[i],
      'discount': default(line.discount, 0) + shares[i], 'unit_price': unit_price(line.net - shares[i], line.quantity)}))
    examples:
      - lines: [{description: Lamp, quantity: 2, unit_price: 50 EUR, net: 100 EUR}]
        discount: 10 EUR
        is: [{description: Lamp, quantity: 2, unit_price: 45 EUR, net: 90 EUR, discount: 10 EUR}]
