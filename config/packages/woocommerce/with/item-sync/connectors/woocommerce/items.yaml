# Simple products as items: SKU, name and regular price. Variations are left out.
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
      found: {call: read_record, with: {kind: "'products'", id: input.id}}
    result: {record: "steps.found.row == null ? null : woocommerce_to_item(steps.found.row)"}

  # The time has no `Z`, with which WordPress would convert it to the shop's time zone.
  scan_items:
    method: GET
    path: /products
    query:
      type: "'simple'"
      modified_after?: "cursor_since(input) == null ? null : format_time(timestamp(cursor_since(input)) - duration('1s'), '%Y-%m-%dT%H:%M:%S')"
      dates_are_gmt: "'true'"
      orderby: "'id'"
      order: "'asc'"
      per_page: "100"
      offset: "default(cursor_after(input), '0')"
    outcomes:
      - when: "status == 200 && type(body) == list"
        is: ok
        result:
          records: "body.map(row, woocommerce_to_item(row))"
          next: "size(body) < 100 ? null : string(int(default(cursor_after(input), '0')) + 100)"

  add_item:
    input: item_change
    steps:
      created: {call: create_record, with: {kind: "'products'", values: woocommerce_item_values(input), unique: {sku: input.sku}}}
    result: {id: steps.created.id, record: woocommerce_to_item(steps.created.row)}

  change_item:
    input: item_change
    steps:
      written: {call: update_record, with: {kind: "'products'", id: input.id, values: woocommerce_item_values(input)}}
    result: {id: input.id, record: woocommerce_to_item(steps.written.row)}

  read_setting:
    method: GET
    path: "/settings/{input.group}/{input.name}"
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
    id: result.id
