# A party of Tryton as a customer (trytond/modules/party).

expressions:
  # Which parties are customers, besides that they are no company or employee of yours. A list has the others too, so that they are counted.
  tryton_customer_domain(input): "size(customer_categories()) == 0 || cursor_since(input) == null ? [] : [['categories.name', 'in', customer_categories()]]"
  tryton_list_customer(party): >-
    size(customer_categories()) == 0 || party.categories.exists(one, one.name in customer_categories()) ? tryton_to_customer(party)
    : {'id': string(party.id), 'left_out': 'parties outside `customer_categories`'}

  tryton_party_fields(): >-
    'name active replaced_by last_modified_at _timestamp tax_identifier categories.name '
    + 'identifiers.type identifiers.code identifiers.code_compact contact_mechanisms.type contact_mechanisms.value '
    + 'contact_mechanisms.name contact_mechanisms.comment '
    + 'addresses.street addresses.city addresses.postal_code addresses.country.code addresses.invoice addresses.delivery '
    + tryton_list_stamps() + join_fields(customer_fields())
  tryton_list_stamps(): >-
    flatten(['identifiers.', 'contact_mechanisms.', 'addresses.'].map(list, ['active', 'last_modified_at', '_timestamp'].map(name, list + name))).join(' ')

  # Of several, the first counts. Each of these is a list of at most one record.
  tryton_first(rows): "rows.filter(row, tryton_is_active(row)).transformList(i, row, i == 0, row)"
  tryton_billing(party): "tryton_first(party.addresses.filter(one, tryton_is_set(default(one.invoice, false))) + party.addresses)"
  tryton_shipping(party): "tryton_first(party.addresses.filter(one, tryton_is_set(default(one.delivery, false))) + party.addresses)"
  tryton_own_shipping(party): "tryton_shipping(party).filter(one, one.id != tryton_billing(party)[0].id)"
  # Several delivery addresses are sites, of which a write might hit the wrong one. So they are neither read nor written.
  tryton_has_sites(party): "size(party.addresses.filter(one, tryton_is_active(one) && tryton_is_set(default(one.delivery, false)))) > 1"
  tryton_to_address(rows): >-
    cel.bind(one, default(rows[0], {}), to_address(default(one.street, null), default(one.city, null), default(one.postal_code, null), default(one.country.code, null)))

  # An email address or a number with a name is that of a contact person. As in Tryton's own forms, a party without one of its own has the
  # first named one, unless Syncline has added that for a contact.
  tryton_contact(party, type): >-
    cel.bind(all, party.contact_mechanisms.filter(one, one.type == type),
    tryton_first(all.filter(one, to_text(one.name) == null) + all.filter(one, one.comment != 'Contact person')))
  tryton_people(party, type): >-
    cel.bind(own, default(tryton_contact(party, type)[0].id, 0),
    party.contact_mechanisms.filter(one, one.type == type && tryton_is_active(one) && to_text(one.name) != null && one.id != own))
  tryton_marker(party): "tryton_first(party.identifiers.filter(one, read_marker(one.code) != null))"
  tryton_tax(party): >-
    tryton_first(party.identifiers.filter(one, one.id == party.tax_identifier) + party.identifiers.filter(one, one.type == null && one.code.startsWith('Tax ID ')))

  # The code of a national VAT number lacks its country, which other systems and the type `eu_vat` include (party.py, IDENTIFIER_TYPES).
  tryton_tax_id(type, code): >-
    cel.bind(country, type.substring(0, 2).upper().replace('GR', 'EL'),
    type.endsWith('_vat') && country.matches(tryton_eu_prefix()) && !code.startsWith(country) ? country + code : code)
  tryton_eu_prefix(): "'^(AT|BE|BG|CY|CZ|DE|DK|EE|EL|ES|FI|FR|HR|HU|IE|IT|LT|LU|LV|MT|NL|PL|PT|RO|SE|SI|SK|XI)'"

  tryton_to_customer(party): >-
    merge(merge(tryton_party_heading(party, [[party], party.identifiers, party.contact_mechanisms, party.addresses]), tryton_party_contacts(party)),
    merge(tryton_party_details(party), tryton_has_sites(party) ? {} : {'shipping': tryton_to_address(tryton_own_shipping(party))}))
  tryton_party_heading(party, all): >-
    {'id': string(party.id), 'revision': tryton_revision(all), 'changed_at': tryton_changed_at(flatten(all)),
    'key': default(tryton_marker(party).map(one, read_marker(one.code))[0], null), 'archived': !tryton_is_active(party),
    'merged_into': party.replaced_by == null ? null : string(party.replaced_by)}
  tryton_party_contacts(party): >-
    {'email': to_text(default(tryton_contact(party, 'email')[0].value, null)), 'phone': to_text(default(tryton_contact(party, 'phone')[0].value, null)),
    'contact_emails': to_contacts(tryton_people(party, 'email'), 'value'), 'contact_phones': to_contacts(tryton_people(party, 'phone'), 'value')}
  tryton_party_details(party): >-
    {'name': to_text(party.name), 'extra': customer_extra(party),
    'billing': tryton_to_address(tryton_billing(party)), 'tax_id': default(tryton_tax(party).map(one, one.type == null
    ? one.code.substring(7) : tryton_tax_id(one.type, one.code_compact))[0], null)}

  # Tryton checks a tax number by its type. Only a VAT number of the EU shows its type; others get a label instead, unless they have one.
  tryton_tax_values(old, tax_id): >-
    regex.replace(tax_id, '[ .-]', '').upper().matches(tryton_eu_prefix() + '[0-9A-Z]{2,12}$')
    ? {'type': 'eu_vat', 'code': tax_id} : default(old[0].type, 'eu_vat') != 'eu_vat' ? {'code': tax_id} : {'type': null, 'code': 'Tax ID ' + tax_id}

  # The commands that give a list of the party these values. A cleared entry becomes inactive, since documents may refer to it.
  tryton_put(old, values): >-
    size(old) > 0 ? [['write', [old[0].id], default(values, {'active': false})]] : values == null ? [] : [['create', [values]]]

  tryton_address_values(input, country): >-
    changed_fields(merge(input, {'country': country}), {'street': 'street', 'city': 'city', 'postal_code': 'postal_code', 'country': 'country'}, null)

  # The first address serves every use that no other has. So a new delivery address needs one for invoices before it.
  tryton_put_shipping(party, input, country): >-
    !is_changed(input, ['shipping']) || tryton_has_sites(party) ? [] : !has_address(default(input.shipping, {}))
    ? tryton_put(tryton_own_shipping(party), null) : tryton_set_shipping(party, input, tryton_address_values(merge(input.shipping, {'id': ''}), country))
  tryton_set_shipping(party, input, values): >-
    size(tryton_own_shipping(party)) > 0 ? tryton_put(tryton_own_shipping(party), values) : (size(tryton_billing(party)) > 0
    ? tryton_put(tryton_billing(party), {'delivery': false}) : is_changed(input, address_members()) ? []
    : [['create', [{}]]]) + [['create', [merge(values, {'delivery': true})]]]

  tryton_put_person(old, type, key, value): >-
    default(old[0].value, null) == value ? []
    : tryton_put(old, value == null ? null : size(old) > 0 ? {'value': value} : {'type': type, 'value': value, 'name': to_contact_name(key), 'comment': 'Contact person'})

  tryton_put_people(people, type, wanted): >-
    flatten(keys(wanted).map(key, tryton_put_person(tryton_first(people.filter(one, to_contact_key(one.name) == key)), type, key, default(wanted[key], null))))

  # A named address stays its person's when the party gets another.
  tryton_put_contacts(party, input, type): >-
    cel.bind(own, tryton_contact(party, type), cel.bind(value, default(input[type], ''), (is_changed(input, [type]) ? tryton_put_own(own, type, value)
    : []) + tryton_put_named(party, input, type, is_changed(input, [type]) && value != '' ? own.filter(one, to_text(one.name) != null) : [])))
  tryton_put_own(own, type, value): >-
    value == '' ? tryton_put(own, null) : tryton_put(own.filter(one, to_text(one.name) == null), {'type': type, 'value': value})
  tryton_put_named(party, input, type, replaced): >-
    !is_changed(input, ['contact_' + type + 's']) ? [] : tryton_put_people(tryton_people(party, type) + replaced, type, default(input['contact_' + type
    + 's'], {}))

  tryton_party_values(party, input, country, destination): >-
    merge(changed_fields(merge(input, {'name': tryton_line(input.name), 'archived': !default(input.archived, false)}), {'name': 'name',
    'active': 'archived'}, null), merge(extra_values(input, null), tryton_party_lists(party, input, country, destination)))
  tryton_party_lists(party, input, country, destination): >-
    {'contact_mechanisms': tryton_put_contacts(party, input, 'email') + tryton_put_contacts(party, input, 'phone'),
    'identifiers': tryton_put_identifiers(party, input), 'addresses': tryton_put_billing(party, input, country)
    + tryton_put_shipping(party, input, destination)}
  tryton_put_identifiers(party, input): >-
    (needs_marker(input) ? tryton_put(tryton_marker(party), {'code': to_marker(input.key)}) : []) + (!is_changed(input, ['tax_id']) ? []
    : tryton_put(tryton_tax(party), default(input.tax_id, '') == '' ? null : tryton_tax_values(tryton_tax(party), input.tax_id)))
  tryton_put_billing(party, input, country): >-
    !is_changed(input, address_members()) ? [] : tryton_put(tryton_billing(party), tryton_address_values(input, country))
