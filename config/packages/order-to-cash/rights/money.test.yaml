cases:
  - name: an operator writes no credit note
    who: {name: ada, role: operator}
    action: decide
    what: invoice.credit
    entity: invoice/INV9
    forbidden_by: invoices, payments and payouts are for finance

  - name: nor reports a refund
    who: {name: ada, role: operator}
    action: send
    what: order.reported
    entity: order/shop-1
    forbidden_by: so is speaking for a shop, whose refunds become credit notes

  - name: finance does
    who: {name: boris, role: operator, groups: [finance]}
    action: decide
    what: invoice.credit
    entity: invoice/INV9
    allowed: true

  - name: and so does an admin
    who: {name: local, role: admin}
    action: decide
    what: invoice.credit
    entity: invoice/INV9
    allowed: true
