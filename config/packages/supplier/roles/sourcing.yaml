# The tool in which suppliers and bills are approved. Its package has the sources. Without this role, they come from files or a form.

role: sourcing

operations:
  report_supplier:
    input: {id: text, vendor_id: text, payable: bool}
    returns: {}

  report_payment:
    input: {id: text, paid_on: date}
    returns: {}
