# The open findings of a month's tie-out that have one cause, as one exception. Part of the program; its entities are
# `tie_out_cause/<cause>:<month>` and `tie_out_cause/<cause>:<month>:<company>`.

process: tie_out_cause
version: 1
title: Tie-out difference
owner: {team: integration}
class: {latency: batch}
initial: clear

fields:
  cause: text
  summary: text
  ids: text                    # those of its findings, with blanks between them
  process: text                # whoever sees all of this process sees the findings
  owner: text

messages:
  tie_out.found: {is: event, starts: true}

effects: {}

states:
  clear:
    waits_for: [tie_out.found]

  open:
    hold:
      cause: "'Tie-out: ' + tie_out_cause.cause"
      reason: tie_out_cause.summary
      missing: "['a correction in the systems, or an acceptance on the page Month close']"
      owner_by: tie_out_cause.owner
      choices:
        Tell me only of new ones: {to: known, ask: reason}

  known:
    waits_for: [tie_out.found]

  noted:
    always:
      - {when: "tie_out_cause.ids == ''", to: clear}
      - to: open

anywhere:
  tie_out.found:
    - when: "data.is_new || data.ids == ''"
      set: {cause: data.cause, summary: data.summary, ids: data.ids, process: data.process, owner: data.owner}
      to: noted
    - when: "entity.status == 'open'"
      set: {summary: data.summary, ids: data.ids}
      to: noted
    - set: {summary: data.summary, ids: data.ids}
