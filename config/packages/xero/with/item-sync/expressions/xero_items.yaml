# An item of Xero.

expressions:
  xero_to_item(row): >-
    keep_price(sync_prices(), 'price',
    {'id': row.ItemID, 'changed_at': parse_time(row.UpdatedDateUTC, 'odata'), 'sku': row.Code,
     'name': default(to_text(default(row.Name, null)), row.Code), 'price': to_price(default(row.SalesDetails.UnitPrice, null)),
     'extra': item_extra(row)})

  # Xero needs the code with every write, and takes 50 characters of a name. The details of sales are sent whole.
  xero_item(row, input): >-
    merge(merge({'Code': default(row.Code, '')}, changed_fields(merge(input, {'name': input.name.substring(0, 50)}), {'Code': 'sku', 'Name': 'name'}, '')),
    sync_prices() && is_changed(input, ['price'])
    ? {'SalesDetails': merge(default(row.SalesDetails, {}), {'UnitPrice': default(input.price, 0)})} : {})
