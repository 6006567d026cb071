source: crm
owner: {team: sales, escalate: "#sales"}
poll: {call: crm.changes, every: 1s, items: result.records, cursor: result.next, more: "false", message: customer}
messages:
  customer:
    send:
      - {event: record.seen, to: {process: customer, alias: body.id}, map: {record: body}}
