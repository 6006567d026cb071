# The fields that hooks may not set in Odoo, because they decide a document's amounts, customer, company or reference.
# The names are those of sale/models and account/models in Odoo's source.

functions:
  # `hook` has given the `values` of a sales order or an invoice.
  odoo_check_hooks:
    takes: {hook: text, values: map, order: order}
    returns: text
    let:
      of_both: "['partner_id', 'company_id', 'currency_id', 'state', 'amount_untaxed', 'amount_tax', 'amount_total']"
      of_sale: "['origin', 'partner_invoice_id', 'currency_rate', 'pricelist_id', 'order_line', 'date_order']"
      of_invoice: >-
        ['invoice_origin', 'move_type', 'commercial_partner_id', 'posted_before', 'invoice_date', 'date', 'invoice_currency_rate',
         'invoice_line_ids', 'line_ids', 'tax_totals', 'invoice_cash_rounding_id']
      goods: "['product_id', 'quantity', 'product_uom_qty', 'product_uom', 'product_uom_id', 'display_type']"
      amounts: "['price_unit', 'discount', 'tax_id', 'tax_ids', 'price_subtotal', 'price_total', 'balance', 'debit', 'credit', 'amount_currency']"
      links: "['currency_id', 'partner_id', 'company_id', 'order_id', 'move_id', 'sale_line_ids']"
    is: "check_document_hooks(hook, values, of_both + (hook == 'invoice_values' ? of_invoice : of_sale), order.lines.map(line, line_values(line, order)), goods + amounts + links)"
