# The searches for invoices, and the poll. The rest of `receivables` comes from the role `ledger`.

extends: xero

operations:
  find_invoices:
    steps:
      found:
        each: "split_into_batches(distinct(input.numbers).filter(number, number != '' && !number.contains(',')), 40)"
        call: search
        with: {kind: "'Invoices'", numbers: "item.join(',')", statuses: "'AUTHORISED,PAID'"}
        result: "result.rows.map(row, row.Type == 'ACCREC', xero_match(row))"
    result: {invoices: "distinct(flatten(steps.found))"}

  suggest_invoices:
    steps:
      found:
        call: search
        with:
          kind: "'Invoices'"
          where: "'Type==\"ACCREC\" AND AmountDue==' + string(input.amount.amount)"
          statuses: "'AUTHORISED'"
          page: 1
        result: "result.rows.map(row, row.CurrencyCode == input.amount.currency, xero_match(row))"
    result: {invoices: "steps.found.transformList(i, one, i < 200, one)"}

  # Pages are sorted by id, and an invoice never leaves those that changed since a time. So a change during a run can repeat a row, but hides
  # none.
  list_changed_invoices:
    steps:
      page: {result: "default(input.cursor.after.page, 1)"}
      changed:
        call: search
        with:
          kind: "'Invoices'"
          since: input.cursor.since
          where: "'Type==\"ACCREC\"'"
          order: "'InvoiceID ASC'"
          page: steps.page
          page_size: 500
        result: result.rows
    result:
      changes: "steps.changed.map(row, row.Status in ['AUTHORISED', 'PAID', 'VOIDED'], xero_invoice_change(row))"
      more: "size(steps.changed) == 500"
      next?: "size(steps.changed) == 500 ? {'page': steps.page + 1} : null"
