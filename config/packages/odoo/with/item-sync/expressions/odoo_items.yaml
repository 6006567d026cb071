# A product variant of Odoo as an item.

expressions:
  # The display name of a variant has its reference in front, and its attributes behind (`_compute_display_name`).
  odoo_item_name(row): >-
    row.product_variant_count > 1 ? row.display_name.replace('[' + default(to_text(row.default_code), '') + '] ', '') : to_text(row.name)

  # Only a single tax in percent gives a rate.
  odoo_to_item(row, taxes): >-
    merge(keep_price(sync_prices(), 'price', odoo_item_basics(row)), merge(odoo_item_details(row, taxes), {'left_out': sync_prices()
    && taxes.exists(tax, tax.price_include) ? 'products whose price includes tax' : null}))
  odoo_item_basics(row): >-
    {'id': string(row.id), 'changed_at': odoo_read_time(row.write_date), 'sku': to_text(row.default_code), 'extra': item_extra(row),
    'name': odoo_item_name(row), 'price': to_price(round(row.lst_price, 6)), 'archived': !row.active}
  odoo_item_details(row, taxes): >-
    drop_unknown({'tax_rate': sync_taxes() && size(taxes) == 1 && taxes[0].amount_type == 'percent' ? taxes[0].amount
    : null, 'type': row.type == 'service' ? 'service' : 'goods', 'unit': translate_unit(table('odoo_units'), 'name', 'unit', row.uom_id[1]),
    'variant_of': odoo_variant_of(row)})
  odoo_variant_of(row): "row.product_variant_count > 1 ? row.name : null"
