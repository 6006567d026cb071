# Coupa: suppliers are read, and told what became of them. What the business forbids comes with the codes 420 to 431 that its neighbour
# Ariba is known for: 424 passes (a workflow holds the supplier), the others do not.
#
# A template: only the sandbox has this API. Keep the operations' names, inputs and results, and write your system's requests.
# It borrows Coupa's habits, but does not work with Coupa. For that, there is config/vendors/sourcing_coupa.yaml.

connector: sourcing
title: Coupa
owner: {team: procurement, escalate: "#procurement"}
class: {latency: realtime, criticality: normal, failure_tolerance: 1h}
sandbox: true
base_url: {ref: "env:SYNCLINE_SOURCING_URL", default: "http://127.0.0.1:7272/sourcing"}
auth:
  scheme: oauth2_client_credentials
  token_url: /oauth2/token
  client_id: {ref: "env:SYNCLINE_SOURCING_CLIENT_ID", default: syncline-sandbox}
  client_secret: {ref: "env:SYNCLINE_SOURCING_CLIENT_SECRET", default: sandbox-secret}
  scope: core.supplier.read core.supplier.write
limits: {concurrency: 8, rate: 100/s, burst: 50}
timeout: 10s
retry: {base: 250ms, cap: 1m, within: 24h, attempts_max: 500}
breaker: {failures: 10, open_for: 5s}
strict: true
# `active`, sent once more after a lost answer, must not arrive after `offboarded`.
ordered: true

# Refusals, for all operations.
outcomes:
  - {when: "status in [400, 403, 404, 420, 421, 422, 423, 425, 426, 427, 428, 430, 431]", is: failed, detail: "body.errors.error[0]"}

operations:
  get_supplier:
    method: GET
    path: "/api/suppliers/{input.number}"
    outcomes:
      - when: "status == 200 && has(body.status)"
        is: ok
        result:
          name: "default(body.name, '')"
          status: "default(body.status, '')"
          tax_id: "default(body['tax-id'], '')"
          country: "default(body.country, '')"
          currency: "default(body.currency, '')"
          email: "default(body['primary-contact'].email, '')"
          iban: "default(body['remit-to'].iban, '')"
          insured_until: "default(body['insured-until'], '')"
          purchasing_org: "default(body['purchasing-org'], '')"
          updated_by: "default(body['updated-by'].login, '')"
      - {when: "status == 424", is: busy, detail: a workflow holds the supplier}

  report_status:
    method: PUT
    path: "/api/suppliers/{input.number}"
    headers: {X-Request-Id: key}
    body: {erp-number: input.vendor_id, erp-status: input.status}
    idempotency: natural
    outcomes:
      - {when: "status == 200 && has(body.status)", is: ok, result: {}}
      - {when: "status == 424", is: busy, detail: a workflow holds the supplier}

  restore_bank:
    method: PUT
    path: "/api/suppliers/{input.number}"
    headers: {X-Request-Id: key}
    body: {remit-to: {iban: input.iban}, updated-by: {login: "'syncline'"}}
    idempotency: natural
    outcomes:
      - {when: "status == 200 && has(body.status)", is: ok, result: {}}
      - {when: "status == 424", is: busy, detail: a workflow holds the supplier}
