# Stripe's amounts and objects.

functions:
  # The decimals of Stripe's smallest unit (docs.stripe.com/currencies). ISO 4217 has none for ISK and UGX, and two for MGA.
  stripe_decimals:
    takes: {currency: text}
    returns: number
    is: >-
      currency in ['BIF', 'CLP', 'DJF', 'GNF', 'JPY', 'KMF', 'KRW', 'MGA', 'PYG', 'RWF', 'VND', 'VUV', 'XAF', 'XOF', 'XPF'] ? 0
      : currency in ['BHD', 'JOD', 'KWD', 'OMR', 'TND'] ? 3 : 2

  stripe_money:
    takes: {units: number, currency: text}
    returns: money
    is: "from_minor(units, currency.upper(), stripe_decimals(currency.upper()))"
    examples:
      - {units: 1250, currency: eur, is: 12.50 EUR}
      - {units: 50000, currency: isk, is: 500 ISK}

  stripe_units:
    takes: {amount: money}
    returns: number
    is: "to_minor(amount, stripe_decimals(amount.currency))"
    examples:
      - {amount: 1250 JPY, is: 1250}

  # The key of the payment that a refund or dispute belongs to.
  stripe_payment:
    takes: {object: {payment_intent?: text, charge?: text}}
    returns: text
    is: "to_key(coalesce(object.payment_intent, object.charge))"

  # `open`, `won` or `lost`; null if no money has moved, as in an inquiry. Stripe lists the money that it took and gave back with the
  # dispute. That decides for one that was prevented, and for one whose money came back after it was lost.
  stripe_dispute_status:
    takes: {dispute: {status: text, balance_transactions: [{amount: number}]}}
    returns?: text
    let:
      taken: "-sum(dispute.balance_transactions.map(line, line.amount))"
      is_back: "size(dispute.balance_transactions) > 0 && taken <= 0"
    is: >-
      dispute.status.startsWith('warning_') ? null : dispute.status == 'prevented' ? (taken > 0 ? 'lost' : is_back ? 'won' : null)
      : dispute.status == 'won' || dispute.status == 'lost' && is_back ? 'won' : dispute.status == 'lost' ? 'lost' : 'open'
    examples:
      - {dispute: {status: lost, balance_transactions: [{amount: -500}]}, is: lost}
      - {dispute: {status: lost, balance_transactions: [{amount: -500}, {amount: 500}]}, is: won}
      - {dispute: {status: warning_closed, balance_transactions: []}, is: null}

  # What a line of a payout is (docs.stripe.com/reports/reporting-categories): customers' money, a fee that is billed apart, or other.
  stripe_line_kind:
    takes: {line: {reporting_category: text, type: text}}
    returns: text
    is: >-
      line.reporting_category in ['charge', 'charge_failure', 'partial_capture_reversal', 'refund', 'refund_failure', 'dispute', 'dispute_reversal']
      ? 'gross' : line.type in ['stripe_fee', 'stripe_fx_fee', 'tax_fee'] ? 'fee' : 'other'

  # Differs every ten minutes. As a part of an idempotency key, it limits how long Stripe repeats an error.
  stripe_period:
    takes: {time: time}
    returns: text
    is: "string(int(int(time) / 600))"

  stripe_needed_events:
    returns: [text]
    is: >-
      ['charge.succeeded', 'charge.captured', 'refund.created', 'refund.updated', 'refund.failed', 'charge.dispute.created', 'charge.dispute.updated',
      'charge.dispute.closed', 'charge.dispute.funds_withdrawn', 'charge.dispute.funds_reinstated', 'payout.paid', 'payout.failed']
