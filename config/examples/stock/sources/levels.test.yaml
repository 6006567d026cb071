# What changes of the table become. `syncline test config/examples/stock` runs it.

source: levels

cases:
  - name: a level changes
    headers: {message-id: "0/1A2B3C8:0:1", type: stock}
    body: {table: stock, action: update, old: null, new: {sku: BOLT-8, quantity: 7.500, minimum: 10.000}, unchanged: []}
    then:
      - {event: stock.counted, to: stock/BOLT-8, data: {quantity: 7.500, minimum: 10.000}}
  - name: a deleted row has only its key, and leaves no stock
    headers: {message-id: "0/1A2B4D0:0:2", type: stock}
    body: {table: stock, action: delete, old: {sku: BOLT-8}, new: null, unchanged: []}
    then:
      - {event: stock.counted, to: stock/BOLT-8, data: {quantity: 0, minimum: 0}}
  - name: a change of another table is kept for a person
    headers: {message-id: "0/1A2B5E0:0:3", type: prices}
    body: {table: prices, action: insert, old: null, new: {sku: BOLT-8}, unchanged: []}
    quarantined: prices
