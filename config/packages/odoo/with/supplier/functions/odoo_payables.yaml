# Conversions between vendors, bills and Odoo's records.

functions:
  odoo_to_account:
    takes: {row: odoo_partner_bank}
    returns: vendor_account
    is: {account_number: "(row.acc_number.matches('^[A-Za-z]{2}') ? '' : default(or_null(row.clearing_number), '')) + row.acc_number", active: row.active}

  odoo_open_bills_domain:
    returns: list
    is: "[['move_type', 'in', ['in_invoice', 'in_receipt']], ['state', '=', 'posted'], ['amount_residual', '>', 0]]"

  odoo_to_bill:
    takes: {row: map, reference: text, paid_on?: date}
    returns: booked_bill
    is:
      id: string(row.id)
      is_ours: "row.invoice_origin == reference"
      vendor_id: "default(row.commercial_partner_id, false) == false ? null : string(row.commercial_partner_id[0])"
      number: "default(or_null(row.ref), '')"
      date: "default(or_null(row.invoice_date), row.date)"
      total: "money(round(row.amount_total, decimals(row.currency_id[1])), row.currency_id[1]) * (row.move_type == 'in_refund' ? -1 : 1)"
      is_open: "row.state == 'posted' && row.amount_residual != 0"
      cancelled: "row.state == 'cancel'"
      is_draft: "row.state == 'draft'"
      paid_on: "row.state == 'posted' && row.amount_residual == 0 ? default(paid_on, row.date) : null"

  # `billed` are the posted lines of bills and credit notes for it.
  odoo_to_purchase_line:
    takes: {line: odoo_purchase_order_line, products: map, billed: [odoo_move_line]}
    returns: purchase_line
    let:
      product: "line.product_id == false ? {} : products[string(line.product_id[0])][0]"
      own: "billed.filter(one, one.purchase_line_id[0] == line.id)"
    is:
      sku: "or_null(default(product.default_code, null))"
      ordered: line.product_qty
      received: "default(product.type, 'service') == 'service' ? null : line.qty_received"
      price: "line.product_qty == 0 ? 0 : round(line.price_subtotal / line.product_qty, 6)"
      billed: "sum(own.map(one, one.move_type == 'in_refund' ? -one.quantity : one.quantity))"
      billed_net: "sum(own.map(one, one.move_type == 'in_refund' ? -one.price_subtotal : one.price_subtotal))"

  odoo_purchase_tax:
    takes: {country: text, rate: number}
    returns?: text
    is: "default(table('odoo_purchase_taxes').filter(row, row.country == country && dec(row.rate) == rate)[0].code, null)"

  # Of several lines of an order for one product, the first that is not billed in full.
  odoo_choose_line:
    takes: {lines: [odoo_purchase_order_line], products: map, sku: text}
    returns?: map
    let:
      same: "lines.filter(line, line.product_id != false && products[string(line.product_id[0])][0].default_code == sku)"
    is: "default((same.filter(line, line.qty_invoiced < line.product_qty) + same)[0], null)"
