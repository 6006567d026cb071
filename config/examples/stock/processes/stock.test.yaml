process: stock

data:
  stock.counted: {quantity: 7.5, minimum: 10}

answers:
  reorder: {id: 1}

cases:
  - name: low stock is reordered once
    key: BOLT-8
    steps:
      - when: stock.counted
        then: {state: low, calls: {reorder: {sku: BOLT-8, quantity: 12.5}}}
      - run: true
        then: {fields: {reorder_id: 1}}
      - when: stock.counted
        then: {state: low, calls: []}
