# A product variant of Shopify as an item.

expressions:
  shopify_variant_fields(): >-
    'id legacyResourceId updatedAt sku price displayName product { id title status updatedAt hasOnlyDefaultVariant }' + join_fields(item_fields())

  shopify_to_item(row): >-
    keep_price(sync_prices(), 'price',
    {'id': row.legacyResourceId, 'changed_at': latest_time([row.updatedAt, row.product.updatedAt]), 'sku': to_text(row.sku),
     'name': shopify_item_name(row), 'price': to_price(row.price),
     'archived': row.product.status == 'ARCHIVED', 'extra': item_extra(row)})
  shopify_item_name(row): "row.product.hasOnlyDefaultVariant ? row.product.title : row.displayName"

  shopify_variant_update(): >-
    'mutation($product: ID!, $variant: ProductVariantsBulkInput!) {
    done: productVariantsBulkUpdate(productId: $product, variants: [$variant]) { userErrors { message } } }'
