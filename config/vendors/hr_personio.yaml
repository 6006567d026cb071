# Personio as `hr` of the shipped processes: hires, changes and leavers; the days of onboarding and offboarding are written back.
#
#   PERSONIO_CLIENT_ID, PERSONIO_CLIENT_SECRET   of a custom integration that may read and write employees
#
# Employees are polled: replace config/sources/hr.yaml with config/vendors/sources/hr.yaml.
#
# Let the integration read name, e-mail, department, supervisor, hire date, termination date, fixed salary with its interval, and the time of
# the last change. It also needs four custom attributes: the tax id, and the dates of onboarding, offboarding and returned equipment. Write
# their API names into tables/company.csv, and set `personio_since` there: employees who were hired earlier are left alone.
#
# A profile is one engagement, so give a new profile to somebody who comes back. A deleted profile is not noticed: to take back a hire, enter
# a termination date before the hire date.
#
# Written after Personio's OpenAPI description of version 1; no library is run (tests/vendors/calls/hr_personio.mjs). Not checked: limits,
# errors, the currency beside a salary, and that the sign-in ignores `grant_type`. The description also asks for name and e-mail in a
# change, although it has no field for the e-mail there; they are not sent.

connector: hr
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
title: Personio
owner: {team: people-operations, escalate: "#people-ops"}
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

operations:
  get_worker:
    method: GET
    path: "/company/employees/{input.worker}"
    outcomes:
      - when: "status == 200 && body.success"
        is: ok
        result:
          id: string(body.data.attributes.id.value)
          tax_id: "string(default(body.data.attributes[lookup('company', 'personio_tax_id', 'value')].value, ''))"
      - {when: "status in [200, 400, 403, 404, 422]", is: failed, detail: body.error.message}

  # `type` is Onboarding or Offboarding.
  report:
    method: PATCH
    path: "/company/employees/{input.worker}"
    body:
      employee:
        custom_attributes: "{lookup('company', 'personio_' + input.type.lower(), 'value'): input.date}"
    idempotency: natural
    outcomes:
      - {when: "status == 200 && body.success", is: ok, result: {}}
      - {when: "status in [200, 400, 403, 404, 422]", is: failed, detail: body.error.message}

  # The first cursor is 0. After the last page it is 0 again, so each run reads all employees, also one that a shifted page hid
  # from the run before. Salaries are for a year. Dates are cut from Personio's local times, because UTC would give the day before.
  list_workers:
    method: GET
    path: /company/employees
    query: {limit: "100", offset: "default(input.cursor, 0)"}
    outcomes:
      - when: "status == 200 && body.success"
        is: ok
        result:
          workers: >-
            body.data.map(one, one.attributes)
            .filter(one, default(one.hire_date.value, '') >= lookup('company', 'personio_since', 'value'))
            .map(one, {
              'id': string(one.id.value),
              'changed_at': one.last_modified_at.value,
              'name': one.first_name.value + ' ' + one.last_name.value,
              'email': default(one.email.value, ''),
              'department': default(one.department.value.attributes.name, ''),
              'manager': string(default(one.supervisor.value.attributes.id.value, '')),
              'salary': dec(default(one.fix_salary.value, 0)) * default({'monthly': 12, 'yearly': 1}[default(one.fix_salary_interval.value, '')], 0),
              'currency': default(one.fix_salary.currency, lookup('company', 'personio_currency', 'value')),
              'start_date': one.hire_date.value.substring(0, 10),
              'last_day': default(one.termination_date.value, '').substring(0, 10),
              'offboarded_on': default(one[lookup('company', 'personio_offboarding', 'value')].value, '').substring(0, 10),
              'returned_on': default(one[lookup('company', 'personio_equipment', 'value')].value, '').substring(0, 10)})
          more: "size(body.data) > 0 && default(input.cursor, 0) + size(body.data) < body.metadata.total_elements"
          next: "cel.bind(read, default(input.cursor, 0) + size(body.data), size(body.data) > 0 && read < body.metadata.total_elements ? read : 0)"
      - {when: "status in [200, 400, 403, 404, 422]", is: failed, detail: body.error.message}
