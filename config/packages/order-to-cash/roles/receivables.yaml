# The books of what customers owe: an ERP or an accounting system. A connector that fills the role `ledger` gets the operations that book.
#
# Each `reference` is unique, and stays the same when a call is repeated. An operation that gets a known reference completes what is
# missing and returns the same result, but never another customer's booking. Amounts are booked exactly as given, tax as tax; if the system
# would book others, the operation fails before anything is posted.
# `account` is `bank`, `clearing` for money that a payment provider holds, or `gift_card` for the liability.
# `provider` says which provider that is, for a system that keeps an account for each.
# An operation fails if the period of its `date` is locked.
#
# A `hint` is what the connector has learnt in one call, in a form of its own. The order passes it on only to a call that follows at once,
# whose steps may take it as `known`. It is stored, so it holds ids and amounts, and nothing about a person.

role: receivables

leaves: [reference, payment, wanted.kind, id, number, numbers, endings, customer_id, invoice_id, sales_order_id, credit_note_id, hint, booking, cursor, currency, country, account,
         provider, purpose, sku, liability, terms, url]

operations:
  # Takes the customer that has this reference, else this tax id, else this name if it is a `company`, else this email address, and creates
  # one if there is none. A namesake with another postal code or tax id is another customer. Fails if several fit equally well.
  # `known_id` is the customer that the customer sync keeps in this system. It comes before all of these rules.
  ensure_customer:
    input: {reference: text, customer: party, currency: text, known_id?: text}
    returns: {id: text}

  # Returns the customer that `ensure_customer` would take, and no id if that would create one or fail. An order of a known customer then
  # need not wait for that customer's other orders.
  find_customer:
    optional: true
    input: buyer
    returns: {id?: text, hint?: map}

  # Posts an invoice. If the order has no `tax`, the system computes its own. With `is_part`, its sales order gets several invoices.
  issue_invoice:
    input: {reference: text, customer_id: text, date: date, order: order, sales_order_id?: text, is_part?: bool, hint?: map}
    returns: invoice

  # With `reference`, which is that of a payment of `amount` or else of a credit note, it says what is `booked` under it. A restore has then
  # lost that booking, and it is taken over. Unless `expected` or more is open, it may say what is `written_off`.
  read_invoice:
    input: {id: text, reference?: text, amount?: money, expected?: money, hint?: map}
    returns: invoice

  # Returns the posted invoices, and the sales orders if they are asked for, that have this reference, also with `/2` and so on, or that
  # name the order's number and are not another shop's. Without it, what a clerk has booked for an order is not noticed.
  # With `buyer`, it may do the work of `find_customer` too.
  find_documents:
    optional: true
    input: {reference: text, number: text, sales_orders: bool, buyer?: buyer}
    returns: {documents: [found_document], customer_id?: text, hint?: map}

  # Returns the posted invoices among these numbers, most of which may be none.
  find_invoices:
    input: {numbers: [text]}
    returns: {invoices: [invoice_match]}

  # Returns up to 200 open invoices: those of which exactly this amount is open and, if it can, those whose numbers end with one of `endings`.
  suggest_invoices:
    optional: true
    input: {amount: money, endings?: [text]}
    returns: {invoices: [invoice_match]}

  # Lists the invoices that were posted, paid, credited or cancelled since `cursor.since`. `cursor.after` is the `next` of the page before.
  # `revision` differs whenever the open amount may. `paid` says that the invoice itself has changed, is not cancelled, and has nothing open.
  list_changed_invoices:
    input: {cursor: map, page?: number}
    returns: {changes: [{id: text, number: text, revision: text, changed_at: text, paid?: bool}], next?: map, more: bool}

  # Books money for one invoice, or without one on the customer's account.
  book_payment:
    input: {reference: text, customer_id: text, account: text, provider?: text, date: date, amount: money, invoice_id?: text, text?: text, hint?: map}
    returns: {id: text, hint?: map}

  # Looks for the `wanted` bookings on the invoices with these numbers, and on their customers' accounts. Only a restore leaves any.
  find_lost_payments: {optional: true, input: {numbers: [text], wanted: [ledger_request]}, returns: {payments: [map]}}

  # Takes back what `book_payment` has booked for an invoice under `reference`, as of its own `date`: the invoice is open again, and the
  # money is off the account. Without it, a person does that in the ERP.
  reverse_payment:
    optional: true
    input: {reference: text, invoice_id: text, date: date, amount: money}
    returns: {id: text}

  # Books that the bank has taken back, on `date`, what `book_payment` has booked for an invoice under the reference `payment`. The
  # invoice is open again. Both bookings stay on the bank account, and settle each other. Without it, a person does that in the ERP.
  book_return:
    optional: true
    input: {reference: text, payment: text, invoice_id: text, customer_id: text, date: date, amount: money}
    returns: {id: text}

  # Posts a credit note of `parts`, which add up to `total`, and sets `apply` of it against the invoice. The customer is owed the rest.
  # `goods` are among the parts. A system with products gives them lines of their own, at a lower price if their part is smaller.
  # `price_cuts` are among the parts too. They have the quantity 0, and come off the accounts of their products.
  # Shipping may be a part of its own, with the same tax as another.
  # `purpose` is discount or write_off. A system that has an account for it books the net amount there.
  credit_invoice:
    input: {reference: text, invoice_id: text, customer_id: text, date: date, reason: text, parts: [part], total: money, apply: money,
            goods?: [credited_goods], price_cuts?: [credited_goods], purpose?: text}
    returns: {id: text, number: text, total: money, tax: money}

  # Posts a credit note that concerns no invoice, with the lines of `order`. A connector that has it also books each line with a `country`
  # under that country's tax, at whatever amount the line states. The setting `daily_summary` needs both.
  issue_credit_note:
    optional: true
    input: {reference: text, customer_id: text, date: date, order: order}
    returns: {id: text, number: text, total: money, tax: money}

  # Posts an invoice of `parts` to the customer of an invoice, with that one's accounts and taxes. It takes back a credit note with this `purpose`.
  debit_invoice:
    optional: true
    input: {reference: text, invoice_id: text, customer_id: text, date: date, reason: text, parts: [part], total: money, purpose?: text}
    returns: {id: text, number: text}

  # For the setting `check_credit`: what a customer owes, and their limit if they have one, in the company's currency.
  read_credit:
    optional: true
    input: {customer_id: text}
    returns: {owed: money, limit?: money}

  # Books money that went back to the customer for a credit note.
  book_refund:
    input: {reference: text, credit_note_id: text, customer_id: text, account: text, provider?: text, date: date, amount: money}
    returns: {id: text}

  # Moves `amount` from the clearing account to the bank, and `fees` from it to the expenses.
  book_payout:
    optional: true
    input: {reference: text, date: date, amount: money, fees: money, provider?: text}
    returns: {id: text}

  # Moves `amount` from the clearing account to `account`, or back if it is negative. `account` is `disputes` for money that a provider
  # holds back, `exchange` for a loss by its conversion, or `fees`.
  book_adjustment:
    optional: true
    input: {reference: text, date: date, amount: money, account: text, provider?: text}
    returns: {id: text}

  # Returns the connector's title and what it declares in the role `ledger`, which gives it this operation. It makes no request.
  describe_ledger:
    optional: true
    input: {}
    returns: {title: text, declares: [text]}

  # Shows a link for paying on the invoice.
  add_pay_link:
    optional: true
    input: {invoice_id: text, url: text}
    returns: {}

