# A customer of Shopify.

expressions:
  shopify_customer_id(id): "'gid://shopify/Customer/' + id"

  shopify_customer_fields(): >-
    'legacyResourceId updatedAt firstName lastName displayName defaultEmailAddress { emailAddress } defaultPhoneNumber { phoneNumber } '
    + 'defaultAddress { id address1 address2 city zip countryCodeV2 }' + join_fields(customer_fields())

  shopify_to_customer(row): >-
    {'id': row.legacyResourceId, 'changed_at': row.updatedAt, 'name': shopify_customer_name(row),
    'email': default(row.defaultEmailAddress.emailAddress, null), 'phone': default(row.defaultPhoneNumber.phoneNumber, null),
    'billing': shopify_to_billing(row), 'extra': customer_extra(row)}
  shopify_customer_name(row): "default(join_names(row.firstName, row.lastName), row.displayName)"
  shopify_to_billing(row): "pick_address(default(row.defaultAddress, {}), ['address1', 'address2', 'city', 'zip', 'countryCodeV2'])"

  shopify_customer_input(input): >-
    merge(merge(extra_values(input, null), changed_fields(input, {'email': 'email', 'phone': 'phone'}, null)),
    is_changed(input, ['name']) ? {'firstName': first_name(input.name), 'lastName': last_name(input.name)} : {})
