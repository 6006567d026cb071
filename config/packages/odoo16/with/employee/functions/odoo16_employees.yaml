functions:
  # Only from version 19 on does Odoo keep an employee's contracts and terms in `hr.version`.
  check_settings:
    returns: text
    is: "system_name() in [system_for('hr'), system_for('payroll')] ? 'the package employee needs Odoo 19 or later' : ''"
