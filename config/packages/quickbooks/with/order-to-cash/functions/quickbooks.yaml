# Queries, references, settings and records of QuickBooks Online.

functions:
  quickbooks_setting:
    takes: {name: text}
    returns: text
    is: "lookup('quickbooks', name, 'value')"

  quickbooks_quote:
    takes: {text: text}
    returns: text
    is: >-
      "'" + text.replace('\\', '\\\\').replace("'", "\\'") + "'"

  quickbooks_in:
    takes: {field: text, texts: [text]}
    returns: text
    is: "field + ' in (' + distinct(texts).map(text, quickbooks_quote(text)).join(', ') + ')'"

  quickbooks_filters:
    takes: {field: text, texts: [text], most: number}
    returns: [text]
    is: "split_into_batches(distinct(texts), most).map(batch, quickbooks_in(field, batch))"

  # A reference in the 21 characters that numbers of documents and payments may have.
  quickbooks_short:
    takes: {reference: text}
    returns: text
    is: "size(reference) <= 21 ? reference : reference.substring(0, 8) + '-' + sha256(reference).substring(0, 12)"

  # The whole reference, for a record's private note.
  quickbooks_mark:
    takes: {reference: text}
    returns: text
    is: "'[Syncline ' + urlencode(reference) + ']'"

  quickbooks_marks:
    takes: {note: text}
    returns: [text]
    is: "note.contains('[Syncline ') ? regex.extractAll(note, r'\\[Syncline ([^\\] ]+)\\]').map(mark, urldecode(mark)) : []"

  quickbooks_entity:
    takes: {kind: text}
    returns: text
    is: "default({'invoice': 'Invoice', 'credit_note': 'CreditMemo', 'refund': 'Purchase', 'payout': 'JournalEntry'}[kind], 'Payment')"

  # Notes cannot be searched. So a record is looked for by its number, or among the customer's of the last two weeks. Without a date, a
  # payment is among those of the invoice, and null means that it has none.
  quickbooks_filter:
    takes: {entity: text, request: map, target?: map}
    returns?: text
    let:
      recent: "'TxnDate >= ' + quickbooks_quote(date(add_days(coalesce(request.date, target.TxnDate), -14)))"
    is: >-
      entity in ['Purchase', 'JournalEntry'] ? 'DocNumber = ' + quickbooks_quote(quickbooks_short(request.reference))
      : entity == 'Payment' && !has(request.date) ? quickbooks_linked_payments(target)
      : 'CustomerRef = ' + quickbooks_quote(coalesce(target.CustomerRef.value, request.customer_id)) + ' and ' + recent

  quickbooks_linked_payments:
    takes: {invoice: map}
    returns?: text
    let:
      ids: "default(invoice.LinkedTxn, []).map(link, link.TxnType == 'Payment', link.TxnId)"
    is: "size(ids) == 0 ? null : quickbooks_in('Id', ids)"

  # A buyer's name, which has no colons, tabs or line breaks, and the name that they get if it is taken.
  quickbooks_names:
    takes: {buyer: map}
    returns: [text]
    let:
      texts: >-
        [buyer.customer.name, quickbooks_short(buyer.reference)].map(text, regex.replace(text, r'[:\s]+', ' ').substring(0, 70).trim())
    is: "[texts[0], texts[0] + ' (' + texts[1] + ' ' + buyer.currency + ')']"

  # A name without the reference and currency that a namesake gets.
  quickbooks_plain_name:
    takes: {name: text}
    returns: text
    is: "name.endsWith(')') ? regex.replace(name, r' \\([^ ()]+ [A-Z]{3}\\)$', '') : name"
    examples:
      - {name: Acme (c-1 EUR), is: Acme}
      - {name: Acme (UK), is: Acme (UK)}

  quickbooks_in_currency:
    takes: {rows: list, currency: text}
    returns: list
    is: "rows.filter(row, default(row.CurrencyRef.value, currency) == currency)"

  # QuickBooks shows the last five characters of a tax id.
  quickbooks_candidate:
    takes: {row: quickbooks_customer}
    returns: ledger_customer
    is:
      id: row.Id
      name: quickbooks_plain_name(row.DisplayName)
      code: row.Id
      is_branch?: row.Job
      marks: "quickbooks_marks(default(row.Notes, ''))"
      tax_id_ending?: "size(default(row.PrimaryTaxIdentifier, '')) < 5 ? null : row.PrimaryTaxIdentifier.substring(size(row.PrimaryTaxIdentifier) - 5)"
      emails?: [row.PrimaryEmailAddr.Address]
      postal_codes: "[default(row.BillAddr.PostalCode, ''), default(row.ShipAddr.PostalCode, '')].filter(code, code != '')"

  quickbooks_address:
    takes: {address: address}
    returns: map
    let:
      names:
        street: "'Line1'"
        street2: "'Line2'"
        city: "'City'"
        region: "'CountrySubDivisionCode'"
        postal_code: "'PostalCode'"
        country: "'Country'"
    is: "index_by(names.map(name, name in address, {'field': names[name], 'text': address[name]}), 'field').transformMap(field, one, one[0].text)"

  quickbooks_link:
    takes: {kind: text, id: text, amount: number}
    returns: map
    is: "{'Amount': amount, 'LinkedTxn': [{'TxnType': kind, 'TxnId': id}]}"

  # The amount that a payment applies to the document with this id, or without one to all credit memos.
  quickbooks_applied:
    takes: {payment: map, id?: text}
    returns: number
    is: >-
      sum(default(payment.Line, []).map(line, default(line.LinkedTxn, []).exists(link, id == null ? link.TxnType == 'CreditMemo' : link.TxnId == id), line.Amount))

  # Voiding sets all amounts to zero, and says so in the note.
  quickbooks_is_voided:
    takes: {document: map}
    returns: bool
    is: "default(document.TotalAmt, 0) == 0 && default(document.PrivateNote, '').startsWith('Voided')"

  quickbooks_number:
    takes: {document: map}
    returns: text
    is: "coalesce(or_null(default(document.DocNumber, null)), 'ID-' + document.Id)"

  quickbooks_match:
    takes: {invoice: map}
    returns: invoice_match
    is:
      id: invoice.Id
      number: quickbooks_number(invoice)
      customer: "default(invoice.CustomerRef.name, null)"
      open: "money(invoice.Balance, invoice.CurrencyRef.value)"

  quickbooks_invoice:
    takes: {setup: quickbooks_setup, row: map, credited: number}
    returns: invoice
    let:
      currency: row.CurrencyRef.value
    is: >-
      merge(quickbooks_match(row), {'customer_id': row.CustomerRef.value, 'due': default(row.DueDate, null), 'cancelled': quickbooks_is_voided(row),
      'total': money(row.TotalAmt, currency), 'tax': money(quickbooks_tax(row), currency), 'credited': money(credited, currency),
      'parts': quickbooks_parts(setup, row)})

  quickbooks_invoice_members:
    takes: {order: order, day: date}
    returns: map
    let:
      memo: "'Order ' + order.number + (has(order.purchase_order) ? ', your order ' + order.purchase_order : '')"
      due: "date(add_days(day, int(quickbooks_setting('days_to_pay'))))"
    is: "merge({'DueDate': due, 'CustomerMemo': {'value': memo.substring(0, 300)}}, invoice_values(order))"

  # `payments` are those that may apply it to the request's target.
  quickbooks_booking:
    takes: {row: map, request: map, payments: list}
    returns: ledger_booking
    let:
      others: >-
        !has(request.target_id) ? [] : flatten(flatten(payments.map(one, default(one.Line, []))).map(line, default(line.LinkedTxn, [])))
        .filter(link, link.TxnType == (request.kind == 'refund' ? 'CreditMemo' : 'Invoice') && link.TxnId != request.target_id)
    is:
      id: row.Id
      number: quickbooks_number(row)
      standing: "quickbooks_is_voided(row) ? 'cancelled' : 'posted'"
      customer_id: "coalesce(row.CustomerRef.value, row.EntityRef.value, null)"
      total: "money(row.TotalAmt, row.CurrencyRef.value)"
      tax?: "request.kind in ['invoice', 'credit_note'] ? money(quickbooks_tax(row), row.CurrencyRef.value) : null"
      applied: "money(sum(payments.map(one, quickbooks_applied(one, default(request.target_id, '')))), row.CurrencyRef.value)"
      other_target?: "size(others) == 0 ? null : 'the document with the id ' + others[0].TxnId"
      hint: {is_untouched: "row.SyncToken == '0' && size(default(row.LinkedTxn, [])) == 0 && default(row.Balance, 0) == row.TotalAmt"}

  quickbooks_target:
    takes: {row: map}
    returns: ledger_target
    is:
      number: quickbooks_number(row)
      standing: "quickbooks_is_voided(row) ? 'cancelled' : 'posted'"
      customer_id: row.CustomerRef.value
      open: "money(coalesce(row.RemainingCredit, row.Balance), row.CurrencyRef.value)"

  quickbooks_payout:
    takes: {row: map, accounts: list}
    returns: ledger_booking
    let:
      debits: >-
        row.Line.map(line, has(line.JournalEntryLineDetail), {'id': line.JournalEntryLineDetail.AccountRef.value,
        'debit': line.JournalEntryLineDetail.PostingType == 'Debit' ? line.Amount : -line.Amount})
    is: "merge(sum_payout_debits(debits, accounts, row.CurrencyRef.value), {'id': row.Id, 'number': quickbooks_number(row), 'standing': 'posted'})"
