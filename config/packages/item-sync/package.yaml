package: item-sync
version: 2
kind: processes
about: Keeps each item the same in all of its systems, in both directions.
needs: [sync]
changes:
  - {version: 2, note: "Together with order to cash, an order waits for the items that the sync has not yet brought to the ERP."}
  - {version: 2, note: "Tax rate, type and unit travel between Odoo and Tryton, and WooCommerce's variations are items."}
