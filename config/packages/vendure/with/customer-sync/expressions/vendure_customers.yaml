# A customer of Vendure's Admin API.

expressions:
  vendure_customer_fields(): >-
    'id updatedAt firstName lastName emailAddress phoneNumber '
    + 'addresses { id updatedAt defaultBillingAddress streetLine1 streetLine2 city postalCode country { code } } user { id } '
    + 'orders(options: {filter: {orderPlacedAt: {isNull: false}}, sort: {orderPlacedAt: ASC}, take: 1}) { items { orderPlacedAt } }'
    + join_fields(customer_fields())

  # The default billing address, or else the first; empty without any.
  vendure_billing(row): "(row.addresses.filter(one, default(one.defaultBillingAddress, false)) + row.addresses + [{}])[0]"

  vendure_to_customer(row): >-
    merge(vendure_customer_details(row), {'id': row.id, 'changed_at': latest_time(([row] + row.addresses).map(one, one.updatedAt)
    + row.orders.items.map(one, one.orderPlacedAt)), 'left_out': row.user == null && size(row.orders.items) == 0 ? 'guests who have ordered nothing' : null})
  vendure_customer_details(row): >-
    {'name': default(join_names(row.firstName, row.lastName), row.emailAddress), 'email': row.emailAddress, 'phone': to_text(row.phoneNumber),
    'billing': vendure_to_billing(vendure_billing(row)), 'extra': customer_extra(row)}
  vendure_to_billing(address): >-
    pick_address(merge(address, {'country': default(address.country.code, null)}), ['streetLine1', 'streetLine2', 'city', 'postalCode', 'country'])

  vendure_customer_input(input): >-
    merge(merge(extra_values(input, null), changed_fields(input, {'emailAddress': 'email', 'phoneNumber': 'phone'}, '')),
    is_changed(input, ['name']) ? {'firstName': first_name(input.name), 'lastName': last_name(input.name)} : {})
