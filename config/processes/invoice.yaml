# An invoice, from the day it is issued until nothing is open any more: payments, credit notes, reminders, a dispute, money that goes back.
#
# It is a record: CRM, support desk and payment provider are told what is open and how it stands (`subscribes:` in their files). It
# decides how much of a payment it takes, at any time, so two payments never pay the same cent. Its key is its number in the ERP.

process: invoice
version: 6
title: Invoice
record: {when: "has(invoice.total)"}
owner: {team: accounts-receivable, escalate: "#receivables"}
class: {latency: realtime, criticality: high, failure_tolerance: 1h}
initial: new
amount: {field: open, currency: currency}
fields:
  erp_id: text                 # the ERP's id of it
  order: text                  # what is told when it is settled, e.g. order/SO-1001
  customer: {type: text, search: true}   # its name
  account: text                # the CRM's id of the customer
  customer_id: text            # the ERP's id of the customer
  email: {type: text, search: true}
  currency: text
  decimals: number             # of its currency
  total: number
  tax: number                  # of which tax
  tax_document: text           # the tax engine's document; empty if it has none
  ticket: number               # the support desk's ticket for its order
  due_date: text
  dunning: text                # how the customer is reminded: a row of tables/dunning.csv
  reminders: number
  remind_at: text              # the next working day on which it is reminded of
  paid: number
  payments: {type: list, large: true}     # {payment, amount}
  offered_by: {type: list, large: true}   # all payments that have named it, also those that it did not take or has lost
  credited: number             # by credit notes: small differences and what was written off, too
  written_off: number          # of which written off
  open: number                 # total - paid - credited; negative: to be paid back
  disputed: bool
  late: bool                   # the customer's record knows that it is overdue, so new orders are held
  reported: number             # what the customer's record knows to be open, for its credit limit
  escalated: bool              # a case of the customer is escalated, so no reminders are sent
  mandate: map                 # for direct debit: {customer, payment_method}
  debit: text                  # none, planned, pending or over: it is tried once
  status: text                 # in words that every system shows
  taken: number                # of the payment that came last
  why: text                    # why the payment that came last was not taken
  credit: number               # the credit note that is being written …
  credit_tax: number           # … and the tax in it
  back: number                 # what went back to the customer, and needs a decision
  reason: text
  ids: map

personal:
  of: "'customer/' + invoice.account"
  fields: [customer, email]
  also: [mandate, reason]
  erase_in: [settled]
  keep_years: 10               # check the law of your country

messages:
  invoice.issued: {is: event, starts: true, out_of_turn: ignore}
  invoice.pay: {is: command, data: {amount: number, currency: text}}   # a payment offers what is left of it; it is answered at once
  invoice.credit: {is: command, data: {amount?: number, reason?: text}}   # all of it, or an amount; what was paid for it is paid back
  invoice.release: {is: command, data: {amount: number}}   # a person unapplies a payment, which takes its money back
  invoice.dispute: {is: command, data: {reason: text}}
  invoice.write_off: {is: command, data: {reason?: text}}
  invoice.list_payments: {is: command, data: {}}   # money that left the bank account names it; it is answered at once
  order.returned: {is: event}                  # the goods are back, so all that is left is credited
  payment.contested: {is: event, out_of_turn: ignore}    # the customer's bank asks for the money …
  payment.upheld: {is: event, out_of_turn: ignore}       # … and does not get it
  payment.returned: {is: event, out_of_turn: hold}       # money went back to the customer
  debit.failed: {is: event, out_of_turn: ignore}
  customer.escalation_changed: {is: event, out_of_turn: ignore}

head:
  Customer: invoice.customer
  Total: money(invoice.total, invoice.currency)
  Paid: money(invoice.paid, invoice.currency)
  Credited: money(invoice.credited, invoice.currency)
  Open: money(invoice.open, invoice.currency)
  Due: invoice.due_date
  Order: invoice.order
  Payments: invoice.payments.map(one, one.payment)

