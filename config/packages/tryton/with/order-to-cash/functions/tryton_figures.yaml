# Tryton's moves, stock moves and open items as the tie-out reads them.

functions:
  # The kind of each account that the tie-out compares, by its id. The accounts for exchange differences are no revenue.
  tryton_account_kinds:
    takes: {accounts: [tryton_account], taxes: [tryton_tax], named: map, settings: tryton_account_configuration}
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
  # So does the invoice of a product that was edited, since that may have another category now.
  tryton_changed_moves:
    takes: {since: text, debts: [number]}
    returns: list
    let:
      time: tryton_write_time(since)
      of_invoices: "['origin.write_date', 'origin.lines.product.template.write_date'].map(name, [name, '>=', time, 'account.invoice'])"
    is: >-
      ['OR', ['lines', 'where', [['account', 'in', debts], ['reconciliation', '=', null]]]] + of_invoices
      + ['create_date', 'write_date', 'lines.create_date', 'lines.write_date', 'lines.party.write_date'].map(name, [name, '>=', time])

  # In the web client, which is served beside the API.
  tryton_link:
    takes: {model: text, id: any}
    returns: text
    is: "'/#{path}/model/' + model + '/' + string(id)"

  # A move between revenue and deferred revenue is a deferral instead.
  tryton_is_entry:
    takes: {move: tryton_move, chart: map}
    returns: bool
    let:
      kinds: "move.lines.map(line, string(line.account) in chart.kinds, chart.kinds[string(line.account)])"
      is_deferral: "move.lines.exists(line, line.account == chart.deferred) || default(move.description, '').startsWith('Deferral of ')"
    is: "kinds.exists(kind, kind != 'revenue') || size(kinds) > 0 && !is_deferral"

  tryton_origin_ids:
    takes: {moves: list, model: text}
    returns: [number]
    is: "distinct(moves.map(move, default(move.origin, '').startsWith(model + ','), int(move.origin.split(',')[1])))"

  # Tryton defers in the company's currency, and billing states the document's. A credit note is deferred at its invoice's rate.
  tryton_deferral:
    takes: {move: map, document?: map, chart: map}
    returns: ledger_deferral
    let:
      amount: "sum(move.lines.map(line, line.account == chart.deferred, tryton_number(line.credit) - tryton_number(line.debit)))"
      references: "document == null ? [move.description] : [document.reference] + document.origin_invoices.map(one, one.reference)"
    is:
      id: string(move.id)
      number: "default(move.number, 'draft ' + string(move.id))"
      link: "tryton_link('account.move', move.id)"
      day: tryton_to_date(move.date)
      references: "references.filter(text, text != null)"
      amount: >-
        document == null ? tryton_money(amount, chart.currency)
        : tryton_money(amount / tryton_booked_rate(default(document.origin_invoices[0], document)), document.currency.code)

  # The revenue account of a category (`get_account` in account_product/product.py), and when that was last `changed`.
  tryton_category_rule:
    takes: {category: map, by_id: map}
    returns: map
    let:
      second: "tryton_is_set(category.account_parent) ? by_id[string(category.parent)][0] : category"
      third: "tryton_is_set(second.account_parent) ? by_id[string(second.parent)][0] : second"
      owner: "tryton_is_set(third.account_parent) ? by_id[string(third.parent)][0] : third"
      is_known: "!tryton_is_set(owner.account_parent) && owner.account_revenue != null && owner.account_revenue.replaced_by == null"
    is:
      id: category.id
      account: "is_known ? owner.account_revenue.id : 0"
      name: "default(owner.account_revenue.rec_name, '')"
      changed: "math.greatest([category, second, third, owner].map(one, one.write_date == null ? '' : tryton_to_time(one.write_date)))"

  # Each revenue account with its `categories`.
  tryton_revenue_rules:
    takes: {categories: [tryton_product_category]}
    returns: list
    let:
      by_id: "index_by(categories, 'id')"
      rules: "categories.map(one, tryton_category_rule(one, by_id)).filter(rule, rule.account != 0)"
    is: >-
      index_by(rules, 'account').transformList(account, same, {'account': same[0].account, 'name': same[0].name,
      'categories': same.map(rule, rule.id), 'changed': math.greatest(same.map(rule, rule.changed))})

  tryton_stray_domain:
    takes: {rules: list}
    returns: list
    is: >-
      [['invoice.type', '=', 'out'], ['invoice.company', '=', tryton_company()],
       ['OR'] + rules.map(rule, [['product.template.account_category', 'in', rule.categories], ['account', '!=', rule.account]])]

  # Nothing says which account was right for a line that is older than the last edit of its product or category. A credit has the
  # account of its origin, or one of our table.
  tryton_misplaced:
    takes: {line: tryton_invoice_line, chart: map}
    returns: list
    let:
      invoice: "merge(line['invoice.'], {'cancel_move': line['invoice.']['cancel_move.']})"
      rule: "chart.revenue.filter(one, line['product.'].account_category in one.categories)[0]"
      written: "line['product.']['template.'].write_date"
      amount: "tryton_money(line.amount, invoice['currency.'].code)"
      is_right: >-
        tryton_to_time(default(line['origin.'].create_date, line.create_date)) <= math.greatest(rule.changed, written == null ? '' : tryton_to_time(written))
        || tryton_standing(invoice) == 'cancelled' || amount == 0 || amount < 0 && line['account.'].code in chart.for_credits
    is: "is_right ? [] : [{'move': invoice.move, 'amount': amount, 'account': line['account.'].rec_name, 'instead_of': rule.name}]"

  # A move that cancels another has that one as its origin (Move.cancel).
  tryton_entry:
    takes: {move: tryton_move, invoice?: map, strays: list, chart: map}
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
      misplaced?: "size(strays) == 0 ? null : strays.map(one, {'amount': one.amount, 'account': one.account, 'instead_of': one.instead_of})"
      lines: lines

  tryton_entry_line:
    takes: {line: tryton_move_line, chart: map}
    returns: map
    is:
      account: "default(chart.kinds[string(line.account)], 'other')"
      amount: "tryton_line_amount(line, chart.currency)"
      tax: "size(line.tax_lines) == 0 ? null : default(chart.taxes[string(line.tax_lines[0].tax)], null)"
      settles: "default(line.invoice_payment.move, null)"
      group: line.reconciliation

  tryton_stock_move:
    takes: {move: tryton_stock_move, shipment: map, origin: map}
    returns: stock_move
    is:
      id: string(move.id)
      number: "default(shipment.number, 'move ' + string(move.id))"
      link: "has(shipment.key) ? tryton_link(shipment.key.split(',')[0], shipment.id) : tryton_link('stock.move', move.id)"
      day: tryton_to_date(move.effective_date)
      references: >-
        [default(move.sale.reference, null), default(move.sale.description, null), default(shipment.reference, null),
        default(origin.reference, null)].filter(text, text != null)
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
