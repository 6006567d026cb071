# Conversions of Stripe Billing's objects.

functions:
  # Stripe makes a product for each one-off line, and nobody can give that metadata. Without a SKU, a line is booked like a fee.
  stripe_sku:
    takes: {product: stripe_product}
    returns?: text
    is: >-
      coalesce(or_null(default(product.metadata.sku, '')), lookup('stripe_products', product.id, 'sku'), lookup('stripe_products', product.name, 'sku'),
      lookup('stripe_products', '*', 'sku'), null)
    examples:
      - {product: {id: prod_1, name: Seat, metadata: {sku: SEAT}}, is: SEAT}

  # `rates` are Stripe's tax rates by id, and `skus` those of its products. Inclusive tax is part of a line's amount.
  stripe_to_line:
    takes: {line: map, currency: text, rates: map, skus: map}
    returns: billed_line
    let:
      taxes: "default(line.taxes, [])"
      product: "default(line.pricing.price_details.product, '')"
      discounts: "size(default(line.pretax_credit_amounts, [])) > 0 ? line.pretax_credit_amounts : default(line.discount_amounts, [])"
      net: "line.amount - sum(discounts.map(one, one.amount)) - sum(taxes.map(one, one.tax_behavior == 'inclusive', one.amount))"
      # A period ends at the moment at which the next begins.
      from: "default(line.period.end, 0) > default(line.period.start, 0) ? date(timestamp(line.period.start), company_zone()) : null"
      next: "from == null ? null : date(timestamp(line.period.end), company_zone())"
    is:
      sku: "default(skus[product], null)"
      description: "default(line.description, '-')"
      net: "stripe_money(net, currency)"
      tax: "stripe_money(sum(taxes.map(one, one.amount)), currency)"
      tax_rate: "sum(taxes.map(one, one.amount != 0, rates[one.tax_rate_details.tax_rate]))"
      of?: line.of
      from: from
      until: "from == null ? null : math.greatest(from, date(add_days(next, -1)))"
    examples:
      - line: {amount: 1309, discount_amounts: [{amount: 119}], taxes: [{amount: 190, tax_behavior: inclusive, tax_rate_details: {tax_rate: txr_1}}],
               period: {start: 1709208000, end: 1711800000}, pricing: {price_details: {product: prod_1}}}
        currency: eur
        rates: {txr_1: 19}
        skus: {prod_1: SEAT}
        is: {sku: SEAT, description: "-", net: 10 EUR, tax: 1.90 EUR, tax_rate: 19, from: "2024-02-29", until: "2024-03-29"}
      - {line: {amount: 500, pricing: null}, currency: eur, rates: {}, skus: {}, is: {sku: null, description: "-", net: 5 EUR, tax: 0 EUR, tax_rate: 0, from: null, until: null}}

  # A line of a credit note has the product and the period of the line that it credits.
  stripe_to_credit:
    takes: {note: map, lines: [stripe_invoice_line_item], rates: map, skus: map}
    returns: billed_credit
    let:
      by_id: >-
        index_by(lines.map(line, {'id': line.id, 'period': line.period, 'pricing': default(line.pricing, null),
        'of': stripe_to_line(line, note.currency, rates, skus).net}), 'id')
      credited: "note.lines.data.map(line, merge(line, {'credits': default(line.invoice_line_item, '')}))"
      refunded: "sum(note.refunds.map(one, one.amount_refunded))"
    is:
      id: note.id
      number: note.number
      date: "date(timestamp(default(note.effective_at, note.created)), company_zone())"
      lines: "credited.map(line, stripe_to_line(merge(line, default(by_id[line.credits][0], {})), note.currency, rates, skus))"
      total: "stripe_money(note.total, note.currency)"
      refunds: "note.refunds.map(one, default(one.type, 'refund') != 'payment_record_refund', {'id': one.refund, 'amount': stripe_money(one.amount_refunded, note.currency)})"
      to_balance: >-
        stripe_money(default(note.customer_balance_transaction, null) == null ? 0 : note.post_payment_amount - refunded - default(note.out_of_band_amount, 0), note.currency)

  # Stripe has both null and empty texts.
  stripe_to_party:
    takes: {id: text, name?: text, email?: text, address?: stripe_address, tax_ids: list}
    returns: party
    let:
      place:
        street?: or_null(address.line1)
        street2?: or_null(address.line2)
        city?: or_null(address.city)
        region?: or_null(address.state)
        postal_code?: or_null(address.postal_code)
        country?: or_null(address.country)
    is:
      id: id
      account: true
      name: "coalesce(or_null(name), or_null(email), id)"
      email: or_null(email)
      tax_id: "default(tax_ids[0].value, null)"
      address: "address == null ? null : place"

  stripe_to_payment:
    takes: {payment: stripe_invoice_payment}
    returns: payment
    is:
      id: "coalesce(payment.payment.payment_intent, payment.payment.charge)"
      date: "date(timestamp(payment.status_transitions.paid_at), company_zone())"
      amount: "stripe_money(payment.amount_paid, payment.currency)"
      provider: "'stripe'"

  # A subscription that is past due goes on while Stripe tries again.
  stripe_service_state:
    takes: {status: text}
    returns: text
    let:
      states: {incomplete: "'pending'", trialing: "'active'", active: "'active'", past_due: "'active'", unpaid: "'suspended'", paused: "'suspended'",
               canceled: "'ended'", incomplete_expired: "'ended'"}
    is: "states[status]"

  # For the tie-out, from Stripe's own totals alone. The balance counts as a gift card.
  stripe_state_sale:
    takes: {invoice: stripe_invoice, notes: [stripe_credit_note]}
    returns: stated_sale
    let:
      at: "string(timestamp(default(invoice.effective_at, invoice.status_transitions.finalized_at)))"
      used: "stripe_money(default(invoice.ending_balance, invoice.starting_balance) - invoice.starting_balance, invoice.currency)"
      total: "stripe_money(invoice.total, invoice.currency)"
      paid: "invoice.payments.data.filter(one, one.status == 'paid' && one.payment.type != 'payment_record')"
      voided: "invoice.status == 'void' ? [{'id': 'void', 'at': string(timestamp(invoice.status_transitions.voided_at)), 'amount': total}] : []"
      credits: "notes.filter(note, default(note.customer_balance_transaction, null) == null)"
    is:
      id: "'billing-' + to_key(invoice.number)"
      number: invoice.number
      customer: {name?: invoice.customer_name, email?: invoice.customer_email}
      country?: invoice.customer_address.country
      placed_at: at
      shipped_at: at
      total: total
      taxes: "[{'tax': stripe_money(sum(default(invoice.total_taxes, []).map(one, one.amount)), invoice.currency)}]"
      credits: "voided + credits.map(note, {'id': note.id, 'at': string(timestamp(default(note.effective_at, note.created))), 'amount': stripe_money(note.total, note.currency)})"
      payments: >-
        paid.map(one, stripe_state_payment(stripe_to_payment(one).id, one.status_transitions.paid_at, one.amount_paid, one.currency))
        + flatten(credits.map(note, stripe_state_refunds(note))) + (used.amount > 0 ? [{'id': 'balance-' + to_key(invoice.number), 'at': at, 'amount': used, 'via': 'gift_card'}] : [])

  stripe_state_payment:
    takes: {id: text, at: number, units: number, currency: text}
    returns: stated_payment
    is: {id: id, at: string(timestamp(at)), amount: "stripe_money(units, currency)", via: "'provider'", provider: "'stripe'"}

  stripe_state_refunds:
    takes: {note: stripe_credit_note}
    returns: [stated_payment]
    is: "note.refunds.map(one, default(one.type, 'refund') != 'payment_record_refund', stripe_state_payment(one.refund, note.created, -one.amount_refunded, note.currency))"

  # A negative invoice, or a credit note for the balance, is a credit of a sale of nothing.
  stripe_state_balance_note:
    takes: {note: map, invoice: stripe_invoice}
    returns: stated_sale
    let:
      at: "string(timestamp(coalesce(note.effective_at, note.status_transitions.finalized_at, note.created)))"
      amount: "stripe_money(abs(note.total), note.currency)"
      tax: "stripe_money(abs(sum(default(note.total_taxes, []).map(one, one.amount))), note.currency)"
    is:
      id: "'billing-' + to_key(note.number)"
      number: note.number
      country?: invoice.customer_address.country
      placed_at: at
      shipped_at: at
      total: amount * 0
      taxes: []
      credits: "[{'id': note.id, 'at': at, 'amount': amount, 'taxes': [{'tax': tax}]}]"
      payments: "[{'id': note.id, 'at': at, 'amount': -amount, 'via': 'gift_card'}]"

  # `lines` has those of the documents that have more than Stripe lists with them.
  stripe_state_lines:
    takes: {document: map, lines: map, zone: text}
    returns: list
    is: "default(lines[document.id][0].lines, document.lines.data).map(line, stripe_state_line(line, document.currency, zone))"

  stripe_state_line:
    takes: {line: map, currency: text, zone: text}
    returns: map
    let:
      off: "size(default(line.pretax_credit_amounts, [])) > 0 ? line.pretax_credit_amounts : default(line.discount_amounts, [])"
      included: "default(line.taxes, []).filter(tax, tax.tax_behavior == 'inclusive')"
      first: "default(line.period.start, 0) < default(line.period.end, 0) ? date(timestamp(line.period.start), zone) : null"
    is:
      id: line.id
      line?: line.invoice_line_item
      net: "stripe_money(line.amount - sum((off + included).map(one, one.amount)), currency)"
      from?: first
      until?: "first == null ? null : math.greatest(first, date(add_days(date(timestamp(line.period.end), zone), -1)))"

  stripe_state_credit:
    takes: {note: stripe_credit_note, invoice: stripe_invoice, lines: map, zone: text}
    returns: map
    is:
      id: "'billing-' + to_key(default(note.customer_balance_transaction, null) == null ? invoice.number : note.number)"
      number: note.number
      day: "date(timestamp(default(note.effective_at, note.created)), zone)"
      lines: "stripe_state_lines(note, lines, zone)"

  # A void credits every line.
  stripe_state_periods:
    takes: {invoice: stripe_invoice, notes: [stripe_credit_note], lines: map, request: figures_request, since: text}
    returns: [service_period]
    let:
      at: "string(timestamp(default(invoice.effective_at, invoice.status_transitions.finalized_at)))"
      stated: {id: "'billing-' + to_key(invoice.number)", number: invoice.number, at: at, day: "date(at, request.zone)", lines: "stripe_state_lines(invoice, lines, request.zone)"}
      voided: >-
        invoice.status != 'void' ? [] : [merge(stated, {'day': date(timestamp(invoice.status_transitions.voided_at), request.zone),
        'lines': stated.lines.map(line, {'line': line.id, 'net': line.net})})]
    is: "list_service_periods(stated, notes.map(note, stripe_state_credit(note, invoice, lines, request.zone)) + voided, request.from, since)"
