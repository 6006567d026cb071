package: mollie
version: 2
kind: system
about: Customers, payments and refunds of Mollie.
copy_only: [subscribes]

changes:
  - version: 2
    note: It can be used twice, under different names.
