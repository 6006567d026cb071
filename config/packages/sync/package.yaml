package: sync
version: 3
kind: library
about: The rules that all systems of a customer sync or an item sync share.
changes:
  - version: 3
    note: The functions `extra_values` and `join_fields` serve the extra fields.
  - {version: 2, note: Customers and items can be synced in one integration.}
