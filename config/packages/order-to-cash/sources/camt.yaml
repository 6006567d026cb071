# Bank statements as camt.052, 053 or 054: `syncline webhook send --source camt --body statement.xml`.
#
#   SYNCLINE_CAMT_SECRET   only for statements as camt: `whsec_` and 32 random bytes in Base64
#
# This source is for a program that sends them; people use bank.yaml. A line counts once, however many files and sources have it.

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
      - {event: payment.received, to: {process: payment, key: body.id}, when: is_receipt_or_return(body), map: to_transfer(body)}
