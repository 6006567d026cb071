# Deferred revenue, with the module `account_invoice_defer`. Each product must be a service, and Financial, Configuration must name a
# Deferred Account Revenue. For the months of a fiscal year that does not exist yet, run "Create Invoices Deferred Moves" once it does.
#
# Run against Tryton 8.2 (tests/systems/real/subscription_test.py). Facts about Tryton come from that version's source.

extends: tryton

checks:
  balances of customers:
    when: "system_for('receivables') == system_name()"
    call: find
    with: {model: "'account.account'", domain: "tryton_account_domain([default(lookup('tryton', 'gift_card_account', 'value'), '')])", fields: "'id'"}
    expect: [{that: "size(result.rows) == 1", else: "'gift_card_account names no account, and the balances that customers have in billing are booked on it'"}]
    fix: Write the code of a liability account into the row gift_card_account of tables/tryton.csv.

  deferred revenue:
    when: "system_for('revenue') == system_name()"
    call: read
    with: {model: "'account.configuration'", id: "1", fields: "'deferred_account_revenue'"}
    expect: [{that: "default(result.deferred_account_revenue, null) != null", else: "'there is no account for deferred revenue'"}]
    fix: Activate the module account_invoice_defer, and name a Deferred Account Revenue under Financial, Configuration.

operations:
  defer_revenue:
    expect: []                                        # a line is found by its amount
    steps:
      lines: {result: "input.lines.filter(line, !has(line.share_of))"}
      products: {each: steps.lines, expect: [{that: has(item.sku), else: "'a line has a period and no product, which Tryton cannot defer'"}]}
      fields: {result: "'number reference party journal move.date line_lines.amount line_lines.account line_lines.product.code ' + tryton_rate_fields()"}
      invoices:
        call: find
        with: {model: "'account.invoice'", domain: "tryton_invoice_domain(input.reference) + [['state', 'in', ['posted', 'paid']]]", fields: steps.fields}
      notes:
        when: "size(steps.invoices.rows) > 0"
        call: find
        with:
          model: "'account.invoice'"
          domain: >-
            [['OR', ['origin_invoices', 'in', steps.invoices.rows.map(row, row.id)]] + input.lines.map(line, default(line.share_of.reference, '') != '',
             tryton_invoice_domain(line.share_of.reference)), ['state', 'in', ['posted', 'paid']]]
          fields: steps.fields
      rows: {result: "steps.invoices.rows + default(steps.notes.rows, [])"}
      posted:
        result: >-
          index_by(flatten(steps.rows.map(row, row.line_lines.map(line,
          {'id': line.id, 'journal': row.journal, 'rate': tryton_booked_rate(row), 'booked_on': tryton_to_date(row.move.date),
          'key': default(line.product.code, '') + ' ' + string(round(tryton_number(line.amount) * 1000, 0))}))), 'key')
      keys: {result: "steps.lines.map(line, line.sku + ' ' + string(round(line.net.amount * 1000, 0)))"}
      # Equal lines are taken in their order.
      found:
        result: >-
          steps.keys.transformList(i, key, default(steps.posted[key][size(steps.keys.transformList(j, other, j < i && other == key, j))], null))
      known: {result: "steps.lines.transformList(i, line, steps.found[i] != null, merge(line, steps.found[i]))"}
      # A credit note is deferred at the rate of its invoice, so that it takes off later months just what that has put there.
      deferred:
        each: "steps.known.map(line, {'line': line, 'left': find_deferred_part(1, line, line.booked_on)}).filter(one, one.left != null)"
        call: defer_line
        with:
          id: item.line.id
          journal: item.line.journal
          from: item.left.from
          until: item.line.until
          share: item.left.part
          amount?: "cel.bind(rate, tryton_booked_rate(steps.invoices.rows[0]), rate == item.line.rate ? null : round(item.line.net.amount * rate, 6))"
      shares: {result: "input.lines.filter(line, has(line.share_of))"}
      wholes: {result: "index_by(steps.shares.map(line, merge(line, {'id': line.share_of.id})), 'id').transformList(id, same, merge(same[0].share_of, {'lines': same}))"}
      shared:
        when: "size(steps.wholes) > 0 && size(steps.invoices.rows) > 0"
        call: defer_shares
        with: {documents: steps.wholes, invoice: "steps.invoices.rows[0]", posted: steps.rows}
    result: {missing: "size(steps.lines) - size(steps.known) + default(steps.shared.missing, size(steps.wholes))"}

  # Tryton defers only a line that has a service as its product. So this posts our own moves for the `documents`, which name only an amount.
  defer_shares:
    steps:
      company: {call: read_company}
      settings:
        call: read
        with: {model: "'account.configuration'", id: "1", fields: "'deferred_account_revenue.party_required'"}
        expect: [{that: "result.deferred_account_revenue != null", else: "'Tryton has no account for deferred revenue'"}]
        result: {account: string(result.deferred_account_revenue.id), needs_party: tryton_is_set(result.deferred_account_revenue.party_required)}
      until: {result: "math.greatest(flatten(input.documents.map(one, one.lines.map(line, line.until))))"}
      periods:
        call: find
        with:
          model: "'account.period'"
          domain: >-
            [['company', '=', tryton_company()], ['type', '=', 'standard'], ['start_date', '<=', tryton_date(steps.until)],
             ['end_date', '>=', tryton_date(math.least(input.posted.map(row, tryton_to_date(row.move.date))))]]
          order: "[['start_date', 'ASC']]"
          fields: "'start_date end_date'"
        result: "result.rows.map(row, {'from': tryton_to_date(row.start_date), 'until': tryton_to_date(row.end_date)})"
      plan:
        result: >-
          plan_deferral(1, {'prefix': 'Deferral of', 'documents': input.documents},
          {'invoice': tryton_to_posted_document(input.invoice), 'others': input.posted.map(row, tryton_to_posted_document(row))},
          {'account': steps.settings.account, 'currency': steps.company.currency, 'periods': steps.periods})
      clear: {expect: [{that: "steps.plan.refusal == ''", else: steps.plan.refusal}]}
      posted:
        each: "steps.plan.entries.map(entry, {'entry': entry, 'row': input.posted.filter(row, row.number == entry.document)[0]})"
        call: book
        with:
          kind: "'entry'"
          reference: item.entry.reference
          date: item.entry.date
          total: item.entry.total
          hint:
            journal: item.row.journal
            origin: "'account.invoice,' + string(item.row.id)"
            lines: >-
              item.entry.lines.map(line, {'account': int(line.account), 'amount': line.amount,
              'party': line.account == steps.settings.account && steps.settings.needs_party ? item.row.party : null})
      complete:
        expect:
          - that: "size(steps.plan.entries) == 0 || last(steps.periods).until >= steps.until"
            else: "'Tryton has no periods up to ' + steps.until + ' yet: create their fiscal year, and try again'"
    result: {missing: steps.plan.missing}

  # Without an `amount`, Tryton's form fills in that of the line, in the company's currency.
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
          values: {amount: "tryton_decimal(round(default(input.amount, tryton_number(steps.whole.amount)) * round(input.share, 12), steps.currency.currency.digits))"}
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
