# The fields that hooks may not set in Odoo, because they decide a document's amounts, customer, company or reference.
# The names are those of sale/models and account/models in Odoo's source.

functions:
  odoo_check_sales_order_hooks:
    takes: {order: order}
    returns: text
    is: >-
      odoo_check_line_hook(order) + check_hook('sales_order_values', sales_order_values(order),
      ['origin', 'partner_id', 'partner_invoice_id', 'company_id', 'currency_id', 'currency_rate', 'pricelist_id', 'order_line',
       'state', 'date_order', 'amount_untaxed', 'amount_tax', 'amount_total'])

  odoo_check_invoice_hooks:
    takes: {order: order}
    returns: text
    let:
      heading: "['invoice_origin', 'move_type', 'partner_id', 'commercial_partner_id', 'company_id', 'state', 'posted_before', 'invoice_date', 'date']"
      amounts: >-
        ['currency_id', 'invoice_currency_rate', 'invoice_line_ids', 'line_ids', 'tax_totals', 'invoice_cash_rounding_id', 'amount_untaxed', 'amount_tax',
        'amount_total']
    is: "odoo_check_line_hook(order) + check_hook('invoice_values', invoice_values(order), heading + amounts)"

  odoo_check_line_hook:
    takes: {order: order}
    returns: text
    let:
      goods: "['product_id', 'quantity', 'product_uom_qty', 'product_uom', 'product_uom_id', 'display_type']"
      amounts: "['price_unit', 'discount', 'tax_id', 'tax_ids', 'price_subtotal', 'price_total', 'balance', 'debit', 'credit', 'amount_currency']"
      links: "['currency_id', 'partner_id', 'company_id', 'order_id', 'move_id', 'sale_line_ids']"
    is: "distinct(order.lines.map(line, check_hook('line_values', line_values(line, order), goods + amounts + links))).join('')"
