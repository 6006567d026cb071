# Rules about an order and its reports.

functions:
  add_lines:
    takes: {order: order}
    returns: money
    is: "money(sum(order.lines.map(line, line.net + default(line.tax, 0))), order.total.currency)"
    examples:
      - {order: {total: 0 EUR, lines: [{net: 100 EUR, tax: 19 EUR}, {net: 5 EUR}]}, is: 124 EUR}

  # Says how an order disagrees with itself; empty if it does not.
  find_imbalance:
    takes: {order: order}
    returns: text
    let:
      of_tax: >-
        order.lines.exists(line, has(line.tax) != has(order.tax) || has(line.tax_rate) != has(order.tax)) ? 'only a part of it has tax'
        : has(order.tax) && sum(order.lines.map(line, line.tax)) != order.tax
        ? 'the tax of its lines is ' + sum(order.lines.map(line, line.tax)) + ', and its own is ' + order.tax : ''
    is: >-
      size(order.lines) == 0 ? 'it has no lines' : order.total < 0 ? 'its total is negative'
      : add_lines(order) != order.total ? 'its lines add up to ' + add_lines(order) + ', and its total is ' + order.total : of_tax
    examples:
      - {order: {total: 119 EUR, tax: 19 EUR, lines: [{net: 100 EUR, tax: 19 EUR, tax_rate: 19}]}, is: ""}
      - {order: {total: 105 EUR, lines: [{net: 100 EUR}]}, is: "its lines add up to 100.00 EUR, and its total is 105.00 EUR"}

  # Differs if an order was edited. A shop may divide the same total among its lines differently later.
  # Running orders store it: a change needs a migration that computes `digest` anew, or they are booked again.
  order_digest:
    takes: {order: order}
    returns: text
    is: "sha256('' + order.total + string(order.lines.map(line, [default(line.sku, ''), round(line.quantity, 6)])))"
    examples:
      - {order: {total: 119 EUR, lines: [{sku: MUG, quantity: 2}]}, is: 24e0a229d8aab32210795bdc261818b2ddfdd5583f41b9929093ac23611b62b9}

  # The same, and the tax rates.
  goods_digest:
    takes: {order: order}
    returns: text
    let:
      rates: "keys(index_by(order.lines.map(line, has(line.tax_rate), {'rate': '%.4f'.format([line.tax_rate])}), 'rate'))"
    is: "sha256(order_digest(order) + string(rates)).substring(0, 16)"

  # Differs if a sales order must be booked again: after an edit, or with another customer or address.
  find_edition:
    takes: {order: order}
    returns: text
    is: >-
      sha256(goods_digest(order) + string(addresses(order)) + default(order.customer.email, '').lower()
      + default(order.customer.tax_id, '') + default(order.terms, '')).substring(0, 16)

  # A release covers the goods, the total, the customer and the addresses.
  release_digest:
    takes: {order: order}
    returns: text
    is: "sha256(order_digest(order) + string(parties(order)))"

  with_tax:
    takes: {order: order, taxes: [{tax: money, tax_rate: number}]}
    returns: order
    let:
      tax: "sum(taxes.map(one, one.tax))"
    is: "merge(order, {'lines': order.lines.transformList(i, line, merge(line, taxes[i])), 'tax': tax, 'total': order.total + tax})"
    examples:
      - order: {total: 100 EUR, lines: [{net: 100 EUR}]}
        taxes: [{tax: 19 EUR, tax_rate: 19}]
        is: {total: 119 EUR, tax: 19 EUR, lines: [{net: 100 EUR, tax: 19 EUR, tax_rate: 19}]}

  # Returns the order with the extra fields of a newer report. Its lines get theirs only if they are still the same goods.
  with_extra:
    takes: {order: order, newer: order}
    returns: order
    let:
      same_goods: "order.lines.map(line, default(line.sku, '')) == newer.lines.map(line, default(line.sku, ''))"
    is: >-
      merge(order, {'extra': filled_or_null(default(newer.extra, {})), 'lines': !same_goods ? order.lines
      : order.lines.transformList(i, line, merge(line, {'extra': filled_or_null(default(newer.lines[i].extra, {}))}))})

  filled_or_null:
    takes: {extra: map}
    returns?: map
    is: "size(extra) == 0 ? null : extra"

  describe_extra:
    takes: {extra: map}
    returns: [text]
    is: >-
      keys(extra).map(name, name.replace('_', ' ') + ': '
      + (type(extra[name]) == map && keys(extra[name]) == ['amount', 'currency'] ? '' + extra[name] : string(extra[name])))
    examples:
      - {extra: {cost_centre: K-7}, is: ["cost centre: K-7"]}

  describe_line:
    takes: {line: line}
    returns: text
    let:
      extra: "describe_extra(default(line.extra, {})).join(', ')"
    is: "string(line.quantity) + ' × ' + line.description + ': ' + line.net + (extra == '' ? '' : ' (' + extra + ')')"
    examples:
      - {line: {quantity: 2, description: Mug, net: 20 EUR}, is: "2 × Mug: 20.00 EUR"}

  # The name of the system that an order's key begins with.
  shop_of:
    takes: {key: text}
    returns: text
    is: "key.split('-')[0]"

  to_buyer:
    takes: {key: text, order: order}
    returns: buyer
    let:
      # The buyer's address is that of their own record in the sync.
      hides_email: "default(order.customer.company, false) && !has(order.customer.id) && shop_of(key) in systems_of('customer-sync')"
      customer: "hides_email ? merge(order.customer, {'email': null}) : order.customer"
    is: {reference: "debtor_key(shop_of(key), order.customer)", customer: customer, currency: order.total.currency}

  parties:
    takes: {order: order}
    returns: list
    is: "[order.customer, default(order.ship_to, null)]"

  addresses:
    takes: {order: order}
    returns: list
    is: "[default(order.customer.address, null), default(order.ship_to, null)]"

  # True if two reports differ in more than their time. Absent extra fields equal empty ones.
  is_news:
    takes: {report: order_report, known: order_report}
    returns: bool
    is: >-
      merge(report, {'changed_at': '', 'order': with_extra(report.order, report.order)})
      != merge(known, {'changed_at': '', 'order': with_extra(known.order, known.order)})
    examples:
      - {report: {changed_at: "2", order: {extra: {}, lines: [{extra: {}}]}}, known: {changed_at: "1", order: {lines: [{}]}}, is: false}
      - {report: {shipped: true, order: {lines: []}}, known: {shipped: false, order: {lines: []}}, is: true}

  sample_line:
    takes: {sample: map, description: text, quantity: number, amount: number}
    returns: line
    let:
      net: "money(amount, sample.currency)"
    is:
      description: description
      quantity: quantity
      unit_price: unit_price(net, quantity)
      net: net
      tax: round(net * sample.tax_rate / 100)
      tax_rate: sample.tax_rate

  # The order of `syncline connectors verify`: a price that does not divide evenly, and shipping.
  sample_order:
    takes: {sample: map}
    returns: order
    let:
      lines: >-
        [merge(sample_line(sample, 'Test of the connector', 3, 100), {'sku': default(sample.sku, null), 'shipping': false}),
        merge(sample_line(sample, 'Shipping', 1, 5), {'sku': null, 'shipping': true})]
      address: >-
        {'street': 'Test Street 1', 'city': 'Test', 'region': default(sample.region, null),
        'postal_code': default(sample.postal_code, '20457'), 'country': sample.country}
    is:
      number: sample.run
      date: sample.today
      customer: {name: "'Syncline test ' + sample.run", email: "sample.run.lower() + '@example.com'", address: address}
      ship_to: address
      lines: lines
      tax: sum(lines.map(line, line.tax))
      total: sum(lines.map(line, line.net + line.tax))
