# Money that has come in: by transfer, through the payment provider, or in the shop. It is offered to the invoices that it names, or else to
# those of the orders that it names, or to those that a second look finds, and each books its share. What fits no invoice waits for a person, and so does money that goes back
# without a credit note.

process: payment
version: 3
title: Payment
owner: {team: cash-application, escalate: "#receivables"}
class: {latency: realtime, criticality: high, failure_tolerance: 1h}
initial: new
usual_path: [new, finding, offering, applied, closed]
amount: {field: amount}
fields:
  amount: money
  payer: {type: text, search: true}
  text: {type: text, search: true}
  date: date
  channel: text                # transfer, provider or shop
  account: text                # gift_card if no money has moved
  provider: text               # who holds the money, or has paid it out
  orders: [text]               # the keys of the orders that are still to be asked
  by_orders: bool              # the orders have named its invoices, so their order says nothing
  of_orders: [text]            # the numbers of the invoices that they have named
  invoices: [text]             # the numbers that it may name
  found: [invoice_match]       # the invoices that are still to be asked
  offers: number
  shares: [payment_share]      # if a person or the payer has divided it
  stated: [payment_share]      # the payer's shares, until a person decides otherwise
  asked: [text]                # the invoices that have answered an offer
  releasing: [text]            # those that a person is taking it off
  applied: map                 # by invoice, or by the order that has put it into a summary, less the refunds that are booked there
  rest: money                  # not booked
  loose: money                 # of the rest, what has not gone back
  on_account: money
  by_hand: money
  customer_id: text
  order: text                  # the order that waits until it is booked
  waited: bool                 # for the shop to say which order it pays
  trouble: text
  suggestions: [invoice_match]
  suggested: {type: [text], search: true}        # their numbers, so that each one's page shows this payment
  named: text                  # by a person
  checked: bool                # a person has decided about it, so that it pays nothing by itself
  guesses: bool                # its text is searched for numbers in any spelling
  trusted: bool                # any payer may pay the invoices that it names
  payer_key: text              # of the record that knows whose invoices this payer pays
  taught: [text]               # those customers
  doubted: [invoice_match]     # the invoices that it names, and that are another customer's
  passed: [text]               # those that were offered it, and so are not matched again
  taken_back: text             # the payment that it takes back
  payouts: [text]              # those of the provider that this line of the statement may be
  shop_payouts: [text]         # and those of a shop
  fees: money                  # of the payout that a person has said it is
  returns: [{id: text, amount: money, date: date}]     # refunds and lost chargebacks, as the provider reports them
  revoked: [text]              # those that failed or were won
  explained: money             # the refunds that are booked
  transferred: money           # paid back from the bank account, which no provider reports
  uncovered: money             # what went back and is not booked; negative if more is booked than went back
  by_provider: bool            # the provider has reported it, and so reports its refunds
  disputes: [text]
  dispute: text                # the reason of a chargeback that is not answered
  other: text                  # the amount and day of a second payment with the same id

personal:
  of: keys(payment.applied)
  fields: []                   # the payer may be somebody else, such as a provider
  also: [payer, text, dispute, trouble]
  erase_in: [applied]
  keep_years: 10

messages:
  payment.received:
    is: event
    starts: true
    data: received_payment
    out_of_turn: hold
  invoice.taken: {is: event, data: {amount?: money, customer_id?: text, why: text}, out_of_turn: hold}
  invoice.released: {is: event, data: {amount: money, why: text}, out_of_turn: hold}
  order.invoiced: {is: event, data: {numbers: [text], is_collected?: bool}, out_of_turn: hold}      # by the shop or a carrier
  payer.known: {is: event, data: {customers: [text]}, out_of_turn: ignore}
  payment.book_payout: {is: command, data: {provider?: text, fees: number}}
  payment.apply: {is: command, data: {shares: [payment_share]}}
  payment.unapply: {is: command, data: {invoice: text, reason?: text}}      # the key of an invoice, or `all`
  payment.reopen: {is: command, data: {reason?: text}}                      # takes back "It is booked by hand"
  payment.refunded: {is: event, data: {id: text, amount: money, date: date}, out_of_turn: hold}
  payment.refund_failed: {is: event, data: {id: text, amount: money}, out_of_turn: hold}
  payment.disputed: {is: event, data: {id: text, amount: money, status: text, reason: text}, out_of_turn: hold}
  payment.refund_booked: {is: event, data: {amount: money, by_bank?: bool}, out_of_turn: defer}

