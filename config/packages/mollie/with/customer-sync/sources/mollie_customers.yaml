# The customers of Mollie. They have no time of change, so one counts as changed if its content is new on that day. A change back to a
# value of the same day is seen on the next.

source: mollie_customers
title: Mollie's customers
owner: {team: integration, escalate: "#integration"}
class: {latency: minutes, criticality: normal, failure_tolerance: 1h}
poll:
  call: mollie.scan_customers
  every: 15m
  start: "1999-12-31T00:00:00Z"
  items: "result.records.map(record, {'record': record, 'day': result.day})"
  by: {next: result.next}
  more: result.next != null
  pages: 1000
  message: customer

messages:
  customer:
    send:
      - {event: record.seen, to: {process: customer, match: body.record.id}, map: {record: body.record}}
