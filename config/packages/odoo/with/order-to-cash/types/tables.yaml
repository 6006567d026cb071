tables:
  odoo: {name: text, value?: code, meaning?: text}
  odoo_taxes: {country: country, rate: rate, code: code, account?: code}
