process: customer
version: 1
record: {when: "has(customer.name)"}
owner: {team: sales, escalate: "#sales"}
initial: known
fields:
  name: {type: text, search: true}
  email: {type: text, search: true}
  address: map
  passport: map
  ids: {type: map, search: true}
personal: {fields: [name, email, address]}
messages:
  customer.changed: {is: event, starts: true}
  customer.close: {is: command}
effects: {}
states:
  known:
    waits_for: [customer.changed, customer.close]
    on:
      customer.changed: {set: {name: data.name, email: data.email, address: data.address, passport?: data.passport}}
      customer.close: {to: closed}
  closed: {end: completed}
