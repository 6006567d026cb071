package: stripe
version: 2
kind: system
about: Payments, payment links, refunds, payouts, customers and products of Stripe.
fills: [payments]
copy_only: [subscribes]

changes:
  - version: 2
    note: It can be used twice, with two accounts. Order to cash and a sync can use it together.
  - version: 2
    note: >-
      Links switch Managed Payments off, and payments have the day in the company's zone.
  - version: 2
    note: It collects SEPA direct debits.
