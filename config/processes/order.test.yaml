# Given/when/then for order to cash. `data` and `answers` are what a message brings and a system answers unless a step says
# otherwise. `run: true` answers every effect that waits, again and again, until nothing waits. `wait: 4h` lets time pass.

process: order

data:
  order.confirmed:
    opportunity_id: OPP-1
    account_id: ACC-1
    currency: EUR
    amount: "150.00"
    contact_email: buyer@example.com
    requested_date: "2026-11-30"
    billing: {street: Main Street 1, city: Berlin, postal_code: "10115", country: DE}
    shipping: {street: Dock 4, city: Hamburg, postal_code: "20457", country: DE}
    lines:
      - {sku: SKU-1, quantity: 2, unit_price: "50.00", tax_class: P0000000}
      - {sku: SKU-2, quantity: 1, unit_price: "50.00", tax_class: P0000000}
  customer.ready: {customer: ACC-1, name: ACME, ids: {erp: C-1}}
  shipment.confirmed: {shipment_id: SHP-1, carrier: DHL, tracking_number: T-1}
  order.cancel: {reason: changed their mind}
  invoice.settled: {invoice: INV771, status: paid}

answers:
  check_account: {id: ACC-1, name: ACME, active: true, parent_id: null}
  check_parent: {id: ACC-0, name: ACME Holding, active: true, parent_id: null}
  ask_customer: {verdict: deferred, status: new}
  reserve_stock: {reservation_id: R-1, status: reserved, missing: []}
  release_stock: {}
  calculate_tax: {code: SO-1, total_tax: "28.50"}
  void_tax: {}
  create_sales_order: {lines: [1, 2, 3], id: "901", number: SO901}
  close_sales_order: {}
  report_booked: {}
  report_cancelled: {}
  request_shipment: {}
  recall_shipment: {}
  stop_shipment: {}
  create_invoice: {id: "771", number: INV771, due_date: "2026-12-30", dunning: key}
  open_invoice: {verdict: applied, status: open}
  credit_invoice: {verdict: applied, status: writing_credit}
  report_shipped: {}
  notify_customer: {}
  open_support_context: {id: 35436}
  commit_tax: {}
  escalate_late: {}
# What the entity that was written to answers.
replies: {ask_customer: customer.ready, open_invoice: invoice.settled}

