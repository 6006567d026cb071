# The items that have changed in Xero. Each poll uses one of the calls that Xero allows a day.

source: xero_items
title: Xero's items
owner: {team: integration, escalate: "#integration"}
class: {latency: minutes, criticality: normal, failure_tolerance: 30m}
poll:
  call: xero.scan_items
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
