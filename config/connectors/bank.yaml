# Validation of bank accounts: a job is begun, and asked for until the account's bank has answered. Its reference is the effect's key,
# and a reference is used once, so what is sent again begins nothing: 409.
#
# A template: only the sandbox has this API. Keep the operations' names, inputs and results, and write your system's requests.

connector: bank
title: Bank account validation
owner: {team: treasury, escalate: "#treasury"}
class: {latency: realtime, criticality: normal, failure_tolerance: 1h}
sandbox: true
base_url: {ref: "env:SYNCLINE_BANK_URL", default: "http://127.0.0.1:7272/bank"}
auth:
  scheme: api_key
  header: X-Api-Key
  value: {ref: "env:SYNCLINE_BANK_API_KEY", default: sandbox-secret}
limits: {concurrency: 8, rate: 50/s, burst: 50}
timeout: 10s
retry: {base: 250ms, cap: 5m, within: 3d, attempts_max: 1000}
breaker: {failures: 10, open_for: 5s}
strict: true

operations:
  # The result's verdict: match, no_match, unknown_account, or invalid where the number itself cannot be right.
  validate:
    method: POST
    path: /v1/validations
    headers: {X-Request-Id: key}
    body: {reference: key, customer: input.customer, holder: input.holder, country: input.country, iban: input.iban}
    idempotency: natural
    uncertain: probe
    outcomes:
      # The job has begun, now or earlier: what comes of it is asked for.
      - {when: "status in [202, 409]", is: retry, detail: the bank has not answered yet}
      - {when: "status == 422 && body.code == 'invalid_iban'", is: ok, result: {verdict: "'invalid'", reference: key}}
      - {when: "status in [400, 403, 404, 422]", is: failed, detail: "body.code + ': ' + body.message"}
    probe:
      method: GET
      path: "/v1/validations/{key}"
      found: "status == 200 && body.status == 'complete'"
      absent: "status == 404"
      pending: "status == 200 && has(body.status)"
      result: {verdict: body.verdict, reference: body.reference}
      after: 200ms
