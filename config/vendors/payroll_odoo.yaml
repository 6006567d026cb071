# Odoo 19 as `payroll` of the shipped processes: employees with their wage and the dates of their contract, from which Odoo Payroll computes.
#
#   ODOO_URL        https://your-company.odoo.com
#   ODOO_DATABASE   the name of the database
#   ODOO_KEY        an API key (Preferences, Account Security) of an administrator of Employees and Payroll
#
# Each call is an import of one row (`load`). Odoo finds the employee by an external id that is made of the engagement, so a repeated call
# changes nothing. Departments must exist under the same names. Odoo pays in the currency of the company: name the company for each currency
# in tables/company.csv (`odoo_company_EUR`). A salary is for a year; Odoo's wage is a twelfth of it, and is read back. A currency
# without cents cannot hold every twelfth: such a call waits for a person.
#
# Your payroll team still enters the bank account and what your country's rules need, before the first payslip. A change overwrites the
# employee's current record, because the process has no date for it: it counts for the next payslip that is computed.
#
# Checked against `load` and the names of fields in Odoo's source (tests/vendors/calls/payroll_odoo.mjs); no library is run. Not checked:
# limits, and Odoo Payroll itself, whose source is not public. It may want the tax id in a field of your country's module.

connector: payroll
class: {latency: realtime, criticality: normal, failure_tolerance: 4h}
title: Odoo Payroll
owner: {team: payroll, escalate: "#payroll"}
base_url: {ref: "env:ODOO_URL"}
auth: {scheme: bearer, token: {ref: "env:ODOO_KEY"}, headers: {X-Odoo-Database: {ref: "env:ODOO_DATABASE"}}}
limits: {concurrency: 1, rate: 60/m, burst: 5}        # Odoo Online wants one call a second, and none at the same time
timeout: 60s
retry: {base: 1s, cap: 10m, within: 72h}
breaker: {failures: 10, open_for: 1m}
strict: true
link: "https://your-company.odoo.com/odoo/hr.employee/{id}"
ordered: true

# An external id must have no dot and no space, so it is a hash. Odoo refuses a row with status 200, and then `ids` is false. Only an enrolment
# sends a name, so the other operations cannot create an employee.
operations:
  # The sentences have no figures, as salaries are masked.
  enrol:
    steps:
      loaded:
        call: load_enrolment
        with:
          {engagement: input.engagement, name: input.name, department: input.department, tax_id: input.tax_id, start_date: input.start_date,
           salary: input.salary, currency: input.currency}
      booked:
        call: read_wage
        with: {id: steps.loaded.id}
        expect:
          - that: "result.wage == round(dec(input.salary) / 12, 2) && result.currency == input.currency"
            else: "'Odoo has another wage or currency than was sent'"
    result: {id: steps.loaded.id}

  change:
    steps:
      loaded:
        call: load_change
        with: {engagement: input.engagement, department: input.department, start_date: input.start_date, salary: input.salary}
      booked:
        call: read_wage
        with: {id: steps.loaded.id}
        expect: [{that: "result.wage == round(dec(input.salary) / 12, 2)", else: "'Odoo has another wage than was sent'"}]
    result: {id: steps.loaded.id}

  read_wage:
    method: POST
    path: /json/2/hr.employee/read
    body: {ids: "[int(input.id)]", fields: "['wage', 'currency_id']"}
    idempotency: read
    outcomes:
      - {when: "status == 200 && type(body) == list", is: ok, result: {wage: "body[0].wage", currency: "body[0].currency_id[1]"}}
      - {when: "status == 200 && has(body.messages)", is: failed, detail: "body.messages.map(one, one.message).join('; ')"}
      - {when: "status in [400, 403, 404, 409, 422]", is: failed, detail: body.message}

  # An engagement that was rescinded is active again.
  load_enrolment:
    method: POST
    path: /json/2/hr.employee/load
    body:
      fields: "['id', 'active', 'name', 'company_id', 'department_id', 'identification_id', 'contract_date_start', 'wage']"
      data: >-
        [['engagement_' + sha256(input.engagement), '1', input.name, lookup('company', 'odoo_company_' + input.currency, 'value'),
          input.department, input.tax_id, input.start_date, string(round(dec(input.salary) / 12, 2))]]
    idempotency: natural
    outcomes:
      - {when: "status == 200 && type(body.ids) == list", is: ok, result: {id: "string(body.ids[0])"}}
      - {when: "status == 200", is: failed, detail: "body.messages.map(one, one.message).join('; ')"}
      - {when: "status in [400, 403, 404, 409, 422]", is: failed, detail: body.message}

  load_change:
    method: POST
    path: /json/2/hr.employee/load
    body:
      fields: "['id', 'department_id', 'contract_date_start', 'wage']"
      data: "[['engagement_' + sha256(input.engagement), input.department, input.start_date, string(round(dec(input.salary) / 12, 2))]]"
    idempotency: natural
    outcomes:
      - {when: "status == 200 && type(body.ids) == list", is: ok, result: {id: "string(body.ids[0])"}}
      - {when: "status == 200", is: failed, detail: "body.messages.map(one, one.message).join('; ')"}
      - {when: "status in [400, 403, 404, 409, 422]", is: failed, detail: body.message}

  # The employee stays active for the last payslip.
  end:
    method: POST
    path: /json/2/hr.employee/load
    body:
      fields: "['id', 'contract_date_end']"
      data: "[['engagement_' + sha256(input.engagement), input.last_day]]"
    idempotency: natural
    outcomes:
      - {when: "status == 200 && type(body.ids) == list", is: ok, result: {id: "string(body.ids[0])"}}
      - {when: "status == 200", is: failed, detail: "body.messages.map(one, one.message).join('; ')"}
      - {when: "status in [400, 403, 404, 409, 422]", is: failed, detail: body.message}

  # Removes the dates of the contract, so that nothing is paid, and archives the employee.
  rescind:
    method: POST
    path: /json/2/hr.employee/load
    body:
      fields: "['id', 'active', 'contract_date_start', 'contract_date_end']"
      data: "[['engagement_' + sha256(input.engagement), '0', '', '']]"
    idempotency: natural
    outcomes:
      - {when: "status == 200 && type(body.ids) == list", is: ok, result: {id: "string(body.ids[0])"}}
      - {when: "status == 200", is: failed, detail: "body.messages.map(one, one.message).join('; ')"}
      - {when: "status in [400, 403, 404, 409, 422]", is: failed, detail: body.message}
