# QuickBooks Online as a ledger. "Automatically apply credits" must be off, or credit memos go to the oldest invoice.
#
# All goods are sold as one service, so no stock is booked. QuickBooks numbers the invoices, and has no drafts. Each record has its reference
# in its private note, which must stay there. A hint is the record of an invoice that was just created.
#
# The names and types in the requests are validated against Intuit's XML schemas (intuit/QuickBooks-V3-PHP-SDK, src/XSD); no real company was
# called. They do not show which filters QuickBooks accepts, or when it lets tax be overridden: that is from its documentation. Run
# `syncline connectors verify quickbooks` against a sandbox company first.

extends: quickbooks
fills: {role: ledger, declares: [no_terms, no_liabilities, no_gift_cards, no_negative_payments, no_archived_customers, searches_by_customer]}

operations:
  # QuickBooks can search only names and email addresses. A customer has one currency for good, so those of another are left out.
  find_candidates:
    steps:
      names: {result: quickbooks_names(input)}
      known:
        when: has(input.known_id)
        call: query
        with: {kind: "'Customer'", where: "'Id = ' + quickbooks_quote(input.known_id)"}
        result: "default(quickbooks_in_currency(result.rows, input.currency)[0], null)"
      named: {when: steps.known == null, call: query, with: {kind: "'Customer'", where: "quickbooks_in('DisplayName', steps.names)"}, result: result.rows}
      mailed:
        when: "steps.known == null && default(input.customer.email, '') != '' && !(default(input.customer.company, false) && has(input.customer.id))"
        call: query
        with: {kind: "'Customer'", where: "'PrimaryEmailAddr = ' + quickbooks_quote(input.customer.email)"}
        result: result.rows
    result:
      name: "steps.names[0]"
      customers: >-
        quickbooks_in_currency(distinct(default(steps.named, [steps.known]) + default(steps.mailed, [])), input.currency).map(row, quickbooks_candidate(row))
      context: {has_namesake: "size(default(steps.named, [])) > 0"}

  # A name must differ from every other customer's, vendor's and employee's.
  save_customer:
    steps:
      currency: {call: read_currency, with: {currency: input.currency}}
      others:
        each: "input.context.has_namesake ? [] : ['Vendor', 'Employee']"
        call: query
        with: {kind: item, where: "'DisplayName = ' + quickbooks_quote(quickbooks_names(input)[0])"}
        result: result.rows
      company: {when: has(input.customer.tax_id), call: query, with: {kind: "'CompanyInfo'"}, result: "result.rows[0]"}
      created:
        call: save
        with:
          kind: "'Customer'"
          record:
            DisplayName: "quickbooks_names(input)[input.context.has_namesake || size(flatten(steps.others)) > 0 ? 1 : 0]"
            PrintOnCheckName: "quickbooks_names(input)[0]"
            Notes: quickbooks_mark(input.reference)
            CurrencyRef: steps.currency.CurrencyRef
            PrimaryEmailAddr?: {Address: "or_null(default(input.customer.email, null))"}
            PrimaryTaxIdentifier?: "steps.company == null || steps.company.Country == 'US' ? null : input.customer.tax_id"
            BillAddr?: "has(input.customer.address) ? quickbooks_address(input.customer.address) : null"
    result: {id: steps.created.row.Id}

  # `links` are the payments of nothing that `apply_booking` has made.
  find_bookings:
    steps:
      target:
        when: has(input.target_id)
        call: find_document
        known: "input.kind == 'payment' ? default(input.hint, null) : null"
        with: {kind: "input.kind == 'refund' ? 'CreditMemo' : 'Invoice'", id: input.target_id}
      kind: {result: quickbooks_entity(input.kind)}
      where: {result: "quickbooks_filter(steps.kind, input, steps.target)"}
      found:
        when: steps.where != null
        call: find_marked
        known: "input.kind == 'payment' && has(input.hint) ? {'rows': [], 'is_partial': false} : null"
        with: {kind: steps.kind, where: steps.where, reference: input.reference}
      linking:
        when: "steps.target != null && !(input.kind in ['payment', 'invoice']) && size(steps.found.rows) > 0"
        result: "quickbooks_filter('Payment', input, steps.target)"
      links: {when: steps.linking != null, call: find_marked, with: {kind: "'Payment'", where: steps.linking, reference: input.reference}}
      accounts:
        each: "input.kind == 'payout' ? list_payout_debits(input) : []"
        call: find_account
        with: {use: item.use, request: input}
        result: "merge(item, {'id': result.value})"
      is_partial: {result: "default(steps.found.is_partial, false) || default(steps.links.is_partial, false)"}
    result:
      is_partial: steps.is_partial
      bookings: >-
        (steps.is_partial ? [] : default(steps.found.rows, [])).map(row, input.kind == 'payout' ? quickbooks_payout(row, steps.accounts)
        : quickbooks_booking(row, input, default(steps.links.rows, [row])))
      target?: "steps.target == null ? null : quickbooks_target(steps.target)"
      context: {target: steps.target, accounts: steps.accounts}

  # Without tax in the order, the service's tax code applies; in the US, the automated sales tax for the address.
  save_sale:
    steps:
      is_invoice: {result: "input.kind == 'invoice'"}
      hooks:
        when: steps.is_invoice
        expect: [{that: "quickbooks_check_invoice_hooks(input.order) == ''", else: quickbooks_check_invoice_hooks(input.order)}]
      address: {result: "steps.is_invoice ? default(input.order.ship_to, null) : default(input.order.customer.address, null)"}
      billed: {result: "default(input.order.customer.address.street, '') != '' ? {'BillAddr': quickbooks_address(input.order.customer.address)} : {}"}
      saved:
        call: save_document
        with:
          request: input
          place: tax_place(input.order)
          lines: "input.order.lines.map(line, steps.is_invoice ? merge(line, {'values': line_values(line, input.order)}) : line)"
          members: >-
            merge(merge(steps.billed, steps.address == null ? {} : {'ShipAddr': quickbooks_address(steps.address)}),
            steps.is_invoice ? quickbooks_invoice_members(input.order, input.date) : {'CustomerMemo': {'value': input.order.number}})
    result: steps.saved

  save_credit:
    steps:
      saved:
        call: save_document
        with:
          request: input
          place: {country: "default(input.context.target.ShipAddr.Country, '')"}
          code?: input.context.target.TxnTaxDetail.TxnTaxCodeRef.value
          lines: "input.parts.map(part, merge(part, {'description': input.reason, 'quantity': 1}))"
          members:
            CustomerMemo: {value: "'For invoice ' + input.target.number"}
            BillAddr?: "has(input.context.target.BillAddr) ? input.context.target.BillAddr.transformMap(field, text, field != 'Id', text) : null"
            ShipAddr?: "has(input.context.target.ShipAddr) ? input.context.target.ShipAddr.transformMap(field, text, field != 'Id', text) : null"
    result: steps.saved

  save_debit:
    steps:
      saved: {call: save_credit, with: input}
    result: steps.saved

  # A refund is an expense to the receivables. A refund receipt would take the revenue back a second time.
  save_money:
    steps:
      customer: {result: {value: "default(input.target.customer_id, input.customer_id)"}}
      account: {call: find_account, with: {use: input.account, request: input}}
      # Sales go to the first account for receivables in their currency.
      expense:
        when: "input.kind == 'refund'"
        call: query
        with: {kind: "'Account'", where: "'AccountType = \\'Accounts Receivable\\''", order: "'MetaData.CreateTime'"}
        result:
          PaymentType: "'Cash'"
          AccountRef: steps.account
          EntityRef: {type: "'Customer'", value: steps.customer.value}
          DocNumber: quickbooks_short(input.reference)
          Line:
            - DetailType: "'AccountBasedExpenseLineDetail'"
              Amount: input.total.amount
              Description: "'Refund of ' + input.target.number"
              AccountBasedExpenseLineDetail:
                AccountRef: {value: "quickbooks_in_currency(result.rows, input.total.currency)[0].Id"}
                CustomerRef: steps.customer
      payment:
        result:
          CustomerRef: steps.customer
          TotalAmt: input.total.amount
          DepositToAccountRef: steps.account
          PaymentRefNum: quickbooks_short(input.reference)
          PrivateNote: "(quickbooks_mark(input.reference) + ' ' + default(input.text, '').replace('[Syncline', '[ Syncline')).substring(0, 4000).trim()"
          Line?: "input.kind == 'payment' ? [quickbooks_link('Invoice', input.target_id, input.total.amount)] : null"
      saved: {call: save_booking, with: {kind: quickbooks_entity(input.kind), request: input, record: "coalesce(steps.expense, steps.payment)"}}
    result: "quickbooks_booking(steps.saved, input, [steps.saved])"

  save_entry:
    steps:
      lines:
        each: input.context.accounts
        result:
          DetailType: "'JournalEntryLineDetail'"
          Amount: abs(item.debit)
          JournalEntryLineDetail: {PostingType: "item.debit > 0 ? 'Debit' : 'Credit'", AccountRef: {value: item.id}}
      saved: {call: save_booking, with: {kind: "'JournalEntry'", request: input, record: {DocNumber: quickbooks_short(input.reference), Line: steps.lines}}}
    result: "quickbooks_payout(steps.saved, input.context.accounts)"

  # A payment of nothing sets a credit memo against an invoice or an expense (Intuit, "Manage linked transactions"). A real payment is
  # applied when it is saved, and is not changed afterwards.
  apply_booking:
    steps:
      is_refund: {result: "input.kind == 'refund'"}
      link:
        when: "input.kind != 'payment'"
        call: save_booking
        with:
          kind: "'Payment'"
          request: input
          record:
            CustomerRef: {value: input.target.customer_id}
            TotalAmt: 0
            Line:
              - "quickbooks_link(steps.is_refund ? 'Expense' : 'Invoice', steps.is_refund ? input.booking.id : input.target_id, input.rest.amount)"
              - "quickbooks_link('CreditMemo', steps.is_refund ? input.target_id : input.booking.id, input.rest.amount)"
    result: {applied: "input.booking.applied + money(quickbooks_applied(default(steps.link, {}), input.target_id), input.rest.currency)"}

  discard_booking:
    steps:
      deleted:
        when: input.booking.hint.is_untouched
        call: save
        with: {kind: quickbooks_entity(input.kind), operation: "'delete'", record: {Id: input.booking.id, SyncToken: "'0'"}}
    result: {is_discarded: steps.deleted != null}

  show_invoice:
    steps:
      row: {call: find_document, with: {kind: "'Invoice'", id: input.id}}
      setup: {call: read_setup}
      credits:
        when: "quickbooks_linked_payments(steps.row) != null"
        call: query
        with: {kind: "'Payment'", where: quickbooks_linked_payments(steps.row)}
        result: "sum(result.rows.map(row, math.least(quickbooks_applied(row, null), quickbooks_applied(row, input.id))))"
    result: "quickbooks_invoice(steps.setup, steps.row, default(steps.credits, 0))"
