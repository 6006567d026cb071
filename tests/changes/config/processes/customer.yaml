# It has no brake, so that only the shapes keep a change from spreading.

process: customer
version: 1
record: {when: "has(customer.name)"}
owner: {team: sales, escalate: "#sales"}
initial: known
fields:
  name: text
  email: text
  phone: text
  ids: map
match:
  - {same: email, as: email}
messages:
  customer.changed: {is: event, starts: true}
  customer.close: {is: command}
effects: {}
states:
  known:
    waits_for: [customer.changed, customer.close]
    on:
      customer.changed: {set: {name: data.name, email: data.email, phone??: data.phone}}
      customer.close: {to: closed}
  closed: {end: completed}
