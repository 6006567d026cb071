# Product variants as items. The app needs the scopes read_products and write_products.
#
# A new item is a product with one variant. It is a draft, as is one that is no longer archived, so that nothing is on sale before somebody
# has looked at it. Variants of one product share their name and status, so those are changed only in Shopify. A variant cannot be searched
# by its product's time of change, so each poll reads all, 200 in a call.
#
# Validated against Shopify's GraphQL schema 2026-10 (tests/systems/described/test_sync.py). Not checked: a real shop, and the cost of the queries.

extends: shopify

checks:
  prices:
    when: sync_prices()
    call: query
    with: {query: "'{ shop { currencyCode taxesIncluded } }'"}
    expect:
      - {that: "result.shop.currencyCode == item_currency()", else: "'the shop has prices in ' + result.shop.currencyCode"}
      - {that: "!result.shop.taxesIncluded", else: "'the prices of the shop include tax'"}
    fix: Correct tables/items.csv, or turn off this system's setting `sync_prices` in company.yaml.

operations:
  read_item:
    steps:
      found: {call: read_variant, with: {id: input.id}}
    result: {record: "steps.found.row == null ? null : shopify_to_item(steps.found.row)"}

  scan_items:
    steps:
      page:
        call: query
        with:
          query: >-
            'query($after: String) { productVariants(first: 200, after: $after, sortKey: ID) { nodes { ' + shopify_variant_fields()
            + ' } pageInfo { hasNextPage endCursor } } }'
          variables: {after: cursor_after(input)}
        result: result.productVariants
    result:
      records: "changed_since(steps.page.nodes.map(row, shopify_to_item(row)), input)"
      next: "steps.page.pageInfo.hasNextPage ? steps.page.pageInfo.endCursor : null"

  # A repeat finds the product by its handle.
  add_item:
    input: item_change
    steps:
      created:
        call: mutate
        with:
          query: >-
            'mutation($handle: String!, $title: String, $sku: String, $price: Money) { done: productSet(identifier: {handle: $handle}, input: {
            handle: $handle, title: $title, status: DRAFT, productOptions: [{name: "Title", values: [{name: "Default Title"}]}],
            variants: [{sku: $sku, price: $price, optionValues: [{optionName: "Title", name: "Default Title"}]}]}) {
            product { variants(first: 1) { nodes { legacyResourceId } } } userErrors { message } } }'
          variables: {handle: to_slug(input.sku), title: input.name, sku: input.sku, price: "string(default(input.price, 0))"}
      extended:
        when: "size(extra_values(input, null)) > 0"
        call: change_item
        with: "merge(input, {'id': steps.created.product.variants.nodes[0].legacyResourceId, 'changed': ['values']})"
    result: {id: "steps.created.product.variants.nodes[0].legacyResourceId"}

  change_item:
    input: item_change
    steps:
      found:
        call: read_variant
        with: {id: input.id}
        expect:
          - {that: "result.row != null", else: "'Shopify has no variant with the id ' + input.id"}
          - that: "has(input.price) || !sync_prices() || !is_changed(input, ['price'])"
            else: "'without a price, the item would be free in the shop'"
          - that: "result.row.product.hasOnlyDefaultVariant || !is_changed(input, ['name', 'archived'])"
            else: "input.sku + ' is one of several variants that share this name and status in Shopify: change them there'"
        result: result.row
      variant:
        when: "is_changed(input, sync_prices() ? ['sku', 'price'] : ['sku'])"
        call: mutate
        with:
          query: shopify_variant_update()
          variables:
            product: steps.found.product.id
            variant:
              id: steps.found.id
              price?: "is_changed(input, ['price']) ? string(input.price) : null"
              inventoryItem?: "is_changed(input, ['sku']) ? changed_fields(input, {'sku': 'sku'}, '') : null"
      extended:
        when: "size(extra_values(input, null)) > 0"
        call: mutate
        with:
          query: shopify_variant_update()
          variables: {product: steps.found.product.id, variant: "merge(extra_values(input, null), {'id': steps.found.id})"}
      is_archived: {result: "default(input.archived, false)"}
      product:
        when: "is_changed(input, ['name', 'archived'])"
        call: mutate
        with:
          query: "'mutation($product: ProductUpdateInput) { done: productUpdate(product: $product) { userErrors { message } } }'"
          variables:
            product:
              id: steps.found.product.id
              title?: "is_changed(input, ['name']) ? input.name : null"
              status?: "!is_changed(input, ['archived']) ? null : steps.is_archived ? 'ARCHIVED' : steps.found.product.status == 'ARCHIVED' ? 'DRAFT' : null"
    result: {id: input.id}

  read_variant:
    steps:
      found:
        call: query
        with:
          query: "'query($id: ID!) { productVariant(id: $id) { ' + shopify_variant_fields() + ' } }'"
          variables: {id: "'gid://shopify/ProductVariant/' + input.id"}
    result: {row: steps.found.productVariant}

subscribes:
  item:
    when: "default(item.ids.shopify, '') != '' || is_new_item(default(item.sku, ''), default(item.archived, false))"
    read: read_item
    list: scan_items
    create: add_item
    operation: change_item
    with:
      sku: "default(item.sku, null)"
      name: item.name
      price: "sync_prices() ? default(item.price, null) : null"
      archived: "default(item.archived, false)"
      values: "item_values(default(item.extra, {}))"
    id: result.id
