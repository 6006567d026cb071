# Tryton's moves, stock moves and open items as the tie-out reads them.

functions:
  # The kind of each account that the tie-out compares, by its id. The accounts for exchange differences are no revenue.
  tryton_account_kinds:
    takes: {accounts: list, taxes: list, named: map, settings: map}
    returns: map
    let:
      exchange: "[settings.currency_exchange_credit_account, settings.currency_exchange_debit_account]"
      of_taxes: "flatten(taxes.map(tax, [tax.invoice_account, tax.credit_note_account])).map(id, id != null, {'id': id, 'kind': 'tax'})"
      others: >-
        accounts.map(row, !(row.id in exchange), {'id': row.id,
        'kind': default(named[default(row.code, '')], tryton_is_set(row.type.receivable) ? 'receivable' : 'revenue')})
    is: "index_by(of_taxes + others, 'id').transformMap(id, same, same[0].kind)"

  tryton_accounts_of:
    takes: {kinds: map, kind: text}
    returns: [number]
    is: "keys(kinds).map(id, kinds[id] == kind, int(id))"

  # `rows` are lines or accounts.
  tryton_turnover:
    takes: {rows: list}
    returns: number
    is: "sum(rows.map(row, tryton_number(row.debit) + tryton_number(row.credit)))"

  # A payment that is taken off its invoice keeps its time of change. It is not reconciled then, so open lines count as changed.
  tryton_changed_moves:
    takes: {since: text, debts: [number]}
    returns: list
    let:
      time: tryton_write_time(since)
    is: >-
      ['OR', ['origin.write_date', '>=', time, 'account.invoice'], ['lines', 'where', [['account', 'in', debts], ['reconciliation', '=', null]]]]
      + ['create_date', 'write_date', 'lines.create_date', 'lines.write_date', 'lines.party.write_date'].map(name, [name, '>=', time])

  # In the web client, which is served beside the API.
  tryton_link:
    takes: {model: text, id: any}
    returns: text
    is: "'/#{path}/model/' + model + '/' + string(id)"

  # A move that cancels another has that one as its origin (Move.cancel).
  tryton_entry:
    takes: {move: map, invoice?: map, chart: map}
    returns: ledger_entry
    let:
      lines: "move.lines.map(line, tryton_entry_line(line, chart))"
      cancelled: "default(move.origin, '').startsWith('account.move,') ? move.origin.split(',')[1] : null"
      # A clerk may also write debts off in that journal.
      is_exchange: "move.journal.id == chart.exchange && move.lines.exists(line, line.second_currency != null) && lines.all(line, line.account != 'receivable' || line.amount == 0)"
      is_credit: "invoice != null && sum(lines.map(line, line.account == 'receivable', line.amount.amount)) < 0"
    is:
      id: string(move.id)
      number: "coalesce(invoice.number, move.number, 'draft ' + string(move.id))"
      link: "invoice == null ? tryton_link('account.move', move.id) : tryton_link('account.invoice', invoice.id)"
      kind: >-
        is_credit ? 'credit_note' : invoice != null ? 'invoice' : is_exchange ? 'exchange' : cancelled != null ? 'cancellation' : 'other'
      day: tryton_to_date(move.date)
      references: >-
        (invoice == null ? [move.description] : [invoice.reference, invoice.description] + default(invoice.sales, []).map(sale, sale.reference))
        .filter(text, text != null)
      journal?: move.journal.code
      customer: "invoice == null ? null : {'name': invoice.party.name, 'email': invoice.party.email}"
      corrects: "is_credit && size(invoice.origin_invoices) > 0 ? string(invoice.origin_invoices[0].move) : cancelled"
      turnover: "tryton_turnover(move.lines.filter(line, default(chart.kinds[string(line.account)], '') == 'receivable'))"
      kept_for?: "cel.bind(holders, flatten(move.lines.map(line, default(chart.holders[string(line.account)], []))), size(holders) == 0 ? null : holders)"
      lines: lines

  tryton_entry_line:
    takes: {line: map, chart: map}
    returns: map
    is:
      account: "default(chart.kinds[string(line.account)], 'other')"
      amount: "tryton_line_amount(line, chart.currency)"
      tax: "size(line.tax_lines) == 0 ? null : default(chart.taxes[string(line.tax_lines[0].tax)], null)"
      settles: "default(line.invoice_payment.move, null)"
      group: line.reconciliation

  tryton_stock_move:
    takes: {move: map, shipment: map}
    returns: stock_move
    is:
      id: string(move.id)
      number: "default(shipment.number, 'move ' + string(move.id))"
      link: "has(shipment.key) ? tryton_link(shipment.key.split(',')[0], shipment.id) : tryton_link('stock.move', move.id)"
      day: tryton_to_date(move.effective_date)
      references: "[default(move.sale.reference, null), default(move.sale.description, null), default(shipment.reference, null)].filter(text, text != null)"
      sku: "default(move.product.code, 'without a code')"
      quantity: "move.to_location.type == 'customer' ? move.quantity : -move.quantity"

  # Invoices are in journals for revenue, and their open amounts are read from them.
  tryton_older_domain:
    takes: {list: text, from: date, kinds: map}
    returns: list
    let:
      older: "[['move.date', '<', tryton_date(from)], ['move.company', '=', tryton_company()]]"
      loose: "[['reconciliation', '=', null], ['invoice_payments', '=', null], ['move.journal.type', '!=', 'revenue']]"
    is: >-
      list == 'services' ? [['type', '=', 'service'], ['code', '!=', null]] : list == 'invoices' ? older + [['type', '=', 'out'], ['state', '=', 'posted']]
      : older + [['account', 'in', tryton_accounts_of(kinds, 'receivable')]] + loose

  # `row` is an invoice or a line.
  tryton_open_item:
    takes: {row: map, currency: text}
    returns: open_item
    let:
      is_invoice: "'amount_to_pay' in row"
    is:
      id: string(row.move.id)
      number: "coalesce(row.number, row.move.number, 'draft ' + string(row.move.id))"
      link: "is_invoice ? tryton_link('account.invoice', row.id) : tryton_link('account.move', row.move.id)"
      day: tryton_to_date(row.move.date)
      references: "(is_invoice ? [row.reference, row.description] : [row.move.description]).filter(text, text != null)"
      journal: "coalesce(row.journal.code, row.move.journal.code, null)"
      customer: {name?: row.party.name, email?: row.party.email}
      open: "is_invoice ? tryton_money(row.amount_to_pay, row.currency.code) : tryton_line_amount(row, currency)"
