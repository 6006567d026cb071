package: business_central
version: 2
kind: system
about: Customers and items of Dynamics 365 Business Central.
copy_only: [subscribes]

settings:
  sync_prices:
    about: >-
      Whether prices travel to and from this system. If its prices include tax or are in another currency, turn this off before the first
      sync.
    with: item-sync
    type: bool
    default: true

changes:
  - version: 2
    note: It can be used twice, under different names.
