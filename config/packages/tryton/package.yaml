package: tryton
version: 3
kind: system
about: Sales, invoices, payments, customers, items, suppliers and bills in Tryton 8.2.
fills: [receivables, sales_orders, payables, revenue]

settings:
  customer_categories:
    about: The names of the categories whose parties are customers. If it is empty, all parties are, including suppliers.
    with: customer-sync
    type: [text]
    default: []
  item_category:
    about: The name of the accounting category of new products whose tax rate is not known.
    with: item-sync
    type: text
    default: ""
  item_categories:
    about: The names of the accounting categories that items get, where several have a tax of one rate.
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
    about: The internal names of further fields of a party, which the hook `customer_extra` can then read.
    with: customer-sync
    type: [text]
    default: []
  item_fields:
    about: The internal names of further fields of a product, which the hook `item_extra` can then read.
    with: item-sync
    type: [text]
    default: []

hooks:
  sales_order_values:
    about: Further fields of a new sale (sale.sale), by their internal names.
    with: order-to-cash
    takes: {order: order}
    returns: map
    default: "{}"
  invoice_values:
    about: Further fields of an invoice (account.invoice). A retry writes them again, so they must not create related records.
    with: order-to-cash
    takes: {order: order}
    returns: map
    default: "{}"
  line_values:
    about: Further fields of a sale's line, or of an invoice's line if there is no sale.
    with: order-to-cash
    takes: {line: line, order: order}
    returns: map
    default: "{}"
  customer_extra:
    about: The extra fields of a customer. `raw` is the party.
    with: customer-sync
    takes: {raw: map}
    returns: customer_extra
    default: "{}"
  customer_values:
    about: Further fields of the party (party.party), made from the extra fields. Null clears one.
    with: customer-sync
    takes: {extra: customer_extra}
    returns: map
    default: "{}"
  item_extra:
    about: The extra fields of an item. `raw` is the variant's product.
    with: item-sync
    takes: {raw: map}
    returns: item_extra
    default: "{}"
  item_values:
    about: Further fields of the product (product.template), made from the extra fields. Null clears one.
    with: item-sync
    takes: {extra: item_extra}
    returns: map
    default: "{}"

changes:
  - version: 3
    fixes: money
    note: A credit of an amount was spread over the revenue accounts as if the invoice had no earlier credit note.
  - version: 3
    note: A sale's return is no longer taken for a clerk's sales order.
  - version: 3
    fixes: money
    note: >-
      If an invoice with a negative line on another revenue account was credited in full, that account kept its amount, and the others got
      too little back. A credit note in a foreign currency left revenue in later months if its rate differed from its invoice's.
  - version: 3
    note: An order's page links to its sales order and its invoice.
  - version: 3
    note: "`connectors check` compares our fields with Tryton's models, and plans the orders of new customers."
  - version: 3
    note: It declares the system's answers, so `lint` finds misspelt members.
  - version: 3
    note: Hooks read and write the extra fields of customers and items.
  - version: 3
    note: >-
      It books returned transfers, and gives open shipments and a sale's invoice a corrected address. It defers credits that name no product.
      The tie-out finds revenue on a wrong account, and compares deferred revenue. With `subscription`, `connectors check` asks for
      `gift_card_account`.
  - version: 3
    note: >-
      The rows `disputes_account` and `exchange_account` of its table name the accounts for open chargebacks and for exchange differences. It
      takes a write-off back with a further invoice.
  - version: 3
    fixes: money
    note: >-
      It follows the bookkeeping rules that all ERPs share. A party with another tax id is another customer. A person is asked about a
      payment above what is open, about a payment that is booked again after it was reversed, and about several documents with one
      reference. Before, the rest of such a payment went to the customer's account, and a reversed payment paid its invoice again.
  - version: 2
    fixes: money
    note: >-
      A document that has Syncline's reference but another customer is refused. Before, an order of a second shop with the same number
      could take over that customer's sales order and invoice.
  - version: 2
    note: Hooks add values to sales, invoices and their lines. It can be used twice, also for two companies of one database.
  - version: 2
    note: >-
      The table of taxes has the column `supply`. Replace its rows with the country `*`, which book foreign tax, reverse charge and exports
      as sales at home. Existing documents are taken over, a locked period is refused, and credit notes and returns name their goods.
  - version: 2
    note: It books daily summaries, and reads deliveries, stock and credit limits.
  - version: 2
    note: It keeps the vendors and bills of the package `supplier`, and defers the revenue of `subscription`.
  - version: 2
    note: >-
      An invoice that Tryton would date later, and so convert at another rate, waits for a person. So does an order whose tax its
      customer's tax rule would replace.
