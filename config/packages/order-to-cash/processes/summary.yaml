# One day of one shop's consumers in one currency, for the setting `daily_summary`. Orders add their sales, credits and money to the
# summary of each fact's day. An hour after that day it is posted: one invoice by country, tax rate and account, and a payment for each tender.

process: summary
version: 2
title: Daily summary
owner: {team: accounts-receivable, escalate: "#receivables"}
class: {latency: realtime, criticality: high, failure_tolerance: 1h}
initial: new
usual_path: [new, collecting, posting, posted, closed]
amount: {field: total}
fields:
  day: date
  shop: text
  total: money                 # sales less credits
  booked: money                # of that
  due: summary_sums            # not posted yet
  round: summary_sums          # being posted
  rounds: number
  steps: [summary_step]        # what is left of the round
  not_before: date             # a person's word that earlier periods are locked
  customer_id: text
  invoice_id: text             # these two are of the round
  note_id: text
  documents: {type: [text], search: true}
  trouble: text

messages:
  summary.add: {is: event, starts: true, data: {share: summary_share, shop: text, currency: text, country: text, number: text}}
  summary.post: {is: command, data: {reason?: text}}

head:
  Day: summary.day
  Shop: summary.shop
  Total: summary.total
  Not posted: "summary.total == summary.booked ? null : summary.total - summary.booked"
  Documents: summary.documents

page:
  party: "'Consumers of ' + summary.shop"
  total: summary.total
  mentioned_in: [order]
  summary: "entity.status == 'collecting' ? 'It is posted an hour after its day, or five minutes after the last late order.' : ''"
  details:
    Not posted: "summary.due.lines.map(line, line.key + ': ' + money(line.net + line.tax, summary.total.currency))"
  history:
    summary.add: >-
      'Order ' + data.number + (size(data.share.money) > 0 ? ' moved ' + sum(data.share.money.map(one, one.amount)) + '.'
      : ' added ' + money(sum_lines(to_sums(data.share, '').lines), data.currency) + '.')
    issue_invoice.ok: "system + ' issued invoice ' + result.number + ' for ' + result.total + '.'"
    issue_credit_note.ok: "system + ' booked credit note ' + result.number + ' for ' + result.total + '.'"
    book_payment.ok: "system + ' booked a payment of ' + input.amount + '.'"
    book_refund.ok: "system + ' booked that ' + input.amount + ' went back.'"

actions:
  Post it now:
    command: summary.post
    confirm:
      books: [issue_invoice]
      amount: summary.total - summary.booked
      text: "system + ' will book ' + amount + '. Later orders of this day get a further summary.'"

effects:
  ensure_customer:
    when: "summary.steps[0].kind == 'identify'"
    call: receivables.ensure_customer
    with:
      reference: "'consumers-' + summary.shop + '-' + summary.total.currency"
      customer: "name_consumers(summary.shop, summary.total.currency)"
      currency: summary.total.currency
    keep: {customer_id: result.id}
  # After a restore, the ERP may have an invoice for this day of which only the refunds are known again.
  find_documents:
    when: "has_role('receivables.find_documents') && summary.steps[0].kind == 'search'"
    call: receivables.find_documents
    with: {reference: "name_posting(entity.key, summary.rounds, '')", number: entity.key, sales_orders: false}
  issue_invoice:
    when: "summary.steps[0].kind == 'invoice'"
    call: receivables.issue_invoice
    with:
      reference: "name_posting(entity.key, summary.rounds, '')"
      customer_id: summary.customer_id
      date: "math.greatest(summary.day, default(summary.not_before, summary.day))"
      order: "to_summary_order(summary.steps[0].lines, summary.shop, summary.day, summary.total.currency)"
    keep: {invoice_id: result.id, documents: "summary.documents + [result.number]"}
  issue_credit_note:
    when: "has_role('receivables.issue_credit_note') && summary.steps[0].kind == 'credit_note'"
    call: receivables.issue_credit_note
    with:
      reference: "name_posting(entity.key, summary.rounds, summary.steps[0].ending)"
      customer_id: summary.customer_id
      date: "math.greatest(summary.day, default(summary.not_before, summary.day))"
      order: "to_summary_order(summary.steps[0].lines, summary.shop, summary.day, summary.total.currency)"
    keep: {note_id: result.id, documents: "summary.documents + [result.number]"}
  book_payment:
    when: "summary.steps[0].kind in ['payment', 'on_account']"
    call: receivables.book_payment
    with:
      reference: "name_posting(entity.key, summary.rounds, summary.steps[0].ending)"
      customer_id: summary.customer_id
      invoice_id: "summary.steps[0].kind == 'payment' ? summary.invoice_id : null"
      account: "summary.steps[0].account"
      provider: "default(summary.steps[0].provider, null)"
      date: "math.greatest(summary.day, default(summary.not_before, summary.day))"
      amount: "money(summary.steps[0].amount, summary.total.currency)"
  book_refund:
    when: "summary.steps[0].kind == 'refund'"
    call: receivables.book_refund
    with:
      reference: "name_posting(entity.key, summary.rounds, summary.steps[0].ending)"
      customer_id: summary.customer_id
      credit_note_id: summary.note_id
      account: "summary.steps[0].account"
      provider: "default(summary.steps[0].provider, null)"
      date: "math.greatest(summary.day, default(summary.not_before, summary.day))"
      amount: "money(summary.steps[0].amount, summary.total.currency)"

