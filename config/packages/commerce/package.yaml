package: commerce
version: 3
kind: library
about: The shapes of orders and invoices, and the rules that order to cash shares with shops and ERPs.
changes:
  - {version: 3, note: It has the functions that the ERPs' packages share.}
  - version: 3
    note: A shipment can have a time, and a report keeps its goods under the shop's own SKUs.
  - {version: 2, note: Orders and their lines can have extra fields.}
