# The objects that the system sends, with the members that we read.
# The fields are those of the models of a real Tryton 8.2. A related object is its id unless its fields are asked for.

objects:
  tryton_billing_models:
    account.fiscalyear: map
    account.invoice: tryton_billing_invoice
    sale.subscription: tryton_billing_sale_subscription
    sale.subscription.line.consumption: tryton_billing_sale_subscription_line_consumption
  tryton_billing_invoice:
    number, reference: text
    id: number
    cancel_move: {create_date: tryton_billing_time, origin: text}
    create_date, invoice_date, write_date: tryton_billing_time
    currency: tryton_billing_currency
    invoice_address: tryton_billing_party_address
    line_lines: [tryton_billing_invoice_line]
    origin_invoices: list
    party: tryton_billing_party
    party_tax_identifier: tryton_billing_party_identifier
    tax_amount, total_amount: tryton_billing_decimal
    taxes: [{amount: tryton_billing_decimal, tax: any}]
  tryton_billing_sale_subscription:
    reference: text
    id: number
    create_date, end_date, next_invoice_date, start_date, write_date: tryton_billing_time
    currency: tryton_billing_currency
    invoice_address: tryton_billing_party_address
    invoice_party, party: tryton_billing_party
    lines: [tryton_billing_sale_subscription_line]
    state: draft | quotation | running | closed | cancelled
  tryton_billing_sale_subscription_line_consumption: {date: tryton_billing_time, invoice_line: any, line: tryton_billing_sale_subscription_line}
  tryton_billing_time:
    day, hour, microsecond, minute, month, second, year: number
  tryton_billing_currency: {code: text}
  tryton_billing_party_address:
    city, postal_code, street: text
    country: {code: text}
  tryton_billing_invoice_line:
    description, origin: text
    id: number
    amount: tryton_billing_decimal
    product: tryton_billing_product
    taxes: [{id: number, rate: tryton_billing_decimal, type: percentage | fixed | none}]
  tryton_billing_party:
    email, name: text
    id: number
    tax_identifier: tryton_billing_party_identifier
  tryton_billing_party_identifier: {code: text}
  tryton_billing_decimal: {decimal: text}
  tryton_billing_sale_subscription_line:
    id, quantity: number
    consumed_until, end_date, next_consumption_date, start_date: tryton_billing_time
    consumption_recurrence: any
    service: {product: tryton_billing_product}
    subscription: tryton_billing_sale_subscription
    unit_price: tryton_billing_decimal
  tryton_billing_product: {code: text, name: text}
