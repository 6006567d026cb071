# The items that have changed in Stripe. They come as events, the newest first.

source: stripe_items
title: Stripe's items
owner: {team: integration, escalate: "#integration"}
class: {latency: minutes, criticality: normal, failure_tolerance: 30m}
poll:
  call: stripe.poll_items
  every: 1m
  start: "1999-12-31T00:00:00Z"
  items: result.events
  by: {time: item.record.changed_at, next: result.next}
  more: result.next != null
  message: item

messages:
  item:
    send:
      - {event: record.seen, to: {process: item, match: body.record.id}, when: "!body.deleted", map: {record: body.record}}
