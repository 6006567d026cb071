source: erp

cases:
  - name: a changed invoice is read again, under the key of its number
    type: invoice
    body: {id: "9", number: INV/2026/00001, revision: "2"}
    then: [{event: invoice.changed, to: invoice/INV-2026-00001, data: {id: "9"}}]

  - name: one without a number is left out
    type: invoice
    body: {id: "9", number: "", revision: "3"}
    then: []
