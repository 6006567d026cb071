# For a billing system's operation `read_figures`. It shares nothing with the functions that defer, so a fault in those shows.

functions:
  # A line is {id, net, from?, until?}. A credit is {id, number, day, lines}, and each of its lines has a positive `net` and, unless it
  # is a bare amount, the id of the `line` that it credits.
  #
  # The part of a line that a credit takes off each of the days after it.
  weigh_credit:
    takes: {credit: map, line: map, whole: money}
    returns: number
    let:
      named: "sum(credit.lines.map(one, default(one.line, '') == line.id, one.net.amount)) / line.net.amount"
      bare: "whole == 0 ? 0 : sum(credit.lines.map(one, !has(one.line), one.net.amount)) / whole.amount"
      end: "add_days(line.until, 1)"
    is: >-
      credit.day > line.until ? 0
      : round((named + bare) * (end - timestamp(line.from)).getHours() / (end - timestamp(math.greatest(line.from, credit.day))).getHours(), 12)

  # A bare amount counts for each line by its share of the `whole`, as far as the `earlier` credits have left that line.
  state_credited_periods:
    takes: {credit: map, earlier: list, line: map, whole: money}
    returns: list
    let:
      period: {id: credit.id, number: credit.number, day: credit.day, from: line.from, until: line.until}
      bare: "sum(credit.lines.map(one, !has(one.line), one.net))"
      left: "1 - math.least(1, sum(earlier.map(one, weigh_credit(one, line, whole))))"
      shared: "bare == 0 || whole == 0 ? [] : [{'net': round(-bare * round(line.net / whole, 12)), 'of': round(line.net * left)}]"
    is: "(credit.lines.map(one, default(one.line, '') == line.id, {'net': -one.net, 'of': line.net}) + shared).map(one, one.of != 0, merge(period, one))"

  # The periods that end on or after `from`. An invoice from before the go-live has none, but its credits to the balance do.
  list_service_periods:
    takes: {invoice: {id: text, number: text, at: text, day: date, lines: list}, credits: list, from: date, since: text}
    returns: [service_period]
    let:
      lines: "invoice.lines.filter(line, default(line.until, '') >= from && line.net != 0)"
      whole: "sum(invoice.lines.map(line, line.net))"
      own: "lines.map(line, {'id': invoice.id, 'number': invoice.number, 'day': invoice.day, 'net': line.net, 'from': line.from, 'until': line.until})"
      earlier: "credits.transformList(i, credit, credits.transformList(j, other, j < i, other))"
      credited: "flatten(credits.transformList(i, credit, flatten(lines.map(line, state_credited_periods(credit, earlier[i], line, whole)))))"
    is: >-
      (own + credited).filter(one, one.net != 0 && one.until >= one.day
      && (one.id == invoice.id ? timestamp(invoice.at) >= timestamp(since) : one.day >= date(since)))
