# The customers whose invoices a payer pays, as people have decided it. The key stands for the payer's account and name, and each customer
# is a hash too. Taking a payment off its invoice forgets all of them.

process: payer
version: 1
title: Payer
owner: {team: cash-application, escalate: "#receivables"}
class: {latency: realtime, failure_tolerance: 1h}
initial: known
outside_close: It books nothing.
fields:
  customers: [text]
  asking: text                 # the payment

messages:
  payer.taught: {is: event, starts: true, data: {customer: text}}
  payer.recall: {is: command, out_of_turn: ignore}
  payer.forget: {is: command, out_of_turn: ignore}

effects:
  answer: {send: {to: {entity: payer.asking}, event: payer.known}, with: {customers: payer.customers}, failure: exception}

states:
  known:
    waits_for: [payer.recall]
    on:
      payer.taught: {set: {customers: "distinct(default(payer.customers, []) + [data.customer])"}}
      payer.recall: {set: {asking: message.sender}, call: [answer]}
      payer.forget: {to: forgotten}

  forgotten: {end: completed, set: {customers: []}, reopen: {payer.taught: known}}
