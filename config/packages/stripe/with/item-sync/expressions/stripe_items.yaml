# A product of Stripe as an item.

expressions:
  stripe_to_item(row): >-
    {'id': row.id, 'changed_at': timestamp(row.updated), 'sku': to_text(default(row.metadata.sku, null)), 'name': row.name, 'archived': !row.active,
    'extra': item_extra(row)}

  stripe_item_values(input): >-
    merge(changed_fields(merge(input, {'archived': !default(input.archived, false)}), {'name': 'name', 'active': 'archived'}, ''),
    {'metadata': stripe_item_metadata(input)})

  stripe_item_metadata(input): "merge(extra_values(input, ''), changed_fields(input, {'sku': 'sku'}, ''))"
