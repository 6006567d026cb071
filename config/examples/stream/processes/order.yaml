# An order. Nothing here says that its events are published: see streams/analytics.yaml.

process: order
version: 1
title: Orders
owner: {team: order-desk, escalate: "#order-desk"}
initial: new

fields:
  customer: text
  email: text
  iban: {type: text, mask: true}
  total: number
  tracking: text

messages:
  order.place: {is: command, starts: true}
  order.change: {is: command}
  order.ship: {is: command}

effects: {}

states:
  new:
    on:
      order.place: {set: {customer: data.customer, email: data.email, iban: data.iban, total: data.total}, to: accepted}
  accepted:
    waits_for: [order.ship]
    on:
      order.change: {set: {total: data.total}}
      order.ship: {set: {tracking: data.tracking}, to: shipped}
  shipped: {end: completed}
