# JSON-2 came with Odoo 19.

expressions:
  odoo_version(): "19"
