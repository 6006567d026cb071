view: order-status
version: 1
cases:
  - name: a customer does not see why the ERP has refused an order
    key: "1001"
    state: refused
    fields: {number: "#1001", sales_order: null, shipment_id: null, invoice: null}
    then: {number: "#1001", state: received, shipment: null, open: null}

  - name: the open amount is that of the invoice
    key: "1001"
    state: awaiting_payment
    fields: {number: "#1001", shipped: true, shipped_on: "2026-03-02", shipment_id: W-5, invoice: INV/2026/7}
    related:
      invoice/INV-2026-7: {open: 19.00 EUR}
    then: {state: shipped, shipment: W-5, shipped_on: "2026-03-02", invoice: INV/2026/7, open: 19.00 EUR}

  - name: an order that waits for its refund is cancelled
    key: "1001"
    state: awaiting_refund
    fields: {number: "#1001", called_off: true, invoice: INV/2026/7}
    then: {state: cancelled}
