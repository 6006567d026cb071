# Product variants that can be sold, as items: Internal Reference, name and sales price. The user needs the right to create products.
#
# Variants of one product share their name and price, so those are changed only in Odoo. A new item has the company's default taxes;
# if they are included in prices, so are those of this sync. An item that is deleted elsewhere is archived here.
#
# Run against Odoo 19 (scripts/real-sync --erp odoo). Facts about Odoo come from that version's source (product/models/product_product.py).

extends: odoo

checks:
  currency of prices:
    when: sync_prices()
    call: search
    with: {model: "'product.product'", domain: "[['sale_ok', '=', true]]", fields: "['currency_id']", limit: "100"}
    expect: [{that: "result.rows.all(row, row.currency_id[1] == item_currency())", else: "'not all prices are in ' + item_currency()"}]
    fix: Correct tables/items.csv, or turn off this system's setting `sync_prices` in company.yaml.

  prices without tax:
    when: sync_prices()
    call: search
    with: {model: "'product.product'", domain: "[['sale_ok', '=', true], ['taxes_id.price_include', '=', true]]", fields: "['name']", limit: "1"}
    expect: [{that: "size(result.rows) == 0", else: "'the price of ' + result.rows[0].name + ' includes tax'"}]
    fix: Turn off this system's setting `sync_prices` in company.yaml.

operations:
  read_item:
    steps:
      found: {call: search_items, with: {domain: "[['id', '=', int(input.id)], odoo_with_archived()]"}}
    result: {record: "default(steps.found.records[0], null)"}

  scan_items:
    steps:
      found: {call: search_items, with: {domain: "[['sale_ok', '=', true]] + odoo_page_domain(input, ['write_date', 'product_tmpl_id.write_date'])"}}
    result: {records: steps.found.records, next: "size(steps.found.records) < 200 ? null : last(steps.found.records).id"}

  add_item:
    input: item_change
    steps:
      found: {call: search, with: {model: "'product.product'", domain: "[['default_code', '=', input.sku]]", fields: "['id']"}}
      created:
        unless: size(steps.found.rows) > 0
        call: create
        with: {model: "'product.product'", values: {default_code: input.sku, name: input.name, list_price: "default(input.price, 0)", sale_ok: true}}
    result: {id: "string(coalesce(steps.created.id, steps.found.rows[0].id))"}

  change_item:
    input: item_change
    steps:
      alone:
        when: "is_changed(input, sync_prices() ? ['name', 'price'] : ['name'])"
        call: search
        with: {model: "'product.product'", domain: "[['id', '=', int(input.id)], odoo_with_archived()]", fields: "['product_variant_count']"}
        expect:
          - {that: "result.rows.all(row, row.product_variant_count <= 1)", else: "'several variants share this name and price in Odoo: change them there'"}
      written:
        call: write
        with:
          model: "'product.product'"
          ids: "[int(input.id)]"
          values: >-
            changed_fields(merge(input, {'archived': !default(input.archived, false)}),
            keep_price(sync_prices(), 'lst_price', {'default_code': 'sku', 'name': 'name', 'lst_price': 'price', 'active': 'archived'}), false)
    result: {id: input.id}

  search_items:
    steps:
      found:
        call: search
        with: {model: "'product.product'", domain: input.domain, fields: "['default_code', 'name', 'lst_price', 'active', 'write_date']", limit: "200"}
    result:
      records: >-
        steps.found.rows.map(row, keep_price(sync_prices(), 'price',
        {'id': string(row.id), 'changed_at': odoo_read_time(row.write_date), 'sku': to_text(row.default_code),
        'name': to_text(row.name), 'price': to_price(round(row.lst_price, 6)), 'archived': !row.active}))

subscribes:
  item:
    when: "default(item.ids.odoo, '') != '' || is_new_item(default(item.sku, ''), default(item.archived, false))"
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
