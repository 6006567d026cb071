process: order
version: 1
owner: {team: sales, escalate: "#sales"}
initial: new
fields:
  sale: map
messages:
  order.placed: {is: event, starts: true}
effects:
  book: {call: erp.book, with: {id: entity.key, sale: order.sale}, failure: exception}
states:
  new:
    on:
      order.placed: {set: {sale: data}, to: booking}
  booking:
    call: [book]
    on:
      book.ok: {to: booked}
  booked: {end: completed}
