# A customer of Mollie.

expressions:
  mollie_to_customer(row): >-
    {'id': row.id, 'key': type(default(row.metadata, null)) == map ? default(row.metadata.syncline_key, null) : null,
     'name': coalesce(to_text(default(row.name, null)), to_text(default(row.email, null)), row.id), 'email': to_text(default(row.email, null))}
