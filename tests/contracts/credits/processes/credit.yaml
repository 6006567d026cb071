# A credit that a person reviews, for the tests of agents.

process: credit
version: 1
title: Credit
owner: {team: sales, escalate: "#sales"}
initial: new
fields:
  customer: {type: text, search: true}
  limit: number
  note: text
  asked_by: text
  iban: {type: text, mask: true}
messages:
  credit.ask: {is: command, starts: true, data: {customer: text, limit: number}}
  credit.note: {is: command, data: {note: text, account?: text}}
  credit.close: {is: command, out_of_turn: defer}
  credit.waive: {is: command}
  credit.repaid: {is: event}
effects:
  pay: {call: bank.pay, with: {amount: credit.limit}, failure: exception}
states:
  new:
    on:
      credit.ask:
        set: {customer: data.customer, limit: data.limit, asked_by: message.person, iban: "'DE89370400440532013000'"}
        to: review
  review:
    hold:
      reason: "'a limit of ' + string(credit.limit) + ' for ' + masked(credit.iban) + ' needs a review'"
      owner: risk
      fix: {limit: {label: Limit}}
      choices: {Open: {retry: true}, Pay out: {to: paying}}
    on:
      retry: {to: open}
      credit.note: {set: {note: data.note, iban?: data.account}}
  paying:
    call: [pay]
    on: {pay.ok: {to: open}}
  open:
    waits_for: [credit.repaid]
    on:
      credit.repaid: {to: closed}
      credit.close: {to: closed}
      credit.waive: {second_person: credit.asked_by, to: waived}
    after: {30d: {to: closed}}
  closed: {end: completed}
  waived: {end: completed}
