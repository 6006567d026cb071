# Contacts as customers, without those that only have bills. A first sync of 50,000 takes about 1,000 of the 5,000 calls that Xero allows
# a day, and the poll 288.
#
# Names are unique in Xero, so it refuses a second customer of a name. A contact that Syncline creates has its key as Contact Code. One
# that is deleted or merged elsewhere is archived here: the API can do neither. A merge in Xero travels.
#
# Validated against Xero's library (tests/systems/described/test_sync.py). Not checked: a real organisation, and so the filters, the order
# and that an empty text clears a field, which are from its documentation.

extends: xero

checks:
  right to read contacts:
    call: scan_customers
    with: {cursor: {since: now}}
    fix: Give the app the scope accounting.contacts.

operations:
  read_customer:
    steps:
      found: {call: read_contact, with: {id: input.id}}
    result: {record: "steps.found.row == null ? null : xero_to_customer(steps.found.row)"}

  scan_customers:
    method: GET
    path: /api.xro/2.0/Contacts
    headers: {If-Modified-Since?: cursor_since(input)}
    query: {order: "'ContactID'", includeArchived: "'true'", page: "default(cursor_after(input), '1')", pageSize: "500"}
    receives: xero_answer
    result:
      records: "body.Contacts.filter(row, default(row.IsCustomer, false) || !default(row.IsSupplier, false)).map(row, xero_to_customer(row))"
      next: "size(body.Contacts) < 500 ? null : string(int(default(cursor_after(input), '1')) + 1)"

  add_customer:
    input: customer_change
    steps:
      created:
        call: create_record
        with: {kind: "'Contacts'", record: "xero_contact({}, input)", unique: "xero_filter('ContactNumber', xero_marker(input.key))"}
    result: {id: steps.created.row.ContactID, record: xero_to_customer(steps.created.row)}

  change_customer:
    input: customer_change
    steps:
      found:
        when: "is_changed(input, address_members() + ['phone'])"
        call: read_contact
        with: {id: input.id}
        expect: [{that: "result.row != null", else: "'Xero has no contact with the id ' + input.id"}]
      written:
        call: update_record
        with: {kind: "'Contacts'", record: "merge(xero_contact(default(steps.found.row, {}), input), {'ContactID': input.id})"}
    result: {id: input.id, record: xero_to_customer(steps.written.row)}

  # `MergedToContactID` comes only with a page or a single contact.
  read_contact:
    method: GET
    path: /api.xro/2.0/Contacts
    query: {IDs: input.id, includeArchived: "'true'", page: "1"}
    receives: xero_answer
    result: {row: "body.Contacts == [] ? null : body.Contacts[0]"}
    batch:
      size: 40                              # their ids must fit into the address
      method: GET
      path: /api.xro/2.0/Contacts
      query: {IDs: "items.map(item, item.input.id).join(',')", includeArchived: "'true'", page: "1"}
      parts: body.Contacts
      match: part.ContactID == input.id
      answer: {body: "{'Contacts': [part]}"}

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
      tax_id: "default(customer.tax_id, null)"
      street: "default(customer.billing.street, null)"
      city: "default(customer.billing.city, null)"
      postal_code: "default(customer.billing.postal_code, null)"
      country: "default(customer.billing.country, null)"
      archived: "default(customer.archived, false)"
      values: "customer_values(default(customer.extra, {}))"
    id: result.id
