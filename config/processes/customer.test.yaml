# What a customer does, given what happens to it. `subscribers` stand here and not only in config/connectors, so that a system that
# joins later breaks no test.

process: customer
from: crm

subscribers:
  erp:
    when: "default(customer.legal_entity, 'us') == 'us'"
    operation: upsert_customer
    with: {name: customer.name, email: "default(customer.email, '')"}
    id: result.id
  crm:
    when: "default(customer.ids.erp, '') != ''"
    operation: update_account
    with: {erp_number: customer.ids.erp, credit_limit: "default(customer.credit_limit, null)"}
    required: false
  shop:
    when: "default(customer.ids.shop, '') != ''"
    operation: upsert_customer
    with: {name: customer.name, email: "default(customer.email, '')", terms: "default(customer.payment_terms, '')"}

data:
  customer.changed: {revision: 1, name: Acme, email: a@acme.example}
  customer.owes: {invoice: INV1, open: 600.00, currency: EUR, overdue: false, escalated: false}
  case.escalated: {ticket: "7", subject: Nothing works, at: "2025-11-24T10:00:00Z"}
  case.resolved: {ticket: "7", at: "2025-11-24T11:00:00Z"}

answers:
  read_account: {id: ACC-1, name: Acme, active: true, parent_id: null}
  sync_erp: {id: C-17}
  sync_crm: {}
  sync_shop: {}

