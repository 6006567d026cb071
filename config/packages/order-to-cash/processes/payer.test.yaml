process: payer

cases:
  - name: a payer is remembered until a payment of theirs is unapplied
    steps:
      - {when: payer.recall, from: payment/L1, then: {verdict: ignored}}
      - {when: payer.taught, data: {customer: a}}
      - {when: payer.taught, data: {customer: a}}
      - {when: payer.recall, from: payment/L2, then: {calls: {answer: {to: payment/L2, data: {customers: [a]}}}}}
      - run: true
      - {when: payer.forget, then: {ended: completed}}
      - {when: payer.taught, data: {customer: b}, then: {fields: {customers: [b]}}}
