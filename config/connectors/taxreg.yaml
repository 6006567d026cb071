# VIES: whether a tax number is registered. It has no keys and needs none: a question changes nothing. It says with HTTP 200 that a
# member state cannot be asked just now.
#
# For the real service, set SYNCLINE_TAXREG_URL=https://ec.europa.eu/taxation_customs/vies, and write your own VAT id into
# tables/company.csv: only then does a check have a consultation number, which is your evidence. VIES knows only numbers of the EU.
#
# Compared: `check`
# with a request that is written by hand (tests/vendors/calls/vies.mjs): there is no official library. Not checked: limits and error codes.

connector: taxreg
title: VIES
owner: {team: tax, escalate: "#tax-desk"}
class: {latency: realtime, criticality: normal, failure_tolerance: 4h}
sandbox: true
base_url: {ref: "env:SYNCLINE_TAXREG_URL", default: "http://127.0.0.1:7272/taxreg"}
auth: {scheme: none}
limits: {concurrency: 4, rate: 50/s, burst: 20}
timeout: 20s
retry: {base: 500ms, cap: 5m, within: 3d, attempts_max: 1000}
breaker: {failures: 10, open_for: 5s}
strict: true

operations:
  check:
    method: POST
    path: /rest-api/check-vat-number
    headers: {X-Request-Id: key}
    body:
      countryCode: input.country
      vatNumber: input.number
      requesterMemberStateCode?: "cel.bind(own, default(lookup('company', 'vat_id', 'value'), ''), own == '' ? null : own.substring(0, 2))"
      requesterNumber?: "cel.bind(own, default(lookup('company', 'vat_id', 'value'), ''), own == '' ? null : own.substring(2))"
    idempotency: natural
    outcomes:
      - {when: "status == 200 && has(body.valid)", is: ok, result: {valid: body.valid, consultation: "default(body.requestIdentifier, '')"}}
      - when: "status == 200 && body.errorWrappers[0].error.matches('UNAVAILABLE|MAX_CONCURRENT_REQ|TIMEOUT')"
        is: busy
        detail: "body.errorWrappers[0].error"
      - {when: "status in [200, 400, 403]", is: failed, detail: "body.errorWrappers[0].error"}
