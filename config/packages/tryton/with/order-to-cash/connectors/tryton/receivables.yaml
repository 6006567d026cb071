# Customers, invoices and payments. An invoice has the reference as "Reference" and the order's number as "Description", a ledger move
# has the reference as "Description", and a customer has it as an identifier.
#
# A hint says that Tryton had nothing of the order (`is_new`), or has the `balance` of its new invoice.

extends: tryton

operations:
  # Returns the customers that fit best. An archived one counts if no active one fits as well, and stays archived. A replaced one stands for
  # its successor.
  match_customer:
    steps:
      tax_id: {result: tryton_compact_tax_id(input.customer)}
      # A company's email address is only that of a contact, so its name counts instead, or for a firm that a buyer names, first.
      name: {result: "default(input.customer.company, false) ? or_null(default(tryton_text(input.customer.name), '').lower()) : null"}
      email: {result: "default(input.customer.company, false) && has(input.customer.id) ? null : or_null(default(input.customer.email, '').lower())"}
      found:
        call: find
        with:
          model: "'party.party'"
          domain: >-
            ['OR', ['identifiers.code', '=', input.reference]] + (steps.tax_id == null ? [] : [['identifiers.code_compact',
            'in', tryton_tax_ids(input.customer.tax_id, steps.tax_id)]]) + tryton_like('contact_mechanisms.value', steps.email)
            + tryton_like('name', steps.name)
          context: {active_test: "false"}
          fields: >-
            'name code active replaced_by identifiers.type identifiers.code identifiers.code_compact identifiers.active '
            + 'contact_mechanisms.value contact_mechanisms.active addresses.postal_code'
      parties: {result: steps.found.rows}
      # A customer of that name who is in another place is another firm, if a buyer names it or it was created for another account.
      namesakes:
        result: >-
          steps.parties.map(party, (!has(input.customer.id) || party.identifiers.exists(one, one.type == null && one.code.matches('^[0-9a-f]{16}$')))
          && !default(party.addresses, []).exists(one, default(one.postal_code, '') == default(input.customer.address.postal_code, '')), party.id)
      # One that was created for another buyer, under another name, only shares the email address: an employee and their firm.
      others:
        result: >-
          steps.parties.map(party, party.identifiers.exists(one, one.type == null && one.code.matches('^[0-9a-f]{16}$'))
          && default(party.name, '').lower() != default(tryton_text(input.customer.name), '').lower(), party.id)
      by_rule:
        result:
          - "steps.parties.map(party, [party, party.identifiers.filter(one, one.type == null && one.code == input.reference)])"
          - >-
            steps.tax_id == null ? []
            : steps.parties.map(party, [party, party.identifiers.filter(one, one.code_compact in tryton_tax_ids(input.customer.tax_id, steps.tax_id))])
          - "steps.parties.map(party, [party, default(party.name, '').lower() == steps.name && !(party.id in steps.namesakes) ? [party] : []])"
          - "steps.parties.map(party, [party, party.contact_mechanisms.filter(one, one.value.lower() == steps.email && !(party.id in steps.others))])"
    result:
      best: "(steps.by_rule.map(pairs, tryton_best(pairs)).filter(ids, size(ids) > 0) + [[]])[0]"
      rows: steps.parties

  ensure_customer:
    steps:
      tax_id: {result: tryton_compact_tax_id(input.customer)}
      found: {when: "!has(input.known_id)", call: match_customer, with: input}
      best: {result: "has(input.known_id) ? [int(input.known_id)] : steps.found.best"}
      unique:
        expect:
          - that: "size(steps.best) <= 1"
            else: >-
              'several customers fit equally well: '
              + steps.found.rows.filter(party, party.id in steps.best).map(party, default(party.name, '') + ' (' + party.code + ')').join(', ')
              + '. Merge them in Tryton, or give one the identifier ' + input.reference
      address:
        when: "size(steps.best) == 0 && has(input.customer.address)"
        call: prepare_address
        with: {address: input.customer.address}
      created:
        unless: "size(steps.best) > 0"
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
    result: {id: "steps.created == null ? steps.best[0] : steps.created.id"}

  # The invoice of a sale is made by the sale, which then knows that it is invoiced. One that a person has made of it is taken over.
  issue_invoice:
    steps:
      hooks: {expect: [{that: "tryton_check_invoice_hooks(input.order) == ''", else: "tryton_check_invoice_hooks(input.order)"}]}
      net: {result: "sum(input.order.lines.map(line, line.net))"}
      is_part: {result: "default(input.is_part, false) && has(input.sales_order_id)"}
      found:
        call: find
        known: "default(input.hint.is_new, false) ? {'rows': []} : null"
        with:
          model: "'account.invoice'"
          domain: >-
            has(input.sales_order_id) && !steps.is_part
            ? ['OR', tryton_invoice_domain(input.reference), [['sales', 'in', [int(input.sales_order_id)]], tryton_is_live()]]
            : tryton_invoice_domain(input.reference)
          fields: "'state number currency.code untaxed_amount tax_amount party.name sales.id'"
        expect:
          - that: "size(result.rows.filter(row, row.number != null)) <= 1"
            else: "'Tryton has several invoices for this order: ' + result.rows.filter(row, row.number != null).map(row, row.number).join(', ')"
        result: {rows: result.rows, posted: "result.rows.filter(row, row.number != null)", ids: "result.rows.map(row, row.id)"}
      ours:
        each: steps.found.rows
        when: "item.party.id != int(input.customer_id) && !default(item.sales, []).exists(sale, string(sale.id) == default(input.sales_order_id, ''))"
        call: confirm_customer
        with: {kind: "'invoice'", reference: input.reference, party: item.party.id, customer_id: input.customer_id}
      period: {when: "size(steps.found.posted) == 0", call: confirm_period, with: {date: input.date}}
      sale:
        when: "size(steps.found.ids) == 0 && has(input.sales_order_id)"
        call: read_sale
        with: {id: input.sales_order_id, fields: "'number to_invoice shipment_state untaxed_amount' + (steps.is_part ? ' line_lines.product line_lines.description' : '')"}
        expect:
          - that: "steps.is_part || tryton_is_set(result.to_invoice)"
            else: "'the sale ' + default(result.number, input.sales_order_id) + ' has nothing to invoice: it is not confirmed, or its invoice was cancelled'"
      # A confirmed sale cannot be edited. If its order was, after goods have left, the invoice has lines of its own.
      is_alone:
        result: >-
          !has(input.sales_order_id) || steps.is_part || default(steps.sale.shipment_state, '') in ['partially shipped', 'sent', 'exception']
          && tryton_number(steps.sale.untaxed_amount) != steps.net.amount
      of_sale:
        unless: "steps.sale == null || steps.is_alone"
        call: press
        with: {model: "'sale.sale'", id: input.sales_order_id, button: "'manual_invoice'", fields: "'invoices.state'"}
        result: {id: "last(result.invoices.filter(invoice, invoice.state == 'draft')).id"}
      alone:
        when: "size(steps.found.ids) == 0 && steps.is_alone"
        call: draft_invoice
        with: {reference: input.reference, customer_id: input.customer_id, order: input.order, sold?: steps.sale.line_lines}
      values:
        result:
          reference: input.reference
          description: tryton_text(input.order.number)
          comment?: tryton_comment(input.order)
      posted:
        when: "size(steps.found.posted) == 0"
        call: post_invoice
        with:
          id: "size(steps.found.ids) > 0 ? steps.found.ids[0] : default(steps.of_sale, steps.alone).id"
          date: input.date
          values: "merge(steps.values, invoice_values(input.order))"
          net: steps.net
          tax?: input.order.tax
          expected: tryton_order_taxes(input.order)
          fill_taxes: "!has(input.order.tax) && steps.is_alone"
      same:
        each: steps.found.posted
        expect:
          - that: "tryton_mismatch(item, steps.net, default(input.order.tax, null)) == null"
            else: "item.number + ': ' + tryton_mismatch(item, steps.net, default(input.order.tax, null))"
      known: {when: "steps.posted == null", call: read_invoice, with: {id: "string(steps.found.posted[0].id)"}}
      hint:
        when: "steps.posted != null"
        result:
          balance:
            id: steps.posted.id
            number: steps.posted.number
            account: steps.posted.account
            party: steps.posted.party.id
            open: tryton_number(steps.posted.amount_to_pay)
    result: "steps.posted == null ? steps.known : merge(tryton_invoice(steps.posted, []), {'hint': steps.hint})"

  # It is an invoice with negative quantities. A product gets a negative price instead, since nothing is returned.
  issue_credit_note:
    steps:
      note:
        call: issue_invoice
        with:
          reference: input.reference
          customer_id: input.customer_id
          date: input.date
          order: >-
            merge(input.order, {'total': -input.order.total, 'tax': -input.order.tax,
            'lines': input.order.lines.map(line, merge(merge(line, {'net': -line.net, 'tax': -line.tax}),
            has(line.sku) ? {'unit_price': -line.unit_price} : {'quantity': -line.quantity}))})
        expect: [{that: "!result.cancelled && result.total == -input.order.total", else: "result.number + ' is cancelled, or is not of ' + input.order.total"}]
    result: {id: steps.note.id, number: steps.note.number, total: -steps.note.total, tax: -steps.note.tax}

  # The limit is a field of the module account_credit_limit, which was not run.
  read_credit:
    steps:
      field:
        call: find
        cache: 10m
        with: {model: "'ir.model.field'", domain: "[['model', '=', 'party.party'], ['name', '=', 'credit_limit_amount']]", fields: "'name'"}
      party:
        call: read
        with: {model: "'party.party'", id: input.customer_id, fields: "(['receivable', 'currency.code'] + steps.field.rows.map(row, row.name)).join(' ')"}
    result:
      owed: "tryton_money(steps.party.receivable, steps.party.currency.code)"
      limit: "default(steps.party.credit_limit_amount, null) == null ? null : tryton_money(steps.party.credit_limit_amount, steps.party.currency.code)"

  read_invoice:
    steps:
      found:
        call: find
        with:
          model: "'account.invoice'"
          domain: "['OR', ['id', '=', int(input.id)], [['origin_invoices', 'in', [int(input.id)]], ['state', 'in', ['posted', 'paid']]]]"
          fields: "tryton_invoice_fields() + ' reference'"
        expect:
          - that: "result.rows.exists(row, row.id == int(input.id) && row.number != null)"
            else: "'Tryton has no posted invoice with the id ' + input.id"
      notes: {result: "steps.found.rows.filter(row, row.id != int(input.id))"}
      plain: {result: "tryton_invoice(steps.found.rows.filter(row, row.id == int(input.id))[0], steps.notes)"}
      written_off:
        when: "!steps.plain.cancelled && steps.plain.open < default(input.expected, steps.plain.total)"
        call: read
        with: {model: "'account.invoice'", id: input.id, fields: tryton_settling_fields()}
        result: "tryton_written_off(result, steps.plain)"
      invoice: {result: "default(steps.written_off, 0) == 0 ? steps.plain : merge(steps.plain, {'written_off': steps.written_off})"}
      paid:
        when: "has(input.amount) && input.amount.amount > steps.invoice.open.amount"
        call: find
        with:
          model: "'account.move.line'"
          domain: "[['move.description', '=', input.reference], ['move.state', '=', 'posted'], ['invoice_payment', '=', int(input.id)]]"
          fields: "'debit credit currency.code amount_second_currency second_currency.code'"
      booked:
        result: >-
          default(steps.paid.rows, []).map(line, -tryton_line_amount(line)) + steps.notes.map(row,
          has(input.reference) && row.reference == input.reference, -tryton_money(row.total_amount, row.currency.code))
      applied:
        when: "has(input.reference) && steps.notes.exists(row, row.reference == input.reference)"
        call: find
        with:
          model: "'account.move.line'"
          domain: "[['move.description', '=', input.reference + ' applied'], ['move.state', '=', 'posted'], ['invoice_payment', '=', int(input.id)]]"
          fields: "'debit credit currency.code amount_second_currency second_currency.code'"
        result: "steps.invoice.open * 0 - sum(result.rows.map(line, tryton_line_amount(line)))"
    result: "size(steps.booked) == 0 ? steps.invoice : merge(steps.invoice, {'booked': sum(steps.booked), 'applied': steps.applied})"

  # A clerk may have written the order's number as "Reference" or as "Description".
  find_documents:
    steps:
      buyer: {when: has(input.buyer), call: match_customer, with: input.buyer}
      named:
        result: >-
          [['company', '=', tryton_company()], ['OR', ['reference', 'in', [input.reference] + spell_number(input.number)],
           ['reference', 'like', input.reference + '/%'], ['description', 'in', spell_number(input.number)]]]
      fields: {result: "'number reference description state party.replaced_by currency.code untaxed_amount total_amount '"}
      invoices:
        call: find
        with: {model: "'account.invoice'", domain: "steps.named + [['type', '=', 'out']]", fields: "steps.fields + 'invoice_date'"}
      sales:
        when: input.sales_orders
        call: find
        with: {model: "'sale.sale'", domain: steps.named, fields: "steps.fields + 'sale_date invoice_state shipment_state'"}
      booked:
        result: >-
          default(steps.sales.rows, []).filter(row, row.sale_date != null && (!(row.state in ['draft', 'quotation']) || tryton_is_own(row, input.reference)))
          + steps.invoices.rows.filter(row, row.number != null && tryton_number(row.total_amount) >= 0 && row.invoice_date != null)
    result:
      customer_id?: "size(steps.buyer.best) == 1 ? string(steps.buyer.best[0]) : null"
      hint: {is_new: "size(default(steps.sales.rows, []) + steps.invoices.rows) == 0"}
      documents: >-
        steps.booked.filter(row, tryton_is_own(row, input.reference)
        || !is_other_source(default(row.reference, ''), input.reference, input.number)
        && spell_number(input.number).exists(number, number in [row.reference, row.description])).map(row, tryton_found(row))

  find_invoices:
    steps:
      found:
        call: search_read
        with:
          model: "'account.invoice'"
          domain: "tryton_posted_domain() + [['number', 'in', input.numbers]]"
          fields: "'number party.name currency.code amount_to_pay'"
    result: {invoices: "steps.found.rows.map(row, tryton_match(merge(row, {'party': row['party.'], 'currency': row['currency.']})))"}

  # Tryton cannot search by the open amount. Of the invoices that are paid in part, the newest 200 are looked at.
  suggest_invoices:
    steps:
      found:
        each: >-
          [['OR', ['total_amount_cache', '=', tryton_decimal(input.amount.amount)]] + default(input.endings, []).map(end, ['number', 'like', '%' + end]),
          [['total_amount_cache', '>', tryton_decimal(input.amount.amount)], ['payment_lines', '!=', null]]]
        call: find
        with:
          model: "'account.invoice'"
          domain: "tryton_posted_domain() + [['state', '=', 'posted'], ['currency.code', '=', input.amount.currency], item]"
          order: "[['id', 'DESC']]"
          limit: "200"
          fields: "'number party.name currency.code amount_to_pay'"
        result: "result.rows.map(row, tryton_match(row)).filter(match, match.open == input.amount || default(input.endings, []).exists(end, match.number.endsWith(end)))"
    result: {invoices: "distinct(flatten(steps.found)).transformList(i, match, i < 200, match)"}

  # A payment, also of a part, writes the invoice; a credit note stands for the invoices that it credits.
  list_changed_invoices:
    steps:
      since: {result: "default(input.cursor.after.at, string(timestamp(input.cursor.since))).replace('Z', '')"}
      found:
        call: find
        with:
          model: "'account.invoice'"
          domain: >-
            [['type', '=', 'out'], ['company', '=', tryton_company()], ['number', '!=', null], ['write_date', '>=', steps.since],
             ['OR', ['write_date', '>', steps.since], ['id', '>', default(input.cursor.after.id, 0)]]]
          order: "[['write_date', 'ASC'], ['id', 'ASC']]"
          limit: "200"
          fields: "'number state write_date total_amount'"
        result: {rows: result.rows, credit_notes: "result.rows.filter(row, tryton_number(row.total_amount) < 0).map(row, row.id)"}
      credits:
        when: "size(steps.found.credit_notes) > 0"
        call: find
        with: {model: "'account.invoice'", domain: "[['id', 'in', steps.found.credit_notes]]", fields: "'write_date origin_invoices.number'"}
    result:
      changes: >-
        steps.found.rows.filter(row, tryton_number(row.total_amount) >= 0).map(row, merge(tryton_change(row, row), {'paid': row.state == 'paid'}))
        + flatten(default(steps.credits.rows, []).map(note, note.origin_invoices.filter(one, one.number != null).map(one, tryton_change(one, note))))
      more: size(steps.found.rows) == 200
      next?: "size(steps.found.rows) == 200 ? {'at': tryton_to_time(last(steps.found.rows).write_date), 'id': last(steps.found.rows).id} : null"

  # Money beyond what is open of the invoice stays on the customer's account.
  book_payment:
    steps:
      invoice:
        when: has(input.invoice_id)
        call: read_balance
        known: "default(input.hint.balance, null)"
        with: {id: input.invoice_id, currency: input.amount.currency}
      party: {when: "steps.invoice == null", call: read, with: {model: "'party.party'", id: input.customer_id, fields: "'account_receivable'"}}
      defaults:
        when: "steps.party != null && steps.party.account_receivable == null"
        call: read
        with: {model: "'account.configuration'", id: "1", fields: "'default_account_receivable'"}
      owed:
        result:
          account: "coalesce(steps.invoice.account, steps.party.account_receivable, steps.defaults.default_account_receivable)"
          party: "coalesce(steps.invoice.party, steps.party.id)"
      applied: {result: "steps.invoice == null ? 0 : math.greatest(0, math.least(steps.invoice.open, input.amount.amount))"}
      move:
        call: book_move
        with:
          reference: input.reference
          journal: "lookup('tryton', 'journal', 'value')"
          date: input.date
          currency: input.amount.currency
          origin?: "'account.invoice,' + input.invoice_id"
          hint: {is_new: "default(input.hint.balance, null) != null"}
          obstacle: "input.amount < 0 && has(input.invoice_id) ? 'Tryton takes no negative payment for an invoice' : ''"
          lines: >-
            [{'account': tryton_account(input.account, input.amount.currency, default(input.provider, null)), 'amount': input.amount.amount,
            'text': default(input.text, null)}] + tryton_settling_lines(steps.owed, input.amount.amount, steps.applied, default(steps.invoice.number, null))
      settled:
        when: "steps.invoice != null"
        call: settle
        with: {id: input.invoice_id, lines: "tryton_lines_for(steps.move, steps.invoice, -1)"}
    result: {id: steps.move.id}

  # Posts the opposite move. An invoice that is paid in full is unreconciled first, which needs the group Accounting Administration.
  # The two moves cancel out on the customer's account, where they stay open until somebody runs Reconcile Accounts.
  reverse_payment:
    steps:
      invoice: {call: read, with: {model: "'account.invoice'", id: input.invoice_id, fields: tryton_balance_fields()}}
      move:
        call: find
        with:
          model: "'account.move'"
          domain: "[['description', '=', input.reference], ['company', '=', tryton_company()], ['state', '=', 'posted']]"
          fields: "tryton_move_fields() + ' journal period.state'"
        expect:
          - that: "size(result.rows) == 1 && result.rows[0].lines.exists(line, tryton_line_amount(line) == input.amount)"
            else: "'Tryton does not have exactly one move ' + input.reference + ' of ' + input.amount"
          - {that: "result.rows[0].period.state == 'open'", else: "'the period of the move ' + input.reference + ' is closed'"}
        result: result.rows[0]
      paying: {result: "steps.move.lines.filter(line, line.invoice_payment == steps.invoice.id)"}
      reconciled: {result: "steps.move.lines.filter(line, line.reconciliation != null)"}
      possible:
        expect:
          - that: "steps.reconciled.all(line, steps.invoice.lines_to_pay.exists(owed, owed.reconciliation == line.reconciliation))"
            else: "'somebody has reconciled the move ' + input.reference + ' with something else in Tryton'"
          - that: "steps.reconciled.all(line, line.second_currency == null)"
            else: "'the invoice is settled in a foreign currency, so an exchange difference may have to be reversed too'"
      unreconciled:
        unless: "size(steps.reconciled) == 0"
        call: rpc
        with: {method: "'model.account.move.reconciliation.delete'", arguments: "[distinct(steps.reconciled.map(line, line.reconciliation))]"}
      opposite:
        call: book_move
        with:
          reference: "input.reference + '-reversed'"
          journal: steps.move.journal
          date: input.date
          currency: input.amount.currency
          obstacle: "size(steps.paying) == 0 ? 'somebody has taken the move ' + input.reference + ' off the invoice in Tryton' : ''"
          lines: "steps.move.lines.map(line, {'account': line.account, 'party': line.party, 'amount': -tryton_line_amount(line).amount, 'text': 'Reversal'})"
      unlinked:
        when: "size(steps.paying) > 0"
        call: write
        with: {model: "'account.invoice'", id: input.invoice_id, values: {payment_lines: "[['remove', steps.paying.map(line, line.id)]]"}}
    result: {id: steps.opposite.id}

  # Tryton cannot set a part of one document against another, so a move of `apply` on the customer's account pays both.
  credit_invoice:
    steps:
      invoice:
        call: read
        with: {model: "'account.invoice'", id: input.invoice_id, fields: tryton_credited_fields()}
        expect:
          - that: "result.currency.code == input.total.currency"
            else: "'the invoice is in ' + result.currency.code + ', not in ' + input.total.currency"
      groups: {result: tryton_groups(steps.invoice)}
      parts: {result: "input.parts.map(part, merge(part, {'groups': tryton_groups_for(part, steps.groups)}))"}
      net: {result: "-sum(input.parts.map(part, part.net))"}
      tax: {result: "-sum(input.parts.map(part, part.tax))"}
      found:
        call: find
        with:
          model: "'account.invoice'"
          domain: "tryton_invoice_domain(input.reference) + [['id', '!=', steps.invoice.id]]"
          order: "[['number', 'ASC NULLS LAST'], ['id', 'ASC']]"
          fields: tryton_credit_note_fields()
        expect:
          - {that: "input.total > 0 && steps.net + steps.tax == -input.total", else: "'the parts do not add up to ' + input.total"}
          - {that: "input.apply >= 0 && input.apply <= input.total", else: "input.apply + ' cannot be applied of ' + input.total"}
          - {that: "steps.parts.all(part, size(part.groups) > 0)", else: "'a part has a tax rate that the invoice does not have'"}
      ours:
        each: steps.found.rows
        when: "item.party.id != int(steps.invoice.party.id)"
        call: confirm_customer
        with: {kind: "'credit note'", reference: input.reference, party: item.party.id, customer_id: steps.invoice.party.id}
      obstacle:
        result: >-
          input.apply.amount <= tryton_number(steps.invoice.amount_to_pay) ? ''
          : 'only ' + tryton_money(steps.invoice.amount_to_pay, input.total.currency) + ' of ' + steps.invoice.number + ' are open, not ' + input.apply
      known: {result: "steps.found.rows.filter(row, row.number != null)"}
      possible: {expect: [{that: "size(steps.known) > 0 || steps.obstacle == ''", else: steps.obstacle}]}
      period: {when: "size(steps.known) == 0", call: confirm_period, with: {date: input.date}}
      code: {result: "has(input.purpose) ? default(lookup('tryton', input.purpose + '_account', 'value'), '') : ''"}
      account:
        when: "steps.code != '' && size(steps.found.rows) == 0"
        call: find
        with: {model: "'account.account'", domain: "tryton_account_domain([steps.code]) + [['type.revenue', '=', true]]", fields: "'id'"}
        expect: [{that: "size(result.rows) == 1", else: "'Tryton has no account ' + steps.code + ' of a type for revenue, which a credit note needs'"}]
        result: {account: "result.rows[0].id"}
      created:
        unless: "size(steps.found.rows) > 0"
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
              tryton_credit_part(part, part.groups[0], steps.invoice, input.reason, default(input.goods, []))))
              .map(line, merge(line, default(steps.account, {})))]]
      posted:
        when: "size(steps.known) == 0"
        call: post_invoice
        with:
          id: "steps.created == null ? steps.found.rows[0].id : steps.created.id"
          date: input.date
          values: {description: "'Credit for ' + steps.invoice.number"}
          net: steps.net
          tax: steps.tax
          expected: >-
            distinct(steps.parts.map(part, part.groups[0].key))
            .map(key, {'key': key, 'tax': -sum(steps.parts.map(part, part.groups[0].key == key, part.tax.amount))})
      note: {result: "steps.posted == null ? steps.known[0] : steps.posted"}
      same:
        expect:
          - {that: "steps.note.state != 'cancelled'", else: "'the credit note ' + steps.note.number + ' was cancelled in Tryton'"}
          - that: "tryton_mismatch(steps.note, steps.net, steps.tax) == null"
            else: "steps.note.number + ': ' + tryton_mismatch(steps.note, steps.net, steps.tax)"
      move:
        when: "input.apply > 0"
        call: book_move
        with:
          reference: "input.reference + ' applied'"
          journal: steps.invoice.journal
          date: input.date
          currency: input.total.currency
          origin: "'account.invoice,' + string(steps.note.id)"
          obstacle: steps.obstacle
          lines: >-
            [[steps.note.number, input.apply.amount], [steps.invoice.number, -input.apply.amount]].map(side,
            {'account': steps.invoice.account, 'party': steps.invoice.party.id, 'text': side[0], 'amount': side[1]})
      settled:
        each: "steps.move == null ? [] : [[steps.invoice, -1], [merge(steps.note, {'account': steps.invoice.account}), 1]]"
        call: settle
        with: {id: "item[0].id", lines: "tryton_lines_for(steps.move, item[0], item[1])"}
    result:
      id: steps.note.id
      number: steps.note.number
      total: "-tryton_money(steps.note.total_amount, input.total.currency)"
      tax: "-tryton_money(steps.note.tax_amount, input.total.currency)"

  book_refund:
    steps:
      note: {call: read_balance, with: {id: input.credit_note_id, currency: input.amount.currency}}
      move:
        call: book_move
        with:
          reference: input.reference
          journal: "lookup('tryton', 'journal', 'value')"
          date: input.date
          currency: input.amount.currency
          origin: "'account.invoice,' + input.credit_note_id"
          obstacle: >-
            input.amount > 0 && input.amount.amount <= -steps.note.open ? ''
            : money(-steps.note.open, input.amount.currency) + ' of ' + steps.note.number + ' are open, so ' + input.amount + ' cannot be refunded'
          lines: >-
            [{'account': tryton_account(input.account, input.amount.currency, default(input.provider, null)), 'amount': -input.amount.amount},
             {'account': steps.note.account, 'party': steps.note.party, 'amount': input.amount.amount, 'text': steps.note.number}]
      settled: {call: settle, with: {id: input.credit_note_id, lines: "tryton_lines_for(steps.move, steps.note, 1)"}}
    result: {id: steps.move.id}

  book_payout:
    steps:
      move:
        call: book_move
        with:
          reference: input.reference
          journal: "lookup('tryton', 'journal', 'value')"
          date: input.date
          currency: input.amount.currency
          lines: >-
            [['bank', input.amount], ['fees', input.fees], ['clearing', -(input.amount + input.fees)]].map(side,
            {'account': tryton_account(side[0], input.amount.currency, default(input.provider, null)), 'amount': side[1].amount})
    result: {id: steps.move.id}

  # The link becomes a note of the invoice. It is not on the printed invoice, which Tryton stores when it posts.
  add_pay_link:
    steps:
      note: {result: {resource: "'account.invoice,' + input.invoice_id", message: "'Pay online: ' + input.url"}}
      found:
        call: find
        with: {model: "'ir.note'", domain: "[['resource', '=', steps.note.resource], ['message', '=', steps.note.message]]", fields: "'id'"}
      created: {unless: "size(steps.found.rows) > 0", call: create, with: {model: "'ir.note'", values: steps.note}}
    result: {}