page:
  status: invoice.status
  party: invoice.customer
  total: money(invoice.total, invoice.currency)
  open: money(invoice.open, invoice.currency)
  due: invoice.due_date
  related: invoice.offered_by
  mentioned_in: [payment]
  summary: >-
    invoice.open <= 0 ? '' : show_amount(invoice.open, invoice.currency) + ' is open, and ' + (date(now) > invoice.due_date ? 'was' : 'is')
    + ' due on ' + invoice.due_date + '.' + (invoice.disputed ? ' The customer disputes it, so no reminders are sent.'
    : invoice.debit == 'pending' ? ' A direct debit is under way.' : invoice.debit == 'planned' ? ' It will be collected by direct debit.'
    : entity.status == 'dunning_held' ? ' No reminders are sent while a case of the customer is escalated.'
    : invoice.paid == 0 ? ' No payment is applied to it.' : '')
  details:
    Customer no.: invoice.customer_id
    Billing email: invoice.email
    Tax included: money(invoice.tax, invoice.currency)
    Reminders sent: invoice.reminders
    Next reminder: "entity.status in ['open', 'partly_paid', 'overdue'] ? invoice.remind_at : null"
  systems:
    write_credit: {label: Credit note, amount: "money(default(result.total, input.total), invoice.currency)", ours: "money(input.total, invoice.currency)"}
  history:
    accept.ok: "show_amount(input.data.amount, invoice.currency) + ' of ' + input.to.replace('/', ' ') + ' was applied to invoice ' + entity.key + '.'"
    decline.ok: "input.to.replace('payment/', 'Payment ') + ' was declined: ' + input.data.reason + '.'"
    invoice.release: >-
      show_amount(data.amount, invoice.currency) + ' of ' + message.sender.replace('/', ' ') + ' was unapplied, leaving '
      + show_amount(invoice.open, invoice.currency) + ' open.'
    write_credit.ok: "system + ' booked credit note ' + result.number + ' for ' + show_amount(input.total, invoice.currency) + '.'"
    remind.ok: "'A reminder was sent to ' + input.to + '.'"
    collect.ok: "system + ' began a direct debit.'"
    debit.failed: "'The direct debit failed: ' + data.reason"
  undo: {The invoice stands: Record a dispute}

actions:
  Credit or refund:
    when: invoice.credited < invoice.total
    command: invoice.credit
    ask: {amount: {currency: invoice.currency, max: invoice.total - invoice.credited}, reason: Reason}
    confirm:
      books: [write_credit]
      amount: money(data.amount, invoice.currency)
      text: "describe_credit(system, amount, invoice.customer, invoice.open)"
  Write off:
    when: invoice.open > 0
    command: invoice.write_off
    ask: reason
    confirm:
      books: [write_credit]
      amount: money(invoice.open, invoice.currency)
      text: "system + ' will write off ' + amount + ' that ' + invoice.customer + ' owes.'"
  Record a dispute: {command: invoice.dispute, ask: reason}

