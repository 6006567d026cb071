source: stripe

cases:
  - name: a payment by link names its invoice
    body:
      id: evt_1
      type: charge.succeeded
      created: 1798000000
      data: {object: {object: charge, id: ch_1, payment_intent: pi_1, status: succeeded, captured: true, amount_captured: 95200, currency: eur,
        billing_details: {name: Anna Berger}, description: Invoice INV1, metadata: {invoice: INV1}}}
    then:
      - event: payment.received
        to: payment/pi_1
        data: {channel: provider, payer: Anna Berger, text: Invoice INV1, date: "2026-12-23", amount: 952.00 EUR, invoices: [INV1]}
  - name: a charge without a payment intent has its own id, and may name several invoices
    body:
      id: evt_2
      type: charge.succeeded
      created: 1798000000
      data: {object: {object: charge, id: ch_1, payment_intent: null, status: succeeded, captured: true, amount_captured: 100, currency: eur,
        metadata: {invoice: "INV1, INV2,"}}}
    then: [{event: payment.received, to: payment/ch_1, data: {invoices: [INV1, INV2]}}]
  - name: an authorisation pays nothing
    body:
      id: evt_3
      type: charge.succeeded
      created: 1798000000
      data: {object: {object: charge, id: ch_1, payment_intent: pi_1, status: succeeded, captured: false, amount: 95200, amount_captured: 0, currency: eur}}
    then: []
  - name: the part that is captured is the payment
    body:
      id: evt_4
      type: charge.captured
      created: 1798000000
      data: {object: {object: charge, id: ch_1, payment_intent: pi_1, status: succeeded, captured: true, amount: 95200, amount_captured: 50000, currency: eur}}
    then: [{event: payment.received, to: payment/pi_1, data: {amount: 500.00 EUR, invoices: []}}]
  - name: a direct debit that is under way pays nothing
    body:
      id: evt_5
      type: charge.pending
      created: 1798000000
      data: {object: {object: charge, id: ch_1, payment_intent: pi_1, status: pending, captured: true, amount_captured: 95200, currency: eur}}
    then: []
  - name: a direct debit that failed pays nothing
    body:
      id: evt_6
      type: charge.failed
      created: 1798000000
      data: {object: {object: charge, id: ch_1, payment_intent: pi_1, status: failed, captured: true, amount_captured: 95200, currency: eur}}
    then: []
  - name: one that we have asked for tells its invoice
    body:
      id: evt_6
      type: charge.failed
      created: 1798000000
      data: {object: {object: charge, id: ch_1, status: failed, captured: true, amount_captured: 95200, currency: eur,
        failure_message: The account is closed, metadata: {invoice: INV/1, reference: INV-1-D}}}
    then: [{event: invoice.debit_failed, to: invoice/INV-1, data: {why: The account is closed}}]
  - name: the refund of an old charge is no payment
    body:
      id: evt_7
      type: charge.refunded
      created: 1798000000
      data: {object: {object: charge, id: ch_1, payment_intent: pi_1, status: succeeded, captured: true, amount_captured: 95200, currency: eur}}
    then: []
  - name: yen have no decimals
    body:
      id: evt_8
      type: charge.succeeded
      created: 1798000000
      data: {object: {object: charge, id: ch_1, payment_intent: pi_1, status: succeeded, captured: true, amount_captured: 500, currency: jpy}}
    then: [{event: payment.received, to: payment/pi_1, data: {amount: 500 JPY}}]
  - name: Icelandic krónur have two decimals at Stripe, and none in ISO 4217
    body:
      id: evt_9
      type: charge.succeeded
      created: 1798000000
      data: {object: {object: charge, id: ch_1, payment_intent: pi_1, status: succeeded, captured: true, amount_captured: 500, currency: isk}}
    then: [{event: payment.received, to: payment/pi_1, data: {amount: 5 ISK}}]
  - name: ariary have no decimals at Stripe, and two in ISO 4217
    body:
      id: evt_10
      type: charge.succeeded
      created: 1798000000
      data: {object: {object: charge, id: ch_1, payment_intent: pi_1, status: succeeded, captured: true, amount_captured: 500, currency: mga}}
    then: [{event: payment.received, to: payment/pi_1, data: {amount: 500.00 MGA}}]
  - name: dinars have three decimals
    body:
      id: evt_11
      type: charge.succeeded
      created: 1798000000
      data: {object: {object: charge, id: ch_1, payment_intent: pi_1, status: succeeded, captured: true, amount_captured: 5120, currency: kwd}}
    then: [{event: payment.received, to: payment/pi_1, data: {amount: 5.120 KWD}}]
  - name: a refund that succeeds at once
    body:
      id: evt_12
      type: refund.created
      created: 1798000000
      data: {object: {object: refund, id: re_1, payment_intent: pi_1, status: succeeded, amount: 11900, currency: eur, created: 1797900000}}
    then: [{event: payment.refunded, to: payment/pi_1, data: {id: re_1, amount: 119.00 EUR, date: "2026-12-22"}}]
  - name: a pending refund is not booked
    body:
      id: evt_13
      type: refund.created
      created: 1798000000
      data: {object: {object: refund, id: re_1, payment_intent: pi_1, status: pending, amount: 11900, currency: eur, created: 1797900000}}
    then: []
  - name: a refund that waits for the customer is not booked
    body:
      id: evt_14
      type: refund.created
      created: 1798000000
      data: {object: {object: refund, id: re_1, payment_intent: pi_1, status: requires_action, amount: 11900, currency: eur, created: 1797900000}}
    then: []
  - name: a refund that succeeds later
    body:
      id: evt_15
      type: refund.updated
      created: 1798000000
      data: {object: {object: refund, id: re_1, payment_intent: pi_1, status: succeeded, amount: 11900, currency: eur, created: 1797900000}}
    then: [{event: payment.refunded, to: payment/pi_1, data: {id: re_1}}]
  - name: a refund that is cancelled
    body:
      id: evt_16
      type: refund.updated
      created: 1798000000
      data: {object: {object: refund, id: re_1, payment_intent: pi_1, status: canceled, amount: 11900, currency: eur, created: 1797900000}}
    then: [{event: payment.refund_failed, to: payment/pi_1, data: {id: re_1}}]
  - name: a refund that fails
    body:
      id: evt_17
      type: refund.failed
      created: 1798000000
      data: {object: {object: refund, id: re_1, payment_intent: pi_1, status: failed, amount: 11900, currency: eur, created: 1797900000}}
    then: [{event: payment.refund_failed, to: payment/pi_1, data: {id: re_1, amount: 119.00 EUR}}]
  - name: a new status waits for a person
    body:
      id: evt_19
      type: refund.updated
      created: 1798000000
      data: {object: {object: refund, id: re_1, payment_intent: pi_1, status: reversed, amount: 11900, currency: eur, created: 1797900000}}
    quarantined: must be a known one
  - name: an inquiry takes no money
    body:
      id: evt_20
      type: charge.dispute.created
      created: 1798000000
      data: {object: {object: dispute, id: du_1, payment_intent: pi_1, status: warning_needs_response, amount: 95200, currency: eur, reason: fraudulent,
        balance_transactions: []}}
    then: []
  - name: an inquiry becomes a chargeback
    body:
      id: evt_21
      type: charge.dispute.funds_withdrawn
      created: 1798000000
      data: {object: {object: dispute, id: du_1, payment_intent: pi_1, status: needs_response, amount: 95200, currency: eur, reason: fraudulent,
        balance_transactions: [{amount: -95200}]}}
    then: [{event: payment.disputed, to: payment/pi_1, data: {id: du_1, status: open, reason: fraudulent, amount: 952.00 EUR}}]
  - name: a dispute is lost
    body:
      id: evt_22
      type: charge.dispute.closed
      created: 1798000000
      data: {object: {object: dispute, id: du_1, payment_intent: pi_1, status: lost, amount: 95200, currency: eur, reason: fraudulent,
        balance_transactions: [{amount: -95200}]}}
    then: [{event: payment.disputed, to: payment/pi_1, data: {status: lost}}]
  - name: an appeal opens it again
    body:
      id: evt_23
      type: charge.dispute.updated
      created: 1798000000
      data: {object: {object: dispute, id: du_1, payment_intent: pi_1, status: appeal_under_review, amount: 95200, currency: eur, reason: fraudulent,
        balance_transactions: [{amount: -95200}]}}
    then: [{event: payment.disputed, to: payment/pi_1, data: {status: open}}]
  - name: a dispute is won after it was lost
    body:
      id: evt_24
      type: charge.dispute.closed
      created: 1798000000
      data: {object: {object: dispute, id: du_1, payment_intent: pi_1, status: won, amount: 95200, currency: eur, reason: fraudulent,
        balance_transactions: [{amount: -95200}, {amount: 95200}]}}
    then: [{event: payment.disputed, to: payment/pi_1, data: {status: won}}]
  - name: the money of a lost dispute comes back
    body:
      id: evt_25
      type: charge.dispute.funds_reinstated
      created: 1798000000
      data: {object: {object: dispute, id: du_1, payment_intent: pi_1, status: lost, amount: 95200, currency: eur, reason: fraudulent,
        balance_transactions: [{amount: -95200}, {amount: 95200}]}}
    then: [{event: payment.disputed, to: payment/pi_1, data: {status: won}}]
  - name: a dispute that was prevented at no cost
    body:
      id: evt_26
      type: charge.dispute.closed
      created: 1798000000
      data: {object: {object: dispute, id: du_1, payment_intent: pi_1, status: prevented, amount: 95200, currency: eur, reason: fraudulent,
        balance_transactions: []}}
    then: []
  - name: a dispute that was prevented by paying the customer
    body:
      id: evt_27
      type: charge.dispute.closed
      created: 1798000000
      data: {object: {object: dispute, id: du_1, payment_intent: pi_1, status: prevented, amount: 95200, currency: eur, reason: fraudulent,
        balance_transactions: [{amount: -95200}]}}
    then: [{event: payment.disputed, to: payment/pi_1, data: {status: lost}}]
  - name: a payout on its way
    body:
      id: evt_28
      type: payout.updated
      created: 1798000000
      data: {object: {object: payout, id: po_1, status: in_transit, amount: 93747, currency: eur, arrival_date: 1798070400}}
    then: []
  - name: a payout has arrived
    body:
      id: evt_29
      type: payout.paid
      created: 1798000000
      data: {object: {object: payout, id: po_1, status: paid, amount: 93747, currency: eur, arrival_date: 1798070400}}
    then: [{event: payout.paid, to: payout/po_1, data: {amount: 937.47 EUR, date: "2026-12-24"}}]
  - name: a payout fails
    body:
      id: evt_30
      type: payout.failed
      created: 1798000000
      data: {object: {object: payout, id: po_1, status: failed, amount: 93747, currency: eur, arrival_date: 1798070400, failure_code: account_closed}}
    then: [{event: payout.failed, to: payout/po_1, data: {reason: account_closed}}]
  - name: a payout that was cancelled never left
    body:
      id: evt_31
      type: payout.canceled
      created: 1798000000
      data: {object: {object: payout, id: po_1, status: canceled, amount: 93747, currency: eur, arrival_date: 1798070400}}
    then: []
  - name: the payment intent's own event is no second payment
    body:
      id: evt_32
      type: payment_intent.succeeded
      created: 1798000000
      data: {object: {object: payment_intent, id: pi_1, status: succeeded}}
    then: []
  - name: other money that moves waits for a person
    body:
      id: evt_33
      type: transfer.created
      created: 1798000000
      data: {object: {object: transfer, id: tr_1}}
    quarantined: transfer
