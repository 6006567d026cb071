connector: woocommerce

cases:
  - name: a refund that the shop declines is final despite its status 500
    operation: refund_order
    input: {id: 727, amount: 19.9, reason: refund-1}
    calls:
      - request: {path: /orders/727/refunds, body: {amount: "19.90", api_refund: true}}
        answer: {status: 500, body: {code: woocommerce_rest_cannot_create_order_refund, message: Invalid refund amount.}}
    failed: Invalid refund amount.

  - name: after a lost answer a refund is found by its reason
    operation: refund_order
    input: {id: 727, amount: 19.9, reason: refund-1}
    probe: true
    calls:
      - request: {method: GET, path: /orders/727/refunds}
        answer: {body: [{id: 731, amount: "5.00", reason: refund-2}, {id: 730, amount: "19.90", reason: refund-1}]}
    result: {id: 730, amount: 19.90}
