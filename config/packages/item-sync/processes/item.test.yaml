process: item

# It stands for any system, so that one which joins later breaks no test.
subscribers:
  shop:
    operation: save_item
    with: {sku: item.sku, name: item.name, price: "default(item.price, null)"}
    id: result.id

data:
  item.changed: {sku: BOLT-1, name: Bolt, price: 1.25}

answers:
  sync_brake: {}
  sync_shop: {id: "7"}

cases:
  - name: an item stays until somebody closes it
    steps:
      - {when: item.changed, then: {state: changing}}
      - {run: true, then: {state: ready, fields: {ids: {shop: "7"}}}}
      - {when: item.changed, data: {price: 1.30}, then: {calls: [sync_brake]}}
      - {when: sync_brake.ok, then: {calls: {sync_shop: {price: 1.30}}}}
      - {run: true}
      - {when: item.close, then: {state: closed, ended: completed}}
