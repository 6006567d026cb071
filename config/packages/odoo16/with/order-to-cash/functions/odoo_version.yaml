functions:
  odoo_version:
    returns: number
    is: "int(lookup('odoo_version', 'version', 'value'))"
