package: stripe
version: 3
kind: system
about: Payments, payment links, refunds, payouts, subscriptions, customers and products of Stripe.
fills: [payments, billing]
copy_only: [subscribes]

changes:
  - version: 3
    note: It states the service periods of its invoices, by which the tie-out checks deferred revenue.
  - version: 3
    note: >-
      The events of payments, refunds, disputes and payouts are polled too, so the key must be able to read events. A line whose product has no
      `sku` no longer stops its invoice: see tables/stripe_products.csv.
  - version: 3
    note: The advice of `connectors check` says what the account needs, instead of naming a file of the package.
  - version: 2
    note: It can be used twice, with two accounts. Order to cash and a sync can use it together.
  - version: 2
    note: >-
      Links switch Managed Payments off, and payments have the day in the company's zone.
  - version: 2
    note: It collects SEPA direct debits.
  - version: 2
    note: It is the billing system of the package `subscription`.
