# Parties as customers: the first email address and phone number, the tax identifier, and the addresses for invoices and deliveries.
# Email addresses and numbers with a name are those of contact persons.
#
# The user needs the group Party Administration, and the module `company`. Suppliers are parties too: to leave them out, use
# this system's setting `customer_categories` in company.yaml. A party that is deleted elsewhere becomes inactive here. Merging is
# Tryton's "Replace", which moves all documents. If the first of two email addresses is cleared, the second takes its place, and a
# person is asked. A phone number or address that is deleted outside its party's form arrives only with the daily comparison.
#
# Run against Tryton 8.2 (scripts/real-sync). Facts about Tryton come from that version's source.

extends: tryton

checks:
  right to merge:
    call: is_in_group
    with: {group: "'party.group_party_admin'"}
    expect: [{that: result.member, else: "'the user is not in the group Party Administration'"}]
    fix: Add the group to the user under Administration, Users, Access Permissions.

  countries for customers:
    call: search_records
    with: {model: "'country.country'", domain: "[]", fields: "'code'", limit: "1"}
    expect: [{that: "size(result.rows) > 0", else: "'there are no countries, which addresses need'"}]
    fix: Run trytond_import_countries on the server.

operations:
  read_customer:
    steps:
      found: {call: read_party, with: {id: input.id}}
    result: {record: "steps.found.party == null ? null : tryton_to_customer(steps.found.party)"}

  # An edit of an address or a phone number may leave the time of its party as it is.
  scan_customers:
    steps:
      own:
        each: "['company.company', 'company.employee']"
        call: search_records
        with: {model: item, domain: "[]", fields: "'party'"}
        result: "result.rows.map(row, row.party)"
      found:
        call: search_records
        with:
          model: "'party.party'"
          domain: >-
            [['id', '>', int(default(cursor_after(input), 0))], ['id', 'not in', flatten(steps.own)], tryton_customer_domain(input)]
            + (cursor_since(input) == null ? [] : [['OR'] + ['', 'addresses.', 'contact_mechanisms.', 'identifiers.']
              .map(list, [list + 'last_modified_at', '>=', tryton_write_time(cursor_since(input))])])
          fields: tryton_party_fields()
          limit: "100"
    result:
      records: "steps.found.rows.map(party, tryton_list_customer(party))"
      next: "size(steps.found.rows) < 100 ? null : string(last(steps.found.rows).id)"

  add_customer:
    input: customer_change
    steps:
      country: {call: find_country_id, with: {code?: input.country}}
      destination: {call: find_country_id, with: {code?: "default(input.shipping.country, null)"}}
      created:
        call: create_record
        with:
          model: "'party.party'"
          values: "tryton_party_values({'identifiers': [], 'contact_mechanisms': [], 'addresses': [], 'tax_identifier': null}, input, steps.country.id, steps.destination.id)"
          unique: "[['identifiers', 'where', [['code', '=', to_marker(input.key)], ['active', '=', true]]]]"
    result: steps.created

  change_customer:
    input: customer_change
    steps:
      found:
        call: read_party
        with: {id: input.id}
        expect:
          - {that: "result.party != null", else: "'Tryton has no party with the id ' + input.id"}
          - that: "tryton_is_active(result.party) || !default(input.archived, false) || !has_edits(input)"
            else: "'Tryton does not change an inactive party: make ' + default(result.party.name, input.id) + ' active, or resolve this'"
      restored:
        when: "!tryton_is_active(steps.found.party) && !default(input.archived, false)"
        call: call_method
        with:
          method: "'model.party.party.write'"
          arguments: "[[int(input.id)], {'active': true}]"
          context: {_timestamp?: tryton_timestamps(input.revision)}
      country: {call: find_country_id, with: {code?: "is_changed(input, ['country']) ? input.country : null"}}
      destination: {call: find_country_id, with: {code?: "is_changed(input, ['shipping']) ? default(input.shipping.country, null) : null"}}
      written:
        when: "tryton_is_active(steps.found.party) || has_edits(input)"
        call: call_method
        with:
          method: "'model.party.party.write'"
          arguments: "[[int(input.id)], tryton_party_values(steps.found.party, input, steps.country.id, steps.destination.id)]"
          context: "steps.restored == null && has(input.revision) ? {'_timestamp': tryton_timestamps(input.revision)} : {}"
    result: {id: input.id}

  # The two warnings, of different names and tax identifiers, are confirmed: somebody has decided that it is the same customer.
  merge_customers:
    steps:
      found: {call: read_party, with: {id: input.id}, result: "result.party == null || result.party.replaced_by != null"}
      confirmed:
        each: "['name', 'tax_identifier']"
        unless: steps.found
        call: call_method
        with: {method: "'model.res.user.warning.skip'", arguments: "['party.replace %s %s %s'.format([item, input.id, input.into])]"}
      session: {unless: steps.found, call: call_method, with: {method: "'wizard.party.replace.create'", arguments: "[]"}, result: "result.value[0]"}
      replaced:
        unless: steps.found
        call: call_method
        with:
          method: "'wizard.party.replace.execute'"
          arguments: "[steps.session, {'ask': {'source': int(input.id), 'destination': int(input.into)}}, 'replace']"
          context: {active_model: "'party.party'", active_id: int(input.id), active_ids: "[int(input.id)]"}
      closed: {unless: steps.found, call: call_method, with: {method: "'wizard.party.replace.delete'", arguments: "[steps.session]"}}
    result: {}

  read_party:
    steps:
      found:
        call: search_records
        with: {model: "'party.party'", domain: "[['id', '=', int(input.id)]]", fields: tryton_party_fields()}
    result: {party: "default(steps.found.rows[0], null)"}

  find_country_id:
    steps:
      found:
        when: "default(input.code, '') != ''"
        call: search_records
        with: {model: "'country.country'", domain: "[['code', '=', input.code], ['active', '=', true]]", fields: "'id'"}
        expect: [{that: "size(result.rows) == 1", else: "'Tryton has no country with the code ' + input.code"}]
    result: {id: "default(steps.found.rows[0].id, null)"}

subscribes:
  customer:
    read: read_customer
    list: scan_customers
    create: add_customer
    operation: change_customer
    merge: merge_customers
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
      shipping: "default(customer.shipping, null)"
      contact_emails: "default(customer.contact_emails, null)"
      contact_phones: "default(customer.contact_phones, null)"
      archived: "default(customer.archived, false)"
      values: "customer_values(default(customer.extra, {}))"
    id: result.id
