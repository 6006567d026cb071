# Stripe: customers, invoices, payments, refunds and payouts.
#
#   STRIPE_KEY   a secret or restricted key; with `sk_test_…` nothing costs money
#
# Amounts are whole numbers of the smallest unit: 1250 is 12.50 EUR, and 1250 JPY.
# Checked against Stripe's own library (tests/vendors/calls/stripe.mjs). Not checked: limits, and how long keys are remembered.

connector: stripe
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
title: Stripe
owner: {team: integration, escalate: "#integration"}
base_url: {ref: "env:STRIPE_URL", default: "https://api.stripe.com"}
auth:
  scheme: bearer
  token: {ref: "env:STRIPE_KEY"}
  headers: {Stripe-Version: 2026-12-16.endive}
limits: {concurrency: 8, rate: 20/s}                  # test mode allows 25 a second, live mode 100
timeout: 30s
retry: {base: 500ms, cap: 5m, within: 20h}            # Stripe remembers keys for 24 hours
breaker: {failures: 10, open_for: 30s}
strict: true
link: "https://dashboard.stripe.com/search?query={id}"
receives: {error: stripe_error}

# Stripe answers a key as it did the first time, for 24 hours, also with an error. A call that got a 500 may still take effect, so another
# key could apply it twice (docs.stripe.com/error-low-level).
outcomes:
  - {when: "status == 409", is: busy, detail: the same request is under way}
  - when: "status >= 500 && (default(headers['idempotent-replayed'], '') == 'true' || default(headers['stripe-should-retry'], '') == 'false')"
    is: hold
    detail: "'Stripe failed, and repeats that answer for 24 hours. Look in its dashboard, then resolve this, or retry tomorrow: ' + default(body.error.message, '')"
  - {when: "status in [400, 402, 403, 404]", is: failed, detail: body.error.message}

