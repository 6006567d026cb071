# Gainsight: what support a customer is entitled to, and what renewal is forecast. Both are put and read by external id.
#
# A template: only the sandbox has this API. Keep the operations' names, inputs and results, and write your system's requests.
# It borrows Gainsight's habits, but does not work with Gainsight.

connector: success
title: Gainsight
owner: {team: customer-success, escalate: "#customer-success"}
class: {latency: realtime, criticality: normal, failure_tolerance: 1h}
sandbox: true
base_url: {ref: "env:SYNCLINE_SUCCESS_URL", default: "http://127.0.0.1:7272/success"}
auth: {scheme: api_key, header: accesskey, value: {ref: "env:SYNCLINE_SUCCESS_KEY", default: sandbox-secret}}
limits: {concurrency: 12, rate: 200/s, burst: 100}
timeout: 10s
retry: {base: 200ms, cap: 30s, within: 24h, attempts_max: 500}
breaker: {failures: 10, open_for: 5s}
strict: true
ordered: true

operations:
  upsert_entitlement:
    method: PUT
    path: "/v1/data/objects/Entitlement/{input.subscription}"
    headers: {X-Request-Id: key}
    body: {account: input.account_id, level: input.level, status: input.status, start_date: input.start_date, end_date: input.end_date}
    idempotency: natural
    outcomes:
      - {when: "status == 200 && body.result", is: ok, result: {id: body.data.Gsid}}
      - {when: "status == 200", is: failed, detail: "body.errorCode + ': ' + body.errorDesc"}
  upsert_forecast:
    method: PUT
    path: "/v1/data/objects/RenewalForecast/{input.subscription}"
    headers: {X-Request-Id: key}
    body: {account: input.account_id, amount: input.amount, currency: input.currency, renewal_date: input.renewal_date}
    idempotency: natural
    outcomes:
      - {when: "status == 200 && body.result", is: ok, result: {id: body.data.Gsid}}
      - {when: "status == 200", is: failed, detail: "body.errorCode + ': ' + body.errorDesc"}
    expect: []                                        # a forecast books nothing
  delete_entitlement:
    method: DELETE
    path: "/v1/data/objects/Entitlement/{input.subscription}"
    headers: {X-Request-Id: key}
    idempotency: natural
    outcomes:
      - {when: "status == 200 && body.result", is: ok, result: {id: body.data.Gsid}}
      - {when: "status == 200", is: failed, detail: "body.errorCode + ': ' + body.errorDesc"}
  delete_forecast:
    method: DELETE
    path: "/v1/data/objects/RenewalForecast/{input.subscription}"
    headers: {X-Request-Id: key}
    idempotency: natural
    outcomes:
      - {when: "status == 200 && body.result", is: ok, result: {id: body.data.Gsid}}
      - {when: "status == 200", is: failed, detail: "body.errorCode + ': ' + body.errorDesc"}
  read_entitlement:
    method: GET
    path: "/v1/data/objects/Entitlement/{input.subscription}"
    outcomes:
      - {when: "status == 200 && body.result && size(body.data.records) == 1", is: ok, result: "body.data.records[0]"}
      - {when: "status == 200 && body.result", is: failed, detail: "'there is no entitlement for ' + input.subscription"}
      - {when: "status == 200", is: failed, detail: "body.errorCode + ': ' + body.errorDesc"}
  read_forecast:
    method: GET
    path: "/v1/data/objects/RenewalForecast/{input.subscription}"
    outcomes:
      - {when: "status == 200 && body.result && size(body.data.records) == 1", is: ok, result: "body.data.records[0]"}
      - {when: "status == 200 && body.result", is: failed, detail: "'there is no forecast for ' + input.subscription"}
      - {when: "status == 200", is: failed, detail: "body.errorCode + ': ' + body.errorDesc"}
