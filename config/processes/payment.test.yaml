# What a payment does, given what happens to it.

process: payment
from: invoice/INV771

data:
  payment.received:
    channel: card
    payer: ACME
    reference: Invoice INV771
    currency: EUR
    amount: "119.00"
    date: "2026-12-01"
    invoices: [INV771]
  invoice.taken: {invoice: INV771, id: "771", customer_id: C-1, amount: 119.00}
  invoice.declined: {invoice: INV771, reason: nothing of invoice INV771 is open}
  payment.refund: {invoice: INV771, amount: 19.00, keeps: 100.00, reason: one box was empty}
  payment.refunded: {refund: re_9, amount: 119.00, currency: EUR}
  payment.refund_failed: {refund: re_9}
  payment.disputed: {dispute: dp_1, amount: 119.00, currency: EUR, reason: fraudulent}
  payment.reverse: {line: L-2, amount: 119.00, currency: EUR, chosen: false}
  payment.dispute_closed: {dispute: dp_1, won: false}

answers:
  offer: {verdict: applied, status: settled}
  release: {verdict: applied, status: open}
  book: {id: "5001"}
  find_candidates: {invoices: []}
  refund: {id: re_1}
  book_refund: {id: "6001"}
  unbook_refund: {id: "6001"}
  tell_returned: {verdict: applied, status: open}
  tell_contested: {verdict: applied, status: settled}
  tell_upheld: {verdict: applied, status: settled}
  accept_dispute: {status: lost}

replies: {offer: invoice.taken}

