tables:
  odoo_units: {unit: text, name: text}
