process: contact
version: 1
owner: {team: performance, escalate: "#performance"}
initial: new
fields: {name: text, email: text, note: text, of: text}
personal: {of: contact.of, fields: [name, email]}
messages:
  contact.made: {is: event, starts: true}
effects: {}
states:
  new:
    on:
      contact.made: {set: {name: data.name, email: data.email, note: data.note, of: data.of}, to: done}
  done: {end: completed}
