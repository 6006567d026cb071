process: customer

# It stands for any system, so that one which joins later breaks no test.
subscribers:
  erp:
    operation: save_customer
    with: {name: customer.name, phone: "default(customer.phone, null)"}
    id: result.id

data:
  customer.changed: {name: ACME, email: ap@acme.example}

answers:
  sync_brake: {}
  sync_erp: {id: "7"}

cases:
  - name: a customer stays until somebody closes it
    key: C-1
    steps:
      - {when: customer.changed, then: {state: changing, fields: {name: ACME, email: ap@acme.example}}}
      - {run: true, then: {state: ready, fields: {ids: {erp: "7"}}}}
      - {when: customer.changed, data: {name: ACME Ltd}, then: {fields: {name: ACME Ltd, email: ap@acme.example}}}
      - {run: true}
      - {when: customer.close, then: {state: closed, ended: completed}}

  - name: null clears a field, and a field that is not mentioned stays
    steps:
      - {when: customer.changed, data: {phone: "+49 40 1"}}
      - {run: true}
      - {when: customer.changed, then: {calls: [], fields: {phone: "+49 40 1"}}}
      - {when: customer.changed, data: {phone: null}, then: {calls: [sync_brake]}}
      - {when: sync_brake.ok, then: {calls: {sync_erp: {phone: null}}}}

  - name: an order that asks for the ERP's id gets it once the ERP has the customer
    steps:
      - when: customer.changed
      - {when: customer.lookup, data: {asker: order/shop-1, record: "3", system: erp}, then: {verdict: deferred}}
      - {when: sync_erp.ok, then: {calls: {answer_lookup: {to: order/shop-1, data: {record: "3", id: "7"}}}}}
