# The simulated shop's webhooks. Each has all that the shop knows of an order.

source: webshop
title: Simulated shop
owner: {team: commerce, escalate: "#shop"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
preset: standard-webhooks
secrets:
  - {id: current, ref: "env:SYNCLINE_WEBSHOP_SECRET"}
intake: 256 MiB

messages:
  order.changed:
    require:
      an order has a total: has(body.data.order.total)
    send:
      - event: order.reported
        to: {process: order, key: "system_name() + '-' + body.data.order.number"}
        map: body.data
