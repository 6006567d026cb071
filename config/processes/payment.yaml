# A payment that has come in, by card, direct debit or bank transfer: what it pays is decided invoice by invoice, in the order in which it names
# them, and the ERP gets one payment that says which invoices it is for.
#
# A small rest is booked as a difference. A larger one, or money that fits no invoice, is in the books at once and waits for a person.
# Money may go back: because of a credit note, by hand at the payment provider, because the customer's bank asks for it, or because
# our bank reverses the transfer (withdrawal.yaml). It comes back if that refund fails, or if the chargeback is won after all.

process: payment
version: 7
title: Payment
owner: {team: cash-application, escalate: "#receivables"}
class: {latency: realtime, criticality: high, failure_tolerance: 1h}
initial: new
amount: {field: amount, currency: currency}
fields:
  channel: text                # card, debit or transfer
  payer: {type: text, search: true}
  reference: {type: text, search: true}
  currency: text
  decimals: number             # of its currency
  amount: number
  date: text
  invoices: list               # the numbers that it names
  next: number                 # which of them is asked next
  shares: list                 # the most that each of them is offered, if a person or the payer has divided it
  stated: list                 # {number, amount}: how the payer has divided it
  applied: list                # {invoice, id, amount}: what it pays now
  rest: number                 # not applied
  difference: number           # booked as a small difference
  on_account: number           # left on the customer's account
  paid_back: number            # refunds and lost chargebacks
  customer_id: text            # the ERP's id of the customer
  trouble: text                # why an invoice did not take it, or the provider did not pay it back
  candidates: list             # open invoices whose amount fits the rest: {number, open, customer}
  suggested: {type: list, search: true}  # their numbers, so that each one's page shows this payment
  releasing: list              # what a person is unapplying: {invoice, id, amount}
  released: list               # the ERP's ids of invoices that it must take the payment off
  former: list                 # the numbers of invoices that it has paid, or pays
  named: text                  # an invoice that a person names
  offered_again: bool          # to an invoice that was not known at first
  returned: list               # the ids of what went back: refunds and chargebacks
  booked_returns: list         # those of them that count: {id, amount}
  revoked: list                # the ids of refunds that have failed, and of chargebacks that were won
  returning: number            # what is going back now …
  returning_id: text           # … under which id …
  returning_from: text         # … from which account of the ERP …
  returning_in: text           # … in which currency, as the provider says …
  spare: number                # … how much of it pays no invoice …
  untold: number               # … how much is still to be divided among the invoices …
  losses: list                 # … and what each invoice loses: {invoice, amount}
  reason: text                 # why it goes back
  outcome: text                # why it comes back: won or failed
  dispute: text                # the provider's id of a chargeback
  postponed: map               # a refund for a credit note that waits for what the provider reports: {amount, reason}

personal:
  of: "payment.applied.map(one, 'invoice/' + one.invoice)"
  fields: []                   # the payer may be somebody else, such as a provider
  also: [payer, reference, reason]
  erase_in: [applied]
  keep_years: 10

messages:
  payment.received: {is: event, starts: true, out_of_turn: ignore}
  invoice.taken: {is: event}
  invoice.declined: {is: event}
  payment.refund: {is: command, data: {invoice?: text, amount: number, keeps?: number, reason?: text}, out_of_turn: defer}   # an invoice was credited
  payment.reverse: {is: command, data: {line: text, amount: number, currency: text, chosen: bool}}   # our bank has taken a transfer back
  payment.apply: {is: command, data: {shares: [{number: text, amount: number}]}}
  payment.unapply: {is: command, data: {invoice: text, reason?: text}}   # from one invoice, or from `all`
  payment.reopen: {is: command, data: {reason?: text}}   # takes back the decision to leave money on the account
  payment.refunded: {is: event, business_key: "data.refund", out_of_turn: hold}      # the provider has paid something back
  payment.refund_failed: {is: event, business_key: "data.refund", out_of_turn: hold}  # or it was cancelled
  payment.disputed: {is: event, business_key: "data.dispute", out_of_turn: hold}
  payment.dispute_closed: {is: event, business_key: "data.dispute + (data.won ? ' won' : '')", out_of_turn: hold}

