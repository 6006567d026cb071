# Customers, invoices, credit notes and payments in Odoo's Invoicing or Accounting app.
#
# Syncline's reference is a contact's Reference, the Source Document of an invoice or credit note, and a payment's Payment Reference.
# tables/odoo_taxes.csv says which sales tax a country and rate are booked with: `code` is its English name, and empty for none. The rate `*` takes any
# amount of tax, as a tax engine gives it. `account` is the code of a revenue account; if it is empty, the product's is used.
# A document whose amounts differ stays a draft. Due dates follow the customer's payment terms.
#
# A hint says that Odoo had nothing of the order (`is_new`), and has its `customer`, its new `sale`, or the `debts` of its new invoice.

extends: odoo

operations:
  # Returns the customers that fit best. A contact person stands for the company. An archived customer is used, and stays archived.
  match_customer:
    steps:
      company: {when: odoo_relies_on_user(), call: confirm_company}
      found:
        call: search
        with:
          model: "'res.partner'"
          domain: "odoo_buyer_domain(input.reference, input.customer)"
          fields: "['ref', 'vat', 'name', 'zip', 'email_normalized', 'active', 'parent_id', 'commercial_partner_id', 'property_account_position_id']"
        result: "result.rows.map(row, merge(row, {'score': odoo_score(row, input.reference, input.customer)})).filter(row, row.score >= 4)"
      top: {result: "math.greatest([0] + steps.found.map(row, row.score))"}
      best: {result: "distinct(steps.found.map(row, row.score == steps.top, row.commercial_partner_id))"}
    result:
      best: steps.best
      customer: >-
        (steps.found.map(row, steps.best.map(one, one[0]) == [row.id], {'id': string(row.id), 'position': row.property_account_position_id}) + [null])[0]

  ensure_customer:
    steps:
      matched: {when: "!has(input.known_id)", call: match_customer, with: input}
      best: {result: "has(input.known_id) ? [[int(input.known_id), input.customer.name]] : steps.matched.best"}
      unique:
        expect:
          - that: size(steps.best) <= 1
            else: >-
              'several contacts in Odoo fit ' + input.customer.name + ': ' + steps.best.map(one, one[1] + ' (' + string(one[0]) + ')').join(', ')
              + '. Merge them, or give one the Reference ' + input.reference
      address:
        when: size(steps.best) == 0
        call: convert_address
        with: {address: "default(input.customer.address, {})"}
      created:
        unless: size(steps.best) > 0
        call: create
        with:
          model: "'res.partner'"
          values: >-
            merge(steps.address, {'name': input.customer.name, 'ref': input.reference, 'email': default(input.customer.email, false),
            'vat': default(input.customer.tax_id, false), 'customer_rank': 1,
            'is_company': has(input.customer.tax_id) || default(input.customer.company, false)})
    result: {id: "steps.created == null ? steps.best[0][0] : steps.created.id"}

  issue_invoice:
    steps:
      posted: {call: post_document, with: "merge(input, {'type': 'out_invoice'})"}
      invoice:
        call: read_invoice
        with: {id: "string(steps.posted.id)", hint: "steps.posted.is_new ? {'lines': steps.posted.lines} : null"}
        expect:
          - that: >-
              result.total.currency == input.order.total.currency && (has(input.order.tax)
              ? result.total == input.order.total && result.tax == input.order.tax : result.total - result.tax == input.order.total)
            else: "result.number + ' has ' + result.total + ' with ' + result.tax + ' of tax, but the order has ' + input.order.total"
    result: "has(steps.invoice.hint) ? merge(steps.invoice, {'hint': merge(steps.invoice.hint, {'is_new': default(input.hint.is_new, false)})}) : steps.invoice"

  issue_credit_note:
    steps:
      posted: {call: post_document, with: "merge(input, {'type': 'out_refund'})"}
      note:
        call: find_document
        with: {type: "'out_refund'", reference: input.reference}
        result: >-
          {'id': result.row.id, 'number': result.row.name, 'total': odoo_money(result.row.state == 'posted' ? result.row.amount_total : 0, result.row.currency_id[1]),
          'tax': odoo_money(result.row.amount_tax, result.row.currency_id[1])}
      same:
        expect:
          - that: "[steps.note.total, steps.note.tax] == [input.order.total, input.order.tax]"
            else: "steps.note.number + ' has ' + steps.note.total + ' with ' + steps.note.tax + ' of tax, not ' + input.order.total"
    result: steps.note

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

  read_invoice:
    steps:
      found:
        call: search
        with:
          model: "'account.move'"
          domain: >-
            ['|', '&', ['id', '=', int(input.id)], ['move_type', '=', 'out_invoice'],
             '&', '&', ['reversed_entry_id', '=', int(input.id)], ['move_type', '=', 'out_refund'], ['state', '=', 'posted']]
          fields: >-
            ['name', 'state', 'posted_before', 'partner_id', 'invoice_partner_display_name', 'invoice_date_due', 'currency_id',
             'amount_total', 'amount_tax', 'amount_residual', 'invoice_origin', 'invoice_payment_term_id']
        expect:
          - that: "result.rows.exists(row, row.id == int(input.id) && row.posted_before)"
            else: "'Odoo has no posted invoice with the id ' + string(input.id)"
      row: {result: "steps.found.rows.filter(row, row.id == int(input.id))[0]"}
      currency: {result: "steps.row.currency_id[1]"}
      # A payment does not change the lines. `edition` is not sent, and tells an invoice that was edited from its cached lines.
      lines:
        call: search
        known: "default(input.hint.lines, null) == null ? null : {'rows': input.hint.lines}"
        cache: 10m
        with:
          model: "'account.move.line'"
          domain: "[['move_id', '=', int(input.id)], ['display_type', 'in', ['product', 'tax', 'rounding', 'payment_term']]]"
          fields: odoo_ledger_fields()
          edition: "[steps.row.amount_total, steps.row.amount_tax, steps.row.invoice_date_due]"
        result: result.rows
      parts:
        result: "odoo_parts(odoo_items(steps.lines.filter(row, default(row.display_type, '') != 'payment_term'), 'out_invoice', steps.currency), steps.currency)"
      early: {result: "steps.lines.filter(row, default(row.discount_date, false) != false && row.discount_amount_currency > 0)"}
      # Only `included` lowers the tax with the payment (account_payment_term.py). Odoo 16 has that field elsewhere.
      discount:
        when: "size(steps.early) == 1 && odoo_version() >= 17"
        call: search
        cache: 10m
        with:
          model: "'account.payment.term'"
          domain: "[['id', '=', odoo_id(steps.row.invoice_payment_term_id)], ['early_pay_discount_computation', '=', 'included']]"
          fields: "['id']"
        result: >-
          size(result.rows) == 0 ? null
          : {'until': steps.early[0].discount_date, 'amount': odoo_money(steps.row.amount_total - steps.early[0].discount_amount_currency, steps.currency)}
      written_off:
        when: "steps.row.state == 'posted' && steps.row.amount_residual < default(input.expected.amount, steps.row.amount_total) - 0.0001"
        call: search
        with:
          model: "'account.partial.reconcile'"
          domain: >-
            [['debit_move_id.move_id', '=', int(input.id)], ['credit_move_id.journal_id.type', '=', 'general'],
             ['credit_move_id.move_id.line_ids.account_id.account_type', '=like', 'expense%']]
          fields: "['debit_amount_currency']"
        result: "size(result.rows) == 0 ? null : odoo_money(sum(result.rows.map(row, row.debit_amount_currency)), steps.currency)"
      taxes:
        call: search
        cache: 10m
        with:
          model: "'account.tax'"
          domain: "[['id', 'in', flatten(steps.parts.map(part, part.booking.taxes))], ['active', 'in', [true, false]]]"
          fields: "['name', 'amount', 'amount_type']"
      whole:
        expect:
          - that: "sum(steps.parts.map(part, part.net + part.tax)) == odoo_money(steps.row.amount_total, steps.currency)"
            else: "'the lines of ' + steps.row.name + ' do not add up to its total'"
      paid:
        when: "has(input.amount) && input.amount.amount > steps.row.amount_residual"
        call: search
        with:
          model: "'account.payment'"
          domain: "[['partner_type', '=', 'customer'], ['payment_reference', '=', input.reference]]"
          fields: "['amount', 'reconciled_invoice_ids']"
      booked:
        result: >-
          default(steps.paid.rows, []).map(row, steps.row.id in row.reconciled_invoice_ids, row.amount)
          + steps.found.rows.map(row, row.id != steps.row.id && row.invoice_origin == default(input.reference, ''), row.amount_total)
      applied:
        when: "has(input.reference) && steps.found.rows.exists(row, row.id != steps.row.id && row.invoice_origin == input.reference)"
        call: search
        with:
          model: "'account.partial.reconcile'"
          domain: "[['debit_move_id.move_id', '=', int(input.id)], ['credit_move_id.move_id.invoice_origin', '=', input.reference]]"
          fields: "['debit_amount_currency']"
        result: "odoo_money(sum(result.rows.map(row, row.debit_amount_currency)), steps.currency)"
    result:
      hint?: "has(input.hint) ? {'debts': steps.lines.map(row, row.display_type == 'payment_term', odoo_new_debt(row))} : null"
      applied?: steps.applied
      discount?: steps.discount
      written_off?: steps.written_off
      booked?: "size(steps.booked) == 0 ? null : odoo_money(sum(steps.booked), steps.currency)"
      id: steps.row.id
      number: steps.row.name
      customer_id: "steps.row.partner_id[0]"
      customer: or_null(steps.row.invoice_partner_display_name)
      due: or_null(steps.row.invoice_date_due)
      total: "odoo_money(steps.row.amount_total, steps.currency)"
      tax: "odoo_money(steps.row.amount_tax, steps.currency)"
      open: "odoo_money(steps.row.state == 'cancel' ? 0 : steps.row.amount_residual, steps.currency)"
      credited: >-
        money(0, steps.currency) + sum(steps.found.rows.filter(row, row.id != steps.row.id).map(row, odoo_money(row.amount_total, row.currency_id[1])))
      cancelled: "steps.row.state == 'cancel'"
      parts: "steps.parts.map(part, merge(part, {'tax_rate': odoo_rate(part.booking.taxes, steps.taxes.rows)}))"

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
        result: "result.rows.filter(row, !(row.state in ['draft', 'sent']) || default(or_null(row.origin), '').split('/')[0] == input.reference)"
    result:
      documents: >-
        (default(steps.sales, []) + steps.invoices.rows.filter(row, row.posted_before)).map(row, odoo_found(row))
        .filter(one, !is_other_source(one.reference, input.reference, input.number))
      customer_id?: "size(steps.buyer.best) == 1 ? string(steps.buyer.best[0][0]) : null"
      hint: {is_new: "size(default(steps.sales, []) + steps.invoices.rows) == 0", customer?: steps.buyer.customer}

  find_invoices:
    steps:
      company: {when: odoo_relies_on_user(), call: confirm_company}
      found:
        when: size(input.numbers) > 0
        call: search
        with:
          model: "'account.move'"
          domain: "[['move_type', '=', 'out_invoice'], ['state', '=', 'posted'], ['name', 'in', input.numbers]]"
          fields: "['name', 'invoice_partner_display_name', 'amount_residual', 'currency_id']"
    result: {invoices: "steps.found == null ? [] : steps.found.rows.map(row, odoo_match(row))"}

  suggest_invoices:
    steps:
      company: {when: odoo_relies_on_user(), call: confirm_company}
      found:
        call: search
        with:
          model: "'account.move'"
          domain: >-
            odoo_open_invoices(input.amount.currency) + flatten(default(input.endings, []).map(end, ['|', ['name', '=like', '%' + end]]))
            + ['&', ['amount_residual', '>', input.amount.amount - 0.0001], ['amount_residual', '<', input.amount.amount + 0.0001]]
          fields: "['name', 'invoice_partner_display_name', 'amount_residual', 'currency_id']"
          limit: 200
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
    result:
      changes: "steps.found.rows.map(row, odoo_change(row, steps.credited))"
      more: size(steps.found.rows) == 500
      next?: "size(steps.found.rows) == 500 ? {'id': last(steps.found.rows).id} : null"

  book_payment:
    steps:
      booked:
        call: book_money
        with: "merge(input, has(input.invoice_id) ? {'document_id': input.invoice_id} : {})"
    result: {id: steps.booked.id, hint?: "input.hint.is_new ? {'is_new': true} : null"}

  # Cancels the payment. Before version 18, only its reset to draft takes it off the invoice.
  reverse_payment:
    steps:
      company: {when: odoo_relies_on_user(), call: confirm_company}
      payment:
        call: search
        with:
          model: "'account.payment'"
          domain: "[['partner_type', '=', 'customer'], ['payment_reference', '=', input.reference]]"
          fields: "['state', 'amount', 'currency_id', 'reconciled_invoice_ids', 'reconciled_statement_lines_count']"
        expect:
          - that: "size(result.rows) == 1 && odoo_money(result.rows[0].amount, result.rows[0].currency_id[1]) == input.amount"
            else: "'Odoo does not have exactly one payment ' + input.reference + ' of ' + input.amount"
          - that: "result.rows[0].reconciled_invoice_ids.all(id, id == int(input.invoice_id)) && result.rows[0].reconciled_statement_lines_count == 0"
            else: "'somebody has matched the payment ' + input.reference + ' with a bank statement or another invoice in Odoo'"
        result: "result.rows[0]"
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
        with: {domain: "[['payment_id', '=', steps.payment.id]]"}
        expect: [{that: "size(result.items) == 0", else: "'the payment ' + input.reference + ' is still posted in Odoo'"}]
    result: {id: steps.payment.id}

  # Odoo sets all it can of a credit note against the invoice that it names. So it is linked to the invoice only after it is posted.
  credit_invoice:
    steps:
      company: {when: odoo_relies_on_user(), call: confirm_company}
      found: {call: find_document, with: {type: "'out_refund'", reference: input.reference}}
      ours:
        when: "steps.found.row != null && odoo_id(steps.found.row.partner_id) != int(input.customer_id)"
        call: confirm_customer
        with: {kind: "'credit note'", reference: input.reference, row: steps.found.row, customer_id: input.customer_id}
      is_posted: {result: "default(steps.found.row.posted_before, false)"}
      invoice:
        when: "!steps.is_posted"
        call: read_invoice
        with: {id: input.invoice_id}
        expect:
          - that: "!result.cancelled"
            else: "result.number + ' is cancelled in Odoo'"
          - that: result.open >= input.apply
            else: "'only ' + result.open + ' of ' + result.number + ' are open, not ' + input.apply"
          - that: "input.parts.all(part, has(part.booking) || result.parts.exists(own, default(own.tax_rate, -1) == default(part.tax_rate, -1)))"
            else: "result.number + ' does not have all the tax rates of the credit note'"
          - that: "sum(input.parts.map(part, part.net + part.tax)) == input.total"
            else: "'the parts of the credit note do not add up to ' + input.total"
      period: {when: "steps.found.row == null", call: confirm_period, with: {date: input.date, is_taxed: true}}
      skus: {result: "default(input.goods, []).map(one, one.sku) + input.parts.map(part, has(part.shipping), odoo_setting('shipping_product'))"}
      sold: {when: "steps.found.row == null && size(steps.skus) > 0", call: read_sold, with: {id: input.invoice_id, skus: steps.skus}}
      lines:
        when: "!steps.is_posted"
        result: >-
          flatten(input.parts.filter(part, part.net != 0 || part.tax != 0).map(part, odoo_part_lines(part, has(part.booking) ? part.booking
          : steps.invoice.parts.filter(own, default(own.tax_rate, -1) == default(part.tax_rate, -1))[0].booking,
          default(input.goods, []), default(steps.sold.rows, []))))
      currency:
        when: steps.found.row == null
        call: find_currency
        with: {code: input.total.currency}
      code: {result: "has(input.purpose) ? default(lookup('odoo', input.purpose + '_account', 'value'), '') : ''"}
      account:
        when: "steps.code != '' && steps.found.row == null"
        call: find_accounts
        with: {codes: "[steps.code]"}
        result: "result[steps.code][0].id"
      created:
        unless: steps.found.row != null
        call: create
        with:
          model: "'account.move'"
          values:
            move_type: "'out_refund'"
            invoice_origin: input.reference
            ref: "steps.invoice.number + ', ' + input.reason"
            partner_id: int(steps.invoice.customer_id)
            currency_id: steps.currency.id
            invoice_date: input.date
            invoice_payment_term_id: false
            invoice_line_ids: >-
              steps.lines.map(line, [0, 0, merge({'name': input.reason, 'account_id': default(steps.account, line.account_id), 'quantity': line.quantity,
              'price_unit': line.price, 'tax_ids': [[6, 0, line.tax_ids]]}, default(line.values, {}))])
      posted:
        unless: steps.is_posted
        call: post_draft
        with: {type: "'out_refund'", reference: input.reference, net: "sum(input.parts.map(part, part.net))", taxes: odoo_wanted(steps.lines)}
      note:
        call: find_document
        with: {type: "'out_refund'", reference: input.reference}
        expect:
          - that: "result.row.state == 'posted'"
            else: "'the credit note ' + input.reference + ' is not posted in Odoo'"
          - that: "odoo_money(result.row.amount_total, result.row.currency_id[1]) == input.total"
            else: "result.row.name + ' has ' + odoo_money(result.row.amount_total, result.row.currency_id[1]) + ', not ' + input.total"
        result: result.row
      linked:
        unless: odoo_id(steps.note.reversed_entry_id) != null
        call: write
        with: {model: "'account.move'", ids: "[steps.note.id]", values: {reversed_entry_id: int(input.invoice_id)}}
      applied:
        when: input.apply > 0
        call: apply_credit
        with: {note: steps.note.id, invoice: int(input.invoice_id), amount: input.apply}
    result:
      id: steps.note.id
      number: steps.note.name
      total: "odoo_money(steps.note.amount_total, input.total.currency)"
      tax: "odoo_money(steps.note.amount_tax, input.total.currency)"

  # Returns an invoice's lines that have one of `skus`. Of a sales order's line, what it counts as invoiced is `left`.
  read_sold:
    steps:
      products: {call: find_products, with: {skus: input.skus}}
      lines:
        call: search
        with:
          model: "'account.move.line'"
          domain: "[['move_id', '=', int(input.id)], ['display_type', '=', 'product'], ['product_id', 'in', keys(steps.products.skus).map(id, int(id))]]"
          fields: "['name', 'product_id', 'account_id', 'tax_ids', 'quantity', 'sale_line_ids']"
      ordered:
        call: search
        with: {model: "'sale.order.line'", domain: "[['id', 'in', flatten(steps.lines.rows.map(row, row.sale_line_ids))]]", fields: "['qty_invoiced']"}
    result:
      rows: >-
        steps.lines.rows.map(row, merge(row, {'sku': steps.products.skus[string(row.product_id[0])], 'left': size(row.sale_line_ids) == 0 ? row.quantity
        : sum(steps.ordered.rows.map(line, line.id in row.sale_line_ids, line.qty_invoiced))}))

  book_refund:
    steps:
      booked:
        call: book_money
        with: "merge(input, {'document_id': input.credit_note_id, 'amount': -input.amount})"
    result: steps.booked

  # A journal entry in the clearing journal. Each amount has its own pair of items, so that it balances in the company's currency too.
  book_payout:
    steps:
      company: {when: odoo_relies_on_user(), call: confirm_company}
      found: {call: find_payout, with: input}
      clearing: {when: steps.found.row == null, call: find_method, with: {account: "'clearing'", provider?: input.provider, type: "'inbound'"}}
      bank: {when: steps.found.row == null, call: find_method, with: {account: "'bank'", type: "input.amount < 0 ? 'outbound' : 'inbound'"}}
      fees: {when: "steps.found.row == null && input.fees != 0", call: find_accounts, with: {codes: "[odoo_setting('fees_account')]"}}
      currency: {when: steps.found.row == null, call: find_currency, with: {code: input.amount.currency}}
      items:
        when: steps.found.row == null
        result: >-
          [['Payout', steps.bank.account, input.amount], ['Payout', steps.clearing.account, -input.amount]] + (input.fees == 0 ? []
          : [['Fees', steps.fees[odoo_setting('fees_account')][0].id, input.fees], ['Fees', steps.clearing.account, -input.fees]])
      created:
        unless: steps.found.row != null
        call: create
        with:
          model: "'account.move'"
          values:
            move_type: "'entry'"
            ref: input.reference
            date: input.date
            journal_id: steps.clearing.journal
            currency_id: steps.currency.id
            line_ids: >-
              steps.items.map(one, [0, 0, merge({'name': one[0], 'account_id': one[1], 'currency_id': steps.currency.id, 'amount_currency': one[2].amount,
              'tax_ids': [[6, 0, []]]}, steps.currency.own ? {'balance': one[2].amount} : {})])
      draft: {when: steps.created != null, call: find_payout, with: input}
      entry: {result: "default(steps.draft, steps.found).row"}
      posted:
        unless: "steps.entry.state == 'posted'"
        call: run
        with: {model: "'account.move'", method: "'action_post'", ids: "[steps.entry.id]"}
    result: {id: steps.entry.id}

  # A paragraph in the invoice's terms, which replaces an earlier link. A PDF that Odoo has made already does not change.
  add_pay_link:
    steps:
      terms:
        call: search
        with: {model: "'account.move'", domain: "[['id', '=', int(input.invoice_id)]]", fields: "['narration']"}
        expect: [{that: "size(result.rows) == 1", else: "'Odoo has no invoice with the id ' + input.invoice_id"}]
        result: "default(or_null(result.rows[0].narration), '')"
      written:
        call: write
        with:
          model: "'account.move'"
          ids: "[int(input.invoice_id)]"
          values:
            narration: >-
              regex.replace(steps.terms, '<p>Pay online: <a [^>]*>[^<]*</a></p>', '')
              + '<p>Pay online: <a href="' + odoo_html(input.url) + '">' + odoo_html(input.url) + '</a></p>'
    result: {}
