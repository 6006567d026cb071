process: settlement_line
roles: {receivables: true}
answers: {move_disputed: {id: "7"}}

cases:
  - name: a fee without a payout is passed on
    steps:
      - when: settlement.listed
        data: {provider: paypal, number: A, kind: charge, code: "", date: 2027-01-04, amount: 50 EUR, fee: 1.60 EUR, references: [A]}
        then: {calls: {pass_fee: {to: provider_fees/paypal-EUR-2027-01, data: {amount: 1.60 EUR}}}}
      - {run: true, then: {state: listed}}

  - name: a payout books the fees of its lines
    steps:
      - when: settlement.listed
        data: {provider: mollie, number: "", kind: fee, code: "", date: 2027-01-04, amount: -2 EUR, fee: 0 EUR, references: [], payout: p}
        then: {state: listed, calls: {}}

  - name: a line of an unknown kind waits until a person says what it is
    steps:
      - when: settlement.listed
        data: {provider: adyen, number: "", kind: unknown, code: Tax, date: 2027-01-04, amount: -2 EUR, fee: 0 EUR, references: [], payout: p}
        then: {state: unexplained}
      - {when: settlement.is_fee, then: {calls: {pass_fee: {data: {amount: 2 EUR}}}}}
      - {run: true, then: {state: listed, fields: {kind: fee, payout: null}}}

  - name: the money of a chargeback is on the account for disputes until it is lost
    key: mollie-1
    steps:
      - when: settlement.listed
        data: {provider: mollie, number: chb_1, kind: chargeback, code: "", date: 2027-01-04, amount: -50 EUR, fee: 0 EUR, references: [], payout: p}
      - {decide: Book it as disputed, then: {calls: {move_disputed: {reference: mollie-1, amount: 50 EUR, account: disputes, provider: mollie}}}}
      - {when: move_disputed.failed, then: {exceptions: [{summary: has refused its booking}]}}
      - decide: Book it as disputed
      - {run: true, then: {state: disputed, exceptions: []}}
      - {when: settlement.is_lost, data: {date: 2027-02-01}, then: {calls: {move_disputed: {reference: mollie-1-L, date: 2027-02-01, amount: -50 EUR}}}}
      - {run: true, then: {state: listed}}
