# A product of Stripe as an item.

expressions:
  stripe_to_item(row): >-
    {'id': row.id, 'changed_at': timestamp(row.updated), 'sku': to_text(default(row.metadata.sku, null)), 'name': row.name, 'archived': !row.active}

  stripe_item_values(input): >-
    merge(changed_fields(merge(input, {'archived': !default(input.archived, false)}), {'name': 'name', 'active': 'archived'}, ''),
    is_changed(input, ['sku']) ? {'metadata': {'sku': default(input.sku, '')}} : {})
