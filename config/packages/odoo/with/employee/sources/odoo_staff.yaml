# Everybody who is not archived in Odoo, once a day. This brings what a poll of changes cannot see, and shows who is no longer there.

source: odoo_staff
title: Odoo's employees
owner: {team: people-operations, escalate: "#people-ops"}
class: {latency: batch, criticality: high, failure_tolerance: 1d}
poll:
  call: odoo.list_workers
  every: 1d
  start: 0
  items: result.workers
  cursor: result.next
  more: result.more
  pages: 1000
  message: worker

messages:
  worker:
    send:
      - event: employee.reported
        to: {process: employee, key: body.worker.id}
        map: {worker: body.worker, read_at: body.read_at, since: "date('1999-12-31T00:00:00Z', company_zone())"}
