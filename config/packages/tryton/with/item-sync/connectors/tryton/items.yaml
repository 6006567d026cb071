# Variants that can be sold, as items. The price is the list price for the user's company.
#
# The user needs the groups Product Administration and Account Product Administration. A new item is a product with one variant. It gets
# the accounting category that has its tax rate, or the one of this system's setting `item_category` if its rate is not known.
#
# Variants of one product share their name and the start of their code, so those are changed only in Tryton.
# An item that is deleted elsewhere becomes inactive here.
#
# Run against Tryton 8.2 (scripts/real-sync). Facts about Tryton come from that version's source.

extends: tryton

checks:
  right to change products:
    call: is_in_group
    with: {group: "'product.group_product_admin'"}
    expect: [{that: result.member, else: "'the user is not in the group Product Administration'"}]
    fix: Add the group to the user under Administration, Users, Access Permissions.

  currency of prices:
    when: sync_prices()
    call: get_company
    expect: [{that: "result.currency == item_currency()", else: "'the company keeps its prices in ' + result.currency"}]
    fix: Correct tables/items.csv, or turn off this system's setting `sync_prices` in company.yaml.

  right to set the category:
    call: is_in_group
    with: {group: "'account_product.group_account_product_admin'"}
    expect: [{that: result.member, else: "'the user is not in the group Account Product Administration'"}]
    fix: Add the group to the user under Administration, Users, Access Permissions.

  category of new products:
    when: "item_category() != ''"
    call: find_item_category
    fix: Create it under Products, Categories, or correct this system's setting `item_category` in company.yaml.