head:
  Payer: payment.payer
  Amount: payment.amount
  Not booked: payment.rest
  Received: payment.date
  Invoices: payment.applied.map(invoice, invoice)

page:
  party: payment.payer
  total: payment.amount
  related: "payment.asked + (has(payment.taken_back) ? ['payment/' + payment.taken_back] : [])"
  summary: describe_payment_wait(entity.status)
  details:
    Came by: payment.channel
    Text: payment.text
    Applied: "size(payment.applied) == 0 ? null : keys(payment.applied).map(id, id.split('/')[1] + ': ' + payment.applied[id])"
    Transferred back: payment.transferred
    On account: "payment.on_account == 0 ? null : payment.on_account"
  systems:
    book_on_account: {label: Payment on account, number: input.reference, amount: input.amount}
  history:
    payment.received: "'The ' + (data.channel == 'transfer' ? 'bank' : data.channel) + ' reported ' + data.amount + ' from ' + data.payer + '.'"
    book_on_account.ok: "system + ' booked ' + input.amount + ' without an invoice.'"
    invoice.taken: "default(data.amount, 0) == 0 ? null : data.amount + ' was applied to ' + message.sender.replace('/', ' ') + '.'"
    invoice.released: "data.amount == 0 ? null : data.amount + ' was unapplied from ' + message.sender.replace('/', ' ') + '.'"
    payment.refunded: "'The provider reported a refund of ' + data.amount + '.'"
    payment.refund_failed: "'A refund of ' + data.amount + ' failed.'"
    payment.disputed: "'A chargeback of ' + data.amount + ' is ' + data.status + '.'"
  undo: {Apply to invoices: Unapply, Apply it: Unapply, It is booked by hand: Reopen}

actions:
  Apply to invoices:
    command: payment.apply
    allocate:
      among: invoice
      amount: payment.loose
      text: payment.text
      suggest: "(payment.invoices + default(payment.suggested, [])).map(number, to_key(number)) + payment.asked.map(id, id.split('/')[1])"
    confirm:
      books: [book_on_account]                   # names the ERP; the invoices book it
      amount: "money(sum(data.shares.map(one, one.amount)), payment.amount.currency)"
      text: >-
        system + ' will apply ' + amount + ' from ' + payment.payer + ': ' + describe_shares(data.shares, amount.currency) + '.'
        + (payment.loose == amount ? '' : ' The other ' + (payment.loose - amount) + ' stays unapplied.')
  Unapply:
    when: "can_unapply(payment, entity.status)"
    command: payment.unapply
    ask:
      invoice:
        choices: >-
          keys(payment.applied).map(id, {'value': id.split('/')[1], 'label': '' + payment.applied[id]})
          + [{'value': 'all', 'label': '' + sum(keys(payment.applied).map(id, payment.applied[id]))}]
      reason: Reason
    confirm:
      books: [book_on_account]
      amount: "sum(chosen_invoices(payment.applied, data.invoice).map(id, payment.applied[id]))"
      text: >-
        name_reverser(system) + amount + ' from ' + payment.payer + ' on ' + chosen_invoices(payment.applied, data.invoice).join(' and ').replace('/', ' ')
        + '. It is then not in the books until you apply it again. No money leaves your account.'
  Reopen: {when: "payment.by_hand > 0", command: payment.reopen, ask: reason}

