# The returns desk: tells what customers ask for and what has come back.

source: desk
title: Returns desk
owner: {team: returns, escalate: "#returns"}
preset: standard-webhooks
secrets:
  - {id: current, ref: "env:DESK_SECRET"}
intake: 256 MiB

messages:
  return.requested:
    schemas: {"1": desk/return.requested.v1.json}
    send:
      - event: return.requested
        to: {process: rma, key: "body.data.rma"}
        map: {order: "body.data.order", email: "body.data.email", amount: "dec(body.data.amount)"}
  return.received:
    schemas: {"1": desk/return.received.v1.json}
    send:
      - event: return.received
        to: {process: rma, key: "body.data.rma"}
        map: {condition: "body.data.condition"}
