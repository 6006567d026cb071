# The customer owes 400.00 EUR of a limit of 1,000.00 EUR, and each order is over 500.00 EUR.

process: credit
roles: {receivables: true}

data:
  credit.wanted: {customer_id: C1, name: Acme, amount: 500 EUR}
  credit.used: {amount: 0 EUR}

answers:
  read: {owed: 400 EUR, limit: 1000 EUR}

cases:
  - name: two orders at once do not use the same room, and the second is released when the customer has paid
    steps:
      - {when: credit.wanted, from: order/shop-1}
      - {when: credit.wanted, from: order/shop-2}
      - when: read.ok
        then: {fields: {judged: [{order: order/shop-1}, {order: order/shop-2, refusal: "500.00 EUR do not fit the credit limit of 1000.00 EUR, of which 900.00 EUR are used"}]}}
      - {run: true, then: {state: resting}}
      - {wait: 15m, then: {calls: [read]}}
      - {when: read.ok, result: {owed: 0 EUR, limit: 1000 EUR}, then: {calls: {answer: {to: order/shop-2}}}}

  - name: an order that is invoiced during a reading counts until the next
    steps:
      - {when: credit.wanted, from: order/shop-1}
      - run: true
      - {when: credit.wanted, from: order/shop-2}
      - {when: credit.used, from: order/shop-1}
      - {when: read.ok, then: {fields: {orders: [{order: order/shop-2, status: held}, {order: order/shop-1, amount: 500 EUR}]}}}

  - name: a limit in another currency is not compared, and without one every order fits
    steps:
      - {when: credit.wanted, from: order/shop-1, data: {amount: 5 USD}}
      - {when: read.ok, then: {fields: {orders: [{status: held}]}}}
      - run: true
      - wait: 15m
      - {when: read.ok, result: {owed: 400 EUR}, then: {fields: {orders: [{status: accepted}]}}}
