connector: vendure

cases:
  - name: an error with status 200 is not read as an empty list
    operation: list_payment_methods
    calls:
      - answer: {body: {data: null, errors: [{message: You are not currently authorized to perform this action, extensions: {code: FORBIDDEN}}]}}
    failed: not currently authorized
