# Product variants that can be sold, as items: Internal Reference, name, sales price, tax, type and unit.
# The user needs the right to create products.
#
# Variants of one product share their name and price, so those are changed only in Odoo. A new item whose tax rate is not known has
# the company's default taxes. An item that is deleted elsewhere is archived here.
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
      found: {call: search_items, with: {domain: "(cursor_since(input) == null ? [] : [['sale_ok', '=', true]]) + odoo_page_domain(input, ['write_date', 'product_tmpl_id.write_date'])"}}
    result:
      records: "steps.found.records.map(one, !(one.id in steps.found.unsold) ? one : {'id': one.id, 'left_out': 'products that cannot be sold'})"
      next: "size(steps.found.records) < 200 ? null : last(steps.found.records).id"

  add_item:
    input: item_change
    steps:
      found: {call: search, with: {model: "'product.product'", domain: "[['default_code', '=', input.sku]]", fields: "['id']"}}
      kind: {when: "size(steps.found.rows) == 0", call: find_item_kind, with: input}
      created:
        unless: size(steps.found.rows) > 0
        call: create
        with:
          model: "'product.product'"
          values: "merge(merge(extra_values(input, false), steps.kind.values), {'default_code': input.sku, 'name': input.name, 'list_price': default(input.price, 0), 'sale_ok': true})"
    result: {id: "string(coalesce(steps.created.id, steps.found.rows[0].id))"}

  change_item:
    input: item_change
    steps:
      alone:
        when: "is_changed(input, ['name', 'tax_rate', 'type', 'unit'] + (sync_prices() ? ['price'] : []))"
        call: search
        with: {model: "'product.product'", domain: "[['id', '=', int(input.id)], odoo_with_archived()]", fields: "['product_variant_count']"}
        expect:
          - {that: "result.rows.all(row, row.product_variant_count <= 1)", else: "input.sku + ' shares name, price, tax, type and unit with other variants in Odoo: change them there'"}
      gross:
        when: "sync_prices() && is_changed(input, ['price'])"
        call: search
        with: {model: "'product.product'", domain: "[['id', '=', int(input.id)], ['taxes_id.price_include', '=', true]]", fields: "['id']"}
        expect: [{that: "size(result.rows) == 0", else: "'the price of ' + input.sku + ' includes tax in Odoo: change it there'"}]
      kind: {call: find_item_kind, with: input}
      written:
        call: write
        with:
          model: "'product.product'"
          ids: "[int(input.id)]"
          values: >-
            merge(merge(extra_values(input, false), steps.kind.values), changed_fields(merge(input, {'archived': !default(input.archived, false)}),
            keep_price(sync_prices(), 'lst_price', {'default_code': 'sku', 'name': 'name', 'lst_price': 'price', 'active': 'archived'}), false))
    result: {id: input.id}

  # Returns the `values` for tax, type and unit. The taxes of other companies stay.
  find_item_kind:
    input: item_change
    steps:
      company:
        when: "has(input.tax_rate) && is_changed(input, ['tax_rate'])"
        call: search
        with: {model: "'res.company'", domain: "[]", fields: "['account_sale_tax_id']"}
        result: "result.rows.map(row, row.account_sale_tax_id != false, row.account_sale_tax_id[0])"
      taxes: {when: "steps.company != null", call: list_sales_taxes}
      fitting: {result: "default(steps.taxes.rows, []).filter(tax, tax.amount_type == 'percent' && tax.amount == input.tax_rate && !tax.price_include)"}
      chosen:
        result: >-
          ([steps.fitting.filter(tax, tax.name in item_taxes()), steps.fitting.filter(tax, tax.id in default(steps.company, [])), steps.fitting]
          .filter(some, size(some) > 0) + [[]])[0]
      clear:
        expect:
          - that: "steps.company == null || size(steps.chosen) == 1"
            else: >-
              size(steps.chosen) == 0 ? 'Odoo has no sales tax of ' + string(input.tax_rate) + ' %'
              : 'name one of these taxes in the setting `item_taxes` of Odoo: ' + steps.chosen.map(tax, tax.name).join(', ')
      unit:
        when: "has(input.unit) && is_changed(input, ['unit'])"
        call: search
        with: {model: "'uom.uom'", domain: "[['name', '=', translate_unit(table('odoo_units'), 'unit', 'name', input.unit)], odoo_with_archived()]", fields: "['id']"}
        expect: [{that: "size(result.rows) > 0", else: "'Odoo has no unit for ' + input.unit + ': add a row to tables/odoo_units.csv'"}]
    result:
      values:
        taxes_id?: "steps.company == null ? null : steps.taxes.rows.map(tax, [tax.id == steps.chosen[0].id ? 4 : 3, tax.id])"
        uom_id?: "default(steps.unit.rows[0].id, null)"
        type?: "has(input.type) && is_changed(input, ['type']) ? (input.type == 'service' ? 'service' : 'consu') : null"

  list_sales_taxes:
    steps:
      found: {call: search, with: {model: "'account.tax'", domain: "[['type_tax_use', '=', 'sale']]", fields: "['name', 'amount', 'amount_type', 'price_include']"}}
    result: steps.found

  search_items:
    steps:
      found:
        call: search
        with:
          model: "'product.product'"
          domain: input.domain
          fields: >-
            ['default_code', 'name', 'display_name', 'lst_price', 'active', 'write_date', 'sale_ok', 'taxes_id', 'type', 'uom_id',
            'product_variant_count'] + item_fields()
          limit: "200"
      taxes: {when: "(sync_taxes() || sync_prices()) && size(steps.found.rows) > 0", call: list_sales_taxes}
    result:
      records: "steps.found.rows.map(row, odoo_to_item(row, default(steps.taxes.rows, []).filter(tax, tax.id in row.taxes_id)))"
      unsold: "steps.found.rows.map(row, !row.sale_ok, string(row.id))"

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
      tax_rate: "sync_taxes() ? default(item.tax_rate, null) : null"
      type: "default(item.type, null)"
      unit: "default(item.unit, null)"
      archived: "default(item.archived, false)"
      values: "item_values(default(item.extra, {}))"
    id: result.id
