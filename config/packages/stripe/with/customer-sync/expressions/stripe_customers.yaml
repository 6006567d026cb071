# A customer of Stripe.

expressions:
  stripe_to_customer(row): >-
    {'id': row.id, 'key': default(row.metadata.syncline_key, null), 'name': coalesce(to_text(row.name), to_text(row.email), row.id),
    'email': to_text(row.email), 'phone': to_text(row.phone), 'billing': stripe_to_billing(row), 'extra': customer_extra(row)}
  stripe_to_billing(row): "pick_address(default(row.address, {}), ['line1', 'line2', 'city', 'postal_code', 'country'])"

  # The address is sent whole, with what `row` has besides.
  stripe_customer_values(row, input): >-
    merge(merge(changed_fields(input, {'name': 'name', 'email': 'email', 'phone': 'phone'}, ''), {'metadata': stripe_customer_metadata(input)}), !is_changed(input, address_members()) || !has(input.id) && !has_address(input) ? {}
    : {'address': stripe_address_values(row, input)})
  stripe_address_values(row, input): >-
    merge(default(row.address, {}).transformMap(name, value, value != null, value), changed_fields(split_street(input), {'line1': 'street',
    'line2': 'street2', 'city': 'city', 'postal_code': 'postal_code', 'country': 'country'}, ''))

  stripe_customer_metadata(input): "merge(extra_values(input, ''), needs_marker(input) ? {'syncline_key': input.key} : {})"
