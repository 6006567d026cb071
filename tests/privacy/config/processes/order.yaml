process: order
version: 1
owner: {team: sales, escalate: "#sales"}
initial: new
fields:
  customer: text
  ship_to: map
  label: {type: text, search: true}     # a copy of the name, which is not declared
  total: number
personal: {of: "'customer/' + order.customer", fields: [ship_to]}
messages:
  order.placed: {is: event, starts: true, business_key: data.email}
  order.ship: {is: command}
effects:
  book: {call: crm.book, with: {to: order.ship_to, label: order.label, total: order.total}, failure: exception}
states:
  new:
    on:
      order.placed:
        set: {customer: data.customer, ship_to: data.address, label: "'For ' + data.name", total: data.total}
        to: packing
  packing:
    hold: {reason: "'Pack the parcel. ' + order.label"}
    after:
      30d: {to: booking}
    on:
      order.ship: {to: booking}
      retry: {to: booking}
  booking:
    call: [book]
    on:
      book.ok: {to: done}
  done: {end: completed}
