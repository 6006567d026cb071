# Revenue recognition: a change is a job (202 and `Location`). Whether it counts is asked under the request's own id, which is the
# effect's key; so a lost answer is asked about in the same way.
#
# A template: only the sandbox has this API. Keep the operations' names, inputs and results, and write your system's requests.
# For Certinia, there is config/vendors/revenue_certinia.yaml. Zuora Revenue needs no calls: it collects its lines from Zuora Billing.

connector: revenue
title: Revenue recognition
owner: {team: revenue-accounting, escalate: "#revenue"}
class: {latency: realtime, criticality: normal, failure_tolerance: 1h}
sandbox: true
base_url: {ref: "env:SYNCLINE_REVENUE_URL", default: "http://127.0.0.1:7272/revenue"}
auth: {scheme: api_key, header: x-api-key, value: {ref: "env:SYNCLINE_REVENUE_KEY", default: sandbox-secret}}
limits: {concurrency: 12, rate: 200/s, burst: 100}
timeout: 10s
retry: {base: 100ms, cap: 30s, within: 24h, attempts_max: 500}
breaker: {failures: 10, open_for: 5s}
strict: true
ordered: true

operations:
  set_treatment:
    method: PUT
    path: "/api/v1/treatments/{input.contract}"
    headers: {X-Request-Id: key}
    body:
      method: input.method
      amount: input.amount
      start_date: input.start_date
      end_date: input.end_date
      lines: "input.lines.map(line, {'product': line.product, 'amount': line.amount})"
    idempotency: natural
    uncertain: probe
    outcomes:
      # Accepted is not yet posted: the probe tells.
      - {when: "status == 202", is: retry, detail: "'the job is ' + body.status"}
      - {when: "status in [400, 403, 404, 422]", is: failed, detail: body.error.message}
    expect:
      - that: "dec(result.amount) == dec(input.amount)"
        else: "'sent ' + string(input.amount) + ', but ' + string(result.amount) + ' is recognized'"
    probe:
      method: GET
      path: "/api/v1/treatments/{input.contract}"
      query: {request: key}
      found: "status == 200 && body.status == 'posted'"
      absent: "status == 404"
      pending: "status == 200 && body.status == 'queued'"
      result: {contract: body.contract, amount: body.amount}
      after: 50ms

  withdraw_treatment:
    method: DELETE
    path: "/api/v1/treatments/{input.contract}"
    headers: {X-Request-Id: key}
    idempotency: natural
    outcomes:
      - {when: "status == 204", is: ok, result: {contract: input.contract}}

  read_treatment:
    method: GET
    path: "/api/v1/treatments/{input.contract}"
    outcomes:
      - {when: "status == 200", is: ok, result: {method: body.method, amount: body.amount, start_date: body.start_date, end_date: body.end_date, lines: body.lines}}
      - {when: "status == 404", is: failed, detail: "body.error.message"}
