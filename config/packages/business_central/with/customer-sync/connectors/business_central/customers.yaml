# Customers. An archived one is blocked for all, as is one that is deleted or merged elsewhere. The codes of your countries must be those of ISO.
#
# A new customer gets the next number of the series, and the posting groups of the template in API Setup. It has no place for a key, so after
# a lost answer it is found by name, email address and postal code. A merge in Business Central is seen as a deletion.
#
# Names are from the source of Microsoft's API pages, and the rest from its documentation. Run only against a fake (tests/systems/described/test_sync.py).

extends: business_central

checks:
  right to read customers:
    call: scan_customers
    with: {cursor: {since: now}}
    fix: Give the app a permission set that edits customers.

operations:
  read_customer:
    steps:
      found: {call: read_record, with: {kind: "'customers'", id: input.id}}
    result: {record: "steps.found.row == null ? null : business_central_to_customer(steps.found.row)"}

  scan_customers:
    steps:
      page: {call: list_records, with: {kind: "'customers'", cursor?: input.cursor}}
    result: {records: "steps.page.rows.map(row, business_central_to_customer(row))", next: steps.page.next}

  add_customer:
    input: customer_change
    steps:
      created:
        call: create_record
        with:
          kind: "'customers'"
          values: "merge(business_central_customer_values(input), {'type': is_company(input) ? 'Company' : 'Person'})"
          unique: "['displayName', 'email', 'postalCode']"
    result: {id: steps.created.id, record: business_central_to_customer(steps.created.row)}

  change_customer:
    input: customer_change
    steps:
      written: {call: update_record, with: {kind: "'customers'", id: input.id, revision?: input.revision, values: business_central_customer_values(input)}}
    result: {id: input.id, record: business_central_to_customer(steps.written.row)}

subscribes:
  customer:
    read: read_customer
    list: scan_customers
    create: add_customer
    operation: change_customer
    with:
      name: customer.name
      email: "default(customer.email, null)"
      phone: "default(customer.phone, null)"
      tax_id: "default(customer.tax_id, null)"
      street: "default(customer.billing.street, null)"
      city: "default(customer.billing.city, null)"
      postal_code: "default(customer.billing.postal_code, null)"
      country: "default(customer.billing.country, null)"
      archived: "default(customer.archived, false)"
      values: "customer_values(default(customer.extra, {}))"
    id: result.id
