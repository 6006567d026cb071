# The simulated ERP. Each operation of a role is one request, and a known reference books nothing again.

connector: accounts
title: Simulated ERP
owner: {team: accounts-receivable, escalate: "#receivables"}
class: {latency: realtime, criticality: high, failure_tolerance: 1h}
sandbox: true
fills: {role: ledger, declares: [idempotent], without: [find_customer, issue_credit_note]}
base_url: {ref: "env:SYNCLINE_ACCOUNTS_URL", default: "http://127.0.0.1:7272/accounts"}
auth: {scheme: bearer, token: {ref: "env:SYNCLINE_ACCOUNTS_TOKEN", default: sandbox-secret}}
limits: {concurrency: 16, rate: 200/s, burst: 100}
timeout: 10s
retry: {base: 200ms, cap: 30s, within: 24h}
breaker: {failures: 10, open_for: 2s}
strict: true

outcomes:
  - {when: "status == 200 && has(body.error)", is: retry, detail: body.error}
  - {when: "status == 422", is: failed, detail: body.error}

checks:
  taxes:
    call: list_taxes
    expect:
      - that: "['DE 19 %', 'DE 7 %', 'FR 20 %'].all(name, name in result.taxes)"
        else: "'the ERP has only the taxes ' + result.taxes.join(', ')"
    fix: Add the German and French taxes that the shop charges.
  right to read invoices: {call: find_invoices, with: {numbers: "[]"}, fix: Use the token of the simulated systems.}

operations:
  list_taxes: {method: POST, path: /v1/list_taxes, body: {}, idempotency: read, result: body.result}
  find_documents: {method: POST, path: /v1/find_documents, body: input, idempotency: read, result: body.result}
  find_invoices: {method: POST, path: /v1/find_invoices, body: input, idempotency: read, result: body.result}
  list_changed_invoices: {method: POST, path: /v1/list_changed_invoices, body: input, idempotency: read, result: body.result}
  list_receivables: {method: POST, path: /v1/list_receivables, body: input, idempotency: read, result: body.result}
  read_figures: {input: figures_request, returns: figures_page, method: POST, path: /v1/read_figures, body: input, idempotency: read, result: body.result}
  reduce_order: {method: POST, path: /v1/reduce_order, body: input, idempotency: natural, result: body.result}
  deliver_goods: {method: POST, path: /v1/deliver_goods, body: input, idempotency: natural, result: body.result}
  deliver_order: {method: POST, path: /v1/deliver_order, body: input, idempotency: natural, result: body.result}
  cancel_order: {method: POST, path: /v1/cancel_order, body: input, idempotency: natural, result: body.result}
  return_goods: {method: POST, path: /v1/return_goods, body: input, idempotency: natural, result: body.result}
  # It answers without an amount. The demo's tie-out compares what it has booked.
  book_order: {method: POST, path: /v1/book_order, body: input, idempotency: natural, result: body.result, expect: []}

  # The role `ledger`. The bookkeeper compares what these have booked.
  find_candidates: {method: POST, path: /v2/find_candidates, body: input, idempotency: read, result: body.result}
  find_or_add_customer: {method: POST, path: /v2/ensure_customer, body: input, idempotency: natural, result: body.result}
  save_customer: {method: POST, path: /v2/add_customer, body: input, idempotency: natural, result: body.result}
  find_bookings: {method: POST, path: /v2/find_bookings, body: input, idempotency: read, result: body.result}
  show_invoice: {method: POST, path: /v2/read_invoice, body: input, idempotency: read, result: body.result}
  save_credit: {method: POST, path: /v2/credit_invoice, body: input, idempotency: natural, result: body.result}
  save_money:
    method: POST
    path: "/v2/{input.kind == 'refund' ? 'book_refund' : 'book_payment'}"
    body: input
    idempotency: natural
    result: body.result
