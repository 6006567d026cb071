process: supplier_invoice

answers:
  forward: {}

cases:
  - name: an invoice is passed on to the accountants
    key: "4711"
    steps:
      - when: supplier_invoice.received
        data: {supplier: billing@initech.example, subject: Invoice 4711, document: {filename: 4711.pdf}}
        then: {state: forwarding, calls: [forward]}
      - run: true
        then: {state: forwarded, ended: completed}
