connector: erp
title: ERP
owner: {team: finance, escalate: "#finance"}
base_url: {ref: "env:ERP_URL", default: "http://127.0.0.1:1"}
auth: {scheme: none}
limits: {concurrency: 4}
timeout: 20s
retry: {base: 100ms, cap: 1s, within: 1h}

operations:
  read_row:
    method: GET
    path: "/rows/{input.id}"
    result: {record: body.row}
  list_rows:
    method: GET
    path: /rows
    query: {after: "default(input.cursor, 0)"}
    result: {records: body.rows, next: body.next}
  list_changes:
    method: GET
    path: /changes
    query: {after: "default(input.cursor, 0)"}
    result: {records: body.rows, next: body.next}
  write_row:
    method: POST
    path: /rows
    body: input
    idempotency: natural
    result: {id: body.row.id, record: body.row}
  book:
    method: POST
    path: /bookings
    body: input
    idempotency: natural
    result: {number: body.number}
