process: bill
version: 1
owner: {team: sales, escalate: "#sales"}
initial: new
messages:
  bill.issued: {is: event, starts: true}
  bill.paid: {is: event, out_of_turn: ignore}
effects: {}
states:
  new:
    on:
      bill.issued: {to: open}
  open:
    after:
      10s: {to: late}
    on:
      bill.paid: {to: paid}
  paid: {end: completed}
  late: {end: completed}
