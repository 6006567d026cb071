# A party of Tryton as a customer (trytond/modules/party).

expressions:
  # Which parties are customers, besides that they are no company or employee of yours.
  tryton_customer_domain(): "size(customer_categories()) == 0 ? [] : [['categories.name', 'in', customer_categories()]]"

  tryton_party_fields(): >-
    'name active replaced_by last_modified_at _timestamp tax_identifier '
    + 'identifiers.type identifiers.code identifiers.code_compact contact_mechanisms.type contact_mechanisms.value '
    + 'addresses.street addresses.city addresses.postal_code addresses.country.code addresses.invoice '
    + flatten(['identifiers.', 'contact_mechanisms.', 'addresses.'].map(list, ['active', 'last_modified_at', '_timestamp'].map(name, list + name))).join(' ')

  # Of several, the first counts. Each of these is a list of at most one record.
  tryton_first(rows): "rows.filter(row, tryton_is_active(row)).transformList(i, row, i == 0, row)"
  tryton_contact(party, type): "tryton_first(party.contact_mechanisms.filter(one, one.type == type))"
  tryton_billing(party): "tryton_first(party.addresses.filter(one, string(default(one.invoice, false)) in ['true', '1']) + party.addresses)"
  tryton_marker(party): "tryton_first(party.identifiers.filter(one, read_marker(one.code) != null))"
  tryton_tax(party): >-
    tryton_first(party.identifiers.filter(one, one.id == party.tax_identifier) + party.identifiers.filter(one, one.type == null && one.code.startsWith('Tax ID ')))

  # The code of a national VAT number lacks its country, which other systems and the type `eu_vat` include (party.py, IDENTIFIER_TYPES).
  tryton_tax_id(type, code): >-
    cel.bind(country, type.substring(0, 2).upper().replace('GR', 'EL'),
    type.endsWith('_vat') && country.matches(tryton_eu_prefix()) && !code.startsWith(country) ? country + code : code)
  tryton_eu_prefix(): "'^(AT|BE|BG|CY|CZ|DE|DK|EE|EL|ES|FI|FR|HR|HU|IE|IT|LT|LU|LV|MT|NL|PL|PT|RO|SE|SI|SK|XI)'"

  tryton_to_customer(party): >-
    cel.bind(address, default(tryton_billing(party)[0], {}), cel.bind(all, [[party], party.identifiers, party.contact_mechanisms, party.addresses],
    {'id': string(party.id), 'revision': tryton_revision(all), 'changed_at': tryton_changed_at(flatten(all)),
     'key': default(tryton_marker(party).map(one, read_marker(one.code))[0], null),
     'name': to_text(party.name),
     'email': to_text(default(tryton_contact(party, 'email')[0].value, null)),
     'phone': to_text(default(tryton_contact(party, 'phone')[0].value, null)),
     'tax_id': default(tryton_tax(party).map(one, one.type == null ? one.code.substring(7) : tryton_tax_id(one.type, one.code_compact))[0], null),
     'billing': to_address(default(address.street, null), default(address.city, null), default(address.postal_code, null), default(address.country.code, null)),
     'archived': !tryton_is_active(party),
     'merged_into': party.replaced_by == null ? null : string(party.replaced_by)}))

  # Tryton checks a tax number by its type. Only a VAT number of the EU shows its type; others get a label instead, unless they have one.
  tryton_tax_values(old, tax_id): >-
    regex.replace(tax_id, '[ .-]', '').upper().matches(tryton_eu_prefix() + '[0-9A-Z]{2,12}$')
    ? {'type': 'eu_vat', 'code': tax_id} : default(old[0].type, 'eu_vat') != 'eu_vat' ? {'code': tax_id} : {'type': null, 'code': 'Tax ID ' + tax_id}

  # The commands that give a list of the party these values. A cleared entry becomes inactive, since documents may refer to it.
  tryton_put(old, values): >-
    size(old) > 0 ? [['write', [old[0].id], default(values, {'active': false})]] : values == null ? [] : [['create', [values]]]

  tryton_party_values(party, input, country): >-
    merge(changed_fields(merge(input, {'name': tryton_line(input.name), 'archived': !default(input.archived, false)}), {'name': 'name', 'active': 'archived'}, null),
    {'contact_mechanisms': flatten(['email', 'phone'].filter(type, is_changed(input, [type])).map(type,
       tryton_put(tryton_contact(party, type), default(input[type], '') == '' ? null : {'type': type, 'value': input[type]}))),
     'identifiers': (needs_marker(input) ? tryton_put(tryton_marker(party), {'code': to_marker(input.key)}) : []) + (!is_changed(input, ['tax_id']) ? []
       : tryton_put(tryton_tax(party), default(input.tax_id, '') == '' ? null : tryton_tax_values(tryton_tax(party), input.tax_id))),
     'addresses': !is_changed(input, address_members()) ? [] : tryton_put(tryton_billing(party),
       changed_fields(merge(input, {'country': country}), {'street': 'street', 'city': 'city', 'postal_code': 'postal_code', 'country': 'country'}, null))})
