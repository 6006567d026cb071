# What the console reads for a person: the values for a row that a table lacks, and the open invoices.

extends: odoo

operations:
  offer_row:
    steps:
      lack: {result: "find_lack(input.text, 'tables/odoo.csv', 'tables/odoo_taxes.csv')"}
      taxes:
        when: "steps.lack == 'tax'"
        call: search
        with: {model: "'account.tax'", domain: "[['type_tax_use', '=', 'sale']]", fields: "['name', 'amount', 'amount_type', 'price_include']", order: "'name'"}
        result: >-
          offer_tax(input.text, result.rows.map(row, !row.price_include,
          {'value': row.name, 'label': row.name, 'rate': row.amount_type == 'group' ? null : row.amount}))
      products:
        when: "steps.lack == 'sku'"
        call: search
        with: {model: "'product.product'", domain: "[['default_code', '!=', false], ['sale_ok', '=', true]]", fields: "['default_code', 'name']", order: "'default_code'"}
        result: "offer_sku(input.text, result.rows.map(row, {'value': row.default_code, 'label': row.default_code + ' ' + row.name}))"
      codes:
        when: "steps.lack.matches('_(journal|account)')"
        call: search
        with:
          model: "steps.lack.contains('_journal') ? 'account.journal' : 'account.account'"
          domain: "steps.lack.contains('_journal') ? [['type', 'in', ['bank', 'cash']]] : []"
          fields: "['code', 'name']"
          order: "'code'"
        result: "offer_setting(input.text, steps.lack, result.rows.map(row, row.code != false, {'value': row.code, 'label': row.code + ' ' + row.name}))"
    result: {offer: "coalesce(steps.taxes, steps.products, steps.codes, null)"}

  list_receivables:
    steps:
      company: {when: odoo_relies_on_user(), call: confirm_company}
      found:
        call: search
        with:
          model: "'account.move'"
          domain: >-
            [['move_type', 'in', ['out_invoice', 'out_refund']], ['state', '=', 'posted'], ['amount_residual', '!=', 0], ['id', '>', default(input.after, 0)]]
            + (has(input.customer_id) ? [['commercial_partner_id', '=', int(input.customer_id)]] : [])
          fields: "['name', 'move_type', 'commercial_partner_id', 'date', 'invoice_date_due', 'amount_residual', 'currency_id']"
          limit: 1000
    result:
      invoices: >-
        steps.found.rows.map(row, {'number': row.name, 'customer_id': string(row.commercial_partner_id[0]), 'customer': row.commercial_partner_id[1],
        'due': row.invoice_date_due == false ? row.date : row.invoice_date_due,
        'open': odoo_money(row.amount_residual, row.currency_id[1]) * (row.move_type == 'out_refund' ? -1 : 1)})
      next: "size(steps.found.rows) == 1000 ? last(steps.found.rows).id : null"
