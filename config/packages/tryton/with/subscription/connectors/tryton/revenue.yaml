# Deferred revenue, with the module `account_invoice_defer`. Each product must be a service, and Financial, Configuration must name a
# Deferred Account Revenue. For the months of a fiscal year that does not exist yet, run "Create Invoices Deferred Moves" once it does.
#
# Run against Tryton 8.2 (tests/systems/real/subscription_test.py). Facts about Tryton come from that version's source.

extends: tryton

checks:
  deferred revenue:
    call: read
    with: {model: "'account.configuration'", id: "1", fields: "'deferred_account_revenue'"}
    expect: [{that: "default(result.deferred_account_revenue, null) != null", else: "'there is no account for deferred revenue'"}]
    fix: Activate the module account_invoice_defer, and name a Deferred Account Revenue under Financial, Configuration.

operations:
  defer_revenue:
    expect: []                                        # a line is found by its amount
    steps:
      products: {each: input.lines, expect: [{that: has(item.sku), else: "'a line has a period and no product, which Tryton cannot defer'"}]}
      fields: {result: "'journal move.date line_lines.amount line_lines.product.code'"}
      invoices:
        call: find
        with: {model: "'account.invoice'", domain: "tryton_invoice_domain(input.reference) + [['state', 'in', ['posted', 'paid']]]", fields: steps.fields}
      notes:
        when: "size(steps.invoices.rows) > 0"
        call: find
        with:
          model: "'account.invoice'"
          domain: "[['origin_invoices', 'in', steps.invoices.rows.map(row, row.id)], ['state', 'in', ['posted', 'paid']]]"
          fields: steps.fields
      posted:
        result: >-
          index_by(flatten((steps.invoices.rows + default(steps.notes.rows, [])).map(row, row.line_lines.map(line,
          {'id': line.id, 'journal': row.journal, 'booked_on': tryton_to_date(row.move.date),
          'key': default(line.product.code, '') + ' ' + string(round(tryton_number(line.amount) * 1000, 0))}))), 'key')
      keys: {result: "input.lines.map(line, line.sku + ' ' + string(round(line.net.amount * 1000, 0)))"}
      # Equal lines are taken in their order.
      found:
        result: >-
          steps.keys.transformList(i, key, default(steps.posted[key][size(steps.keys.transformList(j, other, j < i && other == key, j))], null))
      known: {result: "input.lines.transformList(i, line, steps.found[i] != null, merge(line, steps.found[i]))"}
      # If its period was closed, an invoice is booked later. The days before that are earned with it.
      deferred:
        each: "steps.known.map(line, line.until.substring(0, 7) > line.booked_on.substring(0, 7), merge(line, {'start': math.greatest(line.from, line.booked_on)}))"
        call: defer_line
        with:
          id: item.id
          journal: item.journal
          from: item.start
          until: item.until
          share: "item.share * ((timestamp(item.until) - timestamp(item.start)).getHours() + 24) / ((timestamp(item.until) - timestamp(item.from)).getHours() + 24)"
    result: {missing: "size(input.lines) - size(steps.known)"}

  # Tryton's form fills in the line's amount in the company's currency.
  defer_line:
    steps:
      found: {call: find, with: {model: "'account.invoice.deferred'", domain: "[['invoice_line', '=', input.id]]", fields: "'state'"}}
      created:
        unless: "size(steps.found.rows) > 0"
        call: create
        with:
          model: "'account.invoice.deferred'"
          values:
            type: "'out'"
            journal: input.journal
            invoice_line: input.id
            amount: tryton_decimal(0)
            start_date: tryton_date(input.from)
            end_date: tryton_date(input.until)
      id: {result: "coalesce(steps.created.id, steps.found.rows[0].id)"}
      is_draft: {result: "steps.found.rows.all(row, row.state == 'draft')"}
      whole: {when: steps.is_draft, call: get_defaults, with: {model: "'account.invoice.deferred'", id: steps.id, field: "'invoice_line'"}}
      currency: {when: steps.is_draft, call: read, with: {model: "'account.invoice.deferred'", id: steps.id, fields: "'currency.digits'"}}
      written:
        when: steps.is_draft
        call: write
        with:
          model: "'account.invoice.deferred'"
          id: steps.id
          values: {amount: "tryton_decimal(round(tryton_number(steps.whole.amount) * round(input.share, 12), steps.currency.currency.digits))"}
      run: {unless: "!steps.is_draft", call: press, with: {model: "'account.invoice.deferred'", id: steps.id, button: "'run'"}}
      # Tryton 8.2 adds what rounding leaves to the last month with the wrong sign (`create_moves`), so 1,200.00 would earn 1,200.02.
      reference: {result: "'Rounding of deferral ' + string(steps.id)"}
      moves:
        call: read
        with:
          model: "'account.invoice.deferred'"
          id: steps.id
          fields: "'state currency.code moves.date moves.description moves.lines.account moves.lines.debit moves.lines.credit invoice_line.account'"
      own: {result: "steps.moves.moves.filter(move, move.description != steps.reference)"}
      lines: {result: "flatten(steps.own.map(move, move.lines))"}
      revenue: {result: steps.moves.invoice_line.account}
      excess: {result: "sum(steps.lines.map(line, line.account == steps.revenue, tryton_number(line.credit) - tryton_number(line.debit)))"}
      corrected:
        when: "steps.moves.state == 'closed' && steps.excess != 0"
        call: book
        with:
          kind: "'entry'"
          reference: steps.reference
          date: tryton_to_date(last(steps.own).date)
          total: "money(abs(steps.excess), steps.moves.currency.code)"
          hint:
            journal: input.journal
            origin: "'account.invoice.deferred,' + string(steps.id)"
            lines: >-
              [[steps.revenue, steps.excess], [steps.lines.filter(line, line.account != steps.revenue)[0].account, -steps.excess]]
              .map(side, {'account': side[0], 'text': steps.reference, 'amount': side[1]})
    result: {}
