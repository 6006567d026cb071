package: mollie
version: 2
kind: system
about: Customers, payments and refunds of Mollie, and its check of an account's holder.
fills: [bank_check]
copy_only: [subscribes]

changes:
  - version: 2
    note: It can be used twice, under different names.
  - version: 2
    note: It checks the holders of bank accounts for the package `supplier`.
