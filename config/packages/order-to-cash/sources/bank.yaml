# The bank statements that people upload, in any format: `syncline statement import FILE`, or the page Bank of the console.
# docs/guides/statements.md has the formats, and says how to declare the layout of a CSV that is not known.
# It also takes the settlement files of payment providers: docs/guides/settlements.md.

source: bank
title: Bank statements
owner: {team: treasury, escalate: "#treasury"}
class: {latency: batch, criticality: normal, failure_tolerance: 1d}
format: statement

messages:
  line:
    send:
      - {event: payment.received, to: {process: payment, key: body.id}, when: is_receipt_or_return(body), map: to_transfer(body)}
  settled:
    send:
      - {event: payout.paid, to: {process: payout, key: body.id}, when: "body.kind == 'payout'", map: body.record}
      - {event: settlement.listed, to: {process: settlement_line, key: body.id}, when: "body.kind != 'payout'", map: body.record}
