# Tryton's own figures for the tie-out. It only reads: the group Accounting is enough, with Sales and Stock for the stock moves.
#
# The lists are read one after the other, each by id. The first page finds the accounts and taxes, and the cursor carries them on.
# Draft moves count, as they do in Tryton's balances. Run against Tryton 8.2 (scripts/real-tie-out).

extends: tryton

operations:
  read_figures:
    input: figures_request
    returns: figures_page
    steps:
      list: {result: "default(input.cursor.list, '')"}
      chart: {when: "steps.list == ''", call: read_chart, with: input}
      entries: {when: "steps.list == 'entries'", call: list_entries, with: input}
      deferrals: {when: "steps.list == 'deferrals'", call: list_deferrals, with: input}
      stock: {when: "steps.list == 'stock'", call: list_stock_moves, with: input}
      rest: {when: "steps.list in ['services', 'invoices', 'lines']", call: list_older, with: input}
    result: "coalesce(steps.chart, steps.entries, steps.deferrals, steps.stock, steps.rest)"

  read_chart:
    steps:
      company:
        call: read
        with: {model: "'company.company'", id: tryton_company(), fields: "'currency.code party.addresses.country.code'"}
        result: {currency: result.currency.code, homes: "result.party.addresses.filter(one, one.country != null).map(one, one.country.code)"}
      modules:
        call: find
        with: {model: "'ir.module'", domain: "[['name', 'in', ['account_invoice_defer', 'account_rule']], ['state', '=', 'activated']]", fields: "'name'"}
        result: "result.rows.map(row, row.name)"
      defers: {result: "system_for('revenue') == system_name() && 'account_invoice_defer' in steps.modules"}
      settings:
        call: read
        with:
          model: "'account.configuration'"
          id: "1"
          fields: "'currency_exchange_journal currency_exchange_credit_account currency_exchange_debit_account' + (steps.defers ? ' deferred_account_revenue' : '')"
      # The rules of that module, and a hook, choose other accounts than the categories name.
      categories:
        when: "!('account_rule' in steps.modules) && !tryton_hooks_accounts(steps.company.currency)"
        call: find
        with:
          model: "'product.category'"
          domain: "[['accounting', '=', true]]"
          fields: "'write_date parent account_parent account_revenue.rec_name account_revenue.replaced_by'"
      taxes:
        call: find
        with:
          model: "'account.tax'"
          domain: "[['company', '=', tryton_company()], ['OR', ['group', '=', null], ['group.kind', 'in', ['sale', 'both']]]]"
          context: {active_test: "false"}
          fields: "'name rate parent.name invoice_account credit_note_account'"
      uses: {result: "{'bank': 'bank', 'clearing': 'clearing', 'fees': 'fees', 'gift_card': 'gift_cards'}"}
      # The kind of each account in tables/tryton.csv, by its code.
      named:
        result: >-
          index_by(table('tryton').filter(row, has(row.value) && row.name.split('_account')[0] in steps.uses), 'value')
          .transformMap(code, same, steps.uses[same[0].name.split('_account')[0]])
      accounts:
        call: find
        with:
          model: "'account.account'"
          domain: >-
            [['company', '=', tryton_company()], ['type', '!=', null],
             ['OR', ['code', 'in', keys(steps.named)], ['type.revenue', '=', true], ['type.receivable', '=', true]]]
          context: {active_test: "false"}
          fields: "'code type.receivable'"
        expect:
          - that: "keys(steps.named).all(code, result.rows.exists(row, row.code == code))"
            else: "'tables/tryton.csv names accounts that Tryton lacks: ' + keys(steps.named).filter(code, !result.rows.exists(row, row.code == code)).join(', ')"
      kinds: {result: "tryton_account_kinds(steps.accounts.rows, steps.taxes.rows, steps.named, steps.settings)"}
      clearing: {result: "tryton_accounts_of(steps.kinds, 'clearing')"}
      home: {result: "size(distinct(steps.company.homes)) == 1 ? steps.company.homes[0] : null"}
      chart:
        result:
          kinds: steps.kinds
          holders: >-
            index_by(steps.accounts.rows.filter(row, row.id in steps.clearing), 'id')
            .transformMap(id, rows, list_account_holders(table('tryton'), 'clearing_account', rows[0].code))
          currency: steps.company.currency
          exchange: "default(steps.settings.currency_exchange_journal, 0)"
          deferred: "default(steps.settings.deferred_account_revenue, 0)"
          revenue: "tryton_revenue_rules(default(steps.categories.rows, []))"
          for_credits: "table('tryton').map(row, row.name in ['discount_account', 'write_off_account'] && has(row.value), row.value)"
          # A part of a tax has the countries of the whole.
          taxes: >-
            index_by(steps.taxes.rows, 'id').transformMap(id, same, {'name': same[0].name, 'rate': same[0].rate == null ? null : tryton_number(same[0].rate) * 100,
            'countries': list_tax_countries(table('tryton_taxes'), default(same[0].parent.name, same[0].name), steps.home)})
      foreign:
        call: find
        with:
          model: "'account.move.line'"
          domain: "[['account', 'in', steps.clearing], ['second_currency', '!=', null], ['move.date', '<', tryton_date(input.from)]]"
          limit: "1"
          fields: "'id'"
      balances:
        when: "size(steps.foreign.rows) == 0"
        call: find
        with:
          model: "'account.account'"
          domain: "[['id', 'in', steps.clearing]]"
          context: {date: "tryton_date(date(add_days(input.from, -1)))", cumulate: "true"}
          fields: "'balance'"
        result: "result.rows.map(row, tryton_money(row.balance, steps.company.currency))"
    result:
      clearing_before?: steps.balances
      limits: "['Tryton\\'s exchange differences, and its amounts in the company\\'s currency for documents in another one, are not compared.']"
      basis: steps.chart
      # What is invoiced on the day on which the role is filled may be too early for it.
      deferred_since?: "steps.defers ? date(switched_on('revenue') + duration('1d'), input.zone) : null"
      next: "merge(steps.chart, {'list': 'entries', 'after': 0})"

  list_entries:
    steps:
      # A deferral only moves invoiced revenue to other months.
      wanted:
        result: >-
          [['company', '=', tryton_company()], ['id', '>', input.cursor.after], ['period.type', '=', 'standard'],
           ['date', '>=', tryton_date(input.from)], ['date', '<=', tryton_date(input.until)],
           ['OR', ['origin', '=', null], ['origin', 'not like', 'account.invoice.deferred,%']]]
      debts: {result: "tryton_accounts_of(input.cursor.kinds, 'receivable')"}
      ids:
        when: has(input.since)
        call: find
        with: {model: "'account.move'", domain: steps.wanted, limit: "5000", fields: "'id'"}
        result: result.rows
      changed: {when: has(input.since), result: "[['id', '<=', default(last(steps.ids).id, 0)], tryton_changed_moves(input.since, steps.debts)]"}
      moves:
        call: find
        with:
          model: "'account.move'"
          domain: "steps.wanted + default(steps.changed, [])"
          limit: "400"
          fields: >-
            'number date description origin journal.code ' + tryton_fields('lines.', 'account debit credit amount_second_currency '
            + 'second_currency.code reconciliation invoice_payment.move tax_lines.tax')
        result: result.rows
      end: {result: "size(steps.moves) == 400 ? last(steps.moves).id : size(default(steps.ids, [])) == 5000 ? last(steps.ids).id : null"}
      turnover:
        when: "has(input.since) && steps.end == null"
        call: find
        with:
          model: "'account.account'"
          domain: "[['id', 'in', steps.debts]]"
          context: {from_date: tryton_date(input.from), to_date: tryton_date(input.until), active_test: "false"}
          fields: "'debit credit'"
        result: "tryton_turnover(result.rows)"
      invoices:
        when: "size(steps.moves) > 0"
        call: find
        with:
          model: "'account.invoice'"
          domain: "[['move', '>=', steps.moves[0].id], ['move', '<=', last(steps.moves).id], ['company', '=', tryton_company()]]"
          fields: "'move type number reference description party.name party.email origin_invoices.move sales.reference'"
        result: "index_by(result.rows, 'move')"
      strays:
        when: "size(default(steps.invoices, {})) > 0 && size(input.cursor.revenue) > 0"
        call: search_read
        with:
          model: "'account.invoice.line'"
          domain: "[['invoice.move', '>=', steps.moves[0].id], ['invoice.move', '<=', last(steps.moves).id]] + tryton_stray_domain(input.cursor.revenue)"
          fields: >-
            'amount create_date origin.create_date account.code account.rec_name product.account_category product.template.write_date '
            + tryton_fields('invoice.', 'move state currency.code cancel_move.origin')
        result: "index_by(flatten(result.rows.map(line, tryton_misplaced(line, input.cursor))), 'move')"
    result:
      entries: >-
        steps.moves.map(move, default(steps.invoices[string(move.id)][0].type, 'out') == 'out' && tryton_is_entry(move, input.cursor),
        tryton_entry(move, default(steps.invoices[string(move.id)][0], null), default(steps.strays[string(move.id)], []), input.cursor))
      unchanged: "list_unchanged(default(steps.ids, []), steps.moves, steps.end)"
      turnover?: steps.turnover
      next: "merge(input.cursor, steps.end != null ? {'after': steps.end} : {'list': input.cursor.deferred == 0 ? 'stock' : 'deferrals', 'after': 0, 'taxes': {}})"

  # The origin of a move is one of Tryton's deferrals, a document that `defer_shares` has deferred, or the move that it cancels.
  list_deferrals:
    steps:
      moves:
        call: find
        with:
          model: "'account.move'"
          domain: >-
            [['company', '=', tryton_company()], ['id', '>', input.cursor.after], ['period.type', '=', 'standard'],
             ['date', '>=', tryton_date(input.from)], ['date', '<=', tryton_date(input.until)], ['lines', 'where', [['account', '=', input.cursor.deferred]]]]
          limit: "400"
          fields: "'number date description origin lines.account lines.debit lines.credit'"
        result: result.rows
      cancelled:
        when: "size(tryton_origin_ids(steps.moves, 'account.move')) > 0"
        call: find
        with: {model: "'account.move'", domain: "[['id', 'in', tryton_origin_ids(steps.moves, 'account.move')]]", fields: "'origin description'"}
        result: "index_by(result.rows.map(row, merge(row, {'key': 'account.move,' + string(row.id)})), 'key')"
      traced:
        result: >-
          steps.moves.map(move, !tryton_is_entry(move, input.cursor),
          cel.bind(first, default(steps.cancelled[default(move.origin, '')][0], move), merge(move, {'origin': first.origin, 'description': first.description})))
      documents:
        each: "[['account.invoice.deferred', 'invoice_line.invoice.'], ['account.invoice', '']]"
        when: "size(tryton_origin_ids(steps.traced, item[0])) > 0"
        call: find
        with:
          model: item[0]
          domain: "[['id', 'in', tryton_origin_ids(steps.traced, item[0])]]"
          fields: "tryton_fields(item[1], 'reference origin_invoices.reference ' + tryton_rate_fields() + ' ' + tryton_fields('origin_invoices.', tryton_rate_fields()))"
        result: "result.rows.map(row, merge(default(row.invoice_line.invoice, row), {'key': item[0] + ',' + string(row.id)}))"
      by_origin: {result: "index_by(flatten(steps.documents), 'key')"}
    result:
      deferrals: "steps.traced.map(move, tryton_deferral(move, default(steps.by_origin[default(move.origin, '')][0], null), input.cursor))"
      next: "merge(input.cursor, size(steps.moves) == 400 ? {'after': last(steps.moves).id} : {'list': 'stock', 'after': 0})"

  list_stock_moves:
    steps:
      moves:
        call: find
        with:
          model: "'stock.move'"
          domain: >-
            [['company', '=', tryton_company()], ['id', '>', input.cursor.after], ['state', '=', 'done'],
             ['OR', ['to_location.type', '=', 'customer'], ['from_location.type', '=', 'customer']],
             ['effective_date', '>=', tryton_date(input.from)], ['effective_date', '<=', tryton_date(input.until)]]
          limit: "1000"
          fields: "'effective_date quantity product.code to_location.type shipment sale.reference sale.description sale.origin'"
        result: result.rows
      # A return is a copy of its sale without the reference, and has that sale as its origin (`ReturnSale` in sale.py).
      related: {result: "distinct(flatten(steps.moves.map(move, [default(move.shipment, ''), default(move.sale.origin, '')])))"}
      shipments:
        each: >-
          ['stock.shipment.out', 'stock.shipment.out.return', 'sale.sale'].map(model, {'model': model, 'ids':
          steps.related.map(key, key.startsWith(model + ','), int(key.split(',')[1]))})
        when: "size(item.ids) > 0"
        call: search_read
        with: {model: item.model, domain: "[['id', 'in', item.ids]]", fields: "'number reference'"}
        result: "result.rows.map(row, merge(row, {'key': item.model + ',' + string(row.id)}))"
      by_key: {result: "index_by(flatten(steps.shipments), 'key')"}
    result:
      stock_moves: >-
        steps.moves.map(move, tryton_stock_move(move, default(steps.by_key[default(move.shipment, '')][0], {}),
        default(steps.by_key[default(move.sale.origin, '')][0], {})))
      next: "merge(input.cursor, size(steps.moves) == 1000 ? {'after': last(steps.moves).id} : {'list': 'services', 'after': 0})"

  # The products without stock; the open invoices from before `from`; and the other open lines from then.
  list_older:
    steps:
      found:
        call: find
        with:
          model: "{'services': 'product.product', 'invoices': 'account.invoice', 'lines': 'account.move.line'}[input.cursor.list]"
          domain: "[['id', '>', input.cursor.after]] + tryton_older_domain(input.cursor.list, input.from, input.cursor.kinds)"
          context: {active_test: "false"}
          limit: "1000"
          fields: >-
            {'services': 'code', 'invoices': 'number reference description move.date journal.code party.name party.email currency.code amount_to_pay',
             'lines': 'move.number move.date move.description move.journal.code party.name debit credit amount_second_currency second_currency.code'}[input.cursor.list]
        result: result.rows
      following: {result: "{'services': 'invoices', 'invoices': 'lines', 'lines': ''}[input.cursor.list]"}
    result:
      services: "input.cursor.list == 'services' ? steps.found.map(row, row.code) : []"
      open_items: "input.cursor.list == 'services' ? [] : steps.found.map(row, tryton_open_item(row, input.cursor.currency))"
      next: >-
        size(steps.found) == 1000 ? merge(input.cursor, {'after': last(steps.found).id})
        : steps.following == '' ? null : merge(input.cursor, {'list': steps.following, 'after': 0})
