# The objects that the system sends, with the members that we read.
# They are those of Stripe's library for Python (stripe 17.2). A member that we expand is an id where we do not.
# Those that the connector's main file needs are there.

objects:
  stripe_kinds:
    balance_transactions: stripe_balance_transaction
    charges: stripe_charge
    credit_notes: stripe_credit_note
    customers: stripe_customer
    events: stripe_event
    invoice_payments: stripe_invoice_payment
    invoices: stripe_invoice
    payment_intents: stripe_payment_intent
    payment_links: stripe_payment_link
    payouts: stripe_payout
    products: stripe_product
    refunds: stripe_refund
    subscriptions: stripe_subscription
    tax_rates: {effective_percentage: number, id: text, percentage: number}
    payment_methods: {customer: text, id: text, type: sepa_debit | ...}
    webhook_endpoints: {enabled_events: [text], status: enabled | ..., url: text}
  stripe_lines: {credit_notes: stripe_credit_note_line_item, invoices: stripe_invoice_line_item}
  stripe_account: {id: text, settings: {payouts: {schedule: {interval: daily | monthly | weekly | ...}}}}
  stripe_balance: {available: list, pending: list}
  stripe_charge:
    currency, description, failure_message, id, payment_intent: text
    amount_captured: number
    captured: bool
    billing_details: {email: text, name: text}
    metadata: {invoice: text}
    status: failed | pending | succeeded
  stripe_dispute:
    currency, id, reason: text
    amount: number
    status: >-
      appeal_needs_response | appeal_under_review | lost | needs_response | prevented | under_review | warning_closed |
      warning_needs_response | warning_under_review | won
  stripe_event:
    id: text
    created: number
    data: {object: stripe_changed_object}
    type: invoice.created | invoice.deleted | invoice.upcoming | ...
  stripe_payment_link: {active: bool, id: text, url: text}
  stripe_payout:
    currency, failure_code, failure_message, id: text
    amount, arrival_date: number
    automatic: bool
    reconciliation_status: completed | in_progress | not_applicable
    status: canceled | failed | in_transit | paid | pending | ...
  stripe_product:
    id, name: text
    updated: number
    active, deleted: bool
    metadata: {payment_link: text, sku: text}
  stripe_credit_note:
    currency, customer_balance_transaction, id, invoice, number: text
    created, effective_at, out_of_band_amount, post_payment_amount, total: number
    lines: {data: [stripe_credit_note_line_item], has_more: bool}
    total_taxes: [{amount: number}]
    refunds: [{amount_refunded: number, refund: text, type: payment_record_refund | refund}]
    status: issued | void
  stripe_subscription:
    currency, customer, id, status: text
    cancel_at, ended_at, start_date: number
    cancel_at_period_end: bool
    items: stripe_subscription_item_list
    metadata: {account_id: text}
  stripe_credit_note_line_item:
    description, id, invoice_line_item: text
    amount: number
    discount_amounts, pretax_credit_amounts: [{amount: number}]
    taxes: [{amount: number, tax_behavior: exclusive | inclusive, tax_rate_details: {tax_rate: text}}]
  stripe_changed_object:
    email, id, invoice, name, object, phone: text
    updated: number
    active: bool
    address: stripe_address
    metadata: {sku: text, syncline_key: text}
    status: draft | ...
  stripe_subscription_item_list: {data: [stripe_subscription_item], has_more: bool}
  stripe_subscription_item:
    id: text
    current_period_end, quantity: number
    price: {product: text, recurring: {usage_type: licensed | metered}, transform_quantity: map, unit_amount: number}
