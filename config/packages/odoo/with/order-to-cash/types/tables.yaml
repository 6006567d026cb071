tables:
  odoo: {name: text, value?: code, meaning?: text}
  odoo_taxes: {country?: country, rate: rate, supply?: [home, reverse_charge, export], code: code, account?: code}
