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
  lines: [{id: text, date: date}]
  told: [{id: text, date: date}]

messages:
  meeting.paid: {is: event, starts: true, data: {date: date, until: date}}
  meeting.received: {is: event, starts: true, data: {date: date}}

effects:
  tell:
    each: payout_meeting.told
    send: {to: {entity: item.id}, event: payment.payouts_met}
    with: {payouts: "list_met_payouts(default(payout_meeting.payouts, []), item.date)"}
    failure: ignore

states:
  open:
    after: {400d: {to: closed}}
    on:
      meeting.paid:
        set:
          payouts: "add_met_payout(default(payout_meeting.payouts, []), {'key': message.sender.split('/')[1], 'date': data.date, 'until': data.until})"
          told: "default(payout_meeting.lines, []).filter(line, may_arrive(data.date, data.until, line.date))"
        call: [tell]
      meeting.received:
        set:
          lines: "default(payout_meeting.lines, []) + [{'id': message.sender, 'date': data.date}]"
          told: "[{'id': message.sender, 'date': data.date}]"
        call: [tell]

  closed: {end: completed, reopen: {meeting.paid: open, meeting.received: open}}
