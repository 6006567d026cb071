# The brake. It counts the accounts whose access a report of HR has cut short, and refuses them all if they are too many.

process: departures
version: 1
title: Brake on departures
owner: {team: people-operations, escalate: "#people-ops"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
initial: resting
outside_close: It moves no money.
fields:
  times: [text]                # of the newest departures, at most one more than may pass

messages:
  departures.noted: {is: event, starts: true}
  departures.pass: {is: command}

effects: {}

states:
  resting: {waits_for: [departures.noted]}

  alert:
    on:
      departures.pass:
        when: "size(departures.times.filter(time, timestamp(time) > now - duration('5m'))) <= departures_max()"
    after:
      1d: {to: resting}

anywhere:
  departures.noted:
    set: {times: "([string(now)] + default(departures.times, [])).transformList(i, time, i <= departures_max(), time)"}
    to: alert
