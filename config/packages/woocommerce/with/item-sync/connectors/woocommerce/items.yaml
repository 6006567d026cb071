# Simple products and variations as items: SKU, name and regular price. The id of a variation is that of its product, `-` and its own.
# Its name is made of its product's and its options, and is changed only in WooCommerce.
#
# An archived item is a private product. A new item is a draft, as is one that is no longer archived, so that nothing is on sale before
# somebody has looked at it. A product in the trash counts as deleted.
#
# Written from its documentation, and run only against a fake (tests/systems/described/test_sync.py).

extends: woocommerce

checks:
  currency of prices:
    when: sync_prices()
    call: read_setting
    with: {group: "'general'", name: "'woocommerce_currency'"}
    expect: [{that: "result.value == item_currency()", else: "'the shop has prices in ' + result.value"}]
    fix: Correct tables/items.csv, or turn off this system's setting `sync_prices` in company.yaml.

  prices without tax:
    when: sync_prices()
    call: read_setting
    with: {group: "'tax'", name: "'woocommerce_prices_include_tax'"}
    expect: [{that: "result.value != 'yes'", else: "'the prices of the shop include tax'"}]
    fix: Turn off this system's setting `sync_prices` in company.yaml.

operations:
  read_item:
    steps:
      ids: {result: "input.id.split('-')"}
      found: {call: read_record, with: {kind: "'products'", id: "steps.ids[0]"}}
      variation: {when: "size(steps.ids) > 1 && steps.found.row != null", call: read_variation, with: {product: "steps.ids[0]", id: "steps.ids[1]"}}
    result:
      record: >-
        size(steps.ids) > 1 ? (default(steps.variation.row, null) == null ? null : woocommerce_to_variation(steps.found.row, steps.variation.row))
        : steps.found.row == null ? null : woocommerce_to_item(steps.found.row)

  scan_items:
    steps:
      page: {call: list_products, with: input}
      pages:
        result: >-
          flatten(steps.page.rows.filter(row, default(row.type, '') == 'variable')
          .map(row, row.variations.transformList(i, id, i % 100 == 0, {'row': row, 'offset': i})))
      variations:
        each: steps.pages
        call: list_variations
        with: {product: string(item.row.id), offset: string(item.offset)}
        result: "result.rows.map(row, woocommerce_to_variation(item.row, row))"
    result:
      records: >-
        steps.page.rows.map(row, default(row.type, 'simple') == 'simple', woocommerce_to_item(row)) + flatten(steps.variations)
        + steps.page.rows.map(row, cursor_since(input) == null && !(default(row.type, 'simple') in ['simple', 'variable']),
          {'id': string(row.id), 'left_out': row.type + ' products'})
      next: "size(steps.page.rows) < 100 ? null : string(int(default(cursor_after(input), '0')) + 100)"

  # The time has no `Z`, with which WordPress would convert it to the shop's time zone.
  list_products:
    method: GET
    path: /products
    query:
      modified_after?: "cursor_since(input) == null ? null : format_time(timestamp(cursor_since(input)) - duration('1s'), '%Y-%m-%dT%H:%M:%S')"
      dates_are_gmt: "'true'"
      orderby: "'id'"
      order: "'asc'"
      per_page: "100"
      offset: "default(cursor_after(input), '0')"
    receives: [woocommerce_product]
    outcomes:
      - {when: "status == 200 && type(body) == list", is: ok, result: {rows: body}}

  list_variations:
    method: GET
    path: "/products/{input.product}/variations"
    query: {orderby: "'id'", order: "'asc'", per_page: "100", offset: input.offset}
    receives: [woocommerce_product]
    outcomes:
      - {when: "status == 200 && type(body) == list", is: ok, result: {rows: body}}

  read_variation:
    method: GET
    path: "/products/{input.product}/variations/{input.id}"
    receives: woocommerce_product
    outcomes:
      - {when: "status == 200 && has(body.id)", is: ok, result: {row: "default(body.status, '') == 'trash' ? null : body"}}
      - {when: "status == 404 && default(body.code, '').endsWith('invalid_id')", is: ok, result: {row: "null"}}

  update_variation:
    method: PUT
    path: "/products/{input.product}/variations/{input.id}"
    body: input.values
    idempotency: natural
    receives: woocommerce_product
    result: {id: string(body.id)}

  add_item:
    input: item_change
    steps:
      created: {call: create_record, with: {kind: "'products'", values: woocommerce_item_values(input), unique: {sku: input.sku}}}
    result: {id: steps.created.id, record: woocommerce_to_item(steps.created.row)}

  change_item:
    input: item_change
    steps:
      ids: {result: "input.id.split('-')"}
      named:
        expect: [{that: "size(steps.ids) == 1 || !is_changed(input, ['name'])", else: "'a variation has the name of its product: change that in WooCommerce'"}]
      written: {when: "size(steps.ids) == 1", call: update_record, with: {kind: "'products'", id: input.id, values: woocommerce_item_values(input)}}
      variation:
        when: "size(steps.ids) > 1"
        call: update_variation
        with:
          product: "steps.ids[0]"
          id: "steps.ids[1]"
          values: "woocommerce_item_values(input).transformMap(name, value, name == 'status' && value == 'draft' ? 'publish' : value)"
    result: {id: input.id, record?: "steps.written == null ? null : woocommerce_to_item(steps.written.row)"}

  read_setting:
    method: GET
    path: "/settings/{input.group}/{input.name}"
    receives: {value: text}
    result: {value: body.value}

subscribes:
  item:
    when: "default(item.ids.woocommerce, '') != '' || is_new_item(default(item.sku, ''), default(item.archived, false))"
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
