package: coupa
version: 1
kind: system
about: Suppliers and approved invoices in Coupa.
fills: [sourcing]

changes:
  - version: 1
    note: The first version.
