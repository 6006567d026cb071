# Mollie: customers, payments and refunds. What became of a payment comes as a webhook (preset `mollie`).
#
#   MOLLIE_KEY   an API key; with `test_…` nothing costs money
#
# Checked against Mollie's own library (tests/vendors/calls/mollie.mjs). Not checked: limits, and how long keys are remembered.

connector: mollie
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
title: Mollie
owner: {team: integration, escalate: "#integration"}
base_url: {ref: "env:MOLLIE_URL", default: "https://api.mollie.com"}
auth: {scheme: bearer, token: {ref: "env:MOLLIE_KEY"}}
limits: {concurrency: 4, rate: 10/s}
timeout: 30s
retry: {base: 500ms, cap: 5m, within: 24h}
breaker: {failures: 10, open_for: 30s}
strict: true
receives: {detail: text}

# A 409 does not say that nothing was applied: an earlier attempt may be the conflict.
outcomes:
  - {when: "status == 409", is: unclear, detail: body.detail}
  - {when: "status in [400, 403, 404, 410, 422]", is: failed, detail: body.detail}

operations:
  create_customer:
    method: POST
    path: /v2/customers
    headers: {Idempotency-Key: sha256(key)}
    body: {name: input.name, email?: input.email, metadata: {number: input.number}}
    idempotency: header
    key_kept: 1h
    uncertain: resend
    receives: mollie_customer
    outcomes:
      - {when: "status == 201", is: ok, result: {id: body.id}}

  # Writes the members that `changed` names, and clears those without a value. Without `changed`, writes all that have one.
  update_customer:
    input: {id: any, changed?: [text], number: text, name: text, email?: text}
    method: PATCH
    path: "/v2/customers/{input.id}"
    headers: {Idempotency-Key: sha256(key)}
    body: >-
      merge({'metadata': {'number': input.number}}, {'name': 'name', 'email': 'email'}
      .transformMap(field, member, member in default(input.changed, keys(input).filter(name, input[name] != null)), default(input[member], null)))
    idempotency: natural
    receives: mollie_customer
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id}}

  # `url` is where the customer pays. Then the browser goes to `return_url`.
  create_payment:
    method: POST
    path: /v2/payments
    headers: {Idempotency-Key: sha256(key)}
    body:
      description: input.description
      amount: {currency: input.currency, value: "(input.currency in ['ISK', 'JPY'] ? '%.0f' : '%.2f').format([dec(input.amount)])"}
      redirectUrl: input.return_url
      customerId?: input.customer_id
      metadata: {reference: input.reference}
    idempotency: header
    key_kept: 1h
    uncertain: resend
    receives: mollie_payment
    outcomes:
      - {when: "status == 201", is: ok, result: {id: body.id, status: body.status, url: body._links.checkout.href}}
    expect:
      - that: "dec(body.amount.value) == dec(input.amount) && body.amount.currency == input.currency"
        else: "'sent ' + string(input.amount) + ' ' + input.currency + ', but ' + body.id + ' has ' + body.amount.value + ' ' + body.amount.currency"

  get_payment:
    method: GET
    path: "/v2/payments/{input.id}"
    receives: mollie_payment
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id, status: body.status, amount: body.amount.value, currency: body.amount.currency}}

  cancel_payment:
    method: DELETE
    path: "/v2/payments/{input.id}"
    headers: {Idempotency-Key: sha256(key)}
    idempotency: header
    key_kept: 1h
    receives: mollie_payment
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id, status: body.status}}

  refund_payment:
    method: POST
    path: "/v2/payments/{input.payment_id}/refunds"
    headers: {Idempotency-Key: sha256(key)}
    body:
      description: input.description
      amount: {currency: input.currency, value: "(input.currency in ['ISK', 'JPY'] ? '%.0f' : '%.2f').format([dec(input.amount)])"}
      metadata: {reference: input.reference}
    idempotency: header
    key_kept: 1h
    uncertain: resend
    receives: mollie_refund
    outcomes:
      - {when: "status == 201", is: ok, result: {id: body.id, status: body.status}}
    expect:
      - that: "dec(body.amount.value) == dec(input.amount) && body.amount.currency == input.currency"
        else: "'sent ' + string(input.amount) + ' ' + input.currency + ', but ' + body.id + ' has ' + body.amount.value + ' ' + body.amount.currency"

  # The newest first. The cursor is the address of the next page.
  list_payments:
    method: GET
    path: /v2/payments
    follow: input.cursor
    query: {limit: "50"}
    receives: mollie_page
    outcomes:
      - when: "status == 200"
        is: ok
        result:
          payments: >-
            body._embedded.payments.map(one, {'id': one.id, 'status': one.status, 'amount': one.amount.value,
            'currency': one.amount.currency})
          more: "default(body._links.next.href, '') != ''"
          next: default(body._links.next.href, null)

subscribes:
  customer:
    create: create_customer
    operation: update_customer
    with: {number: entity.key, name: customer.name, email: "default(customer.email, null)"}
    id: result.id

# The objects that the system sends, with the members that we read.
# They are those of Mollie's library (mollie-api-typescript 1.12).
objects:
  mollie_amount: {"currency, value": text}
  mollie_customer: {"id, name, email": text, metadata: {syncline_key: text}}
  mollie_payment: {"id, status": text, amount: mollie_amount, _links: {checkout: {href: text}}}
  mollie_refund: {"id, status": text, amount: mollie_amount}
  mollie_page:
    _embedded: {customers: [mollie_customer], payments: [mollie_payment], mandates: [{status: valid | pending | invalid}]}
    _links: {next: {href: text}}
  mollie_verification: {verificationResult: {"accountHolderName, outcome": text}}
