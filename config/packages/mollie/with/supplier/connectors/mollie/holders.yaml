# Verification of Payee: is this the name of the account's holder?
#
#   MOLLIE_ACCESS_TOKEN   an advanced access token with business-account-payee-verifications.write, for a Mollie Business Account
#
# Mollie calls this API a beta. Only banks that take part in SEPA's scheme answer. In test mode almost every name matches.
# The request is that of Mollie's own library (tests/vendors/calls/bank_mollie.mjs). Not checked: limits, prices, and whether Mollie's
# terms let you check an account that you pay through another bank.

extends: mollie

operations:
  check_holder:
    method: POST
    path: /v2/business-accounts/payee-verifications
    auth: {scheme: bearer, token: {ref: "env:MOLLIE_ACCESS_TOKEN"}}
    body:
      creditorBankAccount: {accountHolderName: input.holder, format: "'iban'", accountNumber: input.iban}
    idempotency: read
    receives: mollie_verification
    outcomes:
      - when: "status == 200"
        is: ok
        result: {verdict: "body.verificationResult.outcome.replace('-', '_')", name?: body.verificationResult.accountHolderName}
