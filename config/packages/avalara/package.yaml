package: avalara
version: 2
kind: system
about: Avalara AvaTax computes the tax of orders that arrive without any.
fills: [tax]

changes:
  - version: 2
    note: It can be used twice, under different names.
