# Rules that sources, processes, connectors and hooks share.

functions:
  # Gives the result of the program's function its type.
  read_transfer_text:
    takes: {text: any}
    returns: {named: [text], others: [text], endings: [text], plain: text}
    is: read_remittance(text)

  # Words that may be numbers of invoices: INV70065, INV-0042, INV/2026/00001, and bare numbers after a word such as "invoice". No date is one.
  find_invoice_numbers:
    takes: {text: text}
    returns: [text]
    is: read_transfer_text(text).named
    examples:
      - {text: "inv-0042 and INV/2026/00001", is: [INV-0042, INV/2026/00001]}
      - {text: "Rechnung Nr. 17 und 18", is: ["17", "18"]}
      - {text: "Rechnung 15.12.2026 Nr. 1042", is: ["1042"]}
      - {text: "Rent for 2027", is: []}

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
    is: "coalesce(order.taxed_in, order.ship_to.country, order.customer.address.country, '')"
    examples:
      - order: {number: "1", date: 2027-01-04, lines: [], total: 0 EUR, customer: {name: Acme, address: {country: DE}}, ship_to: {country: FR}}
        is: FR
      - order: {number: "1", date: 2027-01-04, lines: [], total: 0 EUR, customer: {name: Acme}, ship_to: {country: BE}, taxed_in: NL}
        is: NL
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

  # Takes a quantity from rows that have so much each, the first rows first.
  take_quantities:
    takes: {rooms: [number], wanted: number}
    returns: [number]
    is: "rooms.transformList(i, room, math.greatest(0, math.least(room, wanted - sum(rooms.transformList(j, one, j < i, math.greatest(one, 0))))))"
    examples:
      - {rooms: [2, 0, 3], wanted: 4, is: [2, 0, 2]}

  # The ways in which a clerk may have written an order's number.
  spell_number:
    takes: {number: text}
    returns: [text]
    is: "distinct([number, number.replace('#', '')])"

  # True for a reference that Syncline has made for an order of another shop or company with the same number.
  is_other_source:
    takes: {found: text, reference: text, number: text}
    returns: bool
    let:
      sale: "found.split('/')[0]"
    is: "sale != reference && !sale.startsWith(reference + '-') && (sale + '-').contains('-' + to_key(number) + '-')"
    examples:
      - {found: shop_us-32/2, reference: shop-32, number: "#32", is: true}
      - {found: shop-32-2, reference: shop-32, number: "32", is: false}
      - {found: S00032, reference: shop-32, number: "32", is: false}

  # For a connector that has no account for gift cards and tips.
  refuse_liabilities:
    takes: {order: order}
    returns: text
    is: "order.lines.exists(line, has(line.liability)) ? 'it has a gift card or a tip, which this connector cannot book as a liability' : ''"

  # For a connector that cannot choose payment terms.
  refuse_terms:
    takes: {order: order}
    returns: text
    is: "has(order.terms) ? 'it has the payment terms ' + order.terms + ', and this connector books only those of the customer' : ''"

  # Lowers the prices of goods so that they fit into `net`. Users' connectors may call it; `split_credit` also shares out the rest.
  fit_goods:
    takes: {goods: [credited_goods], net: money}
    returns: [credited_goods]
    is: >-
      net < 0 ? [] : sum(goods.map(one, one.net)) <= net ? goods
      : cel.bind(shares, allocate(net, goods.map(one, one.net)), goods.transformList(i, one, merge(one, {'net': shares[i]})))
    examples:
      - {goods: [{sku: MUG, quantity: 2, net: 100 EUR}], net: 40 EUR, is: [{sku: MUG, quantity: 2, net: 40 EUR}]}

  # The provider behind a shop's payment method, or behind a payer on the bank statement. PayPal pays out itself, whoever offers it.
  find_provider:
    takes: {name: text}
    returns?: text
    let:
      own: "table('providers').filter(row, name.lower().startsWith(row.name.lower()))"
      usual: "name.startsWith('ppcp') ? ['paypal'] : ['paypal', 'mollie', 'adyen'].filter(one, name.lower().contains(one))"
    is: "size(own) > 0 ? own[0].provider : size(usual) > 0 ? usual[0] : null"
    examples:
      - {name: mollie_wc_gateway_ideal, is: mollie}
      - {name: Stichting Mollie Payments, is: mollie}
      - {name: ppcp-gateway, is: paypal}

  # The row of an ERP's table for a provider's money. Providers share the row `base` until one has a row of its own; then each needs one.
  # A row for the payment method comes before that of its provider.
  name_clearing:
    takes: {rows: list, base: text, provider?: text}
    returns: text
    let:
      has_own: "provider != null && rows.exists(row, regex.replace(row.name, '_[A-Z]{3}$', '') == base + '_' + provider)"
    is: >-
      provider == null || !rows.exists(row, row.name.matches('^' + base + '_[a-z]')) ? base
      : base + '_' + (has_own ? provider : default(find_provider(provider), provider))
    examples:
      - {rows: [{name: clearing_mollie}], base: clearing, provider: mollie_wc_gateway_ideal, is: clearing_mollie}
      - {rows: [{name: clearing}, {name: clearing_USD}], base: clearing, provider: paypal, is: clearing}
      - {rows: [{name: clearing_stripe}], base: clearing, provider: paypal, is: clearing_paypal}

  # The `name` of the row for a booking's account, such as `bank`, and its `value`, which is empty if the table has none. A row for the
  # booking's currency comes first.
  find_account_row:
    takes: {rows: list, base: text, booking: map}
    returns: {name: text, value: text}
    let:
      name: "name_clearing(rows, base, base.startsWith('clearing') ? default(booking.provider, null) : null)"
      values: "[name + '_' + booking.total.currency, name].map(one, rows.map(row, row.name == one && has(row.value), row.value))"
    is: {name: name, value: "(flatten(values) + [''])[0]"}
    examples:
      - {rows: [{name: bank, value: A}, {name: bank_USD, value: B}], base: bank, booking: {total: {currency: USD}}, is: {name: bank, value: B}}
      - {rows: [{name: clearing_stripe, value: A}], base: clearing, booking: {provider: paypal, total: {currency: USD}}, is: {name: clearing_paypal, value: ""}}

  # The key of a payout that a shop reports, under which its line of the bank statement finds it.
  payout_key:
    takes: {amount: money, day: date}
    returns: text
    is: "amount.currency + '-' + string(to_minor(amount)) + '-' + day"
    examples:
      - {amount: 970.50 EUR, day: 2027-01-31, is: EUR-97050-2027-01-31}

  # The numbers after a word such as "order", or the whole text if it is one word.
  find_order_numbers:
    takes: {text: text}
    returns: [text]
    let:
      listed: >-
        regex.extractAll(read_transfer_text(text).plain,
        '(?:\\b(?:ORDERS?|BESTELLUNG(?:EN)?|BESTELL|BEST|AUFTRAGS?|COMMANDES?|CDE|BESTELLING|PEDIDO|ORDINE)[ .:#-]*(?:(?:NUMBER|NUMMER|N[OR]?)\\b[ .:#°]*)?|#)((?:[A-Z0-9-]+ ?(?:[,;+&]|AND|UND)[ #]*)*[A-Z0-9-]+)')
      collected: "regex.extractAll(text.upper(), '\\\\b(?:NACHNAHME|COD)[ .:#-]+([A-Z0-9-]+)(?:$|[ ,;])')"
      words: "regex.extractAll(text.trim().contains(' ') ? (listed + collected).join(' ') : text.upper(), '[A-Z0-9][A-Z0-9-]*')"
    is: "distinct(words.filter(one, one.matches('[0-9]') || size(one) >= 12))"
    examples:
      - {text: Nachnahme Bestellung 53, is: ["53"]}
      - {text: DHL Nachnahme 53, is: ["53"]}
      - {text: "Orders #1001 and #1002 of 3 May", is: ["1001", "1002"]}
      - {text: xscyhjrcnqjc2w3a, is: [XSCYHJRCNQJC2W3A]}
      - {text: Standing order for 2027, is: []}
      - {text: "Bestellung 12.12.2026, Bestellnummer 77", is: ["77"]}

  # How much of each of a shop's `lines` the first `count` shipments have.
  count_shipped:
    takes: {lines: [{id: text, sku: text, quantity: number, fulfilled: number}], shipments: [sent_shipment], count: number}
    returns: [number]
    let:
      goods: "flatten(shipments.transformList(i, one, i < count, one.goods))"
    is: >-
      lines.transformList(i, line, math.greatest(0, math.least(line.quantity, sum(goods.map(one, one.sku == line.sku, one.quantity))
      - sum(lines.transformList(j, earlier, j < i && earlier.sku == line.sku, earlier.quantity)))))

  # The shipments that a shop does not have yet, each with the quantities of its lines.
  list_unfulfilled:
    takes: {lines: [{id: text, sku: text, quantity: number, fulfilled: number}], shipments: [sent_shipment]}
    returns: list
    let:
      shipped: "[lines.map(line, 0)] + shipments.transformList(n, one, count_shipped(lines, shipments, n + 1))"
    is: >-
      shipments.transformList(n, one, merge(one, {'lines': lines.transformList(i, line,
      {'id': line.id, 'quantity': shipped[n + 1][i] - math.greatest(line.fulfilled, shipped[n][i])}).filter(line, line.quantity > 0)}))
      .filter(one, size(one.lines) > 0)
    examples:
      - lines: [{id: a, sku: MUG, quantity: 2, fulfilled: 1}, {id: b, sku: MUG, quantity: 2, fulfilled: 0}]
        shipments: [{date: 2027-01-04, goods: [{sku: MUG, quantity: 1}]}, {date: 2027-01-05, goods: [{sku: MUG, quantity: 2}]}]
        is: [{date: 2027-01-05, goods: [{sku: MUG, quantity: 2}], lines: [{id: a, quantity: 1}, {id: b, quantity: 1}]}]

  # True if a day is over in the company's zone or in UTC. An ERP's own today may be either.
  is_past:
    takes: {day: date, at: time, zone: text}
    returns: bool
    is: "day < date(at) || day < date(at, zone)"

  # One part for each tax rate, with shipping apart.
  add_up_parts:
    takes: {parts: [part]}
    returns: [part]
    is: >-
      index_by(parts.map(part, {'key': '%.4f %s'.format([part.tax_rate, has(part.shipping)]), 'part': part}), 'key')
      .transformList(key, same, merge(same[0].part, {'net': sum(same.map(one, one.part.net)), 'tax': sum(same.map(one, one.part.tax))}))
    examples:
      - parts: [{tax_rate: 19, net: 1 EUR, tax: 0.19 EUR}, {tax_rate: 19, net: 5 EUR, tax: 0.95 EUR, shipping: true}, {tax_rate: 19, net: 2 EUR, tax: 0.38 EUR}]
        is: [{tax_rate: 19, net: 3 EUR, tax: 0.57 EUR}, {tax_rate: 19, net: 5 EUR, tax: 0.95 EUR, shipping: true}]

  # The same for a guest and for the account that they open later. A company's email address is only a contact's.
  debtor_key:
    takes: {source: text, customer: party}
    returns: text
    is: >-
      sha256(coalesce(default(customer.company, false) || default(customer.account, false) ? null : or_null(default(customer.email, null)),
        has(customer.id) ? source + ' ' + customer.id : null,
        customer.name + ' ' + default(customer.address.postal_code, '')).lower()).substring(0, 16)
    examples:
      - {source: shop, customer: {id: "7", name: Ada, email: Ada@example.com}, is: "b5fc85e55755f9e0"}
      - {source: crm, customer: {id: "7", name: Acme, company: true, email: ada@example.com}, is: "d54320b48ac2c49e"}
      - {source: crm, customer: {id: "7", name: Acme, account: true, email: ada@example.com}, is: "d54320b48ac2c49e"}
