# A customer of WooCommerce. Its name is the company of its billing address, if it has one, and else the person's.

expressions:
  woocommerce_to_customer(row): >-
    merge(woocommerce_customer_details(row), {'id': string(row.id), 'changed_at': timestamp(default(row.date_modified_gmt, row.date_created_gmt)
    + 'Z'), 'left_out': to_text(row.billing.company) == null ? null : 'buyers for a firm, whose orders lead to that firm'})
  woocommerce_customer_details(row): >-
    {'name': woocommerce_customer_name(row), 'email': to_text(row.email), 'phone': to_text(row.billing.phone),
    'billing': pick_address(row.billing, ['address_1', 'address_2', 'city', 'postcode', 'country']), 'extra': customer_extra(row)}
  woocommerce_customer_name(row): >-
    decode_entities(coalesce(to_text(row.billing.company), join_names(row.first_name, row.last_name),
    join_names(row.billing.first_name, row.billing.last_name), row.email))

  woocommerce_customer_values(input, as_company): >-
    cel.bind(person, is_changed(input, ['name']) && !as_company ? {'first_name': first_name(input.name), 'last_name': last_name(input.name)}
    : {}, merge(merge(person, changed_fields(input, {'email': 'email'}, '')), {'billing': merge(person, woocommerce_billing_values(input, as_company))}))
  woocommerce_billing_values(input, as_company): >-
    changed_fields(split_street(input), merge({'phone': 'phone', 'address_1': 'street', 'address_2': 'street2', 'city': 'city', 'postcode': 'postal_code',
    'country': 'country'}, as_company ? {'company': 'name'} : {}), '')

  woocommerce_all_values(input, as_company): "merge(extra_values(input, ''), woocommerce_customer_values(input, as_company))"
