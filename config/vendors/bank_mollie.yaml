# Mollie as `bank` of the shipped processes: is this the name of the account's holder? (Verification of Payee)
#
#   MOLLIE_ACCESS_TOKEN   an advanced access token with business-account-payee-verifications.write, for a Mollie Business Account
#
# Mollie calls this API a beta. Only banks that take part in SEPA's Verification of Payee answer; for others the verdict is
# `not_available`. Do not use test mode for real suppliers: there, almost every name matches.
#
# Checked against Mollie's own library (tests/vendors/calls/bank_mollie.mjs). Not checked: limits, prices, the permission that the token
# needs, and whether Mollie's terms let you check an account that you pay through another bank.

connector: bank
class: {latency: realtime, criticality: normal, failure_tolerance: 1h}
title: Mollie Verification of Payee
owner: {team: treasury, escalate: "#treasury"}
base_url: {ref: "env:MOLLIE_URL", default: "https://api.mollie.com"}
auth: {scheme: bearer, token: {ref: "env:MOLLIE_ACCESS_TOKEN"}}
limits: {concurrency: 2, rate: 2/s}
timeout: 30s
retry: {base: 1s, cap: 5m, within: 3d}
breaker: {failures: 10, open_for: 30s}
strict: true

operations:
  # The verdict is match, close_match, no_match or not_available; the processes accept only the first. A check has no id at Mollie, so the
  # reference is our key. The key is not sent: a check changes nothing, and a repeated one must not get a remembered error.
  validate:
    method: POST
    path: /v2/business-accounts/payee-verifications
    body:
      creditorBankAccount: {accountHolderName: input.holder, format: "'iban'", accountNumber: "input.iban.replace(' ', '')"}
    idempotency: natural
    outcomes:
      - {when: "status == 200", is: ok, result: {verdict: "body.verificationResult.outcome.replace('-', '_')", reference: key}}
      - {when: "status in [400, 403, 404, 422]", is: failed, detail: body.detail}
