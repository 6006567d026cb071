# The customers of the simulated ERP. A known `key` creates no second customer.

extends: accounts

checks:
  right to read customers: {call: list_customers, with: {cursor: {since: now}}, fix: Use the token of the simulated systems.}

operations:
  read_customer: {method: POST, path: /v1/read_customer, body: {id: input.id}, idempotency: read, result: body.result}
  list_customers: {method: POST, path: /v1/list_customers, body: {since?: cursor_since(input)}, idempotency: read, result: body.result}
  store_customer:
    method: POST
    path: /v1/save_customer
    body:
      id?: input.id
      key: input.key
      values: "changed_fields(input, {'name': 'name', 'email': 'email', 'phone': 'phone', 'billing': 'billing'}, null)"
    idempotency: natural
    result: body.result

subscribes:
  customer:
    read: read_customer
    list: list_customers
    operation: store_customer
    with:
      key: entity.key
      name: customer.name
      email: "default(customer.email, null)"
      phone: "default(customer.phone, null)"
      billing: "default(customer.billing, null)"
    id: result.id