cases:
  - name: a confirmed order is booked, shipped, invoiced and reported back
    steps:
      - when: order.confirmed
        then: {state: account_check, calls: {check_account: {account_id: ACC-1}}}
      - when: check_account.ok
        then: {state: customer, calls: [ask_customer], fields: {account_name: ACME}}
      - {when: ask_customer.ok, then: {state: customer}}
      - when: customer.ready
        then: {state: availability, calls: [reserve_stock], fields: {customer_id: C-1}}
      - when: reserve_stock.ok
        then:
          state: tax
          calls: {calculate_tax: {code: SO-1, lines: [{number: "1", amount: 100.00}, {number: "2", amount: 50.00}]}}
      - when: calculate_tax.ok
        then: {state: booking, calls: {create_sales_order: {external_id: SO-1, total: 178.50}}}
      - when: create_sales_order.ok
        then: {state: fulfilment, calls: [report_booked, request_shipment], reached: [booked]}
      - run: true
        then: {state: fulfilment}
      - when: shipment.confirmed
        then: {state: invoicing, calls: {create_invoice: {external_id: SO-1-INV, total: 178.50}}}
      - when: create_invoice.ok
        then: {state: closing, calls: [report_shipped, notify_customer, open_support_context, commit_tax]}
      - when: report_shipped.ok
      - when: notify_customer.ok
      - when: commit_tax.ok
      - when: open_support_context.ok
        then:
          state: invoiced
          calls: {open_invoice: {to: invoice/INV771, event: invoice.issued, data: {id: "771", ticket: 35436, order: order/SO-1, total: 178.50, due_date: "2026-12-30"}}}
      - {when: open_invoice.ok, then: {state: invoiced, ended: not}}
      - when: invoice.settled
        then: {ended: completed, fields: {invoice_status: paid}, reached: [booked, cash, invoiced, shipped], exceptions: []}

  - name: an account with a parent has its parent checked
    steps:
      - when: order.confirmed
      - when: check_account.ok
        result: {id: ACC-1, name: ACME, active: true, parent_id: ACC-0}
        then: {state: parent_check, calls: {check_parent: {account_id: ACC-0}}}
      - run: true
        then: {state: fulfilment}

  - name: an account that is not active holds the order until it is corrected
    steps:
      - when: order.confirmed
      - when: check_account.ok
        result: {id: ACC-1, name: ACME, active: false, parent_id: null}
        then: {state: account_hold, exceptions: [{class: hold, summary: ACC-1, owner: sales-operations}]}
      - when: retry
        set: {account_id: ACC-2}
        then: {state: account_check, calls: {check_account: {account_id: ACC-2}}, exceptions: []}
      - run: true
        then: {state: fulfilment}

  - name: an account that does not exist holds the order
    steps:
      - when: order.confirmed
      - when: check_account.failed
        detail: no such account
        then: {state: account_hold, exceptions: [{class: hold}]}

  - name: an order goes on when its customer is in sync, and is not moved by being told again
    steps:
      - {when: order.confirmed}
      - when: check_account.ok
        then: {calls: {ask_customer: {to: customer/ACC-1, event: customer.wanted, data: {reason: order SO-1}}}}
      - {when: ask_customer.ok, result: {verdict: deferred, status: changing}, then: {state: customer, calls: []}}
      - {when: customer.ready, from: customer/ACC-1, then: {state: availability, calls: [reserve_stock]}}
      - {when: customer.ready, from: customer/ACC-1, then: {state: availability, verdict: ignored, calls: []}}
      - {run: true, then: {state: fulfilment}}

  - name: an order whose customer does not come in sync is held, asks again, and goes on when it is told
    steps:
      - {when: order.confirmed}
      - {when: check_account.ok}
      - {when: ask_customer.ok}
      - wait: 1h
        then: {state: customer_hold, exceptions: [{class: hold, summary: customer ACC-1, owner: master-data}]}
      - {when: retry, then: {state: customer, calls: [ask_customer], exceptions: []}}
      - {when: ask_customer.ok}
      - {wait: 1h, then: {state: customer_hold}}
      - {when: customer.ready, data: {ids: {}}, then: {state: customer_hold, calls: []}}
      - {when: customer.ready, then: {state: availability, calls: [reserve_stock], exceptions: []}}

  - name: a customer that only the other company's ERP knows holds the order
    steps:
      - {when: order.confirmed}
      - {when: check_account.ok}
      - {when: customer.ready, data: {ids: {s4: "1000001"}}, then: {state: customer_hold, exceptions: [{class: hold}]}}
      - {when: order.cancel}
      - {run: true, then: {state: cancelled, ended: cancelled}}

  - name: an order of a customer with overdue invoices waits until they are paid, or somebody lets it pass
    steps:
      - {when: order.confirmed}
      - {when: check_account.ok}
      - when: customer.ready
        data: {ids: {erp: C-1}, overdue: [INV1, INV2]}
        then: {state: credit_hold, exceptions: [{class: hold, owner: accounts-receivable, summary: "customer ACC-1 has not paid INV1, INV2"}]}
      - {wait: 1d, then: {state: credit_hold, calls: [check_credit, escalate_late]}}
      - {when: customer.ready, data: {overdue: [A, B, C, D, E, F, G, H, I, J, K]}, then: {exceptions: [{class: late}, {summary: "I, J and more"}]}}
      - {decide: Ask again, then: {state: customer}}
      - {when: customer.ready, data: {ids: {erp: C-1}, overdue: [INV2]}}
      - {decide: Deliver it all the same, then: {state: availability, calls: [use_credit, reserve_stock]}}
      - {run: true, then: {state: fulfilment}}

  - name: an order of a customer that does not pay is cancelled
    steps:
      - {when: order.confirmed}
      - {when: check_account.ok}
      - {when: customer.ready, data: {ids: {erp: C-1}, overdue: [INV1]}}
      - {decide: Cancel the order, reason: they do not pay}
      - {when: ask_customer.ok, then: {calls: [free_credit]}}
      - {when: free_credit.ok, then: {ended: cancelled}}

  - name: a customer that is closed, and one that cannot be asked, need a person
    steps:
      - {when: order.confirmed}
      - {when: check_account.ok}
      - {when: ask_customer.ok, result: {verdict: ignored, status: closed}, then: {state: customer_hold}}
      - {when: retry}
      - {when: ask_customer.dead, then: {state: customer_hold, exceptions: [{class: hold}]}}
      - {when: retry, then: {calls: [ask_customer], exceptions: []}}
      - {when: ask_customer.failed, then: {state: customer_hold}}
      - {when: retry}
      - {run: true, then: {state: fulfilment}}

  - name: a missing tax class holds the order, names what is missing, and resumes by itself when it comes
    steps:
      - when: order.confirmed
        data:
          lines:
            - {sku: SKU-1, quantity: 2, unit_price: "50.00", tax_class: P0000000}
            - {sku: SKU-2, quantity: 1, unit_price: "50.00", tax_class: null}
      - run: true
        then:
          state: tax_class_missing
          exceptions: [{class: hold, summary: tax class missing on SKU-2, owner: tax-desk}]
      - when: order.amended
        data: {lines: [{sku: SKU-1, quantity: 2, unit_price: "50.00", tax_class: P0000000}, {sku: SKU-2, quantity: 1, unit_price: "50.00"}]}
        then: {state: tax_class_missing, exceptions: [{class: hold, summary: SKU-2}]}
      - when: order.amended
        data: {lines: [{sku: SKU-1, quantity: 2, unit_price: "50.00", tax_class: P0000000}, {sku: SKU-2, quantity: 1, unit_price: "50.00", tax_class: P1}]}
        then: {state: tax, calls: [calculate_tax], exceptions: []}
      - run: true
        then: {state: fulfilment}

  - name: what the warehouse cannot reserve waits and is tried again
    steps:
      - when: order.confirmed
      - when: check_account.ok
      - when: customer.ready
      - when: reserve_stock.ok
        result: {reservation_id: R-1, status: partial, missing: [SKU-2]}
        then: {state: backorder, exceptions: [{class: hold, owner: supply-planning}]}
      - wait: 4h
        then: {state: availability, calls: [escalate_late, reserve_stock], exceptions: [{class: late}]}
      - run: true
        then: {state: fulfilment, exceptions: []}

  - name: a tax engine that says no holds the order
    steps:
      - when: order.confirmed
      - when: check_account.ok
      - when: customer.ready
      - when: reserve_stock.ok
      - when: calculate_tax.failed
        detail: the address cannot be resolved
        then: {state: tax_hold, exceptions: [{class: hold, owner: tax-desk}]}
      - when: retry
        then: {state: tax, calls: [calculate_tax]}

  - name: a tax engine that is down for too long is a dead letter, and goes on under the same key when it is tried again
    steps:
      - when: order.confirmed
      - when: check_account.ok
      - when: customer.ready
      - when: reserve_stock.ok
      - when: calculate_tax.dead
        then: {state: tax, exceptions: [{class: dead_letter, summary: tax.calculate}]}
      - when: retry
        then: {state: tax, calls: [calculate_tax], exceptions: []}
      - run: true
        then: {state: fulfilment}

  - name: a sales order that the ERP refuses is a failure that a person resolves by hand
    steps:
      - when: order.confirmed
      - when: check_account.ok
      - when: customer.ready
      - when: reserve_stock.ok
      - when: calculate_tax.ok
      - when: create_sales_order.failed
        then: {state: booking, exceptions: [{class: failure}]}
      - when: resolve
        result: {id: "902", number: SO902}
        then: {state: fulfilment, fields: {sales_order_number: SO902}, exceptions: []}

  - name: an order cancelled before anything was done just ends
    key: SO-1
    steps:
      - when: order.confirmed
      - decide: Cancel order
        reason: changed their mind
        confirms: Order SO-1 of ACC-1 over 150.00 EUR net will be cancelled in every system.
        then: {state: cancelled, ended: cancelled, called_off: [check_account]}

  - name: an order cancelled after booking is undone in the reverse order
    steps:
      - when: order.confirmed
      - run: true
        then: {state: fulfilment}
      - when: order.cancel
        then: {state: stopping, calls: [stop_shipment]}
      - when: stop_shipment.ok
        then: {state: cancelling, calls: [recall_shipment]}
      - when: recall_shipment.ok
        then: {calls: [report_cancelled]}
      - when: report_cancelled.ok
        then: {calls: {close_sales_order: {id: "901"}}}
      - when: close_sales_order.ok
        then: {calls: {void_tax: {code: SO-1}}}
      - when: void_tax.ok
        then: {calls: {release_stock: {reservation_id: R-1}}}
      - when: release_stock.ok
      - when: free_credit.ok
        then: {state: cancelled, ended: cancelled}

  - name: a cancellation waits for what is under way, then undoes it too
    steps:
      - when: order.confirmed
      - when: check_account.ok
      - when: ask_customer.ok
      - when: customer.ready
      - when: order.cancel
        then: {state: cancelling, called_off: [reserve_stock], calls: []}
      - when: reserve_stock.ok
        then: {calls: {release_stock: {reservation_id: R-1}}}
      - when: release_stock.ok
      - when: free_credit.ok
        then: {ended: cancelled}

  - name: a step that cannot be undone waits for a person, and the order of undoing is kept
    steps:
      - when: order.confirmed
      - when: check_account.ok
      - when: ask_customer.ok
      - when: customer.ready
      - when: reserve_stock.ok
      - when: calculate_tax.ok
      - when: create_sales_order.ok
      - when: order.cancel
      - when: report_booked.cancelled
      - when: request_shipment.cancelled
        then: {calls: [close_sales_order]}
      - when: close_sales_order.failed
        then: {state: cancelling, calls: [], exceptions: [{class: compensation}]}
      - when: resolve
        result: {}
        then: {calls: [void_tax], exceptions: []}
      - run: true
        then: {ended: cancelled}

  - name: an order that is cancelled while it is being invoiced becomes a return
    steps:
      - when: order.confirmed
      - run: true
      - when: shipment.confirmed
      - when: order.cancel
        then: {state: invoicing, verdict: applied}
      - {run: true, then: {state: returning}}

  - name: an order that is cancelled after it was shipped comes back, and its invoice is credited
    steps:
      - when: order.confirmed
      - run: true
      - when: shipment.confirmed
      - {when: create_invoice.ok}
      - {when: report_shipped.ok}
      - {when: notify_customer.ok}
      - {when: commit_tax.ok}
      - {when: open_support_context.ok, then: {state: invoiced}}
      - when: order.cancel
        then: {state: returning, exceptions: [{class: hold, owner: logistics, summary: changed their mind}]}
      - {decide: The customer keeps them, then: {state: invoiced, exceptions: []}}
      - {when: order.cancel}
      - when: retry
        then: {state: returning}
      - decide: The goods are back
        then: {state: crediting, calls: {credit_invoice: {to: invoice/INV771, event: order.returned}}}
      - {when: invoice.settled, then: {state: crediting}}
      - {when: invoice.settled, data: {status: credited}, then: {state: reporting_return, calls: {report_cancelled: {status: Cancelled}}}}
      - {run: true, then: {ended: cancelled, fields: {invoice_status: credited}}}

  - name: a shipment that is reported before the order is booked waits for its turn
    steps:
      - when: order.confirmed
      - when: shipment.confirmed
        then: {state: account_check, verdict: deferred}
      - run: true
        then: {state: completed, ended: completed}

  - name: an amendment that comes before its order waits for it
    steps:
      - when: order.amended
        data: {shipping: {street: Dock 9, city: Bremen, postal_code: "28195", country: DE}}
        then: {verdict: deferred}
      - when: order.confirmed
        then: {state: account_check, fields: {shipping: {street: Dock 9}}}

  - name: an order that is not booked within four hours is late, and a late order that is booked is not any more
    steps:
      - when: order.confirmed
      - wait: 4h
        then: {missed: [booked], calls: [escalate_late], exceptions: [{class: late, owner: order-management}]}
      - run: true
        then: {state: fulfilment, reached: [booked], exceptions: []}

  - name: an order that is not shipped within three days is late
    steps:
      - when: order.confirmed
      - run: true
      - wait: 3d
        then: {state: fulfilment, missed: [shipped], calls: [escalate_late]}

  # ---- what people decide ----
  - name: the account of an order is corrected in its form, and an order is cancelled only with a reason
    steps:
      - {when: order.confirmed}
      - {when: check_account.failed, then: {state: account_hold}}
      - decide: Save and check again
        set: {account_id: ACC-2}
        then: {state: account_check, calls: {check_account: {account_id: ACC-2}}}
      - {when: check_account.failed}
      - {decide: Cancel the order, then: {state: account_hold, verdict: rejected}}
      - decide: Cancel the order
        reason: nobody knows the customer
        then: {verdict: applied, fields: {cancel_reason: nobody knows the customer}}
      - {run: true, then: {ended: cancelled}}

  - name: a tax class is chosen for the lines that have none, and nothing else can be typed there
    steps:
      - when: order.confirmed
        data:
          lines:
            - {sku: SKU-1, quantity: 2, unit_price: "50.00", tax_class: P0000000}
            - {sku: SKU-2, quantity: 1, unit_price: "50.00"}
      - {run: true, then: {state: tax_class_missing}}
      - decide: Save and continue
        set: {"lines[1].tax_class": Goods}
        then: {state: tax_class_missing, verdict: rejected}
      - decide: Save and continue
        set: {"lines[2].tax_class": NT}
        then: {state: tax_class_missing, verdict: rejected}
      - {decide: Save and continue, then: {state: tax_class_missing, verdict: applied}}
      - decide: Save and continue
        set: {"lines[].tax_class": NT}
        then: {state: tax, fields: {lines: [{sku: SKU-1, tax_class: P0000000}, {sku: SKU-2, tax_class: NT}]}}
      - {when: calculate_tax.failed, then: {state: tax_hold}}
      - decide: Save and try again
        set: {"lines[0].tax_class": NT}
        then: {state: tax, calls: {calculate_tax: {lines: [{tax_code: NT}, {tax_code: NT}]}}}
      - {when: calculate_tax.failed}
      - {decide: Cancel the order, reason: it cannot be taxed, then: {state: cancelling}}
      - {run: true, then: {ended: cancelled}}

  - name: an order without a tax class is cancelled
    steps:
      - {when: order.confirmed, data: {lines: [{sku: SKU-1, quantity: 2, unit_price: "50.00"}]}}
      - {run: true, then: {state: tax_class_missing}}
      - {decide: Cancel the order, reason: a test, then: {state: cancelling, calls: [release_stock]}}
      - {run: true, then: {ended: cancelled}}

  - name: what waits for its customer or for stock is asked for again, or cancelled
    steps:
      - {when: order.confirmed}
      - {when: check_account.ok}
      - {when: ask_customer.failed, then: {state: customer_hold}}
      - {decide: Ask again, then: {state: customer, calls: [ask_customer]}}
      - {when: customer.ready}
      - {when: reserve_stock.ok, result: {reservation_id: R-1, status: partial, missing: [SKU-2]}, then: {state: backorder}}
      - {decide: Reserve again, then: {state: availability, calls: [reserve_stock]}}
      - {when: reserve_stock.ok, result: {reservation_id: R-1, status: partial, missing: [SKU-2]}}
      - {decide: Cancel the order, reason: sold out, then: {state: cancelling}}
      - {run: true, then: {ended: cancelled}}

  - name: an order whose customer does not come is cancelled
    steps:
      - {when: order.confirmed}
      - {when: check_account.ok}
      - {when: ask_customer.failed, then: {state: customer_hold}}
      - {decide: Cancel the order, reason: the customer is gone}
      - {run: true, then: {ended: cancelled}}

  - name: a contract is asked first, and a wrong one is corrected
    steps:
      - {when: order.confirmed, data: {contract: K-0}}
      - {when: check_account.ok, then: {state: contract_check, calls: {ask_contract: {to: contract/K-0, data: {account_id: ACC-1}}}}}
      - {when: ask_contract.failed, then: {exceptions: [{class: hold, owner: deal-desk, summary: it is not known}]}}
      - {decide: Save and check again, set: {contract: K-1}, then: {calls: {ask_contract: {to: contract/K-1}}}}
      - {when: contract.answered, data: {objection: "", mandate: {customer: cus_1}}, then: {state: customer, fields: {mandate: {customer: cus_1}}}}

  - name: a contract that is silent or objects is asked again each day, until somebody cancels
    steps:
      - {when: order.confirmed, data: {contract: K-1}}
      - {when: check_account.ok}
      - {wait: 10m, then: {state: contract_hold}}
      - {wait: 1d, then: {state: contract_check}}
      - {when: contract.answered, data: {objection: it is expired}, then: {state: contract_hold}}
      - {decide: Cancel the order, reason: not renewed}
      - {run: true, then: {ended: cancelled}}

  - name: an order that is cancelled between shipping and its webhook becomes a return, and nothing is undone
    steps:
      - {when: order.confirmed}
      - {run: true}
      - {when: order.cancel}
      - {when: stop_shipment.failed, detail: "locked_out: ask the manager", then: {state: stopping, exceptions: [{class: failure}]}}
      - {when: retry}
      - {when: stop_shipment.failed, detail: "already_shipped: it has left", then: {state: leaving, calls: [], exceptions: []}}
      - {when: shipment.confirmed}
      - {run: true, then: {state: returning}}

  - name: an order over the credit limit is held, also after a late answer, and released when the customer pays
    steps:
      - {when: order.confirmed}
      - {when: check_account.ok, then: {calls: {ask_customer: {data: {amount: 150.00, currency: EUR}}}}}
      - {wait: 1h, then: {state: customer_hold}}
      - {when: customer.ready, data: {excess: 0.01}, then: {state: credit_hold, exceptions: [{summary: would exceed its credit limit by 0.01 EUR}]}}
      - {when: customer.credit_changed, then: {state: credit_hold, calls: [check_credit], exceptions: [{class: hold}]}}
      - {when: customer.ready, data: {excess: 0}, then: {state: availability}}

  - name: an order in yen is rounded to whole yen
    steps:
      - {when: order.confirmed, data: {currency: JPY, amount: "100.5", lines: [{sku: SKU-1, quantity: 3, unit_price: "33.5", tax_class: P0000000}]}}
      - {when: check_account.ok}
      - {when: customer.ready}
      - {when: reserve_stock.ok, then: {calls: {calculate_tax: {lines: [{amount: 101}]}}}}
      - {when: calculate_tax.ok, result: {code: SO-1, total_tax: "10"}, then: {calls: {create_sales_order: {total: 111}}}}

  - name: an order in dinars keeps three decimals
    steps:
      - {when: order.confirmed, data: {currency: KWD, amount: "3.375", lines: [{sku: SKU-1, quantity: 3, unit_price: "1.125", tax_class: P0000000}]}}
      - {when: check_account.ok}
      - {when: customer.ready}
      - {when: reserve_stock.ok, then: {calls: {calculate_tax: {lines: [{amount: 3.375}]}}}}
      - {when: calculate_tax.ok, result: {code: SO-1, total_tax: "0.169"}, then: {calls: {create_sales_order: {total: 3.544}}}}

  - name: an order that a person lets through uses credit until it is cancelled
    steps:
      - {when: order.confirmed}
      - {when: check_account.ok}
      - {when: ask_customer.ok}
      - {when: customer.ready, data: {excess: 1}}
      - {decide: Deliver it all the same, then: {calls: {use_credit: {data: {decided: true, amount: 150}}, reserve_stock: {}}}}
      - {when: order.cancel}
      - {when: reserve_stock.cancelled, then: {calls: {free_credit: {to: customer/ACC-1, data: {decided: true, amount: 0}}}}}

  - name: an order keeps the customer's purchase order number
    steps:
      - {when: order.confirmed, data: {purchase_order: PO-4500017}, then: {state: account_check, fields: {purchase_order: PO-4500017}}}

  - name: tax is on the agreed amount, and a product on two lines has two numbers
    steps:
      - when: order.confirmed
        data:
          amount: "800.00"
          lines: [{sku: SKU-1, quantity: 7, unit_price: "100.00", tax_class: P0000000}, {sku: SKU-1, quantity: 3, unit_price: "100.00", tax_class: P0000000}]
      - {when: check_account.ok}
      - {when: customer.ready}
      - {when: reserve_stock.ok, then: {calls: {calculate_tax: {lines: [{number: "1", amount: 560.00}, {number: "2", amount: 240.00}]}}}}
      - {when: calculate_tax.ok, result: {code: SO-1, total_tax: "152.00"}, then: {calls: {create_sales_order: {total: 952.00}}}}
