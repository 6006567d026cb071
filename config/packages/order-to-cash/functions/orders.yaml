# Rules about orders that their pages, other processes and the roles share.

functions:
  # The name of the system that an order's key begins with.
  shop_of:
    takes: {key: text}
    returns: text
    is: "key.split('-')[0]"

  joins_sync:
    takes: {key: text, systems: [text]}
    returns: bool
    is: "system_for('receivables') in systems && shop_of(key) in systems"

  describe_other_tax_country:
    takes: {order: order}
    returns?: text
    is: >-
      !has(order.taxed_in) || has(order.picked_up) || order.taxed_in == default(order.customer.address.country, '') ? null
      : 'The shop has charged the tax of ' + order.taxed_in + ', but the goods go to ' + tax_country(merge(order, {'taxed_in': null}))

  list_postings:
    takes: {postings: [posting], kind: text}
    returns: [posting]
    is: "postings.filter(one, one.kind == kind)"

  to_buyer:
    takes: {key: text, order: order}
    returns: buyer
    let:
      # The buyer's address is that of their own record in the sync.
      hides_email: "default(order.customer.company, false) && !has(order.customer.id) && shop_of(key) in systems_of('customer-sync')"
      customer: "hides_email ? merge(order.customer, {'email': null}) : order.customer"
    is: {reference: "debtor_key(shop_of(key), order.customer)", customer: customer, currency: order.total.currency}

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
