# The fields that hooks may not set in Xero, because they decide a document's amounts, customer, company or reference.
# The amounts of the draft are also compared, so a field that these lists lack cannot change them unnoticed.

functions:
  xero_check_invoice_hooks:
    takes: {order: order}
    returns: text
    let:
      head: >-
        ['InvoiceID', 'InvoiceNumber', 'Type', 'Status', 'Reference', 'Contact', 'Date', 'CurrencyCode', 'CurrencyRate',
         'LineAmountTypes', 'LineItems', 'SubTotal', 'TotalTax', 'Total']
      of_line: "['LineItemID', 'Quantity', 'UnitAmount', 'LineAmount', 'DiscountRate', 'DiscountAmount', 'TaxType', 'TaxAmount']"
    is: "check_document_hooks('invoice_values', invoice_values(order), head, order.lines.map(line, line_values(line, order)), of_line)"
