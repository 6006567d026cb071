# Money that has left our bank account. If the bank has reversed a customer's transfer, that payment is taken back and its invoices are open
# again. What only looks like a reversal waits for a person. The rest, such as wages and fees, is booked elsewhere and only counted here.

process: withdrawal
version: 2
title: Withdrawal
owner: {team: cash-application, escalate: "#receivables"}
class: {latency: realtime, criticality: normal, failure_tolerance: 4h}
initial: new
amount: {field: amount, currency: currency}
fields:
  payee: {type: text, search: true}
  reference: {type: text, search: true}
  currency: text
  amount: number
  date: text
  reversal: bool               # the bank says that it reverses another line
  invoices: list               # the numbers that it names
  payments: list               # the payments that it may reverse
  next: number                 # which invoice or payment is asked next
  asked_again: bool
  named: text                  # a payment that a person names
  fee: number                  # what the bank has added to the payment
  reversed: number             # what was taken back from a payment
  other: number                # what is booked elsewhere

messages:
  withdrawal.booked: {is: event, starts: true, out_of_turn: ignore}
  invoice.payments_listed: {is: event, out_of_turn: ignore}

effects:
  ask_invoice:
    send: {to: {process: invoice, key: "withdrawal.invoices[withdrawal.next]"}, command: invoice.list_payments}
    failure: exception
  reverse:
    send: {to: {entity: "withdrawal.payments[withdrawal.next]"}, command: payment.reverse}
    with: {line: "entity.key", amount: "withdrawal.amount - withdrawal.fee", currency: "withdrawal.currency", chosen: "withdrawal.named != ''"}
    failure: exception

states:
  new:
    on:
      withdrawal.booked:
        set:
          payee: "data.payee"
          reference: "data.reference"
          currency: "data.currency"
          amount: "dec(data.amount)"
          date: "data.date"
          reversal: "data.reversal"
          invoices: "data.invoices"
          next: "0"
          asked_again: "false"
          named: "''"
          fee: "0"
          reversed: "0"
          other: "0"
        to: finding_invoice

  finding_invoice:
    always:
      - {when: "withdrawal.next < size(withdrawal.invoices)", to: asking_invoice}
      - when: "withdrawal.reversal || reads_like_return(withdrawal.reference)"
        to: unexplained
      - to: unrelated

  # Without the bank's word nothing is reversed: a refund of ours names an invoice too, and a supplier may use the same number.
  asking_invoice:
    call: [ask_invoice]
    waits_for: [invoice.payments_listed]
    on:
      ask_invoice.ok: {}                                     # its answer is a message of its own
      ask_invoice.failed: {set: {next: "withdrawal.next + 1"}, to: finding_invoice}
      invoice.payments_listed:
        - {when: "withdrawal.reversal", set: {payments: "data.payments.reverse()", next: "0"}, to: finding_payment}
        - to: unexplained

  finding_payment:
    always:
      - {when: "withdrawal.next < size(withdrawal.payments)", to: reversing}
      - to: unexplained

  reversing:
    call: [reverse]
    on:
      reverse.ok: {set: {reversed: "withdrawal.amount - withdrawal.fee", other: "withdrawal.fee"}, to: reversed}
      reverse.failed: {set: {next: "withdrawal.next + 1"}, to: finding_payment}

  unexplained:
    hold:
      cause: "'Unexplained withdrawal'"
      reason: >-
        string(withdrawal.amount) + ' ' + withdrawal.currency + ' went to ' + withdrawal.payee + ' and may reverse a payment'
        + (withdrawal.named == '' ? '' : ': payment ' + withdrawal.named + ' is busy, or no transfer of which so much is left')
      missing: "['the payment that `' + withdrawal.reference + '` takes back']"
      fix:
        named: {label: Number of the payment, help: Search for the payer or the invoice to find it.}
        fee: {label: Fee of the bank, help: The part of the amount that is not taken from the payment.}
      choices:
        Reverse the payment: {retry: true}
        It is booked elsewhere: {to: unrelated}
    on:
      retry:
        when: "withdrawal.named != '' && withdrawal.fee >= 0 && withdrawal.fee < withdrawal.amount"
        set: {payments: "['payment/' + withdrawal.named]", next: "0", asked_again: "true"}
        to: reversing
    after:
      # The payment may be in the same statement.
      10m:
        when: "withdrawal.reversal && size(withdrawal.invoices) > 0 && !withdrawal.asked_again"
        set: {asked_again: "true", next: "0", named: "''", fee: "0"}
        to: finding_invoice

  reversed: {end: completed}

  unrelated: {set: {other: "withdrawal.amount"}, end: completed}

milestones:
  reversed: {reached_in: [reversed], counts: Payments reversed}

close:
  day: withdrawal.date
  interface: "'bank'"
  currency: withdrawal.currency
  total: withdrawal.amount
  parts:
    reversed: withdrawal.reversed
    booked_elsewhere: withdrawal.other
    unexplained: "withdrawal.reversed + withdrawal.other == 0 ? withdrawal.amount : 0"
  unsettled:
    asking_invoice: {with: erp, why: it may reverse a payment}
    unexplained: {with: erp, why: it may reverse a payment}
