process: order_us
roles: {sales_orders_us: true, receivables_us.find_documents: false, receivables_us.find_customer: false}

data:
  order.reported:
    changed_at: "2025-11-24T10:00:00Z"
    shipped: false
    order: {number: 1, date: 2025-11-24, customer: {id: "7", name: Ada}, total: 100 USD,
            lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 100 USD, net: 100 USD}]}
  debtor.found: {id: C1}
  customer.lookup: {record: "7", id: C1}

answers: {book_order: {id: 7, number: SO7}, cancel_order: {}}
replies: {ask_debtor: debtor.found}

cases:
  - name: a large order waits for its release, which holds until it is edited
    key: shop-1
    steps:
      - when: order.reported
        data: {order: {number: 1, date: 2025-11-24, customer: {id: "7", name: Ada}, total: 2000 USD,
                       lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 2000 USD, net: 2000 USD}]}}
        then: {state: held, calls: [], exceptions: [{summary: Large order}]}
      - {decide: Release it, reason: known customer}
      - {run: true, then: {state: awaiting_shipment, calls: {book_order: {reference: us-shop-1}}, exceptions: []}}
      - when: order.reported
        data: {order: {number: 1, date: 2025-11-24, customer: {id: "7", name: Ada}, total: 2000 USD, extra: {cost_centre: K-7},
                       lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 2000 USD, net: 2000 USD}]}}
        then: {state: awaiting_shipment, calls: []}
      - when: order.reported
        data: {order: {number: 1, date: 2025-11-24, customer: {id: "7", name: Ada}, total: 3000 USD,
                       lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 3000 USD, net: 3000 USD}]}}
        then: {calls: [cancel_order]}
      - {run: true, then: {state: held, calls: []}}
      - when: order.reported
        data: {order: {number: 1, date: 2025-11-24, customer: {id: "7", name: Ada}, total: 3000 USD,
                       lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 3000 USD, net: 3000 USD}]}, cancelled: true}
        then: {state: withdrawn, exceptions: []}

  - name: a person cancels an order that is on hold
    key: shop-1
    steps:
      - when: order.reported
        data: {order: {number: 1, date: 2025-11-24, customer: {id: "7", name: Ada}, total: 2000 USD,
                       lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 2000 USD, net: 2000 USD}]}}
      - {decide: Check again, then: {state: held}}
      - {decide: Cancel the order, reason: fraud, then: {state: withdrawn, calls: [], exceptions: []}}

  - name: cancelling a paid order does not release it
    key: shop-1
    steps:
      - when: order.reported
        data: {order: {number: 1, date: 2025-11-24, customer: {id: "7", name: Ada}, total: 2000 USD,
                       lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 2000 USD, net: 2000 USD}]},
               cancelled: true, payments: [{id: pi_1, date: 2025-11-24, amount: 2000 USD}]}
        then: {state: held, calls: [], exceptions: [{summary: but was paid or shipped}]}

  - name: a hook that fails stops the order with an exception
    key: shop-1
    steps:
      - when: order.reported
        data: {order: {number: 1, date: 2025-11-24, customer: {id: "7", name: Ada}, total: 100 EUR,
                       lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 100 EUR, net: 100 EUR}]}}
        then: {calls: [], exceptions: [{class: mapping, summary: hold_order}]}
      - {when: order.reported, data: {changed_at: "2025-11-24T11:00:00Z", cancelled: true}, then: {state: withdrawn}}
      - {when: retry, then: {state: withdrawn, fields: {report: {cancelled: true}}, exceptions: []}}

  - name: an order is left out with its reason, but never once it was booked
    key: shop-1
    steps:
      - when: order.reported
        data: {order: {number: 1, date: 2025-11-24, customer: {id: "7", name: Ada}, total: 100 USD, extra: {cost_centre: test},
                       lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 100 USD, net: 100 USD}]}}
        then: {state: skipped, calls: [], fields: {hook_reason: Test order}}
      - {decide: Check again, then: {state: skipped}}
      - {wait: 400d, then: {state: left_out, missed: []}}
      - {when: order.reported}
      - {run: true, then: {calls: [book_order]}}
      - when: order.reported
        data: {order: {number: 1, date: 2025-11-24, customer: {id: "7", name: Ada}, total: 100 USD, extra: {cost_centre: test},
                       lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 100 USD, net: 100 USD}]}}
        then: {state: awaiting_shipment, calls: []}
      - when: order.reported
        data: {order: {number: 1, date: 2025-11-24, customer: {id: "7", name: Ada}, total: 200 USD, extra: {cost_centre: test},
                       lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 200 USD, net: 200 USD}]}}
      - {run: true, then: {calls: {ask_debtor: {}, book_order: {reference: us-shop-1/2}}}}

  - name: a refused order is tried again with corrected extra fields, under its reference
    key: shop-1
    steps:
      - {when: order.reported}
      - {when: ask_debtor.ok}
      - {when: debtor.found}
      - {when: book_order.failed, detail: no cost centre}
      - when: order.reported
        data: {order: {number: 1, date: 2025-11-24, customer: {id: "7", name: Ada}, total: 100 USD, extra: {},
                       lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 100 USD, net: 100 USD, extra: {}}]}}
        then: {state: refused, calls: []}
      - when: order.reported
        data: {order: {number: 1, date: 2025-11-24, customer: {id: "7", name: Ada}, total: 100 USD, extra: {cost_centre: K-7},
                       lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 100 USD, net: 100 USD, extra: {engraving: A}}]}}
      - {run: true, then: {calls: {book_order: {reference: us-shop-1, order: {extra: {cost_centre: K-7}, lines: [{extra: {engraving: A}}]}}}}}

  - name: the invoice has the day of the company's zone
    key: shop-1
    steps:
      - {when: order.reported}
      - {run: true}
      - {wait: 10h}
      - when: order.reported
        data: {shipped: true, shipped_on: {date: 2025-11-25, at: "2025-11-25T02:00:00Z"}}
        then: {calls: {issue_invoice: {date: 2025-11-24}}}

  - name: an order waits for the customer and the item that the syncs bring
    key: vendure-1
    steps:
      - {when: order.reported, then: {calls: {ask_customer_sync: {to: "xref/vendure:customer:7", data: {data: {asker: order_us/vendure-1, system: xero}}}}}}
      - {run: true}
      - {when: customer.lookup, data: {record: "8"}, then: {verdict: ignored}}
      - {wait: 1h, then: {state: asking}}
      - {when: customer.lookup, then: {calls: {ask_debtor: {data: {known_id: C1}}}, exceptions: []}}
      - {when: debtor.found}
      - {when: book_order.failed, detail: there is no product MUG, then: {state: waiting, exceptions: []}}
      - {wait: 1m, then: {calls: {book_order: {reference: us-vendure-1}}}}
      - {when: book_order.failed, detail: the period is closed, then: {state: refused}}
      - {wait: 30m}
      - {when: retry, then: {state: waiting}}
      - {when: customer.lookup}
      - {when: debtor.found}
      - {when: book_order.failed, detail: there is no product MUG, then: {state: refused}}

  - name: a person books an order whose customer is not synced
    key: vendure-1
    steps:
      - {when: order.reported}
      - {wait: 1h}
      - {decide: Book it without the sync, reason: left out, then: {calls: {ask_debtor: {data: {known_id: null}}}}}

  - name: an order is cancelled while it waits for its customer
    key: vendure-1
    steps:
      - {when: order.reported}
      - {when: order.reported, data: {cancelled: true}, then: {state: withdrawn}}
      - {when: customer.lookup, then: {state: withdrawn, calls: []}}

  - name: a guest is not waited for
    key: vendure-1
    steps:
      - when: order.reported
        data: {order: {number: 1, date: 2025-11-24, customer: {name: Ada}, total: 100 USD,
                       lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 100 USD, net: 100 USD}]}}
        then: {calls: [ask_debtor]}
