# Salesforce CPQ: quotes are read before they are acted on, and told what became of them.
#
# For a real org, set address and credentials as in crm.yaml. Quotes need the fields Subscription__c and Reason__c, and the statuses that
# the processes send.
#
# Compared: `read_quote`, `update_quote`
# and the sign-in, with JSforce (tests/vendors/calls/salesforce.mjs). Not checked: names of fields, and limits.

connector: cpq
title: Salesforce CPQ
owner: {team: deal-desk, escalate: "#deal-desk"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
sandbox: true
base_url: {ref: "env:SYNCLINE_CPQ_URL", default: "http://127.0.0.1:7272/cpq"}
auth:
  scheme: oauth2_client_credentials
  token_url: /services/oauth2/token
  client_id: {ref: "env:SYNCLINE_CPQ_CLIENT_ID", default: syncline-sandbox}
  client_secret: {ref: "env:SYNCLINE_CPQ_CLIENT_SECRET", default: sandbox-secret}
limits: {concurrency: 12, rate: 200/s, burst: 100}
timeout: 10s
retry: {base: 200ms, cap: 30s, within: 24h, attempts_max: 500}
breaker: {failures: 10, open_for: 5s}
strict: true
ordered: true

# Refusals, for all operations.
outcomes:
  - {when: "status in [400, 403, 404]", is: failed, detail: "body[0].errorCode + ': ' + body[0].message"}

operations:
  read_quote:
    method: GET
    path: "/services/data/v62.0/sobjects/SBQQ__Quote__c/{input.quote_id}"
    query: {fields: "'Id,SBQQ__Status__c'"}
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.Id, status: body.SBQQ__Status__c}}
      - {when: "status == 403 && body[0].errorCode == 'REQUEST_LIMIT_EXCEEDED'", is: throttled, wait: "5"}
      - {when: "status == 404", is: failed, detail: "'there is no quote ' + input.quote_id"}

  update_quote:
    method: PATCH
    path: "/services/data/v62.0/sobjects/SBQQ__Quote__c/{input.quote_id}"
    # Salesforce does not know this header; it is for traces, and for the sandbox's ledger.
    headers: {X-Request-Id: key}
    body: {SBQQ__Status__c: input.status, Subscription__c: input.subscription, Reason__c: input.reason}
    idempotency: natural
    outcomes:
      - {when: "status == 204", is: ok, result: {id: input.quote_id}}
      - {when: "status == 403 && body[0].errorCode == 'REQUEST_LIMIT_EXCEEDED'", is: throttled, wait: "5"}
      - {when: "status >= 400 && status < 500 && body[0].errorCode == 'UNABLE_TO_LOCK_ROW'", is: busy}
