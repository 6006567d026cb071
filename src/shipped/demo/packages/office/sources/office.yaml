# The webhooks of the simulated sourcing system. Only a source may report a supplier's bank account.

source: office
title: Simulated sourcing
owner: {team: procurement, escalate: "#procurement"}
class: {latency: minutes, failure_tolerance: 1h}
preset: standard-webhooks
secrets:
  - {id: current, ref: "env:SYNCLINE_OFFICE_SECRET"}
intake: 256 MiB

messages:
  supplier.changed:
    send: [{event: supplier.reported, to: {process: supplier, key: body.id}, map: body.data}]
  bill.approved:
    send: [{event: bill.reported, to: {process: bill, key: body.id}, map: body.data}]
