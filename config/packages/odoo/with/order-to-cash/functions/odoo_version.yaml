# JSON-2 came with Odoo 19.

functions:
  odoo_version:
    returns: number
    is: 19
