tables:
  odoo_version: {name: text, value?: code, meaning?: text}