effects:
  accept:
    send: {to: {entity: "message.sender"}, event: invoice.taken}
    with: {invoice: "entity.key", id: "invoice.erp_id", customer_id: "invoice.customer_id", amount: "invoice.taken"}
    failure: exception
  decline:
    send: {to: {entity: "message.sender"}, event: invoice.declined}
    with: {invoice: "entity.key", reason: "invoice.why"}
    failure: exception
  list_payments:
    send: {to: {entity: "message.sender"}, event: invoice.payments_listed}
    # The last is tried first. One that it has declined may have paid other invoices.
    with: {payments: "distinct((default(invoice.offered_by, []) + invoice.payments.map(one, one.payment)).reverse()).reverse()"}
    failure: exception
  tell_order:
    send: {to: {entity: "invoice.order"}, event: invoice.settled}
    with: {invoice: "entity.key", status: "invoice.status"}
    failure: exception
  tell_customer:
    when: "invoice.account != ''"
    send: {to: {process: customer, key: "invoice.account"}, event: customer.owes}
    with: {invoice: "entity.key", order: "invoice.order", overdue: "invoice.late", open: "invoice.open", currency: "invoice.currency", escalated: "invoice.escalated"}
    failure: ignore
  collect:
    call: payments.create_intent
    with:
      invoice: "entity.key"
      currency: "invoice.currency"
      amount: "to_provider(invoice.open, invoice.currency)"
      mandate: "invoice.mandate"
    failure: exception
  ask_for_transfer:
    call: notify.send
    with:
      to: "invoice.email"
      subject: "'The direct debit for invoice ' + entity.key + ' failed'"
      text: "'Please transfer ' + show_amount(invoice.open, invoice.currency) + ', and name invoice ' + entity.key + '.'"
    failure: exception
  correct_tax:
    call: tax.refund
    with:
      code: "invoice.tax_document"
      refund_code: "entity.key + '-' + string(invoice.credited)"
      percentage: "(invoice.credit * 100 / invoice.total).round(8)"
      date: "date(now)"
    keep: {credit_tax: "abs(dec(result.total_tax))"}
    failure: exception
  write_credit:
    call: erp.credit_invoice
    with:
      external_id: "entity.key + '-' + string(invoice.credited)"
      invoice_id: "invoice.erp_id"
      total: "invoice.credit"
      tax: "invoice.credit_tax"
      memo: "invoice.reason"
    failure: exception
  pay_back:
    send: {to: {entity: "last(invoice.payments).payment"}, command: payment.refund}
    with:
      invoice: "entity.key"
      amount: "math.least(-invoice.open, last(invoice.payments).amount)"
      keeps: "math.greatest(last(invoice.payments).amount + invoice.open, 0)"
      reason: "invoice.reason"
    failure: exception
  remind:
    call: notify.send
    with:
      to: "invoice.email"
      subject: "(invoice.reminders > 1 ? 'Reminder ' + string(invoice.reminders) + ': ' : '') + 'invoice ' + entity.key + ' is overdue'"
      text: "'Invoice ' + entity.key + ' was due on ' + invoice.due_date + '. ' + show_amount(invoice.open, invoice.currency) + ' are open.'"
    failure: exception

