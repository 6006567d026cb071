# A variant of Tryton as an item (trytond/modules/product/product.py).

expressions:
  tryton_variant_fields(): >-
    'code suffix_code active list_price last_modified_at _timestamp list_prices.last_modified_at template.name template.code template.active '
    + 'template.list_price template.products.id template.last_modified_at template._timestamp template.list_prices.last_modified_at '
    + 'template.salable template.type template.default_uom.symbol template.account_category.id' + join_fields(item_fields().map(name, 'template.' + name))

  # Only a single tax in percent gives a category a rate.
  tryton_category_rate(category): >-
    cel.bind(taxes, category.customer_taxes_used,
    size(taxes) == 1 && taxes[0].type == 'percentage' ? tryton_number(taxes[0].rate) * 100 : null)

  tryton_to_item(row): >-
    merge(merge(tryton_item_heading(row), tryton_item_details(row)), keep_price(sync_prices(), 'price', {'sku': to_text(row.code),
    'name': to_text(row.template.name), 'price': to_price(coalesce(row.list_price.decimal, row.template.list_price.decimal, null))}))
  tryton_item_heading(row): >-
    {'id': string(row.id), 'revision': tryton_revision([[row, row.template]]), 'changed_at': tryton_changed_at([row, row.template] + row.list_prices
    + row.template.list_prices), 'archived': !tryton_is_active(row) || !tryton_is_active(row.template)}
  tryton_item_details(row): >-
    drop_unknown({'tax_rate': default(row.tax_rate, null), 'type': row.template.type == 'service' ? 'service'
    : 'goods', 'unit': tryton_item_unit(row),
    'variant_of': size(row.template.products) > 1 ? row.template.name : null, 'extra': item_extra(row.template)})
  tryton_item_unit(row): "translate_unit(table('tryton_units'), 'name', 'unit', row.template.default_uom.symbol)"

  # Tryton counts trailing zeros among its four decimals. A price that needs more is refused there.
  tryton_price(input): >-
    has(input.price) ? {'__class__': 'Decimal', 'decimal': string(round(input.price, 4) == input.price ? round(input.price, 4) : input.price)} : null

  # A variant's code is that of its product and its own suffix. A price is the product's, unless the variant has its own or has siblings.
  tryton_variant_values(row, input): >-
    cel.bind(own_price, row.list_price != null || size(row.template.products) > 1, cel.bind(values, merge(input, {'price': tryton_price(input),
    'archived': !default(input.archived, false)}), merge(tryton_template_values(values, own_price), {'products': tryton_put_variant(row, values,
    own_price)})))
  tryton_template_values(values, own_price): >-
    merge(changed_fields(values, merge({'name': 'name'}, own_price || !sync_prices() ? {} : {'list_price': 'price'}), null), merge(is_changed(values,
    ['sku']) ? {'code': null} : {}, is_changed(values, ['archived']) && values.archived ? {'active': true} : {}))
  tryton_put_variant(row, values, own_price): >-
    [['write', [row.id], changed_fields(values, merge({'suffix_code': 'sku', 'active': 'archived'}, own_price && sync_prices() ? {'list_price': 'price'}
    : {}), null)]]
