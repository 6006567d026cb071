# VIES: whether a VAT number of the EU is registered. It needs no key.
#
# Written from the Commission's description of its REST service; there is no official library. Not checked: its limits and the
# list of error codes. It reports with the status 200 that a member state cannot be asked, which is never taken as "invalid".

connector: vies
title: VIES
owner: {team: tax, escalate: "#tax-desk"}
class: {latency: realtime, criticality: normal, failure_tolerance: 4h}
base_url: {ref: "env:VIES_URL", default: "https://ec.europa.eu/taxation_customs/vies"}
auth: {scheme: none}
limits: {concurrency: 1, rate: 1/s}
timeout: 30s
retry: {base: 5s, cap: 30m, within: 3d, attempts_max: 1000}
breaker: {failures: 10, open_for: 1m}
strict: true

operations:
  check_tax_id:
    method: POST
    path: /rest-api/check-vat-number
    body:
      countryCode: "input.tax_id.substring(0, 2)"
      vatNumber: "input.tax_id.substring(2)"
      requesterMemberStateCode?: "own_vat_id() == '' ? null : own_vat_id().substring(0, 2)"
      requesterNumber?: "own_vat_id() == '' ? null : own_vat_id().substring(2)"
    idempotency: read
    receives: vies_answer
    outcomes:
      - when: "string([default(body.errorWrappers, []), default(body.userError, '')]).matches('UNAVAILABLE|MAX_CONCURRENT_REQ|TIMEOUT')"
        is: busy
        detail: the member state cannot be asked just now
      - {when: "status == 200 && (has(body.valid) || !has(body.errorWrappers))", is: ok, result: {valid: body.valid, consultation: "or_null(default(body.requestIdentifier, null))"}}
      - {when: "default(body.errorWrappers[0].error, '') == 'INVALID_INPUT'", is: ok, result: {valid: false}}
      - {when: "status in [200, 400, 403]", is: failed, detail: "body.errorWrappers[0].error"}

# The objects that the system sends, with the members that we read.
# They are named as our expressions read them, and are not checked against a description by the Commission.
objects:
  vies_answer: {valid: bool, "requestIdentifier, userError": text, errorWrappers: [{error: INVALID_INPUT | ...}]}
