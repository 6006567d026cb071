# Payroll: knows no keys, so an engagement is looked up before it is enrolled again. 423 while payroll runs: nothing was applied.
#
# A template: only the sandbox has this API. Keep the operations' names, inputs and results, and write your system's requests.
# For Odoo, there is config/vendors/payroll_odoo.yaml.

connector: payroll
title: Payroll
owner: {team: payroll, escalate: "#payroll"}
class: {latency: realtime, criticality: normal, failure_tolerance: 4h}
sandbox: true
base_url: {ref: "env:SYNCLINE_PAYROLL_URL", default: "http://127.0.0.1:7272/payroll"}
auth:
  scheme: basic
  username: {ref: "env:SYNCLINE_PAYROLL_USER", default: syncline-sandbox}
  password: {ref: "env:SYNCLINE_PAYROLL_PASSWORD", default: sandbox-secret}
limits: {concurrency: 6, rate: 200/s, burst: 100}
timeout: 20s
retry: {base: 250ms, cap: 5m, within: 72h, attempts_max: 900}
breaker: {failures: 10, open_for: 5s}
strict: true
ordered: true

# Refusals, for all operations.
outcomes:
  - {when: "status in [400, 403, 404, 422]", is: failed, detail: body.confirmMessage.text}

operations:
  enrol:
    method: POST
    path: /payroll/v1/engagements
    headers: {X-Request-Id: key}
    body:
      engagement: input.engagement
      name: input.name
      start_date: input.start_date
      salary: input.salary
      currency: input.currency
      department: input.department
      taxId: input.tax_id
    idempotency: none
    uncertain: probe
    outcomes:
      - {when: "status == 201", is: ok, result: {id: body.id}}
      - {when: "status == 423", is: busy, detail: body.confirmMessage.text}
    expect:
      - that: "dec(body.salary) == dec(input.salary) && body.currency == input.currency"
        else: "'payroll has another salary or currency than was sent'"        # without figures, as salaries are masked
    probe:
      method: GET
      path: "/payroll/v1/engagements/{input.engagement}"
      found: "status == 200"
      absent: "status == 404"
      result: {id: body.id}
      after: 500ms
  change:
    method: PATCH
    path: "/payroll/v1/engagements/{input.engagement}"
    headers: {X-Request-Id: key}
    body: {department: input.department, salary: input.salary, start_date: input.start_date}
    idempotency: natural
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id}}
      - {when: "status == 423", is: busy, detail: body.confirmMessage.text}
    expect:
      - {that: "dec(body.salary) == dec(input.salary)", else: "'payroll has another salary than was sent'"}
  end:
    method: POST
    path: "/payroll/v1/engagements/{input.engagement}/end"
    headers: {X-Request-Id: key}
    body: {last_day: input.last_day}
    idempotency: natural
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id}}
      - {when: "status == 423", is: busy, detail: body.confirmMessage.text}
  rescind:
    method: POST
    path: "/payroll/v1/engagements/{input.engagement}/rescind"
    headers: {X-Request-Id: key}
    body: {reason: input.reason}
    idempotency: natural
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id}}
      - {when: "status == 423", is: busy, detail: body.confirmMessage.text}
