cases:
  - name: a company's own group credits its invoices
    who: {name: ada, role: operator, groups: [finance-us]}
    action: decide
    what: invoice.credit
    entity: invoice_us/INV9
    record: {erp: {total: {amount: 4999.99, currency: USD}}}
    allowed: true

  - name: from the company's amount on, a second person approves
    who: {name: ada, role: operator, groups: [finance-us]}
    action: decide
    what: invoice.write_off
    entity: invoice_us/INV9
    record: {erp: {total: 5000 USD}}
    second_person_by: two people credit or write off a large invoice

  - name: so does one in a currency without an amount
    who: {name: ada, role: operator, groups: [finance-us]}
    action: decide
    what: invoice.credit
    entity: invoice_us/INV9
    record: {erp: {total: 1 EUR}}
    second_person_by: two people credit or write off a large invoice

  - name: but not those of the other company
    who: {name: ada, role: operator, groups: [finance-us]}
    action: decide
    what: invoice.credit
    entity: invoice/INV9
    forbidden_by: invoices, payments and payouts are for finance

  - name: nor does it speak for the shop of both
    who: {name: ada, role: operator, groups: [finance-us]}
    action: send
    what: order.reported
    entity: order_routing/shop-1
    forbidden_by: speaking for a shop of several companies, and naming an order's company, are for finance
