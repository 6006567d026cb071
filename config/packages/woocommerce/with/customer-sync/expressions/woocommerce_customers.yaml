# A customer of WooCommerce. Its name is the company of its billing address, if it has one, and else the person's.

expressions:
  woocommerce_to_customer(row): >-
    {'id': string(row.id), 'changed_at': timestamp(default(row.date_modified_gmt, row.date_created_gmt) + 'Z'),
     'name': coalesce(to_text(row.billing.company), join_names(row.first_name, row.last_name), join_names(row.billing.first_name, row.billing.last_name), row.email),
     'left_out': to_text(row.billing.company) == null ? null : 'buyers for a firm, whose orders lead to that firm',
     'email': to_text(row.email), 'phone': to_text(row.billing.phone),
     'billing': to_address(join_street(row.billing.address_1, default(row.billing.address_2, null)), row.billing.city, row.billing.postcode, row.billing.country)}

  woocommerce_customer_values(input, as_company): >-
    cel.bind(person, is_changed(input, ['name']) && !as_company ? {'first_name': first_name(input.name), 'last_name': last_name(input.name)} : {},
    merge(merge(person, changed_fields(input, {'email': 'email'}, '')), {'billing': merge(person, changed_fields(split_street(input),
    merge({'phone': 'phone', 'address_1': 'street', 'address_2': 'street2', 'city': 'city', 'postcode': 'postal_code', 'country': 'country'}, as_company ? {'company': 'name'} : {}), ''))}))
