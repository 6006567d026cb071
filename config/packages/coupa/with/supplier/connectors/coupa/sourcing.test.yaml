connector: coupa

cases:
  - name: a payment is reported with its day
    operation: report_payment
    input: {id: "5", paid_on: "2027-01-31"}
    calls:
      - request: {method: PUT, path: /api/invoices/5, body: {paid: true, payment-date: "2027-01-31"}}
        answer: {body: {id: 5}}
    result: {}
