package: customer-sync
version: 2
kind: processes
about: Keeps each customer the same in all of its systems, in both directions.
needs: [sync]
changes:
  - {version: 2, note: "Together with order to cash, an order is booked for the customer that the sync keeps."}
  - version: 2
    note: >-
      An address has all its lines and changes as a whole. Odoo and Tryton also sync a delivery address and contacts, and Odoo's invoice address
      is the one that travels. Name and postal code alone link nobody.
