# How the shares of orders in a daily summary are added up, and which documents the sums become.

functions:
  to_summed_line:
    takes: {line: posted_line, country: text, is_credit: bool}
    returns: summed_line
    let:
      what: "has(line.liability) ? line.liability.replace('_', ' ') + 's' : default(line.shipping, false) ? 'shipping' : 'sales'"
      tax: "has(line.liability) ? '' : ', ' + (country + ' ' + string(default(line.tax_rate, 0))).trim() + ' %'"
    is:
      key: "(is_credit ? 'Refunds of ' + what : what.substring(0, 1).upper() + what.substring(1)) + tax"
      is_credit: is_credit
      country: country
      tax_rate: "default(line.tax_rate, 0)"
      shipping?: line.shipping
      liability?: line.liability
      net: "default(line.net, 0) * (is_credit ? -1 : 1)"
      tax: "default(line.tax, 0) * (is_credit ? -1 : 1)"

  to_summed_money:
    takes: {one: map}
    returns: summed_money
    is:
      key: "default(one.gift_card, false) ? 'gift-cards' : to_key(default(one.provider, 'card'))"
      account: "default(one.gift_card, false) ? 'gift_card' : 'clearing'"
      provider?: one.provider
      received: "math.greatest(one.amount.amount, 0)"
      returned: "math.greatest(-one.amount.amount, 0)"

  to_sums:
    takes: {share: summary_share, country: text}
    returns: summary_sums
    is:
      lines: "share.sales.map(line, to_summed_line(line, country, false)) + share.credits.map(line, to_summed_line(line, country, true))"
      money: "share.money.map(one, to_summed_money(one))"

  add_sums:
    takes: {one: summary_sums, other: summary_sums}
    returns: summary_sums
    is:
      lines: >-
        index_by(one.lines + other.lines, 'key').transformList(key, same, size(same) == 1 ? same[0]
        : merge(same[0], {'net': sum(same.map(line, line.net)), 'tax': sum(same.map(line, line.tax))}))
      money: >-
        index_by(one.money + other.money, 'key').transformList(key, same,
        merge(same[0], {'received': sum(same.map(row, row.received)), 'returned': sum(same.map(row, row.returned))}))

  sum_lines:
    takes: {lines: [summed_line]}
    returns: number
    is: "sum(lines.map(line, line.net + line.tax))"

  # Refunds are negative lines of the invoice. Only if they exceed the sales, or what came by a tender, do they get a credit note.
  plan_summary:
    takes: {sums: summary_sums}
    returns: [summary_step]
    let:
      is_netted: "sum_lines(sums.lines) >= 0 && sums.money.all(one, one.received >= one.returned)"
      sales: "sums.lines.filter(line, is_netted || !line.is_credit)"
      credits: "sums.lines.map(line, !is_netted && line.is_credit, merge(line, {'net': -line.net, 'tax': -line.tax}))"
      amounts: "sums.money.map(one, one.received - (is_netted ? one.returned : 0))"
      applied: "take_quantities(amounts, sum_lines(sales))"
      documents: >-
        [{'kind': size(sales) > 0 ? 'invoice' : 'search', 'ending': '', 'lines': sales}]
        + (size(credits) > 0 ? [{'kind': 'credit_note', 'ending': '-refunds', 'lines': credits}] : [])
      money: >-
        flatten(sums.money.transformList(i, one, [['payment', '', applied[i]], ['on_account', '-rest', amounts[i] - applied[i]],
        ['refund', '-back', is_netted ? 0 : one.returned]].map(step, step[2] > 0, to_money_step(one, step[0], step[1], step[2]))))
    is: "[{'kind': 'identify', 'ending': ''}] + documents + money"

  to_money_step:
    takes: {tender: summed_money, kind: text, ending: text, amount: number}
    returns: summary_step
    is: {kind: kind, ending: "'-' + tender.key + ending", account: tender.account, provider?: tender.provider, amount: amount}

  to_summary_line:
    takes: {line: summed_line, currency: text}
    returns: line
    is:
      description: line.key
      country: line.country
      shipping?: line.shipping
      liability?: line.liability
      quantity: "1"
      unit_price: "price(line.net, currency)"
      net: "money(line.net, currency)"
      tax: "money(line.tax, currency)"
      tax_rate: line.tax_rate

  # A summary as the ERP gets it.
  to_summary_order:
    takes: {lines: [summed_line], shop: text, day: date, currency: text}
    returns: order
    is:
      number: "'Summary of ' + shop + ', ' + day"
      date: day
      customer: name_consumers(shop, currency)
      lines: "lines.map(line, to_summary_line(line, currency))"
      tax: "money(sum(lines.map(line, line.tax)), currency)"
      total: "money(sum_lines(lines), currency)"

  name_consumers:
    takes: {shop: text, currency: text}
    returns: party
    is: "{'name': 'Consumers of ' + shop + ' (' + currency + ')', 'company': true}"

  # The tie-out reads the day from it. What arrives after a summary is posted gets a further one, with `-2` and so on.
  name_posting:
    takes: {key: text, round: number, ending: text}
    returns: text
    is: "company_prefix() + 'summary-' + key + (round > 1 ? '-' + string(round) : '') + ending"
