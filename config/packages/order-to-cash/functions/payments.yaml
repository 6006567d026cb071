# Which invoices a payment is for, and how it is divided among them.

functions:
  # The invoices that were found, in the order in which a payment names them.
  as_named:
    takes: {found: [invoice_match], numbers: [text]}
    returns: [invoice_match]
    is: "distinct(flatten(numbers.map(number, found.filter(one, one.number.upper() == number.upper()))) + found)"
    examples:
      - {found: [{number: A1}, {number: A2}], numbers: [a2, a1], is: [{number: A2}, {number: A1}]}

  # The invoices of the orders that a transfer names: one with just its amount, or else all that are open, or else all.
  by_amount:
    takes: {found: [invoice_match], amount: money}
    returns: [invoice_match]
    let:
      same: "found.filter(one, one.open == amount)"
      open: "found.filter(one, one.open > 0)"
    is: "size(same) > 0 ? [same[0]] : size(open) > 0 ? open : found"
    examples:
      - {found: [{open: 44 EUR}, {open: 58 EUR}], amount: 58 EUR, is: [{open: 58 EUR}]}
      - {found: [{open: 0 EUR}, {open: 58 EUR}], amount: 50 EUR, is: [{open: 58 EUR}]}

  # Which of these invoices a transfer pays. An ERP outside the region has no names. `match_transfer` is in actors/books/remittance.rs.
  match_invoices:
    takes: {payment: payment_progress, invoices: [invoice_match]}
    returns: {paid: [invoice_match], doubted: [invoice_match], suggested: [invoice_match]}
    let:
      others: "invoices.filter(one, !('invoice/' + to_key(one.number) in default(payment.passed, [])))"
      offered: >-
        others.map(one, default(one.customer, '').startsWith('withheld ') ? merge(one, {'customer': ''})
        : merge(one, {'taught': key_customer(one) in default(payment.taught, [])}))
      transfer: {text: payment.text, payer: name_payer(payment.payer), amount: payment.rest, numbers: payment.invoices, trusted?: payment.trusted}
    is: "as_offered(match_transfer(transfer, offered), others)"

  # Puts the ERP's own invoices in place of those that were matched.
  as_offered:
    takes: {matched: map, invoices: [invoice_match]}
    returns: {paid: [invoice_match], doubted: [invoice_match], suggested: [invoice_match]}
    let:
      by_id: "index_by(invoices, 'id')"
    is: "matched.transformMap(name, list, list.map(one, by_id[one.id][0]))"

  name_payer:
    takes: {payer: text}
    returns: text
    is: "payer == 'unknown' ? '' : payer"

  key_customer:
    takes: {invoice: invoice_match}
    returns: text
    is: "has(invoice.customer) ? sha256(invoice.customer).substring(0, 16) : ''"

  describe_doubt:
    takes: {invoices: [invoice_match]}
    returns: text
    is: "'it names ' + invoices.map(one, one.number + ' of ' + one.customer + ' with ' + one.open + ' open').join(' and ') + ', but comes from another payer'"

  # The numbers for which the ERP is asked first. Those of a person, a payer's advice or an order need no guessing.
  list_asked_numbers:
    takes: {payment: payment_progress}
    returns: [text]
    is: "payment.invoices + (default(payment.guesses, false) ? read_transfer_text(payment.text).others.filter(one, !(one in payment.invoices)) : [])"

  all_but_first:
    takes: {items: list}
    returns: list
    is: "items.transformList(i, one, i > 0, one)"

  # Adds money to one entry of a map, and drops entries that have none left.
  add_to:
    takes: {amounts: map, key: text, amount: money}
    returns: map
    is: "merge(amounts, {key: default(amounts[key], 0) + amount}).transformMap(each, sum, sum > 0, sum)"

  # True if a person's shares of a payment are amounts of its currency, for different invoices, and at most `most` together.
  shares_fit:
    takes: {shares: [payment_share], most: money}
    returns: bool
    is: >-
      size(shares) > 0 && size(distinct(shares.map(one, one.number.upper()))) == size(shares) && sum(shares.map(one, one.amount)) <= most.amount
      && shares.all(one, one.amount > 0 && one.amount == round(one.amount, decimals(most.currency)))
    examples:
      - {shares: [{number: A1, amount: 4}, {number: A2, amount: 6}], most: 10 EUR, is: true}
      - {shares: [{number: A1, amount: 4.005}], most: 10 EUR, is: false}

  # The shares of a transfer that takes the same discount off each of several invoices: a multiple of 0.5 %, and at most 5 %.
  share_discount:
    takes: {found: [invoice_match], amount: money}
    returns: [payment_share]
    let:
      open: "size(found) < 2 || found.exists(one, one.open.currency != amount.currency || one.open <= 0) ? amount : sum(found.map(one, one.open))"
      rate: "open <= amount ? 0 : round((open - amount).amount * 200 / open.amount, 0) / 200"
    is: >-
      rate == 0 || rate > 0.05 || abs(to_minor(round(open * (1 - rate)) - amount)) > size(found) ? []
      : allocate(amount, found.map(one, one.open)).transformList(i, share, {'number': found[i].number, 'amount': share.amount})
    examples:
      - found: [{number: A1, open: 1200 EUR}, {number: A2, open: 600 EUR}]
        amount: 1764 EUR
        is: [{number: A1, amount: 1176}, {number: A2, amount: 588}]
      - {found: [{number: A1, open: 1200 EUR}, {number: A2, open: 600 EUR}], amount: 1770 EUR, is: []}

  # The keys of the orders that a text may name: each of its first numbers, in each system that fills no role.
  list_order_keys:
    takes: {text: text}
    returns: [text]
    let:
      fillers: "[system_for('receivables'), system_for('payments'), system_for('tax'), system_for('mail')]"
      shops: "systems_of('order-to-cash').filter(name, !(name in fillers)) + own_shops() + (size(systems_of('subscription')) > 0 ? ['billing'] : [])"
    is: "flatten(order_numbers(text).transformList(i, number, i < 10, shops.map(shop, shop + '-' + to_key(number))))"

  # The keys under which a shop may have reported a payout in the week before the bank had it.
  list_payout_keys:
    takes: {amount: money, day: date}
    returns: [text]
    is: "[0, 1, 2, 3, 4, 5, 6, 7].map(days, payout_key(amount, date(add_days(day, -days))))"

  why_left_over:
    takes: {stated: [text], found: [text]}
    returns: text
    let:
      unknown: "stated.filter(number, !(number.upper() in found))"
    is: "size(unknown) == 0 ? 'it is more than the payer states for invoices' : 'the ERP has no invoice ' + unknown.join(', ')"
    examples:
      - {stated: [a1, A2], found: [A1], is: the ERP has no invoice A2}

  describe_shares:
    takes: {shares: [payment_share], currency: text}
    returns: text
    is: "shares.map(one, money(one.amount, currency) + ' to invoice ' + one.number).join(', ')"

  # What a payment offers to the next invoice: the share that a person has given it, or else all that is left.
  next_offer:
    takes: {payment: payment_progress}
    returns: money
    is: >-
      size(payment.shares) == 0 ? payment.rest : math.least(payment.rest,
      money(sum(payment.shares.map(one, one.number.upper() == payment.found[0].number.upper(), one.amount)), payment.rest.currency))

  # A shop says itself which order a payment is for, and a refund is booked against the invoice that was paid.
  can_unapply:
    takes: {payment: payment_progress, state: text}
    returns: bool
    is: >-
      state in ['applied', 'unapplied'] && size(payment.applied) > 0 && payment.channel != 'shop' && payment.explained == 0 && size(payment.returns) == 0
      && !has(payment.transferred)

  # The ids of the invoices of a payment that a person means by a key, or by `all`.
  chosen_invoices:
    takes: {applied: map, key: text}
    returns: [text]
    is: "keys(applied).filter(id, key == 'all' || id == 'invoice/' + key)"

  # What went back of a payment, less the refunds that are booked.
  unexplained:
    takes: {payment: payment_progress}
    returns: money
    is: "sum(payment.returns.map(one, one.amount)) - payment.explained"

  # A shop and its provider may date one payment differently. A bank does not.
  # The id has `~other:` if a person has retried a message with a known id and other content.
  is_other_payment:
    takes: {report: {channel: text, date: date, amount: money}, id: text, payment: payment_progress}
    returns: bool
    is: >-
      report.amount != payment.amount || report.channel == 'transfer' && report.date != payment.date || id.contains('~other:')

  describe_payment_wait:
    takes: {state: text}
    returns: text
    let:
      waits:
        expecting: "'Waiting up to an hour for an order to name it.'"
        claiming: "'Waiting up to an hour for the invoice of the order that it names.'"
        offering: "'Waiting for the booking on the invoice.'"
        awaiting_credit: "'Waiting up to an hour for the credit note to its refund.'"
        awaiting_refund: "'Waiting for the payment provider to report the refund.'"
    is: "default(waits[state == 'releasing' ? 'offering' : state], '')"

  # The cause under which an unapplied payment waits.
  name_cause:
    takes: {trouble: text}
    returns: text
    let:
      causes:
        - ["trouble.startsWith('it names no invoice')", "'Payment without a known reference'"]
        - ["trouble.endsWith(' from another payer')", "'Payment by another payer'"]
        - ["trouble.startsWith('the bank marks') || trouble.startsWith('its type ')", "'Receipt that may be no payment'"]
        - ["trouble.contains(' had only ')", "'Overpayment'"]
        - ["trouble.endsWith(' is paid')", "'Payment for a settled invoice'"]
        - ["trouble.contains(' is in ')", "'Payment in another currency'"]
        - ["trouble.startsWith('it fits no payout')", "'Unknown payout'"]
    is: "(causes.map(one, one[0], one[1]) + ['Unapplied payment'])[0]"

  payment_rests:
    takes: {state: text}
    returns: bool
    is: >-
      state in ['expecting', 'unapplied', 'applied', 'contested', 'awaiting_credit', 'uncovered', 'awaiting_refund', 'not_paid_back', 'paid_out']

  name_reverser:
    takes: {system: text}
    returns: text
    is: "has_role('receivables.reverse_payment') ? system + ' will reverse ' : 'You will be asked to reverse in ' + system + ' '"
