# Tryton's parties, invoices, sales and moves as the bookkeeper's customers and bookings.

functions:
  # A party with inactive identifiers or email addresses, such as those that a merge leaves, is listed twice: with all of them it counts as archived.
  tryton_candidates:
    takes: {party: tryton_party, searched: [text]}
    returns: [ledger_customer]
    is: >-
      ((party.identifiers + party.contact_mechanisms).all(one, tryton_is_set(one.active)) ? [false] : [false, true])
      .map(with_inactive, tryton_candidate(party, searched, with_inactive))

  # `save_customer` gives no type to its reference, nor to a tax id from outside the EU.
  tryton_candidate:
    takes: {party: tryton_party, searched: [text], with_inactive: bool}
    returns: ledger_customer
    let:
      identifiers: "party.identifiers.filter(one, with_inactive || tryton_is_set(one.active))"
      is_ours: "party.identifiers.exists(one, one.type == null && one.code.matches('^[0-9a-f]{16}$'))"
    is:
      id: string(party.id)
      name: "default(party.name, '')"
      code: party.code
      is_archived: "with_inactive || !tryton_is_set(party.active)"
      stands_for?: "party.replaced_by == null ? null : string(party.replaced_by)"
      marks: "identifiers.map(one, one.type == null, one.code)"
      tax_ids: >-
        identifiers.map(one, one.id == party.tax_identifier || one.code_compact in searched
        || is_ours && one.type == null && one.code.matches('^[A-Z0-9]+$') && !one.code.matches('^[0-9]{16}$'), one.code_compact)
      emails: "party.contact_mechanisms.map(one, with_inactive || tryton_is_set(one.active), default(one.value, ''))"
      postal_codes: "party.addresses.map(one, or_null(one.postal_code) != null, one.postal_code)"

  tryton_is_invoice:
    takes: {wanted: ledger_request}
    returns: bool
    is: "wanted.kind in ['invoice', 'credit_note']"

  # Tryton also calls an invoice cancelled that a credit note has settled in full. Here that one is posted, and credited.
  tryton_standing:
    takes: {row: map}
    returns: text
    is: >-
      row.state in ['draft', 'validated'] ? 'draft'
      : row.state == 'cancelled' && !default(row.cancel_move.origin, '').startsWith('account.invoice,') ? 'cancelled' : 'posted'

  # `move` is the one that applies a credit note. A sale's invoice has the party that the sale names for it, which may be another.
  tryton_invoice_booking:
    takes: {row: map, wanted: ledger_request, move?: map}
    returns: ledger_booking
    let:
      sign: "wanted.kind == 'invoice' ? 1 : -1"
      named: "default(row.sales, []).map(sale, string(sale.id) == default(wanted.sales_order_id, ''), coalesce(sale.invoice_party, sale.party))"
    is:
      id: string(row.id)
      number?: row.number
      standing: tryton_standing(row)
      customer_id: "row.party.id in named ? wanted.customer_id : string(row.party.id)"
      total: "tryton_money(row.total_amount, row.currency.code) * sign"
      tax: "tryton_money(row.tax_amount, row.currency.code) * sign"
      applied: "move == null ? money(0, row.currency.code) : tryton_applied(move, wanted).sum"
      other_target?: "move == null ? null : tryton_applied(move, wanted).other"
      is_unfinished: "move != null"
      details: >-
        move == null || !has(wanted.apply) ? []
        : [{'what': 'the applied amount', 'sent': wanted.apply, 'booked': -tryton_sum(tryton_paying_lines(move, wanted.kind), move)}]
      hint: {move?: move}

  # The answer to posting has all fields of the invoice.
  tryton_posted_booking:
    takes: {row: map, wanted: ledger_request}
    returns: ledger_booking
    let:
      is_invoice: "wanted.kind == 'invoice' && tryton_standing(row) == 'posted'"
    is: "merge(tryton_invoice_booking(row, wanted, null), is_invoice ? {'invoice': merge(tryton_invoice(row, []), {'hint': {'balance': tryton_balance(row)}})} : {})"

  tryton_sale_booking:
    takes: {row: tryton_sale}
    returns: ledger_booking
    is:
      id: string(row.id)
      number?: row.number
      standing: "row.state in ['draft', 'quotation'] ? 'draft' : row.state == 'cancelled' ? 'cancelled' : 'posted'"
      customer_id: string(row.party.id)
      total: "tryton_money(row.total_amount, row.currency.code)"
      tax: "tryton_money(row.tax_amount, row.currency.code)"
      hint: row

  tryton_balance:
    takes: {row: map}
    returns: map
    is: {id: row.id, number: row.number, account: row.account, party: row.party.id, open: tryton_number(row.amount_to_pay),
         currency: row.currency.code, standing: tryton_standing(row)}

  # The hints of earlier releases have neither a currency nor a standing.
  tryton_target:
    takes: {balance: map, wanted: ledger_request}
    returns: ledger_target
    is:
      number: "default(balance.number, 'the draft ' + string(balance.id))"
      customer_id: string(balance.party)
      open: "tryton_money(wanted.kind == 'refund' ? -balance.open : balance.open, default(balance.currency, wanted.total.currency))"
      standing: "default(balance.standing, 'posted')"
      hint: balance

  # A move with the `currency` of its first line, and the lines that are in it, each with its `amount`.
  tryton_move:
    takes: {row: map}
    returns: map
    let:
      own: row.company.currency.code
      currency: "default(row.lines[0].second_currency.code, own)"
      lines: "row.lines.map(line, default(line.second_currency.code, own) == currency, merge(line, {'amount': tryton_line_amount(line, own).amount}))"
    is: "merge(row, {'currency': currency, 'lines': lines})"

  tryton_sum:
    takes: {lines: list, move: map}
    returns: money
    is: "money(sum(lines.map(line, line.amount)), move.currency)"

  # The lines on the customer's account that pay an invoice or, for a refund, a credit note.
  tryton_paying_lines:
    takes: {move: map, kind: text}
    returns: list
    is: "move.lines.filter(line, line.party != null && (kind == 'refund' ? line.amount > 0 : line.amount < 0))"

  tryton_is_unmatched:
    takes: {line: map}
    returns: bool
    is: "line.invoice_payment == null && line.reconciliation == null"

  # The `sum` that pays the target, also by a clerk's reconciliation, and the `other` document that the move pays.
  tryton_applied:
    takes: {move: map, wanted: ledger_request}
    returns: map
    let:
      matched: "tryton_paying_lines(move, wanted.kind).filter(line, !tryton_is_unmatched(line))"
      settled: "default(wanted.context.invoice.lines_to_pay, []).map(owed, owed.reconciliation != null, owed.reconciliation)"
      own: "matched.filter(line, line.invoice_payment == int(wanted.target_id) || line.reconciliation in settled)"
    is: {sum: "abs(tryton_sum(own, move))", other: "default(matched.map(line, !(line in own), default(line.invoice_payments[0].number, 'another entry'))[0], null)"}

  # Tryton lists the lines of a move from the last to the first.
  tryton_paid_out:
    takes: {move: map, wanted: ledger_request}
    returns: map
    is: >-
      sum_payout_debits(move.lines.reverse().map(line, {'id': line.account.code, 'debit': line.amount}),
      list_payout_debits(wanted).map(one, {'use': one.use, 'id': tryton_account(one.use, wanted)}), move.currency)

  tryton_move_booking:
    takes: {move: map, wanted: ledger_request}
    returns: ledger_booking
    let:
      owed: "move.lines.filter(line, line.party != null)"
    is:
      id: string(move.id)
      standing: move.state
      customer_id?: "has(wanted.customer_id) && size(owed) > 0 ? string(owed[0].party) : null"
      total: >-
        wanted.kind == 'payout' ? tryton_paid_out(move, wanted).total
        : wanted.kind == 'entry' ? tryton_sum(move.lines.filter(line, line.amount > 0), move)
        : tryton_sum(owed.filter(line, line.party == owed[0].party), move) * (wanted.kind == 'refund' ? 1 : -1)
      fees?: "wanted.kind == 'payout' ? tryton_paid_out(move, wanted).fees : null"
      applied?: "has(wanted.target_id) ? tryton_applied(move, wanted).sum : null"
      other_target?: "has(wanted.target_id) ? tryton_applied(move, wanted).other : null"
      is_unfinished: has(wanted.apply)
      hint: {move: move}
