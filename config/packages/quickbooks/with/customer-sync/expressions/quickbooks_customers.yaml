# A customer of QuickBooks.

expressions:
  quickbooks_to_customer(row): >-
    merge(quickbooks_customer_details(row), {'id': row.Id, 'revision': row.SyncToken, 'changed_at': row.MetaData.LastUpdatedTime,
    'name': quickbooks_read_name(row.DisplayName, row.Active), 'archived': !row.Active, 'extra': customer_extra(row)})
  quickbooks_customer_details(row): >-
    {'email': to_text(default(row.PrimaryEmailAddr.Address, null)), 'phone': to_text(default(row.PrimaryPhone.FreeFormNumber, null)),
    'billing': pick_address(default(row.BillAddr, {}), ['Line1', 'Line2', 'City', 'PostalCode', 'Country'])}

  quickbooks_customer(row, input): >-
    quickbooks_apply(row, merge(changed_fields(quickbooks_wrap_details(input), {'DisplayName': 'name', 'PrimaryEmailAddr': 'email', 'PrimaryPhone': 'phone',
    'Active': 'archived'}, null), merge(extra_values(input, null), quickbooks_billing(row, input))))
  quickbooks_wrap_details(input): >-
    merge(input, {'archived': !default(input.archived, false), 'email': default(input.email, '') == '' ? null
    : {'Address': input.email}, 'phone': default(input.phone, '') == '' ? null : {'FreeFormNumber': input.phone}})
  quickbooks_billing(row, input): >-
    !is_changed(input, address_members()) || !has(row.BillAddr) && !has_address(input) ? {} : {'BillAddr': quickbooks_apply(default(row.BillAddr, {}),
    changed_fields(split_street(input), {'Line1': 'street', 'Line2': 'street2', 'City': 'city', 'PostalCode': 'postal_code', 'Country': 'country'}, null))}
