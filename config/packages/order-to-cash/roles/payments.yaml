# A payment provider. Its source reports `payment.received`, `payment.refunded`, `payment.disputed` and `payout.paid`.
# Without this role, money comes from the shop and from bank statements.

role: payments

operations:
  # Returns a page on which the customer can pay this amount once. The payment then names the invoice.
  create_pay_link:
    optional: true
    input: {reference: text, invoice: text, amount: money}
    returns: {id: text, url: text}

  close_pay_link:
    optional: true
    input: {id: text}
    returns: {}

  # Debits the customer's account under a mandate. The payment then names the invoice, or the source reports `invoice.debit_failed`.
  collect:
    optional: true
    input: {reference: text, invoice: text, amount: money, mandate: text}
    returns: {id: text}

  # Pays back a part of a payment, or all of it. `payment` is the key under which the source has reported it.
  pay_back:
    input: {reference: text, payment: text, amount: money}
    returns: {id: text}

  # Returns the payouts of this amount that reached the bank around this day, the nearest first.
  find_payouts:
    optional: true
    input: {amount: money, date: date}
    returns: {payouts: [{id: text, date: date}]}

  # Adds up one page of a payout's lines: `gross` is payments less refunds and chargebacks, and `other` is what is neither that nor a fee.
  # `converted` is the part of `gross` that customers paid in other currencies.
  sum_payout:
    optional: true
    input: {id: text, currency: text, after?: text}
    returns: {gross: money, fees: money, other: money, converted?: money, provider?: text, next?: text}

# With `--set payment=…`, the id of a test payment, one unit of the currency is paid back.
verify:
  sample: {currency: EUR}
  steps:
    link:
      when: "has_role('payments.create_pay_link')"
      call: create_pay_link
      with: {reference: input.run, invoice: input.run, amount: "money(10, input.currency)"}
      expect: [{that: "result.url.startsWith('http')", else: "'the link is no address'"}]
    closed:
      when: "steps.link != null"
      call: close_pay_link
      with: {id: steps.link.id}
    refund:
      when: "has(input.payment)"
      call: pay_back
      with: {reference: input.run, payment: input.payment, amount: "money(1, input.currency)"}
