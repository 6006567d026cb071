package: personio
version: 1
kind: system
about: Employees in Personio.
fills: [hr]

settings:
  salary_currency:
    about: The currency of the salaries. They are read only if it is set, and another system is the payroll.
    type: text
    default: ""

changes:
  - version: 1
    note: The first version.
