# Zuora callouts: a payment is overdue, or has come in. Zuora cannot sign them as `standard-webhooks` does: send them through a relay,
# or write `preset: zuora`.
#
# Words an expression may use: `body` (the JSON as received), `headers` (lower-case names), `message` (id, type), `now`.

source: billing
title: Zuora
owner: {team: billing-operations, escalate: "#billing"}
class: {latency: realtime, criticality: normal, failure_tolerance: 1h}
preset: standard-webhooks
# A node that has no secret for it starts all the same.
optional: true
secrets:
  - {id: current, ref: "env:SYNCLINE_BILLING_SECRET"}
  - {id: previous, ref: "env:SYNCLINE_BILLING_SECRET_OLD", optional: true}
intake: 256 MiB

messages:
  payment.overdue:
    version: "default(body.schema_version, 1)"
    schemas: {"1": billing/payment.overdue.v1.json}
    send:
      - command: subscription.suspend
        to: {process: subscription, key: "body.data.subscriptionNumber"}
        time: "body.timestamp"
        map:
          reason: "'payment overdue'"

  payment.received:
    version: "default(body.schema_version, 1)"
    schemas: {"1": billing/payment.received.v1.json}
    send:
      - command: subscription.resume
        to: {process: subscription, key: "body.data.subscriptionNumber"}
        time: "body.timestamp"
        map:
          reason: "'payment received'"
