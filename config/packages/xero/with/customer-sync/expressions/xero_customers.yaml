# A contact of Xero as a customer. The address is the postal one, which invoices show.

expressions:
  # A contact number has at most 50 characters.
  xero_marker(key): "size(to_marker(key)) <= 50 ? to_marker(key) : 'syncline#' + sha256(key).substring(0, 40)"

  xero_postal(row): "(default(row.Addresses, []).filter(one, one.AddressType == 'POBOX') + [{'AddressType': 'POBOX'}])[0]"
  xero_phone(row): "(default(row.Phones, []).filter(one, one.PhoneType == 'DEFAULT') + [{}])[0]"

  xero_to_customer(row): >-
    merge(xero_contact_details(row), {'id': row.ContactID, 'key': read_marker(default(row.ContactNumber, null)),
    'changed_at': parse_time(row.UpdatedDateUTC, 'odata'), 'archived': row.ContactStatus != 'ACTIVE', 'merged_into': default(row.MergedToContactID, null)})
  xero_contact_details(row): >-
    {'name': to_text(row.Name), 'email': to_text(default(row.EmailAddress, null)), 'tax_id': to_text(default(row.TaxNumber, null)),
    'phone': xero_phone_text(xero_phone(row)), 'billing': pick_address(xero_postal(row), ['AddressLine1', 'AddressLine2', 'City', 'PostalCode', 'Country']),
    'extra': customer_extra(row)}
  xero_phone_text(phone): >-
    to_text([default(phone.PhoneCountryCode, ''), default(phone.PhoneAreaCode, ''), default(phone.PhoneNumber, '')].filter(part, part != '').join(' '))

  # Addresses and phones are sent whole, with what `row` has besides.
  xero_contact(row, input): >-
    merge(merge(xero_plain_values(input), needs_marker(input) ? {'ContactNumber': xero_marker(input.key)}
    : {}), merge(is_changed(input, address_members()) ? {'Addresses': xero_addresses(row, input)}
    : {}, is_changed(input, ['phone']) ? {'Phones': xero_phones(row, input)} : {}))
  xero_plain_values(input): >-
    merge(extra_values(input, ''),
    changed_fields(merge(input, {'archived': default(input.archived, false) ? 'ARCHIVED' : 'ACTIVE'}), {'Name': 'name', 'EmailAddress': 'email',
    'TaxNumber': 'tax_id', 'ContactStatus': 'archived'}, ''))
  xero_addresses(row, input): >-
    default(row.Addresses, []).filter(one, one.AddressType != 'POBOX') + [merge(xero_postal(row), changed_fields(split_street(input),
    {'AddressLine1': 'street', 'AddressLine2': 'street2', 'City': 'city', 'PostalCode': 'postal_code', 'Country': 'country'}, ''))]
  xero_phones(row, input): >-
    default(row.Phones, []).filter(one, one.PhoneType != 'DEFAULT') + [{'PhoneType': 'DEFAULT', 'PhoneNumber': default(input.phone, ''),
    'PhoneAreaCode': '', 'PhoneCountryCode': ''}]
