# Odoo's Invoicing or Accounting app as a ledger. Everything is saved as a draft first.
#
# Syncline's reference is a contact's Reference, the Source Document of an invoice or credit note, and a payment's Payment Reference.
# tables/odoo_taxes.csv says which sales tax a country and rate are booked with: `code` is its English name, and empty for none. The rate `*` takes any
# amount of tax, as a tax engine gives it. `account` is the code of a revenue account; if it is empty, the product's is used.
# Due dates follow the customer's payment terms.
#
# A hint says that Odoo had nothing of the order (`is_new`), and has its `customer`, its new `sale`, or the `debts` of its new invoice.
# That of an invoice has the `contact` to which it is addressed, if that is not the customer. That of a return has the `journal` and the `account` of its receipt.

extends: odoo
fills: {role: ledger, without: [find_customer]}

operations:
  find_candidates:
    steps:
      company: {when: odoo_relies_on_user(), call: confirm_company}
      found:
        when: "!has(input.known_id)"
        call: search
        with:
          model: "'res.partner'"
          domain: "odoo_buyer_domain(input.reference, input.customer)"
          fields: "['ref', 'vat', 'name', 'email_normalized', 'active', 'commercial_partner_id', 'property_account_position_id'] + odoo_address_fields()"
    result:
      customers: "has(input.known_id) ? [{'id': input.known_id, 'name': input.customer.name}] : steps.found.rows.map(row, odoo_candidate(row, input.customer))"

  save_customer:
    steps:
      address: {call: convert_address, with: {address: "default(input.customer.address, {})"}}
      created:
        call: create
        with:
          model: "'res.partner'"
          values: >-
            merge(steps.address, {'name': input.customer.name, 'ref': input.reference, 'email': default(input.customer.email, false),
            'vat': default(input.customer.tax_id, false), 'customer_rank': 1,
            'is_company': has(input.customer.tax_id) || default(input.customer.company, false)})
    result: {id: steps.created.id}

  find_bookings:
    steps:
      company: {when: odoo_relies_on_user(), call: confirm_company}
      documents:
        when: "input.kind in ['invoice', 'credit_note']"
        call: list_documents
        known: "default(input.hint.is_new, false) ? {'bookings': []} : null"
        with: input
      invoice:
        when: "has(input.parts)"
        call: show_invoice
        with: {id: input.target_id, expected: "input.total * 0"}
        result:
          number: result.number
          open: result.open
          customer_id: result.customer_id
          standing: "result.cancelled ? 'cancelled' : 'posted'"
          hint: {parts: result.parts, contact?: result.hint.contact}
      money: {when: "input.kind in ['payment', 'on_account', 'refund']", call: list_payments, with: input}
      payouts: {when: "input.kind == 'payout'", call: list_payouts, with: input}
      target: {result: "coalesce(steps.invoice, steps.money.target, null)"}
      named:
        call: follow_contacts
        with:
          bookings: "coalesce(steps.documents, steps.money, steps.payouts).bookings"
          customer_id: "has(input.apply) && steps.target != null ? steps.target.customer_id : default(input.customer_id, null)"
    result: {bookings: steps.named.bookings, target?: steps.target}

  save_sale:
    steps:
      lack: {result: "odoo_check_hooks('invoice_values', invoice_values(input.order), input.order)"}
      hooks: {expect: [{that: "steps.lack == ''", else: steps.lack}]}
      is_new: {result: "!has(input.booking)"}
      is_part: {result: "default(input.is_part, false)"}
      period: {when: steps.is_new, call: confirm_period, with: {date: input.date, is_taxed: true}}
      resolved:
        call: resolve_lines
        with:
          order: input.order
          sales_order_id?: "steps.is_part ? null : input.sales_order_id"
          part_of?: "steps.is_part ? input.sales_order_id : null"
          hint?: input.hint
      currency: {when: steps.is_new, call: find_currency, with: {code: input.total.currency}}
      heading: {when: steps.is_new, call: resolve_heading, with: "merge(input, steps.resolved)"}
      values:
        when: steps.is_new
        result:
          move_type: odoo_move_type(input.kind)
          invoice_origin: input.reference
          ref: odoo_order_text(input.order)
          partner_id: "default(steps.heading.bill_to, int(steps.heading.customer.id))"
          partner_shipping_id: steps.heading.ship_to
          fiscal_position_id?: steps.heading.position
          currency_id: steps.currency.id
          invoice_date: input.date
          invoice_payment_term_id?: steps.heading.terms
          invoice_line_ids: "steps.resolved.lines.map(line, [0, 0, odoo_invoice_line(line)])"
      saved:
        call: save_draft
        with:
          wanted: input
          values?: "steps.is_new ? merge(steps.values, invoice_values(input.order)) : null"
          taxes: "has(input.tax) ? odoo_wanted(steps.resolved.lines) : []"
    result: steps.saved

  save_credit:
    steps:
      is_new: {result: "!has(input.booking)"}
      bookings:
        each: input.parts
        expect:
          - that: "has(item.booking) || input.target.hint.parts.exists(own, default(own.tax_rate, -1) == default(item.tax_rate, -1))"
            else: "input.target.number + ' does not have all the tax rates of the credit note'"
        result: "has(item.booking) ? item.booking : input.target.hint.parts.filter(own, default(own.tax_rate, -1) == default(item.tax_rate, -1))[0].booking"
      period: {when: steps.is_new, call: confirm_period, with: {date: input.date, is_taxed: true}}
      goods: {result: "default(input.goods, []) + default(input.price_cuts, [])"}
      skus: {result: "steps.goods.map(one, one.sku) + input.parts.map(part, has(part.shipping), odoo_setting('shipping_product'))"}
      sold: {when: "steps.is_new && size(steps.skus) > 0", call: read_sold, with: {id: input.target_id, skus: steps.skus}}
      credited:
        when: "steps.is_new && input.kind != 'invoice' && steps.bookings.exists(one, size(one.accounts) > 1)"
        call: search
        with:
          model: "'account.move.line'"
          domain: "[['move_id.reversed_entry_id', '=', int(input.target_id)], ['parent_state', '=', 'posted'], ['display_type', '=', 'product']]"
          fields: "['account_id', 'tax_ids', 'amount_currency']"
      lines:
        result: >-
          flatten(input.parts.transformList(i, part, part.net != 0 || part.tax != 0,
          odoo_part_lines(part, steps.bookings[i], steps.goods, default(steps.sold.rows, []), default(steps.credited.rows, []))))
      currency: {when: steps.is_new, call: find_currency, with: {code: input.total.currency}}
      code: {result: "has(input.purpose) ? default(lookup('odoo', input.purpose + '_account', 'value'), '') : ''"}
      account:
        when: "steps.is_new && steps.code != ''"
        call: find_accounts
        with: {codes: "[steps.code]"}
        result: "result[steps.code][0].id"
      values:
        when: steps.is_new
        result:
          move_type: odoo_move_type(input.kind)
          invoice_origin: input.reference
          ref: "input.target.number + ', ' + input.reason"
          partner_id: "default(input.target.hint.contact, int(input.target.customer_id))"
          currency_id: steps.currency.id
          invoice_date: input.date
          invoice_payment_term_id: false
          invoice_line_ids: >-
            steps.lines.map(line, [0, 0, merge({'name': input.reason, 'account_id': default(steps.account, line.account_id), 'quantity': line.quantity,
            'price_unit': line.price, 'tax_ids': [[6, 0, line.tax_ids]]}, default(line.values, {}))])
      saved: {call: save_draft, with: {wanted: input, values?: steps.values, taxes: odoo_wanted(steps.lines)}}
    result: steps.saved

  save_debit:
    steps:
      saved: {call: save_credit, with: input}
    result: steps.saved

  save_money:
    steps:
      type: {result: "input.kind == 'refund' || input.total < 0 ? 'outbound' : 'inbound'"}
      period: {call: confirm_period, with: {date: input.date, is_taxed: false}}
      currency: {when: "!has(input.target)", call: find_currency, with: {code: input.total.currency}}
      method: {call: find_method, with: {account: input.account, provider?: input.provider, journal?: input.hint.journal, type: steps.type}}
      owed_on: {result: "coalesce(input.target.hint.account, input.hint.account, null)"}
      values:
        result:
          payment_type: steps.type
          partner_type: "'customer'"
          partner_id: "int(default(input.target.customer_id, input.customer_id))"
          destination_account_id?: steps.owed_on
          currency_id: "coalesce(input.target.hint.currency_id, steps.currency.id)"
          amount: abs(input.total.amount)
          date: input.date
          journal_id: steps.method.journal
          payment_method_line_id: steps.method.id
          payment_reference: input.reference
      created:
        call: save
        with:
          model: "'account.payment'"
          fields: odoo_payment_fields()
          values: "merge(steps.values, {odoo_names().memo: default(or_null(default(input.text, null)), input.reference)})"
      found: {call: list_payments, with: {kind: input.kind, reference: input.reference, row?: steps.created.row}}
      only: {call: compare_booking, with: {wanted: {kind: input.kind, reference: input.reference}, bookings: steps.found.bookings}}
    result: steps.only.booking

  # A payout is a journal entry in the clearing journal. Each amount has its own pair of items, so that it balances in the company's currency too.
  save_entry:
    steps:
      clearing: {call: find_method, with: {account: "'clearing'", provider?: input.provider, type: "'inbound'"}}
      bank: {call: find_method, with: {account: "'bank'", type: "input.total < 0 ? 'outbound' : 'inbound'"}}
      cost: {result: "find_account_row(table('odoo'), default(input.purpose, 'fees') + '_account', input)"}
      named: {expect: [{that: "input.fees == 0 || steps.cost.value != ''", else: "'tables/odoo.csv has no ' + steps.cost.name"}]}
      fees: {when: "input.fees != 0", call: find_accounts, with: {codes: "[steps.cost.value]"}, result: "result[steps.cost.value][0].id"}
      currency: {call: find_currency, with: {code: input.total.currency}}
      items:
        result: >-
          [['Payout', steps.bank.account, input.total], ['Payout', steps.clearing.account, -input.total]] + (input.fees == 0 ? []
          : [[name_payout_cost(input), steps.fees, input.fees], [name_payout_cost(input), steps.clearing.account, -input.fees]])
      created:
        when: "!has(input.booking)"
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
      found: {call: list_payouts, with: input}
      only: {call: compare_booking, with: {wanted: {kind: input.kind, reference: input.reference}, bookings: steps.found.bookings}}
    result: steps.only.booking

  post_booking:
    steps:
      posted:
        call: run
        with: {model: "has(input.account) ? 'account.payment' : 'account.move'", method: "'action_post'", ids: "[int(input.booking.id)]"}
      invoice:
        when: "input.kind == 'invoice'"
        call: show_invoice
        with: {id: input.booking.id, hint: "has(input.booking.hint) ? merge(input.booking.hint, {'is_new': default(input.hint.is_new, false)}) : null"}
        result: {standing: "'posted'", customer_id: result.customer_id, number: result.number, total: result.total, tax: result.tax, invoice: result}
      codes: {when: has(input.sales_order_id), result: "input.order.lines.map(line, odoo_line_code(line))"}
      # Only these products leave a sales order to invoice that is invoiced before its delivery.
      on_delivery:
        when: has(input.sales_order_id)
        call: search
        cache: 10m
        with: {model: "'product.product'", domain: "[['invoice_policy', '=', 'delivery']]", fields: "['default_code']", limit: 500}
        result: "size(result.rows) == 500 || result.rows.exists(row, row.default_code in steps.codes)"
      cleared: {when: "default(steps.on_delivery, false)", call: clear_offers, with: {id: input.sales_order_id}}
      note:
        when: "input.kind == 'credit_note'"
        call: list_documents
        with: {kind: input.kind, reference: input.reference}
        result: "result.bookings.filter(one, one.id == input.booking.id)[0]"
      payment:
        when: has(input.account)
        call: read_receivables
        with: {payments: "[int(input.booking.id)]", moves: "has(input.target_id) ? [int(input.target_id)] : []"}
        result: "odoo_posted_payment(input.booking, result.items, input)"
      booking: {result: "merge(input.booking, coalesce(steps.invoice, steps.note, steps.payment, {'standing': 'posted'}))"}
      named: {call: follow_contacts, with: {bookings: [steps.booking], customer_id: "coalesce(input.target.customer_id, input.customer_id, null)"}}
    result: "steps.named.bookings[0]"

  # Odoo's reconciling takes as much as it can, so a smaller amount is matched directly.
  # Posting would set all it can of a credit note against the invoice that it names, so the note is linked only now.
  apply_booking:
    steps:
      id: {result: int(input.booking.id)}
      target: {result: int(input.target_id)}
      cleared: {when: "default(input.booking.is_unfinished, false) && size(default(input.goods, [])) > 0", call: clear_offers, with: {move: steps.id}}
      linked:
        when: "default(input.booking.is_unfinished, false)"
        call: write
        with: {model: "'account.move'", ids: "[steps.id]", values: {reversed_entry_id: steps.target}}
      found:
        when: input.rest > 0
        call: read_receivables
        known: "default(input.booking.hint.items, null) != null ? input.booking.hint : null"
        with: {payments: "has(input.account) ? [steps.id] : []", moves: "has(input.account) ? [steps.target] : [steps.target, steps.id]"}
        result: "result.items.filter(one, one.standing == 'posted' && one.open != 0)"
      own: {result: "default(steps.found, []).filter(one, one.move != steps.target)"}
      debts: {result: "default(steps.found, []).filter(one, one.move == steps.target)"}
      most: {result: "math.least(abs(sum(steps.own.map(one, one.open.amount))), abs(sum(steps.debts.map(debt, debt.open.amount))))"}
      larger: {result: "steps.debts.filter(debt, debt.open > input.rest)"}
      reconciled:
        unless: "steps.most == 0 || steps.most != input.rest.amount"
        call: run
        with: {model: "'account.move.line'", method: "'reconcile'", ids: "(steps.debts + steps.own).map(one, one.id)"}
      matched:
        unless: "steps.most <= input.rest.amount || size(steps.larger) == 0"
        call: create
        with:
          model: "'account.partial.reconcile'"
          values:
            debit_move_id: "steps.larger[0].id"
            credit_move_id: "steps.own[0].id"
            debit_amount_currency: input.rest.amount
            credit_amount_currency: input.rest.amount
            amount: "round(input.rest / steps.larger[0].amount * steps.larger[0].balance, 6)"
    result:
      applied: "steps.reconciled == null && steps.matched == null ? input.apply - input.rest : input.apply"
      hint?: "input.hint.is_new ? {'is_new': true} : null"

  # With a `hint`, the invoice has just been created.
  show_invoice:
    steps:
      found:
        call: search
        with:
          model: "'account.move'"
          domain: >-
            ['|', '&', ['id', '=', int(input.id)], ['move_type', '=', 'out_invoice'],
             '&', '&', ['reversed_entry_id', '=', int(input.id)], ['move_type', '=', 'out_refund'], ['state', '=', 'posted']]
          fields: >-
            ['name', 'state', 'posted_before', 'partner_id', 'commercial_partner_id', 'invoice_date_due', 'currency_id',
             'amount_total', 'amount_tax', 'amount_residual', 'invoice_payment_term_id']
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
      hint:
        result: >-
          default(input.hint.is_new, null) != null
          ? {'is_new': input.hint.is_new, 'debts': steps.lines.map(row, row.display_type == 'payment_term', odoo_new_debt(row))}
          : steps.row.partner_id[0] != steps.row.commercial_partner_id[0] ? {'contact': steps.row.partner_id[0]} : null
    result:
      hint?: steps.hint
      discount?: steps.discount
      written_off?: steps.written_off
      id: steps.row.id
      number: steps.row.name
      customer_id: "steps.row.commercial_partner_id[0]"
      customer: "or_null(steps.row.commercial_partner_id[1])"
      due: or_null(steps.row.invoice_date_due)
      total: "odoo_money(steps.row.amount_total, steps.currency)"
      tax: "odoo_money(steps.row.amount_tax, steps.currency)"
      open: "odoo_money(steps.row.state == 'cancel' ? 0 : steps.row.amount_residual, steps.currency)"
      credited: >-
        money(0, steps.currency) + sum(steps.found.rows.filter(row, row.id != steps.row.id).map(row, odoo_money(row.amount_total, row.currency_id[1])))
      cancelled: "steps.row.state == 'cancel'"
      parts: "steps.parts.map(part, merge(part, {'tax_rate': odoo_rate(part.booking.taxes, steps.taxes.rows)}))"
