# How orders and invoices are written in Xero, and read from it.

functions:
  xero_setting:
    takes: {name: text}
    returns: text
    is: "lookup('xero', name, 'value')"

  xero_account:
    takes: {use: text, booking: map}
    returns: {name: text, value: text}
    is: "use == 'gift_card' ? {'name': use, 'value': default(lookup('xero', 'gift_card_account', 'value'), '')} : find_account_row(table('xero'), use, booking)"

  # A reference that fits into a filter and into `length` characters. Filters cannot escape quotes (XeroAPI/Xero-Java, issue 347).
  xero_reference:
    takes: {text: text, length: number}
    returns: text
    is: >-
      size(text) <= length && text.matches('^[A-Za-z0-9_./:#@+-]+$') ? text
      : regex.replace(text, '[^A-Za-z0-9_.@-]+', '-').substring(0, length - 17) + '-' + sha256(text).substring(0, 16)

  # A condition of a filter, as a list that is empty if a filter cannot hold the text.
  xero_equals:
    takes: {field: text, text?: text}
    returns: [text]
    is: >-
      text == null || text.contains('"') || text.contains('\\') ? [] : [field + '=="' + text + '"']

  # A contact's name by which it can be found again, with room for a reference.
  xero_name:
    takes: {name: text}
    returns: text
    is: >-
      regex.replace(regex.replace(name.replace('"', "'"), r'[<>\\]', ' '), r'\s+', ' ').substring(0, 200).trim()

  # The rates of an order that need a row. Xero taxes a line by its account, whoever the customer is. So an order without tax for another
  # country takes the row of the rate 0. The rate `*` is for sales taxes with too many rates to list.
  xero_rates:
    takes: {order: order}
    returns: list
    let:
      rates: >-
        has(order.tax) ? list_rates(order) : is_taxed_as_at_home(table('xero_taxes'), tax_place(order)) ? []
        : [{'key': tax_key(order.lines[0]), 'place': tax_place(order), 'rate': 0}]
    is: "rates.map(one, merge(one, {'row': find_tax_row(table('xero_taxes'), one.place, one.rate)}))"

  xero_find_lack:
    takes: {order: order}
    returns: text
    is: >-
      (xero_rates(order).map(one, one.row == null, describe_missing_tax('tables/xero_taxes.csv', table('xero_taxes'), one.place, one.rate))
      + order.lines.map(line, xero_line_account(line) == '', 'tables/xero.csv has no ' + line.liability + '_account') + [''])[0]

  xero_line_account:
    takes: {line: line}
    returns: text
    is: >-
      has(line.liability) ? default(lookup('xero', line.liability + '_account', 'value'), '')
      : xero_setting(default(line.shipping, false) ? 'shipping' : 'sales')

  # Xero multiplies quantity and price, both with up to four decimals. It computes each line's tax unless `TaxAmount` is given, which its
  # documentation limits to the unit price. A line that would not come out right becomes one piece, with its quantity in the text.
  xero_line:
    takes: {line: line, tax?: map}
    returns: map
    let:
      unit: "round(line.unit_price.amount, 4)"
      is_overridden: "tax != null && has(line.tax) && (tax.rate == '*' || round(line.net.amount * line.tax_rate / 100, 2) != line.tax.amount)"
      is_exact: >-
        line.quantity > 0 && round(line.quantity, 4) == line.quantity && round(line.quantity * unit, 2) == line.net.amount
        && (!is_overridden || abs(line.tax.amount) <= abs(unit))
      text: "(is_exact ? '' : string(line.quantity) + ' × ') + coalesce(or_null(line.description), 'Item') + (has(line.sku) ? ' (' + line.sku + ')' : '')"
      taxed: "tax == null ? {} : is_overridden ? {'TaxType': tax.code, 'TaxAmount': line.tax.amount} : {'TaxType': tax.code}"
    is: >-
      merge({'Description': text.substring(0, 4000), 'Quantity': is_exact ? line.quantity : 1, 'UnitAmount': is_exact ? unit : line.net.amount,
      'AccountCode': xero_line_account(line)}, taxed)

  xero_lines:
    takes: {order: order, tax_type?: text}
    returns: list
    let:
      taxes: "index_by(xero_rates(order), 'key')"
      own: "has(order.tax) || tax_type == null ? null : {'rate': '*', 'code': tax_type}"
    is: >-
      order.lines.map(line, merge(xero_line(line, has(line.liability) ? {'rate': '0', 'code': 'NONE'}
      : own != null || size(taxes) == 0 ? own : taxes[tax_key(line)][0].row), line_values(line, order)))
      + (has(order.purchase_order) ? [{'Description': 'Your order: ' + order.purchase_order}] : [])

  xero_defaults:
    takes: {contact: map}
    returns: map
    is:
      AccountsReceivableTaxType?: "or_null(default(contact.AccountsReceivableTaxType, null))"
      PaymentTerms?: "has(contact.PaymentTerms.Sales.Type) ? {'Sales': contact.PaymentTerms.Sales} : null"

  # The kinds of terms are PaymentTermType in Xero's description. A day that a month lacks is its last.
  xero_due_date:
    takes: {day: date, terms?: map}
    returns: date
    let:
      kind: "default(terms.Type, 'DAYSAFTERBILLDATE')"
      days: "int(default(terms.Day, terms == null ? xero_setting('days_to_pay') : 0))"
      month: "add_months(day.substring(0, 8) + '01', kind == 'OFFOLLOWINGMONTH' ? 1 : 0)"
      end: "date(add_days(add_months(month, 1), -1))"
    is: >-
      kind == 'DAYSAFTERBILLDATE' ? date(add_days(day, days)) : kind == 'DAYSAFTERBILLMONTH' ? date(add_days(end, days))
      : math.greatest(day, math.least(end, date(add_days(month, days - 1))))
    examples:
      - {day: 2027-01-20, terms: {Type: DAYSAFTERBILLDATE, Day: 60}, is: 2027-03-21}
      - {day: 2027-01-20, terms: {Type: DAYSAFTERBILLMONTH, Day: 10}, is: 2027-02-10}
      - {day: 2027-01-20, terms: {Type: OFFOLLOWINGMONTH, Day: 31}, is: 2027-02-28}
      - {day: 2027-01-20, terms: {Type: OFCURRENTMONTH, Day: 15}, is: 2027-01-20}

  # The share of the lines that have one account and tax type.
  xero_part:
    takes: {lines: list, invoice: map}
    returns: part
    let:
      tax: "sum(lines.map(line, default(line.TaxAmount, 0)))"
      rows: "table('xero_taxes').filter(row, row.code == default(lines[0].TaxType, '') && row.rate != '*')"
    is:
      net: "money(sum(lines.map(line, line.LineAmount)) - (invoice.LineAmountTypes == 'Inclusive' ? tax : 0), invoice.CurrencyCode)"
      tax: "money(tax, invoice.CurrencyCode)"
      tax_rate: "size(rows) > 0 ? dec(rows[0].rate) : null"
      shipping?: "lines[0].AccountCode == xero_setting('shipping') && xero_setting('shipping') != xero_setting('sales') ? true : null"
      booking: "{'account': lines[0].AccountCode, 'tax_type': default(lines[0].TaxType, 'NONE')}"

  xero_invoice:
    takes: {invoice: map}
    returns: invoice
    let:
      currency: invoice.CurrencyCode
      is_cancelled: "invoice.Status in ['VOIDED', 'DELETED']"
      groups: >-
        index_by(invoice.LineItems.map(line, has(line.AccountCode) && has(line.LineAmount),
        merge(line, {'group': line.AccountCode + ' ' + default(line.TaxType, '')})), 'group')
    is:
      id: invoice.InvoiceID
      number: invoice.InvoiceNumber
      customer_id: invoice.Contact.ContactID
      customer: "default(invoice.Contact.Name, null)"
      due: "has(invoice.DueDate) ? date(parse_time(invoice.DueDate, 'odata')) : null"
      total: "money(invoice.Total, currency)"
      tax: "money(invoice.TotalTax, currency)"
      open: "money(is_cancelled ? 0 : invoice.AmountDue, currency)"
      cancelled: is_cancelled
      credited: "money(sum(default(invoice.CreditNotes, []).map(note, note.AppliedAmount)), currency)"
      parts: "groups.map(group, xero_part(groups[group], invoice))"

  xero_match:
    takes: {invoice: xero_invoice}
    returns: invoice_match
    is:
      id: invoice.InvoiceID
      number: invoice.InvoiceNumber
      customer: "default(invoice.Contact.Name, null)"
      open: "money(invoice.AmountDue, invoice.CurrencyCode)"

  # Xero's filters ignore case, which references do not.
  xero_with_reference:
    takes: {rows: list, reference: text}
    returns: list
    is: "rows.filter(row, default(row.Reference, '') == reference && default(row.Status, '') != 'DELETED')"

  xero_collection:
    takes: {kind: text}
    returns: text
    is: "{'invoice': 'Invoices', 'credit_note': 'CreditNotes', 'on_account': 'BankTransactions', 'payment': 'Payments', 'refund': 'Payments'}[kind]"

  xero_type:
    takes: {kind: text}
    returns: text
    is: "kind == 'invoice' ? 'ACCREC' : 'ACCRECCREDIT'"

  xero_customer:
    takes: {row: xero_contact}
    returns: ledger_customer
    is:
      id: row.ContactID
      name: "row.Name.replace(' (' + default(row.ContactNumber, '') + ')', '')"
      is_archived: "row.ContactStatus != 'ACTIVE'"
      stands_for?: row.MergedToContactID
      marks: "[default(row.ContactNumber, '')]"
      tax_ids: "[default(row.TaxNumber, '')]"
      emails: "[default(row.EmailAddress, '')]"
      postal_codes: "default(row.Addresses, []).map(one, default(one.PostalCode, ''))"
      hint: {defaults: xero_defaults(row)}

  # An invoice, a credit note, a payment or an overpayment. Xero applies a payment when it is made.
  xero_booking:
    takes: {row: map, wanted: map}
    returns: ledger_booking
    let:
      currency: "coalesce(row.CurrencyCode, wanted.total.currency)"
      status: "default(row.Status, '')"
      standing: "status in ['DRAFT', 'SUBMITTED'] ? 'draft' : status == 'VOIDED' ? 'cancelled' : 'posted'"
      paid: "coalesce(row.CreditNote.CreditNoteID, row.Invoice.InvoiceID, null)"
      allocated: "default(row.Allocations, []).map(one, one.Invoice.InvoiceID == default(wanted.target_id, '') && !default(one.IsDeleted, false), one.Amount)"
    is:
      id: "coalesce(row.PaymentID, row.BankTransactionID, row.CreditNoteID, row.InvoiceID)"
      number: "coalesce(row.CreditNoteNumber, row.InvoiceNumber, null)"
      standing: standing
      customer_id?: row.Contact.ContactID
      total: "money(coalesce(row.Total, row.Amount), currency)"
      tax: "money(default(row.TotalTax, 0), currency)"
      applied: "money(has(row.PaymentID) ? row.Amount : sum(allocated), currency)"
      other_target?: "paid == null || paid == wanted.target_id ? null : coalesce(row.CreditNote.CreditNoteNumber, row.Invoice.InvoiceNumber, 'another document')"
      invoice: >-
        wanted.kind != 'invoice' || standing == 'draft' ? null
        : merge(xero_invoice(row), {'hint': {'InvoiceNumber': row.InvoiceNumber, 'CurrencyCode': currency, 'AmountDue': row.AmountDue}})

  xero_target:
    takes: {row: map}
    returns: ledger_target
    let:
      status: "default(row.Status, '')"
    is:
      number: "coalesce(row.InvoiceNumber, row.CreditNoteNumber)"
      open: "money(coalesce(row.AmountDue, row.RemainingCredit), row.CurrencyCode)"
      customer_id?: row.Contact.ContactID
      standing: "status in ['DRAFT', 'SUBMITTED'] ? 'draft' : status in ['VOIDED', 'DELETED'] ? 'cancelled' : 'posted'"

  # It counts as a draft while one of its two records is missing.
  xero_payout:
    takes: {transfer?: map, charge?: map, wanted: map}
    returns: ledger_booking
    is:
      id: "coalesce(transfer.BankTransferID, wanted.reference)"
      standing: "transfer == null && wanted.total != 0 || charge == null && wanted.fees != 0 ? 'draft' : 'posted'"
      total: "money(default(transfer.Amount, 0) * (wanted.total < 0 ? -1 : 1), wanted.total.currency)"
      fees: "money(charge == null ? 0 : charge.Type == 'SPEND' ? charge.Total : -charge.Total, wanted.total.currency)"
      hint: {transfer?: transfer, charge?: charge}

  xero_draft:
    takes: {wanted: map, lines: list}
    returns: map
    is:
      InvoiceID?: "wanted.kind == 'invoice' ? default(wanted.booking.id, null) : null"
      CreditNoteID?: "wanted.kind == 'invoice' ? null : default(wanted.booking.id, null)"
      Type: xero_type(wanted.kind)
      Status: "'DRAFT'"
      Reference: "xero_reference(wanted.reference, 255)"
      Contact: {ContactID: wanted.customer_id}
      Date: wanted.date
      CurrencyCode: wanted.total.currency
      LineAmountTypes: "'Exclusive'"
      LineItems: lines

  xero_line_details:
    takes: {order: order, booked: [xero_line_item]}
    returns: list
    is: >-
      flatten(order.lines.transformList(i, line, [{'what': 'the amount of line ' + string(i + 1), 'sent': line.net.amount, 'booked': default(booked[i].LineAmount, 0)}]
      + (has(line.tax) ? [{'what': 'the tax of line ' + string(i + 1), 'sent': line.tax.amount, 'booked': default(booked[i].TaxAmount, 0)}] : [])))

  xero_payment:
    takes: {wanted: map, account: text}
    returns: map
    is:
      Invoice?: "wanted.kind == 'payment' ? {'InvoiceID': wanted.target_id} : null"
      CreditNote?: "wanted.kind == 'refund' ? {'CreditNoteID': wanted.target_id} : null"
      Account: {Code: account}
      Date: wanted.date
      Amount: wanted.total.amount
      Reference: "xero_reference(wanted.reference, 255)"

  xero_overpayment:
    takes: {wanted: map, account: text}
    returns: map
    is:
      Type: "'RECEIVE-OVERPAYMENT'"
      Contact: {ContactID: wanted.customer_id}
      BankAccount: {Code: account}
      Date: wanted.date
      CurrencyCode: wanted.total.currency
      LineAmountTypes: "'NoTax'"
      LineItems:
        - Description: "('[' + xero_reference(wanted.reference, 255) + '] ' + default(wanted.text, '')).substring(0, 4000).trim()"
          LineAmount: wanted.total.amount

  xero_invoice_change:
    takes: {row: xero_invoice}
    returns: map
    let:
      at: "parse_time(row.UpdatedDateUTC, 'odata')"
    is:
      id: row.InvoiceID
      number: "default(row.InvoiceNumber, '')"
      revision: "'%s %s %s'.format([at, row.Status, row.AmountDue])"
      changed_at: string(at)
      paid: "row.Status == 'PAID'"

  xero_credit_line:
    takes: {part: map, reason: text}
    returns: map
    is:
      Description: "reason.substring(0, 4000)"
      Quantity: 1
      UnitAmount: part.net.amount
      TaxAmount: part.tax.amount
      AccountCode: "default(part.booking.account, xero_setting('sales'))"
      TaxType: "has(part.booking) ? part.booking.tax_type : find_tax_row(table('xero_taxes'), {'country': ''}, default(part.tax_rate, 0)).code"
