package: vies
version: 1
kind: system
about: The European Commission's register of VAT numbers.
fills: [tax_register]

settings:
  own_vat_id:
    about: Your own VAT id. Only with it does a check have a consultation number, which is your evidence.
    type: text
    default: ""

changes:
  - version: 1
    note: The first version.
