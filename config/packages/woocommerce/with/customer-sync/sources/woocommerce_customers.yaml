# The customers that have changed in WooCommerce.

source: woocommerce_customers
title: WooCommerce's customers
owner: {team: integration, escalate: "#integration"}
class: {latency: minutes, criticality: normal, failure_tolerance: 30m}
poll:
  call: woocommerce.scan_customers
  every: 15m
  start: "1999-12-31T00:00:00Z"
  items: result.records
  by: {time: item.changed_at, next: result.next}
  more: result.next != null
  pages: 1000
  message: customer

messages:
  customer:
    send:
      - {event: record.seen, to: {process: customer, match: body.id}, map: {record: body}}