operations:
  create_customer:
    method: POST
    path: /v1/customers
    headers: {Idempotency-Key: key}
    form:
      name: input.name
      email?: input.email
      phone?: input.phone
      "address[line1]?": input.street
      "address[city]?": input.city
      "address[postal_code]?": input.postal_code
      "address[country]?": input.country
      "metadata[number]": input.number
    idempotency: header
    key_kept: 24h
    uncertain: resend
    receives: stripe_customer
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id}}

  # Writes the members that `changed` names, and clears those without a value. Without `changed`, writes all that have one.
  # An address is written whole.
  update_customer:
    input: {id: text, changed?: [text], number: text, name: text, email?: text, phone?: text, street?: text, city?: text, postal_code?: text, country?: text}
    method: POST
    path: "/v1/customers/{input.id}"
    headers: {Idempotency-Key: key}
    form:
      # With `?`, an entry would be left out as soon as a member of `input` that it names is absent.
      name?: "cel.bind(all, input, 'name' in default(all.changed, keys(all)) ? all.name : null)"
      email?: "cel.bind(all, input, 'email' in default(all.changed, keys(all)) ? default(all.email, has(all.changed) ? '' : null) : null)"
      phone?: "cel.bind(all, input, 'phone' in default(all.changed, keys(all)) ? default(all.phone, has(all.changed) ? '' : null) : null)"
      address?: >-
        cel.bind(all, input, cel.bind(members, {'line1': 'street', 'city': 'city', 'postal_code': 'postal_code', 'country': 'country'},
        cel.bind(given, keys(all).filter(name, all[name] != null), members.exists(field, member, member in default(all.changed, given))
        ? members.transformMap(field, member, member in given + default(all.changed, []), default(all[member], '')) : null)))
      "metadata[number]": input.number
    idempotency: header
    key_kept: 24h
    uncertain: resend
    receives: stripe_customer
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id}}

  # The newest first.
  list_customers:
    method: GET
    path: /v1/customers
    query: {limit: "100", starting_after?: input.cursor}
    receives: {data: [stripe_customer], has_more: bool}
    outcomes:
      - when: "status == 200"
        is: ok
        result:
          customers: "body.data.map(one, {'id': one.id, 'name': one.name, 'email': one.email})"
          more: body.has_more
          next: "body.has_more ? last(body.data).id : null"

  # A draft. Add its lines, then send it.
  create_invoice:
    method: POST
    path: /v1/invoices
    headers: {Idempotency-Key: key}
    form:
      customer: input.customer_id
      currency: input.currency.lower()
      collection_method: "'send_invoice'"
      due_date: int(timestamp(input.due_date))
      auto_advance: "false"
      "metadata[number]": input.number
    idempotency: header
    key_kept: 24h
    uncertain: resend
    receives: stripe_invoice
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id, status: body.status}}

  add_invoice_line:
    method: POST
    path: /v1/invoiceitems
    headers: {Idempotency-Key: key}
    form:
      customer: input.customer_id
      invoice: input.invoice_id
      amount: input.amount
      currency: input.currency.lower()
      description: input.description
    idempotency: header
    key_kept: 24h
    uncertain: resend
    receives: {"id, currency": text, amount: number}
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id}}
    expect:
      - that: "body.amount == dec(input.amount) && body.currency == input.currency.lower()"
        else: "'sent ' + string(input.amount) + ' ' + input.currency + ', but ' + body.id + ' has ' + string(body.amount) + ' ' + body.currency.upper()"

  # Gives the invoice its number, and sends it to the customer within an hour.
  send_invoice:
    method: POST
    path: "/v1/invoices/{input.id}/finalize"
    headers: {Idempotency-Key: key}
    form: {auto_advance: "true"}
    idempotency: header
    key_kept: 24h
    uncertain: resend
    receives: stripe_invoice
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id, status: body.status, number: body.number, url: body.hosted_invoice_url}}

  get_invoice:
    method: GET
    path: "/v1/invoices/{input.id}"
    receives: stripe_invoice
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id, status: body.status, total: body.total, open: body.amount_remaining}}

  void_invoice:
    method: POST
    path: "/v1/invoices/{input.id}/void"
    headers: {Idempotency-Key: key}
    body: null
    idempotency: header
    key_kept: 24h
    uncertain: resend
    receives: stripe_invoice
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id, status: body.status}}

  # It was paid elsewhere, e.g. by bank transfer.
  settle_invoice:
    method: POST
    path: "/v1/invoices/{input.id}/pay"
    headers: {Idempotency-Key: key}
    form: {paid_out_of_band: "true"}
    idempotency: header
    key_kept: 24h
    uncertain: resend
    receives: stripe_invoice
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id, status: body.status}}

  create_payment:
    method: POST
    path: /v1/payment_intents
    headers: {Idempotency-Key: key}
    form:
      amount: input.amount
      currency: input.currency.lower()
      customer?: input.customer_id
      "metadata[reference]": input.reference
    idempotency: header
    key_kept: 24h
    uncertain: resend
    receives: stripe_payment_intent
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id, status: body.status}}
    expect:
      - that: "body.amount == dec(input.amount) && body.currency == input.currency.lower()"
        else: "'sent ' + string(input.amount) + ' ' + input.currency + ', but ' + body.id + ' has ' + string(body.amount) + ' ' + body.currency.upper()"

  get_payment:
    method: GET
    path: "/v1/payment_intents/{input.id}"
    receives: stripe_payment_intent
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id, status: body.status, received: body.amount_received}}

  cancel_payment:
    method: POST
    path: "/v1/payment_intents/{input.id}/cancel"
    headers: {Idempotency-Key: key}
    body: null
    idempotency: header
    key_kept: 24h
    uncertain: resend
    receives: stripe_payment_intent
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id, status: body.status}}

  refund_payment:
    method: POST
    path: /v1/refunds
    headers: {Idempotency-Key: key}
    form: {payment_intent: input.payment_id, amount: input.amount, "metadata[reference]": input.reference}
    idempotency: header
    key_kept: 24h
    uncertain: resend
    receives: stripe_refund
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id, status: body.status}}
    expect:
      - that: "body.amount == dec(input.amount)"
        else: "'sent ' + string(input.amount) + ', but ' + body.id + ' has ' + string(body.amount)"

  # What a payout consists of.
  list_payout:
    method: GET
    path: /v1/balance_transactions
    query: {payout: input.payout, limit: "100", starting_after?: input.cursor}
    receives: {data: [stripe_balance_transaction], has_more: bool}
    outcomes:
      - when: "status == 200"
        is: ok
        result:
          lines: >-
            body.data.map(one, {'id': one.id, 'type': one.type, 'source': one.source, 'amount': one.amount, 'fee': one.fee,
            'net': one.net, 'currency': one.currency})
          more: body.has_more
          next: "body.has_more ? last(body.data).id : null"

