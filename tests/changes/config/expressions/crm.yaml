expressions:
  to_customer(row): >-
    {'id': row.id, 'revision': row.version, 'name': row.name, 'email': row.email,
    'phone': default(row.phone, null)}
