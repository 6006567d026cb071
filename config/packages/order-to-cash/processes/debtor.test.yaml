process: debtor
from: order/shop-1

data:
  debtor.wanted: {customer: {name: Ada, email: ada@example.com}, currency: EUR}

answers:
  ensure_customer: {id: C1}

cases:
  - name: orders that ask at the same time share one call, and a later one asks anew
    key: a1
    steps:
      - {when: debtor.wanted, then: {calls: {ensure_customer: {reference: a1, customer: {name: Ada}, currency: EUR}}}}
      - {when: debtor.wanted, from: order/shop-2, then: {calls: []}}
      - {run: true, then: {state: known, calls: [answer, answer], fields: {answered: [order/shop-1, order/shop-2]}}}
      - {when: debtor.wanted, from: order/shop-3, then: {calls: [ensure_customer]}}

  - name: each currency has its own call
    steps:
      - when: debtor.wanted
      - {when: debtor.wanted, from: order/shop-2, data: {currency: USD}}
      - {when: ensure_customer.ok, then: {calls: {answer: {to: order/shop-1, data: {id: C1}}, ensure_customer: {currency: USD}}}}
      - {when: ensure_customer.ok, result: {id: C2}, then: {calls: {answer: {to: order/shop-2, data: {id: C2}}}}}

  - name: many answers are delivered before the ERP is asked again
    steps:
      - when: debtor.wanted
      - {when: debtor.wanted, from: order/shop-2}
      - {when: debtor.wanted, from: order/shop-3, data: {currency: USD}}
      - {when: ensure_customer.ok, then: {state: answering, calls: [answer, answer]}}
      - {when: debtor.wanted, from: order/shop-4, data: {currency: USD}, then: {calls: []}}
      - {run: true, then: {state: known, fields: {answered: [order/shop-3, order/shop-4]}}}

  - name: a refusal goes to its order, and the next one is tried with its own data
    steps:
      - when: debtor.wanted
      - {when: debtor.wanted, from: order/shop-2, data: {customer: {name: Ada Ltd}}}
      - when: ensure_customer.failed
        detail: wrong tax id
        then: {calls: {refuse: {to: order/shop-1, data: {why: wrong tax id}}, ensure_customer: {customer: {name: Ada Ltd}}}, exceptions: []}

  - name: two synced customers with one email address stay apart
    steps:
      - {when: debtor.wanted, data: {known_id: C1}, then: {calls: {ensure_customer: {known_id: C1}}}}
      - {when: debtor.wanted, from: order/shop-2, data: {known_id: C2}}
      - {when: ensure_customer.ok, then: {calls: {answer: {to: order/shop-1}, ensure_customer: {known_id: C2}}}}
