package: netsuite
version: 3
kind: system
about: Sales orders, invoices, payments, customers, items, suppliers and bills in NetSuite.
fills: [receivables, sales_orders, payables]

hooks:
  sales_order_values:
    about: Further fields of a new sales order, by their names in the REST record service.
    with: order-to-cash
    takes: {order: order}
    returns: map
    default: "{}"
  invoice_values:
    about: Further fields of a new invoice.
    with: order-to-cash
    takes: {order: order}
    returns: map
    default: "{}"
  line_values:
    about: Further fields of a sales order's line, or of an invoice's line if there is no sales order.
    with: order-to-cash
    takes: {line: line, order: order}
    returns: map
    default: "{}"

changes:
  - version: 3
    note: >-
      An address that is corrected after the invoice reaches the sales order.
  - version: 3
    note: >-
      The rows `disputes` and `exchange` of its table name the accounts for open chargebacks and for exchange differences.
  - version: 3
    fixes: money
    note: >-
      It follows the rules that all ERPs share. Two firms of one name are kept apart by their postal codes and tax ids, as are a buyer and
      their firm with one email address. After a restore, a payment or a credit memo is found by its reference. A payment above what is open
      of its invoice is refused.
  - version: 3
    note: The advice of `connectors check` says what the account needs, instead of naming a file of the package.
  - version: 2
    fixes: money
    note: >-
      A document that has Syncline's reference but another customer is refused. Before, an order of a second shop with the same number
      could take over that customer's sales order and invoice.
  - version: 2
    note: >-
      Hooks add values to sales orders, invoices and their lines. With several companies, each sees only the customers and invoices of its
      subsidiary.
  - version: 2
    note: >-
      The table of taxes has the column `supply`. Replace its rows with the country `*`, which book foreign tax, reverse charge and exports
      as sales at home.
  - version: 2
    note: It keeps the vendors and bills of the package `supplier`.
