# An ERP as the bookkeeper needs it. Its connector only translates: it lists, saves, posts and applies, and decides nothing.
#
# A connector with `fills: {role: ledger}` gets the operations under `shared`, and can then fill `receivables`. It adds the searches and
# the poll of that role itself. The judgements and their wording are `choose_customer` and `judge_booking` in actors/books/bookkeeper.rs.
# Their first argument is the edition of the rules, so a new program alone changes no booking.

role: ledger

declarations:
  no_terms: It books only the customer's own payment terms.
  no_liabilities: It cannot book a sold gift card or a tip as a liability.
  no_gift_cards: It cannot book a payment by gift card.
  no_negative_payments: It cannot book a negative amount on a customer's account.
  no_archived_customers: It takes no booking for an archived customer.
  searches_by_customer: It finds a booking only among those of one customer, so it cannot notice that another customer has the reference. Its bookings need no `customer_id`.
  idempotent: A save returns the booking that has its reference already, and refuses more than is open. So a first attempt does not search.

# With `guarded`, the bookkeeper calls it only if its work is not done, so one of its writes needs no `unless`.
operations:
  # Returns all customers that have the buyer's reference, tax id or email address, or the name of a `company`. More do no harm, and find other spellings.
  # A customer with `known_id` is taken before all others.
  find_candidates: {input: ledger_buyer, returns: ledger_customers}

  # Creates a customer that is marked with the reference.
  save_customer: {guarded: true, input: ledger_buyer, returns: {id: text}}

  # Does both in one request: it creates the customer if there is no candidate at all, and then returns the candidates.
  find_or_add_customer: {optional: true, input: ledger_buyer, returns: ledger_customers}

  # Readies an existing customer for the buyer's orders, for example by adding their currency.
  prepare_customer_account: {optional: true, input: {id: text, currency: text, hint?: map, context?: map}, returns: {}}

  # Returns the bookings of this kind and reference, whoever their customer is, without deleted ones and cancelled drafts.
  # It also returns the `target`, if `apply` is above zero and may not be applied yet. `read_invoice` asks without `apply`, `total` and `date`.
  find_bookings: {input: ledger_request, returns: ledger_bookings}

  # Each saves a booking, as a draft if the ERP has drafts, and returns it as the ERP has computed it. If a draft was found, it is given
  # as `booking` to be completed; `save_money` is then not called.
  save_sale: {guarded: true, input: ledger_request, returns: ledger_booking}                    # an invoice or a credit note with `order`
  save_credit: {guarded: true, input: ledger_request, returns: ledger_booking}                  # a credit note with `parts`
  save_money: {guarded: true, input: ledger_request, returns: ledger_booking}                   # payment, on_account or refund
  save_entry: {optional: true, guarded: true, input: ledger_request, returns: ledger_booking}   # payout or entry
  save_debit: {optional: true, guarded: true, input: ledger_request, returns: ledger_booking}   # an invoice with `parts`, as those of its target

  # Posts the draft `booking`.
  post_booking: {optional: true, guarded: true, input: ledger_request, returns: ledger_booking}

  # Sets `rest` of the posted `booking` against its target, and returns all that is applied then. `book_payment` returns its `hint`.
  apply_booking: {optional: true, guarded: true, input: ledger_request, returns: {applied: money, hint?: map}}

  # Deletes an invoice or credit note that was just posted with other amounts, unless somebody has used or changed it.
  discard_booking: {optional: true, guarded: true, input: ledger_request, returns: {is_discarded: bool}}

  show_invoice: {input: {id: text, expected?: money, hint?: map}, returns: invoice}

