process: order
version: 1
title: Orders of <b>the shop</b>
owner: {team: order-desk, escalate: "#order-desk"}
initial: new
outside_close: nothing is booked

fields:
  customer: {type: text, search: true}
  pin: {type: number, mask: true}
  due: date
  total: money
  lines: [{sku: text, quantity: number}]
  tracking: text

messages:
  order.place:
    is: command
    starts: true
    data: {customer: text, pin?: number, due: date, total: money, lines: [{sku: text, quantity: number}]}
  order.ship: {is: command, data: {tracking: text}}
  order.delivered: {is: event}

effects: {}

states:
  new:
    on:
      order.place:
        set: {customer: data.customer, pin?: data.pin, due: data.due, total: data.total, lines: data.lines}
        to: accepted
  accepted:
    waits_for: [order.ship]
    on:
      order.ship: {set: {tracking: data.tracking}, to: shipped}
  shipped:
    waits_for: [order.delivered]
    on:
      order.delivered: {to: delivered}
  delivered: {end: completed}
