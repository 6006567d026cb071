# An order as the simulation runs it: steps that are undone, a hold, timers, business keys, messages that come before their turn.
process: order
version: 1
title: A simulated order
owner: {team: simulation}
initial: new

fields:
  reference: text
  risky: any
  note: any
  reservation: text
  charge: text
  parcel: text

messages:
  order.placed: {is: event, starts: true, business_key: "data.reference", out_of_turn: ignore}
  order.noted: {is: event, out_of_turn: ignore}
  order.released: {is: command, out_of_turn: reject}
  order.cancel: {is: command, out_of_turn: reject}
  parcel.shipped: {is: event, business_key: "data.parcel", out_of_turn: defer}

effects:
  reserve:
    call: shop.put
    with: {order: "entity.key", step: "'reserve'"}
    keep: {reservation: "result.id"}
    undo: unreserve
    failure: exception
  unreserve:
    call: shop.put
    with: {order: "entity.key", step: "'unreserve'", of: "step.result.id"}
    failure: exception
  label:
    call: shop.put
    with: {order: "entity.key", step: "'label'"}
    failure: ignore
  charge:
    call: bank.pay
    with: {order: "entity.key", step: "'charge'"}
    keep: {charge: "result.id"}
    undo: refund
    failure: exception
  refund:
    call: bank.pay
    with: {order: "entity.key", step: "'refund'", of: "step.result.id"}
    failure: exception
  thank:
    call: post.mail
    with: {order: "entity.key", step: "'thank'"}
    failure: exception
  remind:
    call: post.mail
    with: {order: "entity.key", step: "'remind'"}
    failure: ignore

states:
  new:
    on:
      order.placed:
        set: {reference: "data.reference", risky: "data.risky"}
        to: checking
  checking:
    always:
      - {when: "order.risky", to: held}
      - {to: reserving}
  held:
    hold: {reason: "'order ' + entity.key + ' is risky'", owner: risk-desk}
    on:
      order.released: {to: reserving}
      retry: {to: reserving}
    after:
      40s: {to: reserving}
  reserving:
    call: [reserve, label]
    on:
      reserve.ok: {to: charging}
    after:
      15s: {call: [remind]}
  charging:
    call: [charge]
    on:
      charge.ok: {to: shipping}
      charge.failed: {undo: "'the bank said no'", to: cancelling}
  shipping:
    call: [thank]
    on:
      parcel.shipped: {set: {parcel: "data.parcel"}, to: closing}
    after:
      20s: {to: chasing}
  chasing:
    call: [remind]
    on:
      parcel.shipped: {set: {parcel: "data.parcel"}, to: closing}
    after:
      30s: {to: shipping}
  closing:
    on:
      order.noted: {set: {note: "data.n"}, to: closing} # its time begins anew
    after:
      10s: {to: completed}
  completed: {end: completed}
  cancelling:
    on:
      compensated: {to: cancelled}
  cancelled: {end: cancelled}

anywhere:
  order.noted: {set: {note: "data.n"}}
  order.cancel:
    except: [closing, cancelling]
    undo: "'cancelled by the customer'"
    to: cancelling

milestones:
  paid: {reached_in: [shipping], within: 25s, escalate: [remind]}
