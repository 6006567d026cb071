# Bank statements as MT940. Their lines mean the same as those of bank.yaml.
# A line counts once, however many files of camt and mt940 have it, and a missing
# statement opens an exception (docs/statements.md). Do not import the same account through bank.yaml too, whose lines have other ids.

source: mt940
title: Bank statements (MT940)
owner: {team: treasury, escalate: "#treasury"}
class: {latency: realtime, criticality: normal, failure_tolerance: 1d}
preset: standard-webhooks
optional: true
secrets:
  - {id: current, ref: "env:SYNCLINE_MT940_SECRET"}
intake: 256 MiB
format: statement
identify: {each: "json:/statements/*/lines", id: "json:/id", type: "text:line"}

messages:
  line:
    send:
      - event: payment.received
        to: {process: payment, key: "body.id"}
        when: "body.amount > 0 && !is_provider(body.name)"
        time: "body.date"
        map:
          channel: "'transfer'"
          payer: "body.name == '' ? 'unknown' : body.name"
          reference: "body.information"
          currency: "body.currency"
          amount: "body.amount"
          date: "body.date"
          invoices: "body.reversal ? [] : line_invoices(body)"
          shares?: line_shares(body)
      - event: payout.received
        to: {process: payout, key: "payout_key(body.text)"}
        when: "is_provider(body.name)"
        time: "body.date"
        map: {line: "body.id", amount: "body.amount", currency: "body.currency", date: "body.date"}
      - event: withdrawal.booked
        to: {process: withdrawal, key: "body.id"}
        when: "body.amount < 0 && !is_provider(body.name)"
        time: "body.date"
        map:
          payee: "body.name == '' ? 'unknown' : body.name"
          reference: "body.information"
          currency: "body.currency"
          amount: "-body.amount"
          date: "body.date"
          reversal: "body.reversal"
          invoices: "line_invoices(body)"
