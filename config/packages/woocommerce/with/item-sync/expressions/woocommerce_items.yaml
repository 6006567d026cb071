# A product of WooCommerce as an item.

expressions:
  woocommerce_to_item(row): >-
    keep_price(sync_prices(), 'price',
    {'id': string(row.id), 'changed_at': timestamp(row.date_modified_gmt + 'Z'), 'sku': to_text(row.sku), 'name': to_text(decode_entities(row.name)),
     'price': to_price(row.regular_price), 'archived': row.status == 'private', 'extra': item_extra(row)})

  # A variation without a SKU of its own shows that of its product.
  woocommerce_to_variation(product, row): >-
    merge(woocommerce_to_item(merge(row, {'name': product.name + ' - ' + row.attributes.map(one, one.option).join(', '), 'sku': row.sku == product.sku ? '' : row.sku})),
    {'id': string(product.id) + '-' + string(row.id), 'variant_of': woocommerce_to_item(product).name})

  # WordPress stores a name as HTML. A product without a price cannot be bought.
  woocommerce_item_values(input): >-
    merge(extra_values(input, ''), keep_price(sync_prices(), 'regular_price',
    changed_fields(merge(input, {'price': has(input.price) ? string(input.price) : null, 'archived': default(input.archived, false) ? 'private' : 'draft'}),
    {'sku': 'sku', 'name': 'name', 'regular_price': 'price', 'status': 'archived'}, '')))
