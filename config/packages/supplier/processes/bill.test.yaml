process: bill
from: supplier/S1
roles: {sourcing: true}

data:
  bill.reported:
    read_at: "2025-11-24T16:00:00Z"
    bill: {supplier: S1, number: INV 42, date: 2025-11-20, total: 25 EUR, order: P1, lines: [{description: Bolts, sku: BOLT, quantity: 25, net: 25 EUR, tax_rate: 0}]}
  bill.turn: {vendor_id: "7", country: DE, name: Acme}

answers:
  read: {bills: [{id: "9", is_ours: true, number: INV 42, date: 2025-11-20, total: 25 EUR, is_open: true, cancelled: false}]}
  book: {id: "9"}
  read_purchase: {lines: [{sku: BOLT, ordered: 25, received: 25, price: 1, billed: 25, billed_net: 25}]}
  set_off_credit: {}

cases:
  - name: a bill that fits is released, and its payment is reported
    key: B1
    steps:
      - when: bill.reported
      - when: bill.turn
      - when: read.ok
        result: {bills: [{id: "8", is_ours: false, number: INV 41, date: 2025-10-20, total: 25 EUR, is_open: false, cancelled: false}]}
        then: {calls: {book: {reference: "syncline-bill:B1", vendor_id: "7"}}}
      - {run: true, then: {state: open, fields: {held: false}}}
      - wait: 6h
      - when: read.ok
        result: {bills: [{id: "9", is_ours: true, number: INV 42, date: 2025-11-20, total: 25 EUR, is_open: false, cancelled: false, paid_on: 2025-11-24}]}
        then: {state: paid, calls: {report_payment: {id: B1, paid_on: 2025-11-24}}}

  - name: another spelling of a booked number waits, and may be taken over
    steps:
      - when: bill.reported
      - when: bill.turn
      - when: read.ok
        result: {bills: [{id: "8", is_ours: false, number: inv-0042, date: 2025-10-20, total: 25 EUR, is_open: true, cancelled: false}]}
        then: {state: duplicate, calls: [end_turn]}
      - {decide: Somebody has booked it, then: {calls: {read: {id: "8"}}}}

  - name: goods that were sent back hold it until their credit note is set off
    steps:
      - when: bill.reported
      - when: bill.turn
      - when: read.ok
      - when: read.ok
      - when: read_purchase.ok
        result: {lines: [{sku: BOLT, ordered: 25, received: 20, price: 1, billed: 25, billed_net: 25}]}
        then: {state: mismatch, calls: {tell_payee: {data: {held: true}}}}
      - {when: bill.credited, from: bill/B2, data: {id: "10", vendor_id: "7", number: G-1, is_held: false}}
      - when: read.ok
      - when: read_purchase.ok
        result: {lines: [{sku: BOLT, ordered: 25, received: 20, price: 1, billed: 20, billed_net: 20}]}
        then: {calls: {set_off_credit: {bill_id: "9", note_id: "10"}}}
      - {run: true, then: {state: open, fields: {held: false}}}

  - name: a price above the order's is accepted by a person
    steps:
      - when: bill.reported
      - when: bill.turn
      - when: read.ok
      - when: read.ok
      - {when: read_purchase.ok, result: {lines: [{sku: BOLT, ordered: 25, price: 0.99, billed: 25, billed_net: 25}]}, then: {state: mismatch}}
      - {decide: Accept it, data: {reason: Agreed}}
      - when: read.ok
      - {when: read_purchase.ok, result: {lines: [{sku: BOLT, ordered: 25, price: 0.99, billed: 25, billed_net: 25}]}, then: {state: open}}

  - name: a bill of an unknown supplier is a question after an hour
    steps:
      - when: bill.reported
      - {wait: 1h, then: {state: without_vendor}}
      - {when: bill.turn, then: {state: searching}}

  - name: a change that keeps the total blocks it, and does not end the comparison with its order
    steps:
      - when: bill.reported
      - when: bill.turn
      - run: true
      - when: bill.reported
        data:
          read_at: "2025-11-24T16:01:00Z"
          bill: {supplier: S1, number: INV 42, date: 2025-11-20, total: 25 EUR, lines: [{description: Bolts, account: "4210", quantity: 1, net: 25 EUR, tax_rate: 0}]}
      - {when: read.ok, then: {calls: {read_purchase: {number: P1}}}}
      - {run: true, then: {state: mismatch, exceptions: [{summary: "has changed since it was booked: order, lines"}]}}

  - name: a credit note that cannot be set off, or that changes, blocks its bill
    steps:
      - when: bill.reported
      - when: bill.turn
      - run: true
      - {when: bill.credited, from: bill/B2, data: {id: "10", vendor_id: "7", number: G-1, is_held: false}}
      - when: read.ok
      - when: read_purchase.ok
      - {when: set_off_credit.failed, then: {state: refused, calls: {tell_payee: {data: {held: true}}}}}
      - decide: Try again
      - {run: true, then: {state: open, fields: {held: false}}}
      - {when: bill.credited, from: bill/B2, data: {id: "10", vendor_id: "7", number: G-1, is_held: true}}
      - {run: true, then: {state: mismatch, fields: {held: true}}}