effects:
  find_invoices: {call: receivables.find_invoices, with: {numbers: list_asked_numbers(payment)}, failure: exception}
  suggest_invoices:
    call: receivables.suggest_invoices
    with: {amount: payment.loose, endings: "payment.channel == 'transfer' ? read_remittance(payment.text).endings : []"}
  recall: {send: {to: {process: payer, key: payment.payer_key}, command: payer.recall}}
  teach:
    when: "payment.checked && has(payment.payer_key) && has(payment.found[0].customer)"
    send: {to: {process: payer, key: payment.payer_key}, event: payer.taught}
    with: {customer: "key_customer(payment.found[0])"}
    failure: exception
  forget: {when: has(payment.payer_key), send: {to: {process: payer, key: payment.payer_key}, command: payer.forget}, failure: exception}
  offer:
    send: {to: {process: invoice, key: "to_key(payment.found[0].number)"}, event: invoice.pay}
    with:
      id: "payment.found[0].id"
      reference: "company_prefix() + entity.key + '-' + string(payment.offers)"
      channel: payment.channel
      account?: payment.account
      provider?: payment.provider
      date: payment.date
      amount: next_offer(payment)
      text: payment.text
    failure: exception
  release:
    send: {to: {entity: "payment.releasing[0]"}, event: invoice.release}
    with: {amount: "payment.applied[payment.releasing[0]]"}
    failure: exception
  book_on_account:
    call: receivables.book_payment
    with:
      # By what is on account already, so that a decision that is made again after a restore finds its booking.
      reference: "company_prefix() + entity.key + '-A' + string(int(payment.on_account.amount * 100))"
      customer_id: payment.customer_id
      account: "default(payment.account, payment.channel == 'transfer' ? 'bank' : 'clearing')"
      provider?: payment.provider
      date: payment.date
      amount: payment.loose
      text: payment.text
    failure: exception
  tell_order: {send: {to: {entity: payment.order}, event: payment.booked}, failure: exception}
  ask_for_credit:
    send: {to: {entity: "last(keys(payment.applied))"}, event: invoice.credit_due}
    with:
      payment: "'payment/' + entity.key"
      keeps: "math.greatest(payment.applied[last(keys(payment.applied))] - payment.uncovered, payment.amount * 0)"
      date: "last(payment.returns).date"
      fact: "entity.key + '/' + last(payment.returns).id + '/' + payment.explained"
      reason: "'Paid back by the payment provider'"
      refunded: true
    failure: exception
  find_payouts: {call: payments.find_payouts, with: {amount: payment.amount, date: payment.date}, failure: exception}
  claim:
    send: {to: {process: order, key: "payment.orders[0]"}, command: order.claim}
    with: {amount: payment.loose, payer: "payment.checked ? 'unknown' : payment.payer", date: payment.date}      # a person may allow any payer
  tell_payout:
    when: "size(payment.payouts) > 0"
    send: {to: {process: payout, key: "payment.payouts[0]"}, command: payout.received}
    with: {amount: payment.amount, date: payment.date, provider?: payment.provider, fees?: payment.fees}
  confirm_payout:
    when: "size(payment.payouts) == 0"
    send: {to: {process: payout, key: "payment.shop_payouts[0]"}, command: payout.confirm}
    with: {date: payment.date}
    failure: exception

