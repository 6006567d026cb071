# A customer of QuickBooks.

expressions:
  quickbooks_to_customer(row): >-
    cel.bind(address, default(row.BillAddr, {}),
    {'id': row.Id, 'revision': row.SyncToken, 'changed_at': row.MetaData.LastUpdatedTime, 'name': quickbooks_read_name(row.DisplayName, row.Active),
     'email': to_text(default(row.PrimaryEmailAddr.Address, null)), 'phone': to_text(default(row.PrimaryPhone.FreeFormNumber, null)),
     'billing': to_address(join_street(default(address.Line1, null), default(address.Line2, null)),
     default(address.City, null), default(address.PostalCode, null), default(address.Country, null)),
     'archived': !row.Active})

  quickbooks_customer(row, input): >-
    quickbooks_apply(row, merge(changed_fields(merge(input, {'archived': !default(input.archived, false),
      'email': default(input.email, '') == '' ? null : {'Address': input.email}, 'phone': default(input.phone, '') == '' ? null : {'FreeFormNumber': input.phone}}),
      {'DisplayName': 'name', 'PrimaryEmailAddr': 'email', 'PrimaryPhone': 'phone', 'Active': 'archived'}, null),
    !is_changed(input, address_members()) || !has(row.BillAddr) && !has_address(input) ? {} : {'BillAddr': quickbooks_apply(default(row.BillAddr, {}),
      changed_fields(split_street(input), {'Line1': 'street', 'Line2': 'street2', 'City': 'city', 'PostalCode': 'postal_code', 'Country': 'country'}, null))}))
