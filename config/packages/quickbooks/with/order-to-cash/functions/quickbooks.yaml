# Queries, references and settings of QuickBooks Online.

functions:
  quickbooks_setting:
    takes: {name: text}
    returns: text
    is: "lookup('quickbooks', name, 'value')"

  # The row of tables/quickbooks.csv for `bank`, `clearing` or another use. `booking` may have a `provider`.
  quickbooks_row:
    takes: {account: text, booking: map}
    returns: text
    is: "name_clearing(table('quickbooks'), account, account == 'clearing' ? default(booking.provider, null) : null)"

  quickbooks_account:
    takes: {name: text, currency: text}
    returns: text
    is: "coalesce(lookup('quickbooks', name + '_' + currency, 'value'), lookup('quickbooks', name, 'value'), '(the row ' + name + ')')"

  quickbooks_quote:
    takes: {text: text}
    returns: text
    is: >-
      "'" + text.replace('\\', '\\\\').replace("'", "\\'") + "'"

  quickbooks_in:
    takes: {field: text, texts: [text]}
    returns: text
    is: "field + ' in (' + distinct(texts).map(text, quickbooks_quote(text)).join(', ') + ')'"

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

  # Notes cannot be searched, so a document is looked for among the customer's of the last two weeks.
  quickbooks_recent:
    takes: {customer_id: text, day: date}
    returns: text
    is: "'CustomerRef = ' + quickbooks_quote(customer_id) + ' and TxnDate >= ' + quickbooks_quote(date(add_days(day, -14)))"

  # Names have no colons, tabs or line breaks.
  quickbooks_name:
    takes: {name: text}
    returns: text
    is: >-
      regex.replace(name, r'[:\s]+', ' ').substring(0, 70).trim()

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

  # The amount that a payment applies to one document.
  quickbooks_applied:
    takes: {payment: map, kind: text, id?: text}
    returns: number
    is: >-
      sum(default(payment.Line, []).map(line, line.LinkedTxn.exists(link, link.TxnType == kind && (id == null || link.TxnId == id)), line.Amount))

  # Voiding sets all amounts to zero, and says so in the note.
  quickbooks_is_voided:
    takes: {document: map}
    returns: bool
    is: "document.TotalAmt == 0 && default(document.PrivateNote, '').startsWith('Voided')"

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