states:
  new:
    on:
      payment.received:
        set:
          amount: data.amount
          payer: data.payer
          text: data.text
          date: data.date
          channel: data.channel
          account?: data.account
          provider?: data.provider
          guesses: "data.channel == 'transfer' && !has(data.shares) && !has(data.doubt)"
          trusted: false
          payer_key?: data.payer_key
          taken_back?: data.returns
          orders: "payment.guesses ? list_order_keys(data.text) : []"
          shares: "default(data.shares, [])"
          stated?: data.shares
          invoices: "has(payment.stated) ? payment.shares.map(one, one.number) : data.invoices"
          found: "default(data.found, [])"
          order: "data.channel == 'shop' && !has(data.booked_in) ? message.sender : null"
          rest: "has(data.booked_in) ? data.amount * 0 : data.amount"
          loose: payment.rest
          on_account: "data.amount * 0"
          by_hand: payment.on_account
          explained: payment.on_account
          applied: "has(data.booked_in) ? {data.booked_in: data.amount} : {}"
          returns: []
          revoked: []
          suggestions: []
          offers: size(payment.applied)
          asked: keys(payment.applied)
          releasing: []
          waited: "data.channel != 'provider' || size(data.invoices) > 0"
          by_provider: "data.channel == 'provider'"
          disputes: []
          dispute: null
          customer_id: null
          named: "''"
          checked: has(data.doubt)
          trouble: "default(data.doubt, default(data.payout, false) ? 'it fits no payout of the provider' : 'it names no invoice of the ERP')"
          payouts: "default(data.payout, false) ? [] : null"
        to: received

  received:
    always:
      - {when: "payment.amount < 0", to: withdrawn}
      - {when: "has_role('payments.find_payouts') && payment.payouts != null", set: {shop_payouts: "list_payout_keys(payment.amount, payment.date)"}, to: finding_payout}
      - {when: "payment.payouts != null", set: {shop_payouts: "list_payout_keys(payment.amount, payment.date)"}, to: matching_payout}
      - {when: "payment.checked && !default(payment.trusted, false)", to: deciding}
      - {when: "size(payment.found) == 0 && size(list_asked_numbers(payment)) > 0", to: finding}
      - to: deciding

  # A digit may be mistyped, and a booking on another customer's invoice is hard to undo.
  finding:
    call: [find_invoices]
    on:
      find_invoices.ok:
        set:
          found: "default(payment.by_orders, false) ? by_amount(result.invoices, payment.loose) : as_named(result.invoices, payment.invoices)"
          trouble: "size(default(payment.stated, [])) == 0 ? payment.trouble : why_left_over(payment.invoices, payment.found.map(one, one.number.upper()))"
          by_orders: false
          doubted: "payment.channel == 'transfer' ? match_invoices(payment, payment.found).doubted : []"
        to: matched

  matched:
    set:
      found: "payment.channel != 'transfer' ? payment.found : default(payment.guesses, false) ? match_invoices(payment, payment.found).paid : payment.found.filter(one, !(one in payment.doubted))"
      shares: "size(payment.shares) > 0 || payment.channel != 'transfer' ? payment.shares : share_discount(payment.found, payment.rest)"
    always:
      - to: deciding

  # Money that goes back before it was booked needs no booking. It is still offered, because a shop reports both the payment and its refund.
  deciding:
    set:
      loose: "math.greatest(payment.rest - math.greatest(unexplained(payment), 0), payment.amount * 0)"
      shares: "size(payment.found) == 0 ? [] : payment.shares"
      uncovered: "unexplained(payment) - (payment.rest - payment.loose)"
    always:
      - {when: "size(payment.releasing) > 0", to: releasing}
      - {when: "payment.rest > 0 && size(payment.found) > 0", set: {offers: "payment.offers + 1"}, to: offering}
      - {when: "payment.order != null", call: [tell_order], to: order_told}
      - {when: "payment.dispute != null", to: contested}
      - {when: "payment.loose > 0 && size(default(payment.orders, [])) > 0", to: claiming}
      - when: "payment.loose > 0 && size(default(payment.of_orders, [])) > 0"
        set: {invoices: payment.of_orders, of_orders: [], by_orders: true, guesses: false}
        to: finding
      - {when: "payment.loose > 0 && !payment.waited", to: expecting}
      - {when: "payment.loose > 0 && has(payment.payer_key) && !has(payment.taught)", to: recalling}
      - {when: "payment.loose > 0 && has_role('receivables.suggest_invoices')", to: suggesting}
      - {when: "payment.loose > 0", set: {suggestions: "default(payment.doubted, [])"}, to: suggested}
      - {when: "payment.uncovered > 0", to: awaiting_credit}
      - {when: "payment.uncovered < 0 && size(payment.revoked) > 0", to: not_paid_back}
      - {when: "payment.uncovered < 0 && payment.by_provider", to: awaiting_refund}
      - to: applied

  # An offer without an answer waits: the invoice may have booked the money, so no other gets it.
  offering:
    set: {passed: "default(payment.passed, []) + ['invoice/' + to_key(payment.found[0].number)]"}
    call: [offer, teach]
    waits_for: [invoice.taken]
    on:
      invoice.taken:
        set:
          trouble: "size(payment.shares) > 0 && default(data.amount, 0) == next_offer(payment) ? payment.trouble : data.why"
          asked: "distinct(payment.asked + [message.sender])"
          applied: "add_to(payment.applied, message.sender, default(data.amount, 0))"
          rest: "payment.rest - default(data.amount, 0)"
          customer_id?: data.customer_id
          found: "all_but_first(payment.found)"
        to: deciding
      offer.ok:
        - when: "result.verdict == 'ignored'"
          set: {trouble: "'invoice ' + payment.found[0].number + ' has ended'", found: "all_but_first(payment.found)"}
          to: deciding
        - {}

  releasing:
    call: [release]
    waits_for: [invoice.released]
    on:
      invoice.released:
        set: {applied: "add_to(payment.applied, message.sender, -data.amount)", rest: "payment.rest + data.amount", trouble: data.why}
        to: released
      release.ok:
        - {when: "result.verdict == 'ignored'", set: {trouble: "'that invoice has ended'"}, to: not_released}
        - {}

  released:
    always:
      - {when: "payment.trouble != ''", to: not_released}
      - set: {releasing: "all_but_first(payment.releasing)", invoices: [], found: [], stated: [], orders: [], trouble: "'it was unapplied'", customer_id: null,
              checked: true, doubted: [], passed: []}
        call: [forget]
        to: deciding

  not_released:
    hold:
      reason: "'the payment is still applied to ' + payment.releasing[0].replace('/', ' ') + ': ' + payment.trouble"
      cause: "'a payment cannot be unapplied'"
      choices:
        Leave it applied: {retry: true}
    on:
      retry: {set: {trouble: "''"}, to: released}

  order_told:
    always:
      - {set: {order: null}, to: deciding}

  # An order that takes the transfer gets its invoice first, if it has none.
  claiming:
    call: [claim]
    on:
      claim.ok: [{when: "result.verdict == 'ignored'", set: {orders: all_but_first(payment.orders)}, to: deciding}, {}]
      claim.failed: {set: {orders: all_but_first(payment.orders)}, to: deciding}
      order.invoiced: {set: {orders: all_but_first(payment.orders), of_orders: "default(payment.of_orders, []) + data.numbers",
                             trusted: "default(payment.trusted, false) || default(data.is_collected, false)"}, to: deciding}
    after:
      1h: {set: {trouble: "'its order ' + payment.orders[0] + ' has no invoice yet'", orders: []}, to: deciding}

  # A shop's order names its payment a little later than the provider does.
  expecting:
    after:
      1h: {set: {waited: true}, to: deciding}

  recalling:
    call: [recall]
    on:
      recall.ok: [{when: "result.verdict == 'ignored'", set: {taught: []}, to: deciding}, {}]
      recall.failed: {set: {taught: []}, to: deciding}
      payer.known: {set: {taught: data.customers}, to: deciding}
    after:
      10m: {set: {taught: []}, to: deciding}

  # The second look, at the open invoices with its amount or with the last digits of its numbers.
  suggesting:
    set: {suggestions: "default(payment.doubted, [])"}
    call: [suggest_invoices]
    on:
      suggest_invoices.ok: {set: {suggestions: "payment.suggestions + result.invoices"}, to: suggested}
      suggest_invoices.failed: {to: suggested}
      suggest_invoices.dead: {to: suggested}

  suggested:
    set:
      found: "payment.channel != 'transfer' || payment.checked || has(payment.stated) ? [] : match_invoices(payment, payment.suggestions).paid"
      doubted: match_invoices(payment, payment.suggestions).doubted
      suggestions: match_invoices(payment, payment.suggestions).suggested
      suggested: "payment.suggestions.map(one, one.number)"
    always:
      - {when: "size(payment.found) > 0", set: {shares: "share_discount(payment.found, payment.rest)", suggested: []}, to: deciding}
      - {when: "size(payment.doubted) > 0 && !payment.checked", set: {trouble: describe_doubt(payment.doubted)}, to: unapplied}
      - to: unapplied

  unapplied:
    hold:
      reason: >-
        payment.loose + ' of a payment by ' + payment.payer + ' fit no invoice: ' + payment.trouble + (size(payment.suggestions) == 0 ? ''
        : '. It may be for ' + payment.suggestions.map(one, one.number + (has(one.customer) ? ' (' + one.customer + ')' : '')).join(' or '))
      cause: name_cause(payment.trouble)
      missing: "['the invoice that this is for: ' + payment.text]"
      fix: {named: {label: Number of the invoice, help: Several with commas. Empty to look for the same ones again.}}
      choices:
        Apply it:
          label: Apply by number
          retry: true
          confirm:
            amount: payment.loose
            text: >-
              'Up to ' + amount + ' from ' + payment.payer + ' will be booked on ' + default(or_null(payment.named), 'the invoices that its text names')
              + ' in the ERP, whichever customer they belong to.'
        Leave it on the customer's account:
          to: leaving
          confirm:
            books: [book_on_account]
            amount: payment.loose
            text: "system + ' will book ' + amount + ' from ' + payment.payer + ' without an invoice.'"
        It is a payout:
          command: payment.book_payout
          ask:
            fees: {label: Fees that the provider has kept, currency: payment.amount.currency}
            provider: {label: Provider, help: "As in the ERP's table, such as paypal."}
          confirm:
            amount: payment.amount
            text: "'The ERP will move ' + amount + ' from the clearing account to the bank, and book ' + money(data.fees, amount.currency) + ' of fees.'"
        It is booked by hand: {to: settled_by_hand, ask: reason}
    on:
      payment.book_payout:
        when: "payment.channel == 'transfer' && payment.loose == payment.amount && data.fees >= 0"
        set: {payouts: "[entity.key]", shop_payouts: [], fees: "money(data.fees, payment.amount.currency)", provider: "or_null(default(data.provider, '').lower())"}
        to: telling_payout
      retry:
        set:
          orders: "or_null(payment.named) == null && size(payment.asked) == 0 && payment.channel == 'transfer' ? list_order_keys(payment.text) : []"
          stated: "or_null(payment.named) != null ? [] : default(payment.stated, []).filter(one, !('invoice/' + to_key(one.number) in payment.applied))"
          shares: payment.stated
          invoices: >-
            size(payment.shares) > 0 ? payment.shares.map(one, one.number) : or_null(payment.named) == null ? payment.invoices
            : payment.named.split(',').map(number, number.trim() != '', number.trim())
          trouble: "or_null(payment.named) == null ? payment.trouble : 'the ERP has no invoice ' + payment.named"
          payouts: "or_null(payment.named) == null ? payment.payouts : null"
          guesses: "or_null(payment.named) == null && size(payment.shares) == 0 && payment.channel == 'transfer'"
          named: "''"
          checked: true
          trusted: true
          passed: []
          found: []
        to: received
      payment.apply:
        when: "shares_fit(data.shares, payment.loose)"
        set: {shares: data.shares, stated: [], invoices: "data.shares.map(one, one.number)", trouble: "'it is left over'", payouts: null,
              checked: true, trusted: true, guesses: false, passed: []}
        to: finding

  leaving:
    always:
      - {when: "payment.customer_id == null", set: {trouble: "'the customer is not known: name one of their invoices first'"}, to: unapplied}
      - {to: booking_on_account}

  booking_on_account:
    call: [book_on_account]
    on:
      book_on_account.ok: {set: {on_account: "payment.on_account + payment.loose", rest: "payment.rest - payment.loose"}, to: deciding}

  settled_by_hand:
    always:
      - {set: {by_hand: "payment.by_hand + payment.loose", rest: "payment.rest - payment.loose"}, to: deciding}

  applied:
    on:
      payment.reopen:
        when: "payment.by_hand > 0"
        set: {rest: "payment.rest + payment.by_hand", by_hand: "payment.by_hand * 0", trouble: "'it was reopened'", checked: true}
        to: deciding
    at: [{time: "now + end_after()", to: closed}]

  contested:
    hold:
      cause: "'Chargeback'"
      reason: "payment.payer + ' disputes a payment of ' + payment.amount + ': ' + payment.dispute"
      missing: "['an answer at the payment provider']"
      owner: accounts-receivable
      choices:
        It is answered: {retry: true}
    on:
      retry: {set: {dispute: null}, to: deciding}

  # The credit note for a refund in the shop, or for one of ours, is on its way.
  awaiting_credit:
    after:
      1h: {to: uncovered}

  uncovered:
    hold:
      cause: "'Refund without a credit note'"
      reason: "payment.uncovered + ' went back to ' + payment.payer + ' without a credit note'"
      owner: accounts-receivable
      choices:
        Write a credit note:
          when: "keys(payment.applied).all(id, id.startsWith('invoice/'))"
          to: asking_for_credit
          confirm:
            amount: payment.uncovered
            text: "'The ERP will credit the ' + amount + ' that went back to ' + payment.payer + '.'"
        It is booked by hand: {to: explained_by_hand, ask: reason}

  asking_for_credit:
    always:
      - {when: "size(payment.applied) == 0", to: uncovered}
      - {call: [ask_for_credit], to: awaiting_credit}

  # A refund to a bank account can take days until the provider reports it.
  awaiting_refund:
    after:
      14d: {to: not_paid_back}

  not_paid_back:
    hold:
      cause: "'Refund booked but not made'"
      reason: >-
        -payment.uncovered + ' are booked as paid back to ' + payment.payer + ', but ' + (size(payment.revoked) > 0
        ? 'the refund has failed or the chargeback was won' : 'the payment provider reports no such refund') + ': pay it, or reverse the booking'
      owner: accounts-receivable
      choices:
        It is corrected by hand: {to: explained_by_hand, ask: reason}

  explained_by_hand:
    always:
      - {set: {explained: "payment.explained + payment.uncovered"}, to: deciding}

  withdrawn:
    hold:
      cause: "'Withdrawal not booked'"
      reason: "-payment.amount + ' went back to ' + payment.payer + (has(payment.taken_back) ? ', as it seems of payment ' + payment.taken_back : '') + ': ' + payment.text"
      missing: "['the reversal of their payment in the ERP']"
      choices:
        It is booked by hand: {to: settled_by_hand, ask: reason}

  reported_twice:
    hold:
      cause: "'Payment reported twice'"
      reason: "'payment ' + entity.key + ' is ' + payment.amount + ' of ' + payment.date + ', and is now reported as ' + payment.other"
      choices:
        The difference is booked by hand: {to: deciding, ask: reason}

  finding_payout:
    call: [find_payouts]
    on:
      find_payouts.ok: {set: {payouts: "result.payouts.map(one, one.id)"}, to: matching_payout}

  matching_payout:
    always:
      - {when: "size(payment.payouts + default(payment.shop_payouts, [])) > 0", to: telling_payout}
      - {when: "has_role('payments.find_payouts') || size(payment.invoices) == 0", to: unapplied}
      - to: finding

  # A payout that has its line of the statement refuses a second one.
  telling_payout:
    call: [tell_payout, confirm_payout]
    on:
      tell_payout.ok: {set: {rest: "payment.rest * 0", loose: payment.rest, by_hand: payment.amount}, to: paid_out}
      tell_payout.failed: {set: {payouts: "all_but_first(payment.payouts)"}, to: matching_payout}
      confirm_payout.ok:
        - {when: "result.verdict == 'ignored'", set: {shop_payouts: "all_but_first(payment.shop_payouts)"}, to: matching_payout}
        - {set: {rest: "payment.rest * 0", loose: payment.rest, by_hand: payment.amount}, to: paid_out}

  paid_out:
    at: [{time: "now + end_after()", to: closed}]

  closed: {end: completed, reopen: {payment.refunded: applied, payment.refund_booked: applied, payment.disputed: applied, payment.refund_failed: applied}}

