# The invoices of Stripe Billing, for the tie-out. They count as a shop's, beside Stripe's figures as a payment provider.

connector: stripe_billing
title: Stripe Billing
owner: {team: accounts-receivable, escalate: "#receivables"}
class: {latency: batch, criticality: normal, failure_tolerance: 1d}
base_url: {ref: "env:STRIPE_URL", default: "https://api.stripe.com"}
auth:
  scheme: bearer
  token: {ref: "env:STRIPE_KEY"}
  headers: {Stripe-Version: 2026-12-16.endive}
limits: {concurrency: 2, rate: 4/s}
timeout: 60s
retry: {base: 1s, cap: 5m, within: 4h}
breaker: {failures: 10, open_for: 30s}
strict: true
response_max: 8388608
receives: {error: stripe_error}

outcomes:
  - {when: "status in [400, 402, 403, 404]", is: failed, detail: body.error.message}

operations:
  list:
    method: GET
    path: "/v1/{input.kind}"
    query: {limit: "100", starting_after?: input.after, invoice?: input.invoice, "created[gte]?": input.created_from, "expand[0]?": input.expand}
    receives: {data: ["stripe_kinds[input.kind]"], has_more: bool}
    result: {items: body.data, more: body.has_more}

  # An invoice or a credit note comes with its first lines only.
  list_lines:
    method: GET
    path: "/v1/{input.kind}/{input.id}/lines"
    query: {limit: "100"}
    receives: {data: ["stripe_lines[input.kind]"], has_more: bool}
    result: {items: body.data}

  # Stripe cannot list invoices by their last change. Any invoice since the go-live may have revenue that is still deferred.
  read_figures:
    input: figures_request
    returns: figures_page
    steps:
      defers: {result: "system_for('revenue') != null"}
      since: {result: "'1999-12-31T00:00:00Z'"}
      recent: {result: "int(timestamp(input.from) - duration('400d'))"}
      page:
        call: list
        with:
          kind: "'invoices'"
          after?: input.cursor
          created_from: "steps.defers ? math.least(steps.recent, int(timestamp(steps.since))) : steps.recent"
          expand: "'data.payments'"
      issued: {result: "steps.page.items.filter(one, one.status != 'draft')"}
      invoices: {result: "steps.issued.filter(one, one.created >= steps.recent && (one.total != 0 || one.amount_due != 0))"}
      running:
        result: >-
          steps.issued.filter(one, steps.defers
          && (one.lines.has_more || one.lines.data.exists(line, line.period.end >= int(timestamp(input.from) - duration('1d')))))
      notes:
        each: "steps.issued.filter(one, one.created >= steps.recent || one.id in steps.running.map(other, other.id)).filter(one, one.pre_payment_credit_notes_amount + one.post_payment_credit_notes_amount != 0)"
        call: list
        with: {kind: "'credit_notes'", invoice: item.id}
        result: "result.items.filter(note, note.status == 'issued')"
      by_invoice: {result: "index_by(flatten(steps.notes), 'invoice')"}
      for_balance:
        result: >-
          steps.invoices.map(one, default(steps.by_invoice[one.id], [])
          .map(note, default(note.customer_balance_transaction, null) != null, stripe_state_balance_note(note, one)))
      long:
        each: >-
          flatten(steps.running.map(one, [['invoices', one]] + default(steps.by_invoice[one.id], []).map(note, ['credit_notes', note])))
          .filter(pair, pair[1].lines.has_more)
        call: list_lines
        with: {kind: "item[0]", id: "item[1].id"}
        result: {id: "item[1].id", lines: result.items}
      lines: {result: "index_by(steps.long, 'id')"}
    result:
      service_periods?: >-
        !steps.defers ? null
        : flatten(steps.running.map(one, stripe_state_periods(one, default(steps.by_invoice[one.id], []).reverse(), steps.lines, input, steps.since)))
      next?: "steps.page.more ? last(steps.page.items).id : null"
      limits: "['Changes of invoices that are more than 400 days older than the period are not read.']"
      sales: >-
        steps.invoices.map(one, one.total < 0 ? stripe_state_balance_note(one, one) : stripe_state_sale(one, default(steps.by_invoice[one.id], [])))
        + flatten(steps.for_balance)
