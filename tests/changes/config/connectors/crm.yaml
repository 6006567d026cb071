connector: crm
title: CRM
owner: {team: sales, escalate: "#sales"}
base_url: {ref: "env:CRM_URL", default: "http://127.0.0.1:1"}
auth: {scheme: none}
limits: {concurrency: 4}
timeout: 20s
retry: {base: 100ms, cap: 1s, within: 1h}

operations:
  read_customer:
    method: GET
    path: "/rows/{input.id}"
    result: {record: to_customer(body.row)}
  list_customers:
    method: GET
    path: /rows
    query: {after: "default(input.cursor, 0)"}
    result: {records: "body.rows.map(row, to_customer(row))", next: body.next}
  list_changes:
    method: GET
    path: /changes
    query: {after: "default(input.cursor, 0)"}
    result: {records: "body.rows.map(row, to_customer(row))", next: body.next}
  write_customer:
    method: POST
    path: /rows
    body: input
    idempotency: natural
    result: {id: body.row.id, record: to_customer(body.row)}

subscribes:
  customer:
    operation: write_customer
    read: read_customer
    list: list_customers
    with: {name: customer.name, email: customer.email, phone: "default(customer.phone, null)"}
    id: result.id
