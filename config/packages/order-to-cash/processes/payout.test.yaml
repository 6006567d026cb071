process: payout
roles: {payments: true, receivables: true}

data:
  payout.paid: {amount: 970.50 EUR, date: "2025-11-24"}
  payout.received: {amount: 970.50 EUR, date: "2025-11-26"}
  payout.failed: {reason: the account is closed}

answers:
  sum_lines: {gross: 1000 EUR, fees: 29.50 EUR, other: 0 EUR}
  book_payout: {id: 1}

cases:
  - name: a payout is booked once, with the fees of all its pages and on the bank's day
    key: po_1
    steps:
      - {when: payout.paid, then: {state: expected, calls: []}}
      - {when: payout.received, then: {calls: {sum_lines: {id: po_1, currency: EUR, after: null}}}}
      - {when: payout.received, then: {verdict: rejected}}
      - {when: sum_lines.ok, result: {gross: 600 EUR, fees: 17.70 EUR, other: 0 EUR, next: txn_9}, then: {calls: {sum_lines: {after: txn_9}}}}
      - when: sum_lines.ok
        result: {gross: 400 EUR, fees: 11.80 EUR, other: 0 EUR}
        then: {calls: {book_payout: {reference: po_1, date: "2025-11-26", amount: 970.50 EUR, fees: 29.50 EUR}}}
      - {run: true, then: {state: matched}}
      - {when: payout.failed, then: {exceptions: [{summary: had no effect}]}}

  - name: a payout with converted payments is booked, and then asks for their exchange difference
    key: po_1
    steps:
      - when: payout.received
      - {when: sum_lines.ok, result: {gross: 600 EUR, fees: 17.70 EUR, other: 0 EUR, converted: 90 EUR, next: txn_9}}
      - {when: sum_lines.ok, result: {gross: 400 EUR, fees: 11.80 EUR, other: 0 EUR, converted: 8 EUR}}
      - {when: book_payout.ok, then: {exceptions: [{summary: has 98.00 EUR that the provider has converted}]}}
      - {when: payout.adjust, data: {booked: 100}, then: {calls: {book_difference: {reference: po_1-X, amount: 2 EUR, account: exchange}}}}
      - {when: book_difference.failed, detail: tables/erp.csv has no exchange, then: {exceptions: [{summary: has no exchange}]}}
      - {when: payout.adjust, data: {booked: 97.5}, then: {calls: {book_difference: {amount: -0.50 EUR}}}}
      - {when: book_difference.ok, result: {id: 2}, then: {state: matched, exceptions: []}}

  - name: the bank may be first
    steps:
      - when: payout.received
      - {when: payout.paid, then: {verdict: ignored}}
      - {run: true, then: {state: matched, calls: [book_payout]}}

  - name: lines that are a cent off are not booked, and are added up anew
    steps:
      - when: payout.received
      - {when: sum_lines.ok, result: {gross: 1000 EUR, fees: 29.49 EUR, other: 0 EUR}, then: {calls: [], exceptions: [{summary: 29.49 EUR of fees}]}}
      - decide: Read it again
      - {run: true, then: {calls: {book_payout: {fees: 29.50 EUR}}}}

  - name: a refused payout is held, also after a write, and can be booked on another day
    steps:
      - when: payout.received
      - when: sum_lines.ok
      - {when: book_payout.dead, result: {refused: the period is closed}, then: {state: unbooked, exceptions: [{summary: the period is closed}]}}
      - decide: Read it again
      - when: sum_lines.ok
      - {when: book_payout.failed, detail: "step `posted`: still closed", then: {exceptions: [{summary: "not booked: still closed"}]}}
      - {decide: Read it again, set: {date: "2025-12-01"}}
      - {run: true, then: {state: matched, calls: {book_payout: {date: "2025-12-01"}}}}

  - name: a reserve is left to a person
    steps:
      - when: payout.received
      - {when: sum_lines.ok, result: {gross: 1100 EUR, fees: 29.50 EUR, other: -100 EUR}, then: {state: unbooked}}
      - {decide: It is booked by hand, reason: reserve, then: {ended: completed, calls: []}}

  - name: so is a payout that the ERP's connector cannot book
    roles: {receivables.book_payout: false}
    steps:
      - when: payout.received
      - {run: true, then: {exceptions: [{summary: the fees are 29.50 EUR}]}}

  - name: and one whose fees the provider does not tell
    roles: {payments.sum_payout: false}
    steps:
      - {when: payout.received, then: {exceptions: [{summary: its fees are not known}]}}

  - name: a payout that no statement has is asked about after a week
    steps:
      - when: payout.paid
      - {wait: 7d, then: {state: missing}}
      - {decide: Keep waiting, then: {exceptions: []}}
      - wait: 7d
      - {decide: It is booked by hand, reason: other bank, then: {ended: completed}}

  - name: a payout that has failed takes no late report and no line of a statement
    steps:
      - {when: payout.failed, then: {exceptions: [{summary: the account is closed}]}}
      - {when: payout.paid, then: {verdict: ignored}}
      - {when: payout.received, then: {verdict: rejected}}
      - {decide: It is dealt with, reason: new account, then: {ended: cancelled}}

  - name: a shop states the fees itself, and what else its payout has is left to a person
    steps:
      - {when: payout.confirm, data: {date: "2025-11-26"}, then: {verdict: ignored}}
      - {when: payout.paid, data: {provider: shopify_payments, fees: 29.50 EUR, other: -50 EUR}}
      - {when: payout.confirm, data: {date: "2025-11-26"}, then: {calls: [], exceptions: [{summary: -50.00 EUR of others}]}}
      - decide: Book it with its fees; the others are booked by hand
        reason: a reserve
        then: {calls: {book_payout: {date: "2025-11-26", amount: 970.50 EUR, fees: 29.50 EUR, provider: shopify_payments}}}

  - name: a payout whose line a person has had booked already is not booked again
    steps:
      - {when: payout.paid, data: {provider: mollie, fees: 29.50 EUR}}
      - {when: payout.confirm, data: {date: "2025-11-26", is_booked: true}, then: {calls: [], ended: completed}}