head:
  Payer: payment.payer
  Amount: money(payment.amount, payment.currency)
  Not applied: money(payment.rest + payment.on_account, payment.currency)
  Paid back: money(payment.paid_back, payment.currency)
  Received: payment.date
  Invoices: "payment.applied.map(one, 'invoice/' + one.invoice)"

page:
  status: >-
    entity.status != 'applied' ? null : payment.on_account > 0 ? 'on account' : payment.paid_back == payment.amount ? 'paid back'
    : payment.paid_back > 0 ? 'partly paid back' : null
  party: payment.payer
  total: money(payment.amount, payment.currency)
  related: "(payment.invoices + default(payment.former, [])).map(number, 'invoice/' + number)"
  details:
    Paid by: payment.channel
    Reference: payment.reference
    Applied: "size(payment.applied) == 0 ? null : payment.applied.map(one, one.invoice + ': ' + show_amount(one.amount, payment.currency))"
    Small difference: "payment.difference == 0 ? null : money(payment.difference, payment.currency)"
  systems:
    book:
      label: Payment, applied part
      number: entity.key
      amount: "money(sum(input.applied.map(one, one.amount)), payment.currency)"
      ours: "payment.paid_back > 0 ? null : money(sum(payment.applied.map(one, one.amount)), payment.currency)"
      status: "payment.paid_back > 0 ? 'before refunds' : null"
    refund:
      label: Refund
      amount: "money(from_provider(input.amount, payment.currency), payment.currency)"
      ours: "result.id in payment.returned ? money(sum(payment.booked_returns.map(one, one.id == result.id, one.amount)), payment.currency) : null"
      status: "result.id in payment.revoked ? 'failed later' : null"
    book_refund: {label: Refund, number: input.external_id, amount: "money(input.total, payment.currency)"}
    unbook_refund: {label: Reversed refund, number: input.external_id, amount: "money(input.total, payment.currency)"}
  history:
    payment.received: "data.payer + ' paid ' + show_amount(data.amount, data.currency) + ' by ' + data.channel + '.'"
    book.ok: >-
      system + ' booked the payment' + (size(input.applied) == 0 ? ' without an invoice'
      : ': ' + input.applied.map(one, show_amount(one.amount, input.currency) + ' for ' + one.invoice).join(', ')) + '.'
    refund.ok: "system + ' refunded ' + show_amount(from_provider(input.amount, payment.currency), payment.currency) + ' to ' + payment.payer + '.'"
    book_refund.ok: "system + ' booked that ' + show_amount(input.total, input.currency) + ' went back: ' + input.memo + '.'"
    unbook_refund.ok: "system + ' booked that ' + show_amount(-input.total, input.currency) + ' came back: ' + input.memo + '.'"
    payment.dispute_closed: "'The chargeback was ' + (data.won ? 'won.' : 'lost.')"
  undo: {Apply to invoices: Unapply, Apply it: Unapply, Leave it on the customer's account: Take it off the account}

actions:
  Apply to invoices:
    command: payment.apply
    allocate:
      among: invoice
      amount: money(payment.rest, payment.currency)
      text: payment.reference
      suggest: "payment.invoices + default(payment.suggested, []) + default(payment.former, [])"
    confirm:
      books: [book]
      amount: "money(sum(data.shares.map(one, one.amount)), payment.currency)"
      text: >-
        system + ' will apply ' + amount + ' from ' + payment.payer + ': ' + describe_shares(data.shares, payment.currency) + '.'
        + (payment.rest == amount.amount ? '' : ' The other ' + show_amount(payment.rest - amount.amount, payment.currency)
        + (payment.rest - amount.amount <= tolerance(payment.currency) ? ' is booked as a small difference.' : ' stays unapplied.'))
  Unapply:
    when: "entity.status in ['applied', 'unapplied'] && size(payment.applied) > 0 && payment.paid_back == 0"
    command: payment.unapply
    ask:
      invoice:
        choices: >-
          payment.applied.map(one, {'value': one.invoice, 'label': show_amount(one.amount, payment.currency)})
          + [{'value': 'all', 'label': show_amount(sum(payment.applied.map(one, one.amount)), payment.currency)}]
      reason: Reason
    confirm:
      books: [book]
      amount: "money(sum(payment.applied.map(one, data.invoice in [one.invoice, 'all'], one.amount)), payment.currency)"
      text: >-
        system + ' will take ' + amount + ' from ' + payment.payer + ' off invoice '
        + payment.applied.map(one, data.invoice in [one.invoice, 'all'], one.invoice).join(' and ') + '. No money leaves your account.'
  Take it off the account: {when: payment.on_account > 0, command: payment.reopen}

effects:
  offer:
    send: {to: {process: invoice, key: "payment.invoices[payment.next]"}, command: invoice.pay}
    with:
      amount: "size(default(payment.shares, [])) == 0 ? payment.rest : math.least(payment.rest, payment.shares[payment.next])"
      currency: "payment.currency"
  release:
    send: {to: {process: invoice, key: "last(payment.releasing).invoice"}, command: invoice.release}
    with: {amount: "last(payment.releasing).amount"}
    failure: exception
  book:
    call: erp.put_payment
    with:
      external_id: "entity.key"
      account: "payment.channel == 'transfer' ? 'bank' : 'card-clearing'"
      customer_id: "payment.customer_id"
      currency: "payment.currency"
      date: "payment.date"
      total: "payment.amount"
      difference: "payment.difference"
      applied: "payment.applied"
      released?: "payment.released"
    failure: exception
  find_candidates:
    call: erp.find_open_invoices
    with:
      currency: "payment.currency"
      least: "payment.rest - tolerance(payment.currency)"
      most: "payment.rest + tolerance(payment.currency)"
      customer_id: "payment.customer_id"
      payer: "payment.payer"
  refund:
    call: payments.refund
    with:
      charge: "entity.key"
      amount: "to_provider(payment.returning, payment.currency)"
    keep: {returning_id: "result.id"}
  book_refund:
    call: erp.put_refund
    with:
      external_id: "payment.returning_id"
      payment: "entity.key"
      customer_id: "payment.customer_id"
      account: "payment.returning_from"
      currency: "payment.currency"
      date: "date(now)"
      total: "payment.returning"
      memo: "payment.reason"
    failure: exception
  # An entry of its own, because the month of the chargeback or refund may be closed.
  unbook_refund:
    call: erp.put_refund
    with:
      external_id: "payment.returning_id + '-' + payment.outcome"
      payment: "entity.key"
      customer_id: "payment.customer_id"
      account: "payment.returning_from"
      currency: "payment.currency"
      date: "date(now)"
      total: "-payment.returning"
      memo: "payment.reason + ' (' + payment.outcome + ')'"
    failure: exception
  tell_returned:
    send: {to: {process: invoice, key: "item.invoice"}, event: payment.returned}
    each: payment.losses
    with: {amount: "item.amount", reason: "payment.reason"}
    failure: exception
  tell_contested:
    send: {to: {process: invoice, key: "item.invoice"}, event: payment.contested}
    each: payment.applied
    with: {reason: "payment.reason"}
    failure: exception
  tell_upheld:
    send: {to: {process: invoice, key: "item.invoice"}, event: payment.upheld}
    each: payment.applied
    failure: exception
  accept_dispute:
    call: payments.close_dispute
    with: {dispute: "payment.dispute"}
    failure: exception

states:
  new:
    on:
      payment.received:
        set:
          channel: "data.channel"
          payer: "data.payer"
          reference: "data.reference"
          currency: "data.currency"
          decimals: "decimals(data.currency)"
          amount: "dec(data.amount)"
          date: "data.date"
          stated?: "data.shares"
          invoices: "has(payment.stated) ? payment.stated.map(one, one.number) : data.invoices"
          shares?: "has(payment.stated) ? payment.stated.map(one, one.amount) : null"
          next: "0"
          applied: "[]"
          rest: "payment.amount"
          difference: "0"
          on_account: "0"
          paid_back: "0"
          customer_id: "''"
          trouble: "has(payment.stated) ? 'it is more than the payer states for invoices' : 'it names no invoice'"
          named: "''"
          offered_again: "false"
          returned: "[]"
          booked_returns: "[]"
          revoked: "[]"
        to: allocating

  allocating:
    always:
      - when: "payment.rest > 0 && payment.next < size(payment.invoices)"
        to: offering
      - when: "size(payment.applied) > 0 && payment.rest <= tolerance(payment.currency)"
        set: {difference: "payment.difference + payment.rest", rest: "0"}
        to: booking
      - to: booking

  # An offer without an answer is a dead letter: the invoice may have taken the money, so no other one gets it.
  offering:
    call: [offer]
    waits_for: [invoice.taken, invoice.declined]
    on:
      offer.ok: {}                                           # its answer is a message of its own
      offer.failed: {set: {trouble: "'there is no invoice ' + payment.invoices[payment.next]", next: "payment.next + 1"}, to: allocating}
      invoice.taken:
        set:
          applied: >-
            payment.applied.filter(one, one.invoice != data.invoice) + [{'invoice': data.invoice, 'id': data.id,
            'amount': data.amount + sum(payment.applied.filter(one, one.invoice == data.invoice).map(one, one.amount))}]
          rest: "payment.rest - data.amount"
          customer_id: "data.customer_id"
          former: "distinct(default(payment.former, []) + [data.invoice])"
          trouble: >-
            size(default(payment.shares, [])) > 0 && data.amount == payment.shares[payment.next] ? payment.trouble : 'it is more than was open'
          next: "payment.next + 1"
        to: allocating
      invoice.declined: {set: {trouble: "data.reason", next: "payment.next + 1"}, to: allocating}

  booking:
    call: [book]
    on:
      book.ok: {set: {shares: "null", released: "null"}, to: balancing}

  # Each invoice gives the money up first, so that none pays it back meanwhile. Then the ERP gets the payment as it is now.
  unapplying:
    always:
      - {when: "size(payment.releasing) > 0", to: releasing}
      - to: booking

  releasing:
    call: [release]
    on:
      release.ok:
        - when: "result.verdict == 'applied'"
          set:
            rest: "payment.rest + last(payment.releasing).amount + payment.difference + payment.on_account"
            difference: "0"
            on_account: "0"
            applied: "payment.applied.filter(one, one.invoice != last(payment.releasing).invoice)"
            invoices: "payment.applied.map(one, one.invoice)"
            customer_id: "size(payment.applied) == 0 ? '' : payment.customer_id"
            released: "default(payment.released, []) + [last(payment.releasing).id]"
            releasing: "payment.releasing.filter(one, one != last(payment.releasing))"
            trouble: "'it was unapplied'"
            stated: "null"
          to: unapplying
        - to: not_released
      release.failed: {to: not_released}

  not_released:
    hold:
      reason: "'the payment is still applied to invoice ' + last(payment.releasing).invoice + ', which is being credited or refunded, or is too old'"
      cause: "'a payment cannot be unapplied'"
      choices:
        Try again: {to: releasing}
        Leave it applied: {retry: true}
    on:
      retry: {set: {releasing: "payment.releasing.filter(one, one != last(payment.releasing))"}, to: unapplying}

  balancing:
    always:
      - when: "default(payment.postponed, null) != null"
        set: {returning: "payment.postponed.amount", spare: "0", reason: "payment.postponed.reason", postponed: "null"}
        to: refunding
      - {when: "payment.rest > 0", to: searching}
      - to: applied

  # Only a suggestion: an equal amount does not prove what a payment is for. If the ERP does not answer, the hold has none.
  searching:
    set: {candidates: "[]", suggested: "[]"}
    call: [find_candidates]
    on:
      find_candidates.ok: {set: {candidates: "result.invoices", suggested: "result.invoices.map(one, one.number)"}, to: unapplied}
      find_candidates.failed: {to: unapplied}
      find_candidates.dead: {to: unapplied}

  unapplied:
    hold:
      reason: >-
        show_amount(payment.rest, payment.currency) + ' of a payment by ' + payment.payer + ' fit no invoice: ' + payment.trouble
        + (size(default(payment.candidates, [])) == 0 ? '' : '. It may be for ' + payment.candidates.map(one, one.number + ' ('
        + show_amount(one.open, payment.currency) + ' open' + (one.customer == '' ? '' : ', ' + one.customer) + ')').join(' or '))
      cause: >-
        payment.trouble == 'it names no invoice' ? 'Payment without a reference' : payment.trouble == 'it is more than was open' ? 'Overpayment'
        : payment.trouble.startsWith('there is no invoice') ? 'Payment for an unknown invoice'
        : payment.trouble.startsWith('nothing of invoice') ? 'Payment for a settled invoice'
        : payment.trouble.contains(' is in ') ? 'Payment in another currency' : 'Unapplied payment'
      missing: "['the invoice that `' + payment.reference + '` is for']"
      owner: cash-application
      fix: {named: {label: Number of the invoice, help: Several with commas. Empty to offer it to the same invoices again.}}
      choices:
        Apply it:
          label: Apply by number
          retry: true
          confirm:
            books: [book]
            amount: money(payment.rest, payment.currency)
            text: >-
              cel.bind(invoices, default(payment.named, '') != '' ? typed_numbers(payment.named) : payment.invoices, size(invoices) == 0
              ? 'No invoice is named, so nothing is applied.'
              : system + ' will apply up to ' + amount + ' from ' + payment.payer + ' to invoice ' + invoices.join(', ') + '.')
        Leave it on the customer's account: {to: leaving}
        Send it back:
          label: Refund
          to: sending_back
          confirm:
            books: [refund, book_refund]
            amount: money(payment.rest, payment.currency)
            text: >-
              payment.channel == 'transfer' ? 'The treasury will be asked to transfer ' + amount + ' back to ' + payment.payer + '.'
              : system + ' will refund ' + amount + ' to ' + payment.payer + '. That cannot be undone.'
    on:
      retry:
        - when: "payment.named != ''"
          set: {invoices: "typed_numbers(payment.named)", stated: "null", next: "0", named: "''"}
          to: allocating
        - to: repeating
      payment.apply:
        when: "shares_fit(data.shares, money(payment.rest, payment.currency))"
        set:
          invoices: "data.shares.map(one, one.number)"
          shares: "data.shares.map(one, one.amount)"
          stated: "null"
          next: "0"
          offered_again: "true"
          trouble: "'it is left over'"
        to: allocating
    after:
      # It may have overtaken its invoice.
      1h:
        when: "!payment.offered_again && payment.trouble.startsWith('there is no invoice')"
        set: {offered_again: "true"}
        to: repeating

  # What the payer has stated for one invoice must not fill a deduction on another.
  repeating:
    set:
      next: "0"
      stated: "cel.bind(paid, payment.applied.map(one, one.invoice), default(payment.stated, []).filter(one, !(one.number in paid)))"
    always:
      - when: "size(payment.stated) > 0"
        set: {invoices: "payment.stated.map(one, one.number)", shares: "payment.stated.map(one, one.amount)"}
        to: allocating
      - to: allocating

  leaving:
    set: {on_account: "payment.rest", rest: "0"}
    always:
      - to: applied

  sending_back:
    set: {returning: "payment.rest", spare: "payment.rest", reason: "'paid too much'"}
    always:
      - to: refunding

  applied:
    waits_for: [payment.refund, payment.refunded, payment.disputed]
    on:
      payment.reopen:
        when: "payment.on_account > 0"
        set: {rest: "payment.on_account", on_account: "0", trouble: "'it was taken off the account'"}
        to: searching
    after:
      540d: {to: closed}

  refunding:
    always:
      - when: "payment.channel != 'transfer'"
        to: refunding_card
      - set: {trouble: "'it came by bank transfer'"}
        to: paying_back

  refunding_card:
    call: [refund]
    on:
      refund.ok: {set: {returning_from: "'card-clearing'"}, to: booking_refund}
      refund.failed: {set: {trouble: "error.detail"}, to: paying_back}

  # The provider refuses a refund if the money has gone back already. Its report ends the hold, so that nobody pays a second time.
  paying_back:
    hold:
      cause: "'Manual refund due'"
      reason: "show_amount(payment.returning, payment.currency) + ' must be paid back to ' + payment.payer + ' by hand: ' + payment.trouble"
      owner: treasury
      choices:
        It is paid back:
          retry: true
          confirm:
            books: [book_refund]
            amount: money(payment.returning, payment.currency)
            text: "system + ' will book that you have paid ' + amount + ' back to ' + payment.payer + '.'"
    on:
      retry:
        set: {returning_id: "entity.key + '-' + string(size(payment.returned) + 1)", returning_from: "'bank'"}
        to: booking_refund
      payment.refunded:
        - when: "data.refund in payment.returned + payment.revoked"
        - set:
            postponed: "payment.spare == 0 ? {'amount': payment.returning, 'reason': payment.reason} : null"
            returning: "data.amount"
            returning_in: "data.currency"
            returning_id: "data.refund"
          to: checking_return
      payment.disputed:
        set:
          postponed: "payment.spare == 0 ? {'amount': payment.returning, 'reason': payment.reason} : null"
          dispute: "data.dispute"
          returning: "data.amount"
          returning_in: "data.currency"
          returning_id: "data.dispute"
          reason: "'chargeback: ' + data.reason"
        to: checking_return

  # The provider reports a refund or a chargeback.
  checking_return:
    set: {returning_from: "'card-clearing'", spare: "math.least(payment.returning, payment.rest + payment.on_account)"}
    always:
      - when: "payment.returning_in != payment.currency || payment.returning <= 0 || payment.returning > payment.amount - payment.paid_back"
        to: implausible
      - to: accepting_return

  # It can be true: a customer's bank may take back what was refunded already.
  implausible:
    hold:
      cause: "'Refund that does not fit its payment'"
      reason: >-
        string(payment.returning) + ' ' + payment.returning_in + ' went back to ' + payment.payer + ' (' + payment.reason + '), but '
        + show_amount(payment.amount - payment.paid_back, payment.currency) + ' are left of the payment'
      owner: accounts-receivable
      fix: {returning: {label: Amount, currency: payment.currency}}
      choices:
        Book it:
          retry: true
          confirm:
            books: [book_refund]
            amount: money(payment.returning, payment.currency)
            text: "system + ' will book that ' + amount + ' went back to ' + payment.payer + '.'"
        Do not book it: {to: dismissing_return}
    on:
      retry:
        when: "payment.returning > 0"
        set: {spare: "math.least(payment.returning, payment.rest + payment.on_account)"}
        to: accepting_return

  dismissing_return:
    set: {returned: "payment.returned + [payment.returning_id]"}
    always:
      - to: balancing

  accepting_return:
    always:
      - {when: "payment.returning_id == default(payment.dispute, '')", call: [tell_contested], to: booking_chargeback}
      - to: booking_refund

  booking_refund:
    call: [book_refund]
    on:
      book_refund.ok: {to: reducing}

  # What went back is taken from what pays no invoice, then from the invoices, the last one first, then from the small difference.
  reducing:
    set:
      returned: "payment.returned + [payment.returning_id]"
      booked_returns: "payment.booked_returns + [{'id': payment.returning_id, 'amount': payment.returning}]"
      paid_back: "math.least(payment.paid_back + payment.returning, payment.amount)"
      on_account: "payment.on_account - math.greatest(payment.spare - payment.rest, 0)"
      rest: "math.greatest(payment.rest - payment.spare, 0)"
      difference: "math.least(payment.difference, payment.amount - payment.paid_back)"
      untold: "payment.returning - payment.spare"
      losses: "[]"
      postponed: "payment.untold > 0 ? null : default(payment.postponed, null)"      # an invoice that loses money asks again
    always:
      - to: dividing

  # In rounds: one decision enters only so many states, and makes only so many calls.
  dividing:
    always:
      - {when: "payment.untold > 0 && size(payment.applied) > 0 && size(payment.losses) == 5", to: telling_invoices}
      - when: "payment.untold > 0 && size(payment.applied) > 0"
        set:
          losses: "payment.losses + [{'invoice': last(payment.applied).invoice, 'amount': math.least(payment.untold, last(payment.applied).amount)}]"
          untold: "payment.untold - last(payment.losses).amount"
          applied: >-
            payment.applied.map(one, one.invoice == last(payment.losses).invoice
            ? {'invoice': one.invoice, 'id': one.id, 'amount': one.amount - last(payment.losses).amount} : one).filter(one, one.amount > 0)
        to: dividing
      - {call: [tell_returned], to: balancing}

  telling_invoices:
    call: [tell_returned]
    on:
      settled: {set: {losses: "[]"}, to: dividing}

  # The provider has taken the money back already, whoever is right in the end.
  booking_chargeback:
    call: [book_refund]
    on:
      book_refund.ok:
        - when: "payment.channel == 'debit'"                 # a returned direct debit cannot be contested
          to: reducing
        - to: contested

  contested:
    hold:
      cause: "'Chargeback'"
      reason: "payment.payer + ' had ' + show_amount(payment.returning, payment.currency) + ' taken back: ' + payment.reason"
      missing: "['evidence for the payment provider']"
      owner: accounts-receivable
      choices:
        Evidence was sent: {to: under_review}
        Accept it:
          to: conceding
          confirm:
            books: [accept_dispute]
            amount: money(payment.returning, payment.currency)
            text: "system + ' will leave ' + amount + ' to ' + payment.payer + '. That cannot be undone.'"
    on:
      payment.dispute_closed:
        - {when: "data.dispute == payment.dispute && data.won", to: restoring}
        - {when: "data.dispute == payment.dispute", to: reducing}

  under_review:
    waits_for: [payment.dispute_closed]
    on:
      payment.dispute_closed:
        - {when: "data.dispute == payment.dispute && data.won", to: restoring}
        - {when: "data.dispute == payment.dispute", to: reducing}
    after:
      90d: {to: contested}

  conceding:
    call: [accept_dispute]
    waits_for: [payment.dispute_closed]
    on:
      payment.dispute_closed:
        - {when: "data.dispute == payment.dispute && data.won", to: restoring}
        - {when: "data.dispute == payment.dispute", to: reducing}

  restoring:
    set: {outcome: "'won'", revoked: "payment.revoked + [payment.returning_id]"}
    call: [unbook_refund, tell_upheld]
    on:
      unbook_refund.ok: {to: balancing}

  # Money that the invoices have lost is back. It is offered to them again; what they no longer take waits for a person.
  reinstating:
    set:
      returning: "sum(payment.booked_returns.map(one, one.id == payment.returning_id, one.amount))"
      returning_from: "'card-clearing'"
      booked_returns: "payment.booked_returns.filter(one, one.id != payment.returning_id)"
      revoked: "payment.revoked + [payment.returning_id]"
    call: [unbook_refund]
    on:
      unbook_refund.ok:
        set:
          rest: "payment.rest + payment.paid_back - math.least(sum(payment.booked_returns.map(one, one.amount)), payment.amount)"
          paid_back: "math.least(sum(payment.booked_returns.map(one, one.amount)), payment.amount)"
          next: "0"
        to: allocating

  closed: {end: completed}

# Money goes back one amount at a time, also while a part of the payment waits for a person.
anywhere:
  payment.unapply:
    when: "entity.status in ['applied', 'unapplied'] && payment.paid_back == 0 && payment.applied.exists(one, data.invoice in [one.invoice, 'all'])"
    set: {releasing: "payment.applied.filter(one, data.invoice in [one.invoice, 'all'])"}
    to: unapplying
  # The invoice says what it keeps, so nothing is paid back that has gone back another way since it asked.
  payment.refund:
    - when: >-
        message.sender != 'invoice/' + default(data.invoice, '') || (entity.status in ['applied', 'unapplied']
        && !payment.applied.exists(one, one.invoice == data.invoice && one.amount > default(data.keeps, 0)))
    - when: "entity.status in ['applied', 'unapplied']"
      set:
        applied: "payment.applied.filter(one, one.invoice != data.invoice) + payment.applied.filter(one, one.invoice == data.invoice)"
        returning: "math.least(data.amount, last(payment.applied).amount - default(data.keeps, 0))"
        spare: "0"
        reason: "data.reason"
      to: refunding
  # Unless a person has chosen this payment, only its whole amount is taken for a reversal of it.
  payment.reverse:
    when: >-
      entity.status in ['applied', 'unapplied'] && message.sender != null && payment.channel == 'transfer' && data.currency == payment.currency
      && data.amount <= payment.amount - payment.paid_back && (data.chosen || data.amount == payment.amount)
    set:
      returning: "data.amount"
      returning_id: "data.line"
      returning_from: "'bank'"
      spare: "math.least(payment.returning, payment.rest + payment.on_account)"
      reason: "'the bank has reversed the transfer'"
    to: booking_refund
  payment.refunded:
    - when: "data.refund in payment.returned + payment.revoked"      # we have asked for it, or its failure has overtaken it
    - when: "entity.status in ['applied', 'unapplied']"
      set: {returning: "data.amount", returning_in: "data.currency", returning_id: "data.refund", reason: "'refunded at the payment provider'"}
      to: checking_return
  payment.refund_failed:
    - when: "entity.status in ['applied', 'unapplied'] && payment.booked_returns.exists(one, one.id == data.refund)"
      set: {returning_id: "data.refund", outcome: "'failed'", reason: "'refund'"}
      to: reinstating
    - when: "entity.status in ['applied', 'unapplied']"
      set: {revoked: "payment.revoked + [data.refund]"}
  payment.disputed:
    when: "entity.status in ['applied', 'unapplied']"
    set:
      dispute: "data.dispute"
      returning: "data.amount"
      returning_in: "data.currency"
      returning_id: "data.dispute"
      reason: "'chargeback: ' + data.reason"
    to: checking_return
  payment.dispute_closed:
    - when: "data.dispute in payment.returned + payment.revoked && !(data.won && payment.booked_returns.exists(one, one.id == data.dispute))"
    - when: "entity.status in ['applied', 'unapplied'] && data.dispute in payment.returned"
      set: {returning_id: "data.dispute", outcome: "'won'", reason: "'chargeback'"}
      to: reinstating

milestones:
  applied: {reached_in: [applied], within: 2d, saves: Manual reconciliations saved}
goal: applied

close:
  day: payment.date
  interface: "payment.channel == 'transfer' ? 'bank' : 'payments'"
  currency: payment.currency
  total: payment.amount
  parts:
    applied: "sum(payment.applied.map(one, one.amount))"
    small_differences: payment.difference
    on_account: payment.on_account
    paid_back: "default(payment.paid_back, 0)"
    unapplied: payment.rest
  open_items: {unapplied: Unapplied payments}
  unsettled:
    offering: {with: erp, why: it is not booked yet}
    releasing: {with: erp, why: it is being unapplied}
    not_released: {with: erp, why: it is being unapplied}
    searching: {with: erp, why: it fits no invoice, amount: payment.rest}
    unapplied: {with: erp, why: it fits no invoice, amount: payment.rest}
    paying_back: {with: erp, why: a refund must be made by hand, amount: payment.returning}
    contested: {with: erp, why: a chargeback needs an answer, amount: payment.returning}
    implausible: {with: erp, why: what went back does not fit the payment, amount: payment.returning}
