package: stripe
version: 3
kind: system
about: Payments, payment links, refunds, payouts, subscriptions, customers and products of Stripe.
fills: [payments, billing]
copy_only: [subscribes]

hooks:
  customer_extra:
    about: The extra fields of a customer. `raw` is the customer as the API returns it.
    with: customer-sync
    takes: {raw: map}
    returns: customer_extra
    default: "{}"
  customer_values:
    about: Further keys of the customer's `metadata`, made from the extra fields. Null clears one.
    with: customer-sync
    takes: {extra: customer_extra}
    returns: map
    default: "{}"
  item_extra:
    about: The extra fields of an item. `raw` is the product as the API returns it.
    with: item-sync
    takes: {raw: map}
    returns: item_extra
    default: "{}"
  item_values:
    about: Further keys of the product's `metadata`, made from the extra fields. Null clears one.
    with: item-sync
    takes: {extra: item_extra}
    returns: map
    default: "{}"

changes:
  - version: 3
    note: It declares the system's answers, so `lint` finds misspelt members.
  - version: 3
    note: Hooks read and write the extra fields of customers and items.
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
