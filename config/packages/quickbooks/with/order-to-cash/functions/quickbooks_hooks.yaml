# The fields that hooks may not set in QuickBooks, because they decide a document's amounts, customer, company or reference.
# The amounts are also compared after saving, so a field that these lists lack cannot change them unnoticed.

functions:
  quickbooks_check_invoice_hooks:
    takes: {order: order}
    returns: text
    is: >-
      quickbooks_check_line_hook(order) + check_hook('invoice_values', invoice_values(order),
      ['Id', 'SyncToken', 'sparse', 'PrivateNote', 'CustomerRef', 'TxnDate', 'CurrencyRef', 'ExchangeRate', 'Line', 'LinkedTxn',
       'TxnTaxDetail', 'GlobalTaxCalculation', 'Deposit', 'DiscountAmt', 'DiscountRate', 'TotalAmt'])

  quickbooks_check_line_hook:
    takes: {order: order}
    returns: text
    is: >-
      distinct(order.lines.map(line, check_hook('line_values', line_values(line, order),
      ['ItemRef', 'Qty', 'UnitPrice', 'RatePercent', 'DiscountAmt', 'DiscountRate', 'TaxCodeRef', 'TaxInclusiveAmt']))).join('')