# A step is left out if the connector lacks the optional operation that it calls, and so is an operation that `needs` one.
# `describe_ledger` returns the connector's title and declarations.
shared:
  # Returns the one customer that fits, if there is one. A connector's `find_documents` may call it.
  match_customer:
    input: ledger_buyer
    steps:
      ledger: {call: describe_ledger}
      found: {call: find_candidates, with: input, result: "choose_customer(1, steps.ledger, input, result)"}
    result: {id?: steps.found.id, hint?: steps.found.hint}

  find_customer:
    steps:
      matched: {call: match_customer, with: input}
    result: steps.matched

  ensure_customer:
    steps:
      ledger: {call: describe_ledger}
      first: {call: find_or_add_customer, with: input}
      listed: {when: "steps.first == null", call: find_candidates, with: input}
      found: {result: "coalesce(steps.first, steps.listed)"}
      chosen: {result: "choose_customer(1, steps.ledger, input, steps.found)"}
      clear: {expect: [{that: "steps.chosen.refusal == ''", else: steps.chosen.refusal}]}
      added:
        unless: has(steps.chosen.id)
        call: save_customer
        with: "merge(input, {'is_name_taken': steps.chosen.is_name_taken, 'context': default(steps.found.context, null)})"
      prepared:
        when: has(steps.chosen.id)
        call: prepare_customer_account
        with: {id: steps.chosen.id, currency: input.currency, hint?: steps.chosen.hint, context?: steps.found.context}
    result: {id: "coalesce(steps.added, steps.chosen).id"}

  # Finds a booking, or else saves it. Then it compares, posts and applies it. Each repeat completes what is missing.
  book:
    input: ledger_request
    steps:
      ledger: {call: describe_ledger}
      found: {call: find_bookings, with: input, known: "'idempotent' in steps.ledger.declares ? {'bookings': []} : null"}
      first: {result: "judge_booking(1, 'found', steps.ledger, input, steps.found)"}
      shown: {each: steps.first.doubted, call: show_invoice, with: {id: item}}
      plan: {result: "size(steps.shown) == 0 ? steps.first : judge_booking(1, 'found', steps.ledger, input, merge(steps.found, {'invoices': steps.shown}))"}
      possible: {expect: [{that: "steps.plan.refusal == ''", else: steps.plan.refusal}]}
      request: {result: "merge(input, steps.plan.adds)"}
      sale: {when: has(input.order), unless: "!steps.plan.must_save", call: save_sale, with: steps.request}
      credit: {when: "has(input.parts) && input.kind != 'invoice'", unless: "!steps.plan.must_save", call: save_credit, with: steps.request}
      debit: {when: "has(input.parts) && input.kind == 'invoice'", unless: "!steps.plan.must_save", call: save_debit, with: steps.request}
      money: {when: has(input.account), unless: "!steps.plan.must_save", call: save_money, with: steps.request}
      entry: {when: "input.kind in ['payout', 'entry']", unless: "!steps.plan.must_save", call: save_entry, with: steps.request}
      saved: {result: "coalesce(steps.sale, steps.credit, steps.debit, steps.money, steps.entry, steps.request.booking)"}
      amounts: {result: "judge_booking(1, 'saved', steps.ledger, steps.request, steps.saved)"}
      # One that was found may be right for an earlier form of its order, and its customer may have it already.
      discarded: {when: steps.plan.must_save, unless: "!steps.amounts.must_discard", call: discard_booking, with: "merge(steps.request, {'booking': steps.saved})"}
      same:
        expect:
          - that: "steps.amounts.refusal == ''"
            else: "judge_booking(1, default(steps.discarded.is_discarded, false) ? 'discarded' : 'saved', steps.ledger, steps.request, steps.saved).refusal"
      posted: {unless: "steps.saved.standing != 'draft'", call: post_booking, with: "merge(steps.request, {'booking': steps.saved})"}
      booking: {result: "coalesce(steps.posted, steps.saved)"}
      final: {result: "judge_booking(1, 'posted', steps.ledger, steps.request, steps.booking)"}
      kept: {expect: [{that: "steps.final.refusal == ''", else: steps.final.refusal}]}
      applied: {unless: "!has(steps.final.rest)", call: apply_booking, with: "merge(steps.request, {'booking': steps.booking, 'rest': steps.final.rest})"}
      last: {when: has(steps.final.rest), result: "judge_booking(1, 'applied', steps.ledger, input, merge(steps.booking, default(steps.applied, {})))"}
      settled: {when: "steps.last != null", expect: [{that: "steps.last.refusal == ''", else: steps.last.refusal}]}
    result: {booking: steps.booking, is_new: steps.plan.must_save, hint?: steps.applied.hint}

  # For a connector's sales orders: returns the one of `bookings` that is wanted. Without `total`, only its customer is compared.
  compare_booking:
    input: {wanted: ledger_request, bookings: [ledger_booking]}
    steps:
      ledger: {call: describe_ledger}
      judged: {result: "judge_booking(1, 'listed', steps.ledger, input.wanted, {'bookings': input.bookings})"}
      same: {expect: [{that: "steps.judged.refusal == ''", else: steps.judged.refusal}]}
    result: {booking?: steps.judged.adds.booking}

  # An invoice that was there already may have payments, so it returns no hint by which their search is spared.
  issue_invoice:
    steps:
      booked: {call: book, with: "merge(input, {'kind': 'invoice', 'total': input.order.total, 'tax': default(input.order.tax, null)})"}
      shown: {when: "!has(steps.booked.booking.invoice)", call: show_invoice, with: {id: steps.booked.booking.id}}
      invoice: {result: "coalesce(steps.shown, steps.booked.booking.invoice)"}
    result: "steps.booked.is_new ? steps.invoice : merge(steps.invoice, {'hint': null})"

  issue_credit_note:
    steps:
      note: {call: book, with: "merge(input, {'kind': 'credit_note', 'total': input.order.total, 'tax': input.order.tax})", result: result.booking}
    result: {id: steps.note.id, number: steps.note.number, total: steps.note.total, tax: steps.note.tax}

  credit_invoice:
    steps:
      note:
        call: book
        with:
          kind: "'credit_note'"
          reference: input.reference
          customer_id: input.customer_id
          date: input.date
          total: input.total
          tax: "input.total * 0 + sum(input.parts.map(part, part.tax))"
          target_id: input.invoice_id
          apply: input.apply
          parts: input.parts
          goods?: input.goods
          price_cuts?: input.price_cuts
          purpose?: input.purpose
          reason: input.reason
        result: result.booking
    result: {id: steps.note.id, number: steps.note.number, total: steps.note.total, tax: steps.note.tax}

  debit_invoice:
    needs: save_debit
    steps:
      invoice:
        call: book
        with:
          kind: "'invoice'"
          reference: input.reference
          customer_id: input.customer_id
          date: input.date
          total: input.total
          tax: "input.total * 0 + sum(input.parts.map(part, part.tax))"
          target_id: input.invoice_id
          parts: input.parts
          purpose?: input.purpose
          reason: input.reason
        result: result.booking
    result: {id: steps.invoice.id, number: steps.invoice.number}

  book_payment:
    steps:
      booked:
        call: book
        with:
          kind: "has(input.invoice_id) ? 'payment' : 'on_account'"
          reference: input.reference
          customer_id: input.customer_id
          date: input.date
          total: input.amount
          target_id?: input.invoice_id
          apply?: "has(input.invoice_id) ? input.amount : null"
          account: input.account
          provider?: input.provider
          text?: input.text
          hint?: input.hint
    result: {id: steps.booked.booking.id, hint?: steps.booked.hint}

  book_refund:
    steps:
      booked:
        call: book
        with:
          kind: "'refund'"
          reference: input.reference
          customer_id: input.customer_id
          date: input.date
          total: input.amount
          target_id: input.credit_note_id
          apply: input.amount
          account: input.account
          provider?: input.provider
    result: {id: steps.booked.booking.id}

  book_payout:
    needs: save_entry
    steps:
      booked:
        when: "input.amount != 0 || input.fees != 0"
        call: book
        with: {kind: "'payout'", reference: input.reference, date: input.date, total: input.amount, fees: input.fees, provider?: input.provider}
    result: {id: "default(steps.booked.booking.id, input.reference)"}

  # It is booked as a payout of nothing, whose fees have another account.
  book_adjustment:
    needs: save_entry
    steps:
      booked:
        call: book
        with: {kind: "'payout'", reference: input.reference, date: input.date, total: "input.amount * 0", fees: input.amount, purpose: input.account,
               provider?: input.provider}
    result: {id: steps.booked.booking.id}

  find_lost_payments:
    needs: find_invoices
    steps:
      named: {call: find_invoices, with: {numbers: input.numbers}, known: "{'invoices': []}"}      # so only a repeat asks the ERP, as after a restore
      invoices: {each: steps.named.invoices, call: show_invoice, with: {id: item.id}}
      places: {result: "steps.invoices.map(one, input.wanted.map(booking, merge(booking, {'customer_id': one.customer_id, 'target_id': booking.kind == 'payment' ? one.id : null})))"}
      found: {each: flatten(steps.places), call: find_bookings, with: item, result: "result.bookings.map(one, merge(one, merge(item, {'hint': null})))"}
    result: {payments: flatten(steps.found)}

  # A restore can lose the memory of a booking. A payment that still fits is found when it is booked again, so only a larger one is
  # looked up here. A credit note is looked up if the invoice may have one.
  read_invoice:
    steps:
      invoice: {call: show_invoice, with: {id: input.id, expected?: input.expected, hint?: input.hint}}
      wanted:
        when: >-
          has(input.reference) && (has(input.amount) ? input.amount.amount > steps.invoice.open.amount
          : default(steps.invoice.credited, steps.invoice.total - steps.invoice.open) > 0)
        result: {kind: "has(input.amount) ? 'payment' : 'credit_note'", reference: input.reference, customer_id: steps.invoice.customer_id, target_id: input.id}
      ledger: {when: "steps.wanted != null", call: describe_ledger}
      lost: {when: "steps.wanted != null", call: find_bookings, with: steps.wanted, result: "judge_booking(1, 'lost', steps.ledger, steps.wanted, result)"}
      clear: {when: "steps.lost != null", expect: [{that: "steps.lost.refusal == ''", else: steps.lost.refusal}]}
    result: "merge(steps.invoice, default(steps.lost.adds, {}))"

  # For the role `revenue` of the package subscription, which describes the operations that this calls. The rule is in actors/books/deferrals.rs.
  defer_revenue:
    needs: save_entries
    expect: []                                        # `compare_booking` compares each entry
    steps:
      current: {expect: [{that: has(input.documents), else: "'it runs on an older version of its process: migrate it'"}]}
      # A credit to a customer's balance has no invoice in the ERP.
      is_note: {result: "input.documents.exists(one, default(one.reference, '') == input.reference && one.net < 0)"}
      invoice:
        when: size(input.documents) > 0
        call: find_posted_documents
        with:
          kind: "steps.is_note ? 'credit_note' : 'invoice'"
          reference: input.reference
          is_prefix: false
          date: input.invoice.date
          total?: "steps.is_note ? null : input.invoice.total"
        result: "default(result.documents.filter(one, one.reference == input.reference)[0], null)"
      # The references of an invoice's credit notes begin with its number (`name_booking` in actors/invoice/credits.rs).
      searches:
        each: "steps.invoice == null ? [] : input.documents.filter(one, default(one.reference, '') != input.reference)"
        result:
          kind: "item.net < 0 ? 'credit_note' : 'invoice'"
          reference: "default(item.reference, company_prefix() + to_key(steps.invoice.number) + '-C')"
          is_prefix: "!has(item.reference)"
          date: input.invoice.date
          customer_id?: steps.invoice.customer_id
      others: {each: distinct(steps.searches), call: find_posted_documents, with: item, result: result.documents}
      books: {when: "steps.invoice != null", call: find_deferral_account, with: {}}
      prefix: {result: "'Deferral for ' + input.reference + ':'"}
      plan:
        when: "steps.invoice != null"
        result: "plan_deferral(1, {'prefix': steps.prefix, 'documents': input.documents}, {'invoice': steps.invoice, 'others': flatten(steps.others)}, steps.books)"
      clear: {when: "steps.plan != null", expect: [{that: "steps.plan.refusal == ''", else: steps.plan.refusal}]}
      entries: {result: "default(steps.plan.entries, [])"}
      found:
        when: size(steps.entries) > 0
        call: find_entries
        with: {prefix: steps.prefix, references: "steps.entries.map(one, one.reference)", date: input.invoice.date, currency: steps.books.currency}
      known:
        each: steps.entries
        call: compare_booking
        with: {wanted: to_entry_request(item), bookings: "steps.found.bookings.filter(one, one.hint.reference == item.reference)"}
        result: "merge(item, result)"
      due: {result: "steps.known.filter(one, default(one.booking.standing, 'draft') == 'draft')"}
      # If a closed period refuses the entry that defers, no later month may earn it.
      saved:
        each: "flatten([true, false].map(first, split_into_batches(steps.due.filter(one, one.is_first == first), 50)))"
        unless: size(item) == 0
        call: save_entries
        with: {entries: item}
        result: result.bookings
      compared:
        each: steps.due
        call: compare_booking
        with: {wanted: to_entry_request(item), bookings: "flatten(steps.saved).filter(one, one.hint.reference == item.reference)"}
        expect: [{that: has(result.booking), else: "'the ERP has not kept the entry ' + item.reference"}]
        result: "merge(to_entry_request(item), result)"
      posted: {each: steps.compared, unless: "item.booking.standing != 'draft'", call: post_booking, with: item}
    result: {missing: "default(steps.plan.missing, size(input.documents))"}