states:
  new:
    on:
      invoice.issued:
        set:
          erp_id: "data.id"
          ticket?: "data.ticket"
          order: "default(data.order, '')"
          customer: "data.customer"
          account: "data.account"
          customer_id: "data.customer_id"
          email: "data.email"
          currency: "data.currency"
          decimals: "decimals(data.currency)"
          total: "dec(data.total)"
          tax: "dec(data.tax)"
          tax_document: "default(data.tax_document, '')"
          due_date: "data.due_date"
          dunning: "table('dunning').exists(row, row.class == default(data.dunning, '')) ? data.dunning : 'standard'"
          reminders: "0"
          remind_at: "workdays_after(invoice.due_date, lookup('dunning', invoice.dunning, 'first'))"
          paid: "0"
          payments: "[]"
          credited: "0"
          written_off: "0"
          disputed: "false"
          late: "false"
          reported: "0"
          escalated: "false"
          mandate: "default(data.mandate, null)"
          debit: "invoice.mandate == null ? 'none' : 'planned'"
          open: "invoice.total"
        to: balancing

  # How it stands, after whatever has changed.
  balancing:
    always:
      - when: "invoice.late && (invoice.open <= 0 || invoice.disputed)"
        set: {late: "false", reported: "invoice.open"}
        call: [tell_customer]
        to: balancing
      - when: "invoice.account != '' && invoice.reported != invoice.open"
        set: {reported: "invoice.open"}
        call: [tell_customer]
        to: balancing
      - when: "invoice.open < 0"
        to: refunding
      - when: "invoice.open == 0 && invoice.order != ''"
        set: {status: "settled_status(invoice.total, invoice.credited, invoice.written_off)"}
        call: [tell_order]
        to: settled
      - when: "invoice.open == 0"
        set: {status: "settled_status(invoice.total, invoice.credited, invoice.written_off)"}
        to: settled
      - when: "invoice.disputed"
        to: in_dispute
      - when: "invoice.paid > 0 && invoice.open <= tolerance(invoice.currency)"
        set: {credit: "invoice.open", credit_tax: "0", reason: "'small difference'"}
        to: crediting_difference
      - when: "invoice.debit == 'planned' && date(now) >= invoice.due_date"
        set: {debit: "'pending'"}
        call: [collect]
        to: collecting
      - when: "invoice.debit == 'pending'"
        to: collecting
      - when: "date(now) > invoice.due_date && !invoice.late && invoice.account != ''"
        set: {late: "true"}
        call: [tell_customer]
        to: balancing
      - when: "date(now) > invoice.due_date && invoice.escalated"
        to: dunning_held
      - when: "date(now) > invoice.due_date"
        to: overdue
      - when: "invoice.paid > 0"
        to: partly_paid
      - to: open

  open:
    set: {status: "'open'"}
    waits_for: [invoice.pay, invoice.credit, invoice.dispute, invoice.write_off]
    at:
      - {time: "add_days(invoice.due_date, invoice.debit == 'planned' ? 0 : 1)", to: balancing}

  partly_paid:
    set: {status: "'partly paid'"}
    waits_for: [invoice.pay, invoice.credit, invoice.dispute, invoice.write_off]
    at:
      - {time: "add_days(invoice.due_date, invoice.debit == 'planned' ? 0 : 1)", to: balancing}

  # A direct debit takes up to 14 working days. Its money arrives as a payment like any other.
  collecting:
    set: {status: "'being collected'"}
    on:
      collect.failed: {set: {debit: "'over'", reason: "error.detail"}, call: [ask_for_transfer], to: balancing}
      collect.dead: {to: debit_missing}
      debit.failed: {set: {debit: "'over'", reason: "data.reason"}, call: [ask_for_transfer], to: balancing}
    after:
      21d: {to: debit_missing}

  debit_missing:
    hold:
      cause: "'Direct debit without a result'"
      reason: "'the payment provider has not said how the direct debit for invoice ' + entity.key + ' ended'"
      owner: accounts-receivable
      choices:
        Keep waiting: {to: collecting}
        It has failed: {retry: true}
    on:
      retry: {set: {debit: "'over'"}, call: [ask_for_transfer], to: balancing}
      debit.failed: {set: {debit: "'over'", reason: "data.reason"}, call: [ask_for_transfer], to: balancing}

  dunning_held:
    set: {status: "'overdue'"}
    waits_for: [customer.escalation_changed, invoice.pay]
    on:
      customer.escalation_changed: {set: {escalated: "data.escalated"}, to: balancing}

  # Reminders are sent on working days, as often as the customer's class says; then somebody decides.
  overdue:
    set: {status: "'overdue'"}
    waits_for: [invoice.pay, invoice.credit, invoice.dispute, invoice.write_off]
    on:
      customer.escalation_changed: {set: {escalated: "data.escalated"}, to: balancing}
    at:
      - time: "invoice.remind_at"
        when: "invoice.reminders < dec(lookup('dunning', invoice.dunning, 'reminders'))"
        set:
          reminders: "invoice.reminders + 1"
          remind_at: "workdays_after(now, lookup('dunning', invoice.dunning, 'next'))"
        call: [remind]
        to: balancing
      - time: "invoice.remind_at"
        when: "invoice.reminders >= dec(lookup('dunning', invoice.dunning, 'reminders'))"
        to: unpaid

  unpaid:
    hold:
      cause: "'Unpaid after all reminders'"
      reason: "invoice.customer + ' has not paid invoice ' + entity.key + ' after ' + string(invoice.reminders) + ' reminders'"
      missing: "[show_amount(invoice.open, invoice.currency)]"
      owner: accounts-receivable
      choices:
        Remind them again: {retry: true}
        Write it off:
          command: invoice.write_off
          ask: reason
          confirm:
            books: [write_credit]
            amount: money(invoice.open, invoice.currency)
            text: "system + ' will write off ' + amount + ' that ' + invoice.customer + ' owes.'"
    on:
      retry: {set: {reminders: "0", remind_at: "date(now)"}, to: balancing}

  # Nobody is reminded of an invoice that is in dispute.
  in_dispute:
    set: {status: "'in dispute'"}
    hold:
      cause: "'Disputed invoice'"
      reason: "invoice.customer + ' disputes invoice ' + entity.key + ': ' + invoice.reason"
      owner: accounts-receivable
      choices:
        The invoice stands: {label: Reject dispute, retry: true}
        Write a credit note:
          command: invoice.credit
          ask: {amount: {currency: invoice.currency, max: invoice.total - invoice.credited}, reason: Reason}
          confirm:
            books: [write_credit]
            amount: money(data.amount, invoice.currency)
            text: "describe_credit(system, amount, invoice.customer, invoice.open)"
    on:
      retry: {set: {disputed: "false"}, to: balancing}

  # Counts the invoice as corrected, which a write-off or a small difference does not.
  correcting:
    always:
      - to: crediting

  # A credit note: the tax engine, then the ERP. What it is for is not open any more, so no payment is taken for it meanwhile.
  crediting:
    set: {disputed: "false", open: "invoice.open - invoice.credit", credited: "invoice.credited + invoice.credit"}
    always:
      - when: "invoice.tax_document != ''"
        to: correcting_tax
      - set:                                                 # rounded so that several credit notes add up to the invoice's tax
          credit_tax: >-
            tax_share(invoice.credited, invoice.tax, invoice.total, invoice.currency)
            - tax_share(invoice.credited - invoice.credit, invoice.tax, invoice.total, invoice.currency)
        to: writing_credit

  correcting_tax:
    call: [correct_tax]
    on:
      correct_tax.ok: {to: writing_credit}

  # Tax is not corrected for a few cents.
  crediting_difference:
    set: {open: "invoice.open - invoice.credit", credited: "invoice.credited + invoice.credit"}
    always:
      - to: writing_credit

  writing_credit:
    call: [write_credit]
    on:
      write_credit.ok: {to: balancing}

  # More was paid than is owed now: the newest payment is paid back first, as much of it as it takes.
  refunding:
    set: {status: "'refund due'"}
    call: [pay_back]
    waits_for: [payment.returned]
    on:
      pay_back.ok:
        - when: "result.verdict == 'ignored'"                # the payment is long closed
          to: refunding_by_hand
        - {}                                                 # its answer is a message of its own
      payment.returned:
        - when: "message.sender == last(invoice.payments).payment"
          set:
            paid: "invoice.paid - data.amount"
            open: "invoice.open + data.amount"
            payments: "reduce_payment(invoice.payments, message.sender, data.amount)"
          to: balancing

  refunding_by_hand:
    hold:
      cause: "'Manual refund due'"
      reason: "show_amount(-invoice.open, invoice.currency) + ' of invoice ' + entity.key + ' must be paid back to ' + invoice.customer + ' by hand'"
      missing: "['the refund in the ERP']"
      owner: treasury
      choices:
        It is paid back and booked:
          retry: true
          confirm:
            amount: money(-invoice.open, invoice.currency)
            text: "'You have paid ' + amount + ' back to ' + invoice.customer + ', and booked that in the ERP.'"
    on:
      retry: {set: {paid: "invoice.paid + invoice.open", open: "0"}, to: balancing}

  # Money went back that no credit note is for: a chargeback, or a refund that somebody made at the payment provider.
  uncovered:
    set: {status: "'open'"}
    hold:
      cause: "invoice.reason == 'the bank has reversed the transfer' ? 'Reversed transfer' : 'Refund without a credit note'"
      reason: "show_amount(invoice.back, invoice.currency) + ' for invoice ' + entity.key + ' went back to ' + invoice.customer + ': ' + invoice.reason"
      owner: accounts-receivable
      choices:
        They still owe it: {retry: true}
        Write a credit note:
          command: invoice.credit
          with: {amount: invoice.back}
          ask: reason
          confirm:
            books: [write_credit]
            amount: money(data.amount, invoice.currency)
            text: "describe_credit(system, amount, invoice.customer, invoice.open)"
    on:
      retry: {to: balancing}

  settled:
    set: {debit: "invoice.debit == 'none' ? 'none' : 'over'"}
    waits_for: [invoice.credit, payment.returned]
    on:
      payment.contested: {set: {status: "'in dispute'"}}
      payment.upheld: {set: {status: "'paid'"}}
    after:
      540d: {to: closed}

  closed: {end: completed}

