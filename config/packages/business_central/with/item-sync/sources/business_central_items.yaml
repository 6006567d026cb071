# The items that have changed in Business Central.

source: business_central_items
title: Business Central's items
owner: {team: integration, escalate: "#integration"}
class: {latency: minutes, criticality: normal, failure_tolerance: 30m}
poll:
  call: business_central.scan_items
  every: 5m
  start: "1999-12-31T00:00:00Z"
  items: result.records
  by: {time: item.changed_at, next: result.next}
  more: result.next != null
  message: item

messages:
  item:
    send:
      - {event: record.seen, to: {process: item, match: body.id}, map: {record: body}}
