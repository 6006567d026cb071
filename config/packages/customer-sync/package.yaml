package: customer-sync
version: 3
kind: processes
about: Keeps each customer the same in all of its systems, in both directions.
needs: [sync]
extra:
  customer: Your own fields of a customer, which each system reads and writes with its hooks `customer_extra` and `customer_values`.
changes:
  - version: 3
    note: It takes extra fields. `lint` checks the members of each system's copy, and `connectors verify` has a test kit.
  - {version: 2, note: "Together with order to cash, an order is booked for the customer that the sync keeps."}
  - version: 2
    note: >-
      An address has all its lines and changes as a whole. Odoo and Tryton also sync a delivery address and contacts, and Odoo's invoice address
      is the one that travels. Name and postal code alone link nobody.
