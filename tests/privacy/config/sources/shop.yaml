source: shop
owner: {team: sales, escalate: "#sales"}
verify: {scheme: bearer}
secrets: [{id: current, ref: "env:SHOP_SECRET"}]
retry_span: 1d
retention: 7d
format: {kind: json, blobs: [passport]}
identify: {each: "json:/events", id: "json:/id", type: "json:/type"}
messages:
  customer:
    send:
      - event: customer.changed
        to: {process: customer, key: body.key}
        map: {name: body.name, email: body.email, address: body.address, passport?: body.passport, rank?: body.rank}
  order:
    send:
      - event: order.placed
        to: {process: order, key: body.key}
        map: {customer: body.key, name: body.name, email: body.email, address: body.address, total: "dec('19.90')"}
