# The customers that have changed in Stripe. They come as events, the newest first.

source: stripe_customers
title: Stripe's customers
owner: {team: integration, escalate: "#integration"}
class: {latency: minutes, criticality: normal, failure_tolerance: 30m}
poll:
  call: stripe.poll_customers
  every: 1m
  start: "1999-12-31T00:00:00Z"
  items: result.events
  by: {time: item.record.changed_at, next: result.next}
  more: result.next != null
  message: customer

messages:
  customer:
    send:
      - {event: record.seen, to: {process: customer, match: body.record.id}, when: "!body.deleted", map: {record: body.record}}
