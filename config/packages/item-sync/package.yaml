package: item-sync
version: 3
kind: processes
about: Keeps each item the same in all of its systems, in both directions.
needs: [sync]
extra:
  item: Your own fields of an item, which each system reads and writes with its hooks `item_extra` and `item_values`.
changes:
  - version: 3
    note: It takes extra fields. `lint` checks the members of each system's copy, and `connectors verify` has a test kit.
  - {version: 2, note: "Together with order to cash, an order waits for the items that the sync has not yet brought to the ERP."}
  - {version: 2, note: "Tax rate, type and unit travel between Odoo and Tryton, and WooCommerce's variations are items."}
