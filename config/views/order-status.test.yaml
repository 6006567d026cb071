view: order-status
version: 1
cases:
  - name: a customer does not see a credit hold
    key: SO-1001
    state: credit_hold
    fields: {amount: 100.00, currency: EUR}
    then: {number: SO-1001, state: received, tracking: null, open: null}

  - name: the open amount is that of the invoice
    key: SO-1001
    state: invoiced
    fields: {sales_order_number: "4711", carrier: DHL, tracking_number: JD0146, invoice_number: INV-7}
    related:
      invoice/INV-7: {total: 119.00, open: 19.00, currency: EUR}
    then: {state: shipped, carrier: DHL, tracking: JD0146, invoice: INV-7, open: 19.00 EUR}

  - name: a booked order that is being undone is cancelled
    key: SO-1001
    state: cancelling
    fields: {sales_order_number: "4711"}
    then: {state: cancelled}
