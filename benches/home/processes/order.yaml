# Orders that are booked and invoiced, of which some wait for a person, for scripts/bench home.

process: order
version: 1
title: Order
owner: {team: finance, escalate: "#finance"}
initial: new
amount: {field: total}
fields: {customer: text, total: money}
messages:
  order.placed: {is: event, starts: true, data: {customer: text, total: money, next: text}}
  order.shipped: {is: event}
head: {Customer: order.customer, Total: order.total}
effects: {}
states:
  new:
    on:
      order.placed:
        - {when: "data.next == 'lacking'", set: {customer: data.customer, total: data.total}, to: lacking}
        - {when: "data.next == 'booked'", set: {customer: data.customer, total: data.total}, to: booked}
        - {set: {customer: data.customer, total: data.total}, to: done}
  lacking:
    hold: {reason: "'no tax for ' + order.customer", cause: "'A tax is missing'"}
    on: {retry: {to: booked}}
  booked: {waits_for: [order.shipped], on: {order.shipped: {to: done}}}
  done: {end: completed}
milestones:
  booked: {reached_in: [booked, done], counts: Orders booked}
  invoiced: {reached_in: [done], counts: Orders invoiced}
goal: invoiced
close:
  interface: "'erp'"
  currency: order.total.currency
  total: order.total
  parts: {open: order.total}
  unsettled: {lacking: {with: erp, why: it has no tax}}
