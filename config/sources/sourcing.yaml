# The sourcing tool: says that something has happened to a supplier, not what. Whoever wants to know reads the supplier; so nothing that
# comes late or twice does harm, and no bank details travel in a webhook.
#
# Words an expression may use: `body` (the JSON as received), `headers` (lower-case names), `message` (id, type), `now`.

source: sourcing
title: Coupa
owner: {team: procurement, escalate: "#procurement"}
class: {latency: realtime, criticality: normal, failure_tolerance: 4h}
preset: standard-webhooks
optional: true
secrets:
  - {id: current, ref: "env:SYNCLINE_SOURCING_SECRET"}
intake: 256 MiB

messages:
  supplier.approved:
    version: "default(body.schema_version, 1)"
    schemas: {"1": sourcing/supplier.v1.json}
    send:
      - event: supplier.approved
        to: {process: supplier, key: "body.data.number"}
        time: "body.timestamp"
        map: {number: "body.data.number"}

  supplier.changed:
    version: "default(body.schema_version, 1)"
    schemas: {"1": sourcing/supplier.v1.json}
    send:
      - event: supplier.changed
        to: {process: supplier, key: "body.data.number"}
        time: "body.timestamp"
        map: {status: "body.data.status"}
