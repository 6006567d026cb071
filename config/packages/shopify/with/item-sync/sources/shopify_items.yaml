# The items that have changed in Shopify.

source: shopify_items
title: Shopify's items
owner: {team: integration, escalate: "#integration"}
class: {latency: minutes, criticality: normal, failure_tolerance: 30m}
poll:
  call: shopify.scan_items
  every: 15m
  start: "1999-12-31T00:00:00Z"
  items: result.records
  by: {time: item.changed_at, next: result.next}
  more: result.next != null
  pages: 1000
  message: item

messages:
  item:
    send:
      - {event: record.seen, to: {process: item, match: body.id}, map: {record: body}}
