# What the console reads for a person: the values for a row that a table lacks, and the open invoices.

extends: tryton

operations:
  offer_row:
    steps:
      lack: {result: "find_lack(input.text, 'tables/tryton.csv', 'tables/tryton_taxes.csv')"}
      taxes:
        when: "steps.lack == 'tax'"
        call: find
        with: {model: "'account.tax'", domain: "tryton_tax_domain([]).filter(part, part[0] != 'name')", fields: "'name type rate'"}
        result: >-
          offer_tax(input.text, result.rows.map(row, {'value': row.name, 'label': row.name,
          'rate': row.type == 'percentage' ? tryton_number(row.rate) * 100 : null}))
      products:
        when: "steps.lack == 'sku'"
        call: find
        with: {model: "'product.product'", domain: "[['code', '!=', null], ['salable', '=', true]]", order: "[['code', 'ASC']]", fields: "'code name'"}
        result: "offer_sku(input.text, result.rows.map(row, {'value': row.code, 'label': row.code + ' ' + row.name}))"
      accounts:
        when: "steps.lack.contains('_account')"
        call: find
        with:
          model: "'account.account'"
          domain: "tryton_account_domain([]).filter(part, part[0] != 'code') + [['code', '!=', null], ['party_required', '=', false]]"
          order: "[['code', 'ASC']]"
          fields: "'code name'"
        result: "offer_setting(input.text, steps.lack, result.rows.map(row, {'value': row.code, 'label': row.code + ' ' + row.name}))"
      journals:
        when: "steps.lack == 'journal'"
        call: find
        with: {model: "'account.journal'", domain: "[['code', '!=', null]]", order: "[['code', 'ASC']]", fields: "'code name'"}
        result: "offer_setting(input.text, steps.lack, result.rows.map(row, {'value': row.code, 'label': row.code + ' ' + row.name}))"
    result: {offer: "coalesce(steps.taxes, steps.products, steps.accounts, steps.journals, null)"}

  list_receivables:
    steps:
      found:
        call: find
        with:
          model: "'account.invoice'"
          domain: >-
            [['type', '=', 'out'], ['company', '=', tryton_company()], ['state', '=', 'posted'], ['id', '>', default(input.after, 0)]]
            + (has(input.customer_id) ? [['party', '=', int(input.customer_id)]] : [])
          limit: "200"
          fields: "'number invoice_date party.name currency.code amount_to_pay lines_to_pay.maturity_date'"
    result:
      invoices: >-
        steps.found.rows.map(row, merge(tryton_match(row), {'customer_id': string(row.party.id),
        'due': tryton_to_date(last([row.invoice_date] + row.lines_to_pay.map(line, line.maturity_date != null, line.maturity_date)))}))
      next: "size(steps.found.rows) == 200 ? last(steps.found.rows).id : null"
