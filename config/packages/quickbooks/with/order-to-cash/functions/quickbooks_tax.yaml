# Lines and tax of invoices and credit memos in QuickBooks Online. `setup` is the result of `read_setup`.
#
# In the US a line is TAX or NON, and the document has one tax code; with that code, `TotalTax` overrides the automated sales tax
# (intuit/QuickBooks-V3-PHP-SDK, issue 199). Elsewhere each line has a code, and each of the codes' rates a tax line, whose amount may be
# given (Intuit, "Manage sales tax for non-US locales").

functions:
  # A US company uses only the rows that name a country, and no sample rows of another home.
  quickbooks_tax_rows:
    takes: {setup: quickbooks_setup}
    returns: list
    is: >-
      table('quickbooks_taxes').filter(row, !setup.is_us
      || default(row.country, '*') != '*' && (row.country == 'US' || !has(row.supply)))

  # The id of the tax code that tables/quickbooks_taxes.csv names, or null. A US company needs no row if it has a default tax code.
  quickbooks_tax_code:
    takes: {setup: quickbooks_setup, place: tax_place, rate: number}
    returns?: text
    let:
      row: "find_tax_row(quickbooks_tax_rows(setup), place, rate)"
    is: "row == null ? (setup.is_us ? setup.default_code : null) : (setup.codes.map(code, code.name == row.code, code.id) + [null])[0]"

  # Gives each line of an order, or part of a credit, its item and its tax code. The code is null if there is none to be had.
  # An order without tax for another country takes the code of the rate 0, since the item's is for sales at home.
  quickbooks_code_lines:
    takes: {setup: quickbooks_setup, place: tax_place, lines: [quickbooks_line]}
    returns: [quickbooks_line]
    let:
      cases: "lines.map(line, [quickbooks_place(line, place), default(line.tax_rate, 0)])"
      codes: "distinct(cases).map(one, [one, quickbooks_tax_code(setup, one[0], one[1])])"
      is_at_home: "is_taxed_as_at_home(quickbooks_tax_rows(setup), place)"
    is: >-
      lines.transformList(i, line, quickbooks_code_line(setup, line, has(line.tax) || !is_at_home,
      coalesce(line.booking.code, codes.filter(one, one[0] == cases[i])[0][1], null)))

  # A line of a summary has its own country.
  quickbooks_place:
    takes: {line: quickbooks_line, place: tax_place}
    returns: tax_place
    is: "has(line.country) ? {'country': line.country} : place"

  quickbooks_code_line:
    takes: {setup: quickbooks_setup, line: quickbooks_line, is_stated: bool, code?: text}
    returns: quickbooks_line
    let:
      sold: "coalesce(line.shipping, line.booking.shipping, false) ? setup.shipping_item : setup.item"
      in_us: "(has(line.tax) ? line.tax != 0 : default(sold.Taxable, false)) ? 'TAX' : 'NON'"
    is: "merge(line, {'item': sold.Id, 'code': !setup.uses_tax ? null : setup.is_us ? in_us : is_stated ? code : default(sold.SalesTaxCodeRef.value, null)})"

  # QuickBooks refuses an amount that is not quantity times price. Such a line becomes one piece, with its quantity in the text.
  quickbooks_line:
    takes: {line: quickbooks_line}
    returns: map
    let:
      unit: "round(line.net.amount / line.quantity, 5)"
      is_exact: "round(line.quantity, 5) == line.quantity && round(line.quantity * unit, 2) == line.net.amount"
    is:
      DetailType: "'SalesItemLineDetail'"
      Amount: line.net.amount
      Description: >-
        ((is_exact ? '' : string(line.quantity) + ' × ') + line.description + (has(line.sku) ? ' (' + line.sku + ')' : '')).substring(0, 4000)
      SalesItemLineDetail: >-
        merge({'ItemRef': {'value': line.item}, 'Qty': is_exact ? line.quantity : 1, 'UnitPrice': is_exact ? unit : line.net.amount},
        merge(line.code == null ? {} : {'TaxCodeRef': {'value': line.code}}, default(line.values, {})))

  quickbooks_share:
    takes: {total: money, weights: list}
    returns: [money]
    is: "allocate(total, sum(weights) == 0 ? weights.map(weight, 1) : weights)"
    examples:
      - {total: 1 EUR, weights: [0, 0], is: [0.50 EUR, 0.50 EUR]}

  # The tax of the lines that have one code, by its rates: in Canada it may have two.
  quickbooks_rate_shares:
    takes: {lines: [quickbooks_line], rates: [quickbooks_rate]}
    returns: list
    let:
      shares: "quickbooks_share(sum(lines.map(line, line.tax)), rates.map(rate, rate.percent))"
    is: "rates.transformList(i, rate, merge(rate, {'tax': shares[i].amount, 'net': sum(lines.map(line, line.net.amount))}))"

  quickbooks_tax_lines:
    takes: {setup: quickbooks_setup, lines: [quickbooks_line]}
    returns: list
    let:
      by_code: "index_by(lines, 'code')"
      by_rate: >-
        index_by(flatten(setup.codes.map(code, code.id in by_code && size(code.rates) > 0,
        quickbooks_rate_shares(by_code[code.id], code.rates))), 'id')
    is: >-
      by_rate.map(id, {'DetailType': 'TaxLineDetail', 'Amount': sum(by_rate[id].map(share, share.tax)), 'TaxLineDetail': {
      'TaxRateRef': {'value': id}, 'PercentBased': true, 'TaxPercent': by_rate[id][0].percent,
      'NetAmountTaxable': sum(by_rate[id].map(share, share.net))}})

  # The members of a document that say how it is taxed. A `tax` of null is for QuickBooks to compute; `code` counts only in the US.
  quickbooks_taxing:
    takes: {setup: quickbooks_setup, lines: [quickbooks_line], tax?: money, code?: text}
    returns: map
    let:
      in_us: >-
        code == null || lines.all(line, line.code == 'NON') ? {} : {'TxnTaxDetail': merge({'TxnTaxCodeRef': {'value': code}}, tax == null ? {}
        : {'TotalTax': tax.amount})}
    is: >-
      !setup.uses_tax ? {} : !setup.is_us ? merge({'GlobalTaxCalculation': 'TaxExcluded'}, tax == null ? {}
      : {'TxnTaxDetail': {'TotalTax': tax.amount, 'TaxLine': quickbooks_tax_lines(setup, lines)}}) : in_us

  quickbooks_tax:
    takes: {document: map}
    returns: number
    is: "default(document.TxnTaxDetail.TotalTax, 0)"

  # The tax of each rate that was sent in `taxing`, beside the document's.
  quickbooks_rate_details:
    takes: {taxing: map, document: map}
    returns: list
    let:
      booked: "default(document.TxnTaxDetail.TaxLine, [])"
    is: >-
      default(taxing.TxnTaxDetail.TaxLine, []).map(sent, {'what': 'the tax of ' + string(sent.TaxLineDetail.TaxPercent) + ' %', 'sent': sent.Amount,
      'booked': sum(booked.map(line, default(line.TaxLineDetail.TaxRateRef.value, '') == sent.TaxLineDetail.TaxRateRef.value, default(line.Amount, 0)))})

  # The lines of an invoice, added up by tax code and shipping, with the ids of the code's rates.
  quickbooks_groups:
    takes: {setup: quickbooks_setup, invoice: map}
    returns: [quickbooks_group]
    let:
      sold: "flatten(invoice.Line.map(line, default(line.GroupLineDetail.Line, [line]))).filter(line, has(line.SalesItemLineDetail))"
      marked: >-
        sold.map(line, {'code': default(line.SalesItemLineDetail.TaxCodeRef.value, 'NON'), 'net': default(line.Amount, 0),
        'shipping': default(line.SalesItemLineDetail.ItemRef.value, '') == setup.shipping_item.Id && setup.shipping_item.Id != setup.item.Id})
      lines: "marked.map(line, merge(line, {'group': line.code + ' ' + string(line.shipping)}))"
    is: >-
      index_by(lines, 'group').transformList(name, same, merge(same[0], {'net': sum(same.map(line, line.net)),
      'rates': flatten(setup.codes.map(code, code.id == same[0].code, code.rates))}))

  # For each group, its share of each tax line. In the US, or if that leaves a rest, the taxed groups share the whole tax.
  quickbooks_group_taxes:
    takes: {groups: [quickbooks_group], invoice: map}
    returns: [money]
    let:
      tax: "money(quickbooks_tax(invoice), invoice.CurrencyRef.value)"
      shares: >-
        default(invoice.TxnTaxDetail.TaxLine, []).map(line, has(line.TaxLineDetail.TaxRateRef),
        quickbooks_rate_share(groups, line.TaxLineDetail.TaxRateRef.value, money(default(line.Amount, 0), tax.currency)))
      exact: "groups.transformList(i, group, tax * 0 + sum(shares.map(share, share[i])))"
    is: "sum(exact) == tax ? exact : quickbooks_share(tax, groups.map(group, group.code == 'NON' ? 0 : group.net))"

  quickbooks_rate_share:
    takes: {groups: [quickbooks_group], id: text, tax: money}
    returns: list
    let:
      weights: "groups.map(group, group.rates.exists(rate, rate.id == id) ? group.net : 0)"
    is: "weights.all(weight, weight == 0) ? weights : quickbooks_share(tax, weights)"

  # A discount on the whole invoice is shared by all parts.
  quickbooks_parts:
    takes: {setup: quickbooks_setup, invoice: map}
    returns: [part]
    let:
      groups: "quickbooks_groups(setup, invoice)"
      net: "money(invoice.TotalAmt - quickbooks_tax(invoice), invoice.CurrencyRef.value)"
      nets: >-
        size(groups) == 0 || sum(groups.map(group, group.net)) == net.amount ? groups.map(group, money(group.net, net.currency))
        : quickbooks_share(net, groups.map(group, group.net))
      taxes: "size(groups) == 0 ? [] : quickbooks_group_taxes(groups, invoice)"
    is: >-
      groups.transformList(i, group, {'net': nets[i], 'tax': taxes[i],
        'tax_rate': group.code == 'TAX' ? null : quickbooks_percent(group.rates),
        'shipping': group.shipping ? true : null, 'booking': {'shipping': group.shipping, 'code': group.code}})

  # The rows of tables/quickbooks_taxes.csv that apply to the company, but name no code of their rate.
  quickbooks_unknown_codes:
    takes: {setup: quickbooks_setup}
    returns: list
    is: >-
      quickbooks_tax_rows(setup).filter(row, !setup.codes.exists(code,
      code.name == row.code && (setup.is_us || row.rate == '*' || quickbooks_percent(code.rates) == dec(row.rate))))

  quickbooks_percent:
    takes: {rates: [quickbooks_rate]}
    returns: number
    is: "sum(rates.map(rate, rate.percent))"
