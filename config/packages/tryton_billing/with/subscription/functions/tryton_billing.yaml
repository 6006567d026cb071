# Conversions of Tryton's invoices and subscriptions.

functions:
  # A credit note is a change of the invoice that it was made from.
  tryton_to_change:
    takes: {kind: text, row: map}
    returns: map
    let:
      at: "tryton_to_time(default(row.write_date, row.create_date))"
    is:
      id: "kind + '-' + string(row.id) + '@' + at"
      kind: kind
      subject: "string(size(default(row.origin_invoices, [])) == 1 ? row.origin_invoices[0] : row.id)"
      changed_at: at

  # A consumption has the first day of its period, which lasts until the next one (`generate_consumption` of sale_subscription).
  tryton_to_period:
    takes: {consumed: [tryton_billing_sale_subscription_line_consumption], next: [tryton_billing_sale_subscription_line_consumption]}
    returns: map
    let:
      line: "consumed[0].line"
    is:
      line: "consumed[0].invoice_line"
      from: "tryton_to_date(consumed[0].date)"
      until: "size(next) > 0 ? date(add_days(tryton_to_date(next[0].date), -1)) : tryton_to_date(default(line.consumed_until, line.subscription.end_date))"

  tryton_to_party:
    takes: {party: tryton_billing_party, tax_id?: text, address?: tryton_billing_party_address}
    returns: party
    let:
      streets: "default(address.street, '').split('\\n')"
      place:
        street?: "or_null(streets[0])"
        street2?: "or_null(streets.transformList(i, street, i > 0, street).join(', '))"
        city?: or_null(address.city)
        postal_code?: or_null(address.postal_code)
        country?: address.country.code
    is:
      id: string(party.id)
      account: true
      name: party.name
      email: "or_null(default(party.email, null))"
      tax_id: tax_id
      address: "address == null ? null : place"

  # Tryton states tax for the whole document, so the first line of each tax gets what rounding leaves. `sign` is -1 for a credit note.
  tryton_to_lines:
    takes: {document: tryton_billing_invoice, sign: number}
    returns: [billed_line]
    let:
      currency: document.currency.code
      rows: >-
        document.line_lines.map(line, {'id': line.id, 'net': tryton_money(line.amount, currency), 'by': string(default(line.taxes[0].id, 0)),
        'rate': tryton_number(default(line.taxes[0].rate, 0)), 'sku': or_null(default(line.product.code, null)),
        'text': coalesce(or_null(line.description), line.product.name, '-')})
      groups: "index_by(rows, 'by')"
      rests: >-
        groups.transformMap(by, same, sum([money(0, currency)] + document.taxes.map(tax, string(tax.tax) == by, tryton_money(tax.amount, currency)))
        - sum(same.map(row, round(row.net * row.rate))))
    is: >-
      rows.map(row, {'sku': row.sku, 'description': row.text, 'net': round(row.net * sign), 'tax_rate': row.rate * 100,
      'tax': round((round(row.net * row.rate) + rests[row.by] * (groups[row.by][0].id == row.id ? 1 : 0)) * sign)})

  # A line of a credit note has the period of the line that it credits. `credited` has those lines by their `origin`.
  tryton_to_credit:
    takes: {note: tryton_billing_invoice, credited: map}
    returns: billed_credit
    let:
      total: "-tryton_money(note.total_amount, note.currency.code)"
    is:
      id: "'note-' + string(note.id)"
      number: note.number
      date: tryton_to_date(note.invoice_date)
      lines: "tryton_to_lines(note, -1).transformList(i, line, merge(line, default(credited[default(note.line_lines[i].origin, '')][0].period, {})))"
      total: total
      refunds: []
      to_balance: total * 0

  # "Cancel" reverses the invoice's move. A credit "with refund" cancels the invoice too, but by the credit note's move.
  tryton_voided_at:
    takes: {invoice: tryton_billing_invoice}
    returns?: text
    is: "default(invoice.cancel_move.origin, '').startsWith('account.move,') ? tryton_to_time(invoice.cancel_move.create_date) : null"

  tryton_find_obstacle:
    takes: {invoice: tryton_billing_invoice, notes: [tryton_billing_invoice]}
    returns?: text
    let:
      lines: "flatten(([invoice] + notes).map(one, one.line_lines))"
      used: "lines.map(line, default(line.taxes[0].id, 0))"
      is_taxed_simply: >-
        lines.all(line, size(line.taxes) <= 1 && default(line.taxes[0].type, 'percentage') == 'percentage')
        && ([invoice] + notes).all(one, one.taxes.all(stated, stated.tax in used))
      is_ours: "default(invoice.reference, '').matches('(^|-)billing-')"
    is: >-
      is_ours ? 'Syncline has booked it there: TRYTON_BILLING_URL must not name the database of the books'
      : tryton_number(invoice.total_amount) < 0 ? 'it is a credit note that was not made from one invoice'
      : notes.exists(note, tryton_number(note.total_amount) > 0) ? 'a document that was made from it charges more'
      : !is_taxed_simply ? 'it has a tax that is not the only percentage of a line' : null

  tryton_to_invoice:
    takes: {invoice: tryton_billing_invoice, notes: [tryton_billing_invoice], periods: map}
    returns: billed_invoice
    let:
      spans: "invoice.line_lines.map(line, default(periods[string(line.id)][0], {}).transformMap(name, value, name != 'line', value))"
      lines: "tryton_to_lines(invoice, 1).transformList(i, line, merge(line, spans[i]))"
      credited: >-
        index_by(invoice.line_lines.transformList(i, line, {'origin': 'account.invoice.line,' + string(line.id), 'period': merge(spans[i], {'of': lines[i].net})}),
        'origin')
      voided_at: tryton_voided_at(invoice)
      total: "tryton_money(invoice.total_amount, invoice.currency.code)"
    is:
      number: invoice.number
      date: tryton_to_date(invoice.invoice_date)
      at: tryton_start_of(tryton_to_date(invoice.invoice_date))
      customer: "tryton_to_party(invoice.party, default(invoice.party_tax_identifier.code, null), invoice.invoice_address)"
      lines: lines
      total: total
      from_balance: total * 0
      payments: []
      credits: "notes.map(note, tryton_to_credit(note, credited))"
      voided_on: "voided_at == null ? null : date(voided_at, company_zone())"
      is_written_off: false
      obstacle: "tryton_find_obstacle(invoice, notes)"

  # Tryton closes a subscription once its last period is consumed, which may be on that period's first day. A running one is a draft
  # while somebody edits it. The items are the lines that are in service today, or else on its first or last day.
  tryton_to_subscription:
    takes: {row: tryton_billing_sale_subscription, today: date}
    returns: subscription_facts
    let:
      payer: "default(row.invoice_party, row.party)"
      start: tryton_to_date(row.start_date)
      end: tryton_to_date(row.end_date)
      after: "end == null ? null : date(add_days(end, 1))"
      day: "math.greatest(start, math.least(today, default(end, today)))"
      lines: "row.lines.filter(line, tryton_to_date(line.start_date) <= day && default(tryton_to_date(line.end_date), day) >= day)"
      next: "row.lines.map(line, line.next_consumption_date != null, tryton_to_date(line.next_consumption_date))"
      has_run: "row.state in ['running', 'closed'] || row.next_invoice_date != null"
    is:
      customer: "tryton_to_party(payer, default(payer.tax_identifier.code, null), row.invoice_address)"
      account: or_null(row.reference)
      currency: row.currency.code
      state: "row.state == 'cancelled' ? 'ended' : !has_run ? 'pending' : default(end, today) < today ? 'ended' : 'active'"
      starts_at: tryton_start_of(start)
      renews_at: "tryton_start_of(size(next) > 0 ? math.least(next) : coalesce(after, tryton_to_date(row.next_invoice_date), start))"
      ends_at: "after == null ? null : tryton_start_of(after)"
      items: "lines.map(line, tryton_to_item(line, row.currency.code))"

  tryton_to_item:
    takes: {line: tryton_billing_sale_subscription_line, currency: text}
    returns: map
    let:
      quantity: "default(line.quantity, 1)"
    is:
      id: string(line.id)
      sku: line.service.product.code
      quantity: "quantity == int(quantity) ? int(quantity) : quantity"
      price: "line.consumption_recurrence == null || line.unit_price == null ? null : price(tryton_number(line.unit_price), currency)"

  tryton_state_sale:
    takes: {invoice: tryton_billing_invoice, notes: list}
    returns: stated_sale
    let:
      currency: invoice.currency.code
      total: "tryton_money(invoice.total_amount, currency)"
      voided_at: tryton_voided_at(invoice)
      credits: "notes.map(note, {'id': note.number, 'at': tryton_to_date(note.invoice_date), 'amount': -tryton_money(note.total_amount, currency)})"
    is:
      id: "'billing-' + to_key(invoice.number)"
      number: invoice.number
      customer: {name: invoice.party.name}
      country?: invoice.invoice_address.country.code
      placed_at: tryton_to_date(invoice.invoice_date)
      shipped_at: tryton_to_date(invoice.invoice_date)
      total: total
      taxes: "[{'tax': tryton_money(invoice.tax_amount, currency)}]"
      credits: "credits + (voided_at == null ? [] : [{'id': 'void', 'at': voided_at, 'amount': total}])"

  # The days of an invoice line that has `consumed` these. `all` are the consumptions of its subscription's line, by date.
  tryton_state_span:
    takes: {consumed: [tryton_billing_sale_subscription_line_consumption], all: [tryton_billing_sale_subscription_line_consumption]}
    returns: map
    let:
      line: "consumed[0].line"
      last_start: tryton_to_date(last(consumed).date)
      following: "all.map(row, tryton_to_date(row.date)).filter(day, day > last_start)"
    is:
      from: "tryton_to_date(consumed[0].date)"
      until: "size(following) > 0 ? date(add_days(following[0], -1)) : tryton_to_date(default(line.consumed_until, line.subscription.end_date))"

  # A credited line with a product is no bare amount, even if it has no origin.
  tryton_state_credited:
    takes: {line: tryton_billing_invoice_line, currency: text}
    returns: map
    is:
      net: "-tryton_money(line.amount, currency)"
      line?: "default(line.origin, '').startsWith('account.invoice.line,') ? line.origin.split(',')[1] : line.product == null ? null : 'none'"

  tryton_state_periods:
    takes: {invoice: tryton_billing_invoice, notes: list, spans: map, request: figures_request, since: text}
    returns: [service_period]
    let:
      currency: invoice.currency.code
      day: tryton_to_date(invoice.invoice_date)
      lines: "invoice.line_lines.map(line, merge({'id': string(line.id), 'net': tryton_money(line.amount, currency)}, default(spans[string(line.id)], {})))"
      stated: {id: "'billing-' + to_key(invoice.number)", number: invoice.number, at: tryton_start_of(day), day: day, lines: lines}
      credits: >-
        notes.map(note, {'id': stated.id, 'number': note.number, 'day': tryton_to_date(note.invoice_date),
        'lines': note.line_lines.map(line, tryton_state_credited(line, currency))})
      voided_at: tryton_voided_at(invoice)
      voided: "voided_at == null ? [] : [merge(stated, {'day': date(voided_at, request.zone), 'lines': lines.map(line, {'line': line.id, 'net': line.net})})]"
    is: "list_service_periods(stated, credits + voided, request.from, since)"
