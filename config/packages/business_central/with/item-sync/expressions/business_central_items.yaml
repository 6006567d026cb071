# An item of Business Central (microsoft/ALAppExtensions, APIV2Items.Page.al).

expressions:
  # A price that includes tax is not mentioned.
  business_central_to_item(row): >-
    merge({'id': row.id, 'revision': row['@odata.etag'], 'changed_at': row.lastModifiedDateTime, 'sku': row.number,
    'name': default(to_text(row.displayName), row.number), 'archived': row.blocked, 'extra': item_extra(row)},
    row.priceIncludesTax || !sync_prices() ? {} : {'price': to_price(row.unitPrice)})

  # A number is stored in capitals.
  business_central_item_values(input): >-
    merge(changed_fields(merge(input, {'sku': default(input.sku, '').upper()}), {'number': 'sku', 'displayName': 'name', 'blocked': 'archived'}, ''),
    merge(extra_values(input, ''), sync_prices() ? changed_fields(input, {'unitPrice': 'price'}, 0) : {}))
