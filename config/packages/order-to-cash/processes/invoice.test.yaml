# Unless a step says otherwise, the ERP answers that the invoice of 952.00 EUR is paid, and has booked a credit note of 119.00 EUR.

process: invoice
roles: {receivables: true, payments: false, mail: false, tax: false}
from: order/shop-1

data:
  invoice.issued: {id: 9, email: ada@example.com, collect: true}
  invoice.changed: {id: 9}
  invoice.pay: {id: 9, reference: pi_1-1, channel: shop, date: "2025-11-24", amount: 952 EUR, text: Order 1}
  invoice.credit_due: {amount: 119 EUR, date: "2025-11-20", reason: Broken, refunded: true}
  invoice.credit: {amount: 119}

answers:
  read: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 0 EUR, cancelled: false, parts: [{net: 800 EUR, tax: 152 EUR}]}
  write_credit: {id: 3, number: CN3, total: 119 EUR, tax: 19 EUR}
  book_payment: {id: 1}
  book_refund: {id: 2}
  reverse_payment: {id: 1}
  book_return: {id: 2}
  pay_back: {id: re_1}
  refund_tax: {}
  create_link: {id: L1, url: "https://pay.example/1"}
  close_link: {}
  show_link: {}
  ask_for_payment: {}

cases:
  - name: a payment is booked up to what is open, and the next waits for its turn
    steps:
      - when: invoice.issued
      - {when: invoice.pay, from: payment/L1, data: {channel: transfer, reference: L1-1, amount: 1000 EUR}, then: {verdict: deferred}}
      - {when: invoice.pay, from: payment/pi_1}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}
        then: {calls: {book_payment: {reference: L1-1, invoice_id: "9", customer_id: C1, account: bank, amount: 952 EUR}}}
      - {when: book_payment.ok, then: {calls: {answer_payment: {to: payment/L1, data: {amount: 952 EUR}}, read: {}}}}
      - {when: read.ok, then: {calls: {tell_order: {to: order/shop-1, data: {status: paid}}, read: {}}}}
      - {when: read.ok, then: {state: settled, calls: {answer_payment: {to: payment/pi_1, data: {amount: 0 EUR, why: invoice INV9 is paid}}}}}
      - {wait: 400d, then: {ended: completed}}
      - {when: invoice.issued, then: {exceptions: [{summary: had no effect}]}}
      - {when: invoice.pay, from: payment/L2, then: {calls: [read]}}

  - name: a refund after two years reopens the invoice, and is booked
    steps:
      - when: invoice.issued
      - run: true
      - {when: invoice.pay, from: payment/pi_1}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - run: true
      - {wait: 730d, then: {ended: completed}}
      - when: invoice.credit_due
      - run: true
        then:
          state: settled
          calls: {read: {}, write_credit: {total: 119 EUR}, book_refund: {amount: 119 EUR}, explain_refund: {to: payment/pi_1}}

  - name: a payment in another currency is not booked, and the ERP's own invoices get no reminders
    steps:
      - {when: invoice.pay, from: payment/L1, data: {amount: 952 USD}}
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}
        then: {calls: {answer_payment: {data: {amount: 0 USD, why: invoice INV9 is in EUR}}}}
      - {wait: 100d, then: {state: open, calls: []}}

  - name: a refused payment is tried again under its reference, or handed back
    steps:
      - {when: invoice.pay, from: payment/pi_1}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - {when: book_payment.failed, detail: the period is closed, then: {exceptions: [{summary: the period is closed}]}}
      - {decide: Try again, then: {calls: {book_payment: {reference: pi_1-1, account: clearing}}}}
      - when: book_payment.failed
      - {decide: Leave it unapplied, reason: later, then: {state: open, calls: {answer_payment: {data: {amount: 0 EUR}}}}}

  - name: a payment that the ERP may have kept in part is handed back only once it is removed there
    steps:
      - {when: invoice.pay, from: payment/pi_1}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - {when: book_payment.dead, result: {refused: it cannot be applied}, then: {state: payment_refused, exceptions: [{summary: it cannot be applied}]}}
      - {decide: Try again, then: {calls: {book_payment: {reference: pi_1-1}}}}
      - {when: book_payment.failed, detail: "step `applied`: still not", then: {exceptions: [{summary: "refused it: still not"}]}}
      - {decide: Leave it unapplied, reason: later, then: {verdict: rejected}}
      - {decide: It is removed from the ERP; leave it unapplied, reason: deleted, then: {state: open, exceptions: []}}

  - name: a refund that is refused after a write is a failure with the plain reason
    steps:
      - when: invoice.issued
      - {when: invoice.pay, from: payment/pi_1}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - run: true
      - when: invoice.credit_due
      - when: read.ok
      - when: write_credit.ok
      - {when: book_refund.dead, result: {refused: the period is closed}, then: {exceptions: [{class: failure, summary: the period is closed}]}}
      - when: retry
      - {run: true, then: {state: settled, exceptions: []}}

  - name: a second order that claims the invoice reaches a person, and the invoice stays with the first
    steps:
      - when: invoice.issued
      - run: true
      - {when: invoice.issued, from: order/shop-2, then: {exceptions: [{summary: "order/shop-2 has taken this invoice as its own, but it belongs to order/shop-1"}]}}
      - {when: resolve, then: {state: settled, fields: {order: order/shop-1}, exceptions: []}}

  - name: changes in the ERP during a reading cause one more, and the order learns of a cancellation
    steps:
      - when: invoice.issued
      - when: invoice.changed
      - when: invoice.changed
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 0 EUR, cancelled: true, parts: []}
        then: {state: settled, calls: {tell_order: {data: {status: cancelled}}}}
      - {when: invoice.credit, then: {verdict: rejected}}

  - name: an invoice that was deleted counts as cancelled
    steps:
      - when: invoice.issued
      - when: read.failed
      - {decide: Try again, then: {calls: [read]}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - wait: 8d
      - {when: read.failed, detail: it was deleted, then: {exceptions: [{summary: it was deleted}]}}
      - {decide: It was deleted, reason: a test, then: {state: settled, calls: {tell_order: {data: {status: cancelled}}}}}

  - name: one that was never read hands its payment back
    steps:
      - {when: invoice.pay, from: payment/L1}
      - {when: read.failed, detail: no such invoice}
      - {decide: It was deleted, reason: a test, then: {calls: {answer_payment: {data: {amount: null, why: no such invoice}}}, exceptions: []}}

  - name: a second invoice with this number takes no payment, and its refund is not credited on the first
    steps:
      - when: invoice.issued
      - run: true
      - {when: invoice.pay, from: payment/pi_1}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - run: true
      - {when: invoice.pay, from: payment/pi_2, data: {id: 10}, then: {calls: {decline_payment: {to: payment/pi_2}}}}
      - {when: invoice.issued, from: order/shop-2, data: {id: 10}, then: {state: other_invoice}}
      - {when: invoice.credit_due, from: order/shop-2}
      - {decide: The second is settled by hand, reason: renumbered}
      - {run: true, then: {state: other_invoice, calls: []}}

  - name: a shop's refund is a credit note and a refund from the clearing account, and the tax engine is told
    key: INV9
    roles: {tax: true}
    steps:
      - {when: invoice.issued, data: {tax_document: shop-1}}
      - {when: invoice.pay, from: payment/pi_1}
      - when: invoice.credit_due
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - when: book_payment.ok
      - when: read.ok
      - {when: read.ok, then: {calls: {write_credit: {reference: INV9-C1, total: 119 EUR, apply: 0 EUR, parts: [{net: 100 EUR, tax: 19 EUR}]}}}}
      - when: write_credit.ok
        then:
          calls:
            refund_tax: {reference: INV9-C1, document: shop-1, amount: 119 EUR, total: 952 EUR}
            book_refund: {reference: INV9-R1, credit_note_id: "3", account: clearing, date: "2025-11-20", amount: 119 EUR}
      - {run: true, then: {state: settled, calls: {explain_refund: {to: payment/pi_1, data: {amount: 119 EUR}}, read: {}}, fields: {status: paid}}}

  - name: a refund that is larger than one payment is divided among them
    steps:
      - when: invoice.issued
      - run: true
      - {when: invoice.pay, from: payment/pi_1, data: {amount: 902 EUR}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - run: true
      - {when: invoice.pay, from: payment/gift, data: {amount: 50 EUR}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 50 EUR, cancelled: false, parts: []}}
      - run: true
      - when: invoice.credit_due
      - when: read.ok
      - {when: write_credit.ok, then: {calls: {book_refund: {amount: 50 EUR}}}}
      - {when: book_refund.ok, then: {calls: {explain_refund: {to: payment/gift}, book_refund: {amount: 69 EUR}}}}
      - {run: true, then: {state: settled, fields: {payments: [{payment: payment/pi_1, amount: 833 EUR}]}}}

  - name: a refund is booked once if a person asks for it twice and the shop reports it later, in two parts
    steps:
      - when: invoice.issued
      - run: true
      - {when: invoice.pay, from: payment/pi_1}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - run: true
      - {when: invoice.credit_due, from: payment/pi_1, data: {amount: null, keeps: 833 EUR, payment: payment/pi_1}}
      - {when: invoice.credit_due, from: payment/pi_1, data: {amount: null, keeps: 833 EUR, payment: payment/pi_1}}
      - {when: invoice.credit_due, data: {amount: 19 EUR}}
      - {when: invoice.credit_due, data: {amount: 100 EUR}}
      - {run: true, then: {state: settled, fields: {credited: [{net: 100 EUR}], payments: [{amount: 833 EUR}], foreseen: 0 EUR}}}

  - name: and if the shop was first
    steps:
      - when: invoice.issued
      - run: true
      - {when: invoice.pay, from: payment/pi_1}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - run: true
      - when: invoice.credit_due
      - {when: invoice.credit_due, from: payment/pi_1, data: {amount: null, keeps: 833 EUR, payment: payment/pi_1}}
      - {run: true, then: {state: settled, fields: {credited: [{net: 100 EUR}], payments: [{amount: 833 EUR}]}}}

  - name: the refund of a payment that is not booked here takes no revenue back
    steps:
      - when: invoice.issued
      - run: true
      - {when: invoice.pay, from: payment/pi_1, data: {channel: transfer}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - run: true
      - when: invoice.credit_due
      - {run: true, then: {calls: [], exceptions: [{summary: only 0.00 EUR of the refunded payment}]}}
      - {decide: It is booked by hand, reason: paid twice}
      - {run: true, then: {state: settled, fields: {credited: []}}}

  - name: a credit note in the ERP may be for the shop's refund, so a person is asked
    steps:
      - when: invoice.issued
      - run: true
      - {when: invoice.pay, from: payment/pi_1}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - run: true
      - when: invoice.credit_due
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 0 EUR, cancelled: false, credited: 119 EUR,
                 parts: [{net: 800 EUR, tax: 152 EUR}]}
        then: {calls: [], exceptions: [{summary: somebody has written a credit note in the ERP}]}
      - {decide: It is for something else, reason: a rebate}
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 0 EUR, cancelled: false, credited: 119 EUR,
                 parts: [{net: 800 EUR, tax: 152 EUR}]}
        then: {calls: {write_credit: {total: 119 EUR}}}

  - name: a refused credit note keeps its reference, and one with another tax is not refunded until it is corrected
    key: INV9
    steps:
      - when: invoice.issued
      - run: true
      - {when: invoice.pay, from: payment/pi_1}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - run: true
      - when: invoice.credit_due
      - when: read.ok
      - {when: write_credit.failed, detail: the period is closed, then: {exceptions: [{summary: the period is closed}]}}
      - decide: Try again
      - {when: read.ok, then: {calls: {write_credit: {reference: INV9-C1}}}}
      - when: write_credit.ok
        result: {id: 3, number: CN3, total: 119 EUR, tax: 18.99 EUR}
        then: {calls: [], exceptions: [{summary: correct it to 119.00 EUR with 19.00 EUR of tax}]}
      - {decide: It is corrected in the ERP, reason: done, then: {calls: [book_refund]}}

  # 10.00 of 172.50 is 6.90 and 3.10, with 1.10 and 0.20 of tax. The shop's own 10.70 are all at 7 %.
  - name: credit notes over two tax rates add up to the invoice's tax exactly
    steps:
      - when: invoice.issued
      - {when: invoice.credit, data: {amount: 10}, then: {verdict: rejected}}
      - run: true
      - {when: invoice.credit, data: {amount: 10}}
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 172.50 EUR, tax: 22.50 EUR, open: 172.50 EUR, cancelled: false,
                 parts: [{tax_rate: 19, net: 100 EUR, tax: 19 EUR, booking: A}, {tax_rate: 7, net: 50 EUR, tax: 3.50 EUR, booking: B}]}
        then: {calls: {write_credit: {apply: 10 EUR, parts: [{net: 5.80 EUR, tax: 1.10 EUR, booking: A}, {net: 2.90 EUR, tax: 0.20 EUR, booking: B}]}}}
      - {when: write_credit.ok, result: {id: 3, number: CN3, total: 10 EUR, tax: 1.30 EUR}}
      - run: true
      - {when: invoice.credit_due, data: {amount: 10.70 EUR, parts: [{tax_rate: 7, net: 10 EUR, tax: 0.70 EUR}], refunded: false}}
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 172.50 EUR, tax: 22.50 EUR, open: 162.50 EUR, cancelled: false,
                 parts: [{tax_rate: 19, net: 100 EUR, tax: 19 EUR, booking: A}, {tax_rate: 7, net: 50 EUR, tax: 3.50 EUR, booking: B}]}
        then: {calls: {write_credit: {parts: [{net: 10 EUR, tax: 0.70 EUR, booking: B}]}}}
      - {when: write_credit.ok, result: {id: 4, number: CN4, total: 10.70 EUR, tax: 0.70 EUR}}
      - run: true
      - {when: invoice.credit_due, data: {amount: null, refunded: false}}
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 172.50 EUR, tax: 22.50 EUR, open: 151.80 EUR, cancelled: false,
                 parts: [{tax_rate: 19, net: 100 EUR, tax: 19 EUR, booking: A}, {tax_rate: 7, net: 50 EUR, tax: 3.50 EUR, booking: B}]}
        then: {calls: {write_credit: {total: 151.80 EUR, apply: 151.80 EUR, parts: [{net: 94.20 EUR, tax: 17.90 EUR}, {net: 37.10 EUR, tax: 2.60 EUR}]}}}

  - name: yen have no decimals, and nobody credits more than the invoice
    steps:
      - when: invoice.changed
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 1100 JPY, tax: 100 JPY, open: 1100 JPY, cancelled: false,
                 parts: [{net: 1000 JPY, tax: 100 JPY}]}
      - {when: invoice.credit, data: {amount: 1101}, then: {verdict: rejected}}
      - {when: invoice.credit, data: {amount: 0.5}, then: {verdict: rejected}}
      - {decide: Credit or refund, data: {amount: 500}, reason: broken}
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 1100 JPY, tax: 100 JPY, open: 1100 JPY, cancelled: false,
                 parts: [{net: 1000 JPY, tax: 100 JPY}]}
        then: {calls: {write_credit: {total: 500 JPY, parts: [{net: 455 JPY, tax: 45 JPY}]}}}

  - name: a person's credit note is paid back through the provider, or else by transfer
    key: INV9
    roles: {payments: true}
    steps:
      - when: invoice.issued
      - run: true
      - {when: invoice.pay, from: payment/pi_1, data: {channel: provider}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - run: true
      - when: invoice.credit
      - when: read.ok
      - {when: write_credit.ok, then: {calls: {pay_back: {reference: INV9-Rf398b5351, payment: pi_1, amount: 119 EUR}}}}
      - {when: pay_back.ok, then: {calls: {book_refund: {account: clearing, amount: 119 EUR}}}}
      - {run: true, then: {state: settled}}
      - when: invoice.credit
      - when: read.ok
      - {when: write_credit.ok, then: {calls: {pay_back: {reference: INV9-R18f9b1bb1}}}}
      - {when: pay_back.failed, detail: it is too old}
      - {run: true, then: {exceptions: [{owner: treasury, summary: "the payment provider has refused: it is too old"}]}}
      - {decide: It is transferred, set: {transferred_on: "2025-11-21"}, then: {calls: {book_refund: {account: bank, amount: 119 EUR, date: "2025-11-21"}}}}
      - {run: true, then: {state: settled, calls: {explain_refund: {data: {by_bank: true}}, read: {}}}}

  - name: a shop's refund after a person's credit note needs no second one
    roles: {payments: true}
    steps:
      - when: invoice.issued
      - run: true
      - {when: invoice.pay, from: payment/pi_1}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - run: true
      - when: invoice.credit
      - {run: true, then: {calls: [write_credit, read], exceptions: [{summary: "119.00 EUR of invoice INV9 must be paid back: refund it in the shop"}]}}
      - {when: invoice.credit_due, data: {amount: 100 EUR}}
      - {run: true, then: {calls: [book_refund, explain_refund, read], exceptions: [{summary: 19.00 EUR of invoice}]}}
      - {when: invoice.credit_due, data: {amount: 138 EUR}}
      - {when: read.ok, then: {calls: {book_refund: {amount: 19 EUR}}}}
      - {when: book_refund.ok, then: {calls: {explain_refund: {}, write_credit: {total: 119 EUR}}}}
      - {run: true, then: {state: settled, fields: {payments: [{amount: 714 EUR}]}}}

  - name: the order learns of a full credit note while its money is still to be transferred
    steps:
      - when: invoice.issued
      - run: true
      - {when: invoice.pay, from: payment/pi_1, data: {channel: transfer}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - run: true
      - {when: invoice.credit_due, data: {amount: 952 EUR, refunded: false}}
      - when: read.ok
      - {when: write_credit.ok, result: {id: 3, number: CN3, total: 952 EUR, tax: 152 EUR}}
      - {run: true, then: {calls: {tell_order: {data: {status: credited}}}, exceptions: [{summary: "must be paid back: transfer it"}]}}
      - {when: invoice.credit_due, data: {amount: null, refunded: false}, then: {verdict: deferred}}
      - decide: Leave it on the customer's account
      - {run: true, then: {state: settled, calls: [read, read]}}

  - name: the link for paying follows what is open
    roles: {payments: true, mail: true}
    steps:
      - when: invoice.issued
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - when: create_link.ok
        then:
          calls:
            show_link: {url: "https://pay.example/1"}
            ask_for_payment: {to: ada@example.com, text: "952.00 EUR of invoice INV9 are open. You can pay at https://pay.example/1"}
      - when: invoice.changed
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 50 EUR, cancelled: false, parts: []}
        then: {calls: {close_link: {id: L1}, create_link: {amount: 50 EUR}}}
      - {when: create_link.failed, detail: too small, then: {exceptions: [{summary: too small}]}}
      - decide: Try again
      - {when: create_link.dead, then: {state: no_link}}
      - {decide: Do without, then: {state: open, calls: []}}

  - name: three reminders go out, and then a person decides
    roles: {mail: true}
    steps:
      - when: invoice.issued
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, due: "2025-12-01", parts: []}
      - {wait: 13d, then: {calls: []}}
      - wait: 1d
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}
        then: {calls: {ask_for_payment: {subject: "Reminder: invoice INV9"}}}
      - wait: 7d
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - wait: 7d
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - wait: 7d
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}
        then: {state: unpaid, calls: []}
      - decide: Wait again
      - wait: 7d
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - wait: 7d
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - wait: 7d
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - {decide: Credit or refund, data: {amount: 952.01}, reason: insolvent, then: {verdict: rejected}}
      - {decide: Write a credit note, reason: insolvent, then: {fields: {wanted: {amount: 952 EUR, reason: insolvent}}}}

  - name: nobody is reminded of an invoice that was paid meanwhile
    roles: {mail: true}
    steps:
      - when: invoice.issued
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - wait: 7d
      - {run: true, then: {state: settled, calls: [read, tell_order]}}

  - name: a payment gets its money back after the ERP has reversed it
    steps:
      - {when: invoice.pay, from: payment/L1, data: {channel: transfer, reference: L1-1}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - {run: true, then: {state: settled}}
      - {when: invoice.release, from: payment/L1, data: {amount: 952 EUR}}
      - {when: read.ok, then: {calls: {reverse_payment: {reference: L1-1, invoice_id: "9", date: "2025-11-24", amount: 952 EUR}}}}
      - {when: reverse_payment.failed, then: {state: not_reversed}}
      - {decide: Leave it applied, reason: the month is closed, then: {calls: {answer_release: {data: {amount: 0 EUR}}, read: {}}}}
      - run: true
      - {when: invoice.release, from: payment/L1, data: {amount: 952 EUR}}
      - when: read.ok
      - when: reverse_payment.failed
      - decide: Try again
      - {run: true, then: {fields: {payments: []}, calls: {answer_release: {to: payment/L1, data: {amount: 952 EUR}}, read: {}}}}

  - name: a reversal by hand counts only once the ERP shows it
    roles: {receivables.reverse_payment: false}
    steps:
      - {when: invoice.pay, from: payment/L1, data: {channel: transfer, reference: L1-1}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - {run: true, then: {state: settled}}
      - {when: invoice.release, from: payment/L1, data: {amount: 952 EUR}}
      - {run: true, then: {exceptions: [{summary: reverse payment L1-1 of 952.00 EUR}]}}
      - {decide: It is reversed in the ERP, reason: done}
      - {run: true, then: {exceptions: [{summary: has only 0.00 EUR open}]}}
      - {decide: It is reversed in the ERP, reason: done now}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - {when: read.ok, then: {calls: {answer_release: {data: {amount: 952 EUR}}}}}

  - name: money that is credited to the customer is not unapplied
    steps:
      - {when: invoice.pay, from: payment/L1, data: {channel: transfer, reference: L1-1}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - {run: true, then: {state: settled}}
      - when: invoice.credit
      - {run: true, then: {state: refund_due}}
      - {when: invoice.release, from: payment/L1, data: {amount: 952 EUR}}
      - {when: read.ok, then: {state: refund_due, calls: {answer_release: {data: {amount: 0 EUR}}}}}

  - name: a refund that exceeds the newest payment takes the rest from the one before
    steps:
      - {when: invoice.pay, from: payment/L1, data: {channel: transfer, reference: L1-1, amount: 900 EUR}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - run: true
      - {when: invoice.pay, from: payment/L2, data: {channel: transfer, reference: L2-1, amount: 52 EUR}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 52 EUR, cancelled: false, parts: []}}
      - run: true
      - when: invoice.credit
      - run: true
      - decide: It is transferred
      - when: book_refund.ok
        then:
          calls: [explain_refund, explain_refund, read]
          fields: {payments: [{payment: payment/L1, amount: 833 EUR}]}

  - name: a discount that is taken in time is credited with its tax, on the day of the payment
    steps:
      - when: invoice.issued
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: [{net: 800 EUR, tax: 152 EUR}]}}
      - {when: invoice.pay, from: payment/L1, data: {channel: transfer, reference: L1-1, amount: 932.96 EUR, date: "2025-11-24"}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: [{net: 800 EUR, tax: 152 EUR}]}}
      - when: book_payment.ok
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 19.04 EUR, cancelled: false, parts: [{net: 800 EUR, tax: 152 EUR}], discount: {until: "2025-11-24", amount: 19.04 EUR}}
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 19.04 EUR, cancelled: false, parts: [{net: 800 EUR, tax: 152 EUR}], discount: {until: "2025-11-24", amount: 19.04 EUR}}
        then: {calls: {write_credit: {date: "2025-11-24", purpose: discount, apply: 19.04 EUR, parts: [{net: 16 EUR, tax: 3.04 EUR}]}}}

  - name: one that is taken too late is asked about at once, and only once
    steps:
      - when: invoice.issued
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: [{net: 800 EUR, tax: 152 EUR}]}}
      - {when: invoice.pay, from: payment/L1, data: {channel: transfer, reference: L1-1, amount: 932.96 EUR, date: "2025-11-25"}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: [{net: 800 EUR, tax: 152 EUR}]}}
      - when: book_payment.ok
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 19.04 EUR, cancelled: false, parts: [{net: 800 EUR, tax: 152 EUR}], discount: {until: "2025-11-24", amount: 19.04 EUR}}
        then: {exceptions: [{summary: 19.04 EUR of invoice INV9 were deducted from its payment}]}
      - {decide: Wait again, then: {state: open, exceptions: []}}

  - name: a write-off is a credit note for what is open, and the invoice is not paid
    steps:
      - when: invoice.issued
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: [{net: 800 EUR, tax: 152 EUR}]}}
      - {when: invoice.write_off, data: {reason: Insolvent}}
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: [{net: 800 EUR, tax: 152 EUR}]}
        then: {calls: {write_credit: {purpose: write_off, total: 952 EUR, apply: 952 EUR}}}
      - {when: write_credit.ok, result: {id: 3, number: CN3, total: 952 EUR, tax: 152 EUR}}
      - {when: read.ok, then: {fields: {status: written off}, calls: {tell_order: {data: {status: credited}}}}}

  - name: money after a write-off takes as much of it back, with its tax, and then no more
    steps:
      - when: invoice.issued
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: [{net: 800 EUR, tax: 152 EUR}]}}
      - {when: invoice.write_off, data: {reason: Insolvent}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: [{net: 800 EUR, tax: 152 EUR}]}}
      - {when: write_credit.ok, result: {id: 3, number: CN3, total: 952 EUR, tax: 152 EUR}}
      - run: true
      - {when: invoice.pay, from: payment/L1, data: {amount: 119 EUR}}
      - {when: read.ok, then: {calls: {recover: {date: "2025-11-24", total: 119 EUR, parts: [{net: 100 EUR, tax: 19 EUR}], purpose: write_off}}}}
      - {when: recover.failed, detail: the period is closed, then: {exceptions: [{summary: the period is closed}]}}
      - decide: Try again
      - {when: read.ok, then: {calls: [recover]}}
      - when: recover.ok
        result: {id: 10, number: INV10}
        then: {calls: {answer_payment: {to: payment/L1, data: {instead: {id: "10", number: INV10, open: 119 EUR}}}, read: {}}}
      - {run: true, then: {fields: {status: written off}}}
      - {when: invoice.pay, from: payment/L2}
      - {when: read.ok, then: {calls: {recover: {total: 833 EUR, parts: [{net: 700 EUR, tax: 133 EUR}]}}}}
      - {when: recover.ok, result: {id: 11, number: INV11}}
      - {when: read.ok, then: {fields: {status: paid}, calls: {tell_order: {data: {status: paid}}}}}
      - {when: invoice.pay, from: payment/L3}
      - {when: read.ok, then: {calls: {answer_payment: {data: {amount: 0 EUR, why: invoice INV9 is paid}}}}}

  - name: a debit of the amount that the customer is owed books the refund on its day, and another amount does not
    steps:
      - when: invoice.issued
      - run: true
      - when: invoice.credit
      - {run: true, then: {state: refund_due}}
      - when: bank.debited
        data: {debit: payment/D1, amount: 952 EUR, date: "2025-11-21"}
        then: {state: refund_due, calls: {answer_debit: {to: payment/D1, data: {is_taken: false}}}}
      - when: bank.debited
        data: {debit: payment/D2, amount: 119 EUR, date: "2025-11-21"}
        then: {calls: {book_refund: {account: bank, date: "2025-11-21", amount: 119 EUR}}}
      - {when: book_refund.ok, then: {calls: {answer_debit: {to: payment/D2, data: {is_taken: true}}, read: {}}}}
      - {run: true, then: {state: settled, exceptions: []}}

  - name: a debit for a refund that a person has confirmed books nothing, and counts once
    steps:
      - when: invoice.issued
      - run: true
      - when: invoice.credit
      - run: true
      - decide: It is transferred
      - run: true
      - {when: bank.debited, data: {debit: payment/D1, amount: 119 EUR, date: "2025-11-21"}, then: {calls: {answer_debit: {data: {is_taken: true}}}}}
      - {when: bank.debited, data: {debit: payment/D2, amount: 119 EUR, date: "2025-11-22"}, then: {calls: {answer_debit: {data: {is_taken: false}}}}}

  - name: what is written off in the ERP cannot be paid out
    steps:
      - when: invoice.issued
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 0 EUR, cancelled: false, parts: [{net: 800 EUR, tax: 152 EUR}], written_off: 952 EUR}
        then: {fields: {status: written off}}
      - {when: invoice.credit, then: {verdict: rejected}}

  - name: a disputed invoice gets no reminder until somebody says that it stands
    roles: {mail: true}
    steps:
      - when: invoice.issued
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, due: 2025-11-24, parts: []}}
      - {when: invoice.dispute, data: {reason: The price is wrong}, then: {state: disputed, exceptions: [{summary: The price is wrong}]}}
      - {wait: 30d, then: {calls: []}}
      - {decide: The invoice stands}
      - wait: 1m
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, due: 2025-11-24, parts: []}
        then: {state: overdue, calls: [ask_for_payment], exceptions: []}

  - name: an invoice with a mandate is debited on its due date, and gets a link if that fails
    roles: {payments: true}
    steps:
      - {when: invoice.issued, data: {mandate: pm_1}}
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, due: 2025-12-08, parts: []}
        then: {state: awaiting_debit, calls: []}
      - wait: 14d
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, due: 2025-12-08, parts: []}
        then: {calls: {collect: {mandate: pm_1, amount: 952 EUR}}}
      - {when: collect.ok, result: {id: pi_1}}
      - {wait: 5d, then: {state: awaiting_debit, calls: []}}
      - {when: invoice.debit_failed, data: {why: The account is closed}}
      - when: read.ok
        result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, due: 2025-12-08, parts: []}
        then: {calls: [create_link]}

  - name: one that its order has paid is read only if the ERP says something else than that, or says more
    steps:
      - when: invoice.issued
        data:
          collect: false
          paid: {payment: payment/pi_1, channel: shop, amount: 952 EUR, reference: pi_1-1, date: "2025-11-24"}
          read: {at: "2025-11-24T16:00:00Z", erp: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 0 EUR, cancelled: false, parts: []}}
        then: {state: settled, calls: [], fields: {status: paid, offered_by: [payment/pi_1]}}
      - {when: invoice.changed, data: {paid: true}, then: {calls: []}}
      - {when: invoice.changed, data: {paid: true}, then: {calls: [read]}}
      - run: true
      - when: invoice.credit_due
      - {run: true, then: {calls: {read: {}, write_credit: {}, book_refund: {}, explain_refund: {to: payment/pi_1}}}}

  - name: a line cannot be credited more often than it was sold
    steps:
      - {when: invoice.issued, data: {lines: [{sku: MUG, quantity: 1, net: 100, tax: 19, tax_rate: 19}, {sku: LAMP, quantity: 1, net: 700, tax: 133, tax_rate: 19}]}}
      - run: true
      - {when: invoice.credit, data: {amount: null, line: "1", quantity: 1}}
      - run: true
      - decide: Leave it on the customer's account
      - {run: true, then: {state: settled}}
      - {when: invoice.credit, data: {amount: null, line: "1", quantity: 1}, then: {verdict: rejected}}

  - name: a line without a product can be credited
    steps:
      - {when: invoice.issued, data: {lines: [{quantity: 1, net: 100, tax: 19, tax_rate: 19, shipping: true}]}}
      - run: true
      - {when: invoice.credit, data: {amount: null, line: "1", quantity: 1}}
      - {when: read.ok, then: {calls: {write_credit: {total: 119 EUR, parts: [{net: 100 EUR, tax: 19 EUR, shipping: true}]}}}}

  - name: an overpayment that is booked at the second try learns why its rest is not taken
    steps:
      - {when: invoice.pay, from: payment/pi_1, data: {amount: 1000 EUR}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - {when: book_payment.failed, detail: the period is closed}
      - decide: Try again
      - {when: book_payment.ok, then: {calls: {answer_payment: {data: {amount: 952 EUR, why: invoice INV9 had only 952.00 EUR open}}, read: {}}}}

  - name: a returned payment is booked on the day of its return, or else by a person
    steps:
      - {when: invoice.pay, from: payment/L1, data: {channel: transfer, reference: L1-2}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: [{net: 800 EUR, tax: 152 EUR}]}}
      - {run: true, then: {state: settled}}
      - {when: invoice.release, from: payment/L1, data: {amount: 952 EUR, returned: {debit: payment/D1, amount: 952 EUR, date: "2025-12-02"}}}
      - {when: read.ok, then: {calls: {book_return: {reference: D1-2, payment: L1-2, date: "2025-12-02", amount: 952 EUR}}}}
      - {when: book_return.failed, then: {exceptions: [{summary: book that the bank has returned it on 2025-12-02}]}}
      - decide: Try again
      - when: book_return.ok
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: [{net: 800 EUR, tax: 152 EUR}]}, then: {state: open, fields: {payments: []}}}

  - name: a listener hears of a write-off with its net amount
    steps:
      - {when: invoice.issued, data: {listener: billing_invoice/in_1}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: [{net: 800 EUR, tax: 152 EUR}]}}
      - {when: invoice.write_off, data: {reason: Insolvent}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: [{net: 800 EUR, tax: 152 EUR}]}}
      - when: write_credit.ok
        result: {id: 3, number: CN3, total: 952 EUR, tax: 152 EUR}
        then: {calls: {tell_decision: {to: billing_invoice/in_1, data: {kind: write-off, net: -800 EUR}}, read: {}}}
      - {when: read.ok, then: {calls: {tell_listener: {data: {status: written off}}, tell_order: {}}}}

  - name: a debit that a payment passes on waits for a booking, and a return goes to a transfer of its amount
    steps:
      - {when: invoice.pay, from: payment/L1, data: {channel: transfer, reference: L1-1}}
      - {when: bank.debit_passed, from: payment/L1, data: {debit: payment/D1, amount: 952 EUR, date: "2025-12-02"}, then: {verdict: deferred}}
      - {when: read.ok, result: {id: 9, number: INV9, customer_id: C1, total: 952 EUR, tax: 152 EUR, open: 952 EUR, cancelled: false, parts: []}}
      - {run: true, then: {calls: {answer_payment: {}, read: {}, answer_debit: {to: payment/D1, data: {is_taken: false}}}}}
      - {when: bank.returned, data: {debit: payment/D1, amount: 952 EUR, date: "2025-12-02"}, then: {calls: {pass_return: {to: payment/L1}}}}
      - run: true
      - {when: bank.returned, data: {debit: payment/D2, amount: 952 EUR, date: "2025-11-02"}, then: {calls: {answer_debit: {data: {is_taken: false}}}}}
