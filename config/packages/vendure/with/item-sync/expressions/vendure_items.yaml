# A product variant of Vendure's Admin API.

expressions:
  vendure_variant_fields(): "'id updatedAt sku name enabled languageCode prices { currencyCode price }' + join_fields(item_fields())"

  # Amounts are whole numbers with the two decimals of Vendure's default MoneyStrategy.
  vendure_to_item(row): >-
    keep_price(sync_prices(), 'price',
    {'id': row.id, 'changed_at': row.updatedAt, 'sku': to_text(row.sku), 'name': to_text(row.name), 'archived': !row.enabled, 'extra': item_extra(row),
     'price': to_price(default(row.prices.filter(one, one.currencyCode == item_currency())[0].price, 0) / 100)})

  vendure_variant_input(input, language): >-
    merge(merge(changed_fields(merge(input, {'archived': !default(input.archived, false)}), {'sku': 'sku', 'enabled': 'archived'},
    ''), merge(extra_values(input, null), vendure_price_input(input))),
    is_changed(input, ['name']) ? {'translations': [{'languageCode': language, 'name': input.name}]} : {})
  vendure_price_input(input): >-
    (sync_prices() || !has(input.id)) && is_changed(input, ['price']) ? {'price': int(round(default(input.price, 0) * 100, 0))} : {}
