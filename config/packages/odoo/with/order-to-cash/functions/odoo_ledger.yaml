# Translates Odoo's records into the shapes of the role `ledger`.

functions:
  # A contact person stands for the company.
  odoo_candidate:
    takes: {row: odoo_partner, buyer: party}
    returns: ledger_customer
    is:
      id: string(row.id)
      name: "default(or_null(row.name), '')"
      code: string(row.id)
      is_archived: "!row.active"
      is_branch: "row.id != row.commercial_partner_id[0]"
      stands_for?: "row.id != row.commercial_partner_id[0] ? string(row.commercial_partner_id[0]) : null"
      marks: "odoo_texts([row.ref])"
      tax_ids: "odoo_texts([row.vat])"
      emails: "odoo_texts([row.email_normalized])"
      postal_codes: "odoo_texts([row.zip])"
      hint: {id: string(row.id), position: row.property_account_position_id, is_at_address: "odoo_is_at_address(row, buyer)"}

  odoo_address_fields:
    returns: [text]
    is: "['street', 'street2', 'zip', 'city', 'country_code']"

  # False if the contact `row` has another address than the buyer's for invoices. Capitals, blanks and punctuation do not count.
  odoo_is_at_address:
    takes: {row: map, buyer: party}
    returns: bool
    let:
      own: "odoo_address_fields().map(name, default(row[name], false) == false ? '' : row[name])"
      pairs: >-
        [[own[0] + own[1], default(buyer.address.street, '') + default(buyer.address.street2, '')], [own[2], default(buyer.address.postal_code, '')],
         [own[3], default(buyer.address.city, '')], [own[4], default(buyer.address.country, '')]]
        .map(pair, pair.map(text, regex.replace(text.lower(), r'[^\pL\pN]', '')))
    is: "pairs[0][1] == '' || pairs.all(pair, pair[1] in ['', pair[0]])"
    examples:
      - {row: {street: 1 Quay, street2: Flat 2, zip: "20457"}, buyer: {name: A, address: {street: "1 quay, flat 2"}}, is: true}
      - {row: {street: 1 Quay, zip: "20457"}, buyer: {name: A, address: {street: 1 Quay, postal_code: "10115"}}, is: false}
      - {row: {street: false}, buyer: {name: A, address: {country: DE}}, is: true}

  odoo_move_type:
    takes: {kind: text}
    returns: text
    is: "kind == 'invoice' ? 'out_invoice' : 'out_refund'"

  # `state` is that of a journal entry, a payment or a sales order.
  odoo_standing:
    takes: {state: text}
    returns: text
    is: "state in ['draft', 'sent'] ? 'draft' : state in ['cancel', 'canceled', 'rejected'] ? 'cancelled' : 'posted'"

  odoo_net_advice:
    returns: text
    is: "'A tax may be included in prices, or Odoo has too few decimals for a quantity or its price (Settings, Technical, Decimal Accuracy).'"

  odoo_document_fields:
    returns: [text]
    is: "['name', 'state', 'amount_total', 'amount_tax', 'currency_id', 'partner_id']"

  # `row` is an invoice, a credit note or a sales order. A credit note is unfinished until it names its invoice.
  odoo_document:
    takes: {row: map}
    returns: ledger_booking
    is:
      id: string(row.id)
      number?: "row.name in [false, '/'] ? null : row.name"
      standing: "row.state == 'draft' && default(row.posted_before, false) ? 'reopened' : odoo_standing(row.state)"
      customer_id: "string(default(odoo_id(row.partner_id), 0))"
      total: "odoo_money(row.amount_total, row.currency_id[1])"
      tax: "odoo_money(row.amount_tax, row.currency_id[1])"
      is_unfinished: "odoo_id(default(row.reversed_entry_id, false)) == null"

  odoo_payment_fields:
    returns: [text]
    is: "['state', 'amount', 'currency_id', 'payment_type', 'partner_id']"

  odoo_payment:
    takes: {row: odoo_payment, kind: text}
    returns: ledger_booking
    is:
      id: string(row.id)
      standing: odoo_standing(row.state)
      customer_id: "string(default(odoo_id(row.partner_id), 0))"
      total: "odoo_money((row.payment_type == 'outbound') == (kind == 'refund') ? row.amount : -row.amount, row.currency_id[1])"

  # A posted payment counts with what it has put on the customer's account. The items do not name another document that it pays.
  odoo_posted_payment:
    takes: {payment: ledger_booking, items: list, wanted: map}
    returns: ledger_booking
    let:
      own: "items.filter(one, string(one.payment) == payment.id && one.standing == 'posted')"
      total: "payment.total * 0 + sum(own.map(one, wanted.kind == 'refund' ? one.amount : -one.amount))"
      matches: "flatten(own.map(one, one.matches))"
      is_applied: "matches.exists(id, items.exists(one, string(one.move) == default(wanted.target_id, '') && id in one.matches))"
    is: >-
      merge(payment, {'standing': 'posted', 'total': total, 'applied': is_applied ? total : total * 0, 'hint': {'items': items},
      'other_target': has(wanted.target_id) && size(matches) > 0 && !is_applied ? 'another document' : null,
      'customer_id': string(default(own[0].partner, payment.customer_id))})

  # `rows` are the journal items of one entry, in pairs. One that has no value in the company's currency has booked nothing.
  odoo_payout:
    takes: {rows: [odoo_move_line]}
    returns: ledger_booking
    let:
      amounts: "rows.map(row, odoo_money(row.balance != 0 || abs(row.amount_currency) < 1 ? row.amount_currency : 0, row.currency_id[1]))"
      pairs: "[amounts[0], -amounts[0]] + (size(amounts) > 2 ? [amounts[2], -amounts[2]] : [])"
    is:
      id: "string(rows[0].move_id[0])"
      standing: "odoo_standing(rows[0].parent_state)"
      total: "amounts[0]"
      fees: "size(amounts) > 2 ? amounts[2] : amounts[0] * 0"
      details: [{what: "'the lines'", sent: "pairs.map(one, string(one)).join(', ')", booked: "amounts.map(one, string(one)).join(', ')"}]

  # `debts` are the journal items of an invoice on its customer's account, or for a refund those of a credit note.
  odoo_target:
    takes: {debts: list, kind: text}
    returns: ledger_target
    is:
      number: "debts[0].number"
      standing: "debts[0].standing"
      customer_id: "string(debts[0].partner)"
      open: "sum(debts.map(debt, kind == 'refund' ? -debt.open : debt.open))"
      hint: {account: "debts[0].account", currency_id: "debts[0].currency_id"}

  odoo_receivable:
    takes: {row: map}
    returns: map
    is:
      id: row.id
      move: "row.move_id[0]"
      number: "default(or_null(default(row.move_name, null)), 'the invoice')"
      standing: "odoo_standing(default(row.parent_state, 'posted'))"
      payment: "odoo_id(default(row.payment_id, false))"
      journal: "default(row.journal_id, null)"
      account: "row.account_id[0]"
      partner: "row.partner_id[0]"
      currency_id: "row.currency_id[0]"
      balance: row.balance
      matches: "row.matched_debit_ids + row.matched_credit_ids"
      amount: "odoo_money(row.amount_currency, row.currency_id[1])"
      open: "odoo_money(row.amount_residual_currency, row.currency_id[1])"

  # The journal item of a new invoice on its customer's account, as `read_receivables` would find it, without names.
  odoo_new_debt:
    takes: {row: map}
    returns: map
    is:
      id: row.id
      move_id: "[row.move_id[0]]"
      account_id: "[row.account_id[0]]"
      partner_id: "[row.partner_id[0]]"
      currency_id: row.currency_id
      balance: null
      amount_currency: row.amount_currency
      amount_residual_currency: row.amount_currency
      matched_debit_ids: "[]"
      matched_credit_ids: "[]"
