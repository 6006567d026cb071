# Stripe: what happened to the money of customers. A number in `metadata[invoice]` says which invoice a payment is for; several are
# separated by commas.
#
# Words an expression may use: `body` (the JSON as received), `headers` (lower-case names), `message` (id, type), `now`.

source: payments
title: Stripe
owner: {team: accounts-receivable, escalate: "#receivables"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
preset: stripe
# A node that has no secret for it starts all the same.
optional: true
secrets:
  - {id: current, ref: "env:SYNCLINE_PAYMENTS_SECRET"}
  - {id: previous, ref: "env:SYNCLINE_PAYMENTS_SECRET_OLD", optional: true}
intake: 256 MiB

messages:
  charge.succeeded:
    schemas: {"1": payments/charge.succeeded.v1.json}
    send:
      - event: payment.received
        to: {process: payment, key: "body.data.object.id"}
        when: "default(body.data.object.captured, true)"                  # an authorization takes no money
        time: "timestamp(body.created)"
        map:
          channel: "default(body.data.object.payment_method_details.type, '') == 'sepa_debit' ? 'debit' : 'card'"
          payer: "default(body.data.object.billing_details.name, 'unknown')"
          reference: "default(body.data.object.description, '')"
          currency: "body.data.object.currency.upper()"
          amount: "from_provider(default(body.data.object.amount_captured, body.data.object.amount), body.data.object.currency)"
          date: "date(timestamp(body.created))"
          invoices: "default(body.data.object.metadata.invoice, '').split(',').map(number, trim(number)).filter(number, number != '')"

  # All or a part of an authorization is taken.
  charge.captured:
    schemas: {"1": payments/charge.succeeded.v1.json}
    send:
      - event: payment.received
        to: {process: payment, key: "body.data.object.id"}
        time: "timestamp(body.created)"
        map:
          channel: "default(body.data.object.payment_method_details.type, '') == 'sepa_debit' ? 'debit' : 'card'"
          payer: "default(body.data.object.billing_details.name, 'unknown')"
          reference: "default(body.data.object.description, '')"
          currency: "body.data.object.currency.upper()"
          amount: "from_provider(default(body.data.object.amount_captured, body.data.object.amount), body.data.object.currency)"
          date: "date(timestamp(body.created))"
          invoices: "default(body.data.object.metadata.invoice, '').split(',').map(number, trim(number)).filter(number, number != '')"

  # A card fails while the customer watches; a direct debit fails days later.
  charge.failed:
    schemas: {"1": payments/charge.failed.v1.json}
    send:
      - event: debit.failed
        to: {process: invoice, key: "body.data.object.metadata.invoice"}
        when: "default(body.data.object.payment_method_details.type, '') == 'sepa_debit' && default(body.data.object.metadata.invoice, '') != ''"
        time: "timestamp(body.created)"
        map: {reason: "default(body.data.object.failure_message, 'the bank gave no reason')"}

  # The status is the fact, whichever event brings it. A refund that `requires_action` of the customer can be cancelled, and one that has
  # succeeded can still fail (Stripe's API, "Cancel a refund").
  refund.created:
    schemas: {"1": payments/refund.created.v1.json}
    send:
      - event: payment.refunded
        to: {process: payment, key: "body.data.object.charge"}
        when: "default(body.data.object.status, 'succeeded') in ['pending', 'succeeded']"
        time: "timestamp(body.created)"
        map:
          refund: "body.data.object.id"
          currency: "body.data.object.currency.upper()"
          amount: "from_provider(body.data.object.amount, body.data.object.currency)"
      - event: payment.refund_failed
        to: {process: payment, key: "body.data.object.charge"}
        when: "default(body.data.object.status, '') in ['failed', 'canceled']"
        time: "timestamp(body.created)"
        map: {refund: "body.data.object.id"}

  refund.updated:
    schemas: {"1": payments/refund.created.v1.json}
    send:
      - event: payment.refunded
        to: {process: payment, key: "body.data.object.charge"}
        when: "default(body.data.object.status, 'succeeded') in ['pending', 'succeeded']"
        time: "timestamp(body.created)"
        map:
          refund: "body.data.object.id"
          currency: "body.data.object.currency.upper()"
          amount: "from_provider(body.data.object.amount, body.data.object.currency)"
      - event: payment.refund_failed
        to: {process: payment, key: "body.data.object.charge"}
        when: "default(body.data.object.status, '') in ['failed', 'canceled']"
        time: "timestamp(body.created)"
        map: {refund: "body.data.object.id"}

  refund.failed:
    schemas: {"1": payments/refund.created.v1.json}
    send:
      - event: payment.refund_failed
        to: {process: payment, key: "body.data.object.charge"}
        time: "timestamp(body.created)"
        map: {refund: "body.data.object.id"}

  charge.dispute.created:
    schemas: {"1": payments/charge.dispute.created.v1.json}
    send:
      - event: payment.disputed
        to: {process: payment, key: "body.data.object.charge"}
        when: "!body.data.object.status.startsWith('warning')"            # an inquiry takes no money
        time: "timestamp(body.created)"
        map:
          dispute: "body.data.object.id"
          currency: "body.data.object.currency.upper()"
          amount: "from_provider(body.data.object.amount, body.data.object.currency)"
          reason: "default(body.data.object.reason, 'general')"

  # Only this reports an inquiry that has become a chargeback. The payment counts each dispute once.
  charge.dispute.funds_withdrawn:
    schemas: {"1": payments/charge.dispute.created.v1.json}
    send:
      - event: payment.disputed
        to: {process: payment, key: "body.data.object.charge"}
        time: "timestamp(body.created)"
        map:
          dispute: "body.data.object.id"
          currency: "body.data.object.currency.upper()"
          amount: "from_provider(body.data.object.amount, body.data.object.currency)"
          reason: "default(body.data.object.reason, 'general')"

  charge.dispute.closed:
    schemas: {"1": payments/charge.dispute.closed.v1.json}
    send:
      - event: payment.dispute_closed
        to: {process: payment, key: "body.data.object.charge"}
        when: "!body.data.object.status.startsWith('warning')"
        time: "timestamp(body.created)"
        map: {dispute: "body.data.object.id", won: "body.data.object.status == 'won'"}

  # The money is back, even if the dispute was closed as lost.
  charge.dispute.funds_reinstated:
    schemas: {"1": payments/charge.dispute.created.v1.json}
    send:
      - event: payment.dispute_closed
        to: {process: payment, key: "body.data.object.charge"}
        time: "timestamp(body.created)"
        map: {dispute: "body.data.object.id", won: "true"}

  # The bank's statement shows the reference of a payout, which is its key.
  payout.paid:
    schemas: {"1": payments/payout.paid.v1.json}
    send:
      - event: payout.paid
        to: {process: payout, key: "default(body.data.object.trace_id.value, body.data.object.id)"}
        time: "timestamp(body.created)"
        map:
          id: "body.data.object.id"
          currency: "body.data.object.currency.upper()"
          amount: "from_provider(body.data.object.amount, body.data.object.currency)"

  # That reference can come up to ten days after the payout (`Payout.TraceId` in Stripe's library). Until then its key is its id.
  payout.updated:
    schemas: {"1": payments/payout.paid.v1.json}
    send:
      - event: payout.traced
        to: {process: payout, key: "body.data.object.id"}
        when: "default(body.data.object.status, '') == 'paid' && default(body.data.object.trace_id.value, '') != ''"
        time: "timestamp(body.created)"
        map:
          reference: "body.data.object.trace_id.value"
          currency: "body.data.object.currency.upper()"
          amount: "from_provider(body.data.object.amount, body.data.object.currency)"

# Any other event waits in quarantine for a person, such as `payout.failed`, which takes back what may be booked.
ignore:
  - payment_intent.*                   # its charge reports the money
  - charge.pending                     # `charge.succeeded` or `charge.failed` follows
  - charge.updated                     # texts and fees; the payout has the fees
  - charge.refunded                    # each refund has events of its own
  - charge.dispute.updated             # evidence and appeals; money that moves has events of its own
  - payout.created                     # nothing has reached the bank
  - payout.canceled                    # only one that was not paid can be cancelled
  - payout.reconciliation_completed    # a payout's lines are read when it is paid
  - balance.available                  # a sum of what the other events report
