# Customers with their billing address, without sub-customers and projects.
#
# Names are unique in QuickBooks, also among vendors and employees. A customer that is deleted or merged elsewhere becomes inactive here,
# which QuickBooks refuses while it has a balance (ruckus/quickbooks-ruby, issue 390). Tax numbers do not travel: the API masks them.
#
# Names are validated against python-quickbooks, which is not Intuit's (tests/systems/described/test_sync.py). Not checked: a real company,
# the queries, and the suffix of inactive names, which are from its documentation.

extends: quickbooks

checks:
  right to read customers:
    call: scan_customers
    with: {cursor: {since: now}}
    fix: Sign in as an administrator of the company.

operations:
  read_customer:
    steps:
      found: {call: search_records, with: {kind: "'Customer'", id: input.id}}
    result: {record: "default(steps.found.rows.map(row, quickbooks_to_customer(row))[0], null)"}

  scan_customers:
    steps:
      page: {call: search_records, with: {kind: "'Customer'", cursor?: input.cursor}}
    result: {records: "steps.page.rows.filter(row, !default(row.Job, false)).map(row, quickbooks_to_customer(row))", next: steps.page.next}

  add_customer:
    input: customer_change
    steps:
      created:
        call: create_record
        with: {kind: "'Customer'", record: "quickbooks_customer({}, input)", unique: "'DisplayName = ' + quickbooks_text(input.name)"}
    result: {id: steps.created.row.Id, record: quickbooks_to_customer(steps.created.row)}

  change_customer:
    input: customer_change
    steps:
      found: {call: read_for_change, with: {kind: "'Customer'", id: input.id, revision?: input.revision}}
      written: {call: replace_record, with: {kind: "'Customer'", record: "quickbooks_customer(steps.found.row, input)"}}
    result: {id: input.id, record: quickbooks_to_customer(steps.written.row)}

subscribes:
  customer:
    when: "default(customer.ids.quickbooks, '') != '' || !default(customer.archived, false)"
    read: read_customer
    list: scan_customers
    create: add_customer
    operation: change_customer
    with:
      name: customer.name
      email: "default(customer.email, null)"
      phone: "default(customer.phone, null)"
      street: "default(customer.billing.street, null)"
      city: "default(customer.billing.city, null)"
      postal_code: "default(customer.billing.postal_code, null)"
      country: "default(customer.billing.country, null)"
      archived: "default(customer.archived, false)"
      values: "customer_values(default(customer.extra, {}))"
    id: result.id