operations:
  read_item:
    steps:
      found: {call: search_variants, with: {domain: "[['id', '=', int(input.id)]]"}}
    result: {record: "default(steps.found.rows.map(row, tryton_to_item(row))[0], null)"}

  scan_items:
    steps:
      found:
        call: search_variants
        with:
          domain: >-
            [['id', '>', int(default(cursor_after(input), 0))]]
            + (cursor_since(input) == null ? [] : [['template.salable', '=', true], ['OR'] + ['', 'list_prices.', 'template.', 'template.list_prices.']
              .map(path, [path + 'last_modified_at', '>=', tryton_write_time(cursor_since(input))])])
    result:
      records: "steps.found.rows.map(row, tryton_is_set(row.template.salable) ? tryton_to_item(row) : {'id': string(row.id), 'left_out': 'products that are not salable'})"
      next: "size(steps.found.rows) < 100 ? null : string(last(steps.found.rows).id)"

  add_item:
    input: item_change
    steps:
      company: {call: get_company}
      kind: {call: find_item_kind, with: "merge(input, {'unit': default(input.unit, lookup('tryton_items', 'unit', 'value'))})"}
      category:
        when: "!has(input.tax_rate)"
        call: find_item_category
      values:
        result:
          name: tryton_line(input.name)
          type: "default(input.type, 'goods')"
          salable: true
          account_category: "coalesce(steps.kind.values.account_category, steps.category.id)"
          default_uom: steps.kind.values.default_uom
          sale_uom: steps.kind.values.default_uom
          list_price: tryton_price(input)
          products: "[['create', [{'suffix_code': input.sku}]]]"
      created:
        call: create_record
        with:
          model: "'product.template'"
          context: {company: steps.company.id}
          values: "merge(extra_values(input, null), steps.values)"
          unique: "[['products', 'where', [['code', '=', input.sku], ['active', '=', true]]]]"
      variant: {call: search_records, with: {model: "'product.product'", domain: "[['template', '=', int(steps.created.id)]]", fields: "'id'"}}
    result: {id: "string(steps.variant.rows[0].id)"}

  change_item:
    input: item_change
    steps:
      found:
        call: search_variants
        with: {domain: "[['id', '=', int(input.id)]]"}
        expect:
          - {that: "size(result.rows) == 1", else: "'Tryton has no variant with the id ' + input.id"}
          - that: "size(result.rows[0].template.products) == 1 || !is_changed(input, ['name', 'sku', 'tax_rate', 'type', 'unit', 'values'])"
            else: "input.sku + ' is one of several variants that share this value in Tryton: change them there'"
      kind: {call: find_item_kind, with: input}
      written:
        call: call_method
        with:
          method: "'model.product.template.write'"
          arguments: "[[steps.found.rows[0].template.id], merge(merge(extra_values(input, null), steps.kind.values), tryton_variant_values(steps.found.rows[0], input))]"
          context: {company: steps.found.company, _timestamp?: tryton_timestamps(input.revision)}
    result: {id: input.id}

  # Returns the `values` for tax, type and unit.
  find_item_kind:
    input: item_change
    steps:
      fitting:
        when: "has(input.tax_rate) && is_changed(input, ['tax_rate'])"
        call: list_categories
        result: "result.rows.filter(one, one.rate == input.tax_rate)"
      chosen:
        result: >-
          cel.bind(named, default(steps.fitting, []).filter(one, one.name in item_categories() + [item_category()]),
          size(named) > 0 ? named : default(steps.fitting, []))
      clear:
        expect:
          - that: "steps.fitting == null || size(steps.chosen) == 1"
            else: >-
              size(steps.chosen) == 0 ? 'Tryton has no accounting category with a tax of ' + string(input.tax_rate) + ' %'
              : 'name one of these categories in the setting `item_categories` of Tryton: ' + steps.chosen.map(one, one.name).join(', ')
      unit:
        when: "has(input.unit) && is_changed(input, ['unit'])"
        call: search_records
        with: {model: "'product.uom'", domain: "[['symbol', '=', translate_unit(table('tryton_units'), 'unit', 'name', input.unit)]]", fields: "'id'"}
        expect: [{that: "size(result.rows) > 0", else: "'Tryton has no unit for ' + input.unit + ': add a row with its symbol to tables/tryton_units.csv'"}]
    result:
      values:
        account_category?: "default(steps.chosen[0].id, null)"
        default_uom?: "default(steps.unit.rows[0].id, null)"
        sale_uom?: "default(steps.unit.rows[0].id, null)"
        type?: "is_changed(input, ['type']) ? default(input.type, null) : null"

  list_categories:
    steps:
      user: {call: get_preferences}
      found:
        call: search_records
        with:
          model: "'product.category'"
          domain: "[['accounting', '=', true]]"
          fields: "'name customer_taxes_used.type customer_taxes_used.rate'"
          context: {company: steps.user.company}
    result: {rows: "steps.found.rows.map(row, {'id': row.id, 'name': row.name, 'rate': tryton_category_rate(row)})"}

  # Only a category with `accounting` may be a product's account category (trytond/modules/account_product/product.py).
  find_item_category:
    steps:
      named:
        expect:
          - that: "item_category() != ''"
            else: "'an item without a tax rate could not be invoiced: name an accounting category in the setting `item_category` of Tryton'"
      found:
        call: search_records
        with: {model: "'product.category'", domain: "[['name', '=', item_category()], ['accounting', '=', true]]", fields: "'id'"}
        expect: [{that: "size(result.rows) == 1", else: "'Tryton does not have exactly one accounting category named ' + item_category()"}]
    result: {id: "steps.found.rows[0].id"}

  search_variants:
    steps:
      user: {call: get_preferences}
      found:
        call: search_records
        with: {model: "'product.product'", domain: input.domain, fields: tryton_variant_fields(), limit: "100", context: {company: steps.user.company}}
      rates: {when: "sync_taxes() && size(steps.found.rows) > 0", call: list_categories}
    result:
      rows: >-
        steps.found.rows.map(row, merge(row, {'tax_rate':
        (default(steps.rates.rows, []).map(one, one.id == default(row.template.account_category.id, 0), one.rate) + [null])[0]}))
      company: steps.user.company

  get_company:
    steps:
      user: {call: get_preferences}
      found: {call: search_records, with: {model: "'company.company'", domain: "[['id', '=', steps.user.company]]", fields: "'currency.code'"}}
    result: {id: steps.user.company, currency: "steps.found.rows[0].currency.code"}

  get_preferences:
    method: POST
    path: /rest/model/res.user/get_preferences
    body: {context_only: "true"}
    idempotency: read
    receives: {company: number}
    result: {company: body.company}

subscribes:
  item:
    when: "default(item.ids.tryton, '') != '' || is_new_item(default(item.sku, ''), default(item.archived, false))"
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
