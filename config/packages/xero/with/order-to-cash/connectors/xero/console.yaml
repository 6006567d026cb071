# What the console reads for a person: the values for a row that a table lacks, and the open invoices.

extends: xero

operations:
  offer_row:
    steps:
      lack: {result: "find_lack(input.text, 'tables/xero.csv', 'tables/xero_taxes.csv')"}
      taxes:
        when: "steps.lack == 'tax'"
        call: search
        with: {kind: "'TaxRates'"}
        result: >-
          offer_tax(input.text, result.rows.map(row, row.Status == 'ACTIVE' && row.CanApplyToRevenue,
          {'value': row.TaxType, 'label': row.Name, 'rate': row.EffectiveRate}))
      accounts:
        when: "!(steps.lack in ['', 'tax', 'sku'])"
        call: search
        with: {kind: "'Accounts'"}
        result: >-
          offer_setting(input.text, steps.lack, result.rows.map(row, row.Status == 'ACTIVE' && has(row.Code)
          && (row.Type == 'BANK' || !steps.lack.matches('^(bank|clearing)')), {'value': row.Code, 'label': row.Code + ' ' + row.Name}))
    result: {offer: "coalesce(steps.taxes, steps.accounts, null)"}

  list_receivables:
    steps:
      found:
        call: search
        with: {kind: "'Invoices'", where: "'Type==\"ACCREC\"'", statuses: "'AUTHORISED'", page: "default(input.after, 1)", page_size: 1000}
    result:
      invoices: >-
        steps.found.rows.map(row, merge(xero_match(row), {'customer_id': row.Contact.ContactID, 'due': date(parse_time(default(row.DueDate, row.Date), 'odata'))}))
      next: "size(steps.found.rows) == 1000 ? default(input.after, 1) + 1 : null"
