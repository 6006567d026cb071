# Stripe: payments, refunds, disputes and payouts.
#
#   STRIPE_WEBHOOK_SECRET   of an endpoint (Developers, Webhooks) with a node's address and the path /hooks/stripe
#
# The path ends with the system's name in company.yaml. Each system needs a Stripe account of its own, or both would book each payment.
# Give the endpoint the API version of connectors/stripe.yaml, and these events: charge.succeeded, charge.captured, charge.dispute.*,
# refund.*, payout.paid, payout.failed, and for direct debits charge.failed.
# A payment names its invoices in `metadata[invoice]`, separated by commas; a link sets that.
#
# Events come late, twice and in any order, and several kinds can bring the same news. So a message's type here is the kind of object, and
# the object's status is the fact. Statuses and fields are those of Stripe's library (tests/systems/described/test_stripe.py).
# A shop that captures parts of authorisations must use an API version from 2025-03-31 on: older ones report the rest as a refund.
# Not checked: which events Stripe really sends when.

source: stripe
title: Stripe
owner: {team: accounts-receivable, escalate: "#receivables"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
preset: stripe
identify: {type: "json:/data/object/object"}
secrets:
  - {id: current, ref: "env:STRIPE_WEBHOOK_SECRET"}
intake: 256 MiB

# The poll brings the events that the webhook has lost.
poll:
  call: stripe.list_money_events
  every: 5m
  start: "1999-12-31T00:00:00Z"
  items: result.events
  by: {time: timestamp(item.created), next: result.next, overlap: 10m}
  more: result.more
  id: item.id
  message: charge
  message_of: item.data.object.object

messages:
  charge:
    receives: {"id, type": text, created: number, data: {object: stripe_charge}}
    require:
      the status of the charge must be a known one: "body.data.object.status in ['pending', 'succeeded', 'failed']"
    send:
      # An authorisation takes no money until it is captured. A later change of a charge is no payment: the charge may be older than
      # this integration, or captured in parts that are not complete yet.
      - event: payment.received
        when: "body.data.object.status == 'succeeded' && body.data.object.captured && body.type in ['charge.succeeded', 'charge.captured']"
        to: {process: payment, key: "to_key(coalesce(body.data.object.payment_intent, body.data.object.id))"}
        time: timestamp(body.created)
        map:
          channel: "'provider'"
          provider: "'stripe'"
          payer: "coalesce(body.data.object.billing_details.name, body.data.object.billing_details.email, '')"
          text: "default(body.data.object.description, '')"
          date: "date(timestamp(body.created), company_zone())"
          amount: "stripe_money(body.data.object.amount_captured, body.data.object.currency)"
          invoices: "default(body.data.object.metadata.invoice, '').split(',').map(number, number.trim() != '', number.trim())"
      # Only a direct debit has a reference of ours.
      - event: invoice.debit_failed
        when: "body.data.object.status == 'failed' && ['reference', 'invoice'].all(name, name in default(body.data.object.metadata, {}))"
        to: {process: invoice, key: to_key(body.data.object.metadata.invoice)}
        time: timestamp(body.created)
        map: {why: "default(body.data.object.failure_message, 'no reason is given')"}

  # While it is `pending` or `requires_action`, the customer has nothing yet. One that has succeeded can still fail.
  refund:
    receives: {"id, type": text, created: number, data: {object: stripe_refund}}
    require:
      the status of the refund must be a known one: "body.data.object.status in ['pending', 'requires_action', 'succeeded', 'failed', 'canceled']"
    send:
      - event: payment.refunded
        when: "body.data.object.status == 'succeeded'"
        to: {process: payment, key: stripe_payment(body.data.object)}
        time: timestamp(body.created)
        map:
          id: body.data.object.id
          amount: "stripe_money(body.data.object.amount, body.data.object.currency)"
          date: "date(timestamp(body.data.object.created), company_zone())"
      - event: payment.refund_failed
        when: "body.data.object.status in ['failed', 'canceled']"
        to: {process: payment, key: stripe_payment(body.data.object)}
        time: timestamp(body.created)
        map: {id: body.data.object.id, amount: "stripe_money(body.data.object.amount, body.data.object.currency)"}

  # A dispute that is lost can be appealed, and won.
  dispute:
    receives: {"id, type": text, created: number, data: {object: stripe_dispute}}
    require:
      the status of the dispute must be a known one: >-
        body.data.object.status in ['warning_needs_response', 'warning_under_review', 'warning_closed', 'needs_response', 'under_review',
        'appeal_needs_response', 'appeal_under_review', 'won', 'lost', 'prevented']
    send:
      - event: payment.disputed
        when: "stripe_dispute_status(body.data.object) != null"
        to: {process: payment, key: stripe_payment(body.data.object)}
        time: timestamp(body.created)
        map:
          id: body.data.object.id
          amount: "stripe_money(body.data.object.amount, body.data.object.currency)"
          status: stripe_dispute_status(body.data.object)
          reason: body.data.object.reason
          date: "date(timestamp(body.created), company_zone())"

  # One that is `pending`, `in_transit` or `canceled` has brought the bank nothing. One that is paid can still fail.
  payout:
    receives: {"id, type": text, created: number, data: {object: stripe_payout}}
    require:
      the status of the payout must be a known one: "body.data.object.status in ['pending', 'in_transit', 'paid', 'failed', 'canceled']"
    send:
      - event: payout.paid
        when: "body.data.object.status == 'paid'"
        to: {process: payout, key: body.data.object.id}
        time: timestamp(body.created)
        map:
          amount: "stripe_money(body.data.object.amount, body.data.object.currency)"
          date: date(timestamp(body.data.object.arrival_date))
      - event: payout.failed
        when: "body.data.object.status == 'failed'"
        to: {process: payout, key: body.data.object.id}
        time: timestamp(body.created)
        map: {reason: "coalesce(body.data.object.failure_message, body.data.object.failure_code, 'Stripe gives no reason')"}

# For an endpoint that gets all events. Any other kind of object waits for a person.
ignore:
  - payment_intent        # its charge reports the money
  - checkout.session      # a visit to a link's page; if it ends in a payment, there is a charge
  - payment_link          # we create and close these ourselves
  - product               # one for each link, and no money
  - price                 # the same
  - customer              # the ERP has the customers
  - payment_method        # how somebody can pay, and no money
  - mandate               # a permission to collect, and no money
  - balance               # a sum of what charges, refunds, disputes and payouts report
