# Xero as a ledger. Invoices and credit notes are saved as drafts, and approved when they are posted.
#
# Lines name no Xero item, so no stock is booked. A paid order of a known customer takes 5 of the 5,000 calls that Xero allows a day, and
# the poll 288. A hint has the tax type and terms of a contact that was just found, or the record of an invoice that was just approved.
# An invoice has no place for a link by which the customer pays.
#
# The requests are validated against Xero's OpenAPI description and its Python library; no real organisation was called. Neither shows which
# filters Xero accepts, how it rounds, or when it takes `TaxAmount`: that is from its documentation. Run `syncline connectors verify xero`
# against the demo company first.

extends: xero

fills: {role: ledger, declares: [no_terms, no_negative_payments, no_archived_customers]}

operations:
  find_candidates:
    steps:
      number: {result: "xero_reference(input.reference, 50)"}
      name: {result: xero_name(input.customer.name)}
      known: {when: has(input.known_id), call: read, with: {kind: "'Contacts'", id: input.known_id}}
      found:
        when: "!has(input.known_id)"
        call: search
        with:
          kind: "'Contacts'"
          where: >-
            (xero_equals('ContactNumber', steps.number) + xero_equals('TaxNumber', or_null(default(input.customer.tax_id, null)))
            + xero_equals('EmailAddress', or_null(default(input.customer.email, null))) + xero_equals('Name', steps.name)).join(' OR ')
          archived: true
          page: 1
          page_size: 1000
    result: {mark: steps.number, name: steps.name, customers: "default(steps.found.rows, [steps.known.row]).map(row, xero_customer(row))"}

  # Names are unique in Xero, so a second customer of a name gets its reference added.
  save_customer:
    steps:
      number: {result: "xero_reference(input.reference, 50)"}
      created:
        call: create
        with:
          kind: "'Contacts'"
          record:
            ContactNumber: steps.number
            Name: "xero_name(input.customer.name) + (default(input.is_name_taken, false) ? ' (' + steps.number + ')' : '')"
            EmailAddress?: "or_null(default(input.customer.email, null))"
            TaxNumber?: "or_null(default(input.customer.tax_id, null))"
            Addresses:
              - AddressType: "'POBOX'"
                AddressLine1?: input.customer.address.street
                AddressLine2?: input.customer.address.street2
                City?: input.customer.address.city
                Region?: input.customer.address.region
                PostalCode?: input.customer.address.postal_code
                Country?: input.customer.address.country
    result: {id: steps.created.row.ContactID}

  # An invoice lists its payments.
  find_bookings:
    steps:
      reference: {result: "xero_reference(input.reference, 255)"}
      named:
        when: "input.kind in ['invoice', 'credit_note', 'refund']"
        call: search
        with:
          kind: xero_collection(input.kind)
          where: "(input.kind == 'refund' ? '' : 'Type==\"' + xero_type(input.kind) + '\" AND ') + 'Reference==\"' + steps.reference + '\"'"
          page?: "input.kind == 'refund' ? null : 1"
        result: >-
          xero_with_reference(result.rows, steps.reference).map(row, input.kind != 'refund' || row.PaymentType == 'ARCREDITPAYMENT', xero_booking(row, input))
      target:
        when: "input.kind == 'payment' || default(input.apply, 0) > 0 && !steps.named.exists(one, one.applied == input.apply)"
        call: read
        known: "has(input.hint) ? {'row': input.hint} : null"
        with: {kind: "input.kind == 'refund' ? 'CreditNotes' : 'Invoices'", id: input.target_id}
        result: result.row
      loose: {when: "input.kind == 'on_account'", call: find_overpayments, with: input}
      payout: {when: "input.kind == 'payout'", call: find_payout, with: input}
    result: >-
      coalesce(steps.loose, steps.payout, {'target': steps.target == null ? null : xero_target(steps.target), 'bookings': default(steps.named,
      xero_with_reference(default(steps.target.Payments, []), steps.reference)
      .map(row, xero_booking(merge(row, {'CurrencyCode': steps.target.CurrencyCode}), input)))})

  # An overpayment keeps no `Reference`, so the reference begins its line. It is looked for among the customer's of the last month.
  find_overpayments:
    steps:
      found:
        call: search
        with:
          kind: "'BankTransactions'"
          where: >-
            'Type=="RECEIVE-OVERPAYMENT" AND Status=="AUTHORISED" AND Contact.ContactID==guid("' + xero_reference(input.customer_id, 36)
            + '") AND Date>=DateTime(' + format_time(add_days(input.date, -31), '%Y,%m,%d') + ')'
          page: 1
          page_size: 1000
      mark: {result: "'[' + xero_reference(input.reference, 255) + ']'"}
    result:
      bookings: "steps.found.rows.map(row, row.LineItems.exists(line, default(line.Description, '').startsWith(steps.mark)), xero_booking(row, input))"
      is_partial: "size(steps.found.rows) == 1000"

  find_payout:
    steps:
      reference: {result: "xero_reference(input.reference, 255)"}
      found:
        each: "input.fees == 0 ? ['BankTransfers'] : ['BankTransfers', 'BankTransactions']"
        call: search
        with: {kind: item, where: "'Reference==\"' + steps.reference + '\"'"}
        result: "xero_with_reference(result.rows, steps.reference).filter(row, item == 'BankTransfers' || row.Type in ['SPEND', 'RECEIVE'])"
      charges: {result: "default(steps.found[1], [])"}
    result:
      bookings: >-
        size(steps.found[0]) > 0 ? steps.found[0].map(row, xero_payout(row, default(steps.charges[0], null), input))
        : steps.charges.map(row, xero_payout(null, row, input))

  # Xero's screens fill in a contact's tax type and terms, but its API does not. Returns both, and refuses an order with tax for a contact
  # whose tax type has none.
  read_defaults:
    steps:
      contact:
        call: read
        known: "default(input.hint.defaults, null) == null ? null : {'row': input.hint.defaults}"
        with: {kind: "'Contacts'", id: input.customer_id}
        result: xero_defaults(result.row)
      rates:
        when: "has(steps.contact.AccountsReceivableTaxType) && default(input.tax, 0) != 0"
        call: search
        cache: 10m
        with: {kind: "'TaxRates'"}
        expect:
          - that: "!result.rows.exists(row, row.TaxType == steps.contact.AccountsReceivableTaxType && row.EffectiveRate == 0)"
            else: >-
              'the customer has the sales tax ' + steps.contact.AccountsReceivableTaxType + ' of 0 % in Xero, but the order has ' + input.tax
              + ' of tax. Correct the order where it was placed, or the contact under Sales defaults'
    result: {tax_type?: steps.contact.AccountsReceivableTaxType, terms?: steps.contact.PaymentTerms.Sales}

  # Without tax in the order, each line gets the contact's tax type, or else in a sale at home that of its account.
  save_sale:
    steps:
      lack: {result: "coalesce(input.kind == 'invoice' ? or_null(xero_check_invoice_hooks(input.order)) : null, xero_find_lack(input.order))"}
      complete: {expect: [{that: "steps.lack == ''", else: steps.lack}]}
      defaults: {when: "input.kind == 'invoice'", call: read_defaults, with: {customer_id: input.customer_id, tax?: input.tax, hint?: input.hint}}
      own:
        when: "input.kind == 'invoice'"
        result: "merge({'DueDate': xero_due_date(input.date, default(steps.defaults.terms, null))}, invoice_values(input.order))"
      record: {result: "merge(xero_draft(input, xero_lines(input.order, default(steps.defaults.tax_type, null))), default(steps.own, {}))"}
      saved: {call: save, with: {kind: xero_collection(input.kind), record: steps.record}, result: result.row}
    result: >-
      merge(xero_booking(steps.saved, input), {'details': xero_line_details(input.order, default(steps.saved.LineItems, [])),
      'advice': 'Check tables/xero_taxes.csv', 'hint': input.kind == 'invoice' ? null : steps.record})

  save_credit:
    steps:
      rates:
        each: input.parts
        expect:
          - that: "has(item.booking) || find_tax_row(table('xero_taxes'), {'country': ''}, default(item.tax_rate, 0)) != null"
            else: "'tables/xero_taxes.csv has no row for ' + string(default(item.tax_rate, 0)) + ' % at home'"
      lines: {result: "input.parts.map(part, xero_credit_line(part, coalesce(or_null(input.reason), 'Credit')))"}
      record: {result: "merge(xero_draft(input, steps.lines), input.kind == 'invoice' ? {'DueDate': input.date} : {})"}
      saved: {call: save, with: {kind: xero_collection(input.kind), record: steps.record}}
    result: "merge(xero_booking(steps.saved.row, input), {'hint': input.kind == 'invoice' ? null : steps.record})"

  save_debit:
    steps:
      saved: {call: save_credit, with: input}
    result: steps.saved

  save_money:
    steps:
      row: {result: "xero_account(input.account, input)"}
      named: {expect: [{that: "steps.row.value != ''", else: "'tables/xero.csv has no ' + steps.row.name.replace('gift_card', 'gift_card_account')"}]}
      account: {when: "input.kind == 'on_account'", call: find_bank_account, with: {use: input.account, booking: input}}
      created:
        call: create
        with:
          kind: xero_collection(input.kind)
          record: "input.kind == 'on_account' ? xero_overpayment(input, steps.row.value) : xero_payment(input, steps.row.value)"
    result: "xero_booking(steps.created.row, input)"

  # A payout is a transfer between the two bank accounts, and money spent on the fees. Negative amounts go the other way.
  save_entry:
    steps:
      reference: {result: "xero_reference(input.reference, 255)"}
      clearing: {call: find_bank_account, with: {use: "'clearing'", booking: input}}
      bank: {call: find_bank_account, with: {use: "'bank'", booking: input}}
      cost: {result: "xero_account(default(input.purpose, 'fees'), input)"}
      named: {expect: [{that: "input.fees == 0 || steps.cost.value != ''", else: "'tables/xero.csv has no ' + steps.cost.name"}]}
      found: {result: "default(input.booking.hint, {})"}
      transfer:
        when: "input.total != 0"
        unless: has(steps.found.transfer)
        call: create
        with:
          kind: "'BankTransfers'"
          record:
            FromBankAccount: {Code: "input.total > 0 ? steps.clearing.code : steps.bank.code"}
            ToBankAccount: {Code: "input.total > 0 ? steps.bank.code : steps.clearing.code"}
            Amount: abs(input.total.amount)
            Date: input.date
            Reference: steps.reference
      fees:
        when: "input.fees != 0"
        unless: has(steps.found.charge)
        call: create
        with:
          kind: "'BankTransactions'"
          record:
            Type: "input.fees > 0 ? 'SPEND' : 'RECEIVE'"
            Contact: {Name: "default(input.provider, 'stripe') == 'stripe' ? xero_setting('provider') : input.provider"}
            BankAccount: {Code: steps.clearing.code}
            Date: input.date
            Reference: steps.reference
            CurrencyCode: input.fees.currency
            LineAmountTypes: "'NoTax'"
            LineItems: [{Description: name_payout_cost(input), Quantity: 1, UnitAmount: abs(input.fees.amount), AccountCode: steps.cost.value}]
    result: "xero_payout(coalesce(steps.transfer.row, steps.found.transfer, null), coalesce(steps.fees.row, steps.found.charge, null), input)"

  # A credit note is sent whole once more, and its `hint` is that record.
  post_booking:
    steps:
      saved:
        call: save
        with:
          kind: xero_collection(input.kind)
          record: "merge(default(input.booking.hint, {}), {input.kind == 'invoice' ? 'InvoiceID' : 'CreditNoteID': input.booking.id, 'Status': 'AUTHORISED'})"
    result: "xero_booking(steps.saved.row, input)"

  apply_booking:
    steps:
      allocated: {call: allocate_credit, with: {id: input.booking.id, invoice_id: input.target_id, amount: input.rest.amount, date: input.date}}
    result: {applied: "input.booking.applied + money(steps.allocated.amount, input.rest.currency)"}

  show_invoice:
    steps:
      invoice: {call: read, with: {kind: "'Invoices'", id: input.id}}
    result: "xero_invoice(steps.invoice.row)"
