# Conversions of Coupa's records.

functions:
  coupa_to_supplier:
    takes: {row: coupa_supplier}
    returns: supplier_record
    let:
      own: "default(row['custom-fields'], {})"
      address: "default(row['primary-address'], {})"
    is:
      name: row.name
      status: "row.status == 'active' ? 'approved' : 'blocked'"
      country?: address.country.code
      tax_id?: "or_null(row['tax-id'])"
      email?: "or_null(row['primary-contact'].email)"
      street?: or_null(address.street1)
      postal_code?: "or_null(address['postal-code'])"
      city?: or_null(address.city)
      organisation?: "or_null(own['purchasing-org'])"
      iban?: or_null(own.iban)
      valid_until?: "or_null(default(own['insured-until'], '').substring(0, 10))"
    examples:
      - row: {name: Acme, status: inactive, custom-fields: {iban: "", insured-until: "2027-03-31T00:00:00+02:00"}}
        is: {name: Acme, status: blocked, valid_until: "2027-03-31"}

  coupa_to_line:
    takes: {line: map, row: coupa_invoice}
    returns: bill_line
    is:
      description: "coalesce(or_null(default(line.description, null)), row['invoice-number'])"
      quantity: "dec(line.total) < 0 ? -1 : 1"
      net: "money(line.total, row.currency.code)"
      tax_rate: "dec(coalesce(line['tax-rate'], row['tax-rate'], 0))"
      account: line.account.code

  # `payment-channel` says who pays an invoice. The import scripts for NetSuite in Coupa's bundle (Coupa-InvoiceIntegration-CNModule.js and its
  # predecessor, read in public copies) put a payment hold on `coupapay_invoice_payment` and none on `erp`, and set it again when an invoice
  # comes again. Coupa's "View and Manage Payments" says that orders can also be paid by virtual card. No source that we have read lists all
  # values, so only `erp` is payable. Case and separators are ignored, so that a channel's label counts like its code.
  coupa_channel:
    takes: {row: coupa_invoice}
    returns: text
    is: "regex.replace(string(default(row['payment-channel'], '')).lower(), '[ _-]', '')"
    examples:
      - {row: {payment-channel: Coupa Pay Invoice Payment}, is: coupapayinvoicepayment}
      - {row: {payment-channel: null}, is: ""}

  coupa_doubt:
    takes: {row: coupa_invoice}
    returns?: text
    let:
      channel: coupa_channel(row)
      unnamed: >-
        'Coupa does not say who pays it. If the ERP pays all such bills, set `systems.' + system_name()
        + '.settings.erp_pays_without_channel: true` in company.yaml for the next ones'
    is: >-
      channel == 'erp' || channel.startsWith('coupapay') || channel == '' && erp_pays_without_channel() ? null
      : channel == '' ? unnamed : 'Coupa has the payment channel "' + string(row['payment-channel']) + '", so the ERP may not be the one to pay it'

  coupa_to_bill:
    takes: {row: coupa_invoice}
    returns: bill_record
    is:
      supplier: string(row.supplier.id)
      number: "row['invoice-number']"
      date: "row['invoice-date'].substring(0, 10)"
      due?: "or_null(default(row['net-due-date'], '').substring(0, 10))"
      total: "money(row['gross-total'], row.currency.code)"
      withdrawn: "row.status != 'approved'"
      paid_by?: "coupa_channel(row).startsWith('coupapay') ? 'Coupa Pay' : null"
      doubt?: coupa_doubt(row)
      lines: "row['invoice-lines'].map(line, coupa_to_line(line, row))"
    examples:
      - row: {supplier: {id: 7}, status: approved, invoice-number: A-1, invoice-date: "2027-01-01T00:00:00+01:00", gross-total: "119.00", tax-rate: "19.0",
              payment-channel: erp, currency: {code: EUR}, invoice-lines: [{total: "100.00", account: {code: "4210"}}]}
        is: {supplier: "7", number: A-1, date: "2027-01-01", total: 119.00 EUR, withdrawn: false,
             lines: [{description: A-1, quantity: 1, net: 100.00 EUR, tax_rate: 19, account: "4210"}]}
