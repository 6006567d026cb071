# A customer of NetSuite.

expressions:
  netsuite_customer_select(): >-
    customer_fields().map(name, 'r.' + name + ', ').join('')
    + 'r.entityid, r.isperson, r.companyname, r.firstname, r.lastname, r.email, r.phone, a.addr1, a.addr2, a.city, a.zip, a.country '
    + 'FROM customer r LEFT JOIN entityaddress a ON a.nkey = r.defaultbillingaddress WHERE r.parent IS NULL'

  netsuite_to_customer(row): >-
    {'id': row.id, 'changed_at': netsuite_read_time(row.changed_at), 'archived': row.isinactive == 'T', 'name': netsuite_customer_name(row),
    'extra': customer_extra(row), 'email': default(row.email, null), 'phone': default(row.phone, null), 'billing': pick_address(row, ['addr1', 'addr2', 'city', 'zip', 'country'])}
  netsuite_customer_name(row): >-
    default(row.isperson == 'T' ? join_names(default(row.firstname, null), default(row.lastname, null)) : default(row.companyname, null), row.entityid)

  # `lines` are those of the address book. One with an `internalId` is changed, any other is added.
  netsuite_customer_values(input, is_person, lines): >-
    merge(merge(changed_fields(input, {'email': 'email', 'phone': 'phone', 'isInactive': 'archived'}, null), netsuite_name_values(input, is_person)),
    merge(extra_values(input, null), netsuite_billing_values(input, lines.filter(line, line.defaultBilling))))
  netsuite_name_values(input, is_person): >-
    !is_changed(input, ['name']) ? {} : is_person ? {'firstName': first_name(input.name), 'lastName': last_name(input.name)}
    : {'companyName': input.name.substring(0, 83)}
  netsuite_billing_values(input, billing): >-
    !is_changed(input, address_members()) || size(billing) == 0 && !has_address(input) ? {} : {'addressBook': {'items': [merge(size(billing) > 0
    ? {'internalId': billing[0].internalId} : {'defaultBilling': true}, {'addressBookAddress': netsuite_address_values(input)})]}}
  netsuite_address_values(input): >-
    changed_fields(merge(split_street(input), {'country': has(input.country) ? {'id': input.country}
    : null}), {'addr1': 'street', 'addr2': 'street2', 'city': 'city', 'zip': 'postal_code', 'country': 'country'}, null)
