# The fields that hooks may not set in NetSuite, because they decide a document's amounts, customer, company or reference.
# The amounts are also compared after saving, so a field that these lists lack cannot change them unnoticed.

functions:
  netsuite_check_sales_order_hooks:
    takes: {order: order}
    returns: text
    is: >-
      netsuite_check_line_hook(order) + check_hook('sales_order_values', sales_order_values(order),
      ['externalId', 'entity', 'subsidiary', 'currency', 'exchangeRate', 'tranDate', 'item', 'taxDetails', 'taxDetailsOverride',
       'discountItem', 'discountRate', 'shippingCost', 'handlingCost', 'orderStatus'])

  netsuite_check_invoice_hooks:
    takes: {order: order}
    returns: text
    is: >-
      netsuite_check_line_hook(order) + check_hook('invoice_values', invoice_values(order),
      ['externalId', 'entity', 'subsidiary', 'currency', 'exchangeRate', 'tranDate', 'item', 'taxDetails', 'taxDetailsOverride',
       'discountItem', 'discountRate', 'shippingCost', 'handlingCost', 'createdFrom'])

  netsuite_check_line_hook:
    takes: {order: order}
    returns: text
    is: >-
      distinct(order.lines.map(line, check_hook('line_values', line_values(line, order),
      ['item', 'line', 'orderLine', 'quantity', 'units', 'price', 'rate', 'amount', 'grossAmt', 'taxDetailsReference', 'isClosed']))).join('')
