# The calls of one record, for its timeline. Part of the program; its entities are `syncline_calls/<hash of the record's id>`, and each call is
# the evidence of a record. It ends at once, so the calls are deleted `retention.ended` after the last one.

process: syncline_calls
version: 1
title: Calls of a record
owner: {team: integration}
class: {latency: minutes}
initial: new

fields: {}

messages:
  call.ended: {is: event, starts: true, out_of_turn: ignore}

effects: {}

states:
  new:
    on:
      call.ended: {to: kept}

  kept: {end: completed}
