# A product variant of Shopify as an item.

expressions:
  shopify_variant_fields(): "'id legacyResourceId updatedAt sku price displayName product { id title status updatedAt hasOnlyDefaultVariant }'"

  shopify_to_item(row): >-
    keep_price(sync_prices(), 'price',
    {'id': row.legacyResourceId, 'changed_at': latest_time([row.updatedAt, row.product.updatedAt]), 'sku': to_text(row.sku),
     'name': row.product.hasOnlyDefaultVariant ? row.product.title : row.displayName, 'price': to_price(row.price),
     'archived': row.product.status == 'ARCHIVED'})