states:
  new:
    set: {due: {lines: [], money: []}, rounds: 0, documents: []}
    waits_for: [summary.add]

  collecting:
    at:
      - {time: "math.greatest(timestamp(date(add_days(summary.day, 1)) + 'T01:00:00', company_zone()), now + duration('5m'))", to: planning}
    on:
      summary.post: {to: planning}

  planning:
    set: {round: summary.due, due: {lines: [], money: []}, steps: plan_summary(summary.round), rounds: "summary.rounds + 1", invoice_id: null, note_id: null}
    always:
      - to: next

  next:
    always:
      - {when: "size(summary.steps) == 0", to: posted}
      - when: "summary.steps[0].kind == 'search' && !has_role('receivables.find_documents')"
        set: {steps: all_but_first(summary.steps)}
        to: next
      - when: "summary.steps[0].kind == 'refund' && summary.note_id == null"
        set: {trouble: "money(summary.steps[0].amount, summary.total.currency) + ' went back for a credit of an earlier day'"}
        to: refused
      - to: posting

  posting:
    call: [ensure_customer, find_documents, issue_invoice, issue_credit_note, book_payment, book_refund]
    on:
      find_documents.ok:
        - {when: "size(result.documents) > 0", set: {trouble: "'the ERP has invoice ' + result.documents[0].number + ' for it, and no sale is known'"}, to: refused}
        - {set: {steps: all_but_first(summary.steps)}, to: next}
      "*.ok": {set: {steps: all_but_first(summary.steps)}, to: next}
      "*.failed": {set: {trouble: error.detail}, to: refused}
      "*.dead": {set: {trouble: error.detail}, to: refused}

  refused:
    hold:
      cause: "default(or_null(regex.extractAll(summary.trouble, '^(?:step `[^`]*`: )*(tables/.*)').join('')), 'Summary not posted')"
      reason: "'the summary of ' + summary.shop + ' for ' + summary.day + ' is not posted in full: ' + summary.trouble"
      fix: {not_before: {label: Book no earlier than, help: Only if the period of its own day is locked.}}
      choices:
        Try again: {retry: true}
        The rest is booked by hand: {to: posted, ask: reason}
    on:
      retry: {to: next}
      # After a restore, the ERP has more than is known until all orders are read again. So it starts anew if it has posted nothing.
      summary.add:
        when: "summary.invoice_id == null && summary.note_id == null && summary.steps[0].kind in ['identify', 'search', 'invoice', 'credit_note']"
        set:
          due: "add_sums(add_sums(summary.round, summary.due), to_sums(data.share, data.country))"
          total: "summary.total + money(sum_lines(to_sums(data.share, '').lines), data.currency)"
          rounds: summary.rounds - 1
        to: collecting

  posted:
    set: {booked: "summary.total - money(sum_lines(summary.due.lines), summary.total.currency)"}
    always:
      - {when: "size(summary.due.lines) + size(summary.due.money) > 0", to: collecting}
    at: [{time: "now + end_after()", to: closed}]

  closed: {end: completed, reopen: {summary.add: posted}}

anywhere:
  summary.add:
    - when: "entity.status in ['new', 'posted'] || entity.status == 'collecting' && date(now, company_zone()) > summary.day"
      set:
        day: data.share.date
        shop: data.shop
        due: "add_sums(summary.due, to_sums(data.share, data.country))"
        booked: "default(summary.booked, money(0, data.currency))"
        total: "default(summary.total, 0) + money(sum_lines(to_sums(data.share, '').lines), data.currency)"
      to: collecting
    - set:
        due: "add_sums(summary.due, to_sums(data.share, data.country))"
        total: "summary.total + money(sum_lines(to_sums(data.share, '').lines), data.currency)"

milestones:
  posted: {reached_in: [posted], counts: Summaries posted}
goal: posted

close:
  company: company_name()
  zone: company_zone()
  day: summary.day
  interface: "'erp'"
  currency: summary.total.currency
  total: summary.total
  parts: {posted: summary.booked, not_posted: summary.total - summary.booked}
  open_items: {not_posted: Summaries not posted}
  unsettled:
    refused: {with: erp, why: it is not posted in full}
