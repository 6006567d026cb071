# Unless a step says otherwise, an order adds a sale of 119.00 EUR that was paid by card.

process: summary
roles: {receivables: true}
from: order/shop-1

data:
  summary.add:
    shop: shop
    currency: EUR
    country: DE
    number: 1
    share: {date: 2025-11-24, sales: [{quantity: 1, net: 100, tax: 19, tax_rate: 19}], credits: [], money: [{payment: pi_1, amount: 119 EUR}]}

answers:
  ensure_customer: {id: C1}
  find_documents: {documents: []}
  issue_invoice: {id: 9, number: INV9, customer_id: C1, total: 238 EUR, tax: 38 EUR, open: 238 EUR, cancelled: false, parts: []}
  issue_credit_note: {id: 3, number: CN3, total: 119 EUR, tax: 19 EUR}
  book_payment: {id: 1}
  book_refund: {id: 2}

cases:
  - name: a day is posted an hour after its end, and a late order five minutes after it comes
    key: 2025-11-24-shop-EUR
    steps:
      - when: summary.add
      - when: summary.add
      - {wait: 8h, then: {state: collecting, calls: []}}
      - wait: 1h
      - run: true
        then:
          state: posted
          calls:
            issue_invoice: {reference: summary-2025-11-24-shop-EUR, date: 2025-11-24, order: {total: 238 EUR, lines: [{description: "Sales, DE 19 %", net: 200 EUR}]}}
            book_payment: {reference: summary-2025-11-24-shop-EUR-card, invoice_id: "9", account: clearing, amount: 238 EUR}
      - {wait: 400d, then: {ended: completed}}
      - {when: summary.add, then: {state: collecting}}
      - wait: 5m
      - run: true
        then:
          fields: {total: 357 EUR, booked: 357 EUR}
          calls: {issue_invoice: {reference: summary-2025-11-24-shop-EUR-2, date: 2025-11-24, order: {total: 119 EUR}}, book_payment: {amount: 119 EUR}}

  - name: a day of refunds alone is a credit note, which is paid back
    key: 2025-11-24-shop-EUR
    steps:
      - when: summary.add
        data: {share: {date: 2025-11-24, sales: [], credits: [{quantity: 1, net: 100, tax: 19, tax_rate: 19}], money: [{payment: pi_1, amount: -119 EUR}]}}
      - when: summary.post
      - run: true
        then:
          state: posted
          calls: {find_documents: {}, issue_credit_note: {order: {total: 119 EUR}}, book_refund: {credit_note_id: "3", amount: 119 EUR}}

  - name: a locked period is said, and an order that comes during the posting is not lost
    key: 2025-11-24-shop-EUR
    steps:
      - when: summary.add
      - when: summary.post
      - when: ensure_customer.ok
      - when: summary.add
      - {when: issue_invoice.failed, detail: the period is closed, then: {state: refused, exceptions: [{summary: the period is closed}]}}
      - {decide: Try again, then: {calls: {issue_invoice: {order: {total: 119 EUR}}}}}
      - {run: true, then: {state: collecting, fields: {total: 238 EUR, booked: 119 EUR}}}