cases:
  - name: a new customer goes to whoever wants it, and is ready when it is everywhere it must be
    steps:
      - when: customer.changed
        then:
          state: changing
          calls: {sync_erp: {name: Acme, email: a@acme.example, id: null}}
          systems: {erp: pending, crm: not_told, shop: not_told}
      - when: sync_erp.ok
        then:
          state: ready
          fields: {ids: {erp: C-17}}
          calls: {sync_crm: {erp_number: C-17, credit_limit: null}}
          systems: {erp: in_sync, crm: pending}
      - {run: true, then: {state: ready, systems: {crm: in_sync}}}

  - name: only who looks at what has changed is told, and nobody is told twice
    steps:
      - {when: customer.changed}
      - {run: true, then: {state: ready}}
      - {when: customer.changed, data: {revision: 2, phone: "1"}, then: {state: ready, calls: [], fields: {phone: "1"}}}
      - {when: customer.changed, data: {revision: 3, name: Acme}, then: {state: ready, calls: []}}
      - when: customer.changed
        data: {revision: 4, email: b@acme.example}
        then: {state: changing, calls: {sync_erp: {email: b@acme.example, id: C-17}}}
      - {run: true, then: {state: ready}}
      - {when: customer.changed, from: erp, data: {revision: 1, name: null, email: null, credit_limit: "500.00"}, then: {state: ready, calls: {sync_crm: {credit_limit: 500}}, written_by: {credit_limit: erp}}}

  - name: what changes during a call follows it, once and newest, and never an older state after a newer one
    steps:
      - {when: customer.changed, then: {calls: [sync_erp]}}
      - {when: customer.changed, data: {revision: 2, name: Acme Two}, then: {state: changing, calls: []}}
      - {when: customer.changed, data: {revision: 4, name: Acme Four}, then: {calls: []}}
      - {when: customer.changed, data: {revision: 3, name: Acme Three}, then: {verdict: ignored, calls: []}}
      - {when: sync_erp.ok, then: {state: changing, calls: {sync_erp: {name: Acme Four, id: C-17}, sync_crm: {}}, systems: {erp: pending}}}
      - {run: true, then: {state: ready}}

  - name: a change there and back again during a call needs no other
    steps:
      - {when: customer.changed}
      - {when: customer.changed, data: {revision: 2, name: Other}}
      - {when: customer.changed, data: {revision: 3, name: Acme}}
      - {when: sync_erp.ok, then: {state: ready, calls: [sync_crm], systems: {erp: in_sync}}}

  - name: a system that says no holds the customer up, and a person has it told again
    steps:
      - {when: customer.changed}
      - when: sync_erp.failed
        detail: the name is too long
        then: {state: changing, systems: {erp: failed}, exceptions: [{class: failure, summary: the name is too long}]}
      - {when: customer.wanted, then: {verdict: deferred, state: changing}}
      - {when: retry, then: {calls: {sync_erp: {name: Acme}}, systems: {erp: pending}, exceptions: []}}
      - {when: sync_erp.ok, then: {state: ready}}

  - name: a change mends what a system would not take
    steps:
      - {when: customer.changed}
      - {when: sync_erp.failed, then: {exceptions: [{class: failure}]}}
      - {when: customer.changed, data: {revision: 2, name: A}, then: {calls: {sync_erp: {name: A}}, exceptions: []}}
      - {when: sync_erp.dead, detail: no answer for a day, then: {exceptions: [{class: dead_letter}]}}
      - {when: retry, set: {name: B}, then: {calls: {sync_erp: {name: B}}, exceptions: [], written_by: {name: operator}}}
      - {when: sync_erp.ok, then: {state: ready, systems: {erp: in_sync}}}

  - name: a person who has seen to it says what the system would have answered
    steps:
      - {when: customer.changed}
      - {when: sync_erp.dead}
      - {when: resolve, result: {id: C-99}, then: {state: ready, fields: {ids: {erp: C-99}}, systems: {erp: in_sync}, exceptions: []}}

  - name: nobody closes it as long as the system lacks what it must have
    steps:
      - {when: customer.changed}
      - {when: sync_erp.failed}
      - {when: resolve, then: {verdict: rejected, state: changing, systems: {erp: failed}, exceptions: [{class: failure}]}}
      - {when: resolve, result: {}, then: {state: ready, systems: {erp: in_sync}, exceptions: []}}
      - {when: customer.changed, data: {revision: 2, name: B}, then: {calls: [sync_erp]}}

  - name: the shop proposes, a person takes it, and everybody else is told
    steps:
      - {when: customer.changed}
      - {run: true, then: {state: ready}}
      - when: customer.changed
        from: shop
        data: {revision: 1, name: Acme, email: new@acme.example, ids: {shop: S-1}}
        then:
          state: changing
          fields: {email: a@acme.example, ids: {shop: S-1}}
          calls: {sync_shop: {email: a@acme.example, id: S-1}}
          exceptions: [{class: conflict, summary: "`shop` says that email is"}]
      - {when: sync_shop.ok, then: {state: ready}}
      - when: retry
        then: {state: changing, fields: {email: new@acme.example}, calls: {sync_erp: {email: new@acme.example}, sync_shop: {email: new@acme.example}}}
      - {run: true, then: {state: ready, systems: {erp: in_sync, shop: in_sync}}}

  - name: the owner's value stays, and the shop is told it again
    steps:
      - {when: customer.changed, data: {ids: {shop: S-1}}}
      - {run: true, then: {state: ready, systems: {shop: in_sync}}}
      - {when: customer.changed, from: shop, data: {revision: 1, name: Acme, email: x@y}, then: {state: ready, calls: [], exceptions: [{class: conflict}]}}
      - {when: resolve, then: {state: changing, calls: {sync_shop: {email: a@acme.example}}, exceptions: []}}
      - {run: true, then: {state: ready}}

  - name: what a system has said itself it is not told
    steps:
      - {when: customer.changed, from: shop, data: {ids: {shop: S-1}}}
      - {run: true, then: {state: ready, written_by: {email: shop}}}
      - {when: customer.changed, from: shop, data: {revision: 2, email: c@acme.example}, then: {calls: {sync_erp: {email: c@acme.example}}, systems: {shop: in_sync}}}

  - name: the shop may not set what the ERP owns
    steps:
      - {when: customer.changed}
      - {when: customer.changed, from: shop, data: {revision: 1, credit_limit: "9999"}, then: {verdict: rejected, fields: {credit_limit: null}}}

  - name: one that is wanted before anybody told of it is read from the CRM
    key: ACC-1
    steps:
      - {when: customer.wanted, then: {state: new, verdict: deferred, calls: []}}
      - {wait: 2s, then: {state: reading, calls: [read_account]}}
      - when: read_account.ok
        result:
          {id: ACC-1, name: Acme, active: true, parent_id: null, email: a@acme.example, phone: "1", legal_entity: us,
           billing: {city: Kiel}, shipping: {city: Bonn}}
        then:
          state: changing
          calls: {sync_erp: {name: Acme, email: a@acme.example}}
          fields: {phone: "1", legal_entity: us, billing: {city: Kiel}, shipping: {city: Bonn}}
          written_by: {name: crm, email: crm}
      - {when: sync_erp.ok, then: {state: ready}}

  - name: who waits for it is told when it is in sync, each of them, and at once when it is already
    steps:
      - {when: customer.wanted, from: order/SO-1, then: {state: new, verdict: deferred}}
      - {when: customer.wanted, from: order/SO-2, then: {verdict: deferred}}
      - {when: customer.changed, then: {state: changing, calls: [sync_erp]}}
      - when: sync_erp.ok
        then:
          state: ready
          calls: [answer, answer, sync_crm]
      - {run: true, then: {state: ready}}
      - when: customer.wanted
        from: shop_order/D-1
        then: {state: ready, calls: {answer: {to: shop_order/D-1, event: customer.ready}}}
      - {when: answer.failed, then: {exceptions: [{class: failure}]}}
      - {when: customer.wanted, from: portal, then: {state: ready, calls: []}}

  - name: one that the CRM does not know is held, and goes on when the CRM tells of it
    steps:
      - {when: customer.wanted}
      - {wait: 2s}
      - {when: read_account.failed, then: {state: missing, exceptions: [{class: hold, owner: sales-operations}]}}
      - {when: retry, then: {state: reading}}
      - {when: read_account.ok, result: {name: Acme, active: false, parent_id: null}, then: {state: missing}}
      - {when: customer.changed, then: {state: reading, calls: [read_account, sync_erp]}}
      - {run: true, then: {state: ready}}

  - name: all that is told of one that is missing is kept
    steps:
      - {when: customer.wanted}
      - {wait: 2s}
      - {when: read_account.failed}
      - when: customer.changed
        data: {phone: "1", billing: {city: Kiel}, shipping: {city: Bonn}, parent: ACC-0}
        then:
          state: reading
          fields: {phone: "1", billing: {city: Kiel}, shipping: {city: Bonn}, parent: ACC-0}

  - name: what is told while it is read is read after it, for the answer on its way may be older
    steps:
      - {when: customer.wanted}
      - {wait: 2s, then: {state: reading, calls: [read_account]}}
      - {when: customer.changed, data: {name: Acme Two, phone: "1"}, then: {state: reading, fields: {name: Acme Two, phone: "1"}}}
      - {when: read_account.ok, then: {state: reading, calls: [read_account]}}
      - {when: read_account.ok, result: {id: ACC-1, name: Acme Two, active: true, parent_id: null}, then: {state: changing, fields: {name: Acme Two}}}
      - {run: true, then: {state: ready}}

  - name: one that is told of in the moment in which it is not found is looked for again
    steps:
      - {when: customer.wanted}
      - {wait: 2s}
      - {when: customer.changed}
      - {when: read_account.failed, then: {state: reading, calls: [read_account], exceptions: []}}
      - {run: true, then: {state: ready}}

  - name: the CRM cannot be asked
    steps:
      - {when: customer.wanted}
      - {wait: 2s}
      - {when: read_account.dead, then: {state: missing}}

  - name: one that only the other company knows is in sync without our ERP
    steps:
      - {when: customer.changed, data: {legal_entity: de}, then: {state: ready, calls: []}}

  - name: a closed customer is told no more
    steps:
      - {when: customer.changed}
      - {run: true}
      - {when: customer.close, then: {ended: completed}}

  - name: one that the CRM does not know is looked up again, or closed
    steps:
      - {when: customer.wanted}
      - {wait: 2s}
      - {when: read_account.failed, then: {state: missing}}
      - {decide: Look it up again, then: {state: reading, calls: [read_account]}}
      - {when: read_account.failed}
      - {decide: Close it, then: {ended: completed}}

  - name: whoever asks for a customer is told which invoices are overdue
    steps:
      - {when: customer.changed}
      - {run: true, then: {state: ready}}
      - {when: customer.owes, from: invoice/INV1, data: {invoice: INV1, overdue: true}, then: {state: ready, calls: []}}
      - {when: customer.owes, from: invoice/INV2, data: {invoice: INV2, overdue: true}}
      - {when: customer.owes, from: invoice/INV1, data: {invoice: INV1, overdue: true}, then: {fields: {overdue: [INV2, INV1]}}}
      - {when: customer.owes, from: invoice/INV2, data: {invoice: INV2, overdue: false}}
      - {when: customer.wanted, from: order/SO-1, then: {calls: {answer: {data: {overdue: [INV1]}}}}}

  - name: an order over the credit limit asks again when the customer pays, or gets another limit
    steps:
      - {when: customer.changed}
      - {when: customer.changed, from: erp, data: {credit_limit: "1000"}}
      - {run: true}
      - {when: customer.owes, from: invoice/INV1}
      - {when: customer.wanted, from: order/SO-2, data: {amount: 400.00, currency: EUR}, then: {calls: {answer: {data: {excess: 0}}}}}
      - {when: customer.wanted, from: order/SO-2, data: {amount: 400.01, currency: EUR}, then: {calls: {answer: {data: {excess: 0.01}}}}}
      - {when: customer.owes, from: invoice/INV2, data: {invoice: INV2}, then: {calls: []}}
      - {when: customer.owes, from: invoice/INV1, data: {open: 0}, then: {calls: {release_orders: {to: order/SO-2}}, fields: {held_orders: []}}}
      - {when: customer.wanted, from: order/SO-2, data: {amount: 400.01, currency: EUR}}
      - {when: customer.changed, from: erp, data: {revision: 2, credit_limit: "2000"}, then: {calls: [release_orders, sync_crm]}}

  - name: a credit limit that the ERP removes holds no order, and one that it does not mention stays
    steps:
      - {when: customer.changed}
      - {when: customer.changed, from: erp, data: {credit_limit: "100"}}
      - {run: true}
      - {when: customer.wanted, from: order/SO-1, data: {amount: 400, currency: EUR}}
      - {when: customer.changed, from: erp, data: {revision: 2}, then: {calls: [], fields: {credit_limit: 100}}}
      - {when: customer.changed, from: erp, data: {revision: 3, credit_limit: null}, then: {calls: [release_orders, sync_crm], fields: {credit_limit: null}}}

  - name: an escalated case holds the reminders of old and new invoices until the last case is resolved, and the owner is told
    steps:
      - {when: customer.changed}
      - {run: true}
      - {when: customer.owes, from: invoice/INV1}
      - {when: case.escalated, from: support, then: {calls: {hold_dunning: {to: invoice/INV1, data: {escalated: true}}, read_owner: {}}}}
      - {when: read_owner.ok, result: {owner: olga@example.com}, then: {calls: {tell_owner: {to: olga@example.com, subject: A case of Acme is escalated}}}}
      - {when: customer.owes, from: invoice/INV2, data: {invoice: INV2}, then: {calls: {hold_dunning: {to: invoice/INV2}}}}
      - {when: customer.owes, from: invoice/INV2, data: {invoice: INV2, open: 0}}
      - {when: case.escalated, from: support, data: {ticket: "8"}}
      - {when: read_owner.ok, result: {}, then: {calls: {tell_owner: {to: "#sales-ops"}}}}
      - {when: case.resolved, from: support, then: {calls: []}}
      - {when: case.resolved, from: support, data: {ticket: "8"}, then: {calls: {hold_dunning: {to: invoice/INV1, data: {escalated: false}}}}}

  - name: invoices learn of an escalation one after the other, also after one that fails
    steps:
      - {when: customer.changed}
      - {run: true}
      - {when: customer.owes, from: invoice/INV1}
      - {when: customer.owes, from: invoice/INV2, data: {invoice: INV2}}
      - {when: customer.owes, from: invoice/INV3, data: {invoice: INV3}}
      - {when: case.escalated, from: support, then: {calls: [hold_dunning, read_owner], fields: {untold: [INV2, INV3]}}}
      - {when: hold_dunning.ok, then: {calls: {hold_dunning: {to: invoice/INV2, data: {escalated: true}}}}}
      - {when: read_owner.ok, result: {}}
      - {when: tell_owner.ok, result: {}}
      - {when: hold_dunning.failed, then: {calls: {hold_dunning: {to: invoice/INV3}}, exceptions: [{class: failure}]}}
      - {when: hold_dunning.ok, then: {calls: []}}
      - {when: case.resolved, from: support, then: {calls: {hold_dunning: {to: invoice/INV1}}}}
      - {when: hold_dunning.ok, then: {calls: {hold_dunning: {to: invoice/INV2, data: {escalated: false}}}}}

  - name: held orders ask again one after the other, and none twice for two payments in a row
    steps:
      - {when: customer.changed}
      - {run: true}
      - {when: customer.owes, from: invoice/INV1, data: {overdue: true}}
      - {when: customer.wanted, from: order/SO-1, data: {amount: 5, currency: EUR}}
      - {when: customer.wanted, from: order/SO-2, data: {amount: 5, currency: EUR}}
      - {when: customer.wanted, from: order/SO-3, data: {amount: 5, currency: EUR}}
      - {run: true}
      - {when: customer.owes, from: invoice/INV1, data: {open: 300, overdue: true}, then: {calls: {release_orders: {to: order/SO-1}}}}
      - {when: customer.owes, from: invoice/INV1, data: {open: 0}, then: {calls: [], fields: {to_release: [order/SO-2, order/SO-3]}}}
      - {when: release_orders.ok, then: {calls: {release_orders: {to: order/SO-2}}}}
      - {when: release_orders.failed, then: {calls: {release_orders: {to: order/SO-3}}, exceptions: []}}
      - {when: release_orders.ok, then: {calls: []}}

  - name: an escalation that arrives after its resolution holds nothing
    steps:
      - {when: case.resolved, from: support}
      - {when: case.escalated, from: support, then: {calls: [], fields: {escalated: false}}}

  - name: an order counts towards the credit limit once, until it is cancelled or its invoice counts
    steps:
      - {when: customer.changed}
      - {when: customer.changed, from: erp, data: {credit_limit: "1000"}}
      - {run: true}
      - {when: customer.wanted, from: order/SO-1, data: {amount: 600, currency: EUR}, then: {calls: {answer: {data: {excess: 0}}}}}
      - {when: customer.wanted, from: order/SO-1, data: {amount: 600, currency: EUR}, then: {calls: {answer: {data: {excess: 0}}}}}
      - {when: customer.wanted, from: order/SO-2, data: {amount: 500, currency: EUR}, then: {calls: {answer: {data: {excess: 100}}}}}
      - {when: customer.wanted, from: order/SO-1, data: {decided: true, amount: 0, currency: EUR}, then: {calls: {release_orders: {to: order/SO-2}}}}
      - {when: customer.wanted, from: order/SO-2, data: {amount: 500, currency: EUR}, then: {calls: {answer: {data: {excess: 0}}}}}
      - {when: customer.owes, from: invoice/INV1, data: {order: order/SO-2, open: 595}}
      - {when: customer.wanted, from: order/SO-3, data: {amount: 500, currency: EUR}, then: {calls: {answer: {data: {excess: 95}}}}}
      - {when: customer.wanted, from: order/SO-3, data: {decided: true, amount: 500, currency: EUR}, then: {calls: []}}
      - {when: customer.wanted, from: order/SO-4, data: {amount: 5, currency: EUR}, then: {calls: {answer: {data: {excess: 100}}}}}

  - name: a phone number that the CRM has cleared is cleared, and one that it does not mention stays
    steps:
      - {when: customer.changed, data: {phone: "+49 40 1"}}
      - {when: customer.changed, data: {revision: 2}, then: {fields: {phone: "+49 40 1"}}}
      - {when: customer.changed, data: {revision: 3, phone: null}, then: {fields: {phone: null}}}
