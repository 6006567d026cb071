# Accounts with the role Customer, and their billing address. Guests have no account.
#
# A customer without an email address is not created here. The shop may send each new one its mail "New account": switch that off before
# the first sync (WooCommerce, Settings, Emails). There is no archive and no merge, and a deletion cannot be undone. Customers cannot be
# searched by their time of change, so each poll reads all, 100 in a call.
#
# Written from its documentation, and run only against a fake (tests/systems/described/test_sync.py).

extends: woocommerce

checks:
  right to read customers: {call: scan_customers, fix: Create a key that may read and write.}

operations:
  read_customer:
    steps:
      found: {call: read_record, with: {kind: "'customers'", id: input.id}}
    result: {record: "steps.found.row == null ? null : woocommerce_to_customer(steps.found.row)"}

  scan_customers:
    method: GET
    path: /customers
    query: {role: "'customer'", orderby: "'id'", order: "'asc'", per_page: "100", page: "default(cursor_after(input), '1')"}
    receives: [woocommerce_customer]
    outcomes:
      - when: "status == 200 && type(body) == list"
        is: ok
        result:
          records: "changed_since(body.map(row, woocommerce_to_customer(row)), input)"
          next: "size(body) < 100 ? null : string(int(default(cursor_after(input), '1')) + 1)"

  add_customer:
    input: customer_change
    steps:
      created:
        call: create_record
        with: {kind: "'customers'", values: "woocommerce_all_values(input, is_company(input))", unique: {email: input.email}}
    result: {id: steps.created.id, record: woocommerce_to_customer(steps.created.row)}

  change_customer:
    input: customer_change
    steps:
      found: {when: "is_changed(input, ['name'])", call: read_record, with: {kind: "'customers'", id: input.id}}
      written:
        call: update_record
        with: {kind: "'customers'", id: input.id, values: "woocommerce_all_values(input, to_text(default(steps.found.row.billing.company, null)) != null)"}
    result: {id: input.id, record: woocommerce_to_customer(steps.written.row)}

  remove_customer:
    steps:
      found: {call: read_record, with: {kind: "'customers'", id: input.id}}
      deleted: {unless: steps.found.row == null, call: delete_account, with: {id: input.id}}
    result: {}

  delete_account:
    method: DELETE
    path: "/customers/{input.id}"
    query: {force: "'true'"}
    receives: woocommerce_customer
    result: {id: string(body.id)}

subscribes:
  customer:
    when: "default(customer.ids.woocommerce, '') != '' || default(customer.email, '') != '' && !default(customer.archived, false)"
    read: read_customer
    list: scan_customers
    create: add_customer
    operation: change_customer
    delete: remove_customer
    with:
      name: customer.name
      email: "default(customer.email, null)"
      phone: "default(customer.phone, null)"
      street: "default(customer.billing.street, null)"
      city: "default(customer.billing.city, null)"
      postal_code: "default(customer.billing.postal_code, null)"
      country: "default(customer.billing.country, null)"
      values: "customer_values(default(customer.extra, {}))"
    id: result.id
