package: odoo
version: 3
kind: system
about: Sales orders, invoices, payments, customers, items, employees, suppliers and bills in Odoo 19.
fills: [receivables, sales_orders, hr, payroll, payables, revenue]
copy_only: [subscribes]

settings:
  company_id:
    about: The id of the company in Odoo. With 0, the key's user must work for only one company.
    type: number
    default: 0
  only_buyers:
    about: Whether the sync leaves out suppliers, and all other contacts who have bought nothing yet.
    with: customer-sync
    type: bool
    default: false
  item_taxes:
    about: The names of the taxes that items get, where Odoo has several sales taxes of one rate and none is the company's default.
    with: item-sync
    type: [text]
    default: []
  sync_taxes:
    about: Whether an item's tax rate travels to and from this system. Turn it off for a company in another country than the others.
    with: item-sync
    type: bool
    default: true
  sync_prices:
    about: >-
      Whether prices travel to and from this system. If its prices include tax or are in another currency, turn this off before the first
      sync.
    with: item-sync
    type: bool
    default: true
  customer_fields:
    about: The internal names of further fields of a contact, which the hook `customer_extra` can then read.
    with: customer-sync
    type: [text]
    default: []
  item_fields:
    about: The internal names of further fields of a variant, which the hook `item_extra` can then read.
    with: item-sync
    type: [text]
    default: []

hooks:
  sales_order_values:
    about: Further fields of a new sales order (sale.order), by their technical names.
    with: order-to-cash
    takes: {order: order}
    returns: map
    default: "{}"
  invoice_values:
    about: Further fields of a new invoice (account.move).
    with: order-to-cash
    takes: {order: order}
    returns: map
    default: "{}"
  line_values:
    about: Further fields of a line. Both sale.order.line and account.move.line get them, so both must have them.
    with: order-to-cash
    takes: {line: line, order: order}
    returns: map
    default: "{}"
  customer_extra:
    about: The extra fields of a customer. `raw` is the contact, with `false` in empty fields.
    with: customer-sync
    takes: {raw: map}
    returns: customer_extra
    default: "{}"
  customer_values:
    about: Further fields of the contact (res.partner), made from the extra fields. Null clears one.
    with: customer-sync
    takes: {extra: customer_extra}
    returns: map
    default: "{}"
  item_extra:
    about: The extra fields of an item. `raw` is the variant, with `false` in empty fields.
    with: item-sync
    takes: {raw: map}
    returns: item_extra
    default: "{}"
  item_values:
    about: Further fields of the variant (product.product), made from the extra fields. Null clears one.
    with: item-sync
    takes: {extra: item_extra}
    returns: map
    default: "{}"

changes:
  - version: 3
    fixes: money
    note: A credit of an amount was spread over the revenue accounts as if the invoice had no earlier credit note.
  - version: 3
    fixes: money
    note: >-
      If an invoice with a negative line on another revenue account was credited in full, that account kept its amount, and the others got
      too little back.
  - version: 3
    note: It can fill the role `revenue` of `subscription`, with journal entries. Nothing is deferred until company.yaml gives it that role.
  - version: 3
    note: An order's page links to its sales order and its invoice, and no longer to the contacts with their ids.
  - version: 3
    note: "`connectors check` compares our fields with Odoo's models, and plans the orders of new customers."
  - version: 3
    note: It declares the system's answers, so `lint` finds misspelt members.
  - version: 3
    note: Hooks read and write the extra fields of customers and items.
  - version: 3
    note: A delivery or a return of an earlier day keeps that day when Odoo's answer is lost. Before, it got the day on which it was booked.
  - version: 3
    note: >-
      A customer who has moved is invoiced at the order's address, and a corrected address reaches open deliveries. Sales orders are no longer
      left to invoice after a credit note, an exchange or a return. It books returned transfers, and the tie-out names revenue on a wrong
      account. With subscriptions, `connectors check` asks for `gift_card_account`.
  - version: 3
    note: >-
      The rows `disputes_account` and `exchange_account` of its table name the accounts for open chargebacks and for exchange differences. It
      takes a write-off back with a further invoice.
  - version: 3
    fixes: money
    note: >-
      A contact with another tax id than the buyer's is no longer taken for its name or email address. Before, two firms of one name could
      share a contact.
  - version: 3
    note: >-
      The bookkeeper of `order-to-cash` chooses customers and compares bookings, so refusals have new words. A payment above what is open of
      its invoice is refused; before, the rest stayed on the customer's account. A cancelled sales order no longer stops another one with
      the same source.
  - version: 2
    fixes: money
    note: >-
      A document that has Syncline's reference but another customer is refused. Before, an order of a second shop with the same number
      could take over that customer's sales order and invoice.
  - version: 2
    note: >-
      Hooks add values to sales orders, invoices and their lines. The setting `company_id` chooses a company of the database. The user of
      the key no longer becomes a follower of the documents that it creates, and Odoo sends no notice of their assignment.
  - version: 2
    note: >-
      The table of taxes has the column `supply`. Replace its rows with the country `*`, which book foreign tax, reverse charge and exports
      as sales at home. Existing documents are taken over, a locked period is refused, and credit notes and returns name their goods.
      An order waits if its customer's fiscal position, also one that Odoo detects, would replace its tax.
  - version: 2
    note: It books daily summaries, and reads deliveries, stock and credit limits.
  - version: 2
    note: It is the HR system or the payroll of the package `employee`, and keeps the vendors and bills of `supplier`.