anywhere:
  customer.escalation_changed: {set: {escalated: "data.escalated"}}
  debit.failed: {when: "invoice.debit == 'pending'", set: {debit: "'over'"}}
  invoice.pay:
    - when: "message.sender != null && data.currency != invoice.currency"
      set: {why: "'invoice ' + entity.key + ' is in ' + invoice.currency", offered_by: "note_offer(default(invoice.offered_by, []), message.sender)"}
      call: [decline]
    - when: "message.sender != null && invoice.open <= 0"
      set: {why: "'nothing of invoice ' + entity.key + ' is open'", offered_by: "note_offer(default(invoice.offered_by, []), message.sender)"}
      call: [decline]
    - when: "message.sender != null"
      except: [correcting_tax, writing_credit]
      set:
        taken: "math.least(invoice.open, data.amount)"
        paid: "invoice.paid + invoice.taken"
        open: "invoice.open - invoice.taken"
        payments: "add_payment(invoice.payments, message.sender, invoice.taken)"
        offered_by: "note_offer(default(invoice.offered_by, []), message.sender)"
      call: [accept]
      to: balancing
    - when: "message.sender != null"             # how it stands is seen when the credit note is written
      set:
        taken: "math.least(invoice.open, data.amount)"
        paid: "invoice.paid + invoice.taken"
        open: "invoice.open - invoice.taken"
        payments: "add_payment(invoice.payments, message.sender, invoice.taken)"
        offered_by: "note_offer(default(invoice.offered_by, []), message.sender)"
      call: [accept]
  # Not while a credit note or a refund counts on that money.
  invoice.release:
    when: "invoice.payments.exists(one, one.payment == message.sender && one.amount == data.amount)"
    except: [correcting_tax, writing_credit, refunding, refunding_by_hand, uncovered]
    set:
      paid: "invoice.paid - data.amount"
      open: "invoice.open + data.amount"
      payments: "reduce_payment(invoice.payments, message.sender, data.amount)"
    to: balancing
  invoice.list_payments: {when: "message.sender != null", call: [list_payments]}
  # An amount that cannot be meant is refused, not adjusted: it may be a slip of the decimal point.
  invoice.credit:
    when: >-
      cel.bind(amount, dec(default(data.amount, invoice.total - invoice.credited)),
      amount > 0 && amount <= invoice.total - invoice.credited && amount == round(amount, invoice.decimals))
    except: [correcting_tax, writing_credit, refunding]
    set:
      credit: "dec(default(data.amount, invoice.total - invoice.credited))"
      reason: "default(data.reason, 'credit note')"
    to: correcting
  order.returned:
    - when: "message.sender != invoice.order || invoice.credited == invoice.total"
    - except: [correcting_tax, writing_credit, refunding]
      set: {credit: "invoice.total - invoice.credited", reason: "data.reason"}
      to: correcting
  invoice.dispute:
    except: [correcting_tax, writing_credit, refunding, settled, in_dispute]
    set: {disputed: "true", reason: "data.reason"}
    to: in_dispute
  invoice.write_off:
    when: "invoice.open > 0"
    except: [correcting_tax, writing_credit, refunding, settled]
    set: {credit: "invoice.open", written_off: "invoice.written_off + invoice.open", reason: "default(data.reason, 'written off')"}
    to: crediting
  payment.returned:
    when: "invoice.payments.exists(one, one.payment == message.sender && one.amount >= data.amount)"
    except: [correcting_tax, writing_credit, refunding]
    set:
      back: "data.amount + (entity.status == 'uncovered' ? invoice.back : 0)"
      reason: "data.reason"
      paid: "invoice.paid - data.amount"
      open: "invoice.open + data.amount"
      payments: "reduce_payment(invoice.payments, message.sender, data.amount)"
      reported: "invoice.open"
    call: [tell_customer]
    to: uncovered

milestones:
  settled: {reached_in: [settled], counts: Invoices settled}
  corrected: {reached_in: [correcting], counts: Invoices corrected}
goal: settled

close:
  interface: "'erp'"
  currency: invoice.currency
  total: invoice.total
  parts:
    paid: invoice.paid
    credited: invoice.credited - invoice.written_off
    written_off: invoice.written_off
    open: invoice.open
  unsettled:
    refunding: {with: payments, why: a refund is due, amount: "-invoice.open"}
    refunding_by_hand: {with: bank, why: a refund must be made by hand, amount: "-invoice.open"}
    uncovered: {with: payments, why: money went back without a credit note, amount: invoice.back}
    debit_missing: {with: payments, why: the result of a direct debit is missing, amount: invoice.open}
