# The one exception about a system whose messages or answers have changed. Part of the program; its entities are
# `syncline_change/<system>:<number>`.

process: syncline_change
version: 1
title: Change of a system
owner: {team: integration}
class: {criticality: high}
initial: new

fields:
  title: text                  # of the system
  owner: text
  labels: list                 # each change in a few words
  changes: list                # each in a sentence

messages:
  change.noticed: {is: event, starts: true, out_of_turn: ignore}
  change.ended: {is: event, out_of_turn: ignore}

effects: {}

states:
  new:
    on:
      change.noticed:
        set: {title: data.title, owner: data.owner, labels: data.labels, changes: data.changes}
        to: noted

  noted:
    always:
      - to: open

  open:
    hold:
      cause: "syncline_change.title + ' has changed what it sends'"
      reason: >-
        syncline_change.title + ' has changed what it sends: ' + join(syncline_change.changes, '; ')
        + '. What depends on this is held, and goes on by itself once you have deployed a corrected mapping.'
        + ' If you accept the change instead, the mapping runs as it is'
        + (syncline_change.labels.exists(one, one.endsWith(' is missing')) ? ', and a missing member counts as empty, also in other systems' : '')
        + (syncline_change.labels.exists(one, one.endsWith(' now')) ? '. Compare the values first: an amount may be in cents now.' : '.')
      owner_by: syncline_change.owner
      choices:
        Accept the change: {to: accepted, ask: reason}
    on:
      change.noticed: {set: {labels: data.labels, changes: data.changes}, to: noted}
      change.ended: {to: ended}
      retry: {to: noted}

  accepted: {end: completed}
  ended: {end: completed}
