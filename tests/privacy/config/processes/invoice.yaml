process: invoice
version: 1
owner: {team: sales, escalate: "#sales"}
initial: new
fields: {order: text, name: text}
personal: {of: invoice.order, fields: [name], keep_years: 10}
messages:
  invoice.issue: {is: command, starts: true}
effects: {}
states:
  new:
    on:
      invoice.issue: {set: {order: data.order, name: data.name}, to: done}
  done: {end: completed}
