process: provider_fees
roles: {receivables: true}
answers: {book: {id: "7"}}

cases:
  - name: the fees of each import become one entry
    key: paypal-EUR-2027-01
    steps:
      - {when: fees.charged, data: {provider: paypal, date: 2027-01-09, amount: 1.60 EUR}}
      - {when: fees.charged, data: {provider: paypal, date: 2027-01-04, amount: 0.40 EUR}}
      - {wait: 10s, then: {calls: {book: {reference: paypal-EUR-2027-01-F1, date: 2027-01-09, amount: 2 EUR, account: fees}}}}
      - {when: fees.charged, data: {provider: paypal, date: 2027-01-12, amount: 0.70 EUR}}
      - {run: true, then: {state: collecting}}
      - {wait: 10s, then: {calls: {book: {reference: paypal-EUR-2027-01-F2, amount: 0.70 EUR}}}}
      - run: true
      - {wait: 10s, then: {ended: completed}}
