connector: stripe

cases:
  - name: a refund is sent in cents
    operation: pay_back
    input: {reference: refund-1, payment: pi_1, amount: 19.99 EUR}
    calls:
      - {step: payment, answer: {body: {id: pi_1, currency: eur}}}
      - {step: earlier, answer: {body: {data: [], has_more: false}}}
      - step: created
        request: {path: /v1/refunds, body: {payment_intent: pi_1, amount: "1999", metadata: {reference: refund-1}}}
        answer: {body: {id: re_1, status: succeeded, amount: 1999, currency: eur}}
    result: {id: re_1}

  - name: a refund in yen that exists is not made again
    operation: pay_back
    input: {reference: refund-1, payment: pi_1, amount: 500 JPY}
    calls:
      - {step: payment, answer: {body: {id: pi_1, currency: jpy}}}
      - step: earlier
        answer:
          body: {data: [{id: re_1, status: succeeded, amount: 500, currency: jpy, metadata: {reference: refund-1}}], has_more: false}
    result: {id: re_1}

  - name: nothing is paid back in another currency
    operation: pay_back
    input: {reference: refund-1, payment: pi_1, amount: 19.99 EUR}
    calls:
      - {step: payment, answer: {body: {id: pi_1, currency: usd}}}
    failed: the payment is in USD, not in EUR
