# Personio: reads and creates employees.
#
#   PERSONIO_CLIENT_ID, PERSONIO_CLIENT_SECRET   of a custom integration that may read and write employees
#
# An employee has the attributes that the integration may read; allow at least the e-mail address and the time of the last change,
# without which a poll misses a change back to an earlier value.
#
# Written after Personio's OpenAPI description of version 1; no library is run (tests/vendors/calls/personio.mjs). Not checked: limits,
# errors, and that the sign-in ignores `grant_type`, which the description does not have.

connector: personio
class: {latency: realtime, criticality: normal, failure_tolerance: 1h}
title: Personio
owner: {team: integration, escalate: "#integration"}
base_url: https://api.personio.de/v1
auth:
  scheme: oauth2_client_credentials
  token_url: /auth
  token_request: json
  token_at: data.token
  client_id: {ref: "env:PERSONIO_CLIENT_ID"}
  client_secret: {ref: "env:PERSONIO_CLIENT_SECRET"}
  headers: {Accept: application/json}
limits: {concurrency: 2, rate: 2/s}
timeout: 30s
retry: {base: 1s, cap: 5m, within: 24h}
breaker: {failures: 10, open_for: 30s}
strict: true
response_max: 8388608

operations:
  # The first cursor is 0. After the last page it is 0 again, so each run reads all employees, also one that a shifted page hid
  # from the run before.
  list_employees:
    method: GET
    path: /company/employees
    query: {limit: "100", offset: "default(input.cursor, 0)"}
    outcomes:
      - when: "status == 200 && body.success"
        is: ok
        result:
          employees: "body.data.map(one, one.attributes.transformMap(name, attribute, attribute.value))"
          more: "default(input.cursor, 0) + size(body.data) < body.metadata.total_elements"
          next: "cel.bind(read, default(input.cursor, 0) + size(body.data), read < body.metadata.total_elements ? read : 0)"
      - {when: "status in [200, 400, 403, 404, 422]", is: failed, detail: body.error.message}

  create_employee:
    method: POST
    path: /company/employees
    body:
      employee:
        email: input.email
        first_name: input.first_name
        last_name: input.last_name
        position?: input.position
        department?: input.department
        hire_date?: input.hire_date
    idempotency: none
    uncertain: probe
    outcomes:
      - {when: "status in [200, 201] && body.success", is: ok, result: {id: body.data.id}}
      - {when: "status in [200, 400, 403, 404, 422]", is: failed, detail: body.error.message}
    probe:
      method: GET
      path: /company/employees
      query: {email: input.email}
      found: "status == 200 && size(body.data) == 1"
      absent: "status == 200 && size(body.data) == 0"
      result: {id: "body.data[0].attributes.id.value"}
      after: 10s
