# The runs of a company's tie-out: its systems are read one after the other, page after page, and then compared. Part of the program; its
# entities are `tie_out_run/books` and `tie_out_run/books:<company>`. Each page is stored as a file that names the one before it.

process: tie_out_run
version: 1
title: Tie-out
owner: {team: integration}
class: {latency: batch, criticality: low}
initial: idle

fields:
  wanted: list                 # the months of the next run
  by: text                     # who has asked for it last
  turn: number                 # the last turn of the daily schedule, in milliseconds
  months: list                 # those of this run
  began: text
  request: map                 # the input of `read_figures`, without the cursor
  systems: list                # the connectors that are still to be read
  cursor: any                  # where the next page of the first one begins
  last: text                   # the file of the last page
  ledger: text                 # that of the ledger, which is read first
  readings: list               # {began, last} of the earlier readings of the ledger that this one builds on. The first is whole
  pages: number
  records: number
  unread: list                 # {system, why}

messages:
  tie_out.wanted: {is: event, starts: true}
  tie_out.begin: {is: event, out_of_turn: ignore}
  tie_out.done: {is: event, out_of_turn: ignore}

effects:
  read:
    call: {connector: "tie_out_run.systems[0]", operation: "'read_figures'"}
    with: "merge(tie_out_run.request, {'cursor': tie_out_run.cursor})"
    failure: ignore

states:
  idle:
    waits_for: [tie_out.wanted, tie_out.begin]
    on:
      tie_out.begin:
        set:
          wanted: "tie_out_run.wanted.filter(month, !(month in data.months))"
          months: data.months
          began: data.began
          request: data.request
          systems: data.systems
          cursor: null
          last: "''"
          ledger: null
          readings: data.readings
          pages: 0
          records: 0
          unread: []
        to: reading

  reading:
    call: [read]
    on:
      read.ok:
        - when: "result.next != null"
          set: {cursor: result.next, last: result.page, pages: "tie_out_run.pages + 1", records: "tie_out_run.records + result.records"}
          to: reading
        - set: {last: result.page, pages: "tie_out_run.pages + 1", records: "tie_out_run.records + result.records"}
          to: read
      read.failed: {set: {unread: "tie_out_run.unread + [{'system': tie_out_run.systems[0], 'why': error.detail}]"}, to: read}
      read.dead: {set: {unread: "tie_out_run.unread + [{'system': tie_out_run.systems[0], 'why': error.detail}]"}, to: read}

  read:
    set:
      cursor: null
      ledger: "default(tie_out_run.ledger, tie_out_run.last)"
      systems: "tie_out_run.systems.filter(system, system != tie_out_run.systems[0])"
    always:
      - {when: "size(tie_out_run.systems) > 0", to: reading}
      - to: comparing

  comparing:
    waits_for: [tie_out.done]
    on:
      tie_out.done:
        - when: "data.ledger == 'kept'"
          set: {readings: "default(tie_out_run.readings, []) + [{'began': tie_out_run.began, 'last': tie_out_run.ledger}]"}
          to: idle
        - {when: "data.ledger == 'doubted'", set: {readings: [], wanted: "distinct(tie_out_run.wanted + tie_out_run.months)"}, to: idle}
        - {set: {readings: []}, to: idle}

anywhere:
  tie_out.wanted:
    set: {wanted: "distinct(default(tie_out_run.wanted, []) + data.months)", by: data.by, turn: "default(data.turn, default(tie_out_run.turn, 0))"}
