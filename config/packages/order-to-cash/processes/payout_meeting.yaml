# Where the payouts of settlement files meet the bank's lines, whichever arrives first. The key is the provider and the amount.

process: payout_meeting
version: 1
title: Search for a payout
owner: {team: treasury, escalate: "#treasury"}
class: {latency: minutes, failure_tolerance: 4h}
initial: open
outside_close: It books nothing.
fields:
  payouts: [{key: text, date: date, until: date, digits: text}]
  lines: [{id: text, date: date, digits: text}]

messages:
  meeting.paid: {is: event, starts: true, data: {date: date, until: date, digits: text}}
  meeting.received: {is: event, starts: true, data: {date: date, digits: text}}

rules: {use: payout_meeting, edition: 1}

effects:
  tell: {send: {to: {entity: item}, event: payment.payouts_met}, failure: ignore}

states:
  open: {after: {400d: {due: end}}}
  closed: {end: completed, reopen: {meeting.paid: open, meeting.received: open}}
