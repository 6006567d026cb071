# Stripe as the payment provider: Payment Links, refunds and payouts. sources/stripe.yaml reports what happens to the money.
#
# A restricted key must be able to write Payment Links, Products, Prices and Refunds, and to read Payment Intents, Charges, Payouts and
# the balance. Payouts must be automatic: Stripe does not list what a manual one consists of.
#
# Validated against the vendor's description: the requests against the parameter types of Stripe's library, which is generated from it
# (tests/systems/described/test_stripe.py). No account was called. Not checked: the payment page, limits, and Stripe's error codes.

extends: stripe

operations:
  # A link cannot be searched for, but a product can have an id of our choice. So each link sells a product of its own, which names it.
  create_pay_link:
    steps:
      product_id: {result: "'syncline_' + sha256(input.reference + ' ' + input.amount).substring(0, 32)"}
      product: {call: read_object, with: {kind: "'products'", id: steps.product_id}, result: result.object}
      known:
        when: "steps.product != null && has(steps.product.metadata.payment_link)"
        call: read_object
        with: {kind: "'payment_links'", id: steps.product.metadata.payment_link}
        result: {id: result.object.id, url: result.object.url}
      new_product:
        unless: "steps.product != null"
        call: create_product
        with: {id: steps.product_id, name: "'Invoice ' + input.invoice"}
      created:
        unless: "steps.known != null"
        call: create_link
        with: {product: steps.product_id, invoice: input.invoice, amount: input.amount, period: stripe_period(now)}
      noted:
        when: "steps.created != null"
        call: note_link
        with: {product: steps.product_id, link: steps.created.id}
    result: "coalesce(steps.known, steps.created)"
    expect: []                                        # a link books nothing; its payment is compared with the invoice

  close_pay_link:
    method: POST
    path: "/v1/payment_links/{input.id}"
    form: {active: "false"}
    idempotency: natural
    receives: stripe_payment_link
    outcomes:
      - {when: "status == 200 && !body.active", is: ok, result: {}}

  # `mandate` is the id of a customer's payment method for SEPA Direct Debit (docs.stripe.com/payments/sepa-debit/set-up-payment). The key
  # must then be able to read Payment Methods and to write Payment Intents.
  collect:
    steps:
      method:
        call: read_object
        with: {kind: "'payment_methods'", id: input.mandate}
        expect:
          - that: "default(result.object.type, '') == 'sepa_debit' && default(result.object.customer, null) != null"
            else: "'Stripe has no customer with the SEPA payment method ' + input.mandate"
        result: result.object
      earlier:
        call: list_objects
        with: {kind: "'payment_intents'", customer: steps.method.customer}
        result: "result.items.filter(one, default(one.metadata.reference, '') == input.reference)"
      created:
        unless: "size(steps.earlier) > 0"
        call: create_debit
        with: "merge(input, {'customer': steps.method.customer})"
      debit: {result: "coalesce(steps.created, steps.earlier[0])"}
      compared:
        expect:
          - {that: "steps.debit.status in ['processing', 'succeeded']", else: "'the debit ' + steps.debit.id + ' has the status ' + steps.debit.status"}
          - {that: "steps.debit.amount == stripe_units(input.amount)", else: "'the debit ' + steps.debit.id + ' is not of ' + input.amount"}
    result: {id: steps.debit.id}

  # A refund that is pending counts as made: the source reports how it ends.
  pay_back:
    steps:
      owner: {result: "input.payment.startsWith('pi_') ? {'payment_intent': input.payment} : {'charge': input.payment}"}
      payment:
        call: read_object
        with: {kind: "has(steps.owner.charge) ? 'charges' : 'payment_intents'", id: input.payment}
        expect:
          - {that: "result.object != null", else: "'Stripe has no payment ' + input.payment"}
          - that: "result.object == null || result.object.currency.upper() == input.amount.currency"
            else: "'the payment is in ' + result.object.currency.upper() + ', not in ' + input.amount.currency"
      earlier:
        call: list_objects
        with: "merge(steps.owner, {'kind': 'refunds'})"
        expect: [{that: "!result.more", else: "'the payment has more than 100 refunds: pay back by hand'"}]
        result: "result.items.filter(refund, default(refund.metadata.reference, '') == input.reference)"
      created:
        unless: "size(steps.earlier) > 0"
        call: create_refund
        with: "merge(steps.owner, {'reference': input.reference, 'amount': input.amount, 'period': ''})"
        result: result.refund
      # The cause of an earlier refusal, such as too small a balance, may be gone.
      again:
        unless: "size(steps.earlier) > 0 || steps.created != null"
        call: create_refund
        with: "merge(steps.owner, {'reference': input.reference, 'amount': input.amount, 'period': stripe_period(now)})"
        result: result.refund
      refund: {result: "coalesce(steps.created, steps.again, steps.earlier[0])"}
      compared:
        expect:
          - that: "steps.refund.status in ['succeeded', 'pending', 'requires_action']"
            else: "'the refund ' + steps.refund.id + ' has the status ' + steps.refund.status + ': pay back in another way'"
          - that: "steps.refund.amount == stripe_units(input.amount)"
            else: "'the refund ' + steps.refund.id + ' is of ' + stripe_money(steps.refund.amount, steps.refund.currency) + ', not of ' + input.amount"
    result: {id: steps.refund.id}

  # Within a week of the day. The bank may have the money before Stripe calls the payout paid.
  find_payouts:
    steps:
      payouts:
        call: list_objects
        with:
          kind: "'payouts'"
          arrives_from: "int(add_days(input.date, -7))"
          arrives_before: "int(add_days(input.date, 8))"
        expect: [{that: "!result.more", else: "'Stripe has more than 100 payouts around ' + input.date"}]
        result: >-
          result.items.filter(one, !(one.status in ['failed', 'canceled']) && stripe_money(one.amount, one.currency).currency == input.amount.currency
          && one.amount == stripe_units(input.amount)).map(one, {'id': one.id, 'date': date(timestamp(one.arrival_date))})
    result:
      payouts: >-
        flatten([0, -1, 1, -2, 2, -3, 3, -4, 4, -5, 5, -6, 6, -7, 7].map(days, steps.payouts.filter(one, one.date == date(add_days(input.date, days)))))

  # Over all pages, gross - fees + other is the payout. A payment in another currency counts with what Stripe converted it to.
  sum_payout:
    steps:
      payout:
        when: "!has(input.after)"
        call: read_payout
        with: {id: input.id}
        expect:
          - {that: result.automatic, else: "'Stripe does not list what a manual payout consists of: book it by hand'"}
          - {that: "result.currency == input.currency", else: "'the payout is in ' + result.currency + ', not in ' + input.currency"}
      page: {call: list_objects, with: {kind: "'balance_transactions'", payout: input.id, "after?": input.after}}
      lines: {result: "steps.page.items.filter(line, line.source != input.id)"}                   # the payout is one of its own lines
      converted: {result: "steps.lines.filter(line, stripe_line_kind(line) == 'gross' && default(line.exchange_rate, null) != null)"}
    result:
      gross: "stripe_money(sum(steps.lines.map(line, stripe_line_kind(line) == 'gross', line.amount)), input.currency)"
      fees: "stripe_money(sum(steps.lines.map(line, line.fee - (stripe_line_kind(line) == 'fee' ? line.amount : 0))), input.currency)"
      other: "stripe_money(sum(steps.lines.map(line, stripe_line_kind(line) == 'other', line.amount)), input.currency)"
      provider: "'stripe'"
      converted?: "size(steps.converted) == 0 ? null : stripe_money(sum(steps.converted.map(line, line.amount)), input.currency)"
      next?: "steps.page.more ? last(steps.page.items).id : null"

  # Stripe lists the events of the last 30 days, the newest first (docs.stripe.com/api/events/list).
  list_money_events:
    steps:
      page: {call: list_objects, with: {kind: "'events'", created_from: int(timestamp(input.cursor.since)), "after?": input.cursor.after}}
    result:
      events: "steps.page.items.filter(event, event.type in stripe_needed_events() + ['charge.failed']).reverse()"
      next?: "steps.page.more ? last(steps.page.items).id : null"
      more: steps.page.more
