connector: mollie

cases:
  - name: a refund is sent with two decimals
    operation: refund_payment
    input: {payment_id: tr_1, reference: refund-1, description: Return, amount: 19.9, currency: EUR}
    calls:
      - request: {path: /v2/payments/tr_1/refunds, body: {amount: {currency: EUR, value: "19.90"}}}
        answer: {status: 201, body: {id: re_1, status: pending, amount: {currency: EUR, value: "19.90"}}}
    result: {id: re_1, status: pending}

  - name: a refund of another amount is noticed
    operation: refund_payment
    input: {payment_id: tr_1, reference: refund-1, description: Return, amount: 500, currency: JPY}
    calls:
      - request: {body: {amount: {currency: JPY, value: "500"}}}
        answer: {status: 201, body: {id: re_1, status: pending, amount: {currency: JPY, value: "5"}}}
    dead: sent 500 JPY, but re_1 has 5 JPY
