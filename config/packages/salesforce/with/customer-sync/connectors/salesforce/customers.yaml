# Accounts as customers: name, phone and billing address. An account has no email address, tax number or archive.
#
# Add a text field `Syncline_Key__c` to Account, with 255 characters, Unique and External ID. The user must edit accounts and that field.
# With State and Country/Territory Picklists, set each country's integration value to its code. Person accounts are not supported.
#
# A merge in Salesforce travels, while the account is in the recycle bin. The REST API cannot merge, and deleting an account deletes its
# contacts and opportunities, so one that has any is not deleted.
#
# Names are validated against JSforce's standard schema (tests/systems/described/test_sync.py). Not checked: a real org, and the grammar
# of the queries.

extends: salesforce

checks:
  field for the key:
    call: scan_customers
    with: {cursor: {since: now}}
    fix: Add the field that the top of this file describes, and let the user edit it.

operations:
  read_customer:
    steps:
      found: {call: query_all, with: {type: "'Account'", fields: salesforce_account_fields(), id: input.id}}
    result: {record: "default(steps.found.rows.filter(row, salesforce_exists(row)).map(row, salesforce_to_customer(row))[0], null)"}

  scan_customers:
    steps:
      page: {call: query_all, with: {type: "'Account'", fields: salesforce_account_fields(), cursor?: input.cursor}}
    result: {records: "steps.page.rows.filter(row, salesforce_exists(row)).map(row, salesforce_to_customer(row))", next: steps.page.next}

  # Creates the account, or changes the one with this key.
  add_customer:
    input: customer_change
    method: PATCH
    path: "/services/data/v62.0/sobjects/Account/Syncline_Key__c/{input.key}"
    body: "salesforce_account_values(input)"
    idempotency: natural
    receives: {id: text}
    result: {id: body.id}

  change_customer:
    input: customer_change
    steps:
      written:
        call: update_record
        with:
          type: "'Account'"
          id: input.id
          revision?: input.revision
          values: "merge(salesforce_account_values(input), needs_marker(input) ? {'Syncline_Key__c': input.key} : {})"
    result: {id: input.id}

  remove_customer:
    steps:
      unused:
        each: "['Contact', 'Opportunity']"
        call: query
        with: {query: "'SELECT Id FROM ' + item + ' WHERE AccountId = ' + salesforce_text(input.id) + ' LIMIT 1'"}
        expect:
          - that: "size(result.records) == 0"
            else: "'the account ' + input.id + ' has contacts or opportunities, which would be deleted with it: merge or delete it in Salesforce'"
      deleted: {call: delete_account, with: {id: input.id}}
    result: {}

  delete_account:
    method: DELETE
    path: "/services/data/v62.0/sobjects/Account/{input.id}"
    idempotency: natural
    outcomes:
      - {when: "status == 204 || status == 404 && body[0].errorCode == 'ENTITY_IS_DELETED'", is: ok, result: {}}

subscribes:
  customer:
    when: "default(customer.ids.salesforce, '') != '' || !default(customer.archived, false)"
    read: read_customer
    list: scan_customers
    create: add_customer
    operation: change_customer
    delete: remove_customer
    with:
      key: entity.key
      name: customer.name
      phone: "default(customer.phone, null)"
      street: "default(customer.billing.street, null)"
      city: "default(customer.billing.city, null)"
      postal_code: "default(customer.billing.postal_code, null)"
      country: "default(customer.billing.country, null)"
      values: "customer_values(default(customer.extra, {}))"
    id: result.id
