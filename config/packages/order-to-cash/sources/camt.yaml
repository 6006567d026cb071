# Bank statements as camt.052, 053 or 054: `syncline webhook send --source camt --body statement.xml`.
#
#   SYNCLINE_CAMT_SECRET   only for statements as camt: `whsec_` and 32 random bytes in Base64
#
# Their lines mean the same as those of bank.yaml. A line counts once, however many files of camt and mt940 have it, and a missing
# statement opens an exception (docs/statements.md). Do not import the same account through bank.yaml too, whose lines have other ids.

source: camt
title: Bank statements (camt)
owner: {team: treasury, escalate: "#treasury"}
class: {latency: realtime, criticality: normal, failure_tolerance: 1d}
preset: standard-webhooks
optional: true
secrets:
  - {id: current, ref: "env:SYNCLINE_CAMT_SECRET"}
intake: 256 MiB
format: statement
identify: {each: "json:/statements/*/lines", id: "json:/id", type: "text:line"}

messages:
  line:
    send:
      - event: payment.received
        to: {process: payment, key: body.id}
        when: "body.amount > 0 || (body.amount < 0 && (body.reversal || reads_like_return(body.information)))"
        map:
          channel: "'transfer'"
          payer: "default(or_null(body.name), 'unknown')"
          text: body.information
          date: body.date
          amount: money(body.amount, body.currency)
          invoices: "body.amount > 0 && body.reversal ? [] : line_invoices(body)"
          shares?: line_shares(body)
          payout: is_provider(body.name)
