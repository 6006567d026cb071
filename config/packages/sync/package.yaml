package: sync
version: 2
kind: library
about: The rules that all systems of a customer sync or an item sync share.
changes:
  - {version: 2, note: Customers and items can be synced in one integration.}
