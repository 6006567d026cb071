# Bank statements as MT940: `syncline webhook send --source mt940 --body statement.sta`.
#
#   SYNCLINE_MT940_SECRET   only for statements as MT940: `whsec_` and 32 random bytes in Base64
#
# This source is for a program that sends them; people use bank.yaml. A line counts once, however many files and sources have it.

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
      - {event: payment.received, to: {process: payment, key: body.id}, when: is_receipt_or_return(body), map: to_transfer(body)}