# While a booking is under way, messages wait for their turn. The shop and the provider may both report one payment.
anywhere:
  payment.unapply:
    when: "can_unapply(payment, entity.status) && size(chosen_invoices(payment.applied, data.invoice)) > 0"
    set: {releasing: "chosen_invoices(payment.applied, data.invoice)"}
    to: deciding
  payment.received:
    - when: "payment_rests(entity.status) && has(data.booked_in) && !is_other_payment(data, message.id, payment) && payment.rest == payment.amount"
      set: {channel: data.channel, payer: data.payer, date: data.date, waited: true, applied: "{data.booked_in: payment.rest}", rest: "payment.rest * 0",
            offers: "payment.offers + 1", asked: "distinct(payment.asked + [data.booked_in])"}
      to: deciding
    - when: "payment_rests(entity.status) && has(data.booked_in)"
      set: {other: "data.amount + ' of ' + data.date + ', which is booked on ' + data.booked_in.replace('/', ' ') + ' too'",
            by_hand: "payment.by_hand + payment.rest", rest: "payment.rest * 0", loose: payment.rest}
      to: reported_twice
    - when: "payment_rests(entity.status) && is_other_payment(data, message.id, payment)"
      set: {other: "data.amount + ' of ' + data.date", order: "data.channel == 'shop' ? message.sender : null", found: "default(data.found, [])"}
      to: reported_twice
    - when: "payment_rests(entity.status) && data.channel == 'shop'"
      set: {channel: data.channel, provider?: data.provider, payer: data.payer, date: data.date, order: message.sender, found: "default(data.found, [])", waited: true}
      to: deciding
    - {when: "!is_other_payment(data, message.id, payment) && data.channel != 'shop'", set: {by_provider: "data.channel == 'provider'"}}
  order.invoiced:
    - {when: "entity.status == 'unapplied'", set: {of_orders: data.numbers, trusted: "default(payment.trusted, false) || default(data.is_collected, false)"}, to: deciding}
    - {when: "payment_rests(entity.status)"}
  payment.refunded:
    - {when: "data.id in payment.revoked + payment.returns.map(one, one.id)"}
    - {when: "payment_rests(entity.status)", set: {returns: "payment.returns + [data]"}, to: deciding}
  payment.refund_failed:
    when: "payment_rests(entity.status)"
    set: {returns: "payment.returns.filter(one, one.id != data.id)", revoked: "payment.revoked + [data.id]"}
    to: deciding
  payment.disputed:
    - {when: "data.id in payment.revoked"}
    - when: "payment_rests(entity.status) && data.status == 'won'"
      set: {returns: "payment.returns.filter(one, one.id != data.id)", revoked: "payment.revoked + [data.id]", dispute: null}
      to: deciding
    - {when: "data.id in payment.returns.map(one, one.id) + (data.status == 'open' ? payment.disputes : []) && data.status != 'won'"}
    - when: "payment_rests(entity.status) && data.status == 'lost'"
      set: {returns: "payment.returns + [{'id': data.id, 'amount': data.amount, 'date': date(now, company_zone())}]", dispute: null}
      to: deciding
    - {when: "payment_rests(entity.status)", set: {dispute: data.reason, disputes: "payment.disputes + [data.id]"}, to: deciding}
  payment.refund_booked:
    - when: "payment_rests(entity.status) && default(data.by_bank, false)"
      set: {transferred: "data.amount + default(payment.transferred, 0)", applied: "add_to(payment.applied, message.sender, -data.amount)"}
    - when: "payment_rests(entity.status)"
      set: {explained: "payment.explained + data.amount", applied: "add_to(payment.applied, message.sender, -data.amount)"}
      to: deciding

