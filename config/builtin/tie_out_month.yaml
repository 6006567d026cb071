# The newest tie-out of one month and company, and what people have said about its findings. Part of the program; its entities are
# `tie_out_month/<month>` and `tie_out_month/<month>:<company>`.

process: tie_out_month
version: 1
title: Tie-out of a month
owner: {team: integration}
initial: new

fields:
  report: text                 # its file
  open: number                 # findings that nothing explains
  not_checked: number
  accepted: list               # {ids, note}; an empty note takes an acceptance back
  by_hand: list                # {id, document}

messages:
  tie_out.compared: {is: event, starts: true}
  tie_out.counted: {is: event}
  tie_out.accepted: {is: event}
  tie_out.linked: {is: event}

effects: {}

states:
  new:
    on:
      tie_out.compared: {set: {report: data.report}, to: kept}

  kept:
    waits_for: [tie_out.compared]
    on:
      tie_out.compared: {set: {report: data.report}, to: kept}
      tie_out.counted: {set: {open: data.open, not_checked: data.not_checked}}
      tie_out.accepted: {set: {accepted: "default(tie_out_month.accepted, []) + [data]"}}
      tie_out.linked: {set: {by_hand: "default(tie_out_month.by_hand, []).filter(link, link.id != data.id) + [data]"}}
