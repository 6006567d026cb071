package: customer-sync
version: 2
kind: processes
about: Keeps each customer the same in all of its systems, in both directions.
needs: [sync]
changes:
  - {version: 2, note: "Together with order to cash, an order is booked for the customer that the sync keeps."}
