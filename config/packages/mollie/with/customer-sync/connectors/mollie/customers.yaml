# Customers: name and email address. A customer that Syncline creates has its key as metadata.
#
# Mollie has no archive and no merge. Deleting a customer cancels its mandates and subscriptions, so one with a mandate is not deleted.
# Customers have no time of change, so each poll reads all, 250 in a call.
#
# Paths, names and these facts are from Mollie's library, mollie-api-typescript. Run only against a fake (tests/systems/described/test_sync.py).
# Not checked: that null clears an email address.

extends: mollie

checks:
  right to read customers: {call: scan_customers, fix: Use an API key of the profile that has the customers.}

operations:
  # A deleted customer is a 410. A 404 means that the key is of another account or mode.
  read_customer:
    method: GET
    path: "/v2/customers/{input.id}"
    receives: mollie_customer
    outcomes:
      - {when: "status == 410", is: ok, result: {record: "null"}}
    result: {record: mollie_to_customer(body)}

  scan_customers:
    method: GET
    path: /v2/customers
    follow: cursor_after(input)
    query: {limit: "250"}
    receives: mollie_page
    result:
      records: "body._embedded.customers.map(row, mollie_to_customer(row))"
      next: "default(body._links.next.href, null)"
      day: "date(parse_time(headers.date, 'rfc2822'))"

  add_customer:
    input: customer_change
    method: POST
    path: /v2/customers
    headers: {Idempotency-Key: sha256(key)}
    body: mollie_customer_values(input)
    idempotency: header
    key_kept: 1h
    uncertain: resend
    receives: mollie_customer
    result: {id: body.id, record: mollie_to_customer(body)}

  change_customer:
    input: customer_change
    method: PATCH
    path: "/v2/customers/{input.id}"
    body: mollie_customer_values(input)
    idempotency: natural
    receives: mollie_customer
    result: {id: body.id, record: mollie_to_customer(body)}

  remove_customer:
    steps:
      found: {call: read_customer, with: {id: input.id}}
      unused:
        unless: steps.found.record == null
        call: count_mandates
        with: {id: input.id}
        expect: [{that: "result.count == 0", else: "'the customer ' + input.id + ' has a mandate, which deleting it would cancel'"}]
      deleted: {unless: steps.found.record == null, call: delete_customer, with: {id: input.id}}
    result: {}

  count_mandates:
    method: GET
    path: "/v2/customers/{input.id}/mandates"
    query: {limit: "250"}
    receives: mollie_page
    result: {count: "size(body._embedded.mandates.filter(one, one.status != 'invalid'))"}

  delete_customer:
    method: DELETE
    path: "/v2/customers/{input.id}"
    outcomes:
      - {when: "status == 204", is: ok, result: {}}

subscribes:
  customer:
    when: "default(customer.ids.mollie, '') != '' || !default(customer.archived, false)"
    read: read_customer
    list: scan_customers
    create: add_customer
    operation: change_customer
    delete: remove_customer
    with:
      key: entity.key
      name: customer.name
      email: "default(customer.email, null)"
      values: "customer_values(default(customer.extra, {}))"
    id: result.id