cases:
  - name: a payment is offered to its invoice, and booked
    key: ch_1
    steps:
      - when: payment.received
        then: {state: offering, calls: {offer: {to: invoice/INV771, command: invoice.pay, data: {amount: 119.00, currency: EUR}}}}
      - {when: offer.ok, then: {state: offering}}
      - when: invoice.taken
        then:
          state: booking
          calls: {book: {external_id: ch_1, account: card-clearing, customer_id: C-1, total: 119.00, difference: 0, applied: [{invoice: INV771, id: "771", amount: 119.00}]}}
      - {when: book.ok, then: {state: applied, fields: {rest: 0}}}
      - {wait: 540d, then: {ended: completed}}

  - name: one transfer pays several invoices, in the order in which it names them
    steps:
      - when: payment.received
        data: {channel: transfer, amount: "300.00", invoices: [INV1, INV2, INV3]}
        then: {calls: {offer: {to: invoice/INV1, data: {amount: 300}}}}
      - {when: invoice.taken, data: {invoice: INV1, id: "1", amount: 100.10}, then: {calls: {offer: {to: invoice/INV2, data: {amount: 199.90}}}}}
      - {when: invoice.taken, data: {invoice: INV2, id: "2", amount: 199.90}, then: {state: booking, calls: {book: {account: bank, applied: [{id: "1", amount: 100.10}, {id: "2", amount: 199.90}]}}}}
      - {run: true, then: {state: applied}}

  - name: a small rest is a difference
    steps:
      - {when: payment.received, data: {amount: "120.00"}}
      - {when: invoice.taken, then: {state: booking, calls: {book: {total: 120, difference: 1, applied: [{amount: 119}]}}}}
      - {run: true, then: {state: applied, fields: {difference: 1, rest: 0}}}

  - name: what is paid too much is in the books, and left on the customer's account
    steps:
      - {when: payment.received, data: {amount: "120.01"}}
      - {when: invoice.taken, then: {state: booking, calls: {book: {difference: 0}}}}
      - run: true
        then: {state: unapplied, exceptions: [{class: hold, owner: cash-application, summary: "1.01 EUR of a payment by ACME fit no invoice: it is more than was open"}]}
      - {decide: Leave it on the customer's account, then: {state: applied, fields: {on_account: 1.01, rest: 0}}}
      - {decide: Take it off the account, then: {state: searching, fields: {on_account: 0, rest: 1.01}}}

  - name: a payment that names no invoice is applied to the one that a person names
    steps:
      - {when: payment.received, data: {invoices: []}, then: {state: booking, calls: {book: {customer_id: "", applied: []}}}}
      - {run: true, then: {state: unapplied, exceptions: [{class: hold, summary: it names no invoice}]}}
      - {decide: Apply it, set: {named: INV771}, then: {state: offering, calls: {offer: {to: invoice/INV771}}}}
      - {run: true, then: {state: applied, fields: {customer_id: C-1}}}

  - name: an invoice that is paid or that nobody knows takes nothing, and one that does not answer may have taken it
    steps:
      - {when: payment.received}
      - {when: invoice.declined, then: {state: booking}}
      - {when: book.ok}
      - {when: find_candidates.ok, then: {state: unapplied, exceptions: [{class: hold, summary: nothing of invoice INV771 is open}]}}
      - {decide: Apply it, then: {state: offering}}
      - {when: offer.failed, detail: it is not known, then: {state: booking}}
      - {when: book.ok}
      - {when: find_candidates.ok, then: {exceptions: [{class: hold, summary: there is no invoice INV771}]}}
      - {when: retry, then: {state: offering}}
      - {when: offer.dead, then: {state: offering, calls: [], exceptions: [{class: dead_letter}]}}
      - {when: invoice.taken, then: {state: booking, fields: {rest: 0}}}

  - name: money that nobody applies within two days is late
    steps:
      - {when: payment.received, data: {invoices: []}}
      - {run: true, then: {state: unapplied}}
      - {wait: 2d, then: {missed: [applied], exceptions: [{class: hold}, {class: late}]}}

  - name: a payment that the ERP refuses waits for a person
    steps:
      - {when: payment.received}
      - {when: invoice.taken}
      - {when: book.failed, then: {state: booking, exceptions: [{class: failure}]}}
      - {when: retry}
      - {run: true, then: {state: applied}}

  - name: a credit note pays a part back by card, and its invoice is told when the ERP has it
    key: ch_1
    steps:
      - {when: payment.received}
      - {run: true, then: {state: applied}}
      - {when: payment.refund, from: invoice/INV771, then: {state: refunding_card, calls: {refund: {charge: ch_1, amount: 1900}}}}
      - {when: payment.refunded, data: {refund: re_1, amount: 19}, then: {verdict: deferred}}
      - when: refund.ok
        then: {state: booking_refund, calls: {book_refund: {external_id: re_1, payment: ch_1, account: card-clearing, total: 19, memo: one box was empty}}}
      - when: book_refund.ok
        then:
          state: applied
          calls: {tell_returned: {to: invoice/INV771, event: payment.returned, data: {amount: 19}}}
          fields: {applied: [{invoice: INV771, id: "771", amount: 100}]}
      - {run: true, then: {state: applied, exceptions: []}}

  - name: what cannot go back by card or came by bank transfer is paid back by hand
    key: ch_1
    steps:
      - {when: payment.received}
      - {run: true}
      - {when: payment.refund}
      - when: refund.failed
        detail: the card has expired
        then: {state: paying_back, exceptions: [{class: hold, owner: treasury, summary: "19.00 EUR must be paid back to ACME by hand: the card has expired"}]}
      - {decide: It is paid back, then: {state: booking_refund, calls: {book_refund: {external_id: ch_1-1, account: bank}}}}
      - {run: true, then: {state: applied}}

  - name: a transfer that is too much is sent back
    key: T-1
    steps:
      - {when: payment.received, data: {channel: transfer, amount: "200.00"}}
      - {run: true, then: {state: unapplied}}
      - {decide: Send it back, then: {state: paying_back, exceptions: [{class: hold, summary: 81.00 EUR}]}}
      - {decide: It is paid back, then: {calls: {book_refund: {external_id: T-1-1, account: bank, total: 81, memo: paid too much}}}}
      - {run: true, then: {state: applied, fields: {applied: [{amount: 119}]}}}

  - name: a refund that somebody makes at the provider reaches the invoices, the last one first
    steps:
      - {when: payment.received, data: {amount: "300.00", invoices: [INV1, INV2]}}
      - {when: invoice.taken, data: {invoice: INV1, id: "1", amount: 200}}
      - {when: invoice.taken, data: {invoice: INV2, id: "2", amount: 100}}
      - {run: true, then: {state: applied}}
      - {when: payment.refunded, data: {refund: re_9, amount: 150}, then: {state: booking_refund, calls: {book_refund: {external_id: re_9, total: 150}}}}
      - {when: book_refund.ok, then: {state: applied, calls: [tell_returned, tell_returned], fields: {applied: [{invoice: INV1, amount: 150}]}}}

  - name: a refund reaches many invoices in rounds, and then the small difference
    steps:
      - {when: payment.received, data: {amount: "60.01", invoices: [I1, I2, I3, I4, I5, I6]}}
      - {when: invoice.taken, data: {invoice: I1, amount: 10}}
      - {when: invoice.taken, data: {invoice: I2, amount: 10}}
      - {when: invoice.taken, data: {invoice: I3, amount: 10}}
      - {when: invoice.taken, data: {invoice: I4, amount: 10}}
      - {when: invoice.taken, data: {invoice: I5, amount: 10}}
      - {when: invoice.taken, data: {invoice: I6, amount: 10}}
      - {run: true, then: {state: applied}}
      - {when: payment.refunded, data: {amount: 60.01}}
      - {when: book_refund.ok, then: {state: telling_invoices, fields: {applied: [{invoice: I1, amount: 10}], untold: 10.01}}}
      - {run: true, then: {state: applied, exceptions: [], fields: {applied: [], losses: [{invoice: I1, amount: 10}], difference: 0}}}

  - name: a chargeback is in the books at once, and final when it is lost
    steps:
      - {when: payment.received}
      - {run: true}
      - {when: payment.disputed, then: {state: booking_chargeback, calls: {tell_contested: {event: payment.contested}, book_refund: {external_id: dp_1, total: 119}}}}
      - {run: true, then: {state: contested, exceptions: [{class: hold, owner: accounts-receivable, summary: "chargeback: fraudulent"}]}}
      - {decide: Evidence was sent, then: {state: under_review, exceptions: []}}
      - {wait: 90d, then: {state: contested}}
      - {decide: Evidence was sent}
      - when: payment.dispute_closed
        then: {state: applied, calls: {tell_returned: {to: invoice/INV771, data: {amount: 119, reason: "chargeback: fraudulent"}}}, fields: {applied: []}}

  - name: a chargeback that is won is taken out of the books again
    steps:
      - {when: payment.received}
      - {run: true}
      - {when: payment.disputed}
      - {run: true, then: {state: contested}}
      - when: payment.dispute_closed
        data: {won: true}
        then: {state: restoring, calls: {unbook_refund: {external_id: dp_1-won, total: -119}, tell_upheld: {event: payment.upheld}}}
      - {run: true, then: {state: applied, fields: {applied: [{amount: 119}]}}}

  - name: a chargeback that is decided while evidence is looked at, or before anybody looks, goes the same way
    steps:
      - {when: payment.received}
      - {run: true}
      - {when: payment.disputed}
      - {run: true}
      - {decide: Evidence was sent}
      - {when: payment.dispute_closed, data: {won: true}, then: {state: restoring}}
      - {run: true}
      - {when: payment.disputed, data: {dispute: dp_2}}
      - {run: true}
      - {when: payment.dispute_closed, data: {dispute: dp_2}, then: {state: applied, calls: [tell_returned]}}

  - name: a chargeback that is accepted is closed at the provider
    steps:
      - {when: payment.received}
      - {run: true}
      - {when: payment.disputed}
      - {run: true}
      - {decide: Accept it, then: {state: conceding, calls: {accept_dispute: {dispute: dp_1}}}}
      - {run: true}
      - {when: payment.dispute_closed, then: {state: applied, calls: [tell_returned]}}

  - name: a direct debit that is returned is lost at once
    steps:
      - {when: payment.received, data: {channel: debit}}
      - {when: invoice.taken, then: {calls: {book: {account: card-clearing}}}}
      - {when: book.ok}
      - {when: payment.disputed}
      - {when: book_refund.ok, then: {state: applied, calls: [tell_returned], fields: {applied: [], paid_back: 119.00}, exceptions: []}}
      - {when: payment.dispute_closed, then: {verdict: applied, calls: []}}

  - name: a payment that overtakes its invoice is offered once more
    steps:
      - {when: payment.received}
      - {when: offer.failed}
      - {when: book.ok}
      - {when: find_candidates.ok}
      - {wait: 1h, then: {state: offering}}
      - {when: offer.failed}
      - {when: book.ok}
      - {when: find_candidates.ok}
      - {wait: 1d, then: {state: unapplied, calls: []}}

  - name: only its invoice can ask for a refund
    steps:
      - {when: payment.received}
      - {run: true}
      - {when: payment.refund, from: "api:anna", then: {state: applied, calls: []}}
      - {when: payment.refund, from: invoice/INV2, data: {invoice: INV2}, then: {state: applied, calls: []}}

  - name: a credit note during a chargeback that is lost is not paid back as well
    steps:
      - {when: payment.received}
      - {run: true}
      - {when: payment.disputed}
      - {run: true}
      - {when: payment.refund, then: {verdict: deferred}}
      - {when: payment.dispute_closed, then: {state: applied, calls: [tell_returned], fields: {paid_back: 119}}}

  - name: a refund by hand that crosses a credit note counts towards it
    steps:
      - {when: payment.received}
      - {run: true}
      - {when: payment.refunded, data: {amount: 10}}
      - {when: payment.refund}
      - {when: book_refund.ok, then: {calls: {tell_returned: {}, refund: {amount: 900}}}}
      - {when: payment.refund, data: {amount: 9}}
      - {run: true, then: {state: applied, fields: {paid_back: 19}}}

  - name: a refund that is too large, negative or in another currency is not booked without a person
    steps:
      - {when: payment.received}
      - {run: true}
      - {when: payment.refunded, data: {amount: 119.01}, then: {state: implausible, calls: [], exceptions: [{summary: but 119.00 EUR are left}]}}
      - {decide: Do not book it, then: {state: applied, calls: [], fields: {paid_back: 0}}}
      - {when: payment.refunded, data: {refund: re_2, amount: -1}, then: {state: implausible}}
      - {decide: Do not book it}
      - {when: payment.refunded, data: {refund: re_3, currency: USD}, then: {state: implausible}}
      - {decide: Book it, set: {returning: 100}, then: {calls: {book_refund: {total: 100, currency: EUR}}}}

  - name: a chargeback after a refund takes no more from the invoice than it has
    steps:
      - {when: payment.received}
      - {run: true}
      - {when: payment.refund}
      - {run: true}
      - {when: payment.disputed, then: {state: implausible}}
      - {decide: Book it}
      - {run: true}
      - {when: payment.dispute_closed, then: {calls: {tell_returned: {data: {amount: 100}}}, fields: {paid_back: 119}}}

  - name: a refund of what fits no invoice ends the hold, and leaves the invoice paid
    steps:
      - {when: payment.received, data: {amount: "200.00"}}
      - {run: true}
      - {when: payment.refunded, data: {amount: 80}}
      - {when: book_refund.ok, then: {calls: [find_candidates], fields: {rest: 1}}}
      - {when: find_candidates.ok, then: {state: unapplied}}
      - {when: payment.refunded, data: {refund: re_2, amount: 1}}
      - {when: book_refund.ok, then: {state: applied, calls: [], exceptions: [], fields: {paid_back: 81}}}

  - name: a chargeback whose end comes first takes the small difference too, and the end of another one decides nothing
    steps:
      - {when: payment.dispute_closed, data: {dispute: dp_2, won: true}}
      - {when: payment.dispute_closed}
      - {when: payment.disputed, data: {amount: 120}}
      - {when: payment.received, data: {amount: "120.00"}}
      - {run: true, then: {state: applied, fields: {applied: [], difference: 0, paid_back: 120}}}

  - name: a transfer is reversed once, and only by its own amount and currency
    steps:
      - {when: payment.received, data: {channel: transfer, amount: "200.00"}}
      - {run: true}
      - {decide: Leave it on the customer's account}
      - {when: payment.reverse, from: withdrawal/L-2, then: {verdict: rejected}}
      - {when: payment.reverse, from: withdrawal/L-2, data: {amount: 200, currency: USD}, then: {verdict: rejected}}
      - {when: payment.reverse, from: "api:anna", data: {amount: 200}, then: {verdict: rejected}}
      - {when: payment.reverse, from: withdrawal/L-2, data: {amount: 200}, then: {calls: {book_refund: {external_id: L-2, account: bank, total: 200}}}}
      - {when: book_refund.ok, then: {calls: {tell_returned: {data: {amount: 119}}}, fields: {on_account: 0, paid_back: 200}}}
      - {when: payment.reverse, from: withdrawal/L-3, data: {amount: 200, chosen: true}, then: {verdict: rejected}}

  - name: a chargeback of a payment that is long closed is not overlooked
    steps:
      - {when: payment.received}
      - {run: true}
      - {wait: 540d}
      - {when: payment.disputed, then: {exceptions: [{summary: payment.disputed}]}}

  - name: what was refunded at the provider meanwhile is not paid back by hand as well
    steps:
      - {when: payment.received}
      - {run: true}
      - {when: payment.refund}
      - {when: payment.refunded, data: {amount: 19}, then: {verdict: deferred}}
      - {when: refund.failed, then: {calls: {book_refund: {external_id: re_9, account: card-clearing, total: 19}}, exceptions: []}}
      - {run: true, then: {state: applied, fields: {paid_back: 19, applied: [{amount: 100}]}}}

  - name: a refund by hand waits for a chargeback, and is due only if that is won
    steps:
      - {when: payment.received}
      - {run: true}
      - {when: payment.refund}
      - {when: refund.failed, then: {state: paying_back}}
      - {when: payment.disputed}
      - {run: true, then: {state: contested}}
      - {when: payment.dispute_closed, data: {won: true}}
      - {when: unbook_refund.ok, then: {calls: {refund: {amount: 1900}}, fields: {reason: one box was empty}}}
      - {when: refund.failed}
      - {when: payment.disputed, data: {dispute: dp_2}}
      - {run: true}
      - {when: payment.dispute_closed, data: {dispute: dp_2}, then: {state: applied, calls: [tell_returned], fields: {paid_back: 119}}}

  - name: the hold suggests open invoices whose amount fits, and does without if the ERP does not answer
    steps:
      - {when: payment.received, data: {invoices: []}}
      - {when: book.ok, then: {calls: {find_candidates: {currency: EUR, least: 118, most: 120, payer: ACME}}}}
      - when: find_candidates.ok
        result: {invoices: [{number: INV7, open: 119, customer: ACME Ltd}, {number: INV9, open: 119.5, customer: ""}]}
        then: {exceptions: [{summary: "it names no invoice. It may be for INV7 (119.00 EUR open, ACME Ltd) or INV9 (119.50 EUR open)"}]}
      - {decide: Apply it}
      - {when: book.ok}
      - {when: find_candidates.dead, then: {state: unapplied, fields: {candidates: []}, exceptions: [{class: hold}]}}
      - {decide: Apply it}
      - {when: book.ok}
      - {when: find_candidates.failed, then: {state: unapplied, exceptions: [{class: hold}]}}

  - name: a refund that fails is taken out of the books, and its money pays the invoice again
    steps:
      - {when: payment.received, data: {amount: "120.00"}}
      - {run: true}
      - {when: payment.refunded, data: {amount: 50}}
      - {when: payment.refund_failed, then: {verdict: deferred}}
      - {when: book_refund.ok, then: {state: reinstating, calls: {tell_returned: {}, unbook_refund: {external_id: re_9-failed, total: -50}}}}
      - {when: unbook_refund.ok, then: {calls: {offer: {to: invoice/INV771, data: {amount: 50}}}}}
      - {when: invoice.taken, data: {amount: 50}}
      - {when: book.ok, then: {state: applied, fields: {applied: [{amount: 119}], paid_back: 0, difference: 1, rest: 0}}}

  - name: a refund for a credit note that fails waits for a person, since the customer is still owed it
    steps:
      - {when: payment.received}
      - {run: true}
      - {when: payment.refund}
      - {run: true}
      - {when: payment.refund_failed, data: {refund: re_1}}
      - {when: unbook_refund.ok}
      - {when: invoice.declined}
      - {when: book.ok}
      - {when: find_candidates.ok, then: {state: unapplied, fields: {rest: 19, paid_back: 0}}}

  - name: a refund whose cancellation comes first is never booked
    steps:
      - {when: payment.received}
      - {run: true}
      - {when: payment.refund_failed, then: {state: applied, calls: []}}
      - {when: payment.refunded, then: {state: applied, calls: [], fields: {paid_back: 0}}}

  - name: a chargeback that is won after it was lost pays the invoice again, once
    steps:
      - {when: payment.received}
      - {run: true}
      - {when: payment.disputed}
      - {run: true}
      - {when: payment.dispute_closed, then: {fields: {paid_back: 119}}}
      - {when: payment.dispute_closed, data: {won: true}, then: {calls: {unbook_refund: {external_id: dp_1-won, total: -119}}}}
      - {run: true, then: {state: applied, fields: {applied: [{amount: 119}], paid_back: 0}}}
      - {when: payment.dispute_closed, data: {won: true}, then: {verdict: duplicate}}

  - name: a loss that is reported after the win changes nothing
    steps:
      - {when: payment.received}
      - {run: true}
      - {when: payment.disputed}
      - {run: true}
      - {when: payment.dispute_closed, data: {won: true}}
      - {run: true}
      - {when: payment.dispute_closed, then: {verdict: applied, calls: [], fields: {paid_back: 0}}}

  - name: a person divides a payment among invoices, and takes it off them again
    steps:
      - {when: payment.received, data: {invoices: []}}
      - {run: true, then: {state: unapplied}}
      - {when: payment.apply, data: {shares: [{number: INV1, amount: 100}, {number: INV2, amount: 19.01}]}, then: {verdict: rejected}}
      - {when: payment.apply, data: {shares: [{number: INV1, amount: 120}, {number: INV2, amount: -1}]}, then: {verdict: rejected}}
      - {when: payment.apply, data: {shares: [{number: INV1, amount: 1}, {number: INV1, amount: 1}]}, then: {verdict: rejected}}
      - {when: payment.apply, data: {shares: [{number: INV1, amount: 1.005}]}, then: {verdict: rejected}}
      - decide: Apply to invoices
        data: {shares: [{number: INV1, amount: 70}, {number: INV2, amount: 48.99}]}
        confirms: "erp will apply 118.99 EUR from ACME: 70.00 EUR to invoice INV1, 48.99 EUR to invoice INV2. The other 0.01 EUR is booked as a small difference."
        then: {calls: {offer: {to: invoice/INV1, data: {amount: 70}}}}
      - when: offer.ok
      - {when: invoice.taken, data: {invoice: INV1, id: "1", amount: 70}, then: {calls: {offer: {to: invoice/INV2, data: {amount: 48.99}}}}}
      - when: offer.ok
      - {when: invoice.taken, data: {invoice: INV2, id: "2", amount: 48.99}}
      - {run: true, then: {state: applied}}
      - {decide: Unapply, data: {invoice: INV1}, reason: mixed up, then: {calls: {release: {data: {amount: 70}}}}}
      - {when: release.ok, then: {calls: {book: {difference: 0, applied: [{id: "2"}], released: ["1"]}}}}
      - {run: true, then: {state: unapplied, fields: {rest: 70.01}}}
      - {decide: Unapply, data: {invoice: all}, reason: mixed up}
      - {when: release.ok, then: {calls: {book: {customer_id: "", applied: [], released: ["2"]}}}}
      - {run: true, then: {state: unapplied, fields: {rest: 119}}}
      - {decide: Apply it, set: {named: "inv3, INV4"}, then: {calls: {offer: {to: invoice/INV3, data: {amount: 119}}}}}

  - name: a payment stays applied if its invoice does not give it up, or once a part has gone back
    steps:
      - when: payment.received
      - run: true
      - {decide: Unapply, data: {invoice: all}, reason: mixed up}
      - {when: payment.refund, then: {verdict: deferred}}
      - {when: release.failed, then: {state: not_released, fields: {rest: 0}}}
      - decide: Try again
      - {when: release.ok, result: {verdict: ignored, status: closed}, then: {state: not_released}}
      - decide: Leave it applied
      - {run: true, then: {state: applied, fields: {paid_back: 19}}}
      - {when: payment.unapply, data: {invoice: all}, then: {verdict: rejected}}

  - name: a deduction stays on the invoice for which the payer states it, also if another invoice comes late
    steps:
      - when: payment.received
        data: {channel: transfer, shares: [{number: INV771, amount: 19.00}, {number: INV772, amount: 100.00}]}
        then: {calls: {offer: {to: invoice/INV771, data: {amount: 19.00}}}}
      - when: offer.ok
      - {when: invoice.taken, data: {amount: 19.00}, then: {calls: {offer: {to: invoice/INV772, data: {amount: 100.00}}}}}
      - when: offer.failed
      - {run: true, then: {state: unapplied}}
      - {wait: 1h, then: {calls: {offer: {to: invoice/INV772, data: {amount: 100.00}}}}}
