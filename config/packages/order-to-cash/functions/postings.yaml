# The messages by which an order hands its payments and credits to their records.

functions:
  # The posting of a shop's only payment, if that settles the first invoice just after its issue. Nobody else knows of that invoice yet, so
  # the order books it without the records of payment and invoice, and tells them afterwards.
  plan_own_payment:
    takes: {order: order_progress, invoice: invoice, key: text, today: date}
    returns?: posting
    let:
      is_whole: >-
        order.invoice == null && !has(order.report.since) && invoice.open == invoice.total
        && default(order.report.payments, []).map(one, one.amount) == [invoice.total]
    is: >-
      is_whole
      ? find_payment_posting(plan_sale(list_facts(order, key, today), order.books + order.plan.postings, describe_erp(order, default(order.not_before, null))))
      : null

  find_payment_posting:
    takes: {plan: plan}
    returns?: posting
    is: "plan.next == 'payment' ? plan.postings[0] : null"

  # A posting of the kind payment, as its invoice keeps it.
  to_booked:
    takes: {order: order_progress, posting: posting}
    returns: booked_payment
    let:
      stated: "(default(order.report.payments, []).filter(one, one.id == posting.fact) + [{}])[0]"
    is:
      payment: "'payment/' + to_key(posting.key)"
      channel: "'shop'"
      reference: "company_prefix() + to_key(posting.key) + '-1'"
      date: posting.date
      amount: posting.amount
      account?: "default(stated.gift_card, false) ? 'gift_card' : null"
      provider?: stated.provider

  report_payment:
    takes: {order: order_progress, posting: posting}
    returns: map
    let:
      booked: "to_booked(order, posting)"
    is:
      channel: booked.channel
      account?: booked.account
      provider?: booked.provider
      payer: order.sale.customer.name
      text: "'Order ' + order.sale.number"
      date: posting.date
      amount: posting.amount
      invoices: "[]"

  list_matches:
    takes: {books: [posting]}
    returns: [invoice_match]
    is: "list_postings(books, 'invoice').map(one, {'id': one.id, 'number': one.number, 'open': one.amount})"

  list_goods:
    takes: {lines: [posted_line], currency: text}
    returns: [credited_goods]
    is: "lines.map(line, has(line.sku), {'sku': line.sku, 'quantity': line.quantity, 'net': money(default(line.net, 0), currency)})"

  # The message to an invoice for a posting of the kind credit, refund or rest.
  request_credit:
    takes: {order: order_progress, posting: posting}
    returns: credit_request
    let:
      currency: posting.amount.currency
      refund: "(default(order.report.refunds, []).filter(one, posting.kind == 'refund' && one.id == posting.fact) + [null])[0]"
      invoice: "order.books.filter(one, one.kind == 'invoice' && one.id == posting.id)[0]"
      why: "{'refund': 'Refund of order %s', 'credit': 'Order %s was changed', 'rest': 'Order %s was cancelled'}[posting.kind]"
    is:
      fact: "posting.kind + '/' + posting.key"
      date: posting.date
      amount: "posting.kind == 'rest' ? null : posting.amount"
      parts: >-
        default(posting.lines, []).map(line, {'tax_rate': default(line.tax_rate, null), 'shipping': default(line.shipping, null),
        'net': money(default(line.net, 0), currency), 'tax': money(default(line.tax, 0), currency)})
      goods: "list_goods(posting.kind == 'rest' ? default(invoice.lines, []) : default(posting.goods, []), currency)"
      reason: "coalesce(refund.reason, why.format([order.sale.number]))"
      refunded: "refund != null && !default(refund.by_bank, false)"
      payment: "default(refund.payment, null) != null && size(list_postings(order.books, 'invoice')) == 1 ? 'payment/' + to_key(refund.payment) : null"

  # What the shop had taken and not paid back at the go-live. An invoice that is taken over has it already.
  list_earlier_payments:
    takes: {order: order_progress}
    returns: [booked_payment]
    let:
      since: "has(order.report.since) ? date(order.report.since, company_zone()) : ''"
      paid: "default(order.report.payments, []).filter(one, planned_day(one, find_go_live(order)) < since)"
      back: "sum(default(order.report.refunds, []).map(one, planned_day(one, find_go_live(order)) < since, one.amount.amount))"
      taken: "take_quantities(paid.map(one, one.amount.amount), back)"
    is: "paid.transformList(i, one, one.amount.amount > taken[i], to_earlier_payment(one, taken[i]))"

  to_earlier_payment:
    takes: {payment: payment, paid_back: number}
    returns: booked_payment
    is:
      payment: "'payment/' + to_key(payment.id)"
      channel: "'earlier'"
      reference: "''"
      date: fact_day(payment)
      amount: "payment.amount - money(paid_back, payment.amount.currency)"
      account?: "default(payment.gift_card, false) ? 'gift_card' : null"
      provider?: payment.provider
