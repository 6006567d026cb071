# The fields that hooks may not set in QuickBooks, because they decide a document's amounts, customer, company or reference.
# The amounts are also compared after saving, so a field that these lists lack cannot change them unnoticed.

functions:
  quickbooks_check_invoice_hooks:
    takes: {order: order}
    returns: text
    let:
      head: >-
        ['Id', 'SyncToken', 'sparse', 'PrivateNote', 'CustomerRef', 'TxnDate', 'CurrencyRef', 'ExchangeRate', 'Line', 'LinkedTxn',
         'TxnTaxDetail', 'GlobalTaxCalculation', 'Deposit', 'DiscountAmt', 'DiscountRate', 'TotalAmt']
      of_line: "['ItemRef', 'Qty', 'UnitPrice', 'RatePercent', 'DiscountAmt', 'DiscountRate', 'TaxCodeRef', 'TaxInclusiveAmt']"
    is: "check_document_hooks('invoice_values', invoice_values(order), head, order.lines.map(line, line_values(line, order)), of_line)"