# `syncline connectors verify` runs these steps. They leave four customers with a balance of zero. Each kind of booking is repeated, as after a restore.
verify:
  sample: {currency: EUR, country: DE, tax_rate: 19}
  may_fail: [foreign]
  steps:
    order: {result: "sample_order(input)"}
    # References are as long as real ones, and a later one is the beginning of an earlier one.
    stem: {result: "input.run + '-' + sha256(input.run).substring(0, 28)"}
    customer:
      call: ensure_customer
      with: {reference: input.run, customer: steps.order.customer, currency: input.currency}
    known:
      when: "has_role('receivables.find_customer')"
      call: find_customer
      with: {reference: input.run, customer: steps.order.customer, currency: input.currency}
      expect: [{that: "default(result.id, '') == steps.customer.id", else: "'the customer is not found again'"}]
    mailed:
      call: ensure_customer
      with: {reference: "input.run + '-M'", customer: steps.order.customer, currency: input.currency}
      expect: [{that: "result.id == steps.customer.id", else: "'a buyer is not found by their email address. Search by it, and return `emails` with each candidate'"}]
    guest: {call: ensure_customer, with: {reference: steps.stem, customer: {name: "'Syncline guest ' + input.run", address: steps.order.ship_to}, currency: input.currency},
            fix: "A buyer without an email address is found only by the reference. Return it in `marks`; if it is too long, save a hash and return that as `mark`"}
    namesakes:
      each: "[['-A', '10115'], ['-B', '80331'], ['-C', '10115']]"
      call: ensure_customer
      with:
        reference: "input.run + item[0]"
        customer: {name: "'Syncline firm ' + input.run", company: true, address: "merge(steps.order.ship_to, {'postal_code': item[1]})"}
        currency: input.currency
      result: result.id
    apart:
      expect:
        - {that: "steps.namesakes[0] != steps.namesakes[1]", else: "'two firms of one name with different postal codes are booked on one customer'"}
        - {that: "steps.namesakes[0] == steps.namesakes[2]", else: "'a firm is not found by its name and postal code'"}
    invoices:
      each: "[1, 2]"
      call: issue_invoice
      with: {reference: "steps.stem + '-10'", customer_id: steps.customer.id, date: input.today, order: steps.order}
      fix: If the reference is too long for the ERP, save and search a hash of it
    invoice: {result: "steps.invoices[0]"}
    amounts:
      each: steps.invoices
      expect:
        - that: "item.total == steps.order.total && item.tax == steps.order.tax && item.open == item.total"
          else: "'sent ' + steps.order.total + ' with ' + steps.order.tax + ' tax; booked ' + item.total + ' with ' + item.tax + ', ' + item.open + ' open'"
        - {that: "sum(item.parts.map(part, part.net + part.tax)) == item.total", else: "'the parts do not add up to the total'"}
    found:
      call: find_invoices
      with: {numbers: "[steps.invoice.number, 'NO-SUCH-0']"}
      expect: [{that: "result.invoices.map(one, one.id) == [steps.invoice.id]", else: "'the invoice is not found by its number'"}]
    searched:
      when: "has_role('receivables.find_documents')"
      call: find_documents
      with: {reference: "steps.stem + '-10'", number: steps.order.number, sales_orders: false}
      expect: [{that: "result.documents.map(one, one.id) == [steps.invoice.id]", else: "'the invoice is not found by its reference'"}]
    suggested:
      when: "has_role('receivables.suggest_invoices')"
      call: suggest_invoices
      with: {amount: steps.invoice.total}
      expect: [{that: "size(result.invoices) > 0", else: "'no invoice is found by its open amount'"}]
    second:
      call: issue_invoice
      with: {reference: "steps.stem + '-1'", customer_id: steps.customer.id, date: input.today, order: "merge(steps.order, {'number': input.run + '-2'})"}
      expect:
        - that: "result.id != steps.invoice.id"
          else: "'a second order gets the invoice of the first. Compare the whole reference; if it is too long for the ERP, save a hash of it'"
    # An ERP that searches only among one customer's bookings makes a new invoice. Any other refuses.
    foreign:
      call: issue_invoice
      with: {reference: "steps.stem + '-1'", customer_id: "steps.namesakes[0]", date: input.today, order: "merge(steps.order, {'number': input.run + '-3'})"}
      expect:
        - that: "result.id != steps.second.id"
          else: "'an order gets the invoice of another customer that has its reference. Return each booking with the `customer_id` that the ERP has'"
    polled:
      call: list_changed_invoices
      with: {cursor: {since: "string(add_days(input.today, -1))"}}
      expect:
        - that: "result.more || result.changes.exists(one, one.id == steps.invoice.id)"
          else: "'the new invoice is not listed, so payments in the ERP would go unnoticed. List each invoice that has changed since `cursor.since`'"
    payments:
      each: "[['-P10', default(steps.invoice.hint, null)], ['-P10', null], ['-P1', null]]"
      call: book_payment
      with:
        reference: "steps.stem + item[0]"
        customer_id: steps.customer.id
        account: "'bank'"
        date: input.today
        amount: "money(10, input.currency)"
        invoice_id: steps.invoice.id
        hint?: "item[1]"
    instalments:
      expect:
        - that: "steps.payments[2].id != steps.payments[0].id"
          else: "'a second payment of the same amount is taken for the first. Return only the payments that have the whole reference, or its hash'"
    partly_paid:
      call: read_invoice
      with: {id: steps.invoice.id, reference: "steps.stem + '-P10'", amount: steps.invoice.total}
      expect:
        - {that: "default(result.booked, 0) == money(10, input.currency)", else: "'the payment is not found by its reference, so a restore could book it twice'"}
        - that: "result.open == result.total - money(20, input.currency)"
          else: "result.open + ' of ' + result.total + ' are open after two payments of 10'"
    credit_notes:
      each: "[1, 2]"
      call: credit_invoice
      with:
        reference: "steps.stem + '-C10'"
        invoice_id: steps.invoice.id
        customer_id: steps.customer.id
        date: input.today
        reason: "'Test of the connector'"
        parts: steps.invoice.parts
        total: steps.invoice.total
        apply: steps.partly_paid.open
      expect:
        - that: "result.total == steps.invoice.total && result.tax == steps.invoice.tax"
          else: "'credited ' + result.total + ' with ' + result.tax + ' tax, not the whole invoice'"
    refunds:
      each: "['-R10', '-R10', '-R1']"
      call: book_refund
      with:
        reference: "steps.stem + item"
        credit_note_id: steps.credit_notes[0].id
        customer_id: steps.customer.id
        account: "'bank'"
        date: input.today
        amount: "money(10, input.currency)"
    settled:
      call: read_invoice
      with: {id: steps.invoice.id, reference: "steps.stem + '-C10'"}
      expect:
        - {that: "result.open == 0", else: "result.open + ' are open after the credit note'"}
        - {that: "default(result.booked, 0) == result.total && default(result.applied, 0) == steps.partly_paid.open", else: "'the credit note is not found by its reference'"}
        - that: "default(result.credited, 0) >= steps.partly_paid.open"
          else: "'the invoice does not show its credit note, so one that a person has made would be made again. Return `credited` with the invoice'"
    unused:
      call: read_invoice
      with: {id: steps.invoice.id, reference: "steps.stem + '-C1'"}
      expect:
        - that: "default(result.booked, 0) == 0 && steps.refunds[2].id != steps.refunds[0].id"
          else: "'a second credit note or refund is taken for the first. Return only those that have the whole reference, or its hash'"
    undone:
      each: "[['-D2', steps.second], ['-D3', steps.foreign]].filter(pair, pair[1] != null)"
      call: credit_invoice
      with: {reference: "steps.stem + item[0]", invoice_id: "item[1].id", customer_id: "item[1].customer_id", date: input.today,
             reason: "'Test of the connector'", parts: "item[1].parts", total: "item[1].total", apply: "item[1].total"}
    once:
      each: "[steps.invoices, steps.payments, steps.credit_notes, steps.refunds]"
      expect: [{that: "item[0].id == item[1].id", else: "'a booking was made twice: ' + item[0].id + ' and ' + item[1].id"}]
