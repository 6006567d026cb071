# Tryton 8.2 with its module `sale_subscription`, as a billing system. Syncline only reads it.
#
#   TRYTON_BILLING_URL   the server and the database, e.g. https://erp.example.com/billing. It must not be the database of the books
#   TRYTON_BILLING_KEY   the key of an application "REST API" of a user who works for the company, in the groups Accounting and Sales
#
# Run against Tryton 8.2.5 on SQLite (tests/systems/real/subscription_test.py). Facts about Tryton come from that version's source.
# Not run: PostgreSQL, several companies, foreign currencies, and lines that bill use.

connector: tryton_billing
title: Tryton Billing
owner: {team: accounts-receivable, escalate: "#receivables"}
class: {latency: minutes, criticality: high, failure_tolerance: 1h}
base_url: {ref: "env:TRYTON_BILLING_URL"}
allow_private: true
auth: {scheme: bearer, token: {ref: "env:TRYTON_BILLING_KEY"}}
limits: {concurrency: 2, rate: 50/s}
timeout: 60s
retry: {base: 1s, cap: 5m, within: 24h}
breaker: {failures: 10, open_for: 30s}
strict: true
response_max: 33554432
receives: {message: text}

outcomes:
  - {when: "status == 400 && type(body) == map && has(body.message)", is: failed, detail: body.message}
  - {when: "status == 403", is: failed, detail: "'the user of TRYTON_BILLING_KEY lacks a right'"}
  - {when: "status == 404", is: failed, detail: "'TRYTON_BILLING_URL does not end with the name of a database'"}

operations: {}
