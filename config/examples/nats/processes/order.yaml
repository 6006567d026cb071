# An order that comes from a stream of NATS. The shop gets each new status by a message.

process: order
version: 1
title: Orders
owner: {team: order-desk, escalate: "#order-desk"}
initial: new

fields: {customer: text, total: number, tracking: text}

messages:
  order.placed: {is: event, starts: true, out_of_turn: ignore}
  order.shipped: {is: event}

effects:
  accept:
    call: nats.report_status
    with: {order: entity.key, status: "'accepted'"}
    failure: exception
  report_shipment:
    call: nats.report_status
    with: {order: entity.key, status: "'shipped'"}
    failure: exception

states:
  new:
    on:
      order.placed: {set: {customer: data.customer, total: data.total}, to: accepted}
  accepted:
    call: [accept]
    waits_for: [order.shipped]
    on:
      order.shipped: {set: {tracking: data.tracking}, to: shipped}
  shipped:
    call: [report_shipment]
    on:
      report_shipment.ok: {to: done}
  done: {end: completed}
