# A customer of Business Central (microsoft/ALAppExtensions, APIV2Customers.Page.al).

expressions:
  business_central_to_customer(row): >-
    merge(business_central_details(row), {'id': row.id, 'revision': row['@odata.etag'], 'changed_at': row.lastModifiedDateTime,
    'archived': row.blocked == 'All', 'extra': customer_extra(row)})
  business_central_details(row): >-
    {'name': default(to_text(row.displayName), row.number), 'email': to_text(row.email), 'phone': to_text(row.phoneNumber),
    'tax_id': to_text(row.taxRegistrationNumber), 'billing': pick_address(row, ['addressLine1', 'addressLine2', 'city', 'postalCode', 'country'])}

  business_central_customer_values(input): >-
    merge(extra_values(input, ''),
    changed_fields(merge(split_street(input), {'archived': default(input.archived, false) ? 'All' : ' '}), business_central_customer_members(), ''))
  business_central_customer_members(): >-
    {'displayName': 'name', 'email': 'email', 'phoneNumber': 'phone', 'taxRegistrationNumber': 'tax_id', 'addressLine1': 'street',
    'addressLine2': 'street2', 'city': 'city', 'postalCode': 'postal_code', 'country': 'country', 'blocked': 'archived'}
