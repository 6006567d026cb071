# Stripe's amounts and objects.

expressions:
  # The decimals of Stripe's smallest unit (docs.stripe.com/currencies). ISO 4217 has none for ISK and UGX, and two for MGA.
  stripe_decimals(currency): >-
    currency in ['BIF', 'CLP', 'DJF', 'GNF', 'JPY', 'KMF', 'KRW', 'MGA', 'PYG', 'RWF', 'VND', 'VUV', 'XAF', 'XOF', 'XPF'] ? 0
    : currency in ['BHD', 'JOD', 'KWD', 'OMR', 'TND'] ? 3 : 2

  stripe_money(units, currency): "from_minor(units, currency.upper(), stripe_decimals(currency.upper()))"

  stripe_units(amount): "to_minor(amount, stripe_decimals(amount.currency))"

  # The key of the payment that a refund or dispute belongs to.
  stripe_payment(object): "to_key(coalesce(object.payment_intent, object.charge))"

  # `open`, `won` or `lost`; null if no money has moved, as in an inquiry. Stripe lists the money that it took and gave back with the
  # dispute. That decides for one that was prevented, and for one whose money came back after it was lost.
  stripe_dispute_status(dispute): >-
    cel.bind(taken, -sum(dispute.balance_transactions.map(line, line.amount)),
    dispute.status.startsWith('warning_') ? null
    : dispute.status == 'prevented' ? (taken > 0 ? 'lost' : size(dispute.balance_transactions) > 0 ? 'won' : null)
    : dispute.status == 'won' || (dispute.status == 'lost' && size(dispute.balance_transactions) > 0 && taken <= 0) ? 'won'
    : dispute.status == 'lost' ? 'lost' : 'open')

  # What a line of a payout is (docs.stripe.com/reports/reporting-categories): customers' money, a fee that is billed apart, or other.
  stripe_line_kind(line): >-
    line.reporting_category in ['charge', 'charge_failure', 'partial_capture_reversal', 'refund', 'refund_failure', 'dispute', 'dispute_reversal']
    ? 'gross' : line.type in ['stripe_fee', 'stripe_fx_fee', 'tax_fee'] ? 'fee' : 'other'

  # Differs every ten minutes. As a part of an idempotency key, it limits how long Stripe repeats an error.
  stripe_period(time): "string(int(int(time) / 600))"
