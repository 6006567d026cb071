package: commerce
version: 3
kind: library
about: The shapes of orders and invoices, and the rules that order to cash shares with shops and ERPs.
changes:
  - version: 3
    note: The types of the tie-out list their words, so `lint` finds misspelt ones.
  - version: 3
    fixes: money
    note: >-
      A row of taxes with a country, the rate 0 and no supply also caught that country's firms with a VAT number. These now need a row with the
      supply `reverse_charge`. A sale without tax to a territory outside the EU's VAT area, such as the Canary Islands, is an export.
  - {version: 3, note: It has the functions that the ERPs' packages share.}
  - version: 3
    note: A shipment can have a time, and a report keeps its goods under the shop's own SKUs.
  - {version: 2, note: Orders and their lines can have extra fields.}
