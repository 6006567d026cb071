# A product of HubSpot as an item. All properties are texts.

expressions:
  hubspot_item_members(): "keep_price(sync_prices(), 'price', {'hs_sku': 'sku', 'name': 'name', 'price': 'price'})"
  hubspot_item_values(input): "merge(extra_values(input, ''), changed_fields(input, hubspot_item_members(), '')).transformMap(name, value, string(value))"
  hubspot_to_item(row): >-
    keep_price(sync_prices(), 'price',
    {'id': row.id, 'changed_at': row.updatedAt, 'sku': to_text(default(row.properties.hs_sku, null)),
     'name': to_text(default(row.properties.name, null)), 'price': to_price(default(row.properties.price, null)),
     'extra': item_extra(row.properties)})
