package: zuora
version: 2
kind: system
about: The subscriptions, invoices, payments and credit memos of Zuora Billing.
fills: [billing]

changes:
  - version: 2
    note: It declares the system's answers, so `lint` finds misspelt members.
  - version: 1
    note: The first version.
