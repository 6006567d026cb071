# Stripe: what is open of an invoice is a payment intent, which the customer's page pays by card or direct debit.
#
# Amounts are whole numbers of the smallest unit (`minor` in tables/currencies.csv). A key is remembered for at least 24 hours.
#
# For a real account, set SYNCLINE_PAYMENTS_URL=https://api.stripe.com and a secret key; with a test key, lower `rate` to 25/s. Payouts must
# be automatic: Stripe does not list the contents of manual ones.
#
# Compared: `create_intent`, `update_intent`, `refund`, `close_dispute`, `list_payout`
# with Stripe's library (tests/vendors/calls/stripe_payments.mjs). That includes direct debit. Not checked: limits, how long keys are
# remembered, and the mandate: the customer must have accepted it in a SetupIntent, and SEPA collects only euros.

connector: payments
title: Stripe
owner: {team: accounts-receivable, escalate: "#receivables"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
sandbox: true
base_url: {ref: "env:SYNCLINE_PAYMENTS_URL", default: "http://127.0.0.1:7272/payments"}
auth:
  scheme: bearer
  token: {ref: "env:SYNCLINE_PAYMENTS_KEY", default: sandbox-secret}
  headers: {Stripe-Version: 2026-12-16.endive}
limits: {concurrency: 8, rate: 100/s, burst: 50}
timeout: 15s
retry: {base: 250ms, cap: 1m, within: 20h, attempts_max: 500}
breaker: {failures: 10, open_for: 5s}
strict: true

# Stripe answers a key as it did the first time, for 24 hours, also with an error. A call that got a 500 may still take effect, so another
# key could apply it twice (docs.stripe.com/error-low-level).
outcomes:
  - {when: "status == 409", is: busy, detail: the same request is under way}
  - when: "status >= 500 && (default(headers['idempotent-replayed'], '') == 'true' || default(headers['stripe-should-retry'], '') == 'false')"
    is: hold
    detail: "'Stripe failed, and repeats that answer for 24 hours. Look in its dashboard, then resolve this, or retry tomorrow: ' + default(body.error.message, '')"
  - {when: "status in [400, 402, 403, 404]", is: failed, detail: body.error.message}

operations:
  create_intent:
    method: POST
    path: /v1/payment_intents
    headers: {Idempotency-Key: key}
    form:
      amount: input.amount
      currency: input.currency.lower()
      "metadata[invoice]": input.invoice
      description: "'Invoice ' + input.invoice"
      # With a mandate, the amount is collected by SEPA direct debit at once.
      customer?: input.mandate.customer
      payment_method?: input.mandate.payment_method
      "allowed_payment_method_types[0]?": "has(input.mandate) ? 'sepa_debit' : null"
      confirm?: "has(input.mandate) ? 'true' : null"
      off_session?: "has(input.mandate) ? 'true' : null"
    idempotency: header
    key_kept: 24h
    uncertain: resend
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id}}
    expect:
      - that: "body.amount == dec(input.amount) && body.currency == input.currency.lower()"
        else: "'sent ' + string(input.amount) + ' ' + input.currency + ', but ' + body.id + ' has ' + string(body.amount) + ' ' + body.currency.upper()"

  # Less is open than before, or nothing: then the intent is cancelled.
  update_intent:
    method: POST
    path: "/v1/payment_intents/{input.id}"
    follow: "input.amount > 0 ? null : input.id + '/cancel'"            # beside the path
    headers: {Idempotency-Key: key}
    form: {"amount?": "input.amount > 0 ? input.amount : null"}
    idempotency: header
    key_kept: 24h
    uncertain: resend
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id}}
      # It was paid, or is cancelled: there is nothing to change. What is open again is paid by bank transfer.
      - {when: "status == 400 && body.error.code == 'payment_intent_unexpected_state'", is: ok, result: {id: input.id}}
    expect:
      - that: "status == 400 || input.amount <= 0 || body.amount == dec(input.amount)"
        else: "'sent ' + string(input.amount) + ', but ' + body.id + ' has ' + string(body.amount)"

  refund:
    method: POST
    path: /v1/refunds
    headers: {Idempotency-Key: key}
    form: {charge: input.charge, amount: input.amount}
    idempotency: header
    key_kept: 24h
    uncertain: resend
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id}}
    expect:
      - that: "body.amount == dec(input.amount)"
        else: "'sent ' + string(input.amount) + ', but ' + body.id + ' has ' + string(body.amount)"

  # Whoever closes a dispute accepts that it is lost.
  close_dispute:
    method: POST
    path: "/v1/disputes/{input.dispute}/close"
    headers: {Idempotency-Key: key}
    form: {}                                                            # else the input would be sent as JSON
    idempotency: header
    key_kept: 24h
    uncertain: resend
    outcomes:
      - {when: "status == 200", is: ok, result: {status: body.status}}

  # What a payout consists of, a page at a time. `rate` is 0 unless the line was converted from another currency.
  list_payout:
    method: GET
    path: /v1/balance_transactions
    query: {payout: input.payout, limit: "'100'", "starting_after?": "input.after == '' ? null : input.after"}
    outcomes:
      - when: "status == 200"
        is: ok
        result:
          more: body.has_more
          lines: "body.data.map(line, {'id': line.id, 'type': line.type, 'source': line.source, 'amount': line.amount, 'fee': line.fee, 'rate': default(line.exchange_rate, 0)})"

subscribes:
  invoice:
    when: "invoice.open > 0 || default(invoice.ids.payments, '') != ''"
    create: create_intent
    operation: update_intent
    with:
      invoice: entity.key
      currency: invoice.currency
      amount: "to_provider(math.greatest(invoice.open, 0), invoice.currency)"
    id: result.id

# Where people see its records.
link: "https://dashboard.stripe.com/payments/{id}"
