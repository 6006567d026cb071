# Everybody in Personio, every five minutes. An employee is reported when they have changed, and else once an hour. So a change that is
# taken back within the hour arrives with the next.

source: personio
title: Personio's employees
owner: {team: people-operations, escalate: "#people-ops"}
class: {latency: minutes, criticality: high, failure_tolerance: 30m}
poll:
  call: personio.list_workers
  every: 5m
  start: 0
  items: result.workers
  cursor: result.next
  more: result.more
  pages: 1000
  id: "item.worker.id + '@' + item.read_at.substring(0, 13) + '/' + sha256(string(item.worker))"
  message: worker

messages:
  worker:
    send:
      - event: employee.reported
        to: {process: employee, key: body.worker.id}
        map: {worker: body.worker, read_at: body.read_at, since: "date('1999-12-31T00:00:00Z', company_zone())", partial: true, undated: true}
