# The searches, the poll and the other operations of `receivables` that the bookkeeper leaves to the ERP.

extends: odoo

operations:
  # A limit of 0 is none (`_build_credit_warning_message` in account_move.py). The sale module's own count of uninvoiced orders is not used.
  read_credit:
    steps:
      currency:
        call: search
        cache: 10m
        with: {model: "'res.company'", domain: "company_id() == 0 ? [] : [['id', '=', company_id()]]", fields: "['currency_id']"}
        result: "result.rows[0].currency_id[1]"
      customer:
        call: search
        with: {model: "'res.partner'", domain: "[['id', '=', int(input.customer_id)], ['active', 'in', [true, false]]]", fields: "['credit', 'credit_limit']"}
        expect: [{that: "size(result.rows) == 1", else: "'Odoo no longer has the contact ' + input.customer_id"}]
        result: "result.rows[0]"
    result:
      owed: "odoo_money(steps.customer.credit, steps.currency)"
      limit: "steps.customer.credit_limit > 0 ? odoo_money(steps.customer.credit_limit, steps.currency) : null"

  # A clerk may have written the order's number as the customer's reference, or as the source document.
  find_documents:
    steps:
      company: {when: odoo_relies_on_user(), call: confirm_company}
      buyer: {when: has(input.buyer), call: match_customer, with: input.buyer}
      fields: {result: "['name', 'state', 'amount_untaxed', 'amount_total', 'currency_id']"}
      invoices:
        call: search
        with:
          model: "'account.move'"
          domain: "[['move_type', '=', 'out_invoice']] + odoo_naming('invoice_origin', 'ref', input.reference, input.number)"
          fields: "steps.fields + ['invoice_origin', 'commercial_partner_id', 'invoice_date', 'posted_before']"
      sales:
        when: input.sales_orders
        call: search
        with:
          model: "'sale.order'"
          domain: "odoo_naming('origin', 'client_order_ref', input.reference, input.number)"
          fields: "steps.fields + ['origin', 'partner_id', 'date_order']"
        result: "result.rows.filter(row, !(row.state in ['draft', 'sent']) || is_own_reference(default(or_null(row.origin), ''), input.reference))"
    result:
      documents: >-
        (default(steps.sales, []) + steps.invoices.rows.filter(row, row.posted_before)).map(row, odoo_found(row))
        .filter(one, !is_other_source(one.reference, input.reference, input.number))
      customer_id?: steps.buyer.id
      hint: {is_new: "size(default(steps.sales, []) + steps.invoices.rows) == 0", customer?: steps.buyer.hint}

  find_invoices:
    steps:
      found: {when: size(input.numbers) > 0, call: search_invoices, with: {domain: "[['name', 'in', input.numbers]]"}}
    result: {invoices: "default(steps.found.invoices, [])"}

  suggest_invoices:
    steps:
      found:
        call: search_invoices
        with:
          domain: >-
            [['currency_id.name', '=', input.amount.currency], ['amount_residual', '>', 0]]
            + flatten(default(input.endings, []).map(end, ['|', ['name', '=like', '%' + end]]))
            + ['&', ['amount_residual', '>', input.amount.amount - 0.0001], ['amount_residual', '<', input.amount.amount + 0.0001]]
          limit: 200
    result: steps.found

  search_invoices:
    steps:
      company: {when: odoo_relies_on_user(), call: confirm_company}
      found:
        call: search
        with:
          model: "'account.move'"
          domain: "[['move_type', '=', 'out_invoice'], ['state', '=', 'posted']] + input.domain"
          fields: "['name', 'commercial_partner_id', 'amount_residual', 'currency_id']"
          limit?: input.limit
    result: {invoices: "steps.found.rows.map(row, odoo_match(row))"}

  # Odoo stamps a change with the time at which its transaction began, and hides the fraction of the second. So pages go by id.
  # A credit note counts as a change of its invoice.
  list_changed_invoices:
    steps:
      company: {when: odoo_relies_on_user(), call: confirm_company}
      found:
        call: search
        with:
          model: "'account.move'"
          domain: >-
            odoo_changed_since(input.cursor) + [['posted_before', '=', true],
             '|', '&', ['move_type', '=', 'out_invoice'], ['state', '!=', 'draft'],
             '&', ['move_type', '=', 'out_refund'], ['reversed_entry_id.move_type', '=', 'out_invoice']]
          fields: "['name', 'move_type', 'state', 'write_date', 'amount_residual', 'reversed_entry_id']"
          limit: 500
      credited_ids: {result: "steps.found.rows.filter(row, row.move_type == 'out_refund').map(row, row.reversed_entry_id[0])"}
      credited:
        when: size(steps.credited_ids) > 0
        call: search
        with: {model: "'account.move'", domain: "[['id', 'in', steps.credited_ids]]", fields: "['name']"}
        result: "index_by(result.rows, 'id')"
    result: "page_changes_by_id(steps.found.rows, 500, steps.found.rows.map(row, odoo_change(row, steps.credited)))"

  # Cancels the payment. Before version 18, only its reset to draft takes it off the invoice.
  reverse_payment:
    steps:
      company: {when: odoo_relies_on_user(), call: confirm_company}
      found:
        call: search
        with:
          model: "'account.payment'"
          domain: "[['partner_type', '=', 'customer'], ['payment_reference', '=', input.reference]]"
          fields: "['state', 'amount', 'currency_id', 'reconciled_invoice_ids', 'reconciled_statement_lines_count']"
      # A cancelled payment is listed as posted, so that a repeat finds it.
      payment:
        call: compare_booking
        with:
          wanted: {kind: "'payment'", reference: input.reference, total: input.amount}
          bookings: "steps.found.rows.map(row, {'id': string(row.id), 'standing': 'posted', 'total': odoo_money(row.amount, row.currency_id[1])})"
        expect:
          - {that: has(result.booking), else: "'Odoo has no payment ' + input.reference"}
          - that: "steps.found.rows.all(row, row.reconciled_invoice_ids.all(id, id == int(input.invoice_id)) && row.reconciled_statement_lines_count == 0)"
            else: "'somebody has matched the payment ' + input.reference + ' with a bank statement or another invoice in Odoo'"
        result: "steps.found.rows[0]"
      reset:
        unless: "odoo_version() >= 18 || steps.payment.state != 'posted'"
        call: run
        with: {model: "'account.payment'", method: "'action_draft'", ids: "[steps.payment.id]"}
      cancelled:
        unless: "steps.payment.state in ['cancel', 'canceled']"
        call: run
        with: {model: "'account.payment'", method: "'action_cancel'", ids: "[steps.payment.id]"}
      gone:
        call: read_receivables
        with: {payments: "[steps.payment.id]", moves: "[]"}
        expect: [{that: "result.items.all(one, one.standing != 'posted')", else: "'the payment ' + input.reference + ' is still posted in Odoo'"}]
    result: {id: steps.payment.id}
    expect: []                                        # it books no amount, and only cancels the payment

  # The return is an outgoing payment on the customer's account. It is booked first, so that a locked period leaves the invoice paid.
  # A match of nothing is that of an exchange difference, which Odoo takes back itself (`unlink` in account_partial_reconcile.py).
  book_return:
    steps:
      found: {call: find_bookings, with: {kind: "'payment'", reference: input.payment, customer_id: input.customer_id}}
      exists:
        expect: [{that: "steps.found.bookings.exists(one, one.standing == 'posted')", else: "'Odoo has no posted payment ' + input.payment"}]
      receipt:
        call: compare_booking
        with: {wanted: {kind: "'payment'", reference: input.payment, customer_id: input.customer_id, total: input.amount}, bookings: steps.found.bookings}
        result: result.booking.hint.items
      earlier: {call: list_payments, with: {kind: "'on_account'", reference: input.reference}, result: "flatten(result.bookings.map(one, default(one.hint.items, [])))"}
      own: {result: "(steps.receipt + steps.earlier).map(one, one.id)"}
      matches:
        call: search
        with:
          model: "'account.partial.reconcile'"
          domain: "[['debit_amount_currency', '!=', 0], '|', ['credit_move_id', 'in', steps.own], ['debit_move_id', 'in', steps.own]]"
          fields: "['debit_move_id', 'credit_move_id']"
        result: "flatten(result.rows.map(row, [row.debit_move_id, row.credit_move_id].filter(side, !(side[0] in steps.own))))"
      debts: {call: read_receivables, with: {payments: "[]", moves: "[int(input.invoice_id)]"}, result: "result.items.map(one, one.id)"}
      unclaimed:
        each: steps.matches
        expect:
          - that: "item[0] in steps.debts"
            else: >-
              'somebody has matched the payment ' + input.payment + ' or its return with ' + item[1] + ' in Odoo. Undo that match there and '
              + 'try again, or book the return by hand'
      booked:
        call: book
        with:
          kind: "'on_account'"
          reference: input.reference
          customer_id: "string(steps.receipt[0].partner)"
          date: input.date
          total: -input.amount
          account: "'bank'"
          text: "'Return of ' + input.payment"
          hint: {account: "steps.receipt[0].account", journal: "steps.receipt[0].journal"}
        result: result.booking
      released:
        unless: size(steps.matches) == 0
        call: run
        with: {model: "'account.move.line'", method: "'remove_move_reconcile'", ids: "steps.receipt.map(one, one.id)"}
      pair: {result: {payments: "[steps.receipt[0].payment, int(steps.booked.id)]", moves: "[]"}}
      open: {call: read_receivables, with: steps.pair, result: "result.items.map(one, one.open != 0, one.id)"}
      reconciled: {unless: size(steps.open) == 0, call: run, with: {model: "'account.move.line'", method: "'reconcile'", ids: steps.open}}
      settled:
        when: steps.reconciled != null
        call: read_receivables
        with: steps.pair
        expect: [{that: "result.items.all(one, one.open == 0)", else: "'Odoo has not matched the payment ' + input.payment + ' with its return'"}]
    result: {id: steps.booked.id}

  # A paragraph in the invoice's terms, which replaces an earlier link. A PDF that Odoo has made already does not change.
  add_pay_link:
    steps:
      terms:
        call: search
        with: {model: "'account.move'", domain: "[['id', '=', int(input.invoice_id)]]", fields: "['narration']"}
        expect: [{that: "size(result.rows) == 1", else: "'Odoo has no invoice with the id ' + input.invoice_id"}]
        result: "default(or_null(result.rows[0].narration), '')"
      url: {result: "input.url.replace('&', '&amp;').replace('<', '&lt;').replace('>', '&gt;').replace('\"', '%22')"}
      written:
        call: write
        with:
          model: "'account.move'"
          ids: "[int(input.invoice_id)]"
          values:
            narration: >-
              regex.replace(steps.terms, '<p>Pay online: <a [^>]*>[^<]*</a></p>', '')
              + '<p>Pay online: <a href="' + steps.url + '">' + steps.url + '</a></p>'
