# Adyen: payment links, captures, cancellations and refunds. What became of them comes as a webhook (preset `adyen`).
#
#   ADYEN_URL       https://checkout-test.adyen.com/v72, or live https://PREFIX-checkout-live.adyenpayments.com/checkout/v72
#   ADYEN_API_KEY   of a web service user with the role Checkout
#
# `merchant` is your merchant account. Amounts are whole numbers of the smallest unit: 1250 is 12.50 EUR, and 1250 JPY.
# Checked against Adyen's own library (tests/vendors/calls/adyen.mjs). Not checked: limits, and how long keys are remembered.

connector: adyen
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
title: Adyen
owner: {team: integration, escalate: "#integration"}
base_url: {ref: "env:ADYEN_URL"}
auth: {scheme: api_key, header: X-API-Key, value: {ref: "env:ADYEN_API_KEY"}}
limits: {concurrency: 8, rate: 20/s}
timeout: 60s
retry: {base: 500ms, cap: 5m, within: 6d}             # Adyen remembers keys for 7 days at least
breaker: {failures: 10, open_for: 30s}
strict: true

# A repeat that arrives while the first request is running gets 409 or 422 with the code 704. That, and any error with `transient-error`, is
# sent again with the same key (docs.adyen.com, "API idempotency").
outcomes:
  - {when: "status in [409, 422] && default(body.errorCode, '') == '704'", is: retry, detail: the same request is under way}
  - {when: "status in [409, 422] && default(headers['transient-error'], '') == 'true'", is: retry, detail: body.message}
  - {when: "status == 409", is: unclear, detail: body.message}
  - {when: "status in [400, 403, 404, 422]", is: failed, detail: body.message}

operations:
  create_payment_link:
    method: POST
    path: /paymentLinks
    headers: {Idempotency-Key: sha256(key)}           # at most 64 characters
    body:
      merchantAccount: input.merchant
      reference: input.reference
      amount: {currency: input.currency, value: input.amount}
      shopperReference?: input.customer
      description?: input.description
    idempotency: header
    key_kept: 7d
    uncertain: resend
    outcomes:
      - {when: "status in [200, 201]", is: ok, result: {id: body.id, url: body.url, status: body.status}}
    expect:
      - that: "body.amount.value == dec(input.amount) && body.amount.currency == input.currency"
        else: "'sent ' + string(input.amount) + ' ' + input.currency + ', but Adyen has ' + string(body.amount.value) + ' ' + body.amount.currency"

  get_payment_link:
    method: GET
    path: "/paymentLinks/{input.id}"
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id, status: body.status}}

  expire_payment_link:
    method: PATCH
    path: "/paymentLinks/{input.id}"
    body: {status: "'expired'"}
    idempotency: natural
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id, status: body.status}}

  capture_payment:
    method: POST
    path: "/payments/{input.payment_id}/captures"
    headers: {Idempotency-Key: sha256(key)}
    body: {merchantAccount: input.merchant, amount: {currency: input.currency, value: input.amount}, reference: input.reference}
    idempotency: header
    key_kept: 7d
    uncertain: resend
    outcomes:
      - {when: "status in [200, 201]", is: ok, result: {id: body.pspReference, status: body.status}}
    expect:
      - that: "body.amount.value == dec(input.amount) && body.amount.currency == input.currency"
        else: "'sent ' + string(input.amount) + ' ' + input.currency + ', but Adyen has ' + string(body.amount.value) + ' ' + body.amount.currency"

  refund_payment:
    method: POST
    path: "/payments/{input.payment_id}/refunds"
    headers: {Idempotency-Key: sha256(key)}
    body: {merchantAccount: input.merchant, amount: {currency: input.currency, value: input.amount}, reference: input.reference}
    idempotency: header
    key_kept: 7d
    uncertain: resend
    outcomes:
      - {when: "status in [200, 201]", is: ok, result: {id: body.pspReference, status: body.status}}
    expect:
      - that: "body.amount.value == dec(input.amount) && body.amount.currency == input.currency"
        else: "'sent ' + string(input.amount) + ' ' + input.currency + ', but Adyen has ' + string(body.amount.value) + ' ' + body.amount.currency"

  cancel_payment:
    method: POST
    path: "/payments/{input.payment_id}/cancels"
    headers: {Idempotency-Key: sha256(key)}
    body: {merchantAccount: input.merchant, reference: input.reference}
    idempotency: header
    key_kept: 7d
    uncertain: resend
    outcomes:
      - {when: "status in [200, 201]", is: ok, result: {id: body.pspReference, status: body.status}}
