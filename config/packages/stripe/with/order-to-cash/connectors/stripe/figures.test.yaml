connector: stripe

cases:
  - name: lines that are newer than the balance are not asked for, and a page without payouts goes on
    operation: read_figures
    input: {from: "2025-11-01", until: "2025-11-30", zone: UTC}
    calls:
      - step: balance
        answer:
          headers: {date: "Mon, 24 Nov 2025 15:00:00 GMT"}
          body: {available: [{amount: 1000, currency: eur}], pending: [{amount: 250, currency: eur}]}
      - step: page
        request: {query: {created: {gte: "1761955200", lte: "1763996400"}}}
        answer:
          body:
            has_more: true
            data:
              - {id: txn_1, type: adjustment, reporting_category: dispute, created: 1763000000, amount: -5000, fee: 2000, currency: eur,
                 source: {id: du_1, charge: ch_1, payment_intent: pi_1}}
    result:
      balances: [12.50 EUR]
      provider_lines: [{id: txn_1, kind: refund, amount: -50.00 EUR, fee: 20.00 EUR, references: [du_1, pi_1, ch_1]}]
      next: {after: txn_1}

  - name: a payout after the period is a line, but its own lines are not listed
    operation: read_figures
    input: {from: "2025-10-01", until: "2025-10-31", zone: UTC, cursor: {read_at: 1763996400, after: txn_2, payouts: []}}
    calls:
      - answer:
          body:
            has_more: false
            data:
              - {id: txn_1, type: payout, reporting_category: payout, created: 1763000000, amount: -5000, fee: 0, currency: eur,
                 source: {id: po_1, reconciliation_status: completed}}
    result: {provider_lines: [{id: po_1, kind: payout, amount: -50.00 EUR}], next: null, balances: null}
