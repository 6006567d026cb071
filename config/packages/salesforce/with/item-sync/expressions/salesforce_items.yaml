# A product of Salesforce as an item.

expressions:
  salesforce_to_items(rows): >-
    rows.filter(row, !row.IsDeleted).map(row, {'id': row.Id, 'revision': salesforce_read_time(row.LastModifiedDate),
    'changed_at': salesforce_read_time(row.SystemModstamp), 'sku': to_text(row.ProductCode), 'name': row.Name, 'archived': !row.IsActive,
    'extra': item_extra(row)})

  salesforce_item_values(input): >-
    merge(extra_values(input, null),
    changed_fields(merge(input, {'archived': !default(input.archived, false)}), {'ProductCode': 'sku', 'Name': 'name', 'IsActive': 'archived'}, null))

  salesforce_product_fields(): "(['ProductCode', 'Name', 'IsActive'] + item_fields()).join(', ')"
