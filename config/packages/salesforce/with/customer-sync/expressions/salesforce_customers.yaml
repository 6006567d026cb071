# An account of Salesforce as a customer.

expressions:
  salesforce_members(): >-
    {'Name': 'name', 'Phone': 'phone', 'BillingStreet': 'street', 'BillingCity': 'city', 'BillingPostalCode': 'postal_code', 'BillingCountry': 'country'}
  salesforce_account_fields(): "(keys(salesforce_members()) + ['MasterRecordId', 'Syncline_Key__c'] + customer_fields()).join(', ')"

  # A merge deletes an account, and notes the survivor in it.
  salesforce_exists(row): "!row.IsDeleted || row.MasterRecordId != null"
  salesforce_to_customer(row): >-
    merge({'id': row.Id, 'changed_at': salesforce_read_time(row.SystemModstamp)}, row.IsDeleted ? {'merged_into': row.MasterRecordId}
    : salesforce_account_details(row))
  salesforce_account_details(row): >-
    {'revision': salesforce_read_time(row.LastModifiedDate), 'key': row.Syncline_Key__c, 'name': row.Name, 'phone': to_text(row.Phone),
    'billing': to_address(row.BillingStreet, row.BillingCity, row.BillingPostalCode, row.BillingCountry), 'extra': customer_extra(row)}

  salesforce_account_values(input): "merge(extra_values(input, null), changed_fields(input, salesforce_members(), null))"
