# Workday: workers are read; what was done for them is reported as an event, a business process that is complete only later. The probe
# asks for it under our own request id.
#
# A template: only the sandbox has this API. Keep the operations' names, inputs and results, and write your system's requests.
# It borrows Workday's habits, but does not work with Workday. For Personio, there is config/vendors/hr_personio.yaml.

connector: hr
title: Workday
owner: {team: people-operations, escalate: "#people-ops"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
sandbox: true
base_url: {ref: "env:SYNCLINE_HR_URL", default: "http://127.0.0.1:7272/hr"}
auth:
  scheme: oauth2_client_credentials
  token_url: /ccx/oauth2/acme/token
  client_id: {ref: "env:SYNCLINE_HR_CLIENT_ID", default: syncline-sandbox}
  client_secret: {ref: "env:SYNCLINE_HR_CLIENT_SECRET", default: sandbox-secret}
limits: {concurrency: 8, rate: 200/s, burst: 100}
timeout: 15s
retry: {base: 100ms, cap: 1m, within: 24h, attempts_max: 500}
breaker: {failures: 10, open_for: 5s}
strict: true

# Refusals, for all operations.
outcomes:
  - {when: "status in [400, 403, 404]", is: failed, detail: body.error}

operations:
  get_worker:
    method: GET
    path: "/ccx/api/v1/acme/workers/{input.worker}"
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id, tax_id: body.taxId}}

  report:
    method: POST
    path: "/ccx/api/v1/acme/workers/{input.worker}/events"
    headers: {X-Request-Id: key}
    body: {type: input.type, effectiveDate: input.date}
    idempotency: header
    uncertain: probe
    outcomes:
      - {when: "status == 202", is: retry, detail: "'the business process is ' + body.status"}
    probe:
      method: GET
      path: "/ccx/api/v1/acme/events/{key}"
      found: "status == 200 && body.status == 'Successfully Completed'"
      absent: "status == 404"
      pending: "status == 200 && body.status == 'In Progress'"
      result: {event: body.id}
      after: 50ms
