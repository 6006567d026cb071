# Lists the numbers that it gets, in their order.
process: tally
version: 1
owner: {team: sales, escalate: "#sales"}
initial: open
fields:
  numbers: list
  name: text
personal: {fields: [name]}
messages:
  tally.counted: {is: event, starts: true}
  tally.close: {is: command}
effects: {}
states:
  open:
    waits_for: [tally.counted, tally.close]
    on:
      tally.counted: {set: {numbers: "(has(tally.numbers) ? tally.numbers : []) + [data.number]", name: data.name}}
      tally.close: {to: closed}
  closed: {end: completed}
