# Returns: a customer asks, the goods come back, the customer gets a credit.

process: rma
version: 1
title: Returns
owner: {team: returns, escalate: "#returns"}
initial: requested

fields: {order: text, email: text, amount: number, condition: text, ticket: text, credit: text}

messages:
  return.requested: {is: event, starts: true}
  return.received: {is: event, out_of_turn: hold}  # ask if it comes too late

effects:
  open_ticket:
    call: support.create_ticket
    with: {external_id: "entity.key", requester: "rma.email", subject: "'Return for ' + rma.order", body: "'Send it back with this number: ' + entity.key", priority: "'normal'"}
    keep: {ticket: "string(result.id)"}
    failure: exception
  remind:
    call: notify.send
    with: {to: "rma.email", subject: "'Your return ' + entity.key", text: "'We have not received it yet.'"}
    failure: ignore
  give_credit:
    call: credits.create_credit
    with: {external_id: "entity.key", reference: "rma.order", amount: "rma.amount"}
    keep: {credit: "result.number"}
    failure: exception

states:
  requested:
    on:
      return.requested: {set: {order: "data.order", email: "data.email", amount: "dec(data.amount)"}, to: awaited}
  awaited:
    call: [open_ticket]
    on:
      return.received: {set: {condition: "data.condition"}, to: inspected}
    after:
      7d: {call: [remind]}
      30d: {to: lapsed}
  inspected:
    always:
      - when: "rma.condition == 'good'"
        to: crediting
      - to: damaged
  damaged:
    hold: {reason: "'the goods of ' + rma.order + ' came back ' + rma.condition", owner: returns-desk}
    on:
      retry: {to: crediting}
  crediting:
    call: [give_credit]
    on:
      give_credit.ok: {to: credited}
  credited: {end: completed}
  lapsed: {end: cancelled}
