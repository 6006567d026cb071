# The customers that have changed in Odoo. It stamps a change with the time at which its transaction began, hence the overlap.

source: odoo_customers
title: Odoo's customers
owner: {team: integration, escalate: "#integration"}
class: {latency: minutes, criticality: normal, failure_tolerance: 30m}
poll:
  call: odoo.scan_customers
  every: 1m
  start: "1999-12-31T00:00:00Z"
  items: result.records
  by: {time: item.changed_at, next: result.next, overlap: 30m}
  more: result.next != null
  message: customer

messages:
  customer:
    send:
      - {event: record.seen, to: {process: customer, match: body.id}, map: {record: body}}
