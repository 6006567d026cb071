# The warehouse, which reports what left it.
#
# Words an expression may use: `body` (the JSON as received), `headers` (lower-case names), `message` (id, type), `now`.

source: warehouse
title: Warehouse
owner: {team: logistics, escalate: "#logistics"}
class: {latency: realtime, criticality: normal, failure_tolerance: 1h}
preset: standard-webhooks
secrets:
  - {id: current, ref: "env:SYNCLINE_WAREHOUSE_SECRET"}
intake: 256 MiB

messages:
  shipment.confirmed:
    version: "default(body.schema_version, 1)"
    schemas: {"1": warehouse/shipment.confirmed.v1.json}
    send:
      - event: shipment.confirmed
        to: {process: order, key: "body.data.order_number"}
        time: "body.timestamp"
        map:
          shipment_id: "body.data.shipment_id"
          carrier: "body.data.carrier"
          tracking_number: "body.data.tracking_number"
