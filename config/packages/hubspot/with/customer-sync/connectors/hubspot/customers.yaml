# Companies as customers: name, phone and address. A company has no email address, tax number or archive. The token needs the scopes
# crm.objects.companies.read and .write, and crm.schemas.companies.read and .write.
#
# A company that Syncline creates has its key in a property, which you add once: syncline connectors try hubspot add_key_property
# A customer that is deleted elsewhere goes to the recycling bin. A merge can give the survivor a new id.
#
# Validated against HubSpot's library (tests/systems/described/test_sync.py). Not checked: a real account, how long a search lags, and
# what a merge does to ids, which is from reports of its users (github.com/amp-labs/connectors, pull request 3487).

extends: hubspot

checks:
  property for the key:
    call: read_key_property
    expect: [{that: result.is_unique, else: "'companies have no property syncline_key with unique values'"}]
    fix: Run `syncline connectors try hubspot add_key_property`.

operations:
  read_customer:
    steps:
      found: {call: read_object, with: {type: "'companies'", id: input.id, properties: hubspot_company_properties()}}
    result:
      record: >-
        steps.found.row == null ? null
        : steps.found.row.id != input.id ? {'id': input.id, 'merged_into': steps.found.row.id, 'survivor': hubspot_to_customer(steps.found.row)}
        : hubspot_to_customer(steps.found.row)

  # A poll also reports the companies that were merged into one that has changed.
  scan_customers:
    steps:
      found: {call: search_objects, with: {type: "'companies'", page: input, properties: hubspot_company_properties()}}
    result:
      records: >-
        flatten(steps.found.rows.map(row, (cursor_since(input) == null ? [] : hubspot_merged(row).map(old, merge(old, {'changed_at': row.updatedAt})))
        + [hubspot_to_customer(row)]))
      next: steps.found.next

  add_customer:
    input: customer_change
    steps:
      created: {call: upsert_object, with: {type: "'companies'", unique: "'syncline_key'", properties: hubspot_company_values(input)}}
    result: steps.created

  change_customer:
    input: customer_change
    steps:
      written: {call: update_object, with: {type: "'companies'", id: input.id, properties: hubspot_company_values(input)}}
    result: {id: input.id}

  # The id of a merged company would delete the survivor.
  remove_customer:
    steps:
      found: {call: read_customer, with: {id: input.id}}
      deleted:
        unless: "steps.found.record == null || has(steps.found.record.merged_into)"
        call: archive_object
        with: {type: "'companies'", id: input.id}
    result: {}

  merge_customers:
    steps:
      found:
        each: "[input.id, input.into]"
        call: read_object
        with: {type: "'companies'", id: item, properties: "['name']"}
        result: "default(result.row.id, '')"
      merged:
        unless: "steps.found[0] in ['', steps.found[1]]"
        call: merge_companies
        with: {id: "steps.found[0]", into: "steps.found[1]"}
    result: {}

  merge_companies:
    method: POST
    path: /crm/objects/2026-09/companies/merge
    body: {primaryObjectId: input.into, objectIdToMerge: input.id}
    receives: hubspot_object
    result: {id: body.id}

  read_key_property:
    method: GET
    path: /crm/properties/2026-09/companies/syncline_key
    receives: hubspot_property
    outcomes:
      - {when: "status == 404", is: ok, result: {is_unique: "false"}}
    result: {is_unique: body.hasUniqueValue}

  add_key_property:
    method: POST
    path: /crm/properties/2026-09/companies
    body: {name: "'syncline_key'", label: "'Syncline key'", groupName: "'companyinformation'", type: "'string'", fieldType: "'text'", hasUniqueValue: true}
    receives: hubspot_property
    result: {name: body.name}

subscribes:
  customer:
    when: "default(customer.ids.hubspot, '') != '' || !default(customer.archived, false)"
    read: read_customer
    list: scan_customers
    create: add_customer
    operation: change_customer
    delete: remove_customer
    merge: merge_customers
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
