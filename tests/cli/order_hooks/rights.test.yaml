cases:
  - name: a company's own group credits its invoices
    who: {name: ada, role: operator, groups: [finance-us]}
    action: decide
    what: invoice.credit
    entity: invoice_us/INV9
    allowed: true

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
