# Personio, through version 1 of its API.
#
#   PERSONIO_CLIENT_ID, PERSONIO_CLIENT_SECRET   of a custom integration that may read employees
#
# Let the integration read name, e-mail, status, position, department, supervisor, hire date, contract end, termination date and last working
# day; for payroll also the fixed salary with its interval.
#
# Written after Personio's OpenAPI description (github.com/personio/api-docs); no library is run. Not checked: limits, errors, and that the
# sign-in ignores `grant_type`.

connector: personio
title: Personio
owner: {team: people-operations, escalate: "#people-ops"}
class: {latency: realtime, criticality: high, failure_tolerance: 1h}
base_url: {ref: "env:PERSONIO_URL", default: "https://api.personio.de/v1"}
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
receives: personio_failure

outcomes:
  - {when: "status in [200, 400, 403, 404, 422] && type(body) == map && has(body.error)", is: failed, detail: body.error.message}

operations:
  read_employees:
    method: GET
    path: /company/employees
    query: {limit: "100", offset: input.offset}
    receives: personio_employees
    outcomes:
      - {when: "status == 200 && body.success", is: ok, result: {rows: "body.data.map(one, one.attributes)", total: body.metadata.total_elements}}

# The objects that the system sends, with the members that we read.
# They are named as our expressions read them, and are not checked against a description by the vendor.
objects:
  personio_failure: {success: bool, error: {message: text}}
  personio_employees: {data: [personio_employee], metadata: {total_elements: number}}
  personio_employee:
    attributes:
      id, fix_salary: {value: any}
      first_name, last_name, email, position, hire_date, contract_end_date, termination_date, last_working_day: {value: text}
      status: {value: active | inactive | ...}
      fix_salary_interval: {value: monthly | yearly | ...}
      department: {value: {attributes: {name: text}}}
      supervisor: {value: personio_employee}
