source: erp
owner: {team: sales, escalate: "#sales"}
poll: {call: erp.list_changes, every: 1s, items: result.records, cursor: result.next, more: "size(result.records) > 0", message: row}
messages:
  row:
    send:
      - {event: record.seen, to: {process: customer, match: body.id}, map: {record: body}}
