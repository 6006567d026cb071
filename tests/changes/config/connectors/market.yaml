connector: market
title: Market
owner: {team: sales, escalate: "#sales"}
base_url: {ref: "env:MARKET_URL", default: "http://127.0.0.1:1"}
auth: {scheme: none}
limits: {concurrency: 4}
timeout: 20s
retry: {base: 100ms, cap: 1s, within: 1h}

operations:
  list_orders:
    method: GET
    path: /changes
    query: {after: "default(input.cursor, 0)"}
    result: {orders: body.rows, next: body.next}
