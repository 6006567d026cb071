source: shop
owner: {team: sales, escalate: "#sales"}
verify: {scheme: bearer}
secrets: [{id: current, ref: "env:SHOP_SECRET"}]
retry_span: 1d
retention: 7d
identify: {id: "json:/id", type: "json:/type"}
ack: {status: 200, queued: 202}
intake: 16 MiB
spool: 64 MiB
messages:
  counted:
    send:
      - {event: tally.counted, to: {process: tally, key: body.key}, map: {number: body.number, name: body.name}}
  issued:
    send:
      - {event: bill.issued, to: {process: bill, key: body.key}, map: {}}
  paid:
    send:
      - {event: bill.paid, to: {process: bill, key: body.key}, map: {}}
