# Variants that can be sold, as items. The price is the list price for the user's company.
#
# The user needs the group Product Administration. A new item is a product with one variant, of the type Goods. To be sold, it
# needs an account category: name one in this system's setting `item_category` in company.yaml, and add the user to the group
# Account Product Administration.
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
    when: "item_category() != ''"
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
            [['id', '>', int(default(cursor_after(input), 0))], ['template.salable', '=', true]]
            + (cursor_since(input) == null ? [] : [['OR'] + ['', 'list_prices.', 'template.', 'template.list_prices.']
              .map(path, [path + 'last_modified_at', '>=', tryton_write_time(cursor_since(input))])])
    result:
      records: "steps.found.rows.map(row, tryton_to_item(row))"
      next: "size(steps.found.rows) < 100 ? null : string(last(steps.found.rows).id)"

  add_item:
    input: item_change
    steps:
      company: {call: get_company}
      unit:
        call: search_records
        with: {model: "'product.uom'", domain: "[['symbol', '=', lookup('tryton_items', 'unit', 'value')]]", fields: "'id'"}
        expect: [{that: "size(result.rows) > 0", else: "'Tryton has no unit with the symbol in tables/tryton_items.csv'"}]
        result: "result.rows[0].id"
      category: {when: "item_category() != ''", call: find_item_category}
      created:
        call: create_record
        with:
          model: "'product.template'"
          context: {company: steps.company.id}
          values:
            name: tryton_line(input.name)
            type: "'goods'"
            salable: true
            account_category?: steps.category.id
            default_uom: steps.unit
            sale_uom: steps.unit
            list_price: tryton_price(input)
            products: "[['create', [{'suffix_code': input.sku}]]]"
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
          - that: "size(result.rows[0].template.products) == 1 || !is_changed(input, ['name', 'sku'])"
            else: "'several variants share this name and code in Tryton: change them there'"
      written:
        call: call_method
        with:
          method: "'model.product.template.write'"
          arguments: "[[steps.found.rows[0].template.id], tryton_variant_values(steps.found.rows[0], input)]"
          context: {company: steps.found.company, _timestamp?: tryton_timestamps(input.revision)}
    result: {id: input.id}

  # Only a category with `accounting` may be a product's account category (trytond/modules/account_product/product.py).
  find_item_category:
    steps:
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
    result: {rows: steps.found.rows, company: steps.user.company}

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
      archived: "default(item.archived, false)"
    id: result.id
