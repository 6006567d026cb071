# How a credit note is divided among the tax rates of its invoice. A part is a share of a document: see types/commerce.yaml.

expressions:
  gross(parts): "sum(parts.map(part, part.net + part.tax))"

  part_key(part): "string([default(part.tax_rate, null), default(part.booking, null)])"

  # The parts of an invoice, less those that were credited.
  parts_left(parts, credited): >-
    distinct(parts.map(part, part_key(part))).map(key,
      cel.bind(own, parts.filter(part, part_key(part) == key), cel.bind(gone, credited.filter(part, part_key(part) == key),
      merge(own[0], {'net': sum(own.map(part, part.net)) - sum(gone.map(part, part.net)),
        'tax': sum(own.map(part, part.tax)) - sum(gone.map(part, part.tax))}))))
    .filter(part, part.net != 0 || part.tax != 0)

  # The parts of a credit note: all that is left, or the shop's own figures for each rate if they fit, or else a share of each part.
  credit_parts(left, amount, wanted): >-
    amount == gross(left) ? left : cel.bind(by_rate,
      flatten(distinct(wanted.map(part, default(part.tax_rate, -1))).map(rate,
        take_parts(left.filter(part, default(part.tax_rate, -1) == rate), wanted.filter(part, default(part.tax_rate, -1) == rate)))),
      gross(by_rate) == amount ? by_rate : share_parts(left, amount)).filter(part, part.net != 0 || part.tax != 0)

  take_parts(left, wanted): >-
    gross(wanted) <= 0 || gross(wanted) > gross(left) ? [] : cel.bind(weights, left.map(part, part.net + part.tax),
      cel.bind(nets, allocate(sum(wanted.map(part, part.net)), weights), cel.bind(taxes, allocate(sum(wanted.map(part, part.tax)), weights),
      left.transformList(i, part, merge(part, {'net': nets[i], 'tax': taxes[i]})))))

  share_parts(left, amount): >-
    cel.bind(shares, allocate(amount, left.map(part, part.net + part.tax)), left.transformList(i, part,
      cel.bind(tax, shares[i] == 0 ? shares[i] : round(part.tax * shares[i].amount / (part.net + part.tax).amount),
      merge(part, {'net': shares[i] - tax, 'tax': tax}))))

  # What is left to credit of an invoice, after our credit notes and those that somebody has written in the ERP.
  creditable(invoice, credited): >-
    invoice.cancelled ? invoice.total * 0 : invoice.total - math.greatest(gross(credited), default(invoice.credited, 0))

  # The question before a credit note. What exceeds the open amount was paid, and is paid back.
  describe_credit(system, amount, invoice): >-
    system + ' will write a credit note of ' + amount + ' to ' + default(invoice.customer, 'the customer of ' + invoice.number)
    + (amount <= invoice.open ? '.' : ', and ' + (amount - invoice.open) + ' will be paid back. That cannot be undone.')

  # What an invoice has of payments on the clearing account, and of one payment.
  paid_by_card(payments): "sum(payments.map(one, one.channel != 'transfer', one.amount))"
  paid_by(payments, payment): "sum(payments.map(one, one.payment == payment, one.amount))"

  # What is still to be credited. A payment says how much of it the invoice `keeps`, so that a refund that is booked meanwhile counts.
  credit_amount(invoice): >-
    !has(invoice.wanted.keeps) ? default(invoice.wanted.amount, invoice.open)
    : math.greatest(paid_by(invoice.payments, invoice.wanted.payment) - invoice.wanted.keeps, invoice.open * 0)

  # Says why `invoice.credit` cannot be booked; empty if it can. A refund of what the customer is owed needs no further credit note.
  find_credit_trouble(invoice): >-
    cel.bind(paid, has(invoice.wanted.payment) ? paid_by(invoice.payments, invoice.wanted.payment) : paid_by_card(invoice.payments),
    invoice.credit.currency != invoice.open.currency ? 'the invoice is in ' + invoice.open.currency : invoice.credit < 0 ? 'the amount is negative'
    : invoice.wanted.refunded && invoice.credit > paid ? 'only ' + money(paid, invoice.open.currency) + ' of the refunded payment are booked on it'
    : invoice.credit - invoice.back > creditable(invoice.erp, invoice.credited)
      ? 'only ' + creditable(invoice.erp, invoice.credited) + ' are left to credit'
    : invoice.back == 0 && !default(invoice.wanted.by_person, false) && (has(invoice.wanted.amount) || has(invoice.wanted.keeps))
      && !default(invoice.wanted.confirmed, false) && default(invoice.erp.credited, 0) > gross(invoice.credited)
      ? 'somebody has written a credit note in the ERP, which may be for this refund' : '')

  # A refund from the clearing account, at most of one payment: the one that is named, else one of this amount, else the newest.
  refund_of(amount, payments, named): >-
    cel.bind(cards, payments.filter(one, one.channel != 'transfer'),
    cel.bind(from, last(cards + cards.filter(one, one.amount == amount) + cards.filter(one, one.payment == named)),
      {'amount': math.least(amount, from.amount), 'account': 'clearing', 'payment': from.payment}))

  less_wanted(wanted, amount): "wanted != null && has(wanted.amount) ? merge(wanted, {'amount': wanted.amount - amount}) : wanted"

  # What each payment of an invoice loses by a refund, the newest first. A refund that names a payment takes only from that.
  refund_shares(payments, refund): >-
    cel.bind(most, payments.map(one, one.payment == default(refund.payment, one.payment) ? one.amount : one.amount * 0),
    payments.transformList(i, one, {'payment': one.payment,
      'amount': math.greatest(one.amount * 0, math.least(most[i], refund.amount - sum(most.transformList(j, newer, j > i, newer))))}))

  less_shares(payments, shares): "payments.transformList(i, one, merge(one, {'amount': one.amount - shares[i].amount})).filter(one, one.amount > 0)"

  owed_to_customer(invoice): "invoice.back + default(invoice.on_account, 0)"

  # Adds money to one entry of a map, and drops entries that have none left.
  add_to(amounts, key, amount): "merge(amounts, {key: default(amounts[key], 0) + amount}).transformMap(each, sum, sum > 0, sum)"

  # True if a person's shares of a payment are amounts of its currency, for different invoices, and at most `most` together.
  shares_fit(shares, most): >-
    size(shares) > 0 && size(distinct(shares.map(one, one.number.upper()))) == size(shares) && sum(shares.map(one, one.amount)) <= most.amount
    && shares.all(one, one.amount > 0 && one.amount == round(one.amount, decimals(most.currency)))

  why_left_over(stated, found): >-
    cel.bind(unknown, stated.filter(number, !(number.upper() in found)),
    size(unknown) == 0 ? 'it is more than the payer states for invoices' : 'the ERP has no invoice ' + unknown.join(', '))

  describe_shares(shares, currency): "shares.map(one, money(one.amount, currency) + ' to invoice ' + one.number).join(', ')"

  # What a payment offers to the next invoice: the share that a person has given it, or else all that is left.
  next_offer(payment): >-
    size(payment.shares) == 0 ? payment.rest : math.least(payment.rest,
    money(sum(payment.shares.map(one, one.number.upper() == payment.found[0].number.upper(), one.amount)), payment.rest.currency))

  # A shop says itself which order a payment is for, and a refund is booked against the invoice that was paid.
  can_unapply(payment, state): >-
    state in ['applied', 'unapplied'] && size(payment.applied) > 0 && payment.channel != 'shop' && payment.explained == 0 && size(payment.returns) == 0
    && !has(payment.transferred)

  # The ids of the invoices of a payment that a person means by a key, or by `all`.
  chosen_invoices(applied, key): "keys(applied).filter(id, key == 'all' || id == 'invoice/' + key)"

  # What is open by our bookings alone. The ERP may have less, since people book there too.
  open_by_us(invoice): >-
    math.greatest(invoice.erp.total - sum(invoice.payments.map(one, one.amount)) - gross(invoice.credited) + owed_to_customer(invoice), invoice.open * 0)

  # The newest booking of the payment that is being unapplied.
  next_release(invoice): "last(invoice.payments.filter(one, one.payment == invoice.release.payment))"

  # What went back of a payment, less the refunds that are booked.
  unexplained(payment): "sum(payment.returns.map(one, one.amount)) - payment.explained"

  # A shop and its provider may date one payment differently. A bank does not.
  # The id has `~other:` if a person has retried a message with a known id and other content.
  is_other_payment(report, id, payment): >-
    report.amount != payment.amount || report.channel == 'transfer' && report.date != payment.date || id.contains('~other:')
