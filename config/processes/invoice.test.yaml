# What an invoice does, given what happens to it. Its payments are sent by payments (`from`): nobody pays an invoice by hand.

process: invoice
from: payment/P-1

subscribers:
  crm:
    operation: put_invoice
    with: {open: invoice.open, status: invoice.status}
    id: result.id

data:
  invoice.issued:
    id: "771"
    order: order/SO-1
    customer: ACME
    account: ""                # cases about the customer's record name one
    customer_id: C-1
    email: buyer@example.com
    currency: EUR
    total: "119.00"
    tax: "19.00"
    due_date: "2099-12-30"
  invoice.pay: {amount: 119.00, currency: EUR}
  invoice.dispute: {reason: one box was empty}
  invoice.write_off: {reason: the customer is gone}
  invoice.credit: {reason: one box was empty}
  payment.returned: {amount: 119.00, reason: "chargeback: fraudulent"}
  payment.contested: {reason: "chargeback: fraudulent"}

answers:
  accept: {verdict: applied, status: booking}
  decline: {verdict: applied, status: booking}
  tell_order: {verdict: applied, status: completed}
  tell_customer: {verdict: applied, status: ready}
  correct_tax: {code: INV771-100, total_tax: "-15.97"}
  write_credit: {id: "81", number: CM81}
  pay_back: {verdict: applied, status: refunding_card}
  remind: {}
  collect: {id: pi_1}
  sync_crm: {id: a01}

