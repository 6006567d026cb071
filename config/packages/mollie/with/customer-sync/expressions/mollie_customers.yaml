# A customer of Mollie.

expressions:
  mollie_to_customer(row): >-
    {'id': row.id, 'key': type(default(row.metadata, null)) == map ? default(row.metadata.syncline_key, null) : null,
     'name': coalesce(to_text(default(row.name, null)), to_text(default(row.email, null)), row.id), 'email': to_text(default(row.email, null)),
     'extra': customer_extra(row)}

  mollie_customer_values(input): >-
    merge(merge(extra_values(input, null), changed_fields(input, {'name': 'name', 'email': 'email'}, null)),
    needs_marker(input) ? {'metadata': {'syncline_key': input.key}} : {})
