# The register of the EU's VAT numbers. While it cannot answer, the call is repeated.

role: tax_register

operations:
  check_tax_id:
    input: {tax_id: text}
    returns: {valid: bool, consultation?: text}
