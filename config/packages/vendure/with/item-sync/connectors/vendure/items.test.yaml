connector: vendure

cases:
  - name: a price is sent in cents
    operation: change_item
    input: {id: "31", sku: MUG, name: Mug, price: 19.99}
    calls:
      - {step: found.found, answer: {body: {data: {productVariants: {items: [{id: "31", languageCode: en}]}}}}}
      - step: written
        request: {body: {variables: {input: {id: "31", price: 1999}}}}
        answer: {body: {data: {done: [{id: "31"}]}}}
    result: {id: "31"}

  - name: an item without a price does not become free
    operation: change_item
    input: {id: "31", sku: MUG, name: Mug}
    calls:
      - {step: found.found, answer: {body: {data: {productVariants: {items: [{id: "31", languageCode: en}]}}}}}
    failed: the item would be free in the shop
