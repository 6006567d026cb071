# The items that have changed in Odoo. It stamps a change with the time at which its transaction began, hence the overlap.

source: odoo_items
title: Odoo's items
owner: {team: integration, escalate: "#integration"}
class: {latency: minutes, criticality: normal, failure_tolerance: 30m}
poll:
  call: odoo.scan_items
  every: 1m
  start: "1999-12-31T00:00:00Z"
  items: result.records
  by: {time: item.changed_at, next: result.next, overlap: 30m}
  more: result.next != null
  message: item

messages:
  item:
    send:
      - {event: record.seen, to: {process: item, match: body.id}, map: {record: body}}
