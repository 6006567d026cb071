# Workday: who is hired, changes and leaves.
#
# Words an expression may use: `body` (the JSON as received), `headers` (lower-case names), `message` (id, type), `now`.

source: hr
title: Workday
owner: {team: people-operations, escalate: "#people-ops"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
preset: standard-webhooks
# A node that has no secret for it starts all the same.
optional: true
secrets:
  - {id: current, ref: "env:SYNCLINE_HR_SECRET"}
  - {id: previous, ref: "env:SYNCLINE_HR_SECRET_OLD", optional: true}
intake: 256 MiB

messages:
  worker.hired:
    version: "default(body.schema_version, 1)"
    schemas: {"1": hr/worker.hired.v1.json}
    send:
      - event: worker.hired
        to: {process: employee, key: "body.data.workerId"}
        time: "body.timestamp"
        map:
          engagement: "body.data.engagementId"
          name: "body.data.legalName"
          user_name: "body.data.userName"
          email: "body.data.workEmail"
          department?: "body.data.department"
          manager?: "body.data.manager"
          salary: "dec(body.data.salary)"
          currency: "body.data.currency"
          start_date: "body.data.startDate"

  worker.changed:
    version: "default(body.schema_version, 1)"
    schemas: {"1": hr/worker.changed.v1.json}
    send:
      - event: worker.changed
        to: {process: employee, key: "body.data.workerId"}
        time: "body.timestamp"
        map:
          department?: "body.data.department"
          manager?: "body.data.manager"
          salary?: "body.data.salary"
          start_date?: "body.data.startDate"

  worker.terminated:
    version: "default(body.schema_version, 1)"
    schemas: {"1": hr/worker.terminated.v1.json}
    send:
      - event: worker.terminated
        to: {process: employee, key: "body.data.workerId"}
        time: "body.timestamp"
        map:
          last_day: "body.data.lastDay"
          reason?: "body.data.reason"

  hire.rescinded:
    version: "default(body.schema_version, 1)"
    schemas: {"1": hr/hire.rescinded.v1.json}
    send:
      - event: hire.rescinded
        to: {process: employee, key: "body.data.workerId"}
        time: "body.timestamp"
        map:
          reason?: "body.data.reason"

  termination.rescinded:
    version: "default(body.schema_version, 1)"
    schemas: {"1": hr/termination.rescinded.v1.json}
    send:
      - event: termination.rescinded
        to: {process: employee, key: "body.data.workerId"}
        time: "body.timestamp"
        map:
          item: "'rescinded'"

  checklist.completed:
    version: "default(body.schema_version, 1)"
    schemas: {"1": hr/checklist.completed.v1.json}
    send:
      - event: equipment.returned
        to: {process: employee, key: "body.data.workerId"}
        time: "body.timestamp"
        map:
          item: "body.data.item"
