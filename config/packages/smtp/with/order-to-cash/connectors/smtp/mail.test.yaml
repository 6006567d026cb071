connector: smtp

cases:
  - name: no customer gets a mail from the example's sender
    operation: write_customer
    input: {to: buyer@example.com, subject: Reminder, text: Please pay.}
    failed: still has the example as the sender

  - name: a mail has its text as it was written
    operation: send
    input: {from: billing@acme.example, to: buyer@example.com, subject: Reminder, text: Bolts & <nuts>}
    calls:
      - request: {body: {from: billing@acme.example, to: buyer@example.com, subject: Reminder, text: Bolts & <nuts>}}
        answer: {body: {}}
    result: {}
