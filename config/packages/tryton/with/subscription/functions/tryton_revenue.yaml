# The moves that defer the shares of a document, which Tryton cannot defer itself.

functions:
  # Both days count.
  tryton_days:
    takes: {from: date, until: date}
    returns: number
    is: "(timestamp(until) - timestamp(from)).getHours() / 24 + 1"

  # The document of which `line` is a share. Without a reference it is the first with its amount that is not booked before its day.
  tryton_find_whole:
    takes: {line: deferred_line, documents: [tryton_invoice]}
    returns?: map
    let:
      fitting: >-
        documents.filter(row, tryton_number(row.untaxed_amount) == line.share_of.net.amount
        && (has(line.share_of.reference) ? row.reference == line.share_of.reference : tryton_to_date(row.move.date) >= line.date))
    is: "default(fitting[0], null)"

  # Its `amount` is in the company's `currency`. It is taken off the account on which its document is `booked`, and `earned` on that of
  # the invoice's line, so a write-off leaves nothing on either in later months.
  tryton_share:
    takes: {line: deferred_line, document: map, invoice: map, currency: text}
    returns: map
    let:
      from: "math.greatest(line.from, tryton_to_date(document.move.date))"
      part: "round(line.share * tryton_days(from, line.until) / tryton_days(line.from, line.until) * tryton_booked_rate(document), 14)"
      earned: "(invoice.line_lines.filter(one, default(one.product.code, '') == default(line.sku, '')) + invoice.line_lines)[0].account"
    is:
      from: from
      until: line.until
      amount: "tryton_money(line.net.amount * part, currency)"
      earned: earned
      booked: "(document.line_lines.filter(one, one.account == earned) + document.line_lines)[0].account"

  # What each of the `periods` earns of a share. Its last one gets what rounding leaves.
  tryton_spread:
    takes: {share: map, periods: list}
    returns: [number]
    let:
      days: "periods.map(one, math.greatest(0, tryton_days(math.greatest(one.from, share.from), math.least(one.until, share.until))))"
      rounded: "days.map(count, round(share.amount * count / tryton_days(share.from, share.until)).amount)"
    is: "periods.transformList(i, one, rounded[i] + (one.from <= share.until && share.until <= one.until ? share.amount.amount - sum(rounded) : 0))"
    examples:
      - share: {amount: {amount: -100, currency: EUR}, from: "2027-01-31", until: "2027-03-01"}
        periods: [{from: "2027-01-01", until: "2027-01-31"}, {from: "2027-02-01", until: "2027-02-28"}, {from: "2027-03-01", until: "2027-03-31"}]
        is: [-3.33, -93.33, -3.34]

  # A line for each account among `debits`, and one that balances them on the `deferred` account.
  tryton_deferral_lines:
    takes: {debits: list, deferred: map}
    returns: list
    let:
      sums: "index_by(debits, 'account').transformList(id, same, {'account': same[0].account, 'amount': sum(same.map(one, one.amount))})"
    is: "(sums + [merge(deferred, {'amount': -sum(sums.map(one, one.amount))})]).filter(line, line.amount != 0)"

  tryton_share_moves:
    takes: {name: text, day: date, shares: list, periods: list, deferred: map}
    returns: list
    let:
      spread: "shares.map(share, tryton_spread(share, periods))"
      first: {reference: name, date: day, lines: "tryton_deferral_lines(shares.map(share, {'account': share.booked, 'amount': share.amount.amount}), deferred)"}
      later: >-
        periods.transformList(i, period, {'reference': name + ' until ' + period.until, 'date': period.from,
        'lines': tryton_deferral_lines(shares.transformList(j, share, {'account': share.earned, 'amount': -spread[j][i]}), deferred)})
    is: "([first] + later).filter(move, size(move.lines) > 0)"
