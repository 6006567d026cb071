# Addresses, orders and invoices as Tryton has them.

functions:
  # The region follows the city, since Tryton's own field takes only its list of subdivisions.
  tryton_address:
    takes: {address: address}
    returns: address
    is:
      street: >-
        or_null([default(address.street, null), default(address.street2, null)].map(line, tryton_text(line)).filter(line, line != null).join('\n'))
      postal_code: "tryton_text(default(address.postal_code, null))"
      city: >-
        or_null(distinct([default(address.city, null), default(address.region, null)].map(part, tryton_text(part)))
        .filter(part, part != null).join(', '))
    examples:
      - {address: {street: 1 Main St, city: Austin, region: TX}, is: {street: 1 Main St, city: "Austin, TX"}}

  tryton_addressee:
    takes: {address: address, party_name?: text}
    returns?: text
    let:
      name: "tryton_text(default(address.name, null))"
    is: "name == party_name ? null : name"

  tryton_is_address:
    takes: {row: tryton_party_address, address: address, party_name?: text}
    returns: bool
    let:
      wanted: tryton_address(address)
    is: >-
      ['street', 'postal_code', 'city'].all(name, default(row[name], '').lower() == default(wanted[name], '').lower())
      && default(row.country.code, '') == default(address.country, '').upper() && or_null(row.party_name) == tryton_addressee(address, party_name)

  # True if the order's address was corrected after its sale was confirmed. One that Tryton marks for invoices, or a hook has chosen, stays.
  tryton_has_moved:
    takes: {sale: map, order: order}
    returns: bool
    is: >-
      has(order.customer.address) && default(sale.invoice_party, null) == null && !tryton_is_set(default(sale.invoice_address.invoice, true))
      && !tryton_is_address(sale.invoice_address, merge(order.customer.address, {'name': null}), null) && !('invoice_address' in sales_order_values(order))

  tryton_comment:
    takes: {order: order}
    returns?: text
    is: "has(order.purchase_order) ? 'Your order: ' + order.purchase_order : null"

  # A tax may consist of others, which apply together or at different times.
  tryton_has_rate:
    takes: {tax: tryton_tax, percent: number}
    returns: bool
    let:
      rates: "([tax] + tax.childs).filter(one, one.rate != null).map(one, tryton_number(one.rate) * 100)"
    is: "percent in rates + [sum(rates)]"

  # The revenue account of a product's category; null for Tryton's default.
  tryton_revenue_account:
    takes: {product: map}
    returns?: number
    let:
      owners: >-
        [default(product['account_category.'], null), default(product['account_category.']['parent.'], null),
        default(product['account_category.']['parent.']['parent.'], null), default(product['account_category.']['parent.']['parent.']['parent.'], null)]
    is: "owners[0] == null ? null : owners.filter(category, category != null && !tryton_is_set(category.account_parent))[0].account_revenue"

  # Pairs of a quantity and a price that Tryton multiplies to exactly the line's net. A price has four decimals. Where these are too few,
  # the last piece gets a line of its own.
  tryton_pieces:
    takes: {quantity: number, net: money}
    returns: list
    let:
      exact: "quantity == 0 ? 0 : net.amount / quantity"
      places: decimals(net.currency)
    is: >-
      abs(quantity) <= 1 || tryton_round(round(exact, 4) * quantity, places) == net.amount ? [[quantity, round(exact, 4)]]
      : cel.bind(lower, math.trunc(exact * 10000) / 10000, [[quantity - 1, lower], [1, net.amount - tryton_round(lower * (quantity - 1), places)]])
    examples:
      - {quantity: 3, net: 100 EUR, is: [[3, 33.3333]]}
      - {quantity: 3000, net: 100 EUR, is: [[2999, 0.0333], [1, 0.13]]}

  tryton_lines:
    takes: {line: line, order: order, product?: map, taxes: [number]}
    returns: list
    let:
      account: "product == null ? null : tryton_revenue_account(product)"
      sold: "product == null ? {} : {'product': product.id, 'unit': default(product.sale_uom, product.default_uom)}"
      shared: "merge(merge({'description': line.description, 'taxes': [['add', taxes]]}, sold), line_values(line, order))"
    is: >-
      tryton_pieces(line.quantity, line.net).map(piece,
      {'account': account, 'values': merge({'quantity': piece[0], 'unit_price': tryton_decimal(piece[1])}, shared)})

  # The order's rates, each with the `name` of its tax; null if the table has none.
  tryton_list_rates:
    takes: {order: order}
    returns: list
    let:
      rows: "table('tryton_taxes').filter(row, row.rate != '*')"
    is: "list_rates(order).map(one, merge(one, {'name': default(find_tax_row(rows, one.place, one.rate).code, null)}))"

  # A credit note is an invoice with negative quantities. A product gets a negative price instead, since nothing is returned.
  tryton_negate:
    takes: {order: order}
    returns: order
    is: >-
      merge(order, {'total': -order.total, 'tax': -order.tax, 'lines': order.lines.map(line,
      merge(merge(line, {'net': -line.net, 'tax': -line.tax}), has(line.sku) ? {'unit_price': -line.unit_price} : {'quantity': -line.quantity}))})

  # An invoice's lines in groups that have the same taxes, each with its tax lines as `rows`. A tax line that fits several groups, or none,
  # belongs to the first.
  tryton_groups:
    takes: {invoice: map}
    returns: [tryton_group]
    let:
      lines: "invoice.line_lines.map(line, merge(line, {'key': line.taxes.map(tax, tax.name).join(' + ')}))"
      by_key: "index_by(lines, 'key')"
      groups: "distinct(lines.map(line, line.key)).map(key, {'key': key, 'lines': by_key[key], 'taxes': by_key[key][0].taxes.map(tax, tax.id)})"
    is: "groups.map(group, merge(group, {'rows': invoice.taxes.filter(row, tryton_group_of(row, groups) == group.key)}))"

  tryton_group_of:
    takes: {row: map, groups: list}
    returns: text
    is: "(groups.filter(group, coalesce(row.tax.parent.parent, row.tax.parent.id, row.tax.id, 0) in group.taxes) + groups)[0].key"

  tryton_rate:
    takes: {group: tryton_group}
    returns: number
    is: "sum(distinct(group.rows.filter(row, default(row.tax.rate, null) != null).map(row, row.tax)).map(tax, tryton_number(tax.rate))) / 0.01"

  # The new tax line that gives a group its `tax`. The difference is a manual line of the tax with the largest base,
  # since Tryton's own credit note copies manual tax lines, and computes all others again (Invoice._credit).
  tryton_tax_correction:
    takes: {rows: list, tax: number}
    returns: list
    let:
      difference: "tax - sum(rows.map(row, tryton_number(row.amount)))"
      largest: "math.greatest(rows.map(row, abs(tryton_number(row.base))))"
      target: "rows.filter(row, abs(tryton_number(row.base)) == largest)[0]"
    is: >-
      difference == 0 ? [] : [['create', [{'manual': true, 'tax': target.tax.id, 'account': target.account,
      'description': target.description + ', rounding', 'base': tryton_decimal(0), 'amount': tryton_decimal(difference)}]]]

  # A negative line without a product is a discount on the goods, or goods that are set off. It belongs on their account, if they have one.
  tryton_discount_writes:
    takes: {lines: [tryton_invoice_line]}
    returns: list
    let:
      accounts: "distinct(lines.map(line, line.product != null, line.account))"
      ids: "lines.map(line, size(accounts) == 1 && line.product == null && tryton_number(line.amount) < 0 && line.account != accounts[0], line.id)"
    is: "size(ids) == 0 ? [] : [['write', ids, {'account': accounts[0]}]]"

  tryton_invoice:
    takes: {row: map, credit_notes: [tryton_invoice]}
    returns: invoice
    let:
      currency: row.currency.code
      due: "row.lines_to_pay.filter(line, line.maturity_date != null)"
    is:
      id: string(row.id)
      number: row.number
      customer_id: string(row.party.id)
      customer: row.party.name
      due: "size(due) == 0 ? null : tryton_to_date(last(due).maturity_date)"
      total: "tryton_money(row.total_amount, currency)"
      tax: "tryton_money(row.tax_amount, currency)"
      open: "tryton_money(row.amount_to_pay, currency)"
      credited: "tryton_money(-sum(credit_notes.map(note, math.least(0, tryton_number(note.total_amount)))), currency)"
      cancelled: "tryton_standing(row) == 'cancelled'"
      parts: >-
        tryton_groups(row).map(group, {'tax_rate': tryton_rate(group), 'booking': {'taxes': group.key},
        'net': tryton_money(sum(group.lines.map(line, tryton_number(line.amount))), currency),
        'tax': tryton_money(sum(group.rows.map(one, tryton_number(one.amount))), currency)})

  tryton_written_off:
    takes: {row: tryton_invoice, invoice: invoice}
    returns: money
    let:
      lines: "index_by(row.payment_lines + row.reconciliation_lines, 'id').transformList(id, same, same[0])"
      # A move that has only expenses and their tax beside the customer's account has brought no money.
      write_offs: >-
        lines.filter(line, line.move.lines.exists(one, tryton_is_set(one.account.type.expense))
        && line.move.lines.all(one, tryton_is_set(one.account.type.expense) || tryton_is_set(one.account.type.receivable) || size(one.tax_lines) > 0))
      amounts: "write_offs.map(line, tryton_line_amount(line, row.company.currency.code))"
      total: "invoice.total * 0 - sum(amounts.filter(amount, amount.currency == invoice.total.currency))"
    is: "math.greatest(invoice.total * 0, math.least(total, invoice.total - invoice.open - invoice.credited))"

  tryton_match:
    takes: {row: map}
    returns: invoice_match
    is:
      id: string(row.id)
      number: row.number
      customer: row.party.name
      open: "tryton_money(row.amount_to_pay, row.currency.code)"

  tryton_change:
    takes: {invoice: tryton_invoice, changed: tryton_invoice}
    returns: map
    is:
      id: string(invoice.id)
      number: invoice.number
      revision: "string(changed.id) + '@' + tryton_to_time(changed.write_date)"
      changed_at: tryton_to_time(changed.write_date)
      paid: "invoice.id == changed.id && changed.state == 'paid'"

  # The groups of an invoice that a part of a credit note may belong to.
  tryton_groups_for:
    takes: {part: part, groups: [tryton_group]}
    returns: [tryton_group]
    is: >-
      has(part.booking) ? groups.filter(group, group.key == part.booking.taxes)
      : has(part.tax_rate) ? groups.filter(group, tryton_rate(group) == part.tax_rate)
      : size(groups) == 1 ? groups : []

  tryton_sum_accounts:
    takes: {lines: list, currency: text}
    returns: list
    is: >-
      index_by(lines, 'account').transformList(account, same,
      {'account': same[0].account, 'net': sum(same.map(line, tryton_money(line.amount, currency)))})

  # The lines that credit a part: its goods, and the rest as an amount. A reversal repeats each line, by which a deferral is found.
  # `earlier` are the lines of other credit notes.
  tryton_credit_part:
    takes: {part: part, group: tryton_group, invoice: tryton_invoice, reason: text, goods: [credited_goods], earlier: list}
    returns: list
    let:
      sold: "index_by(group.lines.map(line, default(line.product.code, null) != null, merge(line, {'sku': line.product.code})), 'sku')"
      named: "goods.map(one, !has(part.shipping) && one.sku in sold, merge(one, {'account': sold[one.sku][0].account, 'line': sold[one.sku][0]}))"
      charges: "group.lines.filter(line, line.product == null)"
      own: "index_by(group.lines.map(line, {'key': 'account.invoice.line,' + string(line.id)}), 'key')"
      credited: "earlier.map(line, line.origin in own, {'account': line.account, 'net': -tryton_money(line.amount, part.net.currency)})"
      split: >-
        split_credit(1, merge(part, {'goods': named}),
        {'accounts': tryton_sum_accounts(group.lines, part.net.currency), 'charges': tryton_sum_accounts(charges, part.net.currency), 'credited': credited})
      of_goods: >-
        flatten(split.nets.transformList(i, net, named[i].quantity != 0, tryton_pieces(named[i].quantity, net).map(piece,
        merge(tryton_credit_line(piece, named[i].line, group, invoice), {'product': named[i].line.product.id, 'unit': named[i].line.unit}))))
      cuts: "split.nets.transformList(i, net, named[i].quantity == 0, tryton_credit_line([1, net.amount], named[i].line, group, invoice))"
      origins: "index_by((size(named) > 0 || has(part.shipping) ? charges : []) + group.lines, 'account')"
      rest: "split.rest.map(one, merge(tryton_credit_line([1, one.net.amount], origins[string(one.account)][0], group, invoice), {'description': reason}))"
    is: "split.is_reversal ? flatten(group.lines.map(line, tryton_reverse_line(line, group, invoice, part.net.currency))) : of_goods + cuts + rest"

  tryton_reverse_line:
    takes: {line: map, group: tryton_group, invoice: tryton_invoice, currency: text}
    returns: list
    is: >-
      tryton_pieces(line.quantity, tryton_money(line.amount, currency)).map(piece, merge(tryton_credit_line(piece, line, group, invoice),
      line.product == null ? {} : {'product': line.product.id, 'unit': line.unit}))

  # Credits a `piece`, which is a quantity and a price, of an invoice's `line`, with the tax rates of the invoice's day.
  tryton_credit_line:
    takes: {piece: list, line: map, group: tryton_group, invoice: tryton_invoice}
    returns: map
    is:
      description: line.description
      quantity: "-piece[0]"
      unit_price: "tryton_decimal(piece[1])"
      account: line.account
      currency: invoice.currency.id
      taxes: "[['add', group.taxes]]"
      taxes_date: "default(invoice.accounting_date, invoice.invoice_date)"
      origin: "'account.invoice.line,' + string(line.id)"

  # `row` is an invoice or a sale. A sale that `cancel_order` has ended is done, without a shipment or an invoice.
  tryton_found:
    takes: {row: map}
    returns: found_document
    let:
      is_sale: "'sale_date' in row"
    is:
      kind: "is_sale ? 'sales_order' : 'invoice'"
      id: string(row.id)
      number: "default(row.number, 'draft ' + string(row.id))"
      reference: "default(row.reference, '')"
      customer_id: "string(default(row.party.replaced_by, row.party.id))"
      date: "tryton_to_date(is_sale ? row.sale_date : row.invoice_date)"
      net: "tryton_money(row.untaxed_amount, row.currency.code)"
      total: "tryton_money(row.total_amount, row.currency.code)"
      cancelled: "row.state == 'cancelled' || is_sale && row.state == 'done' && row.invoice_state == 'none' && row.shipment_state == 'none'"

  # The ids of cancelled invoices or stock moves about which their sale still waits for a decision.
  tryton_exceptions:
    takes: {rows: list}
    returns: [number]
    is: "rows.filter(row, row.state == 'cancelled' && default(row.sale_exception_state, '') == '').map(row, row.id)"

  # The lines of a move in the company's currency. With `rates` of a foreign one they are converted, and the last takes what rounding leaves.
  tryton_move_lines:
    takes: {lines: [tryton_posting], accounts?: map, rates: map}
    returns: list
    let:
      foreign: "default(rates.foreign, null)"
      rounded: >-
        lines.map(line, foreign == null ? line.amount
        : tryton_round(line.amount * tryton_number(rates.own.rate) / tryton_number(foreign.rate), rates.own.digits))
    is: "lines.transformList(i, line, tryton_move_line(line, rounded[i] - (i == size(lines) - 1 ? sum(rounded) : 0), accounts, foreign))"

  # `amount` is in the company's currency.
  tryton_move_line:
    takes: {line: tryton_posting, amount: number, accounts?: map, foreign?: map}
    returns: map
    is:
      account: "type(line.account) == string ? accounts[line.account][0].id : line.account"
      party: "default(line.party, null)"
      description: "tryton_text(default(line.text, null))"
      debit: "tryton_decimal(math.greatest(amount, 0))"
      credit: "tryton_decimal(math.greatest(-amount, 0))"
      second_currency: "default(foreign.id, null)"
      amount_second_currency: "foreign == null ? null : tryton_decimal(line.amount)"

  # `currency` is the company's.
  tryton_line_amount:
    takes: {line: map, currency: text}
    returns: money
    is: >-
      line.second_currency == null ? tryton_money(tryton_number(line.debit) - tryton_number(line.credit), currency)
      : tryton_money(line.amount_second_currency, line.second_currency.code)

  # What a unit of a posted document's currency is in the company's.
  tryton_booked_rate:
    takes: {document: map}
    returns: number
    let:
      own: "sum(document.lines_to_pay.map(line, tryton_number(line.debit) - tryton_number(line.credit)))"
      foreign: "sum(document.lines_to_pay.map(line, tryton_number(default(line.amount_second_currency, 0))))"
    is: "own == 0 || foreign == 0 ? 1 : round(own / foreign, 14)"

  tryton_like:
    takes: {field: text, text?: text}
    returns: list
    is: "tryton_text(text) == null ? [] : [[field, 'ilike', tryton_pattern(tryton_text(text).lower())]]"
