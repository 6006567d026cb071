# An order that comes from a queue. The warehouse is asked to pick it by a message.

process: order
version: 1
title: Orders
owner: {team: order-desk, escalate: "#order-desk"}
initial: new

fields: {customer: text, total: number}

messages:
  order.placed: {is: event, starts: true, out_of_turn: ignore}

effects:
  pick:
    call: pubsub.request_picking
    with: {order: entity.key}
    failure: exception

states:
  new:
    on:
      order.placed: {set: {customer: data.customer, total: data.total}, to: accepted}
  accepted:
    call: [pick]
    on:
      pick.ok: {to: done}
  done: {end: completed}