subscribes:
  customer:
    create: create_customer
    operation: update_customer
    with:
      number: entity.key
      name: customer.name
      email: "default(customer.email, null)"
      phone: "default(customer.phone, null)"
      street: "default(customer.billing.street, null)"
      city: "default(customer.billing.city, null)"
      postal_code: "default(customer.billing.postal_code, null)"
      country: "default(customer.billing.country, null)"
    id: result.id

# The objects that the system sends, with the members that we read.
# They are those of Stripe's library for Python (stripe 17.2). A member that we expand is an id where we do not.
objects:
  stripe_balance_transaction:
    currency, id: text
    amount, created, exchange_rate, fee, net: number
    source: stripe_balance_source
    balance_type: issuing | payments | refund_and_dispute_prefunding | risk_reserved
    reporting_category: >-
      charge | charge_failure | dispute | dispute_reversal | fee | partial_capture_reversal | payout | payout_reversal | refund |
      refund_failure | ...
    type: payout | stripe_fee | stripe_fx_fee | tax_fee | ...
  stripe_customer:
    email, id, name, phone: text
    deleted: bool
    address: stripe_address
    metadata: {account_id: text, syncline_key: text}
    tax_ids: {data: [{value: text}]}
  stripe_invoice:
    currency, customer, customer_email, customer_name, hosted_invoice_url, id, number: text
    amount_due, amount_paid, amount_remaining, created, effective_at, ending_balance: number
    post_payment_credit_notes_amount, pre_payment_credit_notes_amount, starting_balance, total: number
    customer_address: stripe_address
    customer_tax_ids: [{value: text}]
    lines: {data: [stripe_invoice_line_item], has_more: bool}
    payments: {data: [stripe_invoice_payment]}
    status_transitions: {finalized_at: number, voided_at: number}
    total_taxes: [{amount: number}]
    status: draft | open | paid | uncollectible | void
  stripe_payment_intent:
    currency, id: text
    amount, amount_received: number
    metadata: {reference: text}
    status: canceled | processing | requires_action | requires_capture | requires_confirmation | requires_payment_method | succeeded
  stripe_refund:
    currency, id: text
    amount, created: number
    metadata: {reference: text}
    status: canceled | failed | pending | requires_action | succeeded | ...
  stripe_invoice_payment:
    currency: text
    amount_paid: number
    status_transitions: {paid_at: number}
    payment: {charge: text, payment_intent: text, type: charge | payment_intent | payment_record}
    status: paid | ...
  stripe_invoice_line_item:
    description, id: text
    amount: number
    discount_amounts, pretax_credit_amounts: [{amount: number}]
    period: {end: number, start: number}
    pricing: {price_details: {product: text}}
    taxes: [{amount: number, tax_behavior: exclusive | inclusive, tax_rate_details: {tax_rate: text}}]
  stripe_balance_source:
    charge, currency, id, original_payout, payment_intent: text
    amount, amount_captured: number
    metadata: map
    reconciliation_status: completed | in_progress | not_applicable
    status: lost | prevented | ...
  stripe_address:
    city, country, line1, line2, postal_code, state: text
  stripe_error: {"code, message": text}
