# Tryton as the bookkeeper's ledger. An invoice has the reference as "Reference" and the order's number as "Description", a ledger move
# has the reference as "Description", and a customer has it as an identifier.
#
# A hint says that Tryton had nothing of the order (`is_new`), or has the `balance` of its new invoice.

extends: tryton
fills: {role: ledger, without: [find_customer]}

operations:
  find_candidates:
    steps:
      tax_id: {result: tryton_compact_tax_id(input.customer)}
      tax_ids: {result: "steps.tax_id == null ? [] : tryton_tax_ids(input.customer.tax_id, steps.tax_id)"}
      alike: {result: "list_alike_terms(input.customer).map(one, [['name', 'ilike', one.name], ['addresses.postal_code', 'ilike', one.postal_code]])"}
      found:
        when: "!has(input.known_id)"
        call: find
        with:
          model: "'party.party'"
          domain: >-
            ['OR', ['identifiers.code', '=', input.reference]] + steps.tax_ids.map(id, ['identifiers.code_compact', '=', id])
            + tryton_like('contact_mechanisms.value', default(input.customer.email, null))
            + tryton_like('name', default(input.customer.company, false) ? input.customer.name : null) + steps.alike
          context: {active_test: "false"}
          fields: >-
            'name code active replaced_by tax_identifier identifiers.type identifiers.code identifiers.code_compact identifiers.active '
            + 'contact_mechanisms.value contact_mechanisms.active addresses.postal_code'
        result: "flatten(result.rows.map(party, tryton_candidates(party, steps.tax_ids)))"
    result: {customers: "has(input.known_id) ? [{'id': input.known_id, 'name': input.customer.name}] : steps.found"}

  save_customer:
    steps:
      tax_id: {result: tryton_compact_tax_id(input.customer)}
      address: {when: has(input.customer.address), call: prepare_address, with: {address: input.customer.address}}
      created:
        call: create
        with:
          model: "'party.party'"
          values:
            name: tryton_text(input.customer.name)
            addresses: "[['create', steps.address == null ? [] : [steps.address]]]"
            contact_mechanisms: >-
              [['create', default(input.customer.email, '').trim() == '' ? [] : [{'type': 'email', 'value': input.customer.email.trim()}]]]
            identifiers: >-
              [['create', (steps.tax_id == null ? [] : [{'type': tryton_is_eu_vat(steps.tax_id) ? 'eu_vat' : null, 'code': steps.tax_id}])
              + [{'code': input.reference}]]]
    result: {id: steps.created.id}

  # One search returns the invoices and credit notes that have the reference, and the booking's target.
  find_bookings:
    steps:
      invoices:
        when: "tryton_is_invoice(input) || has(input.apply)"
        call: find
        known: "(tryton_is_invoice(input) ? default(input.hint.is_new, false) : default(input.hint.balance, null) != null) ? {'rows': []} : null"
        with:
          model: "'account.invoice'"
          domain: tryton_booking_domain(input)
          fields: "(has(input.parts) ? tryton_credited_fields() : tryton_heading_fields()) + ' lines_to_pay.reconciliation'"
        result:
          own: "result.rows.filter(row, string(row.id) != default(input.target_id, ''))"
          target: "default(result.rows.filter(row, string(row.id) == default(input.target_id, ''))[0], null)"
      description: {result: "input.reference + (tryton_is_invoice(input) ? ' applied' : '')"}
      moves:
        when: "!tryton_is_invoice(input) || has(input.target_id) && size(steps.invoices.own) > 0"
        call: find
        known: "default(input.hint.balance, null) != null ? {'rows': []} : null"
        with: {model: "'account.move'", domain: tryton_move_domain(steps.description), order: "[['state', 'DESC'], ['id', 'ASC']]", fields: tryton_move_fields()}
        result:
          own: "result.rows.map(row, row.description == steps.description, tryton_move(row))"
          standing: "result.rows.exists(row, row.description != steps.description) ? {'standing': 'cancelled'} : {}"
      wanted: {result: "merge(input, {'context': {'invoice': default(steps.invoices.target, null)}})"}
      found:
        call: follow_merges
        with:
          customer_id?: input.customer_id
          bookings: >-
            tryton_is_invoice(input) ? steps.invoices.own.map(row, tryton_invoice_booking(row, steps.wanted, default(steps.moves.own[0], null)))
            : steps.moves.own.map(move, merge(tryton_move_booking(move, steps.wanted), steps.moves.standing))
      balance: {when: has(input.apply), result: "steps.invoices.target != null ? tryton_balance(steps.invoices.target) : default(input.hint.balance, null)"}
    result:
      bookings: steps.found.bookings
      target?: "steps.balance == null ? null : tryton_target(steps.balance, input)"
      context: {invoice?: steps.invoices.target}

  # Returns the `bookings`, with `customer_id` in place of a party that has replaced this customer, or was replaced by it.
  follow_merges:
    steps:
      same:
        when: "has(input.customer_id) && input.bookings.exists(one, default(one.customer_id, input.customer_id) != input.customer_id)"
        call: find
        with:
          model: "'party.party'"
          domain: "['OR', ['id', '=', int(input.customer_id)], ['replaced_by', '=', int(input.customer_id)]]"
          context: {active_test: "false"}
          fields: "'replaced_by'"
        result: "flatten(result.rows.map(row, [row.id, default(row.replaced_by, row.id)])).map(id, string(id))"
    result: {bookings: "input.bookings.map(one, default(one.customer_id, '') in default(steps.same, []) ? merge(one, {'customer_id': input.customer_id}) : one)"}

  # The invoice of a sale is made by the sale, which then knows that it is invoiced.
  save_sale:
    steps:
      order: {result: "input.kind == 'invoice' ? input.order : tryton_negate(input.order)"}
      lack: {result: "tryton_check_hooks('invoice_values', invoice_values(steps.order), steps.order)"}
      hooks: {expect: [{that: "steps.lack == ''", else: steps.lack}]}
      net: {result: "sum(steps.order.lines.map(line, line.net))"}
      is_part: {result: "default(input.is_part, false)"}
      period: {call: read_period, with: {date: input.date}}
      sale:
        when: has(input.sales_order_id)
        call: read_sale
        with:
          id: input.sales_order_id
          fields: >-
            'number to_invoice shipment_state untaxed_amount party invoice_party ' + tryton_address_fields('invoice_address.')
            + (steps.is_part ? ' line_lines.product line_lines.description' : '')
        expect:
          - that: "has(input.booking) || steps.is_part || tryton_is_set(result.to_invoice)"
            else: "'the sale ' + default(result.number, input.sales_order_id) + ' has nothing to invoice: confirm it or, if its invoice was cancelled, write one with the reference ' + input.reference"
      # A confirmed sale cannot be edited. If its order was, after goods have left, the invoice has lines of its own.
      is_alone:
        result: >-
          !has(input.sales_order_id) || steps.is_part || default(steps.sale.shipment_state, '') in ['partially shipped', 'sent', 'exception']
          && tryton_number(steps.sale.untaxed_amount) != steps.net.amount
      of_sale:
        unless: "has(input.booking) || steps.is_alone"
        call: press
        with: {model: "'sale.sale'", id: input.sales_order_id, button: "'manual_invoice'", fields: "'invoices.state'"}
        result: {id: "last(result.invoices.filter(invoice, invoice.state == 'draft')).id"}
      alone:
        when: "!has(input.booking) && steps.is_alone"
        call: draft_invoice
        with: {reference: input.reference, customer_id: input.customer_id, order: steps.order, sold?: steps.sale.line_lines}
      moved:
        when: "!steps.is_alone && tryton_has_moved(steps.sale, steps.order)"
        call: read
        with: {model: "'party.party'", id: steps.sale.party, fields: "'name ' + tryton_address_fields('addresses.')"}
      address: {when: "steps.moved != null", call: ensure_address, with: {party: steps.moved, address: "merge(steps.order.customer.address, {'name': null})"}}
      values:
        result: {reference: input.reference, description: tryton_text(steps.order.number), comment?: tryton_comment(steps.order), invoice_address?: steps.address.id}
      draft:
        call: complete_draft
        with:
          id: "coalesce(steps.of_sale, steps.alone, input.booking).id"
          date: input.date
          net: steps.net
          values: "merge(steps.values, invoice_values(steps.order))"
          expected: "tryton_list_rates(steps.order).map(one, {'key': one.name, 'tax': one.tax})"
          fill_taxes: "!has(steps.order.tax) && steps.is_alone"
      named: {call: follow_merges, with: {customer_id: input.customer_id, bookings: ["tryton_invoice_booking(steps.draft, input, null)"]}}
    result: "steps.named.bookings[0]"

  save_credit:
    steps:
      invoice: {result: input.context.invoice}
      sign: {result: "input.kind == 'invoice' ? 1 : -1"}
      groups: {result: tryton_groups(steps.invoice)}
      parts: {result: "input.parts.map(part, merge(part, {'groups': tryton_groups_for(part, steps.groups)}))"}
      taxed: {expect: [{that: "steps.parts.all(part, size(part.groups) > 0)", else: "'a part has a tax rate that the invoice does not have'"}]}
      period: {call: read_period, with: {date: input.date}}
      code: {result: "has(input.purpose) ? default(lookup('tryton', input.purpose + '_account', 'value'), '') : ''"}
      account:
        when: "steps.code != '' && !has(input.booking)"
        call: find
        with: {model: "'account.account'", domain: "tryton_account_domain([steps.code]) + [['type.revenue', '=', true]]", fields: "'id'"}
        expect: [{that: "size(result.rows) == 1", else: "'Tryton has no account ' + steps.code + ' of a type for revenue, which a credit note needs'"}]
        result: {account: "result.rows[0].id"}
      goods: {result: "default(input.goods, []) + default(input.price_cuts, [])"}
      credited:
        when: "!has(input.booking) && steps.sign < 0 && steps.groups.exists(group, size(index_by(group.lines, 'account')) > 1)"
        call: find
        with:
          model: "'account.invoice.line'"
          domain: "[['origin.invoice', '=', steps.invoice.id, 'account.invoice.line'], ['invoice.state', 'in', ['posted', 'paid']]]"
          fields: "'origin account amount'"
      created:
        when: "!has(input.booking)"
        call: create
        with:
          model: "'account.invoice'"
          values:
            type: "'out'"
            reference: input.reference
            party: steps.invoice.party.id
            party_tax_identifier: steps.invoice.party_tax_identifier
            invoice_address: steps.invoice.invoice_address
            account: steps.invoice.account
            journal: steps.invoice.journal
            currency: steps.invoice.currency.id
            lines: >-
              [['create', flatten(steps.parts.map(part,
              tryton_credit_part(part, part.groups[0], steps.invoice, input.reason, steps.goods, default(steps.credited.rows, []))))
              .map(line, merge(merge(line, default(steps.account, {})), steps.sign < 0 ? {} : {'quantity': -line.quantity, 'origin': null}))]]
      draft:
        call: complete_draft
        with:
          id: "coalesce(steps.created, input.booking).id"
          date: input.date
          net: "(input.total - input.tax) * steps.sign"
          values: {description: "(steps.sign < 0 ? 'Credit for ' : 'Debit for ') + steps.invoice.number"}
          expected: "steps.parts.map(part, {'key': part.groups[0].key, 'tax': part.tax.amount * steps.sign})"
    result: "tryton_invoice_booking(steps.draft, input, null)"

  save_debit:
    steps:
      saved: {call: save_credit, with: input}
    result: steps.saved

  save_money:
    steps:
      party: {when: "!has(input.target)", call: read, with: {model: "'party.party'", id: input.customer_id, fields: "'account_receivable'"}}
      defaults: {when: "steps.party != null && steps.party.account_receivable == null", call: read_defaults}
      received: {result: "input.kind == 'refund' ? -input.total.amount : input.total.amount"}
      move:
        call: create_move
        with:
          reference: input.reference
          date: input.date
          currency: input.total.currency
          origin?: "'account.invoice,' + input.target_id"
          lines:
            - {account: "tryton_account(input.account, input)", amount: steps.received, text?: input.text}
            - account: "coalesce(input.target.hint.account, steps.party.account_receivable, steps.defaults.default_account_receivable)"
              party: "coalesce(input.target.hint.party, steps.party.id)"
              amount: -steps.received
              text: "default(input.target.number, 'On account')"
    result: "tryton_move_booking(steps.move, input)"

  # The `hint` of an entry has its `journal`, its `lines` and perhaps its `origin`. Its total is the sum of the debits.
  save_entry:
    steps:
      payout:
        when: "input.kind == 'payout'"
        result: {lines: "list_payout_debits(input).map(one, {'account': tryton_account(one.use, input), 'amount': one.debit})"}
      move:
        when: "!has(input.booking)"
        call: create_move
        with: "merge(coalesce(steps.payout, input.hint), {'reference': input.reference, 'date': input.date, 'currency': input.total.currency})"
    result: "steps.move == null ? input.booking : tryton_move_booking(steps.move, input)"

  post_booking:
    steps:
      button:
        result:
          model: "tryton_is_invoice(input) ? 'account.invoice' : 'account.move'"
          id: input.booking.id
          button: "'post'"
          fields: "tryton_is_invoice(input) ? tryton_invoice_fields() : tryton_move_fields()"
      first: {call: press, with: "merge(steps.button, tryton_is_invoice(input) ? {'may_refuse': true} : {})"}
      # Tryton warns of a product with other taxes than its usual ones, such as an export. The order decides, so that one warning is
      # confirmed for this invoice (Warning_.format gives its name). Any other objection comes again.
      confirmed:
        when: has(steps.first.refusal)
        call: rpc
        with: {method: "'model.res.user.warning.skip'", arguments: "[md5('account.invoice,' + input.booking.id) + '.invoice_taxes']"}
      second: {unless: "!has(steps.first.refusal)", call: press, with: steps.button}
      posted: {result: "default(steps.second, steps.first)"}
      booking: {result: "tryton_is_invoice(input) ? tryton_posted_booking(steps.posted, input) : tryton_move_booking(tryton_move(steps.posted), input)"}
      named: {call: follow_merges, with: {customer_id?: input.customer_id, bookings: [steps.booking]}}
    result: "steps.named.bookings[0]"

  # Tryton cannot set a part of one document against another, so a credit note is applied by a move on the customer's account that pays both.
  apply_booking:
    steps:
      created:
        when: "!has(input.booking.hint.move)"
        call: create_move
        with:
          reference: "input.reference + ' applied'"
          journal: input.context.invoice.journal
          date: input.date
          currency: input.total.currency
          origin: "'account.invoice,' + input.booking.id"
          lines: >-
            [[input.booking.number, input.apply.amount], [input.target.number, -input.apply.amount]].map(side,
            {'account': input.target.hint.account, 'party': input.target.hint.party, 'text': side[0], 'amount': side[1]})
      move: {result: "coalesce(steps.created, input.booking.hint.move)"}
      posted: {unless: "steps.move.state == 'posted'", call: press, with: {model: "'account.move'", id: steps.move.id, button: "'post'"}}
      paying: {result: "tryton_paying_lines(steps.move, input.kind)"}
      target: {call: settle, with: {id: input.target_id, lines: steps.paying}}
      note: {when: "input.kind == 'credit_note'", call: settle, with: {id: input.booking.id, lines: "tryton_paying_lines(steps.move, 'refund')"}}
    result: {applied: "abs(tryton_sum(steps.paying, steps.move))"}

  show_invoice:
    steps:
      found:
        call: find
        with:
          model: "'account.invoice'"
          domain: "['OR', ['id', '=', int(input.id)], [['origin_invoices', 'in', [int(input.id)]], ['state', 'in', ['posted', 'paid']]]]"
          fields: tryton_invoice_fields()
        expect:
          - that: "result.rows.exists(row, row.id == int(input.id) && row.number != null)"
            else: "'Tryton has no posted invoice with the id ' + input.id"
        result: "tryton_invoice(result.rows.filter(row, row.id == int(input.id))[0], result.rows.filter(row, row.id != int(input.id)))"
      written_off:
        when: "!steps.found.cancelled && steps.found.open < default(input.expected, steps.found.total)"
        call: read
        with: {model: "'account.invoice'", id: input.id, fields: tryton_settling_fields()}
        result: "tryton_written_off(result, steps.found)"
    result: "default(steps.written_off, 0) == 0 ? steps.found : merge(steps.found, {'written_off': steps.written_off})"
