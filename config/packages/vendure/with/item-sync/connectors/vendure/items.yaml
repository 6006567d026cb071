# Product variants of the default channel, as items. The key's role needs CreateCatalog, ReadCatalog and UpdateCatalog.
#
# A new item is a product with one variant. The product is disabled, so that nothing is on sale before somebody has looked at it. An item
# that is archived or deleted elsewhere is a disabled variant here. Prices are rounded to two decimals.
#
# Run against Vendure 3.7 (scripts/real sync). Facts about Vendure come from that version's source.

extends: vendure

checks:
  right to read items:
    call: ask
    with: {query: "'{ productVariants(options: {take: 1}) { totalItems } }'"}
    fix: Give the key's role the permissions that the top of this file names.

  prices:
    when: sync_prices()
    call: ask
    with: {query: "'{ activeChannel { defaultCurrencyCode pricesIncludeTax } globalSettings { serverConfig { moneyStrategyPrecision } } }'"}
    expect:
      - {that: "result.activeChannel.defaultCurrencyCode == item_currency()", else: "'the channel has prices in ' + result.activeChannel.defaultCurrencyCode"}
      - {that: "!result.activeChannel.pricesIncludeTax", else: "'the prices of the channel include tax'"}
      - {that: "result.globalSettings.serverConfig.moneyStrategyPrecision == 2", else: "'the shop does not keep amounts with two decimals'"}
    fix: Correct tables/items.csv, or turn off this system's setting `sync_prices` in company.yaml.

operations:
  read_item:
    steps:
      found: {call: find_variants, with: {filter: {id: {eq: input.id}}}}
    result: {record: "default(steps.found.rows.map(row, vendure_to_item(row))[0], null)"}

  scan_items:
    steps:
      page:
        call: read_page
        with:
          list: "'productVariants'"
          options: "'ProductVariantListOptions'"
          fields: vendure_variant_fields()
          after?: cursor_after(input)
          since?: cursor_since(input)
    result: {records: "steps.page.rows.map(row, vendure_to_item(row))", next: steps.page.next}

  # The product is found again by its slug, and the variant as the only one of that product.
  add_item:
    input: item_change
    steps:
      slug: {result: to_slug(input.sku)}
      found:
        call: ask
        with:
          query: >-
            'query($slug: String) { activeChannel { defaultLanguageCode } products(options: {filter: {slug: {eq: $slug}}}) { items { id variants { id } } } }'
          variables: {slug: steps.slug}
        result: {language: result.activeChannel.defaultLanguageCode, product: "default(result.products.items[0], {'variants': []})"}
      product:
        unless: has(steps.found.product.id)
        call: change
        with:
          query: "'mutation($input: CreateProductInput!) { done: createProduct(input: $input) { id } }'"
          variables:
            input: {enabled: false, translations: [{languageCode: steps.found.language, name: input.name, slug: steps.slug, description: "''"}]}
      variant:
        unless: size(steps.found.product.variants) > 0
        call: change
        with:
          query: "'mutation($input: CreateProductVariantInput!) { done: createProductVariants(input: [$input]) { id } }'"
          variables:
            input: "merge(vendure_variant_input(input, steps.found.language), {'productId': coalesce(steps.found.product.id, steps.product.done.id)})"
    result: {id: "coalesce(steps.found.product.variants[0].id, steps.variant.done[0].id)"}

  change_item:
    input: item_change
    steps:
      found:
        call: find_variants
        with: {filter: {id: {eq: input.id}}}
        expect:
          - {that: "size(result.rows) == 1", else: "'Vendure has no variant with the id ' + input.id"}
          - that: "has(input.price) || !sync_prices() || !is_changed(input, ['price'])"
            else: "'without a price, the item would be free in the shop'"
      written:
        call: change
        with:
          query: "'mutation($input: UpdateProductVariantInput!) { done: updateProductVariants(input: [$input]) { id } }'"
          variables: {input: "merge(vendure_variant_input(input, steps.found.rows[0].languageCode), {'id': input.id})"}
    result: {id: input.id}

  find_variants:
    steps:
      found:
        call: ask
        with:
          query: >-
            'query($filter: ProductVariantFilterParameter) { productVariants(options: {filter: $filter}) { items { ' + vendure_variant_fields() + ' } } }'
          variables: {filter: input.filter}
    result: {rows: steps.found.productVariants.items}

subscribes:
  item:
    when: "default(item.ids.vendure, '') != '' || is_new_item(default(item.sku, ''), default(item.archived, false))"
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
