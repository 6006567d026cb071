package: vies
version: 2
kind: system
about: The European Commission's register of VAT numbers.
fills: [tax_register]

settings:
  own_vat_id:
    about: Your own VAT id. Only with it does a check have a consultation number, which is your evidence.
    type: text
    default: ""

changes:
  - version: 2
    note: It declares the system's answers, so `lint` finds misspelt members.
  - version: 1
    note: The first version.
