# Globex sends the same in EDIFACT: ORDERS, and CONTRL for what we have sent.

source: globex
title: Globex
owner: {team: edi, escalate: "#edi"}
preset: basic
format: edifact
secrets:
  - {id: current, ref: "env:GLOBEX_SECRET"}
intake: 256 MiB

messages:
  ORDERS:
    must:
      a cancellation or a change of an order needs a person: "default(body.document.purpose, '9') in ['9', '7', '31']"
      every line needs a price: has(body.document.net_total)
    send:
      - event: order.received
        to: {process: purchase, key: "body.envelope.sender + '-' + body.document.number"}
        map:
          partner: body.envelope.sender
          standard: "'edifact'"
          number: body.document.number
          date: body.document.date
          lines: body.document.lines
          charges: body.document.charges
          currency?: body.document.currency
          total: body.document.net_total
  receipt:
    send:
      - event: document.ready
        to: {process: partner, key: body.envelope.sender}
        map: {type: "'CONTRL'", document: body.document}
  CONTRL:
    send:
      - event: document.answered
        to: {process: interchange, key: "body.envelope.sender + '-' + body.document.control"}
        map: {accepted: "body.document.status != '4' && size(body.document.documents) == 0"}
