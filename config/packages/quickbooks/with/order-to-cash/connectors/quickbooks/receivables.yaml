# The searches and the poll of QuickBooks Online. No query lists a deleted invoice, so it opens an exception only when it is next read.

extends: quickbooks

operations:
  find_invoices:
    steps:
      found:
        each: "quickbooks_filters('DocNumber', input.numbers.filter(number, number != '' && size(number) <= 21), 40)"
        call: query
        with: {kind: "'Invoice'", where: item}
        result: "result.rows.map(row, !quickbooks_is_voided(row), quickbooks_match(row))"
    result: {invoices: "distinct(flatten(steps.found))"}

  suggest_invoices:
    steps:
      found:
        call: query
        with: {kind: "'Invoice'", where: "'Balance = ' + quickbooks_quote(string(input.amount.amount))"}
        result: "result.rows.map(row, row.CurrencyRef.value == input.amount.currency, quickbooks_match(row))"
    result: {invoices: "steps.found.transformList(i, one, i < 200, one)"}

  # Each page begins with the last second of the one before.
  list_changed_invoices:
    steps:
      since: {result: "default(input.cursor.after.at, input.cursor.since)"}
      changed:
        call: query
        with:
          kind: "'Invoice'"
          where: "'MetaData.LastUpdatedTime >= ' + quickbooks_quote(format_time(steps.since, '%Y-%m-%dT%H:%M:%SZ'))"
          order: "'MetaData.LastUpdatedTime'"
        expect:
          - that: "size(result.rows) < 1000 || timestamp(last(result.rows).MetaData.LastUpdatedTime) > steps.since"
            else: "'1,000 invoices changed at ' + steps.since + ', which is more than a page holds: rewind the source to the next second'"
        result: result.rows
    result:
      changes: >-
        steps.changed.map(row, {'id': row.Id, 'number': quickbooks_number(row), 'changed_at': row.MetaData.LastUpdatedTime,
        'revision': '%s %s %s'.format([row.MetaData.LastUpdatedTime, row.SyncToken, row.Balance]),
        'paid': row.Balance == 0 && !quickbooks_is_voided(row)})
      more: "size(steps.changed) == 1000"
      next?: "size(steps.changed) == 1000 ? {'at': string(timestamp(last(steps.changed).MetaData.LastUpdatedTime))} : null"

  # The link goes into the message on the invoice. The tax is sent along, because QuickBooks may otherwise compute it again.
  add_pay_link:
    steps:
      invoice: {call: find_document, with: {kind: "'Invoice'", id: input.invoice_id}}
      changed:
        unless: "default(steps.invoice.CustomerMemo.value, '').contains(input.url)"
        call: save
        with:
          kind: "'Invoice'"
          record:
            Id: steps.invoice.Id
            SyncToken: steps.invoice.SyncToken
            sparse: true
            CustomerMemo: {value: "(default(steps.invoice.CustomerMemo.value, '').split('\\nPay at ')[0] + '\\nPay at ' + input.url)"}
            TxnTaxDetail?: steps.invoice.TxnTaxDetail
        expect:
          - that: "result.row.TotalAmt == steps.invoice.TotalAmt"
            else: "'QuickBooks changed the total of ' + quickbooks_number(result.row) + ' to ' + string(result.row.TotalAmt) + ': correct its tax'"
