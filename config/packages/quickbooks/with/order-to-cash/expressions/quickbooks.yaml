# Queries, references and settings of QuickBooks Online.

expressions:
  quickbooks_setting(name): "lookup('quickbooks', name, 'value')"

  quickbooks_account(name, currency): "default(lookup('quickbooks', name + '_' + currency, 'value'), quickbooks_setting(name))"

  quickbooks_quote(text): >-
    "'" + text.replace('\\', '\\\\').replace("'", "\\'") + "'"

  quickbooks_in(field, texts): "field + ' in (' + distinct(texts).map(text, quickbooks_quote(text)).join(', ') + ')'"

  # A reference in the 21 characters that numbers of documents and payments may have.
  quickbooks_short(reference): "size(reference) <= 21 ? reference : reference.substring(0, 8) + '-' + sha256(reference).substring(0, 12)"

  # The whole reference, for a record's private note.
  quickbooks_mark(reference): "'[Syncline ' + urlencode(reference) + ']'"

  # Notes cannot be searched, so a document is looked for among the customer's of the last two weeks.
  quickbooks_recent(customer_id, day): "'CustomerRef = ' + quickbooks_quote(customer_id) + ' and TxnDate >= ' + quickbooks_quote(date(add_days(day, -14)))"

  # Names have no colons, tabs or line breaks.
  quickbooks_name(name): "regex.replace(name, r'[:\\s]+', ' ').substring(0, 70).trim()"

  quickbooks_address(address): >-
    cel.bind(names, {'street': 'Line1', 'street2': 'Line2', 'city': 'City', 'region': 'CountrySubDivisionCode', 'postal_code': 'PostalCode',
      'country': 'Country'},
    index_by(names.map(name, name in address, {'field': names[name], 'text': address[name]}), 'field').transformMap(field, one, one[0].text))

  quickbooks_link(kind, id, amount): "{'Amount': amount, 'LinkedTxn': [{'TxnType': kind, 'TxnId': id}]}"

  # The amount that a payment applies to one document.
  quickbooks_applied(payment, kind, id): >-
    sum(default(payment.Line, []).map(line, line.LinkedTxn.exists(link, link.TxnType == kind && (id == null || link.TxnId == id)), line.Amount))

  # Voiding sets all amounts to zero, and says so in the note.
  quickbooks_is_voided(document): "document.TotalAmt == 0 && default(document.PrivateNote, '').startsWith('Voided')"

  quickbooks_number(document): "coalesce(or_null(default(document.DocNumber, null)), 'ID-' + document.Id)"

  quickbooks_match(invoice): >-
    {'id': invoice.Id, 'number': quickbooks_number(invoice), 'customer': default(invoice.CustomerRef.name, null),
     'open': money(invoice.Balance, invoice.CurrencyRef.value)}
