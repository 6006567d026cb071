# An item of QuickBooks.

expressions:
  quickbooks_to_item(row): >-
    {'id': row.Id, 'revision': row.SyncToken, 'changed_at': row.MetaData.LastUpdatedTime, 'sku': to_text(default(row.Sku, null)),
     'name': quickbooks_name(row.Name, row.Active), 'price': to_price(default(row.UnitPrice, null)), 'archived': !row.Active}

  quickbooks_item(row, input): >-
    quickbooks_apply(row, changed_fields(merge(input, {'archived': !default(input.archived, false)}),
    {'Sku': 'sku', 'Name': 'name', 'UnitPrice': 'price', 'Active': 'archived'}, null))
