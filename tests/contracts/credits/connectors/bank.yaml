# The tests point it at their own node, which refuses every call.

connector: bank
title: The bank
owner: {team: sales, escalate: "#sales"}
base_url: {ref: "env:BANK_URL"}
auth: {scheme: none}
operations:
  pay:
    method: PUT
    path: /no-bank
    body: {amount: input.amount}
    idempotency: natural
    expect: []
    outcomes: [{when: "status == 200", is: ok}, {when: "status == 404", is: failed}]