milestones:
  applied: {reached_in: [applied, paid_out, awaiting_refund], within: 2d, saves: Manual reconciliations saved}
goal: applied

close:
  company: company_name()
  zone: company_zone()
  day: payment.date
  interface: "payment.channel == 'transfer' ? 'bank' : 'payments'"
  currency: payment.amount.currency
  total: payment.amount
  parts:
    applied: "sum(payment.applied.map(invoice, payment.applied[invoice]))"
    on_account: payment.on_account
    booked_otherwise: payment.by_hand
    paid_back: "payment.amount - sum(payment.applied.map(invoice, payment.applied[invoice])) - payment.on_account - payment.by_hand - payment.loose"
    unapplied: payment.loose
  open_items: {unapplied: Unapplied payments}
  unsettled:
    offering: {with: erp, why: it is not booked yet, amount: payment.rest}
    expecting: {with: erp, why: no order has named it yet, amount: payment.loose}
    claiming: {with: erp, why: its order has no invoice yet, amount: payment.loose}
    unapplied: {with: erp, why: it fits no invoice, amount: payment.loose}
    reported_twice: {with: erp, why: it was reported again with another amount or day}
    withdrawn: {with: erp, why: money went back and is not booked}
    uncovered: {with: erp, why: money went back without a credit note, amount: payment.uncovered}
    not_paid_back: {with: erp, why: a refund is booked that was not made, amount: payment.uncovered}
