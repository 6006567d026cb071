# BambooHR: employees and their changes.
#
#   BAMBOOHR_URL   https://your-company.bamboohr.com
#   BAMBOOHR_KEY   an API key (your name, API Keys). Fields that its user may not see are null
#
# Paths and parameters are written after the reference of BambooHR's Python library; no library is run (tests/vendors/calls/bamboohr.mjs).
# Not checked: limits, errors, and the fields of your account.

connector: bamboohr
class: {latency: realtime, criticality: normal, failure_tolerance: 1h}
title: BambooHR
owner: {team: integration, escalate: "#integration"}
base_url: {ref: "env:BAMBOOHR_URL"}
auth:
  scheme: basic
  username: {ref: "env:BAMBOOHR_KEY"}
  password: {ref: "env:BAMBOOHR_KEY"}                # any text will do
  headers: {Accept: application/json}
limits: {concurrency: 2, rate: 2/s}
timeout: 30s
retry: {base: 1s, cap: 5m, within: 24h}
breaker: {failures: 10, open_for: 30s}
strict: true

operations:
  # All changes in one page. `action` is Inserted, Updated or Deleted. Poll it with `by: {time: item.changed_at, id: item.id, order: id}`
  # and `more: "false"`; `cursor: result.next` has no overlap.
  list_changes:
    method: GET
    path: /api/v1/employees/changed
    query: {since: "type(input.cursor) == map ? input.cursor.since : input.cursor"}
    outcomes:
      - {when: "status == 200 && size(body.employees) == 0", is: ok, result: {changes: "[]", next: input.cursor}}
      - when: "status == 200"
        is: ok
        result:
          changes: "keys(body.employees).map(id, {'id': id, 'action': body.employees[id].action, 'changed_at': body.employees[id].lastChanged})"
          next: body.latest
      - {when: "status == 503", is: throttled}
      - {when: "status in [400, 403, 404, 409]", is: failed, detail: "headers['x-bamboohr-error-message']"}

  get_employee:
    method: GET
    path: "/api/v1/employees/{input.id}"
    query: {fields: "'firstName,lastName,workEmail,jobTitle,department,hireDate,status'"}
    outcomes:
      - when: "status == 200"
        is: ok
        result:
          id: body.id
          first_name: "default(body.firstName, null)"
          last_name: "default(body.lastName, null)"
          email: "default(body.workEmail, null)"
          position: "default(body.jobTitle, null)"
          department: "default(body.department, null)"
          hire_date: "default(body.hireDate, null)"
          status: "default(body.status, null)"
      - {when: "status == 503", is: throttled}
      - {when: "status in [400, 403, 404, 409]", is: failed, detail: "headers['x-bamboohr-error-message']"}

  set_email:
    method: POST
    path: "/api/v1/employees/{input.id}"
    body: {workEmail: input.email}
    idempotency: natural
    outcomes:
      - {when: "status == 200 && (body == null || has(body.id))", is: ok, result: {id: input.id}}
      - {when: "status == 503", is: throttled}
      - {when: "status in [400, 403, 404, 409]", is: failed, detail: "headers['x-bamboohr-error-message']"}
