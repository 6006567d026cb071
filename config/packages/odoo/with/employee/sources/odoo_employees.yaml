# The employees that have changed in Odoo; the first time, all of them. It stamps a change with the time at which its transaction began.

source: odoo_employees
title: Changes of Odoo's employees
owner: {team: people-operations, escalate: "#people-ops"}
class: {latency: minutes, criticality: high, failure_tolerance: 30m}
poll:
  call: odoo.list_changed_workers
  every: 1m
  start: "1970-01-01T00:00:00Z"
  items: result.workers
  by: {time: item.changed_at, next: result.next, overlap: 30m}
  more: result.more
  id: "item.worker.id + '@' + item.changed_at + '/' + sha256(string(item.worker))"
  message: worker

messages:
  worker:
    send:
      - event: employee.reported
        to: {process: employee, key: body.worker.id}
        map: {worker: body.worker, read_at: body.read_at, since: "date('1999-12-31T00:00:00Z', company_zone())"}
