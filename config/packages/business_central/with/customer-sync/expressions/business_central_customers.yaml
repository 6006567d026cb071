# A customer of Business Central (microsoft/ALAppExtensions, APIV2Customers.Page.al).

expressions:
  business_central_to_customer(row): >-
    {'id': row.id, 'revision': row['@odata.etag'], 'changed_at': row.lastModifiedDateTime, 'name': default(to_text(row.displayName), row.number),
     'email': to_text(row.email), 'phone': to_text(row.phoneNumber), 'tax_id': to_text(row.taxRegistrationNumber),
     'billing': to_address(join_street(row.addressLine1, default(row.addressLine2, null)), row.city, row.postalCode, row.country), 'archived': row.blocked == 'All'}

  business_central_customer_values(input): >-
    changed_fields(merge(split_street(input), {'archived': default(input.archived, false) ? 'All' : ' '}),
    {'displayName': 'name', 'email': 'email', 'phoneNumber': 'phone', 'taxRegistrationNumber': 'tax_id', 'addressLine1': 'street',
     'addressLine2': 'street2', 'city': 'city', 'postalCode': 'postal_code', 'country': 'country', 'blocked': 'archived'}, '')
