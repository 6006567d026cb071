# Customers: name, email address, phone and address. A restricted key must write customers, and read events and subscriptions.
#
# Stripe has no archive and no merge. Deleting a customer cancels its subscriptions and cannot be undone, so one that has any is not
# deleted. A customer that Syncline creates has its key in the metadata.
#
# Validated against Stripe's library, which is also the source of these facts (tests/systems/described/test_sync.py). Not checked: a real account.

extends: stripe

checks:
  right to read events of customers:
    call: poll_customers
    with: {cursor: {since: now}}
    fix: Give the key the rights that the top of this file names.

operations:
  read_customer:
    steps:
      found: {call: read_record, with: {kind: "'customers'", id: input.id}}
    result: {record: "steps.found.row == null ? null : stripe_to_customer(steps.found.row)"}

  scan_customers:
    steps:
      page: {call: list_records, with: {kind: "'customers'", after?: input.cursor}}
    result: {records: "steps.page.rows.map(row, stripe_to_customer(row))", next: steps.page.next}

  poll_customers:
    steps:
      page: {call: list_events, with: {type: "'customer'", cursor: input.cursor}}
    result:
      events: >-
        steps.page.events.map(event, {'id': event.id, 'deleted': event.type.endsWith('.deleted'),
        'record': merge(stripe_to_customer(event.data.object), {'changed_at': timestamp(event.created)})})
      next: steps.page.next

  add_customer:
    input: customer_change
    method: POST
    path: /v1/customers
    headers: {Idempotency-Key: key}
    form:
      name: input.name
      email?: input.email
      phone?: input.phone
      address?: "default(stripe_customer_values({}, input).address, null)"
      metadata: stripe_customer_metadata(input)
    idempotency: header
    key_kept: 24h
    uncertain: resend
    receives: stripe_customer
    result: {id: body.id, record: stripe_to_customer(body)}

  change_customer:
    input: customer_change
    steps:
      found: {when: "is_changed(input, address_members())", call: read_record, with: {kind: "'customers'", id: input.id}}
      written: {call: update_object, with: {kind: "'customers'", id: input.id, values: "stripe_customer_values(default(steps.found.row, {}), input)"}}
    result: {id: input.id, record: stripe_to_customer(steps.written.row)}

  remove_customer:
    steps:
      found: {call: read_record, with: {kind: "'customers'", id: input.id}}
      unused:
        unless: steps.found.row == null
        call: count_subscriptions
        with: {id: input.id}
        expect: [{that: "result.count == 0", else: "'the customer ' + input.id + ' has a subscription, which deleting it would cancel'"}]
      deleted: {unless: steps.found.row == null, call: delete_customer, with: {id: input.id}}
    result: {}

  # Without a status, Stripe lists all that are not cancelled.
  count_subscriptions:
    method: GET
    path: /v1/subscriptions
    query: {customer: input.id, limit: "1"}
    receives: {data: list}
    result: {count: size(body.data)}

  delete_customer:
    method: DELETE
    path: "/v1/customers/{input.id}"
    receives: stripe_customer
    result: {id: body.id}

subscribes:
  customer:
    when: "default(customer.ids.stripe, '') != '' || !default(customer.archived, false)"
    read: read_customer
    list: scan_customers
    create: add_customer
    operation: change_customer
    delete: remove_customer
    with:
      key: entity.key
      name: customer.name
      email: "default(customer.email, null)"
      phone: "default(customer.phone, null)"
      street: "default(customer.billing.street, null)"
      city: "default(customer.billing.city, null)"
      postal_code: "default(customer.billing.postal_code, null)"
      country: "default(customer.billing.country, null)"
      values: "customer_values(default(customer.extra, {}))"
    id: result.id
