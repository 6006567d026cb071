# Reads journal entries and payments as bookings, and saves the draft of an invoice or a credit note.

extends: odoo

operations:
  # Returns the invoices or credit notes that have this reference as their source document. A draft that somebody has cancelled does not count.
  list_documents:
    steps:
      found:
        call: search
        with:
          model: "'account.move'"
          domain: >-
            [['move_type', '=', odoo_move_type(input.kind)], ['invoice_origin', '=', input.reference], '|', ['state', '!=', 'cancel'], ['posted_before', '=', true]]
          fields: "odoo_document_fields() + ['posted_before', 'reversed_entry_id']"
      matches:
        when: "has(input.target_id) && steps.found.rows.exists(row, row.state == 'posted')"
        call: search
        with:
          model: "'account.partial.reconcile'"
          domain: "[['debit_move_id.move_id', '=', int(input.target_id)], ['credit_move_id.move_id', 'in', steps.found.rows.map(row, row.id)]]"
          fields: "['debit_amount_currency']"
        result: "{'applied': odoo_money(sum(result.rows.map(row, row.debit_amount_currency)), steps.found.rows[0].currency_id[1])}"
    result: {bookings: "steps.found.rows.map(row, merge(odoo_document(row), default(steps.matches, {})))"}

  # Returns the payments that have this reference, and the document that they are for. `row` is one that has just been saved.
  list_payments:
    steps:
      found:
        call: search
        known: "has(input.row) ? {'rows': [input.row]} : default(input.hint.debts, null) != null ? {'rows': []} : null"
        with:
          model: "'account.payment'"
          domain: "[['partner_type', '=', 'customer'], ['payment_reference', '=', input.reference]]"
          fields: odoo_payment_fields()
        result: "result.rows.map(row, odoo_payment(row, input.kind))"
      posted: {result: "steps.found.map(one, one.standing == 'posted', int(one.id))"}
      items:
        when: "size(steps.posted) > 0 || has(input.apply)"
        call: read_receivables
        with: {payments: steps.posted, moves: "has(input.target_id) ? [int(input.target_id)] : []", rows?: input.hint.debts}
        result: result.items
      debts: {result: "default(steps.items, []).filter(one, string(one.move) == default(input.target_id, ''))"}
    result:
      bookings: "steps.found.map(one, one.standing == 'posted' ? odoo_posted_payment(one, steps.items, input) : one)"
      target?: "size(steps.debts) == 0 ? null : odoo_target(steps.debts, input.kind)"

  list_payouts:
    steps:
      found:
        call: search
        with:
          model: "'account.move.line'"
          domain: >-
            [['move_id.ref', '=', input.reference], ['journal_id.code', 'in', odoo_money_journals('clearing').map(row, row.value)], ['payment_id', '=', false],
             ['move_id.statement_line_id', '=', false]]
          fields: "['move_id', 'parent_state', 'amount_currency', 'balance', 'currency_id']"
    result:
      bookings: "distinct(steps.found.rows.map(row, row.move_id[0])).map(id, odoo_payout(steps.found.rows.filter(row, row.move_id[0] == id)))"

  # Returns the journal items on the customer's account of these `payments` and `moves`. `open` is negative where the customer is owed money.
  read_receivables:
    steps:
      found:
        call: search
        known: "has(input.rows) ? {'rows': input.rows} : null"
        with:
          model: "'account.move.line'"
          domain: "['|', ['payment_id', 'in', input.payments], ['move_id', 'in', input.moves], ['account_id.account_type', '=', 'asset_receivable']]"
          fields: >-
            ['move_id', 'move_name', 'parent_state', 'payment_id', 'journal_id', 'account_id', 'partner_id', 'currency_id', 'balance',
             'amount_currency', 'amount_residual_currency', 'matched_debit_ids', 'matched_credit_ids']
          order: "'date_maturity, id'"
    result:
      items: "steps.found.rows.map(row, odoo_receivable(row))"

  # Creates the draft that is `wanted` from `values`, or without them takes the one that is there. If only rounding keeps its tax from
  # `taxes`, sets it as a clerk does who edits the tax below the lines. The hint has the lines of a new draft, unless they have changed.
  save_draft:
    idempotency: none
    steps:
      created:
        when: has(input.values)
        call: save
        with: {model: "'account.move'", values: input.values, fields: "['partner_id']", lines: "'line_ids'", line_fields: odoo_ledger_fields()}
      lines:
        when: "default(steps.created.lines, null) != null"
        result: "steps.created.lines.filter(row, row.display_type in ['product', 'tax', 'rounding', 'payment_term'])"
      draft: {call: read_draft, with: {wanted: input.wanted, taxes: input.taxes, lines?: steps.lines}}
      adjusted:
        when: >-
          size(steps.draft.differences) > 0
          && steps.draft.differences.all(one, size(one.items) > 0 && (one.slack == null || abs(to_minor(one.tax - one.booked)) <= one.slack))
        call: write
        with:
          model: "'account.move'"
          ids: "[int(steps.draft.booking.id)]"
          values:
            line_ids: >-
              steps.draft.differences.map(one, [1, one.items[0].id,
              {'amount_currency': (one.items[0].amount + one.tax - one.booked).amount * (input.wanted.kind == 'invoice' ? -1 : 1)}])
              + (odoo_version() < 19 ? [] : flatten(steps.draft.differences.map(one, odoo_pin_tax(one, steps.draft.rows))))
      again: {when: steps.adjusted != null, call: read_draft, with: {wanted: input.wanted, taxes: input.taxes}}
      # A draft that was found has just been compared. Odoo 16 names the customer of a new one only when it is posted.
      other: {when: "default(steps.created.row, null) != null && odoo_id(steps.created.row.partner_id) != input.values.partner_id", result: "steps.created.row.partner_id[0]"}
    result: >-
      merge(merge(default(steps.again, steps.draft).booking, {'customer_id': string(default(steps.other, input.wanted.customer_id))}),
      steps.created == null ? {} : {'hint': {'lines': steps.again == null ? steps.lines : null}})

  # Reads by reference, so that a second draft shows: a call that timed out may have been committed late.
  # The `differences` from `taxes` are those of a draft whose net amount is right.
  read_draft:
    steps:
      type: {result: odoo_move_type(input.wanted.kind)}
      found:
        call: search
        known: "has(input.lines) ? {'rows': input.lines.filter(row, row.display_type != 'payment_term')} : null"
        with:
          model: "'account.move.line'"
          domain: >-
            [['parent_state', '=', 'draft'], ['move_id.move_type', '=', steps.type], ['move_id.invoice_origin', '=', input.wanted.reference],
             ['display_type', 'in', ['product', 'tax', 'rounding']]]
          fields: odoo_ledger_fields()
        expect:
          - that: "size(distinct(result.rows.map(row, row.move_id[0]))) == 1"
            else: "'Odoo has no draft with the source ' + input.wanted.reference + ', or several'"
      currency: {result: "steps.found.rows[0].currency_id[1]"}
      items: {result: "odoo_items(steps.found.rows, steps.type, steps.currency)"}
      total: {result: "sum(steps.items.map(item, item.amount))"}
      tax: {result: "money(0, steps.currency) + sum(steps.items.map(item, item.tax != null, item.amount))"}
      differences:
        when: "steps.currency == input.wanted.total.currency && steps.total - steps.tax == input.wanted.total - default(input.wanted.tax, 0)"
        result: "odoo_differences(steps.items, input.taxes, steps.currency)"
    result:
      rows: steps.found.rows
      differences: "default(steps.differences, [])"
      booking:
        id: "string(steps.found.rows[0].move_id[0])"
        standing: "'draft'"
        total: steps.total
        tax: steps.tax
        details: "default(steps.differences, []).map(one, {'what': 'the tax of one rate', 'sent': one.tax, 'booked': one.booked})"
        advice: "steps.differences == null ? odoo_net_advice() : 'That is more than rounding explains.'"

  # Odoo would move an entry of a locked period to a later day (`_get_accounting_date` in account_move.py). A payment has no tax.
  confirm_period:
    steps:
      fields:
        result: >-
          odoo_version() < 18 ? ['fiscalyear_lock_date', 'period_lock_date'] + (input.is_taxed ? ['tax_lock_date'] : [])
          : ['user_fiscalyear_lock_date', 'user_hard_lock_date'] + (input.is_taxed ? ['user_tax_lock_date', 'user_sale_lock_date'] : [])
      locks:
        when: "is_past(input.date, now, company_zone())"
        call: search
        with: {model: "'res.company'", domain: "company_id() == 0 ? [] : [['id', '=', company_id()]]", fields: steps.fields}
        result: "flatten(result.rows.map(row, steps.fields.map(name, row[name] != false && row[name] >= input.date, row[name])))"
      open:
        expect:
          - that: "size(default(steps.locks, [])) == 0"
            else: "'the books are locked in Odoo up to ' + steps.locks[0] + ', and its day is ' + input.date"

  # Returns an invoice's lines that have one of `skus`. Of a sales order's line, what is invoiced and not credited is `left`.
  read_sold:
    steps:
      products: {call: find_products, with: {skus: input.skus}}
      lines:
        call: search
        with:
          model: "'account.move.line'"
          domain: "[['move_id', '=', int(input.id)], ['display_type', '=', 'product'], ['product_id', 'in', keys(steps.products.skus).map(id, int(id))]]"
          fields: "['name', 'product_id', 'account_id', 'tax_ids', 'quantity', 'sale_line_ids']"
      billed: {call: count_billed, with: {ids: "flatten(steps.lines.rows.map(row, row.sale_line_ids))"}}
    result:
      rows: >-
        steps.lines.rows.map(row, merge(row, {'sku': steps.products.skus[string(row.product_id[0])], 'left': size(row.sale_line_ids) == 0 ? row.quantity
        : sum(row.sale_line_ids.map(id, sum(default(steps.billed[string(id)], []))))}))

  # Returns the quantities that invoices have of each of these lines of sales orders, and with a minus those of credit notes.
  count_billed:
    steps:
      found:
        call: search
        with:
          model: "'account.move.line'"
          domain: "[['sale_line_ids', 'in', input.ids], ['parent_state', '!=', 'cancel']]"
          fields: "['sale_line_ids', 'move_type', 'quantity']"
        result: >-
          flatten(result.rows.map(row, row.sale_line_ids.map(id, {'id': id, 'quantity': row.move_type == 'out_refund' ? -row.quantity : row.quantity})))
    result: "index_by(steps.found, 'id').transformMap(id, same, same.map(one, one.quantity))"
