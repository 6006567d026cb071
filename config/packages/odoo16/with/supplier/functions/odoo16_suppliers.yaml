functions:
  # The connector reads fields of bank accounts and purchases that came with version 19.
  check_settings:
    returns: text
    is: "system_name() == system_for('payables') ? 'the package supplier needs Odoo 19 or later' : ''"
