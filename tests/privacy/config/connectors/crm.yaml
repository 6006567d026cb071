connector: crm
owner: {team: sales, escalate: "#sales"}
sandbox: true
base_url: {ref: "env:CRM_URL", default: "http://127.0.0.1:7299"}
auth: {scheme: none}
limits: {concurrency: 8, rate: 200/s, burst: 200}
timeout: 6s
retry: {base: 200ms, cap: 1s, within: 1h, attempts_max: 1000}
subscribes:
  customer:
    operation: write
    read: read
    delete: delete
    with: {key: entity.key, name: customer.name, email: customer.email}
    id: result.id
operations:
  write:
    method: POST
    path: /write
    body: input
    idempotency: natural
    outcomes: [{when: "status == 200", is: ok, result: {id: body.record.id, record: body.record}}]
  read:
    method: POST
    path: /read
    body: {id: input.id}
    idempotency: read
    outcomes: [{when: "status == 200", is: ok, result: {record: body.record}}]
  delete:
    method: POST
    path: /delete
    body: {id: input.id}
    idempotency: natural
    outcomes: [{when: "status == 200", is: ok}]
  book:
    method: POST
    path: /book
    body: input
    idempotency: natural
    outcomes: [{when: "status == 200", is: ok, result: {booked: body}}]
  changes:
    method: POST
    path: /changes
    body: {cursor: "default(input.cursor, 0)"}
    idempotency: read
    outcomes: [{when: "status == 200", is: ok, result: {records: body.records, next: body.next}}]
