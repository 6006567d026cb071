# The shapes that Odoo's functions pass to each other.

types:
  odoo_tax_row: {country?: text, rate: text, supply?: text, code?: text, account?: text}
  odoo_piece: {quantity: number, price: number}
  odoo_line: {quantity: number, price: number, name: text, code: text, rate: text, tax: money, values: map}
  odoo_taxed_line: {quantity: number, tax_ids: [number], tax: money, any_rate: bool}
  odoo_wanted_tax: {taxes: [number], tax: money, slack?: number}

  # A journal item. One of revenue has `taxes`, and one that books a tax has its id in `tax`.
  odoo_item: {id: number, account: number, taxes: [number], key: text, tax?: number, amount: money}
  odoo_account: {id: number, net: number}
  odoo_booking: {taxes: [number], accounts: [odoo_account]}
  odoo_part: {net: money, tax: money, booking: odoo_booking}
