# Acme Stores sends X12: purchase orders (850), and receipts for what we have sent (997). The secret is user:password, as its EDI system
# sends it by HTTP.

source: acme
title: Acme Stores
owner: {team: edi, escalate: "#edi"}
preset: basic
format: x12
secrets:
  - {id: current, ref: "env:ACME_SECRET"}
intake: 256 MiB

messages:
  "850":
    must:
      a cancellation or a change of an order needs a person: "body.document.purpose in ['00', '07']"
      every line needs a price: has(body.document.net_total)
    send:
      - event: order.received
        to: {process: purchase, key: "body.envelope.sender + '-' + body.document.number"}
        map:
          partner: body.envelope.sender
          standard: "'x12'"
          number: body.document.number
          date: body.document.date
          lines: body.document.lines
          charges: body.document.charges
          currency?: body.document.currency
          total: body.document.net_total
  receipt:                       # what we owe the partner for each group: made by Syncline, accepted or rejected with every mistake
    send:
      - event: document.ready
        to: {process: partner, key: body.envelope.sender}
        map: {type: "'997'", document: body.document}
  "997":                         # what the partner says to our documents
    send:
      - event: document.answered
        to: {process: interchange, key: "body.envelope.sender + '-' + body.document.control"}
        map: {accepted: "body.document.status in ['A', 'E']"}