cases:
  - name: an invoice that is paid in full is settled, and its order is told
    key: INV771
    steps:
      - {when: invoice.issued, from: order/SO-1, then: {state: open, calls: {sync_crm: {open: 119.00, status: open}}}}
      - {run: true}
      - when: invoice.pay
        then:
          state: settled
          fields: {paid: 119.00, open: 0, status: paid}
          calls:
            accept: {to: payment/P-1, event: invoice.taken, data: {invoice: INV771, id: "771", customer_id: C-1, amount: 119.00}}
            tell_order: {to: order/SO-1, event: invoice.settled, data: {status: paid}}
            sync_crm: {open: 0, status: paid}
      - {run: true, then: {systems: {crm: in_sync}}}
      - {wait: 540d, then: {ended: completed}}

  - name: an invoice that was issued in the ERP has no order to tell
    steps:
      - {when: invoice.issued, data: {order: null}}
      - {when: invoice.pay, then: {state: settled, calls: [accept]}}

  - name: parts add up, to the cent, and no payment gives more than is open
    steps:
      - {when: invoice.issued}
      - {when: invoice.pay, data: {amount: 39.67}, then: {state: partly_paid, fields: {paid: 39.67, open: 79.33, status: partly paid}}}
      - {when: invoice.pay, data: {amount: 39.67}, then: {state: partly_paid, fields: {open: 39.66}}}
      - when: invoice.pay
        data: {amount: 100.00}
        then: {state: settled, calls: {accept: {data: {amount: 39.66}}, tell_order: {}}, fields: {paid: 119.00, open: 0}}
      - when: invoice.pay
        then: {state: settled, calls: {decline: {event: invoice.declined, data: {reason: nothing of invoice SO-1 is open}}}, fields: {paid: 119.00}}

  - name: a payment in another currency is declined, and nobody pays by hand
    steps:
      - {when: invoice.issued}
      - {when: invoice.pay, data: {currency: USD}, then: {state: open, calls: {decline: {data: {reason: invoice SO-1 is in EUR}}}}}
      - {when: invoice.pay, from: "api:anna", then: {state: open, verdict: rejected}}

  - name: a small difference is credited, a larger one stays open
    steps:
      - {when: invoice.issued}
      - {when: invoice.pay, data: {amount: 117.99}, then: {state: partly_paid, fields: {open: 1.01}}}
      - when: invoice.pay
        data: {amount: 0.51}
        then:
          state: writing_credit
          fields: {open: 0, credited: 0.50}
          calls: {accept: {}, write_credit: {external_id: SO-1-0.50, invoice_id: "771", total: 0.50, memo: small difference}}
      - {when: invoice.pay, then: {state: writing_credit, calls: [decline]}}
      - {when: write_credit.ok, then: {state: settled, fields: {status: paid}}}

  - name: a customer is reminded on working days, and a late payment settles the invoice
    steps:
      - {when: invoice.issued, data: {due_date: "2025-11-21"}, then: {state: overdue, fields: {status: overdue, remind_at: "2025-11-26"}}}
      - {run: true, then: {calls: []}}
      - {wait: 32h, then: {state: overdue, calls: {remind: {to: buyer@example.com, subject: invoice SO-1 is overdue}}, fields: {reminders: 1, remind_at: "2025-12-05"}}}
      - {run: true}
      - {when: invoice.pay, data: {amount: 100}, then: {state: overdue, calls: [accept, sync_crm], fields: {open: 19.00}}}
      - {run: true}
      - {wait: 13d, then: {state: overdue, calls: {remind: {subject: "Reminder 2: invoice SO-1 is overdue", text: "Invoice SO-1 was due on 2025-11-21. 19.00 EUR are open."}}}}
      - {when: invoice.pay, data: {amount: 19}, then: {state: settled}}

  - name: an invoice that stays unpaid after its reminders is decided about
    steps:
      - {when: invoice.issued, data: {due_date: "2000-01-31", dunning: key}}
      - {wait: 1h}
      - {wait: 60d, then: {state: unpaid, exceptions: [{class: hold, summary: ACME has not paid invoice SO-1 after 2 reminders}]}}
      - {decide: Remind them again, then: {state: overdue, exceptions: []}}
      - {wait: 1h, then: {fields: {reminders: 1}}}
      - {wait: 60d, then: {state: unpaid}}
      - {decide: Write it off, reason: they are gone, then: {state: writing_credit}}
      - {run: true, then: {state: settled, fields: {status: written off}}}

  - name: a disputed invoice is not reminded of, takes payments, and stands or is written off
    steps:
      - {when: invoice.issued, data: {due_date: "2000-01-31"}}
      - {run: true}
      - when: invoice.dispute
        then: {state: in_dispute, fields: {status: in dispute}, exceptions: [{class: hold, owner: accounts-receivable, summary: one box was empty}]}
      - {wait: 14d, then: {state: in_dispute, calls: []}}
      - {when: invoice.pay, data: {amount: 19}, then: {state: in_dispute, fields: {open: 100}}}
      - {decide: The invoice stands, then: {state: overdue, exceptions: []}}
      - {run: true}
      - {when: invoice.dispute}
      - {decide: Write a credit note, data: {amount: 60, reason: half of it was missing}, then: {state: writing_credit, calls: {write_credit: {total: 60, tax: 9.58, memo: half of it was missing}}}}
      - {run: true, then: {state: overdue, fields: {open: 40, credited: 60}}}

  - name: a credit note for an invoice that is paid corrects the tax, and pays back
    key: INV771
    steps:
      - {when: invoice.issued, data: {tax_document: SO-1}}
      - {when: invoice.pay, data: {amount: 19}, from: payment/P-1}
      - {when: invoice.pay, data: {amount: 100}, from: payment/P-2, then: {state: settled}}
      - {run: true}
      - when: invoice.credit
        data: {amount: 110}
        from: "api:anna"
        then: {state: correcting_tax, calls: {sync_crm: {open: -110}, correct_tax: {code: SO-1, refund_code: INV771-110, percentage: 92.43697479}}}
      - {when: correct_tax.ok, then: {state: writing_credit, calls: {write_credit: {total: 110, tax: 15.97}}}}
      - when: write_credit.ok
        then: {state: refunding, fields: {open: -110}, calls: {pay_back: {to: payment/P-2, command: payment.refund, data: {amount: 100, invoice: INV771}}}}
      - {when: pay_back.ok, then: {state: refunding}}
      - {when: invoice.pay, then: {state: refunding, calls: [decline]}}
      - when: payment.returned
        from: payment/P-2
        data: {amount: 100}
        then: {state: refunding, fields: {paid: 19, open: -10}, calls: {pay_back: {to: payment/P-1, data: {amount: 10, keeps: 9}}}}
      - when: payment.returned
        from: payment/P-1
        data: {amount: 10}
        then: {state: settled, fields: {paid: 9, open: 0, payments: [{payment: payment/P-1, amount: 9}], status: paid}, calls: {tell_order: {}}}

  - name: what a payment of long ago cannot pay back is paid back by hand
    steps:
      - {when: invoice.issued}
      - {when: invoice.pay}
      - {when: invoice.credit, data: {amount: 19}}
      - {when: write_credit.ok, then: {state: refunding}}
      - when: pay_back.ok
        result: {verdict: ignored, status: closed}
        then: {state: refunding_by_hand, exceptions: [{class: hold, owner: treasury, summary: "19.00 EUR of invoice SO-1 must be paid back to ACME by hand"}]}
      - {when: invoice.write_off, then: {verdict: rejected}}
      - {decide: It is paid back and booked, then: {state: settled, fields: {paid: 100, open: 0}}}

  - name: an invoice that is credited in full is credited, once
    steps:
      - {when: invoice.issued}
      - {when: invoice.credit, then: {state: writing_credit, calls: {write_credit: {total: 119, tax: 19}}}}
      - {when: invoice.credit, then: {verdict: rejected}}
      - {run: true, then: {state: settled, fields: {status: credited, credited: 119}}}

  - name: a chargeback is shown, and opens the invoice again when it is lost
    steps:
      - {when: invoice.issued}
      - {when: invoice.pay}
      - {when: payment.contested, then: {state: settled, fields: {status: in dispute}}}
      - {when: payment.upheld, then: {state: settled, fields: {status: paid}}}
      - when: payment.returned
        then: {state: uncovered, fields: {paid: 0, open: 119, payments: []}, exceptions: [{class: hold, summary: "119.00 EUR for invoice SO-1 went back to ACME: chargeback: fraudulent"}]}
      - {decide: They still owe it, then: {state: open, exceptions: []}}
      - {when: invoice.pay, from: payment/P-2, then: {state: settled}}
      - {when: payment.returned, from: payment/P-2, data: {amount: 20}}
      - {decide: Write a credit note, reason: as a favour, then: {state: writing_credit, calls: {write_credit: {total: 20}}}}
      - {run: true, then: {state: settled, fields: {open: 0, paid: 99, credited: 20}}}

  - name: money that went back counts towards the credit limit before anybody decides
    steps:
      - {when: invoice.issued, data: {account: ACC-1}}
      - {when: invoice.pay}
      - {run: true}
      - {when: payment.returned, then: {state: uncovered, calls: {sync_crm: {}, tell_customer: {to: customer/ACC-1, data: {open: 119}}}}}

  - name: a reversal also learns of a payment that named the invoice when it was paid already
    steps:
      - {when: invoice.issued}
      - {when: invoice.pay, from: payment/P-1}
      - {when: invoice.pay, from: payment/P-2}
      - {when: invoice.list_payments, from: withdrawal/L-2, then: {calls: {list_payments: {data: {payments: [payment/P-2, payment/P-1]}}}}}

  - name: an invoice of an order that is written off has its tax corrected
    steps:
      - {when: invoice.issued, data: {tax_document: SO-1}}
      - {when: invoice.write_off, then: {state: correcting_tax}}
      - {run: true, then: {state: settled, fields: {status: written off, written_off: 119}}}

  - name: a credit note that the ERP refuses waits for a person
    steps:
      - {when: invoice.issued}
      - {when: invoice.write_off, then: {state: writing_credit}}
      - {when: write_credit.failed, then: {state: writing_credit, exceptions: [{class: failure}]}}
      - {when: resolve, result: {id: "82"}, then: {state: settled, exceptions: []}}

  - name: an invoice becomes overdue on the day after it is due, also if a part is paid
    steps:
      - {when: invoice.issued, data: {due_date: "2025-11-30"}, then: {state: open}}
      - {wait: 6d, then: {state: open}}
      - {wait: 1d, then: {state: overdue}}

  - name: a part that is paid in time does not stop the reminders for the rest
    steps:
      - {when: invoice.issued, data: {due_date: "2025-11-30"}}
      - {when: invoice.pay, data: {amount: 50}, then: {state: partly_paid}}
      - {wait: 7d, then: {state: overdue, fields: {open: 69}}}

  - name: the customer's record learns every change of what is open
    steps:
      - {when: invoice.issued, data: {account: ACC-1}, then: {calls: {tell_customer: {to: customer/ACC-1, data: {open: 119.00, order: order/SO-1}}, sync_crm: {}}}}
      - {when: invoice.pay, data: {amount: 100}, then: {calls: {accept: {}, tell_customer: {data: {open: 19.00, currency: EUR}}}}}

  - name: nobody is reminded while a case is escalated
    steps:
      - {when: invoice.issued, data: {due_date: "2025-11-30"}}
      - {when: customer.escalation_changed, data: {escalated: true}, then: {state: open}}
      - {wait: 60d, then: {state: dunning_held, fields: {reminders: 0}}}
      - {when: customer.escalation_changed, data: {escalated: false}}
      - {wait: 1h, then: {state: overdue, fields: {reminders: 1}}}
      - {when: customer.escalation_changed, data: {escalated: true}, then: {state: dunning_held}}
      - {when: invoice.pay, then: {state: settled}}

  - name: what is open is collected on the due date, once, also if the money is taken back
    steps:
      - {when: invoice.issued, data: {due_date: "2025-11-30", mandate: {customer: cus_1, payment_method: pm_1}}}
      - {when: invoice.pay, data: {amount: 19}}
      - {wait: 6d, then: {state: collecting, calls: {collect: {amount: 10000, mandate: {payment_method: pm_1}}}}}
      - {when: collect.ok}
      - {wait: 14d, then: {state: collecting, calls: []}}
      - {when: invoice.pay, data: {amount: 100}, then: {state: settled}}
      - {when: payment.returned, data: {amount: 100}}
      - {decide: They still owe it, then: {state: overdue, fields: {debit: over}}}

  - name: after a direct debit has failed, the customer is asked for a transfer
    steps:
      - {when: invoice.issued, data: {due_date: "2025-11-21", mandate: {customer: cus_1, payment_method: pm_1}}}
      - {when: debit.failed, data: {reason: insufficient funds}, then: {state: overdue, calls: [ask_for_transfer]}}

  - name: a mandate that the provider refuses is a failed direct debit
    steps:
      - {when: invoice.issued, data: {due_date: "2025-11-21", mandate: {customer: cus_1, payment_method: pm_1}}}
      - {when: collect.failed, then: {state: overdue, calls: [ask_for_transfer], exceptions: []}}

  - name: a direct debit without a result is decided about
    steps:
      - {when: invoice.issued, data: {due_date: "2025-11-21", mandate: {customer: cus_1, payment_method: pm_1}}}
      - {when: collect.dead, then: {state: debit_missing}}
      - {decide: Keep waiting, then: {state: collecting, calls: []}}
      - {wait: 21d, then: {state: debit_missing}}
      - {decide: It has failed, then: {state: overdue}}

  - name: a credit note counts as a correction, and its tax has the decimals of its currency
    steps:
      - {when: invoice.issued, data: {currency: JPY, total: "1100", tax: "100"}}
      - {when: invoice.credit, data: {amount: 100}, then: {reached: [corrected], calls: {write_credit: {tax: 9}}}}

  - name: a credit note that is negative, too large or finer than its currency is refused
    steps:
      - {when: invoice.issued}
      - {when: invoice.credit, data: {amount: -1}, then: {verdict: rejected}}
      - {when: invoice.credit, data: {amount: 1900}, then: {verdict: rejected}}
      - {when: invoice.credit, data: {amount: 0.001}, then: {verdict: rejected}}
      - {when: invoice.credit, data: {amount: "19.00"}, then: {fields: {open: 100}}}

  - name: a return waits for a credit note that is being written, and credits the rest, once
    steps:
      - {when: invoice.issued}
      - {when: order.returned, from: "event:shop", data: {reason: returned}, then: {state: open}}
      - {when: invoice.credit, data: {amount: 19}}
      - {when: order.returned, from: order/SO-1, data: {reason: returned}, then: {verdict: deferred}}
      - {when: write_credit.ok, then: {calls: {write_credit: {total: 100}}}}
      - {run: true}
      - {when: order.returned, from: order/SO-1, data: {reason: returned}, then: {verdict: applied, calls: []}}

  - name: a payment that pays twice is listed once, and only it takes its money back
    steps:
      - {when: invoice.issued}
      - {when: invoice.pay, data: {amount: 19}}
      - {when: invoice.pay, data: {amount: 100}}
      - {when: invoice.list_payments, from: withdrawal/L-2, then: {calls: {list_payments: {to: withdrawal/L-2, data: {payments: [payment/P-1]}}}}}
      - {when: payment.returned, from: "event:shop", then: {state: settled}}
      - {when: payment.returned, data: {amount: 10}, then: {fields: {payments: [{amount: 109}]}}}

  - name: a reminder has the decimals of its currency
    steps:
      - {when: invoice.issued, data: {currency: KWD, total: "119.125", due_date: "2025-11-21"}}
      - {wait: 32h, then: {calls: {remind: {text: Invoice SO-1 was due on 2025-11-21. 119.125 KWD are open.}}}}

  - name: the tax of several credit notes adds up to that of the invoice
    steps:
      - {when: invoice.issued}
      - {when: invoice.credit, data: {amount: 39.67}, then: {calls: {write_credit: {tax: 6.33}}}}
      - {run: true}
      - {when: invoice.credit, data: {amount: 39.67}, then: {fields: {credit_tax: 6.34}}}
      - {run: true}
      - {when: invoice.credit, then: {fields: {credit_tax: 6.33}}}

  - name: one credit note covers two refunds that were made at the provider
    steps:
      - {when: invoice.issued}
      - {when: invoice.pay}
      - {when: payment.returned, data: {amount: 10}}
      - {when: payment.returned, data: {amount: 20}, then: {exceptions: [{summary: 30.00 EUR}]}}
      - {decide: Write a credit note, reason: as a favour}
      - {run: true, then: {state: settled, fields: {credited: 30}}}

  - name: its page credits, refunds and writes off after a sentence that says so
    key: INV1
    steps:
      - when: invoice.issued
      - {decide: Credit or refund, data: {amount: 119.01}, reason: damaged, then: {verdict: rejected}}
      - {decide: Credit or refund, data: {amount: 1.205}, reason: damaged, then: {verdict: rejected}}
      - {when: invoice.pay, data: {amount: 100, currency: EUR}}
      - decide: Credit or refund
        data: {amount: 50}
        reason: damaged
        confirms: erp will write a credit note of 50.00 EUR to ACME, and 31.00 EUR will be paid back. That cannot be undone.
        then: {state: writing_credit}

  - name: its page records a dispute, and writes off what is open
    key: INV1
    steps:
      - when: invoice.issued
      - {decide: Record a dispute, reason: one box was empty, then: {state: in_dispute}}
      - {decide: Write off, reason: too small, confirms: erp will write off 119.00 EUR that ACME owes., then: {state: writing_credit}}

  - name: only a payment itself takes its money back, and not while a credit note counts on it
    steps:
      - when: invoice.issued
      - when: invoice.pay
      - {when: invoice.release, from: payment/P-2, data: {amount: 119}, then: {verdict: rejected}}
      - {when: invoice.release, data: {amount: 120}, then: {verdict: rejected}}
      - {when: invoice.release, data: {amount: 119}, then: {state: open, fields: {open: 119, paid: 0, payments: [], offered_by: [payment/P-1]}}}
      - when: invoice.pay
      - when: invoice.credit
      - {when: invoice.release, data: {amount: 119}, then: {verdict: rejected}}
