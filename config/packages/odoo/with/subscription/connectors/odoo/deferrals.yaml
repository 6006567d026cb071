# Journal entries that defer revenue, which the Community edition cannot do itself. The role `ledger` decides on them.
#
# `action_post` also posts an entry of a later day at once (`_post` with `soft=False` in account_move.py).

extends: odoo

checks:
  deferred revenue:
    when: "system_for('revenue') == system_name()"
    call: find_deferral_account
    expect: [{that: "system_for('receivables') == system_name()", else: "'it defers only its own invoices: write `revenue: none` into company.yaml'"}]
    fix: Write the code of a current liability from Invoicing, Configuration, Chart of Accounts into tables/odoo.csv as deferred_revenue_account.

  journal for deferred revenue:
    when: "system_for('revenue') == system_name()"
    call: find_deferral_journal
    fix: Write the short code of a journal of the type Miscellaneous into tables/odoo.csv as deferred_revenue_journal.

operations:
  find_posted_documents:
    steps:
      company: {when: odoo_relies_on_user(), call: confirm_company}
      found:
        call: search
        with:
          model: "'account.move'"
          domain: >-
            [['move_type', '=', odoo_move_type(input.kind)], ['state', '=', 'posted'],
             input.is_prefix ? ['invoice_origin', '=like', input.reference + '%'] : ['invoice_origin', '=', input.reference]]
          fields: "['name', 'invoice_origin', 'date']"
          order: "'date, id'"
        result: result.rows
      lines:
        when: size(steps.found) > 0
        call: search
        with:
          model: "'account.move.line'"
          domain: "[['move_id', 'in', steps.found.map(row, row.id)], ['display_type', '=', 'product']]"
          fields: "['move_id', 'product_id', 'account_id', 'price_subtotal', 'currency_id', 'balance', 'amount_currency']"
        result: result.rows
      skus:
        when: size(steps.found) > 0
        call: read_skus
        with: {ids: "steps.lines.map(row, row.product_id != false, row.product_id[0])"}
        result: "result.transformMap(id, sku, sku != odoo_setting('other_product'), sku)"
      documents:
        each: steps.found
        result:
          number: item.name
          reference: item.invoice_origin
          day: item.date
          # The total of a change between plans can be too small to show the rate.
          rate: >-
            cel.bind(own, steps.lines.filter(row, row.move_id[0] == item.id && row.amount_currency != 0),
            size(own) == 0 ? 1 : round(sum(own.map(row, abs(row.balance))) / sum(own.map(row, abs(row.amount_currency))), 14))
          lines: >-
            steps.lines.map(row, row.move_id[0] == item.id, {'sku': default(steps.skus[string(odoo_id(row.product_id))], null),
            'net': odoo_money(row.price_subtotal, row.currency_id[1]), 'account': string(row.account_id[0])})
    result: {documents: steps.documents}

  find_deferral_account:
    steps:
      named: {expect: [{that: "odoo_deferred_account() != ''", else: "'tables/odoo.csv has no deferred_revenue_account'"}]}
      account: {call: find_accounts, with: {codes: "[odoo_deferred_account()]"}, result: "result[odoo_deferred_account()][0].id"}
      currencies: {call: search, cache: 10m, with: {model: "'res.currency'", domain: "[]", fields: "['name', 'is_current_company_currency']"}}
    result: {account: string(steps.account), currency: "steps.currencies.rows.filter(row, row.is_current_company_currency)[0].name"}

  find_deferral_journal:
    steps:
      code: {result: "default(lookup('odoo', 'deferred_revenue_journal', 'value'), 'MISC')"}
      found:
        call: search
        cache: 10m
        with: {model: "'account.journal'", domain: "[['code', '=', steps.code], ['type', '=', 'general']]", fields: "['code']"}
        expect: [{that: size(result.rows) == 1, else: "'Odoo has no journal ' + steps.code + ' of the type Miscellaneous, or several'"}]
    result: {id: "steps.found.rows[0].id"}

  # A draft that somebody has cancelled does not count.
  find_entries:
    steps:
      found:
        call: search
        with:
          model: "'account.move'"
          domain: "[['move_type', '=', 'entry'], ['ref', 'in', input.references], '|', ['state', '!=', 'cancel'], ['posted_before', '=', true]]"
          fields: "odoo_document_fields() + ['posted_before', 'ref']"
    result: {bookings: "steps.found.rows.map(row, merge(odoo_document(row), {'customer_id': null, 'hint': {'reference': row.ref}}))"}

  # They are read again, so that a second draft shows: a call that timed out may have been committed late.
  save_entries:
    idempotency: none
    steps:
      day: {result: "math.least(input.entries.map(one, one.date))"}
      period: {call: confirm_period, with: {date: steps.day, is_taxed: false}}
      journal: {call: find_deferral_journal}
      created:
        each: "input.entries.filter(one, !has(one.booking))"
        call: create
        with:
          model: "'account.move'"
          values:
            move_type: "'entry'"
            ref: item.reference
            date: item.date
            journal_id: steps.journal.id
            line_ids: "item.lines.map(line, [0, 0, {'name': item.text, 'account_id': int(line.account), 'balance': line.amount, 'tax_ids': [[6, 0, []]]}])"
      found:
        call: find_entries
        with: {prefix: "''", references: "input.entries.map(one, one.reference)", date: steps.day, currency: "input.entries[0].total.currency"}
    result: steps.found
