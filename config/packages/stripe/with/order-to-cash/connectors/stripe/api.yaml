# The requests that payments.yaml and checks.yaml are made of.
#
# Stripe stores its first answer to an idempotency key for 24 hours, also an error, and marks each repeat with `Idempotent-Replayed`
# (docs.stripe.com/error-low-level).

extends: stripe

operations:
  # `object` is null if Stripe has none with this id.
  read_object:
    method: GET
    path: "/v1/{input.kind}/{input.id}"
    receives: stripe_kinds[input.kind]
    outcomes:
      - {when: "status == 200 && has(body.id)", is: ok, result: {object: body}}
      - {when: "status == 404 && default(body.error.code, '') == 'resource_missing'", is: ok, result: {object: "null"}}

  list_objects:
    method: GET
    path: "/v1/{input.kind}"
    query:
      limit: "100"
      starting_after?: input.after
      payment_intent?: input.payment_intent
      charge?: input.charge
      payout?: input.payout
      customer?: input.customer
      "created[gte]?": input.created_from
      "arrival_date[gte]?": input.arrives_from
      "arrival_date[lt]?": input.arrives_before
    receives: {data: ["stripe_kinds[input.kind]"], has_more: bool}
    result: {items: body.data, more: body.has_more}

  read_account:
    method: GET
    path: /v1/account
    receives: stripe_account
    result: {id: body.id, payouts: "default(body.settings.payouts.schedule.interval, '')"}

  # The lines of a payout can be listed only once Stripe has reconciled it.
  read_payout:
    method: GET
    path: "/v1/payouts/{input.id}"
    receives: stripe_payout
    result: {automatic: body.automatic, currency: body.currency.upper()}
    outcomes:
      - {when: "status == 200 && body.reconciliation_status == 'in_progress'", is: busy, wait: "60", detail: Stripe is still reconciling the payout}

  create_product:
    method: POST
    path: /v1/products
    form: {id: input.id, name: input.name}
    idempotency: natural
    receives: stripe_product
    result: {id: body.id}
    outcomes:
      - {when: "status == 400 && default(body.error.code, '') == 'resource_already_exists'", is: ok, result: {id: input.id}}

  note_link:
    method: POST
    path: "/v1/products/{input.product}"
    form: {"metadata[payment_link]": input.link}
    idempotency: natural
    receives: stripe_product
    result: {id: body.id}

  # A second link does no harm: nobody learns its address.
  create_link:
    method: POST
    path: /v1/payment_links
    headers: {Idempotency-Key: "sha256(key + input.period)"}
    form:
      "line_items[0][quantity]": "1"
      "line_items[0][price_data][product]": input.product
      "line_items[0][price_data][currency]": input.amount.currency.lower()
      "line_items[0][price_data][unit_amount]": stripe_units(input.amount)
      "restrictions[completed_sessions][limit]": "1"
      "payment_intent_data[description]": "'Invoice ' + input.invoice"
      "payment_intent_data[metadata][invoice]": input.invoice
      "metadata[invoice]": input.invoice
      inactive_message: "'This link is no longer valid. Invoice ' + input.invoice + ' is paid or has changed.'"
      submit_type: "'pay'"
      "managed_payments[enabled]": "'false'"        # on by default in new accounts; Stripe would be the seller, and add its own tax
    idempotency: harmless
    receives: stripe_payment_link
    result: {id: body.id, url: body.url}
    outcomes:
      - {when: "status >= 500", is: retry}                # the next period has another key

  # The key is made of the reference, so it also holds for a repeat after a restore. `refund` is null if Stripe repeats an earlier refusal.
  create_refund:
    method: POST
    path: /v1/refunds
    headers: {Idempotency-Key: "sha256('refund ' + input.reference + ' ' + input.period)"}
    form:
      payment_intent?: input.payment_intent
      charge?: input.charge
      amount: stripe_units(input.amount)
      "metadata[reference]": input.reference
    receives: stripe_refund
    outcomes:
      - {when: "status == 200 && has(body.id)", is: ok, result: {refund: body}}
      - when: "status in [400, 402] && default(headers['idempotent-replayed'], '') == 'true' && input.period == ''"
        is: ok
        result: {refund: "null"}
      # Stripe may still complete a request that it answered with 500, so another key could pay twice.
      - when: "status >= 500 && default(headers['idempotent-replayed'], '') == 'true'"
        is: failed
        detail: >-
          'Stripe failed on this refund and repeats that answer for 24 hours. It may still complete the refund: retry tomorrow, or ask '
          + 'Stripe before you refund by hand'

  create_debit:
    method: POST
    path: /v1/payment_intents
    headers: {Idempotency-Key: "sha256('debit ' + input.reference)"}
    form:
      amount: stripe_units(input.amount)
      currency: input.amount.currency.lower()
      customer: input.customer
      payment_method: input.mandate
      "allowed_payment_method_types[0]": "'sepa_debit'"
      confirm: "true"
      description: "'Invoice ' + input.invoice"
      "metadata[invoice]": input.invoice
      "metadata[reference]": input.reference
    receives: stripe_payment_intent
    result: {id: body.id, status: body.status, amount: body.amount}
