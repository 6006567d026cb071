# A customer of Stripe.

expressions:
  stripe_to_customer(row): >-
    cel.bind(address, default(row.address, {}),
    {'id': row.id, 'key': default(row.metadata.syncline_key, null), 'name': coalesce(to_text(row.name), to_text(row.email), row.id),
     'email': to_text(row.email), 'phone': to_text(row.phone),
     'billing': to_address(join_street(default(address.line1, null), default(address.line2, null)),
     default(address.city, null), default(address.postal_code, null), default(address.country, null))})

  # The address is sent whole, with what `row` has besides.
  stripe_customer_values(row, input): >-
    merge(merge(changed_fields(input, {'name': 'name', 'email': 'email', 'phone': 'phone'}, ''),
      needs_marker(input) ? {'metadata': {'syncline_key': input.key}} : {}),
    !is_changed(input, address_members()) || !has(input.id) && !has_address(input) ? {}
    : {'address': merge(default(row.address, {}).transformMap(name, value, value != null, value),
      changed_fields(split_street(input), {'line1': 'street', 'line2': 'street2', 'city': 'city', 'postal_code': 'postal_code', 'country': 'country'}, ''))})
