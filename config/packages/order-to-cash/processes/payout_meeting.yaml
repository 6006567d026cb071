# Where the payouts of settlement files meet the bank's lines, whichever arrives first. The key is the provider and the amount. Each line is
# told the payouts that it may be, the latest first. A payout takes only one line.

process: payout_meeting
version: 1
title: Search for a payout
owner: {team: treasury, escalate: "#treasury"}
class: {latency: minutes, failure_tolerance: 4h}
initial: open
outside_close: It books nothing.
fields:
  payouts: [met_payout]        # the latest first
  lines: [met_line]
  told: [met_line]

messages:
  meeting.paid: {is: event, starts: true, data: {date: date, until: date, digits: text}}
  meeting.received: {is: event, starts: true, data: {date: date, digits: text}}

effects:
  tell:
    each: payout_meeting.told
    send: {to: {entity: item.id}, event: payment.payouts_met}
    with: {payouts: "list_met_payouts(default(payout_meeting.payouts, []), item)"}
    failure: ignore

states:
  open:
    after: {400d: {to: closed}}
    on:
      meeting.paid:
        set:
          payouts: "add_met_payout(default(payout_meeting.payouts, []), merge(data, {'key': message.sender.split('/')[1]}))"
          told: "default(payout_meeting.lines, []).filter(line, may_arrive(data.date, data.until, line.date))"
        call: [tell]
      meeting.received:
        set:
          lines: "default(payout_meeting.lines, []) + [merge(data, {'id': message.sender})]"
          told: "[merge(data, {'id': message.sender})]"
        call: [tell]

  closed: {end: completed, reopen: {meeting.paid: open, meeting.received: open}}
