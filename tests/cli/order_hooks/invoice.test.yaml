process: invoice_us
roles: {payments_us: true, mail_us: true}
from: order_us/shop-1

answers:
  read: {id: 9, number: INV9, customer_id: C1, total: 100 USD, tax: 0 USD, open: 100 USD, cancelled: false, due: 2025-11-24, parts: []}
  create_link: {id: L1, url: "https://pay.example/1"}
  show_link: {}
  ask_for_payment: {}

cases:
  - name: the mails have the hooks' texts, and follow the company's rhythm and zone
    key: INV9
    steps:
      - {when: invoice.issued, data: {id: 9, email: ada@example.com, collect: true}}
      - run: true
        then:
          calls:
            create_link: {reference: us-INV9-LH0T6GMH1V1PZ}
            ask_for_payment: {subject: Rechnung INV9, text: "Bitte zahlen Sie unter https://pay.example/1"}
      - {wait: 60h, then: {state: open}}      # 23:00 in New York
      - wait: 1h
      - {run: true, then: {calls: {ask_for_payment: {subject: 1. Mahnung zu INV9, text: "Offen sind 100.00 USD. https://pay.example/1"}}}}
      - {wait: 13d, then: {calls: []}}
      - wait: 1d
      - {run: true, then: {calls: {ask_for_payment: {subject: 2. Mahnung zu INV9}}}}
      - wait: 14d
      - {run: true, then: {state: unpaid, calls: []}}

  - name: a class has its own waits, and no reminder goes out on a day off
    key: INV9
    steps:
      - {when: invoice.issued, data: {id: 9, email: ada@example.com, collect: false, class: key account}}
      - run: true
      - {wait: 32d, then: {state: open, calls: []}}      # noon of the day off
      - wait: 1d
      - {run: true, then: {calls: {ask_for_payment: {subject: 1. Mahnung zu INV9}}}}
