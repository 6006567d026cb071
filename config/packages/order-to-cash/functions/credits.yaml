# How a credit note is divided among the tax rates of its invoice. A part is the share of a document that has one rate.

functions:
  gross:
    takes: {parts: [part]}
    returns: money
    is: "sum(parts.map(part, part.net + part.tax))"
    examples:
      - {parts: [{tax_rate: 19, net: 100 EUR, tax: 19 EUR}, {tax_rate: 7, net: 100 EUR, tax: 7 EUR}], is: 226 EUR}

  part_key:
    takes: {part: part}
    returns: text
    is: "string([default(part.tax_rate, null), default(part.booking, null)])"

  part_left:
    takes: {parts: [part], credited: [part], key: text}
    returns: part
    let:
      own: "parts.filter(part, part_key(part) == key)"
      gone: "credited.filter(part, part_key(part) == key)"
    is: >-
      merge(own[0], {'net': sum(own.map(part, part.net)) - sum(gone.map(part, part.net)),
      'tax': sum(own.map(part, part.tax)) - sum(gone.map(part, part.tax))})

  # The parts of an invoice, less those that were credited.
  parts_left:
    takes: {parts: [part], credited: [part]}
    returns: [part]
    is: "distinct(parts.map(part, part_key(part))).map(key, part_left(parts, credited, key)).filter(part, part.net != 0 || part.tax != 0)"
    examples:
      - parts: [{tax_rate: 19, net: 100 EUR, tax: 19 EUR}, {tax_rate: 7, net: 100 EUR, tax: 7 EUR}]
        credited: [{tax_rate: 19, net: 50 EUR, tax: 9.50 EUR}, {tax_rate: 7, net: 100 EUR, tax: 7 EUR}]
        is: [{tax_rate: 19, net: 50 EUR, tax: 9.50 EUR}]

  # The shop's own figures, on the parts of their rates. A sales tax with too many rates to list is on parts without one.
  place_parts:
    takes: {left: [part], wanted: [part]}
    returns: [part]
    let:
      rates: "left.map(part, default(part.tax_rate, -1))"
      homes: "wanted.map(part, default(part.tax_rate, -1) in rates ? default(part.tax_rate, -1) : -1)"
    is: >-
      flatten(distinct(homes).map(rate,
      place_shipping(left.transformList(i, part, rates[i] == rate, part), wanted.transformList(i, part, homes[i] == rate, part))))
    examples:
      - left: [{net: 100 USD, tax: 8 USD}, {tax_rate: 0, net: 100 USD, tax: 0 USD}]
        wanted: [{tax_rate: 8, net: 100 USD, tax: 8 USD}]
        is: [{net: 100 USD, tax: 8 USD}]

  # Shipping may have an account of its own. So it gets a part of its own, and comes off the invoice's part for shipping if there is one.
  place_shipping:
    takes: {left: [part], wanted: [part]}
    returns: [part]
    let:
      shipping: "wanted.filter(part, has(part.shipping))"
      others: "wanted.filter(part, !has(part.shipping))"
      own: "left.filter(part, has(part.shipping))"
      apart: >-
        take_parts(left.filter(part, !has(part.shipping)), others)
        + take_parts(size(own) > 0 ? own : left, shipping).map(part, merge(part, {'shipping': true}))
    is: "gross(apart) == gross(wanted) && gross(wanted) <= gross(left) ? apart : take_parts(left, wanted)"
    examples:
      - left: [{net: 100 EUR, tax: 19 EUR}, {net: 10 EUR, tax: 1.90 EUR, shipping: true}]
        wanted: [{net: 50 EUR, tax: 9.50 EUR}]
        is: [{net: 50 EUR, tax: 9.50 EUR}]
      - left: [{net: 110 EUR, tax: 20.90 EUR}]
        wanted: [{net: 50 EUR, tax: 9.50 EUR}, {net: 10 EUR, tax: 1.90 EUR, shipping: true}]
        is: [{net: 50 EUR, tax: 9.50 EUR}, {net: 10 EUR, tax: 1.90 EUR, shipping: true}]

  # The parts of a credit note: all that is left, or the shop's own figures, or without those a share of each part.
  credit_parts:
    takes: {left: [part], amount: money, wanted: [part]}
    returns: [part]
    let:
      is_all: "amount == gross(left)"
      by_rate: "is_all ? [] : place_parts(left, wanted)"
    is: "is_all ? left : (gross(by_rate) == amount ? by_rate : share_parts(left, amount)).filter(part, part.net != 0 || part.tax != 0)"
    examples:
      - left: [{tax_rate: 19, net: 100 EUR, tax: 19 EUR}, {tax_rate: 7, net: 100 EUR, tax: 7 EUR}]
        amount: 59.50 EUR
        wanted: [{tax_rate: 19, net: 50 EUR, tax: 9.50 EUR}]
        is: [{tax_rate: 19, net: 50 EUR, tax: 9.50 EUR}]
      - left: [{tax_rate: 19, net: 100 EUR, tax: 19 EUR}, {tax_rate: 7, net: 100 EUR, tax: 7 EUR}]
        amount: 113 EUR
        wanted: []
        is: [{tax_rate: 19, net: 50 EUR, tax: 9.50 EUR}, {tax_rate: 7, net: 50 EUR, tax: 3.50 EUR}]

  take_parts:
    takes: {left: [part], wanted: [part]}
    returns: [part]
    is: "gross(wanted) <= 0 || gross(wanted) > gross(left) ? [] : spread_parts(left, wanted)"

  spread_parts:
    takes: {left: [part], wanted: [part]}
    returns: [part]
    let:
      weights: "left.map(part, part.net + part.tax)"
      nets: "allocate(sum(wanted.map(part, part.net)), weights)"
      taxes: "allocate(sum(wanted.map(part, part.tax)), weights)"
    is: "left.transformList(i, part, merge(part, {'net': nets[i], 'tax': taxes[i]}))"

  share_parts:
    takes: {left: [part], amount: money}
    returns: [part]
    let:
      shares: "allocate(amount, left.map(part, part.net + part.tax))"
    is: "left.transformList(i, part, share_part(part, shares[i]))"

  # A cent of tax on so little that its rate gives none is left out, since an ERP has no line for it.
  share_part:
    takes: {part: part, amount: money}
    returns: part
    let:
      tax: "amount == 0 ? amount : round(part.tax * amount.amount / (part.net + part.tax).amount)"
      kept: "part.net == 0 || round(part.tax * (amount - tax).amount / part.net.amount) != 0 ? tax : tax * 0"
    is: "merge(part, {'net': amount - kept, 'tax': kept})"
    examples:
      - {part: {tax_rate: 19, net: 100 EUR, tax: 19 EUR}, amount: 59.50 EUR, is: {tax_rate: 19, net: 50 EUR, tax: 9.50 EUR}}
      - {part: {tax_rate: 7, net: 40 EUR, tax: 2.80 EUR}, amount: 0.08 EUR, is: {tax_rate: 7, net: 0.08 EUR, tax: 0 EUR}}

  # What is left to credit of an invoice, after our credit notes and what somebody has credited or written off in the ERP.
  creditable:
    takes: {invoice: invoice, credited: [part]}
    returns: money
    is: >-
      invoice.cancelled ? invoice.total * 0 : invoice.total - math.greatest(gross(credited), default(invoice.credited, 0)) - default(invoice.written_off, 0)
    examples:
      - {invoice: {cancelled: false, total: 226 EUR, credited: 200 EUR}, credited: [{tax_rate: 19, net: 100 EUR, tax: 19 EUR}], is: 26 EUR}
      - {invoice: {cancelled: false, total: 226 EUR, written_off: 226 EUR}, credited: [], is: 0 EUR}

  all_written_off:
    takes: {invoice: invoice_progress}
    returns: money
    is: "invoice.open * 0 + default(invoice.written_off, 0) + default(invoice.erp.written_off, 0)"

  # True if the last payment was a transfer that has left a rest, about which nothing is decided.
  is_paid_short:
    takes: {invoice: invoice_progress}
    returns: bool
    is: >-
      invoice.open > 0 && invoice.back == 0 && size(invoice.payments) > 0 && last(invoice.payments).channel == 'transfer'
      && last(invoice.payments).reference != default(invoice.judged, '')

  # The invoice's own terms, or else those of the setting.
  find_discount:
    takes: {invoice: invoice_progress}
    returns?: {until: date, amount: money}
    is: >-
      has(invoice.erp.discount) ? invoice.erp.discount : !has(invoice.issued_on) || cash_discount() <= 0 ? null
      : {'until': date(timestamp(invoice.issued_on) + cash_discount_within()), 'amount': round(invoice.erp.total * cash_discount() / 100)}

  # The reason for which the rest of an invoice is credited without a person; empty if there is none. A payer may round by a cent.
  find_allowance:
    takes: {invoice: invoice_progress}
    returns: text
    let:
      discount: "is_paid_short(invoice) ? find_discount(invoice) : null"
      is_discount: "discount != null && last(invoice.payments).date <= discount.until && to_minor(invoice.open) <= to_minor(discount.amount) + 1"
      is_small: "is_paid_short(invoice) && tolerance().exists(most, most.currency == invoice.open.currency && invoice.open <= most)"
    is: "is_small && !(is_discount && to_minor(invoice.open) + 1 >= to_minor(discount.amount)) ? 'Small difference' : is_discount ? 'Cash discount' : ''"

  # The question before a credit note. What exceeds the open amount was paid, and is paid back.
  describe_credit:
    takes: {system: text, amount: money, invoice: invoice_progress}
    returns: text
    is: >-
      system + ' will write a credit note of ' + amount + ' to ' + default(invoice.customer, 'the customer of ' + invoice.number)
      + (amount <= invoice.open ? '.' : ', and ' + (amount - invoice.open) + ' will be paid back. That cannot be undone.')

  # What is still to be credited. A payment says how much of it the invoice `keeps`, so that a refund that is booked meanwhile counts.
  credit_amount:
    takes: {invoice: invoice_progress}
    returns: money
    is: >-
      !has(invoice.wanted.keeps) ? default(invoice.wanted.amount, invoice.open)
      : math.greatest(paid_by(invoice.payments, invoice.wanted.payment) - invoice.wanted.keeps, invoice.open * 0)

  # True if the shop states the tax of a credit, and the invoice has too little left at those rates.
  lacks_rates:
    takes: {invoice: invoice_progress}
    returns: bool
    let:
      left: "parts_left(invoice.erp.parts, invoice.credited)"
      wanted: "default(invoice.wanted.parts, [])"
    is: "gross(wanted) == invoice.credit && invoice.credit != gross(left) && gross(place_parts(left, wanted)) != invoice.credit"

  # Says why a new credit note needs a person; empty if it does not.
  find_doubt:
    takes: {invoice: invoice_progress}
    returns: text
    let:
      is_stated: "!default(invoice.wanted.by_person, false) && (has(invoice.wanted.amount) || has(invoice.wanted.keeps))"
    is: >-
      invoice.back != 0 || !is_stated || default(invoice.wanted.confirmed, false) ? ''
      : default(invoice.erp.credited, 0) > gross(invoice.credited) ? 'somebody has written a credit note in the ERP, which may be for this refund'
      : lacks_rates(invoice) ? 'the invoice has too little left at its tax rates' : ''

  # Says why `invoice.credit` cannot be booked; empty if it can. A refund of what the customer is owed needs no further credit note, and one
  # that the ERP has under its reference is only taken over.
  find_credit_trouble:
    takes: {invoice: invoice_progress}
    returns: text
    let:
      paid: "has(invoice.wanted.payment) ? paid_by(invoice.payments, invoice.wanted.payment) : paid_by_card(invoice.payments)"
      left: "creditable(invoice.erp, invoice.credited)"
      unfit: >-
        invoice.credit.currency != invoice.open.currency ? 'the invoice is in ' + invoice.open.currency : invoice.credit < 0 ? 'the amount is negative'
        : invoice.wanted.refunded && invoice.credit > paid ? 'only ' + money(paid, invoice.open.currency) + ' of the refunded payment are booked on it' : ''
    is: >-
      unfit != '' ? unfit : default(invoice.erp.booked, 0) == invoice.credit ? ''
      : invoice.credit - invoice.back > left ? 'only ' + left + ' are left to credit' : find_doubt(invoice)

  less_wanted:
    takes: {wanted?: credit_request, amount: money}
    returns?: credit_request
    is: "wanted != null && has(wanted.amount) ? merge(wanted, {'amount': wanted.amount - amount, 'goods': []}) : wanted"
