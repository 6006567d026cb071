expressions:
  odoo_version(): "int(lookup('odoo_version', 'version', 'value'))"
