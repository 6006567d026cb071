# Customers with their default billing address, without sub-customers. The role must edit customers; of the features in
# connectors/netsuite.yaml, a sync needs only the first three.
#
# A new customer is a company. One that is deleted or merged elsewhere becomes inactive here. A merge in NetSuite is seen as a deletion.
# Tax numbers do not travel.
#
# Written from its documentation, and run only against a fake (tests/systems/described/test_sync.py). Least certain: the queries, and
# the change of a line of the address book. Try it in a sandbox account first.

extends: netsuite

checks:
  right to read customers:
    call: scan_customers
    with: {cursor: {since: now}}
    fix: Give the role the permissions Customers and SuiteAnalytics Workbook.

operations:
  read_customer:
    steps:
      found: {call: search_records, with: {select: netsuite_customer_select(), id: input.id}}
    result: {record: "default(steps.found.rows.map(row, netsuite_to_customer(row))[0], null)"}

  scan_customers:
    steps:
      page:
        call: search_records
        with:
          select: "netsuite_customer_select() + netsuite_customers_of(default(lookup('netsuite_customers', 'subsidiary', 'value'), ''), 'r.id')"
          cursor?: input.cursor
    result: {records: "steps.page.rows.map(row, netsuite_to_customer(row))", next: steps.page.next}

  add_customer:
    input: customer_change
    steps:
      own:
        result:
          externalId: netsuite_external_id(netsuite_own(input.key))
          isPerson: false
          subsidiary?: "cel.bind(id, default(lookup('netsuite_customers', 'subsidiary', 'value'), ''), id == '' ? null : {'id': id})"
      created: {call: create_record, with: {type: "'customer'", values: "merge(netsuite_customer_values(input, false, []), steps.own)"}}
    result: steps.created

  change_customer:
    input: customer_change
    steps:
      found: {call: read_address_book, with: {id: input.id}}
      written:
        call: update_record
        with: {type: "'customer'", id: input.id, values: "netsuite_customer_values(input, steps.found.is_person, steps.found.lines)"}
    result: {id: input.id}

  read_address_book:
    method: GET
    path: "/services/rest/record/v1/customer/{input.id}"
    query: {expandSubResources: "true"}
    receives: netsuite_record
    result: {is_person: body.isPerson, lines: "default(body.addressBook.items, [])"}

subscribes:
  customer:
    read: read_customer
    list: scan_customers
    create: add_customer
    operation: change_customer
    with:
      key: entity.key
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
    cuts: {name: 83}
