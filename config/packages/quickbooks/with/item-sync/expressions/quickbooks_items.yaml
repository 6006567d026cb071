# An item of QuickBooks.

expressions:
  quickbooks_to_item(row): >-
    keep_price(sync_prices(), 'price',
    {'id': row.Id, 'revision': row.SyncToken, 'changed_at': row.MetaData.LastUpdatedTime, 'sku': to_text(default(row.Sku, null)),
     'name': quickbooks_read_name(row.Name, row.Active), 'price': to_price(default(row.UnitPrice, null)), 'archived': !row.Active,
     'extra': item_extra(row)})

  quickbooks_item(row, input): >-
    quickbooks_apply(quickbooks_apply(row, extra_values(input, null)), changed_fields(merge(input, {'archived': !default(input.archived, false)}),
    keep_price(sync_prices(), 'UnitPrice', {'Sku': 'sku', 'Name': 'name', 'UnitPrice': 'price', 'Active': 'archived'}), null))
